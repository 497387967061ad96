#!/bin/bash
# The cases that run librdkafka can fail: on wrong data, on failed version negotiation, and if the client dies or hangs.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance
only_cases sanity/target.json
ordinary=(client.{produce,consume,group,offsets,transactions,exactly-once})
add_tasks "${ordinary[@]}" client.group.join
# limit_stages MS: shortens the wait for a client that cannot finish. Requests keep their usual timeout.
limit_stages() {
	local table=$KASSAY_DATA/cases/client.table.json
	jq ".parts.librdkafka.steps[0].client.stageMs = $1" "$table" >"$dir/table.json" && mv "$dir/table.json" "$table"
}
run() { "$c" run -b "$bootstrap" --skip 'sanity.*' "$@"; }
# rule API ACTION: a rule for the requests of librdkafka alone.
rule() { printf '{"match": {"api": "%s", "clientId": "kassay-client"}, "action": %s}' "$1" "$2"; }

start --port 0 || exit 1
rules "$(rule OffsetCommit '{"ackWithoutApply": true}')"
expect 1 'a commit that is ignored' run --only client.offsets --only client.group.join --out "$dir/out"
says '^fail +client.offsets .*the committed offset: expected 10, got -1'
says '^  committed-offsets +fails .*consumers resume at a wrong offset'
holds "$dir/out/result.json" '.cases[] | select(.id == "client.group.join").steps[0].got |
	.workflow == "committed-offsets" and .lastRequest.api == "OffsetFetch"'
check 'the bug report has a command' grep -qx 'conformance run -b HOST:PORT --only client.offsets' \
	"$dir/out/failures/client.offsets/report.md"

rules '{"match": {"api": "JoinGroup", "clientId": "kassay-client", "nth": 2},
	"action": {"error": "REBALANCE_IN_PROGRESS"}}'
expect 0 'an error event that librdkafka gets over' run --only client.group --skip client.group.join
check 'was injected' has_hits 1 1
rules '{"match": {"api": "Fetch", "clientId": "kassay-client", "times": 1},
	"action": {"set": {"responses.partitions.errorCode": 27}}}'
expect 1 'the same code for a partition' run --only client.consume
says 'Fetch from .*Group rebalance in progress'

rules "$(rule Produce '{"set": {"responses.partitionResponses.baseOffset": 3}}')"
add_tasks client.produce{,.record-metadata,.acks-0,.acks-1} client.consume
expect 1 'the id of an ordinary task selects the further ones' run --only client.produce --skip client.produce.acks-1 \
	--out "$dir/selected"
holds "$dir/selected/result.json" 'all(.workflows[] | select(.partial); .cases != [])'
says ': 2 pass, 1 fail, '
says '^  produce +limited .*Produce returns a wrong value for baseOffset'
expect 0 'and skips them' run --skip client.produce
echo '{"expectedFailures": [{"case": "client.produce", "kind": "wrong-value", "why": "known"}]}' >"$dir/profile.json"
expect 0 'and so does a profile, although some pass' run --profile "$dir/profile.json"

limit_stages 3000
rules "$(rule Produce '{"ackWithoutApply": true}' | jq '.match.fields = {acks: 0}')"
expect 1 'records with acks=0 that are dropped' run --only client.produce.acks-0
says '^fail +client.produce.acks-0 .*no record with acks=0 was stored'
rule Produce '{"eventsAfter": [{"stopNode": {"node": 1}}]}' | jq '{rules: [.]}' >"$dir/crash.json"
expect 1 'a crash during a task' "$c" run --only client.produce.acks-1 --out "$dir/out" -- \
	"$build/fakebroker" "$dir/crash.json"
says "^fail +client.produce.acks-1 .*during librdkafka's task \"acks-1\", after Produce [0-9]+ "
holds "$dir/out/result.json" '.causes | length == 1'

add_tasks "${ordinary[@]}"
rules '{"match": {"api": "Produce", "nth": 4}, "action": {"error": "NOT_LEADER_OR_FOLLOWER"}}'
expect 0 'a retry is no loss' run --only client.consume
rules "$(rule Produce '{"error": "TOPIC_AUTHORIZATION_FAILED"}')"
expect 4 'a missing ACL is no failure' run --only client.produce
says '^unsupported +client.produce  missing ACL'

# lists KEY VERSION: the broker lists old versions of the APIs that client.offsets needs, but only this one of KEY.
lists() {
	rules "$(jq -nc --argjson key "$1" --argjson version "$2" '{match: {api: "ApiVersions"}, action: {set: {apiKeys:
		[(0, 1, 2, 3, 8, 9, 10, 18, 19, 20) | {apiKey: ., minVersion: 0, maxVersion: 4} |
			if .apiKey == $key then .minVersion = $version | .maxVersion = $version else . end]}}}')"
}
lists 10 3
limit_stages 2000
expect 1 'a version that no librdkafka has' run --only client.offsets
says 'cannot negotiate API versions with the broker: the broker supports FindCoordinator v3 to v3'
rules "$(rule Metadata '{"close": true}')"
expect 1 'a client that cannot connect' run --only client.offsets --out "$dir/out"
holds "$dir/out/result.json" '.cases[1] | .verdict == "fail" and .attempts[0].obstacle == "timeout"'
says '^FAIL: librdkafka cannot connect'
says '^  routing +fails '
lists 1 12
limit_stages 60000
expect '0 4' 'a version that only a current librdkafka has' run --only client.offsets
says '^pass +client|^unsupported +client.offsets  librdkafka .* too old .* requires Fetch v12 or later'

# signalled SIGNAL: a run whose first client gets the signal while the broker holds its Produce.
# Each run has its own prefix, because requests of a killed client can still be in the broker's socket.
signalled() {
	local runner child
	rules "$(rule Produce '{"hold": true}' | jq --arg topics "$1-*" '.match += {times: 1, topicPattern: $topics}')"
	"$c" run -b "$bootstrap" --skip 'sanity.*' --only client.produce --topic-prefix "$1-" --out "$dir/out" &
	runner=$!
	await 'the Produce is held' has_hits 1 1
	read -r child _ < <(cat /proc/"$runner"/task/*/children)
	kill "-$1" "$child"
	wait "$runner"
}
expect 1 'a client that crashes' signalled ABRT
says '^fail +client.produce .*client process crashed \(Aborted\)'
expect 0 'one that is killed from outside' signalled KILL
holds "$dir/out/result.json" '.cases[1] | .verdict == "pass" and (.attempts[0].reason | test("killed from outside"))'
limit_stages 8000
expect 0 'a client that hangs only once' signalled STOP
holds "$dir/out/result.json" '.cases[1].attempts[0] | .obstacle == "timeout" and (.reason | test("process hung"))'

# The first consumer is told to resume at the end of its 21 input records, in either layout of OffsetFetch.
limit_stages 8000
rules "$(rule OffsetFetch '{"set": {"topics.partitions.committedOffset": 7,
	"groups.topics.partitions.committedOffset": 7}}' | jq '.match.times = 1')"
expect 1 'records that are skipped only once are no timeout' run --only client.exactly-once
says '21 records did not arrive'

echo '{"config": {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
	"acls": [{"principal": "User:ANONYMOUS", "resourceType": "Topic", "operations": ["All"],
		"resourceName": "kassay-", "patternType": "Prefixed"}]}' >"$dir/topics-only.json"
only_cases sanity/target.json
add_tasks "${ordinary[@]}"
start "$dir/topics-only.json" --port 0 || exit 1
expect 0 'a principal without group ACLs' run --only client.offsets --only client.transactions --only client.produce
says '^unsupported +client.offsets .*missing ACL: Describe on Group'
says '^unsupported +client.transactions .*missing ACL: Describe on TransactionalId'

only_cases sanity/target.json groups/classic.large.json
add_tasks client.group
start --port 0 --set group.max.size=10 --set max.connections.per.ip=30 || exit 1
expect 0 'limits that the broker reports' run --only groups.classic.large --only client.group
says 'max.connections.per.ip is 30, so the run uses --jobs 5'
says '^unsupported +groups.classic.large .*group.max.size is 10, but the case needs at least'
rules '{"match": {"api": "JoinGroup"}, "action": {"error": "GROUP_MAX_SIZE_REACHED"}}'
expect 1 'the same error below the limit' run --only client.group
finish
