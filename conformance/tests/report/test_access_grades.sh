#!/bin/bash
# The grades of authorization bugs, and of correct brokers with unusual settings.
# shellcheck disable=SC2119 # the options of a broker are optional
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. fixtures/tests/secured.sh
result=$dir/out/result.json
only_cases sanity/target.json authorization/{{topic.produce,acl.revoke,transaction.{init,end}}.json,'group.[js]*'} \
	'authorization/grant.consumer-*'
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
holds "$result" '[.causes[] | [.consequence, .rank]] == [["Fetch fails with TOPIC_AUTHORIZATION_FAILED", "difference"]]'
rules '{"match": {"api": "EndTxn", "principal": "User:admin"}, "action": {"error": "INVALID_TXN_STATE"}}'
expect 1 'a broken EndTxn is no intrusion' run transaction.end
omits 'so nothing is unsafe' '^  authorization +unsafe'

start_secured --mutant authorization.topics-unchecked --set allow.everyone.if.no.acl.found=false || exit 1
expect 4 'a hidden config could explain a bug' run topic.produce
says 'use --grant-acls to find out'
# The first Fetch is allowed, and the second is served although it must be denied.
rules '{"match": {"api": "Fetch", "principal": "User:bob", "times": 2}, "action": {"delay": 1}}' \
	'{"match": {"api": "Fetch", "principal": "User:bob"}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
expect 1 'which a trial ACL rules out, and a later error does not hide' run acl.revoke --grant-acls
says '^  authorization +unsafe'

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
finish
