#!/bin/bash
# conformance run --policy: rules on names, forbidden configs, keys and headers, and the evidence for "closed".
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json
echo '{"id":1}' >"$dir/valid.txt"

# policy CODE WHAT MEMBERS [OPTION...]
policy() {
	echo "{$3}" >"$dir/policy.json"
	expect "$1" "$2" "$build/conformance" run -b "$bootstrap" --policy "$dir/policy.json" --out "$dir/out" "${@:4}"
}
refused() { policy 2 "bad input: $2" "$1"; says "$2"; }
# deny API MATCH_MEMBERS: prints a rule.
deny() { echo '{"match": {"api": "'"$1"'", '"$2"'}, "action": {"error": "POLICY_VIOLATION"}}'; }
deny_value() { deny IncrementalAlterConfigs '"fields": {"resources.configs.value": "'"$1"'"}'; }
are_open() {
	holds "$result" '[.policy.routes[] | select(.state == "open").case | split(".")[-1]] | sort == '"$1"
}
topics() { kcat -L -J -b "$bootstrap" | jq -c '[.topics[].topic | select(startswith("__") | not)] | sort'; }

start --port 0 --set auto.create.topics.enable=true || exit 1

# ---- names ----

refused '"names": {"legal": "shop.{id}", "illegal": ["orders"]}' 'must have \{id\} once'
refused '"names": {"legal": "shop/{id}", "illegal": ["{id}"]}' 'what Kafka allows'
refused '"names": {"legal": "{id}", "illegal": ["{id}"]}' 'must differ'
names='"$schema": "for editors", "names": {"legal": "shop.{id}.1", "illegal": ["bad.{id}"]}'
retention='"configs": [{"name": "retention.ms", "legal": 1000, "illegal": 5000}]'
json='"valid": "valid.txt", "format": "json", "topicConfig": {"record.validator.classes": "JsonSyntax"}'
policy 1 'no naming rule' "$names"
are_open '["auto-create", "create", "create-assigned"]'
says 'kafka-topics.sh .* --create --topic=bad.kassaycheck '
says '^FAIL: accepts illegal topic names'
omits 'a name deletes nothing' 'can delete records'
holds "$result" '.causes | length == 3'
rules "$(deny CreateTopics '"topicPattern": "bad.*"')" "$(deny CreateTopics '"topicPattern": "kassay-*"')"
policy 1 'auto-creation bypasses it' "$names"
are_open '["auto-create"]'
policy 2 'another rule stops the run' "$retention"
says 'nothing can be tested.*POLICY_VIOLATION.*names.legal'
curl -fsS -X DELETE "$control/v1/requests" >/dev/null
policy 1 'a template lets it go on' "$names, $retention, \"records\": [{$json}]" \
	--only='*.records.1.'{topics,each-broker,enabled-later} --only='*.ms.'{create,set,cluster-default}
holds "$result" '.counts.inconclusive == 0 and .counts.fail == 3'
check 'every topic follows it' control_holds 'requests?api=CreateTopics' \
	'[.[].request.body.topics[].name] | length > 10 and all(test("^shop[.][a-z]+[.]1$"))'
equal 'none remains' "$(topics)" '[]'
rules '{"match": {"api": "DeleteTopics"}, "action": {"ackWithoutApply": true}}'
policy '0 4' 'a run leaves its topics' "$names, $retention" --only '*.legal'
rules
lookalike=shop.kassayaaaaaaaaaaaabzaaaaa.1
check 'a topic of the user looks alike' kcat -b "$bootstrap" -P -t $lookalike "$dir/valid.txt"
expect 0 'cleanup for another prefix' "$build/conformance" cleanup -b "$bootstrap" --topic-prefix team-
says ': 0 found'
expect 0 'cleanup' "$build/conformance" cleanup -b "$bootstrap"
says 'all removed'
equal "only the user's topic remains" "$(topics)" "[\"$lookalike\"]"
rules "$(deny CreateTopics '"fields": {"topics.numPartitions": {"min": -1, "max": 2}}')"
policy 2 'a rule on partitions stops the run too' "$retention"
policy 1 'until the policy has it' "${retention%]}"', {"name": "partitions", "legal": 3, "illegal": 1}]' \
	--only '*.ms.cluster-default'
rules

# ---- configs ----

forbidden='"configs": [{"name": "flush.messages", "illegal": "1"}]'
refused '"configs": [{"name": "partitions", "illegal": 1}]' '"legal" is needed'
refused '"configs": [{"name": "flush.messages", "illegal": 1, "holds": {"atLeast": 2}}]' 'must not be set at all'
policy 1 'a forbidden config' "$forbidden" --skip '*-validate'
are_open '["alter", "create", "set", "set-controller"]'
rules "$(deny_value 1)"
policy 1 'even its default must be rejected' "$forbidden" --only '*.set'
says 'flush.messages is [0-9]{2,} afterwards'
rules "$(deny IncrementalAlterConfigs '"fields": {"resources.configs.name": "flush.messages"}')"
policy 0 'it is rejected' "$forbidden" --only '*.set' --only '*.legal'
rules '{"match": {"api": "DescribeConfigs"}, "action": {"set": {"results.configs.configSource": 0}}}'
policy 4 'a broker that reports no sources' "$forbidden" --only '*.set'

bytes='"name": "retention.bytes", "legal": 1000'
rules "$(deny_value 2001)"
policy 1 'unlimited is above a maximum' '"configs": [{'"$bytes"', "illegal": 2001, "holds": {"atMost": 2000}}]' \
	--only '*.create-omitted' --only '*.cluster-default'
are_open '["cluster-default", "create-omitted"]'
says 'validateOnly accepts log.retention.bytes=-1'
policy 1 'and can be the illegal value' '"configs": [{'"$bytes"', "illegal": -1, "holds": {"atMost": 2000}}]' \
	--only '*.set'
policy 0 'it is above a minimum too' '"configs": [{'"$bytes"', "illegal": 5, "holds": {"atLeast": 10}}]' \
	--only '*.create-omitted'
rules "$(deny_value 2001)" "$(deny_value 9)" "$(deny_value 4294967296)"
policy 1 'it is always tried' \
	'"configs": [{"name": "retention.ms", "legal": 1000, "illegal": 2001, "holds": {"between": [10, 2000]}}]' \
	--only '*.set'
says 'retention.ms is -1 afterwards'
rules "$(deny_value 2001)" "$(deny_value -1)" "$(deny_value 4294967296)"
policy 1 'so is another negative size' '"configs": [{'"$bytes"', "illegal": 2001, "holds": {"atMost": 2000}}]' \
	--only '*.set' --only '*.cluster-default'
says 'retention.bytes is -2 afterwards'
says 'validateOnly accepts log.retention.bytes=-2'

cleanup='"name": "cleanup.policy", "legal": "delete"'
only_delete='"configs": [{'$cleanup', "illegal": "compact", "holds": {"listOf": ["delete"]}}]'
rules "$(deny_value '*compact')"
policy 0 'an empty cleanup.policy' "$only_delete" --only='*.'{set,subtract,cluster-default}
holds "$result" '[.policy.routes[].lenient] == [true, true, true]'
says '^pass-lenient .*turns retention and compaction off'
policy 1 'it can be the illegal value' '"configs": [{'"$cleanup"', "illegal": ""}]' --only='*.'{set,create}
says 'cleanup.policy is empty afterwards'
says 'add-config .cleanup.policy=\[\]'
says 'CreateTopics with cleanup.policy=""'
rules "$(deny_value '*compact')" "$(deny_value '')"
policy 0 'it is rejected' "$only_delete" --only '*.set' --strict

rules "$(deny_value '*gzip')" "$(deny_value '0.0*')"
ratio='{"name": "min.cleanable.dirty.ratio", "legal": "0.5", "illegal": "0.01", "holds": {"between": [0.1, 0.6]}}'
policy 1 'the other choices and the other bound' '"configs": ['"$ratio"', {"name": "compression.type",
	"legal": "zstd", "illegal": "gzip", "holds": {"oneOf": ["uncompressed", "zstd"]}}]' \
	--only '*.set' --only '*.cluster-default'
says 'compression.type is lz4 afterwards'
says 'validateOnly accepts compression.type=lz4'
says 'ratio is 0.601 afterwards'
says 'validateOnly accepts log.cleaner.min.cleanable.ratio=0.601'
policy 1 '--cluster-wide only validates them' "\"configs\": [$ratio]" --only '*.cluster-default' --cluster-wide
says 'validateOnly accepts log.cleaner.min.cleanable.ratio=0.601'
rules "$(deny IncrementalAlterConfigs '"fields": {"resources.configs.name": "log.segment.*"}')" \
	"$(deny IncrementalAlterConfigs '"fields": {"resources.configs.name": "*.backoff.ms"}')" "$(deny_value '0.0*')"
policy 0 'and only if validateOnly is confirmed' "\"configs\": [$ratio]" --only '*.cluster-default' --cluster-wide
policy 1 'partitions can only grow past the upper bound' \
	'"configs": [{"name": "partitions", "legal": 2, "illegal": 1, "holds": {"between": [2, 3]}}]' \
	--only '*.create-partitions'
says 'partitions is 4 afterwards'

rules "$(deny IncrementalAlterConfigs '"fields": {"resources.configs.name": "segment.jitter.ms"}')" \
	"$(deny IncrementalAlterConfigs '"fields": {"resources.configs.name": "retention.ms"}')"
policy 1 'an allow-list does not hide validateOnly' "$retention" --only '*-default'
are_open '["broker-default", "cluster-default"]'
rules "$(deny IncrementalAlterConfigs '"fields": {"resources.resourceName": "kassay-????????????-?"}')"
policy 1 'nor does a policy that allows no change of a legal topic' "$retention" --only '*.cluster-default'
are_open '["cluster-default"]'
rules '{"match": {"api": "DescribeConfigs", "nth": 2, "fields": {"resources.configurationKeys": "message.max.bytes"}},
	"action": {"set": {"results.configs.value": "1000000"}}}'
policy 1 'the new source comes before the new value' \
	'"configs": [{"name": "max.message.bytes", "legal": 1000000, "illegal": 5000000}]' \
	--cluster-wide --only '*.broker-default'
check 'the old value was reported' has_hits 1 1
rules
policy 1 'a value with "="' '"configs": [{"name": "record.validator.HeaderPattern.pattern", "legal": "a",
	"illegal": "a=b"}]' --only '*.set' \
	--topic-config=record.validator.{classes=HeaderPattern,HeaderPattern.name=h}
says 'pattern=\[a=b\]'
min_isr='"configs": [{"name": "min.insync.replicas", "legal": 2, "illegal": 1}]'
policy 1 'ELR allows no minimum ISR for one broker' "$min_isr" --only '*-default'
holds "$result" '[.policy.routes[].state] == ["open", "closed"]'
says 'WARNING, this changes a default of all topics'

# ---- records ----

keyed='"valid": "valid.txt", "key": "k", "headers": {"h": "v"}'
refused '"records": [{'"$keyed"', "invalidWith": [{"key": "k"}]}]' 'must differ'
refused '"records": [{'"$keyed"', "invalidWith": [{"value": "x"}]}]' 'value'
header='"record.validator.classes": "HeaderPattern", "record.validator.HeaderPattern.name": "h",
	"record.validator.HeaderPattern.pattern": "^v$"'
policy 0 'a rule on a header' '"records": [{'"$keyed"', "topicConfig": {'"$header"'},
	"invalidWith": [{"headers": {"h": "other"}}]}]' --only='*.'{invalid,valid,position,key-and-header} --strict
echo '{' >"$dir/cut.txt"
policy 1 'an invalid value beside it' '"records": [{'"$keyed"', "topicConfig": {'"$header"'}, "invalid": "cut.txt",
	"invalidWith": [{"headers": {"h": "other"}}]}]' --only '*.key-and-header'
check 'also gets a further header' control_holds 'requests?api=Produce&limit=20' \
	'any(.. | .headers? | arrays; map(.key) == ["h", "kassay"])'
policy 1 'rules that are not enforced' '"records": [{'"$keyed"',
	"invalidWith": [{"key": null}, {"headers": {}}, {"headers": {"h": null}}]}]' --only '*.invalid'
holds "$result" '.policy.samples | length == 3 and all(test("invalidWith [123]. is stored"))'
policy 0 'a rule on the key' '"records": [{'"$keyed"', "topicConfig": {"cleanup.policy": "compact"},
	"invalidWith": [{"key": null}]}]' --only='*.'{invalid,position,invalid-tombstone} --strict
tombstone=$keyed', "invalidWith": [{"key": "other"}]'
policy 0 'a tombstone gets around a rule' '"records": [{'"$tombstone"'}]' --only '*.invalid-tombstone'
says '^pass-lenient .*a tombstone is stored although its key'
for action in '"ackWithoutApply": true' '"errorAfterApply": "INVALID_RECORD"'; do
	rules '{"match": {"api": "Produce", "record": {"key": "other"}}, "action": {'"$action"'}}'
	policy 1 'its response contradicts the log' '"records": [{'"$tombstone"'}]' --only '*.invalid-tombstone'
done
two_keys='"records": [{'$keyed', "invalidWith": [{"key": "other"}, {"key": "third"}]}]'
rules '{"match": {"api": "Produce", "record": {"key": "other"}}, "action": {"error": "INVALID_RECORD"}}'
policy 1 'one of two invalid keys is accepted' "$two_keys" --only '*.invalid'
cp "$result" "$dir/one-key.json"
policy 0 'a baseline excuses that key' "$two_keys" --only '*.invalid' --baseline "$dir/one-key.json"
rules
policy 1 'but not the other one' "$two_keys" --only '*.invalid' --baseline "$dir/one-key.json"
policy 2 'a named topic gets no tombstone' '"records": [{'"$tombstone"', "topic": "'$lookalike'"}]' \
	--only '*.invalid-tombstone'
rules "$(deny CreateTopics '"topicPattern": "*-other"')"
policy 4 'a topic without topicConfig is denied' "\"records\": [{$json}]" --only '*.topics'
says 'gets no topicConfig.*--topic-config'
rules

echo '{"type": "object", "required": ["id"], "patternProperties": {"^x-": {"type": "string"}},
	"properties": {"id": {"type": "integer"}, "tags": {"additionalProperties": {"enum": ["a"]}}}}' \
	>"$dir/schema.json"
echo '{"id":18446744073709551615}' >"$dir/large.txt"
policy 1 'nested assertions of a schema' '"records": [{"valid": "large.txt", "schema": "schema.json",
	"topicConfig": {"record.validator.classes": "JsonSyntax"}}]' --only '*.derived'
says 'breaks properties.tags.additionalProperties.enum'
says 'breaks required.0. id'
says 'breaks properties.id.type by null'
says 'breaks properties.tags.additionalProperties.enum by another case'
holds "$result" '.policy.unbroken | length == 1 and (.[0].assertion | startswith("patternProperties"))'
says '^Assertions of the schema that no derived sample breaks'

mkdir "$dir/avro" && printf '\0\0\0\0\1\2a' >"$dir/avro/framed" && echo '{"type": "string"}' >"$dir/1.avsc"
policy 1 'the framing' '"records": [{"valid": "avro", "schema": "1.avsc"}]' --only '*.derived'
for change in {unknown,negative}' schema id' 'without its prefix'; do says "$change. is stored"; done
omits 'bytes after an Avro value are only noted' 'appended. is stored'
rules "$(deny Produce '"record": {"value": "[!\ufeff]*"}')" "$(deny Produce '"record": {"value": ""}')"
policy 0 'only a byte order mark is accepted' '"records": [{"valid": "valid.txt", "format": "json"}]' --only '*.derived'
says '^pass-lenient .*deserializers still read'
rules

printf '\n\3abc\x10\x0d\x18\1' >"$dir/message"
refused '"records": [{"valid": "message", "invalid": "valid.txt"}]' 'is not text; give a directory'
printf '\xef\xbb\xbf{"id":2}\n' >"$dir/marked.txt"
policy 1 'an invalid sample that the conversion repairs' '"records": [{'"$json"', "invalid": "marked.txt"}]' \
	--only '*.invalid'
says 'marked.txt is sent as UTF-8 without a byte order mark'
mkdir -p "$dir"/protos/{shop,common}/v1 "$dir/order"
echo 'syntax = "proto3"; package common; message Id { string id = 1; }' >"$dir/protos/common/v1/types.proto"
echo 'syntax = "proto3"; import "common/v1/types.proto"; message Order { common.Id id = 1; }' \
	>"$dir/protos/shop/v1/types.proto"
printf '\0\0\0\0\1\0\n\4\n\2ab' >"$dir/order/1"
policy 1 'an import from a sibling package' '"records": [{"valid": "order", "schema": "protos/shop/v1/types.proto"}]' \
	--only '*.derived'
says 'unknown message index. is stored'

# ---- a cluster without ELR or topic deletion ----

start --port 0 --release 3.9 || exit 1
rules '{"match": {"api": "IncrementalAlterConfigs", "fields": {"resources.configs.name": "min.insync.replicas"}},
	"action": {"error": "INVALID_CONFIG"}}' \
	'{"match": {"api": "DeleteTopics"}, "action": {"error": "TOPIC_DELETION_DISABLED"}}'
policy 4 'INVALID_CONFIG for every value closes no route' "$names, $min_isr" --only '*.broker-default'
says 'rejects the legal min.insync.replicas=2 too'
says 'topics cannot be deleted.*[(]shop[.][{]id[}][.]1,'
finish
