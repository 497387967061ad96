#include "conformance/report/program.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "conformance/base/vars.h"
#include "conformance/report/statements.h"
#include "lib/text/embed.h"

KT_EMBED(cf_program_helpers, "conformance/report/program.java.in");

#define HELPER_MARK "\n//: "

enum { MAX_STATEMENTS = 60 };

static const char prologue[] = "import java.time.Duration;\n"
			       "import java.util.*;\n"
			       "import java.util.concurrent.*;\n"
			       "import java.util.concurrent.atomic.AtomicReference;\n"
			       "import java.util.stream.Stream;\n"
			       "import org.apache.kafka.clients.admin.*;\n"
			       "import org.apache.kafka.clients.consumer.*;\n"
			       "import org.apache.kafka.clients.producer.*;\n"
			       "import org.apache.kafka.common.TopicPartition;\n"
			       "import org.apache.kafka.common.config.ConfigResource;\n"
			       "import org.apache.kafka.common.errors.*;\n"
			       "import org.apache.kafka.common.serialization.*;\n\n"
			       "public class Repro {\n"
			       "    static void steps() throws Exception {\n";

static bool put_topics(struct cf_program *program, const struct cf_case *cas, json_t *vars)
{
	const char *name;
	json_t *spec;

	json_object_foreach (cas->topics, name, spec) {
		struct kt_err err = {0};
		json_t *expanded = cf_expand(spec, vars, &err);
		bool done;

		json_object_set_new(vars, name, json_sprintf(CF_PROGRAM_RUN "-%s", name));
		done = expanded && cf_statement_set_up(program, cf_text(vars, name), expanded);
		json_decref(expanded);
		if (!done)
			return false;
	}
	return true;
}

/* Captured variables stay unset, because a client does not let its user choose ids or epochs. */
static bool put_step(struct cf_program *program, const struct cf_step *step, json_t *vars)
{
	json_t *expected = step->nalternatives ? step->alternatives[0].json : NULL;
	struct kt_err ignored = {0};
	bool done;

	if (step->vars)
		json_object_update_new(vars, cf_expand(step->vars, vars, &ignored));
	program->step = step;
	program->args = cf_expand(step->args, vars, &(struct kt_err){0});
	program->expected = expected ? cf_expand(expected, vars, &(struct kt_err){0}) : NULL;
	done = cf_statement_put(program);
	json_decref(program->args);
	json_decref(program->expected);
	return done && program->statements <= MAX_STATEMENTS;
}

static bool put_steps(struct cf_program *program, const struct cf_case *cas, json_t *row)
{
	json_t *vars = json_pack("{s:s}", "run", CF_PROGRAM_RUN), *taken = json_object_get(row, "steps");
	bool done = put_topics(program, cas, vars);

	for (size_t i = 0; done && !program->is_last && i < cas->steps.n && i < json_array_size(taken); i++) {
		program->is_last = json_array_get(taken, i) == cf_row_decisive_step(row);
		program->version = (int)cf_integer(json_array_get(taken, i), "version", -1);
		if (!cf_flag(json_array_get(taken, i), "skipped"))
			done = put_step(program, &cas->steps.v[i], vars);
	}
	json_decref(vars);
	return done && program->is_last;
}

static bool uses(const char *source, const char *name, size_t length)
{
	for (const char *at = source + 1; *at; at++)
		if (strncmp(at, name, length) == 0 && !isalnum((unsigned char)at[-1]) && at[-1] != '.')
			return true;
	return false;
}

/* *source is the buffer of the memory stream `out`. */
static void put_helpers(FILE *out, char *const *source)
{
	for (const char *mark = strstr(cf_program_helpers, HELPER_MARK); mark && fflush(out) == 0;) {
		const char *name = mark + strlen(HELPER_MARK), *code = name + strcspn(name, "\n");

		mark = strstr(code, HELPER_MARK);
		if (uses(*source, name, (size_t)(code - name)))
			fwrite(code, 1, mark ? (size_t)(mark + 1 - code) : strlen(code), out);
	}
}

char *cf_program_new(const struct cf_case *cas, json_t *row)
{
	char *source = NULL;
	size_t size;
	struct cf_program program = {.out = open_memstream(&source, &size), .kind = cf_row_kind(row)};
	bool done;

	if (!program.out)
		return NULL;
	program.writers = json_object();
	program.members = json_object();
	fputs(prologue, program.out);
	done = put_steps(&program, cas, row);
	fputs("    }\n", program.out);
	if (done)
		put_helpers(program.out, &source);
	fputs("}\n", program.out);
	json_decref(program.writers);
	json_decref(program.members);
	if (fclose(program.out) == 0 && done)
		return source;
	free(source);
	return NULL;
}
