#!/bin/bash
# A distant broker gets pipelined reads. They must pass a good broker, and find the same bugs as on a near one.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json

only_cases sanity/target.json fetch/{seek.pending-write,consume.wait-ends}.json offsets/member.concurrent-commits.json \
	configs/rules.broker.json
echo '{"id": "fetch.distant", "title": "T", "requirements": ["fetch.seek"], "workflow": "seek",
	"topics": {"topic": {"partitions": 2}}, "steps": [
	{"as": "p", "write": {"topic": "$topic", "batches": 5, "inFlight": 5}},
	{"as": "c", "read": {"topic": "$topic", "maxBytes": 1}}, {"as": "c", "seek": {"topic": "$topic"}},
	{"as": "c", "commit": {"offsets": [{"topic": "$topic", "partition": 0, "offset": 3}]}},
	{"as": "c", "committed": {"topic": "$topic"}}]}' >"$KASSAY_DATA/cases/fetch/distant.json"

start_distant() {
	start --port 0 --set group.initial.rebalance.delay.ms=0 "$@" || return
	read -r far < <(exec fixtures/launchers/delay_relay.py 22 "${bootstrap#*:}") || return
	pids+=($!)
	curl -fsS -o /dev/null -X PUT "$control/v1/advertised-listeners" \
		-d "{\"value\": \"PLAINTEXT://127.0.0.1:$far\"}"
}
echo '{"timeoutMs": 30000}' >"$dir/patient.json"
run() {
	"$build/conformance" run -b "127.0.0.1:$far" --skip 'sanity.*' --profile "$dir/patient.json" \
		--out "$dir/out" "$@"
}
# on API MATCH_MEMBERS ACTION
on() { echo "{\"match\": {\"api\": \"$1\", $2}, \"action\": $3}"; }

start_distant || exit 1
rules "$(on Fetch '"nth": 4' '{"error": "NOT_LEADER_OR_FOLLOWER"}')" \
	"$(on ListOffsets '"nth": 20' '{"error": "NOT_LEADER_OR_FOLLOWER"}')" \
	"$(on OffsetFetch '"nth": 3' '{"error": "NOT_COORDINATOR"}')"
expect 0 'retriable errors in the middle of each pipeline' run --only fetch.distant
holds "$result" '.cases[] | select(.id == "fetch.distant") | .attempts == null and .steps[1].got.records == 30'
rules "$(on OffsetFetch '"version": 4' '{"set": {"topics.partitions.committedOffset": 2}}')"
expect 1 'a wrong value in the middle of a pipeline' run --only fetch.distant
says 'OffsetFetch v4 .* returned offsets that the newest'

echo '{"id": "fetch.stale", "title": "T", "requirements": ["fetch.seek"], "steps": [
	{"send": {"api": "Metadata", "version": 4, "body": {"topics": []}},
	 "expect": {"body": {"clusterId": {"$not": "stale"}}}, "within": 1}]}' >"$KASSAY_DATA/cases/fetch/stale.json"
rules "$(on Metadata '"version": 4, "times": 5' '{"set": {"clusterId": "stale"}}')"
expect 0 "stale metadata gets a client's patience" run --only fetch.stale

rules "$(on AlterConfigs '"fields": {"resources.configs.name": "log.roll.ms", "resources.configs.value": "0"}' \
	'{"set": {"responses.errorCode": 0}}')" \
	"$(on IncrementalAlterConfigs '"fields": {"resources.configs.name": "log.cleaner.dedupe.buffer.size"}' \
		'{"error": "POLICY_VIOLATION"}')" \
	"$(on IncrementalAlterConfigs '"nth": 20' '{"error": "NOT_CONTROLLER"}')"
expect 1 'a missing check, a policy and a retriable error among pipelined configs' run --only configs.rules.broker
holds "$result" '[.cases[].steps[].got.cells[]? | select(.state == "not enforced") | .rule, .path] ==
	["log.roll.ms is positive", "AlterConfigs"]'
holds "$result" '[.cases[].steps[].got.cells[]? | select(.state == "not tested").rule] | unique ==
	["each cleaner thread has a buffer above 1 MiB", "log.cleaner.dedupe.buffer.size"]'

echo '{"id": "fetch.slow", "title": "T", "requirements": ["fetch.seek"], "topics": {"topic": {}}, "steps": [
	{"as": "c", "commit": {"offsets": [{"topic": "$topic", "partition": 0, "offset": 3}]}},
	{"repeat": 3, "steps": [{"as": "c", "committed": {"topic": "$topic"}}]}]}' >"$KASSAY_DATA/cases/fetch/slow.json"
rules "$(on OffsetFetch '"version": 4, "nth": 5' '{"set": {"topics.partitions.committedOffset": 2}}')" \
	'{"match": {"api": "OffsetFetch"}, "action": {"delay": 40}}'
expect 1 'a wrong value from a broker that is slow itself' run --only fetch.slow
says 'step 4 committed: OffsetFetch v4 .* returned offsets that the newest'
check 'one step reads on several connections' control_holds requests \
	'[.[] | select(.api == "OffsetFetch").connection][-16:] | unique | length > 2'

start_distant --mutant fetch.time-as-earliest || exit 1
expect 1 'a wrong lookup' run --only fetch.distant
holds "$result" '[.causes[].cases[]] == ["fetch.distant"]'

# These bugs show for only 30 ms, which a busy machine can miss. `make check-distant` runs them.
if [ "${1:-}" = --races ]; then
	start_distant --mutant fetch.latest-ahead --mutant offsets.concurrent-commit-lost || exit 1
	expect 1 'races' run --skip 'configs.*' --skip fetch.distant --skip fetch.consume.wait-ends
	holds "$result" '[.causes[].cases[]] | sort ==
		["fetch.seek.pending-write", "offsets.member.concurrent-commits"]'
fi

start --port 0 || exit 1
expect 0 'writes during a short wait' "$build/conformance" run -b "$bootstrap" --only fetch.consume.wait-ends \
	--skip 'sanity.*'
check 'they need no new connection' control_holds requests \
	'first(.[] | select(.api == "Produce").connection) < first(.[] | select(.api == "Fetch").connection)'
finish
