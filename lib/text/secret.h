/* Recognizes configs whose values must not be printed or stored. */
#ifndef KASSAY_TEXT_SECRET_H
#define KASSAY_TEXT_SECRET_H

#include <stdbool.h>
#include <stddef.h>

/* Replaces a secret, as in Kafka's logs. */
#define KT_HIDDEN "[hidden]"

/* True for the n-byte name of a config of Kafka's type PASSWORD, with any prefix, and for names that suggest a secret.
 */
bool kt_is_secret_name(const char *name, size_t n);

#endif
