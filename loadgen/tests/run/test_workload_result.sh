#!/bin/bash
# A workload's figures in the terminal, after a merge, side by side and on the pages.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

# shows WHAT DIR PATTERN: the page in the directory has the pattern, once a browser has rendered it.
shows() {
	if thorough && command -v chromium >/dev/null; then
		SHOWS=$3 expect 0 "the page shows $1" fixtures/scripts/check/check-html.sh "$2/report.html"
	fi
}

start --port 0 || exit 1
echo '{"topics": 2, "partitions": 2, "producers": [{"share": 4, "acks": "all"}], "metadata": 1}' >"$dir/small.json"

# ---- one load ----

rules '{"match": {"api": "Produce", "nth": 2}, "action": {"error": "NOT_ENOUGH_REPLICAS"}}'
expect '0 4' 'a load with a failed request' "$build/loadgen" produce -b "$bootstrap" --workload "$dir/small.json" \
	-r 200 --allow-errors retriable -d 0.5 --out "$dir/one"
says '^  Produce +[0-9]+ +1 +[0-9.]+ '
holds "$dir/one/result.json" '.phases[0] | (.timeline | map(.responses) | add) == .workload.responses and
	(.timeline | map(.failures) | add) == (.answers | map(.operations) | add) and all(.timeline[]; has("lag"))'
check "the page has the terminal's report" grep -q 'failed  *1  *Produce requests' "$dir/one/report.html"
shows 'the failure, the workload and its rate' "$dir/one" \
	'Failed requests of phase produce: 1 Produce.*small.* at a requested 200 requests/s.*>Produce</td>'

rules
if thorough; then
	"$build/loadgen" produce -b "$bootstrap" -t soak --partitions 1 -e wire -r 10 -d 12 >"$dir/soak" 2>&1 &
	soak=$!
	pids+=("$soak")
fi

# ---- workers ----

# worker INDEX FILTER: the load's result as that of a worker, with known figures. The filter changes its workload.
worker() {
	jq -c --argjson index "$1" '.worker = {index: $index, count: 2} | .doubt = "" | .phases[0] |= (
		.timeline[0].lag = 3 + $index | .perSecond.askedFrom += $index |
		.workload |= (.apis.Produce as $hist | . + {
			clients: (1 + $index), file: {clients: 3, topics: 2, partitions: 4, groups: 2}, missed: [],
			lostWithLeader: 0,
			producers: [{name: "producers[0]", clients: 1, acks: "1", asked: 10, reached: 9,
				rateMissed: false, records: 100, lostWithLeader: 0, latency: $hist}],
			consumers: [{name: "consumers[0]", groups: 1, members: 2, protocol: "classic", records: 90,
				bytes: 1000000, endToEnd: $hist, lag: 10, maxLag: 20, unavailableSeconds: 0}],
			brokers: {"1": {requests: 50, failed: 1, bytesIn: 2000000, bytesOut: 3000000, latency: $hist}}
		} | '"$2"'))' "$dir/one/result.json" >"$dir/worker-$1.json"
	cp "$dir/one/produce.hlog" "$dir"
}
merge() { "$build/loadgen" merge "$dir"/worker-[01].json --out "$dir/merged"; }

worker 0 .
worker 1 .
expect 0 'workers with different shares of one workload' merge
omits 'the last line has no zeros' 'leader changes|reads of|of phase produce missed'

worker 0 '.consumers[0].unavailableSeconds = 1.5 | .missed = ["metadata"] | del(.apis.Metadata, .failed.Metadata)'
worker 1 '.consumers[0].unavailableSeconds = 2.5 | .missed = ["producers[0]", "metadata"] | .lostWithLeader = 7 |
	.producers[0] += {rateMissed: true, reached: 0.5, lostWithLeader: 7} | .brokers."2" = .brokers."1"'
expect 0 'workers that differ' merge
says '^phase produce: workload .*, clients 3,'
says '^  producers\[0\] +2 +1 +20.0 +9.5 +yes +200 +7 '
says '^  consumers\[0\] +classic +2 +4 +180 +2.000 +20 +40 +2.5$'
says '^ +1 +100 +2 +4.000 +6.000 '
says '^ +2 +50 +1 +2.000 +3.000 '
says '^  NOT_ENOUGH_REPLICAS +valid +2 +yes'
says '^ok.*; metadata, producers\[0\] of phase produce missed the requested rate'
says '^ok.*; reads of consumers\[0\] in phase produce were unavailable for 2.5 s'
says '^ok.*; leader changes lost 7 of the records that phase produce wrote with acks=1'
holds "$dir/merged/result.json" '.phases[0] | .timeline[0].lag == 7 and (.workload | .file.clients == 3 and
	.consumers[0].endToEnd.count == .apis.Produce.count and (.apis | has("Metadata")))'
shows 'classes, brokers and lag' "$dir/merged" '>9.5<.*End-to-end latency, ms.*MB out.*Consumer lag, records'

# ---- side by side ----

expect 0 'two results' "$build/loadgen" report "$dir/one" "$dir/merged/result.json" --out "$dir/both"
says '^B: .*merged/result.json'
says '^consumers\[0\] +B +classic'
equal 'rows of one API are adjacent' "$(grep -A1 '^Produce  *A' "$dir/log" | awk '{ print $1 $2 }' | xargs)" \
	'ProduceA ProduceB'
equal 'only a page is written' "$(ls "$dir/both")" report.html
shows 'both results' "$dir/both" 'Loads side by side.*<td class="text">B</td>.*p99 response time of all scheduled'

jq '.violations = 1 | .exit = 1 | .headline = "FAILED: 1 violation"' "$dir/one/result.json" >"$dir/failed.json"
expect 0 'a failed load is no verdict' "$build/loadgen" report "$dir/one" "$dir/failed.json" -o "$dir/both"
says 'FAILED: 1 violation'
expect 0 'earlier releases' "$build/loadgen" report fixtures/compat/*/workers/worker-0 "$dir/one" -o "$dir/old"
says '^produce +B +10 '
shows 'earlier releases' "$dir/old" 'Response time of writes by percentile'
expect 2 'the result of another command' "$build/loadgen" report "$dir/one" fixtures/compat/v1/result.json
says 'v1/result.json is not a result of loadgen produce'
expect 2 "the directory of a load's result" "$build/loadgen" report "$dir/one" "$dir/merged" --out "$dir/one"
check 'its page stays' grep -q '"terminal"' "$dir/one/report.html"

worker 1 '.file.topics = 3'
expect 2 'workers of different workloads' merge
says '"workload" differs'
worker 0 'del(.file, .producers)'
worker 1 'del(.file, .producers)'
expect 2 'workers that each sent a whole workload must agree in its size' merge

if thorough; then
	wait "$soak"
	cp "$dir/soak" "$dir/log"
	says '^loadgen: produce  [0-9]+ s  sent [0-9]+  acked [0-9]+ .* p99 '
fi

finish
