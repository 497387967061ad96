#!/bin/bash
# The guards of repair scripts, single checkpoint files, and --load-raw.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. conformance/tests/inspect/damage.sh

refuses() {
	local before
	before=$(find "$logs" -type f -exec cksum {} +)
	expect 1 "$1" run_repair
	says "$2"
	equal 'and changes nothing' "$(find "$logs" -type f -exec cksum {} +)" "$before"
}

fresh
checkpoint=$logs/log-start-offset-checkpoint
echo bad >"$checkpoint"
check 'inspect writes a repair' write_repair
printf '0\n0\n' >"$checkpoint"
refuses 'a repair keeps a file that changed but has the same size' 'has changed since the inspection'
echo bad >"$checkpoint"
KASSAY_SAVE_DIR=$logs/saved refuses 'originals are not saved in the log directory' KASSAY_SAVE_DIR
KASSAY_SAVE_DIR=saved refuses 'or under a relative path' KASSAY_SAVE_DIR
ln -s "$logs" "$dir/link"
for path in "$dir/link/a/b" "/$logs/saved" "$dir/./logs/saved/" "$dir/new/../logs/saved"; do
	KASSAY_SAVE_DIR=$path refuses "or in ${path#"$dir"}, which is inside it" KASSAY_SAVE_DIR
done

coproc holder {
	exec python3 -c 'import fcntl, sys
lock = open(sys.argv[1], "w"); fcntl.lockf(lock, fcntl.LOCK_EX); print(flush=True); input()' "$logs/.lock"
}
holder_pid=$!
read -r -t 60 -u "${holder[0]}"
refuses 'a repair stops if the broker was started after the inspection' 'the broker is running'
echo >&"${holder[1]}"
wait "$holder_pid"

# This readlink reports the PID namespace of a container.
rm "$dir/busybox/readlink"
printf '#!/bin/sh\n[ "$1" = -f ] && exec %s "$@"\necho "pid:[4026532000]"\n' "$(command -v readlink)" \
	>"$dir/busybox/readlink"
chmod +x "$dir/busybox/readlink"
stopped='' refuses 'in a container, a leftover .lock needs a confirmation' 'export KASSAY_BROKER_STOPPED=1'
mv "$logs/.lock" "$dir/lock"
stopped='' expect 0 'after a clean shutdown it needs none' run_repair
mv "$dir/lock" "$logs/.lock"

for content in first second; do
	echo "$content" >"$checkpoint"
	KASSAY_SAVE_DIR="$dir/other volume" repair
done
equal 'KASSAY_SAVE_DIR keeps every original' "$(cat "$dir/other volume"/* | xargs)" 'second first'

# A link to itself is unreadable even for root.
echo bad >"$checkpoint"
ln -sf .lock "$logs/.lock"
expect 2 'an unreadable .lock' inspect "$logs"
says 'No commands are printed, because the .lock file cannot be checked'
says 'the verdict is incomplete'
rm "$logs/.lock"
mv "$logs" "$dir/tab"$'\t'
expect 1 'a path with a tab' inspect "$dir/tab"$'\t'
says 'No commands are printed, because a path contains a control character'

fresh
# alone CODE FILE CONTENT
alone() { printf %b "$3" >"$dir/$2" && expect "$1" "$2 with $3" inspect "$dir/$2"; }
alone 1 leader-epoch-checkpoint '0\n1\n0 \n'
alone 1 leader-epoch-checkpoint '0\n1\n 0 0\n'
alone 1 recovery-point-offset-checkpoint '0\n1\nplain 4 \n'
alone 0 recovery-point-offset-checkpoint '0\r1\rplain 4 0\r'
alone 0 partition.metadata 'version:  0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAg'
alone 1 meta.properties 'junk'
alone 1 meta.properties 'version=1\nnode.id=x\ncluster.id=c'
alone 0 meta.properties 'version=0\nbroker.id=1'

crashed
segments=("$plain"/*.log)
put "${segments[0]}" 17 '\0\0\0\0' # the first batch's CRC
check 'inspect writes a repair of the first segment' write_repair
cp "${segments[-1]}" "$dir/last"
echo more >>"${segments[-1]}"
refuses 'a repair stops if the log has grown since the inspection' "${segments[-1]##*/} has changed"
cp "$dir/last" "${segments[-1]}"
start --port 0 --load "recovered:0=$plain" --load-raw "t:0=$plain" || exit 1
check 'the warning about recovery names --load-raw' grep -q -e --load-raw "$err"
equal 'recovery removes the corrupt batch' "$(timeout 60 kcat -b "$bootstrap" -Ceq -t recovered | wc -c)" 0
equal '--load-raw serves it' "$(served beginning | cut -d- -f1)" "$((10#$(basename "${segments[0]}" .log)))"
expect 1 'with its wrong CRC' timeout 60 kcat -b "$bootstrap" -Ce -c 1 -t t -X check.crcs=true
says 'failed CRC32C check'

mkdir "$dir/long-0"
cp "${segments[-1]}" "$dir/long-0"
printf '\x7f' | dd of="$dir/long-0/${segments[-1]##*/}" bs=1 seek=8 conv=notrunc status=none
start --port 0 --load-raw "t:0=$dir/long-0" || exit 1
expect 4 'a scan of a batch that is longer than its segment' "$build/conformance" scan -b "$bootstrap" -t t
says 'length may be damaged, so run conformance inspect'
expect 4 'its capture' "$build/conformance" capture -b "$bootstrap" -t t --to-end --out "$dir/long.batches"
says 'its length is damaged, or'
expect 1 'keeps the damage' "$build/conformance" inspect --stored "$dir/long.batches"
says 'the batch is truncated'
finish
