#!/bin/bash
# inspect --to-workload: captures of real clients, request logs, and the way back through loadgen.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
captures=conformance/tests/data/captures workload=$dir/workload.json
derive() { "$build/conformance" inspect "$@" --to-workload "$workload"; }

expect 4 'a transactional processor that reads old records' derive $captures/read-process-write.pcap
says '^Left out: 9 requests of followers and controllers$'
says '^inconclusive: the recorded consumers did not read what was written'
holds "$workload" '.format == 2 and [.topics[].replicationFactor] == [1, 1] and
	(.producers[0] | .transactions.offsets and .key == "sequence") and .consumers[0].isolation == "read_committed"'
expect '0 4' 'a capture that begins in mid-stream' derive $captures/one-librdkafka-consume848-midstream.pcap
holds "$workload" '.consumers[0].protocol == "consumer"'
says '^Assumed: a topic that no Metadata response describes'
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

# ---- the rate ----

# request_log NODE [ADDRESS [START]]: ten seconds across midnight of one of two brokers, which leads the partition
# NODE - 1. It has 100 writes of 10 records, 100 fetches of them by topic id, and 100 of the other broker.
request_log() {
	jq -nr --argjson node "$1" --arg broker "${2:-10.0.0.$1}" --argjson start "${3:-86395}" '
		($node - 1) as $p |
		def line($n; $port; $api; $version; $client; $request; $response):
			"[2026-01-01 \($n / 10 + $start | floor | strftime("%T")),\($n % 10)00] " +
			"DEBUG Completed request:" +
			"{\"requestHeader\":" +
			"\({requestApiKey: $api, requestApiVersion: $version, clientId: $client})," +
			"\"request\":\($request),\"response\":\($response)," +
			"\"connection\":\"\($broker):\($port)-10.1.1.1:40\($node)\($api)-0\"}";
		def fetch($n; $port; $client; $replica): line($n; $port; 1; 15; $client;
			{replicaState: {replicaId: $replica}, maxWaitMs: 500, minBytes: 1, sessionId: 7,
			 topics: [{topicId: "secretId", partitions: [{partition: $p, fetchOffset: (10 * $n)}]}]};
			{responses: [{topicId: "secretId",
				      partitions: [{partitionIndex: $p, recordsSizeInBytes: 3000}]}]});
		range(100) as $n
		| line($n; 9092; 0; 9; "secret-app";
			{acks: -1,
			 topicData: [{name: "secret", partitionData: [{index: $p, recordsSizeInBytes: 3000}]}]};
			{responses: [{name: "secret", partitionResponses: [{index: $p, baseOffset: (10 * $n)}]}]}),
		  fetch($n; 9093; "follower"; 3 - $node), fetch($n; 9092; "reader"; -1)'
}
# has_rate WHAT FILE...: the files have both brokers' 40 requests/s.
has_rate() {
	expect 0 "$1" derive "${@:2}"
	says '^recording +40\.[0-9] '
}
request_log 1 >"$dir/1.log"
request_log 2 >"$dir/2.log"
gzip -k "$dir/2.log"
cat "$dir"/[12].log >"$dir/both.log"
has_rate 'the request logs of two brokers' "$dir/1.log" "$dir/2.log.gz"
says '^Left out: 200 requests of followers'
holds "$workload" '(.rate | round) == 40 and (tojson | test("secret|10\\.1\\.1") | not)'
holds "$workload" '.topics == [{name: "topics-1", count: 1, partitions: 2, weights: [1000, 1000]}]'
holds "$workload" '.producers | length == 1 and (.[0] | .acks == "all" and .records == 10 and .bytes == 3000)'
holds "$workload" '.consumers | length == 1 and (.[0] | .groups == 1 and .sessions and .maxWaitMs == 500)'
split -l 150 "$dir/1.log" "$dir/rotated."
has_rate 'rotated files' "$dir"/rotated.* "$dir/2.log"
has_rate 'joined files' "$dir/both.log"
has_rate 'joined files of different periods' <(cat "$dir/1.log" <(request_log 2 10.0.0.2 15))
has_rate 'a logger that was on twice' <(cat "$dir/both.log" <(request_log 1 10.0.0.1 7200))
has_rate 'containers with one address' "$dir/1.log" <(request_log 2 10.0.0.1)
has_rate 'their joined files' <(cat "$dir/1.log" <(request_log 2 10.0.0.1))
has_rate 'their lines in turn, from kubectl' <(paste -d '\n' <(sed 's|^|[pod/kafka-1/kafka] |' "$dir/1.log") \
	<(request_log 2 10.0.0.1 | sed 's|^|[pod/kafka-2/kafka] |'))
has_rate 'deprecated requests at INFO before' "$dir/2.log" <(for start in $(seq 86335 10 86375); do
	request_log 1 10.0.0.1 "$start" | sed -n '1s/"clientId"/"requestApiVersionDeprecated":true,&/p'
done; cat "$dir/1.log")
says '^Left out: 5 deprecated requests'
has_rate 'ISO times' <(sed -E 's/^\[(\S+) (\S+),(\S+)\]/\1T\2.\3Z/' "$dir/both.log")
has_rate 'ISO times with a zone' <(sed -E 's/^\[(\S+) (\S+),(\S+)\]/\1T\2.\3+01:00/' "$dir/both.log")
has_rate "log4j's JsonLayout" <(jq -cR '{instant: {
	epochSecond: (.[1:20] | strptime("%Y-%m-%d %T") | mktime), nanoOfSecond: (.[21:24] | tonumber * 1000000)},
	level: "DEBUG", message: .[32:]}' "$dir/both.log")
has_rate "log4j's JsonTemplateLayout" <(jq -cR '{"@timestamp": "\(.[1:11])T\(.[12:20]).\(.[21:24])Z",
	message: .[32:]}' "$dir/both.log")

expect 4 'one broker of two, with two listeners and a follower' derive "$dir/1.log"
says '^inconclusive: Metadata, followers or commits show more brokers'
expect 4 'the same without followers, but with Metadata' derive <(sed '/follower/d; /reader/s/:9092/:9094/
	1s/"requestApiKey":0/"requestApiKey":3/; 1s/"response":{/&"brokers":[{},{}],/' "$dir/1.log")
says '^inconclusive: Metadata, followers or commits show more brokers'
commit='"request":{"topics":[{"name":"secret","partitions":[{"partitionIndex":1,"committedOffset":\1}]}]},"response":{}'
expect 4 'the same with only commits of the other partition' derive <(sed -E '/follower/d
	1~30{s/"requestApiKey":0/"requestApiKey":8/
	s/"request":.*"baseOffset":([0-9]+)[]}]*/'"$commit"'/}' "$dir/1.log")
says '^inconclusive: Metadata, followers or commits show more brokers'
expect 4 'one log twice' derive "$dir/both.log" "$dir/1.log"
says 'traffic twice'
expect 4 'consumers alone' derive <(grep -v secret-app "$dir/both.log")
expect 4 'a log without times' derive <(sed 's/^[^]]*]//' "$dir/both.log")
says '^inconclusive: the input lacks times'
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

# ---- who reads what ----

start --port 0 --record "$dir/fan-out.pcap" --set num.partitions=4 --set group.initial.rebalance.delay.ms=0 || exit 1
for topic in a b c d e; do echo x | kcat -b "$bootstrap" -Pt $topic; done
seq -f %01000g 300 | kcat -b "$bootstrap" -Pt big -p 2 -X batch.num.messages=1 -H trace=1234
seq 3 | xargs -P 3 -I{} kcat -b "$bootstrap" -eq -o beginning -X fetch.wait.max.ms=10 -G {} big >/dev/null
kill "$pid"
wait "$pid"
expect '0 4' 'three groups with one client id read a hot partition' derive "$dir/fan-out.pcap"
cp "$workload" "$dir/direct.json"
holds "$workload" '(.topics[0] | .count == 1 and .weights == [4000, 0, 0, 0]) and ([.topics[].count] | add) == 6'
holds "$workload" '.consumers | length == 1 and (.[0] | .topics == ["topics-1"] and .groups == 3 and (.sessions | not))'
holds "$workload" '.producers[] | select(.topics == "topics-1") | .records == 1 and (.headers | length) == 1'
# A fakebroker records raw IP packets. Each gets a copy in which the broker has a container's address.
python3 - "$dir/fan-out.pcap" "${bootstrap##*:}" >"$dir/forwarded.pcap" <<'PYTHON'
import struct, sys
data, at, port = open(sys.argv[1], "rb").read(), 24, int(sys.argv[2])
sys.stdout.buffer.write(data[:at])
while at < len(data):
    end = at + 16 + struct.unpack_from(">I", data, at + 8)[0]
    packet, at = data[at:end], end
    broker = 28 if struct.unpack_from(">H", packet, 36)[0] == port else 32
    inner = packet[:broker] + bytes([172, 17, 0, 2]) + packet[broker + 4:]
    sys.stdout.buffer.write(inner + packet if broker == 28 else packet + inner)
PYTHON
expect '0 4' 'the same behind port forwarding' derive "$dir/forwarded.pcap"
says '^Left out: [0-9]+ second copies of requests'
says 'to 1 broker$'
equal 'it has the same rate' "$(jq -s '.[0].rate / .[1].rate * 10 | round' "$workload" "$dir/direct.json")" 10
finish
