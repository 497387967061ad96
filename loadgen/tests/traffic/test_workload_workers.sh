#!/bin/bash
# Workers divide a workload, so that the cluster sees what its file describes.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. loadgen/tests/traffic/workloads.sh
start --port 0 --nodes 3 --set group.initial.rebalance.delay.ms=0 || exit 1

# A machine that is late for the start time makes a worker inconclusive, which changes none of its counts.
run_workers() {
	local workers=() i
	rm -rf "$dir/out"
	for i in 0 1 2; do
		produce --worker $i/3 "$@" >"$dir/worker-$i" 2>&1 &
		workers+=($!)
	done
	for i in 0 1 2; do
		wait "${workers[i]}"
		code=$?
		cp "$dir/worker-$i" "$dir/log"
		check "worker $i has no violation" test $code = 0 -o $code = 4
	done
	jq -s 'map(.phases[0])' "$dir"/out/*/result.json >"$dir/all.json"
}
sum() { echo "(map($1) | add)"; }

workload=mixed run_workers
holds "$dir/all.json" "[$(sum .workload.topics), $(sum .workload.clients), $(sum .workload.groups)] == [100, 210, 40]
	and ($(sum .perSecond.askedFrom) | round) == 1980"
leaves_nothing

describe 'topics: [{partitions: 6}], producers: [{rate: 300, clients: 4}], consumers: [{groups: 2, members: 2}]'
expect 2 'workers that share a topic need a start time' produce --worker 0/3
says 'must share the topics'
curl -fsS -X DELETE "$control/v1/requests" >/dev/null
run_workers --start-at $(($(date +%s) + 1))
holds "$dir/all.json" "[$(sum .workload.topics), $(sum .workload.clients), $(sum .workload.groups)] == [1, 8, 2] and
	all(.total | .read > 0 and .read == .fates.acked)"
check 'they write to one topic' control_holds 'requests?api=Produce' \
	'map(.request.body.topicData[].topicId) | unique | length == 1'
leaves_nothing
expect 2 'more workers than producers' produce --worker 0/5 --start-at 2000000000
says 'largest class of producers has 4 clients'

finish
