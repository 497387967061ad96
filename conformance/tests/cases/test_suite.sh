#!/bin/bash
# Every case passes on the fakebroker, except those that need a login, Java, short timers or a restart command. Other
# tests run those.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

# A silent broker is fenced after 2 s instead of 9.
start fixtures/scenarios/demo.json --set "observer.JournalObserver.file=$dir/observed.jsonl" --port 0 \
	--set broker.session.timeout.ms=2000 || exit 1

# Prints the ids of all but the last API version of each case.
earlier_versions() { "$build/conformance" list --json | jq -r 'map(.id) | group_by(split("@")[0])[][:-1][]'; }

# Random histories repeat the steps of the other cases hundreds of times.
skip=()
thorough || mapfile -t skip < <(echo '*.random*' && earlier_versions)
"$build/conformance" run -b "${bootstrap%%,*}" --seed 1 --strict --out "$dir/all" "${skip[@]/#/--skip=}" |
	tee "$dir/output" | sed -n '0~200p' --unbuffered # shows the runner that there is progress
code=$?
# A failed check shows only the start of the log, so the many unsupported cases come last.
grep -vE '^(pass|disabled|unsupported) ' "$dir/output" >"$dir/log"
grep '^unsupported ' "$dir/output" >>"$dir/log"
equal 'every case passes' $code 0
holds "$dir/all/result.json" '.counts.pass > 1000 and
	all(.cases[]; .verdict == "pass" or .verdict == "disabled" or
		(.id | test("^auth|^client.java|^aged.expiry|^sweep.*-acls|leaderless")))'
holds "$dir/all/result.json" 'all(.cases[]; .leftBehind == null)'
finish
