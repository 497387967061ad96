/* The decision of a script, or of a rule's action "reject", against the batch of one partition. */
#ifndef KASSAY_FAKEBROKER_LOG_REJECT_H
#define KASSAY_FAKEBROKER_LOG_REJECT_H

#include <stddef.h>
#include <stdint.h>

struct fb_bad_record {
	int index; /* in its batch */
	const char *message;
};

struct fb_reject {
	struct fb_reject *next;
	const char *topic;
	int partition;
	int16_t error;
	const char *message;	       /* for the whole batch, or NULL */
	struct fb_bad_record *records; /* ordered by fb_bad_record_compare() */
	size_t nrecords;
};

static inline int fb_bad_record_compare(const void *a, const void *b)
{
	const struct fb_bad_record *x = a, *y = b;

	return (x->index > y->index) - (x->index < y->index);
}

#endif
