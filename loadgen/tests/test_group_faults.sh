#!/bin/bash
# Consumer groups and exactly-once copies: each seeded broker fault must give exactly its findings.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
. loadgen/tests/groups.sh

findings='(.phases[0] | (.group // .copy).total | del(.processed, .copied, .commits, .aborts, .reprocessed)) + {exit} |
	with_entries(select(.value != 0))'

# fault NAME ROLE FINDINGS RULE...: one member commits 40 records in four rounds. They are one batch, so it sees none
# or all. $mutant is a bug of the broker, and $more has further members of the group.
fault() {
	local extra=
	[ "$2" = group ] || extra='to: "u", abortShare: 0,'
	start --port 0 "${quick[@]}" ${mutant:+--mutant "$mutant"} || exit 1
	rules "${@:4}"
	launch "$1" "$3" "records: 40, batch: 40, $2: {members: 1, records: 10, churn: 0, $extra ${more:-}}"
}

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
	'exit: 1, stalledRebalances: 1' "$(rule JoinGroup 1 'hold: true')"
await 'the other member has joined' control_holds 'requests?api=SyncGroup' 'length > 0'
rules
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
await_runs
unset 'wanted[withheld]' # the number of unread records depends on timing

for name in "${!wanted[@]}"; do
	cp "$dir/$name.txt" "$dir/log"
	equal "$name" "$(jq -c "$findings" "$dir/$name/result.json")" "${wanted[$name]}"
done
holds "$dir/withheld/result.json" '.exit == 1 and .phases[0].group.total.stalledPartitions == 1'
holds "$dir/commit-rejected/result.json" '.phases[0].group.total | .processed == 40 and .reprocessed == 10'
cp "$dir/offsets-dropped.txt" "$dir/log"
says 'p, copy: 1 committed offset went back \(t-0 from 20 to 10\)'

finish
