/* A field of a message, named by a path, with a value to compare it with or to set it to.
 *
 * A path is like "responses[0].partitionResponses.baseOffset". An array without an index, or with [*], means all of its
 * elements.
 */
#ifndef KASSAY_FAKEBROKER_RULES_FIELD_H
#define KASSAY_FAKEBROKER_RULES_FIELD_H

#include "fakebroker/request/targets.h"
#include "lib/text/json.h"

enum { FB_PATH_DEPTH = 8, FB_ALL_ELEMENTS = -1 };

struct fb_field {
	struct fb_field *next;
	int depth;
	struct {
		const struct kw_field *field;
		int32_t index;
	} steps[FB_PATH_DEPTH];
	const void *value; /* as the decoded message holds it; NULL for a range */
	int64_t min, max;
};

/* Resolves a path against the schema. With `rest` it stops at a records field or at "_taggedFields", and sets *rest to
 * the text after that. KT_EUNKNOWN or KT_ESYNTAX. */
int fb_field_resolve(struct fb_field *out, const struct kw_msg *msg, const char *path, const char **rest,
		     struct kt_err *err);
/* Reads {PATH: VALUE, ...} into a list in the arena. A request's fields are conditions, a response's are assignments.
 * The fields must exist in `version`, unless that is negative. Errors are in obj. */
struct fb_field *fb_fields_read(struct kt_obj *obj, const struct kw_msg *msg, int version, struct kw_arena *arena);

/* True if the condition holds at any place of the request. Strings are compared as globs. */
bool fb_field_matches(const struct fb_field *field, struct fb_request *req);
/* Assigns the value at each place of the response that passes the test. False if there was none. */
bool fb_field_set(const struct fb_field *field, struct fb_request *req, fb_target_test *test, const void *arg);

#endif
