#!/bin/bash
# A run spares a cluster's other users, and `cleanup` spares other runs. A proxy makes the fakebroker look real.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance
only_cases sanity/target.json offsets/store.none.json offsets/store.overwrite.json storm
add_tasks client.produce

# run_name NUMBER
run_name() { printf '%06x%06x' "$1" $(((($1 + 1) * 0x9e3779b1 & 0xffffffff) >> 8)); }
# lease NUMBER MINUTES: the topic of a lease that has so long left.
lease() { echo "kassay-$(run_name "$1")-$((900000 + ($(date +%s) / 60 + $2) % 100000))-lease"; }
elsewhere() { XDG_STATE_HOME=$dir/elsewhere "$@"; }
has_topic() { kcat -b "$real" -L | grep -q "topic \"$1"; }

# ---- cleanup ----

start --port 0 || exit 1
real=$bootstrap real_control=$control
start --port 0 --upstream "$real" || exit 1
proxy=$bootstrap control=$real_control
cleanup() { "$c" cleanup -b "$proxy" "$@"; }

rules '{"match": {"api": "OffsetFetch", "fields": {"groups.groupId": "kassay-*"}}, "action": {"hold": true}}'
echo '{"timeoutMs": 600000}' >"$dir/patient.json"
"$c" run -b "$proxy" --only offsets.store.overwrite --profile "$dir/patient.json" >"$dir/held" 2>&1 &
runner=$!
pids+=("$runner")
await 'the run waits' has_hits 1 1
expect 4 'cleanup beside a live run' cleanup
says '^kept +kassay-.*-lease$'
expect 4 'and from another machine' elsewhere cleanup
expect 4 'also where the cluster is a fakebroker' elsewhere "$c" cleanup -b "$real"
{ kill -KILL $runner && wait $runner; } 2>/dev/null
rules
expect 4 'which cannot know yet that it was killed' elsewhere cleanup
check 'its topics are still there' has_topic 'kassay-.*-topic'
expect 0 'its own machine knows' cleanup
expect 1 'so nothing is left' has_topic kassay-
expect 0 'a run that ends' "$c" run -b "$proxy" --only offsets.store.none
expect 1 'takes its lease away' has_topic kassay-
equal 'and its file' "$(ls "$XDG_STATE_HOME/kassay/runs")" ''
denied() { printf '{"match": {"api": "%s"}, "action": {"error": "GROUP_AUTHORIZATION_FAILED"}}' "$1"; }
rules "$(denied OffsetCommit)" "$(denied DeleteGroups)"
expect 4 'a run that may not use groups' "$c" run -b "$proxy" --only offsets.store.overwrite
expect 1 'takes it away too' has_topic kassay-
rules "$(denied DeleteGroups)"
expect '0 4' 'a run that cannot delete its group' "$c" run -b "$proxy" --only offsets.store.overwrite
rules
expect 0 'leaves a lease that shows other machines that it has ended' elsewhere cleanup
says '^group +kassay-'
expect 1 'and goes with the rest' has_topic kassay-

for topic in "$(lease 10000 -2)" "kassay-$(run_name 10003)-1" "$(lease 20000 10)" "kassay-$(run_name 20003)-1" \
	"kassay-$(run_name 30003)-1"; do
	"$build/loadgen" produce -b "$real" -t "$topic" --partitions 1 -n 1 -e wire &>/dev/null || exit 1
done
expect 4 'leases of other machines' cleanup
says ' 2 found, all removed$'
says "^topic +kassay-$(run_name 10003)-1$"
says "^kept +kassay-$(run_name 20003)-1$"
says "^kept +kassay-$(run_name 30003)-1$"
expect 0 '--force' cleanup --force
expect 1 'removes the rest' has_topic kassay-

# ---- named topics of --policy ----

echo '{"a": 1}' >"$dir/valid.txt"
echo '{"records": [{"valid": "valid.txt", "format": "json", "key": "k", "topic": "samples"}]}' >"$dir/policy.json"
echo '{"topics": [{"name": "samples", "config": {"cleanup.policy": "compact"}}]}' >"$dir/samples.json"
start "$dir/samples.json" --port 0 || exit 1
real=$bootstrap real_control=$control
policy=(run --policy "$dir/policy.json" --only '*.derived' --only '*.valid' --only '*.large-compressed')
start --port 0 --upstream "$real" || exit 1
for _ in 1 2; do expect 1 'a topic with the samples of earlier runs' "$c" "${policy[@]}" -b "$bootstrap"; done
echo 'k:{"a": 2}' | kcat -b "$real" -P -t samples -K:
expect 2 "and with a user's record" "$c" "${policy[@]}" -b "$bootstrap"
says "another producer's records.*--shared-topic"
expect 1 'which the option permits' "$c" "${policy[@]}" -b "$bootstrap" --shared-topic

# ---- a broker that the run starts ----

plan() { "$c" run --dry-run --only 'storm.*' --profile "$dir/shared.json" -- "$build/fakebroker" "$@"; }
echo '{"clusterWide": false}' >"$dir/shared.json"
expect 0 'its topics are no obstacle' plan "$dir/samples.json"
says storm.mixed
expect 0 'unless it is a proxy' plan --upstream "$real"
omits 'which gets no storm' storm.mixed
start --port 0 || exit 1
expect 0 'even if no other topic shows' plan --upstream "$bootstrap"
omits 'because ACLs may hide them' storm.mixed
# The command inherits one end of a Unix connection, and a process outside it keeps the other.
python3 -c 'import os, socket, sys
with socket.socket(socket.AF_UNIX) as server:
	server.bind(sys.argv[1] + ".new"); server.listen(); os.rename(sys.argv[1] + ".new", sys.argv[1])
	server.accept()[0].recv(1)' "$dir/unix" &
pids+=($!)
await 'a Unix socket listens' test -S "$dir/unix"
expect 0 'a command that connects to it' "$c" run --dry-run --only 'storm.*' --profile "$dir/shared.json" -- \
	python3 -c 'import os, socket, sys
upstream = socket.socket(socket.AF_UNIX); upstream.connect(sys.argv[1]); upstream.set_inheritable(True)
os.execv(sys.argv[2], sys.argv[2:])' "$dir/unix" "$build/fakebroker"
omits 'gets no storm either' storm.mixed

# ---- crashes ----

# crash OPTION...: each commit stops the broker, and a supervisor starts it again.
crash() {
	rules '{"match": {"api": "DescribeConfigs", "fields": {"resources.resourceType": 4}},
		"action": {"error": "INVALID_REQUEST"}}' \
		'{"match": {"api": "OffsetCommit"}, "action": {"events": [{"stopNode": {"node": 1}}], "close": true}}'
	"$c" run -b "$bootstrap" --only 'offsets.store.*' "$@" 2>&1 | while IFS= read -r line; do
		[[ $line != *'to come back'* ]] || curl -fsS -X POST "$control/v1/nodes/1/start" >/dev/null
		echo "$line"
	done
}
start --port 0 || exit 1
expect 1 'a crash of a cluster that may be shared' crash --jobs 1
says "another crash could harm the cluster's other users; if it has none, --cluster-wide"
check 'is the only one' control_holds rules/1 '.hits == 1'
expect 1 'with --cluster-wide' crash --cluster-wide
omits 'the run goes on' 'The run stopped'

# behind_proxy WORD...: no port closes, and the broker is back as soon as the command has noticed the crash.
behind_proxy() {
	rules '{"match": {"api": "OffsetCommit"}, "action": {"events": [{"stopNode": {"node": 1}}], "close": true}}'
	"$c" "$@" -b "$proxy" 2>&1 | while IFS= read -r line; do
		[[ $line != *'is down; stopping'* ]] || curl -fsS -X POST "$control/v1/nodes/1/start" >/dev/null
		echo "$line"
	done
}
real_control=$control
start --port 0 --upstream "$bootstrap" || exit 1
proxy=$bootstrap control=$real_control
for words in 'run --only offsets.store.overwrite' 'diff --family groups --valid-only --seed 1 --jobs 1' \
	'replay conformance/cases/offsets/store.overwrite.json'; do
	# shellcheck disable=SC2086 # words
	expect 1 "$words, behind a proxy" behind_proxy $words
	check 'crashes it once' control_holds rules/1 '.hits == 1'
done

# ---- stopping ----

start --port 0 || exit 1
rules '{"match": {"api": "Produce", "clientId": "kassay-client"}, "action": {"hold": true}}'
"$c" run -b "$bootstrap" --only client.produce --profile "$dir/patient.json" >"$dir/log" 2>&1 &
runner=$!
pids+=("$runner")
await 'the real client waits' has_hits 1 1
kill -TERM $runner
wait $runner
equal 'a signal ends a client that would wait for an hour' $? 4
says '^inconclusive +client.produce .*the run was stopped'

# A sanitizer needs terabytes of address space.
within() { (ulimit -v "$1" && exec "$c" "${@:2}"); }
if within 1000000 --version &>/dev/null; then
	rules
	expect 0 'a run in little address space' within 1000000 run -b "$bootstrap" --only 'offsets.store.*'
	jq -n '[range(3000000)]' >"$dir/large.json"
	expect 3 'and a document that does not fit' within 150000 report "$dir/large.json" --format tap
	says 'out of memory'
fi
finish
