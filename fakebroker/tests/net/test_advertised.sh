#!/bin/bash
# advertised.listeners, at startup and through the control API, on the fake and in the proxy.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

brokers() { kcat -b "$1" -LJ -m 60 | jq -r '[.brokers | sort_by(.id)[].name] | join(" ")'; }
bound() { curl -fsS "$control/v1/status" | jq -r '"127.0.0.1:\(.nodes[0].port)"'; }
put() { curl -sS --fail-with-body -X PUT "$control/v1/advertised-listeners" -d "$1"; }

# A forwarder stands for a container's published port.
forward() {
	python3 - "$1" >"$dir/forwarded" <<-'END' &
		import socket, sys, threading
		def copy(a, b):
		    with a, b:
		        while data := a.recv(65536):
		            b.sendall(data)
		server = socket.create_server(("127.0.0.1", 0))
		print(server.getsockname()[1], flush=True)
		while True:
		    a, b = server.accept()[0], socket.create_connection(sys.argv[1].split(":"))
		    for pair in ((a, b), (b.dup(), a.dup())):
		        threading.Thread(target=copy, args=pair, daemon=True).start()
	END
	pids+=($!)
	read -r mapped <"$dir/forwarded"
} 2>/dev/null
mkfifo "$dir/forwarded"
unused_ports 1
port=${ports[0]}

start --port 0 --nodes 3 --set listeners=PLAINTEXT://:0,INSIDE://:0 \
	--set listener.security.protocol.map=PLAINTEXT:PLAINTEXT,INSIDE:PLAINTEXT \
	--set "advertised.listeners=PLAINTEXT://localhost:$port, inside://127.0.0.2:0,CONTROLLER://localhost:7" \
	--node-set '3:advertised.listeners=PLAINTEXT://[::1]:1' || exit 1
want="localhost:$port localhost:$((port + 1))"
equal 'the ready line' "$bootstrap $controller" "${want/ /,},[::1]:1 localhost:7"
equal 'Metadata' "$(brokers "$(bound)")" "$want ::1:1"
inside=$(curl -fsS "$control/v1/advertised-listeners" | jq -r '.INSIDE | split(",")[0]')
equal 'a listener has its own host' "$(brokers "${inside/127.0.0.2/127.0.0.1}" | cut -d' ' -f1)" "$inside"
for value in PLAINTEXT://localhost localhost:1 OTHER://localhost:1 PLAINTEXT://0.0.0.0:1 PLAINTEXT://localhost:65535 \
	PLAINTEXT://a:1,PLAINTEXT://b:2 'PLAINTEXT://a b:1' PLAINTEXT://::1:1; do
	expect 22 "$value is rejected" put "{\"value\": \"$value\"}"
	says 'advertised.listeners: '
done
expect 22 'an unknown broker' put '{"value": "", "node": 4}'
curl -fsS -X POST "$control/v1/reset" >/dev/null
equal 'rejections and a reset change nothing' "$(brokers "$(bound)")" "$want ::1:1"
expect 0 'an empty value' put '{"value": ""}'
equal 'restores the bound addresses' "$(brokers "$(bound)" | cut -d' ' -f1)" "$(bound)"
expect 2 'an invalid value at startup' "$build/fakebroker" --port 0 --set advertised.listeners=SSL://localhost:1
expect 2 'a port in --advertise' "$build/fakebroker" --port 0 --advertise localhost:1
says 'To advertise a different port'
start --port 0 --set controller.listener.names=CTRL --set advertised.listeners=CTRL://localhost:7 || exit 1
equal "the controller's listener by its own name" "$controller" localhost:7
start --port 0 --nodes 2 --node-set "1:advertised.listeners=PLAINTEXT://localhost:$port" \
	--node-set "2:advertised.listeners=PLAINTEXT://localhost:$port" || exit 1
check 'a warning about one address for two brokers' grep -q 'both advertised at' "$err"

echo "advertised.listeners=PLAINTEXT://localhost:$port" >"$dir/server.properties"
start --port 0 --properties "$dir/server.properties" --set group.initial.rebalance.delay.ms=0 || exit 1
equal "a file's value is not applied" "$(brokers "$bootstrap")" "$bootstrap"
check 'and a warning says so' grep -q 'from a properties or scenario file is ignored' "$err"

# through_mapping NAME PORT_OF_BROKER_1: a group consumer uses the mapped port, which is known only after the start.
through_mapping() {
	forward "$2"
	expect 0 "$1: set the mapped port" put "{\"value\": \"PLAINTEXT://127.0.0.1:$mapped\", \"node\": 1}"
	echo "$1" | kcat -b "127.0.0.1:$mapped" -Pt "$1"
	expect 0 "$1: consume" timeout 60 kcat -b "127.0.0.1:$mapped" -G "$1" -o beginning -c 1 -q "$1"
	says "^$1\$"
	curl -fsS "$control/v1/requests?api=FindCoordinator" >"$dir/requests"
	holds "$dir/requests" ".[-1].response.body | (.coordinators[0] // .) | .port == $mapped"
}
through_mapping fake "$bootstrap"

# Behind a mapping, the control URL may lead to another broker. Here it names that broker's address and port.
start --port 0 --advertise 127.0.0.1 --host 127.0.0.2 --control-port "${control##*:}" \
	--set "advertised.listeners=PLAINTEXT://127.0.0.2:0,CONTROLLER://$controller" || exit 1
expect 0 "another broker's control API" "$build/conformance" probe -b "$bootstrap"
says '^controller +no .* of another cluster'
says '^control +no .* is not the control API of this cluster'
echo '{"phases": [{"name": "p", "topic": "t", "rate": 1, "duration": 1}],
	"steps": [{"at": 0, "name": "s", "stopNode": {"node": 1}}]}' >"$dir/stop.json"
expect 3 'is not told to stop a broker' "$build/loadgen" run "$dir/stop.json" -b "$bootstrap"
says 'is not the control API of this cluster'

start --port 0 --set group.initial.rebalance.delay.ms=0 || exit 1
start --port 0 --upstream "$bootstrap" --set "advertised.listeners=PLAINTEXT://localhost:$port" || exit 1
equal "the proxy's brokers follow its bootstrap port" "$bootstrap $(brokers "$(bound)")" "$want"
through_mapping proxy "$(curl -fsS "$control/v1/status" | jq -r '"127.0.0.1:\(.nodes[1].port)"')"
finish
