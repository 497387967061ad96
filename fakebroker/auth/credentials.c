#include "fakebroker/auth/credentials.h"

#include "lib/wire/message.h"

struct fb_scram_user *fb_scram_user(struct fb_scram_user *users, struct kw_str name)
{
	struct fb_scram_user *user;

	HASH_FIND(hh, users, name.s, (unsigned)name.n, user);
	return user;
}

const struct ks_scram_credential *fb_scram_find(struct fb_scram_user *users, struct kw_str name,
						enum ks_scram_hash hash)
{
	const struct fb_scram_user *user = fb_scram_user(users, name);

	return user && user->credentials[hash - 1].iterations ? &user->credentials[hash - 1] : NULL;
}

int fb_scram_put(struct fb_scram_user **users, struct kw_str name, const struct ks_scram_credential *credential)
{
	struct fb_scram_user *user = fb_scram_user(*users, name);

	if (!user) {
		if (name.n >= KS_SCRAM_FIELD_MAX || HASH_COUNT(*users) >= FB_SCRAM_USERS_MAX)
			return KT_ELIMIT;
		user = calloc(1, sizeof *user + (size_t)name.n + 1);
		if (!user)
			return KT_ENOMEM;
		memcpy(user->name, name.s, (size_t)name.n);
		HASH_ADD_KEYPTR(hh, *users, user->name, (unsigned)name.n, user);
		if (!FB_HASH_ADDED(user)) {
			free(user);
			return KT_ENOMEM;
		}
	}
	user->credentials[credential->hash - 1] = *credential;
	return 0;
}

int fb_scram_put_password(struct fb_scram_user **users, const char *name, enum ks_scram_hash hash, const char *password)
{
	struct kw_uuid salt;
	struct ks_scram_credential credential = {hash, KS_SCRAM_ITERATIONS_MIN, .nsalt = sizeof salt};

	kw_uuid_random(&salt);
	memcpy(credential.salt, &salt, sizeof salt);
	ks_scram_set_password(&credential, password);
	return fb_scram_put(users, kw_str(name), &credential);
}

static void remove_user(struct fb_scram_user **users, struct fb_scram_user *user)
{
	HASH_DEL(*users, user);
	free(user);
}

bool fb_scram_delete(struct fb_scram_user **users, struct kw_str name, enum ks_scram_hash hash)
{
	struct fb_scram_user *user = fb_scram_user(*users, name);

	if (!user || !user->credentials[hash - 1].iterations)
		return false;
	user->credentials[hash - 1] = (struct ks_scram_credential){0};
	if (!user->credentials[0].iterations && !user->credentials[1].iterations)
		remove_user(users, user);
	return true;
}

void fb_scram_clear(struct fb_scram_user **users)
{
	while (*users)
		remove_user(users, *users);
}
