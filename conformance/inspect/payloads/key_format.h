/* Decides for each topic whether its keys have schemas, from a sample of them.
 *
 * They do if most sampled keys have a schema id, or if the oldest one is valid for its schema, since a faulty producer
 * may outnumber the good records. Binary keys can look as if they had an id. The 8 bytes of a long, and a GUID, count
 * only if the catalog knows them.
 */
#ifndef KASSAY_CONFORMANCE_INSPECT_KEY_FORMAT_H
#define KASSAY_CONFORMANCE_INSPECT_KEY_FORMAT_H

#include <uthash.h>

#include "lib/payload/catalog.h"

enum { CF_KEYS_SAMPLED = 1000 };
/* So many records, and so many times the others, make a format the usual one. */
enum { CF_FORMAT_MAJORITY = 4 };

/* The search for a schema id that the catalog knows. */
struct cf_id_search {
	bool found;
	int misses;
	struct kp_id last, lowest;     /* that were missed */
	int64_t framings[KP_FRAMINGS]; /* of the sampled parts */
	int64_t tagged, untagged;
	bool is_format_settled;		   /* the sample has only the records just before the start of a scan */
	int resolved, formats[KP_FORMATS]; /* the first parts whose schema was found, and their formats */
	bool has_rare_format;		   /* a record with another format than theirs has been counted */
};

/* The framing that a tag has by its looks, without its schema. */
enum kp_framing cf_apparent_framing(const struct kp_tag *tag);
/* The schema format for which a consumer of the sampled records has a deserializer, or else `own`. */
enum kp_format cf_usual_format(const struct cf_id_search *sample, enum kp_format own);

struct cf_key_format {
	int sampled, tagged;
	int misses;    /* doubtful keys that the catalog did not know */
	int unchecked; /* doubtful keys that it could not look up */
	bool first_valid;
	struct cf_id_search ids[2]; /* of values, and of keys */
	UT_hash_handle hh;
	char topic[];
};

/* The entry of a topic, which is "" if it is unknown. `add` creates it; NULL if there is none, or no memory. */
struct cf_key_format *cf_key_format_of(struct cf_key_format **formats, const char *topic, bool add);
void cf_key_formats_free(struct cf_key_format **formats);

/* Adds a key that is not null. */
void cf_key_format_sample(struct cf_key_format *format, const struct kp_catalog *catalog, const struct kp_part *key);
/* Forgets the sample, so that another one can decide. */
void cf_key_format_restart(struct cf_key_format *format);
/* format may be NULL. */
bool cf_key_format_has_schemas(const struct cf_key_format *format);

#endif
