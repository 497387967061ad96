#!/bin/bash
# loadgen cost: queued observers are measured too, and a broker elsewhere reports its own CPU time.
# test_quads.c checks the statistics on simulated data, and `make check-doses` the accuracy of real measurements.
# That check also runs this test with --timed, which adds the assertions on measured times.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
cost() { "$build/loadgen" cost --out "$dir/out" "$@"; }
result=$dir/out/result.json
short=(--rate 1000 --rounds 4 --window 0.01 --warm-up 0)
option=${1-}
timed() { [ "$option" != --timed ] || "$@"; }

start --port 0 --controller-port 0 --control-port 0 || exit 1
one=(--control "$control" -b "$bootstrap" --switch observer)

# ---- A against A ----------------------------------------------------------------------------------------------------

traffic='{"classes": "TrafficObserver"}'
echo "{\"topic\": \"same\", \"a\": $traffic, \"b\": $traffic}" >"$dir/same.json"
measures 'A against A' cost --scenario "$dir/same.json" "${one[@]}" "${short[@]}" --margin 10%
holds "$result" '.comparisons[0].cpu.share | .low < .at and .at < .high'

# ---- what was added is what is measured -----------------------------------------------------------------------------

slow='{"classes": "SlowObserver", "options": {"SlowObserver.us": "200", "SlowObserver.busy": "true"}}'
for mode in inline queued; do
	export mode
	jq -n --arg mode "$mode" \
		'{topic: "dose", api: "fetch", doses: [200], doseMode: $mode}' >"$dir/dose.json"
	measures "a dose, $mode" cost --scenario "$dir/dose.json" "${one[@]}" "${short[@]}"
	holds "$result" '(.line.slope | numbers) and .comparisons[0].doseUs == 200 and .doseMode == $ENV.mode'
	timed holds "$result" '.line.slope > 0'
done
jq -n --argjson slow "$slow" '{topic: "pass", a: $slow, b: {classes: "TrafficObserver"}}' >"$dir/slow.json"
measures 'less is no more' cost --scenario "$dir/slow.json" "${one[@]}" "${short[@]}" --margin 50%
timed says '^pass: '

# An observer that sleeps uses no CPU for longer than what is taken for the end of its work.
cat >"$dir/sleeps.json" <<'X'
{"topic": "sleeps", "a": {"classes": "NoOpObserver"},
 "b": {"classes": "SlowObserver", "mode": "queued", "options": {"SlowObserver.us": "6000"}}}
X
measures 'an observer that sleeps' cost --scenario "$dir/sleeps.json" "${one[@]}" --rate 100 "${short[@]:2}" \
	--margin 50%
holds "$result" '.comparisons[0].cpu.differenceNs | .low <= .high'
timed holds "$result" '.comparisons[0].cpu.differenceNs.low > 0'

# ---- what cannot be measured ----------------------------------------------------------------------------------------

start --port 0 --controller-port 0 --control-port 0 --set observer.queue.entries=4 || exit 1
jq -n --argjson slow "$slow" '{topic: "full", b: ($slow + {mode: "queued"})}' >"$dir/full.json"
expect 3 'a queue that is full' cost --scenario "$dir/full.json" --control "$control" -b "$bootstrap" \
	--switch observer --rate 20000
says '^loadgen cost: the queue of observer "SlowObserver" overflowed and dropped [0-9]+ requests: lower --rate'

# In a namespace of its own the broker has a pid that here is another process's.
mkdir "$dir/elsewhere"
cat >"$dir/elsewhere/fakebroker" <<X
#!/bin/bash
exec unshare -Urpf --kill-child --mount-proc "$build/fakebroker" "\$@"
X
chmod +x "$dir/elsewhere/fakebroker"
if unshare -Urpf --mount-proc true 2>"$dir/log"; then
	plugin=$build/plugins/doses.so
	build=$dir/elsewhere start --port 0 --nodes 3 --plugin "$plugin" || exit 1
	curl -s "$control/v1/status" >"$dir/status"
	holds "$dir/status" '.pid == 1'
	# The doses burn thread CPU time, so the lower bounds hold on a busy machine too. There are no consumers,
	# which would fetch less often from the slower variant.
	echo '{"topics": 20, "partitions": 3, "producers": [{"clients": 20, "share": 1}]}' >"$dir/writes.json"
	expect 0 'a broker elsewhere' cost -b "$bootstrap" --observer Dose --option Dose.us=1000 \
		--workload "$dir/writes.json" "${short[@]}"
	holds "$result" '.comparisons[0].cpu.differenceNs.at > 500000 and any(.notes[]; test("only the heap"))'
	holds "$result" '.cluster | .brokers == 3 and .busiestBroker == null and .addedCores > 0.5'
	says '^  note: a fakebroker has no followers'
	expect '0 4' 'the thread of a plugin elsewhere' cost -b "$bootstrap" --observer Dose "${short[@]}" \
		--option=Dose.{shape=background,us=1000}
	holds "$result" '.comparisons[0].cpu.differenceNs.at > 300000 and
		any(.notes[]; test("the 3 background thread"))'
	elsewhere=(cost --scenario "$dir/same.json" -b "$bootstrap" --switch observer "${short[@]}" --margin 50%)
	expect 2 'the pid of its parent' "${elsewhere[@]}" --pid "$pid"
	says "is not the broker's process; give"
	measures 'its pid on this machine' "${elsewhere[@]}" \
		--pid "$(grep -ls "^PPid:.$pid\$" /proc/[0-9]*/status | cut -d / -f 3)"
	holds "$result" 'all(.notes[]; test("only the heap") | not)'
else
	echo "     not tried, a broker in another pid namespace: $(cat "$dir/log")"
fi

finish
