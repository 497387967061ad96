#include "conformance/scan/dead_letters.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/text/array.h"
#include "lib/text/number.h"

static const struct convention {
	const char *topic, *partition, *offset;
	bool is_binary; /* big-endian integers instead of decimal text */
} conventions[] = {
	{"__connect.errors.topic", "__connect.errors.partition", "__connect.errors.offset", false},
	{"__streams.errors.topic", "__streams.errors.partition", "__streams.errors.offset", false},
	/* Share groups */
	{"__dlq.errors.topic", "__dlq.errors.partition", "__dlq.errors.offset", false},
	/* Spring for Apache Kafka, its retry topics, and Spring Cloud Stream */
	{"kafka_dlt-original-topic", "kafka_dlt-original-partition", "kafka_dlt-original-offset", true},
	{"kafka_original-topic", "kafka_original-partition", "kafka_original-offset", true},
	{"x-original-topic", "x-original-partition", "x-original-offset", true},
};

/* They say which part of the consumer failed. Messages and stack traces are left out, because they can quote data. */
static const char *const failure_headers[] = {
	"__connect.errors.stage",
	"__connect.errors.class.name",
	"__connect.errors.exception.class.name",
	"__streams.errors.exception",
	"kafka_dlt-exception-fqcn",
	"kafka_dlt-exception-cause-fqcn",
	"kafka_dlt-key-exception-fqcn",
	"x-exception-fqcn",
};

struct walk {
	struct cf_dead_letters *letters;
	int64_t from, to;
};

/* The value of the last such header before the index *at, which becomes its index, or negative if there is none. */
static struct kw_str previous_header(const struct kw_item *item, const char *name, int32_t *at)
{
	while (--*at >= 0)
		if (item->headers && kw_str_is(item->headers[*at].key, name))
			return (struct kw_str){(const char *)item->headers[*at].value.p, item->headers[*at].value.n};
	return (struct kw_str){NULL, -1};
}

/* Negative if the value is malformed. */
static int64_t read_number(struct kw_str value, bool is_binary)
{
	char text[sizeof "9223372036854775807"] = "";
	int64_t number = -1;

	if (is_binary && value.n == sizeof(int32_t))
		return (int32_t)kw_rd32((const uint8_t *)value.s);
	if (is_binary && value.n == sizeof(int64_t))
		return (int64_t)kw_rd64((const uint8_t *)value.s);
	if (!is_binary && value.n > 0 && (size_t)value.n < sizeof text && !memchr(value.s, 0, (size_t)value.n))
		kt_parse_int(memcpy(text, value.s, (size_t)value.n), 0, INT64_MAX, &number, NULL);
	return number;
}

static bool is_topic_name(struct kw_str name)
{
	for (int32_t i = 0; i < name.n; i++)
		if (!isalnum((unsigned char)name.s[i]) && name.s[i] != '.' && name.s[i] != '_' && name.s[i] != '-')
			return false;
	return name.n > 0 && name.n <= CF_TOPIC_NAME_MAX;
}

static bool add_origin(struct cf_dead_letters *letters, struct kw_str topic, int32_t partition, int64_t offset)
{
	const char *name = letters->n > 0 ? letters->origins[letters->n - 1].topic : "";

	if (letters->n == CF_ORIGINS_MAX || !KT_RESERVE(letters->origins, letters->capacity, letters->n + 1))
		return false;
	if (!kw_str_is(topic, name) && !(name = kw_strndup(&letters->names, topic.s, (size_t)topic.n)))
		return false;
	letters->origins[letters->n++] = (struct cf_original){.topic = name, .partition = partition, .offset = offset};
	return true;
}

static void keep_failure(struct cf_dead_letters *letters, const struct kw_item *item)
{
	for (size_t i = 0; i < sizeof failure_headers / sizeof *failure_headers; i++) {
		struct kw_str value = previous_header(item, failure_headers[i], &(int32_t){item->nheaders});
		const char *colon = value.n > 0 ? memchr(value.s, ':', (size_t)value.n) : NULL;
		size_t at = strlen(letters->failure);

		if (value.n > 0)
			snprintf(letters->failure + at, sizeof letters->failure - at, "%s%.*s", at ? ", " : "",
				 colon ? (int)(colon - value.s) : value.n, value.s);
	}
	kt_clean(letters->failure);
}

/* Writers copy a record's headers and append their own, so a record that has failed before, or was derived from one
 * that has, carries several sets. Any of them may name the poison record. Returns the number of sets. */
static int add_origins(struct cf_dead_letters *letters, const struct kw_item *item, const struct convention *names,
		       bool *is_malformed)
{
	int32_t topic_at = item->nheaders, partition_at = item->nheaders, offset_at = item->nheaders;

	for (int sets = 0;; sets++) {
		struct kw_str topic = previous_header(item, names->topic, &topic_at);
		int64_t partition =
			read_number(previous_header(item, names->partition, &partition_at), names->is_binary);
		int64_t offset = read_number(previous_header(item, names->offset, &offset_at), names->is_binary);

		if (topic_at < 0)
			return sets;
		if (is_topic_name(topic) && partition >= 0 && partition <= INT32_MAX && offset >= 0)
			letters->over_limit += !add_origin(letters, topic, (int32_t)partition, offset);
		else
			*is_malformed = true;
	}
}

static int visit_record(void *arg, int32_t index, const struct kw_item *item)
{
	const struct walk *walk = arg;
	bool is_malformed = false;
	int sets = 0;

	(void)index;
	if (item->offset < walk->from || item->offset >= walk->to)
		return 0;
	if (walk->letters->records++ == 0)
		keep_failure(walk->letters, item);
	for (size_t i = 0; i < sizeof conventions / sizeof *conventions; i++)
		sets += add_origins(walk->letters, item, &conventions[i], &is_malformed);
	walk->letters->without_origin += sets == 0 || is_malformed;
	return 0;
}

void cf_dead_letters_add(struct cf_dead_letters *letters, const struct kw_entry *entry, int64_t from, int64_t to)
{
	bool is_intact = kw_entry_check(entry, NULL) == 0;
	enum kw_walk why;

	if (is_intact && entry->magic == 2 && kw_rd16(entry->p + KW_B_ATTRIBUTES) & KW_A_CONTROL)
		return;
	if (!is_intact || kw_entry_walk(entry, NULL, visit_record, &(struct walk){letters, from, to}, &why, NULL)) {
		letters->records++;
		letters->without_origin++;
	}
}

static int compare_origins(const void *left, const void *right)
{
	const struct cf_original *a = left, *b = right;
	int order = strcmp(a->topic, b->topic);

	if (order == 0)
		order = (a->partition > b->partition) - (a->partition < b->partition);
	return order ? order : (a->offset > b->offset) - (a->offset < b->offset);
}

void cf_dead_letters_sort(struct cf_dead_letters *letters)
{
	size_t kept = 1;

	if (letters->n == 0)
		return;
	qsort(letters->origins, letters->n, sizeof *letters->origins, compare_origins);
	for (size_t i = 1; i < letters->n; i++)
		if (compare_origins(&letters->origins[i], &letters->origins[kept - 1]) != 0)
			letters->origins[kept++] = letters->origins[i];
	letters->n = kept;
}

void cf_dead_letters_fini(struct cf_dead_letters *letters)
{
	kw_arena_fini(&letters->names);
	free(letters->origins);
}
