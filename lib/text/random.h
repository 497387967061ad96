/* SplitMix64. Stored seeds depend on its sequence. */
#ifndef KASSAY_TEXT_RANDOM_H
#define KASSAY_TEXT_RANDOM_H

#include <stdint.h>

#define KT_RANDOM_STEP UINT64_C(0x9e3779b97f4a7c15)

/* The nth number of a seed's sequence. */
static inline uint64_t kt_random_at(uint64_t seed, uint64_t n)
{
	uint64_t z = seed + n * KT_RANDOM_STEP;

	z = (z ^ z >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	z = (z ^ z >> 27) * UINT64_C(0x94d049bb133111eb);
	return z ^ z >> 31;
}

static inline uint64_t kt_random(uint64_t *state)
{
	*state += KT_RANDOM_STEP;
	return kt_random_at(*state, 0);
}

#endif
