#!/bin/bash
# The authentication and authorization cases: they pass where strangers are kept out, and fail where they are not.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance
only_cases sanity/target.json authentication 'authorization/group.*' 'authorization/t*'
add_tasks client.produce
run() { "$c" run -b "$bootstrap" --jobs 8 --out "$dir/out" "$@"; }
# login USER PASSWORD MECHANISM: writes $dir/USER.
login() {
	printf 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=%s\nsasl.username=%s\nsasl.password=%s\n' \
		"$3" "$1" "$2" >"$dir/$1"
}
# verdicts FAMILY: the distinct verdicts of its cases.
verdicts() { jq -r "[.cases[] | select(.family == \"$1\").verdict] | unique | join(\" \")" "$dir/out/result.json"; }
login alice wonder PLAIN
login bob builder PLAIN
login carol singer SCRAM-SHA-256
login dave wrong PLAIN

plain='org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="wonder" user_bob="builder";'
start --port 0 --set listeners=SASL_PLAINTEXT://:0 --set sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256 \
	--set "listener.name.sasl_plaintext.plain.sasl.jaas.config=$plain" \
	--add-scram 'SCRAM-SHA-256=[name=carol,password=singer]' || exit 1
expect 0 'SCRAM keeps strangers out' run --command-config "$dir/carol" --strict --require authentication
says '^  authorization +untested +no user without ACLs is configured; give one with --unprivileged-config'
expect 1 'a broker without an authorizer' run --command-config "$dir/alice" --unprivileged-config "$dir/bob" --strict
equal 'passes the authentication cases with PLAIN' "$(verdicts authentication)" pass
equal 'and lets librdkafka log in' "$(verdicts client)" pass
expect 1 'but even without --strict' run --command-config "$dir/alice" --unprivileged-config "$dir/bob" \
	--only 'authorization.*'
equal 'fails every authorization case' "$(verdicts authorization)" fail
expect 2 'the same user twice' run --command-config "$dir/alice" --unprivileged-config "$dir/alice"
expect 3 'a wrong password' run --command-config "$dir/alice" --unprivileged-config "$dir/dave"
says 'unprivileged-config: cannot log in'

# This broker confirms every login and needs none.
echo '{"rules": [{"match": {"api": "SaslHandshake"}, "action": {"set": {"errorCode": 0}}},
	{"match": {"api": "SaslAuthenticate"}, "action": {"set": {"errorCode": 0}}}]}' >"$dir/open.json"
start "$dir/open.json" --port 0 || exit 1
expect 1 'a broker that lets everybody in' run --command-config "$dir/alice" --only 'authentication.*'
holds "$dir/out/result.json" '[.cases[] | select(.family == "authentication" and .verdict != "fail").id] ==
	["authentication.handshake.mechanisms"]'
expect 4 'without a login' run --only 'authentication.*'
says '^  authentication +untested +no SASL login is configured'
finish
