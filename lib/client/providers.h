/* The values of a client's properties file, with Kafka's config providers (KIP-297) applied. */
#ifndef KASSAY_CLIENT_PROVIDERS_H
#define KASSAY_CLIENT_PROVIDERS_H

#include "lib/text/props.h"

/* Makes the value that the property `name` stands for; the caller frees *resolved. UTF-8 is restored except in
 * sasl.jaas.config, and each ${PROVIDER:[PATH:]KEY} is replaced if config.providers declares PROVIDER. Errors
 * (KT_EUSAGE, KT_ENOMEM) never quote a provided value. */
int kc_property_resolve(const struct kt_props *props, const char *name, const char *value, char **resolved,
			struct kt_err *err);

#endif
