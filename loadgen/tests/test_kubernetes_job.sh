#!/bin/bash
# The command of the Kubernetes Job as three local processes, and the merge of their logs. With MPIRUN set, that command
# starts them.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
merged() { "$build/loadgen" merge - --out "$dir/out" <"$1"; }
result=$dir/out/result.json

/usr/bin/python3 -c 'import json, sys, yaml; json.dump(yaml.safe_load(sys.stdin), sys.stdout)' \
	<fixtures/scenarios/kubernetes-job.yaml >"$dir/job.json" || exit 2
holds "$dir/job.json" '.spec | .completionMode == "Indexed" and .completions == 3 and .parallelism == 3 and
	.template.spec.volumes == null'

start --port 0 --nodes 3 --set group.initial.rebalance.delay.ms=0 || exit 1
# Sets variables as `kubectl set env` does, and expands them as the kubelet does.
mapfile -t command < <(jq -r --arg BOOTSTRAP "$bootstrap" --arg DURATION 0.2 --arg START_AT $(($(date +%s) + 2)) '
	.spec.template.spec.containers[0] | (.env | from_entries + $ARGS.named) as $env |
	.args[] | gsub("\\$\\((?<name>\\w+)\\)"; $env[.name])' "$dir/job.json")
if [ -n "${MPIRUN:-}" ]; then
	# shellcheck disable=SC2086 # a command with options
	PATH=$build:$PATH $MPIRUN -n 3 --output-filename "$dir/ranks" "${command[@]}" >/dev/null
	cat "$dir"/ranks/*/rank.*/stdout >"$dir/logs"
else
	workers=()
	for index in 0 1 2; do
		PATH=$build:$PATH JOB_COMPLETION_INDEX=$index "${command[@]}" >"$dir/pod-$index" 2>&1 &
		workers+=($!)
	done
	wait "${workers[@]}"
	cat "$dir"/pod-{2,0,1} >"$dir/logs"
fi

# A busy machine may start a worker late or slow it down, which are the only doubts that are allowed.
expect '0 4' 'the logs merge' merged "$dir/logs"
says '^  Produce  .* %'
holds "$result" '.workers == 3 and .violations == 0 and (.doubt | . == "" or test("start|missed the requested rate"))'
holds "$result" '.phases[0] | (.workload.apis.Produce.count / 1200 | . > 0.37 and . < 0.42) and
	(.workload | (.apis | map(.count) | add) == .requests and [.topics, .clients, .groups] == [100, 210, 40]) and
	.total.read == .records.sent and (.timeline | map(.acked) | add) == .records.acked and
	(.timeline | map(.max) | max) == .latencyNs.response.max'
check 'the merged report' [ -s "$dir/out/report.html" ]

# changed FILTER: merges the results after this change to each.
changed() { grep -a '^{' "$dir/logs" | command jq -c "$1" | "$build/loadgen" merge - --out "$dir/out"; }
expect '0 4' 'counts that merge has no rule for' changed '.new = 100 | .phases[0].new = {count: .worker.index}'
holds "$result" '.new == 300 and .phases[0].new.count == 3 and .seed == 1 and
	.phases[0].workload.replicationFactor == 3'
expect 1 'a violation of one worker' changed 'if .worker.index == 1 then .violations = 1 else . end'
expect 2 'another workload' changed '.phases[0].workload.file.clients += .worker.index'
expect 2 'a missing log' changed 'select(.worker.index != 1)'
says 'worker 1 of 3 is missing'
sed 's/^/[pod\/loadgen-0\/loadgen] 2030-01-31T12:00:00Z /; s/$/\r/' "$dir/logs" >"$dir/prefixed"
expect '0 4' 'lines with a prefix' merged "$dir/prefixed"
head -c -100 "$dir/logs" >"$dir/cut"
expect 2 'a log that is cut off' merged "$dir/cut"
says 'line [0-9]+ of the standard input is corrupt'
expect 2 'a log without a result' merged /dev/null
says 'run the workers with --json'

finish
