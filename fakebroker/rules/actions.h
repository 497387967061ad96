/* The "action" member of a rule. */
#ifndef KASSAY_FAKEBROKER_RULES_ACTIONS_H
#define KASSAY_FAKEBROKER_RULES_ACTIONS_H

#include "fakebroker/log/reject.h"
#include "fakebroker/rules/field.h"

enum fb_action_kind {
#define FB_ACTION(symbol, ...) FB_ACT_##symbol,
#define FB_STAGE(symbol)
#include "fakebroker/rules/actions.def"
	FB_NACTIONS
};

enum {
	FB_ENDS = 1,	 /* no response is sent, and no later action runs */
	FB_DECIDES = 2,	 /* chooses the result; a rule has at most one of these */
	FB_RESPONDS = 4, /* needs a response that is sent */
};

/* The value of an action; each kind uses the members that it needs. */
struct fb_action {
	bool given;
	int16_t error;
	int64_t ms, jitter_ms, bytes;
	struct fb_field *fields;
	struct fb_reject *rejects;
	json_t *json; /* events or edits; belongs to the rule */
};

struct fb_rule;

/* Fills rule->actions, after the match was read. Errors are in obj. */
void fb_actions_read(struct kt_obj *obj, struct fb_rule *rule, struct fb_cluster *cluster);
unsigned fb_action_flags(enum fb_action_kind kind);
const char *fb_action_name(enum fb_action_kind kind);
/* [{"name", "example", "help"}] */
json_t *fb_actions_json(void);

#endif
