#!/bin/bash
# Faults aimed at a role: on the fakebroker, by commands, drawn from a seed, and after a signal. Also the steps
# that move replicas and elect leaders.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh

declare -A runs
# scenario NAME PHASE SCENARIO: writes one; the last two are jq objects.
scenario() {
	jq -n --arg log "$dir/$1.calls" "def fault(k; t): {after: 0, fault: {kind: k, target: t, seconds: 0.05}};
		def note(what): [\"sh\", \"-c\", \"echo \(what) >>\(\$log)\"];
		{topics: [{name: \"t\", partitions: 2, replicationFactor: 3}], phases: [{name: \"p\", topic: \"t\",
		engine: \"wire\", rate: 100, batch: 1, duration: 3600, untilStepsDone: true,
		allowErrors: [\"retriable\"]} + {$2}]} + {$3}" >"$dir/$1.json"
}
# launch NAME PHASE SCENARIO [RULE]: runs it in the background, on a broker of its own.
launch() {
	scenario "$@"
	start --port 0 --nodes 3 --set group.initial.rebalance.delay.ms=0 || exit 1
	rules "${@:4}"
	env --default-signal=QUIT CONTROL="$control" \
		"$build/loadgen" run "$dir/$1.json" -b "$bootstrap" --allow-exec -o "$dir/$1" >"$dir/$1.txt" 2>&1 &
	runs[$1]=$!
	pids+=($!)
}
# ends NAME CODE
ends() {
	wait "${runs[$1]}"
	local code=$?
	cp "$dir/$1.txt" "$dir/log"
	equal "exit code of $1" $code "$2"
}
commands='faultCommands: {kill: {start: note("start {node}@{host} {x}"), end: note("end {node}")}}'

launch roles 'group: {members: 1, churn: 0}, copy: {members: 1, churn: 0, to: "u"}' \
	'topics: [("t", "u") | {name: ., partitions: 2, replicationFactor: 3}], steps: [
	fault("pause"; "leader", "follower", "controller"), (fault("pause"; "leader") | .fault.seconds = 3),
	fault("kill", "isolate"; "leader"), fault("kill"; "group-coordinator", "transaction-coordinator")]' \
	'{"match": {"api": "Produce"}, "action": {"delay": 1}}'
launch ineffective '' "$commands"', steps: [fault("kill"; "follower", "controller") | .fault.seconds = 2]'
# shellcheck disable=SC2016 # expanded by the commands
launch effective '' 'faultCommands: ({kill: {start: "nodes/{node}/stop -XPOST", end: "nodes/{node}/start -XPOST"},
	pause: {start: @sh "rules/p -XPUT -d \({action: {hold: true}} | tojson)", end: "rules/p -XDELETE"}} |
	.[][] |= ["sh", "-c", "curl -f --noproxy 127.0.0.1 $CONTROL/v1/" + .]),
	steps: [fault("kill", "pause"; "follower"), fault("pause"; "controller")]'
launch random 'duration: 1000' "$commands"', randomFaults: {every: 0.2, kinds: ["kill"], targets: ["leader"]}'
launch moves '' 'steps: [({moveReplicas: {replicas: [3, 1]}}, {electLeader: {}}, {electLeader: {}},
	{moveReplicas: {replicas: [2, 3]}}, {electLeader: {}} | .[].topic = "t"),
	{electLeader: {topic: "t"}, expect: {error: "ELECTION_NOT_NEEDED"}},
	{moveReplicas: {topic: "t", replicas: [9]}, expect: {error: "INVALID_REPLICA_ASSIGNMENT"}},
	fault("pause"; "leader", "follower") | .after = 0]'
launch stuck '' 'steps: [fault("pause"; "leader") | .fault.recoveryTimeout = 0.2]' \
	'{"match": {"api": "Produce", "partition": 1}, "action": {"error": "NOT_ENOUGH_REPLICAS"}}'
# One record cannot show a recovery on both partitions, whenever it is sent.
launch late 'records: 1' "$commands, steps: [fault(\"kill\"; \"leader\") | .fault.seconds = 1]"
mkfifo "$dir/loaded"
launch unloaded 'records: 1' "steps: [{after: 0, exec: {argv: [\"cat\", \"$dir/loaded\"]}}]"
launch draining 'duration: 0.1, drainTimeout: 600' 'steps: [{after: 6, exec: {argv: ["true"]}}]' \
	'{"match": {"api": "Produce", "times": 1}, "action": {"hold": true}}'
draining_control=$control
launch failing '' 'faultCommands: {kill: {start: ["false"], end: note("end")}}, steps: [fault("kill"; "leader")]'
launch signal '' "$commands, steps: [fault(\"kill\"; \"leader\") | .fault.seconds = 3600]"
mkfifo "$dir/release"
launch twice '' "faultCommands: {kill: {start: note(\"start\"), end: [\"cat\", \"$dir/release\"]}},
	steps: [fault(\"kill\"; \"leader\") | .fault.seconds = 3600]"
launch absent '' 'steps: [(fault("pause"; "leader") | .fault.partition = 9), fault("pause"; "leader")]'
launch idle 'key: 1' 'steps: [fault("pause"; "leader") | .fault.partition = 1]'
launch foreign '' 'steps: [{after: 0, moveReplicas: {topic: "orders", replicas: [1]}}]'

await 'a second fault was drawn' grep -q '^step 2 ' "$dir/random.txt"
kill "${runs[random]}"
ends random 4
holds "$dir/random/result.json" '.steps | length < 1000 and all(.[:2][]; .done and .fault.seconds == 0.1)'
equal 'every fault was ended' "$(grep -c ^end "$dir/random.calls")" "$(grep -c ^start "$dir/random.calls")"
await 'the fault has begun' test -s "$dir/signal.calls"
kill -QUIT "${runs[signal]}"
ends signal 4
node=$(jq '.steps[0].fault.node' "$dir/signal/result.json")
equal 'a signal ends the fault' "$(<"$dir/signal.calls")" "start $node@127.0.0.1 {x}"$'\n'"end $node"
await 'the fault has begun' test -s "$dir/twice.calls"
kill "${runs[twice]}"
await 'the fault is being ended' grep -q 'ending the fault' "$dir/twice.txt"
kill "${runs[twice]}"
echo >"$dir/release"
ends twice 4
ends idle 4
says '^inconclusive: .*leader of no partition that gets writes'
ends absent 4
says 'step 1 did not run: .*has no partition 9'
ends foreign 4
says "topic orders is not one of the scenario's topics"
ends failing 4
says 'cannot start the fault "kill" on node [1-3]: false exited with code 1'
equal 'a fault whose start failed is ended' "$(<"$dir/failing.calls")" end
ends late 4
says 'the load ended before it could show a recovery'
equal 'a fault that outlasts the load is ended' "$(grep -cs ^end "$dir/late.calls")" \
	"$(grep -cs ^start "$dir/late.calls")"
await 'the load ends during a command' grep -q 'phase p ended' "$dir/unloaded.txt"
echo >"$dir/loaded"
ends unloaded 4
says 'the load ended before it could show a recovery from step 1'
await 'a step runs during the drain' grep -q '^step 1 .*as expected' "$dir/draining.txt"
control=$draining_control rules
ends draining 4
says 'the load ended before it could show a recovery from step 1'
ends stuck 1
says 'writes to topic t had not resumed on all partitions 0.2 s after'
ends ineffective 4
says 'inconclusive: . of 2 faults had no visible effect'
ends effective 0
ends moves 0
holds "$dir/moves/result.json" '[.steps[-2:][].fault.node] == [2, 3]'
ends roles 0
holds "$dir/roles/result.json" '[.steps[].fault.node] | .[0] != .[1] and .[2] > 3 and .[0] == .[4] and .[4] != .[5]'
holds "$dir/roles/result.json" '.steps[3].fault.recoverySeconds >= 3 and all(.steps[].fault; .recoverySeconds)'
says '^ *5 .* kill +leader +[1-3] '

# The first fault is due long after `await` has given up.
launch none 'records: 2, untilStepsDone: false' \
	'randomFaults: {every: 1200, kinds: ["pause"], targets: ["leader"]}'
await 'the run ends with its load' test -s "$dir/none/result.json"
ends none 4
says 'no random fault was injected'

"$build/loadgen" run "$dir/none.json" -b "$bootstrap" --worker 1/2 >"$dir/worker.txt" 2>&1 &
pids+=($!)
await 'another worker says why it waits' grep -q 'final read (worker 0 may still run steps)' "$dir/worker.txt"

# rejects SCENARIO MESSAGE [OPTION]
rejects() {
	scenario bad '' "$1"
	expect 2 "$1" "$build/loadgen" run "$dir/bad.json" -b "$bootstrap" "${@:3}"
	says "$2"
}
rejects "$commands" 'give --allow-exec'
rejects 'steps: [fault("kill"; "group-coordinator")]' 'needs a phase with "group"'
rejects 'steps: [fault("kill"; "controller")]' 'a fakebroker cannot'
rejects 'randomFaults: {every: 9, kinds: ["kil"], targets: ["leader"]}' 'one of kill, pause, isolate, not "kil"'
rejects 'randomFaults: {every: 2000, kinds: ["kill"], targets: ["leader"]}' 'must fit 2 to'
rejects 'faultCommands: {kill: {start: note("start"), end: ["misspelt"]}}, steps: [fault("kill"; "leader")]' \
	'"misspelt": there is no such executable' --allow-exec
rejects 'steps: [{after: 0, exec: {argv: (note("stop"), ["misspelt"])}}]' 'no such executable' --allow-exec
check 'no command ran' test ! -e "$dir/bad.calls"
rejects 'phases: [{name: "a"}, {name: "b", group: {members: 1}} | . + {topic: "t", duration: 3}],
	randomFaults: {every: 1, kinds: ["pause"], targets: ["group-coordinator"]}' 'or "copy" in phase a'
finish
