/* Recognizes and masks values that must not be printed or stored. */
#ifndef KASSAY_TEXT_SECRET_H
#define KASSAY_TEXT_SECRET_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

/* Replaces a secret, as in Kafka's logs. */
#define KT_HIDDEN "[hidden]"

/* True for the n-byte name of a config of Kafka's type PASSWORD, with any prefix, and for names that suggest a secret.
 */
bool kt_is_secret_name(const char *name, size_t n);
/* True for a field of a Kafka message that always holds credentials, such as authBytes. */
bool kt_is_secret_field(const char *name);

/* Replaces secrets at any depth of a document by KT_HIDDEN and returns their number. Secrets are credential fields, and
 * the values of secret configs, given as {NAME: VALUE} or {"name", "value"}. is_secret NULL means kt_is_secret_name().
 */
typedef bool kt_secret_fn(const void *arg, const char *config);
size_t kt_mask_json(json_t *json, kt_secret_fn *is_secret, const void *arg);

#endif
