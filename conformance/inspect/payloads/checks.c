#include "conformance/inspect/payloads/checks.h"

#include <fnmatch.h>

#include "lib/text/near.h"
#include "lib/validators/builtin.h"
#include "lib/validators/options.h"

#define PREFIX "record.validator."
#define PAYLOAD_SCHEMA "PayloadSchema"

enum { NAME_SIZE = 256 };

/* ---- the host ---- */

/* The last --set of a name counts. */
static const char *setting(const struct cf_schema_options *options, const char *name)
{
	size_t n = strlen(name);

	for (size_t i = options->settings.n; i-- > 0;)
		if (strncmp(options->settings.v[i], name, n) == 0 && options->settings.v[i][n] == '=')
			return options->settings.v[i] + n + 1;
	return NULL;
}

static const char *host_config(const struct kassay_host *host, const char *name)
{
	return setting(((const struct cf_check *)host)->options, name);
}

static const char *host_option(const struct kassay_host *host, const char *option)
{
	const struct cf_check *check = (const struct cf_check *)host;
	const struct cf_schema_options *options = check->options;
	const char *const shortcuts[][2] = {{"registry", options->registry},
					    {"schemas", options->schemas},
					    {"schema.file", options->schema},
					    {"apicurio.framing", "true"},
					    {"reader.schema.file", options->reader_schema},
					    {"registry.config.file", options->command_config}};
	char name[NAME_SIZE];
	const char *value;

	if (check->part && strcmp(option, "part") == 0)
		return check->part;
	snprintf(name, sizeof name, PREFIX "%s.%s", check->class->name, option);
	value = setting(options, name);
	for (size_t i = 0; !value && i < sizeof shortcuts / sizeof *shortcuts; i++)
		if (strcmp(check->class->name, PAYLOAD_SCHEMA) == 0 && strcmp(option, shortcuts[i][0]) == 0)
			value = shortcuts[i][1];
	return value;
}

static void host_log(const struct kassay_host *host, enum kassay_level level, const char *line)
{
	if (level >= KASSAY_WARN)
		fprintf(stderr, "warning: %s: %s\n", ((const struct cf_check *)host)->class->name, line);
}

/* ---- names ---- */

static const struct kassay_validator_class *find_class(const char *name, struct kt_err *err)
{
	struct kt_near near;

	kt_near_init(&near, name);
	for (size_t i = 0; kv_validators[i]; i++) {
		if (strcmp(kv_validators[i]->name, name) == 0)
			return kv_validators[i];
		kt_near_offer(&near, kv_validators[i]->name);
	}
	kt_fail(err, KT_EUNKNOWN, "--set: there is no built-in validator '%s'; %s%s", name,
		near.best ? "did you mean " : "see fakebroker --list validators", near.best ? near.best : "");
	return NULL;
}

static int check_option(const struct kassay_validator_class *class, const char *name, struct kt_err *err)
{
	struct kt_near near;

	kt_near_init(&near, name);
	for (const struct kassay_option *option = class->options; option->name; option++) {
		if (strcmp(option->name, name) == 0)
			return 0;
		kt_near_offer(&near, option->name);
	}
	if (strcmp(name, "topics") == 0)
		return 0;
	return kt_fail(err, KT_EUNKNOWN, "--set: %s has no option '%s'%s%s", class->name, name,
		       near.best ? "; did you mean " : "", near.best ? near.best : "");
}

/* ---- the list ---- */

/* NULL unless the validator reads only headers and may accept a record without them. */
static const char *optional_headers(const struct cf_check *check, const char *part)
{
	const struct kassay_host *host = &check->host.host;
	const char *header = host_option(host, "header"), *headers = host_option(host, "headers");

	if (strcmp(check->class->name, "HeaderPattern") == 0)
		return host_option(host, "name");
	if (strcmp(check->class->name, "TopicTag") == 0)
		return header ? header : "topic";
	if (part && strcmp(part, "headers") == 0)
		return headers && *headers ? headers : "*";
	return NULL;
}

static int create(struct cf_checks *checks, const struct cf_schema_options *options,
		  const struct kassay_validator_class *class, const char *part, bool for_tagged_keys,
		  struct kt_err *err)
{
	struct cf_check *check = &checks->v[checks->n];
	char text[1024] = "";

	*check = (struct cf_check){.host = {{sizeof check->host.host, host_log, host_option, host_config}, NULL, true},
				   .options = options,
				   .class = class,
				   .part = part,
				   .for_tagged_keys = for_tagged_keys};
	check->topics = host_option(&check->host.host, "topics");
	part = host_option(&check->host.host, "part");
	check->reads_only_keys = part && strcmp(part, "key") == 0;
	check->unseen_headers = optional_headers(check, part);
	if (class->create(&check->host.host, &check->instance, &(struct kassay_text){text, sizeof text}))
		return kt_fail(err, KT_EUSAGE, "%s: %s", class->name, text);
	checks->n++;
	return 0;
}

static const struct kassay_validator_class *add(struct cf_checks *checks, const struct cf_schema_options *options,
						const char *name, struct kt_err *err)
{
	const struct kassay_validator_class *class = find_class(name, err);
	const struct kp_catalog *catalog;
	char option[2 * NAME_SIZE];
	const char *part;
	bool both;

	for (size_t i = 0; i < checks->n; i++)
		if (checks->v[i].class == class)
			return class;
	snprintf(option, sizeof option, PREFIX "%s.part", name);
	part = setting(options, option);
	/* A validator stops at a rejected key, which may be readable and would then hide the value. */
	both = part && strcmp(part, "both") == 0;
	if (!class || (both && create(checks, options, class, "key", false, err)) ||
	    create(checks, options, class, both ? "value" : NULL, false, err))
		return NULL;
	catalog = kv_catalog_of(class, checks->v[checks->n - 1].instance);
	if (catalog)
		checks->catalog = catalog;
	if (catalog && !catalog->untagged.schema && !part)
		create(checks, options, class, "key", true, err);
	return class;
}

/* Splits "record.validator.CLASS.OPTION=VALUE" in `name`, and returns the option; NULL for `classes`. */
static const char *split(const char *text, char name[NAME_SIZE], struct kt_err *err)
{
	size_t n = strcspn(text, "=");
	bool prefixed = text[n] && strncmp(text, PREFIX, strlen(PREFIX)) == 0;
	char *option = name;

	snprintf(name, NAME_SIZE, "%.*s", prefixed ? (int)(n - strlen(PREFIX)) : 0,
		 prefixed ? text + strlen(PREFIX) : "");
	strsep(&option, ".");
	if (!option && strcmp(name, "classes") != 0)
		kt_fail(err, KT_EUSAGE,
			"--set: expected " PREFIX "NAME.OPTION=VALUE or " PREFIX "classes=LIST, not '%.*s'", (int)n,
			text);
	return option;
}

int cf_checks_open(struct cf_checks *checks, const struct cf_schema_options *options, struct kt_err *err)
{
	const char *list = setting(options, PREFIX "classes"), *option;
	const struct kassay_validator_class *class;
	char name[NAME_SIZE];

	if (options->schema && (options->registry || options->schemas))
		return kt_fail(err, KT_EUSAGE,
			       "--schema cannot be combined with --schemas or --schema-registry: --schema is for "
			       "record values without a schema id, and the other two look up schema ids");
	for (size_t i = 0; !err->code && i < options->settings.n; i++)
		if ((option = split(options->settings.v[i], name, err)) && (class = find_class(name, err)))
			check_option(class, option, err);
	for (int rc; !err->code && (rc = kv_list_next(&list, name, sizeof name)) != 0;)
		if (rc < 0 || *name)
			add(checks, options, rc < 0 ? "(too long)" : name, err);
	if (!err->code && (options->registry || options->schemas || options->schema))
		add(checks, options, PAYLOAD_SCHEMA, err);
	for (size_t i = 0; !err->code && i < options->settings.n; i++)
		if (split(options->settings.v[i], name, err))
			add(checks, options, name, err);
	if (options->reader_schema && !checks->catalog)
		kt_fail(err, KT_EUSAGE,
			"--reader-schema also needs the schemas that the records were written with: give "
			"--schema-registry, --schemas or --schema");
	return err->code;
}

void cf_checks_fini(struct cf_checks *checks)
{
	while (checks->n-- > 0)
		checks->v[checks->n].class->close(checks->v[checks->n].instance);
	checks->n = 0;
	checks->catalog = NULL;
}

bool cf_check_concerns(const struct cf_check *check, const char *topic)
{
	const char *list = topic ? check->topics : NULL;
	char glob[NAME_SIZE];

	if (!list)
		return true;
	while (kv_list_next(&list, glob, sizeof glob) > 0)
		if (fnmatch(glob, topic, 0) == 0)
			return true;
	return false;
}

void cf_check_note_record(struct cf_check *check, const struct kassay_record *record)
{
	for (int32_t i = 0; check->unseen_headers && i < record->header_count; i++)
		if (kv_header_is_listed(check->unseen_headers, record->header(record, i).key))
			check->unseen_headers = NULL;
}

bool cf_checks_lack_headers(const struct cf_checks *checks, const char *topic, char *text, size_t size)
{
	for (const struct cf_check *check = checks->v; check < checks->v + checks->n; check++) {
		if (!check->unseen_headers || !cf_check_concerns(check, topic))
			continue;
		snprintf(text, size, "%s checked 0 headers, because no record has one that matches '%s'",
			 check->class->name, check->unseen_headers);
		return true;
	}
	return false;
}
