/* Which files lie beside a segment, and who reads them. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "conformance/base/data.h"
#include "conformance/inspect/indexes.h"
#include "lib/text/array.h"
#include "lib/text/file.h"
#include "lib/wire/input/log_dir.h"

enum { FILE_MAX = 256 << 20 };

/* KW_INDEX_KINDS for other files. */
static enum kw_index index_of(const char *name)
{
	switch (kw_log_name_parse(name).type) {
	case KW_FILE_OFFSET_INDEX: return KW_INDEX_OFFSET;
	case KW_FILE_TIME_INDEX: return KW_INDEX_TIME;
	case KW_FILE_TXN_INDEX: return KW_INDEX_TXN;
	default: return KW_INDEX_KINDS;
	}
}

static void show_content(struct cf_inspector *inspector, const struct cf_beside *beside,
			 const struct cf_segment *segment)
{
	switch (kw_log_name_parse(beside->name).type) {
	case KW_FILE_PRODUCER_SNAPSHOT: cf_inspect_producers(inspector, beside); break;
	case KW_FILE_LEADER_EPOCHS: cf_inspect_epochs(inspector, beside, segment); break;
	case KW_FILE_PARTITION_METADATA: cf_inspect_partition(inspector, beside); break;
	case KW_FILE_OFFSET_CHECKPOINT: cf_inspect_offsets(inspector, beside); break;
	case KW_FILE_PROPERTIES: cf_inspect_properties(inspector, beside); break;
	case KW_FILE_JSON: cf_inspect_state(inspector, beside); break;
	default: cf_inspect_index(inspector, index_of(beside->name), beside, segment);
	}
}

void cf_note_file_fault(struct cf_inspector *inspector, const char *file)
{
	kt_clean(inspector->first);
	if (inspector->faults && !json_object_get(inspector->file_faults, basename(file)))
		json_object_set_new(inspector->file_faults, basename(file), json_string(inspector->first));
}

static void show(struct cf_inspector *inspector, const struct cf_beside *beside, const struct cf_segment *segment)
{
	size_t faults = inspector->faults;
	char first[sizeof inspector->first];

	memcpy(first, inspector->first, sizeof first);
	inspector->faults = 0;
	show_content(inspector, beside, segment);
	cf_note_file_fault(inspector, beside->name);
	inspector->faults += faults;
	if (faults)
		memcpy(inspector->first, first, sizeof first);
}

void cf_inspect_alone(struct cf_inspector *inspector, const char *file, const struct kw_slice *bytes,
		      int64_t first_offset)
{
	struct cf_beside beside = {.name = basename(file),
				   .bytes = *bytes,
				   .entries = !inspector->quiet,
				   .first_offset = first_offset < 0 ? 0 : first_offset};

	show(inspector, &beside, NULL);
}

/* ---- the batches that the indexes refer to ---- */

static int compare_keys(const void *a, const void *b)
{
	return (*(const int64_t *)a > *(const int64_t *)b) - (*(const int64_t *)a < *(const int64_t *)b);
}

static int compare_range(const void *range, const void *key)
{
	const int64_t *bounds = range;

	return (bounds[0] > *(const int64_t *)key) - (bounds[1] < *(const int64_t *)key);
}

static bool has_key(const struct cf_index_keys *keys, int64_t low, int64_t high)
{
	const int64_t range[] = {low, high};

	return keys->n && bsearch(range, keys->v, keys->n, sizeof *keys->v, compare_range);
}

static bool is_indexed(const void *arg, const struct cf_batch_place *place)
{
	const struct cf_companions *companions = arg;

	return has_key(&companions->offsets, place->first, place->last) ||
	       has_key(&companions->positions, (int64_t)place->at, (int64_t)place->at);
}

static bool add_keys(struct cf_index_keys *keys, const struct cf_beside *file, bool positions)
{
	enum kw_index index = index_of(file->name);
	size_t n = index == KW_INDEX_KINDS ? 0 : kw_index_count(index, file->bytes.p, file->bytes.n);
	struct kw_index_entry entry;

	if (n == 0 || (positions && index != KW_INDEX_OFFSET))
		return true;
	if (!KT_RESERVE(keys->v, keys->cap, keys->n + n))
		return false;
	for (size_t i = 0; i < n; i++) {
		kw_index_read(index, file->first_offset, file->bytes.p + i * kw_index_entry_size(index), &entry);
		keys->v[keys->n++] = positions ? entry.position : entry.offset;
	}
	qsort(keys->v, keys->n, sizeof *keys->v, compare_keys);
	return true;
}

/* ---- the files of a segment ---- */

static void load(struct cf_companions *companions, const char *path, struct kt_err *err)
{
	struct cf_beside *file = &companions->files[companions->n];
	char *name = companions->names[companions->n], *text;
	size_t n;

	if (err->code || access(path, F_OK))
		return;
	if (kt_file_read(path, FILE_MAX, &text, &n, err)) {
		/* A running broker may just have deleted the file. */
		if (access(path, F_OK) && errno == ENOENT)
			kt_err_init(err);
		return;
	}
	companions->n++;
	snprintf(name, sizeof *companions->names, "%s", basename(path));
	*file = (struct cf_beside){name, {(const uint8_t *)text, n}, companions->segment.first_offset, false};
	if (!add_keys(&companions->offsets, file, false) || !add_keys(&companions->positions, file, true))
		kt_fail(err, KT_ENOMEM, "out of memory");
}

/* The path with another suffix, but in the same state: "0.log.swap" goes with "0.index.swap". */
static bool sibling(const char *file, const char *suffix, char path[PATH_MAX])
{
	struct kw_log_name name = kw_log_name_parse(file);
	const char *dot = name.type ? memrchr(file, '.', (size_t)(name.state - file)) : NULL;

	return name.base_offset >= 0 && dot &&
	       cf_path(path, PATH_MAX, "%.*s%s%s", (int)(dot - file), file, suffix, name.state);
}

bool cf_is_companion(const char *file)
{
	char path[PATH_MAX];

	return sibling(file, ".log", path) && strcmp(file, path) != 0 && access(path, F_OK) == 0;
}

int cf_companions_load(struct cf_companions *companions, const char *file, struct kt_err *err)
{
	static const char *const suffixes[] = {".index", ".timeindex", ".txnindex", ".snapshot"};
	struct kw_log_name name = kw_log_name_parse(file);
	char path[PATH_MAX];

	*companions = (struct cf_companions){.segment = {.first_offset = name.base_offset,
							 .is_closed = !*name.state && kw_has_later_segment(file),
							 .wanted = is_indexed,
							 .arg = companions}};
	for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++)
		if (sibling(file, suffixes[i], path))
			load(companions, path, err);
	/* After a truncation the epochs no longer describe a deleted segment. */
	if (name.base_offset >= 0 && !*name.state &&
	    cf_path(path, sizeof path, "%.*sleader-epoch-checkpoint", (int)(basename(file) - file), file))
		load(companions, path, err);
	return err->code;
}

void cf_inspect_companions(struct cf_inspector *inspector, const struct cf_companions *companions)
{
	/* A running broker creates the producer snapshot of a new segment before it fills it. */
	for (size_t i = 0; i < companions->n; i++)
		if (!companions->segment.is_growing || companions->files[i].bytes.n > 0 ||
		    kw_log_name_parse(companions->files[i].name).type != KW_FILE_PRODUCER_SNAPSHOT)
			show(inspector, &companions->files[i], inspector->excerpt ? NULL : &companions->segment);
}

void cf_companions_fini(struct cf_companions *companions)
{
	for (size_t i = 0; i < companions->n; i++)
		free((void *)companions->files[i].bytes.p);
	free(companions->offsets.v);
	free(companions->positions.v);
	cf_segment_fini(&companions->segment);
}
