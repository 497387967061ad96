#!/bin/bash
# Overlapping transactions of the wire engine, random readers, and the histories of violations.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json

# run TOPIC TRANSACTIONS [PHASE [STEPS]]: the last three are jq.
run() {
	jq -n "{verifyTimeout: ${patience:-30},
		topics: [{name: \"$1\", partitions: 2, replicationFactor: ${replicas:-1}}], steps: [${4:-}],
		phases: [{name: \"p\", topic: \"$1\", engine: \"wire\", batch: 2, records: 200,
			transactions: ({records: 6, producers: 4, abortShare: 0.3} + {$2})} + {${3:-}}]}" \
		>"$dir/run.json"
	"$build/loadgen" run "$dir/run.json" -b "$bootstrap" --allow-exec --out "$dir/out"
}
until_steps='rate: 40, records: 100000, untilStepsDone: true, randomReaders: 2, allowErrors: ["retriable"]'
# counts API [CONDITION]: a rule that only counts requests.
counts() { jq -nc "{match: {api: \"$1\", ${2:-}}, action: {delay: 1}}"; }
# until_hits RULE N: a step.
until_hits() {
	jq -nc --arg url "$control/v1/wait" --arg body "{\"rule\": \"$1\", \"hits\": $2}" \
		'{after: 0, exec: {argv: ["curl", "-fsS", "--retry", "9", $url, "-d", $body]}}'
}

start --port 0 --nodes 3 || exit 1
rules "$(counts AddPartitionsToTxn)"
expect 0 'KIP-890' run v2 'protocol: "v2"'
check 'adds no partitions itself' control_holds rules/1 '.hits == 0'
expect 0 'both protocols, with crashes' run both 'crashShare: 0.3'
check 'the older protocol adds its partitions' control_holds rules/1 '.hits > 0'
holds "$result" '.histories == [] and (.phases[0].total | .fates.aborted > 0 and .read == 200 - .fates.aborted)'
equal 'librdkafka reads the committed records' "$(kcat -b "$bootstrap" -C -t both -e -q -f '%o\n' | wc -l)" \
	"$(jq '.phases[0].total.read' "$result")"

rules '{"match": {"api": "'{Produce,EndTxn,InitProducerId}'", "every": 7}, "action": {"loseResponse": true}}'
expect 0 'lost responses are retried' run lost ''
holds "$result" '.phases[0] | .records.acked == 200 and .records.clientEvents > 0'
rules '{"match": {"api": "AddPartitionsToTxn", "nth": 2}, "action": {"error": "CONCURRENT_TRANSACTIONS"}}'
expect 0 "a partition's error is retried" run busy 'protocol: "v1"'
rules '{"match": {"api": "EndTxn", "nth": 3}, "action": {"error": "INVALID_TXN_STATE"}}'
expect 1 'a rejected commit' run rejected 'abortShare: 0, producers: 1'
holds "$result" '.violations == 1 and .phases[0].total.fates.unknown == 6'
rules '{"match": {"api": "EndTxn"}, "action": {"error": "TRANSACTION_ABORTABLE"}}'
expect 4 'no commit succeeds' run never 'abortShare: 0' 'records: 12, allowErrors: ["retriable"]'
says 'the last commit failed with TRANSACTION_ABORTABLE'
rules '{"match": {"api": "Produce", "times": 2}, "action": {"error": "NOT_LEADER_OR_FOLLOWER"}}' "$(counts Produce)"
expect 0 'a batch is sent again after a fault' run again 'abortShare: 0' 'records: 2'
check 'so it was stored, and then recognized' control_holds rules/1 '.hits == 2'
holds "$result" '.phases[0].unavailableSeconds > 0'
# fence_and_move TOPIC NODE: broker 1 leads from the first write on, rejects the 20th, and hands over to NODE.
fence_and_move() {
	local move="def move(node): [{moveLeader: {topic: \"$1\", partition: (0, 1), node: node}}];"
	rules "$(jq -nc "$move"' {match: {api: "InitProducerId", nth: 1}, action: {events: move(1)}}')" \
		"$(jq -nc "$move"' {match: {api: "Produce", nth: 20},
			action: {error: "INVALID_PRODUCER_EPOCH", events: move('"$2"')}}')"
	run "$1" 'producers: 1' 'records: 60, allowErrors: ["retriable"]'
}
expect 0 'a former leader fences a producer' fence_and_move former 2
expect 1 'the current leader fences a producer' fence_and_move current 1
rules '{"match": {"api": "InitProducerId"}, "action": {"error": "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"}}'
expect 4 'a missing permission' run denied ''
says 'cannot initialize transactions: .*TRANSACTIONAL_ID_AUTHORIZATION_FAILED'

rules '{"match": {"api": "Produce"}, "action": {"ackWithoutApply": true}}'
patience=2 expect 1 'a lost batch' run dropped 'abortShare: 0, protocol: "v1"' 'records: 2'
holds "$result" '.histories[0] | .finding == "lost" and [.events[1:][].text | rtrimstr(", after retries")] == [
	"the write was acknowledged", "the producer sent the commit", "the commit was acknowledged",
	"the final read did not receive the record"]'
rules
replicas=3 expect 0 'faults on a correct broker' run faults 'crashShare: 0.4' "$until_steps" \
	'("leader", "transaction-coordinator") | {after: 0.2, fault: {kind: "kill", target: ., seconds: 0.1}}'

# Only random readers fetch with this limit, or from the middle of a batch.
small='fields: {"topics.partitions.partitionMaxBytes": 512}'
rules "$(counts Fetch "$small" | jq '.action = {error: "UNKNOWN_SERVER_ERROR"}')"
expect 1 'small fetches fail' run failing 'records: 1, abortShare: 0' "$until_steps, batch: 20, rate: 200" \
	"$(until_hits 1 3)"
holds "$result" '.phases[0].total.misread == .violations'
start --port 0 --mutant fetch.from-next-batch || exit 1
rules "$(counts Fetch "$small")"
expect 1 'a Fetch skips the rest of a batch' run middle 'records: 1, abortShare: 0' \
	"$until_steps, batch: 20, rate: 200" "$(until_hits 1 3)"
holds "$result" '.phases[0].total.misread == .violations'
says '  step 1: '
says '  a Fetch of up to [0-9]+ bytes from offset [0-9]+ did not receive the record$'

# The transaction stays open until the consumer has fetched beyond its first records.
start --port 0 --mutant transactions.always-stable || exit 1
rules "$(counts Fetch 'fields: {"topics.partitions.fetchOffset": {"min": 2}}')"
expect 1 'an open transaction is visible' run open 'records: 100000, abortShare: 0' \
	"${until_steps/Readers: 2/Readers: 0}" "$(until_hits 1 1)"
holds "$result" '.phases[0].total.readBeforeCommit == .violations'

start --port 0 --release 3.9 || exit 1
expect 0 'a release without KIP-890' run old ''
expect 4 'unless the scenario asks for it' run old 'protocol: "v2"'
says 'needs a cluster with transaction.version 2'
expect 2 'several producers of librdkafka' run t '' 'engine: "rdkafka"'
finish
