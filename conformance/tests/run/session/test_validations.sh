#!/bin/bash
# A run changes nothing on a broker that ignores validateOnly, and sends nothing that makes Kafka log a secret.
# shellcheck disable=SC2016 # jq's variables, and those of cases
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance
result=$dir/out/result.json
only_cases sanity/target.json 'configs/broker.*' 'configs/quotas.*' 'configs/rules.[bcq]*' configs/group.limits.json \
	'topics/invalid.name-*' topics/rules.create.json 'features/rules.*' features/same-level.json
echo '{"clusterWide": false}' >"$dir/shared.json"
default=(--profile "$dir/shared.json")
run() { "$c" run -b "$bootstrap" --out "$dir/out" "$@"; }
seed() { curl -fsS "$control/v1/events" -d "{\"seedConfigs\": $1}" >/dev/null || exit 1; }
# The configs, quotas and feature levels that the metadata log leaves, without those of topics, and the topics.
state() {
	curl -fsS "$control/v1/metadata-log?limit=10000" | jq -c 'reduce (.records[] | .data + {type}) as $r ({};
		if $r.type == "CONFIG_RECORD" and $r.resourceType != 2 then
			.["\($r.resourceType) \($r.resourceName) \($r.name)"] = $r.value
		elif $r.type == "CLIENT_QUOTA_RECORD" then
			.["\($r.entity) \($r.key)"] = if $r.remove then null else $r.value end
		elif $r.type == "FEATURE_LEVEL_RECORD" then .[$r.name] = $r.featureLevel
		elif $r.type == "TOPIC_RECORD" or $r.type == "REMOVE_TOPIC_RECORD" then .[$r.topicId] = $r.name
		else . end) | with_entries(select(.value and (.value | tostring | startswith("__") | not)))'
}
# own_case STEP: a user's case.
own_case() {
	echo '{"id": "configs.own", "title": "t", "requirements": ["configs.describe"], "steps": ['"$1"']}' \
		>"$KASSAY_DATA/cases/configs/own.json"
}
trial_topic='"api": "CreateTopics", "topicPattern": "*-trial"'
trial_configs='"fields": {"resources.resourceType": 2, "resources.resourceName": "*-trial"}'
# fail_with ERROR MATCH
fail_with() { rules '{"match": {'"$2"'}, "action": {"error": "'"$1"'"}}'; }

# ---- the flag is ignored for one API or type of resource ----

unused_ports 1
start --port 0 --set "advertised.listeners=PLAINTEXT://127.0.0.1:${ports[0]}" || exit 1
behind=$(curl -fsS "$control/v1/status" | jq '.nodes[0].port')
echo -1 >"$dir/fault"
python3 conformance/tests/run/session/flag_relay.py "${ports[0]}" "$behind" "$dir/fault" >"$dir/relay" &
pids+=($!)
await 'the relay listens' test -s "$dir/relay"
bootstrap=127.0.0.1:${ports[0]}
seed '{"node": 1, "config": {"log.cleaner.backoff.ms": 777}}'
before=$(state)
check "the state has the operator's config" grep -q '"4 1 log.cleaner.backoff.ms":"777"' <<<"$before"

expect 0 'a broker that honors the flag' run "${default[@]}"
holds "$result" '[.cases[] | select(.id | test("bad-value|quotas|name-")) | .verdict] | unique == ["pass"]'
holds "$result" 'all(.cases[]; has("withheld") | not)'
cp "$result" "$dir/baseline.json"

# ignored API KEY BYTES WITHHELD OPTION...
ignored() {
	echo "$2 $3" >"$dir/fault"
	expect 1 "$1 ignores the flag for $4" run "${@:5}"
	says "skipped requests of case .*: the broker ignores validateOnly in $1 for $4"
	holds "$result" '[.cases[] | select(.kind == "validation-applied").id] == ["setup.validate-only.'"$1"'"]'
	equal 'and everything is as before' "$(state)" "$before"
}
ignored IncrementalAlterConfigs 44 040231 'the configs of broker 1' "${default[@]}" --baseline "$dir/baseline.json"
holds "$result" '.baseline | .new == ["setup.validate-only.IncrementalAlterConfigs"] and .untested == []'
expect 1 'a rerun tries the flag again' run "${default[@]}" --rerun "$result"
ignored IncrementalAlterConfigs 44 020401 'the default broker configs' "${default[@]}" --only '*-default'
ignored IncrementalAlterConfigs 44 0204 'the' --cluster-wide --only configs.rules.broker
ignored AlterConfigs 33 0210 'client metrics configs' --cluster-wide --only '*metrics'
ignored AlterClientQuotas 49 '' 'client-id quotas' "${default[@]}" --only '*quotas*'
ignored AlterClientQuotas 49 036970 'ip quotas' --cluster-wide --only '*quotas*'
ignored CreateTopics 19 '' topics "${default[@]}" --only 'topics.*'
echo 57 >"$dir/fault"
lower='{"send": {"api": "UpdateFeatures", "body": {"timeoutMs": 5000, "validateOnly": true, "featureUpdates": [
	{"feature": "transaction.version", "maxVersionLevel": 1, "upgradeType": 2}]}}, "expect": {"error": "NONE"}}'
own_case "$lower, $lower"
expect 0 'a default run validates no other feature level' run "${default[@]}" --only 'features.*' --only configs.own
says '^disabled +configs.own .* a new feature level may be irreversible'
expect 1 'a cluster-wide one finds that the level has moved' run --cluster-wide --only configs.own
says '^fail +setup.validate-only.UpdateFeatures .* the level of transaction.version'
says '^disabled +configs.own +the broker ignores validateOnly'
equal 'and moves it back' "$(state)" "$before"
echo -1 >"$dir/fault"
raise=${lower/'"maxVersionLevel": 1, "upgradeType": 2'/'"maxVersionLevel": 2, "upgradeType": 1'}
own_case "${lower/true/false}, ${lower/'Level": 1'/'Level": 0'}, ${raise/true/false}"
echo '{"timeoutMs": 500}' >"$dir/hasty.json"
for match in '{"api": "IncrementalAlterConfigs"}' "{$trial_topic}"; do
	rules '{"match": '"$match"', "action": {"ackWithoutApply": true}}'
	expect 4 "no validation follows a real change while $match has no effect" run --cluster-wide \
		--only configs.own --profile "$dir/hasty.json"
	says '^inconclusive +configs.own .*does not show recent changes'
done
rules
expect 0 'a validation after a real change' run --cluster-wide --only configs.own
check 'waits until a later change shows' control_holds 'requests?limit=1000' 'map(.api) |
	indices("UpdateFeatures") as $at | .[$at[-3]:$at[-2]] | index("IncrementalAlterConfigs")'
own_case "$lower"
rules '{"match": {"api": "IncrementalAlterConfigs"}, "action": {"ackWithoutApply": true}}'
expect 4 'an old level proves nothing while later changes do not show' run --cluster-wide --only configs.own \
	--profile "$dir/hasty.json"
says 'cannot confirm the level of transaction.version: DescribeConfigs'
expect 4 'cleanup keeps the journal until they do' "$c" cleanup -b "$bootstrap" --force --profile "$dir/hasty.json"
rules
expect 0 'and then checks the level' "$c" cleanup -b "$bootstrap" --force
says '^validation +the level of transaction.version'
own_case "${lower/NONE/REQUEST_TIMED_OUT}"
rules '{"match": {"api": "IncrementalAlterConfigs"}, "action": {"ackWithoutApply": true}}' \
	'{"match": {"api": "UpdateFeatures"}, "action": {"error": "REQUEST_TIMED_OUT"}}'
expect 4 'a validation that times out may have been applied' run --cluster-wide --only configs.own \
	--profile "$dir/hasty.json"
says 'cannot confirm the level of'
own_case "$lower"
fail_with POLICY_VIOLATION "$trial_topic"
echo '{"timeoutMs": 2000}' >"$dir/pause.json" # without a topic, the clean-up pauses for one timeout
expect 0 'cleanup needs no topic' "$c" cleanup -b "$bootstrap" --force --profile "$dir/pause.json"
expect 0 'a rejected topic is no sign of lag' run --cluster-wide --only configs.own --only configs.broker.bad-value \
	--profile "$dir/pause.json"
rules
echo 44 0220 >"$dir/fault"
own_case '{"alter": {"resource": "group:${run}", "set": {"consumer.session.timeout.ms": "50000"},
	"validateOnly": true}, "expect": {"error": "NONE"}}'
expect 1 "a validation of the run's own group" run "${default[@]}" --only configs.own
says '^fail +invariants.rejected.IncrementalAlterConfigs .* had validateOnly'
equal 'is undone' "$(state)" "$before"

# ---- a run that ends during the trial ----

echo 44 040231 >"$dir/fault"
# end_trial SIGNAL
end_trial() {
	rules '{"match": {"api": "IncrementalAlterConfigs", "times": 1}, "action": {"holdResponse": true}}'
	"$c" run -b "$bootstrap" "${default[@]}" --only configs.broker.bad-value >"$dir/log" 2>&1 &
	pids+=($!)
	await 'the change is applied' eval 'state | grep -q \"778\"'
	kill "-$1" "${pids[-1]}"
	curl -fsS -X POST "$control/v1/release" >/dev/null
	rules
	wait "${pids[-1]}"
} 2>/dev/null
end_trial TERM
equal 'an interrupted trial is undone' "$(state)" "$before"
end_trial KILL
expect 0 'cleanup after a killed one' "$c" cleanup -b "$bootstrap" --force
says '^validation +log.cleaner.backoff.ms in the configs of broker 1'
equal 'undoes it from the journal' "$(state)" "$before"

# ---- no trial has a result ----

echo -1 >"$dir/fault"
own_case '{"send": {"api": "AlterConfigs", "at": "responses[0]", "body": {"validateOnly": true,
	"resources": [{"resourceType": 4, "resourceName": "$broker", "configs": []}]}}, "expect": {"error": "NONE"}}'
expect 4 'AlterConfigs could delete the dynamic configs' run "${default[@]}" --only configs.own
says 'could replace the dynamic configs\), so the request needs --cluster-wide'
expect 0 'with the option, it runs' run --cluster-wide --only configs.own
rules '{"match": {"api": "IncrementalAlterConfigs", "fields": {"validateOnly": true}},
	"action": {"error": "INVALID_CONFIG"}}'
expect 4 'a rejected trial proves nothing' run "${default[@]}" --only configs.broker.bad-value
says 'rejects a harmless change with INVALID_CONFIG'
expect 1 'but the case for such a change reports the rejection' run "${default[@]}" --only configs.broker.validate-only
own_case '{"alter": {"resource": "broker:${broker}", "set": {"log.cleaner.backoff.ms": "0"}, "validateOnly": true},
	"expect": {"error": "NONE"}}'
expect 4 'another value of that config is withheld' run "${default[@]}" --only configs.own
rules '{"match": {"api": "IncrementalAlterConfigs", "fields": {"validateOnly": false}},
	"action": {"ackWithoutApply": true}}'
echo '{"clusterWide": false, "timeoutMs": 500}' >"$dir/quick.json"
expect 1 'a real change that does not show is no pass' run --profile "$dir/quick.json" --only configs.broker.bad-value
says '^fail +invariants.accepted.IncrementalAlterConfigs .* in a trial of validateOnly'
# lags ERROR MATCH
lags() {
	fail_with "$1" "$2"
	expect 4 "a trial has no result with $1 for $2" run --profile "$dir/quick.json" --only configs.broker.bad-value
	says "^inconclusive +configs.broker.bad-value .*has not shown that it honors validateOnly.*$1"
	fail_with "$1" "$2"', "times": 3'
	expect 0 'it has one if the error ends' run "${default[@]}" --only configs.broker.bad-value
	check 'after it has struck' has_hits 1 3
}
fail_with UNKNOWN_SERVER_ERROR "$trial_topic"
expect 4 'a server error is no rejection of the topic' run "${default[@]}" --only configs.broker.bad-value
lags REQUEST_TIMED_OUT "$trial_topic"
lags UNKNOWN_TOPIC_OR_PARTITION '"api": "DescribeConfigs", '"$trial_configs"
lags UNKNOWN_TOPIC_OR_PARTITION '"api": "IncrementalAlterConfigs", '"$trial_configs"
rules '{"match": {"api": "IncrementalAlterConfigs"}, "action": {"close": true}}'
expect '1 4' 'a trial without a response has no result' run "${default[@]}" --only configs.broker.bad-value \
	--baseline "$dir/baseline.json"
says '^inconclusive +configs.broker.bad-value'
holds "$result" '.baseline.untested == ["configs.broker.bad-value"]'
rules

# ---- a dynamic password ----

alterations() {
	curl -fsS "$control/v1/requests?limit=10000&api="{Incremental,}AlterConfigs | jq -n '[inputs[] |
		.request.body.resources[] | select(.resourceType == 4 and .resourceName == "'"$1"'")] | length'
}
seed '{"node": 1, "config": {"listener.name.plaintext.ssl.keystore.password": "example"}}'
rm "$KASSAY_DATA/cases/configs/own.json"
check 'the history has changes of broker 1' test "$(alterations 1)" -gt 0
curl -fsS -X DELETE "$control/v1/requests" >/dev/null
expect 0 'a default run beside a password' run "${default[@]}" --baseline "$dir/baseline.json"
says 'skipped requests of case .* include the sensitive config listener.name.plaintext.ssl.keystore.password'
expect 0 'a cluster-wide one' run --cluster-wide --only 'configs.*'
equal 'neither names that broker' "$(alterations 1)" 0
check "the cluster's defaults are still tested" test "$(alterations '')" -gt 50
own_case '{"alter": {"resource": "broker:${broker}", "set": {"log.cleaner.threads": "2"}}, "expect": {"error": "NONE"}}'
expect 0 'a real change that is meant to succeed is sent' run --cluster-wide --only configs.own
rules '{"match": {"api": "DescribeConfigs", "fields": {"resources.resourceType": 4}},
	"action": {"error": "CLUSTER_AUTHORIZATION_FAILED"}}'
expect 4 'configs that cannot be read may have a secret' run "${default[@]}" --only configs.broker.bad-value
says 'cannot see whether one is a secret'
finish
