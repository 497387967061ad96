# shellcheck shell=bash
# Faults of the fakebroker, and the tasks of real clients that must notice them. Source it after checks.sh.
# shellcheck disable=SC2154 # checks.sh sets build and dir

# case_id WORKFLOW[.TASK]: the case of $client.
case_id() {
	local -A names=([idempotent-produce]=idempotence [consumer-group]=group [committed-offsets]=offsets)
	local workflow=${1%%.*}
	if [ "$client" = Java ]; then
		echo "client.java.$1"
	else
		echo "client.${names[$workflow]:-$workflow}${1#"$workflow"}"
	fi
}

# on API ACTION [MATCH_MEMBERS]: a rule for the requests of the real client alone.
on() { printf '{"match": {"api": "%s", "clientId": "%s"%s}, "action": %s}' "$1" "$client_id" "${3:+, $3}" "$2"; }
# changed PATH: a rule that changes a part of the first batch in each Fetch response.
changed() {
	local batch='responses[0].partitions[0].records[0]'
	on Fetch '{"edits": [{"edit": "flip-bit", "at": "'"$batch.$1"'", "bit": '"${2:-25}"'},
		{"edit": "crc", "at": "'"$batch"'", "value": "fix"}]}'
}

# start_run 'TASK=KIND...' FAULT...: starts a run of these tasks, as far as the client has them, on a broker with these
# mutants and rules. The kind "pass" is no failure. STEP has further arguments for the client.
start_run() {
	local run=$dir/faulty-$((++runs)) options=() rules=() fault pair
	mkdir -p "$run" && cp -r "$KASSAY_DATA" "$run/data"
	for pair in $1; do echo "$(case_id "${pair%=*}") ${pair#*=}"; done |
		jq -Rn --slurpfile table conformance/cases/client.table.json \
			'[inputs / " " | {key: .[0], value: .[1]} | select($table[0].cases[.key])] |
			from_entries' >"$run/kinds.json"
	is_true "$run/kinds.json" 'length > 0' || { rm -r "$run"; return; }
	jq --slurpfile kinds "$run/kinds.json" --argjson args "{${STEP:-}}" \
		'.cases |= with_entries(select($kinds[0][.key])) | (.parts[].steps[]?.client | objects) += $args' \
		conformance/cases/client.table.json >"$run/data/cases/client.table.json"
	for fault in "${@:2}"; do
		if [[ $fault = '{'* ]]; then rules+=("$fault"); else options+=(--mutant "$fault"); fi
	done
	printf '%s' "${rules[@]}" | jq -s '{rules: ., config: {"group.initial.rebalance.delay.ms": 0,
		"group.min.session.timeout.ms": 1000, "group.consumer.min.heartbeat.interval.ms": 200,
		"group.consumer.heartbeat.interval.ms": 200}}' >"$run/scenario.json"
	"$build/conformance" run --data "$run/data" --out "$run/out" --skip 'sanity.*' "${client_options[@]}" -- \
		"$build/fakebroker" "$run/scenario.json" "${options[@]}" >"$run/log" 2>&1 &
	runners+=($!)
	[ "${#runners[@]}" -lt "$parallel" ] || { wait "${runners[0]}"; runners=("${runners[@]:1}"); }
}

# faulty 'TASK=KIND...' FAULT...: the same in two runs, because an ordinary task that fails stops the further ones.
faulty() {
	local pair ordinary='' others=''
	for pair in $1; do
		if [[ $pair = *.* || $pair = *=pass ]]; then others+=" $pair"; else ordinary+=" $pair"; fi
	done
	start_run "$ordinary" "${@:2}"
	start_run "$others" "${@:2}"
}

rejected='{"error": "INVALID_REQUEST"}' plain=client-failed offset=wrong-committed-offset

start_faults_that_time_out() {
	local STEP='"stageMs": 5000'
	faulty "produce.acks-0=records-lost topic-admin.grow=$plain topic-admin=$plain
		topic-admin.describe=$plain consumer-group.kill=$plain consumer-group.leave=$plain consumer-group=$plain
		consumer-group-848.change-subscription=$plain share-group.release=$plain" \
		records.acks-zero-dropped topics.growth-ignored topics.deletion-ignored groups.sessions-endless \
		groups.leave-ignored groups.subscription-frozen share.release-lost \
		"$(on Metadata '{"set": {"topics.partitions.isrNodes": []}}')" \
		"$(on DescribeTopicPartitions '{"set": {"topics.partitions.isrNodes": []}}')"
	faulty "consume.small-fetches=consumer-stalls|$plain committed-offsets.recreated-topic=$offset" \
		fetch.first-bounded "$(on OffsetFetch '{"set": {"topics.partitions.committedOffset": 7,
			"groups.topics.partitions.committedOffset": 2}}')"
	faulty "consumer-group.static-member=$plain group-admin=$plain" groups.instance-ignored groups.none-listed
	faulty "consumer-group.change-subscription=$plain" \
		"$(on Metadata '{"error": "INVALID_TOPIC_EXCEPTION"}' '"topicPattern": "*-out"')"
	faulty "routing=$plain routing.coordinator=$plain" "$(on DeleteGroups '{"error": "NOT_COORDINATOR"}')" \
		"$(on Metadata '{"set": {"topics.partitions.leaderId": -1}}')"
}

# An edit needs the batch in the first partition of a response.
start_faults_of_fetches() {
	local STEP='"partitions": 1'
	faulty 'produce.headers=records-changed produce=pass produce.gzip=pass consume=pass consume.small-fetches=pass
		compaction=pass' "$(changed 'records[0].headers[0].key')"
	faulty 'produce=records-changed produce.large-record=records-changed idempotent-produce=records-changed
		consume=records-changed consume.new-records=records-changed compaction=records-changed
		transactions=records-changed' "$(changed 'records[0].value')"
	faulty "produce.timestamps=records-changed produce=pass" "$(changed baseTimestamp 63)"
	faulty "produce.null-values=records-changed|$plain" "$(changed 'records[0].key')"
}

start_other_faults() {
	# ---- records
	faulty "produce.gzip=$plain produce.snappy=$plain produce.lz4=$plain produce.zstd=$plain produce.keys=$plain
		produce.append-time=$plain produce.acks-1=$plain produce=pass consume=pass compaction=pass" \
		records.{gzip,snappy,lz4,zstd}-unknown records.key-always-needed records.append-time-untold \
		"$(on Produce "$rejected" '"fields": {"acks": 1}')"
	faulty "produce.record-metadata=wrong-value produce=pass consume.mid-batch=records-lost" \
		"$(on Produce '{"set": {"responses.partitionResponses.baseOffset": 3}}')" fetch.from-next-batch
	faulty "idempotent-produce.two-producers=records-lost|$plain" produce.one-producer-id
	faulty "consume.lag=$plain" "$(on Fetch '{"set": {"responses.partitions.highWatermark": 1000}}')"
	faulty "idempotent-produce.retry=$plain consume.beyond-end=$plain" records.duplicate-unknown \
		"$(on Fetch '{"error": "INVALID_REQUEST"}' '"fields": {"topics.partitions.fetchOffset": 1000000}')"
	faulty "seek=wrong-offset-lookup|$plain seek.between-records=wrong-time-lookup|$plain
		seek.tail=wrong-offset-lookup seek.found-timestamp=$plain seek.out-of-range=wrong-offset-lookup
		seek.after-trim=wrong-offset-lookup|$plain
		consumer-group.latest=$offset consumer-group-848.latest=$offset" \
		"$(on ListOffsets '{"set": {"topics.partitions.offset": 1, "topics.partitions.timestamp": 5}}')"

	# ---- groups and offsets
	faulty "consumer-group.busy-member=two-owners consumer-group-848.busy-member=two-owners
		committed-offsets.metadata=$plain group-admin.describe=$plain" \
		groups.{rebalance,revocation}-unawaited offsets.metadata-lost groups.members-hidden
	faulty "committed-offsets=$offset consumer-group.join=$offset group-admin.reset=$offset
		exactly-once=$offset" offsets.stored-as-zero
	faulty "group-admin.reset-active=$offset" "$(on OffsetFetch '{"set": {"topics.partitions.committedOffset": 1,
		"groups.topics.partitions.committedOffset": 1}}')"
	faulty "consumer-group-848=$plain consumer-group-848.join=$plain
		consumer-group-848.leave=$plain consumer-group-848.static-member=$plain" \
		"$(on ConsumerGroupHeartbeat "$rejected")"

	# ---- transactions and share groups
	faulty 'transactions.abort=uncommitted-records transactions.mid-transaction=uncommitted-records
		transactions.interleaved=uncommitted-records transactions.open=uncommitted-records
		exactly-once.pending-offsets=unstable-offset exactly-once.departed-member=zombie-commit' \
		transactions.{abort-untold,always-stable,stable-ignored,member-unchecked}
	faulty "transactions.fenced-commit=zombie-write transactions.fenced-write=zombie-write
		exactly-once.abort=$offset" \
		transactions.{abort-commits,epoch-unchecked} \
		"$(on Produce '{"set": {"responses.partitionResponses.errorCode": 0}}')"
	faulty 'share-group=client-failed share-group.reject=share-redelivered share-group.restart=share-redelivered
		share-group.read-committed=share-uncommitted' share.{accept,reject}-redelivered share.aborted-delivered
	faulty 'share-group.two-members=share-lock-ignored' share.lock-expires-early "$(on Produce '{"delay": 1000}')"

	# ---- administration
	faulty "topic-admin.exists=$plain topic-admin.trim=records-lost|$plain topic-admin.recreate=$plain
		config-admin.describe=$plain config-admin.replace=$plain config-admin.quotas=$plain
		group-admin.delete=$plain group-admin.remove-member=$plain" \
		configs.{topic-exists-code,source-always-default} fetch.delete-not-made \
		"$(on DeleteTopics "$rejected")" \
		"$(on AlterConfigs "$rejected")" "$(on DescribeClientQuotas "$rejected")" \
		"$(on DeleteGroups "$rejected")" "$(on LeaveGroup "$rejected")"
	faulty "config-admin=$plain" "$(on DescribeConfigs "$rejected")"
}

# check_task_faults CLIENT CLIENT_ID PARALLEL [OPTION...]: each task of the client fails on some broker.
check_task_faults() {
	local client=$1 client_id=$2 parallel=$3 client_options=("${@:4}") runs=0 runners=() run id kind
	only_cases sanity/target.json
	! thorough || start_faults_that_time_out
	start_faults_of_fetches
	start_other_faults
	wait "${runners[@]}"
	for run in "$dir"/faulty-*; do
		cp "$run/log" "$dir/log"
		while read -r id kind; do
			check "$id: $kind" is_true "$run/out/result.json" \
				".cases[] | select(.id == \"$id\") | .kind // .verdict | test(\"^($kind)$\")"
		done < <(jq -r 'to_entries[] | "\(.key) \(.value)"' "$run/kinds.json")
	done
	! thorough || equal 'the tasks that no fault fails' "$(jq -rs --arg client "$client" '(.[0].cases | keys |
		map(select(startswith("client.java.") == ($client == "Java")))) -
		[.[1:][] | to_entries[] | select(.value != "pass").key] | join(" ")' \
		conformance/cases/client.table.json "$dir"/faulty-*/kinds.json)" ''
}
