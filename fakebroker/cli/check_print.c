/* What --check found, for people and for programs. */
#include <stdio.h>

#include "fakebroker/cli/check.h"
#include "lib/config/parse.h"

static const char *const layers[] = {
#define FB_X(sym, name) [sym] = name,
	FB_LAYERS(FB_X)
#undef FB_X
};

static const char *scope_name(enum fb_scope scope)
{
	return scope == FB_TOPIC ? "topic" : scope == FB_GROUP ? "group" :
	       scope == FB_CLIENT_METRICS ? "clientMetrics" : "broker";
}

/* Names and values that are no UTF-8 are shown as far as they are. */
static json_t *text(struct kw_str str)
{
	json_t *json = str.n < 0 ? json_null() : json_stringn(str.s, (size_t)str.n);

	return json ? json : json_string("?");
}

static json_t *place_json(const struct fb_offender *offender)
{
	if (offender->option)
		return json_pack("{s:s}", "option", offender->option);
	if (!offender->file)
		return json_null();
	return json_pack("{s:s, s:i, s:s*}", "file", offender->file, "line", offender->line, "path", offender->path);
}

static int exit_code(const struct fb_check *check)
{
	if (check->noffenders)
		return KT_EXIT_VERDICT;
	return check->is_inconclusive || check->nunjudged > check->nnotes ? KT_EXIT_INCOMPLETE : KT_EXIT_OK;
}

/* The limits of a pass. A scenario alone describes no real cluster. */
static json_t *notes_json(const struct fb_check *check)
{
	const struct fb_settings *settings = &check->process.settings;
	const struct fb_release *release = check->process.cluster->release;
	json_t *notes = json_array();

	if (check->needs_dynamic_quorum)
		json_array_append_new(notes, json_string(
			"a controller without controller.quorum.voters needs kraft.version 1; a quorum that was "
			"formatted with static voters must keep controller.quorum.voters"));
	if (settings->release && strcmp(settings->release, release->name) != 0 &&
	    strcmp(settings->release, release->imported) != 0)
		json_array_append_new(notes, json_sprintf(
			"the checks are those of Kafka %s, with the known differences of %s; that patch release was "
			"not compared in full", release->imported, settings->release));
	if (!check->noffenders &&
	    (settings->properties.n || settings->described.n || settings->release || settings->metadata_version))
		json_array_append_new(notes, json_sprintf(
			"this check of values for Kafka %s is not a verdict on an upgrade; for that, run conformance "
			"preflight on the running cluster", release->name));
	return notes;
}

static void print_notes(const struct fb_check *check)
{
	json_t *notes = notes_json(check), *note;
	size_t i;

	json_array_foreach(notes, i, note)
		fprintf(stderr, "fakebroker: %s\n", json_string_value(note));
	json_decref(notes);
}

static json_t *check_json(const struct fb_check *check)
{
	json_t *offenders = json_array(), *unjudged = json_array();
	const char *name = fb_level_name(check->level);

	for (size_t i = 0; i < check->noffenders; i++) {
		const struct fb_violation *v = &check->offenders[i].violation;

		json_array_append_new(offenders, json_pack("{s:s, s:o, s:s, s:o, s:o, s:s, s:o}", "resourceType",
			scope_name(v->scope), "resourceName", text(v->resource), "layer", layers[v->layer], "name",
			text(v->name), "value", text(v->value), "message", v->message, "place",
			place_json(&check->offenders[i])));
	}
	for (size_t i = 0; i < check->nunjudged; i++)
		json_array_append_new(unjudged, json_pack("{s:s, s:o}", "where", check->unjudged[i].where, "name",
							  text(check->unjudged[i].name)));
	return json_pack("{s:i, s:s*, s:b, s:o, s:o, s:I, s:o}", "metadataVersion", check->level,
			 "metadataVersionName", name, "legal", exit_code(check) == KT_EXIT_OK, "offenders", offenders,
			 "notJudged", unjudged, "checked", (json_int_t)check->nchecked, "notes", notes_json(check));
}

static void print_offender(const struct fb_offender *offender)
{
	const struct fb_violation *v = &offender->violation;

	if (offender->option)
		printf("%s: ", offender->option);
	else if (offender->file)
		printf("%s:%d: ", offender->file, offender->line);
	if (v->value.n < 0)
		printf("%s config %.*s: %s\n", v->where, FB_STR(v->name), v->message);
	else
		printf("%s config %.*s=%.*s: %s\n", v->where, FB_STR(v->name), FB_STR(v->value), v->message);
}

static void print_unjudged(const struct fb_unjudged *unjudged)
{
	if (unjudged->name.n < 0)
		fprintf(stderr,
			"fakebroker: %s configs were not checked, because no input file lists them; pass the "
			"broker's server.properties with --properties, or the output of kafka-configs.sh --describe "
			"--all with --describe-output\n",
			unjudged->where);
	else if (unjudged->reason)
		fprintf(stderr, "fakebroker: %s config %.*s was not checked, because %s\n", unjudged->where,
			FB_STR(unjudged->name), unjudged->reason);
	else if (kw_str_is(unjudged->name, FB_UNSET_CONFIGS))
		fprintf(stderr, "fakebroker: %s configs were only partly checked, because the --properties file is "
				"not a complete server.properties; Kafka's startup checks that need the missing "
				"configs were skipped\n", unjudged->where);
	else
		fprintf(stderr, "fakebroker: %s config %.*s was not checked, because its value is hidden as "
				"sensitive or comes from a config provider\n",
			unjudged->where, FB_STR(unjudged->name));
}

static void print_text(const struct fb_check *check)
{
	for (size_t i = 0; i < check->noffenders; i++)
		print_offender(&check->offenders[i]);
	if (exit_code(check) == KT_EXIT_OK)
		printf("ok\n");
	else if (exit_code(check) == KT_EXIT_INCOMPLETE && check->is_inconclusive)
		printf("inconclusive: the files have no value that can be checked\n");
	else if (exit_code(check) == KT_EXIT_INCOMPLETE)
		printf("incomplete: no invalid value found; %zu item(s) not checked\n", check->nunjudged);
	fflush(stdout);   /* what is said of it on stderr comes behind it, in one pipe, too */
	print_notes(check);
	for (size_t i = 0; i < check->nunjudged; i++)
		print_unjudged(&check->unjudged[i]);
	if (check->noffenders)
		fprintf(stderr, "fakebroker: %zu configuration%s invalid at metadata.version %d (%s)\n",
			check->noffenders, check->noffenders == 1 ? " is" : "s are", check->level,
			fb_level_name(check->level));
}

int fb_check_print(const struct fb_check *check, bool json)
{
	json_t *found = json ? check_json(check) : NULL;

	if (json) {
		json_dumpf(found, stdout, JSON_INDENT(2));
		putchar('\n');
		json_decref(found);
	} else {
		print_text(check);
	}
	return exit_code(check);
}
