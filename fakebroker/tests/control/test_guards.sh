#!/bin/bash
# The control API's access checks, the path policy for loopback peers, and memory limits.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh

# http STATUS WHAT PATH CURL_ARGUMENT...
http() { equal "$2" "$(curl -sm 60 -o "$dir/log" -w '%{http_code}' "${@:4}" "$control$3")" "$1"; }
schema_ids() {
	http "$1" "ids.file $2" /v1/validators -X PUT -d "$(jq -n --arg file "$dir/$2" \
		'{configs: {"record.validator.classes": "SchemaId", "record.validator.SchemaId.ids.file": $file}}')"
}
journal() {
	http "$1" "journal $2" /v1/observer -X PUT -d "$(jq -n --arg file "$dir/$2" \
		'{classes: "JournalObserver", options: {"JournalObserver.file": $file}}')"
}

KASSAY_CONTROL_TOKEN=s3 start --port 0 --control-host 127.0.0.2 || exit 1
equal "--control-host" "${control%:*}" http://127.0.0.2
http 401 "no token" /v1/status
http 401 "wrong token" /metrics --oauth2-bearer s33
http 200 "right token" /v1/status --oauth2-bearer s3

acls=(--port 0 --set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer)
start "${acls[@]}" --host 0.0.0.0 --advertise 127.0.0.2 || exit 1
equal 'an authorizer keeps the other ports on loopback' "${control%:*} ${controller%:*}" 'http://127.0.0.1 127.0.0.1'
stop "$pid"
expect 2 'or needs a token' timeout 60 "$build/fakebroker" "${acls[@]}" --control-host 0.0.0.0

mkdir "$dir/allowed" "$dir/allowed-not"
echo 1 | tee "$dir"/{mine,shared,allowed/shared,allowed-not/shared} >/dev/null
chmod 644 "$dir/mine"
chmod 666 "$dir"/{.,allowed,allowed-not}/shared
echo confidential >"$dir/allowed/text"
ln -s ../shared "$dir/allowed/link"
ln -s ../absent "$dir/allowed/dangling"
mkfifo "$dir/allowed/pipe"
start --port 0 --allow-path "$dir/allowed" || exit 1
for origin in http://other.example null http://127.0.0.1:1; do
	http 403 "Origin $origin" /v1/nodes/1/stop -X POST -H "Origin: $origin"
done
http 403 "foreign Host" /v1/status -H 'Host: 127.0.0.1.other.example'
http 200 "own Origin" /v1/status -H "Origin: $control"
holds "$dir/log" '.nodes[0].running'
for file in mine allowed/shared; do schema_ids 200 $file; done
for file in shared allowed/link allowed/../shared allowed-not/shared allowed/pipe; do
	schema_ids 400 $file
	says 'SchemaId.ids.file: .*--allow-path'
done
schema_ids 400 allowed/text
omits "the error quotes nothing" confidential
ln -s pipe "$dir/allowed/1.avsc"
http 400 "a pipe in a schema directory" /v1/validators -X PUT -d "$(jq -n --arg dir "$dir/allowed" \
	'{configs: {"record.validator.classes": "PayloadSchema", "record.validator.PayloadSchema.schemas": $dir}}')"
journal 200 new
journal 200 allowed/text
journal 200 new
journal 400 mine
says 'mine exists, and a client may name only a new output file'
echo 1 >"$dir/other" && mv "$dir/other" "$dir/new"
journal 400 new
http 200 'a stop' /v1/nodes/1/stop -X POST
http 200 'a file that is new when it is named' /v1/nodes/1/start -d "$(jq -n --arg file "$dir/later" \
	'{config: {"observer.AuditObserver.file": $file}}')"
echo 1 >"$dir/later"
curl -s "$control/v1/observer" -X PUT -d '{"classes": "AuditObserver"}' >"$dir/log"
check 'is not opened once it exists' grep -q 'later exists' "$err" "$dir/log"
equal 'those files are unchanged' "$(cat "$dir"/{mine,new,later})" $'1\n1\n1'
journal 400 shared
journal 400 'allowed '
journal 400 allowed/dangling
check "nothing was created" test ! -e "$dir/absent"

# Sanitizers reserve more address space than any useful limit.
{ printf '{"topics":['; yes '{},' | head -3000000 | tr -d '\n'; printf '{}]}'; } >"$dir/huge.json"
printf '[%.0s' {1..600} >"$dir/deep.json"
if ! grep -qaE '__(a|t)san_init' "$build/fakebroker"; then
	{ head -c 5000000 "$dir/huge.json"; printf '{}]}'; } >"$dir/large.json"
	limited() (ulimit -v 200000 && exec timeout 60 "$@")
	for command in "fakebroker --check" "loadgen run" "conformance run --profile"; do
		# shellcheck disable=SC2086 # a program and its arguments
		expect 3 "$command without memory" limited "$build"/$command "$dir/large.json"
		says 'out of memory'
	done
	ulimit -Sv 1000000
fi
expect 2 "too many values in a file" timeout 60 "$build/fakebroker" --check "$dir/huge.json"
says 'limit of 2000000 values'
start --port 0 --set kit.log.total.max.bytes=3000000 || exit 1
ulimit -Sv hard
http 400 "too many values in a body" /v1/rules/a -X PUT --data-binary "@$dir/huge.json"
says 'limit of 500000 values'
http 400 "too deep a body" /v1/rules/a -X PUT --data-binary "@$dir/deep.json"
says 'depth limit of 512'

echo kept | kcat -b "$bootstrap" -P -t small
for topic in a b c; do seq -f '%01000g' 2000 | kcat -b "$bootstrap" -P -t $topic -X batch.num.messages=50; done
http 200 status /v1/status
holds "$dir/log" '.logMemory | .bytes > 2000000 and .bytes <= .limit and .evictedBatches > 0'
http 200 "a large log" /v1/partitions/a/0
holds "$dir/log" '.logStartOffset > 0 and .logEndOffset == 2000 and .droppedByLimit > 0'
equal "a small log is spared" "$(timeout 60 kcat -b "$bootstrap" -C -t small -c 1 -q)" kept
check "eviction is logged" grep -q 'kit.log.total.max.bytes.*their oldest batches' "$err"
finish
