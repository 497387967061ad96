/* Tells a broker that no librdkafka can use from one that only the installed librdkafka is too old for. */
#ifndef KASSAY_CONFORMANCE_CLIENT_VERSIONS_H
#define KASSAY_CONFORMANCE_CLIENT_VERSIONS_H

#include "conformance/suite/case.h"
#include "conformance/target/target.h"

/* The oldest librdkafka that counts as current: 2.15. */
enum { CF_CURRENT_RDKAFKA = 0x020f00ff };

/* Worst last. */
enum cf_client_fit { CF_CLIENT_FITS, CF_CLIENT_TOO_OLD, CF_BROKER_TOO_NEW };

/* Compares the broker's versions of Metadata, Produce, Fetch and the APIs that the case needs with librdkafka's. Unless
 * they fit, `why` gets the explanation. */
enum cf_client_fit cf_client_fit(const struct cf_target *target, const struct cf_case *cas, char *why, size_t size);

#endif
