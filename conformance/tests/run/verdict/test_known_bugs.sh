#!/bin/bash
# Kafka's known bugs are warnings, but other ways to the same symptoms remain failures.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json routing/move.aborted.json durability/transactions.leaderless.json
run() { "$build/conformance" run -b "$bootstrap" --only routing.move.aborted --out "$dir/out" "$@"; }
echo '{"name": "own"}' >"$dir/profile.json"
hide='"action": {"set": {"responses.partitions.abortedTransactions.producerId": 999}}'

start --port 0 --nodes 2 || exit 1
expect 0 'a broker without the bug' run
expect 0 'is no unexpected pass with a profile' run --profile "$dir/profile.json"
holds "$dir/out/result.json" '.target.releaseProfile == null and all(.cases[]; .verdict == "pass")'
rules '{"match": {"api": "Fetch", "fields": {"topics.partitions.currentLeaderEpoch": {"min": 1}}}, '"$hide}"
expect 1 'the new leader omits aborted transactions from every fetch' run
rules '{"match": {"api": "Fetch", "fields": {"topics.partitions.currentLeaderEpoch": {"min": 1},
	"topics.partitions.partitionMaxBytes": 35000}}, '"$hide}"
expect 0 'only from small fetches, as Kafka does' run
says '^PASS: transactions is unsafe \(a known bug of Kafka: routing.move.aborted\)'
says '^KNOWN BUG, not counted as a failure, in case routing.move.aborted: read_committed consumers'
expect 0 'also with a profile' run --profile "$dir/profile.json"
holds "$dir/out/result.json" '.workflows[] | select(.name == "transactions") | .grade == "unsafe" and .failed == []'
rules '{"match": {"api": "Fetch"}, '"$hide}"
expect 1 'every leader omits them' run

# The command starts the broker again only after EndTxn and the next Metadata request.
# EndTxn is held during three calls of curl, for which the profile's timeout must leave time.
cat >"$dir/restart.sh" <<'END'
post() { curl -fsS "$control/v1/$1" -d "${2-}"; }
control=$1
post "nodes/$2/stop"
post wait '{"rule": "2", "hits": 1}'
curl -fsS -X PUT "$control/v1/rules/next" -d '{"match": {"api": "Metadata"}, "action": {"throttle": 1}}'
post release '{"rule": "2"}'
post wait '{"rule": "next", "hits": 1}'
post "nodes/$2/start"
END
# leaderless RELEASE ACTION STATE: a new cluster, where EndTxn meets the action and DescribeTransactions has the state.
leaderless() {
	start --port 0 --nodes 3 --release "$1" || exit 1
	rules '{"match": {"api": "EndTxn"}, "action": '"$2}" \
		'{"match": {"api": "DescribeTransactions"}, "action":
			{"set": {"transactionStates.transactionState": "'"$3"'"}}}'
	jq -n --args '{timeoutMs: 1500, restart: $ARGS.positional}' sh "$dir/restart.sh" "$control" '{broker}' \
		>"$dir/profile.json"
	"$build/conformance" run -b "${bootstrap%%,*}" --only 'durability.*' --out "$dir/out" --cluster-wide \
		--profile "$dir/profile.json"
}
skip='{"hold": true, "ackWithoutApply": true}'
expect 0 'a commit without a leader' leaderless 4.4 '{"hold": true}' CompleteCommit
says '^pass +durability.transactions.leaderless@stop'
expect 0 'that leaves no marker' leaderless 4.4 "$skip" CompleteCommit
says '^KNOWN BUG, not counted as a failure, in case durability.transactions.leaderless@stop: a transaction that ends'
expect 1 'but not in a release without the bug' leaderless 4.1 "$skip" CompleteCommit
says 'has written no marker'
expect 1 'nor if the coordinator still has the transaction open' leaderless 4.4 "$skip" Ongoing
omits 'there is no evidence' 'has written no marker|the profile expects'
finish
