#!/bin/bash
# preflight on a fakebroker: what it reads, what it admits that it could not read, and its outputs.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
. fixtures/tests/secured.sh
result=$dir/out/result.json

# preflight CODE WHAT OPTION...
preflight() {
	expect "$1" "$2" with_defaults '--to 4.4' "$build/conformance" preflight -b "$bootstrap" --out "$dir/out" \
		"${@:3}"
}

start --port 0 --release 3.9 --nodes 2 --set ssl.key.password=hunter22 --set message.max.bytes=5000 \
	--set sasl.oauthbearer.token.endpoint.url=https://app:hunter22@localhost/ \
	<(echo '{"topics": [{"name": "orders", "partitions": 3, "replicationFactor": 2,
		"config": {"min.insync.replicas": "1"}}]}') || exit 1
preflight 0 'a healthy cluster'
holds "$result" '.headline == "No blocker found for 4.4; 2 changes to review; rollback is still possible"'
holds "$result" '.from == "3.9" and .to == "4.4" and .rollback == {possible: true, oldestRelease: "3.9"}'
says '^Until you finalize, the cluster can return to Kafka 3.9 or later. Finalizing raises metadata.version to 33, '
holds "$result" '[.finalize.features[] | "--feature \(.name)=\(.to)"] as $raised | ($raised | length) == 6 and
	(.finalize.command | endswith("upgrade " + ($raised | join(" "))) and (contains("kraft") | not))'
holds "$result" '.findings[] | select(.id == "static-quorum").remedy | test("(?m)^[^#]") | not'
check 'the page has the cluster and the date' \
	grep -q "Cluster $(jq -r .clusterId "$result"), read at 2" "$dir/out/report.html"
holds "$result" '.checked == {brokers: 2, controllers: 1, topics: 1, requests: 0, loggedRequests: 0}'
holds "$result" 'any(.notChecked[]; .what == "clients")'
check 'it only describes' control_holds requests \
	'[.[].api] | unique == ["ApiVersions", "DescribeCluster", "DescribeConfigs", "DescribeQuorum", "Metadata"]'
holds "$dir/out/scenario.json" '.nodes[1] == {id: 2, config: {"message.max.bytes": "5000"}} and
	.topics == [{name: "orders", partitions: 3, replicationFactor: 2, config: {"min.insync.replicas": "1"}}]'
check 'the page has the headline' grep -q 'No blocker found for 4.4' "$dir/out/report.html"
expect 1 'no output has a secret' grep -r hunter22 "$dir/out"
preflight 1 '--strict fails on a change to review' --strict

for to in 3.9 4 4.99 4.4.x 4.4-IV0 4.4.0.1; do preflight 2 "--to $to" --to $to; done
check 'a usage error leaves no earlier result' test ! -e "$result"
echo KAFKA_NODE_ID=1 >"$dir/container.env"
echo node.id=7 >"$dir/7.properties"
preflight 2 'a file in another format' --properties "$dir/container.env"
preflight 2 'a file for an unknown node' --properties "$dir/7.properties"
preflight 2 'a file for another node' --properties "1:$dir/7.properties"
printf '%s\n' 'process.roles=${env:ROLES}' offsets.topic.segment.bytes=5000 >"$dir/-any.properties"
preflight 2 'a file without a literal role or id' --properties "$dir/-any.properties"
says 'name its node'
expect 1 'the same for a named node' env -C "$dir" "$build/conformance" preflight -b "$bootstrap" --to 4.4 \
	--properties=1:-any.properties
says ' 1 controller,'
says "^    sed -i .* ./-any.properties[)]"
printf '\357\273\277%s\n' node.id=2 >"$dir/marked.properties"
preflight 4 'a byte order mark before a config' --properties "$dir/marked.properties"
says '^LIKELY HARM at restart: node.id \(broker 2\)'
bash -c "$(jq -r '.findings[0].remedy' "$result")"
equal 'the remedy removes it' "$(<"$dir/marked.properties")" node.id=2
preflight 0 'the mark before a comment' --properties <(printf '\357\273\277# Kafka\nnode.id=2\n')
omits 'is harmless' LIKELY
preflight 2 'a file that is no capture' --capture "$dir/container.env"
preflight 2 'a scenario without rules' --rules <(echo '{"topics": []}')

echo '{}' >"$dir/scenario.json"
preflight 2 "the user's scenario is not overwritten" --out "$dir"

# What cannot be read is never a pass.
rules '{"match": {"api": "DescribeConfigs", "fields": {"resources.resourceType": 2}},
	"action": {"error": "UNKNOWN_TOPIC_OR_PARTITION"}}'
preflight 4 'a topic that is listed, but not described'
holds "$result" '.notChecked[0].what == "topic orders" and (.headline | startswith("Inconclusive"))'
rules '{"match": {"api": "DescribeConfigs", "node": 2, "fields": {"resources.resourceType": 4}},
	"action": {"error": "CLUSTER_AUTHORIZATION_FAILED"}}'
preflight 4 'a broker that denies access'
says 'broker 2: .*CLUSTER_AUTHORIZATION_FAILED'
rules '{"match": {"api": "DescribeConfigs", "node": 1000}, "action": {"close": true}}'
preflight 4 'an unreachable controller' --properties <(echo min.insync.replicas=2)
holds "$result" '.headline | test("1 likely harm to rule out .min.insync.replicas.;.*1 controller not read")'
holds "$result" '.findings[0] | .id == "min-isr-may-change" and .likely'
printf '%s\n' process.roles=controller node.id=1000 listeners=C://a:1 controller.listener.names=C \
	controller.quorum.voters=1000@a:1 >"$dir/controller.properties"
preflight 1 'its file shows the blocker' --properties <(echo min.insync.replicas=2) \
	--properties "$dir/controller.properties"
holds "$result" '(.headline | startswith("1 blocker for 4.4; 2 changes to review")) and .findings[0].when == "finalize"'
rules '{"match": {"api": "DescribeConfigs"}, "action": {"set": {"results.configs.synonyms.name": "vendor.config"}}}'
preflight 2 "another vendor's broker"
says 'not Apache Kafka'
rules
curl -fsS -X POST "$control/v1/nodes/2/stop" >/dev/null
preflight 1 'a broker that is down'
says '^  broker 2: it has replicas, but is offline'
stop "$pid"
preflight 3 'a cluster that is down'

# with_rights TOPIC: a cluster on which the principal may only describe the cluster and that topic.
with_rights() {
	jq -n --arg topic "$1" '{
		config: {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
		topics: [{name: "good"}, {name: "bad", config: {"segment.bytes": "65536"}}],
		acls: [["Cluster", "kafka-cluster"], ["Topic", $topic] | {resourceType: .[0], resourceName: .[1],
			principal: "User:ANONYMOUS", operations: ["Describe", "DescribeConfigs"]}]}' >"$dir/acls.json"
	start --port 0 --release 3.9 "$dir/acls.json" || exit 1
}
with_rights good
preflight 4 'a topic that ACLs hide'
says 'topic bad: .*TOPIC_AUTHORIZATION_FAILED'
with_rights '*'
rules '{"match": {"api": "DescribeLogDirs"}, "action": {"set": {"results.errorCode": 56}}}'
preflight 4 'a log directory that is offline' --to 4.0
rules
preflight 1 'the rights to describe suffice'
holds "$result" '.headline | startswith("1 blocker for 4.4; 2 changes to review")'

start_secured --release 3.9 fixtures/demo/cluster.json || exit 1
preflight 1 'a cluster that requires a login' --command-config "$dir/admin"
says '^BLOCKER at restart: segment.bytes \(topic orders\)'
says "kafka-configs.sh --bootstrap-server $bootstrap --command-config $dir/admin --alter"
omits 'the terminal shows no password' -secret
holds "$result" '.checked.brokers == 1 and .checked.topics == 2'
holds "$result" ".findings[0].remedy | contains(\"--command-config $dir/admin \")"
for file in result.json report.html scenario.json; do
	check "$file names the topic" grep -q orders "$dir/out/$file"
	expect 1 'but no password' grep -e -secret "$dir/out/$file"
done
sed s/admin-secret/wrong-secret/ "$dir/admin" >"$dir/wrong"
preflight 3 'a wrong password' --command-config "$dir/wrong"
omits 'is not shown' -secret

jq -n '{config: {"min.insync.replicas": 2},
	topics: [range(1200) | {name: "t\(.)", config: {"segment.bytes": "65536"}}]}' >"$dir/many.json"
start --port 0 --release 3.9 "$dir/many.json" || exit 1
preflight 1 'many topics with one cause'
check 'they fit a screen' test "$(wc -l <"$dir/log")" -le 33
holds "$result" '.findings[0] | (.resources | length) == 1200 and (.remedy | split("\n") | length) == 1201'
check 'they are described in batches' control_holds 'requests?api=DescribeConfigs' 'length <= 5'
start --port 0 "$dir/out/scenario.json" || exit 1
preflight 0 'the scenario starts on the new release'
holds "$result" '.from == "4.4" and .checked.topics == 1200 and .findings == []'
holds "$dir/out/scenario.json" '.config["min.insync.replicas"] == "2"'
holds "$result" '.finalize == null and (.headline | endswith("finalized, so no rollback"))'
preflight 0 'a patch release' --to 4.4.1
holds "$result" '.rollback.possible'
preflight 2 'a downgrade' --to 4.3

start --port 0 --nodes 3 --metadata-version 3.9 <(echo '{"topics": [{"name": "t", "replicationFactor": 1}]}') || exit 1
owner=$(kcat -L -J -b "$bootstrap" | jq '.topics[] | select(.topic == "t").partitions[0].leader')
retired=$((owner % 3 + 1))
preflight 0 'every node runs the new release'
holds "$result" '.finalize.ready and (.notChecked | tostring | contains("retired") | not)'
check 'the page offers the command' grep -q '<pre>kafka-features.sh' "$dir/out/report.html"
rules '{"match": {"api": "DescribeCluster", "node": 1000}, "action": {"set": {"brokers[0].brokerId": 77}}}'
preflight 4 'a controller that has left the quorum'
holds "$result" '.finalize.ready == false and
	(.findings[0] | .id == "retired-controller" and .resources == ["controller 77"])'
rules '{"match": {"api": "DescribeCluster", "node": 1000}, "action": {"error": "CLUSTER_AUTHORIZATION_FAILED"}}'
preflight 0 'the registered controllers cannot be listed'
says '^  retired controllers, which can prevent finalizing: '
rules
for id in "$owner" $retired; do curl -fsS -X POST "$control/v1/nodes/$id/stop" >/dev/null; done
preflight 1 'two brokers are offline, and one has no replica'
holds "$result" '.finalize.ready == false'
check 'the page holds the command back' grep -q '<pre># not ready: kafka-features.sh' "$dir/out/report.html"
says "^1 blocker.*broker $retired is registered but offline"
holds "$result" '.findings[0] | .id == "offline-partition" and .resources == ["topic t"]'
holds "$result" ".findings[1] | .id == \"retired-broker\" and .resources == [\"broker $retired\"]"
says "^    # only if it will never return: kafka-cluster.sh unregister --bootstrap-server .* --id $retired$"

start --port 0 --release 3.9 --nodes 3 || exit 1
# with_voters TIME...: brokers 1, 2, ... are further voters, which were last caught up at these times.
with_voters() {
	local at='topics[0].partitions[0].currentVoters' id=0 hex='' time
	for time; do
		id=$((id + 1))
		hex+=$(printf '%08x%032x%016x%016x%016x00' $id 0 1000000 "$time" "$time")
	done
	rules '{"match": {"api": "DescribeQuorum"}, "action": {"edits": [
		{"edit": "set-length", "at": "'"$at"'", "value": '$(($# + 1))'},
		{"edit": "insert", "at": "'"${at}[0]"'", "hex": "'"$hex"'"}]}}'
}
later=$(((EPOCHSECONDS + 86400) * 1000)) earlier=$(((EPOCHSECONDS - 60) * 1000))
with_voters $later $later
preflight 0 'three voters that follow the log'
with_voters $later $earlier
preflight 1 'one of them is behind'
holds "$result" '.findings[0] | .id == "no-spare-voter" and
	.detail == "cluster: 2 of 3 voters are caught up, and a majority needs 2; voter 2 is down or behind"'
with_voters $later
preflight 1 'a quorum of two'
rules '{"match": {"api": "ApiVersions"}, "action": {"delay": 900}}'
preflight 0 'three brokers that are slow to connect'
holds "$result" '.checked.brokers == 3'
finish
