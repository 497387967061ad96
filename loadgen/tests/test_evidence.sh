#!/bin/bash
# A run that did not test what it was asked to is inconclusive.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
start --port 0 || exit 1

# inconclusive PHASE MESSAGE
inconclusive() {
	jq -n "{topics: [{name: \"t\"}], phases: [{name: \"p\", topic: \"t\", engine: \"wire\", $1}]}" >"$dir/s.json"
	expect 4 "$1" "$build/loadgen" run "$dir/s.json" -b "$bootstrap"
	says "^inconclusive: .*$2"
}
inconclusive 'rate: {from: 0, to: 0.001}, duration: 0.01, arrival: "poisson"' 'sent 0 records'
for engine in wire rdkafka; do
	fetch=("$build/loadgen" fetch -b "$bootstrap" -t t -n 1 -e "$engine")
	expect 4 "an empty topic, $engine" "${fetch[@]}"
	says '0 records were read'
	expect 0 "a quiet topic, $engine" "${fetch[@]}" --allow-empty
done
inconclusive 'records: 10, acks: 0, maxUnavailable: 60' 'acks=0'
# Without acknowledged offsets, the readers have nowhere to seek to.
inconclusive 'records: 10, illegal: [{name: "crc", share: 1}], randomReaders: 1' '0 fetches'
finish
