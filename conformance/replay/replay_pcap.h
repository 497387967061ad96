/* Replays the requests of a capture, and compares the responses with the recorded ones.
 *
 * A first pass surveys the capture: its topics and their configs (pcap/topics.h), and its groups. The second turns each
 * exchange into a step, and runs the steps in the order in which the recorded brokers processed them (schedule.h). A
 * step first sets up the state that predates the capture and translates what the recorded cluster had given out
 * (producers.h, partitions.h, fetch.h, groups.h). It is then sent as a client would send it (call.h), under the names
 * and the guard of the sandbox. A malformed request is sent once, as it is. */
#ifndef KASSAY_CONFORMANCE_REPLAY_PCAP_H
#define KASSAY_CONFORMANCE_REPLAY_PCAP_H

#include "conformance/pcap/filter.h"
#include "conformance/replay/sandbox.h"
#include "lib/client/login.h"

struct cf_replay_options {
	struct cf_pcap_file passes[2]; /* the same capture twice; both streams are rewound and closed */
	struct cf_pcap_filter filter;
	const char *bootstrap;
	const struct kc_login *login; /* may be NULL; if it uses SASL, it replaces the recorded logins */
	int timeout_ms;
	bool verbose; /* a line for each exchange, and no limit on the others */
};

/* Prints the result and returns the exit code. For KT_EXIT_USAGE (the file or the address) and KT_EXIT_ENGINE (no
 * connection, or not a single response), err says why. Without a sandbox, the requests and the recorded logins are sent
 * to the bootstrap address unchanged and unguarded. */
int cf_replay_pcap(const struct cf_replay_options *options, struct cf_sandbox *sandbox, struct kt_err *err);

#endif
