/* Reads a broker's registration from the active controller's metadata log, as a broker would follow it. */
#ifndef KASSAY_CONFORMANCE_METADATA_LOG_H
#define KASSAY_CONFORMANCE_METADATA_LOG_H

#include "conformance/run/session/session.h"

/* Returns a new array with the {"name", "value"} of the static configs in the broker's last RegisterBrokerRecord, in
 * the newest snapshot or after it. *has_text tells whether any record contains `text`. NULL with err: KT_EABSENT if the
 * controller does not serve its log, KT_EWRONG if the record is missing, KT_ECORRUPT if it is malformed. */
json_t *cf_logged_static_configs(struct cf_session *session, json_int_t broker, const char *text, bool *has_text,
				 struct kt_err *err);

#endif
