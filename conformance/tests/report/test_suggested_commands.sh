#!/bin/bash
# Runs every command that the terminal output and the reports of run, diff and replay suggest.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json 'records/crc*' 'records/acks-zero.*'
add_tasks client.produce
PATH=$build:$PATH
jq 'del(.send, .mended, .expect, .endOffset) | .log = {keepOffsets: true, records: {batches:
	[5, 1 | {baseOffset: ., records: [{value: "a"}]}]}}' fixtures/incidents/S02.json >"$dir/stored.json"
cd "$dir" || exit 2
out="it's out"

# suggested: prints each command in its input once. The Java programs of bug reports need a JDK, and are left out.
suggested() {
	sed -E "s/<[^>]*>/\n/g; s/&#39;|&apos;/'/g; s/&quot;/\"/g; s/&amp;/\\&/g; s/[Rr]erun: |\`/\n/g" |
		sed -nE 's/^ *((conformance ([a-z]+ |cleanup$)|fakebroker -|sh [^ ]|the same command with ).*)/\1/p' |
		sort -u
}
reports() {
	[ ! -d "$out" ] || find "$out" -name '*.html' -exec sed '/<script/,$d' {} \; -o \
		-name '*.md' -exec sed -E '/Rerun: /s/\\(.)/\1/g' {} \;
}
# follow SUGGESTION ORIGINAL...: fills in the words in capitals, and runs it. A failure must recur.
follow() {
	local script=$1 input=$4 statuses=1 original
	original=$(printf '%q ' "${@:2}")
	[[ $script != *' in place of any other --only' ]] || original=$(sed -E 's/--only [^ ]+//g' <<<"$original")
	script=${script% in place of any other --only}
	script=${script//HOST:PORT/$bootstrap} script=${script//BROKER/$bootstrap} script=${script//RELEASE/4.4}
	script=${script//CAPTURE/$input} script=${script//FILE/$input}
	case $script in
	'the same command with '*) script="$original ${script#the same command with }" statuses='0 1' ;;
	'sh failures/'*) script="cd ${out@Q} && $script" ;;
	'fakebroker '*) script+=' --check' statuses=0 ;;
	'conformance inspect '*) statuses='0 1 4' ;;
	'conformance cleanup '*) rules && statuses=0 ;;
	'conformance report '*) statuses=0 ;;
	esac
	expect "$statuses" "$1" bash -c "$script"
	[[ $1 == *--only* ]] || return 0
	says "^fail +${script##*--only }"
	equal 'no other case fails' "$(grep '^fail ' log | grep -cvF -- "${script##*--only }")" 0
}
# suggests PATTERN COMMAND...: follows all that the command suggests, which must include the pattern.
suggests() {
	local suggestion suggestions
	rm -rf "$out"
	expect '0 1 2 3 4' "${*:2}" "${@:2}"
	mapfile -t suggestions < <(cat log <(reports) | suggested)
	check "it suggests $1" grep -qE -- "$1" <(printf '%s\n' "${suggestions[@]}")
	for suggestion in "${suggestions[@]}"; do follow "$suggestion" "${@:2}"; done
}

# ---- run ----

start --port 0 --mutant records.crc-unchecked --mutant records.acks-zero-answered || exit 1
run=(conformance run -b "$bootstrap" --skip 'client.*')
suggests '^the same command' "${run[@]}"
suggests '^the same command' "${run[@]}" --only 'records.crc.*' --only 'records.acks-zero.*'
suggests '^sh failures/' "${run[@]}" --out "$out"
conformance report "$out/result.json" --format baseline |
	jq '.cases["records.crc.flipped-byte"] |= {verdict: "pass", steps}' >'a baseline.json'
suggests '^conformance report .* --format baseline' "${run[@]}" --out "$out" --baseline 'a baseline.json'
start --port 0 || exit 1
rules '{"match": {"api": "Produce", "clientId": "kassay-client"}, "action": {"error": "INVALID_RECORD"}}'
suggests '^conformance run -b HOST:PORT' conformance run -b "$bootstrap" --only 'client.*' --out "$out"

# ---- replay ----

start --port 0 --record session.pcap || exit 1
expect 0 'a capture' kcat -b "$bootstrap" -P -t t stored.json
stop "$pid"
start --port 0 || exit 1
suggests '^fakebroker --incident' conformance replay stored.json -b "$bootstrap"
echo 'KafkaException: Record batch for partition t-0 at offset 7 is invalid, cause: Record is corrupt' >consumer.log
suggests '^conformance inspect' conformance replay consumer.log -b "$bootstrap"
rules '{"match": {"api": "Produce"}, "action": {"close": true}}'
suggests '^conformance inspect CAPTURE' conformance replay session.pcap -b "$bootstrap" --api Produce

# ---- diff ----

start --port 0 || exit 1
rules '{"match": {"api": "DeleteTopics"}, "action": {"error": "POLICY_VIOLATION"}}'
echo 'security.protocol=PLAINTEXT' >client.properties
suggests '^conformance cleanup .* --command-config client.properties' conformance diff --b "$bootstrap" \
	--command-config client.properties --topic-prefix mine- --family fetch --seed 1 --count 2
expect 0 'the topics after the cleanup' kcat -b "$bootstrap" -L
says '^ 0 topics'

start --port 0 --mutant records.crc-unchecked || exit 1
suggests '^conformance replay .* --command-config .* --topic-prefix mine-' conformance diff --b "$bootstrap" \
	--command-config client.properties --topic-prefix mine- --seed 1 --max-findings 1 --out "$out"
finding=$(jq -r .title "$out/diff-1-1.json")
grep -m1 'Fix first' "$out/diff-1.html" >log
check "diff's page repeats the terminal's finding" grep -qF -- "$finding" log
says 'Rerun: <code>conformance replay '

finish
