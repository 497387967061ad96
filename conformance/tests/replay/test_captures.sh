#!/bin/bash
# Replay and export of captures of real clients on Apache Kafka. `make check-captures` recorded those in the list.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
data=conformance/tests/data/captures
inspect() { "$build/conformance" inspect "$@"; }
replay() { "$build/conformance" replay -b "$bootstrap" "$@"; }
# Temporary names let one broker serve all captures.
echo '{"clusterWide": false}' >"$dir/shared.json"
guarded() { replay --profile "$dir/shared.json" "$@"; }
start_mutant() { read -ra mutants <<<"--mutant ${1//,/ --mutant }" && start --port 0 "${mutants[@]}"; }

# ---- each is the same on a correct broker, and differs on a mutant ----

start --port 0 --nodes 3 || exit 1
correct=$bootstrap
while read -r name error mutant; do
	bootstrap=$correct
	expect 0 "$name" guarded "$data/$name.pcap"
	says '^SAME: '
	if [ "$error" != - ]; then
		says "^reproduced: $error for client p on topic "
		expect 0 'as an incident' inspect "$data/$name.pcap" --to-incident "$dir/$name.json"
		check "which expects $error" grep -q "\"$error\"" "$dir/$name.json"
		expect 0 'and passes' replay "$dir/$name.json"
		expect 0 'also under the guard' guarded "$dir/$name.json"
	fi
	start_mutant "$mutant" || exit 1
	expect 1 "on $mutant" replay "$data/$name.pcap"
	says '^different: '
	[ "$error" = - ] || expect 1 'the incident too' replay "$dir/$name.json"
	stop "$pid"
done <$data/list
equal 'topics left behind' "$(kcat -b "$correct" -L -J | jq -c '[.topics[].topic | select(startswith("kassay"))]')" '[]'

# ---- what is compared, and how it is sent ----

consumer=$data/one-java-consume-midstream.pcap keyless=$data/one-java-keyless-midstream.pcap
start --port 0 || exit 1
expect 0 'a consumer alone' guarded "$consumer" --client c
says '^assumed: topic .* has the records that were fetched from it'
says '^compared in part: fetch sessions are not tested'
says '^SAME: .*; [0-9]+ compared in part'
rules '{"match": {"api": "Fetch"}, "action": {"edits": [
	{"edit": "flip-bit", "at": "responses[0].partitions[0].records[0].records[0].value", "bit": 8},
	{"edit": "crc", "at": "responses[0].partitions[0].records[0]", "value": "fix"}]}}'
expect 1 'a changed value with a valid CRC' guarded "$consumer"
says '^different: Fetch: a record has another key, value or header'
rules '{"match": {"api": "Produce", "every": 2}, "action": {"error": "NOT_LEADER_OR_FOLLOWER"}}'
expect 0 'transient errors of the target' guarded "$keyless"
expect 1 'do not hide a difference; --topic-config overrides an assumption' guarded "$keyless" \
	--topic-config cleanup.policy=delete
rules '{"match": {"api": "Produce"}, "action": {"error": "NOT_LEADER_OR_FOLLOWER"}}'
expect 1 'an error that does not pass' guarded "$keyless" --timeout-ms 1000
says 'expected NONE, got NOT_LEADER_OR_FOLLOWER'
rules '{"match": {"api": "Produce", "times": 1}, "action": {"close": true}}'
expect 0 'one closed connection' guarded "$keyless"
says '^SAME: .*; 1 repeated after a lost response'
for nth in 1 2; do
	rules '{"match": {"api": "Produce", "nth": '$nth'}, "action": {"close": true}}'
	expect 1 'does not hide a difference' guarded "$keyless" --topic-config cleanup.policy=delete
done
rules '{"match": {"api": "Produce", "times": 1}, "action": {"blackHoleResponse": true}}' \
	'{"match": {"api": "Produce", "times": 1}, "action": {"delayResponse": 600}}'
expect 0 'the attempt after a timeout gets the whole time' guarded "$keyless" --timeout-ms 3000
rebalance=$data/one-kafka-python-rebalance-midstream.pcap
rules '{"match": {"api": "JoinGroup", "times": 1}, "action": {"loseResponse": true}}'
expect 4 'a member id that is lost' guarded "$rebalance" --timeout-ms 2000
says 'waits for a member whose JoinGroup response was lost'
rules '{"match": {"api": "JoinGroup"}, "action": {"close": true}}'
expect 1 'a broker that lets nobody join' guarded "$data/read-process-write.pcap"
says '^different: JoinGroup v[0-9]+: expected a response'
rules '{"match": {"api": "Produce"}, "action": {"close": true}}'
expect 1 'a connection that is closed again' guarded "$keyless"
says '^different: Produce v13: expected a response'
rules '{"match": {"api": "Produce"}, "action": {"error": "THROTTLING_QUOTA_EXCEEDED"}}'
expect 4 'a quota' guarded "$keyless" --timeout-ms 1000
says '^not checked: Produce: a quota of the target'
rules '{"match": {"api": "Produce"}, "action": {"events": [{"stopNode": {"node": 1}}], "close": true}}'
expect 1 'a request that stops the broker' replay "$keyless"
says '^different: Produce v13: (the target went down|expected a response)'

echo '{"topics": [{"name": "one-java-keyless-midstream", "partitions": 3}]}' >"$dir/spread.json"
start --port 0 --nodes 3 "$dir/spread.json" || exit 1
expect 4 'a topic that exists, with three leaders and without the config' replay "$keyless" --verbose
says 'Produce +13  same$'
says '^not reproduced: INVALID_RECORD'
expect 0 'a group under its recorded name' replay "$consumer"
expect 0 'and again, with the topic and the group of the first replay' replay "$consumer"
expect 4 'fetched records cannot be added to that topic' replay "$consumer" --client c
says 'were not compared, because the replay adds no records'
start --port 0 || exit 1
topic=one-librdkafka-transactions-midstream
expect 0 'a transaction without its end' replay "$data/$topic.pcap" --api Produce
kcat -b "$bootstrap" -P -t $topic -p 0 <<<later
check 'does not stay open' grep -q later \
	<(timeout 60 kcat -b "$bootstrap" -C -t $topic -p 0 -e -q -X fetch.wait.max.ms=10)
echo '{"topics": [{"name": "one-java-keyless-midstream", "partitions": 1}]}' >"$dir/narrow.json"
start --port 0 "$dir/narrow.json" || exit 1
expect 4 'a topic that exists with fewer partitions' replay "$keyless"
says 'has no partition [12]'
start --port 0 --release 3.9 || exit 1
expect 0 'an older release' replay "$consumer"
says '^assumed: clients fall back from Fetch v18 to v17'
expect 0 'runs an incident from a newer one' replay "$dir/one-java-past.json"
says '^pass'

# ---- librdkafka's static members, transactions and timestamps ----

start --port 0 || exit 1
for name in static-restart static-848 ids-without-names read-process-write open-transaction purge large-record; do
	expect 0 "$name" guarded "$data/$name.pcap"
done
expect 0 'a lookup by time' guarded "$data/lookup-by-time.pcap"
omits 'is compared' 'lookup by time'
expect 4 'a disconnect after a write with acks=0' inspect --brief "$data/acks-0-rejected.pcap"
says '2 rejections by the broker; first: Produce got a disconnect after exchange 5'
expect 0 'does not concern the write before it' inspect "$data/acks-0-rejected.pcap" --exchange 4
expect 2 'is no incident' inspect "$data/acks-0-rejected.pcap" --to-incident "$dir/blind.json"
expect 0 'without its cause' inspect "$data/acks-0-rejected.pcap" --to-incident "$dir/blind.json" \
	--topic-config cleanup.policy=compact
expect 4 'only writes with acks=0' guarded "$data/acks-0.pcap"
expect 4 'a timestamp that only Kafka 3 accepts by default' guarded "$data/future-on-3.9.pcap"
says "^not checked: the target's default message.timestamp.after.max.ms=3600000 would reject"
expect 0 'on a topic that allows it' guarded "$data/future-on-3.9.pcap" \
	--topic-config message.timestamp.after.max.ms=86400000
expect 0 'a timestamp in seconds' inspect "$data/seconds.pcap" --to-incident "$dir/seconds.json"
expect 0 'is an incident that passes' replay "$dir/seconds.json"
expect 2 'a removed version is none' inspect "$data/produce-v1.pcap" --to-incident "$dir/old.json"
says 'no invalid batch or frame explains'
expect 4 'a capture that begins with an ApiVersions response' inspect --quiet "$data/from-a-response.pcap"
rules '{"match": {"api": "TxnOffsetCommit"}, "action": {"ackWithoutApply": true}}'
expect 1 'lost offsets of a transaction' guarded "$data/read-process-write.pcap" --timeout-ms 2000
says '^different: OffsetFetch: committedOffset: expected 4, got -1'
for nth in 1 2; do
	rules '{"match": {"api": "OffsetFetch", "nth": '$nth'},
		"action": {"set": {"groups.topics.partitions.committedOffset": 999}}}'
	expect 1 'an offset that is wrong once' guarded "$data/read-process-write.pcap"
	says '^different: OffsetFetch: .* got 999'
done
rules '{"match": {"api": "OffsetFetch", "nth": 2},
	"action": {"set": {"groups.topics.partitions.committedOffset": -1, "groups.topics.partitions.errorCode": 88}}}'
expect 0 'offsets of a transaction that are not stable yet' guarded "$data/read-process-write.pcap"
# In this copy, the second transaction commits offset 9 for partition 1, so the third goes back to 8.
cp "$data/read-process-write.pcap" "$dir/rewound.pcap"
printf '\x09' | dd of="$dir/rewound.pcap" bs=1 seek=28868 conv=notrunc status=none
# This one also has requireStable cleared in its three OffsetFetch requests.
cp "$dir/rewound.pcap" "$dir/unstable.pcap"
for at in 14638 35760 37392; do printf '\0' | dd of="$dir/unstable.pcap" bs=1 seek=$at conv=notrunc status=none; done
stale='{"match": {"api": "OffsetFetch", "nth": 2}, "action": {"set": {
	"groups.topics.partitions[0].committedOffset": -1, "groups.topics.partitions[1].committedOffset": 9}}}'
rules "$stale"
expect 1 'a stale offset in spite of requireStable' guarded "$dir/rewound.pcap"
rules "$stale"
expect 0 'without it, the replay waits' guarded "$dir/unstable.pcap"
rules '{"match": {"api": "OffsetFetch", "nth": 2}, "action": {"set": {"groups.topics.partitions.committedOffset": 3}}}'
expect 1 'but not after an offset that was never committed' guarded "$dir/unstable.pcap"
says '^different: OffsetFetch: .* got 3'
rules '{"match": {"api": "TxnOffsetCommit"}, "action": {"ackWithoutApply": true}}'
expect 1 'and still finds a loss' guarded "$dir/unstable.pcap" --timeout-ms 2000
says '^different: OffsetFetch: committedOffset: expected 4, got -1'
echo '{"topics": [{"name": "h-eos", "partitions": 2}]}' >"$dir/existing.json"
start "$dir/existing.json" --port 0 || exit 1
rules "${stale/-1/3}"
expect 4 'a topic that existed may have had any lower offset' replay "$dir/unstable.pcap"
start "$dir/existing.json" --port 0 || exit 1
rules "${stale/-1/999}"
expect 1 'but a higher one differs' replay "$dir/unstable.pcap"
says '^different: OffsetFetch: .* got 999'
start_mutant records.duplicate-unknown || exit 1
rules '{"match": {"api": "Produce", "times": 1}, "action": {"loseResponse": true}}'
expect 1 'a retry of an idempotent write that is not recognized' replay "$keyless"
says '^different: Produce: expected NONE, got OUT_OF_ORDER_SEQUENCE_NUMBER'
while read -r mutant name difference; do
	start_mutant "$mutant" || exit 1
	expect 1 "$name on $mutant" replay "$data/$name.pcap" --timeout-ms 2000
	says "^different: $difference"
	stop "$pid"
done <<-'END'
	transactions.end-inverted ids-without-names Fetch: a record is now aborted
	transactions.always-stable open-transaction Fetch: read_committed returned a record of an open transaction
	offsets.none-is-zero read-process-write OffsetFetch: committedOffset: expected -1, got 0
	routing.unknown-broker lookup-by-time Metadata: the leader of bytime-0 is broker 99
	routing.unknown-broker read-process-write FindCoordinator: the coordinator of .* is broker 99
	routing.keys-lost one-java-consume-midstream FindCoordinator: the response has no result
	fetch.read-replica-zero lookup-by-time Fetch: the read replica of bytime-0 is broker 0
	records.append-time-always lookup-by-time Fetch: the target replaces the timestamps
	fetch.time-as-earliest lookup-by-time ListOffsets: offset: expected [1-9], got 0
	groups.subscriptions-lost read-process-write JoinGroup: the leader's response lacks
END
expect 0 'a producer that was fenced while idle' inspect "$data/fenced-idle.pcap" --to-incident "$dir/idle.json"
start_mutant transactions.init-keeps-epoch || exit 1
expect 1 'is an incident that fails without that fencing' replay "$dir/idle.json"
start --port 0 || exit 1
expect 0 'and passes with it' replay "$dir/idle.json"
says '^AddPartitionsToTxn INVALID_PRODUCER_EPOCH'

# ---- files ----

# rotate FILE PACKETS: writes $dir/part.N with that many packets each.
rotate() {
	python3 - "$@" "$dir/part" <<-'PYTHON'
		import struct, sys
		data, count, at, n = open(sys.argv[1], "rb").read(), int(sys.argv[2]), 24, 0
		while at < len(data):
		    end = at + 16 + struct.unpack_from("<I", data, at + 8)[0]
		    with open(f"{sys.argv[3]}.{n // count}", "ab") as part:
		        part.write((b"" if n % count else data[:24]) + data[at:end])
		    at, n = end, n + 1
	PYTHON
}
rotate $rebalance 6
mapfile -t parts < <(printf '%s\n' "$dir"/part.* | sort -V)
for ((i = 1; i < ${#parts[@]} - 4; i++)); do
	expect '0 4' "a rebalance, captured from packet $((6 * i)) on" guarded "${parts[@]:i}"
done
rm "${parts[@]}"
rotate "$keyless" 1
mapfile -t parts < <(printf '%s\n' "$dir"/part.* | sort -r)
expect 1 'rotated files in any order' inspect --quiet "${parts[@]}"
says 'rejection +INVALID_RECORD for client p on topic one-java-keyless-midstream \(1 request'
: >"$dir/current"
head -c 24 "$keyless" >"$dir/idle"
expect 0 'are replayed as one, without the empty ones' guarded "$dir"/{current,idle} "${parts[@]}"
says '^reproduced: INVALID_RECORD'
says 'does not replace running the application'
documents() { inspect --json "$@" | jq -r .name | xargs basename -a | xargs; }
equal 'unrelated captures stay apart' "$(documents "$dir"/{current,idle} $data/purge.pcap "$keyless")" \
	"purge.pcap ${keyless##*/}"
equal 'unless they are merged' "$(documents --merge $data/purge.pcap "$keyless")" purge.pcap
from_pipe() { guarded - < <(cat "$keyless"); }
expect 0 'a pipe' from_pipe
expect 2 'a filter that selects nothing' guarded "$keyless" --client nobody
{ cat "$keyless"; head -c 64 /dev/zero | tr '\0' '\177'; } >"$dir/damaged.pcap"
expect 2 'a damaged capture' guarded "$dir/damaged.pcap"
says 'packet [0-9]+, at byte [0-9]+: '
gzip <"$keyless" >"$dir/compressed.pcap.gz"
expect 2 'a compressed capture' guarded "$dir/compressed.pcap.gz"
says 'has no pcap or pcapng header'
expect 2 'among others' guarded "$keyless" "$dir/compressed.pcap.gz"
says 'compressed.pcap.gz is no uncompressed'
expect 4 'requests that begin inside packets' inspect --quiet $data/busy.pcap
says ' [1-9][0-9] batches, .* not decoded'
says '1 exchange.s. with an incomplete request or response'

# ---- rejections that are not to be exported, and batches that are not to be blamed ----

start --port 0 --record "$dir/denied.pcap" || exit 1
kcat -b "$bootstrap" -P -t open <<<accepted
rules '{"match": {"api": "Produce"}, "action": {"error": "INVALID_RECORD"}}'
kcat -b "$bootstrap" -P -t strict -k key <<<rejected 2>/dev/null
# SaslAuthenticate v0 with a PLAIN token
exec 3<>"/dev/tcp/${bootstrap%:*}/${bootstrap##*:}"
printf '\0\0\0\031\0\044\0\0\0\0\0\1\377\377\0\0\0\013\0me\0hunter2' >&3
head -c 4 <&3 >/dev/null
exec 3>&-
stop "$pid"
expect 2 'a rejection that nothing explains' inspect "$dir/denied.pcap" --to-incident "$dir/none.json"
says 'would not reproduce the INVALID_RECORD'
check 'writes no file' test ! -e "$dir/none.json"
expect 1 'a config that would reject an accepted batch' inspect --quiet "$dir/denied.pcap" \
	--topic-config cleanup.policy=compact
says ' 1 error; first at response of'
start --port 0 --record "$dir/target.pcap" || exit 1
expect 4 'is not checked by replay' replay "$dir/denied.pcap"
says '^INCONCLUSIVE: .*logins'
stop "$pid"
equal 'the password is recorded, but not sent' "$(cd "$dir" && grep -al hunter2 denied.pcap target.pcap)" denied.pcap

start --port 0 --record "$dir/outage.pcap" || exit 1
seq 10 | kcat -b "$bootstrap" -P -t d
exec 3<>"/dev/tcp/${bootstrap%:*}/${bootstrap##*:}"
# DeleteRecords v0 of d-0 before offset 2
printf '\0\0\0\045\0\025\0\0\0\0\0\1\377\377\0\0\0\1\0\1d\0\0\0\1\0\0\0\0\0\0\0\0\0\0\0\2\0\0\177\0' >&3
head -c 4 <&3 >/dev/null
exec 3>&-
offsets() { timeout 60 kcat -b "$bootstrap" -C -t d -e -q -X fetch.wait.max.ms=10 -f '%o '; }
offsets >/dev/null
for action in '"error": "NOT_ENOUGH_REPLICAS"' '"close": true'; do
	rules "{\"match\": {\"api\": \"Produce\"}, \"action\": {$action}}"
	kcat -b "$bootstrap" -P -t e -X retries=0 <<<rejected 2>/dev/null
done
stop "$pid"
start --port 0 || exit 1
expect 4 'a disconnect that the request does not explain' replay "$dir/outage.pcap"
says '^not checked: the broker closed the connection in the recording'
says '^not replayed: NOT_ENOUGH_REPLICAS for client rdkafka on topic e'
equal 'DeleteRecords keeps its offset' "$(offsets)" '2 3 4 5 6 7 8 9 '
rules '{"match": {"api": "Produce", "times": 1}, "action": {"errorAfterApply": "REQUEST_TIMED_OUT"}}'
expect 4 'a write without idempotence that is stored twice' guarded "$dir/outage.pcap" --api Produce
says '^not checked: Produce: baseOffset: .* may have taken effect twice'

# ---- deletions ----

for name in admin recreated-by-id; do
	start --port 0 || exit 1
	expect 0 "$name: a topic is deleted during a Fetch, and recreated" replay "$data/$name.pcap"
done
kcat -b "$bootstrap" -P -t purgeonly <<<only
expect 4 'DeleteRecords beyond the end of a topic that existed' replay "$data/purge.pcap"
says '^not checked: DeleteRecords: .* with other offsets'

# DeleteRecords v0 of d-0, DeleteTopics v1 of d, DeleteGroups v0 of g
echo '0015 0000 00000001 0002 6d65 00000001 0001 64 00000001 00000000 ffffffffffffffff 00001388' >"$dir/records"
echo '0014 0001 00000001 0002 6d65 00000001 0001 64 00001388' >"$dir/topic"
echo '002a 0000 00000001 0002 6d65 00000001 0001 67' >"$dir/group"
start --port 0 --record "$dir/delete.pcap" || exit 1
for request in records topic; do expect 0 "recording the deletion of $request" replay "$dir/$request"; done
stop "$pid"
start --port 0 || exit 1
disposable=$bootstrap
# Behind a proxy, a fakebroker counts as a real broker.
start --port 0 --upstream "$disposable" || exit 1
expect 0 'a topic that the replay creates is deleted' replay --cluster-wide "$dir/delete.pcap"
kcat -b "$bootstrap" -P -t d <<<kept
for input in delete.pcap records topic group; do
	expect '0 1' "$input with temporary names" replay "$dir/$input"
	expect 4 "$input with the recorded names" replay --cluster-wide "$dir/$input"
	says 'not sent: the request may delete something that the replay has not created'
done
# AlterUserScramCredentials v0 that deletes user u, UnregisterBroker v0 of node 3
for request in '0033 0000 00000001 0002 6d65 00 02 02 75 01 00 01 00' '0040 0000 00000001 0002 6d65 00 00000003 00'; do
	echo "$request" >"$dir/removal"
	expect 4 'the removal of a user or broker' replay --cluster-wide "$dir/removal"
	says 'not sent: the request may delete'
done
equal 'the topic that existed keeps its record' "$(offsets)" '0 '
bootstrap=$disposable
expect 0 'a fakebroker is not protected' replay "$dir/delete.pcap" --api DeleteTopics
equal 'and loses the topic' "$(kcat -b "$bootstrap" -L -J | jq '[.topics[] | select(.topic == "d")] | length')" 0

start --port 0 --release 3.9 --record "$dir/configs.pcap" || exit 1
echo '{"id": "x", "title": "x", "source": [], "text": "x",
	"topic": {"name": "x", "configs": {"message.downconversion.enable": "true"}},
	"steps": [{"endOffset": {"topic": "$topic"}, "expect": {"error": "NONE"}}]}' >"$dir/configs.json"
replay "$dir/configs.json" >/dev/null
stop "$pid"
expect 1 'a config that the release has removed' inspect --quiet "$dir/configs.pcap" --release 4.4
says 'Kafka 4.4 has no topic config message.downconversion.enable'
finish
