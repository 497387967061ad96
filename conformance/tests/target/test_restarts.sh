#!/bin/bash
# `conformance run -- COMMAND` starts, restarts and stops the broker; a profile's commands restart one that runs.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

only_cases sanity/target.json durability/basic.json durability/producers.ids.json durability/topics.grown.json \
	api/metadata.all.json
unused_ports 1
port=${ports[0]} address=127.0.0.1:${ports[0]}
echo '{"timeoutMs": 300, "recoveryMs": 0}' >"$dir/quick.json"
run() { "$build/conformance" run -b "$address" --out "$dir/out" "$@"; }
is_open() { { : 3<>"/dev/tcp/127.0.0.1/$port"; } 2>/dev/null; }
is_closed() { ! is_open; }
has() { holds "$dir/out/result.json" "$1"; }
verdict_of() { jq -r --arg id "$1" '.cases[] | select(.id == $id) | .verdict' "$dir/out/result.json"; }

# ---- a broker that keeps its state ----

# The command is only a proxy, so the state behind it survives. It notes each start and each SIGTERM.
start --port 0 || exit 1
printf '%s\n' AWS_SECRET_ACCESS_KEY=sesame 'a password=sesame b' --sasl-password=sesame '{"password":"sesame"}' \
	'ssl.keystore.password = sesame' 'Authorization: Bearer sesame' '{\"token\": \"open sesame\"}' \
	KAFKA_CLIENT_PASSWORDS=sesame $'\e[3mpassword\e[0m\e[2m=\e[0msesame' '  user_admin="sesame";' >"$dir/secrets"
cat >"$dir/broker.sh" <<EOF
#!/bin/bash
echo start >>"$dir/events"
echo "arguments: \$*"
[ ! -e "$dir/only-once" ] || [ "\$(grep -c start "$dir/events")" = 1 ] ||
	{ cat "$dir/secrets"; echo 'bad snapshot'; exit 9; }
trap 'echo term >>"$dir/events"' TERM
"$build/fakebroker" --upstream "$bootstrap" --port "$port" --control-port 0 &
wait
wait
EOF
chmod +x "$dir/broker.sh"
expect 0 'a broker that keeps its state' run --only 'durability.*' -- "$dir/broker.sh" --help -b
has '.counts.pass == 8 and (.workflows[] | select(.name == "durability") | .status == "works")'
check 'the command gets its own arguments, and its output is kept' grep -qx 'arguments: --help -b' "$dir/out/broker.log"
# Ten restarts are usual, but a case that starts late can miss a round. Without sharing there would be 18.
starts=$(grep -c start "$dir/events")
check 'the cases share their restarts' test "$starts" -ge 11 -a "$starts" -lt 19
check 'a killed broker gets no SIGTERM' test "$((starts - $(grep -c term "$dir/events")))" -ge 4
has '.repeat[-2:] == ["--", "COMMAND"]'
check 'the broker is stopped at the end' is_closed

rm "$dir/events"
touch "$dir/only-once"
expect 1 'a broker that does not start again' run --only 'durability.[pt]*' -- "$dir/broker.sh" \
	--set ssl.key.password=sesame --token sesame -e KAFKA_CLIENT_PASSWORDS=sesame \
	'postgres://user:sesame@host/db?password=sesame'
says "add --skip 'durability\.\*@stop'"
says '^  bad snapshot$'
has '[.cases[] | select(.verdict == "fail") | .kind] == ["no-restart"]'
check "the bug report has the broker's output" grep -qx '    bad snapshot' "$dir"/out/failures/*/report.md
equal 'no file has a secret' "$(grep -rl sesame "$dir/out")" ''
equal 'only its owner reads broker.log' "$(stat -c %a "$dir/out/broker.log")" 600
check 'which has the rest' grep -qx 'bad snapshot' "$dir/out/broker.log"
check 'the rerun line asks for the command' grep -q 'repeat.sh -- COMMAND' "$dir/out/report.html"
expect 2 'and so does repeat.sh' sh "$dir"/out/failures/*ids@stop/repeat.sh
says 'usage: .* \[ADDRESS\] -- COMMAND'
rm "$dir/only-once"

"$build/conformance" run -b "$address" --out "$dir/out" --only 'durability.[pt]*@stop' -- sh -c \
	"mkdir '$dir/first' && exec '$dir/broker.sh'; touch '$dir/restarting'; exec tail -f /dev/null" \
	>"$dir/log" 2>&1 &
runner=$!
await 'a restart is underway' test -e "$dir/restarting"
kill $runner
wait $runner
equal 'a signal during a restart makes the run inconclusive' $? 4
has 'all(.cases[]; .verdict != "fail")'

expect 0 'a broker that crashes while it shuts down' run --only durability.basic@stop -- \
	sh -c "ulimit -c 0; trap 'wait; kill -SEGV \$\$' TERM; '$dir/broker.sh' & wait"
says 'warning: the broker crashed with SIGSEGV while it was shutting down'

# slow_once COMMAND...: the first stop lasts until the kit's SIGKILL, 25 s later.
slow_once() {
	run --profile "$dir/quick.json" --only durability.basic@stop -- sh -c \
		'mkdir "$0" || exec "$@"; "$@" & trap "" TERM; exec tail -f /dev/null' "$(mktemp -u -p "$dir")" "$@"
}
if thorough; then
	expect 0 'one slow stop' slow_once "$dir/broker.sh"
	says 'passed only when repeated'
	expect 1 'does not hide a loss' slow_once "$build/fakebroker" --port "$port" --control-port 0

	mkdir "$KASSAY_DATA/cases/records" && cp conformance/cases/records/crc.flipped-byte.json "$_"
	rules '{"match": {"api": "Produce"}, "action": {"set": {"responses.partitionResponses.errorCode": 0}}}'
	expect 1 'a faulty broker whose stops are all slow' run --profile "$dir/quick.json" --only 'records.*' \
		--only 'durability.*@stop' -- sh -c '"$@" & trap "" TERM; exec tail -f /dev/null' sh "$dir/broker.sh"
	says '^inconclusive +durability.topics.grown@stop +not run, because the broker does not stop in time'
	rules
	rm -r "$KASSAY_DATA/cases/records"
fi

# ---- other commands ----

expect 1 'a broker that keeps nothing' run --profile "$dir/quick.json" --only 'durability.*' -- \
	"$build/fakebroker" --port "$port" --control-port 0
says "use --skip 'durability\.\*'"
has '[.cases[] | select(.verdict == "fail") | .id] == ["durability.basic@stop"]'

expect 3 'a command that exits early' run -- sh -c 'echo no such directory; exit 7'
says '^  no such directory$'
says 'sh exited with code 7 before .* responded'
expect 3 'a command that does not exist' run -- "$dir/missing"
says 'No such file or directory'
expect 3 'a command with a long last line' run -- sh -c 'echo starting >/dev/stderr; printf "cause: %05000d\n" 0'
says '^  cause: 000'
expect 3 'whose truncated broker.log is replaced by the next run' run -- true
expect 0 'an empty command only ends the options' "$build/conformance" run -b "$bootstrap" --only 'sanity.*' --
expect 2 'an address that is open already' "$build/conformance" run -b "$bootstrap" -- touch "$dir/started"
check 'the command is not run then' test ! -e "$dir/started"

echo mine >"$dir/out/broker.log"
expect 2 "another program's broker.log" run -- true
equal 'it is kept' "$(cat "$dir/out/broker.log")" mine
rm "$dir/out/broker.log"

for signal in TERM KILL; do
	"$build/conformance" run -b "$address" --only 'durability.*' --profile <(echo '{"timeoutMs": 2000}') -- \
		"$build/fakebroker" --port "$port" --control-port 0 >"$dir/log" 2>&1 &
	runner=$!
	await 'the broker is up' is_open
	kill -$signal $runner
	wait $runner 2>/dev/null
	await "the broker does not outlive a run that gets SIG$signal" is_closed
done

# Like `docker run`, this command only asks another process to start the broker.
mkfifo "$dir/daemon"
{ read -r _ <"$dir/daemon" && exec "$build/fakebroker" --port "$port" --control-port 0; } >/dev/null 2>&1 &
pids+=($!)
expect 4 'a broker that outlives its command' run --only 'durability.basic' -- \
	sh -c "echo >'$dir/daemon'; exec tail -f /dev/null"
says 'was not restarted; for a container, put "restart" and "crash" commands in a --profile file'
says 'still open after the command was stopped'

# ---- a change that does not show in time ----

ignore_growth() {
	local action='{"error": "INVALID_REQUEST", "set": {"results.errorCode": 0}}'

	check 'CreatePartitions has no effect' curl -sf -XPUT "$control/v1/rules/ignore" \
		-d "{\"match\": {\"api\": \"CreatePartitions\"$1}, \"action\": $action}"
}
grow() {
	"$build/conformance" run -b "$bootstrap" --profile "$dir/$1.json" --only durability.topics.grown@stop \
		--skip 'sanity.*'
}
ignore_growth ', "times": 1'
echo '{"timeoutMs": 1500, "recoveryMs": 0}' >"$dir/patient.json" # a second timeout would confirm the failure
expect 0 'the case is repeated' grow patient
says 'passed only when repeated'
ignore_growth ''
expect 1 'it fails if that recurs' grow quick
says 'Metadata lists . partitions of the topic, expected'
omits 'no restart is named as its condition' 'after a restart'
curl -sf -XDELETE "$control/v1/rules/ignore" >/dev/null

# ---- a profile's commands ----

address=$bootstrap
restart="curl -sf -XPOST $control/v1/nodes/\$0/stop && curl -sf -XPOST $control/v1/nodes/\$0/start"
profile() {
	jq -n --arg restart "$restart" "{restart: [\"sh\", \"-c\", \$restart, \"{broker}\"]} | $1" >"$dir/profile.json"
}
profile .
expect 4 'without --cluster-wide' run --profile "$dir/profile.json" --only 'durability.*'
has '.workflows[] | select(.name == "durability") | .status == "untested" and (.reason | test("--cluster-wide"))'
expect 0 'without a crash command' run --profile "$dir/profile.json" --cluster-wide --only durability.basic
equal 'only the clean restart is tested' "$(verdict_of durability.basic@stop) $(verdict_of durability.basic@kill)" \
	'pass unsupported'
has '.workflows[] | select(.name == "durability") | .status == "untested" and (.reason | test("add .crash"))'
profile '.crash = ["true"]'
expect 4 'a crash command without effect' run --profile "$dir/profile.json" --cluster-wide --only durability.basic
says "the profile's crash command did not stop the broker"
profile '.crash = .restart'
expect 0 'with both commands' run --profile "$dir/profile.json" --cluster-wide --only durability.basic
equal 'the crash is tested' "$(verdict_of durability.basic@kill)" pass
profile '.restart[2] += " && curl -sf -XPOST '"$control"'/v1/reset" | .timeoutMs = 500'
expect 0 'a restart command that brings back an empty broker' run --profile "$dir/profile.json" --cluster-wide
has '.workflows[] | select(.name == "durability") | .status == "untested" and (.reason | test("an empty broker"))'
expect 1 'fails if durability is selected' run --profile "$dir/profile.json" --cluster-wide --only 'durability.*'
profile '{crash: .restart}'
expect 2 'a crash command alone' run --profile "$dir/profile.json"

# ---- a restart that loses records ----

only_cases sanity/target.json durability/{basic,cluster-id,records.many}.json
start --port 0 --mutant durability.tail-lost --mutant durability.cluster-id-lost || exit 1
address=$bootstrap
expect 1 'a restart that loses records' run --profile "$dir/patient.json" --cluster-wide --only 'durability.*@stop'
has '.cases[] | select(.id == "durability.records.many@stop") | .blockedBy == "durability.basic@stop"'
equal 'hides no other fault of a restart' "$(verdict_of durability.cluster-id@stop)" fail
start --port 0 || exit 1
address=$bootstrap
rules '{"match": {"api": "Produce", "nth": 1}, "action": {"ackWithoutApply": true}}'
expect 1 'a write that is dropped before the restart' run --profile "$dir/patient.json" --cluster-wide \
	--only 'durability.*@stop' --skip 'sanity.*'
equal 'fails its case' "$(verdict_of durability.basic@stop)" fail
equal 'and blocks no other' "$(verdict_of durability.records.many@stop)" pass
finish
