#!/bin/bash
# What is not emulated logs one warning.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json configs/lifecycle.describe.json
jq '{id, title, requirements, steps: [{repeat: 2, steps: [
	{send: {api: "StreamsGroupHeartbeat", body: {groupId: "$run"}}, expect: {error: "UNSUPPORTED_VERSION"}},
	{send: {api: "AlterClientQuotas", at: "entries[0]", body: {entries: [{
		entity: [{entityType: "user", entityName: "a"}], ops: [{key: "producer_byte_rate", value: 1}]}]}},
	 expect: {error: "NONE"}}]}]}' conformance/cases/configs/lifecycle.describe.json \
	>"$KASSAY_DATA/cases/configs/lifecycle.describe.json"

start --port 0 || exit 1
expect 0 'each request is sent twice' "$build/conformance" run -b "$bootstrap"
equal 'quotas' "$(grep -c 'WARN .*quotas.*"throttle"' "$err")" 1
equal 'streams groups' "$(grep -c 'WARN .*group.protocol=classic' "$err")" 1

standard=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
printf '%s\n' "$standard" 'ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/' >"$dir/server.properties"
echo '{"acls": []}' >"$dir/acls.json"
is_denied() { kcat -b "$bootstrap" -L -m 60 -t orders | grep 'Topic authorization failed'; }
start --port 0 --properties "$dir/server.properties" || exit 1
check 'the authorizer of a properties file is enforced' is_denied
equal 'an authorizer without ACLs' "$(grep -c 'WARN .*denies everyone except super.users' "$err")" 1
equal 'mapping rules' "$(grep -c 'WARN .*ssl.principal.mapping.rules is ignored' "$err")" 1
expect 2 'another authorizer' timeout 60 "$build/fakebroker" --port 0 --set authorizer.class.name=shop.Authorizer
says 'cannot enforce authorizer.class.name=shop.Authorizer'
start --port 0 --properties "$dir/server.properties" --set authorizer.class.name= || exit 1
expect 1 'an authorizer is switched off' is_denied
expect 2 'one in a proxy' timeout 60 "$build/fakebroker" --port 0 --upstream "$bootstrap" --set "$standard"
expect 2 'empty ACLs need an authorizer too' "$build/fakebroker" "$dir/acls.json" --check
expect 2 'a super user without a type' "$build/fakebroker" "$dir/acls.json" --check --set "$standard" \
	--set 'super.users=User:a; admin'
says 'write User:admin'
start "$dir/acls.json" --port 0 || exit 1
check 'a broker starts on empty ACLs, with a warning' grep 'WARN .*needs an authorizer' "$err"
start "$dir/acls.json" --port 0 --set "$standard" --set super.users=admin || exit 1
check 'and on such a super user' grep 'WARN .*write User:admin' "$err"
echo '{"acls": [{"principal": "User:*", "resourceType": "TOPIC", "resourceName": "ord", "patternType": "PREFIXED",
	"permissionType": "DENY", "operations": ["DESCRIBE", "ALTER_CONFIGS"]}]}' >"$dir/enums.json"
start "$dir/enums.json" --port 0 --set "$standard" --set allow.everyone.if.no.acl.found=true || exit 1
check "the spelling of Kafka's enums" is_denied
finish
