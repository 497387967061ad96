#!/bin/bash
# A real client decides whether a workflow fails, and a core case only where no client has sent its request.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
only_cases sanity/target.json client/{produce,seek}.json produce/topics.json fetch/seek.versions.json
start --port 0 || exit 1
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" "$@"; }
seek() { run --only client.seek --only "fetch.seek.versions${1-}" "${@:2}"; }
# rule API MATCH_MEMBERS ACTION
rule() { rules "{\"match\": {\"api\": \"$1\"${2:+, $2}}, \"action\": $3}"; }
seek_is() { holds "$result" ".workflows[] | select(.name == \"seek\") | [.grade, .witnesses[].task] == $1"; }
client='"clientId": "kassay-client"' invalid='{"error": "INVALID_REQUEST"}'

expect 0 'a good broker' run
seek_is '["works", "done"]'
says '^Real clients: librdkafka [0-9.]+\. Add Java with --java-client PATH\.$'
holds "$result" '[.cases[1, 2].family] == ["client", "client"]'
sent=$(jq '.workflows[] | select(.name == "seek").witnesses[0].versions.ListOffsets' "$result")
expect 0 'without a witness' run --skip 'client.*'
says '^  seek +partly tested: [0-9]+ of [0-9]+ cases; by its core cases; no real client ran$'

rule ListOffsets "$client" '{"set": {"topics.partitions.partitionIndex": 0, "topics.partitions.offset": 7}}'
expect 1 'a fault that only the client meets' seek
seek_is '["fails", "failed"]'
holds "$result" '.cases[] | select(.id == "client.seek") | .attempts | length == 1'

rule ListOffsets "$client, \"times\": 1" '{"set": {"topics.partitions.offset": 7}}'
expect 1 'one that it meets only once' seek
seek_is '["limited", "open"]'
says 'in one of two attempts'

rule ListOffsets '' "$invalid"
expect 1 'a fault that a core case explains' seek
seek_is '["fails", "failed"]'
holds "$result" '.causes[0] | .kind == "rejected" and (.witness | test("^client.seek: librdkafka failed to find"))'
says '^     client.seek: librdkafka failed to find'

rule ListOffsets '"clientId": "kassay-conformance"' "$invalid"
expect 1 'a core case fails in a version that the witness has not sent' seek @v11
seek_is '["fails", "done"]'
rules "$(jq -nc --argjson max "$sent" '{match: {api: "ApiVersions"}, action: {set: {apiKeys: [
	[0, 3, 7], [1, 4, 11], [2, 1, $max], [3, 0, 4], [18, 0, 3], [19, 2, 5], [20, 1, 5] |
	{apiKey: .[0], minVersion: .[1], maxVersion: .[2]}]}}}')" \
	"{\"match\": {\"api\": \"ListOffsets\", \"clientId\": \"kassay-conformance\"}, \"action\": $invalid}"
expect 1 'the witness has sent that version with success' seek "@v$sent" --skip 'sanity.*'
holds "$result" '.causes[0] | .grade == "limited" and .when == "with the requests of this case"'

if is_true "$result" '.cases[] | select(.id == "client.seek").steps[0].got.outdated'; then
	rule ListOffsets "\"version\": $sent" "$invalid"
	expect 1 'a fault in the version that an outdated witness sends' seek
	oldest_of_current_clients=6
	if ((sent < oldest_of_current_clients)); then grade=limited; else grade=fails; fi
	seek_is "[\"$grade\", \"failed\"]"
fi

rule Produce "$client" "$invalid"
expect 1 'a witness that cannot begin its task' run
seek_is '[null, "open"]'
says '^  seek +untested .*stopped by a bug of produce'
says '^  produce +fails '

# Release 0.8.0 met that fault in a stage of another name.
former='produce with compression.type=none and acks=1'
jq --arg former "$former" '.format = 1 | .identities = true |
	(.cases[] | select(.id == "client.produce") | ., .differences[]).field = $former' "$result" >"$dir/former.json"
expect 0 'its baseline still knows the fault' run --only client.produce --baseline "$dir/former.json"
sed "s/$former/produce with compression.type=gzip and acks=all/" "$dir/former.json" >"$dir/later.json"
expect 1 'but not if a later stage failed there' run --only client.produce --baseline "$dir/later.json"
jq -n --arg message "step 1 client: librdkafka failed to $former: " \
	'{expectedFailures: [{case: "client.produce", message: $message, why: "known"}]}' >"$dir/profile.json"
expect 0 'and so does its profile' run --only client.produce --profile "$dir/profile.json"

rule Produce "$client, \"nth\": 1" '{"errorAfterApply": "REQUEST_TIMED_OUT"}'
expect '0 4' "the copies from a witness's own retry are no fault" run --only client.seek
holds "$result" '[.cases[] | select(.id == "client.seek") | .reason, .attempts[]?.reason] | any(test("retried")?)'

only_cases sanity/target.json client/{seek,topic-admin}.json topics/delete-one.json share/delivery.defaults.json
rule Produce '' "$invalid"
expect 1 'a fault of another workflow blocks a core case' run --only client.topic-admin --only 'topics.*'
holds "$result" '.workflows[] | select(.name == "topic-admin") | .grade == "works" and .status == "untested"'
expect 1 'which must still be selected' run --only client.topic-admin
holds "$result" '.workflows[] | select(.name == "topic-admin") | .grade == null'
check 'the basic that shows it has a program' grep -q 'produce("none"' "$dir/out/failures/sanity.target/report.md"

rule Metadata '' '{"set": {"topics.partitions.leaderId": 0}}'
echo '{"timeoutMs": 500}' >"$dir/impatient.json"
expect 1 'share consumers need Metadata too' run --only 'share.*' --profile "$dir/impatient.json"
says '^  share-group +fails '

jq '.topics.other = {} | .steps = [{as: "p", write: {topic: "$other"}}] + .steps' conformance/cases/client/seek.json \
	>"$KASSAY_DATA/cases/client/seek.json"
rules "{\"match\": {\"api\": \"ListOffsets\", $client}, \"action\": $invalid}" \
	'{"match": {"api": "Produce", "topic": "*-other"}, "action": {"ackWithoutApply": true}}'
expect 1 "the final read finds wrong data after a witness's failure" run --only client.seek
seek_is '["fails", "failed"]'

only_cases sanity/target.json client/{produce,consume,seek,group,offsets,routing}.json
start --port 0 --set group.initial.rebalance.delay.ms=0 || exit 1
run --only sanity.target >/dev/null
rules "$(jq -c '{match: {api: "ApiVersions"}, action: {set: {apiKeys: [.target.apis as $apis |
	{Produce: 0, Fetch: 1, ListOffsets: 2, Metadata: 3, OffsetCommit: 8, OffsetFetch: 9, FindCoordinator: 10,
	 JoinGroup: 11, Heartbeat: 12, LeaveGroup: 13, SyncGroup: 14, ApiVersions: 18} | to_entries[] |
	{apiKey: .value, minVersion: $apis[.key][0], maxVersion: $apis[.key][1]}]}}}' "$result")"
expect 1 'without CreateTopics, the witnesses use topics of one partition' run
holds "$result" '[.workflows[].witnesses[] | select(.task == "done")] | length == 6'
holds "$result" '[.causes[].cases[]] == ["setup.offered.produce.InitProducerId"]'

only_cases sanity/target.json client/topic-admin.json topics/describe.json
rule DescribeTopicPartitions '' '{"set": {"topics.partitions.eligibleLeaderReplicas": null}}'
expect 1 'a witness that does without an API says nothing of a client that needs it' run
says '^  topic-admin +fails '

expect 2 'a class path without the client, or no JDK' run --java-client "$dir"
says '^conformance run: --java-client: .*package default-jdk-headless'
expect 2 'a JAVA_HOME without Java' env JAVA_HOME="$dir" "$build/conformance" run -b "$bootstrap" --java-client "$dir"
says "cannot run $dir/bin/java"
finish
