#include "conformance/report/statements.h"

#include <stdarg.h>
#include <string.h>
#include <sys/param.h>

#include "conformance/base/match.h"
#include "conformance/base/protocol.h"
#include "conformance/base/vars.h"
#include "conformance/suite/access.h"
#include "lib/text/base64.h"
#include "lib/wire/batch.h"

#define INDENT "        "
#define NAMES(...) ((const char *const[]){__VA_ARGS__, NULL})

enum { DEFAULT_RECORDS = 3, MAX_BATCH_BYTES = 1024, MAX_MAP_ENTRIES = 10 /* of Map.of() */ };
/* The versions of Produce that produceBytes() can encode, and the first in which a client sends zstd. */
enum { FIRST_PRODUCE = 3, LAST_PLAIN_PRODUCE = 8, FIRST_ZSTD_PRODUCE = 7 };

/* ---- expressions ---- */

/* A scalar of JSON is also a literal of Java. */
static void put_literal(FILE *out, json_t *value)
{
	json_dumpf(value ? value : json_null(), out, JSON_ENCODE_ANY | JSON_ENSURE_ASCII);
}

static bool is_own(const char *name)
{
	return strncmp(name, CF_PROGRAM_RUN, strlen(CF_PROGRAM_RUN)) == 0;
}

static void put_string(FILE *out, const char *text)
{
	size_t prefix = is_own(text) ? strlen(CF_PROGRAM_RUN) : 0;
	json_t *rest = json_string(text + prefix);

	if (prefix)
		fputs(text[prefix] ? "RUN + " : "RUN", out);
	if (!prefix || text[prefix])
		put_literal(out, rest);
	json_decref(rest);
}

/* An array becomes a list of arguments, and an object a map. */
static void put_value(FILE *out, json_t *value)
{
	const char *name, *separator = "";
	json_t *element;
	size_t i;

	if (json_is_string(value)) {
		put_string(out, json_string_value(value));
	} else if (json_is_array(value)) {
		json_array_foreach (value, i, element) {
			fputs(i ? ", " : "", out);
			put_value(out, element);
		}
	} else if (json_is_object(value)) {
		fputs("Map.of(", out);
		json_object_foreach (value, name, element) {
			fputs(separator, out);
			put_string(out, name);
			fputs(", ", out);
			put_value(out, element);
			separator = ", ";
		}
		fputc(')', out);
	} else {
		put_literal(out, value);
	}
}

/* Writes code, with the letters of json_pack(): %s is a string, %I a json_int_t, %O a JSON value, and %o one that is
 * taken. */
static void emit(struct cf_program *p, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	for (const char *at = format; *at; at++) {
		if (*at != '%') {
			fputc(*at, p->out);
		} else if (*++at == 's') {
			put_string(p->out, va_arg(ap, const char *));
		} else if (*at == 'I') {
			fprintf(p->out, "%lld", va_arg(ap, json_int_t));
		} else {
			json_t *value = va_arg(ap, json_t *);

			put_value(p->out, value);
			json_decref(*at == 'o' ? value : NULL);
		}
	}
	va_end(ap);
}

static bool has_only(json_t *object, const char *const *names)
{
	size_t found = 0;

	for (; *names; names++)
		found += json_object_get(object, *names) != NULL;
	return json_is_object(object) && found == json_object_size(object);
}

static json_t *arg(const struct cf_program *p, const char *path)
{
	return cf_at(p->args, path);
}

static const char *group_of(const struct cf_program *p)
{
	return arg(p, "group") ? cf_text(p->args, "group") : CF_PROGRAM_RUN;
}

static void put_partitions(struct cf_program *p)
{
	emit(p, "partitions(%O)", arg(p, "topic"));
	if (arg(p, "partitions"))
		emit(p, ".stream().filter(p -> Set.of(%O).contains(p.partition())).toList()", arg(p, "partitions"));
}

static bool put_offsets(struct cf_program *p, json_t *offsets)
{
	json_t *offset;
	size_t i;

	emit(p, "Map.ofEntries(");
	json_array_foreach (offsets, i, offset) {
		if (!*cf_text(offset, "topic") || !json_is_integer(json_object_get(offset, "offset")))
			return false;
		emit(p, i ? ", offset(%s, %I, %IL)" : "offset(%s, %I, %IL)", cf_text(offset, "topic"),
		     cf_integer(offset, "partition", 0), cf_integer(offset, "offset", 0));
	}
	emit(p, "))");
	return json_is_array(offsets);
}

/* Whether the failure is an exception in the client, so that a call shows it without a look at its result. */
static bool client_throws(const struct cf_program *p)
{
	return cf_kinds[p->kind].effect == CF_EFFECT_STOPS && p->kind != CF_KIND_WRONG_STATE;
}

/* ---- producers ---- */

static json_int_t writer_of(const struct cf_program *p)
{
	return cf_integer(p->writers, p->step->actor, 0);
}

static bool put_init(struct cf_program *p)
{
	p->has_transactions |= arg(p, "transactionalId") != NULL;
	json_object_set_new(p->writers, p->step->actor, json_integer(++p->nwriters));
	emit(p, "var writer%I = new Writer(%o)", writer_of(p),
	     json_pack("{s:O*, s:O*}", "transactional.id", arg(p, "transactionalId"), "transaction.timeout.ms",
		       arg(p, "timeoutMs")));
	/* An application sees neither the producer id nor the epoch. */
	return p->step->nalternatives == 0 && (!p->is_last || client_throws(p));
}

static bool put_write(struct cf_program *p)
{
	json_int_t acks = cf_integer(p->args, "acks", -1);

	if (writer_of(p))
		emit(p, "write(writer%I, ", writer_of(p));
	else
		emit(p, "write(new Writer(%o), ",
		     json_pack("{s:b, s:o*, s:O*}", "enable.idempotence", 0, "acks",
			       acks < 0 ? NULL : json_sprintf("%lld", acks), "compression.type", arg(p, "codec")));
	put_partitions(p);
	emit(p, ", %I, %I, %I, %I)", cf_integer(p->args, "batches", 1), cf_integer(p->args, "records", DEFAULT_RECORDS),
	     cf_integer(p->args, "size", 0), cf_integer(p->args, "keys", 0));
	/* The next producer must not overtake records that were not acknowledged. */
	if (acks == 0)
		emit(p, "; Thread.sleep(2000)");
	/* `write` noticed the loss by its offsets; an application notices it when it reads. */
	if (p->is_last && p->kind == CF_KIND_LOST)
		emit(p, ";\n" INDENT "read(partitions(%O), 0, Map.of())", arg(p, "topic"));
	return true;
}

static bool put_end(struct cf_program *p)
{
	emit(p, "endTransaction(writer%I, %O)", writer_of(p), arg(p, "outcome"));
	return writer_of(p) && strcmp(cf_text(p->args, "outcome"), "timeout") != 0;
}

static bool is_text(json_t *bytes)
{
	return !json_is_object(bytes) || json_object_get(bytes, "size");
}

static void put_text(struct cf_program *p, json_t *bytes)
{
	json_t *size = json_object_get(bytes, "size");

	emit(p, size ? ", \"x\".repeat(%O)" : ", %O", size ? size : bytes);
}

/* A batch's timestamp is a number, or "now" with an optional "+N" or "-N". */
static void put_timestamp(struct cf_program *p, json_t *base, json_int_t delta)
{
	const char *shift = json_string_length(base) >= strlen("now") ? json_string_value(base) + strlen("now") : "";

	if (json_is_integer(base))
		emit(p, ", %OL", base);
	else
		fprintf(p->out, ", System.currentTimeMillis()%s%s", shift, *shift ? "L" : "");
	if (delta)
		emit(p, " + %IL", delta);
}

/* Whether a producer would build this batch. */
static bool is_plain(json_t *batch)
{
	json_t *codec = json_object_get(batch, "codec"), *record;
	size_t i;

	json_array_foreach (json_object_get(batch, "records"), i, record)
		if (!has_only(record, NAMES("key", "value", "timestampDelta")) ||
		    !is_text(json_object_get(record, "key")) || !is_text(json_object_get(record, "value")))
			return false;
	return i > 0 && has_only(batch, NAMES("records", "codec", "baseTimestamp")) &&
	       (!codec || json_is_string(codec)) && cf_integer(batch, "baseTimestamp", 0) >= 0;
}

/* No client sends a malformed batch, so the program writes that one request to a socket itself. Its bytes are fixed, so
 * they cannot have a time that is relative to now. */
static bool put_produce_bytes(struct cf_program *p)
{
	json_int_t acks = cf_integer(p->args, "acks", -1);
	struct kw_buf bytes;
	bool done;

	kw_buf_init(&bytes, MAX_BATCH_BYTES);
	done = p->is_last && p->kind == CF_KIND_INVALID_RECORDS && acks != 0 && p->version >= FIRST_PRODUCE &&
	       !json_is_string(arg(p, "batches[0].baseTimestamp")) &&
	       kw_batches_from_json(arg(p, "batches"), &bytes, &(struct kt_err){0}) == 0;
	if (done)
		emit(p, "produceBytes(%O, %I, %I,\n" INDENT "    %o)", arg(p, "topic"),
		     (json_int_t)MIN(p->version, LAST_PLAIN_PRODUCE), acks, kt_hex_json(bytes.p, bytes.n));
	kw_buf_fini(&bytes);
	return done;
}

static bool put_produce(struct cf_program *p)
{
	json_t *batch = arg(p, "batches[0]"), *record;
	const char *codec = *cf_text(batch, "codec") ? cf_text(batch, "codec") : "none";
	size_t i;

	if (!is_plain(batch) || arg(p, "batches[1]") || arg(p, "acks") ||
	    (p->version < FIRST_ZSTD_PRODUCE && strcmp(codec, "zstd") == 0))
		return put_produce_bytes(p);
	emit(p, "produce(%s", codec);
	json_array_foreach (json_object_get(batch, "records"), i, record) {
		emit(p, ",\n" INDENT "    new ProducerRecord<String, String>(%O, 0", arg(p, "topic"));
		put_timestamp(p, json_object_get(batch, "baseTimestamp"), cf_integer(record, "timestampDelta", 0));
		put_text(p, json_object_get(record, "key"));
		put_text(p, json_object_get(record, "value"));
		emit(p, ")");
	}
	emit(p, ")");
	return true;
}

/* ---- consumers ---- */

static bool put_read(struct cf_program *p)
{
	emit(p, "read(");
	put_partitions(p);
	emit(p, ", %I, %o)", cf_integer(p->args, "from", 0),
	     json_pack("{s:s*, s:O*, s:O*}", "isolation.level",
		       cf_integer(p->args, "isolationLevel", 0) ? "read_committed" : NULL, "fetch.max.bytes",
		       arg(p, "maxBytes"), "max.partition.fetch.bytes", arg(p, "partitionMaxBytes")));
	return p->step->nalternatives == 0;
}

/* The helper does not count transaction markers. */
static bool put_seek(struct cf_program *p)
{
	emit(p, "lookUpOffsets(");
	put_partitions(p);
	emit(p, ")");
	return !p->has_transactions;
}

static bool put_fetch(struct cf_program *p)
{
	json_t *records = cf_at(p->expected, "body.records"), *record;
	size_t i;

	emit(p, "checkValues(new TopicPartition(%O, 0), %O", arg(p, "topic"), arg(p, "offset"));
	json_array_foreach (records, i, record) {
		if (!*cf_text(record, "value") || !has_only(record, NAMES("offset", "key", "value")))
			return false;
		emit(p, ", %s", cf_text(record, "value"));
	}
	emit(p, ")");
	return json_is_array(records);
}

static bool put_end_offset(struct cf_program *p)
{
	emit(p, "checkEnd(new TopicPartition(%O, 0), %O)", arg(p, "topic"), cf_at(p->expected, "body.offset"));
	return json_is_integer(cf_at(p->expected, "body.offset"));
}

/* A consumer that has left cannot commit any more, but a producer can still use its identity. */
static bool put_commit(struct cf_program *p)
{
	const char *member = arg(p, "member") ? cf_text(p->args, "member") : p->step->actor;

	if (cf_flag(p->args, "transactional")) {
		emit(p, "commitInTransaction(writer%I, %s, %s, ", writer_of(p), group_of(p), member);
		return writer_of(p) && put_offsets(p, arg(p, "offsets"));
	}
	emit(p, "commitOffsets(%s, %s, ", group_of(p), member);
	return !json_is_false(json_object_get(p->members, member)) && put_offsets(p, arg(p, "offsets"));
}

static bool put_committed(struct cf_program *p)
{
	if (p->kind == CF_KIND_UNSTABLE_OFFSET && !p->expected) {
		emit(p, "checkUnstable(%s, partitions(%O))", group_of(p), arg(p, "topic"));
		return true;
	}
	emit(p, "checkCommitted(%s, partitions(%O), ", group_of(p), arg(p, "topic"));
	return put_offsets(p, cf_at(p->expected, "body.offsets"));
}

static bool put_group(struct cf_program *p)
{
	const char *name;
	json_t *member;
	size_t i;

	json_array_foreach (arg(p, "leave"), i, member) {
		emit(p, "leaveGroup(%O);\n" INDENT, member);
		json_object_set_new(p->members, json_string_value(member), json_false());
	}
	json_object_foreach (arg(p, "join"), name, member) {
		const char *protocol = cf_text(member, "protocol");

		if (!has_only(member, NAMES("topics", "protocol")) || !cf_at(member, "topics[0]"))
			return false;
		emit(p, "joinGroup(%s, %o, %O);\n" INDENT, name,
		     json_pack("{s:s, s:s*, s:s*}", "group.id", CF_PROGRAM_RUN, "group.protocol",
			       strcmp(protocol, "consumer") == 0 ? protocol : NULL, "partition.assignment.strategy",
			       strcmp(protocol, "cooperative") == 0
				       ? "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"
				       : NULL),
		     json_object_get(member, "topics"));
		json_object_set_new(p->members, name, json_true());
		if (p->is_last && p->kind == CF_KIND_TWO_OWNERS)
			emit(p, "pollAlone(%s);\n" INDENT, name);
	}
	emit(p, "awaitBalance()");
	return true;
}

/* ---- administration ---- */

bool cf_statement_set_up(struct cf_program *program, const char *topic, json_t *spec)
{
	json_t *configs = json_object();
	bool fits;

	json_object_update(configs, json_object_get(spec, "configs"));
	json_object_update(configs, json_object_get(spec, "optionalConfigs"));
	fits = json_object_size(configs) <= MAX_MAP_ENTRIES;
	emit(program, INDENT "setUp(%s, %I, %o);\n", topic, cf_integer(spec, "partitions", 1), configs);
	return fits;
}

static bool put_create_topic(struct cf_program *p)
{
	emit(p, p->is_last ? "createTopic(%O, %O, Map.of())" : "setUp(%O, %O, Map.of())", arg(p, "topic"),
	     arg(p, "count"));
	return true;
}

static bool put_grow_topic(struct cf_program *p)
{
	emit(p, "growTopic(%O, %O)", arg(p, "topic"), arg(p, "count"));
	return true;
}

static bool put_delete_topic(struct cf_program *p)
{
	emit(p, "deleteTopic(%O)", arg(p, "topic"));
	return true;
}

/* Returns "" if the step's resource is no topic. */
static const char *configured_topic(const struct cf_program *p)
{
	const char *resource = cf_text(p->args, "resource");

	return strncmp(resource, "topic:", strlen("topic:")) == 0 ? resource + strlen("topic:") : "";
}

/* Brokers apply a config a moment after they have accepted it. */
static bool put_alter(struct cf_program *p)
{
	const char *name;
	json_t *value;
	size_t i;

	json_object_foreach (arg(p, "set"), name, value)
		emit(p, "alter(%s, %s, %O); ", configured_topic(p), name, value);
	json_array_foreach (arg(p, "delete"), i, value)
		emit(p, "alter(%s, %O, null); ", configured_topic(p), value);
	emit(p, "Thread.sleep(2000)");
	return *configured_topic(p);
}

static bool put_describe(struct cf_program *p)
{
	emit(p, "admin.describeConfigs(List.of(resource(%s))).all().get()", configured_topic(p));
	return *configured_topic(p) && client_throws(p);
}

static bool put_pause(struct cf_program *p)
{
	emit(p, "Thread.sleep(%O)", arg(p, "ms"));
	return true;
}

static bool put_create_topics(struct cf_program *p)
{
	json_t *topic = arg(p, "body.topics[0]"), *configs = json_object(), *config;
	size_t i;

	json_array_foreach (json_object_get(topic, "configs"), i, config)
		json_object_set_new(configs, cf_text(config, "name"), json_string(cf_text(config, "value")));
	emit(p, p->is_last ? "createTopic(%s, %I, %o)" : "setUp(%s, %I, %o)", cf_text(topic, "name"),
	     cf_integer(topic, "numPartitions", -1), configs);
	return has_only(arg(p, "body"), NAMES("topics", "timeoutMs")) && !arg(p, "body.topics[1]") &&
	       !cf_at(topic, "assignments[0]");
}

static bool put_send(struct cf_program *p)
{
	static const struct {
		int api;
		const char *names, *code; /* the path of the names in the request, and the call that takes them */
	} calls[] = {
		{KW_API_DescribeTopicPartitions, "body.topics.name",
		 "admin.describeTopics(List.of(%O)).allTopicNames().get()"},
		{KW_API_DescribeGroups, "body.groups", "admin.describeConsumerGroups(List.of(%O)).all().get()"},
		{KW_API_DeleteGroups, "body.groupsNames", "admin.deleteConsumerGroups(List.of(%O)).all().get()"},
		{KW_API_ListGroups, "body", "admin.listGroups().all().get()"},
	};
	int api = kw_api_key(cf_text(p->args, "api"));

	if (api == KW_API_OffsetFetch && p->kind == CF_KIND_UNSTABLE_OFFSET) {
		emit(p, "checkUnstable(%O, partitions(%o))", arg(p, "groupId"),
		     cf_collect(p->args, "body.topics.name"));
		return true;
	}
	if (p->is_last && !client_throws(p))
		return false;
	for (size_t i = 0; i < sizeof calls / sizeof *calls; i++)
		if (calls[i].api == api) {
			json_t *names = cf_collect(p->args, calls[i].names);

			emit(p, calls[i].code, names);
			json_decref(names);
			return true;
		}
	return api == KW_API_CreateTopics && put_create_topics(p);
}

/* ---- steps ---- */

static const struct translation {
	const char *verb;
	bool (*put)(struct cf_program *p);
	bool only_reads;
	const char *const *args; /* that the statement expresses, or that a client decides by itself */
} translations[] = {
	{"init", put_init, false, NAMES("transactionalId", "timeoutMs")},
	{"write", put_write, false,
	 NAMES("topic", "partitions", "batches", "records", "size", "keys", "codec", "acks", "inFlight", "appendTime")},
	{"end", put_end, false, NAMES("outcome")},
	{"produce", put_produce, false, NAMES("topic", "batches", "acks")},
	{"read", put_read, true,
	 NAMES("topic", "partitions", "from", "isolationLevel", "maxBytes", "partitionMaxBytes", "session", "waitMs")},
	{"seek", put_seek, true, NAMES("topic", "partitions")},
	{"fetch", put_fetch, true, NAMES("topic", "offset", "toEnd")},
	{"endOffset", put_end_offset, true, NAMES("topic")},
	{"commit", put_commit, false, NAMES("offsets", "group", "member", "transactional")},
	{"committed", put_committed, true, NAMES("topic", "group", "pending")},
	{"group", put_group, false, NAMES("join", "leave")},
	{"createTopic", put_create_topic, false, NAMES("topic", "count")},
	{"growTopic", put_grow_topic, false, NAMES("topic", "count")},
	{"deleteTopic", put_delete_topic, false, NAMES("topic")},
	{"alter", put_alter, false, NAMES("resource", "set", "delete")},
	{"describe", put_describe, true, NAMES("resource")},
	{"probe", NULL, true, NAMES("on")},
	{"pause", put_pause, false, NAMES("ms")},
	{"send", put_send, false, NAMES("api", "version", "body", "at", "to", "groupId", "adapt")},
	{0},
};

/* Whether the step's first alternative allows this error code. */
static bool allows(const struct cf_step *step, int error)
{
	json_t *pattern, *code;
	bool fits;

	if (step->nalternatives == 0)
		return error == KW_ERR_NONE;
	if (!step->alternatives[0].error)
		return error == KW_ERR_NONE || !step->alternatives[0].body;
	pattern = cf_error_pattern(step->alternatives[0].error, &(struct kt_err){0});
	code = json_integer(error);
	fits = pattern && cf_match(pattern, code, NULL);
	json_decref(pattern);
	json_decref(code);
	return fits;
}

/* A case may touch other names with --cluster-wide, but a program runs on a stranger's broker. */
static bool has_only_own_names(const struct cf_program *p)
{
	bool own = !arg(p, "resource") || is_own(configured_topic(p));

	for (const char *const *path = NAMES("topic", "group", "groupId", "transactionalId", "offsets.topic",
					     "body.topics.name", "body.groupsNames");
	     *path; path++) {
		json_t *names = cf_collect(p->args, *path), *name;
		size_t i;

		json_array_foreach (names, i, name)
			own = own && json_is_string(name) && is_own(json_string_value(name));
		json_decref(names);
	}
	return own;
}

bool cf_statement_put(struct cf_program *program)
{
	const struct cf_step *step = program->step;
	const struct translation *t = translations;
	int api = kw_api_key(cf_text(step->args, "api"));
	bool must_fail = !allows(step, KW_ERR_NONE), only_reads;

	while (t->verb && strcmp(t->verb, step->verb->name) != 0)
		t++;
	only_reads = t->only_reads || (api >= 0 && cf_api_is_read_only(api));
	/* A rejected request changes nothing, unless the bug is that its records were stored. */
	if (!program->is_last && (only_reads || (must_fail && program->kind != CF_KIND_INVALID_RECORDS)))
		return true;
	/* A step that may also fail has no one outcome for the program to go on from. */
	if (!t->put || step->misroute || !has_only_own_names(program) || !has_only(program->args, t->args) ||
	    (!must_fail && allows(step, KW_ERR_UNKNOWN_SERVER_ERROR)))
		return false;
	/* A client waits for an unknown topic, or has the broker create it. */
	if (allows(step, KW_ERR_UNKNOWN_TOPIC_OR_PARTITION) && !allows(step, KW_ERR_UNKNOWN_SERVER_ERROR))
		return false;
	program->statements++;
	must_fail = must_fail && !only_reads;
	emit(program, must_fail ? INDENT "mustFail(() -> { " : INDENT);
	if (!t->put(program))
		return false;
	emit(program, must_fail ? "; });\n" : ";\n");
	return true;
}
