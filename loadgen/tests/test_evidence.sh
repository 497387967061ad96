#!/bin/bash
# A run that did not test what it was asked to is inconclusive.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
start --port 0 || exit 1

# inconclusive PHASE MESSAGE
inconclusive() {
	jq -n "{topics: [{name: \"t\"}, {name: \"u\"}],
		phases: [{name: \"p\", topic: \"t\", engine: \"wire\", $1}]}" >"$dir/s.json"
	expect 4 "$1" "$build/loadgen" run "$dir/s.json" -b "$bootstrap"
	says "^inconclusive: .*$2"
}
inconclusive 'rate: {from: 0, to: 0.001}, duration: 0.01, arrival: "poisson"' 'sent 0 records'
expect 0 'empty fetches are a load' "$build/loadgen" fetch -b "$bootstrap" -t t -n 1 -e wire
expect 4 'a quiet topic has nothing to check' "$build/loadgen" fetch -b "$bootstrap" -t t -n 1
says '0 records were read'
inconclusive 'records: 10, acks: 0, maxUnavailable: 60' 'acks=0'
# Without acknowledged offsets, the readers have nowhere to seek to.
inconclusive 'records: 10, illegal: [{name: "crc", share: 1}], randomReaders: 1' '0 fetches'
omits 'a topic without settings needs no note' 'topic t exists'
inconclusive 'records: 2, transactions: {records: 2, abortShare: 1e-9}' '0 records were aborted'
inconclusive 'records: 2, transactions: {records: 2, crashShare: 1e-9}' '0 producers crashed'
inconclusive 'records: 2, copy: {members: 1, to: "u", abortShare: 1e-9}' 'aborted 0 transactions'
inconclusive 'records: 2, group: {members: 1, churn: 3600}' '0 changes of members'
# The default interval counts too if it is given. A very slow machine may reach the first change.
"$build/loadgen" produce -b "$bootstrap" -t t -n 2 --group 1 --churn 5 -o "$dir/churn" >"$dir/log" 2>&1
holds "$dir/churn/result.json" '(.exit == 4) == ([.phases[0].group.changes[]] | add == 0)'
rejected='records: 10, illegal: [{name: "crc", share: 1}]'
inconclusive "$rejected, group: {members: 1}" 'processed 0 records'
inconclusive "$rejected, copy: {members: 1, to: \"u\"}" 'copied 0 records'
# existing CODE OPTION...
existing() {
	expect "$1" "an existing topic, ${*:2}" "$build/loadgen" produce -b "$bootstrap" -t u -e wire -n 1 "${@:2}"
}
existing 0 --partitions 1 --replication-factor 1 --config cleanup.policy=delete --config preallocate=FALSE
existing 2 --partitions 6
says 'topic u exists, .* number of partitions is 1, not 6'
existing 2 --partitions 1 --replication-factor 2
says 'replication factor is 1, not 2'
existing 2 --replication-factor 2
existing 2 --partitions 1 --config retention.ms=1
says 'another value for retention.ms'
existing 2 --partitions 1 --config no.such=1
says 'no value for no.such'
rules '{"match": {"api": "DescribeConfigs"}, "action": {"error": "TOPIC_AUTHORIZATION_FAILED"}}'
existing 2 --partitions 1 --config cleanup.policy=delete --shared-topic
says 'its configs cannot be read'
rules
echo '{"topics": [{"name": "u", "replicationFactor": 3}], "phases": [{"name": "p", "topic": "u", "records": 1}]}' \
	>"$dir/s.json"
expect 2 "a scenario's topic" "$build/loadgen" run "$dir/s.json" -b "$bootstrap"
says 'replication factor is 1, not 3'
kcat -b "$bootstrap" -P -t t <<<record
expect 0 "another producer's record" "$build/loadgen" fetch -b "$bootstrap" -t t
says 'other producers were not checked'
rules '{"match": {"api": "Fetch"}, "action": {"set": {"responses.partitions.records": null}}}'
for engine in wire rdkafka; do
	expect 4 "no record is served, $engine" "$build/loadgen" fetch -b "$bootstrap" -t t -r 50 -d 0.1 -e "$engine"
	says '^inconclusive: 0 records were read, although offsets follow the start'
done
rules
expect 2 'an opposite option' "$build/loadgen" produce --valid-payload-file x
omits 'is not suggested' --invalid-payload-file

if thorough && command -v chromium >/dev/null; then
	jq -n '{topics: [{name: "a"}], phases: [{name: "p", topic: "a", engine: "wire", records: 37,
		transactions: {records: 1, abortShare: 0.5}}]}' >"$dir/s.json"
	expect 0 'aborted transactions' "$build/loadgen" run "$dir/s.json" -b "$bootstrap" -o "$dir/out"
	aborted=$(jq '.phases[0].total.fates.aborted' "$dir/out/result.json")
	SHOWS="<th>aborted</th>.*<td>37</td><td>[^<]*</td><td>$aborted</td>" \
		expect 0 'the page accounts for them' fixtures/scripts/check/check-html.sh "$dir/out/report.html"
fi

rules '{"match": {"api": "ListOffsets", "fields": {"topics.partitions.timestamp": -2}},
	"action": {"set": {"topics.partitions.offset": 10}}}'
expect 4 'every record has expired' "$build/loadgen" produce -b "$bootstrap" -t gone -e wire -n 10 \
	--partitions 1 --config retention.ms=0
says '^inconclusive: .*removed all 10 records'
finish
