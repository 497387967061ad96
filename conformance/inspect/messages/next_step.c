#include "conformance/inspect/messages/next_step.h"

#include <inttypes.h>
#include <string.h>

#include "lib/text/shell.h"

#define PROXY_PORT "19092"
#define PROXY "fakebroker --upstream BROKER --port " PROXY_PORT " --record session.pcap"
#define SAVE_POSITION                                                                                                 \
	"If a consumer always stops at one offset, scan's --to-incident FILE, with --group or --from, saves the log " \
	"there for a test."
#define TOOL(name) "kafka-" name ".sh --bootstrap-server BROKER "

/* In a command, %t is the topic, %g the group, %d the log directory, %f the properties file, %c the config, and %p the
 * options for the partition and offset. */
static const struct {
	const char *command, *if_clean;
} steps[] = {
	[CF_NEXT_SCAN] = {"conformance scan -b BROKER -t %t%p",
			  "If no record is invalid or unusual, the stored batches are intact. The client may still "
			  "not expect their format, codec or headers, which scan lists. " SAVE_POSITION},
	[CF_NEXT_SCAN_SCHEMAS] =
		{"conformance scan -b BROKER -t %t%p --schema-registry URL",
		 "If no record is invalid, the records fit their own schemas. The consumer then has "
		 "another registry, deserializer or schema; --reader-schema FILE checks its Avro schema."},
	[CF_NEXT_RECORD] = {PROXY, "If the recording has nothing wrong, the error did not recur, or the client raised "
				   "it without sending a request."},
	[CF_NEXT_CONFIGS] = {TOOL("configs") "--describe --all --topic %t",
			     "If the topic's configs allow the batch, the limit is the client's own or a proxy's."},
	[CF_NEXT_FILES] =
		{"conformance inspect --quiet %d",
		 "If the files are intact, the broker has already rebuilt them, or the cause is outside them: "
		 "check the disk's space, the permissions, the limit of open files and other processes."},
	[CF_NEXT_RELEASE] = {"conformance inspect --quiet --release RELEASE %d",
			     "RELEASE is the one that failed to start."},
	[CF_NEXT_PROPERTIES] = {"fakebroker --check --properties %f",
				"If the file passes, add the broker's --release. Otherwise the value comes from an "
				"environment variable, an override or a dynamic config, or the config is a client's."},
	[CF_NEXT_CLIENT] =
		{"grep -rni %c APPLICATION_DIR",
		 "Change it there. If nothing sets it, an environment variable or the client's default applies."},
	[CF_NEXT_RUNTIME] = {"",
			     "Check the client's memory limits, class path or native libraries, as the quoted cause "
			     "suggests."},
	[CF_NEXT_REGISTRY] = {"curl URL/subjects/%t-value/versions/latest",
			      "If the registry has the expected schema, the value does not fit it, or the producer has "
			      "another URL, login or subject name strategy."},
	[CF_NEXT_CONNECT] =
		{"conformance probe -b BROKER",
		 "Run it on the client's host. If it connects and has no note on the advertised address, the "
		 "client has another address or security.protocol, or the outage is over."},
	[CF_NEXT_LOGIN] = {"conformance probe -b BROKER --command-config CLIENT_PROPERTIES",
			   "If it connects, these settings work, and the client has others or cannot read its files."},
	[CF_NEXT_ACLS] = {TOOL("acls") "--list",
			  "If an ACL seems to allow the request, compare its principal, host and operation with the "
			  "denial in the broker's kafka-authorizer.log."},
	[CF_NEXT_TOPIC] = {TOOL("topics") "--describe --topic %t",
			   "If the topic exists and each partition has a leader and enough replicas in sync, the error "
			   "has passed, or the client uses another cluster or cannot reach the leader."},
	[CF_NEXT_BROKERS] = {"conformance probe -b BROKER",
			     "Its first line counts the brokers. If they suffice for the replication factor, one was "
			     "offline at the time."},
	[CF_NEXT_VERSIONS] =
		{"conformance probe -b BROKER --json",
		 "It lists the broker's API versions and features. If they are current, the client is too old."},
	[CF_NEXT_COORDINATOR] =
		{TOOL("topics") "--describe --topic '__consumer_offsets|__transaction_state'",
		 "If all partitions have leaders, the error has passed. If the topic is missing, there may "
		 "be fewer brokers than offsets.topic.replication.factor or "
		 "transaction.state.log.replication.factor."},
	[CF_NEXT_GROUP] =
		{TOOL("consumer-groups") "--describe --group %g",
		 "If the group is stable now, its members have rejoined. If the error recurs, compare the time "
		 "between polls with the client's max.poll.interval.ms and session.timeout.ms."},
	[CF_NEXT_OFFSETS] = {TOOL("get-offsets") "--topic %t --time earliest",
			     "If the log begins before the consumer's offset, that offset is beyond its end: the topic "
			     "was recreated or truncated."},
	[CF_NEXT_CONTROLLER] =
		{"grep -w registerBroker CONTROLLER_LOG",
		 "The active controller logs the reason at level INFO. If its log has no such line, another "
		 "controller was active at the time, or the broker reaches another cluster."},
	[CF_NEXT_PREFLIGHT] = {"conformance preflight -b BROKER --to RELEASE",
			       "It names retired nodes that are still registered. If it finds none, upgrade the node "
			       "in the message first."},
	[CF_NEXT_START] = {"", "These may be causes or effects of the fatal error."},
	[CF_NEXT_ANY] = {"",
			 "If none of them finds anything, the cause is probably in the client, the application or the "
			 "network. " SAVE_POSITION},
};

enum cf_next_step cf_next_step_by_names(const struct cf_log_names *names, const char *config)
{
	if (*names->directory)
		return CF_NEXT_FILES;
	if (names->offset >= 0)
		return CF_NEXT_SCAN;
	if (*config || *names->properties)
		return CF_NEXT_PROPERTIES;
	return CF_NEXT_ANY;
}

bool cf_next_needs_broker(enum cf_next_step next)
{
	return next == CF_NEXT_ANY || strstr(steps[next].command, "BROKER");
}

static void add_word(char command[CF_COMMAND_SIZE], const char *word, const char *placeholder)
{
	size_t n = strlen(command);

	kt_shell_word(*word && kt_shell_is_printable(word) ? word : placeholder, command + n, CF_COMMAND_SIZE - n);
}

static void add_number(char command[CF_COMMAND_SIZE], const char *option, int64_t number)
{
	size_t n = strlen(command);

	if (number >= 0)
		snprintf(command + n, CF_COMMAND_SIZE - n, " %s %" PRId64, option, number);
}

const char *cf_next_command(enum cf_next_step next, const struct cf_log_names *names, const char *config,
			    char command[CF_COMMAND_SIZE])
{
	*command = '\0';
	for (const char *p = steps[next].command; *p; p++) {
		switch (*p == '%' ? *++p : '\0') {
		case 't':
			add_word(command, names->topic, "TOPIC");
			break;
		case 'g':
			add_word(command, names->group, "GROUP");
			break;
		case 'd':
			add_word(command, names->directory, "LOG_DIR");
			break;
		case 'f':
			add_word(command, names->properties, "SERVER_PROPERTIES");
			break;
		case 'c':
			add_word(command, config, "CONFIG");
			break;
		case 'p':
			add_number(command, "--partition", names->partition);
			add_number(command, "--from", names->offset);
			break;
		default:
			snprintf(command + strlen(command), CF_COMMAND_SIZE - strlen(command), "%c", *p);
		}
	}
	return command;
}

const char *cf_next_if_clean(enum cf_next_step next)
{
	return steps[next].if_clean;
}

void cf_next_print_recording(FILE *out)
{
	fputs("To see the request and its client, use tcpdump, or point the client at a recording proxy on "
	      "localhost:" PROXY_PORT ":\n"
	      "  " PROXY "\n"
	      "  conformance inspect --quiet session.pcap\n"
	      "If the cluster needs TLS or SASL, give the proxy the client's settings with --command-config FILE,\n"
	      "and let the client connect with security.protocol=PLAINTEXT.\n\n",
	      out);
}
