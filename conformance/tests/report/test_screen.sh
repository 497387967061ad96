#!/bin/bash
# The last screen and the page show what was asked for, and say how much of it was tested.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance result=$dir/out/result.json page=$dir/out/report.html

only_cases sanity/target.json 'records/crc.*' configs/{create.unknown,alter.set}.json produce/topics.json \
	fetch/seek.versions.json topics/create.json offsets/store.none.json routing/newer-client.json
start --port 0 || exit 1
run() { "$c" run -b "$bootstrap" --out "$dir/out" "$@"; }

expect 0 'records and configs' run --only 'records.*' --only 'configs.*'
says '^  invalid records +pass '
omits 'nothing about other subjects' 'KIP-|applications work|workflow'
omits 'no bookkeeping' 'could not be verified'
equal 'one total' "$(grep -cE 'cases on |of [0-9]+ (selected )?cases' "$dir/log")" 1
check "the page has no passing case's bytes" awk '/requestHex":/ {exit 1}' "$page"
check 'but result.json has them' grep -q '"requestHex"' "$result"

expect 0 'a few cases of a workflow among many others' run --only 'records.*' --only 'configs.*' --only produce.topics
says '^  produce  '
omits 'only that workflow' '^  config-admin '

expect 0 'a part of a family' run --only records.crc.mismatch
says '^  invalid records +partly tested: [0-9]+ selected cases$'
jq '. + {notRun: [.cases[].id | select(startswith("records.crc.mismatch"))]}' "$result" >"$dir/earlier.json"
expect 0 'a rerun' run --rerun "$dir/earlier.json"
says '^  invalid records +partly tested: [0-9]+ selected cases$'
expect 0 'one origin' run --only 'records.*' --origin kafka
says '^  invalid records +partly tested: [0-9]+ selected cases$'
expect 0 'a skipped case' run --only 'records.*' --skip records.crc.mismatch
says '^  invalid records +partly tested: [0-9]+ of [0-9]+ cases$'

expect 0 'a whole run' run
says '^  produce +works '
# more(ROW): a further case of produce.
more='def more(row): .cases += [.cases[1] + {workflow: "produce", core: false} + row]; '
jq "$more"'more({verdict: "inconclusive"})' "$result" >"$dir/open.json"
expect 0 'a workflow with inconclusive cases' "$c" report "$dir/open.json" --format text
judged=$(jq '.workflows[0].judged' "$result")
says "^  produce +partly tested: $judged of $((judged + 1)) cases"
jq "$more"'more({verdict: "unsupported", denied: true}) | more({verdict: "disabled"})' "$result" >"$dir/open.json"
expect 0 'or with denied and skipped ones' "$c" report "$dir/open.json" --format text
says "^  produce +partly tested: $judged of $((judged + 2)) cases.*1 denied"
jq '. + {interrupted: true, notRun: ["records.later", "observer.later"]}' "$result" >"$dir/stopped.json"
expect 0 'the same run, interrupted' "$c" report "$dir/stopped.json" --format text
says '^  produce +partly tested: the run stopped early'
says '^  invalid records +partly tested: .*the run stopped early'
says '^  observers .* untested +the run stopped early'
says '^  transactions +untested +the run stopped early'
says ' cases on .*, 2 not run$'
omits 'grades no workflow' '^  [a-z-]+ +works |workflows work'

rules '{"match": {"api": "ListOffsets", "version": 6}, "action": {"set": {"topics.partitions.offset": 99}}}'
if [ -n "${CI:-}" ] || script -qec true /dev/null </dev/null; then
	on_terminal() { script -qec "stty cols 80; NO_COLOR=1 $(printf '%q ' "$@")" /dev/null; }
	expect 1 'a failure on a terminal' on_terminal "$c" run -b "$bootstrap"
	says '^conformance run: connecting'
	says '^  works \(by raw requests; no real client ran\): produce, '
	says '^  seek +limited '
	sed -i 's/\r$//; s/.*\r\x1b\[K//' "$dir/log"
	check 'it fits 40 lines of 80 columns' awk 'length > 80 || NR > 40 {exit 1}' "$dir/log"
	shown() { jq "$1" "$result" >"$dir/edited.json" && on_terminal "$c" report "$dir/edited.json" --format text; }
	last_screen() { shown "$1" | sed -nE '/^(PASS|FAIL|INCOMPLETE)/,$p'; }
	expect 0 'unread records' last_screen '.cases[0] += {notReadBack: "denied", withheld: "unsafe"}'
	says '^could not read back the records'
	says '^for safety, kassay skipped'
	expect 0 'many problems' last_screen \
		'.cases += [.cases[1] + (.workflows[] | {workflow: .name, core: false, verdict: "disabled"})]'
	says '^  produce +partly tested: [0-9]+ of [0-9]+ cases'
	says '^  partly tested: '
	expect 0 'a failing run with unreached cases' last_screen '.notRun = ["records.later"]'
	says '^  not run, 1 case: '
	expect 0 'an incomplete run' last_screen \
		'.cases[1] += {verdict: "inconclusive", reason: "no leader"}'
	says '^  [a-z.-]+: inconclusive: no leader'
	expect 1 'marks under bytes' on_terminal "$c" inspect docs/examples/malformed.hex
	check 'stay under their row' grep -qzP '\n *0000\w{4}( +\w\w){16}  .{16}\r\n +\^\^' "$dir/log"
	expect 0 'JSON on a terminal' on_terminal "$c" list --json
	check 'is not wrapped' jq . "$dir/log"
	expect 0 'a format for a file' on_terminal "$c" run -b "$bootstrap" \
		--only 'records.*' -o "$dir/xml" --format junit
	omits 'leaves the summary wrapped' '^[0-9]+ cases on .{75}|^cluster .{74}|^PASS.{78}'
fi
expect 1 'a failure' run --only 'fetch.*'
check 'has its bytes on the page' grep -q '"requestHex":' "$page"
finish
