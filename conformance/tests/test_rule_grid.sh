#!/bin/bash
# The grid of rules by paths: each state of a cell, the verdict that it leads to, and what a default run may send.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
only_cases sanity '*/rules.*.json' configs/every.incremental.rare-illegal.json records/crc.mismatch.json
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
says 'illegal configs +pass .*rules: [0-9]+ enforced, [0-9]+ need --cluster-wide'
holds "$result" '.cases[] | select(.id == "configs.rules.broker") |
	.verdict == "disabled" and all(.steps[0].got.cells[]; .sent == null)'

rules "$(on_set flush.ms -1 "$accept")" "$(on_set segment.ms '?' "$deny")" "$(on_set segment.ms abc "$deny")"
expect 1 'a policy for one config does not hide a missing check of another' only configs.rules.topic --only '*-illegal'
says 'illegal configs +fail +0/2 +the broker accepted flush.ms=-1 \(SET\)'
cells_are 'not enforced' '["flush.ms", "SET", "flush.ms", "validateOnly"]'
cells_are 'not tested' '["segment.ms", "SET", "segment.ms", "validateOnly"]'
holds "$result" '[.causes[].cases | length] == [2]'
"$build/conformance" report "$result" --format baseline >"$dir/baseline.json"
expect 0 'the same cells are known' only configs.rules.topic --baseline "$dir/baseline.json"
rules "$(on_set flush.ms -1 "$accept")" "$(rule AlterConfigs '"resources.configs.name": "flush.ms"' "$accept")"
expect 1 'another path is new' only configs.rules.topic --baseline "$dir/baseline.json"

rules "$(on_set segment.ms 1 "$reject")"
expect 1 'a common config is off by one' only configs.rules.topic
cells_are 'too strict' '["segment.ms", "SET", "segment.ms", "validateOnly"]'
rules "$(on_set segment.ms '?' "$reject")" "$(on_set flush.messages 1 "$reject")"
expect 0 'a narrower limit, and a rare config that is off by one' only configs.rules.topic
holds "$result" '.counts["pass-lenient"] == 1'

rules "$(on_set flush.ms '*' "$accept")" \
	'{"match": {"api": "DescribeConfigs"}, "action": {"set": {"results.configs": []}}}'
echo '{"timeoutMs": 500}' >"$dir/quick.json"
expect 0 'a config that the broker lacks' only configs.rules.topic --only '*-illegal' --profile "$dir/quick.json"
holds "$result" '[.cases[].steps[].got.cells[]? | select(.rule == "flush.ms").state] | unique == ["not implemented"]'

rules "$(rule CreateTopics '"topics.name": "*-trial", "validateOnly": false' '"error": "TOPIC_ALREADY_EXISTS"')"
expect 4 'no name is sent to a broker that creates a topic in spite of validateOnly' only topics.rules.create
holds "$result" '[.cases[].steps[].got.cells[]? | .state, .sent] | unique == [null, "not tested"]'

rules "$(rule Produce '"transactionalId": "kassay-*"' '"error": "INVALID_TXN_STATE"')"
expect 0 'a path that rejects every batch enforces nothing' only records.rules.key
holds "$result" '[.cases[].steps[].got.cells[]? | .state == "not tested"] == [range(9) | . >= 6]'

start --port 0 --mutant records.crc-unchecked || exit 1
expect 1 'one missing check on nine paths' only records.rules.format --only records.crc.mismatch@v13
holds "$result" '[.causes[].cases] == [["records.crc.mismatch@v13", "records.rules.format"]] and
	[.cases[].steps[].got.cells[]? | select(.state != "enforced").rule] == [range(9) | "CRC is correct"]'
finish
