#!/bin/bash
# The hazards of preflight, beside their harmless look-alikes. `make check-preflight` confirms the blockers on Kafka.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/result.json to=4.4 options=()

# finds IDS [NAME=VALUE...]: with these static configs on the brokers, exactly these hazards are more than a note.
# Every cluster here also has a static quorum.
finds() {
	printf '%s\n' num.io.threads=8 "${@:2}" >"$dir/server.properties"
	"$build/conformance" preflight -b "$bootstrap" --to "$to" --json --properties "$dir/server.properties" \
		"${options[@]}" >"$result"
	equal "$to with ${*:2}" \
		"$(jq -r '[.findings[] | select(.severity != "note").id] - ["static-quorum"] |
			"[\(join(" "))]"' "$result")" "[$1]"
}
advises() { holds "$result" "any(.findings[].remedy; contains(\"$1\"))"; }
# cluster TOPIC_CONFIGS [OPTION...]: Kafka 3.9 with one topic, and with the future's limit of Kafka 4.
cluster() {
	start --port 0 --release 3.9 --set log.message.timestamp.after.max.ms=3600000 "${@:2}" \
		<(echo '{"topics": [{"name": "t", "config": {'"$1"'}}]}') || exit 1
}

cluster '"cleanup.policy": "compact,compact"'
finds '' inter.broker.protocol.version=3.5 log.message.format.version=3.0 log.cleanup.policy=delete,delete \
	ssl.cipher.suites= log.segment.bytes=1048576 offsets.commit.required.acks=-1
expect 0 'a static quorum does not fail --strict' "$build/conformance" preflight -b "$bootstrap" --to 4.4 --strict
says '^Review at finalize: kraft.version'
finds invalid-static log.segment.bytes=1048575
advises log.segment.bytes=1048576
holds "$result" '.findings[0].changes == [{resource: "broker 1", name: "log.segment.bytes", value: "1048576"}]'
bash -c "$(jq -r '.findings[0].remedy' "$result")"
finds '' "$(<"$dir/server.properties")"
finds 'invalid-static commit-acks' log.segment.bytes=1048575 'offsets.commit.required.acks 1' "super.users=User:a;\\"
bash -c "$(jq -r '.findings[].remedy' "$result")"
finds '' "$(<"$dir/server.properties")"
finds invalid-static remote.log.manager.copier.thread.pool.size=-1
advises pool.size=10
to=4.0 finds '' metadata.log.segment.bytes=1048576 offsets.topic.segment.bytes=1000
to=4.1 finds 'invalid-static offsets-segment-size' metadata.log.segment.bytes=1048576 offsets.topic.segment.bytes=1000
finds transactions-segment-size transaction.state.log.segment.bytes=1000
finds startup-rule group.consumer.{,max.}heartbeat.interval.ms=50000
advises "group.consumer.heartbeat.interval.ms=5000'"
finds invalid-static log.dirs=/a,
advises "log.dirs=/a'"
finds '' 'log.segment.bytes=${env:SIZE}' create.topic.policy.class.name=com.example.Policy
holds "$result" '[.notChecked[:2][].what] ==
	["the hidden values of log.segment.bytes", "the plugins in create.topic.policy.class.name"]'
finds invalid-static sasl.oauthbearer.expected.audience=,
holds "$result" '.findings[0].changes[0].value == null and (.findings[0].remedy | contains("sed -i -zE"))'
to=4.1 finds no-assignor group.consumer.assignors=
to=4.0 finds no-assignor group.consumer.assignors=range,uniform,range
advises "=range,uniform'"
finds invalid-static 'log.retention.hours=720 # hunter22'
holds "$result" '.findings[0] | tostring | test("sed|hunter22") | not'
finds invalid-static remote.log.manager.copier.thread.pool.size=-1 remote.log.manager.thread.pool.size=40
advises pool.size=40
finds '' 'log.message.timestamp.difference.max.ms=${env:LIMIT}'
holds "$result" '.notChecked[0].what | endswith("difference.max.ms")'
finds token-key delegation.token.master.key=k
finds '' delegation.token.master.key=k delegation.token.secret.key=k
finds jmx-reporter metric.reporters=com.example.Reporter
finds '' metric.reporters=com.example.Reporter auto.include.jmx.reporter=false
finds 'jmx-exclude commit-acks' metrics.jmx.blacklist=x offsets.commit.required.acks=1
finds '' remote.log.manager.thread.pool.size=40
finds 'copier-threads expiration-threads' remote.log.manager.thread.pool.size=40 remote.log.storage.system.enable=true

finds min-isr-falls min.insync.replicas=2
advises '--broker-defaults --add-config min.insync.replicas=2'
advises "set min.insync.replicas=2 in every node's file instead"
to=4.0 finds '' min.insync.replicas=2
printf '%s\n' min.insync.replicas=2 num.partitions=6 >"$dir/controller.properties"
options=(--properties "1000:$dir/controller.properties")
finds '' min.insync.replicas=2 num.partitions=3
finds 'min-isr-may-change auto-created-partitions'
holds "$result" '.findings[0].likely == false'
options=()

whole=('process.roles=broker' controller.listener.names=C controller.quorum.voters=1000@a:1)
to=4.2 finds '' "${whole[@]}" group.share.partition.max.record.locks=5000
finds startup-rule "${whole[@]}" group.share.partition.max.record.locks=5000
advises record.locks=4000

sasl=('listeners=PLAINTEXT://a:1,EXT://a:2' 'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,EXT:SASL_SSL')
oauth=("${sasl[@]}" sasl.enabled.mechanisms=OAUTHBEARER listener.name.ext.sasl.oauthbearer.jwks.endpoint.url=file:/k)
handler=listener.name.ext.oauthbearer.sasl.server.callback.handler.class
package=org.apache.kafka.common.security.oauthbearer
finds '' listeners=PLAINTEXT://a:1 sasl.enabled.mechanisms=SCRAM-SHA-512 \
	"$handler=$package.secured.OAuthBearerValidatorCallbackHandler"
finds scram-nonce "${sasl[@]}" sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512
to=4.0 finds kerberos-librdkafka "${sasl[@]}"
to=4.0.1 finds '' "${sasl[@]}"
finds '' "${oauth[@]}" $handler=com.example.Handler
to=4.3 finds 'removed-oauth-class oauth-url' "${oauth[@]}" \
	"$handler=$package.secured.OAuthBearerValidatorCallbackHandler"
finds 'unverified-issuer oauth-url' "${oauth[@]}" "$handler=$package.OAuthBearerValidatorCallbackHandler" \
	sasl.oauthbearer.expected.audience=kafka
advises 'URL to allow: file:/k'
holds "$result" '.headline | contains("1 likely harm to rule out (sasl.oauthbearer.jwks.endpoint.url)")'

finds timestamp-limit-lost log.message.timestamp.difference.max.ms=60000
advises log.message.timestamp.before.max.ms=60000
finds '' log.message.timestamp.difference.max.ms=60000 log.message.timestamp.before.max.ms=90000
finds '' log.message.timestamp.difference.max.ms=60000 log.message.timestamp.type=LogAppendTime
finds '' log.message.timestamp.difference.max.ms=9223372036854775807

options=(--rules fixtures/scenarios/segment-bytes.json)
finds '' log.segment.bytes=16777216
finds user-rule log.segment.bytes=16777215
to=4.3 finds '' log.segment.bytes=16777215
echo '{"configs": [{"name": "retention.ms", "scope": "topic", "mvValidators": {"25": {"atLeast": 7200000}}}]}' \
	>"$dir/rules.json"
options=(--rules "$dir/rules.json")
finds user-rule log.retention.hours=1
finds '' log.retention.hours=2
finds '' log.retention.hours=-1
sed -i s/atLeast/atMost/ "$dir/rules.json"
finds '' log.retention.hours=2
finds user-rule log.retention.hours=-1
options=()

cluster '"segment.bytes": "65536", "message.format.version": "3.0"'
to=4.0 finds removed-topic-config
to=4.2.0 finds 'invalid-topic-config removed-topic-config'
to=4.2.1 finds 'invalid-topic-config dropped-topic-config'
advises '--topic=t --add-config segment.bytes=1048576'
# A controller that cannot be read may run Kafka 4.0 already, which rejects each of these changes alone.
cluster '"segment.bytes": "65536", "message.format.version": "3.0", "message.downconversion.enable": "false"'
rules '{"match": {"api": "DescribeConfigs", "node": 1000}, "action": {"close": true}}'
finds 'invalid-topic-config dropped-topic-config dropped-topic-config'
holds "$result" '[.findings[].remedy | match("(?m)^kafka-configs.*"; "g").string] | length == 1 and
	(.[0] | test("--add-config segment.bytes=1048576 --delete-config message[.a-z]+,message[.a-z]+$"))'
holds "$result" 'first(.findings[] | select(.id == "dropped-topic-config")).changes[0] |
	.resource == "topic t" and .value == null'
cluster '"message.timestamp.difference.max.ms": "60000"'
finds timestamp-limit-lost
finds dropped-topic-config log.message.timestamp.before.max.ms=90000
cluster '' --metadata-version 3.3-IV2
finds old-metadata-version
cluster '' --set zookeeper.connect=localhost:2181 --set log.segment.bytes=1000
finds 'zookeeper invalid-static'
finds 'zookeeper invalid-static startup-rule' group.share.partition.max.record.locks=5000
cluster '' --nodes 2 --node-set 1:min.insync.replicas=3
finds 'min-isr-falls single-replica'
advises '# the brokers differ'

start --port 0 --release 3.9 --nodes 4 --set log.message.timestamp.after.max.ms=3600000 \
	<(echo '{"topics": [{"name": "t", "partitions": 1, "replicationFactor": 4}]}') || exit 1
event() { curl -fsS "$control/v1/events" -d "$1" >/dev/null; }
in_sync() { event '{"setIsr": {"topic": "t", "isr": ['"$1"']}}'; }
to=4.0
finds '' min.insync.replicas=3
finds no-spare-replica min.insync.replicas=5
advises '# if fewer copies are enough: kafka-configs.sh'
event '{"moveLeader": {"topic": "t", "partition": 0, "node": 1}}'
in_sync 1,2
finds ''
finds at-min-isr min.insync.replicas=2
finds below-min-isr min.insync.replicas=3
in_sync 1
finds last-in-sync-replica
holds "$result" '.exitCode == 1 and
	.findings[0].detail == "topic t: partition 0 has 1 of 4 replicas in sync, on broker 1"'
event '{"moveLeader": {"topic": "t", "partition": 0, "node": null}}'
finds offline-partition
to=4.4

cluster ''
curl -fsS "$control/v1/events" -d '{"seedConfigs": {"config": {"log.segment.bytes": 900000}}}' >/dev/null
curl -fsS "$control/v1/events" -d '{"seedConfigs": {"node": 1, "config": {"min.insync.replicas": 2,
	"ssl.cipher.suites": ","}}}' >/dev/null
finds 'invalid-dynamic min-isr-falls'
advises '--broker-defaults --add-config log.segment.bytes=1048576'
holds "$result" '.findings[0].remedy | test("instead|of Kafka 4") | not'
curl -fsS "$control/v1/events" -d '{"seedConfigs": {"config": {"plugin.option": "x"}}}' >/dev/null
finds 'invalid-dynamic min-isr-falls'
advises 'Use kafka-configs.sh of Kafka 4'
curl -fsS "$control/v1/events" -d '{"seedConfigs": {"node": 1, "config": {"log.segment.bytes": 2000000}}}' >/dev/null
finds 'min-isr-falls invalid-overridden-default'
advises '--broker-defaults --add-config log.segment.bytes=1048576'

cluster ''
curl -fsS "$control/v1/events" -d '{"seedConfigs": {"config": {"log.cleanup.policy": "delete,delete"}}}' >/dev/null
finds ''
curl -fsS "$control/v1/events" -d '{"seedConfigs": {"config": {"log.cleanup.policy": "compact,compact"}}}' >/dev/null
to=4.3 finds ''
finds invalid-dynamic
holds "$result" '.findings[0].remedy | endswith("--broker-defaults --add-config log.cleanup.policy=compact")'

start --port 0 --release 3.9 --record "$dir/clients.pcap" || exit 1
# librdkafka 2.8 sizes a buffer by the Metadata response, and cannot parse a short one of version 0.
topic=$(printf 't%0200d' 0)
echo v | kcat -P -b "$bootstrap" -t "$topic" -X client.id=new
options=(--capture "$dir/clients.pcap")
finds timestamp-limit-added
echo v | kcat -P -b "$bootstrap" -t "$topic" -X client.id=old -X api.version.request=false \
	-X broker.version.fallback=0.9.0 -X message.timeout.ms=60000
finds 'removed-api-version timestamp-limit-added'
holds "$result" '.findings[0] | .config == "Produce" and .resources == ["client old"]'
cat >"$dir/client.json" <<'JSON'
{"id": "sanity.client", "title": "A client of Kafka 3.9", "requirements": ["sanity.target"],
 "topics": {"topic": {"configs": {"message.format.version": "3.0", "message.timestamp.after.max.ms": "9000000"}}},
 "steps": [{"produce": {"topic": "$topic", "batches": [{"baseTimestamp": "now+7200000", "records": [{"value": "v"}]}]},
            "expect": {"error": "NONE"}}]}
JSON
expect 0 'a client sets a removed config, and has a fast clock' \
	"$build/conformance" replay "$dir/client.json" -b "$bootstrap"
finds 'removed-api-version client-sets-config client-stamps-ahead timestamp-limit-added'
finish
