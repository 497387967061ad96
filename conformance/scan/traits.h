/* What sets a record apart from the records before it. */
#ifndef KASSAY_CONFORMANCE_SCAN_TRAITS_H
#define KASSAY_CONFORMANCE_SCAN_TRAITS_H

#include "conformance/inspect/payloads/payloads.h"

enum cf_part { CF_PART_KEY, CF_PART_VALUE, CF_PART_HEADERS, CF_PART_TIMESTAMP, CF_PART_BATCH, CF_PARTS };

/* Of one record or several. Zeroed at first. */
struct cf_traits {
	struct cf_trait *table;
	int64_t records;
	bool is_partial;	       /* some were too many or too large */
	bool has_no_members[CF_PARTS]; /* the whole part is null or malformed JSON */
};

/* Names in a record can be user data, as the keys of a map are. */
enum cf_naming {
	CF_NO_NAMES,
	CF_BASIC_NAMES, /* of a header or a value's plain member that is missing, new or of another type */
	CF_ALL_NAMES,
};

struct cf_contrast {
	char text[700]; /* such as "lacks a key, has ..."; empty if nothing differs */
	bool of_type;	/* in a header by which deserializers choose a type */
	bool hides_names;
	int basic_names; /* how many differences have such a name */
};

void cf_traits_add(struct cf_traits *traits, const struct cf_payloads *payloads, const struct cf_record *record,
		   const struct kw_entry *batch);
/* Compares a part of one record with that of its predecessors. */
struct cf_contrast cf_traits_compare(const struct cf_traits *record, const struct cf_traits *predecessors,
				     enum cf_part part, enum cf_naming naming);
void cf_traits_fini(struct cf_traits *traits);

#endif
