#include "lib/config/synonyms.h"

#include "lib/config/defs.h"

enum { MINUTE = 60 * 1000, HOUR = 60 * MINUTE };

static const struct {
	const char *name[FB_MAX_SYNONYMS];
	int64_t factor[FB_MAX_SYNONYMS];
} families[] = {
	{{"log.retention.ms", "log.retention.minutes", "log.retention.hours"}, {1, MINUTE, HOUR}},
	{{"log.roll.ms", "log.roll.hours"}, {1, HOUR}},
	{{"log.roll.jitter.ms", "log.roll.jitter.hours"}, {1, HOUR}},
	{{"log.flush.interval.ms", "log.flush.scheduler.interval.ms"}, {1, 1}},
};

enum { NFAMILIES = sizeof families / sizeof *families };

/* The scheduler's interval stands in for the flush interval, but not the other way round. */
static bool member(size_t family, struct kw_str name)
{
	for (size_t i = 0; i < FB_MAX_SYNONYMS && families[family].name[i]; i++) {
		if (kw_str_is(name, families[family].name[i]))
			return i == 0 || families[family].factor[i] > 1;
	}
	return false;
}

void fb_broker_names(struct kw_str name, struct fb_names *names)
{
	struct kw_str base = fb_listener_key(name);

	*names = (struct fb_names){.name = {name, base}, .factor = {1, 1}, .n = base.n < 0 ? 1 : 2};
	for (size_t f = 0; f < NFAMILIES; f++) {
		if (!member(f, name))
			continue;
		names->n = 0;
		while (names->n < FB_MAX_SYNONYMS && families[f].name[names->n]) {
			names->name[names->n] = kw_str(families[f].name[names->n]);
			names->factor[names->n] = families[f].factor[names->n];
			names->n++;
		}
	}
}

bool fb_security_key(struct kw_str name)
{
	static const char *const keys[] = {"ssl.keystore.type",	      "ssl.keystore.location",
					   "ssl.keystore.password",   "ssl.key.password",
					   "ssl.keystore.key",	      "ssl.keystore.certificate.chain",
					   "ssl.truststore.type",     "ssl.truststore.location",
					   "ssl.truststore.password", "ssl.truststore.certificates"};

	for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
		if (kw_str_is(name, keys[i]))
			return true;
	}
	return false;
}
