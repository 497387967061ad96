#!/bin/bash
# A broker that accepts connections and never responds. Each run must end before the 30 s timeout of a request.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh

start --port 0 --nodes 3 || exit 1
declare -A runs
# produce NAME OPTION...: a run in the background, on a topic of that name.
produce() {
	"$build/loadgen" produce -b "$bootstrap" -t "$1" --partitions 1 --replication-factor 3 -o "$dir/$1" "${@:2}" \
		>"$dir/$1.txt" 2>&1 &
	runs[$1]=$!
	pids+=($!)
}
# ends NAME CODE WHAT
ends() {
	wait "${runs[$1]}"
	local code=$?
	cp "$dir/$1.txt" "$dir/log"
	equal "$3" $code "$2"
	holds "$dir/$1/result.json" '.seconds < 29'
}
hang() { jq -nc --arg topic "$1" '{match: {api: "Produce", topic: $topic}, action: {blackHole: true}}'; }
move() { curl -fsS "$control/v1/events" -d "{\"moveLeader\": {\"topic\": \"$1\", \"node\": $2}}" >/dev/null; }
# await_rule N: until the rule has matched.
await_rule() {
	for ((i = 0; i < 3000; i++)); do
		curl -fsS "$control/v1/rules/$1" | jq -e '.hits > 0' >/dev/null && return
		read -rt 0.02 <><(:)
	done
	bad "rule $1 never matched"
}

produce moved -e wire --records 1 --no-verify
wait "${runs[moved]}"
move moved 1
rules "$(hang stopped)" "$(hang wire)" "$(hang rdkafka)" '{"match": {"api": "Produce", "topic": "moved", "nth": 2},
	"action": {"blackHoleResponse": true, "eventsAfter": [{"moveLeader": {"topic": "moved", "node": 2}}]}}'
produce moved -e wire --rate 100 -d 1 --in-flight 2 --allow-errors retriable
produce wire -e wire --rate 100 -d 0.1 --no-verify
produce rdkafka -e rdkafka --rate 100 -d 0.1 --no-verify
produce stopped -e wire --rate 100 -d 600
await_rule 1
kill "${runs[stopped]}"
ends stopped 4 'a signal ends the wait for a response'
ends moved 0 'the load follows a partition that leaves a silent leader'
holds "$dir/moved/result.json" '.phases[0] | .records.acked > 10 and .records.unknown > 0'
for engine in wire rdkafka; do
	ends $engine 4 "the end of a phase ends the wait of the $engine engine"
	says 'inconclusive'
done

move wire 2
rules '{"match": {"node": 1}, "action": {"blackHole": true}}'
for engine in wire rdkafka; do
	expect 0 "the $engine engine passes over a silent bootstrap server" \
		"$build/loadgen" produce -b "$bootstrap" -t wire -e $engine --records 10
done
finish
