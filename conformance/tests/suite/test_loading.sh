#!/bin/bash
# A run parses the steps of only the files that it selects from, and treats a case by its requirements, not by its id.
cd "$(dirname "$0")/../../.." || exit 2
. fixtures/tests/checks.sh
c=$build/conformance

start --port 0 --mutant records.crc-unchecked || exit 1
for id in records.mine acme.mine; do
	jq --arg id $id '.id = $id' conformance/cases/records/crc.mismatch.json >"$dir/$id.json"
done
jq '.id = "records.delivery" | .requirements |= ["produce.delivery"] + .' conformance/cases/records/crc.mismatch.json \
	>"$dir/delivery.mine.json"
only_cases sanity/target.json 'produce/codec.*' produce/topics.json produce.table.json
cp "$dir"/*.mine.json "$KASSAY_DATA/cases"
for id in records.mine acme.mine records.delivery; do
	expect 1 "$id detects the mutant" "$c" run -b "$bootstrap" --only $id
	says 'Does it reject what it must'
	says 'invalid records .*(fail|FAIL|NO)'
done

cat >"$KASSAY_DATA/cases/odd.json" <<'EOF'
{"id": "acme.odd", "title": "\"steps\": [{", "requirements": ["produce.delivery"], "workflow": "produce", "core": true,
 "steps": [{"pasue": {"ms": "]\\\"]"}}], "cleanup": [{"pause": {"ms": 1}}], "versions": {"Produce": [3, 9]}}
EOF
expect 0 'the steps of another file are not parsed' "$c" run -b "$bootstrap" --only produce.topics \
	--skip 'acme.odd@v9'
expect 2 'those of a selected case are' "$c" run -b "$bootstrap" --only 'acme.odd@v3'
says 'odd.json:2.*unknown verb "pasue"'
expect 2 'and all of them without a selection' "$c" run -b "$bootstrap"
says 'unknown verb "pasue"'

sed -i 's/"pasue": {"ms": .*}}\], "cleanup"/"pause": {"ms": 1}}], "cleanup"/' "$KASSAY_DATA/cases/odd.json"
cp "$KASSAY_DATA/cases/odd.json" "$KASSAY_DATA/cases/twin.json"
expect 2 'a duplicate id is found in unselected files' "$c" run -b "$bootstrap" --only produce.topics
says 'twin.json:1.*duplicate case id'
echo '{"steps": [{}],
 "id": 1,}' >"$KASSAY_DATA/cases/twin.json"
expect 2 'so is another error outside the steps' "$c" run -b "$bootstrap" --only produce.topics
says 'twin.json:2.*trailing comma'

finish
