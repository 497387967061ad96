#!/bin/bash
# fakebroker --record, a real client, conformance inspect and replay together. Nothing here sleeps: a broker is ready
# when its line comes.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
conformance() { timeout 60 "$build/conformance" "$@"; }
# send ADDRESS HEX: on a connection of its own, and reads until the broker closes.
send() {
	exec 3<>"/dev/tcp/${1%:*}/${1##*:}" || return 1
	printf '%s' "$2" | tr -d ' ' | tr a-f A-F | basenc --base16 -d >&3
	cat <&3 >/dev/null
	exec 3>&-
}
client() {
	timeout 60 kcat -b "$bootstrap" -X fetch.wait.max.ms=20 -X topic.metadata.refresh.fast.interval.ms=20 "$@"
}


# ---- a session: records of several sizes, compressed ones, acks=0, frames that are none ----

start --port 0 --threads 4 --nodes 3 --record "$dir/session.pcap"
seq 1 200 | client -P -t numbers -z zstd >/dev/null 2>&1
head -c 150000 /dev/zero | tr '\0' x | client -P -t large -D '|' >/dev/null 2>&1
echo last | client -P -t numbers -X acks=0 >/dev/null 2>&1
for i in 1 2; do client -C -t numbers -e -q >"$dir/got.$i" 2>/dev/null & readers[i]=$!; done
for i in 1 2; do wait "${readers[i]}"; done
client -C -t large -e -q >"$dir/large" 2>/dev/null
equal 'what the client reads' "$(wc -l <"$dir/got.2") $(wc -c <"$dir/large")" '201 150001'
for address in ${bootstrap//,/ }; do kcat -b "$address" -L -m 60 >/dev/null 2>&1; done
first=${bootstrap%%,*}
send "$first" '00000010 03e7 0001 00000001 0002 6162 00000000'    # an API that there is not
send "$first" '0000000c 0003 0001 00000009 0002 6d65'                 # a body that ends too early
send "$first" 'ffffff00'
kill -9 "$pid"
wait "$pid" 2>/dev/null

expect 1 'the recording' conformance inspect --brief "$dir/session.pcap"
says '3 errors; first at request of exchange [0-9]+: '
says 'Produce [0-9]+, [0-9]+ bytes, response after'
says 'Fetch [0-9]+, [0-9]+ bytes, response after .* with [0-9]{6} bytes'
says 'remark +acks=0: no response is expected'
says 'wrong: invalid frame size'
equal 'brokers in it' "$(grep -oE 'broker 127[^,]*' "$dir/log" | sort -u | wc -l)" 3
equal 'connections without a beginning, holes or other than Kafka' \
	"$(grep -cE 'not captured|missing|begin as Kafka' "$dir/log")" 0
expect 0 'requests of one API' conformance inspect --brief --api Produce "$dir/session.pcap"
says '20[0-9] records, nothing wrong; [0-9]+ other request\(s\) not checked, only the selected ones$'
produce=$(grep -oE 'exchange [0-9]+' "$dir/log" | head -1)
expect 0 'one of them' conformance inspect --exchange "${produce#* }" "$dir/session.pcap"
says 'value +"1"'
if command -v tshark >/dev/null; then
	ports=()
	for address in ${bootstrap//,/ }; do ports+=(-d "tcp.port==${address##*:},kafka"); done
	tshark -r "$dir/session.pcap" "${ports[@]}" -o tcp.check_checksum:TRUE -o ip.check_checksum:TRUE \
		-Y 'tcp.checksum.status == 0 or ip.checksum.status == 0 or tcp.analysis.lost_segment' \
		>"$dir/log" 2>/dev/null || bad 'tshark cannot read the capture'
	equal 'packets that tshark finds wrong' "$(wc -l <"$dir/log")" 0
fi

# ---- once more ----

start --port 0 --nodes 3
expect 0 'replay' conformance replay --verbose "$dir/session.pcap" --bootstrap-server "${bootstrap%%,*}"
says 'Produce +[0-9]+  same$'
says 'Fetch +[0-9]+  same$'
says 'unknown +1  same$'
says '^SAME: [0-9]+ requests compared; [0-9]+ not checked; [0-9]+ left out \(discovery'
equal 'records after it' "$(client -C -t numbers -e -q 2>/dev/null | wc -l)" 201
# Cut inside the large record's value, which is never a packet boundary.
read -r at < <(grep -aobm1 'x\{100\}' "$dir/session.pcap")
head -c $((${at%:*} + 50)) "$dir/session.pcap" >"$dir/cut.pcap"
start --port 0 --nodes 3
expect 4 'replay of a part of it' conformance replay "$dir/cut.pcap" --bootstrap-server "${bootstrap%%,*}"
says '^the capture is incomplete: packet [0-9]+, at byte [0-9]+, is cut off by the end of the file$'
start --port 0 --nodes 3 --set message.max.bytes=100000
expect 1 'replay where large records are refused' conformance replay "$dir/session.pcap" \
	--bootstrap-server "${bootstrap%%,*}"
says '^different: Produce: expected NONE, got MESSAGE_TOO_LARGE for large-0 '
kill -9 "$pid"
wait "$pid" 2>/dev/null
expect 3 'replay to nobody' conformance replay "$dir/session.pcap" --bootstrap-server "${bootstrap%%,*}"
says 'Connection refused'
expect 2 'replay to nowhere' conformance replay "$dir/session.pcap"
says 'use --bootstrap-server'

# A Metadata request for the topics a and b, of which only a exists. Discovery is compared if there is nothing else.
echo '{"topics": [{"name": "a"}]}' >"$dir/a.json"
start --port 0 --set auto.create.topics.enable=false --record "$dir/unknown.pcap" "$dir/a.json"
send "$bootstrap" '00000014 0003 0001 00000001 ffff 00000002 0001 61 0001 62  ffffff00'
start --port 0 --set auto.create.topics.enable=false
expect 0 'only the topic that existed is created' conformance replay "$dir/unknown.pcap" -b "$bootstrap"
equal 'the topics' "$(client -L -J | jq -c '[.topics[].topic]')" '["a"]'

# ---- --topic-config and an existing topic ----

echo '{"topics": [{"name": "a", "config": {"retention.ms": "86400000"}}]}' >"$dir/a.json"
start --port 0 "$dir/a.json"
echo record | client -P -t a
conformance capture -b "$bootstrap" --topic a --offset 0 --out "$dir/a.batches" >/dev/null
expect 2 'a config that the topic lacks' conformance replay "$dir/a.batches" -b "$bootstrap" --topic a \
	--topic-config cleanup.policy=compact
says 'topic-config cleanup.policy cannot be applied: topic a exists'
expect 2 'the same for a capture' conformance replay "$dir/unknown.pcap" -b "$bootstrap" --topic-config retention.ms=1
expect 0 'configs that it has, in any spelling' conformance replay "$dir/a.batches" -b "$bootstrap" --topic a \
	--topic-config retention.ms=+86400000 --topic-config preallocate=FALSE \
	--topic-config min.cleanable.dirty.ratio=.50
equal 'only that replay has written' "$(client -C -t a -e -q | wc -l)" 2

# ---- a client that breaks off, and one that resets; a broker that is asked to end ----

start --port 0 --record "$dir/ends.pcap"
exec 3<>"/dev/tcp/${bootstrap%:*}/${bootstrap##*:}"
printf '\0\0\0\012\0\022\0\0\0\0\0\007\377\377' >&3
head -c 8 <&3 >/dev/null                       # the rest of the answer stays unread: closing resets
exec 3>&-
exec 3<>"/dev/tcp/${bootstrap%:*}/${bootstrap##*:}"
printf '\0\0\0\012\0\022\0\0\0\0' >&3
exec 3>&-
exec 3<>"/dev/tcp/${bootstrap%:*}/${bootstrap##*:}"
printf '\0\0\0\012\0\022\0\0\0\0\0\007\377\377' >&3
head -c 8 <&3 >/dev/null
kill -TERM "$pid"
wait "$pid"
exec 3>&-
expect 1 'connections that break off' conformance inspect --brief "$dir/ends.pcap"
says 'connection 1 .* 1 exchange, 14 request bytes, [0-9]+ response bytes, reset'
says 'wrong: the connection ended before the frame was complete'
says 'connection 3 .* 1 exchange, 14 request bytes, [0-9]+ response bytes, closed'

# ---- a Fetch that waits when the broker is stopped, and one that the broker rejects ----

fetch='0000001f 0001 0004 00000001 ffff ffffffff 0000ea60 00000001 00100000 00 00000000'
start --port 0 --record "$dir/waiting.pcap"
echo record | client -P -t a
rules '{"match": {"api": "Fetch", "nth": 2}, "action": {"hold": true}}'
send "$bootstrap" "$fetch $fetch 0000000a 0012 0000 00000002 ffff" &
check 'the Fetch has arrived' has_hits 1 1
stop "$pid"
expect 0 'a pending Fetch is no rejection' conformance inspect --quiet "$dir/waiting.pcap"
says 'nothing wrong; [12] request\(s\) still pending'
start --port 0
expect 0 'and no difference' conformance replay --verbose "$dir/waiting.pcap" -b "$bootstrap"
says 'Fetch +4  not checked: the capture has no response'
start --port 0 --record "$dir/rejected.pcap"
rules '{"match": {"api": "Fetch"}, "action": {"close": true}}'
send "$bootstrap" "$fetch"
stop "$pid"
expect 4 'a Fetch that was never served' conformance inspect --quiet "$dir/rejected.pcap"
rm "$dir/rejected.pcap"
start --port 0 --record "$dir/rejected.pcap"
rules '{"match": {"api": "Fetch", "nth": 2}, "action": {"close": true}}'
send "$bootstrap" "$fetch $fetch"
echo record | client -P -t a
stop "$pid"
expect 4 'a client that has to reconnect' conformance inspect --quiet "$dir/rejected.pcap"
says 'Fetch got no response before the broker disconnected'

# ---- a file that cannot be written, and one that cannot be written any more ----

"$build/fakebroker" --port 0 --record "$dir/no/such/file" >"$dir/log" 2>&1
equal 'exit code without a file' $? 2
says 'no/such/file: No such file or directory'
(ulimit -f 16 && exec "$build/fakebroker" --port 0 --record "$dir/full.pcap") >"$dir/fifo" 2>"$dir/full.err" &
pid=$!
pids+=("$pid")
line=
IFS= read -r -t 20 line <"$dir/fifo"
bootstrap=${line#*bootstrap=} bootstrap=${bootstrap%% *}
for i in 1 2; do head -c 50000 /dev/zero | tr '\0' x | client -P -t large -D '|' >/dev/null 2>&1; done
equal 'records of a broker that cannot record' "$(client -C -t large -e -q 2>/dev/null | wc -l)" 2
cp "$dir/full.err" "$dir/log"
says 'ERROR --record .*full.pcap: File too large: recording has stopped'
equal 'lines about it' "$(grep -c 'recording has stopped' "$dir/log")" 1
timeout 60 "$build/conformance" inspect --brief "$dir/full.pcap" >"$dir/log" 2>&1
says 'Metadata'
omits 'packets that are cut off' 'cut off'

finish
