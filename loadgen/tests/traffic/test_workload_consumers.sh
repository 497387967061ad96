#!/bin/bash
# A workload's consumers: what they send, and the faults that only they meet, under both group protocols.
# shellcheck disable=SC2016 # the variables of steps
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. loadgen/tests/traffic/workloads.sh
fetches='"api": "Fetch", "clientId": "*-consumer-*"'
start --port 0 --nodes 3 --set group.initial.rebalance.delay.ms=0 || exit 1

for protocol in classic consumer; do
	describe "topics: [{count: 2, partitions: 3}],
		producers: [{rate: 200, clients: 2}, {rate: 50, transactions: {offsets: true}}],
		consumers: [{groups: 2, members: 2, protocol: \"$protocol\", commitIntervalMs: 50,
			isolation: \"read_committed\"}]"
	rules
	expect 0 "$protocol: each group reads each record once" produce
	holds "$result" '.phases[0] | .records.acked > 0 and .workload.consumers[0].records == 2 * .records.acked and
		.workload.consumers[0].endToEnd.count == 2 * .records.acked'
	leaves_nothing

	rules "{\"match\": {$fetches}, \"action\": {\"edits\": [
		{\"edit\": \"omit\", \"at\": \"responses[0].partitions[0].records[0]\"},
		{\"edit\": \"set-length\", \"at\": \"responses[0].partitions[0].records\", \"value\": \"actual\"}]}}"
	jq '.consumers[0].delay = 0.1' "$workload" >"$dir/late.json"
	workload=$dir/late.json expect 1 "$protocol: batches that only the consumers miss" produce --drain-timeout 0.2
	holds "$result" "$findings | keys == [\"inconsistent\"]"
	remove_leftovers

	rules '{"match": {"api": "OffsetCommit"}, "action": {"ackWithoutApply": true}}'
	expect 1 "$protocol: lost commits" produce
	says 'wrong committed offsets; group .* committed offset [0-9]+, but OffsetFetch returns -1'
	rules '{"match": {"api": "TxnOffsetCommit"}, "action": {"ackWithoutApply": true}}'
	expect 1 "$protocol: lost commits of transactions" produce
	says 'committed offset [0-9]+ in a transaction, but OffsetFetch returns -1'

	rules "{\"match\": {$fetches, \"node\": 2}, \"action\": {\"error\": \"NOT_LEADER_OR_FOLLOWER\"}}"
	expect 1 "$protocol: a broker that serves no consumer" produce --allow-errors retriable \
		--drain-timeout "$(thorough && echo 10 || echo 2)"
	says 'consumers starved in [0-9]+ partitions?; group .* got no record of'
	holds "$result" '.phases[0].workload.consumers[0].unavailableSeconds > 1'
	remove_leftovers

	rules '{"match": {"api": "Heartbeat", "nth": 20}, "action": {"error": "UNKNOWN_MEMBER_ID"}}' \
		'{"match": {"api": "ConsumerGroupHeartbeat", "nth": 60}, "action": {"error": "FENCED_MEMBER_EPOCH"}}' \
		'{"match": {"api": "OffsetCommit"}, "action": {"delay": 1}}'
	jq '.consumers[0].heartbeatIntervalMs = 20' "$workload" >"$dir/beating.json"
	mv "$dir/beating.json" "$workload"
	expect 0 "$protocol: a lost membership, and restarts" during 'hits 1 40
		for node in 1 2 3; do event "{restartNode: {node: $node}}"; done; hits 1 80'
	holds "$result" '.phases[0] | .workload.consumers[0].records == 2 * .total.read'
	leaves_nothing
done

describe 'topics: [{partitions: 60}], producers: [{rate: 30}], consumers: [{maxWaitMs: 200, minBytes: 2}]'
rules
curl -fsS -X DELETE "$control/v1/requests" >/dev/null
expect 0 'an idle consumer of many partitions' produce
own='map(select(.request.header.clientId | test("consumer")) | .request.body)'
check 'waits, and lists only what has changed' control_holds 'requests?api=Fetch' "$own"' |
	map(select(.sessionEpoch > 0)) | length > 0 and
	all(.maxWaitMs == 200 and .minBytes == 2 and ([.topics[].partitions[]] | length) < 20)'
check 'and closes its sessions' control_holds 'requests?api=Fetch' "$own"' |
	map(select(.sessionEpoch == -1 and .sessionId != 0)) | length == 3'
rules "{\"match\": {$fetches, \"nth\": 4}, \"action\": {\"set\": {\"errorCode\": 70}}}"
expect 0 'an evicted session is no error' produce
rules "{\"match\": {$fetches, \"nth\": 4}, \"action\": {\"error\": \"OFFSET_OUT_OF_RANGE\"}}"
expect 1 'an offset that is wrongly out of range' produce --allow-errors retriable -d 1
says 'unexpected result .* OFFSET_OUT_OF_RANGE'
rules "{\"match\": {$fetches}, \"action\": {\"set\": {\"responses.partitions.records\": null}}}"
expect 1 'responses without the records that they announce' produce --drain-timeout 2
says 'consumers starved'
rules "{\"match\": {$fetches}, \"action\": {\"hold\": true}}"
expect 4 'a silent broker, before the timeout' produce --drain-timeout 0.2
says '^inconclusive: consumers were still waiting'
describe 'topics: [{partitions: 3}], producers: [{rate: 100, acks: "1"}],
	consumers: [{maxWaitMs: 0, fetchIntervalMs: 10}]'
expect 4 'the same for fetches that do not wait, and acks=1' produce --allow-errors retriable --drain-timeout 0.2
says '^inconclusive: consumers were still waiting'
rules "{\"match\": {$fetches}, \"action\": {\"error\": \"KAFKA_STORAGE_ERROR\"}}"
expect 1 'errors instead of records with acks=1' produce --allow-errors retriable --drain-timeout 2
remove_leftovers

# The new coordinator's first four responses lack the offset, which the next commit then replaces.
describe 'producers: [{rate: 100}], consumers: [{commitIntervalMs: 20}]'
rules '{"match": {"api": "OffsetCommit"}, "action": {"delay": 0}}'
expect 1 "a commit that is lost with its coordinator" during 'hits 1 5
	curl -fsS -X PUT $control/v1/rules/2 -d "{\"match\": {\"api\": \"OffsetFetch\", \"times\": 4},
		\"action\": {\"set\": {\"groups.topics.partitions.committedOffset\": -1}}}"
	node=$(curl -fsS "$control/v1/requests?api=OffsetCommit" | jq ".[-1].node % 3 + 1")
	event "{moveCoordinator: {group: (\$prefix + \"-group-0\"), node: $node}}"; hits 2 4; hits 1 150'
says 'wrong committed offset; group .* but OffsetFetch returns -1'
rules

for rate in 0.1x 0; do
	describe 'topics: [{count: 6}], producers: [{rate: 1000, size: 1000}],
		consumers: [{groups: 6, topicsPerGroup: 1}, {maxWaitMs: 0, sessions: false, fetchIntervalMs: 20},
			{delay: 0.1}]'
	expect '0 4' "each byte once at the rate $rate" produce --rate $rate -d 0.2
	holds "$result" '.violations == 0 and (.phases[0].workload | .batchBytes as $written |
		all(.consumers[]; .bytes / $written | . > 0.95 and . < 1.05) and .consumers[2].maxLag > 0)'
done

describe 'topics: [{cleanupPolicy: "compact", partitions: 3, weights: [8, 2, 0]}],
	producers: [{rate: 1000, key: 30, headers: {trace: "on"}}], consumers: [{}]'
curl -fsS -X DELETE "$control/v1/requests" >/dev/null
expect 0 'a compacted topic with a hot partition' produce
check 'gets its weights' control_holds 'requests?api=Produce' \
	'map(.request.body.topicData[].partitionData[].index) |
	(map(select(. == 0)) | length) / length > 0.7 and all(. != 2)'

finish
