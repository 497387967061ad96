/* acl_draws ADDRESS REQUESTS SEED COUNT: sends random requests as random users under random ACLs, and prints a line
 * for each with the response's error codes, names and authorized operations. Two brokers must print the same.
 *
 * It deletes all ACLs, so it needs a new broker of its own, with the settings of secured.sh.
 *
 * REQUESTS has "setup" and "requests", whose steps are {"api", "body"} and optionally "versions": [MIN, MAX]. The
 * super user sends the setup, and a request's "before" and "after"; it repeats a step until the summary contains its
 * "until". A request must leave the broker as it was. In a body, {"oneOf": [...]} is drawn, "$NAME" is a variable, a
 * "topicId" is given as the topic's name, and fields that the version lacks are dropped. */
#include "fakebroker/tests/support/conversation.h"
#include "kw_messages.h"
#include "lib/client/login.h"
#include "lib/text/json.h"
#include "lib/text/random.h"
#include "lib/wire/acl.h"
#include "lib/wire/fields.h"

enum { ADMIN, ALICE, BOB, USERS };
enum { DRAWS_PER_ACL_SET = 10, MAX_ACLS = 40, ACL_VERSION = 3, EXIT_CANNOT_RUN = 3 };

#define NO_ID "AAAAAAAAAAAAAAAAAAAAAA"
#define UNKNOWN_ID "AAAAAAAAAAAAAAAAAAAAQQ"

static const char *const users[USERS] = {"admin", "alice", "bob"};
static struct conversation talks[USERS];
static json_t *variables, *topic_ids;
static uint64_t prng;

static size_t draw(size_t n)
{
	return kt_random(&prng) % n;
}

static const char *text_at(json_t *object, const char *name)
{
	return json_string_value(json_object_get(object, name));
}

static _Noreturn void give_up(const char *what, const char *why)
{
	fprintf(stderr, "acl_draws: %s: %s\n", what, why);
	exit(EXIT_CANNOT_RUN);
}

/* Logs in again if the broker has closed the connection. */
static struct conversation *session_of(int user)
{
	struct conversation *talk = &talks[user];
	int64_t deadline = kc_now_ms() + STEP_MS;
	struct kt_err err = {0};
	char password[32];

	snprintf(password, sizeof password, "%s-secret", users[user]);
	if (!talk->conn && (kc_connect(talk->host, talk->port, "draws", deadline, &talk->conn, &err) ||
			    kc_negotiate(talk->conn, deadline, &err) ||
			    kc_log_in_as(talk->conn, users[user], password, deadline, &err)))
		give_up(users[user], err.text);
	return talk;
}

/* Takes the body, and returns a new reference. */
static json_t *ask(int user, const char *api, int version, json_t *body)
{
	json_t *step = json_pack("{s:s, s:i, s:o}", "api", api, "version", version, "body", body), *response;
	struct kt_err err;

	response = conversation_once(session_of(user), step, &err);
	if (!response)
		give_up(api, err.text);
	json_decref(step);
	return response;
}

/* ---- requests and responses ---- */

static json_t *expand(json_t *pattern, const struct kw_struct *st, int version)
{
	json_t *choices = json_object_get(pattern, "oneOf"), *out, *value;
	const char *name = json_string_value(pattern);
	size_t i;

	if (choices)
		return expand(json_array_get(choices, draw(json_array_size(choices))), st, version);
	if (name && *name == '$')
		return expand(json_object_get(variables, name + 1), st, version);
	if (!json_is_array(pattern) && !(json_is_object(pattern) && st))
		return json_incref(pattern);
	out = json_is_array(pattern) ? json_array() : json_object();
	json_array_foreach (pattern, i, value)
		json_array_append_new(out, expand(value, st, version));
	json_object_foreach (pattern, name, value) {
		const struct kw_field *field = st ? kw_field_find(st, name) : NULL;

		if (!field)
			give_up(name, "no such field");
		if (kw_field_exists(field, version))
			json_object_set_new(out, name, expand(value, field->sub, version));
	}
	if (text_at(out, "topicId")) {
		name = text_at(topic_ids, text_at(out, "topicId"));
		json_object_set_new(out, "topicId", json_string(name ? name : UNKNOWN_ID));
	}
	return out;
}

static bool is_listed(const char *words, const char *word)
{
	char padded[100];

	snprintf(padded, sizeof padded, " %s ", word);
	return strstr(words, padded) != NULL;
}

static const char *topic_with_id(const char *id)
{
	const char *name;
	json_t *known;

	json_object_foreach (topic_ids, name, known)
		if (strcmp(json_string_value(known), id) == 0)
			return name;
	return strcmp(id, NO_ID) == 0 ? "" : "?";
}

/* A new reference to the part of a field that is compared, or NULL. Internal topics are left out. */
static json_t *summarize(const char *field, json_t *json)
{
	static const char compared[] = " response name topic topicName groupId transactionalId key numPartitions "
				       "resourceName resourceType patternType principal operation permissionType ";
	static const char ignored[] = " configs configResources nodes members ";
	const char *name = text_at(json, "name");
	json_t *out, *value;
	size_t i;

	if (is_listed(ignored, field) || (name && name[0] == '_'))
		return NULL;
	if (strcmp(field, "topicId") == 0)
		return json_string(topic_with_id(json_string_value(json)));
	if (!json_is_array(json) && !json_is_object(json))
		return is_listed(compared, field) || strcasestr(field, "errorCode") || strstr(field, "Operations")
			       ? json_incref(json)
			       : NULL;
	out = json_is_array(json) ? json_array() : json_object();
	json_array_foreach (json, i, value)
		json_array_append_new(out, summarize(field, value));
	json_object_foreach (json, name, value)
		json_object_set_new(out, name, summarize(name, value));
	if (json_array_size(out) + json_object_size(out) > 0)
		return out;
	json_decref(out);
	return NULL;
}

/* Takes the response. The caller frees the text. */
static char *summary_of(json_t *response)
{
	json_t *summary = summarize("response", response);
	char *text;

	json_decref(sorted(summary));
	text = summary ? json_dumps(summary, PRINT) : strdup("{}");
	json_decref(summary);
	json_decref(response);
	return text;
}

static const struct kw_msg *message_of(json_t *step)
{
	return kw_request(kw_api_key(text_at(step, "api")));
}

static struct kw_range versions_of(json_t *step)
{
	int min, max;

	if (json_unpack(step, "{s:[ii]}", "versions", &min, &max) &&
	    !kc_advertised(session_of(ADMIN)->conn, kw_api_key(text_at(step, "api")), &min, &max))
		give_up(text_at(step, "api"), "the broker does not list this API");
	return (struct kw_range){(int16_t)min, (int16_t)max};
}

/* ---- the super user ---- */

static void remember_ids(json_t *response)
{
	json_t *topic;
	size_t i;

	json_array_foreach (json_object_get(response, "topics"), i, topic)
		json_object_set(topic_ids, text_at(topic, "name"), json_object_get(topic, "topicId"));
	json_object_set(variables, "producerId", json_object_get(response, "producerId"));
}

/* Takes the body. */
static void administer(const char *api, int version, json_t *body, const char *until)
{
	const struct timespec pause = {.tv_nsec = 2000000};
	int64_t deadline = kc_now_ms() + STEP_MS;

	for (bool done = false; !done;) {
		json_t *response = ask(ADMIN, api, version, json_incref(body));
		char *summary;

		remember_ids(response);
		summary = summary_of(response);
		done = !until || strstr(summary, until);
		if (!done && kc_now_ms() > deadline)
			give_up(api, summary);
		if (!done)
			nanosleep(&pause, NULL);
		free(summary);
	}
	json_decref(body);
}

static json_t *filter_for(const char *name)
{
	return json_pack("{s:i, s:s?, s:i, s:n, s:n, s:i, s:i}", "resourceTypeFilter", KW_ACL_ANY, "resourceNameFilter",
			 name, "patternTypeFilter", KW_ACL_ANY, "principalFilter", "hostFilter", "operation",
			 KW_ACL_ANY, "permissionType", KW_ACL_ANY);
}

/* Kafka applies its metadata log in order. When a marker has come and gone, earlier changes are in force. */
static void await_changes(void)
{
	administer("CreateAcls", ACL_VERSION, json_pack("{s:[O]}", "creations", json_object_get(variables, "marker")),
		   NULL);
	administer("DescribeAcls", ACL_VERSION, filter_for("marker"), "marker");
	administer("DeleteAcls", ACL_VERSION, json_pack("{s:[o]}", "filters", filter_for("marker")), NULL);
	administer("DescribeAcls", ACL_VERSION, filter_for("marker"), "{\"errorCode\":0}");
}

static void run_steps(json_t *steps)
{
	json_t *step;
	size_t i;

	json_array_foreach (steps, i, step) {
		int version = versions_of(step).max;

		administer(text_at(step, "api"), version,
			   expand(json_object_get(step, "body"), message_of(step)->root, version),
			   text_at(step, "until"));
	}
	if (steps)
		await_changes();
}

/* ---- draws ---- */

static void draw_acls(void)
{
	json_t *acls = json_array();

	for (size_t n = 1 + draw(MAX_ACLS); n > 0; n--)
		json_array_append_new(acls, expand(json_object_get(variables, "acl"),
						   &kw_CreateAclsRequest_AclCreation_struct, ACL_VERSION));
	fputs("# ", stdout);
	json_dumpf(acls, stdout, JSON_COMPACT);
	putchar('\n');
	administer("DeleteAcls", ACL_VERSION, json_pack("{s:[o]}", "filters", filter_for(NULL)), NULL);
	administer("CreateAcls", ACL_VERSION, json_pack("{s:o}", "creations", acls), NULL);
	await_changes();
}

/* $x and $y are two different names, of topics, groups or transactional ids. $new has never been used. */
static void draw_request(json_t *requests, long number)
{
	static const int callers[] = {ALICE, ALICE, ALICE, ALICE, ALICE, ALICE, BOB, BOB, BOB, ADMIN};
	json_t *step = json_array_get(requests, draw(json_array_size(requests))),
	       *names = json_object_get(variables, "names");
	struct kw_range versions = versions_of(step);
	int version = versions.min + (int)draw((size_t)(versions.max - versions.min) + 1);
	int user = callers[draw(sizeof callers / sizeof *callers)];
	size_t n = json_array_size(names), x = draw(n), y = (x + 1 + draw(n - 1)) % n;
	char *summary;

	json_object_set(variables, "x", json_array_get(names, x));
	json_object_set(variables, "y", json_array_get(names, y));
	json_object_set_new(variables, "new", json_sprintf("ab-%ld", number));
	run_steps(json_object_get(step, "before"));
	summary = summary_of(ask(user, text_at(step, "api"), version,
				 expand(json_object_get(step, "body"), message_of(step)->root, version)));
	printf("%ld %s v%d %s x=%s y=%s %s\n", number, text_at(step, "api"), version, users[user],
	       text_at(variables, "x"), text_at(variables, "y"), summary);
	free(summary);
	run_steps(json_object_get(step, "after"));
}

int main(int argc, char **argv)
{
	struct kt_err err = {0};
	struct kt_json doc;

	if (argc != 5)
		give_up("usage", "acl_draws ADDRESS REQUESTS SEED COUNT");
	for (int i = 0; i < USERS; i++)
		kc_parse_address(argv[1], talks[i].host, sizeof talks[i].host, &talks[i].port, &err);
	if (err.code || kt_json_load(&doc, argv[2], &err))
		give_up("invalid argument", err.text);
	variables = json_object_get(doc.root, "variables");
	topic_ids = json_object();
	prng = strtoull(argv[3], NULL, 10);
	await_changes();
	run_steps(json_object_get(doc.root, "setup"));
	for (long i = 0, count = strtol(argv[4], NULL, 10); i < count; i++) {
		if (i % DRAWS_PER_ACL_SET == 0)
			draw_acls();
		draw_request(json_object_get(doc.root, "requests"), i);
	}
	for (int i = 0; i < USERS; i++)
		conversation_end(&talks[i]);
	json_decref(topic_ids);
	kt_json_fini(&doc);
	return 0;
}
