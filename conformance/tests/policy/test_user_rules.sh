#!/bin/bash
# conformance run --policy, on fakebrokers that enforce a rule and on ones that do not.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
echo '{"timeoutMs": 2000}' >"$dir/profile.json"
echo '{"timeoutMs": 500}' >"$dir/short.json"
echo '{"id":1}' >"$dir/valid.txt"
printf 'hello\n\n[]\n' >"$dir/invalid.txt"
echo '{"type": "object", "properties": {"id": {"type": "integer"}}, "required": ["id"]}' >"$dir/schema.json"
json='"valid": "valid.txt", "format": "json"' enforced='"topicConfig": {"record.validator.classes": "JsonSyntax"}'

# policy CODE WHAT LIST MEMBERS [OPTION...]: runs a policy with one rule.
policy() {
	echo "{\"$3\": [{$4}]}" >"$dir/policy.json"
	expect "$1" "$2" "$build/conformance" run -b "$bootstrap" --policy "$dir/policy.json" --out "$dir/out" "${@:5}"
}
refused() { policy 2 "bad input: $3" "$1" "$2" "${@:4}"; says "$3"; }

start --port 0 --nodes 3 --set auto.create.topics.enable=true || exit 1
refused records '"valid": "valid.txt"' 'no invalid sample'
yes 1 | head -17000000 >"$dir/many.txt"
refused records '"valid": "many.txt", "format": "json"' 'has 17000000 samples; the limit is 1000'
refused records '"valid": "missing.txt", "format": "json"' missing.txt
refused records '"valid": "invalid.txt", "format": "json"' 'invalid.txt:1 is not JSON'
refused records '"valid": "valid.txt", "invalid": "valid.txt"' 'equals the invalid sample'
refused records "$json, $enforced, \"topic\": \"t\"" 'never altered'
refused records "$json"', "topicConfig": {"retention.ms": "abc"}' 'Kafka rejects this value'
refused records "$json" NAME=VALUE --topic-config retention.ms
refused configs '"name": "retention.mss", "legal": 1, "illegal": 2' 'did you mean'
refused configs '"name": "retention.ms", "legal": 1, "illegal": "long"' 'Not a number'
refused configs '"name": "retention.ms", "legal": 1, "illegal": 2, "holds": {"atMost": 5}' 'must not satisfy'
refused configs '"name": "cleanup.policy", "legal": "delete", "illegal": "compacted"' 'even without a policy'
refused configs '"name": "partitions", "legal": 1, "illegal": 101' 'need --cluster-wide'
check 'nothing was sent' control_holds status '[.nodes[].requests] | add == 0'

policy 0 'an enforced rule' records "$json, $enforced, \"key\": \"k\", \"headers\": {\"h\": \"v\"}" --strict
holds "$result" '.counts.pass == (.cases | length)'
policy 0 '--topic-config' records "$json" --topic-config record.validator.classes=JsonSyntax --only '*.derived'
policy 1 'a sample is accepted' records "$json, $enforced, \"invalid\": \"invalid.txt\"" --only '*.invalid'
says 'invalid.txt:3 is stored: \[\]$'
check 'the bug report does not blame the protocol' grep -q '^# Policy failure' "$dir"/out/failures/*/report.md
policy 1 'a schema is not enforced' records \
	"$enforced"', "valid": "valid.txt", "schema": "schema.json"' --only '*.derived'
says 'breaks properties.id.type'
holds "$result" '(.policy.samples | length) == 6 and .policy.unbroken == []'
mkdir "$dir/avro" && printf '\0\0\0\0\1\2a' >"$dir/avro/framed" && echo '{"type": "string"}' >"$dir/text.avsc"
policy 1 'no rule' records '"valid": "avro", "schema": "text.avsc"' --only '*.derived'
says 'framed .wrong magic byte'
says '^FAIL: your rule .* set up wrongly, because no invalid sample was rejected'
policy 1 'the wrong rule' records "$enforced"', "valid": "avro", "schema": "text.avsc"' --only '*.valid'
says 'no valid sample was accepted'
rules '{"match": {"api": "Produce"}, "action": {"close": true}}'
policy 1 'no sample gets a response' records "$json, $enforced" --only '*.valid' --only '*.derived'
says '^FAIL: [^;]*; 2 cases fail'
rules '{"match": {"api": "Produce", "fields": {"acks": 0}}, "action": {"loseResponse": true}}'
policy 0 'a close after every record with acks=0' records "$json, $enforced" --only '*.acks-zero'
says '^pass-lenient .*closed after a valid record'
rules

policy 1 'an unenforced config rule' configs \
	'"name": "cleanup.policy", "legal": "delete", "illegal": "compact", "holds": {"listOf": ["delete"]}'
holds "$result" '[.policy.routes[] | select(.state == "open").case | split(".")[-1]] | sort ==
	["alter", "append", "broker-default", "cluster-default", "create", "set", "set-controller"]'
says 'kafka-configs.sh .* --alter --topic TOPIC --add-config cleanup.policy=compact'
holds "$result" '[.policy.routes[] | select(.case | endswith("-validate")).lenient] == [true, true, true]'
says 'lenient +policy.configs.cleanup.policy.set-validate$'
check 'the page has the route' grep -q '<td>open</td>.*--add-config cleanup.policy=compact' "$dir/out/report.html"
expect 0 'a dry run' "$build/conformance" run -b "$bootstrap" --policy "$dir/policy.json" --dry-run --cluster-wide
says 'cluster-default: IncrementalAlterConfigs'
echo '{"clusterWide": false}' >"$dir/shared.json"
policy 1 'an illegal default' configs \
	'"name": "retention.ms", "legal": 1000, "illegal": 5000, "holds": {"atMost": 2000}' \
	--only '*-omitted' --only '*.auto-create' --only '*.delete' \
	--only '*.cluster-default'
holds "$result" '.counts.fail == 5'
says 'validateOnly accepts log.retention.ms=5000'
says '^ +# WARNING, this can delete the records.*--broker-defaults'
policy 1 'replicas' configs '"name": "replication.factor", "legal": 3, "illegal": 2' \
	--only '*.reassign' --only '*.create-assigned'
holds "$result" '.counts.fail == 2'
policy 0 'a rule that newer releases enforce' configs '"name": "segment.bytes", "legal": 2000000, "illegal": 1000'
policy 1 'many partitions' configs '"name": "partitions", "legal": 1, "illegal": 101' --only '*.create' --cluster-wide
policy 4 'a rejected legal value closes no route' configs \
	'"name": "retention.ms", "legal": -3, "illegal": -1' --only '*.create'
says 'untested +policy.configs.retention.ms.create'

named="$json, \"topic\": \"orders\""
refused records "$named" UNKNOWN_TOPIC
check 'create orders' kcat -b "$bootstrap" -P -t orders -p 0 "$dir/valid.txt"
policy 1 'a named topic' records "$named" --only '*.acks-one' --profile "$dir/shared.json"
says 'orders-0 offset 1'
for action in '"error": "NOT_LEADER_OR_FOLLOWER"' '"close": true'; do
	rules '{"match": {"api": "Fetch", "topic": "orders", "nth": 2}, "action": {'"$action"'}}'
	policy 1 "a read fails once with $action" records "$named" --only '*.acks-one'
	check 'the read failed' has_hits 1 1
	holds "$result" '(.policy.stored | map(.unread)) == [null] and .cases[-1].attempts == null'
done
rules '{"match": {"api": "Fetch", "topic": "orders"}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
policy 4 'an unreadable log' records "$named" --only '*.acks-one'
says 'orders-0 offset 10 or later'
rules '{"match": {"api": "ListOffsets", "nth": 1}, "action": {"set": {"topics.partitions.offset": 1}}}'
policy 0 'earlier records are no duplicates' records "$named" --only '*.valid'
rules
check 'a group reads orders' kcat -b "$bootstrap" -G billing -X auto.offset.reset=earliest -c 1 orders
refused records "$named" 'the group billing uses it'
rules '{"match": {"api": "Produce"}, "action": {"error": "CORRUPT_MESSAGE"}}'
policy 1 'a retriable rejection' records "$json" --only '*.position'
says 'retriable error'
rules '{"match": {"api": "Produce", "record": {"value": "hello"}}, "action": {"error": "OUT_OF_ORDER_SEQUENCE_NUMBER"}}'
policy 1 'an error that stops a producer' records "$json, \"invalid\": \"invalid.txt\"" --only '*.position'
says 'do not take for a rejection'
rules '{"match": {"api": "Produce", "every": 2}, "action": {"error": "NOT_LEADER_OR_FOLLOWER"}}'
policy 0 'a transient error' records "$json, $enforced" --only '*.position' --strict
rules '{"match": {"api": "Produce", "topic": "moved", "nth": 2},
	"action": {"set": {"responses.partitionResponses.errorCode": 6}}}'
check 'create moved' kcat -b "$bootstrap" -P -t moved -p 0 "$dir/valid.txt"
policy 0 'a leader change after the append' records "$json, \"topic\": \"moved\"" --only '*.valid' --strict
crash='{"match": {"api": "Produce", "record": {"value": "hello"}}, "action": {"error": "UNKNOWN_SERVER_ERROR"}}'
rules "$crash" '{"match": {"api": "Produce", "nth": 2}, "action": {"ackWithoutApply": true}}'
policy 1 'a loss after an unexpected error' records "$json, \"invalid\": \"invalid.txt\"" --only '*.sequence' \
	--profile "$dir/short.json"
says '2 record.* reads 1'
rules '{"match": {"api": "Produce", "nth": 1}, "action": {"errorAfterApply": "UNKNOWN_SERVER_ERROR"}}'
policy 1 'a valid batch is stored although its request has failed' records "$json, $enforced" --only '*.topics'
says 'records are stored twice'
rules '{"match": {"api": "Produce", "every": 2}, "action": {"close": true}}'
policy 0 'a closed connection' records "$json, $enforced" --only '*.position'
rules '{"match": {"api": "Produce"}, "action": {"error": "TOPIC_AUTHORIZATION_FAILED"}}'
policy 4 'a denied Write does not pass for a CRC check' records "$json" --only '*.crc'

# deny API MATCH_MEMBERS: prints a rule.
deny() { echo '{"match": {"api": "'"$1"'", '"$2"'}, "action": {"error": "POLICY_VIOLATION"}}'; }
range='"name": "retention.ms", "legal": 1000, "illegal": -1, "holds": {"between": [0, 2000]}'
closed=0
for gap in 'after another config' 'in the second topic' 'in the oldest API version' \
	'retention.ms is '{2001,4294967296}; do
	closed=$((closed + 1))
	rules "$(deny IncrementalAlterConfigs "\"times\": $closed")"
	policy 1 "a route that is open only with: $gap" configs "$range" --only '*.set'
	says "the route is open:? $gap"
done
rules "$(deny CreateTopics '"fields": {"topics.replicationFactor": {"min": -1, "max": 2}}')"
policy 1 'a learnt factor and --topic-config leave the tested value alone' configs "$range" \
	--only '*.create' --only '*.create-omitted' --topic-config retention.ms=1500
says 'retention.ms is -1 afterwards'
says 'retention.ms is 604800000 afterwards'
policy 0 'a denied factor is not replaced' configs '"name": "replication.factor", "legal": 3, "illegal": 1' \
	--only '*.create'
holds "$result" '.cases[-1].steps[0].got.error == "POLICY_VIOLATION"'
rules "$(deny CreateTopics '"fields": {"topics.replicationFactor": {"min": 1}}')"
policy 1 'assignments with the default factor' configs '"name": "partitions", "legal": 1, "illegal": 2' \
	--only '*.create-assigned'
says 'partitions is 2 afterwards'
rules "$(deny CreateTopics '"fields": {"topics.replicationFactor": 1}')"
policy 0 'a bound that needs more brokers is not tried' configs \
	'"name": "replication.factor", "legal": 2, "illegal": 1, "holds": {"between": [2, 3]}' --only '*.create'
policy 1 'the other bound of the replicas' configs \
	'"name": "replication.factor", "legal": 2, "illegal": 1, "holds": {"between": [2, 2]}' --only '*.create'
says 'replication.factor is 3 afterwards'
for error in UNKNOWN_SERVER_ERROR INVALID_REQUEST TOPIC_AUTHORIZATION_FAILED; do
	rules '{"match": {"api": "IncrementalAlterConfigs"}, "action": {"error": "'$error'"}}'
	policy 4 "$error closes no route" configs "$range" --only '*.legal' --only '*.set' --only '*.delete'
	holds "$result" '.counts.inconclusive == 2 and [.policy.routes[].state] == ["untested", "untested"]'
done
deny_value() { deny IncrementalAlterConfigs '"fields": {"resources.configs.value": "'"$1"'"}'; }
rules "$(deny_value compact)"
policy 1 'a list that contains the illegal value' configs \
	'"name": "cleanup.policy", "legal": "delete", "illegal": "compact", "holds": {"listOf": ["delete"]}' \
	--only '*.set'
says 'is delete,compact afterwards'
rules "$(deny_value compact)" "$(deny_value delete,compact)"
policy 1 'a list with a space' configs \
	'"name": "cleanup.policy", "legal": "delete", "illegal": "compact", "holds": {"listOf": ["delete"]}' \
	--only '*.set'
says 'IncrementalAlterConfigs with cleanup.policy="delete, compact"'
rules "$(deny_value true)" "$(deny_value ' true')"
policy 1 'upper case' configs '"name": "preallocate", "legal": false, "illegal": true' --only '*.set'
says 'open for the spelling "TRUE"'
rules "$(deny_value 2001)" "$(deny_value 4294967296)"
policy 1 'a leading space' configs '"name": "retention.ms", "legal": 1000, "illegal": 2001' --only '*.set'
says 'open for the spelling " 2001"'
rules "$(deny_value 2001)" "$(deny_value ' 2001')" "$(deny_value 4294967296)" "$(deny_value 9223372036854775807)"
policy 0 'a bound that Kafka enforces is not probed' configs \
	'"name": "retention.ms", "legal": 1000, "illegal": 2001, "holds": {"between": [-1, 2000]}' --only '*.set'
holds "$result" '.cases[-1].steps[0].got.error == "POLICY_VIOLATION"'
rules
policy 1 'derived samples' records "$json" --only '*.derived'
for change in NaN empty 'second line appended' {by,after}' 100 kB of spaces' 'byte replaced by a space'; do
	says "$change. is stored"
done

# Each of these cases waits for at least a whole timeout.
if thorough; then
	rules '{"match": {"api": "Produce", "nth": 4}, "action": {"ackWithoutApply": true}}' \
		'{"match": {"api": "Produce", "record": {"value": "hello"}}, "action": {"error": "CORRUPT_MESSAGE"}}'
	policy 1 'a lost tombstone after a retriable rejection' records "$json, \"invalid\": \"invalid.txt\"" \
		--only '*.tombstone' --profile "$dir/profile.json"
	says '5 record.* reads 4'
	holds "$result" '.cases[-1] | .attempts == null and .ms >= 6 * 2000'
	rules '{"match": {"api": "Produce", "fields": {"acks": 0}}, "action": {"ackWithoutApply": true}}'
	policy 1 'a later record proves a loss with acks=0' records "$json, $enforced" \
		--only '*.topics-acks-zero' --profile "$dir/profile.json"
	says 'reads 2, including the last one'
	rules '{"match": {"api": "Produce", "fields": {"acks": 0}}, "action": {"close": true}}'
	policy 1 'a record of another connection does not' records "$json, $enforced" \
		--only '*.acks-zero' --profile "$dir/profile.json"
	omits 'the run waits in full' 'including the last one'
	rules '{"match": {"api": "Produce", "fields": {"acks": 0}, "nth": 2}, "action": {"close": true}}'
	policy 0 'one closed connection is no loss' records "$json, $enforced" \
		--only '*.acks-zero' --profile "$dir/profile.json"
	holds "$result" '.cases[-1].attempts'
	check 'create slow' kcat -b "$bootstrap" -P -t slow -p 0 "$dir/valid.txt"
	rules '{"match": {"api": "Produce", "topic": "slow"}, "action": {"delay": 2500}}'
	policy 0 'a late response on a named topic' records "$json, \"topic\": \"slow\"" \
		--only '*.valid' --profile "$dir/profile.json"
	# A gateway that acknowledges an illegal value, but keeps the legal one.
	rules '{"match": {"api": "IncrementalAlterConfigs"}, "action": {"ackWithoutApply": true}}'
	policy 4 'an overriding gateway' configs '"name": "retention.ms", "legal": 1000, "illegal": 5000' \
		--only '*.set' --only '*.cluster-default' --profile "$dir/profile.json"
	holds "$result" '[.policy.routes[].state] | sort == ["closed", "untested"]'
	# A broker that lags behind shows neither the change nor a later topic.
	rules '{"match": {"api": "IncrementalAlterConfigs"}, "action": {"ackWithoutApply": true}}' \
		'{"match": {"api": "CreateTopics", "topicPattern": "*-marker-*"}, "action": {"ackWithoutApply": true}}'
	policy 4 'a lagging broker closes no route' configs '"name": "retention.ms", "legal": 1000, "illegal": 5000' \
		--only '*.set' --profile "$dir/profile.json"
fi

start --port 0 --set auto.create.topics.enable=true || exit 1
mkdir "$dir/"{schemas,proto,avsc}
echo 'syntax = "proto3"; message Order { string id = 1; }' >"$dir/schemas/1.proto"
printf '\0\0\0\0\1\0\n\2ab' >"$dir/proto/order"
cp fixtures/schemas/payment.avsc "$dir/schemas/2.avsc"
printf '\0\0\0\0\2' | cat - fixtures/schemas/payment.bin >"$dir/avsc/payment"
for schema in 1.proto 2.avsc; do
	rule="\"valid\": \"${schema#*.}\", \"schema\": \"schemas/$schema\""
	policy 1 "$schema is not enforced" records "$rule" --only '*.derived'
	says 'last byte cut. is stored'
	policy 0 "$schema is enforced" records "$rule" --only '*.derived' --only '*.valid' \
		--topic-config record.validator.classes=PayloadSchema \
		--topic-config record.validator.PayloadSchema.schemas="$dir/schemas"
done

# request KEY VERSION BODY: sends a flexible request, and waits for the response. Key and version are in hex.
request() {
	printf '%b' "\x00\x$1\x00\x$2\x00\x00\x00\x01\xff\xff\x00$3" >"$dir/frame"
	{ printf '\0\0\0%b' "\x$(printf %02x "$(wc -c <"$dir/frame")")" && cat "$dir/frame"; } >&3 && head -c 4 <&3
} 3<>"/dev/tcp/${bootstrap%:*}/${bootstrap##*:}"
for topic in share modern idle; do
	check "create $topic" kcat -b "$bootstrap" -P -t $topic -p 0 "$dir/valid.txt"
done
# The members send no further heartbeat, so each is checked right after it joins.
member='\x17AAAAAAAAAAAAAAAAAAAAAg\x00\x00\x00\x00'
check 'FindCoordinator creates the offsets topic' request 0a 03 '\x02g\x00\x00'
check 'a share consumer subscribes' request 4c 01 "\x06share$member\x00\x02\x06share\x00"
refused records "$json, \"topic\": \"share\"" 'the group share uses it'
check 'a KIP-848 consumer subscribes' request 44 01 \
	"\x07modern$member\x00\x00\x00\x01\x00\x00\x02\x07modern\x00\x00\x01\x00"
refused records "$json, \"topic\": \"modern\"" 'the group modern uses it'
policy 0 'groups on other topics' records "$json, \"topic\": \"idle\"" --only '*.valid'

start --port 0 --set record.validator.classes=JsonSyntax || exit 1
policy 0 "a topic cannot switch the broker's validator off" records "$json" --only '*.switched-off.*'
holds "$result" '[.cases[] | select(.id | test("switched-off")).verdict] == ["pass", "pass"]'
start --port 0 --set record.validator.classes=JsonSyntax --set record.validator.mandatory=false || exit 1
policy 1 'unless it is not mandatory' records "$json" --only '*.switched-off.*'
for route in create set; do says "^fail .*switched-off.$route .*set record.validator.mandatory=true"; done
rules '{"match": {"api": "CreateTopics", "topicPattern": "*-off"}, "action": {"error": "POLICY_VIOLATION"}}' \
	'{"match": {"api": "IncrementalAlterConfigs"}, "action": {"error": "POLICY_VIOLATION"}}'
policy 0 'or a policy rejects the config' records "$json" --only '*.switched-off.*'
holds "$result" '[.cases[] | select(.id | test("switched-off")).verdict] == ["pass", "pass"]'

if thorough; then
	start --port 0 --set record.validator.classes=JsonSyntax --mutant records.acks-zero-dropped || exit 1
	check 'create orders' kcat -b "$bootstrap" -P -t orders -p 0 "$dir/valid.txt"
	policy 1 'a loss on a named topic' records "$named" --only '*.acks-zero' --profile "$dir/profile.json"
	says 'sent to orders-0 without an error'
fi
finish
