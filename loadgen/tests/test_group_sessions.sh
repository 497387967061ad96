#!/bin/bash
# The wait for a silent member's session to expire is no stall, as long as new coordinators start that session again.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
. loadgen/tests/groups.sh

# silent NAME SESSION_MS MAX_STALL STEPS [RULE...]: a KIP-848 member falls silent, which must pause a partition for
# MAX_STALL.
silent() {
	start --port 0 --nodes 3 "${quick[@]}" --set "group.consumer.session.timeout.ms=$2" || exit 1
	rules "${@:5}"
	launch "$1" '' "$load, group: {protocol: \"consumer\", churn: 0.1, maxStall: $3}" "$topics, steps: [$4]"
}
# Each new coordinator starts the sessions again, and the moves take at least 6 s.
moves='(range(8) | {after: 0.7, fault: {kind: "kill", target: "group-coordinator", seconds: 0.1}})'
silent coordinator-moves 3000 6 "$(until_change 3), $moves"
silent leave-fails 3000 6 "$(until_change 2), $moves" \
	"$(rule ConsumerGroupHeartbeat null 'error: "NOT_COORDINATOR"' 'fields: {memberEpoch: -1}')"
start --port 0 --nodes 3 "${quick[@]}" || exit 1
rules "$(rule LeaveGroup null 'error: "NOT_COORDINATOR"')"
launch classic-leave-fails '' "$load, group: {churn: 0.1, sessionTimeout: 3, maxStall: 6}" \
	"$topics, steps: [$(until_change 2), $moves]"
silent coordinator-stays 6000 4 "$(until_change 3)" \
	"$(rule ConsumerGroupHeartbeat null 'delay: 1' 'fields: {memberEpoch: -1}')" \
	"$(rule ConsumerGroupHeartbeat null 'error: "NOT_COORDINATOR"' 'every: 10')"
await_runs
cp "$dir/coordinator-moves.txt" "$dir/log"
holds "$dir/coordinator-moves/result.json" '.exit == 0 and .phases[0].group.longestPauseSeconds.kill > 6'
for name in leave-fails classic-leave-fails; do
	cp "$dir/$name.txt" "$dir/log"
	holds "$dir/$name/result.json" '.exit == 0 and .phases[0].group.longestPauseSeconds.leave > 6'
	holds "$dir/$name/result.json" '.phases[0].group.errors | keys | any(test("(Leave|Group).*NOT_COORD"))'
done
cp "$dir/coordinator-stays.txt" "$dir/log"
holds "$dir/coordinator-stays/result.json" \
	'.exit == 1 and (.phases[0].group | .changes.kill > 0 and .total.stalledPartitions > 0)'
finish
