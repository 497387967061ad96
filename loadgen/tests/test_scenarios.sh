#!/bin/bash
# Restarts, cleanup, commands, payload files and secrets in runs on a fakebroker.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
# run SCENARIO [OPTION...]: the scenario is a jq expression. The result is in $result.
run() {
	jq -n --arg control "$control" "$1" >"$dir/scenario.json"
	"$build/loadgen" run "$dir/scenario.json" -b "${bootstrap%%,*}" --out "$dir/out" "${@:2}"
}
produce() { "$build/loadgen" produce -b "$bootstrap" --partitions 1 --out "$dir/out" "$@"; }
result=$dir/out/result.json
start --nodes 3 --port 0 || exit 1

# ---- payloads ----

printf '\xef\xbb\xbf{"a": 1}\r\n\r\n[2]\r\n' >"$dir/good"
printf '{\nnope\n' >"$dir/bad"
echo customer >"$dir/keys"
for engine in wire rdkafka; do
	expect 0 "JSON through its validator, $engine" produce -t "json-$engine" -e $engine -n 40 --batch 1 \
		-X batch.num.messages=1 --config record.validator.classes=JsonSyntax --payload-file "$dir/good" \
		--invalid-payload-file "$dir/bad" -i invalid-payload=0.2 --key-file "$dir/keys"
	holds "$result" '.phases[0] | .records.refused > 0 and .total.read == 40 - .records.refused'
done
equal 'keys and values are those of the files' \
	"$(kcat -C -q -e -b "$bootstrap" -t json-wire -f '%k %s\n' | LC_ALL=C sort -u | tr '\n' ';')" \
	'customer [2];customer {"a": 1};'
jq -n '{id: 1}, [2]' >"$dir/pretty.json"
expect 0 'formatted JSON' produce -t pretty -n 3 --payload-file "$dir/pretty.json"
says 'warning: .*pretty.json holds formatted JSON.*--payload-format binary'
says '^  payloads +6 values of 1 to 9 bytes$'
for text in '<a>\n  <b/>\n</a>' '<?xml version="1.0"?>\n<a></a>' '<a><b>\n1\n</b></a>' 'a:\n  b: 1'; do
	printf '%b\n' "$text" >"$dir/pretty"
	expect 3 "the payload $text" "$build/loadgen" cost -b 127.0.0.1:1 --validator V --payload-file "$dir/pretty"
	says 'warning: .*pretty (holds formatted XML|has indented lines).*--payload-format binary'
done
printf '<a/>\n<?xml version="1.0"?><a></a>\n' >"$dir/pretty"
expect 0 'one XML document per line' produce -t pretty -n 2 --payload-file "$dir/pretty"
omits 'gets no warning' warning
mkdir "$dir/values" && (cd "$dir/values" && echo 1 | tee 1.json 1.json~ Thumbs.db >/dev/null && : >empty)
expect 0 'a directory with leftovers' produce -t pretty -n 3 --payload-file "$dir/values"
says 'warning: 1.json~ is not sent'
says 'warning: .*/empty is empty'
says '^  payloads +2 values of 0 to 2 bytes$'
expect 0 'a line break in a name' run '{name: "a\nok\nb", phases: [{name: "p", topic: "pretty", records: 1}]}'
says '^a\?ok\?b: run '
expect 2 'a property without "="' produce -t pretty -X acks=1 -X sasl.password:planted=
says 'argument number 2 does not$'
omits 'it is not echoed' planted
expect 1 'an invalid value that is accepted' produce -t lax -n 5 --invalid-payload-file "$dir/bad" -i invalid-payload=1
produce_json() {
	with_defaults "-t json-wire -n 1000 --payload-file $dir/good --invalid-payload-file $dir/bad" \
		"$build/loadgen" produce -b "$bootstrap" --partitions 1 --out "$dir/out" "$@"
}
printf '{\n[]\n' >"$dir/mixed"
expect 1 'an invalid value among the valid ones' produce_json --payload-file "$dir/mixed"
for line in $(seq 5); do
	seq 5 | sed "${line}s/.*/{/" >"$dir/one-bad"
	expect 1 "an invalid line $line, which a trial may displace" produce_json \
		--payload-file "$dir/one-bad" -n 200 -i invalid-payload=0.5
done
expect 1 'a valid value among the invalid ones' produce_json --invalid-payload-file "$dir/mixed"
says 'invalid \(invalid-payload\) records?: NONE'
printf '{\n \n[]\n' >"$dir/mixed"
for engine in wire rdkafka; do
	expect 1 "the accepted value is named, $engine" produce_json -e $engine -n 8 --batch 1 \
		-X batch.num.messages=1 --invalid-payload-file "$dir/mixed" -i invalid-payload=1
	equal 'and no other' "$(sed -n 's/.*accepted the invalid payload //p' "$dir/log" | sort -u)" "$dir/mixed:3"
	says 'mixed has only white space in line 2'
	expect 4 "no invalid value was sent, $engine" produce_json -t lax -e $engine -n 10
	says 'did not test the invalid record kind "invalid-payload";'
done
expect 4 'only some were' produce_json -e wire -n 1 -i invalid-payload=1
says 'every payload of the invalid record kind "invalid-payload"'
expect 0 'Avro through its validator' produce -t avro -e wire -n 20 --config record.validator.classes=AvroSchema \
	--config record.validator.AvroSchema.schemas=fixtures/schemas/payment.avsc --payload-format binary \
	--payload-file fixtures/schemas/payment.bin
expect 0 'a path relative to the scenario' run \
	'{phases: [{name: "p", topic: "json-wire", records: 4, engine: "wire", payloadFile: "good"}]}'
expect 2 'a run that does not begin' produce -t lax -n 1 -X no.such.property=1
equal 'leaves no earlier result' "$(ls "$dir/out")" previous
printf '8=FIX.4.4\0019=5\001\n8=FIX.4.4\0019=6\001' >"$dir/fix"
expect 0 'lines with control bytes, and no final newline' produce -t lax -n 2 --payload-file "$dir/fix"
says 'has control bytes, but is read as lines'
printf '\033[31mERROR\033[0m a\nINFO b' >"$dir/coloured"
expect 0 'and a colour code first' produce -t lax -n 2 --payload-file "$dir/coloured"
expect 2 'an empty payload file' produce -t lax -n 1 --payload-file /dev/null

expect 0 'unverified load through a small queue' produce -t fast -n 3000 --no-verify -X queue.buffering.max.messages=300
says '^ok \(records were not verified\)'
expect 0 'can be checked later' "$build/loadgen" fetch -b "$bootstrap" -t fast
says 'intact 3000, corrupt 0'
says 'duplicated records 0, missing 0'

# The client's queue takes the whole run, so every send is on time. The backlog of 3 s is far above the threshold.
rules '{"match": {"api": "Produce"}, "action": {"delay": 25}}'
expect 4 'a broker that falls behind' produce -t behind -r 1000 -n 120 -a 1 -X batch.num.messages=1
says '^inconclusive: phase .* missed the requested rate by more than half: [0-9]+ of 1000 records/s$'
holds "$result" '.phases[0].rateMissed'
rules '{"match": {"api": "Produce"}, "action": {"delayResponse": 600}}'
expect 0 'a long round trip' produce -t behind -r 1000 -n 1 -e wire --batch 1
holds "$result" '.phases[0].rateMissed == false'
# To loadgen, records that a broker has yet to append look like these.
rules '{"match": {"api": "Produce", "every": 2}, "action": {"ackWithoutApply": true}}'
expect 0 'missing records with acks=0' produce -t behind -r 1000 -n 4 -e wire --batch 1 -a 0
says 'the lost records may only be late'
says '^ok; .*acks=0.* [23] of 4 records were lost or had not arrived'
expect 0 'unverified, with acks=0' produce -t behind -r 1000 -n 4 -a 0 --no-verify
says "^ok .*; phase produce used acks=0, so the broker's rate was not measured$"
rules

# ---- cleanup ----

compact_at_100='steps: [{at: 0, exec: {timeout: 60, argv: ["sh", "-c",
	"until curl -s $0 | jq -en input.logEndOffset==100; do :; done; curl -fsS -d $1 $0/compact",
	"\($control)/v1/partitions/\($topic)/0", ({roll: true} | tojson)]}}]'
expect 0 'compaction is no loss' run '"c" as $topic | {topics: [{name: $topic, config: {"cleanup.policy": "compact"}}],
	phases: [{name: "p", topic: $topic, engine: "wire", records: 100, key: 3}],'"$compact_at_100}" --allow-exec
holds "$result" '.phases[0].total | .compacted > 80 and .read + .compacted == 100'

# claim_start TOPIC OFFSET: the broker reports this log start offset.
claim_start() {
	curl -fsSo /dev/null -X PUT "$control/v1/rules/start" -d '{
		"action": {"set": {"topics.partitions.offset": '"$2"'}},
		"match": {"api": "ListOffsets", "topic": "'"$1"'", "fields": {"topics.partitions.timestamp": -2}}}'
}
claim_start both 10
expect 0 'retention before compaction is no loss' run '"both" as $topic |
	{topics: [{name: $topic, config: {"cleanup.policy": "compact,delete", "retention.bytes": "9000"}}],
	phases: [{name: "unique", topic: $topic, engine: "wire", records: 10, key: "sequence"},
		{name: "repeated", topic: $topic, engine: "wire", records: 90, key: 3}],'"$compact_at_100}" --allow-exec
holds "$result" '.phases[0].total.expired == 10'
# 15 records and their markers remain, with about 3,900 bytes.
claim_start markers 10
expect 4 'markers are no compacted records' produce -t markers -n 20 -s 100 -k sequence --transaction 1 \
	--config cleanup.policy=compact,delete --config retention.bytes=11000
says 'retention settings do not explain'

# ---- steps ----

phase='phases: [{name: "p", topic: "lax", engine: "wire", records: 10}]'
commands="{$phase, steps: [{at: 0, exec: {argv: [\"touch\", \"$dir/a b;c\"]}}, {after: 0, exec: {argv: [\"false\"]}},
	{after: 0, exec: {argv: [\"touch\", \"$dir/late\"]}}]}"
expect 2 'commands need --allow-exec' run "$commands"
check 'and did not run' [ ! -e "$dir/a b;c" ]
expect 1 'a command that fails' run "$commands" --allow-exec
says 'step 2: expected exit code 0, got exit code 1'
check 'arguments pass through no shell' [ -e "$dir/a b;c" ]
check 'later steps are skipped' [ ! -e "$dir/late" ]
start_at_27() { local bootstrap control; start --port 0 --metadata-version 27 && old=$bootstrap old_control=$control; }
start_at_27 || exit 1
jq --arg late "$dir/late" '{topics: [{name: "u"}], phases: [{name: "p", topic: "u", engine: "wire", records: 1}],
	steps: [(.steps[1] | .after = 0), {after: 0, exec: {argv: ["touch", $late]}}]}' \
	fixtures/scenarios/rolling-upgrade.json >"$dir/probe.json"
expect 1 'the probe of the rolling upgrade, on brokers that are new already' \
	"$build/loadgen" run "$dir/probe.json" -b "$old" --allow-exec
equal 'raises nothing' "$(curl -s "$old_control/v1/status" | jq .metadataVersion)" 27
check 'and cancels the roll' [ ! -e "$dir/late" ]
# roll COMMAND [MEMBER]: runs one step under a short load, on the cluster at level 27.
roll() {
	jq -n --arg command "$1" "{topics: [{name: \"u\"}],
		phases: [{name: \"p\", topic: \"u\", engine: \"wire\", records: 1}],
		steps: [{at: 0.5, exec: {argv: [\"sh\", \"-c\", \$command], ${2-}}}, ${3-empty}]}" >"$dir/roll.json"
	"$build/loadgen" run "$dir/roll.json" -b "$old" --allow-exec --out "$dir/roll"
}
expect 0 'a command that does nothing' roll 'exit 0'
says "^ok; no broker was disturbed by step 1; no broker's supported or finalized metadata.version changed$"
expect 4 'a command that must restart a broker' roll 'exit 0' 'restarts: 1'
says '^inconclusive: .*broker 1 was not restarted by the command$'
control=$old_control rules '{"match": {"api": "ApiVersions", "version": 0}, "action": {"delay": 1}}'
expect 0 'the connection that shows a restart is not left idle' \
	roll "curl -sf $old_control/v1/wait -d '{\"rule\": \"1\", \"hits\": 2}'"
expect 1 'a command that fails' roll 'printf "%s=%s%s\n" password ses ame; exit 1'
says '^password=\[hidden\]$'
equal 'its secret reaches no output' "$(grep -rl sesame "$dir/log" "$dir/roll")" ''
expect 0 'a restart and an upgrade' roll "curl -sfX POST $old_control/v1/nodes/1/stop $old_control/v1/nodes/1/start" \
	'restarts: 1' '{after: 0, upgrade: {level: 28}}'
says '^ok$'
says '^ *1 .*\(33\) .*\(33\) .*\(27\) .*\(28\)$'
holds "$dir/roll/result.json" '.steps[0] | .disturbedBrokers == [1] and .longestOutageSeconds >= 0'
expect 1 'a command that hangs' run "{$phase, steps: [{at: 0, exec: {argv: [\"sleep\", \"600\"], timeout: 0.1}}]}" \
	--allow-exec
says 'the command timed out'
expect '0 1' 'secrets and escapes' run "{name: \"\\u001b[2J</script>\", $phase, steps: [
	{at: 0, upgrade: {level: \"4.4\"}}, {at: 0, alterConfigs: {resource: {type: \"broker\", name: \"1\"},
	set: {\"ssl.key.password\": \"planted-secret\"}}}]}"
says 'upgrade metadata.version to 33: NONE'
says 'ssl.key.password=\[hidden\]'
equal 'neither reaches any output' "$(grep -rla -e planted-secret -e $'\e' "$dir/log" "$dir/out" 2>&1)" ''
equal 'nor ends a script element' "$(grep -o '</script>' "$dir/out/report.html" | wc -l)" 2

# ---- client settings and quotas ----

for property in transactional.id=x delivery.report.only.error=true; do
	expect 2 "$property" produce -t lax -n 1 -X $property
done
rule() { curl -fsS -X PUT "$control/v1/rules/$1" -d "{\"match\": {\"api\": \"Produce\", \"topic\": \"$1\"},
	\"action\": $2}" >/dev/null; }
rule quota '{"throttle": 1}'
for engine in wire rdkafka; do
	expect 0 "a quota, $engine" produce -t quota -e $engine -n 10 -r 10000
	says 'a quota limits this client'
	holds "$result" '.phases[0].perSecond.sent <= 10000.01'
done
rule down '{"error": "NOT_ENOUGH_REPLICAS"}'
expect 4 'nothing but allowed errors' produce -t down -e wire -n 10 --allow-errors retriable
expect 1 'too much unavailability' produce -t down -e wire -n 10 --allow-errors retriable --max-unavailable 0
curl -fsSo /dev/null -X PUT "$control/v1/rules/view" -d '{"match": {"api": "Produce", "topic": "view", "nth": 2},
	"action": {"errorAfterApply": "REQUEST_TIMED_OUT"}}'
expect 4 "a timeout of librdkafka's view" produce -t view -e wire -n 1 -k 3 -i null-key=0.0001 --show-rdkafka-view
says 'rejected but in the log: 0, unacknowledged but in the log: 3'
rule fatal '{"error": "OUT_OF_ORDER_SEQUENCE_NUMBER"}'
expect 1 'a fatal error ends the phase' produce -t fatal -r 100 -d 30 -X enable.idempotence=true
says 'ended early: the producer failed fatally'
holds "$result" '.phases[0].records.notSent == 1'

# ---- restarts and elections, with the only bootstrap server stopped last ----

for engine in wire rdkafka; do
	start --nodes 3 --port 0 || exit 1
	expect 0 "restarts, $engine" run '{topics: [{name: "r", partitions: 3, replicationFactor: 3}],
		phases: [{name: "p", topic: "r", engine: "'$engine'", rate: 2000, records: 1600,
			allowErrors: ["retriable"], maxUnavailable: 600}],
		steps: [{at: 0.2, stopNode: {node: 2}}, {after: 0.1, startNode: {node: 2}},
			{after: 0.1, stopNode: {node: 1}}]}'
	holds "$result" '.phases[0].records.notSent == 0 and (.steps | all(.load.during))'
done

start --port 0 --release 3.9 || exit 1
expect 0 'a restart in another release' run '{topics: [{name: "r"}],
	phases: [{name: "p", topic: "r", engine: "wire", records: 1, allowErrors: ["retriable"]}],
	steps: [{at: 0.5, restartNode: {node: 1, release: "4.4"}}]}'
says 'restart node 1 as Kafka 4.4: NONE'
holds "$result" '.metadataVersion | .before[0].supported == 21 and .after[0].supported == 33'

start --port 0 --set kit.log.max.bytes=10000 || exit 1
expect 0 'eviction is no loss' produce -t small -e wire -n 500
holds "$result" '.phases[0].total | .expired > 400 and .read + .expired == 500'
claim_start beyond 990
expect 4 'but does not explain a later log start' produce -t beyond -e wire -n 1000
says 'retention settings do not explain'

finish
