#include "lib/client/others.h"

#include <errno.h>

#include "lib/client/configs.h"
#include "lib/client/others/search.h"
#include "lib/client/retry.h"
#include "lib/client/wait.h"
#include "lib/wire/errors.h"

#define UNCHECKED "it cannot be checked for others' data (%s)"

enum { RESPONSE_MS = 30000, RETRY_MS = 10000 };

const void *kc_search_ask(struct kc_search *search, struct kc_request request, struct kw_arena *arena,
			  struct kt_err *doubt)
{
	struct kt_err why = {0};
	int code = KW_ERR_NONE;

	if (kc_hurried_at() != INT64_MAX)
		kt_fail(search->err, KT_ETIMEOUT, "the check for others' data was interrupted");
	if (search->err->code)
		return NULL;
	request.code = &code;
	request.retry_until = kc_now_ms() + RETRY_MS;
	request.also_retries = KW_ERR_UNKNOWN_TOPIC_OR_PARTITION; /* from a leader that does not know it yet */
	const void *response = kc_cluster_call(search->cluster, &request, kc_now_ms() + RESPONSE_MS, arena, &why);

	if (response && !code)
		return response;
	if (code)
		kt_fail(&why, KT_EPEER, "%s returned %s", kw_api_name(request.api), kw_error_name(code));
	bool is_lasting = code ? !kc_is_retriable(code) : why.code == KT_EVERSION;

	if (is_lasting && doubt)
		kt_fail(doubt, KT_EUSAGE, "%s", why.text);
	else
		kt_fail(search->err, is_lasting ? KT_EUSAGE : why.code, UNCHECKED, why.text);
	return NULL;
}

int kc_search_no_error(const void *response)
{
	(void)response;
	return KW_ERR_NONE;
}

static bool is_fakebroker(struct kc_search *search)
{
	int code;

	return kc_control_url(search->cluster, &search->arena, &code, &(struct kt_err){0});
}

/* A shared cluster nearly always has a group that cannot be checked, and it seldom has to do with this topic. So such a
 * group counts only against an existing topic that no record shows to be the kit's. One that ACLs hide or deny never
 * does, because that would refuse every topic that was created for a user with few rights. */
static void judge_unchecked_groups(struct kc_search *search)
{
	if (search->doubt.code && search->topic_exists && !search->has_own_record)
		kt_fail(search->err, KT_EUSAGE, UNCHECKED, search->doubt.text);
	if (search->err->code)
		return;
	if (search->doubt.code)
		fprintf(stderr, "%s: note: some groups were not checked for the use of topic %s: %s\n",
			program_invocation_short_name, search->topic, search->doubt.text);
	if (search->has_denied_groups)
		fprintf(stderr, "%s: note: groups that ACLs hide or deny were not checked for the use of topic %s\n",
			program_invocation_short_name, search->topic);
}

int kc_find_others(struct kc_cluster *cluster, const char *topic, struct kt_err *err)
{
	struct kc_search search = {.cluster = cluster, .topic = topic, .err = err};

	kw_arena_init(&search.arena, 0);
	if (!is_fakebroker(&search)) {
		kc_search_records(&search);
		kc_search_groups(&search);
		judge_unchecked_groups(&search);
	}
	kw_arena_fini(&search.arena);
	return err->code;
}

int kc_find_others_records(struct kc_cluster *cluster, const char *topic, const struct kc_own *own, struct kt_err *err)
{
	struct kc_search search = {.cluster = cluster, .topic = topic, .own = own, .err = err};

	kw_arena_init(&search.arena, 0);
	if (!is_fakebroker(&search))
		kc_search_records(&search);
	kw_arena_fini(&search.arena);
	return err->code;
}

int kc_find_consumers(struct kc_cluster *cluster, const char *topic, const struct kc_own *own, struct kt_err *err)
{
	struct kc_search search = {
		.cluster = cluster, .topic = topic, .own = own, .is_for_consumers = true, .err = err};

	kw_arena_init(&search.arena, 0);
	kc_search_groups(&search);
	if (search.doubt.code)
		kc_search_records(&search);
	judge_unchecked_groups(&search);
	kw_arena_fini(&search.arena);
	return err->code;
}
