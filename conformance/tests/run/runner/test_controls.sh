#!/bin/bash
# A KIP's line judges only the hook: controls find the broker's own defects, and do not excuse a mistake beside them.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh

only_cases sanity/target.json \
	validators/{acks-zero,first-record,several-records,order,key-check-first,timestamp-first}.json \
	observer/journal-{legacy,produce,fetch}.json mvconfig/{topic.alter,alter.append,alter.resources-apart}.json
run() { "$build/conformance" run --origin proposal --out "$dir/out" "$@"; }
# with MUTANT...: a run without a launcher.
with() {
	start fixtures/scenarios/demo.json --port 0 --set "observer.JournalObserver.file=$dir/journal" \
		"${@/#/--mutant=}" || exit 1
	run -b "$bootstrap" --format tap
}
own_defects() { jq -r '[.cases[] | select(.ownDefect).id] | sort | join(" ")' "$dir/out/result.json"; }

defects=(records.{future-unchecked,acks-zero-stays-open,legacy-code} configs.{resource-spreads,unknown-key-created})
expect 1 "the broker's own defects" with "${defects[@]}"
says '^FAIL: KIP-729 was partly tested \([0-9] of 14 requirements\); KIP-388 was .*; KIP-1294 was .*of its own'
says "^  the broker's own defects +fail +0/4 "
equal 'each has a control' "$(own_defects)" \
	'mvconfig.alter.resources-apart observer.journal-legacy validators.acks-zero validators.timestamp-first'
holds "$dir/out/result.json" '.causes[] | select(.cases == ["validators.timestamp-first"]) |
	.consequence == "invalid records are accepted" and (.summary | test("timestamp in the future.*got NONE"))'
says '^ +1  accepted invalid data'
check 'the KIPs lead in TAP too' grep -q '^ok 1 .*proposals.KIP-729' "$dir"/out/*.tap
expect 1 'mistakes beside them' with "${defects[@]}" validators.before-key mvconfig.topic-unchecked
says '^FAIL: KIP-729 fails; KIP-388 was partly tested .*; KIP-1294 fails'
says '^  validators \(KIP-729\) +fail .*of 14 requirements tested; 2 inconclusive'
expect 1 'a missing check says nothing of how errors are listed' with records.{null-key-taken,one-record-error}
says '^FAIL: KIP-729 fails'
equal 'it explains only the case that needs it' "$(own_defects)" validators.key-check-first
expect 1 'a mistake that hides behind a defect' with records.null-key-taken validators.before-key
says '^FAIL: KIP-729 was partly tested \(4 of 14 requirements\)'

cp conformance/cases/validators/acks-one.json "$KASSAY_DATA/cases/validators"
start fixtures/scenarios/demo.json --port 0 || exit 1
rules '{"match": {"api": "Produce", "fields": {"acks": 1}}, "action": {"error": "INVALID_REQUIRED_ACKS"}}'
expect 1 'an error that a valid record gets too' run -b "$bootstrap" --only 'validators.acks-*'
equal "is the broker's own" "$(own_defects)" validators.acks-one
says '^  validators \(KIP-729\) +untested .* 1 of 14 requirements tested'

# The launcher interrupts the run when it is started without plugins.
interrupted() {
	bash -c 'export RUN=$$; exec "$@"' - "$build/conformance" run --origin proposal \
		--only validators.timestamp-first -- bash -c '[ $# -gt 1 ] || kill $RUN; exec "$0" "$@"' \
		"$build/fakebroker" --mutant=records.future-unchecked
}
expect 1 'a run that is interrupted before a control' interrupted
says '^  validators \(KIP-729\) +untested .*stopped before the controls'

expect 1 'validators that reject every write' run -- "$build/fakebroker" fixtures/scenarios/demo.json \
	--mutant validators.verdict-inverted
says '^FAIL: KIP-729 fails; KIP-388 is untested; KIP-1294 was partly tested'
cp conformance/cases/validators/accepted.json "$KASSAY_DATA/cases/validators"
# static NODES CASE: a broker whose static validators reject every write, without a launcher.
static() {
	start --port 0 --nodes "$1" --mutant validators.verdict-inverted \
		--set record.validator.classes=SteeredFirst,SteeredSecond || exit 1
	run -b "$bootstrap" --only "$2"
}
expect 1 'a restart unloads them' static 1 validators.accepted
says '^FAIL: KIP-729 fails'
expect 1 'but not from several brokers' static 3 validators.accepted
says '^  validators \(KIP-729\) +untested .*could not be unloaded'
expect 1 'where a failure that no control shares still counts' static 3 validators.first-record
says '^FAIL: KIP-729 fails'

cp conformance/cases/validators/restart-{strict,empty}.json "$KASSAY_DATA/cases/validators"
expect 1 "a launcher's controls have no plugin on any broker" run --only '*.restart-*' -- \
	"$build/fakebroker" --nodes 3 --mutant={validators.on-coordinators,records.offset-deltas-judged}
says '^FAIL: KIP-729 fails'
equal 'so only the other failure recurs' "$(own_defects)" validators.restart-empty
expect 1 'an empty list of validators that rejects' run --only '*.restart-empty' -- \
	"$build/fakebroker" --mutant validators.empty-list-refuses
says '^FAIL: KIP-729 fails'

# The broker describes no configs, so only the profile shows the hook.
echo '{"rules": [{"match": {"api": "DescribeConfigs"}, "action": {"error": "INVALID_REQUEST"}},
	{"match": {"api": "CreateTopics", "fields": {"validateOnly": true}}, "action": {"error": "INVALID_CONFIG"}}]}' \
	>"$dir/mute.json"
echo '{"capabilities": {"validators": true}}' >"$dir/profile.json"
mute=(--only validators.order -- "$build/fakebroker" "$dir/mute.json")
expect 4 'a hook that is not detected' run "${mute[@]}"
expect 0 'a declared one is used' run --profile "$dir/profile.json" "${mute[@]}"
expect 1 'and fails the run if it is missing' run --profile "$dir/profile.json" --only validators.order -- \
	sh -c "exec '$build/fakebroker' '$dir/mute.json'"
says '^fail +profile.validators'
finish
