#!/bin/bash
# Runs on clusters with limits: topic policies, caps, quotas, late and unreadable responses, and crashes.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json

only_cases sanity records/crc.flipped-byte.json produce/{topics,partial-failure}.json offsets/store.none.json \
	topics/{several,assignments}.json configs/create.{unknown,apart}.json api/{topics.create,configs.inherited}.json
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" "$@"; }
# deny ERROR MATCH_MEMBERS: prints a rule for CreateTopics.
deny() {
	echo '{"match": {"api": "CreateTopics", '"$2"'},
		"action": {"error": "'"$1"'", "set": {"topics.errorMessage": "house rule"}}}'
}
denied() { equal 'denied cases' "$(jq -r '[.cases[] | select(.denied).case] | unique | join(" ")' "$result")" "$*"; }
echo '{"timeoutMs": 1500, "recoveryMs": 0}' >"$dir/quick.json"
start --port 0 --nodes 3 || exit 1

# ---- how topics can be created
for error in POLICY_VIOLATION INVALID_REPLICATION_FACTOR UNKNOWN_SERVER_ERROR; do
	rules "$(deny $error '"fields": {"topics.replicationFactor": {"min": -1, "max": 2}}')"
	expect 0 "three replicas and no assignments, or $error" run
	denied api.topics.create produce.partial-failure topics.assignments
	says "^unsupported +topics.assignments .*$error: house rule"
	says "^PASS: .* cases could not run under the cluster's limits"
	says '^  topic-admin .* 1 denied'
done
rules "$(deny INVALID_PARTITIONS '"fields": {"topics.numPartitions": {"min": 3, "max": 99}}')"
expect 0 'at most two partitions' run --only 'topics.*'
denied topics.several
rules '{"match": {"api": "CreateTopics", "fields": {"topics.configs.name": "retention.ms"}}, "action": {"delay": 1}}' \
	"$(deny INVALID_CONFIG '"clientId": "*"')"
expect 4 'a required config is missing' run
says 'Nothing can be tested.*house rule.*--topic-config'
expect 0 'and is given' run --topic-config retention.ms=3600000
says '^pass +topics.several'
says '^pass +configs.create.unknown'
rules '{"match": {"api": "Produce"}, "action": {"error": "INVALID_RECORD",
	"set": {"responses.partitionResponses.errorMessage": "not JSON"}}}'
expect 4 'a validator rejects the sanity record' run
says 'Nothing can be tested.*not JSON.*--policy'
rules "$(deny THROTTLING_QUOTA_EXCEEDED '"every": 2')" \
	'{"match": {"api": "DeleteTopics", "topicPattern": "*-topic", "times": 1},
	"action": {"error": "INVALID_REQUEST"}}'
expect 0 'a mutation quota' run --only 'topics.*'
holds "$result" '[.cases[].leftBehind | values] == []'

# ---- unreadable versions
for newest in CreateTopics:7 Metadata:13 Produce:13; do
	rules '{"match": {"api": "'"${newest%:*}"'", "version": '"${newest#*:}"'},
		"action": {"edits": [{"edit": "append", "hex": "00"}]}}'
	expect 1 "an unreadable $newest" run --only produce.topics --only 'records.*'
	holds "$result" '[.cases[] | select(.verdict != "pass").id] == ["setup.readable.'"${newest%:*}"'"]'
done

# ---- timeouts and crashes
rules '{"match": {"api": "Produce", "nth": 2}, "action": {"delayResponse": 2000}}'
expect 0 'one late response' run --only produce.topics --profile "$dir/quick.json"
rules '{"match": {"api": "CreateTopics", "topicPattern": "*-1-topic", "times": 2}, "action": {"close": true}}'
expect 0 'a set-up that fails once' run --only 'records.*'
says 'did not recur'
if thorough; then
	rules '{"match": {"api": "OffsetFetch"}, "action": {"delayResponse": 600000}}'
	expect 1 'a response that never comes' run --only offsets.store.none --profile "$dir/quick.json"
	holds "$result" '[.causes[].kind] == ["no-response"]'
fi
rules '{"match": {"api": "Produce", "times": 1}, "action": {"delay": 1}}' \
	'{"match": {"api": "Produce"}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
expect 1 'a broker that degrades' run --only produce.topics
says '^FAIL: the broker degraded during the run'
check 'the bug report says so too' grep -q degraded "$dir"/out/failures/*/report.md

start --port 0 --mutant records.crc-unchecked || exit 1
rules "$(deny POLICY_VIOLATION '"topicPattern": "*-1-topic", "times": 1')"
expect 1 'a full cluster does not hide a bug' run --only 'records.*'
rules "$(deny POLICY_VIOLATION '"topicPattern": "*-1-topic"')"
expect 4 'nor pass if it stays full' run --only 'records.*' --only produce.topics
rules '{"match": {"api": "OffsetFetch"}, "action": {"events": [{"stopNode": {"node": 1}}], "close": true}}'
expect 1 'a crash' run --only offsets.store.none --profile "$dir/quick.json"
says '^fail +offsets.store.none .*after OffsetFetch'
check 'has a bug report' test -s "$dir/out/failures/offsets.store.none/report.md"
finish
