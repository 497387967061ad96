/* The texts are those of Apache Kafka with its Java client and Connect, librdkafka 2, kafka-python 3, sarama and
 * franz-go, and of Confluent's deserializers. Each is in the output or the code of one of them. Messages are all that
 * a log has, so here the text decides. */
#include "conformance/inspect/known_errors.h"

#include <string.h>

#define TEXTS(...) ((const char *const[]){__VA_ARGS__, NULL})
#define APPEND "Error processing append operation"

/* A specific cause comes before a general one whose text its message can contain. */
static const struct cf_known_error known_errors[] = {
	{"missing-key", CF_NEXT_RECORD, "A producer sent a record without a key to a compacted topic.",
	 TEXTS("Compacted topic cannot accept message without key"), NULL, NULL},
	{"invalid-timestamp", CF_NEXT_CONFIGS,
	 "A producer sent a timestamp outside the topic's message.timestamp.before.max.ms or "
	 "message.timestamp.after.max.ms. Since Kafka 4.0, the default allows one hour in the future.",
	 TEXTS("InvalidTimestamp", "INVALID_TIMESTAMP", "Broker: Invalid timestamp", "due to invalid timestamp",
	       "timestamp of the message is out of acceptable range", "The timestamp should be within"),
	 NULL, NULL},
	{"too-large", CF_NEXT_CONFIGS,
	 "A batch exceeds the topic's max.message.bytes or segment.bytes, or a size limit of the producer.",
	 TEXTS("RecordTooLargeException", "RecordBatchTooLargeException", "MESSAGE_TOO_LARGE", "MessageSizeTooLarge",
	       "MSG_SIZE_TOO_LARGE", "Message size too large", "Message was too large", "RECORD_LIST_TOO_LARGE",
	       "larger than the max message size", "larger than the configured segment size"),
	 NULL, NULL},
	{"sequence", CF_NEXT_RECORD,
	 "A producer's sequence numbers are invalid or have a gap, because an earlier batch was lost or the client has "
	 "a bug.",
	 TEXTS("OutOfOrderSequence", "OUT_OF_ORDER_SEQUENCE_NUMBER", "ut of order sequence number",
	       "Invalid sequence number"),
	 NULL, NULL},
	{"fenced", CF_NEXT_RECORD,
	 "A producer used an old epoch. Another producer has the same transactional id, or its transaction timed out.",
	 TEXTS("ProducerFenced", "PRODUCER_FENCED", "InvalidProducerEpoch", "INVALID_PRODUCER_EPOCH",
	       "operation with an old epoch", "newer producer with the same transactionalId",
	       "fenced by a newer instance"),
	 NULL, NULL},
	{"malformed-write", CF_NEXT_RECORD, "A producer sent a malformed batch, which the broker did not store.",
	 TEXTS("CorruptRecordException", "Invalid record size", "invalid record structure",
	       "Incorrect declared batch size", "Inconsistent batch offset range", "Invalid reported count",
	       "Stream frame descriptor corrupted", "Failed to decompress", "GZIP"),
	 APPEND, NULL},
	{"damaged-files", CF_NEXT_FILES, "The broker found a damaged segment or index in its log directory.",
	 TEXTS("Found a corrupted index", "Found invalid messages in log segment", "CorruptIndexException",
	       "CorruptSnapshotException", "LogSegmentOffsetOverflowException", "Corruption found in segment",
	       "smaller than minimum record overhead"),
	 NULL, NULL},
	{"stored-crc", CF_NEXT_SCAN,
	 "A stored record or batch fails its CRC check. It was damaged on the broker's disk or on its way.",
	 TEXTS("is invalid, cause: Record is corrupt", "failed CRC32", "failed crc check", "CRC didn't match",
	       "does not match calculated crc"),
	 NULL, NULL},
	{"malformed-response", CF_NEXT_RECORD,
	 "A client cannot decode a response. The broker or a proxy has a bug, or the client uses the wrong security "
	 "protocol.",
	 TEXTS("Protocol parse failure", "insufficient data to decode packet", "Error reading field"), NULL,
	 "Protocol parse failure for ApiVersion"}, /* librdkafka then falls back to an older version */
	{"tls-on-plaintext", CF_NEXT_RECORD,
	 "A client uses TLS on a listener without it. Correct the client's security.protocol or port.",
	 TEXTS("Invalid receive (size = 36929"), NULL, NULL}, /* the head of a TLS handshake, read as a size */
	{"unsupported-version", CF_NEXT_RECORD,
	 "A client uses a request version that the broker's release lacks. Kafka 4 has removed the oldest versions.",
	 TEXTS("UnsupportedVersionException: Received request for api"), NULL, NULL},
	{"malformed-request", CF_NEXT_RECORD, "The broker cannot decode a request, and closed the connection.",
	 TEXTS("InvalidRequestException: Error getting request", "Error parsing request header",
	       "InvalidReceiveException"),
	 NULL, NULL},
	{"poison-record", CF_NEXT_SCAN_SCHEMAS,
	 "A consumer's deserializer cannot read the key or value of an intact record.",
	 TEXTS("RecordDeserializationException", "Error deserializing", "Unknown magic byte", "unknown magic byte",
	       "Invalid magic byte", "deserialization error", "DeserializationError", "Schema Not Found",
	       "Schema not found", "unable to read message indexes", "UnicodeDecodeError", "JSONDecodeError",
	       "json: cannot unmarshal", "Error converting message"),
	 NULL, "error decoding packet"}, /* sarama has an "unknown magic byte" of a batch */
	{"stored-malformed", CF_NEXT_SCAN, "A consumer cannot decode or decompress a stored batch.",
	 TEXTS("when fetching the next record", "Encountered corrupt message when fetching", "invalid record structure",
	       "Invalid record size", "Incorrect declared batch size", "Invalid magic found in record",
	       "error decoding packet", "unable to decompress batch", "invalid header checksum", "Decompression (codec",
	       "Unsupported Message(Set) MagicByte", "Local: Bad message format", "Local: Invalid compressed data",
	       "unable to read record batch", "skipping and setting to next offset"),
	 NULL, NULL},
	{"invalid-record", CF_NEXT_RECORD,
	 "The broker rejected a batch: it is malformed, lacks a key for a compacted topic, has a timestamp out of "
	 "range, or fails a validator. The broker's log has the reason.",
	 TEXTS("InvalidRecordException", "InvalidRecordError", "INVALID_RECORD", "failed to validate record",
	       "failed the validation on"),
	 NULL, NULL},
	{"corrupt-message", CF_NEXT_SCAN,
	 "A batch is corrupt. If a producer got this error, the batch was not stored: record its traffic instead, "
	 "with fakebroker --upstream BROKER --record session.pcap.",
	 TEXTS("CorruptRecordException", "CorruptRecordError", "CORRUPT_MESSAGE", "Record is corrupt",
	       "Broker: Invalid message", "Message contents does not match its CRC", "failed its CRC checksum"),
	 NULL, NULL},
};

const struct cf_known_error *cf_known_error_in(const char *text)
{
	for (size_t i = 0; i < sizeof known_errors / sizeof *known_errors; i++) {
		const struct cf_known_error *error = &known_errors[i];

		if ((error->context && !strstr(text, error->context)) || (error->unless && strstr(text, error->unless)))
			continue;
		for (const char *const *known = error->texts; *known; known++)
			if (strstr(text, *known))
				return error;
	}
	return NULL;
}
