#include "fakebroker/cluster/secrets.h"

#include "kw_messages.h"
#include "lib/text/secret.h"

/* A metadata record starts with three varints, each of one byte here: frame version, type and version. */
enum { RECORD_TYPE = 1, RECORD_VERSION = 2, RECORD_BODY = 3 };

bool fb_hides_config(const struct fb_cluster *cluster, struct kw_str name, struct kw_str value)
{
	static const enum fb_scope scopes[] = {FB_BROKER, FB_TOPIC, FB_GROUP, FB_CLIENT_METRICS};

	if (cluster->shows_secrets)
		return false;
	for (size_t i = 0; i < sizeof scopes / sizeof *scopes; i++) {
		const struct fb_configdef *def = fb_configdef_find(cluster->defs, scopes[i], name);

		if (def && def->sensitive)
			return true;
	}
	return kt_is_secret_name(name.s, (size_t)name.n) ||
	       (value.n > 0 && kt_has_secret_url(value.s, (size_t)value.n));
}

static bool hides(const void *cluster, const char *name)
{
	return fb_hides_config(cluster, kw_str(name), kw_str(""));
}

size_t fb_mask_json(const struct fb_cluster *cluster, json_t *json)
{
	return cluster->shows_secrets ? 0 : kt_mask_json(json, hides, cluster);
}

static int mask_record(void *cluster, int32_t index, const struct kw_record *record)
{
	const struct kw_bytes bytes = record->value;
	struct kw_arena arena;
	void *decoded;

	(void)index;
	if (bytes.n < RECORD_BODY || bytes.p[RECORD_TYPE] != kw_msg_ConfigRecord.key)
		return 0;
	kw_arena_init(&arena, 0);
	if (kw_decode(&kw_msg_ConfigRecord, bytes.p[RECORD_VERSION], bytes.p + RECORD_BODY,
		      (size_t)bytes.n - RECORD_BODY, &arena, &decoded, NULL, NULL) == 0) {
		const struct kw_ConfigRecord *config = decoded;

		if (config->value.n > 0 && fb_hides_config(cluster, config->name, config->value))
			memset((char *)config->value.s, '*', (size_t)config->value.n);
	}
	kw_arena_fini(&arena);
	return 0;
}

void fb_mask_metadata_segment(const struct fb_cluster *cluster, uint8_t *p, size_t n)
{
	struct kw_batch batch;
	enum kw_walk why;

	for (size_t at = 0; at < n && kw_batch_parse(p + at, n - at, &batch, NULL) == 0; at += batch.size) {
		kw_batch_walk(&batch, NULL, mask_record, (void *)cluster, &why, NULL);
		kw_wr32(p + at + KW_B_CRC, kw_batch_crc(p + at, batch.size));
	}
}
