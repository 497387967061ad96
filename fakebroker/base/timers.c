#include "fakebroker/base/timers.h"

#include <stddef.h>

static void attach(struct fb_timer **link, struct fb_timer *timer)
{
	*link = timer;
	if (timer)
		timer->link = link;
}

/* Merges two heaps, either of which may be empty. */
static struct fb_timer *meld(struct fb_timer *a, struct fb_timer *b)
{
	struct fb_timer *first = !a || (b && b->due < a->due) ? b : a;
	struct fb_timer *second = first == a ? b : a;

	if (!first)
		return NULL;
	if (second) {
		attach(&second->sibling, first->child);
		attach(&first->child, second);
	}
	first->sibling = NULL;
	return first;
}

/* Two passes (pairs left to right, then all right to left) give O(log n) amortized removal. */
static struct fb_timer *meld_siblings(struct fb_timer *list)
{
	struct fb_timer *pairs = NULL, *heap = NULL;

	while (list) {
		struct fb_timer *rest = list->sibling ? list->sibling->sibling : NULL;
		struct fb_timer *pair = meld(list, list->sibling);

		pair->sibling = pairs;
		pairs = pair;
		list = rest;
	}
	while (pairs) {
		struct fb_timer *rest = pairs->sibling;

		heap = meld(heap, pairs);
		pairs = rest;
	}
	return heap;
}

void fb_timer_cancel(struct fb_timers *timers, struct fb_timer *timer)
{
	if (!timer->link)
		return;
	attach(timer->link, timer->sibling);
	attach(&timers->root, meld(timers->root, meld_siblings(timer->child)));
	timer->link = NULL;
}

void fb_timer_set(struct fb_timers *timers, struct fb_timer *timer, int64_t due, void (*fire)(void *), void *arg)
{
	fb_timer_cancel(timers, timer);
	*timer = (struct fb_timer){.due = due, .fire = fire, .arg = arg};
	attach(&timers->root, meld(timers->root, timer));
}

int64_t fb_timers_next(const struct fb_timers *timers)
{
	return timers->root ? timers->root->due : INT64_MAX;
}

void fb_timers_run(struct fb_timers *timers, int64_t now)
{
	while (timers->root && timers->root->due <= now) {
		struct fb_timer *timer = timers->root;

		fb_timer_cancel(timers, timer);
		timer->fire(timer->arg);
	}
}
