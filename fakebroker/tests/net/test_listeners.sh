#!/bin/bash
# TLS, mutual TLS, SCRAM and several listeners a broker, with librdkafka as the client.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

fixtures/scripts/certificates.sh "$dir" && fixtures/scripts/certificates.sh "$dir/other" || exit 2
cat >"$dir/server.properties" <<END
listeners=OPEN://:0,MTLS://:0,SECURE://:0,KERBEROS://:0
listener.security.protocol.map=OPEN:PLAINTEXT,MTLS:SSL,SECURE:SASL_SSL,KERBEROS:SASL_PLAINTEXT
ssl.keystore.location=$dir/broker.p12
ssl.keystore.password=changeit
ssl.truststore.location=$dir/ca.crt
ssl.client.auth=required
listener.name.secure.sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512
listener.name.secure.scram-sha-256.sasl.jaas.config=ScramLoginModule required user_bob="builder";
observer.class.name=JournalObserver
observer.JournalObserver.file=$dir/journal
num.partitions=2
default.replication.factor=2
END
start --port 0 --nodes 2 --threads 2 --properties "$dir/server.properties" --port-file "$dir/ports" \
	--add-scram 'SCRAM-SHA-512=[name=alice,password="won=der"]' --record "$dir/pcap" || exit 1
holds "$dir/ports" '.listeners | keys == ["MTLS", "OPEN", "SECURE"]'
check "an unsupported listener is reported" grep -q 'skipping a listener.*KERBEROS' "$err"

on() { timeout 60 kcat -b "$(jq -r ".listeners.$1" "$dir/ports")" -X ssl.ca.location="$dir/ca.crt" "${@:2}"; }
mtls() { on MTLS -X security.protocol=ssl -X ssl.certificate.location="$1" -X ssl.key.location="$1" "${@:2}"; }
scram() {
	on SECURE -X security.protocol=sasl_ssl -X sasl.mechanism="SCRAM-SHA-$1" -X sasl.username="$2" \
		-X sasl.password="$3" "${@:4}"
}

# Enough data to span many TLS records and fill the socket buffers.
seq -f 'plaintext-%0200g' 20000 >"$dir/sent"
expect 0 "produce with mutual TLS" mtls "$dir/client.pem" -P -t big -p 1 -l "$dir/sent"
scram 512 alice won=der -C -t big -p 1 -c 20000 -q >"$dir/received"
check "consume with SCRAM-SHA-512" cmp "$dir/sent" "$dir/received"
check "the recording has plaintext" grep -aq plaintext-000 "$dir/pcap"

check "stop a broker" curl -fX POST "$control/v1/nodes/1/stop"
check "start it" curl -fX POST "$control/v1/nodes/1/start"
expect 0 "its further listeners are back" mtls "$dir/client.pem" -L \
	-b "$(jq -r '.listeners.MTLS | split(",")[0]' "$dir/ports")"
equal "Metadata advertises the client's listener" \
	"$(scram 256 bob builder -L -J -m 30 | jq -r '[.brokers[].name] | join(",")')" \
	"$(jq -r .listeners.SECURE "$dir/ports")"

expect 1 "wrong password" scram 512 alice wrong -P -t big "$dir/ports"
says 'invalid credentials with SASL mechanism SCRAM-SHA-512'
expect 1 "a credential of the other mechanism" scram 512 bob builder -P -t big "$dir/ports"
expect 1 "a certificate of another CA" mtls "$dir/other/client.pem" -L -m 1
stop "$pid"
equal "observers see the principals" \
	"$(jq -rs 'map(select(.api == "Metadata").principal) | unique | join(" ")' "$dir/journal")" \
	"User:CN=client,O=kassay User:alice User:bob"

expect 2 "wrong keystore password" "$build/fakebroker" --port 0 --set listeners=SSL://:0 \
	--set ssl.keystore.location="$dir/broker.p12" --set ssl.keystore.password=wrong
says 'ssl.keystore.password is wrong'
expect 2 "malformed --add-scram" "$build/fakebroker" --port 0 --add-scram 'PLAIN=[name=a,password=b]'
finish
