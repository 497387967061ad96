/* SASL/PLAIN, with the messages of Kafka's PlainSaslServer. */
#include "fakebroker/auth/auth.h"
#include "lib/wire/arena.h"

enum { TOKENS = 3 };

/* Parts of a token, each NUL-terminated: a copy of n bytes has a NUL behind it. Kafka stops to count at four. */
static int split(char *copy, size_t n, const char *parts[TOKENS + 1])
{
	char *end = copy + n;
	int count = 0;

	while (count <= TOKENS) {
		char *nul = memchr(copy, '\0', (size_t)(end - copy));

		parts[count++] = copy;
		if (!nul)
			break;
		copy = nul + 1;
	}
	return count;
}

static bool is_password(const struct fb_auth *auth, const char *user, const char *password, struct kw_arena *arena)
{
	const char *name = kw_sprintf(arena, "user_%s", user);
	const char *right = name ? kt_jaas_find(&auth->jaas[FB_PLAIN], name) : NULL;

	return right && strcmp(right, password) == 0;
}

const char *fb_auth_plain(const struct fb_auth *auth, const uint8_t *token, size_t n, struct kw_arena *arena,
			  const char **user)
{
	const char *parts[TOKENS + 1];
	char *copy = kw_alloc(arena, n + 1);
	int count;

	if (!copy)
		return "out of memory";
	if (n)
		memcpy(copy, token, n);
	copy[n] = '\0';
	count = split(copy, n, parts);
	if (count != TOKENS)
		return kw_sprintf(arena, "Invalid SASL/PLAIN response: expected 3 tokens, got %d", count);
	if (!*parts[1])
		return "Authentication failed: username not specified";
	if (!*parts[2])
		return "Authentication failed: password not specified";
	if (!is_password(auth, parts[1], parts[2], arena))
		return "Authentication failed: Invalid username or password";
	if (*parts[0] && strcmp(parts[0], parts[1]) != 0)
		return "Authentication failed: Client requested an authorization id that is different from username";
	*user = parts[1];
	return NULL;
}
