#!/bin/bash
# Late responses, retriable errors and closed connections fail a case only if they persist.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json

only_cases offsets/{member.concurrent-commits,store.{random,groups}}.json produce/{pipelined,idempotent.window}.json \
	topics/{random,grow}.json records/acks-zero.accepted.json 'fetch/consume.wake*.json'
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" --seed 1 --only "$@"; }
# rule API MATCH_MEMBERS ACTION
rule() { echo '{"match": {"api": "'"$1"'", '"$2"'}, "action": '"$3"'}'; }
timed_out='{"errorAfterApply": "REQUEST_TIMED_OUT"}'
echo '{"timeoutMs": 1000}' >"$dir/quick.json"
start --port 0 --nodes 3 || exit 1

# ---- concurrent requests
race=offsets.member.concurrent-commits
rules "$(rule OffsetCommit '"nth": 3' '{"delayResponse": 600000}')"
expect 0 'a late response in a race' run $race --profile "$dir/quick.json"
holds "$result" '.cases[0].unconfirmed'
rules "$(rule OffsetCommit '"partition": 0, "times": 1' "$timed_out")"
expect 0 'a retriable error in its first response' run $race
says '1 case passed only when repeated'
holds "$result" '.cases[0] | .attempts // .resentAfter'
rules "$(rule OffsetCommit '"partition": 0, "times": 1' "$timed_out")" \
	"$(rule OffsetCommit '"partition": 2, "times": 1' '{"error": "ILLEGAL_GENERATION"}')"
expect 1 'does not excuse a wrong one beside it' run $race
says 'answers\[2\]'

# ---- long cases
rules "$(rule CreatePartitions '"every": 3' "$timed_out")"
expect 4 'every third CreatePartitions times out' run topics.random
says 'retriable errors too often'
rules "$(rule OffsetCommit '"every": 12' "$timed_out")"
expect 4 'every twelfth commit, at the same step of each attempt' run $race
rules "$(rule Produce '"every": 41' '{"errorAfterApply": "NOT_ENOUGH_REPLICAS_AFTER_APPEND"}')"
expect 4 'one of many requests in a step' run produce.idempotent.window@v13
rules "$(rule OffsetCommit '"fields": {"topics.partitions.committedOffset": 2}' "$timed_out")"
expect 1 'a request that keeps getting the error' run $race

# ---- acks=0
rules "$(rule Produce '"fields": {"acks": 0}, "nth": 1' '{"error": "NOT_LEADER_OR_FOLLOWER"}')"
expect 0 'one closed connection' run produce.pipelined
holds "$result" '.cases[0] | .attempts // .resentAfter'
rules "$(rule Produce '"fields": {"acks": 0}, "nth": 1' '{"error": "NOT_LEADER_OR_FOLLOWER"}')"
expect 0 'also in a produce step' run records.acks-zero.accepted --strict
holds "$result" 'any(.cases[]; .attempts // .resentAfter)'
rules "$(rule Produce '"fields": {"acks": 0}' '{"close": true}')"
expect 1 'a connection that is always closed' run produce.pipelined

# ---- closed connections
close='{"close": true}'
rules "$(rule Produce '"nth": 10' "$close")"
expect 0 'one close in a pipeline' run produce.pipelined
says 'did not recur.*produce.pipelined.*closed the connection'
holds "$result" '.cases[0] | .verdict == "pass" and [.attempts[].obstacle] == ["closed-connection"]'
rules "$(rule Produce '"nth": 10' "$close")"
expect 0 'also with --strict' run produce.pipelined --strict
says '1 case passed only when repeated'
rules "$(rule Produce '"nth": 10' "$close")" "$(rule DeleteTopics '"topicPattern": "*-topic", "times": 1' "$close")"
expect 1 'but not if the broker is also away during the clean-up' run produce.pipelined
rules "$(rule CreatePartitions '"times": 4' "$close")"
expect 0 'one close in each of several cases' run 'topics.grow@v[0-3]'
holds "$result" '[.cases[] | select(.unconfirmed)] | length == 4'
says '^PASS: 4 cases pass; .*4 cases passed only when repeated'
rules "$(rule CreatePartitions '"clientId": "*"' "$close")"
expect 1 'a close that recurs' run 'topics.grow@v[0-3]'
holds "$result" '[.cases[] | select(.verdict == "fail")] | length == 4'
check 'is confirmed by one case' control_holds rules/1 '.hits == 5'
for fault in '{"error": "UNKNOWN_SERVER_ERROR"}' '{"edits": [{"edit": "truncate", "at": -1}]}'; do
	rules "$(rule OffsetFetch '"version": 3, "times": 1' "$fault")" "$(rule OffsetCommit '"nth": 2' "$close")"
	expect 1 "a close does not excuse $fault in an earlier step" run offsets.store.groups
	says '^fail .*closed the connection'
done
jq -n '{id: "records.destructive", title: "T", requirements: ["records.accept"], destructive: true,
	steps: [{send: {api: "ListGroups", body: {}}, expect: {error: "NONE"}}]}' \
	>"$KASSAY_DATA/cases/records/destructive.json"
rules "$(rule ListGroups '"times": 1' "$close")"
expect 1 'a destructive case is not repeated' run records.destructive --destructive
says '^fail +records.destructive .*closed the connection'
jq -n '{id: "records.closing", title: "T", requirements: ["records.accept"], steps: [
	("ListGroups", "ListTransactions") | {send: {api: ., body: {}}, expect: {connection: "closed", answer: "none"}}
	]}' >"$KASSAY_DATA/cases/records/closing.json"
rules "$(rule ListGroups '"clientId": "*"' "$close")" "$(rule ListTransactions '"nth": 2' "$close")"
expect 1 'an expected close excuses no missing one' run records.closing
says '^fail .*step 2 send: expected no response'

# ---- waiting fetches
# A repeat waits 30 s by default, and would take the expiry of a shorter wait for a wake-up.
jq -s '[.[] | [.. | select(.await? == false) | .body.maxWaitMs] | min]' conformance/cases/*/*.wake*.json >"$dir/waits"
holds "$dir/waits" 'length > 0 and min >= 300000'
rules "$(rule Fetch '"fields": {"maxWaitMs": 300000}' '{"error": "UNKNOWN_SERVER_ERROR"}')"
expect 1 'an error is no early return' run 'fetch.consume.wake*'
holds "$result" '.counts.fail == 5'
rules "$(rule Fetch '"fields": {"sessionEpoch": 0}' '{"set": {"sessionId": 0}}')"
expect 4 'a broker need not create a fetch session' run fetch.consume.wake-session
says '^unsupported .*declined to create a fetch session'
rules "$(rule Fetch '"fields": {"sessionEpoch": 1}' '{"set": {"errorCode": 70, "responses": []}}')"
expect 0 'and may evict one' run fetch.consume.wake-session
says '^pass-lenient .*evicted the session'

# ---- a mutation quota that lets nothing pass
rules "$(rule CreatePartitions '"clientId": "*"' '{"error": "THROTTLING_QUOTA_EXCEEDED"}')"
expect 4 'is awaited once beside other cases, and once alone' run 'topics.grow@v[0-3]' --jobs 1 \
	--profile "$dir/quick.json"
holds "$result" '.counts.inconclusive == 4 and all(.cases[].attempts[]?; .obstacle == "quota-wait")'
check 'not for each case' control_holds rules/1 '.hits < 500' # 9 s, with pauses of 20 ms
rules "$(rule CreatePartitions '"clientId": "*"' '{"error": "THROTTLING_QUOTA_EXCEEDED"}')"
echo '{"timeoutMs": 600000}' >"$dir/endless.json"
"$build/conformance" run -b "$bootstrap" --only topics.grow@v3 --profile "$dir/endless.json" >"$dir/log" 2>&1 &
runner=$!
pids+=("$runner")
await 'the run waits for the quota' has_hits 1 2
kill $runner
await 'a signal ends the wait' grep -q '^inconclusive' "$dir/log"
wait $runner
equal 'and the run' $? 4
omits 'which has cleaned up' 'could not delete'

# ---- a write with `within`
jq -n '{id: "records.offset", title: "T", requirements: ["records.accept"], topics: {topic: {}}, steps: [{within: 5000,
	produce: {topic: "$topic", batches: [{records: [{value: "v"}]}]}, expect: {body: {baseOffset: 2}}}]}' \
	>"$KASSAY_DATA/cases/records/offset.json"
rules
expect 1 'is not repeated until its offset fits' run records.offset
says 'baseOffset: expected 2, got 0'

# ---- a close between two pipelined requests
# With one thread, the broker has handled a request once it has served two later ones on another connection. So the
# close precedes the second request, the third cannot be written, and the fourth could open a new connection.
start --port 0 --nodes 1 --threads 1 || exit 1
jq -n 'def send($api): {as: "c", send: {api: $api, body: {}, await: false}},
		(range(2) | {as: "d", send: {api: "ListTransactions", body: {}}, expect: {error: "NONE"}});
	{id: "records.pending", title: "T", requirements: ["records.accept"], steps: [send("ListGroups"),
	(range(3) | send("ListTransactions")), {as: "c", receive: {}, expect: {error: "NONE"}}]}' \
	>"$KASSAY_DATA/cases/records/pending.json"
rules "$(rule ListGroups '"clientId": "*"' "$close")"
expect 1 'a response is not read from a later connection' run records.pending
holds "$result" '.cases[] | select(.id == "records.pending") | .kind == "no-response"'

# ---- a member of raw steps that the coordinator no longer knows
# member_case SESSION_MS REBALANCE_MS: a member joins and synchronizes.
member_case() {
	jq -n --argjson session "$1" --argjson rebalance "$2" '
		def send($api; $body): {expect: {error: "NONE"}, send: {api: $api, to: "coordinator", groupId: "$run",
			body: ({groupId: "$run", groupInstanceId: "i", protocolType: "test"} + $body)}};
		{id: "records.member", title: "T", requirements: ["records.accept"], steps: [
		send("JoinGroup"; {sessionTimeoutMs: $session, rebalanceTimeoutMs: $rebalance,
			protocols: [{name: "p", metadata: {text: "m"}}]}) + {capture: {member: "memberId"}},
		send("SyncGroup"; {memberId: "$member", generationId: 1, protocolName: "p"})]}' \
		>"$KASSAY_DATA/cases/records/member.json"
}
start --port 0 --set group.min.session.timeout.ms=1 --set group.initial.rebalance.delay.ms=0 || exit 1
late_join=$(rule JoinGroup '"nth": 1' '{"delay": 2000}') unknown='{"error": "UNKNOWN_MEMBER_ID"}'
member_case 45000 45000
rules "$(rule SyncGroup '"nth": 1' "$unknown")"
expect 1 'a member that is removed once, before its timeouts' run records.member
for timeouts in '1000 45000' '45000 1000'; do
	# shellcheck disable=SC2086 # two arguments
	member_case $timeouts
	rules "$late_join" "$(rule SyncGroup '"nth": 1' "$unknown")"
	expect 0 "or after one of the timeouts $timeouts" run records.member
	says 'when repeated'
done
rules "$late_join" "$(rule SyncGroup '"clientId": "*"' "$unknown")"
expect 1 'or every time' run records.member
member_case 45000 3000
cases=$KASSAY_DATA/cases/records
jq '.steps += [.steps[1] | .send.api = "Heartbeat" | del(.send.body.protocolType, .send.body.protocolName) | ., .]' \
	"$cases/member.json" >"$dir/beats.json" && mv "$dir/beats.json" "$cases/member.json"
rules "$(rule SyncGroup '"nth": 1' '{"delayResponse": 3000}')" "$(rule Heartbeat '"nth": 2' "$unknown")"
expect 1 'an accepted heartbeat restarts the rebalance timeout' run records.member
says 'UNKNOWN_MEMBER_ID'
# A second member, in another group, has the short timeout.
member_case 45000 45000
jq '.steps |= [.[0] | .send.groupId = "${run}-2" | .send.body += {groupId: "${run}-2", sessionTimeoutMs: 1000}] + .' \
	"$cases/member.json" >"$dir/two.json" && mv "$dir/two.json" "$cases/member.json"
rules "$late_join" "$(rule SyncGroup '"nth": 1' "$unknown")"
expect 1 "but not after another member's timeout" run records.member
says 'SyncGroup.*UNKNOWN_MEMBER_ID|got UNKNOWN_MEMBER_ID'

# ---- an error that outlasts the clean-up
jq -n '{id: "records.stuck", title: "T", requirements: ["records.accept"], topics: {topic: {}},
	steps: [{as: "app", group: {join: {a: {topics: ["$topic"]}}}}]}' >"$KASSAY_DATA/cases/records/stuck.json"
echo '{"timeoutMs": 300}' >"$dir/brief.json"
elsewhere() { rule "$1" '"clientId": "*"' '{"error": "NOT_COORDINATOR"}'; }
rules "$(elsewhere JoinGroup)" "$(elsewhere ShareGroupDescribe)" "$(elsewhere DeleteGroups)"
expect 1 'a group without a coordinator' run records.stuck --profile "$dir/brief.json"
check 'is not awaited for each request of the clean-up' control_holds rules/1 '.hits | . > 0 and . < 10'
finish
