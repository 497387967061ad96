# shellcheck shell=bash disable=SC2154,SC2016 # the variables of checks.sh, and those of a step
# Helpers for the tests of workloads. Source this after checks.sh.
workload=$dir/workload.json
# shellcheck disable=SC2034 # for the tests
result=$dir/out/result.json

# describe MEMBERS: writes a workload of format 2 from the members of a jq object.
describe() { jq -n "{format: 2, $1}" >"$workload"; }
# A ramp is not inconclusive if a busy machine falls behind it.
produce() {
	with_defaults '--rate 0.99x:1.01x -d 0.3' "$build/loadgen" produce -b "$bootstrap" --workload "$workload" \
		--out "$dir/out" "$@"
}
# hits RULE N: waits for so many hits.
hits() { curl -fsS --retry 10 --retry-all-errors "$control/v1/wait" -d "{\"rule\": \"$1\", \"hits\": $2}"; }
# event JQ: triggers an event, in which $topic and $prefix are known.
event() { curl -fsS "$control/v1/events" -d "$(jq -n --arg topic "$topic" --arg prefix "${topic%-0}" "$1")"; }
# during COMMANDS [OPTION...]: a load that allows retriable errors, and lasts until the shell commands have run. They
# can use the two functions above, and `topic`, the name of the load's first topic.
during() {
	{
		echo "set -e; control=$control"
		declare -f hits event
		echo 'topic=$(curl -fsS $control/v1/status |
			jq -r "[.topics[].name | select(test(\"^kassay-loadgen-[0-9a-f]+-0$\"))][0]")'
		echo "$1"
	} >"$dir/step"
	jq -n --arg step "$dir/step" --argjson wait "$wait_seconds" '{
		phases: [{name: "p", workload: "workload.json", duration: 3600, untilStepsDone: true,
			allowErrors: ["retriable"], drainTimeout: $wait}],
		steps: [{at: 0, exec: {argv: ["bash", $step]}}]}' >"$dir/during.json"
	"$build/loadgen" run "$dir/during.json" -b "$bootstrap" --allow-exec --out "$dir/out" "${@:2}"
}
# The findings that are not 0.
# shellcheck disable=SC2034 # for the tests
findings='.phases[0].total | del(.fates, .read) | with_entries(select(.value != 0))'
leaves_nothing() {
	check 'no topic stays' control_holds status 'all(.topics[].name; startswith("kassay-loadgen") | not)'
	equal 'no group stays' "$(count_groups kassay-loadgen)" 0
}
remove_leftovers() { "$build/conformance" cleanup -b "$bootstrap" --force >/dev/null; }
