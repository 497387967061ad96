#!/bin/bash
# loadgen cost --profile on a fakebroker. Each dose burns several sampling periods of thread CPU time, so it is sampled
# on any machine. The shares depend on the machine's load, and are not checked here.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
cost() {
	"$build/loadgen" cost -b "$bootstrap" --control-token t --out "$dir/out" --rate 100 --rounds 4 --window 0.01 \
		--connections 1 --warm-up 0 "$@"
}
call() { curl -sS -H 'Authorization: Bearer t' -X "$1" "$control/v1/$2" "${@:3}"; }
status() { call "$@" -o /dev/null -w '%{http_code}'; }
# record FILE SHAPE: profiles an observer during a client's first requests.
record() {
	call PUT observer -d '{"classes": "'"$1"'#Dose", "options": {"Dose.us": "20000", "Dose.shape": "'"$2"'",
		"Dose.every": "50"}}'
	call PUT profile -d '{"hook": "observer"}'
	kcat -L -m 60 -b "$bootstrap"
	call DELETE profile >"$dir/recording"
} >"$dir/log"
# sampled CHECK...: a check that needs samples. ThreadSanitizer can leave a thread's signals blocked after two have
# nested (https://github.com/google/sanitizers/issues/1855), so under it the sampler is checked only for data races.
if nm -D "$build/fakebroker" | grep __tsan_init >/dev/null; then
	sampled() { echo "skipped under ThreadSanitizer: $*"; }
else
	sampled() { "$@"; }
fi

plugin=$build/plugins/doses.so
strip -o "$dir/stripped.so" "$plugin"
strip --strip-debug -o "$dir/symbols.so" "$plugin"
line_of_burn=$(grep -n 'for (int64_t end = now' fixtures/plugins/doses.c | cut -d: -f1)
start --port 0 --control-token t --plugin "$plugin" --plugin "$dir/stripped.so" --plugin "$dir/symbols.so" || exit 1
equal 'libdw is not loaded at the start' "$(grep -c libdw "/proc/$pid/maps")" 0

expect 0 'a validator' cost --validator Dose --option Dose.us=1500 --profile
sampled says '^  now +doses.c:[0-9]+ '
sampled holds "$result" '.profile.frames | map(.share) | (add - 1 | fabs) < 1e-6 and . == (sort | reverse)'
holds "$result" '.profile.apis | map(.api) == ["Produce"] and .[0].nsPerCall > 1400000'
sampled check 'the collapsed stacks have static functions' grep -qE 'burn;now.* [0-9]+$' "$dir/out/profile.folded"
echo '{"doses": [1]}' >"$dir/doses.json"
expect 2 'doses cannot be profiled' cost --scenario "$dir/doses.json" --switch observer --profile
equal 'no earlier profile stays' "$(cd "$dir/out" && echo * previous/*)" \
	'previous previous/profile.folded previous/report.html previous/result.json'

record "$plugin" even
sampled holds "$dir/recording" "any(.stacks[].frames[]; .name == \"burn\" and .own and .line == $line_of_burn)"
sampled holds "$dir/recording" 'all(.stacks[].frames[]; .name != "fb_profile_observer") and .notes == []'
holds "$dir/recording" '.apis | map(.api) | contains(["Metadata", "ApiVersions"])'
record "$dir/stripped.so" even
sampled holds "$dir/recording" '.notes | length == 1 and (.[0] | test("^stripped.so is stripped"))'
sampled holds "$dir/recording" '[.stacks[].frames[] | select(.own).name] | unique == ["[stripped.so]"]'
record "$dir/symbols.so" even
sampled holds "$dir/recording" '.notes[0] | test("^symbols.so has no debug information")'
call PUT profile -d '{"hook": "observer", "classes": "TrafficObserver,Dos"}' >/dev/null
kcat -L -m 60 -b "$bootstrap" >/dev/null
equal 'a profile leaves out other classes' "$(call DELETE profile | jq -c '.apis + .stacks')" '[]'
equal 'a profile is returned once' "$(call DELETE profile | jq -c '[.[][]]')" '[]'
has_no_timer() { ! grep -qs ID "/proc/$pid/timers"; }
check 'no timer stays' has_no_timer
call PUT profile -d '{"hook": "observer", "seconds": 1}' >/dev/null
kcat -L -m 60 -b "$bootstrap" >/dev/null
await 'an abandoned profile stops on an idle broker' has_no_timer

equal 'an unknown hook' "$(status PUT profile -d '{"hook": "all"}')" 400
for method in PUT DELETE; do
	equal "$method needs the token" "$(curl -s -o /dev/null -w '%{http_code}' -X $method "$control/v1/profile")" 401
	equal "$method from a web page" "$(status $method profile -H 'Origin: null')" 403
done
call PUT profile -d '{"hook": "observer"}' >/dev/null
expect 0 'the broker ends during a profile' stop "$pid"

finish
