#!/bin/bash
# A verified load of a workload: what reaches the brokers, what the verification finds, and what is left afterwards.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. loadgen/tests/traffic/workloads.sh
produce() { with_defaults '--rate 1999:2001 -d 0.3' "$build/loadgen" produce -b "$bootstrap" --out "$dir/out" "$@"; }
verified='.phases[0] | .records.sent > 0 and .records.sent == .total.read and .workload.requests == .workload.responses'

start --port 0 --nodes 3 --set group.initial.rebalance.delay.ms=0 || exit 1
expect 0 'mixed on three brokers' produce --workload mixed --json
says 'partitions 300, replication factor 3'
holds "$result" "$verified"
holds "$result" '.phases[0].workload | .connections > 600 and (.brokers | map(.requests) | add) == .requests and
	(.apis | map_values(.count / 6 | round) | [.Produce, .OffsetCommit, .Metadata]) == [39, 4, 2]'
check '--json ends the output with the result' is_true <(tail -1 "$dir/log"; cat "$result") '. == input'
check 'topics are named by their ids' control_holds 'requests?api=Produce' \
	'length > 0 and all(.request.header.requestApiVersion == 13)'
leaves_nothing

echo '{"topics": 4, "partitions": 3, "producers": [{"share": 45}], "metadata": 5,
	"consumers": [{"groups": 2, "topics": 2, "fetch": 1, "heartbeat": 44, "commit": 5}]}' >"$dir/old.json"
expect 0 'a file of format 1' produce --workload "$dir/old.json"
holds "$result" '.phases[0].workload | .producers[0].acks == "all" and
	(.apis | map_values(.count / 6 | round) | [.Produce, .Heartbeat, .OffsetCommit, .Metadata]) == [45, 44, 5, 5]'
check 'its consumers neither wait nor have sessions' control_holds 'requests?api=Fetch' \
	'map(select(.request.header.clientId | test("consumer-[12]$")) | .request.body) | length > 0 and
	all(.maxWaitMs == 0 and .sessionEpoch == -1)'
cat >"$dir/wide.json" <<'EOF'
{"topics": 2, "partitions": 3, "rate": 100, "connections": 7,
 "producers": [{"share": 1, "topics": 2, "partitions": 3, "records": 5, "size": 500}]}
EOF
expect '0 4' "a workload's own rate, and requests wider than a broker's partitions" \
	"$build/loadgen" produce -b "$bootstrap" --workload "$dir/wide.json" -d 0.2 --out "$dir/out"
holds "$result" '.phases[0] | .workload.requests == 20 and .workload.connections == 3 and
	.records.valueBytes == 20 * 15000'
echo '{"producers": [{"share": 1, "records": 100, "size": 20}]}' >"$dir/small.json"
expect 0 'values that are smaller than a stamp' produce --workload "$dir/small.json" --rate 99:101 --key 2
holds "$result" '.phases[0] | .records.valueBytes / .workload.requests | 2000 <= . and . <= 2800'

rules '{"match": {"api": "Fetch", "clientId": "*-consumer-*", "nth": 3},
	"action": {"error": "NOT_LEADER_OR_FOLLOWER"}}'
jq '.topics[0].count = 4 | .reconnectEvery = 50 | .consumers[0] += {groups: 1, commitIntervalMs: 20}' \
	fixtures/scenarios/workload-churn.json >"$dir/churn.json"
expect 1 'an error that is not allowed' produce --workload "$dir/churn.json"
says 'unexpected result .* NOT_LEADER_OR_FOLLOWER'
leaves_nothing

# The group's commits wait while it forms again, so they go on only if that succeeds.
rules '{"match": {"api": "OffsetCommit", "nth": 1},
	"action": {"error": "UNKNOWN_MEMBER_ID"}}' \
	'{"match": {"api": "TxnOffsetCommit", "nth": 2}, "action": {"error": "INVALID_TXN_STATE"}}' \
	'{"match": {"api": "OffsetCommit"}, "action": {"delay": 1}}' \
	'{"match": {"api": "EndTxn"}, "action": {"delay": 1}}'
"$build/loadgen" produce -b "$bootstrap" --workload "$dir/churn.json" --rate 500 -d 3600 \
	--allow-errors retriable,INVALID_TXN_STATE --out "$dir/out" >"$dir/log" 2>&1 &
load=$!
pids+=("$load")
await 'the group commits again' has_hits 2 10
await 'transactions go on' has_hits 1 30
kill $load
wait $load
equal 'a signal ends the load' $? 4
holds "$result" '.violations == 0 and (.phases[0] | .total.fates.aborted >= 4 and .total.read >= .total.fates.acked and
	(["INVALID_TXN_STATE", "UNKNOWN_MEMBER_ID"] - (.answers | map(.error))) == [])'
leaves_nothing
echo '{"producers": [{"share": 1}], "transactions": {"clients": 30, "share": 3}, "other": {"DescribeConfigs": 1},
	"consumers": [{"fetch": 0, "heartbeat": 1}]}' >"$dir/parts.json"
# broken TEXT RULE...: errors that are allowed, but never end.
broken() {
	rules "${@:2}"
	expect 4 "$1" produce --workload "$dir/parts.json" --allow-errors retriable \
		--drain-timeout "${drain:-$wait_seconds}"
	says "^inconclusive: .*$1"
}
if thorough; then
	rules '{"match": {"api": "EndTxn"}, "action": {"error": "CONCURRENT_TRANSACTIONS"}}'
	jq -n --arg wait "$control/v1/wait" '{phases: [{name: "p", workload: "parts.json", rate: 500, duration: 3600,
		untilStepsDone: true}], steps: [{at: 0, exec: {argv: ["curl", "-fsS", "--retry", "10",
		"--retry-all-errors", $wait, "-d", ({rule: "1", hits: 20} | tojson)]}}]}' >"$dir/commits.json"
	expect 4 'transactions that never commit' "$build/loadgen" run "$dir/commits.json" -b "$bootstrap" --allow-exec
	says '^inconclusive: the last [0-9]+ EndTxn requests of phase p all failed'
fi
broken 'DescribeConfigs requests of phase produce all failed' \
	'{"match": {"api": "DescribeConfigs", "clientId": "kassay-loadgen-*"},
	"action": {"error": "REQUEST_TIMED_OUT"}}'
holds "$result" '.phases[0].workload | .failed.DescribeConfigs == .apis.DescribeConfigs.count'
jq -n '{producers: [{share: 1}], partitions: 2,
	consumers: [{groups: 2, members: 2, fetch: 4, commit: 4, heartbeat: 0}]}' >"$dir/parts.json"
broken 'commits or heartbeats of a member of group .*-1 in phase' \
	'{"match": {"api": "OffsetCommit", "clientId": "*-consumer-3"}, "action": {"error": "REQUEST_TIMED_OUT"}}'
jq -n '{producers: [{share: 1}], consumers: [{fetch: 0, heartbeat: 1}]}' >"$dir/parts.json"
! thorough || drain=3 broken 'had not formed again' \
	'{"match": {"api": "Heartbeat"}, "action": {"error": "UNKNOWN_MEMBER_ID"}}' \
	'{"match": {"api": "JoinGroup", "nth": 3}, "action": {"hold": true}}'
jq -n '{producers: [{share: 1}], rebalances: {clients: 1, share: 2}, consumers: [{fetch: 0, heartbeat: 0}],
	other: {SyncGroup: 2}}' >"$dir/parts.json"
rules '{"match": {"api": "JoinGroup"}, "action": {"delay": 2}}'
expect 0 'rare SyncGroup requests beside rebalances' produce --workload "$dir/parts.json"
echo '{"consumers": [{"fetch": 1, "heartbeat": 1}]}' >"$dir/parts.json"
expect 2 'a workload that writes nothing' produce --workload "$dir/parts.json"
says 'writes no records'
rules '{"match": {"api": "DeleteTopics"}, "action": {"error": "TOPIC_DELETION_DISABLED"}}'
expect 4 'topics that cannot be deleted' produce --workload "$dir/small.json" --rate 9:11
says 'topics and groups "kassay-loadgen-[0-9a-f]+-\*" could not be deleted'
rules

while IFS='|' read -r options message; do
	# shellcheck disable=SC2086 # several options
	expect 2 "$options is rejected" produce $options
	says "$message"
done <<EOF
-t a -t b|given twice
--workload mixed -t a|--topic cannot be combined
--workload mixed -e rdkafka|combined with the rdkafka engine
--workload mixed --acks 0|combined with acks=0
--workload mixed --group 2|combined with a consumer group
--workload mixed --replication-factor 4|is 4, but the cluster has 3 brokers
--workload $dir/old.json --rate 2x|needs a workload that has a rate
--workload absent.json|absent.json
EOF

# relayed FAULT: the fault hits offsets 3 and 4 of the second topic, or the fourth and fifth Produce.
relayed() {
	local port
	rm -f "$dir/port" && mkfifo "$dir/port"
	"$build/obj/loadgen/tests/faulty_relay" "${bootstrap##*:}" "$1.3.2" >"$dir/port" &
	pids+=($!)
	read -r -t "$wait_seconds" port <"$dir/port" || exit 1
	bootstrap=127.0.0.1:$port produce --workload "$dir/plain.json" --rate 499:501 --in-flight 1
}
echo '{"topics": 2, "producers": [{"share": 2, "clients": 2}],
	"consumers": [{"groups": 2, "fetch": 1, "heartbeat": 0}]}' >"$dir/plain.json"
start --port 0 --set group.initial.rebalance.delay.ms=0 || exit 1
expect 0 'a relay without a fault' relayed none
leaves_nothing
expect 1 'lost records' relayed drop
holds "$result" "($findings) == {lost: 2}"
says 'kassay-loadgen-[0-9a-f]+-1-0: lost offsets 3 to 4'
check 'their topics stay' control_holds status 'any(.topics[].name; startswith("kassay-loadgen"))'
says 'topics and groups "kassay-loadgen-[0-9a-f]+-\*" were not deleted; `conformance cleanup` removes'
expect 0 'and so it does' "$build/conformance" cleanup -b "$bootstrap"
leaves_nothing
expect 1 'duplicated records' relayed duplicate
holds "$result" "$findings | keys == [\"duplicated\"]"
expect 1 'changed records' relayed late-value
holds "$result" "($findings) == {corrupt: 2}"
expect 1 'records without a stamp' relayed null-value
holds "$result" '.phases[0].total.corrupt >= 2'
says 'a consumer of .* none that loadgen has sent'
for protocol in classic consumer; do
	jq -n --arg protocol $protocol '{format: 2, topics: [{count: 2}], producers: [{rate: 500}],
		consumers: [{$protocol}]}' >"$dir/plain.json"
	expect 1 "$protocol: records that only the consumers get changed" relayed early-value
	says 'a consumer of kassay-loadgen-[0-9a-f]+-1-0 got a corrupt record at offset [34]'
	expect 1 "$protocol: lost records" relayed drop
	holds "$result" "($findings) == {lost: 2}"
done

while IFS='|' read -r members message; do
	describe "$members"
	expect 2 "$members is rejected" produce --workload "$workload"
	says "workload.json:[0-9]+: .*$message"
done <<'EOF'
producers: [{rate: 1, topics: "orders"}]|no class of topics is named "orders"
producers: [{share: 1}]|"rate"
rate: 5, producers: [{rate: 10}]|must be at least 10
producers: [{rate: 1, acks: "1", idempotent: true}]|needs "acks"
producers: [{rate: 1, acks: "1", transactions: {}}]|needs an idempotent producer
topics: [{cleanupPolicy: "compact"}], producers: [{rate: 1}]|needs a "key"
topics: [{partitions: 2, weights: [1]}]|one number for each of the 2 partitions
topics: [{name: "a"}, {name: "a"}]|is named "a" too
topics: [{partitions: 2}, {}], consumers: [{topicsPerGroup: 1, members: 2}]|must not exceed 1
format: 1, topics: [{}]|needs "format": 2
format: 1, producers: [{rate: 1}]|needs "format": 2
format: 3|format
EOF

finish
