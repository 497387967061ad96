#!/bin/bash
# What a broker's CI relies on: workflow statuses, causes, --require, --baseline, and runs that survive a crash.
# shellcheck disable=SC2016 # "$topic" is a variable of cases
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance
only_cases sanity/target.json
mkdir "$KASSAY_DATA/cases/configs"

# write_case NAME API MEMBERS: the case configs.NAME, which expects an empty request of that API to succeed.
write_case() {
	printf '{"id": "configs.%s", "title": "Title of %s", "requirements": ["configs.describe"], %s
		"steps": [{"send": {"api": "%s", "body": {}}, "expect": {"error": "NONE"}}]}' \
		"$1" "$1" "${3-}" "$2" >"$KASSAY_DATA/cases/configs/$1.json"
}
write_case list ListGroups '"workflow": "group-admin", "core": true, "versions": {"ListGroups": [0, 4]},'
write_case extra ListTransactions '"workflow": "group-admin",'
write_case cluster DescribeCluster '"workflow": "routing", "core": true,'
write_case quirk ListPartitionReassignments

out=$dir/out
run() { "$c" run -b "$bootstrap" --out "$out" --format junit --format tap --format markdown "$@"; }
rejects() { printf '{"match": {"api": "%s"}, "action": {"error": "INVALID_REQUEST"}}' "$1"; }
# lists FILTER: a rule that replaces the broker's API list by what the jq filter makes of it.
lists() {
	jq -c '{match: {api: "ApiVersions"}, action: {set: {apiKeys: (.steps[0].response.apiKeys | '"$1"')}}}' \
		<<<"$versions"
}
status() { equal "$1" "$(jq -r ".workflows[] | select(.name == \"$2\") | .status" "$out/result.json")" "$3"; }

start --port 0 || exit 1
write_case versions ApiVersions
sed -i 's/"body": {}/"version": 0, &/' "$KASSAY_DATA/cases/configs/versions.json"
versions=$("$c" run -b "$bootstrap" --only configs.versions --format json | jq '.cases[1]')
rm "$KASSAY_DATA/cases/configs/versions.json"

# ---- workflows and --require ----

expect 0 'a good broker' run --require group-admin,routing
status 'all core cases passed' group-admin works
status 'a workflow without cases' compaction untested
says '^  group-admin +works +3/3  by raw requests; no real client ran$'
says '^This run does not show that applications work: [0-9]+ workflows were not tested'
holds "$out/result.json" '.causes == []'
cp "$out/result.json" "$dir/good.json"

expect 2 'an unknown workflow' run --require routing,rooting
says 'unknown workflow "rooting"'
expect 1 'a required workflow that is not fully selected' run --require group-admin --skip '*@v0'
status 'is untested' group-admin untested
check 'which fails in JUnit' grep -q '<failure message="untested: case configs.list@v0 .*disabled' "$out/junit.xml"
check 'and in TAP' grep -q '^not ok .* workflows.group-admin$' "$out/result.tap"
expect 0 '--only' run --only '*@v4'
status 'leaves it untested too' group-admin untested

rules "$(lists 'map(if .apiKey == 16 then .minVersion = 3 else . end)')"
expect 0 'a broker without old versions' run
status 'needs only one version of a case' group-admin works
rules "$(lists 'map(select(.apiKey != 16))')"
expect 0 'a broker without ListGroups' run
status 'does not offer the workflow' group-admin not-offered
expect 1 'which --require reports' run --require group-admin
says 'not-offered +REQUIRED: the broker does not list ListGroups in ApiVersions$'
expect 1 'and so does a baseline' run --baseline "$dir/good.json"
says '^Compared with .*: 0 newly failing, 2 no longer tested, 0 fixed, 0 known to fail$'
check 'also in JUnit' grep -q '<failure message="no longer tested (the baseline run tested it): ' "$out/junit.xml"

# ---- causes and --baseline ----

rules "$(rejects ListGroups)" "$(rejects ListPartitionReassignments)"
expect 1 'a bad broker' run
status 'has a broken workflow' group-admin broken
status 'beside a working one' routing works
holds "$out/result.json" '[.causes[].cases] == [["configs.list@v4", "configs.list@v0"], ["configs.quirk"]]'
says '^  1\. ListGroups fails with INVALID_REQUEST.* \(2 cases\)$'
check 'Markdown has the table' grep -q '^| group-admin | \*\*fails\*\* | 1/3 | ListGroups fails with INVALID_REQUEST' \
	"$out/summary.md"
cp "$out/result.json" "$dir/bad.json"
expect 0 'known failures pass with a baseline' run --baseline "$dir/bad.json"
status 'but stay visible' group-admin broken
check 'JUnit passes too' grep -q '^<testsuites .* failures="0" errors="0"' "$out/junit.xml"
cp "$out/result.json" "$dir/next.json"
expect 2 'a run never replaces its baseline' run --baseline "$out/result.json"
check 'which stays' cmp "$out/result.json" "$dir/next.json"
expect 2 'nor takes the last result for one' run --baseline "$out/previous/result.json"
says 'previous/result.json, which is an input'
expect 0 'that result is a baseline too' run --baseline "$dir/next.json"
expect 1 'a baseline does not excuse --require' run --baseline "$dir/bad.json" --require group-admin
rules "$(rejects ListTransactions)" "$(rejects ListPartitionReassignments)"
expect 1 'a new failure' run --baseline "$dir/bad.json"
holds "$out/result.json" '.baseline | .new == ["configs.extra"] and .known == ["configs.quirk"] and
	(.fixed | length == 2)'
says '^  1\. ListTransactions'
omits 'a known cause is not among the first to fix' '^  2\. '
expect 0 'the report has both' "$build/conformance" report "$out/result.json" --format text
says '^ +1  \(new\) ListTransactions'
says '^ +1  \(known\) '
status 'a case outside the core is a difference' group-admin works
expect 0 '--only narrows the comparison' run --baseline "$dir/bad.json" --only configs.quirk
jq '.interrupted = true | .notRun = ["configs.quirk"] | .cases |= map(select(.id != "configs.quirk"))' "$dir/bad.json" \
	>"$dir/cut.json"
expect 1 'an interrupted baseline' run --baseline "$dir/cut.json" --only configs.quirk
says 'warning: the baseline .*cut.json is incomplete: 1 of its cases did not run'
jq '.cases[].id |= "old." + .' "$dir/good.json" >"$dir/other.json"
expect 1 'a baseline of other cases' run --baseline "$dir/other.json" --only configs.quirk
says 'warning: the baseline has none of the selected cases'
expect 2 'a baseline that is no result' run --baseline "$KASSAY_DATA/profiles/default.json"

echo '{"expectedFailures": [{"case": "configs.extra", "why": "stored by an earlier release",
	"message": "step 1 send: expected an answer, got none"}]}' >"$dir/old.json"
rules '{"match": {"api": "ListTransactions"}, "action": {"close": true}}'
expect 0 'a profile with the former wording' run --profile "$dir/old.json"
says '^xfail .*expected a response, but the broker closed the connection'
holds "$out/result.json" '.workflows[] | select(.name == "group-admin") | .differences == 1'

# ---- crashes ----

crashes() {
	printf '{"match": {"api": "%s"%s}, "action": {"events": [{"stopNode": {"node": 1}}], "close": true}}' \
		"$1" "${2-}"
}
jq -n --arg url "$control/v1/nodes/1/start" '{restart: ["curl", "-fsS", "-X", "POST", $url]}' >"$dir/restart.json"
revive() { curl -fsS -X POST "$control/v1/nodes/1/start" >/dev/null; }

# crash_in_flight: the broker goes down while it holds the requests of the guilty case and of an innocent one.
crash_in_flight() {
	run --profile "$dir/restart.json" &
	await 'the guilty case is in flight' has_hits 3 1
	await 'the innocent case is in flight' has_hits 2 1
	curl -fsS -o /dev/null -X POST "$control/v1/nodes/1/stop"
	wait $!
}
holds_once() { printf '{"match": {"api": "%s", "times": 1}, "action": {"hold": true}}' "$1"; }
rules "$(holds_once ListTransactions)" "$(holds_once DescribeCluster)" "$(crashes ListTransactions)"
expect 1 'a crash with a restart command' crash_in_flight
holds "$out/result.json" '(.interrupted | not) and [.cases[] | select(.verdict != "pass").id] == ["configs.extra"]'
says '^fail +configs.extra  the target crashed .* during this case, after ListTransactions [0-9]+ \(API .*\)$'
check 'its bytes are saved' test -s "$out/failures/configs.extra/2-crash.request"

jq '.expectedFailures = [{case: "configs.extra", kind: "crashed", why: "a known bug"}]' "$dir/restart.json" \
	>"$dir/expects.json"
rules "$(crashes ListTransactions)"
expect 0 'a profile can expect a crash' run --profile "$dir/expects.json"
holds "$out/result.json" '.cases[] | select(.kind == "crashed") | [.verdict, .decidedBy.rule] == ["xfail", "profile"]'

rules "$(crashes ListTransactions)"
mkfifo "$dir/warnings"
"$c" run -b "$bootstrap" --jobs 1 --out "$out" >"$dir/log" 2>"$dir/warnings" &
pids+=($!)
while read -r warning; do [[ $warning != *'waiting up to'* ]] || revive; done <"$dir/warnings"
wait "${pids[-1]}"
equal 'a broker that comes back by itself' $? 1
holds "$out/result.json" '(.interrupted | not) and [.cases[] | select(.kind == "crashed").id] == ["configs.extra"]'

unused_ports 1
rules '{"match": {"api": "Metadata"}, "action": {"set": {"brokers.port": '"${ports[0]}"'}}}'
expect 3 'a wrong advertised address' run
says "the address that it advertises for broker [0-9]+ does not: cannot connect to 127.0.0.1:${ports[0]}"
omits 'which is no crash' 'stopped responding'

rules "$(crashes CreateTopics ', "times": 1')"
expect 1 'a crash during set-up' run --profile "$dir/restart.json"
holds "$out/result.json" '[.cases[] | select(.verdict != "pass").id] == ["setup.target"]'
echo '{"recoveryMs": 0}' >"$dir/impatient.json"
rules "$(crashes ListOffsets)"
expect 1 'a broker that stays down' run --profile "$dir/impatient.json"
says '^The broker stopped responding during set-up, after ListOffsets [0-9]+ \(API .*\)\. The run stopped'
check 'the bytes are saved' test -s "$out/failures/setup.target/1-crash.request"
holds "$out/result.json" '.interrupted and all(.workflows[]; .status != "works")'
finish
