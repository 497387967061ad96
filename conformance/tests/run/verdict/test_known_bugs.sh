#!/bin/bash
# Kafka's known bug is a warning, but other ways of delivering aborted records remain failures.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity routing/move.aborted.json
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
says '^KNOWN BUG, not counted as a failure, in case routing.move.aborted: read_committed consumers'
expect 0 'also with a profile' run --profile "$dir/profile.json"
holds "$dir/out/result.json" '.workflows[] | select(.name == "transactions") | .grade == "unsafe" and .failed == []'
rules '{"match": {"api": "Fetch"}, '"$hide}"
expect 1 'every leader omits them' run
finish
