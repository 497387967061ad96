#include "conformance/ledger/digest.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "lib/text/array.h"

/* A byte takes at most four characters. */
enum { EXCERPT_TEXT_SIZE = 4 * CF_EXCERPT_BYTES + 32 };

/* The length tells null from empty. */
static uint32_t checksum(uint32_t crc, const void *p, int32_t n)
{
	int32_t length = n < 0 ? -1 : n;

	crc = kw_crc32c(crc, &length, sizeof length);
	return n > 0 ? kw_crc32c(crc, p, (size_t)n) : crc;
}

static struct cf_excerpt excerpt_of(const void *p, int32_t n)
{
	struct cf_excerpt excerpt = {.size = n};

	if (n > 0)
		memcpy(excerpt.start, p, MIN((size_t)n, sizeof excerpt.start));
	return excerpt;
}

bool cf_digests_add(struct cf_digests *list, const struct kw_item *item)
{
	if (list->keeps_excerpts) {
		if (!KT_RESERVE(list->excerpts, list->excerpts_capacity, 2 * list->n + 2))
			return false;
		list->excerpts[2 * list->n] = excerpt_of(item->key.p, item->key.n);
		list->excerpts[2 * list->n + 1] = excerpt_of(item->value.p, item->value.n);
	}
	if (!KT_RESERVE(list->v, list->capacity, list->n + 1) ||
	    !KT_RESERVE(list->headers, list->headers_capacity, list->nheaders + (size_t)item->nheaders))
		return false;
	list->v[list->n++] = (struct cf_digest){.key = checksum(0, item->key.p, item->key.n),
						.value = checksum(0, item->value.p, item->value.n),
						.first_header = (uint32_t)list->nheaders,
						.nheaders = item->message ? -1 : item->nheaders,
						.has_key = item->key.n >= 0,
						.has_value = item->value.n >= 0};
	for (int32_t i = 0; i < item->nheaders; i++) {
		const struct kw_header *header = &item->headers[i];

		list->headers[list->nheaders++] =
			checksum(checksum(0, header->key.s, header->key.n), header->value.p, header->value.n);
	}
	return true;
}

void cf_digests_fini(struct cf_digests *list)
{
	free(list->v);
	free(list->headers);
	free(list->excerpts);
	*list = (struct cf_digests){0};
}

const char *cf_digests_differ(const struct cf_digests *sent, size_t sent_index, const struct cf_digests *received,
			      size_t received_index, bool allows_added_headers)
{
	enum { KEY = 1, VALUE = 2, HEADERS = 4 };
	static const char *const parts[] = {NULL,      "key",	       "value",		 "key, value",
					    "headers", "key, headers", "value, headers", "key, value, headers"};
	const struct cf_digest *a = &sent->v[sent_index], *b = &received->v[received_index];
	int32_t wanted = a->nheaders > 0 ? a->nheaders : 0, found = 0;

	for (int32_t i = 0; i < b->nheaders && found < wanted; i++)
		found += sent->headers[a->first_header + (size_t)found] ==
			 received->headers[b->first_header + (size_t)i];
	/* Conversion to an old message format drops the headers. */
	bool has_headers = b->nheaders < 0 || (found == wanted && (allows_added_headers || b->nheaders == wanted));

	return parts[(a->key != b->key ? KEY : 0) | (a->value != b->value ? VALUE : 0) | (has_headers ? 0 : HEADERS)];
}

static const char *excerpt_text(const struct cf_excerpt *excerpt, char text[EXCERPT_TEXT_SIZE])
{
	size_t used = 0;

	if (excerpt->size < 0)
		return "null";
	text[used++] = '"';
	for (int32_t i = 0; i < MIN(excerpt->size, CF_EXCERPT_BYTES); i++) {
		uint8_t byte = excerpt->start[i];

		used += (size_t)snprintf(text + used, EXCERPT_TEXT_SIZE - used,
					 isascii(byte) && isprint(byte) ? "%c" : "\\x%02x", byte);
	}
	if (excerpt->size > CF_EXCERPT_BYTES)
		snprintf(text + used, EXCERPT_TEXT_SIZE - used, "...\" (%d bytes)", (int)excerpt->size);
	else
		snprintf(text + used, EXCERPT_TEXT_SIZE - used, "\"");
	return text;
}

void cf_digests_show(const struct cf_digests *sent, size_t sent_index, const struct cf_digests *received,
		     size_t received_index, char *text, size_t size)
{
	const struct cf_digest *a = &sent->v[sent_index], *b = &received->v[received_index];
	size_t part = a->key == b->key;
	char expected[EXCERPT_TEXT_SIZE], got[EXCERPT_TEXT_SIZE];

	*text = '\0';
	if (sent->keeps_excerpts && received->keeps_excerpts && (a->key != b->key || a->value != b->value))
		snprintf(text, size, ": expected %s, got %s",
			 excerpt_text(&sent->excerpts[2 * sent_index + part], expected),
			 excerpt_text(&received->excerpts[2 * received_index + part], got));
}
