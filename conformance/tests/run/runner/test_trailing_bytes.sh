#!/bin/bash
# Release 0.6.0 failed each case that met bytes after a response. Its profiles and baselines still excuse those bytes,
# and nothing worse.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json offsets/store.none.json
result=$dir/out/result.json
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" "$@"; }
# edit API EDIT_MEMBERS
edit() { jq -nc "{match: {api: \"$1\"}, action: {edits: [{$2}]}}"; }
append() { edit "$1" 'edit: "append", hex: "00"'; }
# expecting MEMBERS: runs with a profile that expects this failure.
expecting() {
	jq -n "{expectedFailures: [{case: \"offsets.*\", why: \"known\", $1}]}" >"$dir/profile.json"
	run --profile "$dir/profile.json"
}
start --port 0 || exit 1

# ---- profiles ----

kind='kind: "unreadable-response"'
rules "$(append OffsetFetch)"
expect 1 'an entry for a case does not cover them' expecting "$kind"
says '^xpass +offsets.store.none'
expect 0 'an entry for their row does' expecting 'case: "setup.readable.OffsetFetch", kind: "trailing-bytes"'
says '^xfail +setup.readable.OffsetFetch'
expect 0 'also with the former kind' expecting "case: \"setup.readable.OffsetFetch\", $kind"
rules "$(append OffsetFetch)" "$(append CreateTopics)"
expect 1 'but not in another API' expecting "case: \"setup.readable.OffsetFetch\", $kind"
says '^fail +setup.readable.CreateTopics'
rules "$(append Metadata)"
expect 0 'the former message of a set-up row' \
	expecting 'case: "setup.*", message: "the response to Metadata 13 cannot be read"'

# ---- baselines ----

jq -n '{baselineFormat: 1, cases: {"offsets.store.none": {verdict: "fail", steps: 1, kind: "unreadable-response",
	differences: [{kind: "unreadable-response", api: "OffsetFetch"}]}}}' >"$dir/former.json"
rules "$(append OffsetFetch)"
expect 0 'a former baseline knows the bytes' run --baseline "$dir/former.json"
rules "$(append OffsetFetch)" "$(append Produce)"
expect 1 'but not in another API' run --baseline "$dir/former.json"
holds "$result" '.baseline.new == ["setup.readable.Produce"]'

cp "$result" "$dir/baseline.json"
rules "$(edit Produce 'edit: "set-length", value: -1, at: "responses[0].partitionResponses[0].recordErrors"')"
expect 1 'a response that Java cannot read is worse' run --baseline "$dir/baseline.json"
holds "$result" '.baseline.new == ["setup.readable.Produce"]'
finish
