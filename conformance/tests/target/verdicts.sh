# shellcheck shell=bash
# worse_verdicts REFERENCE RESULT: prints the cases that pass strictly in the first result.json, and are judged
# otherwise in the second. A set-up may keep a case from running, but must not change what it finds.
worse_verdicts() {
	jq -rn 'input as $reference | ([$reference.cases[] | {key: .id, value: .verdict}] | from_entries) as $before |
		input | .cases[] |
		select($before[.id] == "pass" and (.verdict | IN("pass", "xfail", "unsupported", "disabled") | not)) |
		"\(.verdict) \(.id): \(.reason)"' "$1" "$2" || echo 'the results cannot be compared'
}
