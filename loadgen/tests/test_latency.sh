#!/bin/bash
# The end-to-end latency and a ramp's highest rate, on a broker with a known delay and capacity. A busy machine can
# only make them worse, so their other bound is checked only with --timed, which needs an idle one.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh

timed() { [ "$option" = --timed ]; }
option=${1:-}
result=$dir/out/result.json
produce() { "$build/loadgen" produce -b "$bootstrap" --partitions 1 --out "$dir/out" "$@"; }
figure() { echo "     $1: $(jq -c "$2" "$result")"; }
start --port 0 --set group.initial.rebalance.delay.ms=0 || exit 1

# A record waits 30 ms before it is appended, and 20 ms on its way to the consumer. The broker's timers may fire a few
# milliseconds early.
rules '{"match": {"api": "Produce"}, "action": {"delay": 30}}' \
	'{"match": {"api": "Fetch"}, "action": {"delayResponse": 20}}'
if timed; then records=200; else records=10; fi
expect 0 'a consumer group' produce -t group -e wire --batch 1 -r 10 -n $records --group 1 --churn 0
says '^    end-to-end latency '
holds "$result" '.phases[0].group | .endToEndNs.count <= .total.processed and
	(.endToEndNs | .count == 0 or .min > 40e6)'
if timed; then
	holds "$result" '.phases[0].group.endToEndNs | .count > 190 and .p50 < 60e6'
	figure 'delays of 50 ms, in ns' '.phases[0].group.endToEndNs | {min, p50, p99}'
fi

# One request in 20 ms is 500 records a second.
rules '{"match": {"api": "Produce"}, "action": {"delay": 20}}'
if timed; then seconds=10; else seconds=0.6; fi
expect 0 'a ramp beyond the capacity' produce -t ramp -e wire -r 100:1200 -d $seconds
holds "$result" '.phases[0].ramp | .latencyLimitMs == 100 and (.isTop | not) and .highestRate < 1200'
if timed; then
	says '^ok; phase produce sustained up to [0-9]+ records/s with a p99 response time within 100 ms$'
	holds "$result" '.phases[0].ramp.highestRate | . > 450 and . < 525'
	figure 'a capacity of 500 records/s' '.phases[0].ramp.highestRate'
fi
expect 0 'a limit below the delay' produce -t ramp -e wire -r 100:300 -n 20 --latency-limit 10
says '^ok; no rate of phase produce had a p99 response time within 10 ms'
expect 0 'a limit that every rate meets' produce -t ramp -r 100:300 -n 20 --latency-limit 1000000
says '^ok; phase produce sustained up to [0-9]+ records/s .*, where its ramp ended'
expect 2 'a limit without a ramp' produce -t ramp -r 100 -n 1 --latency-limit 10

finish
