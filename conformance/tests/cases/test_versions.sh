#!/bin/bash
# The suite on brokers that list one randomly drawn version of each API and hide some optional APIs: nothing fails, and
# the workflows work. SEED is the first of ROUNDS draws.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

optional='["DescribeTransactions", "ListTransactions", "DescribeProducers", "DeleteRecords", "CreatePartitions",
	"DeleteGroups", "OffsetDelete", "OffsetForLeaderEpoch", "AlterConfigs", "DescribeCluster", "DescribeQuorum",
	"ConsumerGroupDescribe", "DescribeTopicPartitions", "WriteTxnMarkers", "DescribeGroups", "DescribeConfigs",
	"ListOffsets", "DeleteTopics", "ConsumerGroupHeartbeat", "AddOffsetsToTxn"]'

# draw SEED: prints the demo scenario with a rule that replaces the list of APIs. Transactions need FindCoordinator 1,
# and versions that name topics by id need a Metadata that returns ids.
draw() {
	"$build/fakebroker" --list apis --json | jq --argjson seed "$1" --argjson optional "$optional" \
		--slurpfile scenario fixtures/scenarios/demo.json '
		def next: . * 48271 % 2147483647;
		def roll($n; $of): ($seed * 7919 + $n * 104729 + 1) % 2147483647 | next | next | next | . % $of;
		(roll(3; 14) >= 10) as $ids
		| {Produce: 12, Fetch: 12, OffsetCommit: 9, OffsetFetch: 9, TxnOffsetCommit: 5} as $by_name
		| map(select(.listeners | test("broker"))
			| .name as $name | (.versions | split("-") | map(tonumber)) as $range
			| select(($optional | index($name) | not) or roll(.key + 100; 5) > 0)
			| select($ids or (.name | endswith("GroupHeartbeat") | not))
			| (if .name == "FindCoordinator" then 1 else $range[0] end) as $min
			| (if $ids then $range[-1] else $by_name[.name] // $range[-1] end) as $max
			| ($min + roll(.key; $max - $min + 1)) as $version
			| if .name == "ApiVersions" then {apiKey: .key, minVersion: 0, maxVersion: $range[-1]}
			  else {apiKey: .key, minVersion: $version, maxVersion: $version} end)
		| $scenario[0] + {rules: [{match: {api: "ApiVersions"}, action: {set: {apiKeys: .}}}]}'
}

# librdkafka cannot use every version, so the core cases decide whether a workflow works.
if thorough; then
	only_cases '*'
	rm -r "$KASSAY_DATA"/cases/{client.table.json,frames}
else
	mapfile -t core < <(cd conformance/cases && grep -rl '"core": true')
	only_cases sanity/target.json "${core[@]}"
fi

for ((seed = ${SEED:-1}; seed < ${SEED:-1} + ${ROUNDS:-1}; seed++)); do
	draw "$seed" >"$dir/scenario.json"
	start "$dir/scenario.json" --port 0 || exit 1
	echo '{"clusterWide": false, "agedMs": 0}' >"$dir/profile.json"
	# The suite finds the control API, which compacts a fakebroker's logs, through DescribeConfigs.
	skip=(--skip 'setup.offered.*')
	is_true "$dir/scenario.json" 'any(.rules[0].action.set.apiKeys[]; .apiKey == 32)' ||
		skip+=(--skip 'compaction.*')
	expect 0 "draw $seed: no case fails" "$build/conformance" run -b "$bootstrap" --profile "$dir/profile.json" \
		"${skip[@]}" --seed "$seed" --out "$dir/out"
	holds "$dir/out/result.json" '.target.apis.Produce | .[0] == .[1]'
	holds "$dir/out/result.json" \
		'.workflows[] | (.name | test("^auth|^compaction|^durability")) or .status != "untested"'
	holds "$dir/out/result.json" '[.workflows[] | select(.status == "works")] | length >= 7'
	stop "$pid"
done
finish
