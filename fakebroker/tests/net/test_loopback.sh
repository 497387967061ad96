#!/bin/bash
# By default every port is served on both loopback addresses. Also the connection limit and --exit-on-eof.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

accepts() { : 3<>"/dev/tcp/$1/${2##*:}"; } 2>/dev/null
rejects() { ! accepts "$@"; }
# wrapped COMMAND ARGUMENT...: like start, with COMMAND in front of the broker in a shell script.
wrapped() {
	mkdir -p "$dir/wrapped"
	printf '#!/bin/bash\n%s "%s" "$@"\n' "$1" "$build/fakebroker" >"$dir/wrapped/fakebroker"
	chmod +x "$dir/wrapped/fakebroker"
	build=$dir/wrapped start "${@:2}"
}

both_addresses() {
	local address
	start --port 0 --nodes 2 || exit 1
	equal 'the advertised address' "${bootstrap%%:*}" 127.0.0.1
	for address in ${bootstrap//,/ } "$controller" "$control"; do
		check 'a port is served on 127.0.0.1' accepts 127.0.0.1 "$address"
		check 'a port is served on ::1' accepts ::1 "$address"
	done
	holds <(curl -gs "http://[::1]:${control##*:}/v1/status") ".pid == $pid"
	check 'stop a broker' curl -fX POST "$control/v1/nodes/2/stop"
	check 'a stopped broker is closed on ::1' rejects ::1 "$bootstrap"
	check 'start it' curl -fX POST "$control/v1/nodes/2/start"
	check 'a restarted broker is served on ::1' accepts ::1 "$bootstrap"

	start --port 0 --upstream "$bootstrap" || exit 1
	expect 0 'produce through a proxy on ::1' timeout 60 kcat -b "[::1]:${bootstrap##*:}" -P -t t README.md

	start --port 0 --host 127.0.0.1 || exit 1
	check '--host 127.0.0.1 is IPv4 only' rejects ::1 "$bootstrap"
	unused_ports 1
	start --port "${ports[0]}" --host ::1 || exit 1
	expect 2 'a port that is taken on ::1' timeout 60 "$build/fakebroker" --port "${ports[0]}"
	says 'cannot listen on \[::1\]:[0-9]+: Address already in use'
}

if grep -qs '^0*1 .* lo$' /proc/net/if_inet6; then both_addresses; else echo '     not tried: IPv6 is off'; fi

without_ipv6='ip link set lo up && ip addr del ::1/128 dev lo'
if unshare -Urn sh -c "$without_ipv6" 2>/dev/null; then
	check 'it starts without ::1' wrapped "exec unshare -Urn sh -c '$without_ipv6 && exec \"\$@\"' -" --port 0
fi

wrapped 'ulimit -n 100; exec' --port 0 || exit 1
for _ in {1..40}; do exec {fd}<>"/dev/tcp/127.0.0.1/${bootstrap##*:}"; done
timeout 60 cat <&"$fd"
equal 'one warning names the connection limit' "$(grep -c 'connection limit.*ulimit -n is 100' "$err")" 1

expect 0 'the broker ends with its input' timeout 60 bash -c \
	"until [ -s '$dir/ports' ]; do :; done | '$build/fakebroker' --port 0 --port-file '$dir/ports' --exit-on-eof"
finish
