#include "lib/client/lease/leases.h"

#include <fcntl.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "lib/text/file.h"
#include "lib/text/json.h"

/* Returns NULL without memory. */
static struct kc_other_lease *add(struct kc_leases *leases, uint32_t first)
{
	struct kc_other_lease *all = reallocarray(leases->v, leases->n + 1, sizeof *all);

	if (!all)
		return NULL;
	leases->v = all;
	all[leases->n] = (struct kc_other_lease){.first = first};
	return &all[leases->n++];
}

/* ---- files ---- */

/* Cluster ids get copied between installations, and addresses repeat in containers, so both must match. */
static bool is_same_cluster(json_t *a, json_t *b)
{
	const char *id_a = json_string_value(json_object_get(a, "id")),
		   *id_b = json_string_value(json_object_get(b, "id"));
	json_t *address;
	size_t i;

	if (!id_a || !id_b || (*id_a && *id_b && strcmp(id_a, id_b) != 0))
		return false;
	json_array_foreach (json_object_get(a, "addresses"), i, address)
		if (json_is_string(address) &&
		    kt_json_has_string(json_object_get(b, "addresses"), json_string_value(address)))
			return true;
	return false;
}

static void read_file(struct kc_other_lease *lease, FILE *file, json_t *cluster)
{
	struct flock lock = {.l_type = F_RDLCK};
	json_t *line = kt_json_last_line(file);
	const char *program = json_string_value(json_object_get(line, "program"));

	lease->is_alive = fcntl(fileno(file), F_GETLK, &lock) != 0 || lock.l_type != F_UNLCK;
	lease->is_on_cluster = is_same_cluster(json_object_get(line, "cluster"), cluster);
	lease->terms.start = json_integer_value(json_object_get(line, "start"));
	lease->terms.is_exclusive = json_is_true(json_object_get(line, "exclusive"));
	snprintf(lease->holder, sizeof lease->holder, "%s (process %lld)", program ? program : "a run",
		 json_integer_value(json_object_get(line, "pid")));
	json_decref(line);
}

/* To close a file of this process's own would release its lock. */
static void add_files(struct kc_leases *leases, json_t *cluster)
{
	char dir[PATH_MAX], pattern[PATH_MAX + sizeof "/*"];
	glob_t files;

	if (!kt_state_dir(dir, KC_LEASE_FOLDER))
		return;
	snprintf(pattern, sizeof pattern, "%s/*", dir);
	glob(pattern, 0, NULL, &files);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		uint32_t first = (uint32_t)strtoul(basename(files.gl_pathv[i]), NULL, 16);
		FILE *file = first == kc_first_run_number() ? NULL : fopen(files.gl_pathv[i], "re");
		struct kc_other_lease *lease = file ? add(leases, first) : NULL;

		if (lease) {
			lease->path = strdup(files.gl_pathv[i]);
			read_file(lease, file, cluster);
		}
		if (file)
			fclose(file);
	}
	globfree(&files);
}

/* ---- topics ---- */

/* A process that uses two clusters has a file for each. */
static struct kc_other_lease *find(const struct kc_leases *leases, uint32_t first)
{
	struct kc_other_lease *found = NULL;

	for (size_t i = 0; i < leases->n; i++)
		if (leases->v[i].first == first && (!found || leases->v[i].is_on_cluster))
			found = &leases->v[i];
	return found;
}

/* A file knows better than a topic, but not each address of its cluster. A lease has two topics while it changes. */
static void add_topic(struct kc_leases *leases, const char *topic)
{
	struct kc_lease_terms terms;
	uint32_t first;
	bool has_expired;

	if (!topic || !kc_lease_read_topic(topic, &first, &terms, &has_expired) || first == kc_first_run_number())
		return;
	struct kc_other_lease *lease = find(leases, first);

	lease = lease ? lease : add(leases, first);
	if (!lease)
		return;
	lease->is_on_cluster = true;
	if (lease->path)
		return;
	lease->is_alive |= !has_expired;
	lease->terms.start = MAX(lease->terms.start, terms.start);
	lease->terms.is_exclusive |= terms.is_exclusive;
	snprintf(lease->holder, sizeof lease->holder, "the run with the lease %s", topic);
}

/* ---- all ---- */

struct kc_leases kc_leases_find(json_t *cluster, json_t *topics)
{
	struct kc_leases leases = {0};
	json_t *topic;
	size_t i;

	add_files(&leases, cluster);
	json_array_foreach (topics, i, topic)
		add_topic(&leases, json_string_value(topic));
	return leases;
}

void kc_leases_fini(struct kc_leases *leases)
{
	for (size_t i = 0; i < leases->n; i++)
		free(leases->v[i].path);
	free(leases->v);
	*leases = (struct kc_leases){0};
}

bool kc_leases_show_death(struct kc_leases *leases, uint32_t number)
{
	bool is_dead = false;

	for (size_t i = 0; i < leases->n; i++) {
		if (!kc_run_number_follows(number, leases->v[i].first))
			continue;
		if (leases->v[i].is_alive)
			return false;
		is_dead = leases->v[i].was_met = true;
	}
	return is_dead;
}

void kc_leases_forget(const struct kc_leases *leases)
{
	for (size_t i = 0; i < leases->n; i++)
		if (leases->v[i].was_met && leases->v[i].path && find(leases, leases->v[i].first) == &leases->v[i])
			unlink(leases->v[i].path);
}
