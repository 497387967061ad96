#!/bin/bash
# The page shows the real clients' tasks and the evidence of each cause, and a terminal gets at most 45 lines.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance result=$dir/out/result.json page=$dir/out/report.html
shows() { check "the page has $1" grep -qE "$1" "$page"; }
lacks() { expect 1 "the page lacks $1" grep -qE "$1" "$page"; }

start --port 0 --mutant fetch.time-as-earliest --mutant records.crc-unchecked || exit 1
expect 1 'a failed ordinary task, and an accepted batch' "$c" run -b "$bootstrap" --out "$dir/out" \
	--only 'client.seek*' --only client.routing --only records.crc.mismatch@v9 --only fetch.seek.unordered
says '^  seek +fails, 1 difference '
says '^     not enforced: .*CRC'
shows 'fails, 1 difference</span>'
shows '<th scope="row">ordinary, coordinator</th><td data-client="librdkafka"><span class="v pass">done<'
shows '<th scope="row">ordinary</th><td data-client="librdkafka">.*>failed<.*offset: expected'
shows '<th scope="row">tail</th>.*>not tried<.*fails the workflow.*s ordinary task.*see client.seek'
lacks 'data-client="Java"'
shows 'Requirement: Produce rejects'
shows '<ul class="unenforced"><li>[^<]*CRC'
shows '<b>fails</b>: '
lacks '<b>(unsafe|limited|denied)</b>: '
links() { grep -oE 'href="\./[^"]+' "$1/report.html" | cut -d'"' -f2 | sort -u | (cd "$1" && xargs ls); }
expect 0 'the links to bug reports lead to files' links "$dir/out"
says 'report.md$'
expect 0 'a page in another directory' "$c" report "$result" "$result" --out "$dir/pages/both"
expect 0 'links them too' links "$dir/pages/both"
says 'report.md$'

if [ -n "${CI:-}" ] || script -qec true /dev/null </dev/null; then
	# Every workflow has a difference, and each of these is a cause with a long text, a rule and a warning.
	jq '("word " * 40) as $long | (.cases[] | select(.id == "fetch.seek.unordered")) as $row |
		.note = $long | .cases += [.workflows[].name as $name | range(3) as $i | $row +
			{id: "\($name).\($i)", workflow: $name, kind: "wrong-value", field: "\($name)\($i) \($long)",
			 knownBug: "\($name) \($long)"} | del(.differences)]' "$result" >"$dir/many.json"
	headline=$("$c" report "$dir/many.json" --format text | grep '^FAIL')
	for columns in 80 120; do
		script -qec "stty cols $columns; $(printf '%q ' "$c" report "$dir/many.json" --format text)" /dev/null |
			sed -n 's/\r$//; /^FAIL/,$p' >"$dir/log"
		check "the last screen fits $columns columns" test "$(fold -w "$columns" "$dir/log" | wc -l)" -le 43
		says '^[0-9]{2} more causes are listed'
		says '^[0-9]+ more warnings are in the report'
		check 'the headline is whole' grep -qF "$headline" <<<"$(tr -s '\n ' ' ' <"$dir/log")"
	done
fi

only_cases sanity/target.json records/crc.mismatch.json observer/produced.json
start --port 0 || exit 1
rules '{"match": {"api": "DescribeConfigs", "fields": {"resources.resourceType": 4}},
	"action": {"set": {"results.configs": []}}}'
expect 0 'a default run on a broker without the proposals' "$c" run -b "$bootstrap" --out "$dir/out"
omits 'has no row for them' '^  observers '
lacks '>observers \(KIP'
"$c" run -b "$bootstrap" --only 'observer.*' --cluster-wide >"$dir/log" 2>&1
says '^  observers .* untested'
finish
