#!/bin/bash
# Runs on clusters with limits: topic policies, caps, quotas, late and unreadable responses, and crashes.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json

only_cases sanity/target.json records/crc.flipped-byte.json produce/{topics,partial-failure}.json \
	offsets/store.none.json \
	topics/{several,assignments}.json configs/create.{unknown,apart}.json api/{topics.create,configs.inherited}.json
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" "$@"; }
compare() { "$build/conformance" diff -b "$bootstrap" --family configs --valid-only --seed 1 --count 8 "$@"; }
# deny ERROR MATCH_MEMBERS: prints a rule for CreateTopics.
deny() {
	echo '{"match": {"api": "CreateTopics", '"$2"'},
		"action": {"error": "'"$1"'", "set": {"topics.errorMessage": "house rule"}}}'
}
denied() { equal 'denied cases' "$(jq -r '[.cases[] | select(.denied).case] | unique | join(" ")' "$result")" "$*"; }
echo '{"recoveryMs": 0}' >"$dir/no-recovery.json"
start --port 0 --nodes 3 || exit 1

# ---- how topics can be created
for error in POLICY_VIOLATION INVALID_REPLICATION_FACTOR; do
	rules "$(deny $error '"fields": {"topics.replicationFactor": {"min": -1, "max": 2}}')"
	expect 0 "three replicas and no assignments, or $error" run
	denied api.topics.create topics.assignments
	says "^unsupported +topics.assignments .*$error: house rule"
	says "^PASS: .* cases could not run under the cluster's limits"
	says '^  topic-admin .* 7 denied'
	expect 0 'diff uses that factor too' compare
	says 'not compared.*manual assignments'
done
for error in INVALID_REQUEST UNKNOWN_SERVER_ERROR; do
	rules "$(deny $error '"fields": {"topics.replicationFactor": {"min": -1, "max": 2}}')"
	expect 4 "$error may be a bug" run --only 'topics.*' --only produce.partial-failure
	holds "$result" '[.cases[] | select(.verdict != "pass") | [.case, .verdict]] | unique ==
		[["topics.assignments", "inconclusive"]]'
	rules "$(deny $error '"fields": {"topics.configs.name": "max.message.bytes"}')"
	expect 4 'in the set-up too' run --only 'produce.*'
done
rules "$(deny INVALID_PARTITIONS '"version": 4')"
expect 1 'an error in one version is no cap' run --only api.topics.create
rules "$(deny INVALID_PARTITIONS '"fields": {"topics.numPartitions": {"min": 3, "max": 99}}')"
expect 0 'at most two partitions' run --only 'topics.*'
denied topics.several
rules '{"match": {"api": "CreateTopics", "fields": {"topics.configs.name": "retention.ms"}}, "action": {"delay": 1}}' \
	"$(deny INVALID_CONFIG '"clientId": "*"')"
expect 4 'a required config is missing' run
says 'Nothing can be tested.*house rule.*--topic-config'
expect 0 'and is given' run --topic-config retention.ms=3600000
says '^pass +topics.several'
says '^pass +configs.create.unknown'
expect 0 'to diff too' compare --topic-config retention.ms=3600000
rules '{"match": {"api": "Produce"}, "action": {"error": "INVALID_RECORD",
	"set": {"responses.partitionResponses.errorMessage": "not JSON"}}}'
expect 4 'a validator rejects the sanity record' run
says 'Nothing can be tested.*not JSON.*--policy'
rules "$(deny THROTTLING_QUOTA_EXCEEDED '"every": 2')" \
	'{"match": {"api": "DeleteTopics", "topicPattern": "*-topic", "times": 1},
	"action": {"error": "INVALID_REQUEST"}}'
expect 0 'a mutation quota' run --only 'topics.*'
holds "$result" '[.cases[].leftBehind | values] == []'
rules '{"match": {"api": "DeleteTopics", "topicPattern": "*-trial0"}, "action": {"error": "INVALID_REQUEST"}}'
expect 0 'a trial topic that stays' run --only produce.topics
says 'warning: topic .*-trial0 cannot be deleted'

# ---- unreadable versions
for newest in CreateTopics:7 Metadata:13 Produce:13; do
	rules '{"match": {"api": "'"${newest%:*}"'", "version": '"${newest#*:}"'},
		"action": {"edits": [{"edit": "truncate", "at": 12}]}}'
	expect 1 "an unreadable $newest" run --only produce.topics --only 'records.*'
	holds "$result" '[.cases[] | select(.verdict != "pass").id] == ["setup.readable.'"${newest%:*}"'"]'
done

# ---- timeouts and crashes
rules '{"match": {"api": "OffsetFetch", "times": 1}, "action": {"delayResponse": 600000}}'
expect 0 'one late response' run --only offsets.store.none
holds "$result" 'any(.cases[]; .case == "offsets.store.none" and .unconfirmed)'
rules '{"match": {"api": "CreateTopics", "topicPattern": "*-1-topic", "times": 2}, "action": {"close": true}}'
expect 0 'a set-up that fails once' run --only 'records.*'
says 'did not recur'
if thorough; then
	rules '{"match": {"api": "OffsetFetch"}, "action": {"delayResponse": 600000}}'
	expect 1 'a response that never comes' run --only offsets.store.none
	holds "$result" '[.causes[].kind] == ["no-response"]'
fi
rules '{"match": {"api": "Produce", "times": 1}, "action": {"delay": 1}}' \
	'{"match": {"api": "Produce"}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
expect 1 'a broker that degrades' run --only produce.topics
says '^FAIL: the broker degraded during the run'
check 'the bug report says so too' grep -q degraded "$dir"/out/failures/*/report.md

start --port 0 --mutant records.crc-unchecked || exit 1
rules "$(deny POLICY_VIOLATION '"topicPattern": "*-1-topic", "times": 1')"
expect 1 'a full cluster does not hide a bug' run --only 'records.*'
rules "$(deny POLICY_VIOLATION '"topicPattern": "*-2-topic"')"
expect 4 'nor pass if it stays full' run --only 'records.*' --only produce.topics
rules '{"match": {"api": "OffsetFetch"}, "action": {"events": [{"stopNode": {"node": 1}}], "close": true}}'
expect 1 'a crash' run --only offsets.store.none --profile "$dir/no-recovery.json"
says '^fail +offsets.store.none .*after OffsetFetch'
check 'has a bug report' test -s "$dir/out/failures/offsets.store.none/report.md"

start --port 0 || exit 1
only_cases sanity/target.json offsets/store.none.json topics/grow.json
echo '{"recoveryMs": 0, "timeoutMs": 600000}' >"$dir/waiting.json"
rules '{"match": {"api": "CreatePartitions"}, "action": {"delayResponse": 600000}}' \
	'{"match": {"api": "OffsetFetch", "fields": {"groups.groupId": "kassay-*"}},
	"action": {"delayResponse": 600000}}'
run --only 'topics.grow@v3' --only offsets.store.none --profile "$dir/waiting.json" >"$dir/log" 2>&1 &
runner=$!
await 'one case waits for a response' has_hits 1 1
await 'and another' has_hits 2 1
stop "$pid"
wait $runner
says '^fail +sanity.target@later.crash .*that request is a guess'
holds "$result" '.counts.fail == 1 and all(.workflows[]; .grade != "fails")'
says 'may be the cause:.* CreatePartitions 3 \(topics.grow@v3\)'
says 'may be the cause:.* OffsetFetch [0-9]+ \(offsets.store.none\)'

start_with_crashing_peer() {
	start --port 0 --nodes 2 || exit 1
	rules '{"match": {"api": "Produce", "node": 2},
		"action": {"events": [{"stopNode": {"node": 2}}], "close": true}}'
}
start_with_crashing_peer
only_cases sanity/target.json routing/hint.produce.json
expect 1 'a crash of another broker' run --profile "$dir/no-recovery.json"
says '^fail +routing.hint.produce .*crashed .*after Produce'
says 'broker 2 did not come back'

start_with_crashing_peer
"$build/conformance" run -b "$bootstrap" --out "$dir/out" >"$dir/interrupted.log" 2>&1 &
runner=$!
await 'the run waits for broker 2' grep -q 'broker 2 is down' "$dir/interrupted.log"
kill -TERM $runner
wait $runner
holds "$result" '.interrupted and .counts.fail == 0 and .counts.inconclusive == 1'
holds "$result" '.note | startswith("The run was interrupted")'

start_with_crashing_peer
"$build/conformance" run -b "$bootstrap" --out "$dir/out" >"$dir/reproduced.log" 2>&1 &
runner=$!
has_waited() { [ "$(grep -c 'broker 2 is down' "$dir/reproduced.log")" -ge "$1" ]; }
await 'the run waits for broker 2' has_waited 1
check 'which is restarted' curl -fsS -o /dev/null -X POST "$control/v1/nodes/2/start"
await 'and crashes again' has_waited 2
kill -TERM $runner
wait $runner
holds "$result" '.interrupted and [.cases[] | select(.verdict == "fail").id] == ["routing.hint.produce"]'

start --port 0 --nodes 2 || exit 1
rules '{"match": {"api": "Produce", "node": 2, "times": 1},
	"action": {"events": [{"stopNode": {"node": 2}}], "close": true}}'
run >"$dir/restart.log" 2>&1 &
runner=$!
await 'the run waits for broker 2' grep -q 'broker 2 is down' "$dir/restart.log"
check 'which is restarted' curl -fsS -o /dev/null -X POST "$control/v1/nodes/2/start"
wait $runner
equal 'one restart of another broker is no failure' $? 4
holds "$result" '.counts.fail == 0 and .counts.inconclusive == 1'

start --port 0 --nodes 2 || exit 1
only_cases sanity/target.json records/accept.create-time.json
rules '{"match": {"api": "Produce", "times": 1}, "action": {"events": [{"stopNode": {"node": 2}}]}}'
expect 4 'a crash that no case notices' run --profile "$dir/no-recovery.json" --skip 'sanity.*'
says 'Another broker went down'

# ---- settings, also where an ACL hides them
only_cases sanity/target.json produce/large.json records/size.default-limit.json offsets/store.long-metadata.json
start --port 0 --set socket.request.max.bytes=1000000 || exit 1
expect 0 'a cap on the request size' run
denied produce.large records.size.default-limit
rules '{"match": {"api": "DescribeConfigs"}, "action": {"error": "CLUSTER_AUTHORIZATION_FAILED"}}' \
	'{"match": {"api": "OffsetCommit"}, "action": {"ackWithoutApply": true}}'
expect 1 'a hidden limit does not excuse a lost commit' run --only 'offsets.*'
says '^fail +offsets.store.long-metadata'
hidden='{"match": {"api": "DescribeConfigs"}, "action": {"error": "CLUSTER_AUTHORIZATION_FAILED"}}'
only_cases sanity/target.json records/size.default-limit.json offsets/commit.generation.json \
	groups/kip848.membership.json \
	compaction/latest.json
start --port 0 --mutant records.size-unchecked --mutant offsets.commit-error-hidden || exit 1
rules "$hidden"
expect 1 'nor a failure that it cannot cause' run --only 'records.*' --only 'offsets.*'
says '^fail +records.size.default-limit'
says '^fail +offsets.commit.generation'
start --port 0 --set group.coordinator.rebalance.protocols=classic --set group.min.session.timeout.ms=50000 || exit 1
rules "$hidden"
expect 0 'but one that it does cause' run --skip 'compaction.*'
start --port 0 --set log.cleaner.backoff.ms=60000 || exit 1
start --port 0 --upstream "$bootstrap" || exit 1 # hides the control API, which compacts at once
expect 0 'a higher size limit and a slow cleaner' run --skip 'groups.*' --topic-config max.message.bytes=2097152
denied compaction.latest records.size.default-limit
only_cases sanity/target.json transactions/atomic.interleaved.json produce/{topics,auto-create}.json \
	api/topics.defaults.json
start --port 0 --set transaction.max.timeout.ms=30000 --set auto.create.topics.enable=false || exit 1
expect 0 'a cap on the transaction timeout' run
denied transactions.atomic.interleaved
rules '{"match": {"api": "DescribeConfigs"}, "action": {"error": "CLUSTER_AUTHORIZATION_FAILED"}}' \
	'{"match": {"api": "CreateTopics"},
	"action": {"set": {"topics.topicConfigErrorCode": 29, "topics.numPartitions": -1}}}'
expect 0 'without DescribeConfigs' run
denied api.topics.defaults produce.auto-create transactions.atomic.interleaved
rules '{"match": {"api": "Produce", "topicPattern": "*-1-*"}, "action": {"error": "INVALID_RECORD"}}'
expect 1 'a validator that accepts the sanity record' run --only produce.topics
says 'If a record validator does that'

# fenced TIMEOUT_MS: runs a transaction whose commit is rejected.
fenced() {
	# shellcheck disable=SC2016 # variables of the case
	echo '{"id": "transactions.slow", "title": "T", "requirements": ["transactions.atomic"], "steps": [
		{"as": "p", "init": {"transactionalId": "$run", "timeoutMs": '"$1"'}},
		{"as": "p", "end": {"outcome": "commit"}}]}' >"$KASSAY_DATA/cases/transactions/slow.json"
	run --only transactions.slow --skip 'sanity.*'
}
rules '{"match": {"api": "EndTxn"}, "action": {"error": "PRODUCER_FENCED", "delayResponse": 5}}'
expect 4 'a transaction that outlives its timeout' fenced 1
says 'beyond its timeout'
expect 1 'and one that does not' fenced 30000

# ---- slow responses and free placement hide no mutant
only_cases sanity/target.json frames/size.half-close.json observer/slow.json share/members.subscription.json \
	fetch/offset.end.json
for pair in frames.cut-delivered=frames.size.half-close observer.slow-closes=observer.slow \
	share.forgotten-ignored=share.members.subscription fetch.wait-answered-twice=fetch.offset.end; do
	start fixtures/scenarios/demo.json --port 0 --mutant "${pair%=*}" || exit 1
	rules "$(deny POLICY_VIOLATION '"fields": {"topics.replicationFactor": -1}')" \
		'{"match": {}, "action": {"delayResponse": 1}}'
	expect 1 "${pair%=*}" run --strict --only "${pair#*=}" --profile "$dir/no-recovery.json"
	says "^fail +${pair#*=}"
done

# ---- a limit excuses only what it explains
only_cases sanity/target.json records/{accept.create-time,compacted.timestamp-wins}.json
start --port 0 --nodes 3 --mutant records.time-never-wins || exit 1
expect 1 'a wrong error under an imposed config' run --strict --only 'records.compacted.*' \
	--topic-config message.timestamp.before.max.ms=31536000000
with_retention() { run --only 'records.accept.*' --skip 'sanity.*' --topic-config retention.ms=604800000; }
rules '{"match": {"api": "Produce", "times": 1}, "action": {"set": {"responses.partitionResponses.baseOffset": 77}}}'
expect 1 'one wrong offset under retention' with_retention
rules '{"match": {"api": "Fetch", "times": 1}, "action": {"set": {"responses.partitions.records": ""}}}' \
	'{"match": {"api": "ListOffsets"}, "action": {"set": {"topics.partitions.offset": 2}}}'
expect 0 'records that have expired' with_retention
holds "$result" 'any(.cases[]; .attempts // .resentAfter)'

# shellcheck disable=SC2016 # variables of the case
echo '{"id": "records.spread", "title": "T", "requirements": ["records.accept"],
	"topics": {"topic": {"partitions": 3}}, "steps": [
	{"produce": {"topic": "$topic", "batches": [{"records": [{"value": "a"}]}]},
	 "expect": {"error": "NOT_LEADER_OR_FOLLOWER"}},
	{"produce": {"topic": "$topic", "batches": [{"records": [{"value": "a"}]}]}, "expect": {"error": "NONE"}},
	{"endOffset": {"topic": "$topic"}, "expect": {"body": {"offset": 1}}}]}' \
	>"$KASSAY_DATA/cases/records/spread.json"
rules "$(deny POLICY_VIOLATION '"fields": {"topics.numPartitions": -1}')" \
	'{"match": {"api": "Produce", "times": 1}, "action": {"error": "NOT_LEADER_OR_FOLLOWER"}}' \
	'{"match": {"api": "Produce"}, "action": {"ackWithoutApply": true}}'
expect 1 'a lost record after a request to another leader' run --only records.spread --skip 'sanity.*'
holds "$result" '[.causes[].kind] == ["records-lost"]'

only_cases sanity/target.json produce/topics.json topics/assignments.json
start --port 0 --set log.message.timestamp.before.max.ms=60000 || exit 1
expect 0 'a default that only the set-up overrides' run --only topics.assignments --only produce.topics
says '^pass +produce.topics'
says '^unsupported +topics.assignments .*topic config message.timestamp.before.max.ms'
cp conformance/cases/routing/spread.json "$KASSAY_DATA/cases/topics/"
start --port 0 --nodes 3 --set log.message.timestamp.before.max.ms=60000 || exit 1
rules '{"match": {"api": "Produce"}, "action": {"error": "INVALID_TIMESTAMP"}}'
expect 1 'the same error on a topic that an actor creates with the override' run --only routing.spread --skip 'sanity.*'
says '^fail +routing.spread.*INVALID_TIMESTAMP'
cp conformance/cases/records/partition.unknown-topic.json "$KASSAY_DATA/cases/topics/"
expect 1 'and on a topic that does not exist' run --only records.partition.unknown-topic --skip 'sanity.*'
says '^fail +records.partition.unknown-topic.*INVALID_TIMESTAMP'
# shellcheck disable=SC2016 # variables of the case
echo '{"id": "topics.again", "title": "T", "requirements": ["records.accept"], "topics": {"topic": {}}, "steps": [
	{"as": "admin", "deleteTopic": {"topic": "$topic"}},
	{"send": {"api": "CreateTopics", "at": "topics[0]", "body": {"timeoutMs": 5000,
		"topics": [{"name": "$topic", "numPartitions": 1, "replicationFactor": 1}]}},
		"expect": {"error": "NONE"}},
	{"produce": {"topic": "$topic", "batches": [{"records": [{"value": "a"}]}]}, "expect": {"error": "NONE"}}]}' \
	>"$KASSAY_DATA/cases/topics/again.json"
expect 4 'a topic that is created again without the override' run --only topics.again --skip 'sanity.*'
says '^unsupported +topics.again .*topic config message.timestamp.before.max.ms'
start --port 0 --release 3.9 || exit 1
rules '{"match": {"api": "Produce"}, "action": {"error": "INVALID_TIMESTAMP"}}'
expect 1 'a looser default excuses no rejection' run --only topics.assignments --skip 'sanity.*'
says '^fail +topics.assignments.*INVALID_TIMESTAMP'
holds "$result" '.target.pins | has("message.timestamp.after.max.ms")'
finish
