#!/bin/bash
# Each case that writes must fail when the broker drops its first valid write, and when the broker changes
# a fetched record. unnoticed.txt lists the exceptions. SAMPLE is the number of cases (0: all), and SEED draws them.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
sample=${SAMPLE:-40} exceptions=conformance/tests/ledger/unnoticed.txt max_rounds=10

# The order is that of a hash, so that new cases hardly change a sample. It leaves out the cases that wait for timers.
mapfile -t only < <("$build/conformance" list --json | jq -r --argjson n "$sample" --argjson seed "${SEED:-1}" '
	map(.id) | group_by(split("@")[0]) | map(last) | if $n == 0 then . else
		map(select(test("^(aged|config|durability|groups|mvconfig|observer|registration|share)\\.|random")
			| not))
		| sort_by(reduce explode[] as $char ($seed; (. + $char) * 48271 % 2147483647))[:$n]
	end | "--only=" + .[]')

# run NAME [RULE...]: runs the selection on a new broker, and writes $dir/NAME.json.
run() {
	start fixtures/scenarios/demo.json --port 0 --set "observer.JournalObserver.file=$dir/$1.journal" \
		--set broker.session.timeout.ms=2000 || exit 1
	rules "${@:2}"
	echo '{"agedMs": 0}' >"$dir/profile.json"
	"$build/conformance" run -b "${bootstrap%%,*}" --seed 1 --profile "$dir/profile.json" "${only[@]}" \
		"${skip[@]}" --format json >"$dir/$1.json"
	stop "$pid"
}

skip=(--skip 'sanity.*')
run healthy
holds "$dir/healthy.json" '[.cases[].ledger // empty] | length > 5 and all(.compared == .acknowledged or .why)'
# A case's topics have its position in their names, which --skip does not change.
mapfile -t skip < <(jq -r '.cases[] | select(.ledger == null) | "--skip=" + (.id | rtrimstr("@end"))' \
	"$dir/healthy.json")
jq '.cases | to_entries | map(select(.value.ledger) | {id: .value.id, topics: "kassay-*-\(.key)[-.]*", rejected: (
	[.value.steps[] | select(.api == "Produce" or .verb == "write") | (.got.errorCode? // 0) == 0]
	| index(true) // 0)})' "$dir/healthy.json" >"$dir/writers.json" || exit 1

# run_blocked NAME RULE...: hundreds of faults exhaust a run's budget for waiting, so the cases that it has blocked get
# further runs. Their rows replace those in $dir/NAME.json.
run_blocked() {
	local skip round
	for ((round = 0; round < max_rounds; round++)); do
		is_true "$dir/$1.json" 'any(.cases[]; .blockedBy)' || return 0
		mapfile -t skip < <(jq -r '.cases[] | select(.blockedBy | not) | "--skip=" + (.id | rtrimstr("@end"))' \
			"$dir/$1.json")
		rm -f "$dir/blocked.journal"
		run blocked "${@:2}"
		jq --slurpfile again "$dir/blocked.json" 'INDEX($again[0].cases[]; .id) as $rows |
			.cases |= map(if .blockedBy then $rows[.id] else . end)' "$dir/$1.json" \
			>"$dir/merged.json" || exit 1
		mv "$dir/merged.json" "$dir/$1.json"
	done
}

# inject FAULT RULE: the rule is a jq filter over an element of writers.json.
inject() {
	local list
	mapfile -t list < <(jq -c ".[] | $2" "$dir/writers.json")
	run "$1" "${list[@]}"
	run_blocked "$1" "${list[@]}"
	holds "$dir/$1.json" "[.cases[] | select(.case and .verdict != \"disabled\")] | length == ${#list[@]}"
	# A dropped write may end its case before the commit, and the ledger does not demand an uncommitted record.
	jq -r '.cases[] | select(.verdict != "disabled" and .case and (.verdict != "fail" or
		all(.differences[]?.kind, (.ledger.why // ""); test("^records-|not committed") | not))).case' \
		"$dir/$1.json" | sort >"$dir/missed"
	awk -v fault="$1" '$1 == fault { print $2 }' $exceptions | sort >"$dir/listed"
	equal "$1: $(wc -l <"$dir/missed") of ${#list[@]} cases do not notice, and all of them are listed" \
		"$(comm -23 "$dir/missed" "$dir/listed" | xargs)" ''
	[ "$sample" != 0 ] || equal "$1: no other case is listed" "$(comm -13 "$dir/missed" "$dir/listed" | xargs)" ''
}

inject drop '{match: {api: "Produce", topicPattern: .topics, nth: (.rejected + 1)}, action: {ackWithoutApply: true}}'
inject change '{match: {api: "Fetch", topicPattern: .topics, fields: {"topics.partitions.fetchOffset": 0}},
	action: {set: {"responses.partitions.records": {batches: [{records: [{value: "changed"}]}]}}}}'
finish
