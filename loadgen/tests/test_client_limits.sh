#!/bin/bash
# Limits of loadgen's own clients, which must not be blamed on the broker.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh

result=$dir/out/result.json
produce() { "$build/loadgen" produce -b "$bootstrap" --partitions 1 --out "$dir/out" "$@"; }
log_bytes() { curl -fsS "$control/v1/partitions/$1/0" | jq .bytes; }
start --port 0 || exit 1

# ---- sizes and timeouts ----

expect 0 "a record above librdkafka's default limit" produce -t large -n 1 -s 1000000 -H name=value -k 1
expect 1 "one above the broker's" produce -t large -n 1 -s 1100000 --no-verify
says MESSAGE_TOO_LARGE
expect 2 "one above the user's" produce -t large -n 1 -s 2000 -X message.max.bytes=2000
says 'message.max.bytes=2000 is too small'
expect 2 'also through its header' produce -t large -n 1 -s 1960 -H "name=$(seq -s, 30)" -X message.max.bytes=2000
expect 2 'a record that never fits in the queue' produce -t large -n 2 -s 2000 -X queue.buffering.max.kbytes=1
says 'raise its property queue.buffering.max.kbytes'
expect 0 'a short transaction timeout' produce -t t -n 2 --transaction 1 -X transaction.timeout.ms=29000
expect 0 'a long linger' produce -t t -n 2 -X linger.ms=40000
expect 2 'timeouts that contradict each other' produce -t t -n 2 -X linger.ms=2000 -X message.timeout.ms=1000
expect 2 'also under the name with a prefix' produce -t t -n 2 -X linger.ms=2000 -X topic.message.timeout.ms=1000

# ---- codecs ----

rules '{"match": {"api": "ApiVersions"}, "action": {"set": {"apiKeys[0].minVersion": 3}}}'
expect 0 'a codec on a broker without Produce v0' produce -t gzip -n 100 -c gzip
check 'is used' [ "$(log_bytes gzip)" -lt 20000 ]
expect '0 4' 'and with librdkafka required' produce -t required -n 100 -c gzip -e rdkafka
if [ "$(log_bytes required)" -lt 20000 ]; then used='["gzip", 0]'; else used='["none", 4]'; fi
holds "$result" "[.phases[0].codec, .exit] == $used"
expect '0 4' 'and with properties for librdkafka' produce -t kept -n 100 -c gzip -X enable.idempotence=true
holds "$result" "[.phases[0].codec, .exit] == $used and .phases[0].engine == \"rdkafka\""

rules '{"match": {"api": "ApiVersions"}, "action": {"set": {"apiKeys[0].maxVersion": 6}}}'
for engine in rdkafka wire; do
	expect 2 "a broker that is too old for zstd, $engine" produce -t old -n 10 -c zstd -e $engine
	says 'zstd, which needs Produce version 7'
done
rules
head -c 300 /dev/urandom | base64 -w0 >"$dir/noise"
expect 0 'records that a codec does not shrink' produce -t noise -n 1 -c snappy --payload-file "$dir/noise"
says '^ok.*; phase produce requested snappy, but its records are stored uncompressed'
expect 0 'and those that it does' produce -t shrunk -n 100 -c gzip
omits 'get no remark' 'uncompressed'

# ---- quotas ----

rules '{"match": {"api": "Produce"}, "action": {"throttle": 1}}'
expect 0 'a throttled ramp' produce -t ramp -r 100:200 -d 0.1
holds "$result" '.headline | test("^ok.*; a quota throttled .* its ramp does not show") and
	(contains("sustained") | not)'
expect 0 'throttled transactions' produce -t ramp -n 2 -e wire --transaction 1
says '^ok.*; a quota throttled'
rules '{"match": {"api": "Fetch"}, "action": {"throttle": 1}}'
expect 0 'a throttled consumer' "$build/loadgen" fetch -b "$bootstrap" -t ramp
says 'responses were throttled by a quota$'
for engine in rdkafka wire; do
	expect 0 "a throttled verifier with $engine" produce -t "read-$engine" -n 10 -e $engine
	says '^ok.*; a quota throttled [0-9]+ of the responses to consumers'
done
expect 0 'a throttled group' produce -t grouped -n 10 --group 1
holds "$result" '.phases[0].group.throttledResponses > 0'
says "throttled $(jq '.reader.throttledResponses + .phases[0].group.throttledResponses' "$result") of the responses to"

# All records are queued at once, and the broker needs twice their timeout for them.
rules '{"match": {"api": "Produce"}, "action": {"delay": 100, "throttle": 100}}'
if thorough; then
	expect '0 4' 'records that time out behind earlier ones' produce -t slow -n 120 -X batch.num.messages=1 \
		-X max.in.flight=1 -X message.timeout.ms=6000
	holds "$result" '.violations == 0 and (.phases[0] | .records.timedOutInBacklog > 0 and .total.read > 0)'
fi
rules '{"match": {"api": "Produce"}, "action": {"throttle": 1, "ackWithoutApply": true}}'
expect 1 'a quota excuses no loss' produce -t lossy -n 10
says '^FAILED: .*; a quota throttled'

# ---- ACLs ----

jq -n '{topics: [{name: "t"}],
	acls: [{principal: "User:*", operations: ["Read", "Write"], resourceType: "Topic", resourceName: "t"}]}' \
	>"$dir/acls.json"
start "$dir/acls.json" --port 0 --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer ||
	exit 1
expect 0 'an existing topic needs no right to create it' produce -t t -n 10
expect 3 'a missing one does' produce -t u -n 10
says 'cannot create topic u: TOPIC_AUTHORIZATION_FAILED'

finish
