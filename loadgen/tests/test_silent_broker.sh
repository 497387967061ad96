#!/bin/bash
# A broker that accepts connections and never responds.
# With --timed, which needs an idle machine, each run must also end before the 30 s timeout of a request.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh

option=${1:-}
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
	[ "$option" != --timed ] || holds "$dir/$1/result.json" '.seconds < 29'
}
hang() { jq -nc --arg topic "$1" '{match: {api: "Produce", topic: $topic}, action: {blackHole: true}}'; }
slow() { jq -nc --arg topic "$1" '{match: {api: "Produce", topic: $topic, nth: 1}, action: {delay: 5000}}'; }
move() { curl -fsS "$control/v1/events" -d "{\"moveLeader\": {\"topic\": \"$1\", \"node\": $2}}" >/dev/null; }

produce moved -e wire --records 1 --no-verify
wait "${runs[moved]}"
move moved 1
rules "$(hang stopped)" "$(hang rdkafka)" "$(slow slow-wire)" "$(slow slow-rdkafka)" "$(slow limited)" \
	"$(hang open | jq -c '.match.nth = 2')" \
	"$(hang drain-wire)" "$(hang drain-rdkafka)" "$(hang drain-txn-wire)" "$(hang drain-txn-rdkafka)" \
	'{"match": {"api": "Produce", "topic": "moved", "nth": 2},
	"action": {"blackHoleResponse": true, "eventsAfter": [{"moveLeader": {"topic": "moved", "node": 2}}]}}'
produce moved -e wire --rate 100 -d 1 --in-flight 2 --allow-errors retriable
produce slow-wire -e wire --rate 10 -d 0.05 --batch 1
produce slow-rdkafka -e rdkafka --rate 10 -d 0.05
produce rdkafka -e rdkafka --rate 100 -d 0.1 --no-verify -X message.timeout.ms=500
for engine in wire rdkafka; do
	produce drain-$engine -e $engine --rate 100 -d 1 --no-verify --allow-errors retriable
	produce drain-txn-$engine -e $engine --rate 100 -d 2 --no-verify --transaction 5 --drain-timeout 0.2
done
produce open -e wire --rate 100 -d 2 --batch 1 --transaction 3 --drain-timeout 0.2 --group 1 --verify-timeout 1
produce limited -e wire --rate 10 -d 0.05 --batch 1 --allow-errors retriable --max-unavailable 100
produce stopped -e wire --rate 100 -d 600
await 'a request hangs' has_hits 11 1
kill "${runs[stopped]}"
ends stopped 4 'a signal ends the wait for a response'
ends moved 0 'the load follows a partition that leaves a silent leader'
holds "$dir/moved/result.json" '.phases[0] | .records.acked > 10 and .records.unknown > 0'
ends rdkafka 1 'message.timeout.ms ends the wait of the rdkafka engine'
says _TIMED_OUT
for engine in wire rdkafka; do
	ends slow-$engine 0 "the $engine engine waits for a response that comes 5 s after the end of the phase"
	ends drain-$engine 4 "the $engine engine gives up on a hung broker if it expects faults"
	holds "$dir/drain-$engine/result.json" '.phases[0] | .unavailableSeconds > 3 and (.complete | not)'
	ends drain-txn-$engine 4 "the drain timeout ends a transaction of the $engine engine"
	holds "$dir/drain-txn-$engine/result.json" '.phases[0].records | .sent > 0 and .acked == 0'
done
ends open 4 'a group behind a transaction that was given up has not stalled'
says 'gave up its pending records'
ends limited 0 'a limit on the unavailability is waited for'

move stopped 2
rules '{"match": {"node": 1}, "action": {"blackHole": true}}'
for engine in wire rdkafka; do
	expect 0 "the $engine engine passes over a silent bootstrap server" \
		"$build/loadgen" produce -b "$bootstrap" -t stopped -e $engine --records 10
done

# Slow is not silent: CreateTopics is sent once, and the clean-up after a signal succeeds.
rules '{"match": {"api": "CreateTopics"}, "action": {"delay": 600}}' \
	'{"match": {"api": "Produce"}, "action": {"delay": 600}}' \
	'{"match": {"api": "DeleteGroups"}, "action": {"delay": 600}}'
produce slow -e wire --rate 10 -d 600 --batch 1 --in-flight 2 --group 1 --churn 0
await 'records were acknowledged' has_hits 2 5
kill "${runs[slow]}"
ends slow 4 'a signal beside a slow broker'
holds "$dir/slow/result.json" '.phases[0].total.read > 0'
equal 'the group is deleted' "$(count_groups kassay-loadgen)" 0
check 'CreateTopics was sent once' control_holds rules/3 '.hits == 1'
finish
