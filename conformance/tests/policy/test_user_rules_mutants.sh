#!/bin/bash
# conformance run --policy fails on each validator mutant that stores an invalid value or loses a valid one.
# Without THOROUGH=1, only the first few run.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

# The mutant, a rule that it breaks, the case that shows it, and options.
caught=(
	'skips-last json position'
	'without-crc json crc'
	'refusal-uses-sequence json sequence'
	{ignored,without-singles,without-plain,only-idempotent}' json invalid'
	{skips-first,sees-first-only}' json position'
	'without-gzip json gzip' 'without-snappy json snappy' 'without-lz4 json lz4' 'without-zstd json zstd'
	{without-transactions,on-markers}' json transaction-v2'
	'verdict-inverted json valid'
	'list-fixed json enabled-later'
	'refused-list-clears json unapplied-change'
	{headers-hidden,headers-hidden-compressed,skims}' header gzip'
	'ends-after-first header invalid'
	'failure-accepts failing invalid'
	'empty-list-refuses size topics'
	'unknown-taken misspelt invalid'
	# A rule may forbid tombstones, and recordErrors may be incomplete, so these two are notes.
	'null-value-empty json tombstone --strict'
	'stops json position --strict'
)
declare -A exempt=(
	[before-key]='the batch is rejected either way, with another message'
	[reversed]='the batch is rejected either way, with another message'
	[failure-unnamed]='the batch is rejected either way, with another message'
	[duplicate-not-shown]='a duplicate is not stored, whether or not it is validated'
	[never-skimmed]='it rejects only malformed batches, on topics without a rule'
	[list-stays]='it enforces the rule correctly, but also after its removal, which a policy does not describe'
	[message-lost]='the batch is rejected either way, with another message'
	[wrong-partition]='no built-in validator decides by the partition'
	[without-tombstones]='a policy does not say whether its rule allows tombstones'
	[on-coordinators]='a policy run commits no offsets'
	[on-followers]='it needs several brokers with a validator in their own configs'
)
# Only the validators family crosses a rule with these kinds of topic and partition.
for mutant in without-{append-time,compacted,underscores,later-partitions,later-leaders,trimmed}; do
	exempt[$mutant]='a policy run does not vary the topic'
done
equal 'each validator mutant is caught or exempt' \
	"$(printf 'validators.%s\n' "${caught[@]%% *}" "${!exempt[@]}" | sort)" \
	"$(jq -r 'keys[]' conformance/mutants/validators.json | sort)"
for mutant in "${!exempt[@]}"; do echo "exempt: $mutant: ${exempt[$mutant]}"; done
thorough || caught=("${caught[@]:0:3}")

# rule NAME VALID CLASSES [MORE_CONFIGS]
rule() {
	cat >"$dir/$1.json" <<-EOF
		{"records": [{"valid": "$2", "invalid": "invalid.txt", "headers": {"h": "v"},
		              "topicConfig": {"record.validator.classes": "$3" ${4:+, $4}}}]}
	EOF
}
echo '{"id":1}' >"$dir/valid.txt"
echo 'neither JSON nor short enough for the size limit' >"$dir/invalid.txt"
mkdir "$dir/empty" && : >"$dir/empty/value"
rule json valid.txt JsonSyntax
rule header valid.txt RequiredHeader,JsonSyntax '"record.validator.RequiredHeader.name": "h"'
rule failing valid.txt Failing
rule size empty MaxRecordSize '"record.validator.MaxRecordSize.bytes": 30'
rule misspelt valid.txt JsonSyntaks

start --port 0 || exit 1
correct=$bootstrap
for row in "${caught[@]}"; do
	read -r mutant name id option <<<"$row"
	run=("$build/conformance" run --policy "$dir/$name.json" --only "*.$id" ${option:+"$option"})
	# A correct broker does not create a topic with a misspelt class.
	if [ "$name" = misspelt ]; then code=4; else code=0; fi
	expect $code "$id without a mutant" "${run[@]}" -b "$correct"
	start --port 0 --mutant "validators.$mutant" || exit 1
	expect 1 "$id with the mutant $mutant" "${run[@]}" -b "$bootstrap"
done
finish
