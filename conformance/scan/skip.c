#include "conformance/scan/skip.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "conformance/base/member.h"
#include "lib/payload/json.h"
#include "lib/text/shell.h"
#include "lib/text/textfile.h"

enum { WITHHELD_PRINTED = 10, FEW_FAILURES = 10, VALID_PER_FAILURE = 2 };

#define OTHER_ENCODING \
	"the first invalid record is JSON with a byte order mark, or in UTF-16 or UTF-32, which many deserializers read"

/* ---- the command ---- */

static void put_option(FILE *out, const char *option, const char *word)
{
	fprintf(out, " %s ", option);
	kt_shell_put_word(out, word);
}

static bool is_printable(const struct cf_scan_group *group)
{
	return kt_shell_is_printable(group->name) && kt_shell_is_printable(group->bootstrap) &&
	       (!group->command_config || kt_shell_is_printable(group->command_config));
}

static json_t *command_for(const struct cf_skips *skips, const struct cf_skip_run *run)
{
	char *text = NULL, partition[sizeof(struct cf_partition_name) + sizeof ":2147483647"];
	json_t *command;
	size_t n;
	FILE *out = open_memstream(&text, &n);

	if (!out)
		return NULL;
	snprintf(partition, sizeof partition, "%s:%d", skips->topic, (int)run->partition);
	fputs("kafka-consumer-groups.sh", out);
	put_option(out, "--bootstrap-server", skips->group.bootstrap);
	if (skips->group.command_config)
		put_option(out, "--command-config", skips->group.command_config);
	put_option(out, "--group", skips->group.name);
	put_option(out, "--topic", partition);
	fprintf(out, " --reset-offsets --to-offset %" PRId64 " --execute", run->last + 1);
	command = fclose(out) == 0 ? json_string(text) : NULL;
	free(text);
	return command;
}

/* ---- the run of a partition ---- */

static bool is_json_in(const char *encoding, const uint8_t *p, size_t n)
{
	struct kt_decoded decoded;
	struct kp_fault fault = {0};
	int rc = kt_text_decode(encoding, p, n, &decoded, &(struct kt_err){0});
	bool may_be = rc != 0 && rc != KT_ESYNTAX;

	if (rc == 0 && decoded.used == n) {
		size_t mark = strncmp(decoded.text, KT_UTF8_MARK, strlen(KT_UTF8_MARK)) == 0 ? strlen(KT_UTF8_MARK) : 0;

		may_be = kp_json_check((const uint8_t *)decoded.text + mark, decoded.n - mark, &fault) ||
			 fault.cause != KP_UNREADABLE;
	}
	free(decoded.text);
	return may_be;
}

/* JSON with a byte order mark, or in UTF-16 or UTF-32. Jackson and Python's json detect the encoding and read it. */
static bool is_json_in_other_encoding(const uint8_t *p, size_t n)
{
	static const char *const encodings[] = {"UTF-8", "UTF-16LE", "UTF-16BE", "UCS-4LE", "UCS-4BE"};
	enum { WIDTH = 4, LOWEST_MARK_BYTE = 0xef };

	if (n == 0 || (*p < LOWEST_MARK_BYTE && !memchr(p, 0, MIN(n, WIDTH))))
		return false;
	for (size_t i = 0; i < sizeof encodings / sizeof *encodings; i++)
		if (is_json_in(encodings[i], p, n))
			return true;
	return false;
}

/* Deserializers must decode a payload, but many apply no further checks to it. */
static const char *doubt_of_payload(struct kp_type type, const uint8_t *p, size_t n)
{
	type.logical = false;
	type.tolerant = true;
	if (type.schema->json && kp_json_check(p, n, NULL))
		return "the first invalid record is well-formed JSON that only breaks its schema, which many "
		       "deserializers do not check";
	if (type.schema->json && is_json_in_other_encoding(p, n))
		return OTHER_ENCODING;
	if (type.schema->avro && kp_type_check(&type, p, n, NULL, &(struct kp_fault){0}))
		return "the first invalid record only breaks a logical type, which many consumers do not convert";
	return NULL;
}

static const char *doubt_of_part(const struct cf_skips *skips, const struct cf_finding *finding)
{
	struct kp_result result;
	struct kp_part part =
		cf_payloads_resolve(skips->payloads, finding->record, strcmp(finding->part, "key") == 0, &result);
	struct kw_buf inflated = {0};
	const char *doubt = NULL;
	struct kp_tag tag;
	size_t size;

	if (part.data.n <= 0)
		return NULL;
	size = (size_t)part.data.n;
	if (!result.type.schema) {
		/* Big-endian text starts with a zero, as a schema id does, so both readings are tried. */
		bool is_json = is_json_in_other_encoding(part.data.p, size) ||
			       is_json_in_other_encoding(part.data.p + result.payload_at, size - result.payload_at);

		return is_json ? OTHER_ENCODING : NULL;
	}
	if (!result.compressed)
		return doubt_of_payload(result.type, part.data.p + result.payload_at, size - result.payload_at);
	if (kp_tag_read(&part, &tag, NULL, 0) && kp_tag_inflate(&tag, &inflated, &(struct kp_fault){0}) &&
	    inflated.n > 0)
		doubt = doubt_of_payload(result.type, inflated.p, inflated.n);
	kw_buf_fini(&inflated);
	return doubt;
}

const char *cf_skips_doubt_of(const struct cf_skips *skips, const struct cf_finding *finding)
{
	if (!finding->record)
		return "a batch is invalid, so it is unknown how many records a command would skip";
	if (finding->cause == KP_INCOMPATIBLE)
		return "the first invalid record is intact, and only the reader's schema cannot read it; update "
		       "the consumer's schema instead";
	if (finding->cause == KP_POLICY)
		return "the first invalid record breaks a validator's rule, but a deserializer may read it";
	if (finding->cause == KP_OUTLIER && !skips->trusts_format[strcmp(finding->part, "key") == 0])
		return "the topic's format is only a guess; confirm it with --schema-registry, --schemas or --schema";
	if (finding->cause == KP_UNKNOWN_ID && !skips->payloads->checks.catalog->registry)
		return "the schema of the first invalid record may only be missing "
		       "from --schemas; confirm it with --schema-registry";
	if (finding->cause == KP_FOREIGN_FRAMING)
		return "the first invalid record has another registry's framing or another schema format, which "
		       "the consumer may support";
	if (skips->group.name && (finding->cause == KP_UNREADABLE || finding->cause == KP_OUTLIER) &&
	    !finding->unchecked)
		return doubt_of_part(skips, finding);
	return NULL;
}

static bool has_new_id(const struct cf_finding *finding)
{
	struct kp_part part;
	struct kp_tag tag;

	if (finding->cause != KP_OUTLIER || !finding->record)
		return finding->cause == KP_UNKNOWN_ID;
	part = kv_record_part(&finding->record->view, strcmp(finding->part, "key") == 0);
	return kp_tag_guess(&part, &tag);
}

/* Without the writer's schema, poison cannot be told from the good record of a newer or another producer. */
static bool may_be_intact(const struct cf_skips *skips, const struct cf_finding *finding)
{
	const struct kp_catalog *catalog = skips->payloads->checks.catalog;

	if (catalog && catalog->untagged.schema)
		return !catalog->untagged.schema->json;
	return finding->cause == KP_OUTLIER && has_new_id(finding);
}

/* A JSON object, or what looks like XML. */
static bool is_intact_document(const struct cf_finding *finding)
{
	struct kw_bytes value = finding->record ? finding->record->item->value : (struct kw_bytes){0};

	while (value.n > 0 && isspace(value.p[value.n - 1]))
		value.n--;
	if (strcmp(finding->part, "value") != 0 || value.n <= 0)
		return false;
	if (*value.p == '<')
		return value.p[value.n - 1] == '>';
	return *value.p == '{' && kp_json_check(value.p, (size_t)value.n, NULL);
}

static void end_record(struct cf_skips *skips)
{
	struct cf_skip_run *run = &skips->run;

	if (!skips->record.open || run->ended)
		return;
	skips->record.open = false;
	run->partition = skips->record.partition;
	if (skips->record.unreadable) {
		run->first = run->invalid++ ? run->first : skips->record.offset;
		run->last = skips->record.offset;
	} else if (run->invalid > 0 || skips->record.doubt) {
		run->doubt = run->invalid > 0 ? NULL : skips->record.doubt;
		run->ended = true;
	} else {
		run->unchecked++;
	}
}

void cf_skips_found(struct cf_skips *skips, const struct cf_finding *finding)
{
	const char *doubt = cf_skips_doubt_of(skips, finding);

	if (finding->offset != skips->record.offset || !finding->record)
		end_record(skips);
	if (!skips->record.open)
		memset(&skips->record, 0, sizeof skips->record);
	skips->record.open = true;
	skips->record.partition = finding->partition;
	skips->record.offset = finding->offset;
	if (finding->unchecked && finding->record)
		return;
	skips->run.has_new_id |= !skips->run.ended && has_new_id(finding);
	skips->run.may_be_intact |= !skips->run.ended && may_be_intact(skips, finding);
	skips->run.documents += !skips->run.ended && is_intact_document(finding);
	skips->run.outliers += !skips->run.ended && finding->cause == KP_OUTLIER;
	skips->run.later_findings += skips->run.ended;
	skips->record.unreadable |= !doubt;
	skips->record.doubt = doubt;
	if (!finding->record)
		end_record(skips);
}

void cf_skips_passed(struct cf_skips *skips)
{
	end_record(skips);
	skips->run.later_valid += skips->run.invalid > 0;
	skips->run.ended |= skips->run.invalid > 0;
	skips->run.valid += !skips->run.ended;
}

static void add(json_t **list, json_t *entry)
{
	*list = *list ? *list : json_array();
	json_array_append_new(*list, entry);
}

static void withhold(struct cf_skips *skips, json_int_t partition, const char *reason)
{
	add(&skips->withheld, json_pack("{s:I, s:s}", "partition", partition, "reason", reason));
}

/* Poison is rare, and the producer goes on as before. Failures that are frequent, or that last to the end, are more
 * likely good data in a new format, which the consumer or its registry has yet to learn. During a rolling upgrade, the
 * old and the new format alternate. A record with a well-formed new schema id needs less evidence than a broken one. */
static const char *doubt_of_run(const struct cf_skip_run *run)
{
	int64_t failures = run->invalid + run->later_findings;
	bool goes_on = run->later_valid <= VALID_PER_FAILURE * run->later_findings;

	if (run->invalid == 0)
		return run->doubt;
	if (run->has_new_id && (run->invalid > FEW_FAILURES || (failures > 1 && run->later_valid == 0)))
		return "several records in a row have a new schema id, so they probably come from a new "
		       "producer or another cluster's registry; make their schemas available to the consumer instead";
	if (run->documents > 1 && run->later_valid == 0)
		return "the newest records are all intact JSON or XML, so the producer has probably changed its "
		       "format, and the group would stop again; correct the producer or the consumer first";
	if (failures > FEW_FAILURES && goes_on)
		return "many records fail and few later ones pass, so the producer has probably changed its "
		       "schema, registry or format; update the consumer instead";
	if (run->documents > FEW_FAILURES || run->outliers > FEW_FAILURES)
		return "many records in a row may be good data in another format; update the consumer instead";
	return NULL;
}

void cf_skips_end_partition(struct cf_skips *skips)
{
	const struct cf_scan_group *group = &skips->group;
	struct cf_skip_run *run = &skips->run;

	end_record(skips);
	run->doubt = doubt_of_run(run);
	if (group->name && run->invalid > 0 && !is_printable(group))
		run->doubt = "the group's name or another argument has a control character or is "
			     "not UTF-8, so a printed command would name something else";
	if (group->name && run->doubt)
		withhold(skips, run->partition, run->doubt);
	else if (group->name && run->invalid > 0)
		add(&skips->commands,
		    json_pack("{s:i, s:I, s:I, s:I, s:I, s:I, s:I, s:I, s:b, s:o}", "partition", run->partition,
			      "firstInvalidOffset", (json_int_t)run->first, "toOffset", (json_int_t)run->last + 1,
			      "invalidRecords", (json_int_t)run->invalid, "otherRecords",
			      (json_int_t)run->valid + run->unchecked, "validRecords", (json_int_t)run->valid,
			      "uncheckedRecords", (json_int_t)run->unchecked, "laterFindings",
			      (json_int_t)run->later_findings, "mayBeIntact", run->may_be_intact, "command",
			      command_for(skips, run)));
	*run = (struct cf_skip_run){0};
	skips->record.open = false;
}

/* ---- all partitions ---- */

void cf_skips_withhold_if(struct cf_skips *skips, const char *(*doubt)(const void *arg, int32_t partition),
			  const void *arg)
{
	for (size_t i = 0; i < json_array_size(skips->commands);) {
		json_int_t partition = cf_integer(json_array_get(skips->commands, i), "partition", 0);
		const char *reason = doubt(arg, (int32_t)partition);

		if (reason) {
			withhold(skips, partition, reason);
			json_array_remove(skips->commands, i);
		} else {
			i++;
		}
	}
}

static const char *always(const void *reason, int32_t partition)
{
	(void)partition;
	return reason;
}

void cf_skips_withhold(struct cf_skips *skips, const char *reason)
{
	cf_skips_withhold_if(skips, always, reason);
}

/* The explanation is a shell comment, so that it can be pasted along with the command. */
static void print_command(json_t *entry, bool is_doubtful)
{
	json_int_t invalid = cf_integer(entry, "invalidRecords", 0), others = cf_integer(entry, "otherRecords", 0);
	bool lacks_schema = json_is_true(json_object_get(entry, "mayBeIntact"));

	printf("  # Partition %lld: skips %lld record%s", cf_integer(entry, "partition", 0), invalid + others,
	       invalid + others == 1 ? "" : "s");
	if (others)
		printf(": %lld invalid, %lld VALID and %lld unchecked.\n"
		       "  # To lose only the invalid ones, first let the group "
		       "process and commit everything before offset %lld,\n"
		       "  # and scan again. Remove the # below only if all of them may be lost.\n",
		       invalid, cf_integer(entry, "validRecords", 0), cf_integer(entry, "uncheckedRecords", 0),
		       cf_integer(entry, "firstInvalidOffset", 0));
	else
		puts(invalid == 1 ? ", which is invalid." : ", all invalid.");
	if (cf_integer(entry, "laterFindings", 0) > 0)
		puts("  # The group will then stop again at a later invalid record, so find its producer first.");
	if (is_doubtful)
		puts("  # The group has got past such records before. Remove the # below only if it is really stuck.");
	if (lacks_schema)
		puts("  # The writer's schema is unknown, so this may be good data with a newer schema.\n"
		     "  # Remove the # below only if updating the consumer is not the remedy.");
	printf("  %s%s\n", others || is_doubtful || lacks_schema ? "# " : "", cf_text(entry, "command"));
}

void cf_skips_print(const struct cf_skips *skips)
{
	size_t i, withheld = json_array_size(skips->withheld);
	json_t *entry;

	json_array_foreach (skips->withheld, i, entry)
		if (i < WITHHELD_PRINTED)
			printf("No skip command for partition %lld: %s.\n", cf_integer(entry, "partition", 0),
			       cf_text(entry, "reason"));
	if (withheld > WITHHELD_PRINTED)
		printf("No skip command for %zu more partitions; --json lists the reasons.\n",
		       withheld - WITHHELD_PRINTED);
	if (json_array_size(skips->commands) > 0)
		puts("To skip the first range of invalid records in each "
		     "partition, stop the group's consumers and run:\n"
		     "  # Deserializers differ, so confirm in the consumers' logs that they fail at these records.\n"
		     "  # Skipped records may hold recoverable data; first save them with conformance capture.");
	json_array_foreach (skips->commands, i, entry)
		print_command(entry, skips->is_doubtful);
}

void cf_skips_fini(struct cf_skips *skips)
{
	json_decref(skips->commands);
	json_decref(skips->withheld);
}
