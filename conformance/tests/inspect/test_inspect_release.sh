#!/bin/bash
# inspect on intact data that a release rejects, and on input that gives no evidence. Kafka 3.9.1 wrote the directories.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

tar -xzf conformance/tests/data/kafka-3.9.1-upgrades.tar.gz -C "$dir" || exit 2
inspect() { "$build/conformance" inspect --quiet "$@"; }
# by_release INPUT CODES: the exit codes for 3.9 to 4.4.
by_release() {
	equal "$1 by release" "$(for release in 3.9 4.0 4.1 4.2 4.3 4.4; do
		inspect --release $release "$dir/$1" >"$dir/log" 2>&1
		printf %s $?
	done)" "$2"
}

by_release small-segment 001111
says 'topic ledger: Invalid value 1048575 for configuration segment.bytes'
says 'alter the config on the old release'
says '; metadata.version 21 \(3.9-IV0\); the stored levels need Kafka 3.9 or later; checked for Kafka 4.4$'
expect 1 'a node that is older than the levels' inspect --release 3.7.2 "$dir/small-segment"
says 'release 3.7.2 does not support metadata.version 21'
expect 0 'and one that is not' inspect --release 3.7 "$dir/level-6"
expect 2 'such a release predicts no response' inspect --release 3.7 "$dir/old-admin.pcap"
expect 1 'the default is the newest release' inspect --json "$dir/small-segment"
holds "$dir/log" '.verdict // empty | .starts == false and .broker.repair.commands == []'
# A deleted topic with preallocate=true, after a clean stop. Kafka looks for the end of a stray log only.
discarded=$dir/small-segment/gone-0.0e9d3b1c53a745ae8766db0ce9f61187
mkdir "$discarded-delete"
truncate -s 1M "$discarded-delete/00000000000000000000".{log,index}
expect 0 'zeros in a deleted log' inspect --release 3.9 "$dir/small-segment"
mv "$discarded"-{delete,stray}
expect 1 'and in a stray one' inspect --release 3.9 "$dir/small-segment"
says 'cannot read the end of the active segment'
rm -r "$discarded-stray"
by_release level-6 011111
says 'kafka-features.sh'
says 'levels need Kafka 3.3 to 3.9;'
by_release level-raised 011111
says 'no snapshot covers the change'
says 'levels need Kafka 3.9;'
by_release level-snapshot 010000
rm "$dir/level-snapshot/bootstrap.checkpoint"
by_release level-snapshot 000000
# As Kafka 4.0.0 formats a node, whatever the level of the cluster that it joins.
base64 -d >"$dir/level-snapshot/bootstrap.checkpoint" <<EOF
AAAAAAAAAAAAAABHAAAAAAL5ODHHACAAAAAAAAABouH99UwAAAGi4f31TP//////////////////AAAAASoAAAAIAAAAAxYAAAAAAAAAAAAAAAAAAAAA
AAAAAQAAAIsAAAAAAjS97iMAAAAAAAIAAAGi4f31gwAAAaLh/fWD//////////////////8AAAADOgAAAAEuAQwAEW1ldGFkYXRhLnZlcnNpb24AGQAA
NAAAAgEoAQwADmdyb3VwLnZlcnNpb24AAQAAQAAABAE0AQwAFHRyYW5zYWN0aW9uLnZlcnNpb24AAgAAAAAAAAAAAAQAAAA/AAAAAAJkS6xVACAAAAAA
AAABouH99YQAAAGi4f31hP//////////////////AAAAARoAAAAIAAAABAYAAAAA
EOF
by_release level-snapshot 100000
says '\(3.9-IV0\); the stored levels need Kafka 4.0 or later;'
rm -r "$dir"/small-segment/{__cluster_metadata-0,bootstrap.checkpoint}
expect 4 'a release cannot be checked without the metadata' inspect --release 4.4 "$dir/small-segment"
says 'feature levels were not checked'

by_release old-admin.pcap 011111
says 'supports CreateTopics v2 to v7, not v0 \(client id "topic-tool"\)'
expect 0 'old versions without --release' inspect "$dir/old-admin.pcap"

expect 1 'a rejected batch' inspect "$dir/rejected.pcap"
says 'pcap: .*exchange 3.*INVALID_TIMESTAMP.*message.timestamp.before.max.ms'
expect 0 'it is saved with its cause' inspect "$dir/rejected.pcap" --to-incident -
holds "$dir/log" '.steps[0].expect.error == "INVALID_TIMESTAMP" and .topic.configs["message.timestamp.before.max.ms"]'
expect 2 'a config with two successors' inspect "$dir/rejected.pcap" --release 3.9 \
	--topic-config message.timestamp.difference.max.ms=1
says 'both message.timestamp.before.max.ms and message.timestamp.after.max.ms'
expect 2 'a broker config' inspect "$dir/rejected.pcap" --topic-config log.retention.ms=1
says 'did you mean "retention.ms"'

# edited FILE OLD NEW: inspects the capture with these hex bytes replaced.
edited() {
	python3 -c 'import sys
sys.stdout.buffer.write(sys.stdin.buffer.read().replace(*map(bytes.fromhex, sys.argv[1:])))' "${@:2}" \
		<"$dir/$1" >"$dir/edited.pcap"
	inspect "$dir/edited.pcap"
}
expect 4 'no write succeeded' edited rejected.pcap 0020ffffffffffffffff 0006ffffffffffffffff
says 'Produce got NOT_LEADER_OR_FOLLOWER'
start --port 0 --record "$dir/retried.pcap" || exit 1
rules '{"match": {"api": "Produce", "nth": 1}, "action": {"error": "NOT_LEADER_OR_FOLLOWER"}}'
kcat -b "$bootstrap" -P -t t <<<record
stop "$pid"
expect 0 'a moved leader is routine' inspect "$dir/retried.pcap"
expect 4 'a validator for another topic' inspect "$dir/retried.pcap" --set record.validator.classes=RejectAll \
	--set record.validator.RejectAll.topics=other
expect 4 'a denied write' edited rejected.pcap 0020ffffffffffffffff 001dffffffffffffffff
says '1 rejection by the broker; first: Produce got TOPIC_AUTHORIZATION_FAILED in exchange 3'
echo "00000031000000030000000100016500000001000000000057$(printf 'ff%.0s' {1..24})00000000" >"$dir/response.hex"
expect 4 'a pasted rejection' inspect --response Produce:7 "$dir/response.hex"
expect 0 'TLS beside plaintext' edited rejected.pcap 0000008500000003 1603010084010000
says '1 TLS connection'

head -c 24 "$dir/rejected.pcap" >"$dir/empty.pcap"
: >"$dir/empty.log"
for file in empty.pcap empty.log; do
	expect 4 "$file" inspect "$dir/$file"
	says 'no data to check'
done
expect 0 'an empty file beside data' inspect "$dir/empty.log" "$dir/old-admin.pcap"
expect 4 'validators without records' inspect "$dir/old-admin.pcap" --set record.validator.classes=JsonSyntax
expect 4 'a topic config without batches' inspect "$dir/old-admin.pcap" --topic-config cleanup.policy=compact
finish
