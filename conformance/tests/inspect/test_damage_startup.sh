#!/bin/bash
# Findings of inspect that do not depend on damaged bytes in a segment, and gaps that are no loss.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. conformance/tests/inspect/damage.sh

fresh
stray=$logs/gone-0.0123456789abcdef0123456789abcdef-stray
cp -r "$plain" "$stray"
expect 0 'an intact stray directory' inspect "$logs"
says 'does not serve the records in -stray directories'
mkdir "$dir/only"
cp -r "$logs/meta.properties" "$metadata" "$stray" "$dir/only"
expect 1 'nothing but partitions that the metadata lacks' inspect "$dir/only"
says 'Kafka has renamed all partitions as stray'
mv "$plain" "$plain.${stray##*.}"
verdict 'a partition that exists only as a stray' 'will recreate plain-4'
says 'cause: +plain-4.*-stray: this directory may hold the records'
mv "$plain.${stray##*.}" "$plain"
mkdir "$dir/pretty" && jq . "$metadata/quorum-state" >"$dir/pretty/quorum-state"
expect 1 'quorum-state on several lines' inspect "$dir/pretty/quorum-state"
head -c 8 /dev/zero >"$stray/leader-epoch-checkpoint"
verdict 'a stray directory with a malformed file' 'will not start: it cannot parse leader-epoch-checkpoint in gone-0'
expect 1 'partitions that are named one by one' inspect "$plain" "$ledger"
equal 'each verdict has the cause' "$(grep -c 'cause: +gone-0' -E "$dir/log")" 2
repaired

touch "$logs/.lock"
# Only root can give a file away, so other users test the modes alone.
[ "$(id -u)" != 0 ] || chown -R 1000:1000 "$logs"
chmod a-w "$plain"/*.snapshot "$logs"/*-checkpoint "$logs/meta.properties"
expect 0 'read-only files that Kafka only reads' inspect "$logs"
cp -p "$logs"/replication-offset-checkpoint{,.tmp}
verdict 'a leftover that Kafka must overwrite' 'when it first needs replication-offset-checkpoint.tmp'
chmod a-w "$logs/.lock" "$ledger"/*.log
verdict 'read-only segments' 'will not start: its OS user has no access'
says 'ledger-2: Kafka will not start'
says '\.lock: user [0-9]+, who is assumed to run the broker, cannot write this file'
repaired
if [ "$(id -u)" = 0 ]; then
	chown 0 "$logs" && chmod go-w "$logs"
	expect 0 'a directory that root may have made for a copy' inspect "$logs"
	says 'only root can write this directory, but user 1000'
	chown 1000 "$logs"
	chown -R 0:0 "$plain"
	verdict 'a partition that belongs to root' 'plain-4: Kafka will not start'
	chown 0 "$logs" && chmod g+w "$logs"
	verdict 'the same on a volume that belongs to root' 'plain-4: Kafka will not start'
	repaired
fi
chmod -R a-w "$logs"
expect 0 'a read-only copy' inspect "$logs"
chmod -R u+w "$logs"

# wrappers FIRST:LAST...: a segment of gzip messages of magic 0 with these offsets.
wrappers() {
	python3 -c 'import gzip, struct, sys, zlib
def message(offset, codec, value):
    body = struct.pack(">bbii", 0, codec, -1, len(value)) + value
    return struct.pack(">qiI", offset, len(body) + 4, zlib.crc32(body)) + body
for first, last in (map(int, word.split(":")) for word in sys.argv[1:]):
    inner = b"".join(message(offset, 0, b"v") for offset in range(first, last + 1))
    sys.stdout.buffer.write(message(last, 1, gzip.compress(inner)))' "$@"
}
old=$dir/old-0
mkdir "$old"
wrappers 0:3 4:5 >"$(file "$old" 0 log)"
expect 0 'old messages whose inner offsets ascend' inspect "$old"
wrappers 4:9 >"$(file "$old" 6 log)"
expect 1 'inner offsets that go back into the previous segment' inspect "$old"
says 'out of order at offsets 4 to 5, and consumers will silently skip 2 of them'
wrappers 0:5 2:9 >"$(file "$old" 0 log)"
expect 1 'inner offsets that go back in a single segment' inspect "$(file "$old" 0 log)"
says 'go back to offsets 2 to 5'

# A replica that copied compacted data has no cleaner checkpoint.
fresh
printf '0\n0\n' >"$logs/cleaner-offset-checkpoint"
expect 0 'a formerly compacted topic' inspect --topic-config cleanup.policy=delete "$table"
segments=("$plain"/*.log)
rm "${segments[0]%.log}".*
expect 1 'a missing first segment' inspect "$plain"
expect 0 "the same with Confluent's tiering" inspect --topic-config confluent.tier.enable=true "$plain"
finish
