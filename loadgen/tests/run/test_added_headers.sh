#!/bin/bash
# Headers that a proxy adds are named and counted, and hide no change to those that were sent.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

start --port 0 || exit 1
mkfifo "$dir/port"
"$build/obj/loadgen/tests/faulty_relay" "${bootstrap##*:}" >"$dir/port" &
pids+=($!)
read -r -t "$wait_seconds" port <"$dir/port" || exit 1
printf '{"id": %d}\n' 1 2 3 >"$dir/values"
result=$dir/out/result.json

# produce TOPIC OPTION...: the relay adds two headers to each record, and the topic's name selects its other fault.
produce() {
	"$build/loadgen" produce -b "127.0.0.1:$port" -t "$1.traced" --partitions 1 -n 20 --out "$dir/out" "${@:2}"
}

expect 0 'records without headers' produce none.0.0.plain
says '^ok.*; the header "via" was added to 20 of the records; the header "traceparent" was added to 20 of'
holds "$result" '.finalRead.addedHeaders == {via: 20, traceparent: 20} and .phases[0].total.read == 20'
expect 0 'records with headers, and a stamp in one' produce none.0.0.own -e wire -H h=v --payload-file "$dir/values"
holds "$result" '.finalRead.addedHeaders == {via: 20, traceparent: 20}'
for engine in rdkafka wire; do
	expect 0 "fetch, $engine" "$build/loadgen" fetch -b "127.0.0.1:$port" -t none.0.0.own.traced -e $engine -n 5
done
expect 0 'a group that copies' produce none.0.0.source -e wire -H h=v --copy-to none.0.0.copy.traced
holds "$result" '.phases[0].copy.total.copied == 20'

for fault in header no-header extra-header key; do
	expect 1 "$fault" produce $fault.5.3 -e wire -k 1 -H h=v
	holds "$result" '.phases[0].total.corrupt == 3 and .finalRead.addedHeaders.via == 17'
done

for worker in 0 1; do
	expect '0 4' "worker $worker" produce none.0.0.workers -e wire --worker $worker/2 --seed 1
done
sed -i 's/"traceparent": 10/"other": 1/' "$dir/out/worker-1/result.json"
expect '0 4' 'merge' "$build/loadgen" merge "$dir"/out/worker-[01] --out "$dir/out"
holds "$result" '.finalRead.addedHeaders == {via: 20, traceparent: 10, other: 1}'

finish
