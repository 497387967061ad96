#!/bin/bash
# A case that asks for a level of metadata.version leaves the level that it has found.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json
jq -n '{id: "mine.raise", title: "T", levels: [23, 29], exclusive: true, steps: [{level: {to: 27}},
	{send: {api: "UpdateFeatures", body: {timeoutMs: 10000,
		featureUpdates: [{feature: "metadata.version", maxVersionLevel: 28, upgradeType: 1}]}},
	 expect: {error: "NONE"}}]}' >"$dir/raise.json"

for level in 26 27; do
	start --port 0 --metadata-version $level || exit 1
	expect 0 "a case raises the level from $level" "$build/conformance" replay "$dir/raise.json" -b "$bootstrap"
	expect 0 'a later run' "$build/conformance" run -b "$bootstrap" --out "$dir/out"
	holds "$dir/out/result.json" ".target.metadataVersion == $level"
done
finish
