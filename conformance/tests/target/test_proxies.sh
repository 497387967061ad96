#!/bin/bash
# A run through a proxy: which addresses it tests, whom it blames for a leaked one, and the state of a connection.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
result=$dir/out/result.json

only_cases sanity/target.json routing/{cluster,coordinator,hint.produce,hint.fetch,hint.share}.json routing.table.json
unused_ports 1
proxy=127.0.0.1:${ports[0]}
run() { "$build/conformance" run --out "$dir/out" "$@"; }
# leak MATCH PATH VALUE: prints a rule that changes the addresses in a response.
leak() { echo "{\"match\": {$1}, \"action\": {\"set\": {\"$2\": $3}}}"; }
# through RULES OPTION...: runs with a proxy as the command.
through() {
	echo "{\"rules\": [$1]}" >"$dir/rules.json"
	run -b "$proxy" "${@:2}" -- "$build/fakebroker" --upstream "$upstream" --port "${proxy#*:}" "$dir/rules.json"
}

start --port 0 || exit 1
upstream=$bootstrap
no_rewriting=$(leak '"api": "Metadata"' brokers.port "${upstream#*:}")

expect 0 'a correct proxy' through '' --only 'routing.*'
says "cases on 127.0.0.1:[0-9]+ \(the bootstrap address $proxy is not"
holds "$result" '[.cases[] | select(.id | startswith("routing.connection.")) | .verdict == "pass"] |
	length == 32 and all'

expect 1 'a proxy that rewrites no address' through "$no_rewriting" --format markdown
says "^fail +setup.bypassed +the command listens on $proxy, but Metadata sends clients to $upstream,"
holds "$result" '[.cases[].id] == ["setup.bypassed"] and all(.workflows[]; .status == "untested")'
check 'the page names the addresses' grep -q "Brokers: $upstream .*bootstrap address $proxy" "$dir/out/report.html"
check 'the summary too' grep -q "^Brokers: .*${upstream#*:} .*bootstrap address .*${proxy#*:}" "$dir/out/summary.md"
cp "$result" "$dir/bypassed.json"
echo '{"expectedFailures": [{"case": "setup.*", "kind": "fatal-value", "why": "r"}]}' >"$dir/profile.json"
expect 1 'no profile excuses it' through "$no_rewriting" --profile "$dir/profile.json"
says '^fail +setup.bypassed'
expect 1 'nor a baseline' through "$no_rewriting" --baseline "$dir/bypassed.json"
says '^fail +setup.bypassed'
expect 1 'nor --skip' through "$no_rewriting" --skip 's*'
says '^fail +setup.bypassed'

expect 1 'two leaks' through "$(leak '"api": "FindCoordinator", "version": 2' port "${upstream#*:}"),
	$(leak '"api": "DescribeCluster", "version": 0' brokers.port "${upstream#*:}")" --only 'routing.*'
says "^fail +invariants.addresses@FindCoordinator .* v2 puts broker 1 at $upstream,"
says "^fail +invariants.addresses@DescribeCluster .* v0 puts broker 1 at $upstream,"
says "^  [12]\. FindCoordinator and Metadata disagree"
says "^  [12]\. DescribeCluster and Metadata disagree"
holds "$result" '.causes | length == 2'

expect 1 'a leak in an earlier response of a pipeline' through \
	"$(leak '"api": "Metadata", "version": 1' brokers.port "${upstream#*:}")" \
	--only routing.connection.pipelined.versions
says '^fail +invariants.addresses@Metadata .* v1 puts broker 1'

expect 0 'a baseline of a broker' run -b "$upstream" --only routing.cluster
"$build/conformance" report "$result" --format baseline >"$dir/baseline.json"
start --port 0 --upstream "$upstream" || exit 1
rules "$no_rewriting"
expect 0 'with -b alone, it may be a load balancer' run -b "$bootstrap" --only sanity.target
says "the cases run on $upstream \(the bootstrap address $bootstrap is not"
expect 1 'unless the baseline says otherwise' run -b "$bootstrap" --only sanity.target --baseline "$dir/baseline.json"
says '^fail +setup.bypassed +Metadata now sends clients .* when the baseline was made'
cp "$result" "$dir/bypassed.json"
"$build/conformance" report "$dir/baseline.json" "$dir/bypassed.json" --format baseline >"$dir/merged.json"
holds "$dir/merged.json" .bootstrapAdvertised
expect 0 'a command that serves the brokers needs no advertised bootstrap address' through '' --only routing.cluster \
	--baseline "$dir/baseline.json"
expect 0 'replay also says where it runs' "$build/conformance" replay conformance/cases/routing/cluster.json \
	-b "$bootstrap"
says "the cases run on $upstream "

start --port 0 --nodes 2 || exit 1
upstream=${bootstrap%,*}
brokers=$(jq -cn "[[1, ${upstream#*:}], [2, ${proxy#*:} + 2]] | map({nodeId: .[0], host: \"127.0.0.1\", port: .[1]})")
# Broker 1 lists other addresses than the proxy does, which is a failure of its own.
expect 1 'a command that serves one broker of two' through "$(leak '"api": "Metadata"' brokers "$brokers")" \
	--only sanity.target
holds "$result" '[.cases[] | select(.verdict == "fail").id] == ["invariants.addresses@Metadata"]'

expect 0 'a fakebroker permits cluster-wide cases' run -b "$upstream" --only sanity.target
holds "$result" .target.clusterWide
start --port 0 || exit 1
rules "$(leak '"api": "Metadata"' brokers.host '"localhost"')"
expect 0 'but not at an address that it does not advertise' run -b "$bootstrap" --only sanity.target
holds "$result" '.target | .clusterWide == false and .behindProxy'

# A proxy with a port for each broker never lists its bootstrap address.
"$build/conformance" report "$result" --format baseline | jq '.bootstrapAdvertised = false' >"$dir/baseline.json"
rules
upstream=$bootstrap
start --port 0 --upstream "$upstream" || exit 1
rules "$(leak '"api": "Metadata"' brokers.port "${upstream#*:}")"
expect 1 'a baseline knows that the fakebroker was behind a proxy' run -b "$bootstrap" --only sanity.target \
	--baseline "$dir/baseline.json"
says '^fail +setup.bypassed'

# A DeleteTopics v0 that is cut off.
rules
echo '{"id": "mine.first", "title": "t", "steps": [{"raw": {"first": true, "size": true,
	"hex": "0014 0000 00000001 0001 6b 00000001 00"}, "expect": {"answer": "none"}}]}' >"$dir/first.json"
expect '0 3 4' 'the guard also covers a new connection' "$build/conformance" replay "$dir/first.json" -b "$bootstrap"
says 'blocked'

start --port 0 --mutant records.acks-zero-answered || exit 1
expect 1 'a connection that loses step after acks=0' run -b "$bootstrap" --only 'routing.connection.*'
says '^  1\. .*acks=0.* \(8 cases\)'
holds "$result" '.causes | length == 1'
finish
