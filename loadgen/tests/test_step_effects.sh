#!/bin/bash
# Each kind of step on a broker that acknowledges and ignores it, or that rejects and applies it.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh

result=$dir/out/result.json
# steps PATIENCE STEPS [PHASE]: the last two are jq. No record is verified, so the patience is only that of the steps.
steps() {
	jq -n "def on(type; name): {resource: {type: type, name: name}};
		{verify: false, verifyTimeout: $1,
		phases: [{name: \"p\", topic: \"t\", engine: \"wire\", records: 1,
			allowErrors: [\"retriable\"]} + {${3-}}],
		steps: [$2 | .after = 0]}" >"$dir/scenario.json"
	"$build/loadgen" run "$dir/scenario.json" -b "$bootstrap" --out "$dir/out"
}
# fails WHAT STEP PATTERN
fails() {
	expect 1 "$1" steps 0.1 "$2"
	says "^  step 1: the change was $3\$"
}
rule() { rules "{\"match\": {\"api\": \"$1\"}, \"action\": {$2}}"; }
event() { curl -fsSo /dev/null "$control/v1/events" -d "$1"; }
start --port 0 --nodes 3 --metadata-version 27 || exit 1
event '{"createTopic": {"topic": "t", "replicationFactor": 3}}' || exit 1

# ---- a correct broker ----

expect 0 'changes in any notation, and rejections' steps 100 '
	{alterConfigs: (on("topic"; "t") + {set: {"retention.ms": " +3600000", preallocate: "TRUE",
		"min.cleanable.dirty.ratio": "0.50", "cleanup.policy": "delete, delete"}})},
	{alterConfigs: (on("topic"; "t") + {delete: ["preallocate"]})},
	{alterConfigs: (on("broker"; "") + {set: {"log.retention.ms": "7200000"}})},
	{alterConfigs: (on("broker"; "2") + {set: {"log.retention.ms": "9000000"}})},
	{alterConfigs: (on("broker"; "2") + {delete: ["log.retention.ms"]})},
	{upgrade: {level: 28, validateOnly: true}}, {upgrade: {level: 99}, expect: {error: "INVALID_UPDATE_VERSION"}},
	{moveReplicas: {topic: "t", replicas: [1, 2, 3]}}, {electLeader: {topic: "t"}}'
holds "$result" '[.steps[].readBack | .confirmed, .unread] == [12,0, 3,0, 3,0, 1,0, 1,0, 3,0, 3,0, 3,0, 3,0]'
omits 'all was read back' 'not fully'

# ---- requests ----

rule UpdateFeatures '"ackWithoutApply": true'
fails 'an ignored upgrade' '{upgrade: {level: 28}}' \
	'acknowledged, but broker 1 reports metadata.version as 27, not as 28'
rule UpdateFeatures '"errorAfterApply": "INVALID_CONFIG"'
fails 'a rejected upgrade that is applied' '{upgrade: {level: 28}, expect: {error: "INVALID_CONFIG"}}' \
	'rejected, but broker 1 reports metadata.version as 28, not as 27'

rule IncrementalAlterConfigs '"ackWithoutApply": true'
fails 'an ignored value' '{alterConfigs: (on("topic"; "t") + {set: {"retention.ms": "3600001"}})}' \
	'acknowledged, but broker 1 reports retention.ms of topic t as 3600000, not as 3600001'
fails 'an ignored deletion' '{alterConfigs: (on("broker"; "") + {delete: ["log.retention.ms"]})}' \
	'acknowledged, but broker 1 reports the cluster default of log.retention.ms as 7200000, not as unset'
fails 'an ignored value that equals the inherited one' \
	'{alterConfigs: (on("broker"; "3") + {set: {"log.retention.ms": "7200000"}})}' \
	'acknowledged, but broker 3 reports log.retention.ms of broker 3 as unset, not as 7200000'
fails 'an ignored secret' '{alterConfigs: (on("broker"; "3") + {set: {"ssl.key.password": "planted"}})}' \
	'acknowledged, but broker 3 reports ssl.key.password of broker 3 as unset, not as \[hidden\]'
rule IncrementalAlterConfigs '"errorAfterApply": "INVALID_CONFIG"'
fails 'a rejected value that is applied' \
	'{alterConfigs: (on("topic"; "t") + {set: {"segment.ms": "9000000"}}), expect: {error: "INVALID_CONFIG"}}' \
	'rejected, but broker 1 reports segment.ms of topic t as 9000000, not as unset'
rule IncrementalAlterConfigs '"events": [{"seedConfigs": {"topic": "t", "config": {"flush.ms": 7}}}]'
fails 'a validation that is applied' \
	'{alterConfigs: (on("topic"; "t") + {set: {"flush.ms": "7"}, validateOnly: true})}' \
	'only to be validated, but broker 1 reports flush.ms of topic t as 7, not as unset'

rules '{"match": {"api": "DescribeConfigs", "node": 3}, "action": {"set": {"results.configs.synonyms.value": "7"}}}'
expect 1 'one broker that misses a change' steps 0.1 '{alterConfigs: (on("topic"; "t") + {set: {"flush.ms": "8"}})}'
says 'reports flush.ms of topic t as 7, not as 8$'
holds "$result" '.steps[0].readBack.confirmed == 2'
rules '{"match": {"api": "DescribeConfigs", "times": 3}, "action": {"set": {"results.configs.synonyms.value": "8"}}}'
expect 0 'one that is only late' steps 100 '{alterConfigs: (on("topic"; "t") + {set: {"flush.ms": "9"}})}'
rule DescribeConfigs '"error": "TOPIC_AUTHORIZATION_FAILED"'
expect 0 'a denied read' steps 100 '{alterConfigs: (on("topic"; "t") + {set: {"flush.ms": "10"}})}'
says '^ok.*; the effect of step 1 was not fully read back \(broker 1: DescribeConfigs returned TOPIC_AUTHORIZATION'

event '{"moveLeader": {"topic": "t", "node": 2}}'
rule ElectLeaders '"eventsAfter": [{"moveLeader": {"topic": "t", "node": 2}}]'
fails 'an ignored election' '{electLeader: {topic: "t"}}' \
	'acknowledged, but broker 1 reports the leader of t-0 as broker 2, not as the preferred replica'
rule ElectLeaders '"errorAfterApply": "INVALID_REQUEST"'
fails 'a rejected election that is applied' '{electLeader: {topic: "t"}, expect: {error: "INVALID_REQUEST"}}' \
	'rejected, but broker 1 reports the leader of t-0 as broker 1, not as broker 2'
move='moveReplicas: {topic: "t", replicas: [1, 2]}'
rule AlterPartitionReassignments '"error": "INVALID_REQUEST",
	"set": {"errorCode": 0, "responses": [{"name": "t", "partitions": [{"partitionIndex": 0, "errorCode": 0}]}]}'
fails 'an ignored move' "{$move}" \
	'acknowledged, but broker 1 reports the replicas of t-0 as \[1, 2, 3\], not as \[1, 2\]'
rule AlterPartitionReassignments '"errorAfterApply": "INVALID_REQUEST"'
fails 'a rejected move that is applied' "{$move, expect: {error: \"INVALID_REQUEST\"}}" \
	'rejected, but broker 1 reports the replicas of t-0 as \[1, 2\], not as \[1, 2, 3\]'

# ---- nodes ----

mkfifo "$dir/url"
python3 loadgen/tests/ignoring_control.py "$control" >"$dir/url" 2>/dev/null &
pids+=($!)
read -r -t $wait_seconds url <"$dir/url" || exit 1
rules "$(jq -nc --arg url "$url" '{
	match: {api: "DescribeConfigs", fields: {"resources.configurationKeys": "kit.control.url"}},
	action: {set: {"results.configs.value": $url}}}')"
for step in stopNode restartNode; do
	fails "an ignored $step" "{$step: {node: 3}}" \
	'acknowledged, but broker 1 reports broker 3 as running, not as stopped'
done
fails 'an ignored restart of the controller' '{restartNode: {node: 1000}}' 'acknowledged, but the controller is running'
fails 'an ignored release' '{startNode: {node: 3, release: "4.1"}}' \
	'acknowledged, but broker 3 reports its highest supported metadata.version as 33, not as 27'
fails 'an ignored static config' '{startNode: {node: 3, config: {"num.partitions": 3}}}' \
	'acknowledged, but broker 3 reports the static num.partitions of broker 3 as unset, not as 3'
if thorough; then # the fault must outlast a response on a busy machine
	for target in leader controller; do
		expect 4 "an ignored pause of the $target" steps 0.1 \
			"{fault: {kind: \"pause\", target: \"$target\", seconds: 5}}" \
			'records: 1000000, rate: 100, untilStepsDone: true'
		says 'faults had no visible effect'
	done
fi
event '{"stopNode": {"node": 3}}'
fails 'an ignored start' '{startNode: {node: 3}}' \
	'acknowledged, but broker 1 reports broker 3 as stopped, not as running'

finish
