#!/bin/bash
# Conditions that probably do not match what was meant get a warning, and globs match text as users write it.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

# rules MATCH...: a scenario with one rule for each.
rules() { printf '%s\n' "$@" | jq -s '{rules: map({match: ., action: {error: "INVALID_RECORD"}})}' >"$dir/rules.json"; }

suspect=('{"topic": "orders*"}' '{"topic": "orders,payments"}' '{"topic": "orders "}'
	'{"api": "JoinGroup", "topic": "range"}' '{"topicPattern": "^orders.*$"}' '{"topicPattern": "a|b"}'
	'{"principal": "ANONYMOUS"}' '{"principal": "user:alice"}' '{"principal": "?lice*"}' '{"group": "^g"}'
	'{"clientId": "app.*$"}' '{"record": {"value": "*\"tags\":[\"a\"]*"}}' '{"record": {"key": "{\"id\": [1]}"}}'
	'{"nth": 3, "every": 2}' '{"topic": "a", "topicPattern": "b*"}' '{"clientId": "app[z-a]"}' '{"group": "g\\"}'
	'{"topicPattern": "t[0-9z-a]"}' '{"topicPattern": "t[ ,]"}' '{"principal": "User:[9-0]"}'
	'{"api": "Produce", "fields": {"topicData.name": "a,b"}}' '{"api": "JoinGroup", "fields": {"groupId": "[b-a]"}}'
	'{"api": "DeleteTopics", "fields": {"topicNames": "a b"}}'
	'{"api": "Produce", "fields": {"acks": {"min": 40000}}}')
rules "${suspect[@]}"
expect 0 'suspect rules are accepted' "$build/fakebroker" "$dir/rules.json" --check
for i in "${!suspect[@]}"; do says "WARN fault rule \"rule-$((i + 1))\": "; done
says 'use match.topicPattern for a glob'

rules '{"api": "Fetch", "topic": "a.b_c-1"}' '{"topicPattern": "orders-[!a-c]?\\.*"}' '{"principal": "*alice"}' \
	'{"principal": "User:CN=*"}' '{"principal": "[Uu]ser:bob"}' '{"record": {"value": "*\"tags\":\\[\"a\"]*"}}' \
	'{"record": {"key": "order-[0-9]"}}' '{"topic": "ab", "topicPattern": "a[[:alpha:]]"}' \
	'{"group": "[a-z-0][z-]"}' \
	'{"api": "Produce", "fields": {"topicData.name": "a*", "acks": {"max": -1}, "transactionalId": null}}'
expect 0 'ordinary rules' "$build/fakebroker" "$dir/rules.json" --check
omits 'ordinary rules get no warning' WARN

rules '{"record": {"value": "{\"tags\":[\"a\"]}"}}' '{"record": {"value": "Zo?"}}'
start "$dir/rules.json" --port 0 || exit 1
for value in '{"tags":["a"]}' Zoë $'Zo\xff' Zoey; do
	timeout 60 kcat -b "$bootstrap" -P -t orders <<<"$value" 2>/dev/null
done
holds <(curl -s "$control/v1/rules") 'map(.hits) == [1, 2]'

echo '{"rules": [{"action": {"error": "NOT_LEADER_FOR_PARTITION"}}]}' >"$dir/rules.json"
expect 2 "an error's former name" "$build/fakebroker" "$dir/rules.json" --check
says 'did you mean "NOT_LEADER_OR_FOLLOWER"'
finish
