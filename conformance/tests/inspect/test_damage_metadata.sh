#!/bin/bash
# inspect's verdict on a damaged metadata log and its snapshots, and its repairs.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. conformance/tests/inspect/damage.sh

fresh
zero "$metadata/00000000000000000220-0000000002.checkpoint" 1000 512
verdict 'a damaged metadata snapshot' 'Kafka will not start'
repaired
old=$metadata/00000000000000000062-0000000001.checkpoint new=$metadata/00000000000000000220-0000000002.checkpoint
fresh
tail -c +84 "$new" >"$dir/rest" && cat "$dir/rest" >>"$new"
verdict 'repeated batches in a metadata snapshot' 'Kafka will not start: .* creates a topic twice'
repaired
fresh
rm "$new" && tail -c +8827 "$(file "$metadata" 0 log)" >"$dir/rest"
cat "$dir/rest" >>"$(file "$metadata" 0 log)"
verdict 'repeated batches in the metadata log' 'Kafka will not start: .* allocates a block of producer ids twice'
repaired
fresh
rm "$new" && mv "$(file "$metadata" 0 log)" "$(file "$metadata" 0 log.deleted)"
verdict 'a metadata segment that is marked for deletion' 'the metadata before offset 171 is missing'
repaired
gzip "$(file "$metadata" 0 log)"
verdict 'a compressed metadata segment' 'the metadata before offset 171 is missing'
says 'cause: +0+.log.gz: Kafka ignores this file'
repair
check 'does not get the log cut' test -s "$(file "$metadata" 171 log)"
rm "$(file "$metadata" 0 '')"*
verdict 'a lost first metadata segment' 'the metadata before offset 171 is missing'
repair
equal 'the log is cut back to the snapshot' "$(find "$metadata" -name '*.log' | wc -l)" 0
fresh
rm "$new" && : >"$(file "$metadata" 0 log)"
verdict 'an emptied metadata segment' 'Kafka will not start'
repair
check 'no empty segment is left after the gap' test ! -e "$(file "$metadata" 171 log)"
# Moves offsets 123 to 170 of the metadata log into a file of their own.
split_metadata() {
	fresh && rm "$old" "$new"
	tail -c +8063 "$(file "$metadata" 0 log)" >"$1" && truncate -s 8062 "$(file "$metadata" 0 log)"
}
# names WHAT: the file is reported, and the log is not cut.
names() {
	expect 1 "$1" inspect "$logs"
	says 'cause: .*: Kafka ignores this file, which may hold the missing offsets'
	repair
	check 'keeps the metadata log whole' test -s "$(file "$metadata" 171 log)"
}
split_metadata "$(file "$metadata" 123 log.part)"
names 'a renamed metadata segment'
split_metadata "$metadata/old-123.log.bak"
names 'one with another name'
fresh
rm "$old" "$new" && cp "$(file "$metadata" 0 log)"{,.bak} && zero "$(file "$metadata" 0 log)" 8062 300
repair
check 'a copy of a damaged metadata segment prevents the cut' test -s "$(file "$metadata" 171 log)"
split_metadata "$(file "$metadata" 123 log.deleted)" && echo junk >>"$(file "$metadata" 123 log.deleted)"
names 'a torn metadata segment that is marked for deletion'
split_metadata "$dir/rest" && cat "$dir/rest" "$(file "$metadata" 171 log)" >"$(file "$metadata" 123 log.deleted)"
names 'one that overlaps the next segment'
split_metadata "$dir/rest" && : >"$(file "$metadata" 150 log)" && echo part >"$new.part"
repair
equal 'a cut leaves no empty segment inside the gap' "$(find "$metadata" -name '*.log' | wc -l)" 1
fresh
rm "$old" "$new" && put "$(file "$metadata" 0 log)" 4354 '\x1d'
expect 1 'a lowered base offset in the metadata log' inspect "$logs"
omits 'is not a repetition' twice
repaired
fresh
swap "$old" "$new"
verdict 'swapped metadata snapshots' 'Kafka will (not start|load a misnamed snapshot)'
says '62-0000000001.checkpoint: the offset or epoch in the file name does not match'
repaired
for name in 222-0000000002 175-0000000002 220-0000000009; do
	fresh
	mv "$new" "${new/220-0000000002/$name}"
	verdict "a metadata snapshot renamed to $name" 'load a misnamed snapshot, and can lose cluster metadata'
	repaired
done

fresh
echo '{"version":0,"brokerEpoch":5}' >"$logs/.kafka_cleanshutdown"
verdict 'a log directory that is older than the metadata' 'one log directory is outdated'
echo '{"version":0,"brokerEpoch":5000}' >"$logs/.kafka_cleanshutdown"
expect 1 'metadata that is older than the log directory' inspect "$logs"
says 'the metadata log is outdated: it ends before offset 5000'

fresh
rm "$plain/partition.metadata" && cp "$new" "${new/220/222}"
repair
check 'no topic id is taken from damaged metadata' test ! -e "$plain/partition.metadata"
fresh
swap {"$plain","$table"}/partition.metadata
verdict 'swapped topic ids' 'will not serve the partition .InconsistentTopicIdException'
repair
check 'get no commands, because the directories may be swapped instead' test ! -s "$dir/repair"
finish
