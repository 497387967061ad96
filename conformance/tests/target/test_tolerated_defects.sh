#!/bin/bash
# A defect of responses that librdkafka tolerates stops no command. A run reports it once, and judges the rest.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance
result=$dir/out/result.json
only_cases sanity/target.json records/crc.mismatch.json produce/topics.json offsets/store.none.json
run() { "$c" run -b "$bootstrap" --out "$dir/out" "$@"; }
# edit MATCH EDIT: a rule, from the members of two jq objects.
edit() { jq -nc "{match: {$1}, action: {edits: [{$2}]}}"; }
# fails_only 'ID KIND': the last run's only row that did not pass.
fails_only() { equal "only $1" "$(jq -r '.cases[] | select(.verdict != "pass") | "\(.id) \(.kind)"' "$result")" "$1"; }
round_trip() { echo v | kcat -P -b "$bootstrap" -t "$1" && kcat -C -b "$bootstrap" -t "$1" -c 1; }
# kit_works TOPIC
kit_works() {
	expect 0 "$1: loadgen" "$build/loadgen" produce -b "$bootstrap" -t "$1" -n 20 --partitions 1 -e wire
	expect 0 "$1: scan" "$c" scan -b "$bootstrap" -t "$1"
	says '20 records'
	expect 0 "$1: probe" "$c" probe -b "$bootstrap"
}
tools_work() {
	kit_works "$1"
	expect 0 "$1: librdkafka" round_trip "$1"
}
append='edit: "append", hex: "00"'
null='edit: "set-length", value: -1'
start --port 0 || exit 1

rules "$(edit '' "$append")"
tools_work trailing-bytes
expect 1 'a byte after every response' run
holds "$result" '[.causes[].kind] == ["trailing-bytes"] and all(.cases[]; .verdict == "pass" or .family == "setup")'
says '^  produce +works '
check 'the bytes are saved' test -s "$dir/out/failures/setup.readable.Metadata/1-topics.response"

rules "$(edit 'api: "OffsetFetch"' "$append")"
expect 1 'an API that set-up does not use' run
fails_only 'setup.readable.OffsetFetch trailing-bytes'
cp "$result" "$dir/first.json"
expect 1 'a rerun finds it again' run --rerun "$dir/first.json"
expect 0 'a baseline knows it' run --baseline "$dir/first.json"
expect 0 'it can be skipped' run --skip setup.readable.OffsetFetch
echo '{"expectedFailures": [{"case": "setup.readable.*", "kind": "trailing-bytes", "why": "known"}]}' \
	>"$dir/profile.json"
expect 0 'a profile can expect it' run --profile "$dir/profile.json"
rules "$(edit 'api: "OffsetFetch"' "$append")" "$(edit 'api: "Produce"' "$append")"
expect 1 'the baseline does not know it in another API' run --baseline "$dir/first.json"

rules "$(edit '' 'edit: "insert-tag", tag: 77, hex: "aabb"')"
tools_work unknown-tags
expect 0 'unknown tags are legal' run

rules "$(edit 'api: "Produce"' "$null"', at: "responses[0].partitionResponses[0].recordErrors"')"
# Only some releases of librdkafka tolerate this one.
kit_works null-for-empty
expect 1 'a null that Java rejects' run
fails_only 'setup.readable.Produce unreadable-response'
says '^  produce +fails '

rules "$(jq -nc '{match: {api: "ApiVersions"}, action: {set: {apiKeys:
	[(0, 1, 2, 3, 18) | {apiKey: ., minVersion: 0, maxVersion: 4}]}}}')" \
	"$(edit 'api: "Metadata", version: 4' "$append")"
tools_work five-apis
expect 1 "missing APIs and an extra byte, as in librdkafka's mock" run --only 'sanity.*'
fails_only 'setup.readable.Metadata trailing-bytes'

rules '{"match": {"api": "ApiVersions", "version": 5},
	"action": {"edits": [{"edit": "truncate", "at": "errorCode"}, {"edit": "append", "hex": "0023 00000000"}]}}'
expect 0 'a listed version of ApiVersions is rejected' run --only produce.topics
says '^pass +produce.topics'
expect 3 'preflight does not take absent feature levels for low ones' "$c" preflight -b "$bootstrap" --to 4.4
says 'cannot read the feature levels'

rules "$(jq -nc '{match: {api: "ApiVersions"}, action: {set: {apiKeys:
	[(0, 1, 2, 3, 18) | {apiKey: ., minVersion: 0, maxVersion: (if . == 3 then 2 else 4 end)}]}}}')"
tools_work old-metadata
expect 2 'scan creates no topic with an old Metadata' "$c" scan -b "$bootstrap" -t absent
says "has no topic 'absent'"

# ---- responses that no client can use

rules "$(edit 'api: "Metadata", version: 13' 'edit: "insert", at: "brokers", hex: "01 00 00000001 01 0000 00"')"
expect 1 'a wrong layout that looks like trailing bytes' run
fails_only 'setup.readable.Metadata unreadable-response'

rules "$(edit 'api: "ListOffsets"' 'edit: "insert", at: "topics[0].partitions[0].offset", hex: ("00" * 16)')"
expect 4 'a misread end offset is no empty topic' "$c" scan -b "$bootstrap" -t trailing-bytes
says 'warning: a malformed response to ListOffsets'
rules "$(edit 'api: "Metadata"' 'edit: "insert", at: "topics", hex: "01000000"')"
expect 4 'a misread list of topics is no all-clear' "$c" preflight -b "$bootstrap" --to 4.4
rules "$(edit 'api: "ApiVersions", version: 5' 'edit: "insert", at: "apiKeys", hex: "010000000000"')"
tools_work misread-api-versions

# A proxy that lists v0 to v3, and rejects v5 properly, but v4 in the layout of v4.
rules '{"match": {"api": "ApiVersions", "version": 4}, "action": {"set": {"errorCode": 35}}}' \
	"$(edit 'api: "ApiVersions", version: 5' 'edit: "truncate", at: "errorCode"},
		{edit: "append", hex: "0023 00000001 0012 0000 0003"')"
expect 1 'a malformed rejection of a version that the kit does not negotiate' run --only produce.topics
fails_only 'setup.readable.ApiVersions unreadable-response'
says 'ApiVersions v4 must be rejected in the layout of v0'
holds "$result" '.causes[0].clients == ["franz-go"]'
expect 1 'the cause names a case that shows it again' run --only "$(jq -r '.causes[0].only' "$result")"
fails_only 'setup.readable.ApiVersions unreadable-response'

cut='edit: "truncate", at: "apiKeys[1]"'
rules "$(edit 'api: "ApiVersions", version: 5' "$cut")"
tools_work newest-api-versions
expect 1 'the newest ApiVersions is unreadable' run
fails_only 'setup.readable.ApiVersions unreadable-response'

rules "$(edit 'api: "ApiVersions"' "$cut")"
expect 3 'every ApiVersions is unreadable' run
omits 'nothing is known of the APIs' 'does not list'
fails_only 'setup.readable.ApiVersions unreadable-response'
holds "$result" '.exit == 3 and (.cases[0].steps[0].responseHex[0] | length == 32) and (.notRun | length > 0)'
check 'there is a bug report' test -s "$dir/out/failures/setup.readable.ApiVersions/report.md"
expect 3 'scan' "$c" scan -b "$bootstrap" -t t
says 'the response to ApiVersions 0 cannot be read: .*the 16 bytes of the ApiVersions v0 response are [0-9a-f]{32}'

# ---- beside real faults

start --port 0 --mutant records.crc-unchecked || exit 1
rules "$(edit '' "$append")"
expect 1 'a missing check is still found' run
holds "$result" '[.causes[].kind] | index("invalid-records-accepted") and index("trailing-bytes")'
rules "$(edit 'api: "Metadata"' "$append")" '{"match": {"api": "Produce"}, "action": {"ackWithoutApply": true}}'
expect 1 'a sanity case that fails for another reason' run --only offsets.store.none
holds "$result" 'INDEX(.cases[]; .id) | .["sanity.target"].verdict == "fail" and
	.["offsets.store.none"].verdict == "pass" and .["setup.readable.Metadata"].kind == "trailing-bytes"'
finish
