#!/bin/bash
# Runs on a cluster that others use: the send guard, undo, cleanup, ACLs, retries, crashes and secrets.
# shellcheck disable=SC2016 # "$topic" and "$run" are variables of cases
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance

echo '{"topics": [{"name": "kassay-orders"}]}' >"$dir/scenario.json"
echo '{"clusterWide": false}' >"$dir/shared.json"
only_cases sanity/target.json transactions/produce.unverified.json 'records/timestamp.*' 'records/size.*' \
	'fetch/bytes.*' \
	'configs/alter.*' registration/heartbeat.session.json records/crc.mismatch.json validators/order.json
mkdir -p "$dir/own/cases/configs"
cp -r conformance/{requirements,profiles} "$dir/own"
cp -r conformance/cases/sanity "$dir/own/cases"
start "$dir/scenario.json" --port 0 --nodes 3 --set compression.type=zstd \
	--set log.message.timestamp.type=LogAppendTime \
	--set log.retention.hours=1 --set log.cleanup.policy=compact --set message.max.bytes=10485760 || exit 1

run() { "$c" run -b "$bootstrap" "$@"; }
own=(run -b "$bootstrap" --data "$dir/own")
cleanup() { "$c" cleanup -b "$bootstrap" --data "$dir/own" "$@"; }
# write_case STEPS: the only case of "$dir/own" besides the sanity case.
write_case() {
	printf '{"id": "configs.own", "title": "t\\u001b[2J", "requirements": ["configs.describe"],
		"topics": {"topic": {}}, "steps": [%s]}' "$1" >"$dir/own/cases/configs/own.json"
}
# send API VERSION BODY [MEMBERS]: a step that accepts any response.
send() { printf '{"send": {"api": "%s", "version": %s, "body": %s%s}, "expect": {}}' "$1" "$2" "$3" "${4:+, $4}"; }

# ---- the guard ----

blocked() {
	write_case "$2"
	expect 4 "guard: $1" "$c" "${own[@]}" --profile "$dir/shared.json"
	says "^disabled +configs.own .*blocked $1"
}
orders='on Topic kassay-orders'
blocked "DeleteTopics $orders" "$(send DeleteTopics 5 '{"topicNames": ["$topic", "kassay-orders"]}')"
blocked "Produce $orders" "$(send Produce 7 '{"acks": 1, "topicData": [{"name": "$topic"}]}' \
	'"edits": [{"edit": "rename", "from": "$topic", "to": "kassay-orders"}]')"
blocked 'DeleteTopics on Topic' '{"send": {"api": "Metadata", "body": {"topics": [{"name": "kassay-orders"}],
	"allowAutoTopicCreation": false}}, "expect": {}, "capture": {"id": "topics[0].topicId"}},'"
	$(send DeleteTopics 6 '{"topics": [{"name": null, "topicId": "$id"}]}')"
blocked 'DeleteTopics on Topic' '{"as": "admin", "deleteTopic": {"topic": "kassay-orders", "byId": true}}'
blocked 'Produce on Topic' '{"as": "producer", "write": {"topic": "kassay-orders"}}'
blocked 'Metadata on Topic new' "$(send Metadata 1 '{"topics": [{"name": "new"}]}')"
blocked 'InitProducerId on TransactionalId pay' "$(send InitProducerId 4 '{"transactionalId": "pay"}')"
raw() { printf '{"raw": {"hex": "%s", "size": true}, "expect": {}}' "$1"; }
blocked 'DeleteGroups on Group g' "$(raw '002a 0000 00000001 ffff 00000001 0001 67')"
blocked 'UnregisterBroker on Cluster' "$(raw '0040 0000 00000001 ffff 00 00000002 00')"
blocked 'an undecodable request' "$(raw '0014 0001 00000001 ffff 00000001')"
write_case "$(send DeleteTopics 5 '{"topicNames": ["kassay-orders"]}')"
jq '.exclusive = true' "$dir/own/cases/configs/own.json" >"$dir/exclusive.json"
rules '{"match": {"api": "DescribeConfigs"}, "action": {"error": "CLUSTER_AUTHORIZATION_FAILED"}}'
expect 4 'an exclusive case is guarded too' "$c" replay -b "$bootstrap" "$dir/exclusive.json"
rules
check 'the foreign topic is still there' curl -fs "$control/v1/partitions/kassay-orders/0"

verification=(--profile "$dir/shared.json" --only transactions.produce.unverified)
expect 0 'a dry run' run "${verification[@]}" --dry-run
says '^Cluster-wide changes: none$'
says '^Topic +kassay- +Create '
expect 0 'a cluster-wide dry run' run "${verification[@]}" --dry-run --cluster-wide
says '^  transactions.produce.unverified: IncrementalAlterConfigs$'

# ---- settings, ACLs and retriable errors ----

expect 0 'unusual defaults raise no alarm' run --strict --replication-factor 3 --only 'records.timestamp.*' \
	--only 'records.size.*' --only 'fetch.bytes.*' --only 'configs.alter.*'
says '^unsupported +configs.alter.append  setting: cleanup.policy is compact'
expect 2 'too many replicas' run --replication-factor 4
expect 0 'a dead first address' "$c" probe --data "$dir/own" -b "127.0.0.1:1, PLAINTEXT://$bootstrap"

rules '{"match": {"api": "DescribeConfigs"}, "action": {"error": "CLUSTER_AUTHORIZATION_FAILED"}}'
expect 0 'an unknown target' run --only registration.heartbeat.session --only 'records.crc.mismatch@v9'
says '^disabled +registration.* cluster-wide'
expect 2 'only cluster-wide cases' run --only registration.heartbeat.session
says 'the selected cases need --cluster-wide'
expect 0 'with the option' run --only registration.heartbeat.session --cluster-wide
says '^pass +registration'
rules '{"match": {"api": "Produce"}, "action": {"error": "TOPIC_AUTHORIZATION_FAILED"}}'
expect 4 'a denial is no lenient pass' run --only 'records.crc.mismatch@v9' --skip 'sanity.*'
says '^  unsupported, 1 case: missing ACL: Write on Topic kassay-\*$'
rules '{"match": {"api": "CreateTopics", "every": 2}, "action": {"error": "THROTTLING_QUOTA_EXCEEDED"}}' \
	'{"match": {"api": "Produce", "nth": 2}, "action": {"error": "NOT_LEADER_OR_FOLLOWER"}}'
expect 0 'retriable errors are retried' run --strict --only validators.order
says ': 3 pass$'
rules

# ---- secrets and control characters ----

write_case '{"alter": {"resource": "topic:${topic}", "set": {"ssl.key.password": "hunter22"}},
	"expect": {"error": "NONE"}}'
expect 1 'a failure that involves a password' "$c" "${own[@]}" --out "$dir/secret"
expect 1 'leaves it in no file' grep -rlE 'hunter22|68756e7465723232' "$dir/secret"
expect 0 'show' "$c" show configs.own --data "$dir/own"
omits 'prints no escape' $'\e'

# ---- undo, signals and cleanup ----

alter() {
	printf '{"alter": {"resource": "broker:", "set": {"log.cleaner.backoff.ms": "%s"}},
		"expect": {"error": "NONE"}}' "$1"
}
config_is() {
	write_case '{"describe": {"resource": "broker:", "keys": ["log.cleaner.backoff.ms"]},
		"expect": {"body": {"configs": [{"value": "'"$2"'"}]}}}'
	expect 0 "$1" "$c" "${own[@]}"
}
has_open_transaction() { [[ $(cleanup --dry-run --force) = transaction* ]]; }
# hold STEPS: starts a run that takes these steps, opens a transaction, and then waits until the rules are cleared.
hold() {
	write_case "$1,$(jq -c '.steps[:2][]' conformance/cases/transactions/produce.ended.json | paste -sd,),"'
		{"send": {"api": "DescribeCluster", "body": {}}, "expect": {"error": "NONE"}, "within": 60000}'
	rules '{"match": {"api": "DescribeCluster"}, "action": {"error": "INVALID_REQUEST"}}'
	"$c" "${own[@]}" >"$dir/held" 2>&1 &
	held=$!
	await 'the transaction is open' has_open_transaction
}
# end_held SIGNAL: signals that run, releases it, and returns its exit code.
end_held() { kill "-$1" "$held"; rules; wait "$held"; } 2>/dev/null

# A killed run without its journal plays the operator who has set a config.
hold "$(alter 777)"',{"alter": {"resource": "group:${run}", "set": {"share.auto.offset.reset": "earliest"}},
	"expect": {"error": "NONE"}}'
end_held KILL
rm -r "$XDG_STATE_HOME/kassay/undo"
expect 0 'cleanup without a journal' cleanup
says '^leftovers with prefix "kassay-": 4 found, all removed$'
says '^group +kassay-'

hold "$(alter 888)"
end_held HUP
equal 'SIGHUP interrupts a run' $? 4
expect 0 'which leaves nothing' cleanup --dry-run
says ': 0 found$'
config_is "undo restores the operator's value" 777

hold "$(alter 999)"', {"register": {}, "expect": {"error": "NONE"}}'
end_held KILL
config_is 'a killed run leaves its value' 999
says 'warning: found 2 topic\(s\) and 1 cluster-wide change\(s\) left by other runs'
rules '{"match": {"api": "IncrementalAlterConfigs", "times": 1}, "action": {"error": "INVALID_CONFIG"}}'
expect 4 'a cleanup that is rejected' cleanup
says 'cannot restore the config log.cleaner.backoff.ms \(cluster-wide default\): .* returned INVALID_CONFIG'
sed -i 's/"time":[0-9.]*/"time":1/' "$XDG_STATE_HOME"/kassay/undo/*
expect 4 'an old journal is not applied' cleanup
expect 0 'unless forced' cleanup --force
says '^broker +[0-9]+, to be unregistered$'
config_is "cleanup restores the operator's value" 777
check 'and spares other topics under the prefix' curl -fs "$control/v1/partitions/kassay-orders/0"

write_case "$(alter 555)"
touch "$dir/no-folder"
expect 3 'a change without a journal' env XDG_STATE_HOME="$dir/no-folder" "$c" "${own[@]}"
says 'the cluster was not changed, because the journal .* cannot be written'
config_is 'is not made' 777

# ---- a target that is lost, and one that breaks an invariant ----

write_case '{"control": {"method": "POST", "path": "/v1/nodes/1/stop"}, "expect": {}}, {"probe": {"on": "new"}}'
echo '{"recoveryMs": 0}' >"$dir/impatient.json"
expect 1 'a case that ends the target' "$c" "${own[@]}" --profile "$dir/impatient.json"
says '^fail +configs.own  the target crashed'
says '^ +1  crashed$'
says '^  not run, 1 case'

start --port 0 --mutant api.log-start-missing || exit 1
expect 1 'a violated invariant' run --only 'sanity.*'
says '^fail +invariants.watermarks  Fetch: logStartOffset -1, .* \(in 2 cases, such as sanity.target\)$'
expect 0 'can be skipped' run --only 'sanity.*' --skip invariants.watermarks
finish
