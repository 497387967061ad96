/* Places in an array that is used as a ring: first in, first out. */
#ifndef KASSAY_LOADGEN_RING_H
#define KASSAY_LOADGEN_RING_H

struct lg_ring {
	int max;         /* places in all */
	int first, n;    /* the oldest one, and how many are taken */
};

/* The index of the place i after the oldest; i is at most max. */
static inline int lg_ring_at(const struct lg_ring *ring, int i)
{
	return ring->first + i - (ring->first + i >= ring->max ? ring->max : 0);
}

/* Takes the next place and returns its index; -1 when all are taken. */
static inline int lg_ring_take(struct lg_ring *ring)
{
	return ring->n == ring->max ? -1 : lg_ring_at(ring, ring->n++);
}

/* Gives the oldest place back; there must be one. */
static inline void lg_ring_drop(struct lg_ring *ring)
{
	ring->first = lg_ring_at(ring, 1);
	ring->n--;
}

#endif
