#!/bin/bash
# What conformance leaves behind: on a broker that creates every topic it hears of, and in the output directory.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance
only_cases sanity/target.json frames/length.string-empty.json frames/length.string-above.json \
	frames/body.not-utf8.json \
	configs/create.bad-name.json api/topics.validate-only.json records/crc.mismatch.json
run() { "$c" run -b "$bootstrap" "$@"; }
topics() { kcat -b "$bootstrap" -L -m 60 | grep -ac '^  topic '; }

# ---- the broker ----

start --port 0 --mutant api.validate-creates --mutant api.creates-any-name || exit 1
expect 0 'probe' "$c" probe -b "$bootstrap" --write "$dir/probed.json"
says '^mv-topic-config +\? '
holds "$dir/probed.json" '.capabilities | .validators and (has("mv-topic-config") | not)'
expect 0 'a dry run' run --dry-run
equal 'neither creates a topic' "$(topics)" 0
expect 1 'a run' run
equal 'deletes what the broker should not have created' "$(topics)" 0
rules '{"match": {"api": "DeleteTopics"}, "action": {"error": "TOPIC_DELETION_DISABLED"}}'
expect 1 'a run that cannot delete' run
rules
expect 0 'cleanup' "$c" cleanup -b "$bootstrap" --force
equal 'the illegal name of a validateOnly request was not sent' "$(grep -c -- '-a b$' "$dir/log")" 0
says '^topic +kassay-.*-a[^ ]+$'
equal 'finds invalid names too' "$(topics)" 0
stop "$pid"

# Kafka reports delete.topic.enable=false as INVALID_REQUEST before DeleteTopics v3.
start --port 0 || exit 1
old='{"match": {"api": "DeleteTopics", "version": 1}, "action": {"error": "INVALID_REQUEST"}}'
deleting=(--data conformance --only topics.recreate@v1 --only client.topic-admin)
rules "$old"
expect 1 'a broker that rejects only old deletions' run "${deleting[@]}"
rules "$old" '{"match": {"api": "DeleteTopics"}, "action": {"error": "TOPIC_DELETION_DISABLED"}}'
run "${deleting[@]}" --out "$dir/undeletable" >"$dir/log" 2>&1
holds "$dir/undeletable/result.json" '.counts | .fail == 0 and .unsupported == 2'
stop "$pid"

# Cases must name topics through variables, or cleanup could not find them.
# shellcheck disable=SC2016 # jq's variables
equal 'no case names a topic outside the prefix' "$(jq -r '.id as $id | .steps | .. | objects |
	select(.api == "Metadata" or .api == "CreateTopics") | .body.topics | arrays | .[].name |
	select(. != null and . != "" and (tostring | test("^([$]|__)") | not)) | $id' conformance/cases/*/*.json)" ''

# ---- the output directory ----

out=$dir/out all=(--out "$dir/out" --format junit --format tap)
# files [FOLDER]: those of --out, without its earlier results.
files() { (cd "$out/${1-}" && find . -mindepth 1 -maxdepth 2 ! -path './previous*' | sort | paste -sd' '); }
start --port 0 --lax || exit 1
expect 1 'a failing run' run "${all[@]}" --only records.crc.mismatch@v9
expect 2 'a mistyped selection' run --only typo --out "$out"
says "the earlier results are in $out/previous"
earlier='./failures ./failures/records.crc.mismatch@v9 ./junit.xml ./report.html ./result.json ./result.tap'
equal 'sets the results aside' "$(files)|$(files previous)" "|$earlier"
expect 3 'a broker that does not start' "$c" run --out "$out" -- false
expect 3 'twice' "$c" run --out "$out" -- false
equal 'loses none of them' "$(files previous)" "$earlier"
expect 1 'a new result' run --rerun "$out/previous/result.json" --out "$dir/elsewhere"
expect 1 'in the same directory' run "${all[@]}" --only records.crc.mismatch@v9
check 'replaces them' [ ! -e "$out/previous" ]
expect 3 'a rerun on an unreachable target' "$c" run -b 127.0.0.1:1 --rerun "$out/result.json" --out "$out"
equal 'keeps the file that it has read' "$(files)|$(files previous)" "|$earlier"
mv "$out"/previous/* "$out"
sum=$(cksum <"$out/result.json")
expect 1 'a rerun into the same directory' run --rerun "$out/result.json" --out "$out"
equal 'keeps no other format' "$(files)" './failures ./failures/records.crc.mismatch@v9 ./report.html ./result.json'
is_kept() {
	equal "$1" "$(files previous | sed 's| ./rerun.json||') $(cksum <"$out/previous/result.json")" "$earlier $sum"
}
is_kept 'but the whole result'
cp "$out/result.json" "$dir/fragment.json"
expect 1 'a rerun of that rerun' run --rerun "$out/result.json" --out "$out"
is_kept 'keeps it too'
check 'and its own input' cmp "$out/previous/rerun.json" "$dir/fragment.json"
expect 0 "a page for that fragment" "$c" report "$out/result.json" --out "$out"
expect 4 'a run that tests nothing' run --only records.crc.mismatch@v9 --skip 'records.*' --out "$out"
expect 2 'and then a mistyped one' run --only typo --out "$out"
is_kept 'do not replace it'
cp "$out/previous/result.json" "$out"
echo >>"$out/result.json"
sum=$(cksum <"$out/result.json")
expect 2 'a whole result that was copied beside the kept one' run --only typo --out "$out"
equal 'takes its place' "$(files previous) $(cksum <"$out/previous/result.json")" "./result.json $sum"
expect 0 'a passing run' run "${all[@]}" --only 'sanity.*'
check 'is whole' [ ! -e "$out/previous" ]
equal 'keeps no failure' "$(files)" './junit.xml ./report.html ./result.json ./result.tap'
expect 0 'nothing to rerun' run --rerun "$out/result.json" --out "$out"
equal 'leaves that result complete' "$(files)" './junit.xml ./report.html ./result.json ./result.tap'
cp "$out/result.json" "$dir/result.json"
mkdir -p "$out/failures/mine" && touch "$out/notes" "$out/failures/mine/notes"
expect 3 'an unreachable target' "$c" run -b 127.0.0.1:1 "${all[@]}"
equal "leaves only the user's files" "$(files)" './failures ./failures/mine ./notes'
rm -r "$out"
for mistake in --bogus '--seed x' extra '--format nope' --name; do
	run "${all[@]}" --format markdown --only records.crc.mismatch@v9 >/dev/null
	# shellcheck disable=SC2086 # an option with its value
	expect 2 "the usage error $mistake" run $mistake --out "$out"
	equal 'leaves nothing' "$(files)" ''
done
run "${all[@]}" --only 'sanity.*' >/dev/null
expect 0 '--help' run --out "$out" --help
expect 2 'a dry run with a usage error' run --bogus --out "$out" --dry-run
equal 'remove nothing' "$(files)" './junit.xml ./report.html ./result.json ./result.tap'
expect 2 'report without a result' "$c" report --out "$out"
equal 'removes only its page' "$(files)" './junit.xml ./result.json ./result.tap'
expect 2 'a misspelt option' run --baselin="$out/result.json" --out "$out"
equal 'keeps the file that it names' "$(files)" './junit.xml ./result.json ./result.tap'
mkdir -p "$out/failures/a"
echo mine | tee "$out"/{junit.xml,summary.md,report.html,result.json,failures/a/{case.json,case.json.bak}} >/dev/null
expect 3 "a directory with another program's reports" "$c" run -b 127.0.0.1:1 "${all[@]}"
equal 'keeps them' "$(find "$out" -type f ! -path '*/previous/*' | wc -l)" 6
expect 2 'a capture into such a file' "$c" capture -b 127.0.0.1:1 --topic t --to-end --out "$out/summary.md"
says 'summary.md: a capture never replaces a file'
rm -r "$out"

small_disk() { (trap '' XFSZ && ulimit -f 8 && exec "$c" "$@"); }
expect 3 'a full disk' small_disk run -b "$bootstrap" "${all[@]}" --only 'sanity.*'
says 'result.json cannot be written: File too large'
says '^PASS'
expect 2 'also for report' small_disk report "$dir/result.json" --out "$out"
says 'report.html cannot be written: File too large'
equal 'leaves no partial file' "$(files)" ''

# ---- runs that are incomplete ----

expect 4 'a run that tests nothing' run "${all[@]}" --skip '*'
check 'is an error in JUnit' grep -q '^<testsuites .* errors="1"' "$out/junit.xml"
check 'and fails in TAP' grep -q '^not ok .* run.complete' "$out/result.tap"

start --port 0 || exit 1
rules '{"match": {"api": "Produce"}, "action": {"hold": true}}'
"$c" run -b "$bootstrap" "${all[@]}" --only 'records.*' --jobs 1 >"$dir/log" 2>&1 &
pids+=($!)
await 'a request is held' has_hits 1 1
kill "${pids[-1]}"
rules
wait "${pids[-1]}"
equal 'an interrupted run' $? 4
check 'is an error in JUnit' grep -q '<error message="The run was interrupted' "$out/junit.xml"
check 'which lists the remaining cases' grep -q 'name="sanity.target@end"' "$out/junit.xml"
check 'as does TAP' grep -q 'sanity.target@end # SKIP not run' "$out/result.tap"
check 'which bails out' grep -q '^Bail out! The run was interrupted' "$out/result.tap"
finish
