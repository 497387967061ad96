/* Mutants that change a validator's record or its result. */
#ifndef KASSAY_FAKEBROKER_HOOKS_MUTANT_VALIDATORS_H
#define KASSAY_FAKEBROKER_HOOKS_MUTANT_VALIDATORS_H

#include "fakebroker/hooks/kassay_validator.h"

void fb_mutant_validator_input(struct kassay_record *record);
int fb_mutant_validator_result(int result);

#endif
