#!/bin/bash
# loadgen cost under load, and hooks whose overhead is easy to miss. The doses burn thread CPU time, so the lower bounds
# hold on a busy machine too. `make check-doses` checks the accuracy.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
cost() { "$build/loadgen" cost -b "$bootstrap" --out "$dir/out" "$@"; }
result=$dir/out/result.json
short=(--rate 1000 --rounds 4 --window 0.02 --warm-up 0)

start --nodes 2 --port 0 --plugin "$build/plugins/doses.so" || exit 1

# A burst comes later than the end of any one window.
flush=(--option Dose.shape=flush --option Dose.every=30 --option Dose.us=2000 --margin 20%)
found='.comparisons[0].cpu.differenceNs.at > 300000'
for hook in observer validator; do
	expect '1 4' "a flushing $hook" cost --$hook Dose "${flush[@]}" "${short[@]}"
	holds "$result" "$found"
done
expect 0 'a background thread, without a margin' cost --observer Dose --option Dose.shape=background \
	--option Dose.us=1000 "${short[@]}"
says '^  max requests/s '
says '^loadgen cost: stage 2 of 3 \(memory\), about [0-9]+ (s|min) left$'
holds "$result" "$found"' and .verdict == "measured" and (.windows | length) == 24'
holds "$result" '.comparisons[0] | [.p50, .p99, .["p99.9"], .throughput, .p99Same] |
	all(.share | .low <= .at and .at <= .high and .low < .high)'
check 'the report' [ -s "$dir/out/report.html" ]

# The check of the slices may go either way.
expect 0 'windows of several slices' cost --observer Dose --option Dose.us=100 --rate 500 --rounds 4 \
	--window 0.13 --warm-up 0
holds "$result" 'any(.windows[]; .slices == 2) != any(.notes[]; test("whole windows"))'
holds "$result" '[.windows[] | select(.cpu)] | length == 12 and all(.requests <= 79)'
holds "$result" '([.windows[] | select(.cpu and .variant == "B").requests] | add) == .latencyNs.b.count'
holds "$result" '.comparisons[0].cpu.bNs > 100000'
omits 'no warning without a thread' 'outlasts a slice'
# A sanitizer's allocator grows under A and B alike, which would cast suspicion on the thread.
expect 0 'a thread that always works gets longer windows' cost --observer Dose --rate 500 --rounds 4 --warm-up 0 \
	--option=Dose.{shape=ticker,every=100,us=1000} --window 0.05 --max-growth 100000
holds "$result" 'any(.notes[]; test("outlasts a slice")) and .window == 0.25 and all(.windows[]; .slices <= 1)'

expect '1 4' 'a thread that starts late' cost --observer Dose --option Dose.shape=late --option Dose.every=25 \
	--option Dose.us=8000 "${short[@]}" --margin 1000%
says 'started threads after the first measurement window'

expect 4 'an observer that fails' cost --observer FailingObserver "${short[@]}" --margin 1000%
says 'no verdict: observer "FailingObserver" failed: .'
await 'the broker logs the failure' grep 'FailingObserver failed' "$err"
equal 'and leaves no earlier result' "$(ls "$dir/out")" previous

printf '{"a": 1}\n[2]\n' >"$dir/good"
echo '{' >"$dir/bad"
expect 0 'payloads, keys, headers and options' cost --validator JsonSyntax,RequiredHeader -H h=v -k 5 "${short[@]}" \
	--option RequiredHeader.name=h --payload-file "$dir/good" --invalid-payload-file "$dir/bad"
says 'B rejected every invalid payload'
expect 4 'a validator that is never called' cost --validator JsonSyntax --option JsonSyntax.topics=other "${short[@]}"
says 'checked 0 records'
expect 4 'a validator that accepts an invalid payload' cost --validator AllowAll "${short[@]}" \
	--invalid-payload-file "$dir/bad"
validators() { curl -fsS -X PUT "$control/v1/validators" -d "{\"configs\": {\"record.validator.classes\": $1}}"; }
validators '"Utf8,AllowAll"' >/dev/null
expect 2 "a validator of the broker's own chain" cost --validator AllowAll "${short[@]}"
says 'so A would run it too'
validators null >/dev/null

# One connection to this baseline carries at most 200 requests a second.
echo '{"a": {"classes": "Dose", "options": {"Dose.shape": "sleep", "Dose.us": "5000"}}}' >"$dir/slow.json"
slow=(--scenario "$dir/slow.json" --observer NoOpObserver --connections 1 --rounds 4 --window 0.01 --warm-up 0)
expect 0 'a default rate that the baseline cannot reach' cost "${slow[@]}"
holds "$result" '.rate <= 100 and any(.notes[]; test("rate was lowered"))'
expect 0 'a named rate that the baseline cannot reach' cost "${slow[@]}" --rate 500
holds "$result" '.rate == 500 and .achievedRate.a <= 200 and (.warning | test("^the baseline .* try --rate"))'

# endless OPTION...: starts a measurement, and returns once B is under load.
endless() {
	local end=$control/v1/partitions/cost/0 before
	before=$(curl -s "$end" | jq .logEndOffset)
	env --default-signal=HUP "$build/loadgen" cost -b "$bootstrap" --rate 1000 "${short[@]:4}" --rounds 300 "$@" \
		>"$dir/log" 2>&1 &
	running=$!
	await 'B is under load' control_holds partitions/cost/0 ".logEndOffset > $before + 100"
}
audit() {
	curl -fsS -X PUT "$control/v1/observer" >/dev/null \
		-d "{\"classes\": \"AuditObserver\", \"options\": {\"AuditObserver.file\": \"$1\"}}" ||
		bad 'the audit starts'
}
mkdir -p "$dir/https:"
audit "$dir/https://me:hunter2@audit"
expect 2 'an observer with a secret option' cost --observer TrafficObserver "${short[@]}"
says 'could not be restored afterwards'
check 'which stays hidden' control_holds observer 'tostring | contains("hunter2") | not'
audit "$dir/audit.jsonl"
endless --observer TrafficObserver
kill -HUP $running
wait $running
equal 'a hangup stops it' $? 4
check 'and restores the observers' control_holds observer \
	".[] | .classes == \"AuditObserver\" and .options == {\"AuditObserver.file\": \"$dir/audit.jsonl\"}"
endless --validator AllowAll
for action in stop start; do
	curl -s -X POST "$control/v1/nodes/{1,2}/$action" >/dev/null
done
wait $running
equal 'a restart ends it' $? 3
equal 'no temporary topic stays' "$(kcat -L -m 60 -J -b "$bootstrap" | jq -c '[.topics[].topic]')" '["cost"]'
equal 'nor a validator' "$(curl -s "$control/v1/validators" | jq .cost)" null
endless --observer TrafficObserver
"$build/loadgen" produce -b "$bootstrap" -t other --partitions 1 -e wire --batch 1 -r 5000 -d 3600 --no-verify \
	>/dev/null 2>&1 &
pids+=($!)
wait $running
equal 'another client ends it' $? 3
says 'other clients use the cluster'
stop "${pids[-1]}"

# A is new too. Beside a broker whose sanitizer has filled its quarantine, B's would look like a leak.
start --nodes 2 --port 0 || exit 1
a=$bootstrap pid_a=$pid
# The thread catches up every 700 ms, so mostly outside B's windows.
start --port 0 --plugin "$build/plugins/doses.so" --set observer.class.name=Dose --set observer.Dose.shape=background \
	--set observer.Dose.us=500 || exit 1
expect 0 'a background thread of a second broker' "$build/loadgen" cost --a "$a" --b "$bootstrap" --pid-a "$pid_a" \
	--pid-b "$pid" -t two "${short[@]}" --out "$dir/out"
holds "$result" '.comparisons[0].cpu.bNs > 400000'

# This observer logs each time that its metrics are collected.
sed 's/sink->metric(sink, .*/self->host->log(self->host, KASSAY_WARN, "collected");/' fixtures/plugins/slow_requests.c |
	cc -shared -fPIC -Ifakebroker/hooks -o "$dir/collected.so" -x c - || exit 1
start --port 0 --plugin "$dir/collected.so" || exit 1
expect 0 'an observer with metrics' cost --observer SlowRequests "${short[@]}"
curl -s -X PUT "$control/v1/observer" -d '{"classes": "SlowRequests"}' >/dev/null
stop "$pid"
equal 'only the request after the run has collected them' "$(grep -c collected "$err")" 1

finish
