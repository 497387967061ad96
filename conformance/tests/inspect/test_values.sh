#!/bin/bash
# Single values against a schema, and values that have passed through a string.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
mkdir "$dir/schemas"
avro=$dir/schemas/1.avsc json=$dir/schemas/2.json proto=$dir/m.proto
echo '{"type": "record", "name": "R", "fields": [{"name": "s", "type": "string"}, {"name": "n", "type": "long"}]}' \
	>"$avro"
echo '{"properties": {"id": {"type": "integer"}}}' >"$json"
echo 'syntax = "proto3"; message M { string s = 1; int64 n = 2; bytes b = 3; }' >"$proto"

# value CODE TEXT OPTION...
value() { expect "$1" "$2" "$build/conformance" inspect <(echo "$2") "${@:3}"; }
for text in 04686902 '04 68 69 02' '<Buffer 04 68 69 02>' '[4, 104, 105, 2]' "b'\\x04hi\\x02'" BGhpAg== \
	'00000000: 0468 6902  .hi.'; do
	value 0 "$text" --schema "$avro"
	says '"s": "hi", "n": 1'
done
says 'checked as one value'
printf '\4hi\2' >"$dir/value.bin"
expect 0 'a binary file' "$build/conformance" inspect "$dir/value.bin" --schema "$avro"
value 2 04686902
value 1 08686902 --schema "$avro"
says 's: the data ends after 3 of 4 bytes'
value 0 000000000104686902 --schemas "$dir/schemas"
value 1 000000000108686902 --schemas "$dir/schemas"
value 0 0a0268691001 --schema "$proto"
value 0 '{"id": 1}' --schema "$json"
value 0 "b'{\"id\": 1}'" --schema "$json"
value 1 '{"id": "1"}' --schema "$json"
says 'id: expected an integer'
value 1 '{"id": 1' --schema "$json"
says 'the text ends'
value 0 '{"id": 1, "title": "a", "steps": []}' --schema "$json"
echo '{"id": 1, "title": "a' >"$dir/value.json"
expect 1 'a cut value in a .json file' "$build/conformance" inspect "$dir/value.json" --schema "$json"

converted='probably converted to text'
value 0 06efbfbd02 --schema "$avro"
value 1 06efbfbd --schema "$avro"
omits 'U+FFFD in a string is no cause' "$converted"
value 1 efbfbd01686902 --schema "$avro"
says "is negative.*$converted"
value 1 00000000efbfbd04686902 --schemas "$dir/schemas"
says "unknown schema id 239.*$converted"
value 4 0a02686910efbfbd01 --schema "$proto"
says "$converted"
value 4 1a0441efbfbd --schema "$proto"
value 0 1a04ffefbfbd --schema "$proto" # by chance, in bytes that are no text

start --port 0 || exit 1
printf '\0\12|\0\357\277\275\1|\0\357\277\275\47|' | kcat -b "$bootstrap" -P -t t -D '|'
expect 4 'converted values that still parse' "$build/conformance" scan -b "$bootstrap" -t t --schema "$avro"
says "$converted.*\\(2 in total\\); the first is at partition 0, offset 1"
finish
