/* Values that Kafka resolves at startup: config providers, such as ${file:/etc/secrets:key}, and classes. */
#ifndef KASSAY_FAKEBROKER_CLI_CHECK_PROVIDERS_H
#define KASSAY_FAKEBROKER_CLI_CHECK_PROVIDERS_H

#include "fakebroker/cli/configure.h"

/* True if a provider supplies part of the value. A whole file must declare the provider; otherwise Kafka takes the
 * reference literally. */
bool fb_given_is_provided(const struct fb_given *given, const struct fb_properties_files *files);

/* True for config.providers.NAME.class and the provider's parameters. */
bool fb_is_provider_setting(struct kw_str name);

/* True if only loading a class can check the value: it names one other than the default or a provider of Kafka's, or
 * is a provider's parameter. Validators and observers count only with `hooks`. */
bool fb_names_class(const struct fb_configdefs *defs, enum fb_scope scope, struct kw_str name, struct kw_str value,
		    bool hooks);

#endif
