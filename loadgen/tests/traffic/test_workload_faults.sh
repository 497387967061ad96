#!/bin/bash
# A workload follows its leaders and coordinators through steps and faults, in a scenario and in a measurement.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

jq '.topics[0].count = 4 | .consumers[0].groups = 2 | .producers[].clients = 4' fixtures/scenarios/workload-churn.json \
	>"$dir/churn.json"
kinds='"kill"'
! thorough || kinds='"kill", "pause", "isolate"'
jq -n "def fault(k; t): {after: 0.05, fault: {kind: k, target: t, seconds: 0.2}};
	{topics: [{name: \"t\", replicationFactor: 3}],
	 phases: [{name: \"plain\", topic: \"t\", engine: \"wire\", records: 20},
		{name: \"churn\", workload: \"churn.json\", rate: 500, duration: 3600, untilStepsDone: true,
		 allowErrors: [\"retriable\"], drainTimeout: $wait_seconds}],
	 steps: [({after: 0.5, alterConfigs: {resource: {type: \"topic\", name: \"t\"},
			set: {\"retention.ms\": \"-1\"}}}),
		fault($kinds; \"leader\", \"group-coordinator\", \"transaction-coordinator\"),
		({after: 0.05, restartNode: {node: (1, 2, 3)}})]}" >"$dir/scenario.json"

# Sessions of 7 s expire during the first phase, and again during the second unless its idle members are kept alive.
if thorough; then
	echo '{"producers": [{"share": 1}], "transactions": {"clients": 1, "share": 1}}' >"$dir/idle.json"
	jq -n '{phases: [("first", "second") | {name: ., workload: "idle.json", rate: {from: 50, to: 51},
		duration: 8}]}' >"$dir/sessions.json"
	start --port 0 --set group.initial.rebalance.delay.ms=0 --set group.max.session.timeout.ms=8000 || exit 1
	"$build/loadgen" run "$dir/sessions.json" -b "$bootstrap" >"$dir/sessions" 2>&1 &
	sessions=$!
	pids+=("$sessions")
fi

start --port 0 --nodes 3 --set group.initial.rebalance.delay.ms=0 || exit 1
expect 0 'faults of each role, and a rolling restart' \
	"$build/loadgen" run "$dir/scenario.json" -b "$bootstrap" --json --out "$dir/out"
result=$dir/out/result.json
holds "$result" '.phases | .[0].total.read == 20 and (.[1] | .perSecond.askedFrom == 500 and
	.total.read >= .total.fates.acked and .total.fates.acked > 0 and .timeline[-2].errors == 0)'
holds "$result" '[.steps[].fault | values] | length >= 3 and all(has("recoverySeconds"))'
check 'only the named topic stays' control_holds status '[.topics[].name | select(startswith("__") | not)] == ["t"]'

echo '{"producers": [{"share": 1}], "consumers": [{"fetch": 1, "heartbeat": 0}]}' >"$dir/one.json"
cost=("$build/loadgen" cost -b "$bootstrap" --workload "$dir/one.json" --observer NoOpObserver --rounds 4 --window 0.02
	--warm-up 0 --connections 3)
rules '{"match": {"api": "Fetch", "nth": 3}, "action": {"hold": true}}'
"${cost[@]}" >"$dir/log" 2>&1 &
measurement=$!
pids+=("$measurement")
await 'a Fetch is held' has_hits 1 1
curl -fsS "$control/v1/status" | jq '{moveLeader: {partition: 0, node: 2,
	topic: (.topics[].name | select(test("^cost-.*-0$")))}}' >"$dir/move.json"
check 'its leader moves' curl -fsS "$control/v1/events" -d "@$dir/move.json"
rules
wait $measurement
equal 'a measurement follows the leader' $? 0
if thorough; then
	rules '{"match": {"api": "Fetch", "nth": 3}, "action": {"error": "NOT_LEADER_OR_FOLLOWER"}}'
	expect 3 'but fails if a broker denies a role that it has' "${cost[@]}"
	says 'Fetch: NOT_LEADER_OR_FOLLOWER'
fi

while IFS='|' read -r phase message; do
	echo "{\"phases\": [{\"name\": \"p\", $phase}]}" >"$dir/bad.json"
	expect 2 "$phase is rejected" "$build/loadgen" run "$dir/bad.json" -b "$bootstrap"
	says "bad.json:1: .*$message"
done <<'EOF'
"workload": "mixed"|needs a duration
"workload": "mixed", "duration": 1, "topic": "t"|cannot be combined
"workload": "mixed", "duration": 1, "codec": "lz4"|codec
"workload": "absent.json", "duration": 1|absent.json
EOF

if thorough; then
	wait "$sessions"
	code=$?
	cp "$dir/sessions" "$dir/log"
	equal 'members outlast their session timeout' $code 0
fi

finish
