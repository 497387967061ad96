#!/bin/bash
# The families that multiply the checks (aged, crossed, sweep and storm), and the tables that they are made from.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. fixtures/tests/secured.sh

only_cases sanity/target.json '*.table.json' storm api/metadata.none.json durability/basic.json
result=$dir/out/result.json
profile() { echo "$1" >"$dir/profile.json"; }
run() { "$build/conformance" run -b "$bootstrap" --profile "$dir/profile.json" --out "$dir/out" "$@"; }
has_topics() { kcat -b "$bootstrap" -L -m 60 | grep -q '^  topic "kassay-'; }
start --port 0 --set group.initial.rebalance.delay.ms=0 --set log.retention.hours=720 \
	--set={log.retention,offsets.retention,producer.id.expiration}.check.interval.ms=50 || exit 1

profile '{"agedMs": 0, "clusterWide": false}'
expect 0 'under the guard' run --strict --only 'aged.*' --only 'sweep.*' --only 'crossed.session.*' --only 'storm.*'
holds "$result" '[.cases[] | select(.verdict != "pass" or .leftBehind) | [.id, .verdict]] | sort == [
	["aged.default-changed", "disabled"], ["storm.mixed", "disabled"], ["sweep.alter-replica-log-dirs", "disabled"],
	["sweep.alter-user-scram-credentials", "disabled"], ["sweep.create-acls", "unsupported"],
	["sweep.delete-acls", "unsupported"], ["sweep.describe-acls", "unsupported"],
	["sweep.elect-leaders", "disabled"]]'
rules '{"match": {"api": "ListOffsets", "topicPattern": "*-due"}, "action": {"set": {"topics.partitions.offset": 0}}}'
profile '{"agedMs": 0, "timeoutMs": 200}'
thorough && expect 4 'a periodic task that does not run' run --skip 'sanity.*' --only aged.expiry.records
rules
profile '{}'
expect 0 'a long retention' run --cluster-wide --only aged.default-changed --only api.metadata.none
says '^disabled +aged.default-changed  a broker with KAFKA-17584 would delete'
expect 0 'a dry run' "$build/conformance" run -b "$bootstrap" --dry-run --cluster-wide --only 'storm.*'
says '^storm.mixed would also put the cluster under load for 10 s, and create and delete topics and groups up to 10000'

# ---- aged ----

# The aged case sends DeleteRecords before its `age` step, and the last Produce after it.
stop "$pid"
start --port 0 || exit 1
profile '{"agedMs": 0}'
expect 0 'one job' run -j 1 --skip 'sanity.*' --only aged.records.deleted --only sweep.list-groups
check 'the aged case writes before the other one, and reads after it' control_holds 'requests?limit=1000' \
	'map(.api) | index("DeleteRecords") < index("ListGroups") and rindex("ListGroups") < rindex("Produce")'

expect 0 'slow periodic tasks' run --only aged.expiry.records --only aged.expiry.producers --only api.metadata.none
says '^unsupported +aged.expiry.records  setting: log.retention.check.interval.ms is 300000, but the case needs at most'
says '^unsupported +aged.expiry.producers  setting: .*producer.id.expiration.check.interval.ms'

rules '{"match": {"api": "DeleteRecords", "times": 1}, "action": {"close": true}}'
expect 0 'a repeat before the other cases can pass' run --skip 'sanity.*' --only aged.records.deleted
holds "$result" '.cases[] | select(.id == "aged.records.deleted") | .verdict == "pass" and (.attempts | length) == 1'
rules '{"match": {"api": "Fetch"}, "action": {"close": true}}'
expect 1 'a failure that recurs counts' run --skip 'sanity.*' --only aged.records.deleted
stop "$pid"
start --port 0 || exit 1

profile '{"agedMs": 120000}'
"$build/conformance" run -b "$bootstrap" --profile "$dir/profile.json" --skip 'sanity.*' --only aged.records.deleted \
	>"$dir/log" 2>&1 &
waiting=$!
pids+=("$waiting")
await 'the case has written its data' control_holds 'requests?api=DeleteRecords' 'length == 1'
kill -TERM $waiting
wait $waiting
equal 'a signal ends the wait' $? 4
check 'and the topics are deleted' eval '! has_topics'

# ---- sweep ----

profile '{"timeoutMs": 600000}'
rules '{"match": {"api": "OffsetForLeaderEpoch", "topicPattern": "*-unknown"}, "action": {"close": true}}'
expect 1 'a variation without a response fails' run --only sweep.offset-for-leader-epoch
says 'closed the connection \(with topics=unknown-first\)$'
rules '{"match": {"api": "ListOffsets", "version": 2, "topicPattern": "*-unknown"},
	"action": {"error": "UNSUPPORTED_VERSION"}}'
expect 1 'a listed version that is rejected' run --strict --only sweep.list-offsets
says 'v2 with topics=unknown-first returned UNSUPPORTED_VERSION, but v[0-9]+ returned UNKNOWN_TOPIC'
for api in WriteTxnMarkers:markers AlterReplicaLogDirs:results AlterUserScramCredentials:results; do
	rules '{"match": {"api": "'"${api%:*}"'"}, "action": {"set": {"'"${api#*:}"'": []}}}'
	expect 1 "$api is empty" run --only sweep.write-txn-markers --only 'sweep.alter-[ru]*'
	says "^fail +invariants.complete@${api%:*} +${api%:*}: .* was requested but has no result"
done
wrong_end='"action": {"set": {"topics.partitions.endOffset": 77}}'
rules '{"match": {"api": "OffsetForLeaderEpoch", "fields": {"topics.partitions.partition": 999}}, '"$wrong_end}"
expect 1 'a value that depends on another item' run --strict --only sweep.offset-for-leader-epoch
says 'returned endOffset 77 for .* partition 0, which gets endOffset [0-9] when it is sent alone$'
rules '{"match": {"api": "OffsetForLeaderEpoch", "version": 3}, '"$wrong_end}"
expect 1 'a value that depends on the version' run --strict --only sweep.offset-for-leader-epoch
says 'v3 returned endOffset 77 for .* partition 0, but v4 returned endOffset [0-9]$'
rules '{"match": {"api": "OffsetForLeaderEpoch", "times": 1}, '"$wrong_end}"
expect 0 'a value that changes between two versions' run --strict --only sweep.offset-for-leader-epoch
rules
stop "$pid"

start --port 0 --release 3.9 || exit 1
expect 0 'the versions that keep offsets in ZooKeeper are not sent' run --strict --only 'sweep.offset-*'
stop "$pid"

start --port 0 --mutant sweep.neighbor-hides-error || exit 1
expect 0 'an inconsistent result is tolerated' run --only sweep.offset-for-leader-epoch
says '^pass-lenient .*unknown-first returned NONE for .*-unknown partition 0, which gets UNKNOWN_TOPIC_OR'
expect 1 'unless the run is strict' run --strict --only sweep.offset-for-leader-epoch
holds "$result" '[.cases[].steps[].got.problems // {} | keys[] | select(. == "topics=unknown-first")] | length == 1'
stop "$pid"

start_secured || exit 1
as_admin() { run --command-config "$dir/admin" --unprivileged-config "$dir/bob" --strict "$@"; }
expect 0 'each version reports the denial' as_admin --grant-acls --cluster-wide --only 'sweep.*-acls' \
	--only 'sweep.describe-[lp]*' --only sweep.list-groups
holds "$result" 'all(.cases[]; .verdict == "pass" and .leftBehind == null)'
stop "$pid"
start_secured --mutant partitions.create-error-hidden || exit 1
expect 1 'a change that is acknowledged without an ACL' as_admin --only sweep.create-partitions
says '^fail .*CreatePartitions v3 succeeded for a principal without ACLs'
stop "$pid"
start --port 0 || exit 1

# ---- storm and crossed pass only if they took place ----

rules '{"match": {"api": "CreateTopics", "topicPattern": "*-churn"}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
expect 1 'a storm that creates no topic' run --only storm.mixed
says '^fail +storm.mixed  step 2 storm: CreateTopics v[0-9]+ returned UNKNOWN_SERVER_ERROR'
rules '{"match": {"api": "Fetch"}, "action": {"set": {"sessionId": 0}}}'
expect 0 'a broker without fetch sessions' run --only crossed.session.topic-deleted
says '^pass-lenient +crossed.session.topic-deleted'
stop "$pid"
start --port 0 --mutant api.never-waits || exit 1
expect 1 'a Fetch that does not wait' run --only crossed.waiting.topic-deleted
says '^pass-lenient +crossed.waiting.topic-deleted .*returned early'
says '^fail +invariants.fetch-wait .* too early: it has 0 bytes'
stop "$pid"
start --port 0 --mutant api.min-bytes-ignored || exit 1
expect 1 'a Fetch that does not wait for minBytes' run --only crossed.filling.transaction-begun
says '^fail +invariants.fetch-wait .* too early: it has [1-9][0-9]* bytes'
stop "$pid"

# The mutant spares a stable group, so each failure shows that the restart has met a rebalance. The members that
# it forgets join again.
start --port 0 --set group.initial.rebalance.delay.ms=0 --mutant crossed.rebalancing-offsets-lost || exit 1
expect 1 'a restart during a rebalance' run --only 'crossed.*ing.restart' --skip 'durability.*@kill'
holds "$result" '[.cases[] | select(.family == "crossed") | [.id[-4:], .kind]] ==
	[(range(3) | ["stop", "wrong-committed-offset"]), (range(3) | ["kill", "skipped"])]'
expect 0 "the family's name asks for no restart" run --only 'crossed.session.r*'
holds "$result" '[.cases[] | select(.family == "crossed").id] == ["crossed.session.records-deleted"]'
stop "$pid"

start --port 0 --mutant fetch.partition-unlimited || exit 1
profile '{"agedMs": 0}'
expect 1 'every Fetch must keep to its limits' run --only aged.records.batches
says '^fail +invariants.fetch-limits .* but partitionMaxBytes is'

# ---- tables ----

table() { echo "$1" >"$KASSAY_DATA/cases/api.table.json"; }
table '{"parts": {"a": {"title": "One", "requirements": ["sweep.responds"], "topics": {"x": {}},
	"steps": [{"probe": {}}]}},
	"cases": {"api.row": ["a", {"title": "two", "topics": {"y": {}}, "steps": [{"pause": {"ms": 1}}]}]}}'
expect 0 'a row' "$build/conformance" show api.row
equal 'has all its parts' \
	"$(sed -n '/^{/,/^}/p' "$dir/log" | jq -c '[.title, (.topics | keys), (.steps | map(keys[]))]')" \
	'["One two",["x","y"],["probe","pause"]]'
table '{"parts": {}, "cases": {"api.row": ["a"]}}'
expect 2 'an unknown part' "$build/conformance" list
says 'api.table.json:1: .*element 0 must be an object, or the name of an object in "parts"'
table '{"parts": {}, "cases": {"api.row": [{"title": "No steps"}]}}'
expect 2 'a row that is no case' "$build/conformance" list
says 'api.table.json#api.row:1: .*steps'
finish
