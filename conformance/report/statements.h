/* The Java statements for one step of a case; see program.h. */
#ifndef KASSAY_CONFORMANCE_STATEMENTS_H
#define KASSAY_CONFORMANCE_STATEMENTS_H

#include <stdio.h>

#include "conformance/suite/step.h"

/* The value of $run. At the start of a string, it becomes the program's own prefix. */
#define CF_PROGRAM_RUN "<run>"

struct cf_program {
	FILE *out;
	enum cf_kind kind; /* of the failure */
	int statements, nwriters;
	bool has_transactions;
	json_t *writers; /* actor -> the number of its Writer variable */
	json_t *members; /* actor -> true while it is in the group, false after it has left */

	const struct cf_step *step;
	int version;		 /* of the request that the step sent, or -1 */
	bool is_last;		 /* this is the step that failed */
	json_t *args, *expected; /* expanded; NULL if they use a captured variable */
};

/* `spec` is an entry of a case's "topics". Returns false if it has too many configs. */
bool cf_statement_set_up(struct cf_program *program, const char *topic, json_t *spec);
/* Writes the statements for program->step, if it needs any. Returns false if the client cannot take the step. */
bool cf_statement_put(struct cf_program *program);

#endif
