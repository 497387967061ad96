/* Rules: which requests are answered otherwise than they should be. */
#ifndef KASSAY_FAKEBROKER_CONTROL_RULES_H
#define KASSAY_FAKEBROKER_CONTROL_RULES_H

#include <jansson.h>

#include "fakebroker/request/request.h"
#include "lib/text/json.h"

struct fb_rules;
struct fb_rule;

struct fb_hit {
	struct fb_rule *rule;      /* a reference; NULL if none matched */
	int64_t ticket;            /* counts the rule's matches, for releasing them in order */
	double jitter;             /* in [0, 1), from the seed */
	bool ends_session;         /* without a rule: the Fetch must get FETCH_SESSION_ID_NOT_FOUND */
};

/* For the cluster's requests; it must outlive the rules. */
struct fb_rules *fb_rules_new(struct fb_cluster *cluster, uint64_t seed);
void fb_rules_free(struct fb_rules *rules);
/* Adds the rule {"name", "match": {...}, "action": {...}, "expect": {...}}, see docs/reference/input-files.md, or
 * replaces the one of that name. name NULL: as the rule says; if it says nothing either, it gets one. Returns 0 or the
 * code of json's error. */
int fb_rules_put(struct fb_rules *rules, const char *name, struct kt_obj *json);
bool fb_rules_delete(struct fb_rules *rules, const char *name);
/* All rules with their hit counts; a new reference. */
json_t *fb_rules_json(struct fb_rules *rules);
/* One rule, NULL if there is none of that name. */
json_t *fb_rules_get(struct fb_rules *rules, const char *name);
/* Fills a zeroed hit with the first rule that matches a parsed request. Any thread. */
void fb_rules_match(struct fb_rules *rules, struct fb_request *req, struct fb_hit *hit);
/* Lets the oldest `count` requests that the rule matched so far pass its hold. False if there is no such rule. */
bool fb_rules_release(struct fb_rules *rules, const char *name, int64_t count);
void fb_rules_clear(struct fb_rules *rules);
/* Rules whose "expect" was not met, also those replaced or deleted since fb_rules_clear(), and a failed event: number,
 * and their names and counts in text. */
size_t fb_rules_unmet(struct fb_rules *rules, char *text, size_t size);
/* The same, but a failed event, which outlasts the rules, is returned only once. */
size_t fb_rules_newly_unmet(struct fb_rules *rules, char *text, size_t size);

#endif
