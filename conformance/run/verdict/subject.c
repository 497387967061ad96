#include "conformance/run/verdict/subject.h"

#include <stdio.h>
#include <string.h>

#include "conformance/base/spelling.h"
#include "conformance/base/vars.h"

#define RECORDS "records(offset timestamp key(hex) value(hex) headers(key(hex) value(hex)) logAppendTime unreadable)"
#define BATCH                                                                                               \
	"baseOffset partitionLeaderEpoch attributes crcIsRight lastOffsetDelta baseTimestamp maxTimestamp " \
	"producerId producerEpoch baseSequence count"
#define FETCHED RECORDS " batches(magic crc " BATCH ")"
#define IN_PARTITIONS(members) "responses(partitions(" members "))"
#define CALL "errorCode errorMessage "
#define OBSERVATION                                                                                            \
	"(v call instance seq timeoutMs hangMs node id api apiKey apiVersion correlationId clientId listener " \
	"principal address requestBytes responseBytes hasResponse queueNs serviceNs throttleTimeMs error "     \
	"errorCount partitions(topic partition direction bytes records codec error duplicate counted partial))"

enum origin { OWN, RESPONSE, RESPONSES };

/* The verbs whose subject is not simply a part of a response. The first row that fits applies. */
static const struct row {
	const char *verbs;
	const char *argument; /* that the step must have, or NULL */
	enum origin origin;
	const char *members; /* in the form of struct cf_spelling */
} rows[] = {
	{"fetch", NULL, RESPONSE, IN_PARTITIONS(FETCHED)},
	{"compact", NULL, RESPONSE, IN_PARTITIONS("gone " FETCHED)},
	{"send receive", "stored", RESPONSE, IN_PARTITIONS("appended(records " BATCH ")")},
	{"send receive", "decode", RESPONSE, IN_PARTITIONS("nextOffset batchCount " RECORDS)},
	{"race", NULL, RESPONSES, "answers(@)"},
	{"raw", "answers", OWN, "correlationIds"},
	{"pause", NULL, OWN, ""},
	{"retry seek readAlong trim commit deleteTopic move bounce age grant observing", NULL, OWN, CALL},
	{"init end", NULL, OWN, CALL "producerId producerEpoch"},
	{"write shareFetch shareAck shareClose", NULL, OWN, CALL "records"},
	{"read", NULL, OWN, CALL "records fetches markerSkipped"},
	{"committed", NULL, OWN, CALL "offsets(topic partition offset metadata leaderEpoch)"},
	{"group", NULL, OWN,
	 CALL "rebalanced revoked leader log(?) members(*(memberId generation owns metadata assignment))"},
	{"shareJoin", NULL, OWN, CALL "memberId memberEpoch"},
	{"createTopic growTopic", NULL, OWN, CALL "topicId"},
	{"storm", NULL, OWN, CALL "requests"},
	{"sweep", NULL, OWN, CALL "requests stoppedAtVersion tolerated problems(?) variations(?)"},
	{"everyConfig", NULL, OWN, CALL "configs tolerated wrong(?) wrongKinds(?) lastRejection(?)"},
	{"batchRules configRules requestRules", NULL, OWN,
	 CALL "grid cells(?) tolerated wrongKinds(?) lastRejection(?)"},
	{"level", NULL, OWN, "next config"},
	{"restart", NULL, OWN, "failure shutdown responses"},
	{"walk", NULL, OWN, "levels asked surprises(?) otherWords(?)"},
	{"client", NULL, OWN, CALL "records slowestStageMs stages(?)"},
	{"control", NULL, OWN, "status body(?)"},
	{"registered", NULL, OWN, "leaks values(*) defaults"},
	{"observed", NULL, OWN, "n first" OBSERVATION " last" OBSERVATION " lines" OBSERVATION},
	{"observedAll", NULL, OWN, "requests observed"},
	{"observedAddress", NULL, OWN, "lines" OBSERVATION},
	{"observedLife", NULL, OWN, "instances(?) requests"},
};

static bool has_word(const char *list, const char *word)
{
	size_t n = strlen(word);

	for (const char *p = list; (p = strstr(p, word)); p++)
		if ((p == list || p[-1] == ' ') && (!p[n] || p[n] == ' '))
			return true;
	return false;
}

static const struct row *row_of(const struct cf_step *step, json_t *args)
{
	static const struct row response = {.origin = RESPONSE, .members = ""};

	for (const struct row *row = rows; row < rows + sizeof rows / sizeof *rows; row++) {
		json_t *argument = row->argument ? json_object_get(args, row->argument) : json_true();

		if (has_word(row->verbs, step->verb->name) && argument && !json_is_false(argument))
			return row;
	}
	return &response;
}

static void add_response(struct cf_spelling *spelling, json_t *request)
{
	const struct kw_msg *response = kw_response(kw_api_key(cf_text(request, "api")));

	if (response && spelling->nschemas < CF_SPELLING_SCHEMAS)
		spelling->schemas[spelling->nschemas++] = response->root;
}

/* The members of the step's arguments that decide about its subject, with the values of their variables. */
static json_t *arguments_of(const struct cf_step *step, json_t *vars)
{
	static const char *const names[] = {"at", "answer", "answers", "decode", "stored", "requests"};
	json_t *args = json_object();

	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		json_t *given = json_object_get(step->args, names[i]);

		if (given)
			json_object_set_new(args, names[i], cf_expand(given, vars, &(struct kt_err){0}));
	}
	return args;
}

static int find_spelling(const struct cf_step *step, const struct cf_outcome *out, json_t *vars,
			 struct cf_spelling *spelling, struct kt_err *err)
{
	json_t *args = arguments_of(step, vars), *requests = json_object_get(args, "requests");
	const struct row *row = row_of(step, args);
	bool is_selected = row->origin == RESPONSE && out->at;

	*spelling = (struct cf_spelling){.members = row->members};
	snprintf(spelling->owner, sizeof spelling->owner, "the result of \"%s\"", step->verb->name);
	if (row->origin == RESPONSE)
		add_response(spelling,
			     json_object_get(args, "answer") ? json_object_get(args, "answer") : out->evidence);
	for (size_t i = 0; row->origin == RESPONSES && i < json_array_size(requests); i++)
		add_response(spelling, json_array_get(requests, i));
	if (row->origin != OWN && spelling->nschemas == 0)
		spelling->members = "?";
	if (cf_spelling_follow(spelling, is_selected ? json_string_value(out->at) : cf_text(args, "at"),
			       is_selected ? out->body : NULL, err))
		cf_err_under(err, "at");
	json_decref(args);
	return err->code;
}

int cf_subject_check_alternative(const struct cf_step *step, const struct cf_outcome *out, json_t *vars,
				 json_t *alternative, struct kt_err *err)
{
	static const char *const shorthands[][2] = {{"error", "errorCode"}, {"message", "errorMessage"}};
	struct cf_spelling spelling;

	if (find_spelling(step, out, vars, &spelling, err))
		return err->code;
	for (size_t i = 0; !err->code && i < sizeof shorthands / sizeof *shorthands; i++) {
		struct cf_spelling member = spelling;

		if (json_object_get(alternative, shorthands[i][0]) &&
		    cf_spelling_follow(&member, shorthands[i][1], out->subject, err))
			cf_err_under(err, "%s", shorthands[i][0]);
	}
	if (!err->code && cf_spelling_check(&spelling, json_object_get(alternative, "body"), out->subject, err))
		cf_err_under(err, "body");
	return err->code;
}

int cf_subject_check_path(const struct cf_step *step, const struct cf_outcome *out, json_t *vars, const char *path,
			  struct kt_err *err)
{
	struct cf_spelling spelling;

	return find_spelling(step, out, vars, &spelling, err) ? err->code
							      : cf_spelling_follow(&spelling, path, out->subject, err);
}
