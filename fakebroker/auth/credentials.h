/* The cluster's SCRAM credentials. The cluster's lock guards them. */
#ifndef KASSAY_FAKEBROKER_AUTH_CREDENTIALS_H
#define KASSAY_FAKEBROKER_AUTH_CREDENTIALS_H

#include "fakebroker/base/hash.h"
#include "lib/security/scram.h"
#include "lib/wire/types.h"

enum { FB_SCRAM_USERS_MAX = 10000, FB_SCRAM_ITERATIONS_MAX = 16384 };

/* An entry of a uthash table, which is NULL when empty. */
struct fb_scram_user {
	UT_hash_handle hh;
	struct ks_scram_credential credentials[2]; /* by hash - 1; unset while iterations is 0 */
	char name[];
};

struct fb_scram_user *fb_scram_user(struct fb_scram_user *users, struct kw_str name);
/* NULL if the user has no credential for this hash. */
const struct ks_scram_credential *fb_scram_find(struct fb_scram_user *users, struct kw_str name,
						enum ks_scram_hash hash);
/* Both add or replace a credential. 0, KT_ELIMIT or KT_ENOMEM. */
int fb_scram_put(struct fb_scram_user **users, struct kw_str name, const struct ks_scram_credential *credential);
int fb_scram_put_password(struct fb_scram_user **users, const char *name, enum ks_scram_hash hash,
			  const char *password);
/* False if there was no such credential. */
bool fb_scram_delete(struct fb_scram_user **users, struct kw_str name, enum ks_scram_hash hash);
void fb_scram_clear(struct fb_scram_user **users);

#endif
