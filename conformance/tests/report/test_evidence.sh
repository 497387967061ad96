#!/bin/bash
# A verdict needs evidence: nothing passes untested, and a report concludes only what the run has seen.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance
result=$dir/out/result.json

only_cases sanity/target.json 'mvconfig/upgrade.*' validators/first-record.json \
	records/{size.above-the-limit,crc.flipped-byte,field.two-batches}.json \
	produce/{partial-failure,idempotent.split}.json transactions/atomic.fetch.json
run() { "$c" run -b "$bootstrap" --out "$dir/out" "$@"; }
ends_with() { check "the last line has $1" grep -Eq "$1" <(tail -1 "$dir/log"); }
# own NAME STEPS [FILTER]: writes the case records.own.NAME.
own() {
	jq -n --arg id "records.own.$1" --argjson steps "[$2]" '{id: $id, title: "t", requirements: ["records.crc"],
		topics: {topic: {}}, steps: $steps} | '"${3:-.}" >"$KASSAY_DATA/cases/records/own.$1.json"
}
# produce VALUE ERROR [BATCH_MEMBERS]
produce() {
	printf '{"produce": {"topic": "$topic", "batches": [{"records": [{"value": "%s"}]%s}]},
		"expect": {"error": "%s"}}' "$1" "${3:+, $3}" "$2"
}
producer='"producerId": 42, "producerEpoch": 0, "baseSequence": 0'
own valid "$(produce v NONE)"
own skipped '{"send": {"api": "Vote", "body": {}}, "minor": true, "expect": {"error": "NONE"}}'
own link "$(produce 'https://shop.example/find?q=nut' INVALID_RECORD)" '.title = "<img src=x> [a](b)"'
own crc "$(produce v CORRUPT_MESSAGE "$producer"', "crc": 1')"
described='{"send": {"api": "DescribeProducers", "body": {"topics": [{"name": "$topic", "partitionIndexes": [0]}]},
	"at": "topics[0].partitions[0].activeProducers[0]"}, "expect": {"body": {"producerId": 42}}}'
own described "$(produce v NONE "$producer"), $described"
own path "$(produce v NONE "$producer"), ${described/activeProducers\[0/activeProducers[producerId=42}"
own member '{"send": {"api": "Heartbeat", "body": {"groupId": "$run", "memberId": "a"}}, "expect": {"error": "NONE"}}'
own built "$(produce v NONE)" '.workflow = "exactly-once" | .core = true'
echo '{"clusterWide": false}' >"$dir/guard.json"

# ---- passes without a test
start --port 0 --mutant records.crc-unchecked --mutant validators.ignored --mutant transactions.abort-untold || exit 1
expect 4 'only the sanity cases ran' run --only 'mvconfig.upgrade.*'
says '^[0-9]+ cases on .*: 2 pass, [0-9]+ unsupported'
cp "$result" "$dir/nothing.json"
expect 4 'a baseline does not make that a pass' run --only 'mvconfig.upgrade.*' --baseline "$dir/nothing.json"
expect 4 'nor does --rerun' run --rerun "$dir/nothing.json"
expect 4 'every step was skipped' run --only records.own.skipped
expect 0 'the sanity cases were asked for' run --only 'sanity.*'
expect 0 'something else was tested' run --only 'mvconfig.upgrade.*' --only records.own.valid
says 'invalid records +untested .*no case that ran required a rejection'

# ---- ids that a case makes up
expect 1 'a case with a made-up id still fails' run --profile "$dir/guard.json" --only records.own.crc
expect 1 'and so does its folder' \
	"$c" replay -b "$bootstrap" --profile "$dir/guard.json" "$dir/out/failures/records.own.crc"
expect 4 'ids that cannot be replaced' run --profile "$dir/guard.json" --only=records.own.{described,path,member}
holds "$result" '[.cases[] | select(.family == "records") | .kind // .verdict] == ["pass", "foreign-id", "foreign-id"]'

# ---- saved failures and bug reports
folder=$dir/out/failures/records.own.link
expect 1 'a record with a link' run --only records.own.link --only validators.first-record
holds "$folder/case.json" '.steps[0].produce.batches[0].records[0].value | endswith("q=nut")'
check 'a title is text' grep -qF '&lt;img src=x&gt; \[a\](b)' "$folder/report.md"
expect 0 'the report on a proposal' cat "$dir/out/failures/validators.first-record/report.md"
says '^## What the proposal requires'
says 'Create these topics.*NonEmptyValue'
sed -i 's/https:[^"]*/********/; s/INVALID_RECORD/NONE/' "$folder/case.json"
expect 4 'a pass with a masked value' "$c" replay -b "$bootstrap" "$folder"
expect 1 'a stored batch' run --only records.crc.flipped-byte
holds "$result" '[.causes[].kind] == ["invalid-records-accepted"]'
check 'its program refuses a login' grep -q 'NOT TESTED.*PLAINTEXT' "$dir"/out/failures/*/report.md

# ---- conclusions
expect 1 'a broken base' run --only transactions.atomic.fetch@v18 --only records.own.built
says 'exactly-once +works .*builds on transactions, which is unsafe'
reference=$bootstrap
start fixtures/scenarios/demo.json --port 0 --mutant mvconfig.upgrade-unchecked --mutant produce.size-error-hidden ||
	exit 1
expect 1 'an unchecked upgrade' run --only 'mvconfig.upgrade.*'
holds "$result" '[.causes[].kind] == ["invalid-config-accepted"] and (.headline | test("accepts illegal configs"))'
echo '{"timeoutMs": 2000}' >"$dir/quick.json"
expect 1 'dropped batches' run --only 'produce.*' --only 'records.size.*' --profile "$dir/quick.json"
holds "$result" '[.cases[] | select(.case) | .kind | strings] == ["records-lost", "records-lost", "records-lost"]'
says '^  produce +unsafe'
start --port 0 --mutant records.rest-dropped || exit 1
expect 1 'a dropped second batch' run --only records.field.two-batches --profile "$dir/quick.json"
holds "$result" '[.causes[].kind] == ["records-lost"]'

# ---- mutants
rm -rf "${KASSAY_DATA:?}/mutants"
mkdir "$KASSAY_DATA/mutants"
mutants() { "$c" mutants --scenario fixtures/scenarios/demo.json --only records.size-unchecked "$@"; }
echo '{"records.size-unchecked": ["records.size.above-the-limit"]}' >"$KASSAY_DATA/mutants/records.json"
expect 4 'no case of the mutant ran' mutants --cases records.own.valid
cat >"$dir/relabelled" <<-EOF
	#!/bin/sh
	[ "\$1" = --list ] || exec "$build/fakebroker" "\$@"
	"$build/fakebroker" "\$@" | sed "s/invalid-records-accepted/\$KIND/"
EOF
chmod +x "$dir/relabelled"
KIND=records-lost expect 1 'a wrong conclusion' mutants --listed --fakebroker "$dir/relabelled"
says 'reported as invalid-records-accepted, but its kind is records-lost'
KIND=misspelt expect 2 'an unknown kind' mutants --listed --fakebroker "$dir/relabelled"
says 'names an unknown kind of failure, "misspelt"'

# ---- replay and diff
start --port 0 --record "$dir/silent.pcap" || exit 1
rules '{"match": {"api": "Produce"}, "action": {"delay": 1}}'
kcat -b "$bootstrap" -P -t t -X acks=0 <<<record
check 'the record has arrived' has_hits 1 1
stop "$pid"
expect 4 'no write of a capture has a response' "$c" replay -b "$reference" "$dir/silent.pcap"
ends_with '^INCONCLUSIVE: 0 requests compared; 1 not checked'
start --port 0 || exit 1
rules '{"match": {"api": "Produce"}, "action": {"errorAfterApply": "REQUEST_TIMED_OUT"}}'
expect 1 'a write that times out' "$c" replay -b "$bootstrap" fixtures/compat/b1cb07c5/captured.batches
ends_with 'may still have taken effect'
for _ in a b; do
	reference=$bootstrap
	start --port 0 || exit 1
	rules '{"match": {"api": "JoinGroup"}, "action": {"error": "INVALID_GROUP_ID"}}'
done
expect 0 'a short comparison in which no member could join' \
	"$c" diff --a "$reference" --b "$bootstrap" --family groups --count 2 --seed 1
says '^Not checked: what a valid JoinGroup'
rules '{"match": {"api": "Produce"}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
reference=$bootstrap
start --port 0 || exit 1
rules '{"match": {"api": "Produce"}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
expect 4 'no write succeeds on either broker' "$c" diff --a "$reference" --b "$bootstrap" --count 100 --seed 1
finish
