# shellcheck shell=bash disable=SC2034,SC2154 # it shares variables with checks.sh and the tests
# Helpers for the tests that damage a log directory. Source checks.sh first.
logs=$dir/logs
plain=$logs/plain-4 ledger=$logs/ledger-2 table=$logs/table-1 metadata=$logs/__cluster_metadata-0

# The archive has the files of only three of the 40 partitions in its metadata.
gzip -dc conformance/tests/data/kafka-4.4.0-logs.tar.gz >"$dir/logs.tar" || exit 2
fresh() {
	rm -rf "$logs" "$logs.saved" && tar -xf "$dir/logs.tar" -C "$dir" &&
		mkdir -p "$logs"/{plain-{0..19},ledger-{0..11},table-{0..5},__consumer_offsets-0,__transaction_state-0}
}
crashed() { fresh && rm "$logs/.kafka_cleanshutdown" && printf '0\n0\n' >"$logs/recovery-point-offset-checkpoint"; }
# file DIR OFFSET SUFFIX
file() { printf '%s/%020d.%s' "$@"; }
put() { printf %b "$3" | dd of="$1" bs=1 seek="$2" conv=notrunc status=none; }
zero() { dd if=/dev/zero of="$1" bs=1 seek="$2" count="$3" conv=notrunc status=none; }
swap() { mv "$1" "$dir/swapped" && mv "$2" "$1" && mv "$dir/swapped" "$2"; }
# expired DIR OFFSET: as retention leaves a segment.
expired() { for suffix in log index timeindex; do mv "$(file "$1" "$2" $suffix)"{,.deleted}; done; }
# What retention deletes depends on the records' age, so the time is fixed: an hour after Kafka wrote them.
now=1798256000000
inspect() { "$build/conformance" inspect --quiet --now "$now" "$@"; }
# verdict WHAT PATTERN: the summary opens with it.
verdict() {
	expect 1 "$1" inspect "$logs"
	equal "$1: the consequence" "$(grep -m1 -A1 '^$' "$dir/log" | grep -cE "$2")" 1
}
# Writes the repair commands to $dir/repair. Fails unless inspect ends with a verdict.
write_repair() {
	inspect --json "$logs" >"$dir/verdict"
	[ $? -le 1 ] && tail -1 "$dir/verdict" | jq -rn 'input.verdict // error("inspect printed no verdict") |
		.broker, .partitions[] | .repair.commands[]?' >"$dir/repair"
}
# Kafka's official image has BusyBox instead of the GNU tools.
mkdir "$dir/busybox" && busybox --install -s "$dir/busybox" || exit 2
run_repair() { KASSAY_BROKER_STOPPED=${stopped-1} PATH=$dir/busybox "$dir/busybox/sh" "$dir/repair"; }
repair() {
	if write_repair; then expect 0 'the repair runs' run_repair; else bad 'inspect failed before the repair'; fi
}
repaired() { repair && expect 0 'and leaves nothing to report' inspect "$logs"; }
# served FROM: the offsets that kcat reads, as ranges.
served() {
	timeout 60 kcat -b "$bootstrap" -C -t t -p 0 -e -q -f '%o\n' -o "$1" |
		awk 'NR == 1 || $1 != last + 1 { printf "%s%s-", (NR > 1 ? last " " : ""), $1 }
			{ last = $1 } END { print last }'
}
