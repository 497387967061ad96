#!/bin/bash
# From an error message to its cause: inspect on logs, and the data that the next command must find.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. conformance/tests/inspect/log_formats.sh
inspect() { "$build/conformance" inspect "$@"; }
scan() { "$build/conformance" scan -b "$bootstrap" "$@"; }
append() {
	curl -fsS "$control/v1/partitions/$1/0/append" -d "{\"keepOffsets\": true, \"records\": {\"batches\": [$2]}}"
} >/dev/null
messages=conformance/tests/data/error-messages.txt

# ---- messages of real clients and of Kafka: CAUSE PARTITION OFFSET TEXT ----

while read -r _ _ _ text; do
	printf '%b\n' "$text" >"$dir/message"
	inspect --json "$dir/message" 2>/dev/null
done <$messages | jq -r '.fields[].value |
	select(type == "object") |
	([.topic, .partition | values | tostring] | join("-") | sub("^$"; "-")) as $place |
	"\(.cause) \($place) \(.offset // "-")"' >"$dir/causes"
expect 0 'each has its cause and place' diff "$dir/causes" <(cut -d ' ' -f 1-3 $messages)
echo 'WARN Connection to node 1 could not be established.' >"$dir/other.log"
expect 2 'an unknown message' inspect "$dir/other.log"
says 'no error message that kassay knows'
expect 4 'names behind a long value' inspect <(echo "ERROR bad value $(printf 'x%.0s' {1..4000})/a-1@2:" \
	'Error deserializing key/value for partition orders-3 at offset 7')
says 'scan .*orders --partition 3 --from 7'
echo '[main] INFO Member with epoch 2 transitioned from RECONCILING to ACKNOWLEDGING.' >"$dir/other.log"
expect 2 'a log with a word that looks like base64' inspect "$dir/other.log"
says 'other.log: the log has no error message'
echo 'Protocol parse failure for ApiVersion v3 at 3/6 (rd_kafka_handle_ApiVersion:1915)' >"$dir/other.log"
expect 2 "librdkafka's fallback to an older version" inspect "$dir/other.log"
printf 'Error deserializing \xff\xfe for partition a-0 at offset 1\n' >"$dir/raw.log"
expect 4 'a log that quotes raw bytes' inspect "$dir/raw.log"
says 'scan -b BROKER -t a --partition 0 --from 1$'

# next TEXT OPTIONS: the scan that is printed for a line.
next() {
	expect 4 "$1" inspect <(echo "$1")
	says "scan -b BROKER $2\$"
}
failure='failed to deserialize message'
for fields in '"topic_name":"pay","partition":2,"offset":812' '"offset":812,"partitionId":2,"topicName":"pay"' \
	'"messaging.destination.name":"pay","messaging.destination.partition.id":"2","messaging.kafka.offset":812'; do
	next "{\"level\":\"error\",\"msg\":\"$failure\",$fields}" '-t pay --partition 2 --from 812'
done
traceback=$'Traceback (most recent call last):\n  File "a.py", line 7, in book\n    ledger.append(sum)\nKeyError: 7'
for place in 'pay [0] at offset 214' 'pay[0]@214' 'pay-0 offset=214' 'pay/0, offset 214'; do
	expect 2 "a consumer's own error" inspect <(echo "ERROR cannot book $place"$'\n'"$traceback")
	says 'next: conformance scan -b BROKER -t pay --partition 0 --from 214$'
done
expect 2 'the code in a traceback' inspect <(echo "$traceback")
omits 'suggests no cause' suggest
printf '2026/03/01 12:00:00 %s\n' 'client/brokers registered new broker #1 at 127.0.0.1:9092' \
	'Successful SASL handshake' 'consumer/broker/1 added subscription to pay/0' >"$dir/routine.log"
expect 2 'routine lines without a level' inspect "$dir/routine.log"
omits 'get no cause' suggest
expect 2 "a healthy Kafka's warning" inspect <(echo 'WARN Performing controller activation. The metadata log appears' \
	'to be empty. Appending 6 bootstrap record(s). Setting the min.insync.replicas to 1.')
omits 'gets none either' suggest
expect 2 'an error after them' inspect <(cat "$dir/routine.log" && echo '2026/03/01 12:00:01 write tcp: broken pipe')
says 'suggest a broker that cannot be reached'
omits 'is shown alone' 'registered|subscription'
next "ERROR $failure topic=t partition=0 high_offset=990 offset=812" '-t t --partition 0 --from 812'
next "ERROR $failure topic=t partition=0 log end offset=990" '-t t --partition 0'
next "ERROR $failure topic=t partition=0 seen_offset=990 offset=812" '-t t --partition 0'
next "ERROR $failure topic=t partition=0 kafka_offset=812 offset=812" '-t t --partition 0 --from 812'
next "ERROR $failure topic=t partition=0, then partition=1 offset=812" '-t t --partition 0'
record="\"level\": \"error\", \"msg\": \"$failure\", \"first\": {\"topic\": \"a\", \"partition\": 1"
next "{$record}, \"last\": {\"offset\": 5, \"partition\": 2, \"topic\": \"b\"}}" '-t a --partition 1'
next "{$record}, \"log\": {\"offset\": 5}}" '-t a --partition 1'
next "{$record, \"log\": {\"offset\": 5}, \"offset\": 7}}" '-t a --partition 1 --from 7'

for level in 29 04; do
	echo 'ERROR kafka.Kafka$ - Exiting Kafka due to fatal exception'
	echo "java.lang.IllegalArgumentException: No MetadataVersion with feature level $level." \
		'Valid feature levels are from 7 to 26.'
done >"$dir/levels.log"
expect 4 'levels above and below the range' inspect --json "$dir/levels.log"
holds "$dir/log" '[.fields[] | select(.name == "message") | [(.text | test("too old"), test("below the range")),
	(.value.command | contains("--release"))]] == [[true, false, true], [false, true, true]]'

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

# ---- no text is a dead end, and a clean next step is explained beforehand ----

explains() { printf '%b\n' "$3" >"$dir/message" && expect "$1" "$2" inspect "$dir/message"; }
explains 2 'a text without any hint' 'Something went wrong in job 7'
for step in 'consumer fails, next: conformance scan' 'producer fails, next: fakebroker --upstream' \
	'does not start, next: fakebroker --check'; do
	says "$step"
done
explains 2 'an unknown text with a place' 'Gremlin at topic: orders, partition: 4, offset: 77'
says 'next: conformance scan -b BROKER -t orders --partition 4 --from 77$'
explains 2 'with an environment variable' 'Error: KAFKA_NODE_ID is odd in /etc/kafka/server.properties'
says 'node.id takes .*next: fakebroker --check --properties /etc/kafka/server.properties$'
explains 2 'with suggestive words' 'ERROR PKIX path building failed: unable to find valid certification path'
says '^The message is unknown, but its words suggest TLS'
explains 2 'with a name that begins like the broker' 'ERROR akka.kafka.KafkaConsumerActor - limit exceeded'
says '^The message is unknown\.$'
explains 4 'an error in the place of a topic' "can't create topic: INVALID_REPLICATION_FACTOR"
says '^  1 message, in line 1; the error is INVALID_REPLICATION_FACTOR'
explains 4 'a topic config' \
	'Invalid value 50.0 for configuration min.cleanable.dirty.ratio: Value must be no more than 1'
says 'takes a value of type DOUBLE, at least 0, at most 1'
explains 4 "a broker's name for it" 'InvalidConfigurationException: Unknown topic config name: log.retention.ms'
says 'did you mean "retention.ms"'
explains 4 'a codec' \
	'Topic a [0] error: Decompression (codec 0x4) of message at 4 of 7 bytes failed: Local: Not implemented'
says 'the codec is zstd'
says 'Expect no invalid record'
explains 4 'a limit of either side' 'Delivery failed: Broker: Message size too large'
says "If the topic allows the batch.* the limit is the client's own"
explains 4 'a severe unknown message beside a known one' \
	'WARN NOT_LEADER_OR_FOLLOWER on partition a-0\nWARN odd\nERROR Gremlin at topic b partition 1 offset 2'
says '^  b-1: 1 message, in line 3'
omits 'but no harmless one' 'in line 2'
explains 2 'a healthy log' 'INFO KafkaConfig values:\n\tlog.dirs = /x\n\tssl.protocol = TLS\nINFO MEMBER_ID_REQUIRED'
says '^The text has no known message'
sed 's/"errorCode":0/"errorCode":10/' conformance/fuzz/corpus/request_log/kafka-3.9.1 | head -1 >"$dir/request.log"
expect 4 'a request log' inspect "$dir/request.log"
says '^  t-0: client kafka-python-producer-1: 1 message.* --topic t$'

# ---- logs as people have them ----

printf '%b\n' '[2026-01-31 10:00:00,000] INFO Created log for partition other-1' \
	'[2026-01-31 10:00:01,000] ERROR Error processing append operation on partition orders-0' \
	'org.apache.kafka.common.InvalidRecordException: Found invalid record structure' \
	'\tat kafka.log.LogValidator.validate(LogValidator.java:1)' 'Caused by: java.lang.IllegalArgumentException' \
	'[2026-01-31 10:00:02,000] ERROR Error deserializing value for partition é-1' \
	'[2026-01-31 10:00:03,000] ERROR Error deserializing value for partition bids-2 at offset 7' >"$dir/plain.log"
findings() { inspect --json - | jq -c '[.fields[].value | del(.line)?]'; }
plain=$(findings <"$dir/plain.log")
holds <(echo "$plain") 'map([.cause, .topic]) ==
	[["malformed-write", "orders"], ["poison-record", null], ["poison-record", "bids"]]'
while read -r name; do
	equal "$name" "$(log_as "$name" <"$dir/plain.log" | findings)" "$plain"
done < <(log_formats)
equal 'an unknown prefix' "$(sed 's/^/kafka-0 broker /' "$dir/plain.log" | findings)" "$plain"
jq -Rsc 'split("\n") | {level: "ERROR", message: .[1], stack_trace: .[2:5] | join("\n")}' \
	"$dir/plain.log" >"$dir/layout.log"
holds <(findings <"$dir/layout.log") 'map([.cause, .topic]) == [["malformed-write", "orders"]]'
gzip <"$dir/plain.log" | head -c 100 >"$dir/cut.gz"
expect 2 'damaged gzip data' inspect "$dir/cut.gz"
says 'has damaged gzip data'
tar -czf "$dir/logs.tgz" -C "$dir" plain.log
expect 2 'an archive' inspect "$dir/logs.tgz"
says 'is a tar file; unpack it'

# ---- names and neighbours decide nothing ----

for text in 'TimeoutException: Expiring 3 record(s) for NAME-0' \
	'ERROR [NAME-thread] Topic NAME not present in metadata' \
	'WARN [Consumer clientId=NAME, groupId=NAME] Connection to node -1 (NAME:9092) could not be established'; do
	for name in orders user-login orders-avro events.json parser invalid-record; do
		findings <<<"${text//NAME/$name}" 2>/dev/null
	done >"$dir/named"
	equal "$text" "$(jq -s 'map(.[0].ifClean) | map(values) | "\(length) \(unique | length)"' "$dir/named")" '"6 1"'
done
rejected=('[2026-01-31 10:00:01,000] ERROR Error processing append operation on partition orders-3'
	'org.apache.kafka.common.errors.CorruptRecordException: Record is corrupt')
for level in INFO WARN; do
	other="[2026-01-31 10:00:02,000] $level Truncating partition audit-2 at offset 5"
	printf '%s\n' "${rejected[@]}" "$other" | log_as journald | tac | findings >"$dir/reversed"
	holds "$dir/reversed" 'map(.topic) == [null, "orders"]'
	printf 'kafka-1  | %s\nkafka-2  | %s\nkafka-1  | %s\n' "${rejected[0]}" "$other" "${rejected[1]}" |
		findings >"$dir/interleaved"
	holds "$dir/interleaved" 'map([.cause, .topic]) == [["malformed-write", "orders"]]'
done
explains 2 'a banner' 'INFO Consumer -\n****\n* Try the new rebalance protocol!\n****\nINFO Subscribed'
says '^The text has no known message'
explains 2 'a position beside a suggestive word' 'Failed on (topic = a, partition = 2, leaderEpoch = null, offset = 41)'
says 'in line 1; next: conformance scan -b BROKER -t a --partition 2 --from 41$'
explains 4 'a response that need not have a batch' 'cannot look up the end offset: Local: Bad message format'
says "next: record the client's traffic"
explains 2 'entries without text' '{"MESSAGE":null}\n{"MESSAGE":"INFO Started"}\n{"MESSAGE":null}'
says "no text for 2 of the log's entries"

# ---- a broker that has stopped ----

explains 2 'at its start' 'ERROR Connection lost\nERROR Exiting Kafka due to fatal exception
java.lang.RuntimeException: outer\nCaused by: javax.security.LoginException: No module, password="hunter2"'
equal 'comes first, with its innermost cause' "$(head -2 "$dir/log")" 'A broker stopped with a fatal error.
  > javax.security.LoginException: No module, password=[hidden]'
omits 'and no command needs it' BROKER
explains 2 'a repeated cause' 'a.KafkaException: No port 9093: in use.\nCaused by: a.BindException: in use '
says '^  > a.KafkaException: No port 9093: in use.$'
explains 2 'a traceback' 'ERROR Handler failed\n  File "app.py", line 8\nKeyError: total'
says '^  > KeyError: total$'
explains 4 'on damaged data' 'WARN NOT_LEADER_OR_FOLLOWER on partition a-0\nERROR Encountered fatal fault: raft
org.apache.kafka.common.errors.CorruptRecordException: Unexpected EOF'
holds <(findings <"$dir/message") '.[0] | .fatal and .command == "conformance inspect --quiet LOG_DIR"'
says 'once the broker runs: kafka-topics'
explains 2 "a client's fatal error" 'FATAL Connection refused'
says 'next: conformance probe'
explains 4 'a secret config' 'ConfigException: Invalid value hunter2 for configuration ssl.key.password'
omits 'is not quoted' hunter2
explains '2 4' 'an invalid JAAS config' "IllegalArgumentException: Value not specified for key 'hunter2' in JAAS config"
omits 'is not quoted either' hunter2
explains '2 4' 'a credential of two words' 'a.KafkaException: rejected X-Auth-Token=Bearer hunter2'
omits 'is masked whole' hunter2

printf '%s\n' 'ERROR Shutting down because we were unable to register with the controller quorum.' \
	'ERROR [BrokerServer id=1] Fatal error during broker startup. Prepare to shutdown' \
	'java.util.concurrent.CancellationException' >"$dir/server.log"
expect 4 'a broker that reaches no controller' inspect "$dir/server.log"
says '^A broker stopped.*controller.quorum.voters'
omits 'the cancelled wait is no cause' Cancellation

denial='INFO [BrokerLifecycleManager id=1] Unable to register broker 1 because the controller returned error'
for code in BROKER_ID_NOT_REGISTERED INVALID_REGISTRATION UNSUPPORTED_VERSION INCONSISTENT_CLUSTER_ID INVALID_CONFIG; do
	explains 4 "a registration that gets $code" "$denial $code"
	says "the error is $code.*; next: grep -w registerBroker CONTROLLER_LOG$"
done
explains 4 'a broker that gives up' "$denial INVALID_REGISTRATION
ERROR Exiting Kafka due to fatal exception\njava.util.concurrent.CancellationException"
says "^A broker stopped with a fatal error. The controller rejected a broker's registration"
omits 'has no other cause' Cancellation
explains 2 'one that succeeds later' \
	"$denial DUPLICATE_BROKER_REGISTRATION\nINFO Successfully registered broker 1 with"
explains 4 "but not with another's success" \
	"$denial INVALID_REGISTRATION\nINFO Successfully registered broker 2 with"

explains 4 'messages that differ only in their digits' \
	"$(printf 'WARN InvalidReceiveException: Invalid receive (size = %s)\n' 999999999 369295616 352518912)"
holds <(findings <"$dir/message") 'map(.cause) == ["malformed-request", "tls-on-plaintext", "wrong-protocol"]'

# ---- the counts of scan ----

start --port 0 || exit 1
kcat -b "$bootstrap" -P -t damaged <<<first
append damaged '{"baseOffset": 1, "crc": 7, "records": [{"value": "a"}, {"value": "b"}, {"value": "c"}]}'
append damaged '{"baseOffset": 4, "records": [{"value": "d"}, {"value": "e"}]}'
expect 1 'scan of a corrupt batch' scan -t damaged
says '^damaged: 3 valid records; 1 corrupt batch \(offsets 1 to 3\)$'
append damaged '{"baseOffset": 6, "crc": 7, "records": [{"value": "f"}]}'
expect 1 'and of two' scan -t damaged --from 2
says '^damaged: 2 valid records; 2 corrupt batches \(the first: offsets 1 to 3\)$'
kcat -b "$bootstrap" -P -t readable <<<first
append readable '{"baseOffset": 1, "maxTimestamp": 5, "records": [{"value": "a"}, {"value": "b"}]}'
expect 1 'scan of a batch that consumers can read' scan -t readable
says '^readable: 3 valid records; 1 intact batch has a finding$'

# ---- a wrong CRC inside a compressed message ----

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

# ---- the record at which a consumer stops ----

typed() { printf '%s\n' "${@:3}" | kcat -b "$bootstrap" -P -t "$1" ${2:+-H "__TypeId__=$2"}; }
typed last shop.Loan '{"id":'{1,2,3,4}'}' text 'more text' '{"id":5}'
expect 1 'the records before --from define the format' scan -t last --partition 0 --from 4 \
	--to-incident "$dir/last.json"
says '^last-0 offsets 4 to 5 '
expect 0 'an incident' inspect --stored "$dir/last.json"
says 'header "__TypeId__" +"shop.Loan"'
typed types shop.Loan '{"id":'{1,2,3}'}' '{"id":"4"}'
typed types '' '{"id":5}'
typed types shop.Bid '{"id":6}'
expect 0 'a member of another type is a hint' scan -t types --partition 0 --from 3
says 'unlike the 3 records before it, that record lacks a number in the member "id", has a string'
expect 4 'a missing type header' scan -t types --partition 0 --from 4
omits 'and not its value' '"id":5'
says 'that record lacks the header __TypeId__\. '
expect 4 'another type' scan -t types --partition 0 --from 5
says 'has the header __TypeId__=shop.Bid'
expect 0 'a record like the others' scan -t types --partition 0 --from 2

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
