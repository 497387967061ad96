#!/bin/bash
# No port is more open than the brokers' own, and a recording replaces no file.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

echo evidence >"$dir/kept"
expect 2 'a recording into a file that exists' "$build/fakebroker" --port 0 --record "$dir/kept"
equal 'leaves it' "$(<"$dir/kept")" evidence
start --port 0 || exit 1
expect '2 3' 'a recording broker whose port is in use' "$build/fakebroker" --port "${bootstrap##*:}" --record "$dir/new"
check 'leaves no file' test ! -e "$dir/new"

login=(--set listeners=SASL_PLAINTEXT://:0 --set sasl.enabled.mechanisms=SCRAM-SHA-256)
expect 2 'an open control API beside a login' "$build/fakebroker" --port 0 "${login[@]}" --control-host 192.0.2.1
says 'set --control-token'

# The rest listens on all addresses, so it needs a network of its own.
if ! unshare -rn true 2>/dev/null; then
	echo 'skipped: no network namespace'
	finish
	exit
fi
# open_ports OPTION...: prints the ports that listen on all addresses.
open_ports() {
	exec {ready}< <(exec unshare -rn "$build/fakebroker" --host 0.0.0.0 --advertise broker --port 1 \
		--controller-port 2 --control-port 3 "$@" 2>"$dir/err.open")
	read -r -t $wait_seconds _ <&"$ready"
	sed -n 's/^ *[0-9]*: 00000000:000\(.\) .*/\1/p' "/proc/$!/net/tcp" | sort | paste -s -d ' '
	kill $!
}
equal 'without a login, all ports follow --host' "$(open_ports)" '1 2 3'
equal "with one, only the broker's does" "$(open_ports "${login[@]}")" 1
mixed=listeners=SASL_PLAINTEXT://:1,PLAINTEXT:/
equal 'not one without a login that names loopback' "$(open_ports "${login[@]}" --set $mixed/127.0.0.1:4)" 1
equal 'but one that does not opens all' "$(open_ports "${login[@]}" --set $mixed/:4)" '1 2 3 4'
equal 'the control API opens with a token' "$(open_ports "${login[@]}" --control-token t)" '1 3'
finish
