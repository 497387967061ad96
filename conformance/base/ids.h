/* The ids in a request that address state on the broker: producer, member, fetch session and topic ids.
 *
 * Names are not enough to keep a run away from other clients, because a broker may find a transaction by its producer
 * id alone, and a fetch session has no name at all. So each id must be one that a response gave to the run, or an
 * unused one, which no broker gives out:
 *
 *	producer id   negative, INT64_MAX, or from CF_UNUSED_PRODUCER_MIN to CF_UNUSED_PRODUCER_MAX
 *	session id    0 or negative
 *	topic id      zero, or beginning with CF_UNUSED_TOPIC_PREFIX
 *	member id     empty, or beginning with the run's prefix
 *
 * The protocol reserves no positive producer id. The range is beyond any counter and any clock in milliseconds, and
 * below a clock in microseconds; a broker that draws random ids would have to draw the very one that a case uses. */
#ifndef KASSAY_CONFORMANCE_IDS_H
#define KASSAY_CONFORMANCE_IDS_H

#include <jansson.h>

#include "lib/client/lease/run_name.h"
#include "lib/wire/map.h"

#define CF_UNUSED_PRODUCER_MIN INT64_C(7000000000000)
#define CF_UNUSED_PRODUCER_MAX INT64_C(9999999999999)
#define CF_UNUSED_TOPIC_PREFIX "-kassay-"
#define CF_UNUSED_TOPIC_ID CF_UNUSED_TOPIC_PREFIX "unknown-topicA"

enum cf_id_kind { CF_PRODUCER_ID, CF_SESSION_ID, CF_TOPIC_UUID, CF_MEMBER_ID, CF_NO_ID };

struct cf_ids {
	json_t *given; /* "KIND ID" -> the topic's name for a topic id, else "" */
	const char *prefix;
	char topic_tag[KC_TOPIC_ID_MAX + 1]; /* is in the names of topics that follow a template; else "" */
};

/* The kind of id that a field holds. Producer ids in record batches are not recognized. */
enum cf_id_kind cf_id_kind_of(const struct kw_span *span);

/* Notes an id, as text, that the run has received or generated. `topic` is NULL except for a topic id. */
void cf_ids_add(struct cf_ids *ids, enum cf_id_kind kind, const char *id, const char *topic);
/* Notes the ids that a response gives to the run. */
void cf_ids_learn(struct cf_ids *ids, int api, json_t *response);
/* The name that a response gave for a topic id, or NULL. */
const char *cf_ids_topic(const struct cf_ids *ids, const char *id);
/* Whether a topic, group, transactional id or member id has the run's prefix or tag. */
bool cf_ids_is_own_name(const struct cf_ids *ids, const char *name);

/* For an id that is written in a case and may belong to another client, returns an unused one as a new value; else
 * NULL. Different ids get different values if `ordinal` differs. */
json_t *cf_id_stand_in(enum cf_id_kind kind, json_t *written, size_t ordinal);

/* Checks a request frame without its size field, as far as it can be read. KT_EUSAGE for an id that may belong to
 * another client; the message says what to use instead. */
int cf_ids_check(const struct cf_ids *ids, const uint8_t *frame, size_t size, struct kt_err *err);

/* Replaces, in a recorded request frame without its size field, each producer, session and topic id that may belong to
 * another client with an unused one. A batch's CRC stays valid or invalid. */
void cf_ids_replace(const struct cf_ids *ids, uint8_t *frame, size_t size);

enum { CF_UUID_SIZE = 23 };
/* Makes up a member id that the run may send, and returns text. A share group's member ids have at most 36 characters,
 * so they cannot begin with the run's prefix; they are random UUIDs, like those of clients. */
const char *cf_ids_new_member(struct cf_ids *ids, char text[CF_UUID_SIZE]);

#endif
