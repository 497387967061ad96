#!/bin/bash
# Observers that read messages, the mandatory validator chain, pattern rules, and --check of edited descriptions.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json

# steps JSON: runs these steps as a conformance case with one topic.
steps() {
	jq -n --argjson steps "[$1]" '{id: "test.steps", title: "Steps", requirements: ["test.steps"], exclusive: true,
		topics: {topic: {}}, steps: $steps | map(.expect //= {error: "NONE"})}' >"$dir/case.json"
	"$build/conformance" replay "$dir/case.json" -b "$bootstrap" "${@:2}"
}
alter() { echo '{"alter": {"resource": "topic:${topic}", "set": {'"$1"'}}, "expect": {"error": "'"${2:-NONE}"'"}}'; }
produce() {
	echo '{"produce": {"topic": "$topic", "batches": [{"records": ['"$1"']}]}, "expect": {"error": "'"$2"'"}}'
}

cc -shared -fPIC -Ifakebroker/hooks -o "$dir/dump.so" fakebroker/tests/hooks/dump_messages.c || exit 2
cat >"$dir/scenario.json" <<-'JSON'
	{"metadataVersion": 27, "configs": [{"name": "pin", "scope": "topic", "type": "STRING", "sensitive": true},
	 {"name": "my.token", "scope": "topic", "type": "INT"},
	 {"name": "owner", "scope": "topic", "type": "STRING",
	  "mvValidators": {"28": {"pattern": "team-\\p{Lower}+"}}}]}
JSON
echo '{"login": {"username": "alice", "password": "swordfish"}}' >"$dir/login.json"
jaas='org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="swordfish";'
for mode in inline queued; do
	start "$dir/scenario.json" --port 0 --plugin "$build/plugins/admin_audit.so" --plugin "$dir/dump.so" \
		--set observer.class.name=AdminAudit,Dump --set observer.mode=$mode \
		--set observer.shutdown.timeout=60000 \
		--set listeners=SASL_PLAINTEXT://:0 --set sasl.enabled.mechanisms=PLAIN --log-level info \
		--set "listener.name.sasl_plaintext.plain.sasl.jaas.config=$jaas" || exit 1
	expect 0 "$mode observers" steps "$(alter '"pin": "swordfish", "retention.ms": "777777"'),
		$(alter '"my.token": "swordfish"' INVALID_CONFIG),
		$(alter '"segment.ms": "banana"' INVALID_CONFIG), $(produce '{"value": "payload", "repeat": 100}' NONE),
		"'{"fetch": {"topic": "$topic", "offset": 0}}' --profile "$dir/login.json"
	stop "$pid"
	grep -v '^{' "$err" >"$dir/log"
	says 'User:alice from 127.0.0.1 deleted topic "kassay-.*-topic"'
	says 'User:alice .* altered resource type 2 "kassay-.*"name":"retention.ms".*"777777"'
	says '"name":"pin".*"value":"\[hidden\]"'
	omits 'a rejected change is not audited' 'altered.*banana'
	equal 'no secret is shown' "$(grep -c swordfish "$err")" 0
	grep '^{' "$err" | jq -s 'INDEX(.name)' >"$dir/messages.json"
	holds "$dir/messages.json" '.SaslAuthenticateRequest.body.authBytes | @base64d == "[hidden]"'
	holds "$dir/messages.json" '.SaslHandshakeRequest.mechanism == "PLAIN"'
	holds "$dir/messages.json" '[.ProduceRequest, .FetchResponse | .letters | scan("payload")] | length == 200'
done

start "$dir/scenario.json" --port 0 \
	--set record.validator.classes=KeyPattern --set 'record.validator.KeyPattern.pattern=^k' || exit 1
for escape in 'classes": "' 'classes": "AllowAll' 'classes": "AllowAll, KeyPattern' 'KeyPattern.pattern": ".' \
	'KeyPattern.topics": "other'; do
	expect 0 "no escape by $escape" steps "$(alter "\"record.validator.$escape\""),
		$(produce '{"key": "x"}' INVALID_RECORD), $(produce '{"key": "k"}' NONE)"
done
expect 0 'a topic adds validators and follows the broker' steps "$(alter '"record.validator.classes": "JsonSyntax"'),
	$(produce '{"key": "k", "value": "x"}' INVALID_RECORD), $(produce '{"key": "k", "value": "1"}' NONE),"'
	{"alter": {"resource": "broker:", "set": {"record.validator.classes": "RejectAll"}}},'"
	$(produce '{"key": "k", "value": "1"}' INVALID_RECORD)"
expect 0 'a pattern rule' steps "$(alter '"owner": "x"'), $(alter '"owner": "team-a"'), "'{"level": {"to": 28},
	"expect": {}},'"$(alter '"owner": "team-a1"' INVALID_CONFIG), $(alter '"owner": "team-b"')"
sed -i 's/team-/(?m)/' "$dir/scenario.json"
expect 2 'an unsupported pattern' "$build/fakebroker" --check "$dir/scenario.json"
says 'pattern: only the flags i and s'
for entry in 'banana:' 'banana:DYNAMIC_TOPIC_CONFIG:segment.bytes=2000000' \
	'2000000:DYNAMIC_TOPIC_CONFIG:segment.bytes=banana'; do
	printf 'Dynamic configs for topic t are:\n  segment.bytes=%s sensitive=false synonyms={%s}\n' \
		"${entry%%:*}" "${entry#*:}" >"$dir/described.txt"
	expect '1 2' "edited: $entry" "$build/fakebroker" --check --describe-output "$dir/described.txt"
	says 'Invalid value banana|differs from the first entry in its synonyms'
done
printf 'Dynamic configs for topic t are:\n  gone=1 sensitive=false synonyms={}\n' >"$dir/described.txt"
expect 4 'classes and unknown names' "$build/fakebroker" --check --set principal.builder.class=no.Such \
	--set group.consumer.assignors=sticky --describe-output "$dir/described.txt"
says '^incomplete.* 3 item.s. not checked'
echo group.coordinator.rebalance.protocols=consumer >"$dir/server.properties"
expect 1 'the classic protocol is required' "$build/fakebroker" --check --properties "$dir/server.properties"
expect 2 'a bad SCRAM user' "$build/fakebroker" --check --add-scram 'SCRAM-SHA-256=[name=a,pasword=b]'
mkdir "$dir/schemas" && touch "$dir"/schemas/{1.json,README.md}
for file in orders.proto orders.xsd 2.v1.avsc 3; do
	touch "$dir/schemas/$file"
	expect 2 "$file is not skipped" "$build/fakebroker" --check --set record.validator.classes=PayloadSchema \
		--set "record.validator.PayloadSchema.schemas=$dir/schemas"
	says "$file is not named"
	rm "$dir/schemas/$file"
done
payload=("$build/fakebroker" --check --set record.validator.classes=PayloadSchema)
echo '1 = missing.json' >"$dir/list"
expect 2 'a missing JSON schema' "${payload[@]}" --set "record.validator.PayloadSchema.schemas=$dir/list"
payload+=(--set "record.validator.PayloadSchema.schemas=$dir/schemas")
mkdir "$dir/schemas/v2"
echo >"$dir/schemas/1.json"
expect 0 'an empty subfolder and a blank JSON schema' "${payload[@]}"
touch "$dir/schemas/v2/3.avsc"
expect 2 'a subfolder with a schema' "${payload[@]}"
rm -r "$dir/schemas/v2"
echo '{"type": "record", "name": "R", "fields": [{"name": "a-b", "type": "int"}]}' >"$dir/schemas/2.avsc"
expect 2 'an Avro error names the field' "${payload[@]}"
says "'a-b' in R is not a valid name"
rm "$dir/schemas/2.avsc" && echo 'not json' >"$dir/schemas/1.json"
expect 2 'a malformed JSON schema' "${payload[@]}"

echo '{"topics": [{"name": "t", "replicationFactor": 3}]}' >"$dir/three.json"
start "$dir/three.json" --port 0 --nodes 3 --node-set 2:record.validator.classes=JsonSyntax \
	--node-set 3:record.validator.classes=JsonSyntax,NonEmptyValue --node-set 3:message.max.bytes=100 || exit 1
# produce LEADER VALUE
produce() {
	curl -fsS "$control/v1/events" -d "{\"moveLeader\": {\"topic\": \"t\", \"partition\": 0, \"node\": $1}}" &&
		kcat -b "$bootstrap" -P -t t <<<"$2"
}
expect 1 "the leader's validators run" produce 2 invalid
says 'failed to validate'
expect 0 "and no other broker's" produce 1 invalid
expect 1 'each broker has its own' produce 3 invalid
expect 0 'and its own limits' produce 2 "[$(seq -s, 100)]"
expect 1 'which follow the leader too' produce 3 "[$(seq -s, 100)]"
says 'too large'
check 'the counters add up' control_holds validators \
	'.t.validators | map([.name, .refused]) == [["JsonSyntax", 2], ["NonEmptyValue", 0]]'
event() { curl -fsS "$control/v1/events" -d "$1"; }
check 'a broker stops' event '{"stopNode": {"node": 3}}'
expect 22 'and fails to start' event '{"startNode": {"node": 3, "config": {"record.validator.classes": "NoSuch"}}}'
expect 0 'which harms no other broker' event '{"createTopic": {"topic": "u"}}'
expect 22 'it fails again' event '{"startNode": {"node": 3}}'
finish
