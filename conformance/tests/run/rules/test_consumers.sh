#!/bin/bash
# Real consumers read behind each invalid batch that a broker accepts.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
only_cases sanity/target.json records/{codec.unknown-5,base-offset.positive,apart.codec,rules.key}.json
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" "$@"; }
# outcomes_are JSON: those of librdkafka, by case.
outcomes_are() {
	holds "$result" '[.cases[] | {(.id): .differences[]?.consumers.librdkafka.outcome}] | add == '"$1"
}
has_served_reader() {
	control_holds 'requests?api=Fetch&limit=1000' 'any(.. | strings; . == "kassay-client") == '"$1"
}

start --port 0 || exit 1
expect 0 'a broker that rejects every invalid batch' run
check 'starts no client' has_served_reader false

start --port 0 --lax || exit 1
expect 1 'a broker that accepts them' run
check 'starts clients' has_served_reader true
outcomes_are '{"records.codec.unknown-5": "stops", "records.apart.codec": "stops",
	"records.base-offset.positive": "reads", "records.rules.key@as-sent": "reads"}'
holds "$result" '[.cases[].steps[].got.acceptedBatches[]?.consumers.librdkafka.outcome] == [range(18) | "reads"]'
says '^     records.codec.unknown-5: .* unknown compression codec 5; librdkafka then cannot read past it'
holds "$result" '[.causes[] | .consumers.librdkafka.outcome] == ["stops", "stops", "reads"] and
	([.causes[].report] | unique | length) == 3'
check "the bug report has the client's error" grep -q '^- librdkafka never gets a plain record: .' \
	"$dir/out/failures/records.codec.unknown-5/report.md"
expect 1 'a grid' run --only records.rules.unreadable --data conformance
says 'invalid records +fail .* cannot read past it; rules: [0-9]+ not enforced \([0-9]+ stops? a consumer\)'
jq '(.cases[] | select(.case == "records.rules.unreadable")).id = "records.rules.unreadable"' "$result" \
	>"$dir/whole.json"
expect 1 'whose id without a part is run again' run --rerun "$dir/whole.json" --data conformance
says '^fail +records.rules.unreadable@'

curl -fsS -X DELETE "$control/v1/requests" >/dev/null
expect 1 'a stored batch that cannot be read' run --only records.count.zero --data conformance
says 'Fetch returns a batch that cannot be read past'
check 'is not fetched again and again' control_holds 'requests?api=Fetch&limit=1000' \
	'map(select(any(.. | strings; . == "kassay-conformance"))) | length | 0 < . and . < 20'

rules '{"match": {"api": "Fetch", "clientId": "kassay-client", "topicPattern": "*-bad"},
	"action": {"error": "TOPIC_AUTHORIZATION_FAILED"}}'
expect 1 'a valid batch in the same request proves nothing' run --only records.apart.codec
outcomes_are '{"records.apart.codec": "untested"}'

rules '{"match": {"api": "Fetch", "clientId": "kassay-client"}, "action": {"error": "TOPIC_AUTHORIZATION_FAILED"}}'
expect 1 'a client that reads no clean topic does not count' run --only records.codec.unknown-5
outcomes_are '{"records.codec.unknown-5": "untested"}'

rules '{"match": {"api": "Fetch", "clientId": "kassay-client", "topicPattern": "*-topic"},
	"action": {"set": {"responses.partitions.records": {"batches": []}}}}'
expect 1 'a client that makes no progress' run --only records.base-offset.positive
outcomes_are '{"records.base-offset.positive": "stops"}'

rules '{"match": {"api": "Fetch", "clientId": "kassay-client", "topicPattern": "*-topic"},
	"action": {"set": {"responses.partitions.records": {"batches": [{"records":
		[{"key": "6", "value": "a plain record of kassay"}]}]}}}}'
expect 1 'a client that gets only later records has not stopped' run --only records.base-offset.positive
outcomes_are '{"records.base-offset.positive": "skips"}'
says 'librdkafka then silently skips valid records'

rules '{"match": {"api": "Fetch", "clientId": "kassay-client", "topicPattern": "*-topic", "times": 8},
	"action": {"error": "NOT_LEADER_OR_FOLLOWER"}}'
expect 1 "a passing error is not the batch's" run --only records.base-offset.positive
outcomes_are '{"records.base-offset.positive": "reads"}'

rules
expect 1 'a client that goes on after an error' run --only records.magic.three --data conformance
says 'librdkafka reads past it after an error'

start --port 0 --mutant records.size-unchecked || exit 1
rules '{"match": {"api": "Fetch"}, "action": {"edits": [{"edit": "truncate", "at": 70000}]}}'
expect 1 'a client that stops at the nearest legal batch too' run --only records.size.default-limit --data conformance
outcomes_are '{"records.size.default-limit": "untested"}'
says '^  [0-9]\. large records cannot be read'

start --port 0 || exit 1
starved() { (ulimit -n 18 && run --only client.group --skip 'client.group.*' --data conformance); }
expect 3 "a client's lack of file descriptors is not the broker's fault" starved
says 'the librdkafka client lacks file descriptors'
says '^  consumer-group +untested'
finish
