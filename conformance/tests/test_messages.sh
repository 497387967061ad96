#!/bin/bash
# From an error message to its cause: inspect on logs, and the data that the next command must find.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
inspect() { "$build/conformance" inspect "$@"; }
scan() { "$build/conformance" scan -b "$bootstrap" "$@"; }
append() {
	curl -fsS "$control/v1/partitions/$1/0/append" -d "{\"keepOffsets\": true, \"records\": {\"batches\": [$2]}}"
} >/dev/null
messages=conformance/tests/data/error-messages.txt

# ---- messages of real clients and of Kafka: CAUSE PARTITION OFFSET TEXT ----

while read -r _ _ _ text; do
	printf '%b\n' "$text" >"$dir/message"
	inspect --json "$dir/message"
done <$messages | jq -r '.fields[].value |
	"\(.cause) \(if .topic then "\(.topic)-\(.partition)" else "-" end) \(.offset // "-")"' >"$dir/causes"
expect 0 'each has its cause and place' diff "$dir/causes" <(cut -d ' ' -f 1-3 $messages)
echo 'WARN Connection to node 1 could not be established.' >"$dir/other.log"
expect 2 'an unknown message' inspect "$dir/other.log"
says 'no error message that kassay knows'
echo '[main] INFO Member with epoch 2 transitioned from RECONCILING to ACKNOWLEDGING.' >"$dir/other.log"
expect 2 'a log with a word that looks like base64' inspect "$dir/other.log"
says 'other.log: the log has no error message'
echo 'Protocol parse failure for ApiVersion v3 at 3/6 (rd_kafka_handle_ApiVersion:1915)' >"$dir/other.log"
expect 2 "librdkafka's fallback to an older version" inspect "$dir/other.log"
printf 'Error deserializing \xff\xfe for partition a-0 at offset 1\n' >"$dir/raw.log"
expect 4 'a log that quotes raw bytes' inspect "$dir/raw.log"
says 'scan -b BROKER -t a --partition 0 --from 1 '

crc='is invalid, cause: Record is corrupt'
{
	yes 'INFO [GroupCoordinator 1]: Stabilized group billing generation 12 with 3 members' | head -n 15000
	for offset in 9 7 8; do echo "ERROR Record for partition old-0 at offset $offset $crc"; done
	seq -f "ERROR Record for partition many-%g at offset 1 $crc" 1200
} >"$dir/server.log"
from_pipe() { inspect - < <(cat "$dir/server.log"); }
expect 4 'a long log in a pipe' from_pipe
says '^  old-0: 3 messages, first in line 15001; next: conformance scan -b BROKER -t old --partition 0 --from 7$'
says '^  other partitions: 201 messages'
echo "WARN [LogLoader partition=a-0, dir=/tmp/x'; rm y] Found a corrupted index file" >"$dir/server.log"
expect 4 'a directory with shell syntax' inspect "$dir/server.log"
eval "words=($(sed -n 's/.*next: //p' "$dir/log"))"
# shellcheck disable=SC2154 # set by eval
equal 'is one word of the command' "${#words[@]} ${words[3]}" "4 /tmp/x'; rm y"

# ---- a wrong CRC inside a compressed message ----

start --port 0 || exit 1
for format in 0:gzip 1:snappy 1:lz4; do
	topic=old-${format/:/-}
	kcat -b "$bootstrap" -P -t "$topic" <<<first
	append "$topic" "{\"magic\": ${format%:*}, \"codec\": \"${format#*:}\", \"baseOffset\": 1,
		\"records\": [{\"value\": \"a\"}, {\"value\": \"b\", \"crc\": 7}, {\"value\": \"c\"}]}"
	expect 1 "scan of magic and codec $format" scan -t "$topic"
	says "^$topic-0 offset 2: invalid record"
	says '4 records, 1 invalid$'
	"$build/conformance" capture -b "$bootstrap" -t "$topic" --offset 1 --out "$dir/$topic" >/dev/null
	expect 1 'inspect' inspect --quiet "$dir/$topic"
	says 'the compressed message at offset 2 has the stored crc 00000007'
done

# ---- valid data that breaks some consumers ----

kcat -b "$bootstrap" -P -t mixed <<<first
append mixed '{"baseOffset": 1, "codec": "snappy", "records": [{"value": "v",
	"headers": [{"key": "shard", "value": {"hex": "00000007"}}, {"key": "text", "value": "é"}]}]}'
append mixed '{"baseOffset": 2, "attributes": 48, "producerId": 1, "producerEpoch": 0,
	"records": [{"key": {"hex": "00000001"}, "value": {"hex": "000000000000"}}]}'
expect 0 'a clean scan' scan -t mixed --json
holds "$dir/log" '.contents == {batches: {none: 1, snappy: 1}, markers: 1, binaryHeaders: {shard: 1}}'
expect 1 'a binary header as an incident' scan -t mixed --from 1 --to-incident "$dir/header.json" \
	--set record.validator.HeaderPattern.name=shard --set 'record.validator.HeaderPattern.pattern=^[ -~]+$'
expect 0 'keeps its control bytes' inspect --stored "$dir/header.json"
says 'header "shard" .*(00 ?00 ?00 ?01|\\(x00|u0000))'
finish
