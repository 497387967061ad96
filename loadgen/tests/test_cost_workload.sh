#!/bin/bash
# loadgen cost with a workload, memory growth and a rate sweep. The doses burn thread CPU time or sleep, so the lower
# bounds hold on a busy machine too. `make check-doses` checks the accuracy.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
cost() {
	with_defaults '--rounds 4 --window 0.02 --warm-up 0 --rate 2000' \
		"$build/loadgen" cost -b "$bootstrap" --out "$dir/out" "$@"
}
# Its consumers do not wait, so a busy machine cannot add requests to the mix.
cat >"$dir/shares.json" <<'EOF'
{"topics": 20, "partitions": 3, "connections": 16, "producers": [{"clients": 20, "share": 45, "records": 4}],
 "consumers": [{"groups": 8, "members": 3, "topics": 3, "fetch": 40, "commit": 5, "heartbeat": 6}],
 "metadata": 2, "other": 2}
EOF
dose() { cost --workload "$dir/shares.json" --observer Dose "${@/#/--option=Dose.}" "${more[@]}"; }
result=$dir/out/result.json
start_cluster() {
	start --nodes 2 --port 0 --plugin "$build/plugins/doses.so" --set group.initial.rebalance.delay.ms=0
}

start_cluster || exit 1
# An API's latency needs four rounds that sent it, and a stall can cut a round short. So these runs have spare rounds.
more=(--rate 1000 --window 0.06 --rounds 8)
expect 0 'an observer that is slow on commits and heartbeats' dose shape=group us=2000
holds "$result" '.apis | (.Produce.share / .Heartbeat.share | . > 6.5 and . < 8.5) and .Fetch.share > 0'
holds "$result" '.apis.Heartbeat.p50.bNs > 2000000 and .comparisons[0].cpu.bNs > 180000'
expect 0 'consumers that wait' cost --workload mixed --observer NoOpObserver "${more[@]}"
says '^workload mixed: 210 clients, 100 topics, 40 groups'
holds "$result" '.apis | has("Fetch") | not'

more=(--max-growth 1000)
expect 1 'a leak beyond --max-growth' dose shape=leak bytes=7000
says '^fail: the change \(B\) retains [0-9]+ bytes per request'
holds "$result" '.memory | .growing and (.retained.differenceBytes.at | 5600 < . and . < 8400)'
more=()
expect 1 'a leak fails by default' dose shape=leak bytes=7000
more=(--max-growth 100000)
expect 0 'unless it is allowed' dose shape=leak bytes=7000
holds "$result" .memory.growing
more=(--max-growth 1000)
# The leak must exceed what a sanitizer's allocator releases at once.
expect '1 4' 'a leak outside the heap' dose shape=mmap bytes=400000
says ': the change \(B\) retains [0-9]+ bytes per request outside the heap'
more=(--max-growth 1000 --rate 1000 --window 0.06) # enough requests for a verdict, also under a sanitizer
expect 1 'a leak of file descriptors' dose shape=files every=20
says '^fail: the change \(B\) leaks file descriptors'

# The leaks above would disturb the memory readings.
kill "$pid"
start_cluster || exit 1
more=(--max-growth 1000)
expect 0 'a buffer that is full' dose shape=buffer bytes=7000 every=20
holds "$result" '.memory.growing == false'

echo '{"producers": [{"share": 1}], "consumers": [{"members": 2, "topics": 2, "fetch": 0, "heartbeat": 1}],
	"topics": 2, "other": 10}' >"$dir/other.json"
expect 0 'every rare API is sent' cost --workload "$dir/other.json" --observer Dose \
	--option=Dose.{shape=api,every=11,us=1000} --rounds 12
holds "$result" '.apis | length == 12 and .JoinGroup.p50.bNs > 1000000'

echo '{"producers": [{"share": 1}], "topics": 2, "metadataOfAllTopics": 1}' >"$dir/patterns.json"
expect '1 4' 'consumers with a pattern' cost --workload "$dir/patterns.json" --observer Dose \
	--option=Dose.{shape=api,every=3,us=5000} --rate 100 --window 0.1 --rounds 8 --margin 10%
says '^  Metadata  ' # beyond the margin, an API has a row however noisy the machine is
holds "$result" '.apis.Metadata.p50.bNs > 5000000'
check 'they ask for all topics' control_holds 'requests?api=Metadata' \
	'any(.request | .body.topics == null and (.header.clientId | test("producer")))'

# One client with a high rate completes several cycles, also on a slow machine.
jq 'del(.rate) | .reconnectEvery = 20 | .topics[0].count = 4 |
	(.producers[2], .rebalances) += {clients: 1, rate: 2000}' \
	fixtures/scenarios/workload-churn.json >"$dir/churn.json"
expect 0 'transactions, rebalances and new connections' cost --workload "$dir/churn.json" --observer NoOpObserver
saw() { check "$1 with $2" control_holds "requests?api=$1" "any(.response.body.errorCode == 0 and (.request | $2))"; }
saw EndTxn .body.committed
saw SyncGroup '.body.generationId > 3'
saw ApiVersions '.header.clientId | test("-restarted-")'

echo '{"a": 1}' >"$dir/good"
expect 0 'a validator with its payloads' cost --workload "$dir/shares.json" --validator JsonSyntax \
	--payload-file "$dir/good"
expect 3 'the topics of B have the validator' cost --workload "$dir/shares.json" --validator JsonSyntax
says 'Produce: INVALID_RECORD'
check 'no topic of a workload stays' control_holds status 'all(.topics[].name; startswith("cost-") | not)'

equal 'no group stays' "$(count_groups cost-)" 0
rules '{"match": {"api": "DeleteGroups", "nth": 1}, "action": {"error": "COORDINATOR_LOAD_IN_PROGRESS"}}' \
	'{"match": {"api": "DeleteTopics"}, "action": {"error": "TOPIC_DELETION_DISABLED"}}'
expect 3 'topics that cannot be deleted' cost --workload mixed --observer NoOpObserver
equal 'the groups are deleted all the same' "$(count_groups cost-)" 0
rules

for share in 1000 100000; do
	echo '{"producers": [{"share": '$share'}], "consumers": [{"fetch": 0, "heartbeat": 1}]}' >"$dir/rare.json"
	expect '0 1 4' "an API with one request in $share" cost --workload "$dir/rare.json" \
		--observer Dose --margin 1000%
	says 'too few Heartbeat requests'
	[ $share != 1000 ] || check 'rules out a pass' test "$last_code" != 0
done
check 'a rarer one gets only the note' test "$(grep -c 'no latency was measured' "$dir/log")" = 0

echo '{"topics": 2, "producers": [{"share": 1, "topics": 2}]}' >"$dir/own.json"
expect 0 'a sweep with a workload file' cost --workload "$dir/own.json" --observer Dose --option Dose.shape=sleep \
	--option Dose.us=1000 --rate 200,50000 --connections 1 --max-growth 100000
says '^  B saturates at'
holds "$result" '.sweep.rates | map(.rate) == [200, 50000] and .[1].b.saturated and .[1].b.throughput < 1000'
holds "$result" '.apis | keys == ["Produce"]'
expect 0 'without a workload' cost --observer TrafficObserver
says 'note: only one kind of request was measured; use --workload mixed'

while IFS='|' read -r text message; do
	echo "$text" >"$dir/bad.json"
	expect 2 "$text is rejected" cost --observer Dose --workload "$dir/bad.json"
	says "bad.json:1: .*$message"
done <<'EOF'
{"metadata": 1}|has no producer or consumer requests
{"producers": [{"share": 0}]}|has no producer or consumer requests
{"producers": [{"share": 1, "partitions": 2}]}|partitions
{"consumers": [{"fetch": 1, "heartbeat": 1, "members": 2}]}|must not exceed
{"producer": []}|did you mean
EOF
expect 2 'rates out of order' cost --observer Dose --rate 2,1

start --port 0 --set group.max.session.timeout.ms=300000 --set transaction.max.timeout.ms=200000 || exit 1
rules '{"match": {"api": "JoinGroup", "nth": 50}, "action": {"error": "REBALANCE_IN_PROGRESS"}}'
expect 0 "a broker's lower limits, and a member that must join again" cost --workload "$dir/churn.json" \
	--observer NoOpObserver

start --port 0 --plugin "$build/plugins/doses.so" || exit 1
prlimit --pid "$pid" --nofile=200
expect 4 'a fast leak stops the run' cost --observer Dose --option=Dose.{shape=files,every=1} --rate 500 --rounds 16
says 'running out of file descriptors'

finish
