#include "conformance/run/verbs/verbs.h"

#define SCOPE_session(run) (&(run)->session)
#define SCOPE_undo(run) (&(run)->undo)
#define SCOPE_run(run) (run)

#define CF_X(name, fn, scope, need, help)                                                               \
	int CF_VERB(name)(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err) \
	{                                                                                               \
		return fn(SCOPE_##scope(run), args, out, err);                                          \
	}
CF_VERBS(CF_X)
#undef CF_X

const struct cf_verb cf_verbs[] = {
#define CF_X(name, fn, scope, need, help) {#name, cf_args_##name, CF_VERB(name), need, help, false},
	CF_VERBS(CF_X)
#undef CF_X
	{0},
};
