/* observedAddress: checks that an observer gets the client's address. A local client has the same address as its
 * broker, so this one connects from another. Where that is impossible, KT_EABSENT makes the case unsupported. */
#include <arpa/inet.h>
#include <string.h>

#include "conformance/base/member.h"
#include "conformance/run/verbs/verbs.h"
#include "lib/client/source.h"

#define BROKER_ADDRESS "127.0.0.1"
#define CLIENT_ADDRESS "127.0.0.2"
#define CLIENT_ID CF_CLIENT_ID "-address"

static const struct cf_arg observed_address_args[] = {{0}};

static int send_request(const struct cf_target *target, struct kt_err *err)
{
	struct sockaddr_in source = {.sin_family = AF_INET, .sin_addr.s_addr = inet_addr(CLIENT_ADDRESS)};
	int64_t deadline = kc_now_ms() + target->profile->timeout;
	struct kc_conn *conn = NULL;
	struct kt_err why = {0};

	if ((strcmp(target->host, BROKER_ADDRESS) != 0 && strcmp(target->host, "localhost") != 0) ||
	    target->profile->login.tls || target->profile->login.sasl)
		return kt_fail(err, KT_EABSENT, "the case needs a PLAINTEXT listener on " BROKER_ADDRESS);
	if (kc_connect_from(&source, target->host, target->port, CLIENT_ID, deadline, &conn, &why) ||
	    kc_negotiate(conn, deadline, &why))
		kt_fail(err, KT_EABSENT, "cannot send ApiVersions from " CLIENT_ADDRESS ": %s", why.text);
	kc_free(conn);
	return err->code;
}

/* Behind a proxy, the observer gets the proxy's address. A broker that the run has started, or that has the
 * fakebroker's control API, is assumed to have no proxy. */
static void check_address(const struct cf_target *target, const char *address, struct kt_err *err)
{
	bool is_direct = target->profile->launcher || target->can[CF_CAN_CONTROL].present;

	if (is_direct && strstr(address, BROKER_ADDRESS))
		kt_fail(err, KT_EWRONG,
			"a request from " CLIENT_ADDRESS " reached the observer with the broker's address, %s",
			address);
	else if (!strstr(address, CLIENT_ADDRESS))
		kt_fail(err, KT_EABSENT,
			"a request from " CLIENT_ADDRESS
			" reached the observer with the address \"%s\", which is wrong unless it came through a proxy",
			address);
}

static int verb_observed_address(struct cf_run *run, json_t *args, struct cf_outcome *out, struct kt_err *err)
{
	json_t *filter = json_pack("{s:s, s:s}", "call", "record", "clientId", CLIENT_ID), *lines = json_array();

	(void)args;
	out->fate = CF_NO_CONNECTION;
	out->kind = CF_KIND_WRONG_VALUE;
	if (send_request(run->target, err) == 0 &&
	    cf_observations_read(&run->session, run->observing.observed_from, filter, lines, err) == 0) {
		if (json_array_size(lines) == 0)
			kt_fail(err, KT_EWRONG, "an ApiVersions request did not reach the observer");
		else
			check_address(run->target, cf_text(json_array_get(lines, 0), "address"), err);
	}
	out->answered = true;
	out->subject = json_pack("{s:o}", "lines", lines);
	json_decref(filter);
	return err->code;
}

const struct cf_verb cf_observed_address_verb = {
	.name = "observedAddress",
	.help = "checks the client address that the observer gets",
	.args = observed_address_args,
	.with_run = verb_observed_address,
	.flags = CF_VERB_OBSERVES | CF_VERB_NEEDS_OBSERVER,
	.subjects = CF_SUBJECTS({CF_OWN_SUBJECT, "lines" CF_OBSERVATION_MEMBERS, NULL}),
};
