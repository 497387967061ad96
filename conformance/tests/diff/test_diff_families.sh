#!/bin/bash
# diff with its own reference: no finding on correct brokers, and a small case for a bug of each family.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json
diff_broker() { with_defaults '--seed 1 --jobs 6' "$build/conformance" diff --b "${bootstrap%%,*}" "$@"; }
quick=(--port 0 --set group.initial.rebalance.delay.ms=0)

start "${quick[@]}" --nodes 3 --set offset.metadata.max.bytes=2 --set log.cleanup.policy=compact || exit 1
for family in configs fetch groups share transactions; do
	expect 0 "$family on three correct brokers with unusual settings" diff_broker --family $family --count 6
	says '^6 request sequences run \(seed 1, [1-9][0-9]+ steps\), differences found: 0$'
done
first=$(tail -1 "$dir/log")
expect 0 'another number of jobs' diff_broker --family transactions --count 6 --jobs 2
equal 'sends the same sequences' "$(tail -1 "$dir/log")" "$first"
check 'no topic is left' control_holds status '.topics | all(.name | startswith("kassay") | not)'
equal 'no group is left' "$(count_groups kassay-)" 0

start "${quick[@]}" || exit 1
correct=$bootstrap
expect 0 'valid writes' diff_broker --valid-only --count 3
expect 0 'malformed Produce requests' diff_broker --count 30
expect 2 'one broker on both sides' diff_broker --a "$bootstrap" --family fetch
says 'must be different clusters'
expect 2 'a missing fakebroker' diff_broker --family fetch --fakebroker "$dir/none"
rules '{"match": {"api": "CreateTopics"}, "action": {"error": "INVALID_REPLICATION_FACTOR"}}'
expect 3 'a target that creates no topic' diff_broker --family fetch
rules

# ---- all families at once
expect 0 'all families' diff_broker --family all --count 1
says '^share: 1 request sequences run '
says '^6 of 6 families compared, differences found: 0$'
omits 'both list the same versions' 'only the reference lists'
rules '{"match": {"api": "JoinGroup"}, "action": {"error": "GROUP_AUTHORIZATION_FAILED"}}'
expect 4 'one family that cannot be compared' diff_broker --family all --count 1
says '^conformance diff: groups: the comparison is inconclusive'
rules
start "${quick[@]}" --release 3.9 || exit 1
expect 4 'a family that one broker lacks' diff_broker --a "$correct" --family share
rules '{"match": {"api": "IncrementalAlterConfigs"}, "action": {"error": "INVALID_REQUEST"}}' \
	'{"match": {"api": "OffsetCommit"}, "action": {"error": "INVALID_GROUP_ID"}}'
expect 1 'bugs in two families' diff_broker --a "$correct" --family all --valid-only --count 1 --max-findings 1 \
	--out "$dir/all"
says '^  seen in 1 sequence, first in sequence 1 of configs$'
says '^  seen in .*, first in sequence 1 of (groups|transactions)$'
says '^share: not compared, because the two brokers have no version of ShareFetch in common$'
says '^API versions that only the reference lists: Produce v12-13, '
equal 'one report has them all' "$(grep -o 'diff\.all-1-[12]\b' "$dir/all/all-1.html" | sort -u | wc -l)" 2

# finds FAMILY MUTANT HARM: the finding is small, and its case tells the mutant from a correct broker.
finds() {
	local case=$dir/out/$1-1-1.json
	start "${quick[@]}" --mutant "$2" || exit 1
	expect 1 "$2" diff_broker --family "$1" --valid-only --max-findings 1 --jobs 1 --out "$dir/out"
	says "^Finding 1, $3"
	holds "$case" '.steps | length <= 12'
	check 'there is a report' grep -q "diff.$1-1-1" "$dir/out/$1-1.html"
	expect 0 'a correct broker passes the case' "$build/conformance" replay "$case" -b "$correct"
	expect 1 'the mutant fails it' "$build/conformance" replay "$case" -b "$bootstrap"
}
finds configs configs.numbers-read-only 'rejected valid data'
finds fetch fetch.delete-all-refused 'rejected valid data'
finds groups groups.assignment-lost 'lost or changed data'
finds share share.count-stuck 'returned an unexpected error code or field value'
finds transactions transactions.init-keeps-epoch 'returned an unexpected error code or field value'

finish
