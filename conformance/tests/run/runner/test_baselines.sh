#!/bin/bash
# What a baseline knows: a difference by its whole identity, and an unsteady symptom in other cases, within limits.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json sweep.table.json records/{accept.create-time,size.above-the-limit}.json \
	records/varint.{six-bytes,unterminated}.json groups/consumer.old-epoch.json \
	durability/topics.{deleted,deleted-by-id}.json
result=$dir/out/result.json
run() { "$build/conformance" run -b "$bootstrap" --out "$dir/out" --skip 'sanity.*' --only "$@"; }
gate() { run "$@" --baseline "$dir/baseline.json"; }
# save [FILE...]: makes the baseline from the last result and these.
save() {
	"$build/conformance" report "$@" "$result" --format baseline >"$dir/new.json"
	mv "$dir"/{new,baseline}.json
}
# rule API MORE_MATCH_MEMBERS ACTION_MEMBERS
rule() { echo '{"match": {"api": "'"$1"'"'"${2:+, $2}"'}, "action": {'"$3"'}}'; }
start --port 0 --set group.initial.rebalance.delay.ms=0 || exit 1

# ---- identity ----

close_v5=$(rule DescribeGroups '"version": 5' '"close": true')
rules "$close_v5"
expect 1 'one version closes the connection' run sweep.describe-groups
holds "$result" '.cases[1] | .attempts and (.differences | map([.variation, .versions]) == [["valid", [5]]])'
save
cp "$result" "$dir/failed.json"
expect 0 'which is known' gate sweep.describe-groups
holds "$result" '.cases[1].attempts == null'
expect 1 'and is not confirmed again by --rerun either' run sweep.describe-groups --rerun "$dir/failed.json"
holds "$result" '.cases[1].attempts == null'
rules "$close_v5" "$(rule DescribeGroups '"version": 1' '"close": true')"
expect 1 'a second version is new' gate sweep.describe-groups
holds "$result" '.cases[1].differences[0].versions == [5, 1]'
rules "$close_v5" "$(rule DescribeGroups '"version": 1, "times": 1' '"close": true')"
expect 0 'unless it does not recur' gate sweep.describe-groups
rules "$close_v5" "$(rule DescribeGroups '"version": 3' '"error": "GROUP_AUTHORIZATION_FAILED"')"
expect 1 'an early end after the known failure is new' gate sweep.describe-groups
says 'the sweep then ended early: .*GROUP_AUTHORIZATION_FAILED'
save "$dir/baseline.json"
expect 0 'until it is merged' gate sweep.describe-groups
reject_v5=$(rule DescribeGroups '"version": 5' '"error": "INVALID_REQUEST"')
echo '{"timeoutMs": 1000}' >"$dir/hasty.json"
rules "$reject_v5" "$(rule DescribeGroups '"version": 3, "times": 1' '"blackHole": true')"
expect 1 'a timeout after a failure' run sweep.describe-groups --profile "$dir/hasty.json"
holds "$result" '.cases[1] | .attempts == null and (.reason | contains("INVALID_REQUEST"))'
rules "$reject_v5"
expect 1 'a failure that needs no repeat' run sweep.describe-groups
save
rules "$reject_v5" "$(rule DescribeGroups '"version": 3, "times": 1' '"error": "GROUP_AUTHORIZATION_FAILED"')"
expect 0 'and an early end that does not recur' gate sweep.describe-groups

server_error=$(rule ListOffsets '"version": 2, "partition": 999' '"error": "UNKNOWN_SERVER_ERROR"')
rules "$server_error"
expect 1 'a tolerated problem' run sweep.list-offsets --strict
save
expect 0 'is known' gate sweep.list-offsets --strict
rules "$server_error" "$(rule ListOffsets '"version": 5' '"set": {"topics.partitions.offset": 0}')"
expect 1 'and hides no other' gate sweep.list-offsets --strict

batch='responses[0].partitions[0].records[0]'
change() {
	rules "$(rule Fetch '' '"edits": [{"edit": "flip-bit", "at": "'"$batch.records[0].$1"'", "bit": 9},
		{"edit": "crc", "at": "'"$batch"'", "value": "fix"}]')"
}
change key
expect 1 'changed keys' run records.accept.create-time
save
expect 0 'are known' gate records.accept.create-time
change value
expect 1 'changed values are new' gate records.accept.create-time

jq '.steps |= [.[0] | .expect = {body: {logStartOffset: 7}}] | .id = "records.two-faults"' \
	conformance/cases/records/accept.create-time.json >"$KASSAY_DATA/cases/records/two-faults.json"
expect 1 'a worse difference of the same step' run records.two-faults
holds "$result" '.cases[1].differences | map([.step, .api]) == [[1, "Produce"], [1, "Fetch"]]'

# ---- the order of causes ----

rules "$close_v5"
expect 1 'a known cause' run sweep.describe-groups
save
rules "$close_v5" "$(rule DescribeGroups '"version": 1' '"error": "INVALID_REQUEST"')"
expect 1 'and a new one in the same case' gate sweep.describe-groups --format markdown
holds "$result" '.causes | map([.kind, .baseline]) == [["rejected", "new"], ["no-response", "known"]]'
for file in log out/summary.md out/report.html; do
	check "$file begins with the new one" grep -q INVALID_REQUEST <(grep -A2 'Fix first' "$dir/$file")
done
rerun=$(sed -n 's/^ *rerun: //p' "$dir/log")
expect 1 'which the printed command shows again' sh -c "$rerun"
says '^fail +sweep.describe-groups'
rules "$close_v5"
expect 0 'until only the known one is left' sh -c "$rerun"

# ---- error codes that clients treat alike ----

wrong_epoch() { rules "$(rule ConsumerGroupHeartbeat '"fields": {"memberEpoch": 999}' '"error": "'"$1"'"')"; }
jq '.steps |= [.[0], (.[-1] | .send.body.memberEpoch = 999)] | .id = "groups.epoch"' \
	conformance/cases/groups/consumer.old-epoch.json >"$KASSAY_DATA/cases/groups/epoch.json"
wrong_epoch UNKNOWN_MEMBER_ID
expect 0 'another code after which a member rejoins' run groups.epoch
says '^pass-lenient +groups.epoch'
wrong_epoch STALE_MEMBER_EPOCH
expect 1 'one that has this effect only in other APIs' run groups.epoch
says 'makes clients give up rather than rejoin the group'

# ---- baselines of earlier releases ----

# former VERDICT: such a baseline of the case about sizes.
former() {
	jq --arg verdict "$1" '{baselineFormat: 1, cases: {(.cases[1].id): {$verdict, steps: 3}}}' "$result" \
		>"$dir/baseline.json"
}
rules "$(rule Produce '' '"error": "CORRUPT_MESSAGE"')"
expect 1 'a code after which a producer retries' run records.size.above-the-limit
says 'makes clients retry rather than split the batch'
former pass-lenient
expect 0 'was tolerated, so it is known' gate records.size.above-the-limit
says 'warning: the baseline .* is of an earlier release'
rules "$(rule Produce '' '"close": true')"
expect 1 'but another failure of that case is new' gate records.size.above-the-limit
rules "$(rule Produce '' '"error": "CORRUPT_MESSAGE"')"
former pass
expect 1 'and so is that code after a plain pass' gate records.size.above-the-limit

jq -n '{baselineFormat: 1, cases: {"records.two-faults": {verdict: "fail", steps: 1, kind: "records-lost"}}}' \
	>"$dir/baseline.json"
rules "$(rule Fetch '' '"edits": [{"edit": "flip-bit", "at": "'"$batch.crc"'", "bit": 0}]')"
expect 0 'a wrong CRC that used to count as a loss' gate records.two-faults
holds "$result" '.cases[1].kind == "wrong-crc"'

# ---- unsteady symptoms ----

# Each of these cases writes its own id.
for id in records.own-{1..17} groups.own-1; do
	jq -n --arg id "$id" '{$id, title: "One write", requirements: ["storm.survives"], topics: {topic: {}}, steps: [
		{produce: {topic: "$topic", batches: [{records: [{value: $id}]}]}, expect: {error: "NONE"}}]}' \
		>"$KASSAY_DATA/cases/${id/.//}.json"
done
# strike GLOB [ERROR]
strike() { rule Produce '"record": {"value": "'"$1"'"}' '"error": "'"${2:-INVALID_REQUEST}"'"'; }
# limited TIMES RULE
limited() { jq -c ".match.times = $1" <<<"$2"; }
steady=$(strike records.own-9 INVALID_TIMESTAMP)
rules "$steady" "$(strike records.own-1)"
expect 1 'a bug that moves' run '*.own-*'
save
rules "$steady" "$(strike records.own-2)"
expect 1 'is new to a baseline of one run' gate '*.own-*'
says "^  conformance report $dir/baseline.json $result --format baseline"
save "$dir/baseline.json"
holds "$dir/baseline.json" '.runs == 2 and (.unsteady | map(.errorCode) == [42])'
rules "$steady" "$(limited 4 "$(strike groups.own-1)")"
expect 0 'but not to a merged one, if the last repeat passes' gate '*.own-*'
says ' 0 fixed, 2 known to fail \(1 with a flaky symptom\)'
holds "$result" '.cases[] | select(.id == "groups.own-1") | [.attempts[].verdict] == ["fail", "fail", "fail", "pass"]'
rules "$steady" "$(strike groups.own-1)"
expect 1 'a case that always passed, and now fails every repeat' gate '*.own-*'
holds "$result" '.baseline | .new == ["groups.own-1"] and .known == ["records.own-9"]'
says '^fail +groups.own-1'

# Each start takes the next of these rules.
cat >"$dir/launcher" <<END
#!/bin/bash
echo "{\"rules\": [\$(sed -i -e '1{w /dev/stdout' -e 'd}' "$dir/starts")]}" >"$dir/scenario.json"
exec "$build/fakebroker" "$dir/scenario.json" --port "\$KASSAY_BROKER_PORT"
END
launch() {
	printf '%s\n' "$@" >"$dir/starts"
	"$build/conformance" run --skip 'sanity.*' --only groups.own-1 --baseline "$dir/baseline.json" \
		-- bash "$dir/launcher"
}
expect 0 'a bug that is decided at startup' launch "$(strike groups.own-1)" ''
says '1 with a flaky symptom'
expect 1 'unless it outlasts the restart' launch "$(strike groups.own-1)" "$(strike groups.own-1)"
expect 1 'a pass after a crash in a repeat shows nothing' launch "$(limited 1 "$(strike groups.own-1)"),$(
	rule Produce '"record": {"value": "groups.own-1"}' '"events": [{"stopNode": {"node": 1}}], "close": true')" ''

rules "$(limited 1 "$(strike records.own-3)")"
expect 0 'one that does not recur' gate records.own-3
holds "$result" '.cases[1] | .verdict == "fail" and .unsteady'
rules "$(limited 1 "$(strike records.own-3)")" "$(strike records.own-3 INVALID_RECORD)"
expect 1 'hides no bug behind it' gate records.own-3
jq '.id = "records.written" | .steps = [{as: "producer", write: {topic: "$topic"}}]' \
	"$KASSAY_DATA/cases/records/own-1.json" >"$KASSAY_DATA/cases/records/written.json"
rules "$(rule Produce '' '"error": "INVALID_REQUEST"')"
expect 0 'it is the same symptom under another verb' gate records.own-1 --only records.written
holds "$result" '.baseline.unsteady == ["records.own-1", "records.written"]'
rules "$(strike records.own-3 INVALID_TIMESTAMP)"
expect 1 'a steady symptom is known only in its own case' gate '*.own-*'
holds "$result" '.baseline | .new == ["records.own-3"] and .fixed == ["records.own-9"]'
mapfile -t each_once < <(for n in {3..17}; do strike "records.own-$n"; done | jq -c '.match.times = 1')
rules "${each_once[@]}"
expect 1 'an unsteady symptom must not spread everywhere' gate '*.own-*'

drop() { rule Produce '"record": {"value": "'"$1"'"}' '"ackWithoutApply": true'; }
rules "$(drop records.own-4)"
expect 1 'a lost record is new' gate '*.own-*'
save "$dir/baseline.json"
rules "$(limited 1 "$(drop records.own-5)")" "$(limited 1 "$(drop groups.own-1)")" "$(drop records.own-6)"
expect 1 'and once merged, is known only in its family, and if a repeat passes' gate '*.own-*'
holds "$result" '.baseline.new | sort == ["groups.own-1", "records.own-6"]'

# records.own-1 has an unsteady symptom, and so may show the steady ones of other cases.
loss=$(drop records.own-4)
rules "$loss" "$steady" "$(strike records.own-1)"
expect 1 'a steady loss' run '*.own-*'
save
rules "$loss" "$steady"
expect 1 'in both runs' run '*.own-*'
save "$dir/baseline.json"
rules "$(strike records.own-1 INVALID_TIMESTAMP)"
expect 0 'a steady rejection may move to an unsteady case' gate records.own-1
rules "$(drop records.own-1)"
expect 1 'but a steady loss may not' gate records.own-1

# Any code is tolerated for these two invalid batches.
miscode() { rules "$(rule Produce '' '"error": "'"$1"'"')"; }
miscode INVALID_REQUEST
expect 1 'a tolerated code under --strict' run records.varint.six-bytes --strict
save
rules
expect 0 'that comes and goes' run 'records.varint.*' --strict
save "$dir/baseline.json"
miscode INVALID_REQUEST
expect 1 'is new in a case that always passed' gate records.varint.unterminated --strict
jq 'del(.cases["records.varint.unterminated"])' "$dir/baseline.json" >"$dir/new.json" && mv "$dir"/{new,baseline}.json
expect 0 'and known in one that the baseline lacks' gate records.varint.unterminated --strict
miscode INVALID_RECORD
expect 1 'but another tolerated code is new' gate records.varint.unterminated --strict
holds "$result" '.cases[1] | .kind == "tolerated" and .baseline == "new"'

# ---- known failures that wait ----

rules "$(strike '*')"
expect 1 'more failures than jobs' run '*.own-*'
save
rules "$(rule Produce '' '"hold": true')"
echo '{"timeoutMs": 600000}' >"$dir/profile.json"
gate '*.own-*' --profile "$dir/profile.json" >"$dir/log" 2>&1 &
runner=$!
await 'all 18 wait at once' control_holds rules/1 '.held == 18'
rules
check 'and get their verdicts' wait "$runner"
holds "$result" '.baseline.fixed | length == 18'

# ---- a SIGKILL, after which chance decides the case that shows a bug ----

start --port 0 --mutant durability.deletion-lost || exit 1
echo '{"timeoutMs": 1000}' >"$dir/profile.json"
options=(--profile "$dir/profile.json" --cluster-wide)
expect 1 'deleted topics come back' run durability.topics.deleted@kill "${options[@]}"
save "$result"
expect 1 'in more cases' gate 'durability.topics.*' "${options[@]}" --skip '*deleted@stop'
holds "$result" '.baseline.new == ["durability.topics.deleted-by-id@stop"] and (.baseline.known | length == 2)'
finish
