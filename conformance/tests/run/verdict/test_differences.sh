#!/bin/bash
# A case reports each of its differences, none of which hides wrong data, and one leader change or throttle is none.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json records/{accept.create-time,crc.mismatch,varint.six-bytes,apart.crc,field.cut}.json \
	fetch/{seek.versions,isolation.unknown,session.topic-ids}.json \
	groups/{consumer.fenced-instance,classic.membership}.json configs/every.incremental.common-legal.json \
	api/wait.empty.json produce/pipelined.json transactions/atomic.fetch.json crossed.table.json
result=$dir/out/result.json
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" --skip 'sanity.*' "$@"; }
row() { holds "$result" ".cases[1] | $1"; }
profile() { jq -n "{timeoutMs: 1000} + $1" >"$dir/profile.json"; }
batch='responses[0].partitions[0].records[0]'
# edit_fetch EDIT...: prints a rule that edits the first batch of every Fetch response, and corrects its CRC.
edit_fetch() {
	local IFS=,
	echo '{"match": {"api": "Fetch"}, "action": {"edits": ['"$*"',
		{"edit": "crc", "at": "'"$batch"'", "value": "fix"}]}}'
}
flip='{"edit": "flip-bit", "at": "'"$batch"'.records[0].value", "bit": 9}'
early='{"edit": "set", "at": "'"$batch"'.baseTimestamp", "value": 5}'

start --port 0 --mutant records.long-varint-unseen || exit 1
expect 1 'wrong data fails a case of the level should' run --only records.varint.six-bytes
row '.level == "should" and .kind == "invalid-records-accepted"'

start --port 0 --mutant records.crc-unchecked || exit 1
echo '{"baselineFormat": 1, "cases": {"records.apart.crc": {"verdict": "fail", "steps": 1, "kind": "wrong-value"}}}' \
	>"$dir/old.json"
expect 0 'a baseline with the former kind of a failure' run --only records.apart.crc --baseline "$dir/old.json"
profile '{expectedFailures: [{case: "records.apart.crc", kind: "wrong-value", why: "KAFKA-1", fixedIn: "9.9"}]}'
expect 0 'and a profile' run --only records.apart.crc --profile "$dir/profile.json"
says 'KNOWN BUG, not counted as a failure, in case records.apart.crc: KAFKA-1; fixed in Kafka 9.9'

start --port 0 || exit 1
rules '{"match": {"api": "Fetch"}, "action": {"error": "INVALID_REQUEST"}}'
expect 0 'another response to a request that no client sends is lenient' run --only fetch.isolation.unknown
row '.verdict == "pass-lenient" and .harmless'
expect 1 'but a legal request that is rejected fails a should' run --only fetch.session.topic-ids
row '.level == "should" and .kind == "rejected"'

rules '{"match": {"api": "Produce"}, "action": {"ackWithoutApply": true}}'
echo '{"baselineFormat": 1, "cases": {"records.field.cut": {"verdict": "fail", "steps": 1, "kind": "records-lost"}}}' \
	>"$dir/old.json"
expect 0 'and for a dropped batch that the ledger cannot read' run --only records.field.cut --baseline "$dir/old.json"

rules '{"match": {"api": "Produce"}, "action": {"set": {"responses.partitionResponses.errorCode": 0,
	"responses.partitionResponses.errorMessage": {"hex": "610062"}}}}'
expect 1 'a response with a NUL in a string' run --only records.crc.mismatch@v9
check 'which is in the result' grep -qF 'a\u0000b' "$result"
cp "$result" "$dir/baseline.json"
expect 0 'leaves it usable as a baseline' run --only records.crc.mismatch@v9 --baseline "$dir/baseline.json"
expect 0 'and for a report' "$build/conformance" report "$dir/baseline.json" --out "$dir/report"

# ---- a harmless difference beside wrong data ----

create_time=(--only records.accept.create-time)
rules "$(edit_fetch "$early")"
expect 1 'a wrong timestamp' run "${create_time[@]}"
row 'all(.differences[]; .kind == "wrong-value")'
cp "$result" "$dir/baseline.json"
jq '.format = 1 | del(.identities, .cases[].differences)
	| .cases[1] |= (.steps = .steps[:.firstFailedStep] | del(.firstFailedStep))' \
	"$result" >"$dir/old.json"
profile '{expectedFailures: [{case: "records.accept.create-time", kind: "wrong-value", why: "known"}]}'
excuses=(--baseline="$dir/baseline.json" --baseline="$dir/old.json" --profile="$dir/profile.json")
for excuse in "${excuses[@]}"; do expect 0 "is known to ${excuse##*/}" run "${create_time[@]}" "$excuse"; done
rules "$(edit_fetch "$early" "$flip")"
for excuse in "${excuses[@]}"; do
	expect 1 "a changed value is not known to ${excuse##*/}" run "${create_time[@]}" "$excuse"
done
expect 1 'both' run "${create_time[@]}"
row '.kind == "records-changed" and any(.differences[]; .kind == "wrong-value")'
holds "$result" '.causes | map(.kind) | index("records-changed") and index("wrong-value")'
says '^Fix first:$'
says '^  1\. consumers receive records that differ from those produced'
check 'each of the two has a bug report' test "$(grep -c '^     bug report: ' "$dir/log")" -ge 2
while read -r report; do
	check "$report exists" test -s "$dir/out/$report"
done < <(jq -r '.causes[].report // empty' "$result")

same_offset='{"match": {"api": "Produce"}, "action": {"set": {"responses.partitionResponses.baseOffset": 0}}}'
rules "$same_offset"
expect 1 'a wrong offset ends a write' run --only produce.pipelined
cp "$result" "$dir/baseline.json"
rules '{"match": {"api": "Produce", "nth": 4}, "action": {"ackWithoutApply": true}}' "$same_offset"
expect 1 'but hides no loss among its requests in flight' run --only produce.pipelined --baseline "$dir/baseline.json"
row '.kind == "records-lost"'

rules "$(edit_fetch "$flip")"
expect 1 'a case that never fetches reads its records back' run --only fetch.seek.versions@v8
row '.differences == [.differences[0]] and .differences[0].ledger and .steps[-1].verb == "readBack"'

rules '{"match": {"api": "JoinGroup"}, "action": {"set": {"protocolType": "other"}}}' \
	'{"match": {"api": "SyncGroup"}, "action": {"set": {"protocolName": "other"}}}'
expect 1 'an actor goes on after a wrong field' run --only groups.classic.membership@v9
row '.completed and (.differences | map(.field) == ["protocolType", "protocolName"])'

cp "$result" "$dir/baseline.json"
other_type='{"match": {"api": "JoinGroup"}, "action": {"set": {"protocolType": "other"}}}'
rules "$other_type" '{"match": {"api": "Heartbeat"}, "action": {"close": true}}'
expect 1 'a later failure is repeated, and is new' \
	run --only groups.classic.membership@v9 --baseline "$dir/baseline.json"
row '.attempts and (.differences | map(.kind) == ["wrong-value", "no-response"])'
rules "$other_type" '{"match": {"api": "Heartbeat", "times": 1}, "action": {"close": true}}'
expect 0 'unless it does not recur' run --only groups.classic.membership@v9 --baseline "$dir/baseline.json"
row '.attempts and (.differences | map(.kind) == ["wrong-value"])'

# ---- error codes ----

# The first heartbeat with an epoch comes from a member that has been replaced.
replace_fencing() {
	rules '{"match": {"api": "ConsumerGroupHeartbeat", "fields": {"memberEpoch": {"min": 1}}, "times": 1},
		"action": {"error": "'"$1"'"}}'
}
replace_fencing INVALID_REQUEST
expect 0 'another code after which clients give up too' run --only groups.consumer.fenced-instance
row '.verdict == "pass-lenient"'
replace_fencing UNKNOWN_MEMBER_ID
expect 1 'one after which they rejoin' run --only groups.consumer.fenced-instance
says 'makes clients rejoin the group rather than give up'
row '.completed'

# ---- a healthy broker ----

leader_change='{"match": {"api": "Produce", "times": 1}, "action": {"errorAfterApply": "NOT_LEADER_OR_FOLLOWER"}}'
rules "$leader_change"
expect 0 'a leader change after an append' run --only fetch.seek.versions@v8
row '.attempts[0].obstacle == "resend"'
rules "$leader_change" "$(edit_fetch "$flip" | jq '.match.times = 1')"
expect 1 'does not excuse a changed record' run --only fetch.seek.versions@v8

close_v9='{"match": {"api": "Produce", "version": 9}, "action": {"close": true}}'
rules "$close_v9"
expect 1 'a version that always fails' run --only records.crc.mismatch -j1
cp "$result" "$dir/baseline.json"
rules '{"match": {"api": "Produce", "version": 13, "times": 1}, "action": {"close": true}}' "$close_v9"
expect 0 'does not confirm one close in another' run --only records.crc.mismatch -j1 --baseline "$dir/baseline.json"
check 'which was injected' control_holds rules/2 '.hits == 1'

rules '{"match": {"api": "IncrementalAlterConfigs", "times": 1}, "action": {"ackWithoutApply": true}}'
profile '{timeoutMs: 500}'
expect 1 'a config change that is dropped once' \
	run --only configs.every.incremental.common-legal --profile "$dir/profile.json"
row '.kind == "state-lost" and .attempts == null'

rules '{"match": {"api": "Metadata", "topicPattern": "*-other", "times": 1},
	"action": {"set": {"topics.errorCode": 3, "topics.topicId": "AAAAAAAAAAAAAAAAAAAAAA"}}}'
expect 0 'a topic that appears late does not hide the deletion of another' run --only crossed.classic.topic-recreated
check 'which was injected' control_holds rules/1 '.hits == 1'

# ---- features that the broker lacks ----

rules "$("$build/fakebroker" --list apis --json | jq 'map(select(.name != "EndTxn" and (.listeners | test("broker")))
	| (.versions | split("-") | map(tonumber)) as $range
	| {apiKey: .key, minVersion: $range[0], maxVersion: (if .name == "JoinGroup" then 4 else $range[-1] end)})
	| {match: {api: "ApiVersions"}, action: {set: {apiKeys: .}}}')" \
	'{"match": {"api": "InitProducerId"}, "action": {"error": "INVALID_REQUEST"}}'
expect 0 'no static members, and no transactions' \
	run --only groups.classic.membership@v4 --only transactions.atomic.fetch@v12
says '^  consumer-group +limited .* without JoinGroup v5, static members'
says '^  transactions +not-offered'
holds "$result" '.causes == [] and any(.cases[]; .id == "transactions.atomic.fetch@v12" and .verdict == "unsupported")'

start --port 0 --mutant api.never-waits || exit 1
expect 1 'a Fetch that never waits' run --only api.wait.empty
says '^  consume +limited.* comes too early'

# ---- replay ----

start --port 0 --record "$dir/kcat.pcap" --set log.cleanup.policy=compact || exit 1
kcat -b "$bootstrap" -t keyed -P -K: <<<'k:a'
kcat -b "$bootstrap" -t keyed -P <<<nokey 2>/dev/null
kcat -b "$bootstrap" -t keyed -C -e -q >/dev/null
stop "$pid"
replay() {
	curl -s "$control/v1/events" -d '{"deleteTopic": {"topic": "keyed"}}' >/dev/null # of the last replay
	"$build/conformance" replay -b "$bootstrap" "$dir/kcat.pcap"
}
start --port 0 || exit 1
expect 0 'a capture with a rejected record' replay
rules "$leader_change"
expect 4 'a leader change leaves its offset unchecked' replay
rules '{"match": {"api": "Fetch", "times": 1}, "action": {"set": {"responses": []}, "throttle": 5}}'
expect 0 'a throttled Fetch is repeated' replay
check 'which was injected' control_holds rules/1 '.hits == 1'
start --port 0 --mutant records.null-key-taken || exit 1
rules '{"match": {"api": "Produce", "record": {"value": "nokey"}}, "action": {"errorAfterApply": "INVALID_RECORD"}}'
expect 1 'a target that serves the rejected record' replay
says 'rejected with INVALID_RECORD is stored at offset 1'
finish
