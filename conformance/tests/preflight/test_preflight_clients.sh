#!/bin/bash
# How preflight names the clients that will stop working. The log has two lines that Kafka 3.9.1 wrote.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. conformance/tests/inspect/log_formats.sh
result=$dir/out/result.json log=conformance/fuzz/corpus/request_log/kafka-3.9.1

# preflight CODE WHAT OPTION...
preflight() { expect "$1" "$2" "$build/conformance" preflight -b "$bootstrap" --to 4.4 --out "$dir/out" "${@:3}"; }
# names ID CLIENTS: the clients of a finding, each as [id, address, principal].
names() { holds "$result" "[.findings[] | select(.id == \"$1\").clients[] | [.id, .address, .principal]] == $2"; }
old='["kafka-python-producer-1", "127.0.0.1", "User:CN=billing"]'
# reads WHAT FILE
reads() {
	preflight 1 "$1" --request-log "$2"
	names removed-api-version "[$old]"
}
# offering MECHANISMS: the broker's file, with the log's SASL listener.
offering() { printf '%s\n' listeners=SASL_PLAINTEXT://a:1 "listener.name.sasl_plaintext.sasl.enabled.mechanisms=$1"; }

start --port 0 --release 3.9 || exit 1
reads 'an old producer behind TLS' $log
says '^  - client kafka-python-producer-1 at 127.0.0.1 as User:CN=billing$'
check 'the page names it too' grep -q 'at 127.0.0.1 as User:CN=billing' "$dir/out/report.html"
while read -r name; do
	reads "after a current client, as $name" <(tac $log | log_as "$name")
done < <(log_formats)
reads 'an export in an unknown format' <(tac $log | tr '\n' ';')
reads "a long line in Docker's parts" <(head -1 $log | jq -Rc 'sub("Completed"; "x" * 16200 + "Completed") |
	{log: .[:16384]}, {log: (.[16384:] + "\n")}')
from_input() { "$build/conformance" preflight -b "$bootstrap" --to 4.4 --request-log - <$log; }
expect 1 'standard input' from_input
reads 'a member of any name' <(sed 's/.*Completed/Completed/; s/Error//g' $log | jq -R '{_entry: .}')
reads 'CRLF' <(sed 's/$/\r/' $log)
reads 'a JSON layout' <(jq -Rc '{message: .}' $log)
reads 'that layout in the log of a container' <(jq -Rc '{log: {message: .} | tojson}' $log)
reads 'a response of 2 MB' <(head -1 $log | cut -d'[' -f1-4 | tr -d '\n'
	printf '[%2000000s' ''
	head -1 $log | cut -d'[' -f5-)
preflight 1 'two hosts with one id' --request-log $log \
	--request-log <(sed 's/-127.0.0.1:\([0-9]*\)-0/-[2001:db8::7]:\1-3-0/' $log)
names removed-api-version "[$old, ($old | .[1] = \"2001:db8::7\")]"
preflight 1 'a line that is cut off' --request-log <(cut -c1-400 $log)
names removed-api-version '[["kafka-python-producer-1", null, null]]'
preflight 0 "a controller's copy of a request" --request-log <(sed '1s/"isForwarded":false/"isForwarded":true/' $log)
preflight 0 'only a current client' --request-log <(tail -1 $log)
holds "$result" '.checked.loggedRequests == 1'
says 'on Kafka 3.9.0, old clients that ran while'

preflight 4 'an empty log' --request-log /dev/null
says '^Inconclusive.*a request log has no request'
check 'DEBUG is advised for old releases' grep -q 'Before Kafka 3.9.1, that logger must stay at DEBUG' "$result"
preflight 4 'another log of one broker' --request-log <(tail -1 $log) --request-log <(echo 'INFO Kafka Server started')
preflight 4 'lines without a header' --request-log <(tail -1 $log && cut -c1-200 $log)
preflight 4 'one such line before others' --request-log <(head -c 200 $log && echo && tail -1 $log)
preflight 0 'or still being written' --request-log <(tail -1 $log && head -c 200 $log)
for omitted in '{"_PID":"8","MESSAGE":null}' $'{\n"MESSAGE" : [\n27\n]\n}' \
	'Jan 31 10:00:00 a b[8]: [4.2K blob data]'; do
	preflight 4 'a message that journalctl left out' --request-log <(echo "$omitted" && tail -1 $log)
	check 'is counted' grep -q '1 of the entries in' "$result"
done
preflight 2 'a damaged archive' --request-log <(gzip <$log | head -c 100)
preflight 2 'a directory' --request-log "$dir"

preflight 1 'an old librdkafka on a SCRAM listener' --request-log $log --properties <(offering SCRAM-SHA-512)
names scram-login '[["rdkafka", "127.0.0.1", "User:alice"]]'
preflight 4 'the listener also offers PLAIN' --request-log <(tail -1 $log) --properties <(offering PLAIN,SCRAM-SHA-512)
says '^Inconclusive for 4.4; 1 likely harm to rule out \(SCRAM\)'
for version in 2.3.0-rdkafka-2.6.0:1 2.6.0-rdkafka-2.6.1:0 2.10.0-rdkafka-2.10.0:0 \
	v2.4.0-rdkafka-ruby-v0.15.1-librdkafka-v2.3.0:1 v2.5.0-rdkafka-ruby-v0.22.0-librdkafka-v2.8.0:0; do
	preflight "${version#*:}" "a binding of version ${version%:*}" --properties <(offering SCRAM-SHA-256) \
		--request-log <(tail -1 $log | sed "s/librdkafka/confluent-kafka-python/; s/2\.0\.2/${version%:*}/")
done

# The capture is of raw requests, because the installed librdkafka may be a fixed one.
start --port 0 --release 3.9 --record "$dir/login.pcap" || exit 1
# login ID VERSION MECHANISM: ApiVersions v3 and SaslHandshake v1. The arguments have 1, 5 and 13 characters.
login() {
	{
		printf '\0\0\0\x1e\0\x12\0\3\0\0\0\1\0\1%s\0\x0blibrdkafka\6%s\0' "$1" "$2"
		printf '\0\0\0\x1a\0\x11\0\1\0\0\0\2\0\1%s\0\x0d%s' "$1" "$3"
		await 'the broker has the login' control_holds 'requests?api=SaslHandshake' \
			"any(.[]; .request.header.clientId == \"$1\")"
	} >"/dev/tcp/${bootstrap%:*}/${bootstrap##*:}"
}
login a 2.0.2 SCRAM-SHA-256
login b 2.6.1 SCRAM-SHA-256
login c 2.0.2 OTHER-SHA-256
stop "$pid"
start --port 0 --release 3.9 || exit 1
: >"$dir/current.pcap"
head -c 24 "$dir/login.pcap" >"$dir/idle.pcap"
preflight 2 'only empty captures' --capture="$dir"/{current,idle}.pcap
preflight 1 'a captured login' --capture="$dir"/{current,idle,login}.pcap
names scram-login '[["a", "127.0.0.1", null]]'
finish
