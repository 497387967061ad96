/* --check: the list of invalid values. */
#include "fakebroker/cli/check_gather.h"

#include "lib/config/mvrules.h"
#include "fakebroker/cluster/secrets.h"
#include "lib/text/secret.h"

void *fb_check_grow(struct gather *g, void *v, size_t n, size_t size)
{
	void *more;

	if (n & (n - 1))
		return v;
	more = kw_alloc(g->arena, (n ? 2 * n : 1) * size);
	if (more && n)
		memcpy(more, v, n * size);
	return more;
}

int fb_check_add(struct gather *g, const struct fb_offender *offender)
{
	struct fb_check *check = g->check;
	struct fb_offender *offenders = fb_check_grow(g, check->offenders, check->noffenders, sizeof *offenders);

	if (!offenders)
		return kt_fail(g->err, KT_ENOMEM, "out of memory");
	check->offenders = offenders;
	offenders[check->noffenders] = *offender;
	if (offender->violation.value.n >= 0 &&
	    fb_hides_config(g->cluster, offender->violation.name, offender->violation.value)) {
		char message[KT_SHOWN_MAX];

		snprintf(message, sizeof message, "%s", offender->violation.message);
		kt_mask_message(message, sizeof message);
		offenders[check->noffenders].violation.message = kw_sprintf(g->arena, "%s", message);
		offenders[check->noffenders].violation.value = kw_str(KT_HIDDEN);
	}
	check->noffenders++;
	return 0;
}

const char *fb_check_where(struct gather *g, enum fb_scope scope, struct kw_str resource, bool isStatic)
{
	if (isStatic && kw_str_is(resource, "*"))
		return "all brokers static";
	return fb_where(scope, resource, isStatic ? FB_LAYER_STATIC : FB_LAYER_DYNAMIC, g->arena);
}

int fb_check_reject(struct gather *g, const struct place *place, const char *message)
{
	enum fb_layer_kind layer = place->inherited  ? FB_LAYER_DEFAULT
				   : place->isStatic ? FB_LAYER_STATIC
						     : FB_LAYER_DYNAMIC;
	const char *where = place->inherited ? fb_where(place->scope, place->resource, layer, g->arena)
					     : fb_check_where(g, place->scope, place->resource, place->isStatic);
	const struct fb_offender offender = {
		.violation = {place->scope, place->resource, layer, where, place->name, place->value, message},
		.file = place->file,
		.option = place->option,
		.line = place->line};

	if (!where || !message)
		return kt_fail(g->err, KT_ENOMEM, "out of memory");
	for (size_t i = 0; i < g->check->noffenders; i++) {
		const struct fb_offender *other = &g->check->offenders[i];

		if (other->line == place->line && other->option == place->option &&
		    (place->inherited || kw_str_eq(other->violation.name, place->name)) &&
		    strcmp(other->violation.where, where) == 0)
			return 0;
	}
	return fb_check_add(g, &offender);
}

int fb_check_add_unseen(struct gather *g, const struct place *place, const char *reason)
{
	const struct fb_configdef *def = fb_configdef_find(g->cluster->defs, place->scope, place->name);

	if (fb_check_add_unchecked(g, place, reason) < 0)
		return KT_ENOMEM;
	g->check->unjudged[g->check->nunjudged - 1].is_note = place->given && place->file && !(def && def->nmv);
	return 0;
}
