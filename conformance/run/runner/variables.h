/* The variables with which every case begins, such as $brokerId. */
#ifndef KASSAY_CONFORMANCE_VARIABLES_H
#define KASSAY_CONFORMANCE_VARIABLES_H

#include "conformance/run/session/run.h"

void cf_set_case_variables(struct cf_run *run);

#endif
