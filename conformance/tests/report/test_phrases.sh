#!/bin/bash
# Summaries and bug reports name the right API, and say each thing once.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json

only_cases sanity/target.json routing/{cluster,hint.produce,hint.fetch,hint.fenced,known.other-broker}.json records \
	groups/classic.{together,subscription}.json offsets/store.none.json
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" "$@"; }
# rule API ACTION
rule() { rules "{\"match\": {\"api\": \"$1\"}, \"action\": $2}"; }

start --port 0 --nodes 3 --set group.initial.rebalance.delay.ms=0 --mutant routing.hint-address \
	--mutant routing.follower-unknown-topic --mutant records.crc-unchecked --mutant records.control-taken || exit 1
rule DescribeCluster '{"set": {"brokers.port": 1}}'
expect 1 'wrong addresses' run --only 'routing.*'
says '^FAIL: [^;]*; [^;]*; 8 cases fail'
expect 0 'all causes' "$build/conformance" report "$result" --format text
says "DescribeCluster and Metadata disagree about a broker's address$"
says "Produce and Metadata disagree about a broker's address$"
says 'ListOffsets .*UNKNOWN_TOPIC_OR_PARTITION'
omits 'no client was seen to fail' '\(librdkafka\)$'

expect 1 'two missing checks' run --only 'records.crc.*' --only 'records.control*'
holds "$result" '[.causes[].report | values] | length > 1 and length == (unique | length)'

rule OffsetFetch '{"error": "INVALID_REQUEST"}'
expect 1 'a rejected request' run --only offsets.store.none
check 'gets no unrelated requirement' grep -q '^Kafka serves this request without' "$dir"/out/failures/*/report.md

rule ApiVersions "$("$build/fakebroker" --list apis --json | jq -c '{set: {apiKeys: map(select(.name != "LeaveGroup" and
	(.listeners | test("broker"))) | (.versions | split("-") | map(tonumber)) as $range |
	{apiKey: .key, minVersion: $range[0], maxVersion: $range[-1]})}}')"
expect 0 'a broker without LeaveGroup' run --only 'groups.*'
says '^  consumer-group +limited .*without LeaveGroup'
finish
