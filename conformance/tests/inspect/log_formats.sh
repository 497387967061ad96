# shellcheck shell=bash
# The forms in which people have a log.

log_formats() {
	printf '%s\n' journald journald-iso journald-json docker docker-file compose kubectl cri json-lines json-array \
		formatted-array strings cloudwatch insights journald-bytes gzip utf-16 utf-16be truncated
}

# log_as FORMAT: converts standard input.
log_as() {
	local time=2026-01-31T10:00:00.123456789Z
	case $1 in
	journald) sed 's/^/Jan 31 10:00:00 node-1 kafka-server-start.sh[812]: /' ;;
	journald-iso) sed 's/^/2026-01-31T10:00:00+0100 node-1 kafka[812]: /' ;;
	journald-json) jq -Rc '{_CMDLINE: "java kafka.Kafka server.properties", MESSAGE: ., _PID: "812"}' ;;
	docker) sed "s/^/$time /" ;;
	docker-file) jq -Rc '{log: (. + "\n"), stream: "stdout", time: "'$time'"}' ;;
	compose) sed "s/^/kafka-1  | $time /" ;;
	kubectl) jq -Rc '{message: .}' | sed "s|^|[pod/kafka-0/kafka] $time |" ;;
	cri) jq -Rr '"'$time' stdout P \(.[:20])\n'$time' stdout F \(.[20:])"' ;;
	json-lines) jq -Rc '{"@timestamp": "'$time'", message: ., tags: ["a", "b"]}' ;;
	json-array) jq -Rc '{message: .}' | jq -sc . ;;
	formatted-array) jq -Rc '{host: "node 1", textPayload: .}' | jq -s . ;;
	strings) jq -R . | jq -sc . ;;
	cloudwatch) jq -Rc '{timestamp: 1769853600000, message: .}' | jq -sc '{events: .}' ;;
	insights) jq -R '[{field: "@timestamp", value: "2026-01-31 10:00:00.000"}, {field: "@message", value: .}]' ;;
	journald-bytes)
		sed 's/^/\x1b[0m/' | od -An -v -tu1 -w1 | jq -sc 'implode | split("\n")[] | {MESSAGE: explode}'
		;;
	gzip) gzip ;;
	utf-16) sed 's/$/\r/' | iconv -f UTF-8 -t UTF-16 ;;
	utf-16be) { printf '\xfe\xff' && iconv -f UTF-8 -t UTF-16BE; } | gzip ;;
	truncated) head -c 2000000 /dev/zero && cat ;;
	esac
}
