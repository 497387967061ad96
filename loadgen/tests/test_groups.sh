#!/bin/bash
# Consumer groups and exactly-once copies: each seeded broker fault must give exactly its findings, and changes of
# members and restarts of brokers none.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh

declare -A wanted=()
running=()
quick=(--set group.min.session.timeout.ms=100 --set group.consumer.min.session.timeout.ms=100
	--set group.consumer.min.heartbeat.interval.ms=10 --set group.consumer.heartbeat.interval.ms=50
	--set group.consumer.session.timeout.ms=2000)
findings='(.phases[0] | (.group // .copy).total | del(.processed, .copied, .commits, .aborts, .reprocessed)) + {exit} |
	with_entries(select(.value != 0))'

# launch NAME FINDINGS PHASE [SCENARIO]: runs a phase from t to u on the last broker; the last two are jq objects.
launch() {
	wanted[$1]=$(jq -nc "{$2}")
	jq -n "{topics: [{name: \"t\"}, {name: \"u\"}],
		phases: [{name: \"p\", topic: \"t\", engine: \"wire\"} + {$3}]} + {${4:-}}" >"$dir/$1.json"
	{
		"$build/loadgen" run "$dir/$1.json" -b "$bootstrap" --out "$dir/$1" >"$dir/$1.txt" 2>&1
		echo $? >"$dir/$1.exit"
	} &
	running+=($!)
}

# fault NAME ROLE FINDINGS RULE...: one member commits 40 records in four rounds. They are one batch, so it sees none
# or all. $mutant is a bug of the broker, and $more has further members of the group.
fault() {
	local extra=
	[ "$2" = group ] || extra='to: "u", abortShare: 0,'
	start --port 0 "${quick[@]}" ${mutant:+--mutant "$mutant"} || exit 1
	rules "${@:4}"
	launch "$1" "$3" "records: 40, batch: 40, $2: {members: 1, records: 10, churn: 0, $extra ${more:-}}"
}

# rule API NTH ACTION [CONDITION]
rule() { jq -nc "{match: {api: \"$1\", nth: $2, ${4:-}}, action: {$3}} | del(.match.nth | nulls)"; }

# A rule counts only the requests that no earlier one took, so the later fault comes first.
fault offset-ahead group 'exit: 1, offsetsNeverCommitted: 1, offsetsWentBack: 1, skipped: 7' \
	"$(rule OffsetFetch 1 'set: {"topics.partitions.committedOffset": 7}')"
fault last-commit-lost group 'exit: 1, offsetsWentBack: 1' "$(rule OffsetCommit 4 'ackWithoutApply: true')"
fault commit-lost-in-rebalance group 'exit: 1, offsetsWentBack: 1, reprocessedAfterCommit: 10' \
	"$(rule OffsetCommit 3 'error: "ILLEGAL_GENERATION"')" "$(rule OffsetCommit 2 'ackWithoutApply: true')"
fault old-offset-unless-stable group '' \
	"$(rule OffsetFetch null 'set: {"topics.partitions.committedOffset": 0}' 'fields: {requireStable: false}')"
fault commit-rejected group '' "$(rule OffsetCommit 3 'error: "ILLEGAL_GENERATION"')"
fault commit-response-lost group '' "$(rule OffsetCommit 2 'loseResponse: true')"
more='maxStall: 1' mutant=groups.assignment-lost fault no-assignment group 'exit: 1, stalledPartitions: 1, unread: 40'
more='maxStall: 2' fault coordinator-stuck group 'exit: 1, stalledPartitions: 1, unread: 40' \
	"$(rule JoinGroup null 'error: "COORDINATOR_LOAD_IN_PROGRESS", delay: 50')"
more='members: 2, maxStall: 3' mutant=groups.rebalance-hidden fault rebalance-hidden group \
	'exit: 1, stalledRebalances: 1' "$(rule JoinGroup 1 'delay: 1000')"
fault not-authorized group 'exit: 4, unread: 40' "$(rule JoinGroup null 'error: "GROUP_AUTHORIZATION_FAILED"')"

fault copy-dropped copy 'exit: 1, copiesMissing: 10' "$(rule Produce 4 'ackWithoutApply: true' 'topic: "u"')"
fault offsets-dropped copy 'exit: 1, offsetsWentBack: 1, reprocessedAfterCommit: 10, copiesDuplicated: 10' \
	"$(rule AddOffsetsToTxn 3 'error: "PRODUCER_FENCED"')" "$(rule TxnOffsetCommit 2 'ackWithoutApply: true')"
fault commit-became-abort copy 'exit: 1, offsetsWentBack: 1, reprocessedAfterCommit: 20' \
	"$(rule AddOffsetsToTxn 3 'error: "PRODUCER_FENCED"')" "$(rule EndTxn null 'ackWithoutApply: true' 'times: 2')"
fault aborted-visible copy 'exit: 1, copiesDuplicated: 10' "$(rule AddOffsetsToTxn 2 'error: "PRODUCER_FENCED"')" \
	"$(rule Fetch null 'set: {"responses.partitions.abortedTransactions.producerId": 99}' 'topic: "u"')"
fault copy-out-of-order copy 'exit: 1, offsetsNeverCommitted: 1, offsetsWentBack: 1, reprocessedAfterCommit: 10,
	copiesDuplicated: 10, copiesReordered: 20' "$(rule AddOffsetsToTxn 2 'error: "PRODUCER_FENCED"')" \
	"$(rule TxnOffsetCommit 1 'ackWithoutApply: true')" \
	"$(rule OffsetFetch 1 'set: {"topics.partitions.committedOffset": 20}')"
fault end-response-lost copy '' "$(rule EndTxn 2 'loseResponse: true')"
fault produce-response-lost copy '' "$(rule Produce 2 'loseResponse: true' 'topic: "u"')"

start --port 0 || exit 1
mkfifo "$dir/port"
"$build/obj/loadgen/tests/faulty_relay" "${bootstrap##*:}" >"$dir/port" &
pids+=($!)
read -r -t 20 port <"$dir/port" || exit 1
relayed() {
	bootstrap=127.0.0.1:$port launch "$1" "$2" "topic: \"$1.5.3\", records: 40, batch: 1, group: {members: 1}" \
		"topics: [{name: \"$1.5.3\"}]"
}
relayed early-drop 'exit: 1, skipped: 3'
relayed early-value 'exit: 1, corrupt: 3'
relayed late-drop 'exit: 1, processedButNotInLog: 3'
bootstrap=127.0.0.1:$port launch copy-changed 'exit: 1, copiesCorrupt: 3' \
	'topic: "none.0.0", records: 40, batch: 40, copy: {members: 1, to: "value.5.3", abortShare: 0}' \
	'topics: [{name: ("none.0.0", "value.5.3")}]'

# The records are withheld during the load only, and the broker claims that there are none.
start --port 0 || exit 1
hidden='"responses.partitions.lastStableOffset": 0, "responses.partitions.records": null'
rules "$(rule Fetch null "delay: 50, set: {$hidden}" 'times: 80')"
launch withheld '' 'rate: 100, duration: 4, group: {members: 1, churn: 0, maxStall: 1}'
unset 'wanted[withheld]' # the number of unread records depends on timing
wait "${running[@]}"
running=()

for name in "${!wanted[@]}"; do
	cp "$dir/$name.txt" "$dir/log"
	equal "$name" "$(jq -c "$findings" "$dir/$name/result.json")" "${wanted[$name]}"
done
holds "$dir/withheld/result.json" '.exit == 1 and .phases[0].group.total.stalledPartitions == 1'
holds "$dir/commit-rejected/result.json" '.phases[0].group.total | .processed == 40 and .reprocessed == 10'
cp "$dir/offsets-dropped.txt" "$dir/log"
says 'p, copy: 1 committed offset went back \(t-0 from 20 to 10\)'

# until_change N: a step. The changes of members are a join, a leave, a kill and a freeze, in this order.
until_change() { echo "{after: 0, awaitMemberChanges: {count: $1}}"; }

# Every kind of change, while each of three brokers restarts.
topics='topics: [("t", "u") | {name: ., partitions: 4, replicationFactor: 3}]'
restarts='range(1; 4) | {after: 0, awaitMemberChanges: {count: .}}, {after: 0, stopNode: {node: .}},
	{after: 0.3, startNode: {node: .}}'
load='rate: 200, duration: 3600, untilStepsDone: true, allowErrors: ["retriable"]'
producer=', transactions: {records: 20, abortShare: 0.2}, engine: "rdkafka"'
all_changes='[.phases[0] | .group, .copy | .changes[]] | min > 0'
for protocol in classic consumer; do
	members="protocol: \"$protocol\", churn: 0.1"
	[ $protocol = consumer ] || members+=', sessionTimeout: 2'
	start --port 0 --nodes 3 "${quick[@]}" || exit 1
	launch $protocol '' "$load$producer, group: {$members}, copy: {$members, to: \"u\"}" \
		"$topics, steps: [($restarts), $(until_change 4)]"
	producer=
done
healthy=$bootstrap

# silent NAME SESSION_MS MAX_STALL STEPS [RULE...]: a KIP-848 member falls silent, which must pause a partition for
# MAX_STALL.
silent() {
	start --port 0 --nodes 3 "${quick[@]}" --set "group.consumer.session.timeout.ms=$2" || exit 1
	rules "${@:5}"
	launch "$1" '' "$load, group: {protocol: \"consumer\", churn: 0.1, maxStall: $3}" "$topics, steps: [$4]"
}
# Each new coordinator starts the sessions again, and the moves take at least 6 s.
moves='(range(15) | {after: 0.3, fault: {kind: "kill", target: "group-coordinator", seconds: 0.1}})'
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
start --port 0 "${quick[@]}" --mutant offsets.commit-error-hidden || exit 1
launch unfenced '' "$load, batch: 1, group: {churn: 0.1, sessionTimeout: 1}" \
	"topics: [{name: \"t\", partitions: 2}], steps: [$(until_change 8)]"
wait "${running[@]}"
for protocol in classic consumer; do
	cp "$dir/$protocol.txt" "$dir/log"
	holds "$dir/$protocol/result.json" ".exit == 0 and .phases[0].group.pauseNs.count > 0 and ($all_changes)"
	holds "$dir/$protocol/result.json" \
		'.phases[0] | [.group.total.processed, .copy.total.copied] - [.total.read] == []'
done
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
cp "$dir/unfenced.txt" "$dir/log"
holds "$dir/unfenced/result.json" '.phases[0].group.total.staleCommitsAccepted > 0'
for name in "${!wanted[@]}"; do
	cp "$dir/$name.txt" "$dir/log"
	equal "exit code of $name" "$(<"$dir/$name.exit")" "$(jq .exit "$dir/$name/result.json")"
done

# A signal comes while a killed member is still in the group, and the first DeleteGroups fails.
start --port 0 "${quick[@]}" --set group.consumer.session.timeout.ms=45000 || exit 1
for protocol in classic consumer; do
	rules "$(rule DeleteGroups 1 'error: "COORDINATOR_LOAD_IN_PROGRESS"')"
	: >"$dir/log"
	"$build/loadgen" run /dev/stdin -b "$bootstrap" >"$dir/log" 2>&1 < <(jq -n "{
		topics: [{name: \"t\", partitions: 2}],
		phases: [{name: \"p\", topic: \"t\", engine: \"wire\", rate: 100, duration: 3600,
			group: {members: 1, churn: 0.01, sessionTimeout: 45, protocol: \"$protocol\"} |
				del(select(.protocol == \"consumer\").sessionTimeout)}],
		steps: [$(until_change 3), {after: 0.5, awaitMemberChanges: {count: 3}}]}") &
	pids+=($!)
	await 'a member was killed' grep -q '^step 2 ' "$dir/log"
	stop $!
	equal "a signal, $protocol" $? 4
	equal 'no group stays' "$(count_groups kassay-loadgen)" 0
done
rules "$(rule DeleteGroups null 'error: "GROUP_AUTHORIZATION_FAILED"')"
expect 0 'a group that cannot be deleted' "$build/loadgen" produce -b "$bootstrap" -t t -e wire -n 10 --group 1
says 'warning: cannot delete group kassay-loadgen-'
equal 'it stays' "$(count_groups kassay-loadgen)" 1

produce() { "$build/loadgen" produce -b "$healthy" -t a --partitions 2 -n 100 "$@"; }
for worker in 0 1; do
	expect 0 "worker $worker" produce --group 2 --copy-to b --worker $worker/2 --out "$dir/workers"
done
expect '0 4' merge "$build/loadgen" merge "$dir"/workers/worker-*
says 'copied 100, missing 0, duplicated 0'
expect 0 'fetch does not take copies for corrupt records' "$build/loadgen" fetch -b "$healthy" -t b
says 'corrupt 0, not written by loadgen 100'
expect 2 'a copy to its own topic' produce --copy-to a
expect 2 'a compacted copy' produce --copy-to c --config cleanup.policy=compact
expect 2 'a group without verification' produce --group 1 --no-verify
expect 2 'a group with acks=0' produce --group 1 --acks 0
expect 2 '--churn without a group' produce --churn 1

finish
