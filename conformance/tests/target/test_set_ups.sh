#!/bin/bash
# A healthy broker passes on every set-up that the manual supports: with three replicas, as an older release, and for a
# principal with rights only on the run's prefix. THOROUGH=1 runs all cases that do not mainly wait.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

selection=(--only topics.random --only transactions.atomic.random-admin@v5 --only transactions.state.partitions)
if thorough; then
	mapfile -t selection < <("$build/conformance" list --json |
		jq -r 'map(.id) | group_by(split("@")[0])[][:-1][] | "--skip=\(.)"')
	selection+=(--skip={aged,crossed,durability,frames,observer,registration,share,storm,sweep,validators}'.*'
		--skip='*.rules.*' --skip='*-timeout' --skip='*-dies*')
fi
echo '{"clusterWide": false}' >"$dir/profile.json"
jq -n '{acls: [("Topic", "Group", "TransactionalId") | {principal: "User:*", operations: ["All"], resourceType: .,
	resourceName: "kassay-", patternType: "Prefixed"}]}' >"$dir/prefix.json"
broker() { start "$@" --port 0 --set group.initial.rebalance.delay.ms=0 || exit 1; }
# begin NAME OPTION...: starts a run on the last broker, in the background. Its progress lines are shown.
declare -A runs
begin() {
	"$build/conformance" run -b "$bootstrap" --seed 1 --profile "$dir/profile.json" --out "$dir/$1" \
		"${@:2}" "${selection[@]}" >"$dir/$1.txt" &
	runs[$1]=$!
}

broker --nodes 3
begin replicas --strict --replication-factor 3
broker --release 3.9
begin release
broker "$dir/prefix.json" --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
# A fakebroker compacts only when its control API asks it to, and this principal may not read that API's address.
begin prefix --strict --skip 'compaction.*'

for name in "${!runs[@]}"; do
	wait "${runs[$name]}"
	code=$?
	grep -E '^(fail|xpass|inconclusive|error) ' "$dir/$name.txt" >"$dir/log"
	equal "$name: the exit code" $code 0
	holds "$dir/$name/result.json" '.cases[] | select(.id == "topics.random") |
		.verdict == "pass" and .notReadBack == null'
done
holds "$dir/prefix/result.json" '.cases[] | select(.id == "transactions.state.partitions").kind == "missing-acl"'

# An auto-created topic has the broker's defaults, and a compacted one rejects records without a key.
broker --set auto.create.topics.enable=true --set log.cleanup.policy=compact --set offset.metadata.max.bytes=16
expect 0 'compaction by default, and little room for metadata' "$build/conformance" run -b "$bootstrap" --seed 1 \
	--only 'produce.*auto*' --only durability.topics.auto-created@stop --only offsets.store.overwrite \
	--only share.limits.wait --only share.errors.fenced
omits 'each of these cases runs' '^unsupported'
finish
