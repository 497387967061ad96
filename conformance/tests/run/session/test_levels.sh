#!/bin/bash
# A case that changes metadata.version leaves the level that it has found.
# shellcheck disable=SC2016 # jq's variable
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

# The broker shows the old level until the test applies the new one.
rules '{"match": {"api": "UpdateFeatures", "times": 1}, "action": {"ackWithoutApply": true}}'
curl -fsS -X DELETE "$control/v1/requests" >/dev/null
"$build/conformance" replay "$dir/bare.json" -b "$bootstrap" >"$dir/late.txt" 2>&1 &
replay=$!
pids+=("$replay")
await 'the clean-up asks for the level again' control_holds 'requests?limit=1000' \
	'map(.api) | index("UpdateFeatures") as $at | $at != null and (.[$at:] | indices("ApiVersions") | length > 8)'
curl -fsS "$control/v1/events" -d '{"upgrade": {"level": 28}}' >/dev/null || bad 'the level is raised'
expect 0 'a level that shows late' wait "$replay"
is_at 27
finish
