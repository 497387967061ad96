#!/bin/bash
# The headline, the grades and the causes where no real client runs, so that core cases and the table of clients judge.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance result=$dir/out/result.json

only_cases sanity/target.json records/crc.flipped-byte.json produce/{topics,timestamp-types,codec.lz4}.json \
	fetch/{seek.versions,consume.tail}.json topics/create.json routing/newer-client.json offsets/store.none.json \
	groups/{delete.not-empty,join.static-at-once}.json \
	transactions/{atomic.versions,recovery.restart,end.marker-commit,offsets.same-partition}.json
start --port 0 --set group.initial.rebalance.delay.ms=0 || exit 1

run() { "$c" run -b "$bootstrap" --out "$dir/out" "$@"; }
# rule API MATCH_MEMBERS ACTION
rule() { rules "{\"match\": {\"api\": \"$1\"${2:+, $2}}, \"action\": $3}"; }
# lowered GRADES: the workflows whose grade is worse than works, as "name grade,...".
lowered() {
	equal "lowers: $1" "$(jq -r '[.workflows[] | select(.grade and .grade != "works") |
		"\(.name) \(.grade)"] | join(",")' "$result")" "$1"
}
report() { echo "$dir/out/$(jq -r '.causes[0].report' "$result")"; }
# The first word of each statement in the first cause's program.
calls() { sed -n '/void steps()/,/^    }/s/^        \([a-zA-Z]\+\).*/\1/p' "$(report)" | xargs; }

expect 0 'a good broker' run
holds "$result" '.headline | test("^PASS: [0-9]+ cases pass; 7 of 7 workflows work; 1 more was partly tested")'
holds "$result" '.workflows[] | select(.name == "compaction") | .grade == null and .judged == 0'
holds "$result" '.cases[] | has("kind") == (.verdict != "pass")'
jq '.cases += [range(54) as $i | .cases[1] + {workflow: "produce", core: false, verdict: "inconclusive"}]' "$result" \
	>"$dir/open.json"
expect 0 'a row without a grade, whose core cases passed' "$c" report "$dir/open.json" --format text
says '^  produce +untested .*54 inconclusive'
expect 0 'workflows that are tested in part' run --data conformance --only 'routing.*' --only client.routing \
	--only produce.topics
says '^  produce +partly tested: 1 of its [0-9]+ cases selected$'
says '^  routing +works .* more cases need two or more brokers$'

rule ListOffsets '"fields": {"topics.partitions.timestamp": {"min": 0}}' '{"set": {"topics.partitions.offset": -1}}'
expect 1 'a wrong lookup by timestamp' run --format markdown --only 'produce.*' --only 'fetch.*'
lowered 'seek fails'
holds "$result" '.causes | length == 1 and (.[0] | .workflows == ["seek"] and .when == "" and .clients == [] and
	(.cases[0] | startswith("fetch.seek.versions")) and any(.cases[]; . == "produce.timestamp-types"))'
holds "$result" '.workflows[] | select(.name == "produce") |
	.status == "works" and .grade == "works" and .passed == 3'
says '^FAIL: looking up an offset by timestamp gives a wrong result; [0-9]+ cases fail; 2 of 3 workflows work'
says ', 1 fails$'
says '^  seek +fails.* 0/[0-9]+  looking up an offset by timestamp gives a wrong result; no real client ran$'
check 'Markdown has the headline' grep -q '^\*\*FAIL: .*, 1 fails' "$dir/out/summary.md"
check 'and so has the page' grep -q 'class="headline" data-exit="1">FAIL: .*, 1 fails' "$dir/out/report.html"

rule ListOffsets '"version": 6' '{"error": "INVALID_REQUEST"}'
expect 1 'an error in the version of one client' run --only fetch.seek.versions@v6
lowered 'seek fails'
holds "$result" '.causes[0].clients == ["Sarama"]'
rule ListOffsets '"version": 2' '{"set": {"topics.partitions.offset": 99}}'
expect 1 'a bug in an old version only' run --only fetch.seek.versions@v2
lowered 'seek limited'
check 'a bug that Java does not meet gets a table' grep -q '^| 1 | c | checks ListOffsets .* returned 99 ' "$(report)"

rule InitProducerId '"version": 1' '{"error": "UNKNOWN_SERVER_ERROR"}'
expect 1 "a client chooses the case's version, but not the failing step's" run --only transactions.atomic.versions@v1
lowered 'transactions limited'

rule Fetch '"fields": {"isolationLevel": 1}' '{"set": {"responses.partitions.abortedTransactions": []}}'
expect 1 'aborted records are delivered' run --only transactions.recovery.restart@v5
lowered 'transactions unsafe'
holds "$result" '.causes[0] | .harm == "lost or changed data" and .when == ""'
says "^ +bug report: $dir/out/failures/transactions.recovery.restart@v5/report.md$"
expect 0 'the same result as text' "$build/conformance" report "$result" --format text
says "^ +bug report: $dir/out/failures/transactions.recovery.restart@v5/report.md$"
equal 'the program has the changes and the failing read' "$(calls)" \
	'setUp var write endTransaction write var write endTransaction read'
equal 'and only the helpers that it uses' "$(grep -c 'void read(\|void joinGroup(' "$(report)")" 1

rule Fetch '' '{"set": {"responses.partitions.lastStableOffset": 0}}'
echo '{"timeoutMs": 500}' >"$dir/impatient.json"
expect 1 'a wrong end is not a zombie write' run --only transactions.recovery.restart@v5 --profile "$dir/impatient.json"
lowered 'transactions limited'
sed 's/"kind": *"wrong-value"/"kind": "zombie-write"/g; s/^ "format": 3/ "format": 1/' "$result" >"$dir/former.json"
expect 0 'a baseline that calls it one still knows it' run --only transactions.recovery.restart@v5 \
	--profile "$dir/impatient.json" --baseline "$dir/former.json"

rule Produce '' '{"ackWithoutApply": true}'
expect 1 'a broker that drops every record' run --only produce.topics
lowered 'produce unsafe'
check 'the bug report of the run before is gone' test ! -e "$dir/out/failures/transactions.recovery.restart@v5"
rule Produce '' '{"set": {"responses.partitionResponses.baseOffset": 0}}'
expect 1 'one that returns the same offsets, but stores the records' run --only produce.topics
lowered 'produce limited'
holds "$result" '.causes[] | .grade == "limited" and has("report")' # as one of the first three

rule OffsetFetch '' '{"error": "GROUP_ID_NOT_FOUND"}'
expect 1 'an error that stops cases of two workflows' run --only 'offsets.*' --only 'transactions.offsets.*'
lowered 'committed-offsets fails,exactly-once fails'
holds "$result" '.cases[] | select(.verdict == "fail") | .kind == "rejected" and .errorCode == 69'
echo '{"expectedFailures": [{"case": "offsets.*", "kind": "rejected", "why": "known"}]}' >"$dir/kind.json"
expect 0 'a profile expects a kind' run --only 'offsets.*' --profile "$dir/kind.json"
lowered 'committed-offsets fails'
sed -i s/rejected/records-lost/ "$dir/kind.json"
expect 1 'and no other' run --only 'offsets.*' --profile "$dir/kind.json"

rules '{"match": {"api": "Produce"}, "action": {"set": {"responses.partitionResponses.baseOffset": 0}}}' \
	'{"match": {"api": "CreateTopics", "fields": {"topics.name": "*-one"}},
	"action": {"error": "INVALID_REQUEST"}}'
expect 1 'a mild failure among inconclusive cases' run --only 'produce.*'
holds "$result" '.workflows[] | select(.name == "produce") |
	[.grade, .passed, .judged, .inconclusive] == ["limited", 0, 1, 2]'

rules '{"match": {"api": "OffsetFetch", "topicPattern": "*"}, "action": {"throttle": 0}}' \
	'{"match": {"api": "OffsetFetch"}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
expect 1 'only the listing of all offsets fails' run --only 'offsets.*' --only 'transactions.offsets.*'
holds "$result" '[.causes[].clients] == [[]]'
holds "$result" '.workflows[] | select(.name == "exactly-once") | .grade == "works"'
rules '{"match": {"api": "OffsetFetch", "version": 7}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}' \
	'{"match": {"api": "OffsetFetch", "topicPattern": "*"}, "action": {"throttle": 0}}' \
	'{"match": {"api": "OffsetFetch"}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
expect 1 'that bug does not hide a worse one' run --only 'offsets.*'
holds "$result" '.causes[0] | .grade == "fails" and .clients == ["Sarama"]'

rule OffsetFetch '' '{"set": {"groups.topics.partitions.committedOffset": 0}}'
expect 1 'an offset that nobody committed' run --only 'offsets.*'
lowered 'committed-offsets unsafe'

rule CreateTopics '' '{"set": {"topics.configs.configSource": -1}}'
expect 1 'a value on which Java throws' run --only 'topics.*'
lowered 'topic-admin fails'
holds "$result" '.causes[0].clients == []'
rules '{"match": {"api": "EndTxn"}, "action": {"error": "INVALID_REQUEST"}}' \
	'{"match": {"api": "ListOffsets", "version": 6}, "action": {"error": "INVALID_REQUEST"}}'
expect 1 'a more basic workflow goes first' run --only 'transactions.atomic.*' --only fetch.seek.versions@v6
holds "$result" '.causes | map(.workflows[0]) == ["seek", "transactions"] and (.[1].cases | length) > 1'

rule EndTxn '' '{"error": "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"}'
expect 1 'a denial of an id that was just accepted' run --only 'transactions.end.*'
lowered ''
expect 1 'only a core case can show that the workflow fails' run --only 'transactions.atomic.*'
lowered 'transactions fails'
rule InitProducerId '' '{"error": "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"}'
expect 4 'a real denial' run --only 'transactions.end.*'
holds "$result" '.cases[] | select(.family == "transactions") | .kind == "missing-acl"'

rule JoinGroup '"times": 1' '{"error": "MEMBER_ID_REQUIRED"}'
expect 0 'set-up joins again, as clients do' run --only groups.delete.not-empty
rule JoinGroup '"times": 1' '{"error": "MEMBER_ID_REQUIRED"}'
expect 0 'and one case reports it' run --only groups.join.static-at-once
says '^pass-lenient +groups.join.static-at-once'
says '^PASS: [0-9]+ cases pass, 1 only leniently$'

rule Fetch '"times": 1' '{"error": "NOT_LEADER_OR_FOLLOWER"}'
expect 0 'a code that Java retries in Fetch' run --only fetch.consume.tail --skip 'sanity.*'
rule Fetch '"times": 1' '{"error": "LEADER_NOT_AVAILABLE"}'
expect 1 'one response with a code that it does not' run --only fetch.consume.tail --skip 'sanity.*'
says '^  consume +fails .*Fetch returns a wrong value for errorCode'
rule Fetch '"times": 1, "fields": {"maxWaitMs": 0}' '{"error": "LEADER_NOT_AVAILABLE"}'
expect 1 'also in the final read' run --only produce.topics --skip 'sanity.*'
holds "$result" '[.cases[] | select(.verdict == "fail") | .id] == ["invariants.errors.Fetch"]'

rules '{"match": {"api": "ApiVersions", "version": 5, "fields": {"clusterId": "MkU3*"}}, "action": {"close": true}}'
expect 0 'no client names another cluster' run --only routing.newer-client
rules '{"match": {"api": "ApiVersions", "version": 5, "clientId": "k"}, "action": {"error": "INVALID_REQUEST"}}'
expect 1 'a wrong rejection of a new ApiVersions version' run --only routing.newer-client --only produce.topics
lowered 'produce fails,routing fails'
says '^FAIL: Java 4.4 and franz-go 1.22 cannot connect; 1 case fails; with other clients 1 workflow was partly tested'
says '^  produce +fails +1/1  if a client connects: untested$'
says '^  1\. the client cannot connect'
holds "$result" '[.causes[].workflows] == [["routing", "produce"]]'
check 'the page has both grades' grep -q 'for others:</small> <span class="v" data-status="untested"' \
	"$dir/out/report.html"

rule Fetch '' '{"set": {"responses.partitions.preferredReadReplica": 0}}'
expect 1 'a read replica that does not exist' run --only fetch.consume.tail --only produce.topics
lowered 'consume fails'

rules '{"match": {"api": "Metadata", "fields": {"topics.name": "*-0"}},
	"action": {"set": {"topics.partitions": []}}}' \
	'{"match": {"api": "CreateTopics", "fields": {"topics.name": "*-topic", "topics.numPartitions": -1}},
	"action": {"ackWithoutApply": true}}'
expect 0 'set-up does without manual assignments if the broker ignores them' run --only fetch.consume.tail
says 'set-up assigns no replicas'

rule CreateTopics '' '{"close": true}'
expect 1 'a broker that does not respond to CreateTopics' run --only 'fetch.consume.*'
says '^fail +setup.create-topics +expected a response to CreateTopics'
says '^pass +sanity.target$'
lowered 'topic-admin fails'

target=$bootstrap
rule CreateTopics '"fields": {"topics.configs.name": "min.cleanable.dirty.ratio"}' '{"error": "INVALID_CONFIG"}'
start --port 0 --mutant records.crc-unchecked || exit 1
expect 1 'diff goes on without a rejected config' "$c" diff --a "$bootstrap" --b "$target" --seed 1 --count 40
says '^topics with the configs .*min.cleanable.dirty.ratio.* were not compared: target: .* INVALID_CONFIG'

expect 1 'a broker that stores corrupt batches' run --only 'records.*' --only 'produce.*'
holds "$result" '.headline ==
	"FAIL: the broker does not verify the CRC of batches; accepts invalid records (1 case); 1 of 1 workflows work"'
equal 'the output ends with the first screen' \
	"$(tail -n 18 "$dir/log" | grep -v '^cluster' | cut -c1-14 | tr -s '\n' /)" \
	'FAIL: the brok/Does it reject/  invalid reco/Will applicati/  produce  wor/'\
'6 cases on 127/Fix first:/  1. the broke/     not enfor/'\
'     records.c/     bug repor/     rerun: sh/'"report: ${dir:0:6}/"
equal 'its program sends the batch' "$(calls)" 'setUp mustFail'
jq '.format = 1 | del(.headline, .cases[].kind, .workflows[].grade)' "$result" >"$dir/old.json"
expect 0 'a result without kinds' "$c" report "$dir/old.json" --format text
says '^ +1  accepted invalid data$'

rule ApiVersions '' '{"set": {"apiKeys": [{"apiKey": 0, "minVersion": 3, "maxVersion": 9},
	{"apiKey": 1, "minVersion": 4, "maxVersion": 12}, {"apiKey": 3, "maxVersion": 9},
	{"apiKey": 18, "maxVersion": 3}, {"apiKey": 19, "minVersion": 2, "maxVersion": 5},
	{"apiKey": 20, "minVersion": 1, "maxVersion": 5}, {"apiKey": 10, "minVersion": 3, "maxVersion": 3}]}}'
gaps=(--only produce.topics --only fetch.consume.tail --only 'topics.*')
expect 1 'a broker without the versions that clients need' run "${gaps[@]}"
lowered 'produce fails,consume fails,topic-admin limited'
says 'requires FindCoordinator v3, which the client cannot send \(librdkafka\)'
holds "$result" '[.causes[].cases[0]] ==
	["setup.offered.produce.InitProducerId", "setup.offered.consume.FindCoordinator"]'
cp "$result" "$dir/gaps.json"
jq '.format = 1 | del(.cases[] | select(.lacks and .foundIn))' "$result" >"$dir/no-rows.json"
for baseline in gaps no-rows; do
	expect 0 "which a baseline covers: $baseline" run "${gaps[@]}" --baseline "$dir/$baseline.json"
	says '^PASS: no new failures; produce fails \(known to the baseline: setup.offered.produce.InitProducerId\)'
	says '^PASS: .*, 1 more broken workflow has that excuse'
done
echo '{"expectedFailures": [{"case": "setup.offered.*", "kind": "missing-api", "why": "later"}]}' >"$dir/gaps.json"
expect 0 'and so does a profile' run "${gaps[@]}" --profile "$dir/gaps.json"
says '^PASS: produce fails \(expected by the profile: '
expect 0 'a skipped gap' run "${gaps[@]}" --skip 'setup.*'
lowered 'produce fails,consume fails,topic-admin limited'
expect 1 'but not for --require' run "${gaps[@]}" --profile "$dir/gaps.json" --require produce
says '^FAIL: the required workflow produce is broken'

rule OffsetCommit '' '{"set": {"topics.topicId": "AAAAAAAAAAAAAAAAAAAAAA"}}'
expect 1 'a broken invariant is a cause like any other' run --only offsets.store.none
lowered 'committed-offsets fails'
holds "$result" '.causes[0] | .cases == ["invariants.complete@OffsetCommit"] and .clients == []'
jq '(.cases[] | select(.id == "invariants.complete@OffsetCommit")) += {id: "groups.admin.x", family: "groups",
	workflow: "group-admin", kind: "two-owners", symptom: "",
	steps: [{verb: "group", verdict: "fail", api: "SyncGroup"}]}' \
	"$result" >"$dir/owners.json"
expect 0 'a rebalance that goes wrong in a case of another workflow' "$c" report "$dir/owners.json" --format text
says '^ +unsafe \(consumer-group\): two members consume the same partition'
omits 'lowers only the protocol of the group' '^  group-admin +unsafe'

cp conformance/cases/offsets/member.kip848.json "$KASSAY_DATA/cases/offsets"
rule OffsetFetch '' '{"set": {"groups.topics.partitions.metadata": ""}}'
expect 1 'lost metadata is no overwritten offset' run --only offsets.member.kip848
holds "$result" '.causes[0].rank == "difference"'

cp conformance/cases/offsets/store.{wide,deleted-records,pipelined}.json "$KASSAY_DATA/cases/offsets"
rule OffsetCommit '"partition": 1' '{"ackWithoutApply": true}'
expect 1 'one cause in two cases' run --only offsets.store.wide --only offsets.store.deleted-records
holds "$result" '[.causes[] | [.when, .grade, (.cases | length)]] == [["", "unsafe", 2]]'

rule OffsetCommit '"every": 7' '{"error": "COORDINATOR_LOAD_IN_PROGRESS"}'
expect 4 'a retriable error that comes and goes is no failure' run --only offsets.store.pipelined
cp conformance/cases/produce/{concurrent,idempotent.window}.json "$KASSAY_DATA/cases/produce"
rule Produce '"every": 7' '{"error": "NOT_LEADER_OR_FOLLOWER"}'
expect 0 'requests in flight are sent again' run --skip 'sanity.*' --only produce.concurrent \
	--only produce.idempotent.window@v9
holds "$result" '.cases[] | select(.family == "produce") | .resentAfter == "Produce returned NOT_LEADER_OR_FOLLOWER"'
moved='{"match": {"api": "Produce", "nth": 10}, "action": {"error": "NOT_LEADER_OR_FOLLOWER"}}'
rules "$moved" '{"match": {"api": "Produce", "nth": 100}, "action": {"ackWithoutApply": true}}'
expect 1 'a resend excuses no lost batch' run --only produce.concurrent
rules "$moved" '{"match": {"api": "Produce", "nth": 11}, "action": {"error": "INVALID_RECORD"}}'
expect 1 'and no fatal error' run --only produce.idempotent.window@v9
start --port 0 --mutant records.gap-taken || exit 1
rules "$moved"
expect 1 'and no reordering with idempotence' run --only produce.idempotent.window@v9
holds "$result" '.causes[0].kind == "records-reordered"'

# own_case NAME STEP: a case of ordinary use whose one step fails.
own_case() {
	echo '{"id": "topics.'"$1"'", "title": "T", "requirements": ["topics.lifecycle"], "workflow": "topic-admin",
		"topics": {"topic": {}}, "steps": ['"$2"']}' >"$KASSAY_DATA/cases/topics/$1.json"
	expect 1 "a user's case with a $1" run --cluster-wide --only "topics.$1"
	check 'gets no program' grep -q '^No program' "$(report)"
}
rule CreateTopics '"topic": "orders"' '{"error": "INVALID_REQUEST"}'
own_case foreign-name '{"createTopic": {"topic": "orders", "count": 1}}'
own_case secret '{"alter": {"resource": "topic:${topic}", "set": {"ssl.key.password": "swordfish1"}},
	"expect": {"error": "NONE"}}'
expect 1 'and no file has the secret' grep -rl swordfish1 "$dir/out"

start --port 0 --metadata-version 3.9 || exit 1
rule EndTxn '"version": 4' '{"error": "UNKNOWN_SERVER_ERROR"}'
expect 1 'the version that clients choose without transaction.version 2' run --only transactions.atomic.versions@v4
holds "$result" '.causes[0] | .grade == "fails" and .clients == ["Java", "franz-go"]'
finish
