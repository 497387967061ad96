#!/bin/bash
# Failures that a capture must show, and the incidents that it gives.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
inspect() { "$build/conformance" inspect "$@"; }
replay() { "$build/conformance" replay -b "$bootstrap" "$@"; }
# record NAME [OPTION...]: starts a broker that records to $pcap.
record() { pcap=$dir/$1.pcap && start --port 0 --record "$pcap" "${@:2}" || exit 1; }
# on_new_broker [OPTION...]: replaces the last broker.
on_new_broker() { stop "$pid" && start --port 0 "$@" || exit 1; }
# send HEX...: sends each request of client "me" on a new connection, all from one port, and awaits its response.
send() {
	python3 - "${bootstrap##*:}" "$@" <<-'PYTHON'
		import socket, struct, sys
		port = 0
		for request in map(bytes.fromhex, sys.argv[2:]):
		    with socket.socket() as client:
		        client.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
		        client.bind(("127.0.0.1", port))
		        client.connect(("127.0.0.1", int(sys.argv[1])))
		        port = client.getsockname()[1]
		        frame = request[:4] + b"\0\0\0\1\0\2me" + request[4:]
		        client.sendall(struct.pack(">I", len(frame)) + frame)
		        client.recv(struct.unpack(">I", client.recv(4, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)
		        client.shutdown(socket.SHUT_WR)
		        client.recv(1)
		        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
	PYTHON
}
metadata='0003 0004 00000001 0001 74 00'
create='0013 0002 00000001 0001 74 00000001 0001 00000000 00000000 00001388 00'
heartbeat='000c 0000 0001 67 00000001 0001 6d'

# ---- causes that fit the batch, and versions that the target lacks ----

record corrupt
rules '{"match": {"api": "Produce"}, "action": {"error": "CORRUPT_MESSAGE"}}'
kcat -b "$bootstrap" -P -t t -K: -X retries=0 <<<key:value 2>/dev/null
rules '{"match": {"api": "Produce"}, "action": {"error": "INVALID_RECORD"}}'
kcat -b "$bootstrap" -P -t t -K: -X retries=0 <<<key:value 2>/dev/null
rejecting=$bootstrap
on_new_broker <(echo '{"timeline": [{"atMs": 0, "capApiVersions": {"api": "Metadata", "max": 3}}]}')
expect 1 'intact batches with a key that are rejected' inspect --quiet "$pcap"
says 'CORRUPT_MESSAGE \(2\), which damage to its bytes after the point of capture can cause'
says 'INVALID_RECORD \(87\), which a record validator can cause'
says "CORRUPT_MESSAGE for client rdkafka on topic t .*, by $rejecting\)"
expect '1 4' 'a target without the recorded version of Metadata' replay "$pcap"
says '^assumed: clients fall back from Metadata v[0-9]+ to v3'

# ---- errors that last ----

record missing
kcat -b "$bootstrap" -P -t other <<<accepted
send "$metadata"
on_new_broker
expect 4 'a topic that stays unknown' inspect --quiet "$pcap"
says 'UNKNOWN_TOPIC_OR_PARTITION in Metadata for client me on topic t .*no later request succeeded'
expect 2 'is no incident' inspect "$pcap" --to-incident "$dir/none.json"
expect 0 'and is named by replay' replay "$pcap"
says '^not replayed: UNKNOWN_TOPIC_OR_PARTITION in Metadata for client me on topic t '
record created
send "$metadata" "$create"
expect 0 'a topic that is then created' inspect --quiet "$pcap"
record deleted
send "$create" '0014 0001 00000001 0001 74 00001388' "$metadata"
expect 4 'a topic that another program with the same client id has deleted' inspect --quiet "$pcap"
record evicted
rules '{"match": {"api": "Heartbeat"}, "action": {"error": "UNKNOWN_MEMBER_ID"}}'
send "$heartbeat"
expect 4 'an evicted member' inspect --quiet "$pcap"
says 'UNKNOWN_MEMBER_ID in Heartbeat for client me .*evicted'
record moved
rules '{"match": {"api": "Heartbeat"}, "action": {"error": "NOT_COORDINATOR"}}'
send "$heartbeat"
expect 0 'a client that is sent to another broker' inspect --quiet "$pcap"
send "$heartbeat" "$heartbeat"
expect 4 'again and again, from one port' inspect --quiet "$pcap"
says 'NOT_COORDINATOR in Heartbeat for client me \(3 requests'

# ---- incidents ----

echo '{"topics": [{"name": "small", "config": {"max.message.bytes": "200"}}, {"name": "two", "partitions": 2}]}' \
	>"$dir/scenario.json"
record large "$dir/scenario.json"
rules '{"match": {"api": "Heartbeat"}, "action": {"error": "GROUP_AUTHORIZATION_FAILED"}}'
send "$heartbeat"
printf '%0300d\n' 0 | kcat -b "$bootstrap" -P -t small 2>/dev/null
expect 0 'a rejected batch after a denial' inspect "$pcap" --to-incident "$dir/large.json" --no-mask
equal 'only its owner reads unmasked records' "$(stat -c %a "$dir/large.json")" 600
says '^The export has assumed max.message.bytes=.*--topic-config'
expect 0 'with the real limit' inspect "$pcap" --to-incident "$dir/large.json" --no-mask \
	--topic-config max.message.bytes=200
omits 'nothing is assumed' assumed
holds "$dir/large.json" '.topic == {name: "small", configs: {"max.message.bytes": "200"}}'
for partition in 0 1; do
	seq 3 | sed "s/^/partition $partition, /" | kcat -b "$bootstrap" -P -t two -p $partition
done
timeout 60 kcat -b "$bootstrap" -C -t two -e -q -X fetch.wait.max.ms=10 >/dev/null
expect 2 'an offset that two partitions have' inspect "$pcap" --to-incident "$dir/two.json" --offset 2
says 'choose one with --partition'
expect 0 'of one of them' inspect "$pcap" --to-incident "$dir/two.json" --offset 2 --partition 1 --no-mask
expect 0 'is that batch' inspect "$dir/two.json"
says 'partition 1, 3'
on_new_broker --set log.message.timestamp.type=LogAppendTime
expect 1 'a target that replaces timestamps' replay "$pcap" --api Produce
says '^different: Produce: the target replaces the timestamps in topic two'

record denied
rules '{"match": {"api": "Produce"}, "action": {"error": "TOPIC_AUTHORIZATION_FAILED"}}'
kcat -b "$bootstrap" -P -t secret <<<denied 2>/dev/null
on_new_broker
expect 4 'a denial' replay "$pcap"
says "depends on the cluster's ACLs"

record config
send "${create/00000000 00000000/00000000 00000001 000c $(printf retention.ms | basenc --base16) 0001 78}"
expect 0 'a rejected config' inspect "$pcap" --to-incident "$dir/config.json"
says 'invalid topic config retention.ms'
expect 0 'is rejected again' replay "$dir/config.json"
says 'INVALID_CONFIG'
rules '{"match": {"api": "CreateTopics"}, "action": {"set": {"topics.errorCode": 0}}}'
expect 1 'unless the broker accepts it' replay "$dir/config.json"

# ---- large captures ----

echo '{"topics": [{"name": "w", "partitions": 2100}]}' >"$dir/scenario.json"
record wide "$dir/scenario.json"
send '0002 0001 ffffffff 00000001 0001 77 00000001 00000800 ffffffffffffffff' # ListOffsets of w-2048
on_new_broker
expect 4 'more partitions than the replay creates' replay "$pcap"
says 'creates at most 2000 partitions'
no_delay=(--set group.initial.rebalance.delay.ms=0)
record members "${no_delay[@]}"
python3 - "${bootstrap##*:}" <<-'PYTHON'
	import socket, struct, sys
	client = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
	def call(api, body):
	    client.sendall(struct.pack(">Ihhih", len(body) + 13, api, 0, 1, -1) + b"\0\1g" + body)
	    return client.recv(struct.unpack(">I", client.recv(4, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)
	call(10, b"")  # FindCoordinator, then JoinGroup and LeaveGroup
	for _ in range(100):
	    joined = call(11, b"\0\0\x27\x10\0\0\0\1t\0\0\0\1\0\1p\0\0\0\0")
	    call(13, joined[13 : 15 + joined[14]])
PYTHON
on_new_broker "${no_delay[@]}"
with_few_files() (ulimit -n 50 && replay "$pcap")
expect 0 'more successive members than open files' with_few_files
says '^SAME: 200 requests'

# ---- starts that cannot be set up ----

on_new_broker
expect 0 'a capture that begins during a rebalance' replay conformance/tests/data/captures/rebalancing.pcap
says 'its rebalance began before the capture'
expect 4 'a transaction that timed out' replay conformance/tests/data/captures/transaction-timeout.pcap
says '^not checked: EndTxn: .*transaction.timeout.ms'
record repeated <(echo '{"topics": [{"name": "t"}], "rules": [{"match": {"api": "Metadata"}, "action": {"edits": [
	{"edit": "duplicate", "at": "topics[0]"}, {"edit": "set-length", "at": "topics", "value": 2}]}}]}')
send "$metadata"
expect 0 'a response that repeats a topic' inspect --quiet "$pcap"
says '1 response.s. list a topic more often than the request.*Metadata in exchange 1, topic t'
finish
