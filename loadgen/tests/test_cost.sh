#!/bin/bash
# loadgen cost as a user runs it, with so few rounds that only what must hold on any machine is asked: reports are
# complete, the broker is switched, and invalid usage is refused.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
cost() { "$build/loadgen" cost --out "$dir/out" "$@"; }
result=$dir/out/result.json
short=(--rate 1000 --rounds 4 --window 0.01 --warm-up 0)
endless=(--rate 1000 --rounds 300 --window 0.1 --warm-up 0)

start --port 0 --controller-port 0 --control-port 0 || exit 1
at=$bootstrap
one=(--control "$control" -b "$at" "${short[@]}")

# The members of bursts, which stored scenarios have, are ignored.
for api in produce fetch; do
	cat >"$dir/$api.json" <<-X
		{"topic": "$api", "api": "$api", "records": 10, "partitions": 2, "block": 20, "codec": "lz4",
		 "quads": 400, "warm": 1, "warmUp": 9, "margin": 0.5,
		 "b": {"classes": "TrafficObserver", "mode": "queued"}}
	X
	measures "an observer, $api" cost --scenario "$dir/$api.json" "${one[@]}" --switch observer --json
	holds "$result" ".requests.api == \"$api\" and .rounds == 4 and .margin == 0.5 and
		(.verdict | IN(\"pass\", \"fail\", \"inconclusive\"))"
	holds "$result" '.comparisons | length == 1 and ([.[0] | .cpu, .cpuSame, .service, .serviceSame |
		.quads == 4 and .aNs > 0 and .bNs > 0 and
		.share.low <= .share.at and .share.at <= .share.high] | all)'
	holds "$result" '(.machine | .processors > 0 and .kernel != "")'
done
curl -s "$control/metrics" >"$dir/log"
says '^kassay_observer_exchanges_total\{.*TrafficObserver|^kassay_observer_exchanges_total\{.*NoOpObserver'
measures 'the text' cost --scenario "$dir/produce.json" "${one[@]:2}" --control "$control/" \
	--switch observer --margin 50%
says '^Produce, 2 partitions, 10 records of 100 bytes, compression lz4$'
says '^  1000 requests/s, 4 connections, 4 rounds, seed 1$'
says '^  CPU per request +[0-9.]+ .s +[0-9.]+ .s '

echo '{"topic": "checked", "b": {"classes": "NonEmptyValue"}}' >"$dir/validator.json"
measures 'a validator' cost --scenario "$dir/validator.json" "${one[@]}" --switch validator --margin 50% --json
holds "$result" '.a.classes == "" and .b.classes == "NonEmptyValue"'

echo '{"topic": "slow", "api": "fetch", "doses": [0, 200]}' >"$dir/dose.json"
measures 'doses' cost --scenario "$dir/dose.json" "${one[@]}" --switch observer
says '^  SlowObserver, inline$'
says '^  200 +[0-9.]+ '
says '^(pass|fail|inconclusive): measured overhead must be within 10 %'

echo '{"topic": "two"}' >"$dir/two.json"
one_pid=$pid one_control=$control
start --port 0 --controller-port 0 || exit 1
measures 'two brokers' cost --scenario "$dir/two.json" --a "$at" --b "$bootstrap" --pid-a "$one_pid" \
	--pid-b "$pid" "${short[@]}" --margin 50%
says '^  CPU per request '
expect 2 'swapped pids' cost --scenario "$dir/two.json" --a "$at" --b "$bootstrap" --pid-a "$pid" --pid-b "$one_pid" \
	"${short[@]}" --margin 50%
says "pid-a $pid is not the broker's process id, which is $one_pid"
expect 2 "another process's pid" cost --scenario "$dir/two.json" -b "$at" --observer TrafficObserver --pid "$pid" \
	"${short[@]}" --margin 50%
says "pid $pid is not the broker's process"
# Without its token a broker does not tell which process it is.
start --port 0 --nodes 2 --control-token unknown || exit 1
measures 'a cluster that may have other processes' cost --a "$at" --b "$bootstrap" --pid-a "$one_pid" --pid-b "$pid" \
	"${short[@]}" --margin 1000%
holds "$result" '.verdict != "pass" and any(.notes[]; test("only one process was measured"))'
expect 2 'an idle process' cost --scenario "$dir/two.json" --a "$at" --b "$bootstrap" --pid-a "$one_pid" --pid-b $$ \
	"${short[@]}" --margin 50%
says "process $$ used no CPU time"
tail -f /dev/null &
mortal=$!
pids+=("$mortal")
control=$one_control rules '{"match": {"api": "Produce", "times": 1}, "action": {"hold": true}}'
cost --scenario "$dir/two.json" --a "$at" --b "$bootstrap" --pid-a "$one_pid" --pid-b $mortal "${short[@]}" \
	--margin 50% >"$dir/log" 2>&1 &
running=$!
control=$one_control await 'the measurement has begun' has_hits 1 1
stop $mortal
control=$one_control rules
wait $running
equal 'a process that exits meanwhile' $? 3
says "process $mortal exited during the measurement"
measures 'two brokers, elsewhere' cost --scenario "$dir/two.json" --baseline-server "$at" \
	--changed-server "$bootstrap" "${short[@]}" --margin 50%
says 'CPU time was not measured'
pid=$one_pid control=$one_control
expect 2 'one broker that is both' cost --scenario "$dir/two.json" --a "$at" --b "$at" "${short[@]}" --margin 50%
says 'are one cluster'

# ---- what was in force before is put back ---------------------------------------------------------------------------

# in_force PATH FILTER: jq finds it true of what the control API returned.
in_force() {
	curl -s "$control/v1/$1" >"$dir/in_force"
	holds "$dir/in_force" "$2"
}
put() { curl -sf -X PUT "$control/v1/$1" -d "$2" >/dev/null || bad "PUT /v1/$1 $2"; }
traffic='[.[0] | .classes, .observers[0].mode] == ["TrafficObserver", "queued"]'
is_slow='.[0].classes == "SlowObserver"'
slow='{"classes": "SlowObserver", "options": {"SlowObserver.us": "1", "SlowObserver.busy": "true"}}'

put observer '{"classes": "TrafficObserver", "mode": "queued"}'
echo "{\"topic\": \"back\", \"b\": $slow}" >"$dir/slow.json"
measures 'observers, put back' cost --scenario "$dir/slow.json" "${one[@]}" --switch observer --margin 50%
in_force observer "$traffic"
measures 'doses, put back' cost --scenario "$dir/dose.json" "${one[@]}" --switch observer
in_force observer "$traffic"
echo '{"topic": "back", "b": {"classes": "SlowObserver", "options": {"SlowObserver.us": "x"}}}' >"$dir/option.json"
expect 2 'an error' cost --scenario "$dir/option.json" "${one[@]}" --switch observer --margin 2%
in_force observer "$traffic"
"$build/loadgen" cost --scenario "$dir/slow.json" "${one[@]::4}" "${endless[@]}" --switch observer --margin 2% \
	>"$dir/log" 2>&1 &
running=$!
await 'it switches' control_holds observer "$is_slow"
mv "$dir/log" "$dir/first"
expect 3 'one measurement at a time' cost --scenario "$dir/slow.json" "${one[@]}" --switch observer --margin 50%
says "^loadgen cost: another \`loadgen cost\` is already measuring the broker at $control\$"
mv "$dir/first" "$dir/log"
kill -INT "$running"
wait "$running"
equal 'stopped by SIGINT' $? 4
says 'stopped'
in_force observer "$traffic"
"$build/loadgen" cost --scenario "$dir/slow.json" "${one[@]::4}" "${endless[@]}" --switch observer -t killed --json \
	2>"$dir/killed" &
running=$!
await 'it switches' control_holds observer "$is_slow"
kill -KILL "$running"
wait "$running" 2>/dev/null
expect 0 'the command that a killed run has printed' bash -c "$(grep '^  curl ' "$dir/killed")"
in_force observer "$traffic"
# somebody_switches SCENARIO BODY WORDS: while that is measured somebody else puts that again and again.
somebody_switches() {
	put observer '{"classes": "NoOpObserver"}'
	"$build/loadgen" cost --scenario "$1" "${one[@]::4}" "${endless[@]}" --switch observer --margin 2% \
		>"$dir/log" 2>&1 &
	running=$!
	await 'it switches' control_holds observer "$is_slow"
	for ((i = 0; i < 400; i++)); do
		kill -0 "$running" 2>/dev/null || break
		put observer "$2"
	done
	kill -INT "$running" 2>/dev/null
	wait "$running"
	equal 'somebody else switches' $? 3
	says "^loadgen cost: another client changed the observer during the measurement: $3"
}
somebody_switches "$dir/slow.json" '{"classes": "SloObserver"}' 'the active observer is "SloObserver" instead of "'
echo "{\"topic\": \"back\", \"a\": $slow, \"b\": $slow}" >"$dir/slows.json"
somebody_switches "$dir/slows.json" '{"classes": "SlowObserver", "mode": "queued"}' \
	'"SlowObserver" is in queued mode instead of inline'
somebody_switches "$dir/slows.json" '{"classes": "SlowObserver", "mode": "inline", "options": {}}' \
	'"SlowObserver" saw only [0-9]+ of [0-9]+ requests'
put observer '{"classes": "NoOpObserver"}'

in_force validators '.checked == null'
put validators '{"topic": "checked", "configs": {"record.validator.classes": "AllowAll"}}'
measures 'validators, put back' cost --scenario "$dir/validator.json" "${one[@]}" --switch validator --margin 50%
in_force validators '.checked.classes == "AllowAll"'
says "^  kafka-configs.sh .* --topic checked --add-config 'record.validator.classes=\[AllowAll\]'\$"
echo '{"topic": "checked", "b": {"classes": "RequiredHeader"}}' >"$dir/header.json"
put validators '{"topic": "checked", "configs": {"record.validator.RequiredHeader.name": "h"}}'
expect 3 'records that B refuses' cost --scenario "$dir/header.json" "${one[@]}" --switch validator \
	--margin 50%
says 'Produce: INVALID_RECORD.*; give records that the validator accepts, with --payload-file'
in_force validators '.checked.classes == "AllowAll"'

# ---- what it refuses ------------------------------------------------------------------------------------------------

for margin in 2 0.02; do
	expect 2 'a margin that may be percent or a share' cost --scenario "$dir/two.json" --a "$at" --b "$at" \
		--margin "$margin"
	says "must be a percentage such as \"2%\", not \"$margin\""
done
expect 2 'neither one nor two' cost --scenario "$dir/produce.json"
says '--switch, or --a and --b'
expect 2 'nothing to compare with' cost --scenario "$dir/two.json" "${one[@]}" --switch observer --margin 2%
says 'needs either "b"'
for url in "${control#http://}" "$control/v1" http://nowhere; do
	expect 2 "no address of a control API: $url" cost --scenario "$dir/produce.json" -b "$at" --control "$url" \
		--switch observer
	says "^loadgen cost: --control: \"$url\" is not a URL of the form http://host:port"
done
expect 2 'two brokers and a switch' cost --scenario "$dir/produce.json" --a "$at" --b "$at" --switch observer
echo '{"topic": "x", "round": 5}' >"$dir/wrong.json"
expect 2 'a misspelt member' cost --scenario "$dir/wrong.json" "${one[@]}" --switch observer --margin 2%
says 'rounds'
echo '{"b": {"classes": "NoSuchObserver"}}' >"$dir/none.json"
expect 2 'an observer that is not there' cost --scenario "$dir/none.json" "${one[@]}" --switch observer --margin 2%
says 'the control API returned HTTP status 400 for PUT /v1/observer\?metrics=0: .*NoSuchObserver'
echo '{"b": {"classes": "SlowObserver", "options": {"SlowObserver.usec": "5"}}}' >"$dir/option.json"
expect 2 'a misspelt option' cost --scenario "$dir/option.json" "${one[@]}" --switch observer --margin 2%
says "'SlowObserver.usec' is not an option of 'SlowObserver', did you mean 'SlowObserver.us'"
echo '{"b": {"classes": "SlowObserver", "options": {"us": "100"}}}' >"$dir/option.json"
expect 2 'an option without its observer' cost --scenario "$dir/option.json" "${one[@]}" --switch observer --margin 2%
says "'us' is not an option of 'SlowObserver', did you mean 'SlowObserver.us'"
echo '{"b": {"classes": "RequiredHeader", "mode": "queued"}}' >"$dir/option.json"
expect 2 'a mode of a validator' cost --scenario "$dir/option.json" "${one[@]}" --switch validator --margin 2%
says 'can be set only for observers'
echo '{"b": {"classes": "TrafficObserver"}}' >"$dir/observer.json"
expect 2 'an observer among the validators' cost --scenario "$dir/observer.json" "${one[@]}" --switch validator \
	--margin 2%
says "record.validator.classes=TrafficObserver: INVALID_CONFIG \\(40\\): no validator 'TrafficObserver'"
says 'that class is an observer'
expect 3 'nobody there' cost --scenario "$dir/two.json" --a 127.0.0.1:1 --b 127.0.0.1:1 --margin 2%

# ---- the table of all observers -------------------------------------------------------------------------------------

for setting in ROUNDS=abc ROUNDS=3 SIZE=abc SIZE=0 'ONLY=(' ONLY=Nope; do
	expect 2 "the table with $setting" env "$setting" BUILD="$build" fixtures/scripts/bench/observer-cost.sh
	equal 'in one line' "$(grep -c '^observer-cost.sh: .*[A-Z]' "$dir/log") $(wc -l <"$dir/log")" '1 1'
done
expect '0 3' 'one line of the table' env ROUNDS=4 WINDOW=0.01 ONLY='TrafficObserver inline fetch 100' \
	BUILD="$build" fixtures/scripts/bench/observer-cost.sh
says '^TrafficObserver +inline +fetch +100 '

finish
