/* Wait lists: blocked requests, indexed by the objects they wait for.
 *
 * A handler calls fb_conn_wait() and then fb_conn_watch() for each key. fb_server_wake() queues the connections that
 * watch a key on their own loops, which retry them in fb_wait_run(). Keys are addresses that are only compared, so a
 * watched object may be freed at any time.
 */
#include "fakebroker/base/hash.h"
#include "fakebroker/net/loop.h"

struct fb_wait_list {
	const void *key;
	struct fb_watch *watches;
	UT_hash_handle hh;
};

struct fb_watch {
	struct fb_conn *conn;
	struct fb_wait_list *list;
	struct fb_watch *prev, *next; /* in the list */
	struct fb_watch *sibling;     /* next watch of the same connection */
};

static struct fb_wait_list *find_list(struct fb_loop *loop, const void *key)
{
	struct fb_wait_list *list;

	HASH_FIND_PTR(loop->wait_lists, &key, list);
	return list;
}

static struct fb_wait_list *ensure_list(struct fb_loop *loop, const void *key)
{
	struct fb_wait_list *list = find_list(loop, key);

	if (list)
		return list;
	list = calloc(1, sizeof *list);
	if (!list)
		return NULL;
	list->key = key;
	HASH_ADD_PTR(loop->wait_lists, key, list);
	if (FB_HASH_ADDED(list))
		return list;
	free(list);
	return NULL;
}

bool fb_conn_watch(struct fb_conn *conn, const void *key)
{
	struct fb_watch *watch = malloc(sizeof *watch);
	struct fb_wait_list *list;

	if (!watch)
		return false;
	pthread_mutex_lock(&conn->loop->lock);
	list = ensure_list(conn->loop, key);
	if (list) {
		*watch = (struct fb_watch){.conn = conn, .list = list, .sibling = conn->watches};
		conn->watches = watch;
		DL_APPEND(list->watches, watch);
	} else {
		free(watch);
	}
	pthread_mutex_unlock(&conn->loop->lock);
	return list != NULL;
}

static void dequeue(struct fb_conn *conn)
{
	DL_DELETE2(conn->loop->woken, conn, prev_woken, next_woken);
	conn->prev_woken = NULL;
	conn->loop->nwoken--;
}

void fb_wait_leave(struct fb_conn *conn)
{
	struct fb_loop *loop = conn->loop;

	if (!conn->watches)
		return;
	pthread_mutex_lock(&loop->lock);
	while (conn->watches) {
		struct fb_watch *watch = conn->watches;
		struct fb_wait_list *list = watch->list;

		conn->watches = watch->sibling;
		DL_DELETE(list->watches, watch);
		free(watch);
		if (!list->watches) {
			HASH_DEL(loop->wait_lists, list);
			free(list);
		}
	}
	if (conn->prev_woken)
		dequeue(conn);
	pthread_mutex_unlock(&loop->lock);
}

static void wake_loop(struct fb_loop *loop, const void *key)
{
	struct fb_wait_list *list;
	bool queued = false;

	pthread_mutex_lock(&loop->lock);
	list = find_list(loop, key);
	for (struct fb_watch *watch = list ? list->watches : NULL; watch; watch = watch->next) {
		if (watch->conn->prev_woken)
			continue;
		DL_APPEND2(loop->woken, watch->conn, prev_woken, next_woken);
		loop->nwoken++;
		queued = true;
	}
	pthread_mutex_unlock(&loop->lock);
	if (queued)
		event_active(loop->wake, 0, 0);
}

void fb_server_wake(struct fb_server *server, const void *key)
{
	for (int i = 0; server && i < server->opts.threads; i++)
		if (atomic_load(&server->loops[i].waiting) > 0)
			wake_loop(&server->loops[i], key);
}

/* Connections that are woken during the run are left for the next one. */
void fb_wait_run(struct fb_loop *loop)
{
	pthread_mutex_lock(&loop->lock);
	for (size_t left = loop->nwoken; left > 0 && loop->woken; left--) {
		struct fb_conn *conn = loop->woken;

		dequeue(conn);
		pthread_mutex_unlock(&loop->lock);
		fb_conn_retry(conn, false);
		pthread_mutex_lock(&loop->lock);
	}
	pthread_mutex_unlock(&loop->lock);
}
