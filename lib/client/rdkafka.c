#include "lib/client/rdkafka.h"

#include <stdlib.h>
#include <time.h>

#include "lib/client/tsan.h"

/* The token is opaque here. A short lifetime makes librdkafka come back for a renewed one. */
enum { TOKEN_LIFETIME_SECONDS = 10 };

int kc_rd_set(void *conf, const char *name, const char *value, struct kt_err *err)
{
	char text[256];

	if (rd_kafka_conf_set(conf, name, value, text, sizeof text) != RD_KAFKA_CONF_OK)
		return kt_fail(err, KT_EUSAGE, "librdkafka: %s", text);
	return 0;
}

void kc_rd_use_tokens(rd_kafka_conf_t *conf, void (*refresh)(rd_kafka_t *rk, const char *config, void *opaque))
{
	rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf, refresh);
	rd_kafka_conf_enable_sasl_queue(conf, 1);
}

void kc_rd_supply_token(rd_kafka_t *rk, struct kc_oauth *oauth)
{
	int64_t expiry_ms = ((int64_t)time(NULL) + TOKEN_LIFETIME_SECONDS) * 1000;
	struct kt_err err = {0};
	size_t n;
	const char **extensions = kc_oauth_extensions(oauth, &n);
	char *token = NULL;

	if (kc_oauth_token(oauth, &token, &err))
		rd_kafka_oauthbearer_set_token_failure(rk, err.text);
	else if (rd_kafka_oauthbearer_set_token(rk, token, expiry_ms, "kassay", extensions, n, err.text,
						sizeof err.text))
		rd_kafka_oauthbearer_set_token_failure(rk, "librdkafka rejected the OAUTHBEARER token");
	free(token);
}

rd_kafka_t *kc_rd_new(rd_kafka_type_t type, rd_kafka_conf_t *conf, struct kt_err *err)
{
	char text[256];

	kc_tsan_threads();
	rd_kafka_t *rk = rd_kafka_new(type, conf, text, sizeof text);

	if (!rk) {
		rd_kafka_conf_destroy(conf);
		kt_fail(err, rd_kafka_last_error() == RD_KAFKA_RESP_ERR__CRIT_SYS_RESOURCE ? KT_ESYS : KT_EUSAGE,
			"librdkafka: %s", text);
		return NULL;
	}
	/* Fails, harmlessly, for a client without a token to refresh. */
	rd_kafka_error_destroy(rd_kafka_sasl_background_callbacks_enable(rk));
	return rk;
}
