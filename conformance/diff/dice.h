/* Chance that a seed repeats. */
#ifndef KASSAY_CONFORMANCE_DIFF_DICE_H
#define KASSAY_CONFORMANCE_DIFF_DICE_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/text/random.h"

struct cf_dice {
	uint64_t state;
};

/* splitmix64 */
static inline uint64_t cf_roll64(struct cf_dice *dice)
{
	return kt_random(&dice->state);
}

/* 0 to n - 1. */
static inline int cf_roll(struct cf_dice *dice, int n)
{
	return (int)(cf_roll64(dice) % (uint64_t)n);
}

/* One time in n. */
static inline bool cf_rarely(struct cf_dice *dice, int n)
{
	return cf_roll(dice, n) == 0;
}

#define CF_PICK(dice, array) ((array)[cf_roll((dice), (int)(sizeof(array) / sizeof *(array)))])

#endif
