/* Inside control/: a recorded request, and reading it back. */
#ifndef KASSAY_FAKEBROKER_CONTROL_RECORDER_JSON_H
#define KASSAY_FAKEBROKER_CONTROL_RECORDER_JSON_H

#include "fakebroker/request/mentions.h"
#include "fakebroker/request/recorder.h"

enum { FB_RECORDED_RESPONSE = 64 * 1024 };
/* A list with whole records ends with the entry that takes its memory beyond this. */
enum { FB_WHOLE_LIST_BYTES = 16 << 20 };

struct fb_recorded {
	uint64_t id;               /* counts from 1 */
	int64_t time_ms;
	int32_t node;
	uint64_t connection;
	char address[64];
	int port;
	int16_t api, version, response_version;   /* -1: could not be parsed */
	const char *fate;
	char *principal;           /* NULL: FB_ANONYMOUS */
	char *reason;              /* why not, or NULL */
	struct fb_frame *frame;    /* of the request, without its size field */
	uint8_t *response;         /* whole frame, size field included, or its beginning; or NULL */
	size_t response_n;
	json_t *applied, *results; /* Produce: its results before and after the rules; NULL if `response` has them */
	json_t *frames;            /* fb_frames_json(), while fb_recorder_keep_frames(); else NULL */
	bool response_cut;
	bool authenticating;       /* an unparsed frame before the login, which may be a token */
};

struct fb_record_filter {
	uint64_t after;            /* only later ids */
	int api, node;             /* -1 = any */
	size_t limit;
	bool newest;               /* of those that match, the last limit ones and not the first */
	bool bytes;                /* hex beside the JSON */
	bool whole;                /* every record, also of Fetch responses; the names of topics; the principal */
	bool for_hooks;            /* with "applied", "results" and "frames"; also unread ones that were cleared */
	struct fb_cluster *cluster;            /* with bytes or whole: knows the secrets and the topic ids */
	const struct fb_wanted_topic *topic;   /* NULL = any; fb_recorder_count() does not look at it */
};

/* An entry without an id, with at most max_response bytes of the response, which may be NULL. */
struct fb_recorded fb_recorded_of(const struct fb_request *req, const struct kw_buf *response, size_t max_response,
				  const char *fate);
/* Keeps the backend's results of a Produce request, before rules change them. Only while whole responses are kept. */
void fb_recorder_note_applied(struct fb_request *req);
/* A copy with references of its own. */
void fb_recorded_copy(struct fb_recorded *out, const struct fb_recorded *r);
void fb_recorded_fini(struct fb_recorded *r);
/* Does it have the filter's API and node? */
bool fb_recorded_matches(const struct fb_recorded *r, const struct fb_record_filter *filter);
/* Does the request name the topic? */
bool fb_recorded_mentions(const struct fb_recorded *r, const struct fb_wanted_topic *want);
/* The request and its answer as JSON: decoded now, from the bytes. New reference. Adds the memory that it takes,
 * roughly, to *memory. */
json_t *fb_recorded_json(const struct fb_recorded *r, const struct fb_record_filter *filter, int64_t *memory);
/* Those that the filter lets through, oldest first, and not more than make 16 MiB of frames, or one. New reference,
 * or NULL without memory. Requests go on being recorded meanwhile. */
json_t *fb_recorder_json(struct fb_recorder *recorder, const struct fb_record_filter *filter);
/* Whether later responses are kept beyond FB_RECORDED_RESPONSE bytes. Returns the id of the last request so far. */
uint64_t fb_recorder_keep_whole(struct fb_recorder *recorder, bool whole);
/* Whether later entries, also those of held requests, get their `frames`. */
void fb_recorder_keep_frames(struct fb_recorder *recorder, bool frames);
uint64_t fb_recorder_last_id(struct fb_recorder *recorder);
/* Somebody must see every request, and has read those up to this id. The limit of bytes drops no later one. */
#define FB_NO_READER UINT64_MAX
void fb_recorder_set_reader(struct fb_recorder *recorder, uint64_t read);
/* Is that reader so far behind that new requests must wait for it? Cheap. */
bool fb_recorder_reader_lags(struct fb_recorder *recorder);
/* Forgets all that are kept, but the reader still gets those that it has not read; ids go on. */
void fb_recorder_clear(struct fb_recorder *recorder);
/* Number of requests kept that the filter lets through; its limit is not looked at. Moves filter->after up to the last
 * request recorded, so that the next call counts later ones. */
size_t fb_recorder_count(struct fb_recorder *recorder, struct fb_record_filter *filter);
/* From now on calls added(arg) for every request, on the thread that handled it; NULL ends that. It must be quick and
 * not use the recorder. */
void fb_recorder_notify(struct fb_recorder *recorder, void (*added)(void *arg), void *arg);
/* Calls that function for a request that is not complete, but held. */
void fb_recorder_announce(struct fb_recorder *recorder);

#endif
