#!/bin/bash
# loadgen cost in blocks: queued observers are measured too, and no other process's CPU is taken for the broker's.
# test_quads.c checks the statistics on simulated data, and `make check-doses` the accuracy of real measurements.
# That check also runs this test with --timed, which adds the assertions on measured times.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
cost() { "$build/loadgen" cost "$@"; }
option=${1-}
timed() { [ "$option" != --timed ] || "$@"; }

start --port 0 --controller-port 0 --control-port 0 || exit 1
one=(--control "$control" -b "$bootstrap" --switch observer)

# ---- A against A ----------------------------------------------------------------------------------------------------

traffic='{"classes": "TrafficObserver"}'
echo "{\"topic\": \"same\", \"block\": 10, \"warm\": 0, \"a\": $traffic, \"b\": $traffic}" >"$dir/same.json"
measures 'A against A' cost --scenario "$dir/same.json" "${one[@]}" --quads 20 --margin 10% --json
holds "$dir/log" '.comparisons[0].cpu.share | .low < .at and .at < .high'

# ---- what was added is what is measured -----------------------------------------------------------------------------

slow='{"classes": "SlowObserver", "options": {"SlowObserver.us": "200", "SlowObserver.busy": "true"}}'
for mode in inline queued; do
	export mode
	jq -n --arg mode "$mode" \
		'{topic: "dose", api: "fetch", block: 10, warmUp: 0, doses: [200], doseMode: $mode}' >"$dir/dose.json"
	measures "a dose, $mode" cost --scenario "$dir/dose.json" "${one[@]}" --quads 20 --json
	holds "$dir/log" '(.line.slope | numbers) and .comparisons[0].doseUs == 200 and .doseMode == $ENV.mode'
	timed holds "$dir/log" '.line.slope > 0'
done
jq -n --argjson slow "$slow" '{topic: "pass", block: 10, a: $slow, b: {classes: "TrafficObserver"}}' >"$dir/slow.json"
measures 'less is no more' cost --scenario "$dir/slow.json" "${one[@]}" --quads 20 --margin 50%
timed says '^pass: '

# An observer that sleeps uses no CPU for longer than what is taken for the end of its work.
cat >"$dir/sleeps.json" <<'X'
{"topic": "sleeps", "block": 1, "warmUp": 0, "a": {"classes": "NoOpObserver"},
 "b": {"classes": "SlowObserver", "mode": "queued", "options": {"SlowObserver.us": "6000"}}}
X
measures 'an observer that sleeps' cost --scenario "$dir/sleeps.json" "${one[@]}" --quads 20 --margin 50% --json
holds "$dir/log" '.comparisons[0].cpu.differenceNs | .low <= .high'
timed holds "$dir/log" '.comparisons[0].cpu.differenceNs.low > 0'

# ---- what cannot be measured ----------------------------------------------------------------------------------------

start --port 0 --controller-port 0 --control-port 0 --set observer.queue.entries=4 || exit 1
jq -n --argjson slow "$slow" '{topic: "full", block: 20, b: ($slow + {mode: "queued"})}' >"$dir/full.json"
expect 3 'a queue that is full' cost --scenario "$dir/full.json" --control "$control" -b "$bootstrap" \
	--switch observer --margin 50%
says '^loadgen cost: the queue of observer "SlowObserver" overflowed and dropped [0-9]+ requests: lower "block" '

# In a namespace of its own the broker has a pid that here is another process's.
mkdir "$dir/elsewhere"
cat >"$dir/elsewhere/fakebroker" <<X
#!/bin/bash
exec unshare -Urpf --kill-child --mount-proc "$build/fakebroker" "\$@"
X
chmod +x "$dir/elsewhere/fakebroker"
if unshare -Urpf --mount-proc true 2>"$dir/log"; then
	build=$dir/elsewhere start --port 0 --controller-port 0 --control-port 0 || exit 1
	curl -s "$control/v1/status" >"$dir/status"
	holds "$dir/status" '.pid == 1'
	measures 'a broker elsewhere' cost --scenario "$dir/same.json" --control "$control" -b "$bootstrap" \
		--switch observer --quads 20 --margin 50%
	says '^  CPU time was not measured: the broker is on another machine, or in another pid namespace$'
	says '^(pass|fail|inconclusive): service time per request changed by .* \(margin 50\.00 %\)'
	elsewhere=(cost --scenario "$dir/same.json" -b "$bootstrap" --switch observer --quads 20 --margin 50%)
	expect 2 'the pid of its parent' "${elsewhere[@]}" --pid "$pid"
	says "is not the broker's process; give"
	measures 'its pid on this machine' "${elsewhere[@]}" \
		--pid "$(grep -ls "^PPid:.$pid\$" /proc/[0-9]*/status | cut -d / -f 3)"
	says '^  CPU noise \(A against A\) '
else
	echo "     not tried, a broker in another pid namespace: $(cat "$dir/log")"
fi

finish
