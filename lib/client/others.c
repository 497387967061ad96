#include "lib/client/others.h"

#include "lib/client/configs.h"
#include "lib/client/others/search.h"
#include "lib/client/retry.h"
#include "lib/client/wait.h"
#include "lib/wire/errors.h"

enum { RESPONSE_MS = 30000, RETRY_MS = 10000 };

const void *kc_search_ask(struct kc_search *search, struct kc_request request)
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
	const void *response =
		kc_cluster_call(search->cluster, &request, kc_now_ms() + RESPONSE_MS, &search->arena, &why);

	/* A group may have been deleted since it was listed. */
	if (response && code)
		code = kc_first_error_but(request.api, response, KW_ERR_GROUP_ID_NOT_FOUND,
					  kc_search_is_settled(search) ? KW_ERR_GROUP_AUTHORIZATION_FAILED
								       : KW_ERR_NONE);
	if (response && !code)
		return response;
	if (code)
		kt_fail(&why, KT_EPEER, "%s returned %s", kw_api_name(request.api), kw_error_name(code));
	bool is_lasting = code ? !kc_is_retriable(code) : why.code == KT_EVERSION;

	kt_fail(search->err, is_lasting ? KT_EUSAGE : why.code, "it cannot be checked for others' data (%s)", why.text);
	return NULL;
}

bool kc_search_owns_name(struct kc_search *search, struct kw_str name)
{
	const char *text = name.n > 0 ? kw_strndup(&search->arena, name.s, (size_t)name.n) : NULL;

	return text && search->own->has_name && search->own->has_name(search->own->arg, text);
}

/* Older brokers would create a topic that is asked for by name, so they are asked for all. */
static void adapt_metadata(void *body, int version)
{
	enum { FORBIDS_CREATION = 4 };
	struct kw_MetadataRequest *request = body;

	request->allowAutoTopicCreation = version < FORBIDS_CREATION;
	if (version < FORBIDS_CREATION)
		request->topics.n = -1;
}

/* The errors of single topics are met when they are read. */
static int no_error(const void *response)
{
	(void)response;
	return KW_ERR_NONE;
}

static void search_topics(struct kc_search *search)
{
	struct kw_MetadataRequest_MetadataRequestTopic wanted = {.name = kw_str(search->topic)};
	struct kw_MetadataRequest body = {.topics = {&wanted, search->topic ? 1 : -1}};
	const struct kw_MetadataResponse *metadata = kc_search_ask(search, (struct kc_request){.api = KW_API_Metadata,
											       .min_version = 1,
											       .max_version = -1,
											       .body = &body,
											       .adapt = adapt_metadata,
											       .error_of = no_error});

	for (int32_t i = 0; metadata && i < metadata->topics.n && !search->err->code; i++) {
		const struct kw_MetadataResponse_MetadataResponseTopic *topic = &metadata->topics.v[i];

		if (!search->topic && !topic->isInternal && !kc_search_owns_name(search, topic->name))
			kt_fail(search->err, KT_EUSAGE, "it has others' topics");
		else if (search->topic && kw_str_is(topic->name, search->topic))
			kc_search_records(search, topic);
	}
}

int kc_find_others(struct kc_cluster *cluster, const char *topic, const struct kc_own *own, struct kt_err *err)
{
	struct kc_search search = {
		.cluster = cluster, .topic = topic, .own = own ? own : &(struct kc_own){0}, .err = err};
	int code = KW_ERR_NONE;

	kw_arena_init(&search.arena, 0);
	bool is_fakebroker = kc_control_url(cluster, &search.arena, &code, &(struct kt_err){0});

	if (!topic && code == KW_ERR_CLUSTER_AUTHORIZATION_FAILED)
		kt_fail(err, KT_EUSAGE, "its ACLs may hide others' topics");
	if (!is_fakebroker) {
		search_topics(&search);
		kc_search_groups(&search);
	}
	kw_arena_fini(&search.arena);
	return err->code;
}

int kc_find_consumers(struct kc_cluster *cluster, const char *topic, struct kt_err *err)
{
	struct kc_search search = {.cluster = cluster, .topic = topic, .err = err};

	kw_arena_init(&search.arena, 0);
	kc_search_groups(&search);
	kw_arena_fini(&search.arena);
	return err->code;
}
