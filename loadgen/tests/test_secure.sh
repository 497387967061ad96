#!/bin/bash
# --command-config and --control-token with every command that connects.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
loadgen() { "$build/loadgen" "$@" -b "$bootstrap" --command-config "$dir/client.properties" --out "$dir/out/$passed"; }

fixtures/scripts/certificates.sh "$dir" || exit 2
start --port 0 --set listeners=SASL_SSL://:0 --set ssl.keystore.location="$dir/broker.p12" \
	--set ssl.keystore.password=changeit --set sasl.enabled.mechanisms=SCRAM-SHA-512 \
	--add-scram 'SCRAM-SHA-512=[name=alice,password=planted-password]' --control-token planted-token \
	--add-scram 'SCRAM-SHA-512=[name=zoë,password=pässwort€]' || exit 1
cat >"$dir/client.properties" <<END
security.protocol=SASL_SSL
ssl.truststore.type=PEM
ssl.truststore.location=$dir/ca.crt
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=ScramLoginModule required username="alice" password="planted-password";
END

for engine in wire rdkafka; do
	expect 0 "produce, $engine" loadgen produce -t t --partitions 2 -n 1000 -e $engine -X debug=conf,security
	says 'verified +read 1000, lost 0'
	cp "$dir/log" "$dir/out/$engine.txt"
	expect 0 "fetch, $engine" loadgen fetch -t t -n 5 -e $engine
done
cost=(cost --observer TrafficObserver --rounds 4 --window 0.01 --warm-up 0)
expect 2 'cost without the token' loadgen "${cost[@]}"
expect 0 'cost with it' loadgen "${cost[@]}" --control-token planted-token
equal 'no secret in any output' "$(grep -rl planted "$dir/out" "$dir/log" 2>&1)" ''

# login LINE...: a client with these properties beside the protocol's.
login() {
	printf '%s\n' security.protocol=SASL_SSL "ssl.ca.location=$dir/é/ca.crt" sasl.mechanism=SCRAM-SHA-512 "$@" \
		>"$dir/client.properties"
	loadgen produce -t t -n 1
}
mkdir "$dir/é" && cp "$dir/ca.crt" "$dir/é"
expect 0 'UTF-8 in a password and a path' login sasl.username=zoë sasl.password=pässwort€
expect 0 "Java's escapes" login 'sasl.username=zo\u00eb' 'sasl.password=p\u00e4sswort\u20ac'
expect 3 'a backslash' login sasl.username=alice 'sasl.password=planted\x'
says 'written with a backslash'
expect 3 'typographic quotes' login 'sasl.jaas.config=M required username=“alice” password=“x”;'
says 'non-ASCII characters'
expect 2 'a quote in a password' login 'sasl.jaas.config=M required username="a" password="x"planted";'
omits 'the rest of the password is not echoed' planted
expect 3 'a provider that is not declared' login sasl.username=alice 'sasl.password=${env:PASSWORD}'
says 'line 5: .* is taken literally'
expect 2 'a password without "="' login sasl.passwordplanted
says 'line 4: ignoring'
omits 'the password is not echoed' planted

# librdkafka trusts only a root CA, and the wire engine any certificate of the truststore, as Java does.
trust() { login sasl.username=alice sasl.password=planted-password "ssl.ca.location=$dir/broker.crt"; }
expect 0 'a truststore without the root' trust
says 'using the wire engine .*, because librdkafka .* needs the root CA'
says 'verified +read 1, lost 0'
expect 0 'fetch without the root' loadgen fetch -t t
says 'intact 2003, corrupt 0'
expect 0 'a bounded fetch without the root' loadgen fetch -t t -n 7
says '^read 7 records'
expect 1 'fetch beyond the end without the root' loadgen fetch -t t --from 100000
for needs in '-e rdkafka' '--transaction 1'; do
	# shellcheck disable=SC2086 # two words
	expect 3 "$needs without the root" loadgen produce -t t -n 1 $needs
	says 'settings work with the wire engine'
done

start --port 0 --set listeners=SASL_PLAINTEXT://:0 --set sasl.enabled.mechanisms=SCRAM-SHA-512 \
	--add-scram 'SCRAM-SHA-512=[name=alice,password=secret]' --set connections.max.reauth.ms=1000 || exit 1
printf '%s\n' security.protocol=SASL_PLAINTEXT sasl.mechanism=SCRAM-SHA-512 sasl.username=alice sasl.password=secret \
	>"$dir/client.properties"
expect 0 'a run beyond its SASL session' loadgen produce -t t --partitions 1 -r 100 -d 1.5 --allow-errors retriable
says 'lost 0'

finish
