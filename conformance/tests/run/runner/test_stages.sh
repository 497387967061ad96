#!/bin/bash
# A run on a faulty broker: a broken basic is one cause, and every shortcut still finds a second, unrelated fault.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance result=$dir/out/result.json

only_cases sanity routing/newer-client.json records/crc.flipped-byte.json produce/topics.json \
	fetch/{seek.versions,consume.tail,consume.versions}.json offsets/store.{none,groups,versions}.json \
	groups/{classic.separate,admin.list,admin.describe,delete.not-empty}.json configs/create.unknown.json
echo '{"timeoutMs": 500}' >"$dir/hasty.json"
broker=("$build/fakebroker" --set group.initial.rebalance.delay.ms=0 --mutant records.crc-unchecked)

# rule API ACTION [MATCH_MEMBERS]: prints a rule.
rule() { echo "{\"match\": {\"api\": \"$1\"${3:+, $3}}, \"action\": $2}"; }
# launch RULES ARGUMENT...: a run that starts a broker with these rules, and with the unrelated fault.
launch() {
	echo "{\"rules\": [$1]}" >"$dir/scenario.json"
	"$c" run --out "$dir/out" "${@:2}" -- "${broker[@]}" "$dir/scenario.json"
}
# causes ID...: the examples of the last run's causes, apart from the unrelated fault, which must be there.
causes() {
	equal 'the causes' "$(jq -r '[.causes[].cases[0]] | sort | join(" ")' "$result")" \
		"records.crc.flipped-byte${1:+ $*}"
}
# blocked ID CAUSE, passes ID
blocked() { holds "$result" ".cases[] | select(.id == \"$1\") | [.verdict, .blockedBy] == [\"inconclusive\", \"$2\"]"; }
passes() { holds "$result" ".cases[] | select(.id == \"$1\") | .verdict == \"pass\""; }
graded() { holds "$result" ".workflows[] | select(.name == \"$1\") | .grade == $2"; }
fails='{"error": "UNKNOWN_SERVER_ERROR"}' crashes='{"events": [{"stopNode": {"node": 1}}], "close": true}'

# ---- basics
expect 1 'only the unrelated fault' launch ''
causes
holds "$result" '.cases | all(has("blockedBy") | not) and ([.[:6][].family] | unique == ["routing", "sanity"])'
cp "$result" "$dir/healthy.json"
expect 0 'basics that pass have no row unless they are selected' launch '' --only offsets.store.none
holds "$result" '[.cases[].id] == ["sanity.target", "offsets.store.none", "sanity.target@end"]'
graded committed-offsets null
expect 1 'connecting is tested with any selection' launch "$(rule ApiVersions '{"close": true}' '"version": 5')" \
	--only produce.topics
says '^FAIL: Java 4.4 and franz-go 1.22 cannot connect'
expect 0 'other basics only if a case needs them' launch "$(rule JoinGroup "$fails")" --only produce.topics

expect 1 'an error in every commit' launch "$(rule OffsetCommit "$fails")"
causes sanity.commit
blocked offsets.store.versions@v9 sanity.commit
graded committed-offsets '"fails"'
says '^FAIL: OffsetCommit fails with UNKNOWN_SERVER_ERROR; '
says '^  1\. OffsetCommit fails with UNKNOWN_SERVER_ERROR \(Java, [^)]*\) \(1 case; blocks [0-9]+ more\)'
check 'the page lists it before any table' grep -qzP '(?s)^((?!<table).)*<h2>Fix first.*?blocks \d+ more.*?Rerun' \
	"$dir/out/report.html"
cp "$result" "$dir/broken.json"
expect 1 'and another one in a version of OffsetFetch' launch \
	"$(rule OffsetCommit "$fails" '"version": 10'),
	$(rule OffsetFetch '{"error": "INVALID_REQUEST"}' '"version": 3')"
holds "$result" '.cases[] | select(.id == "sanity.commit") | .worksUpTo == 9'
holds "$result" '[.causes[].summary] | length == 3 and any(contains("INVALID_REQUEST"))'
holds "$result" '.causes[] | select(.cases[0] == "sanity.commit") | .clients == ["Java", "franz-go"]'

expect 1 'two broken basics, one behind the other' launch \
	"$(rule Produce "$fails" '"version": 13'),$(rule Fetch "$fails" '"version": 18')"
causes sanity.target sanity.target@Fetch
passes produce.topics
expect 1 'an error that does not recur lowers no version' launch "$(rule Produce "$fails" '"times": 1')" \
	--only produce.topics
holds "$result" '.cases[0] | .verdict == "fail" and (has("worksUpTo") | not)'
expect 1 'topics are auto-created if CreateTopics fails' launch "$(rule CreateTopics "$fails")"
causes sanity.target
passes fetch.consume.tail
graded topic-admin '"fails"'
cp "$result" "$dir/auto.json"
expect 0 'also with that baseline' launch "$(rule CreateTopics "$fails")" --baseline "$dir/auto.json"

expect 1 'a request without a response' launch "$(rule OffsetCommit '{"blackHole": true}')" --profile "$dir/hasty.json"
holds "$result" '[.causes[].cases[0]] | contains(["sanity.commit", "records.crc.flipped-byte"])'
holds "$result" '.cases[] | select(.id == "offsets.store.groups") | .blockedBy == "sanity.commit"'
says '^conformance run: checking a bug that may stop clients: sanity.commit'

# ---- crashes and hangs
expect 1 'a basic that crashes the broker' launch "$(rule ListOffsets "$crashes")"
causes sanity.target
blocked fetch.seek.versions@v7 sanity.target
passes offsets.store.none
check 'is not sent again' test "$(grep -c 'starting it again' "$dir/log")" -le 5
expect 1 'another request that does' launch "$(rule ListGroups "$crashes")" --jobs 1
holds "$result" '[.causes[].kind] | sort == ["crashed", "invalid-records-accepted"]'
equal 'is given up after two versions, each tried twice' "$(grep -c 'starting it again' "$dir/log")" 4
expect 1 'a request that does so only in one form' launch \
	"$(rule OffsetFetch '{"throttle": 0}' '"topicPattern": "*"'),$(rule OffsetFetch "$crashes")" --jobs 1 \
	--only 'offsets.*' --only 'records.*' --only groups.classic.separate --skip sanity.commit
holds "$result" '[.causes[].kind] | sort == ["crashed", "invalid-records-accepted"]'
says '^inconclusive +offsets.store.versions@v10 .*the case needs a kind of OffsetFetch'
passes groups.classic.separate

expect 1 'a close that one case confirms for others' launch "$(rule ListGroups '{"close": true}')" \
	--only 'groups.admin.list@v[01]'
holds "$result" '[.cases[].decidedBy // empty] ==
	[{rule: "obstacle"}, {rule: "same-symptom", case: "groups.admin.list@v0"}]'
expect 1 'it is repeated even if it strikes the clean-up too' launch "$(rule DescribeGroups '{"close": true}')" \
	--only groups.admin.describe@v5
holds "$result" '[.cases[] | select(.verdict == "fail") | .attempts[].obstacle] == ["closed-connection"]'

expect 1 'a crash that no case reproduces' launch "$(rule CreateTopics "$crashes" '"nth": 50')"
causes sanity.target@later.crash
says '^A broker crashed or stopped responding [0-9]+ times?, and the run continued. Deleting topics may be'
holds "$result" '[.cases[] | select(.verdict != "pass").id] ==
	["records.crc.flipped-byte", "sanity.target@later.crash"]'
expect 1 'a deletion that hangs the broker' launch \
	"$(rule DeleteTopics '{"eventsAfter": [{"stopNode": {"node": 1000}}]}')" --profile "$dir/hasty.json" \
	--only 'records.*' --only produce.topics
causes sanity.target@later.CreateTopics
passes produce.topics
says 'deleting topics may be the cause, so up to [0-9]+ are kept until the end'
in_batch=$(rule DeleteTopics "$crashes" '"fields": {"topics.name": "*-two"}')
echo "{\"rules\": [$in_batch]}" >"$dir/scenario.json"
expect 1 'a batch of deletions that ends the broker' "$c" run --out "$dir/out" --only produce.topics -- \
	bash -c 'mkdir "$0" && exec "$@"' "$dir/started" "${broker[@]}" "$dir/scenario.json"
holds "$result" '[.cases[] | select(.verdict == "fail").id] == ["sanity.target@later.crash"]'
says '[0-9]+ topics may be left'

degrades="$(rule CreateTopics '{"delay": 1}' '"times": 30'),$(rule CreateTopics "$fails")"
expect 1 'a basic that breaks during the run' launch "$degrades"
causes sanity.target@later.CreateTopics
says 'no longer serves basic requests; restarting it'
passes offsets.store.none
cp "$result" "$dir/degraded.json"
expect 0 'is known to its own baseline' launch "$degrades" --baseline "$dir/degraded.json"
start "${broker[@]:1}" --port 0 "$dir/scenario.json" || exit 1
expect 1 'the same without a restart' "$c" run -b "$bootstrap" --out "$dir/out"
causes sanity.target@later.CreateTopics

# ---- baselines
expect 0 'a blocked case that was blocked before' launch "$(rule OffsetCommit "$fails")" --baseline "$dir/broken.json"
expect 1 'a basic that has broken since' launch "$(rule OffsetCommit "$fails")" --baseline "$dir/healthy.json"
holds "$result" '.baseline | .new == ["sanity.commit"] and (.untested | length > 0)'
expect 1 'a run without basics' launch "$(rule OffsetCommit "$fails")" --skip 'sanity.*'
holds "$result" '.cases | all(has("blockedBy") | not)'
jq 'del(.cases[] | select(.family == "sanity"))' "$result" >"$dir/earlier.json"
expect 0 'as the baseline of one with them' launch "$(rule OffsetCommit "$fails")" --baseline "$dir/earlier.json"
jq '(.cases[] | select(.id == "offsets.store.groups")) |= (.verdict = "pass" | del(.blockedBy))' "$dir/broken.json" \
	>"$dir/passed.json"
expect 1 'a known cause blocks no case that has passed' launch "$(rule OffsetCommit "$fails")" \
	--baseline "$dir/passed.json"
holds "$result" '.baseline.new == ["offsets.store.groups"]'
echo '{"expectedFailures": [{"case": "offsets.*", "kind": "rejected", "why": "no commits yet"}]}' >"$dir/expects.json"
expect 0 'a profile that expects the failures' launch "$(rule OffsetCommit "$fails")" --only 'offsets.*' \
	--profile "$dir/expects.json"

# ---- stages and the time limit
start "${broker[@]:1}" --port 0 || exit 1
rules "$(rule CreateTopics '{"hold": true}' '"fields": {"topics.configs.name": "no.such*"}')"
"$c" run -b "$bootstrap" --out "$dir/out" --jobs 1 >/dev/null 2>&1 &
pids+=($!)
await 'the breadth stage has been written' is_true "$result" '.note | contains("the workflows and Kafka")'
holds "$result" '.interrupted and .exit == 4 and (.notRun | index("records.crc.flipped-byte"))'
graded consume '"works"'
expect 0 'that result can be read' "$c" report "$result" --format text
rules
wait "${pids[-1]}"

rules "$(rule Fetch '{"blackHole": true}' '"version": 4')"
expect 4 'a time limit' "$c" run -b "$bootstrap" --out "$dir/out" --jobs 1 --time-limit 1 \
	--baseline "$dir/healthy.json"
says '^INCOMPLETE: the run reached its time limit'
holds "$result" '.timeLimit == 1 and (.notRun | length > 0)'
graded consume null

rules "$(rule JoinGroup '{"hold": true}' '"fields": {"groupId": "*-retry*"}')" "$(rule JoinGroup '{"blackHole": true}')"
"$c" run -b "$bootstrap" --out "$dir/out" --only sanity.group --profile "$dir/hasty.json" >/dev/null 2>&1 &
pids+=($!)
await 'the repeat of a timeout waits' control_holds 'requests?held=1' 'length > 0'
stop "${pids[-1]}"
holds "$result" '.cases[] | select(.id == "sanity.group") | (.reason | test("no response")) and .unconfirmed == null'

# ---- Metadata that creates the topics that it is asked about
deletion=(--only api.metadata.unknown --only offsets.store.recreated-topic --profile "$dir/hasty.json")
only_cases sanity api/metadata.unknown.json offsets/store.recreated-topic.json produce/topics.json
start --mutant api.creates-any-name --port 0 || exit 1
expect 1 'is one cause' "$c" run -b "$bootstrap" --out "$dir/out" "${deletion[@]}"
passes offsets.store.recreated-topic
no_leader='{"set": {"topics.errorCode": 5}}'
rules "$(rule Metadata "$no_leader" '"topicPattern": "*-absent*"')"
expect 1 'also if a new topic has no leader at first' "$c" run -b "$bootstrap" --out "$dir/out" "${deletion[@]}"
passes offsets.store.recreated-topic
check 'which the broker has said' has_hits 1 1
rules "$(rule DeleteTopics '{"ackWithoutApply": true}')"
expect 1 'and hides no ignored deletion' "$c" run -b "$bootstrap" --out "$dir/out" "${deletion[@]}"
says '^fail +offsets.store.recreated-topic .*Metadata still lists the topic'

# ---- the release
first_level='{"set": {"supportedFeatures": [{"name": "metadata.version", "minVersion": 1, "maxVersion": 1}]}}'
expect 0 "a broker that claims an old release's level" launch "$(rule ApiVersions "$first_level")" --only produce.topics
holds "$result" '.target | has("releaseProfile") | not'
expect 0 'one that also has its APIs' "$c" run --out "$dir/out" --only produce.topics -- \
	"$build/fakebroker" --release 3.9
holds "$result" '.target.releaseProfile == "kafka-3.9.json"'
finish
