#!/bin/bash
# The broken promise chooses the workflow, a condition needs a proof, and causes have one order.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" --profile "$dir/impatient.json" "$@"; }
# causes_are '[[KIND, CONDITION, WORKFLOW...], ...]'
causes_are() { holds "$result" "[.causes[] | [.kind, .when] + .workflows] == $1"; }
echo '{"timeoutMs": 1000}' >"$dir/impatient.json"

start --port 0 || exit 1
rules '{"match": {"api": "Produce", "topicPattern": "*-two"}, "action": {"ackWithoutApply": true}}'
expect 1 'the first write of a case on retries is lost' run --only produce.idempotent.broker-rewrites
causes_are '[["records-lost", "", "produce"]]'
holds "$result" '.cases[] | select(.verdict == "fail").reason | contains("(sent by an idempotent producer")'
check 'the bug report does not quote the requirement on retries' \
	grep -q '^Kafka returns the expected result at this step' "$dir"/out/failures/*/report.md

for api in OffsetCommit OffsetFetch; do
	rules '{"match": {"api": "'$api'", "version": 9}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
	expect 1 "$api fails in the version of classic groups" run --only 'offsets.store.versions@*'
	holds "$result" '[.causes[].clients] == [["Java", "librdkafka"]]'
done

rules '{"match": {"api": "Produce", "topicPattern": "*-topic", "record": {"key": "key-1"}},
	"action": {"ackWithoutApply": true}}'
expect 1 'records that are lost before a restart' run --cluster-wide --only durability.basic@stop --skip 'sanity.*'
causes_are '[["records-lost", "", "produce"]]'
start --port 0 --mutant durability.tail-lost || exit 1
expect 1 'records that are lost in a restart' run --cluster-wide --only durability.basic
causes_are '[["records-lost", "after a restart", "durability"]]'

start --port 0 --mutant fetch.from-next-batch || exit 1
expect 1 'records that another read finds' run --only fetch.consume.every-offset
causes_are '[["records-lost", "", "consume"]]'

"$build/conformance" run --out "$dir/out" --only 'records.*' --skip '*@v[0-8]' --skip 'records.rules.[!fk]*' \
	-- "$build/fakebroker" --lax >"$dir/log" 2>&1
holds "$result" '[.causes[] | select(.rules or .kind == "invalid-records-accepted" or .kind == "accepted")] |
	length <= 8 and all(.rules | length > 0)'
holds "$result" '.causes[] | select(.consequence | contains("does not parse records")) |
	.rank == "harmful-input" and any(.rules[]; . == "count matches the records")'

echo '{"rules": [{"match": {"api": "DescribeLogDirs"}, "action": {"events": [{"stopNode": {"node": 1}}]}}]}' \
	>"$dir/crash.json"
expect 1 'faults of several ranks' "$build/conformance" run --out "$dir/out" --profile "$dir/impatient.json" \
	--only records.crc.flipped-byte --only sweep.describe-log-dirs \
	--only produce.idempotent.window@v9 --only offsets.store.groups \
	-- "$build/fakebroker" "$dir/crash.json" --lax --mutant offsets.stored-as-zero
holds "$result" '[.causes[].rank] == ["crash", "wrong-data", "wrong-data", "accepted-input"]'
holds "$result" '.headline | test("^FAIL: the broker crashes.* valid DescribeLogDirs request; records are stored " +
	"twice; consumers resume at a wrong offset.*; accepts invalid records .*, 2 are unsafe")'
finish
