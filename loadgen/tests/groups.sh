# shellcheck shell=bash disable=SC2034,SC2154 # it shares variables with checks.sh and the tests
# Helpers for the tests of consumer groups and exactly-once copies. Source checks.sh first.
declare -A wanted=()
running=()
quick=(--set group.min.session.timeout.ms=100 --set group.consumer.min.session.timeout.ms=100
	--set group.consumer.min.heartbeat.interval.ms=10 --set group.consumer.heartbeat.interval.ms=100
	--set group.consumer.session.timeout.ms=2000)
topics='topics: [("t", "u") | {name: ., partitions: 4, replicationFactor: 3}]'
# A load does not slow down for its broker, so its rate must be one that a sanitizer on a busy machine sustains.
load='rate: 80, duration: 3600, untilStepsDone: true, allowErrors: ["retriable"]'

# launch NAME FINDINGS PHASE [SCENARIO]: runs a phase from t to u on the last broker; the last two are jq objects.
launch() {
	wanted[$1]=$(jq -nc "{$2}")
	jq -n "{topics: [{name: \"t\"}, {name: \"u\"}],
		phases: [{name: \"p\", topic: \"t\", engine: \"wire\"} + {$3}]} + {${4:-}}" >"$dir/$1.json"
	{
		"$build/loadgen" run "$dir/$1.json" -b "$bootstrap" --out "$dir/$1" >"$dir/$1.txt" 2>&1
		echo $? >"$dir/$1.exit"
	} &
	running+=($!)
}

# await_runs: waits for the launched runs. Each must exit with the code that its result has.
await_runs() {
	local name
	wait "${running[@]}"
	for name in "${!wanted[@]}"; do
		cp "$dir/$name.txt" "$dir/log"
		equal "exit code of $name" "$(<"$dir/$name.exit")" "$(jq .exit "$dir/$name/result.json")"
	done
}

# rule API NTH ACTION [CONDITION]
rule() { jq -nc "{match: {api: \"$1\", nth: $2, ${4:-}}, action: {$3}} | del(.match.nth | nulls)"; }

# until_change N: a step. The changes of members are a join, a leave, a kill and a freeze, in this order.
until_change() { echo "{after: 0, awaitMemberChanges: {count: $1}}"; }
