#!/bin/bash
# A broker that librdkafka can use gets a result, whatever it does with the newest versions of the first requests.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
only_cases sanity/target.json routing/newer-client.json
# launch API VERSION ACTION [OPTION]...
launch() {
	echo '{"rules": [{"match": {"api": "'"$1"'", "version": '"$2"'}, "action": {'"$3"'}}]}' >"$dir/rules.json"
	"$build/conformance" run --out "$dir/out" "${@:4}" -- "$build/fakebroker" "$dir/rules.json"
}
# went_on KIND
went_on() {
	holds "$result" 'any(.cases[]; .id == "sanity.target" and .verdict == "pass") and
		any(.causes[]; .kind == "'"$1"'")'
}
crash='"events": [{"stopNode": {"node": 1}}]'

expect 1 'a wrong error for the newest ApiVersions' launch ApiVersions 5 '"error": "UNKNOWN_SERVER_ERROR"'
went_on cannot-connect
says 'UNKNOWN_SERVER_ERROR.*must return success or UNSUPPORTED_VERSION'
says 'with another error than UNSUPPORTED_VERSION, so version 3 is used'
expect 1 'no API in its response' launch ApiVersions 5 '"set": {"apiKeys": []}'
went_on cannot-connect
expect 1 'a response without a header' launch ApiVersions 5 '"edits": [{"edit": "truncate", "at": 6}]'
went_on cannot-connect
expect 1 'a crash' launch ApiVersions 5 "$crash"
went_on crashed
echo '{"timeoutMs": 1000}' >"$dir/quick.json"
expect 0 'silence' launch ApiVersions 5 '"blackHole": true' --profile "$dir/quick.json" --skip routing.newer-client \
	--only sanity.target
says 'did not respond to a newer ApiVersions request, so version 4 is used'

expect 1 'no address in the newest Metadata' launch Metadata 13 '"set": {"brokers.port": 0}'
went_on unreadable-response
expect 1 'a crash at the newest Metadata' launch Metadata 13 "$crash"
went_on crashed

start --port 0 || exit 1
rules "$(jq -nc '{match: {api: "ApiVersions"}, action: {set: {apiKeys:
	[(0, 1, 2, 3) | {apiKey: ., minVersion: 0, maxVersion: 4}]}}}')"
expect 0 'ApiVersions need not list itself' "$build/conformance" probe -b "$bootstrap"
rules '{"match": {"api": "Metadata"}, "action": {'"$crash"'}}'
expect 1 'a crash that ends the run before its first case' "$build/conformance" run -b "$bootstrap" --out "$dir/out"
holds "$result" '.causes[0].kind == "crashed" and (.notRun | index("sanity.target"))'
check 'it has a bug report' grep -q Metadata "$dir/out/failures/setup.target/report.md"
check 'and a page' test -s "$dir/out/report.html"
finish
