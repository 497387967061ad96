#!/bin/bash
# The sender beside a broker that holds its requests, ignores its connections, or accepts too few.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

result=$dir/out/result.json
# launch COMMAND OPTION...: runs loadgen in the background.
launch() {
	"$build/loadgen" "$1" -b "$bootstrap" --out "$dir/out" "${@:2}" >"$dir/log" 2>&1 &
	run=$!
	pids+=("$run")
}
# ends WHAT: a run that was held up may have missed its rate, which is inconclusive.
ends() {
	wait "$run"
	check "$1" grep -qx '[04]' <<<$?
}
move() { curl -fsS "$control/v1/events" -d "{\"moveLeader\": {\"topic\": \"t\", \"partition\": $1, \"node\": $2}}"; }
has_records() { control_holds "partitions/t/$1" ".logEndOffset == $2"; }
add_rule() { curl -fsS -X PUT "$control/v1/rules/$1" -d "$2" >/dev/null; }
hold() { echo "{\"match\": {\"api\": \"$1\", \"node\": 2}, \"action\": {\"hold\": true}}"; }

# ---- a node that holds its requests ----

echo '{"topics": [{"name": "t", "partitions": 3, "replicationFactor": 3}]}' >"$dir/cluster.json"
start "$dir/cluster.json" --port 0 --nodes 3 || exit 1
for partition in 0 1 2; do move $partition $((partition + 1)) >/dev/null; done

# More requests wait for node 2 than the engine encodes ahead.
rules "$(hold Produce)"
launch produce -t t -e wire --batch 1 --in-flight 4 -r 3000 -n 600
for partition in 0 2; do await "partition $partition has all its records" has_records $partition 200; done
check 'the held node has got none' has_records 1 0
rules
ends 'the load ends'
holds "$result" '.violations == 0 and (.phases[0] | .records.acked == 600 and .records.heldBack > 0 and
	(.total | .read == 600 and .reordered == 0))'

rules "$(hold Fetch)" '{"match": {"api": "Fetch", "node": 3}, "action": {"delay": 1}}'
launch fetch -t t -e wire --in-flight 4 -r 3000 -n 60
await 'a healthy node has got all its Fetch requests' has_hits 1 20
rules
ends 'the read ends'
holds "$result" '.requests == 60 and .withRecords == 60'

# The requests that wait follow their partition, in order. The one in flight is rejected.
rules "$(hold Produce)"
launch produce -t t -e wire --batch 1 --in-flight 1 -r 3000 -n 600 --allow-errors retriable --drain-timeout 600
await 'all requests were due' has_records 2 400
move 1 3 >/dev/null
rules
ends 'the load with a new leader ends'
holds "$result" '.violations == 0 and (.phases[0] | .records.acked >= 599 and .total.reordered == 0)'

# No request has to wait, but those in flight are an outage. A lookup shows that it has lasted 0.4 s.
move 0 2 >/dev/null
end=$(curl -fsS "$control/v1/partitions/t/0" | jq .logEndOffset)
rules "$(hold Produce)"
launch produce -t t -e wire --batch 1 --in-flight 10000 -r 30 -d 3600 --allow-errors retriable --no-verify
await 'a slow load is held' has_hits 1 1
add_rule lookup '{"match": {"api": "Metadata"}, "action": {"delay": 1}}'
await 'it finds the leader silent' has_hits lookup 1
move 0 1 >/dev/null
await 'the new leader gets records' control_holds partitions/t/0 ".logEndOffset > $end"
rules
kill "$run"
ends 'the slow load ends'
holds "$result" '.phases[0].unavailableSeconds > 0.4'

# Without a new leader, the old one gets the requests again.
rules '{"match": {"api": "Produce", "times": 1}, "action": {"hold": true}}'
launch produce -t t -e wire --batch 1 --in-flight 1 -n 60 --allow-errors retriable --no-verify
await 'a request is held' has_hits 1 1
id=$(curl -fsS "$control/v1/requests?held=1" | jq '.[0].id')
add_rule lookup '{"match": {"api": "Metadata"}, "action": {"close": true}}'
curl -fsS "$control/v1/release" -d "{\"id\": $id, \"action\": {\"error\": \"KAFKA_STORAGE_ERROR\"}}" >/dev/null
ends 'a load without lookups ends'
holds "$result" '.phases[0].records.acked == 59'

# ---- a broker that is back, but ignores its old connections ----

# Deleting a rule would close the connections that it has silenced, so these rules expire instead.
ignore() { add_rule "$1" "{\"match\": {\"api\": \"$1\", \"times\": $2}, \"action\": {\"blackHole\": true}}"; }
await_produce() {
	add_rule "$1" '{"match": {"api": "Produce", "times": 1}, "action": {"delay": 1}}'
	await "it produces $1" has_hits "$1" 1
}
echo '{"connections": 1, "producers": [{"share": 1}]}' >"$dir/workload.json"
start --port 0 || exit 1
for load in '-e wire -t t --partitions 1' "--workload $dir/workload.json"; do
	rules
	# shellcheck disable=SC2086 # several options
	launch produce $load -r 500 -d 3600 --allow-errors retriable --no-verify
	await_produce first
	ignore ApiVersions 3 # of the first probes
	ignore Produce 1
	await 'the connection is silent' has_hits Produce 1
	await_produce again
	kill "$run"
	ends "${load%% /*} ends"
	says 'the broker is back, but did not respond on this connection'
done

# ---- a broker with a limit on its connections ----

# With so few descriptors, the fakebroker accepts 32 connections.
ulimit -n 128
start --port 0 --threads 1 || exit 1
echo '{"format": 2, "producers": [{"clients": 100, "rate": 1}]}' >"$dir/workload.json"
expect 3 'too many connections' "$build/loadgen" produce -b "$bootstrap" --workload "$dir/workload.json" -d 1
says 'broker 1 accepted only [0-9]+ of 100 connections: .*max.connections.per.ip'
omits 'TLS is not blamed' TLS

finish
