/* The configs of validators and observers: `record.validator.CLASS.OPTION` and `observer.CLASS.OPTION`. */
#ifndef KASSAY_FAKEBROKER_HOOKS_OPTIONS_H
#define KASSAY_FAKEBROKER_HOOKS_OPTIONS_H

#include <stdbool.h>

#include "fakebroker/hooks/plugin.h"
#include "lib/validators/options.h"

/* Whose option is this? Classes are offered one by one, those in use first. */
struct fb_option_search {
	const char *name;         /* CLASS "." OPTION: a config's name without its prefix */
	const char *common;       /* an option that every class has; NULL: none */
	bool found, class_found;
	char near[128];           /* option of the class that was found; empty: none */
};

/* arg: struct fb_option_search. */
void fb_option_offer(void *arg, const union fb_class *class);
/* Offers the built-in classes and those of plugins as well (see fb_class_each). KT_EUNKNOWN with the nearest name in
 * err if the class has no such option. A class whose list of options is NULL has every one, and so has a class that
 * nobody knows. */
int fb_option_found(struct fb_option_search *search, enum fb_hook_kind kind, const char *const *plugins,
		    struct kt_err *err);
/* Where it is known which classes there will be: is search->name an option of one of those that the list of entries
 * names? KT_EUNKNOWN if not, with the name that may be meant. An entry that cannot be found has every option, for who
 * creates it tells that. */
int fb_option_of(struct fb_option_search *search, enum fb_hook_kind kind, const char *classes,
		 const char *const *plugins, struct kt_err *err);

#endif
