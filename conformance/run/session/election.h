/* Gives a restarted broker its partitions back. With replicated topics, another broker leads them by then. */
#ifndef KASSAY_CONFORMANCE_RUN_ELECTION_H
#define KASSAY_CONFORMANCE_RUN_ELECTION_H

#include "conformance/run/session/session.h"

/* Waits until the tested broker leads the case's partitions whose preferred leader it is. Fails with KT_EABSENT if it
 * can lead no partition of a topic, or if ElectLeaders is missing or denied; with KT_ETIMEOUT if the elections fail. */
int cf_elect_tested_broker(struct cf_session *session, struct kt_err *err);

#endif
