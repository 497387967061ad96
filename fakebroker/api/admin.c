#include "fakebroker/api/admin.h"

#include "lib/config/message.h"

int16_t fb_admin_reject(struct fb_request *req, struct kw_str *message, int16_t error, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	*message = kw_str(fb_message_cap(fb_vmessage(&req->arena, format, args), &req->arena));
	va_end(args);
	return error;
}

enum fb_outcome fb_admin_end(struct fb_request *req)
{
	pthread_rwlock_unlock(&req->cluster->lock);
	return req->arena.failed ? FB_CLOSE : FB_REPLY;
}

const struct kw_str *fb_log_dirs(struct fb_request *req, size_t *n)
{
	const struct fb_configs *configs = req->cluster->configs;
	struct kw_str list = fb_configs_static(configs, req->node->id, kw_str("log.dirs"));
	const struct kw_str *dirs;

	if (list.n <= 0)
		list = fb_configs_get(configs, FB_BROKER, KW_NULL_STR, req->node->id, "log.dir", &req->arena, NULL);
	list = kw_str_dup(&req->arena, list);
	dirs = list.n > 0 ? fb_split_list(list, &req->arena, n) : NULL;
	if (!dirs)
		*n = 0;
	return dirs;
}
