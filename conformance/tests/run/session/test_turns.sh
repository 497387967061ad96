#!/bin/bash
# Commands on one cluster take turns if they would disturb each other, and `cleanup` removes what a dead load has left.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance
only_cases sanity/target.json offsets/store.none.json offsets/store.overwrite.json
elsewhere() { XDG_STATE_HOME=$dir/elsewhere "$@"; }
echo '{"timeoutMs": 600000}' >"$dir/patient.json"
# Its last step fails if another run changes the config meanwhile.
for value in 101 102; do
	jq -n --arg value $value '{id: "mine.default", title: "T", exclusive: true, steps: [
		{alter: {resource: "broker:", set: {"log.cleaner.backoff.ms": $value}}, expect: {error: "NONE"}},
		{send: {api: "ListTransactions", body: {}}, expect: {}},
		{describe: {resource: "broker:", keys: ["log.cleaner.backoff.ms"]},
		 expect: {body: {configs: [{value: $value}]}}}]}' \
		>"$dir/$value.json"
done
# behind NAME COMMAND...: runs it in the background, and sets $last.
behind() {
	"${@:2}" >"$dir/$1" 2>&1 &
	last=$!
	pids+=("$last")
}
waits() { await "$1 waits" grep -qE "waiting up to 20 minutes for $2" "$dir/$1"; }
release() { curl -fsS "$control/v1/release" -d "{\"rule\": \"$1\"}" >/dev/null || exit 1; }
start --port 0 --set group.initial.rebalance.delay.ms=0 || exit 1
patient=(-b "$bootstrap" --profile "$dir/patient.json")

# ---- runs ----

rules '{"match": {"api": "OffsetFetch", "times": 1}, "action": {"hold": true}}' \
	'{"match": {"api": "ListTransactions", "times": 1}, "action": {"hold": true}}'
behind shared "$c" run "${patient[@]}" --only offsets.store.overwrite
shared=$last
await 'a run on its own names is under way' has_hits 2 1
expect 0 'another one goes beside it' "$c" run -b "$bootstrap" --only offsets.store.none
omits 'without waiting' waiting
behind first "$c" replay "${patient[@]}" "$dir/101.json"
first=$last
waits first "conformance run .process $shared., because this run changes the whole cluster"
behind second elsewhere "$c" replay "${patient[@]}" --topic-prefix team- "$dir/102.json"
second=$last
waits second 'the run with the lease kassay-'
expect 4 'a younger run waits for the waiting one, until its time is up' \
	"$c" run -b "$bootstrap" --only offsets.store.none --time-limit 1
says 'stopped while waiting for|time limit'
release 2
check 'the oldest run passes' wait "$shared"
await 'the next one has its turn' has_hits 1 1
expect 2 'a measurement does not start meanwhile' "$build/loadgen" cost -b "$bootstrap" --observer TrafficObserver
says 'the cluster is in use by .*, which changes the whole cluster'
release 1
check 'and passes' wait "$first"
check 'like the one on another machine' wait "$second"
expect 0 'they leave' "$c" cleanup -b "$bootstrap"
says ': 0 found'

# ---- loads ----

echo '{"topics": 3, "producers": [{"share": 2}], "consumers": [{"groups": 2, "fetch": 1, "heartbeat": 1}]}' \
	>"$dir/w.json"
names() { curl -fsS "$control/v1/status" | jq -r '[.topics[].name | select(startswith("__") | not)] | join(" ")'; }
# is_cleaned PREFIX COMMAND...: kills the command once it writes.
is_cleaned() {
	rules '{"match": {"api": "Produce"}, "action": {"hold": true}}'
	behind load "$build/loadgen" "${@:2}" -b "$bootstrap"
	await "$2 writes" has_hits 1 1
	expect 4 'cleanup spares it' "$c" cleanup -b "$bootstrap"
	{ kill -KILL "$last" && wait "$last"; } 2>/dev/null
	rules
	expect 0 'cleanup of another prefix' "$c" cleanup -b "$bootstrap" --topic-prefix team-
	says ': 0 found'
	expect 0 'a dead lease holds nobody up' "$c" replay -b "$bootstrap" "$dir/101.json"
	expect 0 "cleanup after a killed $2" "$c" cleanup -b "$bootstrap"
	says "^topic +$1-"
	equal 'no group stays' "$(count_groups "$1")" 0
}
is_cleaned kassay-loadgen produce --workload "$dir/w.json" -d 600
equal 'no topic stays' "$(names)" ''
is_cleaned cost-loadgen cost --workload "$dir/w.json" --validator NonEmptyValue
equal 'no topic stays' "$(names)" ''
is_cleaned mine-loadgen cost --workload "$dir/w.json" --validator NonEmptyValue --topic mine
equal "but the user's does" "$(names)" mine

# A busy broker may apply a dead load's last CreateTopics only while cleanup is deleting.
rules '{"match": {"api": "Produce"}, "action": {"hold": true}}'
behind load "$build/loadgen" produce -b "$bootstrap" --workload "$dir/w.json" -d 600
await 'a load writes' has_hits 1 1
{ kill -KILL "$last" && wait "$last"; } 2>/dev/null
late=$(names | grep -oE 'kassay-loadgen-[0-9a-f]+-0\b' | head -1)0
rules "{\"match\": {\"api\": \"DeleteTopics\", \"nth\": 1},
	\"action\": {\"events\": [{\"createTopic\": {\"topic\": \"$late\"}}]}}"
expect 0 'cleanup while a topic appears' "$c" cleanup -b "$bootstrap"
says "^topic +$late"
equal 'it does not stay' "$(names)" mine

first=$bootstrap first_control=$control
start --port 0 --set group.initial.rebalance.delay.ms=0 || exit 1
rules '{"match": {"api": "Produce", "clientId": "*producer*"}, "action": {"hold": true}}'
behind load "$build/loadgen" cost --a "$first" --b "$bootstrap" --workload "$dir/w.json"
await 'a measurement of two clusters writes' has_hits 1 1
{ kill -KILL "$last" && wait "$last"; } 2>/dev/null
for bootstrap in "$bootstrap" "$first"; do
	expect 0 'each of them is cleaned up' "$c" cleanup -b "$bootstrap"
	says '^topic +cost-loadgen-'
done
control=$first_control

jq -n --arg c "$c" --arg b "$bootstrap" --arg case "$dir/101.json" '{
	phases: [{name: "p", workload: "w.json", rate: {from: 9, to: 11}, duration: 0.3}],
	steps: [{at: 0, exec: {argv: [$c, "replay", "-b", $b, $case]}}]}' >"$dir/parent.json"
expect 0 "a step's run does not wait for its load" "$build/loadgen" run "$dir/parent.json" -b "$bootstrap" --allow-exec

rules '{"match": {"api": "JoinGroup"}, "action": {"hold": true}}'
behind log "$build/loadgen" produce -b "$bootstrap" --workload "$dir/w.json" -d 600
await 'a load sets its groups up' has_hits 1 1
kill -TERM "$last"
wait "$last"
equal 'a signal then is no timeout' $? 4
says 'stopped during the set-up'

# ---- a broker that the run has created ----

# A fakebroker that hides its configs looks like any broker.
echo '{"rules": [{"match": {"api": "DescribeConfigs", "fields": {"resources.resourceType": 4}},
	"action": {"error": "INVALID_REQUEST"}}]}' >"$dir/plain.json"
cat >"$dir/launcher" <<END
#!/bin/bash
exec "$build/fakebroker" "$dir/plain.json" > >(sed -u "s|^ready .*|& dir=\${1:-\$KASSAY_BROKER_DIR}|")
END
chmod +x "$dir/launcher"
is_cluster_wide() {
	expect 0 "$1" "$c" run --only sanity.target --out "$dir/out" "${@:3}"
	holds "$dir/out/result.json" ".target.clusterWide == $2"
}
echo '{"clusterWide": false}' >"$dir/shared.json"
is_cluster_wide "a launcher in the run's folder" true -- "$dir/launcher"
is_cluster_wide 'with data elsewhere' false -- "$dir/launcher" "$dir"
is_cluster_wide 'or if the profile says so' false --profile "$dir/shared.json" -- "$dir/launcher"
finish
