#include "fakebroker/group/subscription.h"

#include "fakebroker/auth/authorizer.h"
#include "fakebroker/auth/mutant_acls.h"
#include "fakebroker/base/mutants.h"
#include "lib/text/regex.h"

enum { VERSION_BYTES = 2 };

void *fb_embedded_decode(const struct kw_msg *msg, struct kw_str bytes, struct kw_arena *arena)
{
	const uint8_t *p = (const uint8_t *)bytes.s;
	int version = bytes.n < VERSION_BYTES ? -1 : (int16_t)kw_rd16(p);
	void *decoded;

	/* Versions only append fields, and some clients announce a later one than they write. */
	for (version = version < msg->versions.max ? version : msg->versions.max; version >= 0; version--)
		if (kw_decode(msg, version, p + VERSION_BYTES, (size_t)bytes.n - VERSION_BYTES, arena, &decoded, NULL,
			      NULL) == 0)
			return decoded;
	return NULL;
}

static int compare_names(const void *a, const void *b)
{
	return kw_str_cmp(*(const struct kw_str *)a, *(const struct kw_str *)b);
}

static bool names_topic(const struct fb_member *member, struct kw_str name)
{
	return member->ntopics > 0 &&
	       bsearch(&name, member->topics, (size_t)member->ntopics, sizeof name, compare_names);
}

/* Copies a string to *space and advances that. */
static struct kw_str pack(char **space, struct kw_str s)
{
	struct kw_str copy = {*space, s.n};

	if (s.n > 0)
		*space = mempcpy(*space, s.s, (size_t)s.n);
	return copy;
}

bool fb_member_set_topics(struct fb_member *member, const struct kw_str *names, int32_t n, bool *changed)
{
	struct fb_group_memory *memory = &member->group->groups->memory;
	size_t size = (size_t)n * sizeof *names;
	struct kw_str *topics;
	int32_t kept = 0;
	char *space;

	for (int32_t i = 0; i < n; i++) {
		size += (size_t)names[i].n;
		*changed |= !names_topic(member, names[i]);
	}
	topics = fb_group_replace(memory, member->topics, size);
	if (!topics)
		return false;
	space = (char *)(topics + n);
	for (int32_t i = 0; i < n; i++)
		topics[i] = pack(&space, names[i]);
	qsort(topics, (size_t)n, sizeof *topics, compare_names);
	for (int32_t i = 0; i < n; i++)
		if (kept == 0 || !kw_str_eq(topics[kept - 1], topics[i]))
			topics[kept++] = topics[i];
	*changed |= kept != member->ntopics;
	member->topics = topics;
	member->ntopics = kept;
	return true;
}

static struct fb_join_protocol *replace_protocols(const struct fb_member *member,
						  const struct kw_JoinGroupRequest *request)
{
	struct fb_join_protocol *protocols;
	size_t size = (size_t)request->protocols.n * sizeof *protocols;
	char *space;

	for (int32_t i = 0; i < request->protocols.n; i++)
		size += (size_t)request->protocols.v[i].name.n + (size_t)request->protocols.v[i].metadata.n;
	protocols = fb_group_replace(&member->group->groups->memory, member->protocols, size);
	if (!protocols)
		return NULL;
	space = (char *)(protocols + request->protocols.n);
	for (int32_t i = 0; i < request->protocols.n; i++) {
		protocols[i].name = pack(&space, request->protocols.v[i].name);
		protocols[i].metadata = pack(&space, fb_bytes_as_str(request->protocols.v[i].metadata));
	}
	return protocols;
}

bool fb_member_set_protocols(struct fb_member *member, const struct fb_group_call *call,
			     const struct kw_JoinGroupRequest *request, bool *changed)
{
	struct fb_join_protocol *protocols = replace_protocols(member, request);
	const struct kw_ConsumerProtocolSubscription *subscription = NULL;

	if (!protocols)
		return false;
	member->protocols = protocols;
	member->nprotocols = request->protocols.n;
	if (!fb_member_protocol(member, kw_str(member->group->common_protocol)))
		member->group->common_protocol[0] = '\0';
	member->session_ms = request->sessionTimeoutMs;
	member->rebalance_ms = call->version == 0 ? request->sessionTimeoutMs : request->rebalanceTimeoutMs;
	if (kw_str_is(request->protocolType, FB_CONSUMER_PROTOCOL))
		subscription =
			fb_embedded_decode(&kw_msg_ConsumerProtocolSubscription, protocols->metadata, call->arena);
	if (subscription && (!fb_member_set_topics(member, subscription->topics.v, subscription->topics.n, changed) ||
			     !fb_group_set_str(&call->groups->memory, &member->rack, subscription->rackId)))
		return false;
	return fb_member_set_client(member, call);
}

static struct fb_partition_id last_partition(const struct fb_topic *topic)
{
	return (struct fb_partition_id){.topic = topic->id, .index = topic->npartitions - 1};
}

static bool may_describe(const struct fb_member *member, struct kw_str topic)
{
	const struct fb_authorizer *authorizer = member->group->groups->cluster->authorizer;
	struct fb_client client;

	if (!authorizer || fb_mutant(FB_M_ACL_REGEX_UNCHECKED))
		return true;
	if (member->host.n <= 0)
		return false;
	/* The host is a slash and the address. */
	client = fb_client_of(member->principal, (struct kw_str){member->host.s + 1, member->host.n - 1});
	if (fb_mutated())
		return fb_mutant_authorize(authorizer, &client, KW_ACL_DESCRIBE, KW_ACL_TOPIC, topic);
	return fb_authorize(authorizer, &client, KW_ACL_DESCRIBE, KW_ACL_TOPIC, topic);
}

static bool match_topics(const struct fb_member *member, struct fb_partition_set *matches)
{
	const struct fb_cluster *cluster = member->group->groups->cluster;
	struct kt_regex *regex = NULL;

	if (member->regex.n > 0 &&
	    kt_regex_compile(&regex, member->regex.s, (size_t)member->regex.n, KT_REGEX_WHOLE, &(struct kt_err){0}) < 0)
		return false;
	for (size_t i = 0; i < cluster->ntopics; i++) {
		const struct fb_topic *topic = cluster->topics_by_id[i];
		struct kw_str name = kw_str(topic->name);

		if (names_topic(member, name) ||
		    (regex && kt_regex_matches(regex, name.s, (size_t)name.n) > 0 && may_describe(member, name)))
			matches->v[matches->n++] = last_partition(topic);
	}
	kt_regex_free(regex);
	return true;
}

bool fb_member_resolve(struct fb_member *member, bool *changed)
{
	struct fb_groups *groups = member->group->groups;
	struct fb_partition_set matches = {.v = calloc(groups->cluster->ntopics, sizeof *matches.v)};
	bool ok = matches.v && match_topics(member, &matches);

	if (ok && !fb_set_equal(&matches, &member->resolved)) {
		*changed = true;
		ok = fb_set_store(&groups->memory, &member->resolved, &matches);
	}
	free(matches.v);
	return ok;
}

bool fb_group_resolve_all(struct fb_group *group, bool *changed)
{
	uint64_t version = group->groups->cluster->topics_version;

	if (group->topics_version == version)
		return true;
	group->owners = NULL;
	FB_HASH_EACH (member, group->members)
		if (!fb_member_resolve(member, changed))
			return false;
	group->topics_version = version;
	return true;
}

const struct fb_join_protocol *fb_member_protocol(const struct fb_member *member, struct kw_str name)
{
	for (int32_t i = 0; i < member->nprotocols; i++)
		if (kw_str_eq(member->protocols[i].name, name))
			return &member->protocols[i];
	return NULL;
}

bool fb_group_supports(const struct fb_group *group, struct kw_str name)
{
	FB_HASH_EACH (member, group->members)
		if (fb_member_is_classic(member) && !fb_member_protocol(member, name))
			return false;
	return true;
}

bool fb_group_accepts_protocols(struct fb_group *group, const struct kw_JoinGroupRequest *request)
{
	if (request->protocolType.n == 0 || request->protocols.n > FB_MAX_PROTOCOLS ||
	    (group->members && !kw_str_eq(group->protocol_type, request->protocolType)))
		return false;
	for (int32_t i = 0; group->common_protocol[0] && i < request->protocols.n; i++)
		if (kw_str_is(request->protocols.v[i].name, group->common_protocol))
			return true;
	for (int32_t i = 0; i < request->protocols.n; i++) {
		struct kw_str name = request->protocols.v[i].name;

		if (!fb_group_supports(group, name))
			continue;
		if (name.n > 0 && (size_t)name.n < sizeof group->common_protocol && !memchr(name.s, 0, (size_t)name.n))
			snprintf(group->common_protocol, sizeof group->common_protocol, "%.*s", name.n, name.s);
		return true;
	}
	return false;
}

bool fb_group_subscribes(const struct fb_group *group, const struct fb_topic *topic)
{
	FB_HASH_EACH (member, group->members) {
		if (names_topic(member, kw_str(topic->name)))
			return true;
		for (int32_t i = 0; member->regex.n > 0 && i < member->resolved.n; i++)
			if (kw_uuid_eq(member->resolved.v[i].topic, topic->id))
				return true;
	}
	return false;
}
