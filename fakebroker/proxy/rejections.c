#include "fakebroker/proxy/rejections.h"

#include <stdio.h>
#include <string.h>

#include "lib/text/err.h"

static struct fb_rejection_row *row_of(struct fb_rejections *table, const char *topic, struct kw_str client)
{
	struct fb_rejection_row key = {0};

	snprintf(key.topic, sizeof key.topic, "%s", topic);
	if (client.n > 0)
		snprintf(key.client, sizeof key.client, "%.*s", client.n, client.s);
	kt_clean(key.topic);
	kt_clean(key.client);
	for (struct fb_rejection_row *row = table->rows; row < table->rows + table->n; row++)
		if (strcmp(row->client, key.client) == 0 && strcmp(row->topic, key.topic) == 0)
			return row;
	if (table->n == FB_REJECTION_ROWS)
		return &table->rows[FB_REJECTION_ROWS];
	table->rows[table->n] = key;
	return &table->rows[table->n++];
}

void fb_rejections_add(struct fb_rejections *table, const char *topic, struct kw_str client,
		       const struct kw_verdict *verdict)
{
	struct fb_rejection_row *row = row_of(table, topic, client);

	row->batches++;
	row->invalid += verdict->nrecordErrors;
	/* The records of a malformed batch are not known to be valid. */
	if (verdict->nrecordErrors > 0 && verdict->records > verdict->nrecordErrors)
		row->valid += verdict->records - verdict->nrecordErrors;
}

json_t *fb_rejections_json(const struct fb_rejections *table)
{
	json_t *rows = json_array();

	for (size_t i = 0; i <= table->n && table->rows[i].batches; i++) {
		const struct fb_rejection_row *row = &table->rows[i];
		bool is_rest = i == FB_REJECTION_ROWS;

		json_array_append_new(rows,
				      json_pack("{s:s?, s:s?, s:I, s:I, s:I}", "topic", is_rest ? NULL : row->topic,
						"clientId", is_rest ? NULL : row->client, "batches", row->batches,
						"invalidRecords", row->invalid, "validRecords", row->valid));
	}
	return rows;
}
