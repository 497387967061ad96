/* Names of runs. Everything that a run creates is called PREFIX RUN-NAME "-" ...
 *
 * A run name is six random hex digits and six check digits. The check digits let `conformance cleanup` tell the
 * kit's topics from others that share the prefix, such as "team-202401-orders". */
#ifndef KASSAY_CONFORMANCE_RUN_NAME_H
#define KASSAY_CONFORMANCE_RUN_NAME_H

#include <stdbool.h>

enum { CF_RUN_NAME_SIZE = 13 };

void cf_run_name_new(char name[CF_RUN_NAME_SIZE]);
/* Whether a run with this prefix created the topic, group or transactional id. */
bool cf_created_by_run(const char *name, const char *prefix);

#endif
