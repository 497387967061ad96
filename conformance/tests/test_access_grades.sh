#!/bin/bash
# The grades of authorization bugs, and of correct brokers with unusual settings.
# shellcheck disable=SC2119 # the options of a broker are optional
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
. fixtures/tests/secured.sh
result=$dir/out/result.json
only_cases sanity authorization/{{topic.produce,acl.revoke,transaction.{init,end}}.json,'group.[js]*'} \
	'authorization/grant.consumer-*' produce/pipelined.json offsets/member.concurrent-commits.json \
	frames/body.empty.json records/{acks-zero.crc,partition.unknown-topic}.json
# run CASE [OPTION...]
run() {
	"$build/conformance" run -b "$bootstrap" --command-config "$dir/admin" --unprivileged-config "$dir/bob" \
		--out "$dir/out" --only "authorization.$1" "${@:2}"
}
# bug MATCH ACTION: for the requests of the unprivileged principal.
bug() { rules "$(jq -nc "{match: {principal: \"User:bob\", $1}, action: {$2}}")"; }

start_secured || exit 1
bug 'api: "Produce", version: 7' 'ackWithoutApply: true'
expect 1 'one old version is not checked' run topic.produce
says '^  authorization +unsafe'
says 'got NONE .*, in version 7'
bug 'api: "ShareAcknowledge"' 'set: {errorCode: 0}'
expect 1 'a share API is not checked' run group.share-protocol
says '^  authorization +unsafe'
# The third heartbeat is the first one after Read on the group is granted.
bug 'api: "ConsumerGroupHeartbeat", times: 3' 'error: "GROUP_AUTHORIZATION_FAILED"'
expect 0 'an ACL that is enforced late is no wrong error' run grant.consumer-heartbeat --grant-acls --strict
bug 'api: "Fetch"' 'error: "TOPIC_AUTHORIZATION_FAILED"'
expect 1 'Read does not allow Fetch' run acl.revoke --grant-acls
says '^  authorization +fails .*Fetch fails with TOPIC_AUTHORIZATION_FAILED$'
rules '{"match": {"api": "EndTxn", "principal": "User:admin"}, "action": {"error": "INVALID_TXN_STATE"}}'
expect 1 'a broken EndTxn is no intrusion' run transaction.end
says '^  authorization +limited'

start_secured --mutant authorization.topics-unchecked --set allow.everyone.if.no.acl.found=false || exit 1
expect 4 'a hidden config could explain a bug' run topic.produce
says 'use --grant-acls to find out'
# The first Fetch is allowed, and the second is served although it must be denied.
rules '{"match": {"api": "Fetch", "times": 2}, "action": {"delay": 1}}' \
	'{"match": {"api": "Fetch"}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
expect 1 'which a trial ACL rules out, and a later error does not hide' run acl.revoke --grant-acls
says '^  authorization +unsafe .*after an ACL is deleted'

start_secured --mutant authorization.groups-unchecked --mutant authorization.transactions-unchecked || exit 1
expect 1 'a stranger gets a member id' run group.join
says '^  authorization +unsafe'
expect 1 'a stranger fences a producer' run transaction.init
holds "$result" '.cases[] | select(.verdict == "fail") |
	.kind == "unauthorized-access" and .steps[-1].api == "InitProducerId"'
start_secured --mutant authorization.denial-applied || exit 1
expect 1 'even with a denied request' run transaction.init
says '^  authorization +unsafe'

jq -n '{acls: [{principal: "User:alice", resourceType: "Topic", resourceName: "*", operations: ["Describe"]}]}' \
	>"$dir/monitor.json"
start_secured "$dir/monitor.json" --set allow.everyone.if.no.acl.found=true || exit 1
expect 4 'a broker that is meant to be open' run '*' --grant-acls
says 'the broker sets allow.everyone.if.no.acl.found to true'
holds "$result" '.counts.fail == 0'
start_secured --release 3.9 || exit 1
expect 0 'a broker without the new group protocols' run '*' --grant-acls

# The rules emulate a session that must be renewed at once.
start --port 0 || exit 1
short_session=('{"match": {"api": "SaslHandshake"}, "action": {"set": {"errorCode": 0}}}'
	'{"match": {"api": "SaslAuthenticate"}, "action": {"set": {"errorCode": 0, "sessionLifetimeMs": 1}}}')
rules "${short_session[@]}" '{"match": {"api": "Produce", "nth": 20}, "action": {"close": true}}'
expect 0 'a session that expires during a write' "$build/conformance" run -b "$bootstrap" \
	--command-config "$dir/admin" --only produce.pipelined
says 'reran case produce.pipelined.*SASL session expired'
rules "${short_session[@]}" '{"match": {"api": "Fetch", "nth": 1}, "action": {"close": true}}'
expect 0 'one that expires before a single request' "$build/conformance" run -b "$bootstrap" \
	--command-config "$dir/admin" --only sanity.target
says 'reran case sanity.target: step . fetch.*SASL session expired'
rules "${short_session[@]}" '{"match": {"api": "OffsetCommit"}, "action": {"close": true}}'
expect 4 'and in every attempt of a race' "$build/conformance" run -b "$bootstrap" \
	--command-config "$dir/admin" --only offsets.member.concurrent-commits
says '^inconclusive .*SASL session expired'
rules "${short_session[@]}"
expect 4 'a closed connection proves nothing then' "$build/conformance" run -b "$bootstrap" \
	--command-config "$dir/admin" --only frames.body.empty --only records.acks-zero.crc
says '^inconclusive +records.acks-zero.crc.*SASL session expired'
says '^inconclusive +frames.body.empty.*SASL session expired'
rules "${short_session[@]}" '{"match": {"api": "Produce", "fields": {"acks": 0}}, "action": {"close": true}}'
expect 4 'nor after an actor has written with acks=0' "$build/conformance" run -b "$bootstrap" \
	--command-config "$dir/admin" --only produce.pipelined --skip 'sanity.*' --out "$dir/out"
says '^inconclusive +produce.pipelined.*SASL session expired'
holds "$result" '.cases[] | select(.verdict == "inconclusive") | .steps[-1].connection == "closed"'
rules "${short_session[0]}" '{"match": {"api": "SaslAuthenticate"},
	"action": {"set": {"errorCode": 0, "sessionLifetimeMs": 40}, "delayResponse": 40}}'
expect 4 'a session starts before its slow login response arrives' "$build/conformance" run -b "$bootstrap" \
	--command-config "$dir/admin" --only frames.body.empty --skip 'sanity.*'
says '^inconclusive +frames.body.empty.*SASL session expired'
# rejecting_handshake N
rejecting_handshake() {
	rules '{"match": {"api": "SaslHandshake", "nth": '"$1"'}, "action": {"error": "ILLEGAL_SASL_STATE"}}' \
		"${short_session[@]}"
	"$build/conformance" run -b "$bootstrap" --command-config "$dir/admin" --only sanity.target
}
expect 3 'a rejected login' rejecting_handshake 1
says 'ILLEGAL_SASL_STATE.*this listener does not use SASL'
expect 3 'a rejected renewal' rejecting_handshake 2
says 'ILLEGAL_SASL_STATE.*one session renewal per second'
# The probe after a step is an ApiVersions v0.
close_probes='{"match": {"api": "ApiVersions", "version": 0}, "action": {"close": true}}'
rules "${short_session[@]}" "$close_probes" \
	'{"match": {"api": "Produce", "times": 1}, "action": {"error": "INVALID_TIMESTAMP"}}'
expect 1 'it excuses no wrong response' "$build/conformance" run -b "$bootstrap" \
	--command-config "$dir/admin" --only records.partition.unknown-topic --skip 'sanity.*'
says '^fail .*INVALID_TIMESTAMP'

# shellcheck disable=SC2016 # variables of the case
echo '{"id": "records.long", "title": "T", "requirements": ["records.accept"], "topics": {"topic": {}}, "steps": [
	{"produce": {"topic": "$topic", "batches": [{"records": [{"value": "a"}]}]}, "expect": {"error": "NONE"}},
	{"fetch": {"topic": "$topic", "offset": 0, "toEnd": true}, "expect": {"error": "NONE"}}]}' \
	>"$KASSAY_DATA/cases/records/long.json"
expiry_in_log=('{"match": {"api": "Fetch", "nth": 2}, "action": {"close": true}}'
	'{"match": {"api": "Fetch", "times": 1}, "action": {"set": {"responses.partitions.highWatermark": 99}}}')
rules "${short_session[@]}" "${expiry_in_log[@]}"
expect 0 'a session that expires before a further Fetch' "$build/conformance" run -b "$bootstrap" \
	--command-config "$dir/admin" --only records.long --skip 'sanity.*'
says 'reran case records.long: step 2 fetch.*SASL session expired'

echo good >"$dir/valid.txt"
echo bad >"$dir/invalid.txt"
echo '{"records": [{"valid": "valid.txt", "invalid": "invalid.txt"}]}' >"$dir/policy.json"
# policy CASE [OPTION...]
policy() {
	"$build/conformance" run -b "$bootstrap" --command-config "$dir/admin" --policy "$dir/policy.json" \
		--only "*.$1" "${@:2}"
}
# on_record VALUE ACKS ACTION: prints a rule for Produce.
on_record() {
	jq -nc "{match: {api: \"Produce\", fields: {acks: $2}, record: {value: \"$1\"}}, action: {$3}}"
}
rules "${short_session[@]}" "$(on_record bad 0 'close: true')"
expect 4 'nor does it prove that a rule is enforced' policy acks-zero
says 'acks-zero.*SASL session expired'
rules "${short_session[@]}" "$(on_record good 0 'close: true')"
expect 1 'but a stored invalid record still fails' policy acks-zero
says 'acks-zero.*is stored'

reject='error: "INVALID_RECORD"'
rules "${short_session[@]}" "$(on_record bad 1 "$reject")" "$close_probes"
expect 4 'a close after each rejection is no strict pass while sessions expire' policy acks-one --strict
says 'reran case .*acks-one.*SASL session expired'
says '^inconclusive .*acks-one.*SASL session expired'
rules "${short_session[@]}" "$(on_record bad 1 "$reject")" "$(on_record good 1 "$reject")" "$close_probes"
expect 1 'an expiry excuses no rejected valid sample' policy acks-one
says 'acks-one.*valid sample .* was rejected'
rules "${short_session[@]}" "$(on_record bad 1 "$reject")" "${expiry_in_log[@]}"
expect 0 'a log is read again after an expiry' policy acks-one --strict
check 'the second Fetch was closed' has_hits 2 1
omits 'the case is not repeated' 'reran case'
rules "${short_session[@]}" "$(on_record bad 1 "$reject")" \
	'{"match": {"api": "Produce", "fields": {"acks": 0}, "times": 1}, "action": {"close": true}}' \
	"$(on_record bad 0 'ackWithoutApply: true')"
expect 0 'a single expiry' policy acks-zero
says 'reran case .*acks-zero.*SASL session expired'
rules "${short_session[@]}" "$(on_record bad 1 'error: "CORRUPT_MESSAGE"')" "$close_probes"
expect 1 'an expiry excuses no retriable rejection' policy acks-one
says 'acks-one.*rejected with a retriable error'
rules "${short_session[@]}" "$(on_record bad 1 "$reject")" "$(on_record good 1 'close: true')"
expect 4 'an expiry in every resend' policy acks-one
says '^inconclusive .*acks-one.*SASL session expired'
echo worse >>"$dir/invalid.txt"
rules "${short_session[@]}" "$(on_record bad -1 "$reject")" "$close_probes"
expect 1 'the samples after an expiry are still sent' policy invalid
says 'invalid.txt:2 is stored'
finish
