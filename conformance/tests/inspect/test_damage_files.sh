#!/bin/bash
# inspect's verdict on damaged indexes, checkpoints and other files beside the segments, and its repairs.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. conformance/tests/inspect/damage.sh

fresh
zero "$(file "$plain" 0 timeindex)" 0 60
verdict 'a time index of zeros' 'Kafka will delete offsets 0 to 36 at its first retention check'
expect 1 'without retention' inspect --topic-config retention.ms=-1 "$plain"
says '^plain-4: lookups by timestamp'
repaired

fresh
: >"$(file "$ledger" 39 txnindex)"
verdict 'an empty transaction index' 'read_committed consumers will receive aborted records'
repaired

# The next aborted transaction begins at offset 26. The first offset index entry after that batch is for offset 34.
fresh
put "$(file "$ledger" 0 txnindex)" 33 '\x21'
expect 0 'a lastStableOffset beyond the marker, as followers write it' inspect "$logs"
put "$(file "$ledger" 0 txnindex)" 33 '\x22'
verdict 'a lastStableOffset that hides a transaction' 'can receive aborted records .* offsets 26 to 33,'
cut=$(file "$ledger" 77 log) && cp "$cut" "$dir/whole" && truncate -s -1 "$cut"
expect 1 'and a torn tail as well' inspect "$logs"
says 'can receive aborted records'
cp "$dir/whole" "$cut"
repaired
fresh
put "$(file "$ledger" 77 txnindex)" 62 '\x01'
verdict 'a lastStableOffset beyond the log' 'if a transaction is aborted later'
repaired

# The log ends in an open transaction, as after a shutdown before the last abort marker.
reopen() {
	fresh
	truncate -s 2412 "$(file "$ledger" 77 log)"
	truncate -s 24 "$(file "$ledger" 77 index)" && truncate -s 34 "$(file "$ledger" 77 txnindex)"
	truncate -s 36 "$(file "$ledger" 77 timeindex)"
	rm "$ledger"/*.snapshot
	sed -i 's/^ledger 2 .*/ledger 2 107/' "$logs"/re*-offset-checkpoint
}
reopen
verdict 'no producer snapshots' 'will receive uncommitted records of producer 1001 within offsets 104 to 106$'
repair
check 'the repair forces a replay' test ! -e "$(file "$ledger" 77 index)"
reopen
: >"$(file "$ledger" 107 snapshot)"
expect 1 'an empty producer snapshot' inspect "$logs"
says 'the producer snapshot is empty'
repair
check 'so does the removal of a corrupt snapshot' test ! -e "$(file "$ledger" 77 index)"
reopen
: >"$(file "$ledger" 107 log)"
inspect "$logs" >"$dir/log"
says 'ledger-2: note: read_committed consumers wait at offset 104 '
omits 'an empty active segment without indexes also forces a replay' uncommitted

for name in "$metadata/quorum-state" "$plain/partition.metadata"; do
	fresh
	: >"$name"
	verdict "an empty ${name##*/}" 'Kafka will not start'
	repaired
done
for name in "$logs/recovery-point-offset-checkpoint" "$plain/partition.metadata"; do
	fresh
	sed -i '1s/$/ /' "$name"
	verdict "a blank after the version in ${name##*/}" 'Kafka will not start'
	fresh
	put "$name" 5 '\366'
	verdict "invalid UTF-8 in ${name##*/}" 'Kafka will not start'
done
fresh
: >"$logs/meta.properties"
expect 1 'a broker that cannot start concerns each partition' inspect "$plain"
NODE_ID=1 CLUSTER_ID=a2Fzc2F5LWNoZWNrLW9uZQ repaired
# edited_properties SED-SCRIPT PATTERN
edited_properties() {
	fresh
	sed -i "$1" "$logs/meta.properties"
	verdict "meta.properties after sed $1" "$2"
	NODE_ID=1 CLUSTER_ID=a2Fzc2F5LWNoZWNrLW9uZQ repaired
}
edited_properties '/^directory.id/d' 'partitions will stay offline until a second restart'
edited_properties 's/^directory.id=..../directory.id=XXXX/' 'partitions will stay offline until a second restart'
edited_properties 's/^node.id=.*/node.id=7/' 'Kafka will not start'
edited_properties 's/^directory.id=.*/directory.id=AAAAAAAAAAAAAAAAAAAAAQ/' 'Kafka will not start'
fresh
printf '0\n2\nplain 4 50\nother 0 7\n' >"$logs/log-start-offset-checkpoint"
verdict 'a wrong log start offset' 'Kafka will delete offsets 0 to 49 '
repaired
equal 'other partitions keep theirs' "$(xargs <"$logs/log-start-offset-checkpoint")" '0 2 plain 4 0 other 0 7'
sed -i '3s/ 0$/ 5/' "$plain/leader-epoch-checkpoint" && sed -i '3s/ 0$/ 50/' "$logs/log-start-offset-checkpoint"
repaired
check 'deleted records stay deleted' grep -qx 'plain 4 5' "$logs/log-start-offset-checkpoint"
printf '0\n1\n2 57\n' >"$plain/leader-epoch-checkpoint" && sed -i '3s/ 5$/ 5000/' "$logs/log-start-offset-checkpoint"
repair
check 'unless that would delete a segment' grep -qx 'plain 4 0' "$logs/log-start-offset-checkpoint"
crashed
cp -r "$plain/." "$logs/plain-5" && sed -i '3s/ 0$/ 5/' "$logs/plain-5/leader-epoch-checkpoint"
printf '0\n1\nplain 4 5\n' >"$logs/log-start-offset-checkpoint"
expect 1 'swapped partitions of one topic' inspect "$logs"
says 'cause: +plain-4: the directory may have been swapped with plain-5'
repair
check 'swapped partitions keep their checkpoint' grep -qx 'plain 4 5' "$logs/log-start-offset-checkpoint"
sed -i '3s/ 5$/ 37/' "$logs/plain-5/leader-epoch-checkpoint" "$logs/log-start-offset-checkpoint"
expect 1 'swapped partitions whose log start offset begins a later segment' inspect "$logs"
says 'swapped with plain-5'
rm "$(file "$logs/plain-5" 0 '')"*
expect 1 'a partition that begins at the same offset after retention' inspect "$logs"
omits 'is not taken for a swapped one' swapped
for end in '\r' '\r\n'; do
	fresh
	printf "%s$end" 0 2 'other 0 7' 'plain 4 50' >"$logs/log-start-offset-checkpoint"
	verdict "line ends $end" 'Kafka will delete offsets 0 to 49 '
	repaired
	equal 'the other lines stay' "$(xargs <"$logs/log-start-offset-checkpoint")" '0 2 other 0 7 plain 4 0'
done
crashed
printf '0\n1\nplain 4 50\n' >"$logs/log-start-offset-checkpoint"
verdict 'a wrong log start offset after a crash' 'Kafka will delete offsets 0 to 49 '
sed -i '3s/ 0$/ 50/' "$plain/leader-epoch-checkpoint"
expect 0 'one that DeleteRecords set' inspect "$logs"
fresh
rm "$metadata/quorum-state" && mkfifo "$metadata/quorum-state"
expect 0 'a FIFO is not read' timeout 60 "$build/conformance" inspect --quiet "$logs"
fresh
rm "$plain/partition.metadata"
verdict 'no topic id' 'stray'
repaired
printf 'version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAA' >"$plain/partition.metadata"
verdict 'the zero topic id' 'stray'
repaired
printf 'version: 0\ntopic_id: ZGVsZXRlZCB0b3BpYyBpZA' >"$plain/partition.metadata"
verdict 'the id of a deleted topic' 'stray'
repair
check 'is not replaced' grep -q ZGVsZXRlZCB0b3BpYyBpZA "$plain/partition.metadata"
for shutdown in fresh crashed; do
	$shutdown
	swap "$plain" "$ledger" && sed -i -E '3,$s/[0-9]+$/100/' "$logs/replication-offset-checkpoint"
	expect 1 "swapped directories of two topics, $shutdown" inspect "$logs"
	says 'cause: +ledger-2: the directory may belong to topic plain'
	repair
	equal 'get no new ids' "$(wc -c <"$dir/repair")" 0
done
fresh
swap "$plain" "$ledger" && rm {"$plain","$ledger"}/partition.metadata
repair
equal 'nor if they have lost theirs' "$(wc -c <"$dir/repair")" 0
truncate -s -1 "$(file "$plain" 77 log)"
repair
equal 'nor if one is also torn' "$(wc -c <"$dir/repair")" 0
crashed
: >"$plain/partition.metadata" && truncate -s -1 "$(file "$plain" 103 log)"
repair
check 'a torn tail is no sign of a swap' test -s "$plain/partition.metadata"
fresh
cp "$(file "$plain" 37 log)" "$(file "$plain" 37 bak.log)"
expect 1 'a copy of a segment beside it' inspect "$logs"
says 'cause: +0+37.bak.log: the file name is not an offset'
repaired
mv "$(file "$plain" 37 log)" "$(file "$plain" 37 bak.log)" && : >"$(file "$plain" 37 log)"
expect 1 'a renamed segment beside an empty one' inspect "$logs"
says 'repair: +rename each misnamed segment'
repair
check 'the only copy stays' test -s "$(file "$plain" 37 bak.log)"
truncate -s 1M "$(file "$plain" 37 log)"
expect 1 'or beside a preallocated one' inspect "$logs"
says 'repair: +compare the records of the two files'
repair
check 'the only copy stays' test -s "$(file "$plain" 37 bak.log)"
crashed
printf '0\n1\nplain 99 7\n' >"$logs/replication-offset-checkpoint"
expect 0 'a replica that was just reassigned, and only has a high watermark' inspect "$logs"
crashed
rm -r "$plain"
verdict 'a removed replica that only has a high watermark' 'will recreate plain-4 as an empty partition'
printf '0\n1\nplain 4 0\n' >"$logs/recovery-point-offset-checkpoint"
verdict 'a removed partition with recovery point 0' 'will recreate plain-4 as an empty partition'
fresh
rm -r "$plain" "$logs"/*-checkpoint
verdict 'a partition removed together with the checkpoints' 'will recreate plain-4 as an empty partition'
says 'cause: +plain-4: .* the cluster metadata assigns it to this log directory'
rm -r "$logs"/[a-z]*-[0-9]* "$logs"/__[ct]{onsumer,ransaction}*
expect 0 'a copy of the metadata log alone' inspect "$logs"
fresh
rm "$logs/log-start-offset-checkpoint"
sed -i '3s/ 0$/ 5/' "$plain/leader-epoch-checkpoint"
verdict 'no log start offsets' 'serve the deleted records at offsets 0 to 4 again'
: >"$logs/log-start-offset-checkpoint"
verdict 'an emptied file of log start offsets' 'serve the deleted records at offsets 0 to 4 again'
printf '0\n0\n' >"$logs/log-start-offset-checkpoint"
expect 0 'a first leader epoch that begins late' inspect "$logs"
says 'note: if the records at offsets 0 to 4 were deleted'
fresh
cp "$(file "$plain" 0 log)" "$plain/500.log"
verdict 'a name without padding' 'Kafka will not read 500.log'
fresh
cp -r "$plain" "$plain.bak"
verdict 'a backup in the log directory' 'Kafka will not start: .*plain-4.bak'
repaired
mv "$plain" "$plain.bak"
verdict 'a renamed partition' 'Kafka will not start: .*plain-4.bak'
says 'repair: .*rename it back'
repair
check 'stays in the log directory' test -d "$plain.bak"
mkdir "$plain" && : >"$(file "$plain" 0 log)"
repair
check 'also beside an empty partition' test -d "$plain.bak"
fresh
mv "$metadata" "$metadata.bak"
repair
check 'and so does a renamed metadata log' test -d "$metadata.bak"
fresh
cp "$(file "$plain" 0 log)" "$logs/__consumer_offsets-0"
verdict 'damage in an internal topic' 'groups stored in this partition can lose committed offsets'

fresh
mv "$plain" "$dir/volume-9" && ln -s "$dir/volume-9" "$plain"
expect 0 'a partition that is a symbolic link' inspect "$logs"
printf '0\n1\nplain 4 50\n' >"$logs/log-start-offset-checkpoint"
expect 1 'has the name and the broker of the link' inspect "$plain"
says '^plain-4: Kafka will delete offsets 0 to 49 '
repaired
fresh
rm -r "$metadata" "$plain/partition.metadata"
printf 'version=0\nbroker.id=1\n' >"$logs/meta.properties"
: >"$logs/.kafka_cleanshutdown"
expect 0 'a broker that uses ZooKeeper' inspect "$logs"
says 'note: this broker uses ZooKeeper.* Kafka 4 will rename every partition as stray'
expect 1 'and a release without ZooKeeper' inspect "$logs" --release 4.4
says 'repair: +migrate the cluster from ZooKeeper'
finish
