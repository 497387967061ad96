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
	'"BGhpAg=="' '\x04686902' '"\\x04686902"' '00000000: 0468 6902  .hi.'; do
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

# Dumps of several rows, and text around a value. Without its last byte, each must be invalid.
printf '\50twenty letters long.\2' >"$dir/whole"
head -c 21 "$dir/whole" >"$dir/cut"
quotations() {
	local list
	list=$(od -An -v -tu1 "$1" | xargs | tr ' ' ,)
	texts=("$(od -A x -t x1z "$1")" "$(od -x "$1")"
		"{\"topic\":\"t\",\"offset\":3,\"key\":\"a2V5LTEyMzQ1Njc4OQ==\",\"value\":\"$(base64 "$1")\"}"
		"$(od -An -tx1 "$1")" "$(od -A x -t x1 "$1" | sed 's/^/12:00:00 DEBUG /')"
		"$(jq -n "{type: \"Buffer\", data: [$list]}")"
		"$(jq -nc "{key: [4, 104, 105, 2], value: [$list]} | map_values({type: \"Buffer\", data: .})")"
		"2026-03-01 12:00:00 ERROR Error deserializing the payload: $(basenc --base16 "$1")")
}
quotations "$dir/whole"
for text in "${texts[@]}"; do
	value 0 "$text" --schema "$avro"
	says '"s": "twenty letters long.", "n": 1'
done
quotations "$dir/cut"
for text in "${texts[@]}"; do
	value 1 "$text" --schema "$avro"
	says 'n: the data ends'
done
value 2 "$(od -A x -t x1 -w4 "$dir/whole" | sed 3d)" --schema "$avro"
says 'begins at offset 0xc'
value 2 'got <Buffer 28 74 77 65 6e 74 79 20 6c 65 ... 12 more bytes>' --schema "$avro"
value 2 'before [4, 104, 105, 2] and after [4, 104, 105, 4]' --schema "$avro"
value 2 '{"topic": "t", "offset": 3, "value": {"s": "hi", "n": 1}}' --schema "$avro"
value 2 'ConsumerRecord(topic = t, offset = 3, value = [B@6d06d69c)' --schema "$avro"
for text in '"CGhpAg=="' '\x08686902'; do
	value 1 "$text" --schema "$avro"
	says 's: the data ends after 3 of 4 bytes'
done

# A rendering gets no verdict, even if it or one of its fields happens to be valid. Its bytes do get one.
echo '{"type": "record", "name": "L", "fields": [{"name": "a", "type": "long"}, {"name": "s", "type": "string"}]}' \
	>"$dir/long.avsc"
for schema in "$avro" "$proto" "$dir/long.avsc"; do
	for text in '{"s": "hi", "n": 1}' '{"a":1,"s":"abcd"}' '{"name": "x", "list": [1, 2, 3, 4]}' \
		'Struct{s=hi,n=x}'; do
		value 2 "$text" --schema "$schema"
		says 'seems to be a rendering'
	done
done
value 1 "$(printf '{"s": "hi", "n": 1}' | base64)" --schema "$proto"
value 1 '{"topic": "t", "offset": 3, "payload": "{\"id\": \"1\"}"}' --schema "$json"
says 'id: expected an integer'

for ending in 0a 0d0a; do
	value 1 0a026869$ending --schema "$proto"
	says 'valid without the line ending after it.*at byte 4'
done
value 1 0a0468690a --schema "$proto"
omits 'a cut value that ends with one' 'line ending'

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
