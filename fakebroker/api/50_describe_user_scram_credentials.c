/* DescribeUserScramCredentials (50): the mechanisms and iteration counts of users. */
#include "fakebroker/auth/credentials.h"
#include "fakebroker/request/request.h"
#include "lib/wire/errors.h"

typedef struct kw_DescribeUserScramCredentialsResponse_DescribeUserScramCredentialsResult result;

static void describe(struct fb_request *req, struct kw_str name, result *out)
{
	const struct fb_scram_user *user = fb_scram_user(req->cluster->scram_users, name);

	out->user = kw_str_dup(&req->arena, name);
	if (!user) {
		out->errorCode = KW_ERR_RESOURCE_NOT_FOUND;
		out->errorMessage = kw_str(kw_sprintf(&req->arena,
						      "Attempt to describe a user credential that does not exist: %.*s",
						      name.n, name.s));
		return;
	}
	out->credentialInfos.v =
		kw_new_array(&kw_DescribeUserScramCredentialsResponse_CredentialInfo_struct, 2, &req->arena);
	for (int i = 0; i < 2 && out->credentialInfos.v; i++) {
		if (!user->credentials[i].iterations)
			continue;
		out->credentialInfos.v[out->credentialInfos.n].mechanism = (int8_t)user->credentials[i].hash;
		out->credentialInfos.v[out->credentialInfos.n++].iterations = user->credentials[i].iterations;
	}
}

static void describe_named(struct fb_request *req, struct kw_str name)
{
	struct kw_DescribeUserScramCredentialsResponse *response = req->response;
	result *out = response->results.v, *end = out + response->results.n;

	while (out < end && !kw_str_eq(out->user, name))
		out++;
	if (out == end) {
		describe(req, name, &response->results.v[response->results.n++]);
		return;
	}
	out->credentialInfos.n = 0;
	out->errorCode = KW_ERR_DUPLICATE_RESOURCE;
	out->errorMessage = kw_str(kw_sprintf(
		&req->arena, "Cannot describe SCRAM credentials for the same user twice in a single request: %.*s",
		name.n, name.s));
}

static void describe_all(struct fb_request *req)
{
	const struct kw_DescribeUserScramCredentialsRequest *body = req->body;
	struct kw_DescribeUserScramCredentialsResponse *response = req->response;
	const struct fb_scram_user *user = body->users.n > 0 ? NULL : req->cluster->scram_users;

	response->results.v =
		kw_new_array(&kw_DescribeUserScramCredentialsResponse_DescribeUserScramCredentialsResult_struct,
			     body->users.n > 0 ? body->users.n : (int32_t)HASH_COUNT(user), &req->arena);
	if (!response->results.v)
		return;
	for (int32_t i = 0; i < body->users.n; i++)
		describe_named(req, body->users.v[i].name);
	for (; user; user = user->hh.next)
		describe(req, kw_str(user->name), &response->results.v[response->results.n++]);
}

enum fb_outcome fb_describe_user_scram_credentials(struct fb_request *req)
{
	const struct kw_DescribeUserScramCredentialsRequest *body = req->body;

	if (body->users.n > FB_SCRAM_USERS_MAX)
		return fb_request_fail(req, KW_ERR_POLICY_VIOLATION, "Too many users in one request");
	pthread_rwlock_rdlock(&req->cluster->lock);
	describe_all(req);
	pthread_rwlock_unlock(&req->cluster->lock);
	return req->arena.failed ? FB_CLOSE : FB_REPLY;
}
