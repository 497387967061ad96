#!/bin/bash
# The program as a user runs it, on a fakebroker: verdicts, exit codes, what lies in the output directory.
cd "$(dirname "$0")/../.." || exit 2
. fixtures/tests/checks.sh
there() { if [ -s "$1" ]; then ok "${1#"$dir"/} is there"; else bad "${1#"$dir"/} is not there"; fi; }

# demo OPTION...: the demo's fakebroker, in place of one that runs; sets at. Silence counts after 2 s instead of 9.
demo() {
	[ ${#pids[@]} = 0 ] || stop "$pid"
	start fixtures/scenarios/demo.json --set "observer.JournalObserver.file=$dir/observed.jsonl" --port 0 \
		--set broker.session.timeout.ms=2000 "$@" || exit 1
	at=${bootstrap%%,*}
}
demo
run() { "$build/conformance" run --bootstrap-server "$at" --seed 1 "$@"; }

for command in list requirements lint; do expect 0 "$command" "$build/conformance" $command; done
ln -s "$PWD/fixtures" "$dir/fixtures"
only_cases sanity/target.json records/{crc,codec}'*' 'validators/first-record*' registration \
	mvconfig/{alter,register}'*' \
	config 'features/walk*' 'configs/*unknown-operation*' compaction

expect 0 'a run with every format' run --only 'records.*' --strict --out "$dir/all" --format tap --format junit
for file in result.json report.html result.tap junit.xml; do there "$dir/all/$file"; done
expect 0 'one at a time, too' run --jobs 1 --only 'records.crc.*'
expect 0 'TAP on standard output' run --only 'records.crc.mismatch@v9' --format tap
says '^ok 2 - records.crc.mismatch@v9$'
expect 2 'no case is an error' run --only 'records.crc.mismach'
says 'did you mean "records.crc.mismatch"'
expect 2 'what is to be left out must be there' run --only 'sanity.*' --skip 'registraton.*'
says '^conformance run: --skip "registraton.\*" matches no case; did you mean "registration.\*"\?$'
expect 2 'one glob of two' run --only 'sanity.*' --only nope
says '^conformance run: --only "nope" matches no case'
expect 2 'list has the same rule' "$build/conformance" list --only nope
says '^conformance list: --only "nope" matches no case; `conformance list` shows all cases$'
expect 2 'no broker is an error' "$build/conformance" run
expect 3 'a broker that is not there' "$build/conformance" run --bootstrap-server 127.0.0.1:1
expect 4 'nothing but what is left out' run --only 'records.crc.*' --skip 'records.*' --skip 'sanity.*'
expect 0 'a case is left out' run --only 'records.crc.*' --skip 'records.crc.mismatch@v9'
says '^disabled +records.crc.mismatch@v9'

# A name that is not what the profile says makes cases fail.
echo '{"names": {"validator.non-empty": "AllowAll"}}' >"$dir/wrong.json"
expect 1 'a failure' run --profile "$dir/wrong.json" --only validators.first-record --out "$dir/red"
says '^fail +validators.first-record  step 1 produce: errorCode: expected INVALID_RECORD \(87\), got NONE \(0\)$'
red=$dir/red/failures/validators.first-record
for file in case.json result.json repeat.sh 1-produce.request 1-produce.request.hex 1-produce.response; do
	there "$red/$file"
done
expect 0 'the folder of a failure runs again, with the right names' "$build/conformance" replay "$red" \
	--bootstrap-server "$at"
expect 0 'what failed runs again, with the right names' run --rerun "$dir/red/result.json"
says '^pass +validators.first-record'
cat >"$dir/known.json" <<-'X'
	{"names": {"validator.non-empty": "AllowAll"}, "capabilities": {"validators": true},
	 "expectedFailures": [{"case": "validators.first-record", "message": "step 1 produce: errorCode",
	  "why": "issue 1"}]}
X
expect 0 'a failure that is expected' run --profile "$dir/known.json" --only validators.first-record
says '^xfail +validators.first-record'
says '^pass +profile.validators'
sed 's/"AllowAll"/"NonEmptyValue"/; s/true/false/' "$dir/known.json" >"$dir/stale.json"
expect 1 'a pass that is not expected, a claim that is wrong' run --profile "$dir/stale.json" \
	--only validators.first-record
says '^xpass +validators.first-record'
says '^fail +profile.validators'
echo '{"names": {"validator.non-empty": null}}' >"$dir/none.json"
expect 4 'a name that the target does not have' run --profile "$dir/none.json" --only validators.first-record
says '^unsupported +validators.first-record  the case needs the name of a plugin or config: set "validator.non-empty"'
echo '{"capabilitis": {}}' >"$dir/bad.json"
expect 2 'a profile that is not right' run --profile "$dir/bad.json"
says 'bad.json:1: .*unknown member "capabilitis"; did you mean "capabilities"'
echo '{"disabled": ["sanity.*", "registraton.*"]}' >"$dir/bad.json"
expect 2 'a glob of a profile that fits nothing' run --profile "$dir/bad.json"
says 'bad.json:1: \$.disabled\[1\]: "registraton.\*" matches no case; did you mean "registration.\*"\?$'
echo '{"expectedFailures": [{"case": "records.crc.mismach", "message": "", "why": "x"}]}' >"$dir/bad.json"
expect 2 'nor one that is expected to fail' run --profile "$dir/bad.json"
says 'bad.json:1: \$.expectedFailures\[0\].case: "records.crc.mismach" matches no case; did you mean'

for file in fixtures/incidents/*.json; do
	id=$(basename "$file" .json)
	expect 0 "incident $id" "$build/conformance" replay "$id" --bootstrap-server "$at"
	says '^pass$'
done
rules '{"match": {"api": "Produce"}, "action": {"ackWithoutApply": true}}'
expect 1 'an incident that fails, but whose log is served' "$build/conformance" replay S15 --bootstrap-server "$at"
says '^log check .* -- as expected$'
equal 'ends with the failure' "$(tail -n 1 "$dir/log" | cut -d: -f1)" fail
rules '{"match": {"api": "Fetch"}, "action": {"close": true}}'
expect 1 'an incident whose records cannot be read' "$build/conformance" replay S15 --bootstrap-server "$at"
says '^read back .* NOT AS EXPECTED'
# Only the log check asks for this many bytes.
rules '{"match": {"api": "Fetch", "fields": {"topics.partitions.partitionMaxBytes": 2147483647}},
	"action": {"close": true}}'
expect 1 'an incident whose log is not served' "$build/conformance" replay S15 --bootstrap-server "$at"
equal 'ends with that failure' "$(tail -n 1 "$dir/log")" 'fail: see the log check above'
rules
expect 2 'an incident that there is not' "$build/conformance" replay S99 --bootstrap-server "$at"
expect 0 'probe' "$build/conformance" probe --bootstrap-server "$at" --write "$dir/probed.json"
expect 2 'probe into a profile that it was not given' "$build/conformance" probe -b "$at" --write "$dir/probed.json"
(umask 077 && echo '{"disabled": ["sanity.*"], "capabilities": {"observer": false}}' >"$dir/mine.json")
expect 0 'probe into its own' "$build/conformance" probe -b "$at" --profile "$dir/mine.json" --write "$dir/mine.json"
holds "$dir/mine.json" '.disabled == ["sanity.*"] and .capabilities.observer == false and .capabilities.validators'
equal 'which stays private' "$(stat -c %a "$dir/mine.json")" 600
ln -s linked.json "$dir/link.json"
expect 0 'probe through a link' "$build/conformance" probe --bootstrap-server "$at" --write "$dir/link.json"
there "$dir/linked.json"
expect 0 'probe to a pipe' bash -c '"$0" probe -b "$1" --write /dev/stdout | grep \"capabilities\"' \
	"$build/conformance" "$at"
expect 0 'a probed profile runs' "$build/conformance" run --profile "$dir/probed.json" --only 'sanity.*'
expect 0 'the matrix' "$build/conformance" report "$dir/all/result.json" "$dir/red/result.json" --out "$dir/matrix"
there "$dir/matrix/report.html"
expect 2 'a file that is no result' "$build/conformance" report "$dir/bad.json" --out "$dir/matrix"
expect 0 'list --edits' "$build/conformance" list --edits
says '^set-length +at value'
expect 0 'show' "$build/conformance" show records.crc.mismatch
expect 2 'show what is not there' "$build/conformance" show records.crc.mismach

expect 2 'lint of what are no cases' "$build/conformance" lint --data "$dir"
expect 2 'run with an output directory that is a file' run --only 'sanity.*' --out "$dir/bad.json"
says '^conformance run: .*/bad.json: is a file, not a directory$'
expect 2 'report, too' "$build/conformance" report "$dir/all/result.json" --out "$dir/bad.json"
says '^conformance report: .*/bad.json: is a file, not a directory$'
expect 2 'capture into a directory' "$build/conformance" capture -b "$at" --topic t --offset 0 --out "$dir"
says '^conformance capture: .*: is a directory, not a file$'

# A few cases are enough to see what the command does; with all of them it takes minutes under ThreadSanitizer.
mkdir -p "$dir/few/cases/fetch"
(cd conformance && cp -r --parents requirements profiles mutants cases/sanity cases/*/{crc,size,order,default}.* \
	"$dir/few")
mutants() { "$build/conformance" mutants --data "$dir/few" "$@"; }
expect 0 'three mutants' mutants --only records.crc-before-size --only validators.reversed --only frames.limit-inclusive
says '^ok +validators.reversed  detected by 1 case\(s\)$'
says '^3 of 3 mutants, [0-9]+ cases: exactly the expected cases fail under each mutant$'
sed -i 's/"validators.order"/"validators.default"/' "$dir/few/mutants/validators.json"
expect 1 'a mutant that is not as listed' mutants --only validators.reversed
says '^ +expected to fail, but passed  validators.default$'
says '^ +failed unexpectedly  validators.order$'
sed -i 's/"validators.default"/"validators.ordr"/' "$dir/few/mutants/validators.json"
expect 1 'lint of a list with an unknown case' "$build/conformance" lint --data "$dir/few"
says 'unknown case "validators.ordr"; did you mean "validators.order"'
expect 2 'no mutant is an error' mutants --only 'records.crc-*' --only 'records.crc-befor-size'
says 'matches no mutant; did you mean "records.crc-before-size"'
cat >"$dir/dies" <<-X
	#!/bin/sh
	case "\$*" in *--mutant*) ;; *) exec "$build/fakebroker" "\$@" ;; esac
	trap '' TERM
	printf 'first\nthe\001last\n' >&2
	echo 'ready bootstrap=127.0.0.1:1'
	kill -s SEGV \$\$
X
chmod +x "$dir/dies"
expect 3 'a mutant that dies' mutants --fakebroker "$dir/dies" --only records.crc-before-size
says '^error +records.crc-before-size  the fakebroker was ended by signal 11$'
says '^ +\| first$'
says '^ +\| the\?last$'
expect 3 'no program' mutants --fakebroker "$dir/nosuch"
says '^conformance mutants: .*/nosuch: No such file or directory$'
expect 3 'a folder' mutants --fakebroker "$dir"
says '^conformance mutants: .*: is a directory, not a program$'
expect 3 'another program' mutants --fakebroker "$(type -P true)"
says '^conformance mutants: .*/true is not a fakebroker: `--list mutants --json` returned no entries$'
expect 2 'a mutant that there is not' "$build/fakebroker" --mutant validators.reverse --check
says 'unknown mutant "validators.reverse"; did you mean "validators.reversed"'

kill -0 "$pid" || bad 'the broker is gone'
capture() { "$build/conformance" capture -b "$at" --topic orders "$@"; }
echo precious >"$dir/kept"
expect 3 'capture beyond the end' capture --offset 99999999 --out "$dir/new"
says 'orders-0 at offset 99999999: Fetch failed with OFFSET_OUT_OF_RANGE'
check 'leaves no file' test ! -e "$dir/new"
expect 2 'capture into a file that exists' capture --offset 0 --out "$dir/kept"
equal 'leaves that file' "$(cat "$dir/kept")" precious
expect 2 'capture of a topic that is not there' "$build/conformance" capture -b "$at" --topic nosuch --offset 0 \
	--out "$dir/new"
says 'cannot find the leader of partition nosuch-0: UNKNOWN_TOPIC_OR_PARTITION'
expect 2 'capture of a name that no topic has' capture --topic "$(printf 'x%.0s' {1..250})" --offset 0 --out "$dir/new"
expect 2 'capture from what is no address' "$build/conformance" capture -b 127.0.0.1:99999 --topic t --offset 0 \
	--out "$dir/new"

expect 4 'what is destructive waits to be asked for' run --only '*.walk'
says '^disabled +features.walk  destructive: runs only with --destructive$'
expect 0 'and does no harm here' run --only '*.hostile.*' --only '*.unknown-operation' --destructive
says '^pass +registration.hostile.empty-name$'
demo --metadata-version 7
expect 0 'all levels, with configs that are illegal at some' run --only 'config.*' \
	--destructive --strict --out "$dir/walk"
says '^pass +config.walk$'
asked=$(jq '[.cases[] | select(.id == "config.walk") | .steps[] | .got.asked // 0] | add' "$dir/walk/result.json")
if [ "$asked" -ge 4000 ]; then ok "it asked $asked times"; else bad "it asked $asked times only"; fi
demo --metadata-version 7
expect 0 'all levels, as Kafka has them' run --only features.walk --destructive --strict
says '^pass +features.walk$'
demo --set kit.registration.version=4
expect 4 'an old controller is not sent what it does not list' run --only 'mvconfig.register.*'
says '^unsupported +mvconfig.register.refused  .*the controller lists BrokerRegistration versions 0 to 4 \('

demo --release 4.1
expect 0 'a level that the release does not have' run --only 'mvconfig.alter.*'
says '^unsupported +mvconfig.alter.refused  ApiVersions lists metadata.version levels 7 to 27, not 28$'
says '^pass +mvconfig.alter.no-rule$'
demo --metadata-version 13
expect 0 'a level that is too low for a case' run --only 'registration.*'
says '^  unsupported, [0-9]+ cases?: metadata.version is at level 13, but the case needs'
omits 'hints about the scenario, which is all there' 'start the fakebroker with'
expect 4 'a feature that is off' "$build/conformance" replay S24 --bootstrap-server "$at"
says '^unsupported: elr: ApiVersions lists no finalized eligible.leader.replicas.version$'
stop "$pid"
start --port 0 --set log.cleaner.min.compaction.lag.ms=60000 --set log.cleaner.delete.retention.ms=0 \
	--set log.message.timestamp.type=LogAppendTime --set compression.type=zstd || exit 1
at=$bootstrap
expect 0 'defaults of a broker are no fault of its compaction' run --only 'compaction.*' --strict
stop "$pid"
start --port 0 || exit 1
at=$bootstrap
expect 4 'a fakebroker without the scenario' run --only 'mvconfig.alter.*'
says '^To test more, start the fakebroker with the bundled scenario demo.json$'
check 'the scenario opens as printed' test -f "$(sed -n 's/^That scenario is //p' "$dir/log")"
expect 0 'its probe' "$build/conformance" probe --bootstrap-server "$at"
says '^To test more, .*demo.json, --nodes 3, --set observer.*=FILE$'
curl -sX POST "$control/v1/clock" -d '{"advance": -86400000}' >/dev/null
expect 1 'a clock that is a day behind' run --only 'records.codec.*' --skip 'sanity.*'
says '^[0-9]+ cases failed with INVALID_TIMESTAMP: check that the clocks of this machine and the broker are in sync$'
stop "$pid"
start --port 0 --controller-port 0 --release 3.9 || exit 1
at=$bootstrap
expect 0 'an earlier release' run --only registration.heartbeat.session
says '^the broker was detected as an older Kafka release, .* listed in kafka-3.9.json and .* failures$'
echo '{"timeoutMs": 10000, "expectedFailures": []}' >"$dir/own.json"
expect 0 "a user's profile adds to it" run --only registration.heartbeat.session --profile "$dir/own.json"
says '^the broker was detected as an older Kafka release'
echo '{"expectedFailures": [{"case": "registration.*", "kind": "crashed", "why": "other"}]}' >"$dir/own.json"
expect 1 'and comes first' run --only registration.heartbeat.session --profile "$dir/own.json"
says '^1 of the 1 failures is listed in .*; .* as expected, run with --profile .*/profiles/kafka-3.9.json$'
expect 0 'with its profile' run --only registration.heartbeat.session --profile conformance/profiles/kafka-3.9.json \
	--data conformance
omits 'no hint' 'with --profile'

echo '{' >"$dir/few/cases/broken.json"
expect 0 'an incident needs no case' "$build/conformance" replay S03 -b "$at" --data "$dir/few"
expect 2 'a case is compared with the bundled cases' "$build/conformance" replay "$red" -b "$at" --data "$dir/few"
says 'broken.json:[0-9]+: '
rm "$dir/few/cases/broken.json"

# Of what cannot be read there is no end to go on from.
cat >"$dir/few/cases/fetch/unreadable.json" <<-'X'
	{"id": "fetch.unreadable", "title": "A batch that cannot be read is told once",
	 "requirements": ["fetch.offset"], "topics": {"topic": {}},
	 "steps": [
	  {"produce": {"topic": "$topic", "batches": [{"records": [{"value": "a"}]}]}, "expect": {"error": "NONE"}},
	  {"produce": {"topic": "$topic", "batches": [{"records": [{"value": "b"}], "count": 2, "crc": "fix"}]},
	   "expect": {"error": "NONE"}},
	  {"fetch": {"topic": "$topic", "offset": 0, "toEnd": true},
	   "expect": {"error": "NONE",
	    "body": {"records": [{"offset": 0}, {"offset": 1}, {"unreadable": {"$any": true}}]}}}]}
X
stop "$pid"
start --port 0 --lax || exit 1
at=$bootstrap
expect 0 'a batch that cannot be read is told once' run --data "$dir/few" --only fetch.unreadable
says '^pass +fetch.unreadable$'

# refuse API ERROR: a rule in place of the one before.
refuse() {
	curl -sX PUT "$control/v1/rules/refuse" -d '{"match": {"api": "'"$1"'"}, "action": {"error": "'"$2"'"}}' \
		>/dev/null
}

# A fetch that is refused does not say that a record is gone.
cat >"$dir/few/cases/fetch/refused.json" <<-'X'
	{"id": "fetch.refused", "title": "A refusal is no proof", "requirements": ["fetch.offset"],
	 "topics": {"topic": {"configs": {"cleanup.policy": "compact"}}},
	 "steps": [{"produce": {"topic": "$topic", "batches": [{"records": [{"key": "a", "value": "1"}]}]},
	            "expect": {"error": "NONE"}},
	           {"compact": {"topic": "$topic", "gone": 0},
	            "expect": {"error": "CORRUPT_MESSAGE", "body": {"gone": false}}}]}
X
jq '.id = "fetch.beyond" | del(.steps[0])' "$dir/few/cases/fetch/refused.json" >"$dir/few/cases/fetch/beyond.json"
expect 3 'a record beyond the end proves nothing' run --data "$dir/few" --only fetch.beyond
says '^error +fetch.beyond  step 1 compact: "gone": there is no record at offset 0; the log ends at 0$'
jq '.id = "fetch.kept" | .topics.topic = {}' "$dir/few/cases/fetch/refused.json" >"$dir/few/cases/fetch/kept.json"
expect 3 'a topic that is not compacted' run --data "$dir/few" --only fetch.kept
says '^error +fetch.kept  step 2 compact: the fakebroker.s control API returned HTTP status 409: [^{}?]+$'
refuse Fetch CORRUPT_MESSAGE
expect 1 'a refusal is no proof' run --data "$dir/few" --only fetch.refused --skip 'sanity.*'
says '^fail +fetch.refused  step 3 readBack: '
refuse DescribeConfigs CLUSTER_AUTHORIZATION_FAILED
expect 0 'a probe that may not see configurations' "$build/conformance" probe --bootstrap-server "$at"
says 'DescribeConfigs of broker 1: CLUSTER_AUTHORIZATION_FAILED \(31\)'
refuse DescribeQuorum CLUSTER_AUTHORIZATION_FAILED
expect 0 'nor the quorum' "$build/conformance" probe --bootstrap-server "$at"
says 'DescribeQuorum returned CLUSTER_AUTHORIZATION_FAILED \(31\)'

finish
