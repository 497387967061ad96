/* Schemas by the numbers that a registry gave them: lists of numbers, and files of schemas. */
#ifndef KASSAY_FAKEBROKER_HOOKS_SCHEMA_FOLDER_H
#define KASSAY_FAKEBROKER_HOOKS_SCHEMA_FOLDER_H

#include "fakebroker/hooks/validators/avro_value.h"

/* ---- numbers; zeroed at the start, v is the caller's to free ---- */

struct fb_schema_ids {
	uint32_t *v;
	size_t n, capacity;
};

/* Adds numbers of a comma-separated list, or of a file's lines. 0, or -1 with the reason in *why. */
int fb_schema_ids_list(struct fb_schema_ids *ids, const char *list, struct kassay_text *why);
int fb_schema_ids_file(struct fb_schema_ids *ids, const char *file, struct kassay_text *why);
/* Before fb_schema_ids_have(). */
void fb_schema_ids_sort(struct fb_schema_ids *ids);
bool fb_schema_ids_have(const struct fb_schema_ids *ids, uint32_t id);

/* ---- schemas ---- */

enum { FB_GUID_SIZE = 16 };

/* Parses 32 hexadecimal digits, with or without hyphens. */
bool fb_guid_parse(const char *text, uint8_t guid[FB_GUID_SIZE]);

/* A schema's number or GUID. The unused member is zero. */
struct fb_schema_key {
	bool is_guid;
	uint32_t id;
	uint8_t guid[FB_GUID_SIZE];
};

struct fb_numbered_schema {
	struct fb_schema_key key;
	char name[40];                  /* the key as text */
	struct fb_avro_schema *avro;    /* NULL: JSON */
};

struct fb_schema_folder {
	struct fb_numbered_schema *v;   /* by key */
	size_t n, capacity;
	bool has_guids;
};

/* Reads the schemas of a folder, whose files are named ID.avsc (an Avro schema) or ID.json (the payload is JSON; the
 * schema is not applied), or those that the lines "ID = FILE" of a file name; FILE is relative to that file.
 * An ID is a number or a GUID. There must be a schema, and no number twice. folder is zeroed at the start.
 * 0, or -1 with the reason in *why; it is the caller's to fini either way. */
int fb_schema_folder_read(struct fb_schema_folder *folder, const char *path, struct kassay_text *why);
void fb_schema_folder_fini(struct fb_schema_folder *folder);
/* NULL: no schema has that key. */
const struct fb_numbered_schema *fb_schema_folder_find(const struct fb_schema_folder *folder,
						       const struct fb_schema_key *key);

#endif
