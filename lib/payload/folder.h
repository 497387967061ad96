/* Schemas in files.
 *
 * The extension gives the format: .avsc, .json, .proto, or .desc, .binpb and .pb for Protobuf descriptors. A reference
 * is a file relative to the folder: the import path, the $ref, or NAME.avsc for an Avro type.
 */
#ifndef KASSAY_PAYLOAD_FOLDER_H
#define KASSAY_PAYLOAD_FOLDER_H

#include <jansson.h>

#include "lib/payload/framing.h"
#include "lib/payload/schema.h"
#include "lib/text/json.h"

/* A program's policy for files. NULL means that any file may be read. */
struct kp_files {
	/* Returns 0 if the file may be read. */
	int (*allow)(const char *file, struct kt_err *err);
	/* False if an error may reach a client, and so must not quote a file. */
	bool (*may_quote)(void);
};

/* kt_text_read() under the policy. */
int kp_files_read(const struct kp_files *files, const char *file, size_t max, char **text, size_t *n,
		  struct kt_err *err);
bool kp_files_may_quote(const struct kp_files *files);
/* The next line of a list without its comment and surrounding blanks; skips empty lines. NULL at the end. */
char *kp_next_line(char **text);

/* format KP_FORMATS means by the extension. NULL with an error that names the file. */
struct kp_schema *kp_schema_read(const char *file, enum kp_format format, const struct kp_files *files,
				 struct kt_err *err);

struct kp_folder_entry {
	struct kp_id id;
	struct kp_schema *schema;
};

struct kp_folder {
	struct kp_folder_entry *v; /* sorted */
	size_t n, capacity;
	struct kp_schema *untagged; /* of an incident: the schema of values without an id, or NULL */
	char *message;		    /* its Protobuf message, or NULL */
	struct kp_schema *reader;   /* of an incident: the consumer's Avro schema, or NULL */
	bool strict;		    /* the incident needs strict Protobuf checks */
};

/* Reads into a zeroed folder, which needs kp_folder_fini() whatever the result. `path` is a directory of files named
 * ID.EXTENSION, a file with lines "ID = FILE", or an incident with "schemas". An ID is a number or a GUID. A file that
 * looks like a schema, but has no ID and is not a reference, is an error. */
int kp_folder_read(struct kp_folder *folder, const char *path, const struct kp_files *files, struct kt_err *err);
/* Adds the schemas of a parsed incident, unsorted. False if it has no "schemas". */
bool kp_folder_read_carried(struct kp_folder *folder, const struct kt_json *incident, struct kt_err *err);
void kp_folder_fini(struct kp_folder *folder);
const struct kp_schema *kp_folder_find(const struct kp_folder *folder, const struct kp_id *id);

/* An element of an incident's "schemas". id is NULL for values without one. */
json_t *kp_folder_entry_json(const struct kp_id *id, const struct kp_type *type);

#endif
