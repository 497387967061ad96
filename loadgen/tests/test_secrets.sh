#!/bin/bash
# Credentials in URLs and in mistyped client properties stay out of messages and results.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh

# hides WHAT PATH...: all paths exist, the first is not empty, and none has the secret.
hides() {
	grep -rq S3C "${@:2}"
	if [ $? = 1 ] && [ -s "$2" ]; then ok "$1 hides the secret"; else bad "$1 is missing or shows the secret"; fi
}
# rejected WHAT PATTERN PROPERTY...
rejected() {
	printf '%s\n' "${@:3}" >"$dir/properties"
	"$build/loadgen" produce -b "$bootstrap" --topic t --records 1 --command-config "$dir/properties" \
		>"$dir/log" 2>&1
	says "$2"
	hides "$1" "$dir/log"
}

start --port 0 || exit 1
oauth=(security.protocol=SASL_PLAINTEXT sasl.mechanism=OAUTHBEARER)
rejected 'a line with two properties' 'not "SASL_SSL \.\.\."' 'security.protocol=SASL_SSL sasl.password=S3CRET'
rejected 'an extension without a name' 'SASL extension' "${oauth[@]}" sasl.oauthbearer.extensions=S3CRET \
	"sasl.oauthbearer.token.endpoint.url=file:$dir/token"
expect 2 'a control URL with credentials is rejected' "$build/loadgen" cost -b "$bootstrap" \
	--observer SlowObserver --control "http://al:S3CRET@${control#http://}/x"
says 'is not a URL'
hides 'the message' "$dir/log"
rejected 'a path that is followed by a second property' 'ssl.key.password=\[hidden\]' security.protocol=SSL \
	"ssl.truststore.location=$dir/ca.jks ssl.key.password=S3CRET"

url=http://al:S3CRET@${control#http://}
for arguments in "conformance inspect --schemas $url $dir/properties" "conformance inspect $url" "loadgen run $url"; do
	# shellcheck disable=SC2086 # the words of a command
	expect 2 "${arguments/$url/URL} is rejected" "$build"/$arguments
	says 'http://\[hidden\]@'
	hides 'the message' "$dir/log"
done
expect 1 'a URL as a number fails the check' "$build/fakebroker" --check --set "num.partitions=$url"
hides 'the finding' "$dir/log"

jq -n --arg url "$url" '{topics: [{name: "t"}], verify: false, phases: [{name: "p", topic: "t", engine: "wire",
	records: 1}], steps: [{at: 0, alterConfigs: {resource: {type: "broker", name: "1"}, validateOnly: true,
	set: {"log.retention.ms": $url}}, expect: {error: "INVALID_REQUEST"}}]}' >"$dir/scenario.json"
expect 0 'a step sets a config to a URL' "$build/loadgen" run -b "$bootstrap" -o "$dir/out" "$dir/scenario.json"
says 'http://\[hidden\]@'
hides 'the result' "$dir/log" "$dir/out"
curl -fsS "$control/v1/requests?api=IncrementalAlterConfigs&bytes=1" >"$dir/log"
says 'bytesHidden'
hides "the broker's request history" "$dir/log" "$err"
finish
