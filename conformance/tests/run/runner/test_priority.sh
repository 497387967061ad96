#!/bin/bash
# A basic that waits in vain does not hold up the first table.
cd "$(dirname "$0")/../../../.." || exit 2
. fixtures/tests/checks.sh
only_cases sanity/{target,commit}.json records/crc.mismatch.json offsets/store.none.json
echo '{"timeoutMs": 300}' >"$dir/quick.json"
start --port 0 || exit 1
rules '{"match": {"api": "OffsetCommit"}, "action": {"blackHole": true}}'
expect 1 'OffsetCommit gets no response' "$build/conformance" run -b "$bootstrap" --profile "$dir/quick.json"
sed -i '/^fail  *sanity.commit/q' "$dir/log"
says '^Does it reject what it must\? So far:'
says '^  invalid records +pass '
says '^fail +sanity.commit'
finish
