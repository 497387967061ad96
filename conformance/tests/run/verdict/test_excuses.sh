#!/bin/bash
# Denials, limits, baselines and profiles excuse only what they explain.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
only_cases sanity/target.json records/{accept.create-time,apart.crc,crc.mismatch,size.above-the-limit}.json \
	transactions/atomic.open.json offsets/store.{none,overwrite}.json topics/{several,delete-one}.json \
	durability/basic.json
add_tasks client.topic-admin
echo '{"timeoutMs": 1000}' >"$dir/quick.json"
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" --profile "$dir/${profile:-quick}.json" "$@"; }
only() { run --skip 'sanity.*' --only "$@"; }
# rule MATCH_MEMBERS ACTION_MEMBERS
rule() { echo '{"match": {'"$1"'}, "action": {'"$2"'}}'; }
kinds() { equal 'the kinds' "$(jq -r '[.cases[] | select(.verdict == "fail").kind] | unique[]' "$result")" "$1"; }

# ---- replicas that catch up
start --port 0 --nodes 3 || exit 1
rules "$(rule '"api": "Fetch", "times": 2' '"set": {"responses.partitions.records": ""}')"
expect 0 'a correct prefix is read again' only records.accept.create-time --replication-factor 3 --strict
holds "$result" 'all(.cases[]; .attempts == null)'
rules "$(rule '"api": "Fetch", "times": 1' '"set": {"responses.partitions.records": ""}, "throttle": 1')"
expect 0 'and so is one that a quota has cut short' only records.accept.create-time
lost=$(rule '"api": "Produce", "times": 1' '"ackWithoutApply": true')
rules "$lost" "$(rule '"api": "Fetch"' '"throttle": 1')"
expect 1 'a throttle time does not excuse a loss' only records.accept.create-time
rules "$lost" "$(rule '"api": "Fetch", "times": 1' '"set": {"responses": []}, "throttle": 1')"
expect 1 'nor does an empty response under a quota' only records.accept.create-time
rules "$(rule '"api": "Fetch", "times": 1' '"set": {"responses": []}, "throttle": 1')"
expect 0 'which alone is no failure' only records.accept.create-time
# shellcheck disable=SC2016 # a variable of the case
jq -n '{produce: {topic: "$topic", batches: [{records: [{value: "v"}]}]}, expect: {error: "NONE"}} as $write |
	{id: "records.two", title: "T", requirements: ["records.accept"], topics: {topic: {}}, steps: [$write, $write,
	{fetch: {topic: "$topic", offset: 0, toEnd: true}, expect: {body: {records: [{}, {}]}}}]}' \
	>"$KASSAY_DATA/cases/records/two.json"
midway=("$(rule '"api": "Fetch", "times": 1' '"set": {"responses.partitions.highWatermark": 3}')"
	"$(rule '"api": "Fetch", "times": 1' '"set": {"responses": []}, "throttle": 1')")
rules "${midway[@]}"
expect 0 'not in the middle of a read either' only records.two
check 'the read was throttled' control_holds rules/1 '.hits == 1'
rules "$lost" "${midway[@]}"
expect 1 'where it hides no loss' only records.two
kinds records-lost
batch='responses[0].partitions[0].records[0]'
rules "$(rule '"api": "Fetch", "times": 1' '"edits": [{"edit": "set", "at": "'"$batch"'.baseTimestamp", "value": 5},
	{"edit": "crc", "at": "'"$batch"'", "value": "fix"}]')"
expect 1 'a wrong timestamp is not' only records.accept.create-time --replication-factor 3
rules "$(rule '"api": "Fetch", "times": 1' '"edits": [
	{"edit": "flip-bit", "at": "'"$batch"'.records[0].value", "bit": 9},
	{"edit": "crc", "at": "'"$batch"'", "value": "fix"}], "throttle": 1')"
expect 1 'nor is a changed value, throttled or not' only records.accept.create-time --replication-factor 3
kinds records-changed

# ---- a loss beside an error
for error in 6 29; do
	rules "$(rule '"api": "Produce", "times": 1' '"set": {"responses[0].partitionResponses[0].errorCode": 0,
		"responses[0].partitionResponses[0].baseOffset": 0,
		"responses[1].partitionResponses[0].errorCode": '$error'}')"
	expect 1 "a dropped batch beside error $error" only records.apart.crc
	kinds records-lost
done

# ---- what no level, denial or resend excuses
# one_case REQUIREMENT STEPS
one_case() {
	echo '{"id": "records.one", "title": "T", "requirements": ["'"$1"'"], "topics": {"a": {}, "b": {}},
		"steps": ['"$2"']}' >"$KASSAY_DATA/cases/records/one.json"
}
# shellcheck disable=SC2016 # variables of the case
{
	write_a='{"as": "p", "write": {"topic": "$a"}}' write_b='{"as": "p", "write": {"topic": "$b"}}'
	read_a='{"as": "c", "read": {"topic": "$a"}}' read_b='{"as": "c", "read": {"topic": "$b"}}'
	denied_read='{"fetch": {"topic": "$a", "offset": 0}, "consequence": "unauthorized-access",
		"expect": {"error": "TOPIC_AUTHORIZATION_FAILED", "body": {"records": []}}}'
}
one_case records.repeated "$write_a, $read_a"
rules "$(rule '"api": "Produce", "times": 1' '"ackWithoutApply": true')"
expect 1 'a lost record in a "should" case' only records.one
one_case records.accept "$write_a, $denied_read"
rules "$(rule '"api": "Fetch", "times": 1' '"set": {"responses.partitions.errorCode": 29}')" \
	"$(rule '"api": "Fetch"' '"error": "TOPIC_AUTHORIZATION_FAILED"')"
expect 1 'records beside a denial' only records.one --replication-factor 3
kinds unauthorized-access
one_case records.accept "$write_a, $write_b, $read_b, $read_a"
resent=$(rule '"api": "Produce", "topicPattern": "*-a", "times": 1' '"errorAfterApply": "NOT_LEADER_OR_FOLLOWER"')
rules "$resent"
expect 0 'a duplicate after a retry without idempotence' only records.one
holds "$result" '[.cases[].attempts[]?.obstacle] == ["resend"]'
rules "$resent" "$(rule '"api": "Produce", "topicPattern": "*-b", "times": 1' \
	'"set": {"responses.partitionResponses.baseOffset": 1}')"
expect 1 'excuses none in another partition' only records.one
kinds wrong-value

# ---- a partition that vanishes
# shellcheck disable=SC2016 # variables of the case
echo '{"id": "records.vanish", "title": "T", "requirements": ["records.accept"],
	"topics": {"topic": {"partitions": 3}}, "steps": [{"as": "p", "write": {"topic": "$topic"}},
	{"send": {"api": "ListGroups", "body": {}}, "expect": {"error": "NONE"}},
	{"as": "c", "read": {"topic": "$topic"}}]}' >"$KASSAY_DATA/cases/records/vanish.json"
echo '{"timeoutMs": 3000}' >"$dir/patient.json" # the held request must not time out
vanishing() {
	local partitions='topics[0].partitions'
	rules "$(rule '"api": "ListGroups"' '"hold": true')"
	profile=patient only records.vanish >"$dir/log" 2>&1 &
	local runner=$!
	await 'the records are written' has_hits 1 1
	curl -fsS -o /dev/null -X PUT "$control/v1/rules/2" -d "$(rule '"api": "Metadata"'"$1" \
		'"edits": [{"edit": "omit", "at": "'"$partitions"'[2]"},
		{"edit": "set-length", "at": "'"$partitions"'", "value": 2}]')"
	curl -fsS -o /dev/null -X DELETE "$control/v1/rules/1"
	wait $runner
}
vanishing ', "times": 2'
equal 'Metadata that is behind for a moment' $? 0
vanishing ''
equal 'a partition that stays away' $? 1
says 'Metadata no longer lists partition .*, which has acknowledged records'

# ---- workflows whose basic cases are denied
rules "$(rule '"api": "EndTxn"' '"error": "POLICY_VIOLATION"')"
expect 4 'a coordinator has no policies' only 'transactions.*'
rules "$(rule '"api": "DeleteTopics"' '"error": "TOPIC_DELETION_DISABLED"')"
expect 0 'a policy is no missing ACL' only topics.delete-one --only client.topic-admin --only 'records.accept.*'
says "^PASS: .*could not run under the cluster's limits"
rules "$(rule '"api": "OffsetCommit"' '"error": "GROUP_AUTHORIZATION_FAILED"')"
expect 4 'a missing ACL leaves a doubt' only 'offsets.*' --only 'records.accept.*'
says '^INCOMPLETE: 1 workflow is untested for lack of an ACL'
says '^  committed-offsets +untested'
jq '.id = "offsets.extra" | .core = false | .steps = [{send: {api: "ListGroups", body: {}}, expect: {error: "NONE"}}]' \
	"$KASSAY_DATA/cases/offsets/store.none.json" >"$KASSAY_DATA/cases/offsets/extra.json"
expect 4 'also beside a case that passes' only 'offsets.*'
says '^  committed-offsets +untested'
cp "$result" "$dir/denied.json"
expect 0 'unless a baseline has the same' only 'offsets.*' --baseline "$dir/denied.json"
jq 'del(.cases[] | select(.denied))' "$dir/denied.json" >"$dir/other.json"
expect 4 'any other baseline does not' only 'offsets.*' --baseline "$dir/other.json"

# ---- policies
echo '{"a":1}' >"$dir/valid.txt"
echo '{"records": [{"valid": "valid.txt", "format": "json",
	"topicConfig": {"record.validator.classes": "JsonSyntax"}}]}' >"$dir/policy.json"
policy() { run --policy "$dir/policy.json" --only "$@"; }
rules "$(rule '"api": "Produce", "record": {"index": 1}' '"error": "MESSAGE_TOO_LARGE"')"
expect 1 'a size limit does not explain a tiny batch' policy '*.position'
says 'valid sample .* was rejected: MESSAGE_TOO_LARGE'
expect 4 'nor a large one below the known limit' policy '*.large-batch' --only '*.valid'
rules "$(rule '"api": "Produce"' '"error": "UNSUPPORTED_COMPRESSION_TYPE"')"
expect 1 'a missing codec does not explain an uncompressed batch' policy '*.position'
rules "$(rule '"api": "Produce", "nth": 3' '"error": "TOPIC_AUTHORIZATION_FAILED"')"
expect 4 'an occasional denial' policy '*.position' --only '*.valid' --jobs 1
rules
mkdir "$dir/large" && printf '{"a":"%0960000d"}' 0 >"$dir/large/1" && cp "$dir/valid.txt" "$dir/large/2"
sed -i 's/"valid.txt"/"large"/' "$dir/policy.json"
expect 0 'batches are built from a small sample' policy '*.position'
says '^pass +policy.*position'

# ---- baselines
save_baseline() { "$build/conformance" report "$result" --format baseline >"$1"; }
echo '{"records": [{"valid": "valid.txt", "format": "json"}]}' >"$dir/policy.json"
rules "$(rule '"api": "Produce", "record": {"value": "{*"}' '"error": "INVALID_RECORD"')"
expect 1 'a validator with some holes' policy '*.derived'
save_baseline "$dir/holes.json"
expect 0 'which the baseline knows' policy '*.derived' --baseline "$dir/holes.json"
rules
expect 1 'more holes are a new failure' policy '*.derived' --baseline "$dir/holes.json"

corrupt='"api": "Produce", "record": {"key": "k", "value": "v"}'
rules "$(rule "$corrupt" '"close": true')"
expect 1 'a broker that closes on a corrupt batch' only records.crc.mismatch@v9
save_baseline "$dir/closes.json"
start --port 0 --mutant records.crc-unchecked --mutant produce.size-error-hidden || exit 1
expect 1 'and then stores it' only records.crc.mismatch@v9 --baseline "$dir/closes.json"
says '^FAIL: 1 new failure'
jq '.baselineFormat = 1 | del(.cases[] | .kind, .differences)' "$dir/closes.json" >"$dir/old.json"
expect 0 'a baseline without kinds' only records.crc.mismatch@v9 --baseline "$dir/old.json"
says 'warning: .* save the baseline again'

start --port 0 --mutant durability.tail-lost || exit 1
expect 1 'a broker that loses records at a restart' only 'durability.basic@*'
save_baseline "$dir/restarts.json"
jq '.cases[].steps += 1' "$dir/restarts.json" >"$dir/later.json"
expect 1 'an earlier step is a new failure' only durability.basic@stop --baseline "$dir/later.json"
expect 0 'except after SIGKILL' only durability.basic@kill --baseline "$dir/later.json"
start --port 0 --mutant records.crc-unchecked --mutant produce.size-error-hidden || exit 1

# ---- a rejection that stores the batch
for error in POLICY_VIOLATION TOPIC_AUTHORIZATION_FAILED; do
	rules "$(rule "$corrupt" '"errorAfterApply": "'$error'"')"
	expect 1 "$error hides no stored batch" only records.crc.mismatch@v9
	kinds invalid-records-accepted
done
rules "$(rule "$corrupt" '"error": "POLICY_VIOLATION"')"
expect 0 'POLICY_VIOLATION is a rejection' only records.crc.mismatch@v9
rules "$(rule "$corrupt" '"error": "TOPIC_AUTHORIZATION_FAILED"')"
expect 4 'a missing ACL is none' only records.crc.mismatch@v9

# ---- profiles
rules
echo '{"timeoutMs": 1000, "expectedFailures": [
	{"case": "records.size.above-the-limit", "kind": "invalid-records-accepted", "why": "w"}]}' >"$dir/quick.json"
expect 1 'a profile that expects an accepted batch covers no loss' only records.size.above-the-limit \
	--skip 'invariants.*'
says 'expects a failure of the kind "invalid-records-accepted", not "records-lost"'

# ---- a name that stays taken for longer than its step waits
mkdir "$KASSAY_DATA/cases/api"
jq 'del(.versions) | (.steps[] | select(.send.api == "CreateTopics").within) = 10' \
	conformance/cases/api/topics.delete.json >"$KASSAY_DATA/cases/api/topics.delete.json"
start --port 0 || exit 1
taken() {
	local match='"api": "CreateTopics", "fields": {"timeoutMs": 5000}'$1
	rules "$(rule "$match" '"error": "TOPIC_ALREADY_EXISTS", "delay": 100')"
}
taken ', "times": 1'
expect 0 'a slow deletion is repeated alone' only api.topics.delete
holds "$result" '[.cases[].attempts[]?.obstacle] == ["timeout"]'
taken ''
expect 1 'a name that is never free fails' only api.topics.delete
says 'step 5 .* got TOPIC_ALREADY_EXISTS'

# ---- a quota that rejects a part of a request until the case runs alone
start --port 0 --mutant topics.always-one-partition || exit 1
rules "$(rule '"api": "CreateTopics", "topicPattern": "*-b", "times": 3' '"error": "THROTTLING_QUOTA_EXCEEDED"')"
expect 1 'the quota hides no bug' only topics.several
holds "$result" '[.cases[].attempts[]?.obstacle] == ["quota", "quota", "quota"]'
finish
