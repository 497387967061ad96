#!/bin/bash
# `conformance run -- LAUNCHER`: its port and directory, the test plugins, restarts with other configs, and failures.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

only_cases sanity/target.json durability/basic.json validators/{order,restart-existing,restart-strict}.json \
	'observer/restart-*.json' observer/journal-produce.json mvconfig/restart.invalid.json
export TMPDIR=$dir/tmp
mkdir "$TMPDIR"
run() { "$build/conformance" run --out "$dir/out" "$@"; }
proposals() { run --origin proposal --destructive "$@"; }
is_tidy() { [ -z "$(ls "$TMPDIR")" ] && have_ended "$dir/processes"; }

# launcher PATTERN ACTION ARGUMENT...: a broker without storage. Its ready line has no control API, so a restart runs
# the script again. After SIGTERM, it runs ACTION if its arguments match PATTERN. The broker runs in the foreground,
# because bash can lose the status of a child that exits while a signal interrupts `wait`.
cat >"$dir/launcher" <<EOF
#!/bin/bash
echo "\$KASSAY_BROKER_PORT \$KASSAY_BROKER_DIR" >>"$dir/starts"
echo 'this truncates the log' >/dev/stderr
echo 'from its own log' >"\$KASSAY_BROKER_DIR/kafka.log"
set -o pipefail
trap : TERM
{
	printf '%s\n' \$\$ \$BASHPID >>"$dir/processes"
	exec "$build/fakebroker" fixtures/scenarios/demo.json "\${@:3}"
} | (trap '' TERM && exec sed -u 's/ control=.*//') || exit
[[ ! "\${*:3}" =~ \$1 ]] || eval "\$2"
EOF
chmod +x "$dir/launcher"

expect 0 'a fakebroker' run --only 'durability.*' --only validators.order -- "$build/fakebroker"
holds "$dir/out/result.json" '.workflows[] | select(.name == "durability") | .status == "untested"'
echo '{"rules": [{"match": {"api": "Metadata"}, "action": {"delayResponse": 1100}}]}' >"$dir/slow.json"
expect 0 'a broker that takes over a second for Metadata' run --dry-run -- "$build/fakebroker" "$dir/slow.json"

expect 0 'the test plugins and restarts' proposals -- "$dir/launcher" never :
holds "$dir/out/result.json" '.counts.pass == 8'
says '^unsupported +validators.restart-existing .*does not keep its topics'
says '^unsupported +mvconfig.restart.invalid .*does not keep its metadata.version'
equal 'each start has the same port and directory' "$(sort -u "$dir/starts" | grep -c "^[0-9]* /.*/broker$")" 1
expect 1 "a run that passes drops the broker's own log" grep 'from its own log' "$dir/out/broker.log"

expect 1 'a crash in close()' proposals --only observer.restart-failing -- "$dir/launcher" Failing 'exit 2'
says 'exited with code 2 after SIGTERM, but with 0 without plugins'
says '^  observers \(KIP-388\) +fail .*crashes or hangs at shutdown'
check 'one that fails keeps it' grep -q 'from its own log' "$dir/out/broker.log"
expect 1 'repeat.sh needs no address' "$dir/out/failures/observer.restart-failing/repeat.sh" -- \
	"$dir/launcher" Failing 'exit 2'
expect 0 'a broker that always exits with 2' proposals --only observer.restart-lifecycle -- "$dir/launcher" ^ 'exit 2'
start --port 0 || exit 1
expect 4 'a launcher with its own port' proposals --only observer.restart-lifecycle -- \
	"$build/fakebroker" --port 0 --upstream "$bootstrap"
says 'does not listen on \$KASSAY_BROKER_PORT'

expect 4 'a launcher that drops its arguments' proposals --only observer.journal-produce -- \
	sh -c "exec '$build/fakebroker'"
says 'may ignore its arguments: after --set observer.class.name=JournalObserver'
says '^unsupported +observer.journal-produce'
expect 3 'a launcher that rejects a config' proposals -- sh -c 'echo "unknown $2, token=sesame"; exit 7' -
says 'the launcher sh exited with code 7 before it printed its ready line'
says '^  unknown record.validator.classes=SteeredFirst,SteeredSecond, token=\[hidden\]$'

# A broker that starts once, and then prints its secrets.
cat >"$dir/leaky" <<EOF
[ ! -e "$dir/flag" ] || { printf '%s\n' "\$@" 'cannot start: <password>S3CRET</password>'; exit 1; }
touch "$dir/flag"
shift 9
exec "$dir/launcher" never : "\$@"
EOF
expect 4 'a launcher with secrets' proposals --only observer.restart-lifecycle -- sh "$dir/leaky" \
	--set ssl.key.password S3CRET -storepass S3CRET --password -S3CRET 'db.password=a S3CRET' --last
omits 'does not print them' S3CRET
expect 1 'nor store them' grep -r S3CRET "$dir/out"
check 'the result has the rest' grep -q 'cannot start: <password' "$dir/out/result.json"
silent=(sh -c "touch \$KASSAY_BROKER_DIR/data; echo \$\$ >>'$dir/processes'; exec tail -f /dev/null")
if thorough; then
	echo '{"timeoutMs": 100}' >"$dir/quick.json"
	expect 3 'a launcher without a ready line' run --profile "$dir/quick.json" -- "${silent[@]}"
	says 'did not print "ready bootstrap=HOST:PORT" within 6 s'
	expect 1 'a hang in close()' proposals --only observer.restart-hanging -- \
		"$dir/launcher" hang.ms 'tail -f /dev/null'
	says 'did not exit within 60 s of SIGTERM'
fi
check 'no process or directory is left' is_tidy

: >"$dir/processes"
"$build/conformance" run -- "${silent[@]}" &
await 'the launcher runs' test -s "$dir/processes"
{ kill -KILL $! && wait $!; } 2>/dev/null
await 'a killed run has left nothing either' is_tidy

cat >"$dir/logs" <<EOF
printf '%s\n' 'apiKey=18 failed: version 5' '{"api_key": 3, "error": "EOF"}' 'apiKey=18 password=sesame' \
	'apiKey=1234 sesame' 'apiKey=18sesame' 'api.key=18-sesame' 'apiKey=18.sesame' 'secret.api.key=777' 'token=777'
exec "$build/fakebroker" "\$@"
EOF
expect 0 'a broker that logs the numbers of APIs' run --only sanity.target -- sh "$dir/logs"
equal 'they are no secrets' "$(sed -n '/^apiKey=18 failed/,+2p' "$dir/out/broker.log")" 'apiKey=18 failed: version 5
{"api_key": 3, "error": "EOF"}
apiKey=18 password=[hidden]'
expect 1 'any other value is' grep -E 'sesame|=1234|=777' "$dir/out/broker.log"
finish
