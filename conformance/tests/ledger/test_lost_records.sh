#!/bin/bash
# The ledger stays on, or says that it did not: in a storm, without topic configs, and when a log cannot be read.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json storm {aged,sweep}.table.json validators/retry.json \
	fetch/seek.{versions,append-time}.json routing/wrong-leader-acks-zero.json
result=$dir/out/result.json
# Only a run that must wait in vain gets a short $timeout_ms.
run() {
	echo '{"timeoutMs": '"${timeout_ms:-5000}"', "agedMs": 0}' >"$dir/profile.json"
	"$build/conformance" run -b "$bootstrap" --profile "$dir/profile.json" --out "$dir/out" --skip 'sanity.*' \
		--only "$@"
}
row() { holds "$result" ".cases[1] | $1"; }
# rule API MORE_MATCH_MEMBERS ACTION_MEMBERS
rule() { echo '{"match": {"api": "'"$1"'"'"${2:+, $2}"'}, "action": {'"$3"'}}'; }
drop='"ackWithoutApply": true'
cat >"$KASSAY_DATA/cases/fetch/two.json" <<'JSON'
{"id": "fetch.two", "title": "Two writes", "requirements": ["storm.survives"], "topics": {"topic": {}}, "steps": [
	{"produce": {"topic": "$topic", "batches": [{"records": [{"value": "a"}]}]}, "expect": {"error": "NONE"}},
	{"produce": {"topic": "$topic", "batches": [{"records": [{"value": "b"}]}]}, "expect": {"error": "NONE"}}]}
JSON
start --port 0 || exit 1

rules "$(rule Produce '"record": {"value": "a 20"}' "$drop")"
expect 1 'one record of a storm is dropped' run storm.mixed
row '.kind == "records-lost" and .ledger.acknowledged == .ledger.compared + 1'
rules "$(rule Produce '"record": {"value": "a 20"}' '"error": "UNKNOWN_SERVER_ERROR"')"
expect 1 'or gets a permanent error' run storm.mixed
row '.kind == "rejected"'
rules "$(rule Produce '"nth": 3' "$drop")"
expect 1 'a write in doubt does not stand in for a lost one' run sweep.produce
row '.kind == "records-lost"'
rules "$(rule Produce '"nth": 1' "$drop")" \
	"$(rule DescribeConfigs '"fields": {"resources.resourceType": 2}' '"set": {"results.configs": []}')"
expect 1 'an unknown cleanup.policy excuses no loss' run fetch.two
row '.kind == "records-lost"'

# ---- the final read ----

rules "$(rule Fetch '' '"error": "CORRUPT_MESSAGE"')"
timeout_ms=500 expect 1 'an error' run fetch.two
row '.kind == "rejected" and .ledger == {acknowledged: 2, compared: 0, why: "2 were not read back"}'
rules "$(rule Fetch '' '"set": {"responses.partitions.records": ""}')"
timeout_ms=500 expect 1 'no records' run fetch.two
row '.kind == "consumer-stalls" and .attempts'
rules "$(rule Fetch '' '"error": "TOPIC_AUTHORIZATION_FAILED"')"
expect 0 'a denial' run fetch.two
says '^could not read back the records of case fetch.two: .*TOPIC_AUTHORIZATION_FAILED'
omits 'the run leaves the count to its reports' 'could not be verified'
check 'which have it' grep -q '>2 of 2 acknowledged records could not be verified' "$dir/out/report.html"
rules "$(rule Fetch '"times": 1' '"error": "CORRUPT_MESSAGE"')"
expect 0 'one error' run fetch.two
row '.ledger == {acknowledged: 2, compared: 2}'
rules "$(rule Fetch '"times": 1' '"error": "CORRUPT_MESSAGE"')" "$(rule Produce '"nth": 1' "$drop")"
expect 1 'hides no loss' run fetch.two

# ---- no loss without a consumer's read ----

only_cause() { holds "$result" "[.causes[] | .kind] == [\"$1\"] and ($2)"; }
empty=$(rule Fetch '"fields": {"maxWaitMs": 0}' \
	'"set": {"responses.partitions.records": "", "responses.partitions.highWatermark": 0}')
rules "$empty"
expect 1 'only a Fetch that waits gets records' run fetch.two
only_cause wrong-value '[.cases[] | select(.verdict == "fail") | .id] == ["invariants.fetch-at-once"]'
rules "$empty" "$(rule Produce '"nth": 1' "$drop")"
timeout_ms=500 expect 1 'which hides no loss' run fetch.two
holds "$result" 'any(.causes[]; .kind == "records-lost")'
rules "$(rule Fetch '"times": 1' '"set": {"responses.partitions.records": ""}')"
expect 0 'records that arrive late' run fetch.two

jq -n '{id: "fetch.end", title: "T", requirements: ["storm.survives"], topics: {topic: {}}, steps: [
	{write: {topic: "$topic", batches: 2}},
	{endOffset: {topic: "$topic"}, within: 1, expect: {body: {offset: 6}}}]}' \
	>"$KASSAY_DATA/cases/fetch/end.json"
no_end=$(rule ListOffsets '' '"set": {"topics.partitions.offset": 0}')
rules "$no_end" "$(rule Produce '' '"set": {"responses.partitionResponses.baseOffset": 0}')"
timeout_ms=500 expect 1 'wrong offsets in Produce and ListOffsets' run fetch.end
only_cause wrong-value '.causes[0].consequence | endswith("baseOffset")'
rules "$no_end"
timeout_ms=500 expect 1 'an end offset that is too low' run fetch.end
only_cause wrong-value '.causes[0].consequence | endswith(" offset")'
rules "$(rule ListOffsets '' '"error": "UNKNOWN_SERVER_ERROR"')"
timeout_ms=500 expect 1 'an error in place of the end offset' run fetch.end
only_cause rejected '.causes[0].consequence == "ListOffsets fails with UNKNOWN_SERVER_ERROR"'

jq -n '{id: "fetch.retry", title: "T", requirements: ["storm.survives"], topics: {topic: {}}, steps: [
	{as: "p", init: {}}, {as: "p", write: {topic: "$topic"}}, {as: "p", retry: {}}]}' \
	>"$KASSAY_DATA/cases/fetch/retry.json"
rules "$(rule Produce '"nth": 2' '"set": {"responses.partitionResponses.baseOffset": 3}')" \
	"$(rule Fetch '' '"error": "UNKNOWN_SERVER_ERROR"')"
timeout_ms=500 expect 1 'a new offset for a retry, in a log that cannot be read' run fetch.retry
row '.kind == "wrong-retry-offset"'

no_time=$(rule Produce '' '"set": {"responses.partitionResponses.logAppendTimeMs": -1}')
rules "$no_time"
expect 1 'a missing append time is no fault of ListOffsets' run fetch.seek.append-time
row '[.differences[].api] == ["Produce"]'
rules "$no_time" "$(rule ListOffsets '' '"set": {"topics.partitions.timestamp": 7}')"
timeout_ms=500 expect 1 'and hides none' run fetch.seek.append-time
row '[.differences[].api] == ["Produce", "ListOffsets"]'

# ---- aged data ----

rules "$(rule Fetch '"times": 1' '"close": true')"
expect 0 'is read again after a closed connection' run aged.records.batches
row '.notAged == null and .ledger.compared == .ledger.acknowledged'
rules "$(rule Fetch '"times": 1' '"close": true')" "$(rule Fetch '' '"set": {"responses.partitions.highWatermark": 0}')"
timeout_ms=500 expect 1 'which hides no bug' run aged.records.batches
rules "$(rule Fetch '"times": 3, "fields": {"maxWaitMs": {"min": 1}}' '"close": true')"
expect 4 'that cannot be read is no pass' run aged.records.batches
says 'the aged data could not be read'
rules "$(rule Produce '"nth": 16' '"close": true')"
expect 4 'nor if it cannot be written to' run aged.records.batches
says 'the aged data could not be read or changed'
rules "$(rule Produce '"nth": 16' '"errorAfterApply": "NOT_LEADER_OR_FOLLOWER"')"
expect 0 'is written again after a leader change' run aged.records.batches
says '^kassay had to restart case aged.records.batches'

start fixtures/scenarios/demo.json --port 0 --lax --set "observer.JournalObserver.file=$dir/journal" || exit 1
expect 1 'a retry that is stored again' run validators.retry
row '.kind == "records-duplicated"'

start --port 0 --nodes 2 --mutant api.base-offset-zero || exit 1
expect 1 'a batch with acks=0 that a close has rejected is not lost' run routing.wrong-leader-acks-zero
row '.kind == "wrong-value"'
start --port 0 --nodes 2 --mutant records.acks-zero-dropped || exit 1
expect 1 'but the copy that the leader had to store is' run routing.wrong-leader-acks-zero
row '.kind == "records-lost"'

start --port 0 --nodes 2 || exit 1
mkfifo "$dir/address"
/usr/bin/python3 -B fixtures/proxy/proxy.py "${bootstrap%%,*}" --bug response-overtakes >"$dir/address" &
pids+=($!)
read -r -t "$wait_seconds" bootstrap <"$dir/address" || exit 1
expect 0 'nor is one whose close follows a response from a cache' run routing.wrong-leader-acks-zero
rules "$(rule Produce '"fields": {"acks": 0}, "times": 1' '"blackHole": true')"
timeout_ms=500 expect 0 'silence behind such a response is no kept connection' run routing.wrong-leader-acks-zero
says 'repeated case .* step 2 write: the connection is not usable'
finish
