#!/bin/bash
# Three workers and their merged result. With MPIRUN set, that command starts them.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
merge() { "$build/loadgen" merge "$@"; }

start --port 0 || exit 1
load=("$build/loadgen" produce -b "$bootstrap" -t t --partitions 2 -n 1000 -r 5000 -k sequence --out "$dir/run")
if [ -n "${MPIRUN:-}" ]; then
	at=$(($(date +%s) + 10))
	# shellcheck disable=SC2086 # a command with options
	expect 0 "$MPIRUN" $MPIRUN -n 3 "${load[@]}" --worker auto --start-at "$(date -u -d @$at +%FT%TZ)"
	holds "$dir/run/worker-2/result.json" ".startMs >= ${at}000"
else
	OMPI_COMM_WORLD_RANK=0 OMPI_COMM_WORLD_SIZE=3 "${load[@]}" --worker auto >/dev/null 2>&1 &
	first=$!
	SLURM_PROCID=1 SLURM_NTASKS=3 "${load[@]}" --worker auto >/dev/null 2>&1 &
	second=$!
	expect 0 'a worker of an indexed job' env JOB_COMPLETION_INDEX=2 "${load[@]}" --worker auto/3
	wait $first $second
	for file in "$dir"/run/worker-*/result.json; do # a busy machine may start them seconds apart
		jq '.startMs = 1900000000000 | .phases[0].timeline[0].at = 0' "$file" >"$dir/same"
		mv "$dir/same" "$file"
	done
fi

expect 0 'merge' merge "$dir"/run/worker-{2,0,1} --out "$dir/run"
holds "$dir/run/result.json" '.workers == 3 and (.phases[0] | [.records.acked, .total.read, .latencyNs.response.count,
	(.timeline | map(.acked) | add), (.partitions | map(.read) | add)] | all(. == 1000))'
jq -s 'map(.phases[0].latencyNs.response)' "$dir"/run/{.,worker-*}/result.json >"$dir/all"
holds "$dir/all" '.[0] as $sum | .[1:] | $sum.max == (map(.max) | max) and $sum.min == (map(.min) | min) and
	((map(.mean * .count) | add) / 1000 / $sum.mean - 1 | fabs) < 1e-9'
check 'the merged report' [ -s "$dir/run/report.html" ]

if thorough; then
	cp -r "$dir/run/worker-1" "$dir/large"
	{
		echo '{"padding": [' && seq -s, 2000000 && echo '],'
		tail -c +2 "$dir/run/worker-1/result.json"
	} >"$dir/large/result.json"
	expect 0 'a result with as many values as that of a weekend' merge "$dir"/run/worker-{0,2} "$dir/large"
	truncate -s -100 "$dir/large/result.json"
	expect 2 'and one that is cut off' merge "$dir"/run/worker-{0,2} "$dir/large"
fi

expect 3 'an output that cannot be written' bash -c 'trap "" XFSZ; ulimit -f 0; exec "$@" >/dev/null 2>&1' - \
	"$build/loadgen" merge "$dir"/run/worker-* --out "$dir/full"

# leaves FILES ARGUMENT...: what remains of a copy of that run after this rejected command line.
leaves() {
	local wanted=$1
	shift
	rm -rf "$dir/o" && cp -r "$dir/run" "$dir/o" && cp "$dir"/o/worker-0/*.hlog "$dir/o/mine.hlog"
	expect 2 "loadgen $*" "$build/loadgen" "$@" --out "$dir/o"
	equal "leaves $wanted" "$(cd "$dir/o" && find . -type f | cut -d/ -f2 | sort -u | paste -sd' ')" "$wanted"
}
workers='worker-0 worker-1 worker-2'
for command in produce fetch run cost; do leaves "mine.hlog previous $workers" $command --bogus; done
leaves "mine.hlog previous $workers" produce --worker 3/3
leaves "mine.hlog previous $workers" produce -b "$bootstrap" -t t -n 1 --payload-file "$dir/missing"
leaves 'mine.hlog previous worker-0' produce --worker 1/2 -n many
leaves "mine.hlog previous $workers" merge
leaves "mine.hlog produce.hlog report.html result.json $workers" \
	produce -b "$bootstrap" -t t -n 1 --payload-file "$dir/o/result.json"
says 'result.json, which is an input'

expect 2 'a missing worker' merge "$dir"/run/worker-{0,1} --out "$dir/run"
says 'worker 2 of 3 is missing'
check 'leaves no earlier result' [ ! -e "$dir/run/result.json" ]
check 'but keeps it' [ -s "$dir/run/previous/result.json" ]
expect 2 'a worker twice' merge "$dir"/run/worker-{0,1,1,2}
expect 2 'an output that is an input' merge "$dir"/run/worker-* --out "$dir/run/worker-0"
cp -r "$dir/run/worker-1" "$dir/changed"
changed() {
	jq "$1" "$dir/run/worker-1/result.json" >"$dir/changed/result.json"
	merge "$dir"/run/worker-{0,2} "$dir/changed" --out "$dir/run"
}
expect 2 'a worker of another run' changed '.startAtMs += 1'
expect 2 'a damaged histogram' changed '.phases[0].latencyNs.lag.histogram |= .[:40]'
expect 1 'a violation of one worker' changed '.violations = 2 | .findings = ["2 records lost"]'
says 'worker 1: 2 records lost'
check 'is a result, which replaces the earlier one' [ ! -e "$dir/run/previous" ]
expect 4 'a stopped worker' changed '.doubt = "stopped" | .fragment = true'
check 'keeps that result' is_true "$dir/run/previous/result.json" '.violations == 2'
expect 0 'and so does a whole worker' "$build/loadgen" produce -b "$bootstrap" -t spare --partitions 1 -n 4 \
	--worker 3/4 --out "$dir/run"
check 'which is no merge' is_true "$dir/run/previous/result.json" '.violations == 2'
rm -r "$dir/run/worker-3"
expect 4 'a doubt of one worker' changed '.doubt = "stopped"'
expect 4 'a worker that ran after the others' changed '.startMs += 50000'
says 'start times for phase "produce" differ by up to [0-9.]+ s'
holds "$dir/run/result.json" '.phases[0].timeline | (.[:48] | map(.acked) | add) == 667 and (map(.acked) | add) == 1000'
for wrong in 3/3 1 auto; do
	expect 2 "--worker $wrong" "${load[@]}" --worker $wrong
done
# array CODE VARIABLE=VALUE...: a task of a Slurm job array, whose variables begin with SLURM_ARRAY_TASK_.
array() {
	local variables=("${@:2}")
	expect "$1" "a job array, ${*:2}" env SLURM_PROCID=0 SLURM_NTASKS="${tasks:-1}" \
		"${variables[@]/#/SLURM_ARRAY_TASK_}" "${load[@]/%1000/30}" --worker auto
}
rm -r "$dir/run"
array 0 ID=1 COUNT=3 MIN=0 MAX=2 STEP=1
array 0 ID=7 COUNT=3 MIN=3 MAX=7 STEP=2
equal 'its tasks are the workers' "$(cd "$dir/run" && echo *)" 'worker-1 worker-2'
array 2 ID=1
array 2 ID=2 COUNT=3 MIN=1 MAX=7 STEP=1
tasks=2 array 2 ID=1 COUNT=3
expect 4 'a start time in the past' "${load[@]}" --start-at 2020-01-01T00:00:00+01:00
holds "$dir/run/result.json" '.startAtMs == 1577833200000'

finish
