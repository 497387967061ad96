/* Writes the replacements into a record, and revises those that change its verdict. split.c finds the sites. */
#include "lib/payload/mask/mask.h"

#include <stdlib.h>

/* The checks of one record may read WORK_MAX bytes, and each costs at least CHECK_COST. */
enum { WORK_MAX = 1 << 30, CHECK_COST = 256 };

struct record {
	struct kp_trial trial;
	struct kp_masker *masker;
	struct kp_verdict_check *check;
	int64_t checks;	    /* that are left */
	uint8_t *originals; /* of all sites */
	struct kp_site *tried, *tried_end;
};

static void restore(const struct record *record, const struct kp_site *site, const struct kp_site *end)
{
	for (; site < end; site++)
		memcpy(site->p, record->originals + site->saved_at, site->n);
}

static void write_replacements(const struct kp_site *site, const struct kp_site *end)
{
	for (; site < end; site++)
		if (!site->value || memcmp(site->value->replacement, site->value->text, site->value->n) != 0)
			kp_site_write(site, site->value ? site->value->replacement : NULL);
}

static bool is_unchanged(struct record *record)
{
	return !record->check || (record->checks-- > 0 && record->check->is_unchanged(record->check));
}

static bool try_replacement(struct kp_trial *trial, const uint8_t *replacement)
{
	struct record *record = (struct record *)trial;
	bool is_accepted;

	if (record->checks <= 0)
		return false;
	for (const struct kp_site *site = record->tried; site < record->tried_end; site++)
		kp_site_write(site, replacement);
	is_accepted = is_unchanged(record);
	restore(record, record->tried, record->tried_end);
	return is_accepted;
}

static size_t group_of(const struct kp_site *site)
{
	return site->value ? 2 * site->value->order : 2 * site->ordinal + 1;
}

static int by_group(const void *a, const void *b)
{
	return (group_of(a) > group_of(b)) - (group_of(a) < group_of(b));
}

/* Masks these sites, which are sorted by group. All sites of a value change together, since a verdict may depend on
 * their equality. */
static void mask_by_halves(struct record *record, struct kp_site *first, struct kp_site *end)
{
	struct kp_site *middle = first + (end - first) / 2;

	if (record->checks <= 0)
		return;
	write_replacements(first, end);
	if (is_unchanged(record))
		return;
	restore(record, first, end);
	while (middle > first && by_group(middle - 1, middle) == 0)
		middle--;
	while (middle < end && by_group(first, middle) == 0)
		middle++;
	if (middle < end) {
		mask_by_halves(record, first, middle);
		mask_by_halves(record, middle, end);
	} else if (first->value) {
		record->tried = first;
		record->tried_end = end;
		record->masker->has_revised = true;
		kp_values_revise(&record->masker->values, first->value, &record->trial);
		write_replacements(first, end);
	}
}

static bool mask_record(struct kp_masker *masker, size_t size, struct kp_verdict_check *check)
{
	struct record record = {
		{try_replacement}, masker, check, .checks = WORK_MAX / (int64_t)(size + CHECK_COST) + 2};
	struct kp_site *end = masker->sites + masker->nsites;
	size_t total = 0;

	for (struct kp_site *site = masker->sites; site < end; total += site++->n) {
		site->saved_at = total;
		if (site->value && !site->value->is_replaced)
			kp_values_revise(&masker->values, site->value, NULL);
	}
	record.originals = malloc(total + 1);
	if (!record.originals)
		return false;
	for (const struct kp_site *site = masker->sites; site < end; site++)
		memcpy(record.originals + site->saved_at, site->p, site->n);
	write_replacements(masker->sites, end);
	if (!is_unchanged(&record)) {
		restore(&record, masker->sites, end);
		qsort(masker->sites, masker->nsites, sizeof *masker->sites, by_group);
		mask_by_halves(&record, masker->sites, end);
	}
	free(record.originals);
	return record.checks > 0;
}

void kp_mask_end_record(struct kp_masker *masker, size_t size, struct kp_verdict_check *check)
{
	if (!masker->failed_size && masker->is_writing && masker->nsites > 0 && !mask_record(masker, size, check))
		masker->failed_size = size;
	if (!masker->failed_size && (masker->values.failed_size || masker->lacks_memory))
		masker->failed_size = masker->values.failed_size ? masker->values.failed_size : size;
	masker->nsites = 0;
}

bool kp_mask_end_pass(struct kp_masker *masker)
{
	bool needs_pass = !masker->is_writing || masker->has_revised;

	kp_values_replace(&masker->values);
	masker->is_writing = true;
	masker->has_revised = false;
	return needs_pass;
}

void kp_mask_note_unmasked(struct kp_masker *masker, enum kp_unmasked kind, const void *p, size_t n)
{
	if (!masker->unmasked[kind])
		masker->unmasked[kind] = json_object();
	if (n > 0)
		masker->lacks_memory |= json_object_setn_new_nocheck(masker->unmasked[kind], p, n, json_true()) != 0;
}

size_t kp_mask_note_partly_kept(struct kp_masker *masker)
{
	size_t n = 0;

	for (const struct kp_value *value = masker->values.by_text; value; value = value->by_text.next) {
		if (value->is_partly_kept)
			kp_mask_note_unmasked(masker, KP_UNMASKED_VALUES, value->replacement, value->n);
		n += value->is_partly_kept;
	}
	return n;
}

void kp_mask_fini(struct kp_masker *masker)
{
	for (int kind = 0; kind < KP_UNMASKED_KINDS; kind++)
		json_decref(masker->unmasked[kind]);
	kp_fields_fini(&masker->fields);
	kp_values_fini(&masker->values);
	json_decref(masker->reals);
	free(masker->sites);
}
