#!/bin/bash
# The final read asks each leader for all its partitions at once, and a partition that cannot be read stops no other.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

# produce TOPIC OPTION...: two records for each of 300 partitions.
produce() {
	"$build/loadgen" produce -b "$bootstrap" -t "$1" --partitions 300 -e wire -n 600 --batch 1 \
		--out "$dir/$1" "${@:2}"
}
# A workload has no reader during the load, so all its Fetch requests belong to the final read.
echo '{"topics": 50, "partitions": 6, "producers": [{"share": 1, "acks": "all", "topics": 50, "size": 20000}]}' \
	>"$dir/writers.json"
write() {
	"$build/loadgen" produce -b "$bootstrap" --workload "$dir/writers.json" -r 20 -d 0.5 --out "$dir/$1" "${@:2}"
}

start --port 0 --nodes 3 || exit 1
rules '{"match": {"api": "Fetch"}, "action": {"delay": 1}}'
expect 0 'more records than fit into one response' write whole
holds "$dir/whole/result.json" '.finalRead.complete and (.phases[0].total | .read == .fates.acked and .read > 0)'
check 'fewer Fetch requests than topics' control_holds rules/1 '.hits | . > 0 and . < 50'

rules '{"match": {"api": "Fetch", "node": 2}, "action": {"error": "NOT_LEADER_OR_FOLLOWER"}}'
expect 4 'one leader serves nothing' write partly --verify-timeout 3
says 'verification is incomplete: .* cannot be read beyond offset 0: Fetch: NOT_LEADER_OR_FOLLOWER'
holds "$dir/partly/result.json" '.finalRead.partitions | map(select(.complete and .records > 0)) | length > 50'

rules '{"match": {"api": "Produce"}, "action": {"ackWithoutApply": true}}'
expect 1 'no write is applied' produce lost --verify-timeout 2
holds "$dir/lost/result.json" '.phases[0] | .total.lost == 600 and (.lostRanges | length == 100 and
	(map(.partition) | . == sort and unique == [range(unique | length)]))'

finish
