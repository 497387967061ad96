#!/bin/bash
# inspect --to-workload: captures of real clients, request logs, and the way back through loadgen.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
captures=conformance/tests/data/captures workload=$dir/workload.json
derive() { "$build/conformance" inspect "$@" --to-workload "$workload"; }

expect 0 'a capture of a transactional processor' derive $captures/read-process-write.pcap
says '^Left out: 9 requests of followers and controllers$'
holds "$workload" '.topics == 2 and .replicationFactor == 1 and .transactions.offsets and (has("producers") | not)'
holds "$workload" '[.transactions.share, .rebalances.share, (.consumers[] | .fetch, .commit, .heartbeat),
	.metadata, .other[]] | add | round == 100'
holds "$workload" '[.. | strings] == ["none"]'
expect 0 'a capture that begins in mid-stream' derive $captures/one-librdkafka-consume848-midstream.pcap
says '^Assumed: ConsumerGroupHeartbeat .* can be sent as Heartbeat$'
says '^Assumed: the default replicationFactor'
python3 - $captures/read-process-write.pcap >"$dir/lossy.pcap" <<'PYTHON'
import struct, sys
data, at, n = open(sys.argv[1], "rb").read(), 24, 0
sys.stdout.buffer.write(data[:at])
while at < len(data):
    end, n = at + 16 + struct.unpack_from("<I", data, at + 8)[0], n + 1
    sys.stdout.buffer.write(data[at:end] if n % 5 else b"")
    at = end
PYTHON
expect 4 'a capture that has lost every fifth packet' derive "$dir/lossy.pcap"
says '^Left out: [0-9]+ bytes that the capture has lost$'

# request_log BROKER: ten seconds across midnight, with 100 writes of 10 records, 50 fetches and 100 of a follower.
request_log() {
	jq -nr --arg broker "$1" '
		def line($n; $api; $version; $client; $request; $response):
			"[2026-01-01 \($n / 10 + 86395 | floor | strftime("%T")),\($n % 10)00] " +
			"DEBUG Completed request:" +
			"{\"requestHeader\":" +
			"\({requestApiKey: $api, requestApiVersion: $version, clientId: $client})," +
			"\"request\":\($request),\"response\":\($response)," +
			"\"connection\":\"\($broker):9092-10.1.1.1:400\($api)-0\"}";
		range(100) as $n
		| line($n; 0; 9; "secret-app";
			{acks: -1,
			 topicData: [{name: "secret", partitionData: [{index: 1, recordsSizeInBytes: 3000}]}]};
			{responses: [{name: "secret", partitionResponses: [{index: 1, baseOffset: (10 * $n)}]}]}),
		  line($n; 1; 15; "follower"; {replicaState: {replicaId: 2}, topics: []}; {}),
		  (select($n % 2 == 1) | line($n; 1; 12; "reader"; {replicaId: -1, topics: []}; {}))'
}
request_log 10.0.0.1 >"$dir/1.log"
request_log 10.0.0.2 | gzip >"$dir/2.log.gz"
expect 0 'the request logs of two brokers' derive "$dir/1.log" "$dir/2.log.gz"
says '^Left out: 200 requests of followers'
holds "$workload" '.rate == 30 and .connections == 4 and .partitions == 2 and (tojson | test("secret|10\\.[01]") | not)'
holds "$workload" '.producers | length == 1 and (.[0] | .share == 66.6667 and .acks == "all" and .records == 10 and
	.bytes == 3000)'
head -125 "$dir/1.log" >"$dir/first.log"
tail -n +126 "$dir/1.log" >"$dir/second.log"
expect 0 'the rotated files of one broker' derive "$dir/first.log" "$dir/second.log"
holds "$workload" '.rate == 15 and .connections == 2'
cat "$dir/1.log" <(sed 's/ 23:59:/ 01:59:/; s/ 00:00:/ 02:00:/' "$dir/1.log") >"$dir/twice.log"
expect 0 'a logger that was on twice' derive "$dir/twice.log"
says '^Rate: 15 requests/s$'
expect 4 'consumers alone' derive <(grep -v secret "$dir/1.log")
sed '1s/"requestApiKey":0/"requestApiKey":3/; 1s/"response":{/&"brokers":[{},{}],/' "$dir/1.log" >"$dir/half.log"
expect 4 'one broker of two' derive "$dir/half.log"
says '^inconclusive: Metadata lists brokers'
sed 's/^[^]]*]//' "$dir/1.log" >"$dir/timeless.log"
expect 0 'a log without times' derive "$dir/timeless.log"
says '^Assumed: no rate'
sed '1~3s/"topicData".*//' "$dir/1.log" >"$dir/cut.log"
expect 4 'a log whose long lines were cut' derive "$dir/cut.log"

# ---- refusals ----

cp "$workload" "$dir/before.json"
expect 2 'a text without requests' derive README.md
says 'README.md.*kafka.request.logger'
expect 2 'administration alone' derive <(sed 's/"requestApiKey":[01],/"requestApiKey":18,/' "$dir/1.log")
says 'no whole request of a producer or consumer'
expect 2 'a selection' derive "$dir/1.log" --api Produce
check 'a refusal leaves the earlier workload' cmp "$workload" "$dir/before.json"
expect 2 'an input in the place of FILE' "$build/conformance" inspect --to-workload "$dir/1.log" "$dir/2.log.gz"
says 'refusing to overwrite'

# ---- loadgen sends what was derived ----

start --port 0 --nodes 3 --set group.initial.rebalance.delay.ms=0 || exit 1
for capture in read-process-write one-librdkafka-{consume848,transactions}-midstream; do
	derive "$captures/$capture.pcap" >/dev/null
	expect 0 "the workload of $capture" "$build/loadgen" produce -b "$bootstrap" --workload "$workload" \
		--rate 2000 -d 0.1
done
for codec in none lz4 zstd; do
	echo '{"producers": [{"share": 1, "records": 80, "bytes": 5000, "codec": "'$codec'"}]}' >"$workload"
	expect 0 "batches with $codec" "$build/loadgen" produce -b "$bootstrap" --workload "$workload" \
		--rate 500 -d 0.1 --out "$dir/out"
	holds "$dir/out/result.json" '.phases[0].workload | .batchBytes / .apis.Produce.count | . > 4500 and . < 5500'
done
finish
