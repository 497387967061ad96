#!/bin/bash
# From the content of a bug report to a reproduction: notations, log directories, --load, --to-incident and replay.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
data=conformance/tests/data zero=00000000000000000000
inspect() { "$build/conformance" inspect "$@"; }
replay() { "$build/conformance" replay -b "$bootstrap" "$@"; }
unhex() { tr -d ' \n' | tr a-f A-F | basenc --base16 -d; }
offsets() { timeout 60 kcat -b "$bootstrap" -C -e -q -X fetch.wait.max.ms=10 -f '%o ' -t "$@"; }
put() { printf '%b' "$3" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }

# ---- notations; test_paste.c has those of programming languages ----

batch=$(tr -d ' \n' <$data/kafka-4.4.0-none.hex)
body="ffff 0001 000005dc 00000001 0007 70617263656c73 00000001 00000002 00000209 $batch"
unhex <<<"00000237 0000 0007 00000005 0003 617070 $body" >"$dir/request"
xxd_bits() { basenc --base2msbf -w48 | sed 's/......../& /g' | awk '{ printf "%08x: %s ......\n", 6 * (NR - 1), $0 }'; }
uint8array_json() { od -An -v -tu1 | command jq -cs 'with_entries(.key |= tostring)'; }
for dump in od 'od -x' 'od -b' 'od -c' 'od -td1' 'od -d' 'od -s' 'od -Ax -d' 'od -Ax' xxd_bits uint8array_json \
	'od -tx1' 'od -Ax -tx1z' 'od -Ad -tu1' 'od -An -v -tx1' base64; do
	$dump <"$dir/request" | sed 's/^/May 01 10:00:00 host app[12]: /' >"$dir/app.log"
	expect 0 "$dump in a log" inspect "$dir/app.log"
	says '1 batch, 5 records, nothing wrong$'
done
packet() {
	echo '10:00:00.000001 IP 10.0.0.1.40000 > 10.0.0.2.9092: Flags [P.]'
	{ unhex <<<"4500 $1 0000 4000 4006 0000 0a000001 0a000002 9c40 2384 $2 00000001 5018 ffff 00000000"; cat; } |
		od -Ax -v -tx2 --endian=big | sed -E 's/^00(....)/\t0x\1: /'
}
{ head -c 100 "$dir/request" | packet 008c 00000001; tail -c +101 "$dir/request" | packet 01ff 00000065; } >"$dir/text"
expect 0 'tcpdump -x, in two packets' inspect "$dir/text"
says '1 batch, 5 records, nothing wrong$'
base64 "$dir/request" | iconv -t UTF-16 >"$dir/text"
expect 0 'UTF-16' inspect "$dir/text"
od -Ax -v -tx1 "$dir/request" | sed 9d >"$dir/text"
expect 2 'a lost row' inspect "$dir/text"
echo "${batch:0:200}${batch:201}" >"$dir/text"
expect 2 'a lost digit' inspect --stored "$dir/text"
expect 2 'a lost line of hex' inspect <(basenc --base16 -w60 "$dir/request" | sed 3d)
expect 0 'an indented literal' inspect <(od -An -v -tx1 "$dir/request" | tr -d '\n' | sed 's/ /\\x/g' | fold -w50 |
	sed 's/^/    /')
expect 2 'prose is never judged' inspect --request CONTRIBUTING.md
echo "${batch:0:101}..." >"$dir/text"
expect 4 'cut short' inspect "$dir/text"
says 'magic +2$'
echo "$body" >"$dir/body"
expect 0 'a body alone' inspect "$dir/body"
says 'versions 3 to 8 all match'
expect 2 'a wrong option' inspect --response Fetch:10 "$dir/request"
says 'detected type: Produce v7 request'
expect 1 'insisting on it' inspect --response Fetch:10 --starts-at size "$dir/request"
echo '0000000a 00000005 00000000 001b' >"$dir/text"
expect 2 'an ambiguous response' inspect "$dir/text"
says '--response API:VERSION'
echo '00000016 000c 0001 00000005 0002 6d65 0001 67 00000001 0001 6d' | cat - "$dir/text" >"$dir/both"
expect 0 'which its request explains' inspect "$dir/both"
says 'REBALANCE_IN_PROGRESS'
expect 0 'kafka-dump-log, rebuilt with the original CRCs' inspect $data/dump-log.txt
says '4 batches, 4 records, nothing wrong$'
for wrap in 'fold -w100' 'fold -s -w70'; do
	expect 0 "after $wrap" inspect <($wrap $data/dump-log.txt)
	says '4 batches, 4 records, nothing wrong$'
done
grep -v '^|' $data/dump-log.txt >"$dir/text"
expect 0 'without records' inspect "$dir/text"
says ABORT
sed '3s/isvalid: true/isvalid: false/' $data/dump-log.txt >"$dir/text"
expect 1 'with a corrupt batch' inspect "$dir/text"
expect 1 'where the tool gave up' inspect <(cat $data/dump-log.txt; echo 'CorruptRecordException: Found record size 0')
expect 1 'too large a length is no cut' inspect <(echo "${batch:0:20}11${batch:22}")
expect 0 'a retry' inspect <(echo "$batch$batch")
expect 1 'a second notation' inspect <(base64 "$dir/request"; echo "then: ${batch:0:300}ff${batch:302}")
says 'a different text encoding'
expect 2 'a lost first row' inspect <(od -Ax -tx1 "$dir/request" | sed 1d)
expect 4 'a cut request that also fits a body' inspect <(echo 000000310015000200000005000772646b61666b61)
says 'DeleteRecords v2'
expect 4 'a second batch, cut inside a byte' inspect <(echo "$batch${batch:0:101}")
expect 2 'a second batch that lost a digit' inspect <(echo "$batch${batch:0:200}${batch:201}")
expect 4 'a cut escape before the next log entry' inspect <(sed 's/../\\x&/g; s/$/\\/' <<<"${batch:0:1000}"
	echo '2024-05-01 10:00:01.000 WARN closed')
expect 2 'a correlation id like an ApiVersions header' inspect \
	<(echo 0000001800122a210000000000dac4c4d2b36fda0b0e1cbb48d28500)
sed 's/valueSize: 4/valueSize: 29/; s/payload: kept/payload: failed\nCorruptRecordException/' \
	$data/dump-log.txt >"$dir/text"
expect 0 'an exception in a payload' inspect "$dir/text"
expect 1 'a partial batch' inspect <(cat "$dir/text"; echo 'Found 23 invalid bytes at the end of 0.log')
says 'kafka-dump-log found invalid bytes'

# fetched RECORDS: the body of a Fetch 4 response
fetched() { printf '00000000 00000001 0001 74 00000001 00000000 0000 %032x 00000000 %08x %s\n' 9 $((${#1} / 2)) "$1"; }
message=00000000000000000000001883c9c66a01000000000000000000ffffffff000000026d30
xxd_i() { echo 'unsigned char r[] = {'; od -An -v -tx1 -w12 | sed 's/ \(..\)/ 0x\1,/g; s/^/ /; $s/,$/\n};/'; }
{ fetched "$batch${batch:0:15}5${batch:16}" | sed 's/^/00000443 00000001/' | unhex | xxd_i
	echo 'unsigned int r_len = 1095;'; } >"$dir/text"
expect 0 'the length that xxd -i adds is no data' inspect --response Fetch:4 "$dir/text"
for records in "$batch" "$message"; do
	expect 0 'a fetch size cuts the last batch' inspect --response Fetch:4 <(fetched "$records${records:0:70}")
	fetched "${records:0:20}11${records:22}$records" >"$dir/fetched"
	expect 1 'a corrupt length is no such cut' inspect --response Fetch:4 --quiet "$dir/fetched"
	says 'the length at which the CRC matches'
	expect 0 'and can be shared' inspect --response Fetch:4 --to-incident - "$dir/fetched"
done

# ---- log directories ----

logs=$dir/logs orders=$dir/logs/orders-0
mkdir -p "$logs"/{__cluster_metadata-0,__consumer_offsets-7.1f-delete}
cp -r $data/kafka-4.4.0-orders-0 "$orders"
cp $data/consumer-offsets.batches "$logs/__consumer_offsets-7.1f-delete/$zero.log.deleted"
unhex <$data/kafka-4.4.0-snapshot.hex >"$logs/bootstrap.checkpoint"
printf '0\n1\norders 0 37\n' >"$logs/recovery-point-offset-checkpoint"
truncate -s 2M "$orders/00000000000000000037.log"
expect 0 'a log directory' inspect "$logs"
says 'FeatureLevelRecord .*"metadata.version", "featureLevel": 33'
says 'OffsetCommitKey .*"group": "sorters", "topic": "parcels"'
says '"subscription": \{"topics": \["parcels"\]'
says 'orders-0 +37$'
says 'preallocated +2096687 zero bytes'
printf '0\n2\norders 0 37\n' >"$logs/recovery-point-offset-checkpoint"
expect 1 'a checkpoint that lacks an entry' inspect --quiet "$logs"
says '1 invalid, 0 unreadable'
mkdir "$dir/overlap-0"
unhex <<<"$batch" >"$dir/overlap-0/$zero.log"
printf '%016x%s' 3 "${batch:16}" | unhex >"$dir/overlap-0/${zero%0}3.log"
expect 1 'segments that overlap' inspect "$dir/overlap-0"
says 'baseOffset is 3, but the preceding batches already reach offset 4'
mv "$dir/overlap-0/${zero%0}3.log"{,.deleted}
expect 0 'unless one is deleted' inspect "$dir/overlap-0"
for ((i = 0; i < 4200; i++)); do printf '%016x%s' $((5 * i)) "${batch:16}"; done | unhex >"$dir/long"
put "$dir/long" $((4100 * 521 + 100)) '\377'
expect 1 'a fault beyond the first window of a pipe' inspect --quiet <(cat "$dir/long")
says '4200 batches, 21000 records, 1 error; first at byte 17 of batch 4100 \(byte 2136117 of the input\)'
cp "$dir/long" "$dir/length"
put "$dir/length" $((3 * 521 + 8)) '\100'
expect 1 'a huge length in a pipe' inspect --quiet <(cat "$dir/length")
says 'implausibly large'
printf '%s0001%s' "$batch" "${batch:4}" | unhex >"$dir/$zero.log"
expect 1 'an offset that overflows its segment' inspect "$dir/$zero.log"
says 'splits the segment at byte 521'
printf '%s000000007fffffff%s' "$batch" "${batch:16}" | unhex >"$dir/$zero.log"
expect 1 'a last offset that does' inspect "$dir/$zero.log"
says 'splits the segment at byte 521'
unhex <<<"$message$message" >"$dir/$zero.log"
expect 1 'messages that repeat an offset' inspect "$dir/$zero.log"

# ---- sharing ----

expect 0 'an incident from a segment' inspect "$dir/long" --to-incident "$dir/bug.json"
holds "$dir/bug.json" '.log.records.batches | length == 3'
expect 2 'no input is overwritten' inspect --to-incident "$dir/long" "$dir/request"
cp fixtures/incidents/S03.json "$dir/S03.json"
expect 2 'nor a hand-written incident' inspect --to-incident "$dir/S03.json" "$dir/request"
expect 0 'a corrupt length in a large segment' inspect "$dir/length" --to-incident -
for form in '' ', codec: "gzip"' ', codec: "zstd", attributes: 0' ', codec: "lz4", count: 1' ', crc: 1' \
	', magic: 1, codec: "snappy"' ', edits: [{edit: "set-length", at: "records[0].value", value: 2}]'; do
	jq -n "{batches: [{records: [{key: \"private\", value: \"a private value\", repeat: 2}]$form}]}" >"$dir/in.json"
	inspect "$dir/in.json" >/dev/null
	status=$?
	expect 0 "masking$form" inspect "$dir/in.json" --to-incident "$dir/out.json"
	expect $status 'keeps the diagnosis' inspect --full "$dir/out.json"
	cat "$dir/out.json" >>"$dir/log"
	omits 'and hides the payload' 'riva|72697661'
done
echo '0003 0001 00000007 0007 70726976617465 00000002 0007 70726976617465 fffe' >"$dir/text"
expect 0 'a malformed request' inspect "$dir/text" --to-incident "$dir/frame.json"
holds "$dir/frame.json" '.steps[0].frame.hex | test("000778787878787878fffe$") and (test("7269") | not)'
echo '00000015 00000007 00000000 00000001 0030 70726976617465' >"$dir/text"
expect 0 'a malformed response' inspect "$dir/text" --response Fetch:4 --to-incident "$dir/response.json"
expect 1 'keeps its fault' inspect "$dir/response.json"
says '48 bytes are needed, 7 are left'
secret=$(printf 'private%.0s' 1 2 3 4 5 6 | basenc --base16 -w0)
expect 0 'payload over a header' inspect --stored --to-incident - <(echo "${batch:0:42}$secret${batch:126}")
omits 'is masked' 72697661
expect 0 'payload that reads as numbers' inspect --response ApiVersions:0 --starts-at body --to-incident - \
	<(echo "0000 00000006 $secret")
omits 'is masked' 72697661

# ---- serving ----

inspect $data/dump-log.txt --no-mask --to-incident - | jq -r '.log.records.batches[0].raw.hex' >"$dir/open"
cp "$orders/$zero.log" "$dir/$zero.log"
put "$dir/$zero.log" 457 '\1'
echo '{"topic": {"name": "abc"}, "log": {"records": {"batches": [{"records": [{}]}, {"records": [{}]}]}}}' >"$dir/abc"
start --port 0 --nodes 2 --incident "$dir/abc" --load "orders:1=$orders" --load "txn:0=$data/dump-log.txt" \
	--load "open:0=$dir/open" --load "jump:0=$dir/$zero.log" --incident "$dir/bug.json" \
	--incident aborted-transaction
equal 'a log without keepOffsets is numbered' "$(offsets abc)" '0 1 '
equal 'committed records' "$(offsets txn)" '2 '
equal 'all records' "$(offsets txn -X isolation.level=read_uncommitted)" '0 2 '
equal 'an open transaction' "$(offsets open && echo end)" end
equal 'a shipped incident' "$(offsets transactions)" '0 1 5 '
equal 'an incident keeps its offsets' "$(offsets incident -c 1)" '20495 '
expect 1 'and its fault' offsets incident -X check.crcs=true
capture() { "$build/conformance" capture -b "$bootstrap" --offset 0 --out "$dir/served" --topic "$@" >/dev/null; }
capture orders --partition 1 --batches 42
check 'a directory is served byte for byte' cmp "$dir/served" <(cat $data/kafka-4.4.0-orders-0/*.log)
equal 'a damaged base offset hides no later batch' "$(offsets jump -o 36 -c 1)" '36 '
curl -fsS -X POST "$control/v1/reset" >/dev/null
equal 'after a reset' "$(offsets txn)" '2 '
check 'a timeout together with its validators' curl -fsS -X PUT "$control/v1/validators" \
	-d '{"configs": {"record.validator.classes": "AllowAll", "record.validator.timeout.ms": "60000"}}'
for option in --load=t=x --load=t:0=/no/file --load=t:0=Makefile --incident=flipped-bot --incident=S22; do
	expect 2 "$option" "$build/fakebroker" --check $option
done
{ base64 "$dir/request"; echo "then: $batch"; } >"$dir/text"
expect 0 'a paste in two notations' "$build/fakebroker" --check --load "t:0=$dir/text"
says 'bytes were not loaded'
expect 0 'a partition loaded twice' "$build/fakebroker" --check --load "t:0=$orders" --load "t:0=$orders"
says 'the offsets of t-0 go backwards: the loaded data begins at 41, but the log end offset is already 42'
expect 3 'an incident on a full disk' inspect "$dir/long" --to-incident /dev/full
says 'No space left'

# ---- replaying ----

expect 0 'a shared incident' replay "$dir/bug.json"
says 'CORRUPT_MESSAGE'
expect 0 'a shared request' replay "$dir/frame.json"
expect 0 'a pasted body' replay "$dir/body"
equal 'whose topic and partition were created' "$(offsets parcels -p 2)" '0 1 2 3 4 '
expect 2 'a request keeps its topic' replay "$dir/body" --topic other
expect 0 'a partition directory' replay "$orders" --topic copy
expect 1 'a rejected batch' replay "$dir/in.json"
expect 1 'a segment with a corrupt length, up to its end' replay "$dir/length"
says '^4198 accepted, 2 rejected, 0 not sent'
unhex <<<"$batch${batch:0:200}" >"$dir/$zero.log"
expect 1 'a segment that is cut short' replay "$dir/$zero.log"
says '^1 accepted, 1 rejected, 0 not sent'

echo '{"clusterWide": false}' >"$dir/shared.json"
topics() { kcat -b "$bootstrap" -L -m 60 -J | jq -c '[.topics[].topic] | sort'; }
echo '0014 0001 00000001 0002 6d65 00000001 0007 70617263656c73 00001388' >"$dir/delete"
echo '002c 0000 00000001 0002 6d65 00000001 04 0000 00000001 000e 6e756d2e696f2e74687265616473 00 0001 39 00' \
	>"$dir/alter"
start --port 0 --record "$dir/session.pcap"
for request in request delete alter; do expect 0 "recording $request" replay "$dir/$request"; done
stop "$pid"
start --port 0 --nodes 3 --load "parcels:2=$data/dump-log.txt"
expect 4 'a capture on a shared cluster' replay --verbose --profile "$dir/shared.json" "$dir/session.pcap"
says 'Produce +7  same$'
says 'not sent: .*blocked IncrementalAlterConfigs on Cluster'
expect 0 'a request there' replay --profile "$dir/shared.json" "$dir/request"
expect 2 'nor may an incident register a broker' replay --profile "$dir/shared.json" several-log-dirs
equal 'neither leaves a trace' "$(topics) $(offsets parcels)" '["parcels"] 2 '

finish
