#!/bin/bash
# Reads that race with changes, and the error codes that redirect a client.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json fetch/seek.racing-writes.json offsets/store.racing-commits.json \
	routing/redirect.partition.json
start --port 0 --nodes 2 || exit 1
run() { "$build/conformance" run -b "$bootstrap" --skip 'sanity.*' "$@"; }

# The first lookup is that of `readAlong`, and the second is sent while the first write is in flight.
rules '{"match": {"api": "ListOffsets", "fields": {"topics.partitions.timestamp": -2}, "nth": 2},
	"action": {"set": {"topics.partitions.offset": 1}}}'
expect 1 'an earliest offset that is too high during the first write' run --only 'fetch.*'
says 'step 2 write: the earliest offset of partition topic-0 went back from 1 to 0'
says '^  seek +.*1 difference'

rules '{"match": {"api": "OffsetFetch", "version": 10, "nth": 5},
	"action": {"set": {"groups.topics.partitions.committedOffset": -1}}}'
expect 1 'an offset that disappears for a moment' run --only 'offsets.*'
says 'the committed offset of partition topic-0 went back from [0-9]+ to -1'

# attempts ERROR: how many DeleteRecords requests it takes if the wrong broker first responds with this error.
attempts() {
	rules "{\"match\": {\"api\": \"DeleteRecords\", \"nth\": 1}, \"action\": {\"error\": \"$1\"}}"
	run --only 'routing.*' >"$dir/log" 2>&1 && curl -fsS "$control/v1/rules" | jq '.. | .seen? | numbers'
}
equal 'an actor follows a redirect' "$(attempts NOT_LEADER_OR_FOLLOWER)" 2
equal 'and stays with the wrong broker after another retriable error' "$(attempts NOT_ENOUGH_REPLICAS)" 3
rules '{"match": {"api": "DeleteRecords", "nth": 1}, "action": {"error": "INVALID_REQUEST"}}'
expect 1 'an error that is no redirect' run --only 'routing.*'
says 'INVALID_REQUEST \(42\) from the wrong broker'
finish
