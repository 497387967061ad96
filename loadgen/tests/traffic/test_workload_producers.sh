#!/bin/bash
# A workload's producers: retries, order, losses by acks, missed rates, and connections of their own.
# shellcheck disable=SC2016 # the variables of steps
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. loadgen/tests/traffic/workloads.sh
start --port 0 --nodes 3 --set group.initial.rebalance.delay.ms=0 || exit 1
# produces ACTION [MATCH]: a rule for every seventh Produce.
produces() { rules "{\"match\": {\"api\": \"Produce\", ${2:-\"every\": 7}}, \"action\": $1}"; }
all_stored='.phases[0] | .records.sent > 0 and .records.acked == .records.sent and .total.read == .records.sent'

for producer in '{clients: 2}' '{clients: 2, transactions: {requests: 2, offsets: true}}'; do
	describe "topics: [{count: 2, partitions: 6}], consumers: [{isolation: \"read_committed\"}],
		producers: [$producer + {rate: 300, partitionsPerTopic: 2}]"
	for action in '{"loseResponse": true}' '{"errorAfterApply": "REQUEST_TIMED_OUT"}' \
		'{"error": "NOT_ENOUGH_REPLICAS"}'; do
		produces "$action"
		expect 0 "$producer retries after $action" produce --allow-errors retriable \
			--drain-timeout "$wait_seconds"
		holds "$result" "$all_stored"
	done
done
produces '{"error": "INVALID_RECORD"}'
expect 0 'a transaction with a rejected batch is aborted' produce --allow-errors INVALID_RECORD
holds "$result" '.phases[0] | .total.fates | .aborted > 0 and .acked > 0'
describe 'producers: [{rate: 300}]'
expect 0 'a producer goes on after a rejected batch' produce --allow-errors INVALID_RECORD
holds "$result" '.phases[0] | .records.refused > 0 and .records.acked > 6 and .total.read == .records.acked'
produces '{"set": {"responses.partitionResponses.baseOffset": 0}}' '"nth": 5'
expect 1 "an offset that breaks a producer's order" produce
holds "$result" '.phases[0].total.reordered == 1'
remove_leftovers

# The new leader lacks the first 20 records, and gives their offsets to others.
lose() {
	during 'hits 1 20; for node in 1 2 3; do
		event "{uncleanElection: {\$topic, partition: 0, node: $node, truncateTo: 0}}"
	done; hits 1 60'
}
produces '{"delay": 1}' '"clientId": "*"'
describe 'producers: [{rate: 300, acks: "1"}]'
expect 0 'records with acks=1 that are lost with their leader' lose
holds "$result" "($findings | keys == [\"lostWithLeader\"]) and
	(.phases[0].workload | .lostWithLeader > 0 and .lostWithLeader == .producers[0].lostWithLeader)"
produces '{"delay": 1}' '"clientId": "*"'
describe 'topics: [{cleanupPolicy: "compact"}], producers: [{rate: 300, acks: "1", key: 3}]'
expect 0 'also if later records have their keys' lose
produces '{"delay": 1}' '"clientId": "*"'
describe 'producers: [{rate: 300, idempotent: false}]'
expect 1 'the same with acks=all' lose
holds "$result" "$findings | keys == [\"lost\"]"
remove_leftovers
produces '{"ackWithoutApply": true}' '"nth": 5'
describe 'producers: [{rate: 300, acks: "1"}]'
expect 1 'with acks=1, but without a new leader' produce
holds "$result" '.phases[0].total | .lost == 1 and .lostWithLeader == 0'
remove_leftovers

describe 'producers: [{name: "plain", rate: 100}, {name: "slow", rate: 100, transactions: {}}]'
rules '{"match": {"api": "EndTxn"}, "action": {"delay": 400}}'
expect 4 'a class that misses its rate' produce --rate 1x -d 1
holds "$result" '.phases[0].workload | (.missed | index("slow")) and .producers[1].rateMissed'

# The load can end only if the other clients are served while that one is held.
describe 'producers: [{rate: 200, clients: 2}], consumers: [{heartbeatIntervalMs: 10}], metadata: 50'
rules '{"match": {"api": "Produce", "clientId": "*-producer-0"}, "action": {"hold": true}}' \
	'{"match": {"api": "Produce"}, "action": {"delay": 1}}' \
	'{"match": {"api": "Heartbeat"}, "action": {"delay": 1}}'
expect 0 'a held client holds no other' during "hits 3 1; hits 2 20; hits 1 20
	curl -fsS -X DELETE $control/v1/rules/3"
holds "$result" '.phases[0].workload.connections >= 4'
rules
describe 'topics: [{partitions: 3}], connections: 12, producers: [{rate: 500, clients: 40}],
	consumers: [{groups: 5, members: 3, maxWaitMs: 0, fetchIntervalMs: 50}]'
expect 0 'clients share connections above a limit' produce
holds "$result" '.phases[0].workload.connections | . >= 7 and . <= 12'

start --port 0 --release 3.9 --set group.initial.rebalance.delay.ms=0 --set listeners=SASL_PLAINTEXT://:0 \
	--set sasl.enabled.mechanisms=SCRAM-SHA-512 --add-scram 'SCRAM-SHA-512=[name=alice,password=secret]' \
	--set connections.max.reauth.ms=2000 || exit 1
printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=SCRAM-SHA-512 \
	'sasl.jaas.config=ScramLoginModule required username="alice" password="secret";' >"$dir/login"
describe 'topics: [{partitions: 2}], producers: [{rate: 100, partitionsPerTopic: 2, transactions: {offsets: true}}]'
expect 0 'transactions before KIP-890' produce --command-config "$dir/login" --allow-errors retriable
holds "$result" '.phases[0].workload.apis | .AddPartitionsToTxn.count > 0 and .AddOffsetsToTxn.count > 0'
describe 'producers: [{rate: 200, clients: 2}]'
rules '{"match": {"api": "SaslHandshake", "clientId": "*-producer-0", "nth": 2}, "action": {"hold": true}}'
expect 0 "the renewal of one client's session holds no other" during "hits 1 1
	curl -fsS -X PUT \$control/v1/rules/2 -d '{\"match\": {\"api\": \"Produce\"}, \"action\": {\"delay\": 0}}'
	hits 2 20; curl -fsS \$control/v1/release -d '{\"rule\": \"1\"}'" --command-config "$dir/login"

finish
