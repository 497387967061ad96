/* Takes the place of execute.c: it carries out the scheduler's actions on a scripted broker, with a virtual clock. */
#ifndef KASSAY_CONFORMANCE_TESTS_SIMULATOR_H
#define KASSAY_CONFORMANCE_TESTS_SIMULATOR_H

#include "conformance/run/runner/conclude.h"

enum { SIM_MAX_STEPS = 3, SIM_MAX_FAULTS = 3 };

/* Each attempt creates a topic, sends one request for each step, and deletes the topic. */
struct sim_case {
	int apis[SIM_MAX_STEPS], steps;
	int request_ms;
	bool is_unusual;      /* some faults need its form of a request */
	int trigger;	      /* what its requests contain: a kind of batch, config or topic; or 0 */
	bool is_witness;      /* a real client: it is patient, and the kit can neither see nor withhold its requests */
	int wrong_data_until; /* so many of its attempts show wrong data, if they get that far */
};

enum sim_fault_kind {
	SIM_SILENCE,
	SIM_RETRIABLE_ERROR,
	SIM_CRASH,
	SIM_POISON, /* the request hangs the broker */
	SIM_CRASH_AFTER_REQUESTS,
	SIM_HANG_AFTER_REQUESTS,
	SIM_HANG_AFTER_DELETION,
	SIM_SLOW_START,
	SIM_SLOWNESS,
	SIM_FAULT_KINDS
};

struct sim_fault {
	enum sim_fault_kind kind;
	int api, from_version;
	bool needs_unusual;
	int trigger; /* that it needs, which no shape shows; or 0 */
	int number;  /* of requests; or the delay in milliseconds */
};

struct sim_script {
	uint64_t seed;
	const struct sim_case *cases;
	const struct cf_case_info *infos;
	size_t ncases;
	struct sim_fault faults[SIM_MAX_FAULTS];
	int nfaults;
	int jobs; /* 0 for the default */
	bool has_launcher, stays_down;
	bool is_traced; /* prints every event */
	int start_ms;
	int64_t interrupt_at; /* 0 for never */
};

struct sim_row {
	int times_reported, attempts;
	int64_t reported_at;
	bool has_shown_wrong_data;
	struct cf_conclusion conclusion;
};

struct sim_result {
	struct sim_row *rows; /* of the cases; the caller frees it */
	int64_t ms;
	bool is_stopped;
	bool has_met_fault;    /* other than slowness */
	int failures;	       /* rows of cases and findings */
	const char *violation; /* of what the executor may rely on, or NULL */
};

struct sim_result sim_run(const struct sim_script *script);
/* Whether a request of the case's own steps meets the fault. */
bool sim_triggers(const struct sim_fault *fault, const struct sim_case *cas);

#endif
