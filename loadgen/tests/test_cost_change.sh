#!/bin/bash
# loadgen cost --change: launchers, the evidence for a change, and that no broker is left behind.
# `make check-doses-change` checks the accuracy on Kafka.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
short=(--starts 2 --rate 500 --rounds 4 --window 0.02 --warm-up 0)
cost() { "$build/loadgen" cost "${short[@]}" --out "$dir/out" "$@"; }
result=$dir/out/result.json
change=(--change num.partitions=3)

# A wrapper that does not pass signals on. Its broker leaves the process group if $1 is setsid.
cat >"$dir/launcher" <<X
#!/bin/bash
echo 'a line before the ready line'
\$1 "$build/fakebroker" --port 0 --plugin "$build/plugins/doses.so" "\${@:2}" &
echo \$! >>"$dir/brokers"
wait \$!
X
chmod +x "$dir/launcher"
launcher=(-- "$dir/launcher" env)
has_started() { [ "$(wc -l <"$dir/brokers")" = "$1" ]; }
none_is_left() { have_ended "$dir/brokers"; }

measures 'a slow observer' cost --change observer.class.name=Dose --change observer.Dose.us=1000 \
	--change my.password=swordfish --margin 1% "${launcher[@]}"
says 'start 2 of 2, stage 1 of 2 .* left'
says 'in each of 2 starts'
omits 'a secret is hidden' swordfish
holds "$result" '.verdict != "pass" and (.starts | length == 2 and all(.bNs > 500000))'
holds "$result" '.comparisons[0].cpu.quads == 2 and (.windows | length) == 32'
holds "$result" '([.windows[] | select(.cpu and .variant == "B").requests] | add) == .latencyNs.b.count'
check 'each start has two new brokers' has_started 4

if thorough; then
	expect '1 4' 'a config that the broker does not know' cost --change my.option=1 "${change[@]}" --margin 1000% \
		"${launcher[@]}"
	says 'nothing shows that --change took effect'
	start --port 0 --plugin "$build/plugins/doses.so" || exit 1
	expect 0 'work on a timer' "$build/loadgen" cost -b "$bootstrap" "${short[@]:2}" --out "$dir/out" \
		--observer Dose --option=Dose.{shape=ticker,every=200,period=500}
	holds "$result" '.timer.bCores > 0 and .timer.aCores == 0'
	says 'B adds .* % of a core'
fi
expect '1 4' 'a config that a fakebroker ignores' cost --change num.io.threads=64 --margin 900% "${launcher[@]}"
says 'a fakebroker accepts every config of Kafka, but ignores most'
expect 2 'a misspelt config' cost --change num.partitons=3 "${launcher[@]}"
says 'did you mean num.partitions'
expect 2 'one that the broker takes for an option' cost --change observer.class.nam=Dose "${launcher[@]}"
expect 2 'a config that A has too' cost "${change[@]}" "${launcher[@]}" --set num.partitions=3
says 'changes nothing'
expect 2 'a plugin that A loads by default' cost --change observer.class.name=NoOpObserver "${launcher[@]}"
says 'loads that plugin by default'
expect 2 'a Java class on a fakebroker' cost --change metric.reporters=com.example.Audit "${launcher[@]}"
says 'loads no Java classes'
expect 2 'a launcher that drops its arguments' cost "${change[@]}" -- bash -c "'$dir/launcher' env"
says 'did not take effect'
expect 4 'an observer that is replaced' cost --change observer.class.name=FailingObserver \
	--change observer.FailingObserver.create=true "${launcher[@]}"
says deliberately
expect 4 'a validator that is never called' cost --change record.validator.classes=Slow \
	--change=record.validator.Slow.{ms=1,topics=orders} "${launcher[@]}"
says 'checked 0 records'
# Without DescribeConfigs and the control API in its ready line, a fakebroker is any broker.
echo '{"rules": [{"match": {"api": "DescribeConfigs"}, "action": {"error": "INVALID_REQUEST"}}]}' >"$dir/mute.json"
foreign=(-- bash -c 'exec "$@" > >(sed -u "s/control=.*/pid=$$/")' - "$build/fakebroker" "$dir/mute.json")
expect '0 4' 'the observer of another broker' cost --change observer.class.name=SlowObserver \
	--change=observer.SlowObserver.{us=1000,busy=true} "${foreign[@]}"
says 'could not confirm that the observer ran'
says 'CPU per request changed by .*\] us'
echo 'not JSON' >"$dir/invalid"
expect 4 'its validator accepts an invalid value' cost --change record.validator.classes=AllowAll \
	--invalid-payload-file "$dir/invalid" "${foreign[@]}"
says 'did not reject invalid payload'
expect 2 'a value that the broker rejects' cost --change num.partitions=many "${launcher[@]}"
says '^  .*num.partitions'
says 'cannot start the changed broker'
expect 2 'a launcher that does not exist' cost "${change[@]}" -- "$dir/absent"
expect 2 "another process's pid" cost "${change[@]}" -- echo "ready bootstrap=127.0.0.1:0 pid=$$"
says 'process that the launcher started'
expect 2 "a wrapper's pid" cost "${change[@]}" -- sh -c 'echo ready bootstrap=127.0.0.1:0 pid=$$; tail -f /dev/null'
says 'has no socket'
expect 2 'no launcher' cost "${change[@]}"
expect 2 'no change' cost "${launcher[@]}"
expect 2 'an option of another mode' cost "${change[@]}" --profile "${launcher[@]}"
check 'no broker is left' none_is_left

# endless PREFIX: starts a measurement, and returns once it is under load.
endless() {
	: >"$dir/brokers"
	: >"$dir/log"
	"$build/loadgen" cost "${short[@]::8}" --warm-up 3600 "${change[@]}" -- "$dir/launcher" "$1" >"$dir/log" 2>&1 &
	running=$!
	pids+=("$running")
	await 'the load runs' grep -F '(warm-up)' "$dir/log"
	await 'both brokers are known' has_started 2
}
endless env
none_is_left
equal 'running brokers are noticed' $? 1
stop $running
equal 'SIGTERM stops the run' $? 4
check 'and the brokers' none_is_left
endless setsid
{ kill -KILL $running && wait $running; } 2>/dev/null
await 'SIGKILL has ended the brokers too' none_is_left
endless env
kill -KILL "$(tail -1 "$dir/brokers")"
wait $running
equal 'a broker that dies ends the run' $? 3
says 'the changed broker \(B\) exited during the measurement'
check 'and the other broker' none_is_left

# B's launcher kills A's process. Another broker responds at A's address, so reading A's CPU time fails first.
start --port 0 || exit 1
cat >"$dir/killing" <<X
#!/bin/bash
if [ \$# = 0 ]; then
	{ echo \$BASHPID >"$dir/a" && exec "$build/fakebroker" --port 0; } |
		sed -u 's/bootstrap=[^ ]*/bootstrap=$bootstrap/'
else
	kill -KILL "\$(<"$dir/a")"
	tail --pid="\$(<"$dir/a")" -s 0.02 -f /dev/null
	exec "$dir/launcher" env "\$@"
fi
X
expect 3 'a broker that dies before the load is no usage error' cost "${change[@]}" -- bash "$dir/killing"
says 'the baseline broker \(A\) exited during the measurement'

finish
