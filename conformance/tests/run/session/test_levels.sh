#!/bin/bash
# A case that changes metadata.version leaves the level that it has found.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json
jq -n '{id: "mine.raise", title: "T", levels: [23, 29], exclusive: true, steps: [{level: {to: 27}},
	{send: {api: "UpdateFeatures", body: {timeoutMs: 10000,
		featureUpdates: [{feature: "metadata.version", maxVersionLevel: 28, upgradeType: 1}]}},
	 expect: {error: "NONE"}}]}' >"$dir/raise.json"
is_at() {
	expect 0 'a later run' "$build/conformance" run -b "$bootstrap" --out "$dir/out"
	holds "$dir/out/result.json" ".target.metadataVersion == $1"
}

for level in 26 27; do
	start --port 0 --metadata-version $level || exit 1
	expect 0 "a case raises the level from $level" "$build/conformance" replay "$dir/raise.json" -b "$bootstrap"
	is_at $level
done

jq 'del(.steps[0])' "$dir/raise.json" >"$dir/bare.json"
expect 0 'a case without a level step' "$build/conformance" replay "$dir/bare.json" -b "$bootstrap"
is_at 27

# The request times out, and the broker shows the new level only with the next change.
jq '.steps[0].expect.error = "REQUEST_TIMED_OUT"' "$dir/bare.json" >"$dir/undecided.json"
times_out='{"match": {"api": "UpdateFeatures", "times": 1}, "action": {"error": "REQUEST_TIMED_OUT"}}'
rules "$times_out" '{"match": {"api": "IncrementalAlterConfigs", "times": 1}, "action": {"hold": true}}'
"$build/conformance" replay "$dir/undecided.json" -b "$bootstrap" >"$dir/late.txt" 2>&1 &
replay=$!
pids+=("$replay")
await 'the clean-up makes a later change' control_holds rules/1 '.hits == 1'
curl -fsS "$control/v1/events" -d '{"upgrade": {"level": 28}}' >/dev/null || bad 'the level is raised'
rules
expect 0 'a level that shows late' wait "$replay"
is_at 27

rules "$times_out" '{"match": {"api": "IncrementalAlterConfigs"}, "action": {"ackWithoutApply": true}}'
echo '{"timeoutMs": 500}' >"$dir/hasty.json"
expect 4 'a broker that stays behind' "$build/conformance" replay "$dir/undecided.json" -b "$bootstrap" \
	--profile "$dir/hasty.json"
says 'NOT REVERTED after case mine.raise: cannot confirm the level of metadata.version'
omits 'the case itself was checked' '^Not checked'
expect 4 'cleanup keeps the journal while the broker is behind' "$build/conformance" cleanup -b "$bootstrap" --force \
	--profile "$dir/hasty.json"
says 'cannot confirm the level of metadata.version'
rules
expect 0 'and then checks the level' "$build/conformance" cleanup -b "$bootstrap" --force
says 'metadata.version, to be restored to level 27'

rules '{"match": {"api": "IncrementalAlterConfigs"}, "action": {"ackWithoutApply": true}}'
expect 0 'a level that was restored and read back needs no other proof' "$build/conformance" replay "$dir/bare.json" \
	-b "$bootstrap" --profile "$dir/hasty.json"
rules
is_at 27

# The broker acknowledges a config, and shows it only after the step's own time.
jq -n '{id: "mine.late", title: "T", topics: {topic: {}}, steps: [
	{describe: {resource: "topic:${topic}", keys: ["retention.ms"]}, within: 1,
	 expect: {body: {configs: [{value: "86400002"}]}}}]}' >"$dir/late.json"
rules '{"match": {"api": "DescribeConfigs", "fields": {"resources.configurationKeys": "retention.ms"}, "nth": 6},
	"action": {"set": {"results.configs.value": "86400002"}}}'
expect 0 'a config that shows late' "$build/conformance" replay "$dir/late.json" -b "$bootstrap"
rules
expect 1 'and one that never does' "$build/conformance" replay "$dir/late.json" -b "$bootstrap" \
	--profile "$dir/hasty.json"

# The versions of ApiVersions that show levels begin to fail during the case's first step.
jq '.steps = [{send: {api: "ListTransactions", body: {}}, expect: {}}] + .steps' "$dir/bare.json" >"$dir/blind.json"
rules '{"match": {"api": "ListTransactions"}, "action": {"hold": true}}'
"$build/conformance" replay "$dir/blind.json" -b "$bootstrap" >"$dir/blind.txt" 2>&1 &
replay=$!
pids+=("$replay")
await 'the first step is sent' control_holds rules/1 '.hits == 1'
curl -fsS -X PUT "$control/v1/rules/2" -d '{"action": {"close": true},
	"match": {"api": "ApiVersions", "fields": {"clientSoftwareName": "kassay"}}}' >/dev/null ||
	bad 'ApiVersions fails'
curl -fsS -X DELETE "$control/v1/rules/1" >/dev/null || bad 'the step is released'
expect 4 'a level that cannot be read' wait "$replay"
check 'is not changed' grep -q 'metadata.version was not changed' "$dir/blind.txt"
rules
is_at 27
finish
