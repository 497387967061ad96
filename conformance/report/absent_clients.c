#include "conformance/report/absent_clients.h"

#include "conformance/base/clients.h"
#include "conformance/base/protocol.h"

/* The clients that send a version of this range. */
static struct cf_names senders(const char *api, int first, int last, const struct cf_result *result)
{
	struct cf_names names = {0};

	for (enum cf_known_client client = 0; client < CF_KNOWN_CLIENTS; client++)
		for (int version = first; version <= last; version++)
			if (cf_client_sends(client, kw_api_key(api), version, cf_version_of(result->offered, api),
					    result->transaction_level))
				cf_names_add(&names, cf_client_names[client]);
	return names;
}

static int newest_version(const char *api)
{
	return kw_request(kw_api_key(api))->versions.max;
}

/* A version is broken if it fails a core case or a basic at its first use, and has succeeded nowhere in the run. */
static bool shows_broken_version(const struct cf_row *row, const struct cf_result *result)
{
	enum cf_kind kind = row->own.kind;

	if (kind != CF_KIND_REJECTED && kind != CF_KIND_NO_RESPONSE && !row->is_undecodable && kind != CF_KIND_CRASHED)
		return false;
	return cf_is_essential(row) && row->is_plain && !row->is_suspected && kw_api_key(row->step_api) >= 0 &&
	       row->step_version >= 0 && row->step_version <= newest_version(row->step_api) &&
	       !(result->served[kw_api_key(row->step_api)] >> row->step_version & 1);
}

static struct cf_names stopped_clients(const struct cf_row *row, const struct cf_result *result)
{
	if (row->clients.n > 0)
		return row->clients;
	if (row->own.kind == CF_KIND_CANNOT_CONNECT)
		return senders("ApiVersions", newest_version("ApiVersions"), newest_version("ApiVersions"), result);
	bool is_broken = shows_broken_version(row, result);

	/* The run has tried the older versions of a broken basic. */
	if (kw_api_key(row->broken_api) >= 0 && (row->works_up_to >= 0 || is_broken))
		return senders(row->broken_api, row->works_up_to + 1, newest_version(row->broken_api), result);
	if (is_broken)
		return senders(row->step_api, row->step_version, row->step_version, result);
	return (struct cf_names){0};
}

bool cf_absent_clients_stopped(const struct cf_row *row, const struct cf_coverage *coverage,
			       const struct cf_result *result, struct cf_names *clients)
{
	*clients = stopped_clients(row, result);
	if (cf_kind_is_gap(row->own.kind) && (clients->n == 0 || row->own.kind == CF_KIND_MISSING_FEATURE))
		return true;
	if (row->java_can_read)
		cf_names_remove(clients, CF_JAVA);
	/* A client that has done the ordinary task speaks for itself, unless the table has a later release of it. */
	for (size_t i = 0; coverage && i < coverage->ntasks; i++) {
		const struct cf_witness *task = &coverage->tasks[i];

		if (task->is_ordinary && task->state == CF_WITNESS_DONE && !task->is_old_release)
			cf_names_remove(clients, task->client);
	}
	return clients->n > 0;
}
