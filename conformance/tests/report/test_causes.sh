#!/bin/bash
# A cause says what was seen, and one fault hides no others.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
only_cases sanity/{target,records}.json produce/{topics,idempotent.{first,broker-rewrites}}.json \
	records/idempotence.duplicate.json api/wait.data.json fetch/consume.tail.json routing/newer-client.json \
	compaction/{consume,idempotent-write}.json groups/admin.{members,type}.json api/metadata.internal.json
start --port 0 --set group.initial.rebalance.delay.ms=0 || exit 1
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" "$@"; }
# rule API MATCH_MEMBERS ACTION
rule() { echo "{\"match\": {\"api\": \"$1\"${2:+, $2}}, \"action\": $3}"; }

wrong_offset='{"set": {"responses.partitionResponses.baseOffset": 3}}'
rules "$(rule Produce '"nth": 2' "$wrong_offset")"
expect 1 'a retry gets a wrong offset' run --skip 'sanity.*' --only produce.idempotent.first
holds "$result" '[.causes[] | [.kind, .grade, .workflows]] ==
	[["wrong-retry-offset", "limited", ["idempotent-produce"]]]'
"$build/conformance" report "$result" --format baseline |
	jq '.baselineFormat = 2 | .cases["produce.idempotent.first"] |= (.kind = "records-duplicated" |
		.differences = [{kind: "records-duplicated", api: "Produce", step: .differences[0].step}])' \
	>"$dir/old.json"
rules "$(rule Produce '"nth": 2' "$wrong_offset")"
expect 0 'a baseline with its former kind' run --skip 'sanity.*' --only produce.idempotent.first \
	--baseline "$dir/old.json"
"$build/conformance" report "$dir/old.json" --format baseline >"$dir/shortened.json"
holds "$dir/shortened.json" '.baselineFormat == 2'
jq '.baselineFormat = 3' "$dir/old.json" >"$dir/saved.json"
rules "$(rule Produce '"nth": 2' "$wrong_offset")"
expect 1 'but not one that this release has saved' run --skip 'sanity.*' --only produce.idempotent.first \
	--baseline "$dir/saved.json"
rules "$(rule Produce '"nth": 3' "$wrong_offset")"
expect 1 "the offset of the producer's newest batch" run --skip 'sanity.*' --only records.idempotence.duplicate
holds "$result" '[.causes[].kind] == ["wrong-retry-offset"]'

no_id='{"set": {"topics.topicId": "AAAAAAAAAAAAAAAAAAAAAA"}}'
rules "$(rule Metadata '' "$no_id")" "$(rule CreateTopics '' "$no_id")"
expect 0 'a broker without topic ids is asked by name' run --data conformance --only api.wait.data --only sweep.fetch \
	--skip 'sanity.*'

batch='responses[0].partitions[0].records[0]'
rules "$(rule Fetch '' '{"edits": [{"edit": "flip-bit", "at": "'"$batch"'.records[1].key", "bit": 9},
	{"edit": "crc", "at": "'"$batch"'", "value": "fix"}]}')"
expect 1 'a changed key' run --only produce.topics
says 'differs from the produced record: key: expected "key-[0-9]+", got "iey-[0-9]+"'

drops_empty=$(rule Produce '"record": {"value": ""}' '{"ackWithoutApply": true}')
rules "$drops_empty"
expect 1 'empty values are dropped' run --only produce.topics --only fetch.consume.tail
holds "$result" '[.causes[] | [.kind, .grade, .when, .cases]] ==
	[["records-lost", "unsafe", "", ["sanity.records"]]]'
echo '{"expectedFailures": [{"case": "sanity.records", "kind": "records-lost", "why": "known"}]}' >"$dir/profile.json"
expect 0 'a profile expects that' run --only produce.topics --profile "$dir/profile.json"
rules "$drops_empty" "$(rule Produce '"record": {"key": "key-2"}' '{"ackWithoutApply": true}')"
expect 1 'that hides no loss of a plain record' run --only produce.topics
holds "$result" '.causes[0] | .kind == "records-lost" and any(.cases[]; . == "produce.topics")'

rules "$(rule ApiVersions '"version": 5' '{"close": true}')"
expect 1 'the newest ApiVersions gets no response' run --only sanity.target
says 'may stop clients: routing.newer-client'
says '^FAIL: Java 4.4 and franz-go 1.22 cannot connect'
says 'ApiVersions v5: .*closed the connection; it must return success or UNSUPPORTED_VERSION$'
rules "$(rule Metadata '"version": 13' '{"close": true}')"
expect 1 'nor does the newest Metadata' run --only produce.topics
says '^pass +produce.topics'
says 'setup.readable.Metadata: Metadata v13: the broker sends no response'
rules "$(rule Metadata '"times": 1' '{"close": true}')"
expect 3 'one closed connection is no fault of a version' run --only produce.topics
omits 'and none is blamed' 'setup.readable'

rules "$(rule Produce '' '{"error": "UNKNOWN_SERVER_ERROR"}')"
expect 1 'the first write to a compacted topic fails' run --skip 'sanity.*' --only 'compaction.*'
holds "$result" '[.causes[].when] == [""]'

rules "$(rule DescribeGroups '' '{"set": {"groups.members.clientHost": ""}}')" \
	"$(rule ListGroups '' '{"set": {"groups.groupType": ""}}')" \
	"$(rule Metadata '' '{"set": {"topics.isInternal": false}}')"
expect 1 'blank fields that administrators read' run --only 'groups.admin.*' --only api.metadata.internal
says ': 2 pass, 3 fail$'

start --port 0 --mutant records.duplicate-unknown --mutant records.gap-taken || exit 1
expect 1 'a retry that is stored again' run --only produce.idempotent.first
holds "$result" '.causes[0] | .kind == "records-duplicated" and .grade == "unsafe"'

start --port 0 --mutant records.last-offset-told || exit 1
expect 1 'a wrong offset for the original loses no record' run --only produce.idempotent.broker-rewrites
holds "$result" 'all(.cases[].differences[]?; .kind != "records-lost")'

only_cases sanity/target.json records/acks-zero.accepted.json
start --port 0 --mutant records.acks-zero-answered || exit 1
expect 1 'a response to acks=0' run
says 'the broker responds or disconnects unexpectedly after Produce'
jq '.cases[].steps[]?.connection = "silent"' "$result" >"$dir/silent.json"
expect 0 'the same on a silent connection' "$build/conformance" report "$dir/silent.json" --format text
says 'the broker neither serves nor closes the connection after Produce'
finish
