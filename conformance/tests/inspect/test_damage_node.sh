#!/bin/bash
# inspect's verdict on the log directories of one node, taken together.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. conformance/tests/inspect/damage.sh

second=$dir/second
# Moves plain-4 by hand into a new, formatted directory of the same node.
split() {
	fresh && rm -rf "$second" && mkdir "$second" && mv "$plain" "$second"
	sed 's/^directory.id=.*/directory.id=c2Vjb25kIGRpcmVjdG9yeQ/' "$logs/meta.properties" >"$second/meta.properties"
}
# together WHAT PATTERN
together() { expect 1 "$1" inspect "$logs" "$second" && says "$2"; }

split
expect 0 'a partition that was moved to another log directory' inspect "$logs" "$second"
expect 0 'also below a common parent' inspect "$dir"
cp -p "$logs"/re*-checkpoint "$second" && sed -i '2s/.*/0/; 3,$d' "$second"/re*-checkpoint
touch "$logs/replication-offset-checkpoint"
expect 0 'a kill between the clean shutdowns of two directories' inspect "$logs" "$second"
touch -d '1 hour ago' "$second/replication-offset-checkpoint"
together 'one directory from an earlier backup' 'one log directory is outdated'
split
touch "$second/.kafka_cleanshutdown" && printf '0\n0\n' >"$second/log-start-offset-checkpoint"
printf '0\n1\nplain 4 5\n' >"$logs/log-start-offset-checkpoint"
sed -i '3s/ 0$/ 5/' "$second/plain-4/leader-epoch-checkpoint"
together 'a log start offset that was left behind' '^plain-4: .* deleted records at offsets 0 to 4 again'
split
rm "$second/plain-4/partition.metadata"
together 'the topic ids apply to both' '^plain-4: .* stray partition'
split
echo garbage >"$second/cleaner-offset-checkpoint"
together 'the partitions of an offline directory' '^plain-4: Kafka will not serve the partition'
split
echo garbage >"$second/plain-4/leader-epoch-checkpoint"
together 'a directory that fails beside another' '^plain-4: Kafka will take the whole log directory offline'
cp "$second/plain-4/partition.metadata" "$dir/id" && : >"$second/plain-4/partition.metadata"
together 'unless Kafka does not expect the error' '^plain-4: Kafka will not start'
cp "$dir/id" "$second/plain-4/partition.metadata"
echo garbage >"$table/leader-epoch-checkpoint"
together 'or it has the metadata log' '^table-1: Kafka will not start'
split
mv "$logs/meta.properties" "$dir/own" && cp "$second/meta.properties" "$logs" && rm -r "$second" "$logs"/*-checkpoint
expect 0 'a registered directory that was not passed' inspect "$dir"
mkdir -p "$dir/backup/tmp"
expect 0 'an empty directory elsewhere' inspect "$dir"
rm -r "$dir/backup" && mkdir -p "$second/lost+found"
expect 1 'an empty mount point in its place' inspect "$dir"
says 'cause: +second: this directory is empty, .* registered directory.id'
rm -r "$metadata"
expect 1 'or in the place of the metadata log' inspect "$dir"
says "cause: +second: this directory is empty, .* metadata log"
mkdir -p "$dir"/disks/{1,2/logs} && mv "$logs" "$dir/disks/1"
expect 1 'an empty log directory on another disk' inspect "$dir/disks"
rm -r "$dir/disks"
split
rm -r "$metadata"
echo garbage | tee "$logs/cleaner-offset-checkpoint" >"$second/cleaner-offset-checkpoint"
together 'all directories fail' 'second: Kafka will not start'
split
cp -r "$table" "$second"
together 'a partition in both' 'table-1: this partition is also in'
rm "$second/table-1/partition.metadata"
together 'one of them without a topic id' 'each copy of table-1 that has no topic id will be renamed'
omits 'which no repair writes' 'partition.metadata.repaired'
split
cp "$logs/meta.properties" "$second"
together 'a copied meta.properties' 'have the same directory.id'
for name in node.id cluster.id; do
	split
	mv "$logs/meta.properties" "$dir/own" && cp "$second/meta.properties" "$logs"
	sed "s/^$name=.*/$name=2/" "$dir/own" >"$second/meta.properties"
	together "another $name in a registered directory" "have different values of $name"
done
fresh
rm -r "$second" && cp -r "$logs" "$second"
expect 0 'a backup is not a second log directory' inspect "$logs" "$second"
split
rm "$second/meta.properties" && printf '0\n0\n' >"$second/recovery-point-offset-checkpoint"
together 'a second directory without meta.properties' 'second: Kafka will not start'
split
cp -r "$second" "$dir/backup"
inspect "$logs" "$second" "$dir/backup" >"$dir/log"
says 'note: .*two of the inspected directories are copies'
rm -r "$dir/backup"
split
cp -r "$table" "$second" && rm -r "$metadata"
printf 'version=0\nbroker.id=1\n' | tee "$logs/meta.properties" >"$second/meta.properties"
together 'a partition in both, without directory ids' 'table-1: this partition is also in'
rm -r "$second"

fresh
mkdir -p "$second/lost+found" && mv "$metadata" "$second" && cp "$logs/meta.properties" "$second"
sed -i 's/^directory.id=.*/directory.id=c2Vjb25kIGRpcmVjdG9yeQ/' "$second/meta.properties"
expect 0 'lost+found in a separate metadata.log.dir' inspect "$logs" "$second"
cp -r "$second" "$dir/controller"
segments=("$dir"/controller/__cluster_metadata-0/*.log)
truncate -s -1 "${segments[-1]}"
expect 1 'and a torn metadata log in it' inspect "$dir/controller"
omits 'does not make lost+found a finding' 'lost.found'
rm -r "$dir/controller"
cp "$logs/meta.properties" "$second"
expect 1 'lost+found in a log directory without partitions' inspect "$second"
says 'mistakes the directory lost.found for a partition'
split
rm -r "$metadata" "$second/meta.properties" && printf '0\n0\n' >"$second/recovery-point-offset-checkpoint"
printf 'version=0\nbroker.id=1\n' >"$logs/meta.properties"
expect 0 'a broker that uses ZooKeeper needs no meta.properties' inspect "$logs" "$second"
rm -r "$second"
finish
