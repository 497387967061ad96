#!/bin/bash
# What loadgen cost writes it deletes, and nothing else.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
cost() { "$build/loadgen" cost "$@"; }

start --port 0 --controller-port 0 --control-port 0 || exit 1
one=(--control "$control" -b "$bootstrap" --switch observer --margin 50% --rate 1000 --window 0.01 --warm-up 0
	--rounds 4)
# scenario TOPIC API PARTITIONS
scenario() {
	jq -n --arg topic "$1" --arg api "$2" --argjson partitions "$3" '{topic: $topic, api: $api, records: 3,
		partitions: $partitions, b: {classes: "TrafficObserver"}}' >"$dir/$1-$2-$3.json"
	echo "$dir/$1-$2-$3.json"
}
# partition TOPIC N FILTER: jq finds it true of what is there.
partition() {
	curl -s "$control/v1/partitions/$1/$2" >"$dir/partition"
	holds "$dir/partition" "$3"
}
empty='.logEndOffset > 0 and .logStartOffset == .logEndOffset'

for api in produce fetch; do
	measures "it makes a topic, $api" cost --scenario "$(scenario "new-$api" $api 2)" "${one[@]}"
	partition "new-$api" 0 "$empty"
	partition "new-$api" 1 "$empty"
	measures 'and may have it again' cost --scenario "$(scenario "new-$api" $api 2)" "${one[@]}"
	partition "new-$api" 1 "$empty"
done
measures 'partitions that are not equally long' cost --scenario "$(scenario new-produce produce 1)" "${one[@]}"
measures 'are fetched each from its own offset' cost --scenario "$(scenario new-produce fetch 2)" "${one[@]}"
partition new-produce 0 "$empty"

expect 0 'records of the user' "$build/loadgen" produce -b "$bootstrap" -t precious --partitions 1 -n 5
for api in produce fetch; do
	expect 2 "are not deleted, $api" cost --scenario "$(scenario precious $api 1)" "${one[@]}"
	says '^loadgen cost: topic "precious" is not empty \(offsets 0 to 4 of partition 0\), and the '
done
partition precious 0 '.logStartOffset == 0 and .logEndOffset == 5'

# Those that are written meanwhile stay as well: where the next batch was due is the first one of them.
"$build/loadgen" cost --scenario "$(scenario shared produce 1)" "${one[@]::10}" --rounds 300 \
	>"$dir/log" 2>&1 &
running=$!
await 'it writes' control_holds partitions/shared/0 '.logEndOffset > 100'
"$build/loadgen" produce -b "$bootstrap" -t shared -n 1 >/dev/null 2>&1 || bad 'nothing is written meanwhile'
wait "$running"
equal 'somebody else writes' $? 3
says '^loadgen cost: another client wrote to topic "shared" during the measurement: in partition 0, a batch got offset'
partition shared 0 ".logStartOffset == $(sed -n 's/.* instead of //p' "$dir/log") and .logEndOffset > .logStartOffset"

# Two sides of one cluster, and two clusters with the same id.
first=$bootstrap
start --upstream "$first" --port 0 || exit 1
compare() { cost --scenario <(jq 'del(.b)' "$(scenario "$@")") --a "$first" --b "$bootstrap" --margin 50%; }
for api in produce fetch; do
	expect 2 "a proxy in front of A, $api" compare "proxied-$api" $api 2
	says 'are one cluster, .* each needs its own'
done
start --port 0 || exit 1
expect 0 "B's own records" "$build/loadgen" produce -b "$bootstrap" -t own --partitions 1 -n 3
expect 2 'are no sign of one cluster' compare own produce 1
says 'topic "own" is not empty'

finish
