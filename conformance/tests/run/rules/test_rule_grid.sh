#!/bin/bash
# The grid of rules by paths: each state of a cell, the verdict that it leads to, and what a default run may send.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
only_cases sanity/target.json '*/rules.*.json' configs/every.incremental.rare-illegal.json records/crc.mismatch.json \
	'topics/invalid.name-*.json' features/{downgrade-as-upgrade,same-level}.json
only() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" --only "$@"; }
# rule API FIELDS ACTION
rule() { echo '{"match": {"api": "'"$1"'", "fields": {'"$2"'}}, "action": {'"$3"'}}'; }
# on_set CONFIG VALUE_GLOB ACTION
on_set() {
	rule IncrementalAlterConfigs '"resources.configs.name": "'"$1"'", "resources.configs.value": "'"$2"'"' "$3"
}
# cells_are STATE JSON: the rules and paths of all cells with that state.
cells_are() { holds "$result" '[.cases[].steps[].got.cells[]? | select(.state == "'"$1"'") | .rule, .path] == '"$2"; }
accept='"set": {"responses.errorCode": 0}'
reject='"error": "INVALID_CONFIG"'
deny='"error": "POLICY_VIOLATION"'

start --port 0 || exit 1
echo '{"clusterWide": false}' >"$dir/shared.json"
expect 0 'a run on a shared cluster' only 'configs.rules.*' --strict --profile "$dir/shared.json"
says 'illegal configs +partly tested: [0-9]+ of [0-9]+ rules; add --cluster-wide'
holds "$result" '[.cases[] | select(.case == "configs.rules.broker") | .verdict, .steps[0].got.cells[].sent] |
	unique == [null, "disabled"]'
expect 0 'moves no feature level' only 'features.*' --profile "$dir/shared.json"
holds "$result" '[.cases[] | select(.family == "features" and .verdict != "disabled").id] == ["features.same-level"]'
expect 0 'the plan for a shared cluster' only 'configs.rules.*' --dry-run --profile "$dir/shared.json"
says '^4 more cases would run with --cluster-wide'
expect 0 'and with the flag' only 'configs.rules.*' --dry-run --cluster-wide
says '^  configs.rules.client-metrics: AlterConfigs IncrementalAlterConfigs'

rules "$(on_set flush.ms -1 "$accept")" "$(on_set segment.ms '?' "$deny")" "$(on_set segment.ms abc "$deny")"
expect 1 'a policy for one config does not hide a missing check of another' only configs.rules.topic --only '*-illegal'
says 'illegal configs +fail +2/5 +the broker accepted flush.ms=-1 \(SET\); .* 1 not tested, 1 not enforced'
cells_are 'not enforced' '["flush.ms", "SET", "flush.ms", "older SET", "flush.ms", "validateOnly"]'
cells_are 'not tested' '["segment.ms", "SET", "segment.ms", "validateOnly"]'
holds "$result" '[.causes[].cases | length] == [3]'
"$build/conformance" report "$result" --format baseline >"$dir/baseline.json"
expect 0 'the same cells are known' only configs.rules.topic --baseline "$dir/baseline.json"
rules "$(on_set flush.ms -1 "$accept")" "$(rule AlterConfigs '"resources.configs.name": "flush.ms"' "$accept")"
expect 1 'another path is new' only configs.rules.topic --baseline "$dir/baseline.json"
says ' 1 newly failing'
rules "$(on_set flush.ms -1 "$accept")" "$(on_set segment.ms 0 "$accept")"
expect 1 'so is another rule' only configs.rules.topic@incremental --baseline "$dir/baseline.json"
says 'now fails: segment.ms \(SET\)'
rules "$(on_set flush.ms -1 "$accept")" "$(rule IncrementalAlterConfigs '"resources.configs.value": "1",
	"resources.configs.name": "no.such.config", "validateOnly": true' '"close": true')"
expect 1 'so is an early end after them' only configs.rules.topic --baseline "$dir/baseline.json"
says 'now fails: early end at config name is known \(validateOnly\)'
rules "$(on_set flush.ms -1 "$accept")" "$(on_set segment.ms 0 "$accept")" "$(on_set retention.ms -1 "$reject")" \
	"$(on_set retention.ms abc "$accept")"
expect 1 'each missing check is a cause' only configs.rules.topic
holds "$result" '[.causes[].summary | sub(".* (accepted|for) "; "")] | sort ==
	["flush.ms=-1 (SET)", "retention.ms=-1 (SET)", "retention.ms=abc (SET)", "segment.ms=0 (SET)"]'
rules "$(on_set '*' abc "$accept")"
expect 1 'unless nothing is parsed' only configs.rules.topic
holds "$result" '.causes | length == 1'

rules "$(on_set flush.ms -1 '"error": "INVALID_REQUEST"')"
expect 0 'a code that clients treat alike' only configs.rules.topic

rules "$(on_set segment.ms 1 "$reject")"
expect 1 'a common config is off by one' only configs.rules.topic
cells_are 'too strict' '["segment.ms", "SET", "segment.ms", "validateOnly"]'
rules "$(on_set segment.ms '?' "$reject")" "$(on_set flush.messages 1 "$reject")"
expect 0 'a narrower limit, and a rare config that is off by one' only configs.rules.topic
holds "$result" '.counts["pass-lenient"] == 2'

rules "$(on_set flush.ms '*' "$accept")" \
	'{"match": {"api": "DescribeConfigs"}, "action": {"set": {"results.configs": []}}}'
echo '{"timeoutMs": 500}' >"$dir/quick.json"
expect 0 'a config that the broker lacks' only configs.rules.topic --only '*-illegal' --profile "$dir/quick.json"
holds "$result" '[.cases[].steps[].got.cells[]? | select(.rule == "flush.ms").state] | unique == ["not implemented"]'

rules "$(rule IncrementalAlterConfigs '"resources.resourceType": 32, "validateOnly": false' "$reject")"
expect 1 'a path that rejects every real change' only configs.rules.group
says 'no illegal config was accepted; the SET and older SET paths could not be tried'
holds "$result" '[.cases[].steps[].got.cells[]? | select(.state == "enforced") | [.path, .remark]] | unique |
	all(.[0] != "SET") and index([["validateOnly", "tested only with validateOnly"]])'
rules "$(rule AlterConfigs '"resources.resourceType": 16' '"error": "UNKNOWN_SERVER_ERROR"')"
expect 4 'a server error on a path is no pass' only configs.rules.client-metrics
rules '{"match": {"api": "AlterConfigs", "version": 1}, "action": {'"$accept"'}}'
expect 1 'an old version without checks' only configs.rules.topic
holds "$result" '[.cases[].steps[].got.cells[]? | select(.state == "not enforced").path] |
	unique == ["older AlterConfigs"]'

echo '{"rules": ['"$(rule IncrementalAlterConfigs '"resources.configs.value": "abc", "validateOnly": false' \
	"$accept")"']}' >"$dir/real.json"
expect 1 'a broker that the run has started checks only validations' "$build/conformance" run --out "$dir/out" \
	--only configs.rules.broker -- "$build/fakebroker" "$dir/real.json"
holds "$result" '[.cases[].steps[].got.cells[]? | select(.state == "not enforced").path] |
	unique == ["real SET", "real default SET"]'

rules "$(rule CreateTopics '"topics.name": "*-trial", "validateOnly": false' '"error": "TOPIC_ALREADY_EXISTS"')"
expect 1 'no name is sent to a broker that creates a topic in spite of validateOnly' only topics.rules.create
holds "$result" '[.cases[].steps[].got.cells[]? | .state, .sent] | unique == [null, "not tested"]'
expect 1 'by any case' only 'topics.invalid.name-*'
holds "$result" '[.cases[] | select(.family == "topics") | .verdict, .steps[].response] | unique == [null, "disabled"]'
check 'the broker has not seen such a name' control_holds 'requests?api=CreateTopics&limit=20' \
	'all(.[].request.body.topics[].name; test("^kassay-.{1,100}$"))'

rules "$(rule Produce '"transactionalId": "kassay-*"' '"error": "INVALID_TXN_STATE"')"
expect 1 'a path that rejects every batch fails its case, but not the first table' only records.rules.key
holds "$result" '[.cases[].steps[].got.cells[]? | select(.path | startswith("transactional")).state] ==
	[range(6) | "not tried"]'
says 'invalid records .*no invalid record was accepted; the transactional path could not be tried'
holds "$result" '.subjects[0] | .status == "pass" and (.reason | endswith("; rules: 1 enforced"))'
rules "$(rule Produce '"transactionalId": "kassay-*"' '"close": true')"
expect 1 'so does a path without a response' only records.rules.key@as-sent
holds "$result" '.subjects[0] | .status == "pass" and (.reason | test("transactional.* could not be tried"))'

no_result=$(on_set '*' '*' '"set": {"responses": [], "throttleTimeMs": 1}')
rules "$no_result" "$(rule AlterConfigs '"resources.configs.name": "flush.ms"' "$accept")"
expect 1 'a response without a result accepts nothing, and hides no other path' only configs.rules.topic \
	--only '*-illegal'
cells_are 'not enforced' '["flush.ms", "AlterConfigs", "flush.ms", "older AlterConfigs"]'
says '^unsupported +configs.every.incremental.rare-illegal .*the response has no result'
says '^fail +invariants.complete'
rules "$(on_set flush.ms -1 "$accept")" "$no_result"
expect 1 'nor another value' only '*-illegal'
says '^fail +configs.every.incremental.rare-illegal .*accepted flush.ms=-1$'

start --port 0 --mutant configs.validate-only-applies || exit 1
expect 1 'no overlong value is sent to a broker that applies it in spite of validateOnly' only configs.rules.length
holds "$result" '[.cases[].steps[].got.cells[]? | .state, .sent] == ["not tested", null]'

start --port 0 --metadata-version 21 || exit 1
expect 0 'the rules that need a lower level' only features.rules.update --strict
cells_are 'not tested' '["kraft.version is not lowered", "UpdateFeatures"]'
holds "$result" '.headline | test("; [0-9]+ rules? (was|were) not tested")'

start --port 0 --mutant records.count-code || exit 1
expect 1 'a code that makes clients retry in vain' only records.rules.format
holds "$result" '[.causes[].kind] == ["wrong-error"]'

start --port 0 --mutant records.crc-unchecked || exit 1
expect 1 'one missing check on twelve paths' only records.rules.format --only records.crc.mismatch@v13
holds "$result" '[.causes[].cases] ==
	[["records.crc.mismatch@v13", "records.rules.format@as-sent", "records.rules.format@converted"]] and
	[.cases[].steps[].got.cells[]? | select(.state != "enforced").rule] == [range(12) | "CRC is correct"]'
holds "$result" '[.cases[].steps[].got.wrongKinds[]?] | length == 9'
rules "$(rule Produce '"transactionalId": "kassay-*"' '"error": "INVALID_TXN_STATE"')"
expect 1 'a path that cannot be tried hides no accepted batch' only records.rules.format
holds "$result" '.subjects[0] | .status == "fail" and (.problem | test("CRC"))'
finish
