#!/bin/bash
# The cases that try every config: one wrong config hides no other, neither in a baseline nor at a restart.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
only_cases sanity/target.json configs/every.incremental.common-{illegal,legal,singly}.json \
	configs/every.{incremental,replace}.described.json \
	durability/configs.every-incremental.json
echo '{"timeoutMs": 1000}' >"$dir/quick.json"
only() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" --profile "$dir/quick.json" --only "$@"; }
# rule CONFIG_GLOB ACTION_MEMBERS
rule() {
	echo '{"match": {"api": "IncrementalAlterConfigs", "fields": {"resources.configs.name": "'"$1"'"}},
		"action": {'"$2"'}}'
}
# source_rule SOURCE: every config is described with this source.
source_rule() {
	echo '{"match": {"api": "DescribeConfigs"}, "action": {"set": {"results.configs.configSource": '"$1"'}}}'
}
fails_as() { holds "$result" '[.cases[] | select(.verdict == "fail").kind] | unique == ["'"$1"'"]'; }
accept='"set": {"responses.errorCode": 0}'

start --port 0 --mutant durability.configs-lost || exit 1
rules "$(rule segment.ms "$accept")"
expect 1 'one config accepts illegal values' only '*-illegal'
"$build/conformance" report "$result" --format baseline >"$dir/one.json"
holds "$dir/one.json" '.cases["configs.every.incremental.common-illegal"].samples == ["segment.ms"]'
expect 0 'the same config is a known failure' only '*-illegal' --baseline "$dir/one.json"
rules "$(rule 'segment.*' "$accept")"
expect 1 'a second config is a new failure' only '*-illegal' --baseline "$dir/one.json"
says '^FAIL: 1 new failure'

rules "$(rule segment.ms '"error": "INVALID_CONFIG"')"
expect 0 'a rejected config is left to the other cases' only '*-singly'
expect 1 'and hides no loss at a restart' only 'durability.*@stop'
holds "$result" '[.cases[] | select(.verdict == "fail").kind] == ["state-lost"]'
rules "$(rule flush.ms '"ackWithoutApply": true')"
expect 1 'neither do rare configs that are all ignored' only 'durability.*@stop'
holds "$result" '[.cases[] | select(.verdict == "fail").kind] == ["state-lost"]'
rules "$(source_rule 5)"
expect 1 'nor overrides that are reported as defaults' only 'durability.*@stop'
holds "$result" '[.cases[] | select(.verdict == "fail").kind] == ["state-lost"]'
rules "$(rule '*' '"ackWithoutApply": true')"
expect 4 'configs that were never set do not survive' only 'durability.*@stop'
says 'rejects or ignores all'
rules '{"match": {"api": "IncrementalAlterConfigs", "fields": {"resources.configs.configOperation": 1}},
	"action": {"error": "INVALID_REQUEST"}}'
expect 1 'an override that cannot be deleted' only '*-singly'
says INVALID_REQUEST

rules "$(source_rule 1)"
expect 1 'defaults that are reported as overrides lose nothing' only '*-singly' --only '*.common-legal'
fails_as wrong-value
says '^  config-admin +.*[0-9] difference'
says 'their configSource is wrong'
if thorough; then
	for source in 1 5; do
		rules "$(source_rule $source)" "$(rule retention.ms '"ackWithoutApply": true')"
		expect 1 "source $source hides no dropped change" only '*-singly'
		fails_as state-lost
	done
	rules "$(rule min.insync.replicas '"ackWithoutApply": true')"
	expect 1 'a dropped value that equals the default is lost' only '*-singly'
	fails_as state-lost
	rules "$(source_rule 5)"
	expect 1 'overrides that are reported as defaults lose nothing' only '*-singly'
	fails_as wrong-value
	"$build/conformance" report "$result" --format baseline |
		jq '.baselineFormat = 2 | walk(if . == "wrong-value" then "state-lost" else . end)' >"$dir/former.json"
	expect 0 'a baseline with the former kind covers that' only '*-singly' --baseline "$dir/former.json"
	for kind in state-lost wrong-state; do
		jq --arg kind $kind '.expectedFailures = [{case: "configs.*-singly", kind: $kind, why: "known"}]' \
			"$dir/quick.json" >"$dir/former.json"
		expect 0 "so does a profile with the kind $kind" \
			"$build/conformance" run -b "$bootstrap" --profile "$dir/former.json" --only '*-singly'
	done
fi

start --port 0 || exit 1
rules '{"match": {"api": "IncrementalAlterConfigs", "fields": {"resources.configs.name": "flush.ms"}, "times": 1},
	"action": {"blackHoleResponse": true}}'
expect 0 'a change that times out may take effect later' only 'durability.*@stop'
says 'passed only when repeated'

echo '{"configs": [{"name": "x.policy", "scope": "topic", "type": "STRING", "default": "none"}]}' >"$dir/vendor.json"
start "$dir/vendor.json" --port 0 || exit 1
expect 0 "a vendor's own config is written back" only '*.described'
rules "$(rule x.policy '"error": "INVALID_CONFIG"')" \
	"$(rule x.policy '"error": "INVALID_CONFIG"' | sed s/Incremental//)"
expect 1 'a broker that rejects a config which it describes' only '*.described'
says '^fail +configs.every.incremental.described .*INVALID_CONFIG for x.policy=none$'
says '^fail +configs.every.replace.described .*INVALID_CONFIG for x.policy=none$'
says '^  config-admin +.*[0-9] difference'
rules '{"match": {"api": "DescribeConfigs"}, "action": {"set": {"results.configs.value": "7 days"}}}'
expect 1 'one that cannot read the values which it describes' only '*.described'
says 'INVALID_CONFIG for .*=7 days'
finish
