#!/bin/bash
# `conformance replay` gives one verdict on several files or a folder of a user's own cases.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

only_cases sanity/target.json
mkdir -p "$dir/mine/deeper" "$dir/mine/.git" "$dir/empty"
# write_case ID ERROR: prints a case without requirements, which expects that error of ApiVersions.
write_case() {
	echo "{\"id\": \"$1\", \"title\": \"t\", \"steps\": [{\"send\": {\"api\": \"ApiVersions\", \"version\": 0,
		\"body\": {}}, \"expect\": {\"error\": \"$2\"}}]}"
}
replay() { "$build/conformance" replay -b "$bootstrap" "$@"; }
write_case mine.first NONE >"$dir/mine/a.json"
write_case mine.second NONE >"$dir/mine/deeper/b.json"
echo 'no case' | tee "$dir/mine/README.md" >"$dir/mine/.git/hidden.json"
start --port 0 || exit 1

expect 0 'a case without requirements' replay "$dir/mine/a.json"
expect 0 'two files' replay "$dir/mine/a.json" "$dir/mine/deeper/b.json"
says '^PASS: 2 pass$'
expect 0 'a folder' replay "$dir/mine"
says '^PASS: 2 pass$'
says 'note: skipped .*/README.md, because'

# misspelt MEANT STEP: the step has a typo, which is the case's error and not the broker's failure.
misspelt() {
	echo '{"id": "my.typo", "title": "t", "topics": {"topic": {}}, "steps": ['"$2"']}' >"$dir/typo.json"
	expect 3 "$2" replay "$dir/typo.json"
	says "^error .* has no field .*; did you mean \"$1\"\?"
}
# shellcheck disable=SC2016 # variables of a case
topic='"topic": "$topic"'
misspelt offset '{"endOffset": {'"$topic"'}, "expect": {"body": {"ofset": 0}}}'
misspelt offset '{"endOffset": {'"$topic"'}, "expect": {"error": "NONE"}, "capture": {"end": "ofset"}}'
misspelt value '{"fetch": {'"$topic"', "offset": 0, "minBytes": 0}, "expect": {"body": {"records": [{"vaule": "v"}]}}}'
misspelt records '{"write": {'"$topic"'}, "expect": {"body": {"recrods": 1}}}'
misspelt brokers '{"race": {"requests": [{"api": "Metadata", "body": {"topics": []}}]},
	"expect": {"body": {"answers": [{"brokres": []}]}}}'

write_case mine.wrong INVALID_REQUEST >"$dir/mine/0.JSON"
expect 1 'a failure does not end the others' replay "$dir/mine"
says '^FAIL: 2 pass, 1 fail$'

echo '{"id": ' >"$dir/mine/z.json"
expect 2 'a broken file' replay "$dir/mine"
says 'z.json'
omits 'no case has run' '^(pass|fail) '
cp "$dir/mine/a.json" "$dir/mine/z.json"
expect 2 'two cases with one id' replay "$dir/mine"
says 'z.json: an earlier case also has the id mine.first'
expect 2 'an empty folder among them' replay "$dir/mine/a.json" "$dir/empty"
says 'empty has no case'
finish
