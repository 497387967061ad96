#!/bin/bash
# The verifier against brokers with seeded data faults, on both engines. Each fault must give exactly its findings.
# SEED moves the faults to other offsets.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
RANDOM=${SEED:-1}

start --port 0 || exit 1
mkfifo "$dir/port"
"$build/obj/loadgen/tests/faulty_relay" "${bootstrap##*:}" >"$dir/port" &
pids+=($!)
read -r -t 20 port <"$dir/port" || exit 1
printf '{"id": %d}\n' 1 2 3 >"$dir/values"

declare -A wanted=()
running=()
findings='.finalRead.partitions as $logs | (.phases[0].total | del(.fates, .read)) + {exit,
	reused: ($logs | map(.acknowledgedTwice) | add), back: ($logs | map(select(.endWentBack)) | length),
	stray: ($logs | map(.stray) | add)} | with_entries(select(.value != 0))'

# fault NAME FINDINGS [OPTION...]: sends 40 records, of which NAME hits $n from offset $first.
fault() {
	local first=$((5 + RANDOM % 15)) n=$((2 + RANDOM % 6)) engine topic
	for engine in ${engines:-wire rdkafka}; do
		topic=$1.$first.$n.$engine.${#wanted[@]}
		wanted[$topic]=$(jq -nc --argjson first $first --argjson n $n "{$2}")
		with_defaults '--partitions 2 -k 1' "$build/loadgen" produce -b "127.0.0.1:$port" -t "$topic" \
			-e "$engine" -n 40 -H h=v --batch 1 -X batch.num.messages=1 -X "retries=${retries:-0}" \
			--out "$dir/$topic" "${@:3}" \
			>"$dir/$topic.txt" 2>&1 &
		running+=($!)
		# More runs at once would starve the broker on a busy machine, and their requests would time out.
		if [ ${#running[@]} -ge 8 ]; then
			wait "${running[0]}"
			running=("${running[@]:1}")
		fi
	done
}

fault none ''
for name in value late-value stamp cut-value key null-key header no-header extra-header timestamp append-time crc; do
	fault $name 'exit: 1, corrupt: $n'
done
fault value 'exit: 1, corrupt: $n' --payload-file "$dir/values"
fault early-value 'exit: 1, corrupt: $n'
for name in drop late-drop null-value; do
	fault $name 'exit: 1, lost: $n'
done
fault truncate 'exit: 1, lost: (40 - $first), back: 1'
fault swallow 'exit: 1, lost: $n, reused: $n'
fault duplicate 'exit: 1, duplicated: $n'
engines=rdkafka retries=9 fault duplicate 'exit: 1, duplicated: $n' # none was resent
fault reorder 'exit: 1, reordered: 1'
engines=rdkafka retries=9 fault reorder 'exit: 1, reordered: 1'
fault other-partition 'exit: 1, lost: $n, corrupt: $n, reused: $n'
fault zero-offset 'exit: 1, misplaced: $n, reused: $n'
fault negative-offset 'exit: 1, misplaced: $n'
fault early-drop 'exit: 1, inconsistent: $n'
fault next-offset 'exit: 1, misplaced: $n, reused: 1'
fault reject-but-keep 'exit: 1, refusedButPresent: $n' --allow-errors INVALID_RECORD
engines=wire fault deposed-leader 'unacknowledgedButPresent: $n' --allow-errors retriable
engines=rdkafka fault deposed-leader 'duplicated: $n' -X retry.backoff.ms=1 # resent even with retries=0
fault lose-head 'exit: 4, expired: $first' --config retention.bytes=1000000000
fault lose-head 'expired: $first' --config retention.bytes=1000
fault lose-head 'exit: 4, expired: $first' --config retention.bytes=1000000000 --config cleanup.policy=compact,delete \
	--partitions 1 -k sequence
# On a compacted topic a missing record is lost only if no later one has its key.
fault drop 'compacted: $n' --config cleanup.policy=compact
fault drop 'exit: 1, lost: $n' --config cleanup.policy=compact --partitions 1 -k sequence
fault drop 'exit: 1, lost: $n' --config cleanup.policy=compact --config min.compaction.lag.ms=3600000
engines=rdkafka retries=9 fault none '' --transaction 2 --abort-share 0.5
engines=rdkafka retries=9 fault show-aborted 'exit: 1, abortedButVisible: 40' --transaction 10 --abort-share 1
wait "${running[@]}"

for topic in "${!wanted[@]}"; do
	cp "$dir/$topic.txt" "$dir/log"
	equal "$topic" "$(jq -c "$findings" "$dir/$topic/result.json")" "${wanted[$topic]}"
	IFS=. read -r name first n _ <<<"$topic"
	case $name in
	late-drop) says "$topic-0: lost offsets $first to $((first + n - 1)), first acknowledged at 2" ;;
	deposed-leader) [[ $topic = *.wire.* ]] || says '^ok; the order .* was not checked.*idempotence' ;;
	truncate) says "the end offset went back from 40 to $first, although" ;;
	header | crc) expect 1 "fetch finds $topic" "$build/loadgen" fetch -b "127.0.0.1:$port" -t "$topic" ;;
	duplicate | swallow)
		expect 4 "fetch reads $topic" "$build/loadgen" fetch -b "$bootstrap" -t "$topic"
		if [ "$name" = swallow ]; then says "records 0, missing $n"; else says "records $n, missing 0"; fi
		;;
	esac
done

start --port 0 || exit 1
curl -s -X PUT "$control/v1/rules/r" \
	-d '{"match": {"api": "Produce", "nth": 3}, "action": {"error": "UNKNOWN_TOPIC_OR_PARTITION"}}' >/dev/null
expect 0 'an unknown topic is retriable' "$build/loadgen" produce -b "$bootstrap" -t t --partitions 1 -e wire -r 200 \
	-d 0.5 --allow-errors retriable
says UNKNOWN_TOPIC_OR_PARTITION

finish
