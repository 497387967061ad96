#!/bin/bash
# Credentials in URLs and in mistyped client properties stay out of messages and results.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh

# hides WHAT PATH...
hides() { if grep -rq S3C "${@:2}"; then bad "$1 shows the secret"; else ok "$1 hides the secret"; fi; }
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
finish
