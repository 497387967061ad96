#!/bin/bash
# For each API that changes state, a run fails on a broker that acknowledges without applying, or applies and then
# rejects. The cases here expect nothing, so only the read-back can notice.
# shellcheck disable=SC2016 # jq's variables, and those of cases
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
only_cases sanity
mkdir "$KASSAY_DATA/cases/configs"
echo '{"timeoutMs": 1000}' >"$dir/profile.json"
options=(--skip invariants.complete --profile "$dir/profile.json" --cluster-wide -j 32 --out "$dir/out")
run() { "$build/conformance" run -b "$bootstrap" "${options[@]}" "$@"; }
violations() { jq -r '[.cases[] | select(.verdict == "fail").id] | sort | join(" ")' "$result"; }

# send API TO BODY [MEMBERS]: a step that must succeed.
send() {
	echo "{\"send\": {\"api\": \"$1\", $2 \"body\": {$3}}, \"expect\": {\"error\": \"NONE\"},
		\"retriable\": true${4:-}}"
}
# change API TO BODY CODES STEP...: a case whose last request has the client id "f". Setting the fields in
# CODES turns an error into a success.
declare -A codes=()
change() {
	local IFS=,
	codes[$1]=$4
	set -- "$@" "{\"send\": {\"api\": \"$1\", $2 \"body\": {$3}, \"edits\": [{\"edit\": \"replace\",
		\"at\": \"header.clientId\", \"hex\": \"000166\"}]}, \"expect\": {\"body\": {}}}"
	echo "{\"id\": \"configs.${1,,}\", \"title\": \"t\", \"requirements\": [\"configs.describe\"],
		\"topics\": {\"topic\": {}}, \"steps\": [${*:5}]}" >"$KASSAY_DATA/cases/configs/${1,,}.json"
}
leader='"to": "leader", "topic": "$topic",' group='"to": "coordinator", "groupId": "$run",'
transaction='"to": "coordinator", "transactionalId": "$run",'
top='"errorCode": 0' by_partition='"topics.partitions.errorCode": 0' by_result='"results.errorCode": 0'
write='{"as": "p", "write": {"topic": "$topic", "batches": 3}}'
commit='{"as": "c", "commit": {"offsets": [{"topic": "$topic", "partition": 0, "offset": 1}]}}'
init='{"as": "p", "init": {"transactionalId": "$run"}, "capture": {"id": "producerId", "epoch": "producerEpoch"}}'
producer='"transactionalId": "$run", "producerId": "$id", "producerEpoch": "$epoch"'
config='"resources": [{"resourceType": 2, "resourceName": "$topic",
	"configs": [{"name": "retention.ms", "value": "99999"}]}]'
offsets='"groupId": "$run", "topics": [{"name": "$topic", "partitions": [{"partitionIndex": 0, "committedOffset": 1}]}]'
acl='"resourceType": 2, "resourceName": "$run", "resourcePatternType": 3, "principal": "User:a", "host": "*",
	"operation": 3, "permissionType": 3'
join='"groupId": "$run", "sessionTimeoutMs": 45000, "rebalanceTimeoutMs": 45000, "protocolType": "consumer",
	"protocols": [{"name": "range", "metadata": ""}]'
subscription='"groupId": "$run", "memberId": "$uuid1", "memberEpoch": 0, "subscribedTopicNames": ["$topic"]'
share_offsets='"groupId": "$run", "topics": [{"topicName": "$topic", "partitions": [{"startOffset": 1}]}]'
move() { echo '"topics": [{"name": "$topic", "partitions": [{"partitionIndex": 0, "replicas": '"$1"'}]}]'; }
awaits_coordinator='{"as": "c", "committed": {"topic": "$topic"}}'

change CreateTopics '' '"topics": [{"name": "${run}-t", "numPartitions": 2, "replicationFactor": 1}],
	"timeoutMs": 5000' '"topics.errorCode": 0'
change DeleteTopics '' '"topicNames": ["$topic"], "timeoutMs": 5000' '"responses.errorCode": 0'
change CreatePartitions '' '"topics": [{"name": "$topic", "count": 2, "assignments": null}], "timeoutMs": 5000' \
	"$by_result"
change AlterPartitionReassignments '' "$(move '["$otherBroker"]')" "$top"', "responses.partitions.errorCode": 0'
change ElectLeaders '' '"topicPartitions": [{"topic": "$topic", "partitions": [0]}]' \
	"$top"', "replicaElectionResults.partitionResult.errorCode": 0' \
	"$(send AlterPartitionReassignments '' "$(move '["$otherBroker", "$brokerId"]')")"
change AlterConfigs '' "$config" '"responses.errorCode": 0'
change IncrementalAlterConfigs '' "$config" '"responses.errorCode": 0'
change UpdateFeatures '' '"featureUpdates": [{"feature": "streams.version", "maxVersionLevel": 0, "upgradeType": 2}]' \
	"$top"
change AlterClientQuotas '' '"entries": [{"entity": [{"entityType": "client-id", "entityName": "$run"}],
	"ops": [{"key": "producer_byte_rate", "value": 1000}]}]' '"entries.errorCode": 0'
change CreateAcls '' "\"creations\": [{$acl}]" "$by_result"
change DeleteAcls '' '"filters": [{"resourceTypeFilter": 2, "resourceNameFilter": "$run", "patternTypeFilter": 3,
	"principalFilter": null, "hostFilter": null, "operation": 1, "permissionType": 1}]' \
	'"filterResults.errorCode": 0' "$(send CreateAcls '"at": "results[0]",' "\"creations\": [{$acl}]")"
change Produce "$leader" '"acks": -1, "topicData": [{"name": "$topic", "partitionData": [{"records": {"batches": [
	{"producerId": "$id", "producerEpoch": "$epoch", "baseSequence": 0, "records": [{"value": "v"}]}]}}]}]' \
	'"responses.partitionResponses.errorCode": 0, "responses.partitionResponses.baseOffset": 0' \
	"${init/\"transactionalId\": \"\$run\"/}"
change DeleteRecords "$leader" '"topics": [{"name": "$topic", "partitions": [{"offset": 1}]}]' "$by_partition" "$write"
change OffsetCommit "$group" "$offsets" "$by_partition" "$awaits_coordinator"
change OffsetDelete "$group" '"groupId": "$run", "topics": [{"name": "$topic", "partitions": [{}]}]' "$top" "$commit"
change DeleteGroups "$group" '"groupsNames": ["$run"]' "$by_result" "$commit"
change JoinGroup "$group" "$join"', "memberId": "$member"' "$top" "$awaits_coordinator" \
	"$(send JoinGroup "$group" "$join" ', "capture": {"member": "memberId"}' | sed s/NONE/MEMBER_ID_REQUIRED/)"
change LeaveGroup "$group" '"groupId": "$run", "memberId": "$member"' "$top" "$awaits_coordinator" \
	"$(send JoinGroup "$group" "$join"', "groupInstanceId": "i"' ', "capture": {"member": "memberId"}')"
change ConsumerGroupHeartbeat "$group" "$subscription"', "rebalanceTimeoutMs": 45000, "topicPartitions": []' "$top" \
	"$awaits_coordinator"
change ShareGroupHeartbeat "$group" "$subscription" "$top" "$awaits_coordinator"
change AlterShareGroupOffsets "$group" "$share_offsets" "$top" "$write" "$awaits_coordinator"
change DeleteShareGroupOffsets "$group" '"groupId": "$run", "topics": [{"topicName": "$topic"}]' "$top" "$write" \
	"$(send AlterShareGroupOffsets "$group" "$share_offsets")"
change InitProducerId "$transaction" '"transactionalId": "$run", "transactionTimeoutMs": 50000' "$top" "$init"
change AddPartitionsToTxn "$transaction \"version\": 3," '"v3AndBelowTransactionalId": "$run",
	"v3AndBelowProducerId": "$id", "v3AndBelowProducerEpoch": "$epoch",
	"v3AndBelowTopics": [{"name": "$topic", "partitions": [0]}]' \
	'"resultsByTopicV3AndBelow.resultsByPartition.partitionErrorCode": 0' "$init"
add_offsets=$(send AddOffsetsToTxn "$transaction" "$producer"', "groupId": "$run"')
change AddOffsetsToTxn "$transaction" "$producer"', "groupId": "$run"' "$top" "$init"
change TxnOffsetCommit "$group" "$producer, $offsets" "$by_partition" "$init" "$add_offsets"
change EndTxn "$transaction" "$producer"', "committed": true' "$top" "$init" "$add_offsets"

# faults ACTION: gives each API a rule with this action, in which CODES stands for those of the API.
faults() {
	local api all=()
	for api in "${!codes[@]}"; do
		all+=("{\"match\": {\"api\": \"$api\", \"clientId\": \"f\"}, \"action\": {${1/CODES/${codes[$api]}}}}")
	done
	rules "${all[@]}"
}
# The ledger fails the case of Produce, which then needs no further row.
rows() {
	printf '%s\n' "${!codes[@]}" | sed "s/^Produce$/configs.produce/; t; s/^/invariants.$1./" |
		LC_ALL=C sort | xargs
}

equal 'each API of the table has a case' "$(printf '%s\n' "${!codes[@]}" | sort | xargs)" \
	"$(sed -n 's/^\t\[KW_API_\(.*\)\] = .*/\1/p' lib/client/effects.c | sort | xargs)"
start --port 0 --nodes 2 --set group.initial.rebalance.delay.ms=0 --set super.users=User:ANONYMOUS \
	--set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer || exit 1

faults '"error": "INVALID_REQUEST"'
expect 0 'a broker that rejects and does not apply' run
holds "$result" 'all(.cases[] | select(.family == "configs").effects; .read > 1)'
cp "$result" "$dir/baseline.json"

faults '"error": "INVALID_REQUEST", "set": {CODES}'
expect 1 'a broker that acknowledges without applying' run
equal 'fails for each API' "$(violations)" "$(rows accepted)"
says 'OffsetCommit v[0-9]+ succeeded, but the broker reports committedOffset of .* as absent, not as 1'

faults '"errorAfterApply": "INVALID_REQUEST"'
expect 1 'a broker that applies and then rejects' run
equal 'fails for each API' "$(violations)" "$(rows rejected)"
says 'was rejected with INVALID_REQUEST, but the broker then reports retention.ms of topic .* as 99999, not as unset'

echo '{"id": "configs.denied", "title": "t", "requirements": ["configs.describe"], "topics": {"topic": {}}, "steps": [
	{"alter": {"resource": "topic:${topic}", "set": {"retention.ms": "99999"}},
		"expect": {"error": "NONE"}}]}' >"$KASSAY_DATA/cases/configs/denied.json"
for action in '4 error' '1 errorAfterApply'; do
	rules '{"match": {"api": "IncrementalAlterConfigs"}, "action": {"'"${action#* }"'": "POLICY_VIOLATION"}}'
	expect "${action% *}" "a policy's ${action#* } where the case expects success" run --only configs.denied
done
equal 'fails for that API' "$(violations)" invariants.rejected.IncrementalAlterConfigs
rm "$KASSAY_DATA/cases/configs/denied.json"

rules
jq -n '{id: "configs.race", title: "t", requirements: ["configs.describe"], topics: {a: {}, b: {}}, steps: [{
	race: {requests: ["$a", "$b"] | map({api: "IncrementalAlterConfigs", body: {resources: [
		{resourceType: 2, resourceName: ., configs: [{name: "retention.ms", value: "99999"}]}]}})},
	expect: {body: {}}}]}' >"$KASSAY_DATA/cases/configs/race.json"
curl -fsS -X DELETE "$control/v1/requests" >/dev/null
expect 0 'two changes that race' run --only configs.race
check 'have no read between them' control_holds requests \
	'map(.api) | indices("IncrementalAlterConfigs") as $at | .[$at[-2]:$at[-1]] | index("DescribeConfigs") | not'
rm "$KASSAY_DATA/cases/configs/race.json"

# ---- state that other cases and clients may change ----

# validation NAME: a case that only validates a change of a broker config.
validation() {
	echo '{"id": "configs.'"$1"'", "title": "t", "requirements": ["configs.describe"], "steps": [
		{"as": "a", "alter": {"resource": "broker:", "set": {"log.cleaner.threads": "2"}, "validateOnly": true},
			"expect": {"error": "NONE"}},
		{"as": "a", "describe": {"resource": "broker:", "keys": ["log.retention.bytes"]},
			"expect": {"error": "NONE"}}]}' >"$KASSAY_DATA/cases/configs/$1.json"
}
for n in 1 2 3; do validation "shared$n"; done
rules '{"match": {"api": "IncrementalAlterConfigs"}, "action": {"delay": 20}}'
curl -fsS -X DELETE "$control/v1/requests" >/dev/null
expect 0 'cases that use broker configs' run --only 'configs.shared*'
check 'never overlap' control_holds 'requests?limit=1000' '[.[].request.body.resources[0]? |
	.configs[0].name // .configurationKeys[0] | select(IN("log.cleaner.threads", "log.retention.bytes"))] |
	. as $all | indices("log.retention.bytes") | length == 3 and
	all(. as $at | $all[$at - 1] == "log.cleaner.threads")'
rules '{"match": {"api": "IncrementalAlterConfigs", "fields": {"resources.configs.name": "log.cleaner.threads"},
	"times": 1}, "action": {"events": [{"seedConfigs": {"config": {"log.cleaner.threads": 3}}}]}}'
expect 4 "another client's change is not the broker's fault" run --only configs.shared1
says 'another client may have changed the cluster meanwhile'
rm "$KASSAY_DATA"/cases/configs/shared*

# ---- baselines ----

faults '"errorAfterApply": "INVALID_REQUEST"'
one=(--only configs.offsetcommit)
expect 1 'such a fault is new to a baseline' run "${one[@]}" --baseline "$dir/baseline.json"
jq '.format = 1 | del(.identities, .cases[].effects)' "$dir/baseline.json" >"$dir/older.json"
expect 1 'and to one of an earlier release without failures' run "${one[@]}" --baseline "$dir/older.json"
jq '(.cases[] | select(.id == "configs.endtxn")) += {verdict: "fail", steps: [{api: "OffsetCommit"}]}' \
	"$dir/older.json" >"$dir/failed.json"
expect 0 'but that release may have seen it in a case that failed' run "${one[@]}" --baseline "$dir/failed.json"

rules '{"match": {"api": "DescribeProducers"}, "action": {"set": {"topics.partitions.activeProducers": []}}}'
expect 1 'a stored batch whose producer is not kept' run --only configs.produce
equal 'fails for Produce' "$(violations)" invariants.accepted.Produce

# ---- state that cannot be read ----

unread='>1 of [0-9]+ changes could not be verified; in case'
rules '{"match": {"api": "DescribeClientQuotas"}, "action": {"error": "CLUSTER_AUTHORIZATION_FAILED"}}'
expect 0 'a denied read fails nothing' run --only configs.alterclientquotas
check 'but the report counts it' grep -qE "$unread configs.alterclientquotas, DescribeClientQuotas returned CLUSTER_A" \
	"$dir/out/report.html"
rules '{"match": {"api": "Metadata", "topicPattern": "*-absent"}, "action": {"error": "INVALID_TOPIC_EXCEPTION"}}'
expect 0 'Metadata that may create topics' run --only configs.createtopics
check 'is not sent' grep -q 'could not be verified; .*might create one' "$dir/out/report.html"

for late in subtract:compact append:delete set:delete; do
	echo '{"id": "configs.late", "title": "t", "requirements": ["configs.describe"], "topics": {"late": {}},
		"steps": [{"alter": {"resource": "topic:${late}",
			"'"${late%:*}"'": {"cleanup.policy": "'"${late#*:}"'"}}, "expect": {"error": "NONE"}},
		{"alter": {"resource": "topic:${late}", "set": {"cleanup.policy": "x"}},
			"expect": {"error": "INVALID_CONFIG"}}]}' >"$KASSAY_DATA/cases/configs/late.json"
	rules '{"match": {"api": "DescribeConfigs", "fields": {"resources.resourceName": "*-late"}, "times": 3},
		"action": {"set": {"results.configs.configSource": 5, "results.configs.synonyms": []}}}'
	expect 0 "a late $late that equals the default is not blamed on the next rejection" run --only configs.late
done
rm "$KASSAY_DATA/cases/configs/late.json"

rules
expect 0 'a correct broker' run
holds "$result" 'all(.cases[] | select(.family == "configs").effects; .unread == .overwritten)'
finish
