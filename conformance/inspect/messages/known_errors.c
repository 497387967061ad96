/* Messages are all that a log has, so here the text decides, in four ways that grow less certain:
 *
 * - lib/config knows the wording of config errors.
 * - Phrases are those of Apache Kafka with its Java client and Connect, librdkafka 2, kafka-python 3, kafkajs, sarama
 *   and franz-go, and of Confluent's serializers.
 * - Clients spell the names of Kafka's errors in many ways, but all from the same words.
 * - No list keeps up with frameworks, so in any other message single words suggest where to look. That is a guess, and
 *   is shown as one. */
#include "conformance/inspect/messages/known_errors.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/inspect/messages/words.h"
#include "lib/config/suggest.h"
#include "lib/wire/error_names.h"
#include "lib/wire/errors.h"
#include "lib/wire/message.h"

#define PHRASES(...) .phrases = CF_TEXTS(__VA_ARGS__)
#define WORDS(...) .words = CF_TEXTS(__VA_ARGS__)
#define CODES(...) .codes = CF_TEXTS(__VA_ARGS__)
#define CONTEXT(...) .context = CF_TEXTS(__VA_ARGS__)
#define UNLESS(...) .unless = CF_TEXTS(__VA_ARGS__)
#define GUESS(...) .is_guess = true, WORDS(__VA_ARGS__)

#define SERIALIZING "KeySerializationError", "ValueSerializationError", "Failed to serialize"
#define PRODUCING "produce", "producing", "producer", "send", "sending", "writing", "append", "delivery"
#define BROKER_START "Exiting Kafka", "Fatal error during", "KafkaConfig", "kafka.Kafka$", "kafka.Kafka)"
#define PARSING "pars*", "decod*", "convert*", "conversion", "unmarshal*"
#define UNDECODABLE "error decoding packet", "Local: Bad message format"
#define UNREADABLE_IF_CLEAN                                                                                    \
	"If no record is invalid, look for a rare format in the list that scan prints. Without one, the "      \
	"consumer probably expects another format, class or schema: compare its deserializer with that list, " \
	"or add --schema-registry URL."

/* Kafka words a level below its range like one above it. Releases that omit the range support every old level. */
static bool is_below_range(const char *text)
{
	long level = MAX(cf_number_after(text, "with feature level "), cf_number_after(text, "featureLevel="));

	return level >= 0 &&
	       level < MAX(cf_number_after(text, "levels are from "), cf_number_after(text, "only supports versions "));
}

/* Words such as "Unauthorized" can also be a record's content, which a parser quotes. */
static bool shows_registry_call(const char *text)
{
	return cf_has_word(text, CF_TEXTS("registry", "schemaregistry", "RestClient*", "Error retrieving", "java.net",
					  "javax.net", "ConnectException", "UnknownHost*", "PKIX"));
}

/* A specific cause comes before a general one whose text its message can contain. */
static const struct cf_known_error known_errors[] = {
	{"registration", CF_NEXT_CONTROLLER,
	 "The controller rejected a broker's registration, without which it cannot start.",
	 PHRASES("Unable to register broker", "registerBroker: event failed", "registerBroker: failed"),
	 /* A controller logs these in healthy restarts too. */
	 UNLESS("DuplicateBrokerRegistrationException", "NotControllerException")},
	{"no-controller", CF_NEXT_PROPERTIES,
	 "The broker could not register with the controllers in time. Check that controller.quorum.voters, or "
	 "controller.quorum.bootstrap.servers, has the addresses of their controller listeners.",
	 PHRASES("unable to register with the controller quorum"),
	 .if_clean =
		 "If the file passes, check that a majority of the controllers runs, that this host reaches them, and "
		 "that their listener has the same security protocol and login."},
	{"feature-level", CF_NEXT_RELEASE,
	 "A stored feature level, such as metadata.version, is below the range that the node's release supports. "
	 "Raise it on the previous release before you upgrade.",
	 PHRASES("Valid feature levels are from", "Tried to apply FeatureLevelRecord"), .holds = is_below_range},
	{"feature-level", CF_NEXT_RELEASE,
	 "The node's release is too old for a feature level, such as metadata.version, that the cluster has "
	 "finalized. Start a release that supports it.",
	 PHRASES("No MetadataVersion with", "Tried to apply FeatureLevelRecord", "No feature:")},
	{"feature-level", CF_NEXT_RELEASE,
	 "The node cannot read its stored metadata, probably because a newer release wrote it. Start a release that "
	 "supports the cluster's feature levels.",
	 PHRASES("MetadataParseException", "Unknown metadata id", "Unknown metadata record type",
		 "Unhandled record type", "Unknown KRaft feature level", "Unsupported KRaft feature level",
		 "Unknown group feature level", "Unknown share feature level", "Unknown streams feature level",
		 "Unknown eligible leader replicas feature level"),
	 UNLESS("frame version 0")},
	{"feature-level", CF_NEXT_RELEASE,
	 "The node cannot read a record of its stored metadata, probably because a newer release wrote it.",
	 PHRASES("Can't read version", "Unknown control record type", "Unknown data version of"),
	 CONTEXT("BrokerEndpoint", "ControllerEndpoint", "BrokerFeature", "ControllerFeature", "raft", "quorum",
		 "fatal")},
	{"feature-level", CF_NEXT_RELEASE, "The node's release does not support the stored metadata.version.",
	 PHRASES("Unsupported metadata version - if", "preview release of KRaft")},
	{"feature-level", CF_NEXT_PREFLIGHT,
	 "A feature level was not changed, because a registered broker or controller does not support it.",
	 PHRASES("only supports versions", "does not support this feature"), CONTEXT("Invalid update version")},
	/* The head of a TLS alert or of an HTTP response, read as a size. */
	{"wrong-protocol", CF_NEXT_LOGIN,
	 "A client without TLS has reached a listener with TLS, or another kind of server. Correct its "
	 "security.protocol or port.",
	 PHRASES("response size 352518*", "of length 352518*", "(size = 352518*", "response size 1213486160",
		 "of length 1213486160")},
	{"client-limit", CF_NEXT_CLIENT, "A response is larger than the client's own receive.message.max.bytes.",
	 PHRASES("increase receive.message.max.bytes"), .config = "receive.message.max.bytes"},
	{"client-limit", CF_NEXT_CLIENT, "A stored batch is larger than the client's own max.partition.fetch.bytes.",
	 PHRASES("larger than the fetch size"), .config = "max.partition.fetch.bytes"},
	{"client-limit", CF_NEXT_CLIENT,
	 "A record was not sent, because it is larger than the client's own message.max.bytes.",
	 PHRASES("Unable to produce message: Broker: Message size too large", "bytes): Broker: Message size too large"),
	 .config = "message.max.bytes"},
	{"client-limit", CF_NEXT_CLIENT,
	 "A record was not sent, because it is larger than the client's own max.request.size.",
	 PHRASES("max.request.size configuration", "max_request_size configuration", "than the maximum request size"),
	 .config = "max.request.size"},
	{"client-limit", CF_NEXT_CLIENT,
	 "A record was not sent, because it does not fit into the client's own buffer.memory.",
	 PHRASES("buffer.memory configuration", "buffer_memory configuration"), .config = "buffer.memory"},
	{"client-limit", CF_NEXT_CLIENT,
	 "A record was not sent, because it is larger than the client's own MaxMessageBytes.",
	 PHRASES("Producer.MaxMessageBytes"), .config = "MaxMessageBytes"},
	{"client-backlog", CF_NEXT_CONNECT,
	 "The producer's own buffer is full, because records are produced faster than they are delivered.",
	 PHRASES("Local: Queue full", "BufferExhaustedException", "Failed to allocate memory within"),
	 .if_clean = "If the brokers can be reached, they are slow, or the application does not poll or wait. A larger "
		     "buffer.memory or queue.buffering.max.messages helps only with short bursts."},
	{"client-codec", CF_NEXT_SCAN,
	 "The client lacks a compression codec, or cannot load its library. Install it, or use a build that has it.",
	 WORDS("not implemented", "UnsupportedCodec*", "codec not found", "UnsatisfiedLink*", "NoClassDefFound*",
	       "not enabled at build time"),
	 CONTEXT("codec", "compression", "decompression", "snappy", "lz4", "zstd", "gzip"),
	 .if_clean = "Expect no invalid record: scan only shows which codecs the topic has."},
	/* The consumer wraps these in the same exceptions as the errors of bad data. */
	{"client-runtime", CF_NEXT_RUNTIME,
	 "A consumer's own JVM has run out of memory, or cannot load a class or native library. The record may be "
	 "valid.",
	 PHRASES("java.lang.OutOfMemoryError", "java.lang.NoClassDefFoundError", "java.lang.UnsatisfiedLinkError",
		 "java.lang.NoSuchMethodError", "java.lang.NoSuchFieldError", "java.lang.ExceptionInInitializerError",
		 "java.lang.UnsupportedClassVersionError"),
	 CONTEXT("when fetching", "deseriali*", "converting message", "Connect data")},
	{"missing-key", CF_NEXT_RECORD, "A producer sent a record without a key to a compacted topic.",
	 PHRASES("Compacted topic cannot accept message without key")},
	{"invalid-timestamp", CF_NEXT_CONFIGS,
	 "A producer probably sent a timestamp outside the topic's message.timestamp.before.max.ms or "
	 "message.timestamp.after.max.ms. Since Kafka 4.0, the default allows one hour in the future.",
	 PHRASES("InvalidTimestamp", "INVALID_TIMESTAMP", "Broker: Invalid timestamp", "due to invalid timestamp",
		 "timestamp of the message is out of acceptable range", "The timestamp should be within"),
	 UNLESS("FailOnInvalidTimestamp"),
	 .if_clean =
		 "If the limits look right, the producer's clock is wrong, or its timestamps are not milliseconds."},
	{"too-large", CF_NEXT_CONFIGS,
	 "A batch exceeds the topic's max.message.bytes or segment.bytes, or a size limit of the producer.",
	 PHRASES("RecordTooLargeException", "RecordBatchTooLargeException", "MESSAGE_TOO_LARGE", "MessageSizeTooLarge",
		 "MSG_SIZE_TOO_LARGE", "Message size too large", "Message Size Too Large", "Message was too large",
		 "RECORD_LIST_TOO_LARGE", "larger than the max message size",
		 "larger than the configured segment size"),
	 .if_clean = "If the topic allows the batch, or a recording has no rejection, the limit is the client's own, "
		     "such as librdkafka's message.max.bytes or Java's max.request.size."},
	{"sequence", CF_NEXT_RECORD,
	 "A producer's sequence numbers are invalid or have a gap, because an earlier batch was lost or the client has "
	 "a bug.",
	 PHRASES("OutOfOrderSequence*", "OUT_OF_ORDER_SEQUENCE_NUMBER", "out of order sequence number",
		 "Out of order sequence number", "Invalid sequence number")},
	{"fenced", CF_NEXT_RECORD,
	 "A producer used an old epoch. Another producer has the same transactional id, or its transaction timed out.",
	 PHRASES("ProducerFenced", "PRODUCER_FENCED", "InvalidProducerEpoch", "INVALID_PRODUCER_EPOCH",
		 "with an old epoch", "newer producer with the same transactionalId", "fenced by a newer instance")},
	{"malformed-write", CF_NEXT_RECORD, "A producer sent a malformed batch, which the broker did not store.",
	 PHRASES("CorruptRecordException", "Invalid record size", "invalid record structure",
		 "Incorrect declared batch size", "Inconsistent batch offset range", "Invalid reported count",
		 "Stream frame descriptor corrupted", "Failed to decompress", "GZIP"),
	 CONTEXT("Error processing append operation")},
	{"damaged-files", CF_NEXT_FILES, "The broker found a damaged segment or index in its log directory.",
	 PHRASES("Found a corrupted index", "Corrupt index found", "Corrupt time index found",
		 "Found invalid messages in log segment", "CorruptIndexException", "CorruptSnapshotException",
		 "LogSegmentOffsetOverflowException", "Corruption found in segment",
		 "smaller than minimum record overhead")},
	{"stored-crc", CF_NEXT_SCAN,
	 "A stored record or batch fails its CRC check. It is damaged, or the client misreads its format.",
	 PHRASES("is invalid, cause: Record is corrupt", "failed CRC32*", "failed crc check", "CRC didn't match",
		 "does not match calculated crc")},
	{"malformed-response", CF_NEXT_RECORD,
	 "A client cannot decode a response. The broker or a proxy has a bug, or the client uses the wrong security "
	 "protocol or too new a version.",
	 PHRASES("Protocol parse failure", "insufficient data to decode packet", "Error reading field"),
	 /* librdkafka then falls back to an older version. The others are a broker's. */
	 UNLESS("Protocol parse failure for ApiVersion", "InvalidRequestException", "Closing socket for")},
	{"tls-on-plaintext", CF_NEXT_RECORD,
	 "A client uses TLS on a listener without it. Correct the client's security.protocol or port.",
	 PHRASES("Invalid receive (size = 36929*")}, /* the head of a TLS handshake, read as a size */
	{"unsupported-version", CF_NEXT_RECORD,
	 "A client uses a request version that the broker's release lacks. Kafka 4 has removed the oldest versions.",
	 PHRASES("UnsupportedVersionException: Received request for api")},
	{"malformed-request", CF_NEXT_RECORD,
	 "The broker closed a connection, because a request is malformed, too large or not Kafka's at all.",
	 PHRASES("InvalidRequestException: Error getting request", "Error parsing request header",
		 "InvalidReceiveException")},
	{"serializer", CF_NEXT_REGISTRY,
	 "A serializer cannot encode a value, or cannot find or register its schema. The record was not sent.",
	 PHRASES("Error serializing", "Error registering", "Schema being registered is", SERIALIZING),
	 CONTEXT("schema*", "avro", "registry", "protobuf")},
	{"serializer", CF_NEXT_CLIENT, "A serializer cannot encode a key or value. The record was not sent.",
	 PHRASES("Can't convert value of class", "Can't convert key of class", "Error serializing", SERIALIZING),
	 .config = "serializer"},
	{"registry", CF_NEXT_REGISTRY,
	 "A deserializer probably cannot reach the schema registry or log in to it. The record may be valid.",
	 PHRASES("Error deserializing", "Error retrieving", "RecordDeserializationException"),
	 CONTEXT("Connection refused", "Unauthorized", "Forbidden", "timed out", "UnknownHost*", "PKIX"),
	 .holds = shows_registry_call,
	 .if_clean = "If the registry responds, the consumer has another URL or login, or the outage is over."},
	{"poison-record", CF_NEXT_SCAN, "A consumer's deserializer cannot read the key or value of a record.",
	 PHRASES("RecordDeserializationException", "Error deserializing", "Unknown magic byte", "unknown magic byte",
		 "Invalid magic byte", "deserialization error", "DeserializationError", "Schema Not Found",
		 "Schema not found", "unable to read message indexes", "UnicodeDecodeError", "JSONDecodeError",
		 "json: cannot unmarshal", "Error converting message"),
	 UNLESS("error decoding packet"), /* sarama has an "unknown magic byte" of a batch */
	 .if_clean = UNREADABLE_IF_CLEAN},
	{"stored-malformed", CF_NEXT_SCAN, "A consumer cannot decode or decompress a stored batch.",
	 PHRASES("when fetching the next record", "Encountered corrupt message when fetching",
		 "invalid record structure", "Invalid record size", "Incorrect declared batch size",
		 "Invalid magic found in record", "unable to decompress batch", "invalid header checksum",
		 "Decompression (codec", "Unsupported Message(Set) MagicByte", "Local: Invalid compressed data",
		 "unable to read record batch", "skipping and setting to next offset")},
	{"stored-malformed", CF_NEXT_SCAN, "A consumer probably cannot decode a stored batch.", PHRASES(UNDECODABLE),
	 CONTEXT("fetch", "consume", "consuming", "poll*", "at offset", "batch", "magic")},
	{"malformed-response", CF_NEXT_RECORD, "A client cannot decode a response, or a stored batch inside one.",
	 PHRASES(UNDECODABLE),
	 .if_clean = "If the recording has nothing wrong, the error did not recur, or the client misreads the "
		     "response. If the request was a Fetch, conformance scan checks the topic's batches."},
	{"invalid-record", CF_NEXT_RECORD,
	 "The broker rejected a batch: it is malformed, lacks a key for a compacted topic, has a timestamp out of "
	 "range, or fails a validator. The broker's log has the reason.",
	 PHRASES("InvalidRecordException", "InvalidRecordError", "INVALID_RECORD", "failed to validate record",
		 "failed the validation on")},
	{"corrupt-message", CF_NEXT_RECORD, "The broker probably rejected a producer's batch as corrupt.",
	 CODES("CORRUPT_MESSAGE"), CONTEXT(PRODUCING)},
	{"corrupt-message", CF_NEXT_SCAN, "A batch is corrupt, either in the log or on its way there.",
	 PHRASES("CorruptRecordException", "CorruptRecordError", "CORRUPT_MESSAGE", "Record is corrupt",
		 "Message is corrupt", "Broker: Invalid message", "Message contents does not match its CRC",
		 "failed its CRC checksum"),
	 UNLESS("Invalid message size"),
	 .if_clean = "If a producer got this error, the batch was not stored, and no record is invalid. Record its "
		     "traffic instead, with fakebroker --upstream BROKER --record session.pcap."},

	{"denied", CF_NEXT_ACLS, "The cluster's authorizer denied a request.", CODES("AUTHORIZATION_FAILED"),
	 PHRASES("Not authorized to access")},
	{"login", CF_NEXT_LOGIN, "A SASL login failed.", CODES("SASL")},
	{"unknown-topic", CF_NEXT_TOPIC, "The broker does not have a topic or partition that a client asked for.",
	 CODES("UNKNOWN_TOPIC"),
	 PHRASES("does not host this topic-partition", "topic or partition that does not exist")},
	{"replication-factor", CF_NEXT_BROKERS,
	 "A topic cannot be created with its replication factor, usually because there are fewer brokers.",
	 CODES("INVALID_REPLICATION_FACTOR"), PHRASES("larger than available brokers")},
	{"partition-state", CF_NEXT_TOPIC,
	 "A partition has no leader, a new one, or fewer replicas in sync than min.insync.replicas.",
	 CODES("LEADER_NOT_AVAILABLE", "NOT_LEADER", "LEADER_EPOCH", "NOT_ENOUGH_REPLICAS", "REPLICA_NOT_AVAILABLE")},
	{"topic-state", CF_NEXT_TOPIC, "A request does not fit the topic's name, id or partitions.",
	 CODES("TOPIC_ALREADY_EXISTS", "INVALID_TOPIC", "INVALID_PARTITIONS", "INCONSISTENT_TOPIC_ID")},
	{"offset-out-of-range", CF_NEXT_OFFSETS,
	 "A consumer or follower asked for an offset that the log does not have, often because of retention.",
	 CODES("OFFSET_OUT_OF_RANGE"), PHRASES("the range of offsets maintained by the server")},
	{"coordinator", CF_NEXT_COORDINATOR,
	 "The coordinator of a group or transaction is not available, or has moved.",
	 CODES("COORDINATOR_NOT_AVAILABLE", "NOT_COORDINATOR", "COORDINATOR_LOAD")},
	{"group-member", CF_NEXT_GROUP, "A consumer is no longer a current member of its group, or cannot join it.",
	 CODES("MEMBER", "GENERATION", "REBALANCE_IN", "INSTANCE_ID", "GROUP_PROTOCOL", "GROUP_MAX", "SESSION_TIMEOUT"),
	 PHRASES("CommitFailed", "consumer poll timeout has expired", "Application maximum poll interval")},
	{"group-state", CF_NEXT_GROUP, "A request does not fit the group's id or state.", CODES("GROUP")},
	{"unsupported-version", CF_NEXT_VERSIONS,
	 "The broker and the client have no common version for a request or feature.", CODES("UNSUPPORTED_VERSION")},
	{"log-directory", CF_NEXT_FILES, "A node's log directory belongs to another cluster.", CODES("CLUSTER_ID"),
	 .if_clean =
		 "Expect intact files. Compare cluster.id in meta.properties with the cluster's, and check that the "
		 "node has the right log.dirs and controllers before you change either."},
	{"log-directory", CF_NEXT_FILES, "A broker cannot use its log directory.", CODES("STORAGE_ERROR", "LOG_DIR")},
	{"poison-record", CF_NEXT_SCAN, "A consumer probably cannot deserialize a record's key, value or headers.",
	 WORDS("deserialize", "deserialise", "deserializing", "deserialization", "deserialisation"),
	 .if_clean = UNREADABLE_IF_CLEAN},
	{"poison-record", CF_NEXT_SCAN, "A consumer probably cannot parse a record's key, value or headers.",
	 WORDS(PARSING), CONTEXT("Kafka message", "Kafka record", "consumer record", "Connect data"),
	 .if_clean = UNREADABLE_IF_CLEAN},
	{"kafka-error", CF_NEXT_RECORD, "The text names a Kafka error, probably from a rejected request.", CODES("_")},

	{"unknown", CF_NEXT_FILES, "a broker's log directory",
	 GUESS("meta.properties", "log dir*", "log.dir*", "cluster id", "cluster.id", "segment", "index file",
	       "offset-checkpoint", ".lock", "No space left")},
	{"unknown", CF_NEXT_PROPERTIES, "a broker that does not start", GUESS(BROKER_START)},
	{"unknown", CF_NEXT_LOGIN, "TLS or a login",
	 GUESS("ssl", "tls", "x509", "certificate*", "certification", "handshake", "sasl", "jaas", "kerberos",
	       "authenticat*", "keystore", "truststore", "login")},
	{"unknown", CF_NEXT_ACLS, "a denied request", GUESS("authoriz*", "acl", "acls")},
	{"unknown", CF_NEXT_RECORD, "a write that was rejected",
	 GUESS("malformed", "corrupt*", "crc", "rejected", "append"), CONTEXT(PRODUCING)},
	{"unknown", CF_NEXT_SCAN, "a record that a consumer cannot read",
	 GUESS(PARSING, "deserializer", "malformed", "corrupt*", "magic", "crc", "checksum", "decompress*",
	       "uncompress*", "avro", "protobuf", "json", "cannot be cast", "utf-8"),
	 .if_clean = UNREADABLE_IF_CLEAN},
	{"unknown", CF_NEXT_TOPIC, "a topic that is missing or has no leader",
	 GUESS("leader*", "replica*", "isr", "in-sync", "in metadata", "update metadata", "Expiring", "not exist",
	       "unknown topic", "unknown partition")},
	{"unknown", CF_NEXT_OFFSETS, "an offset that the log does not have", GUESS("out of range"), CONTEXT("offset*")},
	{"unknown", CF_NEXT_COORDINATOR, "a coordinator that cannot be found",
	 GUESS("find coordinator", "find group coordinator", "discover coordinator")},
	{"unknown", CF_NEXT_GROUP, "a consumer group",
	 GUESS("rebalanc*", "heartbeat*", "generation", "member", "poll interval", "offset commit", "commit offset*")},
	{"unknown", CF_NEXT_CONNECT, "a broker that cannot be reached",
	 GUESS("connection*", "connect to", "connecting", "disconnect*", "ECONN*", "refused", "resolv*", "unreachable",
	       "unknown host", "UnknownHost*", "no such host", "getaddrinfo", "broken pipe", "timeout", "timed out",
	       "brokers", "bootstrap", "transport", "network", "dial")},
};

const struct cf_known_error cf_unknown_error = {"unknown", CF_NEXT_ANY, .is_guess = true};

static const struct cf_known_error broker_config = {"broker-config", CF_NEXT_PROPERTIES,
						    .meaning = "A config is invalid or missing, probably a broker's."};
static const struct cf_known_error topic_config = {
	"topic-config", CF_NEXT_CONFIGS, "A topic's config was rejected, and has not changed.",
	.if_clean = "That shows the values in effect, and not the rejected one, which is in the command or request."};
static const struct cf_known_error client_config = {
	"client-config", CF_NEXT_CLIENT,
	.meaning = "A config of a client, tool or connector is probably invalid or missing."};

static bool names_code(const struct cf_known_error *error, int code)
{
	for (const char *const *part = error->codes; code && part && *part; part++)
		if (strstr(kw_error_name(code), *part))
			return true;
	return false;
}

/* Healthy logs are full of the words and error names, but not of the phrases. */
static const struct cf_known_error *find_error(const struct cf_log_entry *entry, int code)
{
	for (size_t i = 0; i < sizeof known_errors / sizeof *known_errors; i++) {
		const struct cf_known_error *error = &known_errors[i];
		const char *text = entry->text;

		if (entry->is_routine && (error->codes || error->words))
			continue;
		if ((names_code(error, code) || cf_has_phrase(text, error->phrases) ||
		     cf_has_word(entry->words, error->words)) &&
		    (!error->context || cf_has_word(entry->words, error->context)) &&
		    !cf_has_phrase(text, error->unless) && (!error->holds || error->holds(text)))
			return error;
	}
	return &cf_unknown_error;
}

/* A few names, such as compression.type, are those of a broker's, a topic's and a client's config. */
static const struct cf_known_error *config_error(const struct cf_log_entry *entry, const struct fb_configdefs *defs,
						 const char *name)
{
	bool of_topic = fb_configdef_find(defs, FB_TOPIC, kw_str(name));
	bool of_broker =
		fb_configdef_find(defs, FB_BROKER, kw_str(name)) || (!of_topic && fb_is_kafka_config(kw_str(name)));

	if (cf_has_word(entry->words, CF_TEXTS("topic config*")) ||
	    (of_topic && (!of_broker || cf_has_word(entry->words, CF_TEXTS("topic")))))
		return &topic_config;
	if (cf_has_word(entry->words, CF_TEXTS(BROKER_START)))
		return &broker_config;
	if (entry->in_client || cf_has_word(entry->words, CF_TEXTS("Failed to construct kafka", "connector")))
		return &client_config;
	if (cf_has_phrase(name, CF_TEXTS("ssl.", "sasl.")) &&
	    !cf_has_word(entry->words, CF_TEXTS("listener*", "broker", "KafkaServer")))
		return &client_config;
	return of_broker ? &broker_config : &client_config;
}

static const char *codec_in(const char *text)
{
	static const char *const codecs[][2] = {
		{"gzip", "codec 0x1"}, {"snappy", "codec 0x2"}, {"lz4", "codec 0x3"}, {"zstd", "codec 0x4"}};

	for (size_t i = 0; i < sizeof codecs / sizeof *codecs; i++)
		if (cf_has_word(text, CF_TEXTS(codecs[i][0], codecs[i][1])))
			return codecs[i][0];
	return NULL;
}

static bool rejects_config(const char *text, int code)
{
	return code == KW_ERR_INVALID_CONFIG ||
	       cf_has_phrase(text, CF_TEXTS("ConfigException", "IllegalArgumentException", "requirement failed"));
}

const char *cf_registration_cause(int code)
{
	switch (code) {
	case KW_ERR_UNSUPPORTED_VERSION:
		return "the broker's release lacks the cluster's metadata.version or another finalized feature";
	case KW_ERR_INVALID_REGISTRATION:
		return "the broker's log directories, features or, with KIP-1294, static configs are invalid";
	case KW_ERR_DUPLICATE_BROKER_REGISTRATION:
		return "another broker has the same node.id, or the session of this one's last start has not expired";
	case KW_ERR_INCONSISTENT_CLUSTER_ID:
		return "the cluster.id in the broker's meta.properties is not the controller's";
	case KW_ERR_BROKER_ID_NOT_REGISTERED:
		return "the broker's mode, ZooKeeper or KRaft, does not fit the controller's stage of a migration";
	case KW_ERR_CLUSTER_AUTHORIZATION_FAILED:
		return "the broker's principal on the controller's listener lacks ClusterAction";
	case KW_ERR_NOT_CONTROLLER:
		return "the quorum has no stable active controller";
	default:
		return NULL;
	}
}

static bool diagnose(const struct cf_log_entry *entry, const struct fb_configdefs *defs, struct cf_diagnosis *diagnosis)
{
	int code = entry->is_routine ? KW_ERR_NONE : kw_error_named_in(entry->words);
	/* Every consumer gets that error when it first joins. */
	const struct cf_known_error *error = find_error(entry, code == KW_ERR_MEMBER_ID_REQUIRED ? KW_ERR_NONE : code);
	char *config = diagnosis->config;
	bool is_vague = error->is_guess || error->words || code == KW_ERR_INVALID_CONFIG;

	*diagnosis = (struct cf_diagnosis){.code = names_code(error, code) ? code : KW_ERR_NONE};
	if (entry->is_routine && error->is_guess)
		return false;
	if (error->next == CF_NEXT_CONTROLLER)
		diagnosis->code = kw_error_named_in(entry->words);
	else if (fb_config_in_message(entry->words, config) ||
		 (*config && is_vague && rejects_config(entry->text, code)))
		error = config_error(entry, defs, config);
	else if (error != &cf_unknown_error)
		snprintf(config, FB_NAME_SIZE, "%s", error->config ? error->config : "");
	diagnosis->error = error;
	diagnosis->next = error->next;
	if (strcmp(error->id, "client-codec") == 0)
		diagnosis->codec = codec_in(entry->words);
	if (error->next == CF_NEXT_SCAN && strcmp(error->id, "poison-record") == 0 &&
	    cf_has_word(entry->words, CF_TEXTS("registry", "avro", "magic byte", "schema id", "schema for id",
					       "schema not found", "message indexes")))
		diagnosis->next = CF_NEXT_SCAN_SCHEMAS;
	return true;
}

/* Digits decide only in the sizes and levels of the table above, in a codec's number and in the name of a config. */
bool cf_diagnose(struct cf_diagnoser *diagnoser, const struct cf_log_entry *entry, struct cf_diagnosis *diagnosis)
{
	const char *text = entry->text;
	uint64_t shape = cf_shape_of(text, (uint64_t)entry->is_routine << 32 | (uint64_t)entry->in_client << 33);

	if (entry->words != text)
		shape = cf_shape_of(entry->words, shape);
	struct cf_remembered_diagnosis *known = &diagnoser->memory[shape % CF_SHAPES];

	if (cf_has_phrase(text,
			  CF_TEXTS("352518*", "36929*", "1213486160", "codec 0x*", "feature level", "featureLevel")))
		return diagnose(entry, diagnoser->defs, diagnosis);
	if (known->shape != shape || strpbrk(known->diagnosis.config, "0123456789")) {
		known->shape = shape;
		diagnose(entry, diagnoser->defs, &known->diagnosis);
	}
	*diagnosis = known->diagnosis;
	return diagnosis->error != NULL;
}
