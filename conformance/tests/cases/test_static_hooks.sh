#!/bin/bash
# The suite on a broker whose hooks are fixed at startup: steered validators, restart commands, registration layouts.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/target.json validators observer/restart-{lifecycle,failing}.json \
	config/{restart-refused,rolling-restart}.json \
	fetch/offsets.epoch.json mvconfig/{default,alter.delete,alter.validate-only,register.refused}.json \
	mvconfig/{restart.contents,restart.remembered,restart.reported,upgrade.static-among,upgrade.fenced}.json

broker() {
	start fixtures/scenarios/demo.json --port 0 --set "observer.JournalObserver.file=$dir/observed.jsonl" \
		--set record.validator.classes=SteeredFirst,SteeredSecond --set kit.int.min=2048 "$@" || exit 1
}
run() { "$build/conformance" run -b "${bootstrap%%,*}" --out "$dir/out" "$@"; }
# with PROFILE CASE OPTION...
with() { echo "$1" >"$dir/profile.json" && run --profile "$dir/profile.json" --only "$2" "${@:3}"; }

broker --mutant validators.reversed
expect 1 'a static chain in the wrong order' run --only validators.order
says '^validators: proposal +0 +0 +1 '
curl -sf -o /dev/null -X PUT "$control/v1/rules/text" -d '{"match": {"api": "Produce"},
	"action": {"set": {"responses.partitionResponses.recordErrors.batchIndexErrorMessage": "rejected"}}}'
expect 1 'one text for all validators hides the order' run --strict --only validators.order
says 'hides their order'
broker
expect 0 'steered validators' run --strict --only 'validators.*'
holds "$dir/out/result.json" '[.cases[] | select(.family == "validators" and .verdict == "pass")] | length >= 45'
says '^validators: proposal +[0-9]+ +0 +0 +0 +0 +0$'
says '^  validators \(KIP-729\) +pass '
says '^  validators \(kit rules\) +pass '
expect 0 'a valid static value' run --strict --only mvconfig.default --only mvconfig.alter.delete \
	--only mvconfig.alter.validate-only
expect 2 '--origin selects' run --origin proposal --only validators.failing
says 'no selected case matches --origin proposal'
expect 0 '--origin empties one glob' run --origin proposal --only validators.failing --only validators.order
equal 'a warning names it' "$(grep 'warning: --only' "$dir/log")" \
	'conformance run: warning: --only "validators.failing" selects no case of --origin proposal'

start fixtures/scenarios/demo.json --port 0 || exit 1
bootstrap=${bootstrap#*,}
expect 0 'cases restart a broker other than the tested one' run --only 'config.*restart*'
holds "$dir/out/result.json" '.target.brokerId == 2 and .counts.pass == 4'
start --port 0 --nodes 3 || exit 1
curl -sf -o /dev/null -X POST "$control/v1/nodes/2/stop"
expect 0 'and one that is running' run --only fetch.offsets.epoch

# Only the restarted broker gets the observer.
three_replicas='{"match": {"api": "CreateTopics", "fields": {"topics.replicationFactor": {"min": -1, "max": 2}}},
	"action": {"error": "POLICY_VIOLATION"}}'
broker
rules "$three_replicas"
expect 0 'a restarted broker leads its replicated topic again' run --only observer.restart-lifecycle
says 'the replication factor is 3'
rules "$three_replicas" '{"match": {"api": "ElectLeaders"}, "action": {"error": "PREFERRED_LEADER_NOT_AVAILABLE"}}'
expect 4 'no other broker is tested in its place' with '{"timeoutMs": 500}' validators.restart-empty
says '^inconclusive .*does not lead topic .*ElectLeaders returned PREFERRED_LEADER_NOT_AVAILABLE'
rules "$three_replicas" '{"match": {"api": "ElectLeaders"}, "action": {"error": "CLUSTER_AUTHORIZATION_FAILED"}}'
expect 4 'a denied election' run --only validators.restart-empty
says '^unsupported .*missing ACL: Alter on Cluster'
check 'is not repeated' control_holds rules/1 '.hits == 1'
broker
rules "$three_replicas" \
	'{"match": {"api": "Metadata"}, "action": {"set": {"topics.partitions.replicaNodes": [2, 1, 3]}}}'
expect 4 'a topic that prefers another leader' run --only validators.restart-empty
says '^unsupported .*has another preferred leader'
broker --set observer.class.name=JournalObserver
rules "$three_replicas"
expect 0 'a restart with the value that the broker has already' run --only observer.restart-lifecycle
broker

cat >"$dir/restart" <<-'SCRIPT'
	#!/bin/bash
	# restart MODE URL [record.validator.classes=VALUE]
	value=${3-=SteeredFirst,SteeredSecond}
	[ "$1" != deaf ] || value==SteeredFirst,SteeredSecond
	curl -sX POST "$2/stop"
	[ "$1" != broken ] || exit 1
	[ "$1$#" != fragile3 ] || { echo 'no start, password=sesame'; exit 1; }
	rule=${2%/nodes/1}/rules/hang
	curl -sX DELETE "$rule"
	[ "$1$#" != hanging3 ] ||
		curl -sfX PUT "$rule" -d '{"match": {"api": "DescribeConfigs"}, "action": {"blackHole": true}}'
	curl -sf "$2/start" -d "{\"config\": {\"record.validator.classes\": \"${value#*=}\"}}"
SCRIPT
restart() {
	with "{\"restart\": [\"bash\", \"$dir/restart\", \"$1\", \"$control/v1/nodes/1\"]${2:+, $2}}" \
		validators.restart-empty --cluster-wide
}
expect 0 'a restart command' restart good
expect 4 'a command that ignores its arguments' restart deaf
says 'after the restart, the broker config record.validator.classes is "SteeredFirst,SteeredSecond", expected ""'
expect 1 'a broker that starts only without the override' restart fragile
says 'the restart command failed: .*no start, password=\[hidden\]'
says "validators .* the broker does not restart with the case's plugin or config"
expect 1 'a broker that responds only without it' restart hanging '"timeoutMs": 300'
holds "$dir/out/result.json" '.cases[1].attempts[0].obstacle == "timeout"'
expect 4 'a command that only stops the broker' restart broken
says 'The restart command left the broker down'
holds "$dir/out/result.json" 'all(.cases[]; .kind != "crashed")'
broker
cat >"$dir/unclean" <<-'SCRIPT'
	#!/bin/bash
	# unclean URL [observer.class.name=VALUE [NAME=VALUE]]: reports a failed shutdown after a failing observer.
	before=$(cat "$0.observer") observer=${2-=TrafficObserver} create=${3:+'"true"'}
	echo "$observer" >"$0.observer"
	curl -sX POST "$1/stop"
	curl -sf "$1/start" -d "{\"config\": {\"observer.class.name\": \"${observer#*=}\",
		\"observer.FailingObserver.create\": ${create:-null}}}"
	[[ $before != *Failing* ]]
SCRIPT
expect 1 'a command that reports a crash in close()' \
	with "{\"restart\": [\"bash\", \"$dir/unclean\", \"$control/v1/nodes/1\"]}" observer.restart-failing \
	--cluster-wide
says '^  observers \(KIP-388\) +fail .*does not restart'
for program in false "$dir/missing"; do
	expect 4 "the command $program" with "{\"restart\": [\"$program\"]}" validators.restart-empty --cluster-wide
done
logging='"restart": ["sh", "-c", "echo $* >>'$dir'/calls", "sh", "{broker}"]'
expect 4 'no consent' with "{$logging}" validators.restart-empty
says 'runs only with --cluster-wide'
expect 4 'another broker' with "{$logging, \"bootstrap\": \"127.0.0.1:1\"}" validators.restart-empty --cluster-wide
says 'file names the broker 127.0.0.1:1, but a different address is being tested'
expect 4 'a command that restarts something else' with "{$logging}" validators.restart-empty --cluster-wide
expect 4 'cleanup reports it' "$build/conformance" cleanup -b "$bootstrap"
says 'restart it with its original configuration'
sed -i 's/classes": ""/classes": "a b"/' "$KASSAY_DATA/cases/validators/restart-empty.json"
expect 3 'a value that needs quoting' with "{$logging}" validators.restart-empty --cluster-wide
equal 'one call and its reversal' "$(paste -sd ';' "$dir/calls")" '1 record.validator.classes=;1'
sed -i 's/"a b"/"${observer.journal}"/' "$KASSAY_DATA/cases/validators/restart-empty.json"
expect 4 'a nested class' with "{$logging,"' "names": {"observer.journal": "a.B$C"}}' validators.restart-empty \
	--cluster-wide
check 'reaches the command' grep -qF 'classes=a.B$C' "$dir/calls"

# layout JSON HEX: the request with kit.int.min=10 ends with these bytes, after the previous broker epoch.
layout() {
	with "{\"staticConfigs\": $1}" mvconfig.register.refused >"$dir/log"
	holds "$dir/out/result.json" ".cases[1].steps[1].requestHex[0] | endswith(\"ffff$2\")"
}
name=0c6b69742e696e742e6d696e value=033130
layout '{}' "01001202$name${value}0000"
says '^pass +mvconfig.register.refused'
layout '{"tag": 3, "fields": ["value", "name"]}' "01031102$value${name}00"
layout '{"tag": null}' "02$name${value}000000"
expect 4 'an unrelated version 5' with '{"staticConfigs": false}' mvconfig.register.refused
says '^unsupported +mvconfig.register.refused'

# A controller that keeps static configs only from level 30.
jq '.metadataVersion = 30 | .config."kit.static.configs.level" = "30" | .configs += [{name: "late", scope: "broker",
	type: "INT", default: "4096", mvValidators: {"31": {atLeast: 1024}}}]' \
	fixtures/scenarios/demo.json >"$dir/late.json"
since='"staticConfigs": {"since": 30}'
start "$dir/late.json" --port 0 || exit 1
expect 0 'the cases run at that level' with "{$since, \"names\": {\"mv.late-config\": \"late\"}}" 'mvconfig.*'
holds "$dir/out/result.json" '[.cases[] | select(.family == "mvconfig" and .verdict == "pass")] | length == 5'
expect 0 'without a rule at the next level' with "{$since}" 'mvconfig.restart.*'
says '^pass +mvconfig.restart.contents'
says '^unsupported +mvconfig.restart.reported .*set "mv.late-config"'
start "$dir/late.json" --port 0 --metadata-version 27 || exit 1
expect 0 'below that level' with "{$since}" 'mvconfig.*'
says '^unsupported +mvconfig.restart.contents .*needs a cluster at level 30'
says '^unsupported +mvconfig.upgrade.fenced .*only from level 30'

expect 0 'requirements' "$build/conformance" requirements
says '^  mvconfig.java-api: It is a Java interface'
for member in '"restart": []' '"restart": "x"' '"staticConfigs": {"fields": ["name"]}' '"staticConfigs": true'; do
	expect 2 "$member" with "{$member}" 'sanity.*'
done
finish
