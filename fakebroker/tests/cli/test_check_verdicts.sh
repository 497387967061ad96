#!/bin/bash
# --check on values that Kafka 4.4 rejects, accepts or resolves only at startup.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

cat >"$dir/rules.json" <<-'JSON'
	{"configs": [
	{"name": "pin", "scope": "broker", "type": "STRING", "sensitive": true,
	 "mvValidators": {"28": {"pattern": "1"}}},
	{"name": "num.network.threads", "scope": "broker", "mvValidators": {"28": {"atLeast": 2}}},
	{"name": "log.retention.hours", "scope": "broker", "mvValidators": {"28": {"atLeast": 2}}},
	{"name": "segment.bytes", "scope": "topic", "mvValidators": {"28": {"atLeast": 16777216}}}]}
JSON
run() { "$build/fakebroker" "$dir/rules.json" --check "$@"; }
# properties STATUS OUTPUT SETTING...: a valid broker's file with these settings.
properties() {
	printf '%s\n' process.roles=broker node.id=4 controller.quorum.bootstrap.servers=a:9093 \
		controller.listener.names=CONTROLLER listeners=PLAINTEXT://:9092 "${@:3}" >"$dir/server.properties"
	expect "$1" "${*:3}" run --properties "$dir/server.properties"
	says "$2"
}
# described STATUS OUTPUT HEADING [NAME=VALUE FIRST-SYNONYM]...
described() {
	{ echo "$3 are:" && printf '  %s sensitive=false synonyms={%s}\n' "${@:4}"; } >"$dir/described"
	expect "$1" "${*:3}" run --describe-output "$dir/described"
	says "$2"
}

properties 1 'pin=\[hidden\]: Invalid value \[hidden\]' pin=swordfish
run --json --properties "$dir/server.properties" >"$dir/result.json"
holds "$dir/result.json" '.offenders[0].value == "[hidden]"'

# SASL and TLS. Kafka 4.4.0 exits on each file that gives 1 here.
# secured STATUS OUTPUT CONTROLLER-PROTOCOL INTER-BROKER-PROTOCOL SETTING...
secured() {
	properties "$1" "$2" process.roles=broker,controller listeners=B://:9092,C://:9093 controller.listener.names=C \
		inter.broker.listener.name=B "listener.security.protocol.map=C:$3,B:$4" "${@:5}"
}
jaas=listener.name.c.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule
login=(SASL_PLAINTEXT PLAINTEXT sasl.enabled.mechanisms=PLAIN "$jaas required username=u password=p user_u=p;")
secured 1 'default controller SASL mechanism GSSAPI must be included in sasl.enabled.mechanisms' "${login[@]}"
secured 4 'a controller may start although' "${login[@]}" process.roles=controller listeners=C://:9093
login+=(sasl.mechanism.controller.protocol=PLAIN)
secured 0 'jaas.config was not checked, because .* no login was tried' "${login[@]}"
secured 0 'only if the JVM has a JAAS file' "${login[@]:0:3}" "${login[4]}"
secured 1 'not terminated by a semicolon' "${login[@]}" "$jaas required"
secured 1 'begins with a digit needs quotes' "${login[@]}" "$jaas required username=u password=1 user_u=1;"
secured 1 'no login module .*PlanLoginModule' "${login[@]}" "${jaas/PlainL/PlanL} required;"
secured 1 '=\[hidden\]: .*no option user_NAME accepts' "${login[@]}" "$jaas required username=u password=p user_u=q;"
tls=(PLAINTEXT SSL ssl.keystore.location=/k ssl.keystore.password=p)
secured 0 'listener.name.b.ssl.\* was not checked' "${tls[@]}" \
	'ssl.principal.mapping.rules=RULE:^CN=(.*),O=x/y/L,DEFAULT'
secured 1 'listener B: it has neither this config nor ssl.keystore.key' "${tls[@]:0:2}"
secured 1 'needs ssl.keystore.password' "${tls[@]:0:3}"
secured 1 'the type PEM has no password' "${tls[@]}" listener.name.b.ssl.keystore.type=PEM
secured 1 'needs ssl.truststore.location' "${tls[@]}" ssl.truststore.password=p
secured 1 'a rule must be DEFAULT or' "${tls[@]}" ssl.principal.mapping.rules=RULE:foo
secured 4 'ssl.protocol was not checked' "${tls[@]}" ssl.protocol=TLS1.2

# The hazards that preflight knows too.
zookeeper=authorizer.class.name=kafka.security.authorizer.AclAuthorizer
properties 1 ':6: .*keeps its ACLs in ZooKeeper.*Change to .*StandardAuthorizer' $zookeeper
omits 'a judged class is not also unchecked' 'was not checked'
expect 1 'that authorizer on 3.9 without ZooKeeper' run --release 3.9 --properties "$dir/server.properties"
printf '%s\n' broker.id=1 zookeeper.connect=a:2181 $zookeeper >"$dir/zookeeper.properties"
expect 4 'and with ZooKeeper' run --release 3.9 --properties "$dir/zookeeper.properties"
properties 0 '^ok' authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
properties 0 'authorizer.class.name was not checked' authorizer.class.name=com.example.Authorizer
package=org.apache.kafka.common.security.oauthbearer
handler=listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class
oauth=('listener.security.protocol.map=CONTROLLER:SSL,SASL_SSL:SASL_SSL'
	listeners=SASL_SSL://:9092 inter.broker.listener.name=SASL_SSL sasl.enabled.mechanisms=OAUTHBEARER
	sasl.mechanism.inter.broker.protocol=OAUTHBEARER sasl.oauthbearer.jwks.endpoint.url=file:///keys
	"$handler=$package.OAuthBearerValidatorCallbackHandler" sasl.oauthbearer.expected.issuer=i
	ssl.keystore.type=PEM ssl.keystore.location=/key)
properties 1 'without an expected audience.*sasl_ssl.sasl.oauthbearer.allow.unverified.audience=true' "${oauth[@]}"
expect 4 'which 4.3 does not need' run --release 4.3 --properties "$dir/server.properties"
properties 4 'allowed.urls' "${oauth[@]}" sasl.oauthbearer.expected.audience=a
properties 1 'this class was removed' "${oauth[@]}" sasl.oauthbearer.expected.audience=a \
	"$handler=$package.secured.OAuthBearerValidatorCallbackHandler"

# Unlimited is above every bound.
retention() { "$build/fakebroker" --check --config-rules "topic:retention.ms={\"4.4\":$1}" --set "$2"; }
expect 1 'unlimited and an upper bound' retention '{"atMost":864000000}' log.retention.ms=-1
says 'Value means unlimited, but must be no more than 864000000'
expect 1 'in another unit' retention '{"between":[1,864000000]}' log.retention.hours=-1
expect 0 'unlimited and a lower bound' retention '{"atLeast":1000}' log.retention.ms=-1
expect 0 'a range that includes it' retention '{"between":[-1,864000000]}' log.retention.ms=-1

properties 1 'controller role may auto-join' controller.quorum.auto.join.enable=true
properties 1 'Expected HOST:COUNT' max.connections.per.ip.overrides=10.0.0.0/8:100
properties 1 'Expected HOST:COUNT' max.connections.per.ip.overrides=2001:db8::/32:100
properties 0 '^ok' max.connections.per.ip.overrides=::1:100,a.b:1
properties 1 'between 0 and 65535' listeners=PLAINTEXT://:99092
properties 1 'must be at most' log.cleaner.{min.compaction.lag.ms=2,max.compaction.lag.ms=1}
properties 1 'at least 0' log.flush.interval.ms=-1
properties 1 'not exceed log.retention.bytes' remote.log.storage.system.enable=true log.retention.bytes=1 \
	log.local.retention.bytes=2
properties 1 'only if log.retention.hours' remote.log.storage.system.enable=true log.local.retention.ms=-1
properties 0 '^ok' process.roles=controller listeners=CONTROLLER://:9093 advertised.listeners=PLAINTEXT://a:9092
properties 1 ':6: broker 4 static config listener.name.plaintext.num' listener.name.plaintext.num.network.threads=1
properties 1 '^all topics default config segment.bytes=2097152: .*inherited from log.segment.bytes of broker 4' \
	log.segment.bytes=2097152
properties 0 '^ok' process.roles=controller listeners=CONTROLLER://:9093 log.segment.bytes=2097152
printf '%s\n' 'All configs for topic x are:' \
	'  segment.bytes=2097152 sensitive=false synonyms={STATIC_BROKER_CONFIG:log.segment.bytes=2097152}' \
	>"$dir/described"
expect 1 "a controller's file does not replace an inherited value" run --properties "$dir/server.properties" \
	--describe-output "$dir/described"
properties 1 'segment.bytes=2097152' log.segment.bytes=2097152
expect 1 "a broker's file with the inherited value" run --properties "$dir/server.properties" \
	--describe-output "$dir/described"
says 'topic x default config segment.bytes=2097152'
# with_topic CONFIG OPTION...: two brokers and a topic with this config.
with_topic() {
	jq ".topics = [{name: \"x\", config: $1}]" "$dir/rules.json" >"$dir/topic.json"
	"$build/fakebroker" "$dir/topic.json" --check --nodes 2 "${@:2}"
}
expect 1 'a topic inherits from any broker' with_topic {} --node-set 2:log.segment.bytes=2097152
says 'inherited from log.segment.bytes of broker 2'
expect 0 'a topic with its own value' with_topic '{"segment.bytes": "16777216"}' --node-set 2:log.segment.bytes=2097152
expect 1 'future topics inherit from --set too' run --set log.segment.bytes=2097152
says 'all topics'
echo ssl.keystore.passwordhunter2 >"$dir/glued.properties"
run --properties "$dir/glued.properties" >"$dir/log" 2>&1
omits 'a password without its separator is not printed' hunter2
provider=(config.providers=f config.providers.f.class=org.apache.kafka.common.config.provider.FileConfigProvider)
properties 1 'Could not load' "${provider[0]}" "${provider[1]} "
# What no check of a file can see is a note, unless a config rule names it.
properties 0 'f.class was not checked' "${provider[0]}" config.providers.f.class=com.example.Vault
properties 0 'rsm.config.key was not checked' "${provider[@]}" 'rsm.config.key=${f:/missing:k}'
properties 0 'observer.class.name was not checked' record.validator.classes=NoSuch observer.class.name=NoSuch
properties 0 'metric.reporters was not checked' metric.reporters=com.example.Reporter example.metrics.topic=m
properties 4 '^incomplete' "${provider[@]}" 'num.network.threads=${f:/missing:k}'
properties 0 '^ok' "${provider[@]}"

# A voter's address must be a controller listener, as far as the file shows that.
combined=('process.roles=broker,controller' 'listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093')
properties 1 'voters.*listener PLAINTEXT' "${combined[@]}" controller.quorum.voters=4@localhost:9092
properties 1 'none of its controller listeners' "${combined[@]}" controller.quorum.voters=4@127.0.0.1:9094
properties 0 '^ok' "${combined[@]}" controller.quorum.voters=4@127.0.0.1:9093,5@127.0.0.2:9092,6@b:9092
properties 0 '^ok' "${combined[@]}" controller.quorum.voters=4@gateway:19093
properties 1 'voters.*listener PLAINTEXT' controller.quorum.voters=1@localhost:9092
properties 1 'bootstrap.servers.*listener PLAINTEXT' advertised.listeners=PLAINTEXT://b:9092 \
	controller.quorum.bootstrap.servers=b:9092
properties 0 '^ok' controller.quorum.voters=1@a:9092

topic='All configs for topic t'
described 1 'topic t default .*=1024' "$topic" segment.bytes=1024 DYNAMIC_BROKER_CONFIG:log.segment.bytes=1024
described 1 'since metadata.version 28' "$topic" retention.ms=3600000 STATIC_BROKER_CONFIG:log.retention.hours=1
described 1 'since metadata.version 28' "$topic" segment.bytes=2097152 STATIC_BROKER_CONFIG:log.segment.bytes=2097152
expect 0 'properties replace inherited values' run --describe-output "$dir/described" \
	--properties "$dir/server.properties"
described 1 'must be at most' 'Dynamic configs for topic t' min.compaction.lag.ms=2 '' max.compaction.lag.ms=1 ''
described 1 'cluster default config log.roll.ms' 'Default configs for brokers in the cluster' log.roll.ms=-5 ''

# The verdict follows --release. Each row has a setting and the exit codes for 3.9 to 4.4.
properties 0 'not a verdict on an upgrade.*conformance preflight'
while IFS='|' read -r setting codes; do
	equal "$setting by release" "$(for release in 3.9 4.0 4.1.1 4.2 4.3 4.4; do
		"$build/fakebroker" --check --release $release --properties "$dir/server.properties" \
			--set "$setting" >/dev/null 2>&1
		printf %s $?
	done)" "$codes"
done <<-'ROWS'
	metadata.log.segment.bytes=1048576|001111
	remote.log.manager.copier.thread.pool.size=-1|011111
	process.roles=broker,broker|111000
	control.plane.listener.name=SSL|144444
	share.coordinator.snapshot.update.records.per.snapshot=501|411111
	controller.quorum.voters=1@0.0.0.0:9093|111111
	listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSLSSL:SSL|111111
	log.dirs=|111111
ROWS
printf '%s\n' process.roles=broker,controller node.id=1 controller.quorum.voters=1@localhost:9093 \
	controller.listener.names=CONTROLLER listeners=PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093 \
	advertised.listeners=PLAINTEXT://localhost:9092 >"$dir/any-address"
any_address() { "$build/fakebroker" --check --properties "$dir/any-address" --release "$1"; }
expect 1 'a controller listener on 0.0.0.0 in Kafka 3.9.0' any_address 3.9.0
says 'cannot use the nonroutable meta-address'
expect 0 'in 3.9.1' any_address 3.9.1
omits 'which was compared' 'patch release'
expect 0 'in a patch release that was not' any_address 4.1.0
says 'the checks are those of Kafka 4.1.1'
expect 1 'a version that 3.9 knows only as unstable' "$build/fakebroker" --check --release 3.9 \
	--properties <(echo inter.broker.protocol.version=4.0)
says 'Version 4.0 is not a valid version'
expect 2 'a long pattern' "$build/fakebroker" --check --set record.validator.classes=KeyPattern \
	--set "record.validator.KeyPattern.pattern=($(seq -s'|' 100001 100100))x++"
says 'possessive quantifiers'
expect 0 'broker.id alone on 3.9' "$build/fakebroker" --check --release 3.9 \
	--properties <(sed s/^node.id/broker.id/ "$dir/server.properties")
properties 0 'needs kraft.version 1' process.roles=controller listeners=CONTROLLER://:9093

# No pass for what was not understood.
for text in KAFKA_NODE_ID=1 'FROM apache/kafka' '# empty'; do
	echo "$text" >"$dir/other"
	expect 2 "a file with '$text'" run --json --properties "$dir/other"
	says 'server.properties that the image generates'
done
properties 4 '^incomplete' log.message.format.version=3.0
properties 4 '^incomplete' log.retension.ms=1
echo 'Dynamic configs for topic t are:' >"$dir/described"
expect 0 'a topic without overrides' run --describe-output "$dir/described"
described 4 '^inconclusive' 'Dynamic configs for topic t' message.format.version=3.0 ''
described 4 'difference.max.ms was not checked' 'Default configs for brokers in the cluster' \
	log.message.timestamp.difference.max.ms=5 '' log.roll.ms=5 ''

# A suggestion keeps the meaning.
while read -r name hint; do
	expect 2 "the topic config $name" with_topic "{\"$name\": \"1\"}"
	says "name: $name$hint\$"
done <<-'ROWS'
	log.retention.minutes ; did you mean "retention.ms"\? Convert the value to milliseconds
	log.retention.ms ; did you mean "retention.ms"\?
	message.max.bytes ; did you mean "max.message.bytes"\?
	retension.ms ; did you mean "retention.ms"\?
	message.timestamp.difference.max.ms ; set both .*before.* and .*after.*
	retention.mb
	retention.hours
	max.insync.replicas
ROWS
finish
