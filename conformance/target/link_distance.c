/* Measures the round trip of a link (link.h). */
#include "conformance/target/link.h"

/* One quick response proves that the peer is near, whereas a slow one may only show a busy machine. */
int cf_link_distance(struct cf_link *link)
{
	enum { DISTANT_MS = 20, SAMPLES = 12, TIME_LIMIT_MS = 3000 };
	int64_t deadline = kc_now_ms() + TIME_LIMIT_MS, shortest = kc_now_ms() - link->sent_at;

	for (int i = 0; i < SAMPLES && shortest >= DISTANT_MS && kc_now_ms() < deadline; i++) {
		int64_t start = kc_now_ms(), took;

		if (cf_link_fate(link, NULL) != CF_KEPT)
			return 0;
		took = kc_now_ms() - start;
		shortest = took < shortest ? took : shortest;
	}
	return shortest < DISTANT_MS ? 0 : (int)shortest;
}
