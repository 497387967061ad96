#!/bin/bash
# Consumer groups and exactly-once copies while members change and brokers restart, their clean-up and their options.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
. loadgen/tests/groups.sh

# Every kind of change, while each of three brokers restarts.
restarts='range(1; 4) | {after: 0, awaitMemberChanges: {count: .}}, {after: 0, stopNode: {node: .}},
	{after: 0.3, startNode: {node: .}}'
producer=', transactions: {records: 20, abortShare: 0.2}, engine: "rdkafka"'
all_changes='[.phases[0] | .group, .copy | .changes[]] | min > 0'
for protocol in classic consumer; do
	members="protocol: \"$protocol\", churn: 0.1"
	[ $protocol = consumer ] || members+=', sessionTimeout: 2'
	start --port 0 --nodes 3 "${quick[@]}" || exit 1
	launch $protocol '' "$load$producer, group: {$members}, copy: {$members, to: \"u\"}" \
		"$topics, steps: [($restarts), $(until_change 4)]"
	producer=
done
healthy=$bootstrap

start --port 0 "${quick[@]}" --mutant offsets.commit-error-hidden || exit 1
launch unfenced '' "$load, batch: 1, group: {churn: 0.1, sessionTimeout: 1}" \
	"topics: [{name: \"t\", partitions: 2}], steps: [$(until_change 8)]"
await_runs
for protocol in classic consumer; do
	cp "$dir/$protocol.txt" "$dir/log"
	holds "$dir/$protocol/result.json" ".exit == 0 and .phases[0].group.pauseNs.count > 0 and ($all_changes)"
	holds "$dir/$protocol/result.json" \
		'.phases[0] | [.group.total.processed, .copy.total.copied] - [.total.read] == []'
done
cp "$dir/unfenced.txt" "$dir/log"
holds "$dir/unfenced/result.json" '.phases[0].group.total.staleCommitsAccepted > 0'

# A signal comes while a killed member is still in the group, and the first DeleteGroups fails.
start --port 0 "${quick[@]}" --set group.consumer.session.timeout.ms=45000 || exit 1
for protocol in classic consumer; do
	rules "$(rule DeleteGroups 1 'error: "COORDINATOR_LOAD_IN_PROGRESS"')"
	: >"$dir/log"
	"$build/loadgen" run /dev/stdin -b "$bootstrap" >"$dir/log" 2>&1 < <(jq -n "{
		topics: [{name: \"t\", partitions: 2}],
		phases: [{name: \"p\", topic: \"t\", engine: \"wire\", rate: 100, duration: 3600,
			group: {members: 1, churn: 0.01, sessionTimeout: 45, protocol: \"$protocol\"} |
				del(select(.protocol == \"consumer\").sessionTimeout)}],
		steps: [$(until_change 3), {after: 0.5, awaitMemberChanges: {count: 3}}]}") &
	pids+=($!)
	await 'a member was killed' grep -q '^step 2 ' "$dir/log"
	stop $!
	equal "a signal, $protocol" $? 4
	equal 'no group stays' "$(count_groups kassay-loadgen)" 0
done
rules "$(rule DeleteGroups null 'error: "GROUP_AUTHORIZATION_FAILED"')"
expect 0 'a group that cannot be deleted' "$build/loadgen" produce -b "$bootstrap" -t t -e wire -n 10 --group 1
says 'warning: cannot delete group kassay-loadgen-'
equal 'it stays' "$(count_groups kassay-loadgen)" 1

produce() { "$build/loadgen" produce -b "$healthy" -t a --partitions 2 -n 100 "$@"; }
for worker in 0 1; do
	expect 0 "worker $worker" produce --group 2 --copy-to b --worker $worker/2 --out "$dir/workers"
done
expect '0 4' merge "$build/loadgen" merge "$dir"/workers/worker-*
says 'copied 100, missing 0, duplicated 0'
expect 0 'fetch checks copies' "$build/loadgen" fetch -b "$healthy" -t b
says 'intact 100, corrupt 0, not written by loadgen 0'
expect 0 'a source with aborts' produce --transaction 2 --abort-share 0.5 --copy-to d -H a=b -k sequence
for topic in a d; do
	expect 0 "leaves nothing missing in $topic" "$build/loadgen" fetch -b "$healthy" -t $topic
	says 'in aborted transactions [1-9]'
done
kcat -b "$healthy" -C -t b -p 0 -c 1 -q -D '' >"$dir/value"
kcat -b "$healthy" -P -t b -p 0 -H kassay-copy=01234567890123456789 "$dir/value"
expect 1 'a copy that names another source' "$build/loadgen" fetch -b "$healthy" -t b

# A mirror adds no header. kcat cannot keep the timestamp, so that only a copy can be intact.
"$build/loadgen" produce -b "$healthy" -t source --partitions 2 -n 2 >/dev/null
kcat -b "$healthy" -C -t source -p 0 -c 1 -q -D '' >"$dir/value"
kcat -b "$healthy" -P -t east.source -p 0 "$dir/value"
for engine in rdkafka wire; do
	expect 0 "a mirrored record, $engine" "$build/loadgen" fetch -b "$healthy" -t east.source -e $engine -n 1
	says 'note: 1 records were sent to another topic'
done
kcat -b "$healthy" -P -t east.source -p 0 -k changed "$dir/value"
expect 1 'a mirrored record that was changed' "$build/loadgen" fetch -b "$healthy" -t east.source
says 'the key or headers differ'
kcat -b "$healthy" -P -t source -p 1 "$dir/value"
expect 1 'a record in another partition of its topic' "$build/loadgen" fetch -b "$healthy" -t source
says 'found in a different partition'

expect 2 'a copy to its own topic' produce --copy-to a
expect 2 'a compacted copy' produce --copy-to c --config cleanup.policy=compact
expect 2 'a group without verification' produce --group 1 --no-verify
expect 2 'a group with acks=0' produce --group 1 --acks 0
expect 2 '--churn without a group' produce --churn 1

finish
