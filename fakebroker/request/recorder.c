#include "fakebroker/request/recorder.h"

#include <malloc.h>
#include <stdlib.h>
#include <sys/param.h>

#include "fakebroker/request/frames_json.h"
#include "fakebroker/request/recorder_json.h"

/* Of frames in one answer, whose JSON is several times as large: while it is made, the control API answers nobody
 * else. */
enum { ANSWER_BYTES = 16 << 20 };

struct fb_recorder {
	pthread_mutex_t lock;
	void (*added)(void *arg);  /* called under the lock; NULL while nobody waits */
	void *arg;
	struct fb_recorded *ring;
	size_t cap, first, n;
	size_t bytes, max_bytes;
	uint64_t next_id;
	uint64_t cleared;          /* the last id at fb_recorder_clear() */
	atomic_bool keeps_whole, keeps_frames;
	uint64_t read;             /* fb_recorder_set_reader() */
	atomic_bool reader_lags;
};

struct fb_recorder *fb_recorder_new(size_t max_requests, size_t max_bytes)
{
	struct fb_recorder *recorder = calloc(1, sizeof *recorder);

	if (!recorder)
		return NULL;
	recorder->ring = calloc(max_requests, sizeof *recorder->ring);
	if (!recorder->ring) {
		free(recorder);
		return NULL;
	}
	recorder->cap = max_requests;
	recorder->read = FB_NO_READER;
	recorder->max_bytes = max_bytes;
	pthread_mutex_init(&recorder->lock, NULL);
	return recorder;
}

void fb_recorded_fini(struct fb_recorded *r)
{
	fb_frame_unref(r->frame);
	free(r->response);
	free(r->reason);
	free(r->principal);
	json_decref(r->applied);
	json_decref(r->results);
	json_decref(r->frames);
}

static size_t bytes_of(const struct fb_recorded *r)
{
	return (r->frame->n + r->response_n) * (r->frames ? 3 : 1); /* which has them again, in hex */
}

static void drop_oldest(struct fb_recorder *recorder)
{
	struct fb_recorded *r = &recorder->ring[recorder->first];

	recorder->bytes -= bytes_of(r);
	fb_recorded_fini(r);
	recorder->first = (recorder->first + 1) % recorder->cap;
	recorder->n--;
}

void fb_recorder_free(struct fb_recorder *recorder)
{
	if (!recorder)
		return;
	while (recorder->n)
		drop_oldest(recorder);
	free(recorder->ring);
	pthread_mutex_destroy(&recorder->lock);
	free(recorder);
}

static size_t heap_of(void *p)
{
	return p ? malloc_usable_size(p) + sizeof(size_t) : 0;
}

size_t fb_recorder_heap(struct fb_recorder *recorder)
{
	size_t bytes = 0;

	pthread_mutex_lock(&recorder->lock);
	for (size_t i = 0; i < recorder->n; i++) {
		const struct fb_recorded *r = &recorder->ring[(recorder->first + i) % recorder->cap];

		bytes += heap_of(r->frame) + heap_of(r->frame->p) + heap_of(r->response);
	}
	pthread_mutex_unlock(&recorder->lock);
	return bytes;
}

/* Under the lock. Half of the ring is left for the requests that are already being served. */
static void check_reader(struct fb_recorder *recorder)
{
	uint64_t unread = recorder->next_id > recorder->read ? recorder->next_id - recorder->read : 0;
	bool lags = unread > recorder->cap / 2 || (unread > 0 && recorder->bytes > recorder->max_bytes);

	atomic_store_explicit(&recorder->reader_lags, lags, memory_order_relaxed);
}

static bool must_drop(const struct fb_recorder *recorder, size_t new_bytes)
{
	bool is_read = recorder->ring[recorder->first].id <= recorder->read;

	return recorder->n == recorder->cap || (is_read && recorder->bytes + new_bytes > recorder->max_bytes);
}

static void add(struct fb_recorder *recorder, struct fb_recorded *r)
{
	size_t bytes = bytes_of(r);

	pthread_mutex_lock(&recorder->lock);
	while (recorder->n && must_drop(recorder, bytes))
		drop_oldest(recorder);
	r->id = ++recorder->next_id;
	recorder->ring[(recorder->first + recorder->n++) % recorder->cap] = *r;
	recorder->bytes += bytes;
	check_reader(recorder);
	if (recorder->added)
		recorder->added(recorder->arg);
	pthread_mutex_unlock(&recorder->lock);
}

/* The beginning of the response; a fetched megabyte is in the log anyway. */
static void copy_response(struct fb_recorded *r, const struct kw_buf *response, size_t most)
{
	enum { IOVS = 2 * (FB_RECORDED_RESPONSE / KW_REF_MIN) + 2 };   /* more than hold that many bytes */
	size_t n = kw_buf_len(response), at = 0, niov = IOVS;
	struct iovec few[IOVS], *iov = few;

	r->response_cut = n > most;
	n = r->response_cut ? most : n;
	if (n > FB_RECORDED_RESPONSE) {
		niov = kw_buf_iov(response, NULL, 0);
		iov = malloc(niov * sizeof *iov);
	}
	r->response = iov ? malloc(n ? n : 1) : NULL;
	if (r->response)
		kw_buf_iov(response, iov, niov);
	for (size_t i = 0; r->response && at < n; i++) {
		size_t k = iov[i].iov_len < n - at ? iov[i].iov_len : n - at;

		memcpy(r->response + at, iov[i].iov_base, k);
		at += k;
	}
	r->response_n = at;
	if (iov != few)
		free(iov);
}

static struct fb_recorded start(const struct fb_node *node, const struct fb_conn *conn, struct fb_frame *frame,
				const char *fate)
{
	struct fb_recorded r = {.node = node->id, .connection = fb_conn_id(conn), .port = fb_conn_port(conn),
				.fate = fate, .frame = fb_frame_ref(frame)};

	memccpy(r.address, fb_conn_address(conn), '\0', sizeof r.address - 1);
	r.address[sizeof r.address - 1] = '\0';
	return r;
}

struct fb_recorded fb_recorded_of(const struct fb_request *req, const struct kw_buf *response, size_t max_response,
				  const char *fate)
{
	struct fb_recorded r = start(req->node, req->conn, req->frame, fate);

	r.api = req->api->key;
	r.version = (int16_t)req->version;
	r.response_version = (int16_t)(req->header_version_override >= 0 ? req->header_version_override : req->version);
	r.time_ms = fb_cluster_now(req->cluster);
	if (strcmp(req->session->principal.data, FB_ANONYMOUS) != 0)
		r.principal = strdup(req->session->principal.data);
	if (response)
		copy_response(&r, response, max_response);
	if (req->cluster->recorder && req->cluster->recorder->keeps_frames)
		r.frames = fb_frames_json(req);
	return r;
}

static json_t *produce_results(const struct fb_recorder *recorder, const struct fb_request *req)
{
	if (!recorder || !recorder->keeps_whole || req->api->key != KW_API_Produce || !req->response)
		return NULL;
	return kw_to_json(&kw_msg_ProduceResponse, req->version, req->response, &(struct kt_err){0});
}

void fb_recorder_note_applied(struct fb_request *req)
{
	req->applied = produce_results(req->cluster->recorder, req);
}

void fb_recorder_add(struct fb_recorder *recorder, const struct fb_request *req, const struct kw_buf *response,
		     const char *fate)
{
	struct fb_recorded r = fb_recorded_of(req, response, recorder->keeps_whole ? SIZE_MAX : FB_RECORDED_RESPONSE,
					      fate);

	if (req->injection || !response) {
		r.applied = json_incref(req->applied);
		r.results = produce_results(recorder, req);
	}
	add(recorder, &r);
}

void fb_recorder_add_unparsed(struct fb_recorder *recorder, const struct fb_node *node, const struct fb_conn *conn,
			      struct fb_frame *frame, const char *reason)
{
	struct fb_recorded r = start(node, conn, frame, "closed");
	const struct fb_session *session = fb_conn_session(conn);

	r.authenticating = session->state != FB_AUTH_DONE;
	r.api = r.version = -1;
	r.reason = strdup(reason);
	add(recorder, &r);
}

void fb_recorder_add_opaque(struct fb_recorder *recorder, const struct fb_request *req, const char *reason)
{
	struct fb_recorded r = start(req->node, req->conn, req->frame, "forwarded");

	r.authenticating = true;   /* for all that a proxy knows */
	r.api = r.version = -1;
	r.time_ms = fb_cluster_now(req->cluster);
	r.reason = strdup(reason);
	add(recorder, &r);
}

/* ---- reading back ---- */

bool fb_recorded_matches(const struct fb_recorded *r, const struct fb_record_filter *filter)
{
	return (filter->api < 0 || r->api == filter->api) && (filter->node < 0 || r->node == filter->node);
}

/* Place in the ring of the first request after an id; n if there is none. Ids have no gaps. */
static size_t place_after(const struct fb_recorder *recorder, uint64_t id)
{
	uint64_t first = recorder->next_id - recorder->n;   /* the id before the first that is kept */

	if (id <= first)
		return 0;
	return id - first < recorder->n ? (size_t)(id - first) : recorder->n;
}

static size_t first_place(const struct fb_recorder *recorder, const struct fb_record_filter *filter)
{
	return place_after(recorder, filter->for_hooks ? filter->after : MAX(filter->after, recorder->cleared));
}

static const struct fb_recorded *at(const struct fb_recorder *recorder, size_t i)
{
	return &recorder->ring[(recorder->first + i) % recorder->cap];
}

void fb_recorded_copy(struct fb_recorded *out, const struct fb_recorded *r)
{
	*out = *r;
	fb_frame_ref(out->frame);
	json_incref(out->applied);
	json_incref(out->results);
	json_incref(out->frames);
	out->reason = r->reason ? strdup(r->reason) : NULL;
	out->principal = r->principal ? strdup(r->principal) : NULL;
	out->response = r->response_n ? malloc(r->response_n) : NULL;
	out->response_n = out->response ? r->response_n : 0;
	if (out->response)
		memcpy(out->response, r->response, r->response_n);
}

/* The next one that the filter lets through, copied. */
static bool next(struct fb_recorder *recorder, struct fb_record_filter *filter, struct fb_recorded *out)
{
	bool found = false;

	pthread_mutex_lock(&recorder->lock);
	for (size_t i = first_place(recorder, filter); i < recorder->n && !found; i++) {
		const struct fb_recorded *r = at(recorder, i);

		filter->after = r->id;
		found = fb_recorded_matches(r, filter);
		if (found)
			fb_recorded_copy(out, r);
	}
	pthread_mutex_unlock(&recorder->lock);
	return found;
}

/* The last one before an id that the filter lets through, copied. */
static bool previous(struct fb_recorder *recorder, const struct fb_record_filter *filter, uint64_t *before,
		     struct fb_recorded *out)
{
	bool found = false;

	pthread_mutex_lock(&recorder->lock);
	for (size_t i = place_after(recorder, *before - 1); i > place_after(recorder, recorder->cleared) && !found;
	     i--) {
		const struct fb_recorded *r = at(recorder, i - 1);

		*before = r->id;
		found = fb_recorded_matches(r, filter);
		if (found)
			fb_recorded_copy(out, r);
	}
	pthread_mutex_unlock(&recorder->lock);
	return found;
}

json_t *fb_recorder_json(struct fb_recorder *recorder, const struct fb_record_filter *filter)
{
	struct fb_record_filter left = *filter;
	uint64_t before = UINT64_MAX;
	json_t *out = json_array();
	size_t n = 0, bytes = 0;
	int64_t memory = 0;
	bool failed = !out;
	struct fb_recorded r;

	while (!failed && n < filter->limit && bytes <= ANSWER_BYTES &&
	       (!filter->whole || memory <= FB_WHOLE_LIST_BYTES) &&
	       (filter->newest ? previous(recorder, filter, &before, &r) : next(recorder, &left, &r))) {
		bool wanted = !filter->topic || fb_recorded_mentions(&r, filter->topic);

		bytes += wanted ? bytes_of(&r) : 0;
		if (wanted && (n == 0 || bytes <= ANSWER_BYTES)) {
			failed = json_array_insert_new(out, filter->newest ? 0 : n,
						       fb_recorded_json(&r, filter, &memory)) < 0;
			n++;
		}
		fb_recorded_fini(&r);
	}
	if (!failed)
		return out;
	json_decref(out);
	return NULL;
}

uint64_t fb_recorder_keep_whole(struct fb_recorder *recorder, bool whole)
{
	uint64_t last;

	pthread_mutex_lock(&recorder->lock);
	recorder->keeps_whole = whole;
	last = recorder->next_id;
	pthread_mutex_unlock(&recorder->lock);
	return last;
}

void fb_recorder_keep_frames(struct fb_recorder *recorder, bool frames)
{
	recorder->keeps_frames = frames;
}

uint64_t fb_recorder_last_id(struct fb_recorder *recorder)
{
	uint64_t last;

	pthread_mutex_lock(&recorder->lock);
	last = recorder->next_id;
	pthread_mutex_unlock(&recorder->lock);
	return last;
}

void fb_recorder_set_reader(struct fb_recorder *recorder, uint64_t read)
{
	pthread_mutex_lock(&recorder->lock);
	recorder->read = read;
	check_reader(recorder);
	pthread_mutex_unlock(&recorder->lock);
}

bool fb_recorder_reader_lags(struct fb_recorder *recorder)
{
	return atomic_load_explicit(&recorder->reader_lags, memory_order_relaxed);
}

void fb_recorder_clear(struct fb_recorder *recorder)
{
	pthread_mutex_lock(&recorder->lock);
	while (recorder->n && at(recorder, 0)->id <= recorder->read)
		drop_oldest(recorder);
	recorder->cleared = recorder->next_id;
	pthread_mutex_unlock(&recorder->lock);
}

size_t fb_recorder_count(struct fb_recorder *recorder, struct fb_record_filter *filter)
{
	size_t n = 0;

	pthread_mutex_lock(&recorder->lock);
	for (size_t i = first_place(recorder, filter); i < recorder->n; i++)
		n += fb_recorded_matches(at(recorder, i), filter);
	if (filter->after < recorder->next_id)
		filter->after = recorder->next_id;
	pthread_mutex_unlock(&recorder->lock);
	return n;
}

void fb_recorder_notify(struct fb_recorder *recorder, void (*added)(void *arg), void *arg)
{
	pthread_mutex_lock(&recorder->lock);
	recorder->added = added;
	recorder->arg = arg;
	pthread_mutex_unlock(&recorder->lock);
}

void fb_recorder_announce(struct fb_recorder *recorder)
{
	pthread_mutex_lock(&recorder->lock);
	if (recorder->added)
		recorder->added(recorder->arg);
	pthread_mutex_unlock(&recorder->lock);
}
