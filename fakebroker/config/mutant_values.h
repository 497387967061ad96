/* The broker's calls of lib/config. The library has no mutants, so these functions change its inputs instead. Without a
 * mutant, each is the same as the library function that it names. */
#ifndef KASSAY_FAKEBROKER_MUTANT_VALUES_H
#define KASSAY_FAKEBROKER_MUTANT_VALUES_H

#include "lib/config/configdef.h"

/* fb_config_parse_check() */
bool fb_value_check(const struct fb_configdef *def, struct kw_str text, struct kw_arena *arena, const char **message);
/* fb_mv_check() */
bool fb_level_check(const struct fb_configdef *def, int16_t level, struct kw_str text, struct kw_arena *arena,
		    const char **message);
/* fb_config_long() */
int64_t fb_value_long(const struct fb_configdef *def, struct kw_str text, int64_t fallback);
/* fb_canonical() */
struct kw_str fb_value_shown(const struct fb_configdef *def, struct kw_str text, struct kw_arena *arena);

#endif
