#include "lib/payload/uri.h"

#include <ctype.h>
#include <stdlib.h>

/* Including the colon; 0 if there is none. */
static size_t scheme_size(const char *uri)
{
	size_t n = strcspn(uri, ":/?#");

	return n > 0 && uri[n] == ':' ? n + 1 : 0;
}

static size_t path_start(const char *uri)
{
	size_t n = scheme_size(uri);

	return strncmp(uri + n, "//", 2) == 0 ? n + 2 + strcspn(uri + n + 2, "/?#") : n;
}

/* A relative path keeps the ".." segments that lead out of it. */
static void remove_dot_segments(char *path)
{
	bool absolute = *path == '/';
	char *floor = path + absolute, *out = floor, *in = floor;

	while (*in && *in != '?') {
		size_t n = strcspn(in, "/?"), size = n + (in[n] == '/');
		bool up = n == 2 && in[0] == '.' && in[1] == '.';

		if (up && out > floor) {
			for (out--; out > floor && out[-1] != '/';)
				out--;
		} else if (up ? !absolute : n != 1 || *in != '.') {
			out = (char *)memmove(out, in, size) + size;
			floor = up ? out : floor;
		}
		in += size;
	}
	memmove(out, in, strlen(in) + 1);
}

char *kp_uri_resolve(const char *base, const char *reference, struct kw_arena *arena)
{
	size_t n = strcspn(reference, "#"), root = path_start(base), kept = strcspn(base, "?");
	const char *slash = "";
	char *uri;

	if (n == 0) {
		kept = strlen(base);
	} else if (scheme_size(reference)) {
		kept = 0;
	} else if (*reference == '/') {
		kept = reference[1] == '/' ? scheme_size(base) : root;
	} else if (*reference != '?') {
		while (kept > root && base[kept - 1] != '/')
			kept--;
		slash = kept == root && root > scheme_size(base) ? "/" : "";
	}
	uri = kw_sprintf(arena, "%.*s%s%.*s", (int)kept, base, slash, (int)n, reference);
	if (uri)
		remove_dot_segments(uri + path_start(uri));
	return uri;
}

char *kp_uri_fragment(const char *reference, struct kw_arena *arena)
{
	const char *in = strchr(reference, '#') ? strchr(reference, '#') + 1 : "";
	char *fragment = kw_alloc(arena, strlen(in) + 1);

	for (char *out = fragment; out && *in; out++) {
		bool escaped = in[0] == '%' && isxdigit((unsigned char)in[1]) && isxdigit((unsigned char)in[2]);

		*out = (char)(escaped ? strtol((char[]){in[1], in[2], '\0'}, NULL, 16) : *in);
		in += escaped ? 3 : 1;
	}
	return fragment;
}
