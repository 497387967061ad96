/* AlterUserScramCredentials (51): one deletion or upsertion for each user. */
#include "fakebroker/auth/credentials.h"
#include "fakebroker/request/request.h"
#include "lib/wire/errors.h"

typedef struct kw_AlterUserScramCredentialsResponse_AlterUserScramCredentialsResult result;
typedef struct kw_AlterUserScramCredentialsRequest_ScramCredentialUpsertion upsertion;

static void reject(result *out, int16_t error, const char *message)
{
	out->errorCode = error;
	out->errorMessage = kw_str(message);
}

/* The user's result, or the first unused one. */
static result *result_of(const struct kw_AlterUserScramCredentialsResponse *response, struct kw_str user)
{
	int32_t i = 0;

	while (i < response->results.n && !kw_str_eq(response->results.v[i].user, user))
		i++;
	return &response->results.v[i];
}

static void add_result(struct kw_AlterUserScramCredentialsResponse *response, struct kw_str user, int8_t mechanism)
{
	result *out = result_of(response, user);

	if (out < response->results.v + response->results.n) {
		if (!out->errorCode)
			reject(out, KW_ERR_DUPLICATE_RESOURCE,
			       "A user credential cannot be altered twice in the same request");
		return;
	}
	response->results.n++;
	*out = (result){.user = user, .errorMessage = KW_NULL_STR};
	if (user.n == 0)
		reject(out, KW_ERR_UNACCEPTABLE_CREDENTIAL, "Username must not be empty");
	else if (mechanism != KS_SHA_256 && mechanism != KS_SHA_512)
		reject(out, KW_ERR_UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism");
}

/* Returns why the credential is unacceptable, or NULL. */
static const char *upsert(struct fb_cluster *cluster, const upsertion *in)
{
	struct ks_scram_credential credential = {(enum ks_scram_hash)in->mechanism, in->iterations,
						 .nsalt = (size_t)in->salt.n};

	if (in->iterations < KS_SCRAM_ITERATIONS_MIN)
		return "Too few iterations";
	if (in->iterations > FB_SCRAM_ITERATIONS_MAX)
		return "Too many iterations";
	if (credential.nsalt > sizeof credential.salt)
		return "The SCRAM salt is longer than this broker can store";
	memcpy(credential.salt, in->salt.p, credential.nsalt);
	ks_scram_set_salted_password(&credential, in->saltedPassword.p, (size_t)in->saltedPassword.n);
	return fb_scram_put(&cluster->scram_users, in->name, &credential)
		       ? "The credential cannot be stored: this broker allows at most 10000 SCRAM users, with names "
			 "of at most 255 bytes"
		       : NULL;
}

static void apply(struct fb_cluster *cluster, const struct kw_AlterUserScramCredentialsRequest *body,
		  struct kw_AlterUserScramCredentialsResponse *response)
{
	for (int32_t i = 0; i < body->deletions.n; i++) {
		result *out = result_of(response, body->deletions.v[i].name);
		enum ks_scram_hash hash = (enum ks_scram_hash)body->deletions.v[i].mechanism;

		if (!out->errorCode && !fb_scram_delete(&cluster->scram_users, out->user, hash))
			reject(out, KW_ERR_RESOURCE_NOT_FOUND,
			       "Attempt to delete a user credential that does not exist");
	}
	for (int32_t i = 0; i < body->upsertions.n; i++) {
		result *out = result_of(response, body->upsertions.v[i].name);
		const char *why = out->errorCode ? NULL : upsert(cluster, &body->upsertions.v[i]);

		if (why)
			reject(out, KW_ERR_UNACCEPTABLE_CREDENTIAL, why);
	}
}

enum fb_outcome fb_alter_user_scram_credentials(struct fb_request *req)
{
	const struct kw_AlterUserScramCredentialsRequest *body = req->body;
	struct kw_AlterUserScramCredentialsResponse *response = req->response;
	size_t n = (size_t)body->deletions.n + (size_t)body->upsertions.n;

	if (n > FB_SCRAM_USERS_MAX)
		return fb_request_fail(req, KW_ERR_POLICY_VIOLATION, "Too many users in one request");
	response->results.v = kw_alloc(&req->arena, n * sizeof(result));
	if (!response->results.v)
		return FB_CLOSE;
	for (int32_t i = 0; i < body->deletions.n; i++)
		add_result(response, body->deletions.v[i].name, body->deletions.v[i].mechanism);
	for (int32_t i = 0; i < body->upsertions.n; i++)
		add_result(response, body->upsertions.v[i].name, body->upsertions.v[i].mechanism);
	pthread_rwlock_wrlock(&req->cluster->lock);
	apply(req->cluster, body, response);
	pthread_rwlock_unlock(&req->cluster->lock);
	return FB_REPLY;
}
