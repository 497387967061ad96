/* Counts the batches that the proxy rejects, or with --audit would reject, by topic and client id. */
#ifndef KASSAY_FAKEBROKER_PROXY_REJECTIONS_H
#define KASSAY_FAKEBROKER_PROXY_REJECTIONS_H

#include <jansson.h>

#include "lib/wire/verdict.h"

enum { FB_REJECTION_ROWS = 1000, FB_REJECTION_NAME = 256 };

/* Zeroed at first. No row is evicted, so a rare producer stays visible; once the table is full, one more row counts
 * all further producers. The caller serializes access. */
struct fb_rejections {
	struct fb_rejection_row {
		char topic[FB_REJECTION_NAME], client[FB_REJECTION_NAME];
		json_int_t batches, invalid, valid;
	} rows[FB_REJECTION_ROWS + 1];
	size_t n;
};

void fb_rejections_add(struct fb_rejections *table, const char *topic, struct kw_str client,
		       const struct kw_verdict *verdict);
/* Returns a new array. */
json_t *fb_rejections_json(const struct fb_rejections *table);

#endif
