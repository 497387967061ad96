#!/bin/bash
# On a terminal, a counter replaces the lines of passing cases.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

only_cases sanity/target.json records/crc.flipped-byte.json produce/{topics,codec.lz4}.json
start --port 0 --mutant records.crc-unchecked || exit 1
run=("$build/conformance" run -b "$bootstrap")

expect 1 'a run in a pipe' "${run[@]}"
says '^pass +produce\.topics'
omits 'a pipe gets no counter that overwrites itself' $'\r'

if thorough; then
	rules '{"match": {"api": "Produce", "topicPattern": "*-1-*"}, "action": {"hold": true}}'
	"${run[@]}" --only produce.topics >"$dir/silent.log" 2>&1 &
	runner=$!
	await 'but gets one after a long silence' grep -qE '[0-9]+ of [0-9]+ cases' "$dir/silent.log"
	rules
	stop $runner
fi

if [ -z "${CI:-}" ] && ! script -qec true /dev/null </dev/null; then
	echo 'skipped the run on a terminal, because no pseudo-terminal can be opened'
	finish
	exit
fi
on_terminal() { script -qec "$(printf '%q ' "${run[@]}" "$@")" /dev/null </dev/null; }
# Sets total to the counter's total, which must be constant and equal to the summary's.
check_total() {
	says '[0-9]+ of [0-9]+ cases'
	total=$(grep -aoP '\d+ of \K\d+(?= cases)' "$dir/log" | uniq)
	equal "the counter's total is the summary's" "$total" "$(grep -aoP '\d+(?= cases on )' "$dir/log")"
}
expect 1 'a run on a terminal' on_terminal
check_total
equal 'the counter counts up to the last case' \
	"$(grep -aoP "[1-9]\d*(?= of $total cases)" "$dir/log" | uniq | paste -sd ' ')" "$(seq -s ' ' "$total")"
check 'each counter is erased' \
	test "$(grep -acP 'of \d+ cases in \d+ s(, testing \w+)?+(?!\r\x1b\[K)' "$dir/log")" = 0
says 'fail.* +records\.crc\.flipped-byte'
omits 'passing cases have no line' 'pass.* +produce\.topics'

only_cases sanity/{target,records}.json produce/codec.lz4.json
expect 0 'a selection that implies a basic' on_terminal --only produce.codec.lz4
check_total

rules '{"match": {"api": "Produce"}, "action": {"events": [{"stopNode": {"node": 1}}], "close": true}}'
echo '{"recoveryMs": 1}' >"$dir/impatient.json"
expect 1 'a crash' on_terminal --profile "$dir/impatient.json"
check 'its message erases the counter' grep -qaP '\r\x1b\[Kconformance run: the broker stopped' "$dir/log"
finish
