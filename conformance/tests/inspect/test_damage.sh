#!/bin/bash
# inspect's verdict on damaged log directories, its repairs, and fakebroker --load. Kafka 4.4.0 wrote the files;
# `make check-damage` compares the same kinds of damage with a running Kafka.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. conformance/tests/inspect/damage.sh

fresh
expect 0 'undamaged' inspect "$logs"
equal '--quiet lists no intact file' "$(grep -cE '\.(log|index|snapshot)' "$dir/log")" 0
echo '{"multipleOf": 0.01}' >"$dir/caveat.json"
expect 1 'a schema with a caveat' inspect --schema "$dir/caveat.json" "$logs"
omits 'files without records get no caveat' 'partition.metadata'
crashed
expect 0 'undamaged after a crash' inspect "$logs"

# ---- segments ----

fresh
zero "$(file "$plain" 37 log)" 520 300
before=$(find "$logs" -type f -exec cksum {} + | sort)
verdict 'a hole' '^plain-4: consumers will fail at offset 42 '
says 'cause: .*offsets 42 to 44 are damaged; intact batches resume at offset 45, byte 888$'
says '37.log: 9 batches'
equal 'only the damaged segment is listed' "$(grep -c 'log segment$' "$dir/log")" 1
equal 'inspect writes nothing' "$(find "$logs" -type f -exec cksum {} + | sort)" "$before"
start --port 0 --load "t:0=$plain"
equal 'the index leads past the hole' "$(served 65)" 65-124
repair
before=$(find "$logs" -type f -exec cksum {} + | sort)
expect 1 'a second run fails' sh "$dir/repair"
equal 'and changes nothing' "$(find "$logs" -type f -exec cksum {} + | sort)" "$before"
verdict 'the hole, cut out' 'consumers will silently skip offsets 42 to 44$'

crashed
zero "$(file "$plain" 37 log)" 520 300
verdict 'a hole after a crash' 'Kafka will truncate offsets 42 to 124 '
start --port 0 --load "t:0=$plain"
equal 'recovery applies to --load' "$(served beginning)" 0-41

fresh
truncate -s 2700 "$(file "$plain" 0 log)"
verdict 'a torn closed segment' 'consumers will silently skip offsets 34 to 36$'
start --port 0 --load "t:0=$plain"
equal 'is skipped' "$(served beginning)" '0-33 37-124'
check 'with a warning' grep -q 'silently skip offsets 34 to 36' "$err"

fresh
head -c 511 "$(file "$plain" 37 log)" >>"$(file "$plain" 0 log)"
verdict 'an overlap' 'have no known effect on consumers'
start --port 0 --load "t:0=$plain"
equal 'is served once' "$(served beginning)" 0-124
repaired

fresh
cat "$(file "$plain" 37 log)" >>"$(file "$plain" 0 log)"
tail -c +512 "$(file "$plain" 37 log)" >"$dir/rest" && mv "$dir/rest" "$(file "$plain" 37 log)"
repair
equal 'an overlap with the only copy stays' "$(stat -c %s "$(file "$plain" 0 log)")" $((2906 + 2837))

fresh
head -c 511 "$(file "$plain" 68 log)" >"$dir/batch" && put "$dir/batch" 7 '\045'
cat "$dir/batch" >>"$(file "$plain" 0 log)"
verdict 'an overlap with other records' 'consumers will receive different records at offsets 37 to '
repair
equal 'is left to the operator' "$(wc -c <"$dir/repair")" 0

# SEGMENT:BYTE:OCTAL, in a batch between others, in the first of a segment, and in the last of the log
for flip in 37:523:020 37:12:200 103:2062:020; do
	fresh
	IFS=: read -r base at value <<<"$flip"
	cp "$(file "$plain" "$base" log)" "$dir/whole"
	put "$(file "$plain" "$base" log)" "$at" "\\0$value"
	verdict "a flipped leader epoch, $flip" 'a consumer group whose last commit .* can stall or rewind'
	repaired
	check 'the segment is as it was' cmp "$dir/whole" "$(file "$plain" "$base" log)"
done
fresh
cp "$(file "$plain" 68 log)" "$dir/whole"
put "$(file "$plain" 68 log)" 12 '\020' && put "$(file "$plain" 68 log)" 534 '\020'
repaired
check 'two adjacent leader epochs are corrected' cmp "$dir/whole" "$(file "$plain" 68 log)"
fresh
sed -i '3s/^0 /1 /' "$plain/leader-epoch-checkpoint"
expect 1 'a wrong epoch in the checkpoint' inspect "$logs"
says 'cause: +leader-epoch-checkpoint'

fresh
head -c 1000 "$(file "$plain" 37 log)" >"$(file "$plain" 37 log.swap)"
verdict 'a torn .swap beside its original' 'consumers will silently skip'
repaired

fresh
put "$(file "$plain" 37 log)" 520 '\001'
verdict 'a length beyond the file' 'consumers will silently skip offsets 42 to 67$'
start --port 0 --load "t:0=$plain"
equal 'passes on to the next segment' "$(served beginning)" '0-41 68-124'

fresh
tail -c 269 "$(file "$plain" 37 log)" >"$dir/rest" && cat "$dir/rest" >>"$(file "$plain" 37 log)"
verdict 'a repeated batch' 'out of order: offset 67 is followed by offset 65;'
repaired
crashed
truncate -s 1000 "$(file "$plain" 103 log)"
verdict 'a cut active segment after a crash' 'will truncate offsets .*; later offsets, if any, are lost too'
crashed
rm "$(file "$plain" 103 log)" "$(file "$plain" 125 snapshot)" && : >"$logs/replication-offset-checkpoint"
verdict 'a removed active segment whose index remains' 'Kafka will lose offsets 103 to 1[12][0-9] '
fresh
put "$(file "$table" 39 log)" 410 '\x37'
expect 1 'a slightly raised base offset in a compacted segment' inspect "$logs"
says 'cause: .* the batches before and after byte 566 overlap'
repair
check 'neither of two overlapping batches is dropped' test ! -s "$dir/repair"
put "$(file "$table" 39 log)" 760 '\xff\xfe'
expect 1 'damage after two overlapping batches' inspect "$logs"
says 'bytes 566 to 774 '
fresh
put "$(file "$table" 0 log)" 858 '\x1b'
expect 1 'a lowered base offset in a compacted segment' inspect "$logs"
says 'cause: .* the batches before and after byte 851 '
crashed
rm "$(file "$plain" 0 log)" && put "$(file "$plain" 0 index)" 24 '\x7f'
expect 1 'a wrong entry in the index of a lost first segment' inspect "$logs"
omits 'a lost first segment does not raise the log end offset' 'will lose'
fresh
put "$(file "$plain" 0 index)" 6 '\x0b\x58' && printf '0\n1\nplain 4 14\n' >"$logs/log-start-offset-checkpoint"
sed -i '3s/ 0$/ 14/' "$plain/leader-epoch-checkpoint"
verdict 'an index entry that points to the end of its segment' 'consumers will silently skip offsets 14 to 36'
# These outcomes are those of the Java consumer 4.4.0.
fresh
put "$(file "$plain" 37 log)" 511 '\001'
verdict 'a raised base offset' 'consumers will silently skip offsets 42 to 67$'
fresh
last=$(($(stat -c %s "$(file "$plain" 37 log)") - 269))
put "$(file "$plain" 37 log)" $((last + 6)) '\004'
verdict 'a raised base offset in the last batch' 'consumers will fail at offset 1092 with OFFSET_OUT_OF_RANGE'
put "$(file "$plain" 37 log)" $((last + 6)) '\x00\x28'
verdict 'a lowered base offset in the last batch' 'stall at offset 43 and receive offsets 43 to 64 repeatedly'
repaired
fresh
cat "$(file "$plain" 0 log)" >>"$(file "$plain" 37 log)"
verdict 'earlier batches at the end of a segment' 'stall at offset 37 and receive offsets 37 to 67 repeatedly'

fresh
truncate -s 1M "$(file "$plain" 0 log)"
verdict 'zeros after a closed segment' 'consumers will fail at offset 37 '
repaired

fresh
truncate -s +512 "$(file "$plain" 103 log)"
verdict 'zeros after the active segment' 'Kafka will not start'
repaired

crashed
put "$(file "$plain" 37 log)" 511 '\001'
verdict 'a flipped base offset' 'Kafka will not start'
repaired
check 'the segment is as it was' cmp "$(file "$plain" 37 log)" \
	<(tar -xzOf conformance/tests/data/kafka-4.4.0-logs.tar.gz "$(file logs/plain-4 37 log)")

for shutdown in fresh crashed; do
	$shutdown
	cp "$(file "$plain" 103 log)" "$dir/whole" && put "$(file "$plain" 103 log)" 2056 '\020'
	expect 1 "a flipped base offset in the last batch, $shutdown" inspect "$logs"
	says 'cause: .* a batch with a wrong base offset'
	repaired
	check 'the segment is as it was' cmp "$dir/whole" "$(file "$plain" 103 log)"
done

fresh
gzip "$(file "$plain" 37 log)"
verdict 'a compressed segment' 'consumers will silently skip offsets 37 to 67$'
says 'cause: +0+37.log.gz: Kafka ignores this file'

fresh
: >"$(file "$plain" 37 log)" && : >"$(file "$plain" 68 log)"
repair
for base in 37 68; do
	check 'an emptied segment is backdated' test "$(file "$plain" $base log)" -ot "$(file "$plain" 103 log)"
done

crashed
{ head -c 1646 "$(file "$plain" 103 log)" && tail -c 157 "$(file "$plain" 103 log)"; } >"$dir/rest"
mv "$dir/rest" "$(file "$plain" 103 log)" && printf '0\n1\nplain 4 120\n' >"$logs/replication-offset-checkpoint"
expect 1 'a lagging high watermark does not renumber the last batch' inspect "$logs"
says 'offsets 119 to 123 are missing'

fresh
swap "$(file "$plain" 37 log)" "$(file "$plain" 68 log)"
verdict 'swapped segments' 'consumers will silently skip offsets 37 to 67$'
now=$((now + 7 * 24 * 3600 * 1000)) verdict 'a week later' 'Kafka will delete offsets 37 to 67 at its first retention'
repaired
fresh
cp "$(file "$plain" 37 log)" "$(file "$plain" 500 log)"
expect 1 'a copy under a wrong name' inspect "$logs"
omits 'is taken for one' 'both contain'
cp "$(file "$ledger" 39 log)" "$(file "$plain" 500 log)"
expect 1 'a segment of another partition' inspect "$logs"
says '500.log: this segment and 0+37.log both contain offset'

for lost in '0 cannot read offsets 0 to 36' '37 skip offsets 37 to 67' '103 lose offsets 103 to 124'; do
	fresh
	rm "$(file "$plain" "${lost%% *}" '')"*
	verdict "segment ${lost%% *} is removed" "${lost#* }"
done
fresh
rm "$(file "$table" 39 log)"
verdict 'a compacted segment is removed' '^table-1: consumers will silently skip offsets .* to 7[0-9]$'
rm "$(file "$table" 39 '')"*index
expect 1 'with its indexes' inspect "$logs"
says 'its producer snapshot remains'
rm "$(file "$table" 39 snapshot)"
expect 1 'with all its files' inspect "$logs"
says "the gap includes an active producer's last batch"
rm "$table"/*{075,109,144}.snapshot
expect 0 'the snapshot of a restart may lie in a gap' inspect "$logs"
touch "$(file "$table" 39 '')"{log,index,timeindex}
cp "$(file "$metadata" 123 snapshot)" "$(file "$table" 39 snapshot)"
expect 0 'a segment that compaction has emptied keeps its snapshot' inspect "$logs"
crashed
rm "$(file "$table" 75 '')"*
expect 1 'the last compacted segment is removed' inspect "$logs"
says "a completed compaction does not explain the gap"
: >"$(file "$table" 39 log.cleaned)"
expect 0 'a crash during the next pass of the cleaner' inspect "$logs"
crashed
expired "$plain" 0
expect 0 'a crash during a retention check' inspect "$logs"
sed -i '3s/ 0$/ 5/' "$plain/leader-epoch-checkpoint"
expect 0 'also after DeleteRecords' inspect "$logs"
rm "$(file "$plain" 37 '')"*
verdict 'but not with another segment removed' 'the log will start at offset 68'
crashed && expired "$plain" 0 && mv "$(file "$plain" 37 log)"{,.deleted}
expect 0 'a crash between the renames of one segment' inspect "$logs"
mv "$(file "$plain" 68 log)"{,.deleted}
expect 1 'two segments cannot be half renamed' inspect "$logs"
crashed && expired "$table" 0
expect 0 'retention of a compacted segment' inspect --topic-config cleanup.policy=compact,delete "$logs"
expect 1 'retention without the delete policy' inspect "$logs"
rm "$(file "$table" 39 '')"* "$(file "$table" 75 '')"*
expect 1 'lost segments after an expired one' inspect --topic-config cleanup.policy=compact,delete "$logs"
fresh && expired "$table" 75
rm "$(file "$table" 39 '')"* && cp "$(file "$table" 0 log)"{,.deleted}
expect 1 'a merge of segments does not explain an earlier lost one' inspect "$logs"
fresh
rm "$(file "$table" 75 '')"* && cp "$(file "$table" 0 log)"{,.deleted}
for name in "$(file "$table" 39 '')"*; do mv "$name"{,.deleted}; done
expect 1 'a merge of segments does not explain a later lost one' inspect "$logs"
fresh
for name in "$(file "$table" 75 '')"*; do mv "$name"{,.deleted}; done
cp "$(file "$table" 39 log)"{,.deleted}
expect 0 'a shutdown just after the cleaner has merged segments' inspect "$logs"
crashed
cp "$(file "$table" 39 snapshot)" "$(file "$table" 38 snapshot)"
expect 0 'a producer snapshot from log recovery' inspect "$logs"
printf '0\n1\ntable 1 109\n' >"$logs/recovery-point-offset-checkpoint"
expect 1 'a stray snapshot below the recovery point' inspect "$logs"
fresh
rm -r "$table"
verdict 'a partition is removed' 'recreate table-1 as an empty partition'

for base in 0 37 103; do
	fresh
	mv "$(file "$plain" $base log)"{,.deleted}
	expect 1 "segment $base is renamed" inspect "$logs"
	says 'cause: .*log.deleted: this segment holds the missing offsets .*, but is marked for deletion'
	repaired
done
fresh
cp "$(file "$plain" 37 log)"{,.deleted}
rm "$(file "$plain" 68 '')"*
repair
check 'a .deleted file with nothing that is missing stays' test -e "$(file "$plain" 37 log.deleted)"

# ---- transactions ----

committed='0-4 12-14 16-24 35-40 42-44 50-54 65-68 70-79 92-92 94-102'
# keeps WHAT OFFSETS: after the repair, read_committed consumers get them.
keeps() {
	repair
	start --port 0 --load "t:0=$ledger"
	equal "$1" "$(served beginning)" "$2"
}
fresh
zero "$(file "$ledger" 0 log)" 700 20
keeps 'a lost abort marker is written again' "$committed"
expect 0 'which leaves nothing to report' inspect "$logs"
fresh
zero "$(file "$ledger" 0 log)" 1770 20
keeps 'so is a commit marker before an abort' "$committed"
fresh
truncate -s 2412 "$(file "$ledger" 77 log)"
keeps 'and the last marker of the log' "$committed"
crashed
zero "$(file "$ledger" 0 log)" 700 20
verdict 'a marker is lost in a crash' 'Kafka will truncate offsets 11 to 107'
says 'read_committed consumers will stall at offset 6,'
repaired
fresh
rm "$(file "$ledger" 77 log)"
keeps 'a marker in a lost segment' '0-4 12-14 16-24 35-40 42-44 50-54 65-68 70-76'
fresh
zero "$(file "$ledger" 39 log)" 0 2958
expect 1 'a segment without an intact batch' inspect "$logs"
says 'the commit marker for the transaction of producer [0-9]* at offsets 35 to 38 is lost'
fresh
put "$(file "$ledger" 0 log)" 685 '\001'
keeps 'a marker with a wrong offset is not written twice' "$committed"
fresh
rm "$(file "$ledger" 39 '')"*
expect 1 'a marker is lost with its index' inspect "$logs"
says 'do not show whether the records at offsets 35 to 38 of producer [0-9]* were committed or aborted'
fresh
put "$(file "$ledger" 0 txnindex)" 17 '\x14'
verdict 'an aborted transaction that begins after its marker' 'will receive aborted records'
says 'can miss committed records of producer [0-9]+ within offsets 20 to 38'
put "$(file "$ledger" 0 txnindex)" 9 '\x63'
expect 1 'an aborted transaction of an unknown producer' inspect "$logs"
omits 'an unknown producer has no committed records to hide' 'can miss'
fresh
swap "$(file "$ledger" 0 txnindex)" "$(file "$ledger" 39 txnindex)"
start --port 0 --load "t:0=$ledger"
equal 'swapped transaction indexes hide nothing' "$(served beginning)" \
	'0-4 6-10 12-14 16-24 26-33 35-40 42-44 50-54 65-68 70-79 92-92 94-102'
keeps 'and are rebuilt' "$committed"

# ---- a running broker ----

# Holds the log directory's lock during the inspection, as Kafka does.
inspect_live() {
	python3 -c 'import fcntl, subprocess, sys
lock = open(sys.argv[1], "w")
fcntl.lockf(lock, fcntl.LOCK_EX)
sys.exit(subprocess.call(sys.argv[2:]))' "$logs/.lock" "$build/conformance" inspect --quiet "$logs"
}
fresh
: >"$(file "$plain" 103 snapshot)" && truncate -s +1001 "$(file "$plain" 103 timeindex)"
expect 0 'files that a running broker is writing' inspect_live
expect 1 'are damaged if it has stopped' inspect "$logs"
: >"$(file "$plain" 68 snapshot)"
expect 1 'or if their segment is closed' inspect_live
fresh
printf 'version: 0\ntopic_id: ZGVsZXRlZCB0b3BpYyBpZA' >"$plain/partition.metadata"
touch -d '1 hour' "$plain/partition.metadata" && printf '0\n1\nplain 4 500\n' >"$logs/log-start-offset-checkpoint"
expect 0 'a topic that is recreated during the inspection' inspect_live
touch -d '1 hour ago' "$plain/partition.metadata"
expect 1 'an older wrong topic id' inspect_live
fresh
truncate -s 0 "$(file "$plain" 103 log)"
expect 1 'an active segment that is shorter than its index' inspect_live
says '^plain-4: consumers '

# ---- unknown topics ----

fresh
cp -r "$plain" "$logs/unknown-0"
verdict 'a partition from another cluster' '^unknown-0: Kafka will rename the directory as a stray partition'
printf '0\n1\nunknown 0 125\n' >"$logs/recovery-point-offset-checkpoint"
verdict 'a topic that the only controller has forgotten' \
	'will not serve 1 partition .* its topic is missing from the cluster metadata'

# ---- a partition alone ----

fresh
mkdir "$dir/alone"
mv "$plain" "$dir/alone"
rm "$(file "$dir/alone/plain-4" 37 '')"*
expect 0 'a gap that compaction may have left' inspect "$dir/alone/plain-4"
says 'note: there is a gap at offsets 37 to 67'
expect 1 'unless the policy is known' inspect --topic-config cleanup.policy=delete "$dir/alone/plain-4"
cp "$(file "$dir/alone/plain-4" 68 index)" "$dir/68_xAbC.index"
expect 0 'an index in the cache of tiered storage' "$build/conformance" inspect "$dir/68_xAbC.index"
says 'entry 0 +offset 77 at byte 522'
finish
