#!/bin/bash
# Grades come from the tasks of real clients, from reads and from crashes. Other failures are differences from Kafka.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
only_cases sanity/target.json produce/topics.json fetch/seek.versions.json
add_tasks client.produce client.seek client.seek.after-trim
start --port 0 || exit 1
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" "$@"; }
seek() { run --only client.seek --only "fetch.seek.versions${1-}" "${@:2}"; }
# rule API MATCH_MEMBERS ACTION
rule() { rules "{\"match\": {\"api\": \"$1\"${2:+, $2}}, \"action\": $3}"; }
# seek_is '[GRADE, STATE OF THE ORDINARY TASK, OF THE FURTHER ONE]'
seek_is() { holds "$result" ".workflows[] | select(.name == \"seek\") | [.grade, .witnesses[].task] == $1"; }
client='"clientId": "kassay-client"' suite='"clientId": "kassay-conformance"' invalid='{"error": "INVALID_REQUEST"}'

expect 0 'a good broker' run
seek_is '["works", "done", "done"]'
says '^Real clients: librdkafka [0-9.]+\. Add Java with --java-client PATH\.$'
sent=$(jq '.workflows[] | select(.name == "seek").witnesses[0].versions.ListOffsets' "$result")
expect 0 'a task that is skipped' run --skip client.seek.after-trim
seek_is '[null, "done", "open"]'
says '^  seek +partly tested: .*client.seek.after-trim'
expect 1 'tasks that are not selected' run --only 'fetch.*' --require seek
seek_is '[null]'

rule Produce "$client"', "nth": 1' '{"error": "UNKNOWN_TOPIC_ID"}'
expect 0 'a leader that does not have a new topic yet' run --only client.produce
holds "$result" '.cases[] | select(.id == "client.produce") | .attempts | length == 1'

rule ListOffsets "$client" '{"set": {"topics.partitions.partitionIndex": 0, "topics.partitions.offset": 7}}'
expect 1 'a fault that only the client meets' seek
holds "$result" '.workflows[] | select(.name == "seek") | .grade == "fails" and .witnesses[0].task == "failed"'
holds "$result" '.cases[] | select(.id == "client.seek") | .attempts | length == 1'
holds "$result" '.causes | length == 1 and (.[0] | .rank == "ordinary-task" and .clients == ["librdkafka"])'

rule ListOffsets "$client, \"times\": 1" '{"set": {"topics.partitions.offset": 7}}'
expect 1 'one that it meets only once' seek '' --skip client.seek.after-trim
seek_is '["limited", "failed", "open"]'
says 'in one of two attempts'

rule DeleteRecords "$client" "$invalid"
expect 1 'a task that fails in its set-up' seek
seek_is '[null, "done", "open"]'
holds "$result" '.causes[0].workflows == ["topic-admin"]'

rule ListOffsets '' "$invalid"
expect 1 'a fault that a core case explains' seek
holds "$result" '.causes | length == 1 and (.[0] | .kind == "rejected" and .grade == "fails")'
says '^     client.seek: librdkafka failed to find'

rule ListOffsets "$suite, \"version\": 11" "$invalid"
expect 1 'a version that fails, and that only absent clients send' seek
seek_is '["fails", "done", "done"]'
holds "$result" '.causes[0].clients == ["Java", "franz-go"]'
rule ListOffsets "$suite, \"version\": 4" "$invalid"
expect 1 'a version that no client sends' seek
seek_is '["works", "done", "done"]'
holds "$result" '.causes[0] | .rank == "difference" and .grade == null and .clients == [] and .workflows == []'
holds "$result" '.workflows[] | select(.name == "seek") | .differences == 1 and .status == "works"'
rule ListOffsets "$suite, \"version\": 11" '{"set": {"topics.partitions.offset": 99}}'
expect 1 'a wrong value that no real client has met' seek
seek_is '["works", "done", "done"]'
rules "$(jq -nc --argjson max "$sent" '{match: {api: "ApiVersions"}, action: {set: {apiKeys: [
	[0, 3, 7], [1, 4, 11], [2, 1, $max], [3, 0, 4], [18, 0, 3], [19, 2, 5], [20, 1, 5], [21, 0, 1], [22, 0, 4],
	[10, 0, 2] | {apiKey: .[0], minVersion: .[1], maxVersion: .[2]}]}}}')" \
	"{\"match\": {\"api\": \"ListOffsets\", $suite}, \"action\": $invalid}"
expect 1 'a version that the real client has sent with success' seek "@v$sent" --skip 'sanity.*'
holds "$result" '.causes[0] | .rank == "difference" and .clients == []'

rule Produce "$client" "$invalid"
expect 1 'a client that cannot begin its task' run
seek_is '[null, "open", "open"]'
says '^  seek +untested .*stopped by a bug of produce'
says '^  produce +fails '
holds "$result" '.causes | length == 1'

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
expect '0 4' "the copies from a client's own retry are no fault" run --only client.produce
holds "$result" '[.cases[] | select(.id == "client.produce") | .reason, .attempts[]?.reason] | any(test("retried")?)'

only_cases sanity/target.json topics/delete-one.json
add_tasks client.topic-admin
rule Produce '' "$invalid"
expect 1 'a fault of another workflow blocks the only core case' run
holds "$result" '.workflows[] | select(.name == "topic-admin") | .grade == "works" and .status == "untested"'
check 'the basic that shows it has a program' grep -q 'produce("none"' "$dir/out/failures/sanity.target/report.md"
expect 1 'a core case that is left out' run --only client.topic-admin
holds "$result" '.workflows[] | select(.name == "topic-admin") | .grade == "works" and .status == "untested"'

only_cases sanity/target.json
add_tasks client.produce client.produce.{acks-1,gzip}
rule Produce '"fields": {"acks": 1}' "$invalid"
expect 1 'a further task fails' run
holds "$result" '.workflows[] | select(.name == "produce") | .grade == "limited" and
	[.witnesses[] | [.name, .task]] == [["ordinary", "done"], ["acks-1", "failed"], ["gzip", "done"]]'
holds "$result" '[.causes[] | [.rank, .when]] == [["further-task", "in the task \"acks-1\""]]'
jq '.format = 2 | (.workflows[] | select(.name == "produce")) += {grade: "unsafe", problem: "as it was stored"}' \
	"$result" >"$dir/earlier.json"
expect 0 'a result of an earlier format' "$build/conformance" report "$dir/earlier.json" --format text
says '^  produce +unsafe .*as it was stored'

add_tasks client.{produce,consume,seek,group,offsets,routing}
start --port 0 --set group.initial.rebalance.delay.ms=0 || exit 1
run --only sanity.target >/dev/null
rules "$(jq -c '{match: {api: "ApiVersions"}, action: {set: {apiKeys: [.target.apis as $apis |
	{Produce: 0, Fetch: 1, ListOffsets: 2, Metadata: 3, OffsetCommit: 8, OffsetFetch: 9, FindCoordinator: 10,
	 JoinGroup: 11, Heartbeat: 12, LeaveGroup: 13, SyncGroup: 14, ApiVersions: 18} | to_entries[] |
	{apiKey: .value, minVersion: $apis[.key][0], maxVersion: $apis[.key][1]}]}}}' "$result")"
expect 1 'without CreateTopics, the tasks use topics of one partition' run
holds "$result" '[.workflows[].witnesses[] | select(.task == "done")] | length == 6'
holds "$result" '[.causes[].cases[]] == ["setup.offered.produce.InitProducerId"]'

expect 2 'a class path without the client, or no JDK' run --java-client "$dir"
says '^conformance run: --java-client: .*package default-jdk-headless'
expect 2 'a JAVA_HOME without Java' env JAVA_HOME="$dir" "$build/conformance" run -b "$bootstrap" --java-client "$dir"
says "cannot run $dir/bin/java"

add_tasks client.topic-admin.recreate
for nodes in 1 2; do
	start --port 0 --nodes $nodes || exit 1
	rule Fetch "$client"', "nth": 1' '{"error": "CORRUPT_MESSAGE"}'
	expect $((2 - nodes)) "a task fails once after a recreation, on $nodes node(s)" run --only 'client.*'
done
rule CreateTopics "$client"', "times": 3' '{"error": "TOPIC_ALREADY_EXISTS"}'
expect 0 'a name that is taken for a while after the deletion' run --only client.topic-admin.recreate
check 'is awaited' has_hits 1 3

only_cases sanity/target.json transactions/atomic.fetch.json
add_tasks client.transactions.abort
start --port 0 --mutant transactions.abort-untold || exit 1
expect 1 'wrong data that a task and a case both show' run --only 'client.*' --only transactions.atomic.fetch@v18
holds "$result" '.causes | length == 1 and (.[0].cases | length == 2)'
finish
