/* Keeps the values of sensitive configs out of results and failure folders. */
#ifndef KASSAY_CONFORMANCE_REDACT_H
#define KASSAY_CONFORMANCE_REDACT_H

#include <jansson.h>

/* Finds the configs in json that are marked sensitive or have a secret's name, and overwrites their values with
 * asterisks wherever they occur: in fields, in messages and in hex dumps. Takes json and returns a new reference;
 * values that json shares with others are not modified. */
json_t *cf_redact_take(json_t *json);
/* Counts the strings that look like a masked secret. */
size_t cf_count_redacted(json_t *json);

/* A word of a command line as a new string. In NAME=VALUE, a secret value is masked. */
json_t *cf_redact_word(const char *word);
/* Writes such a word for a shell script, which takes a secret value from an environment variable named after NAME. */
void cf_redact_put_word(FILE *out, const char *word);

#endif
