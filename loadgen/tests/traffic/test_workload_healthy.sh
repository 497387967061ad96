#!/bin/bash
# A healthy cluster whose leaders and coordinators move, and whose brokers restart, gives a workload no violation.
# LOADS sets the number of loads, and SEED the first one's seed.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. loadgen/tests/traffic/workloads.sh
start --port 0 --nodes 3 --set group.initial.rebalance.delay.ms=0 || exit 1
describe 'topics: [{count: 3, partitions: 3}], reconnectEvery: 100, rebalances: {clients: 1, rate: 10}, other: 30,
	producers: [{rate: 200, clients: 3, partitionsPerTopic: 2}, {rate: 100, acks: "1"},
		{rate: 50, clients: 3, transactions: {requests: 2, offsets: true}}],
	consumers: [("classic", "consumer") as $protocol | ("read_committed", "read_uncommitted") as $isolation |
		{$protocol, $isolation, members: 2, commitIntervalMs: 100, heartbeatIntervalMs: 100}]'

# Each event waits for further writes. A group that is rebalancing already rejects another rebalance.
events() {
	local i node
	for ((i = 1; i <= 8; i++)); do
		node=$((RANDOM % 3 + 1))
		echo "hits 1 $((i * 30))"
		case $((RANDOM % 5)) in
		0) echo "event '{restartNode: {node: $node}}'" ;;
		1) echo "event '{moveLeader: {\$topic, partition: $((i % 3)), node: $node}}'" ;;
		2) echo "event '{moveCoordinator: {group: (\$prefix + \"-group-$((i - 1))\"), node: $node}}'" ;;
		3) echo "event '{stopNode: {node: $node}}'; hits 1 $((i * 30 + 10))
			event '{startNode: {node: $node}}'" ;;
		4) echo "event '{rebalance: {group: (\$prefix + \"-group-$((3 + i % 2))\")}}' || :" ;;
		esac
	done
	echo 'hits 1 400'
}

for ((seed = ${SEED:-1}; seed < ${SEED:-1} + ${LOADS:-2}; seed++)); do
	RANDOM=$seed
	events >"$dir/events"
	rules '{"match": {"api": "Produce"}, "action": {"delay": 0}}'
	expect 0 "seed $seed" during "$(<"$dir/events")"
	holds "$result" '.phases[0] | .total.read as $read | [.workload.consumers[].records] |
		.[0] == $read and .[2] == $read and min >= $read'
done
leaves_nothing
finish
