/* Implements struct kassay_message. A message is copied and decoded only when an observer reads it. */
#ifndef KASSAY_FAKEBROKER_HOOKS_OBSERVER_MESSAGE_H
#define KASSAY_FAKEBROKER_HOOKS_OBSERVER_MESSAGE_H

#include "fakebroker/hooks/observer.h"
#include "lib/wire/message.h"

/* A frame without its size field. */
struct fb_message_copy {
	struct kw_buf bytes;
	const struct kw_msg *msg; /* NULL: the message is unavailable */
	int version;
};

/* Returns the body in the arena and its offset, or NULL if the frame cannot be decoded. */
void *fb_message_decode(const struct fb_message_copy *copy, struct kw_arena *arena, size_t *offset);

struct fb_observed_message {
	struct kassay_message view; /* must be first */
	const struct fb_exchange *exchange;
	bool is_response, loaded;
	struct fb_message_copy copy;
	json_t *json;
	struct kw_arena arena; /* for the texts that were returned */
};

void fb_observed_message_init(struct fb_observed_message *message, const struct fb_exchange *exchange,
			      bool is_response);
void fb_observed_message_fini(struct fb_observed_message *message);

#endif
