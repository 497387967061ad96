/* json_suite DIR: runs the required tests of JSON-Schema-Test-Suite, checked out in DIR, for every supported draft.
 *
 * Exits with 1 if an invalid instance is accepted, a valid one is rejected, or a draft has less than 99 % right. A
 * schema that does not load counts against its draft's share.
 */
#include <glob.h>
#include <stdlib.h>

#include "lib/payload/json.h"
#include "lib/payload/schema.h"
#include "lib/text/file.h"

#define REMOTE "http://localhost:1234/"

struct totals {
	int right, unloaded, wrong_accepts, wrong_rejects;
};

static int load_remote(void *dir, const char *name, char **text, size_t *n, struct kt_err *err)
{
	char path[4096];

	if (strncmp(name, REMOTE, strlen(REMOTE)) != 0)
		return KT_EABSENT;
	snprintf(path, sizeof path, "%s/remotes/%s", (char *)dir, name + strlen(REMOTE));
	return kt_file_read(path, KP_SOURCE_MAX, text, n, err);
}

/* The suite leaves the draft to the folder's name, so it is inserted as the first member. */
static struct kp_schema *compile(char *dir, const char *draft, const struct kp_token *json, struct kt_err *err)
{
	struct kp_sources sources = {.load = load_remote, .arg = dir};
	const char *p = (const char *)json->p;
	char *text = json->type == KP_JSON_OBJECT && json->span > 1
			     ? kw_sprintf(&sources.arena, "{\"$schema\": \"http://json-schema.org/%s/schema\", %.*s",
					  draft, (int)json->n - 1, p + 1)
			     : kw_strndup(&sources.arena, p, json->n);

	kp_sources_add(&sources, "", text, strlen(text), err);
	return kp_schema_new(KP_JSON, &sources, err);
}

static void run_group(char *dir, const char *draft, const char *file, const struct kp_token *group,
		      struct totals *totals)
{
	const struct kp_token *title = kp_json_member(group, "description"), *tests = kp_json_member(group, "tests");
	struct kt_err err = {0};
	struct kp_schema *schema = compile(dir, draft, kp_json_member(group, "schema"), &err);

	if (!schema) {
		printf("  not loaded: %s: %.*s: %s\n", file, (int)title->n, title->p, err.text);
		totals->unloaded += (int)kp_json_size(tests);
		return;
	}
	KP_EACH_ITEM (test, tests) {
		const struct kp_token *data = kp_json_member(test, "data"), *name = kp_json_member(test, "description");
		bool valid = *kp_json_member(test, "valid")->p == 't', quoted = data->type == KP_JSON_STRING;
		struct kp_type type = kp_type_of(schema);
		struct kp_fault fault;

		if (kp_type_check(&type, data->p - quoted, data->n + 2U * quoted, NULL, &fault) == valid) {
			totals->right++;
			continue;
		}
		++*(valid ? &totals->wrong_rejects : &totals->wrong_accepts);
		printf("  WRONG: %s: %.*s: %.*s: %s\n", file, (int)title->n, title->p, (int)name->n, name->p,
		       valid ? fault.text : "accepted");
	}
	kp_schema_free(schema);
}

static bool run_draft(char *dir, const char *folder, const char *draft)
{
	struct totals totals = {0};
	char pattern[4096], *text;
	glob_t files = {0};
	size_t n;

	snprintf(pattern, sizeof pattern, "%s/tests/%s/*.json", dir, folder);
	glob(pattern, 0, NULL, &files);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		struct kw_arena arena = {0};
		const struct kp_token *groups = kt_file_read(files.gl_pathv[i], KP_SOURCE_MAX, &text, &n, NULL)
							? NULL
							: kp_json_load(text, n, &arena, NULL);

		if (!groups)
			exit(2);
		KP_EACH_ITEM (group, groups)
			run_group(dir, draft, strrchr(files.gl_pathv[i], '/') + 1, group, &totals);
		kw_arena_fini(&arena);
		free(text);
	}
	globfree(&files);
	int all = totals.right + totals.unloaded + totals.wrong_accepts + totals.wrong_rejects;

	printf("%s: %d of %d right; %d with a schema that does not load, %d wrong accepts, %d wrong rejects\n", folder,
	       totals.right, all, totals.unloaded, totals.wrong_accepts, totals.wrong_rejects);
	return all > 0 && totals.right + totals.unloaded == all && totals.right * 100 >= all * 99;
}

int main(int argc, char **argv)
{
	static const char *const drafts[][2] = {{"draft4", "draft-04"},
						{"draft6", "draft-06"},
						{"draft7", "draft-07"},
						{"draft2019-09", "draft/2019-09"},
						{"draft2020-12", "draft/2020-12"}};
	bool ok = true;

	if (argc != 2) {
		fputs("usage: json_suite DIR, a checkout of JSON-Schema-Test-Suite\n", stderr);
		return 2;
	}
	for (size_t i = 0; i < sizeof drafts / sizeof *drafts; i++)
		ok &= run_draft(argv[1], drafts[i][0], drafts[i][1]);
	return !ok;
}
