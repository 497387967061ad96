/* A result and its rows as structs, for the code that decides. That code reads no JSON; `make lint` checks it. */
#ifndef KASSAY_CONFORMANCE_RESULT_ROW_H
#define KASSAY_CONFORMANCE_RESULT_ROW_H

#include "conformance/base/difference.h"
#include "conformance/base/event.h"
#include "conformance/base/names.h"
#include "conformance/run/result/witnesses.h"
#include "conformance/suite/family.h"
#include "conformance/suite/verb.h"
#include "lib/client/response.h"

/* The newest version of each API that a broker lists, or that a client has sent; negative for none. */
struct cf_api_list {
	int16_t of[KC_API_KEYS];
};

/* Reads an object with a version, or a range, for each API. */
const struct cf_api_list *cf_api_list_read(struct cf_store *store, json_t *apis);
/* `versions` may be NULL. */
int cf_version_of(const struct cf_api_list *versions, const char *api);

/* The run of a real client in a row's failing step. */
struct cf_client_run {
	const char *name;		    /* NULL if that step ran none */
	int error;			    /* the broker's error code that it has reported, or 0 */
	const char *last_api;		    /* of its last request, or "" */
	const struct cf_workflow *prepares; /* in which it failed while it only prepared its task, or NULL */
	const struct cf_api_list *sent;
	bool fails_task; /* it has failed the task of its case */
};

/* No text is NULL, unless its comment says so. */
struct cf_row {
	json_t *json; /* has the evidence, for those who print it */
	const char *id, *case_id, *family, *alternative;
	unsigned family_flags;		    /* enum cf_family_flag */
	const struct cf_workflow *workflow; /* or NULL */
	enum cf_verdict verdict;
	enum cf_verdict outcome; /* how it counts for the exit code: a baseline may change that */
	enum cf_level level;
	enum cf_harm harm;
	struct cf_difference own; /* that has decided it. Its API and version are the case's, if that has several */
	struct cf_baseline_entry entry;
	const char *task;	  /* that a real client does in its case; "" for other cases */
	enum cf_case_event event; /* the last one before the failure */
	struct cf_names requirements;
	struct cf_names clients; /* that need what the broker lacks, by the table of clients */
	const char *blocked_by;	 /* the id of the failure that has kept the case from its subject */
	const char *broken_api;	 /* of a basic: the API that it has stopped at */
	int works_up_to;	 /* and an older version of it that works; negative for none */
	const char *symptom;	 /* the failure in the words of its case or check, or "" */
	bool is_isolated;	 /* the same request has succeeded without the condition that `symptom` names */
	const char *own_defect;	 /* why a hook's case shows a fault of the broker's own */

	/* The decisive step. */
	const struct cf_verb *verb; /* empty if the table lacks verb_name */
	const char *verb_name, *step_api;
	int step_version, nsteps;
	const char **evidence; /* the flags of its subject, and then NULL */
	const char *check;     /* that a broker lacks if it accepts the request; or NULL */
	struct cf_client_run client;
	bool is_valid;	      /* Kafka accepts its request, and those of the case that failed earlier */
	bool is_plain;	      /* and it is the case's first request of that sort */
	bool reads_committed; /* it is a Fetch with read_committed */
	bool is_undecodable;  /* its response does not have the layout of its version */
	bool java_can_read;   /* its malformed ApiVersions response */

	/* Of the case's records. */
	const char *changed_part; /* as the ledger names it, or "" */
	bool is_log_intact;	  /* the final read has found them all as they were sent */
	bool is_idempotent;	  /* some had a producer id */

	/* Of an invalid batch that the broker has accepted (consumers.h). */
	bool has_consumers;
	bool names_batch;  /* its title or its rule tells what is wrong with the batch */
	int consumer_harm; /* cf_consumers_harm() of its worst accepted batch */

	/* Of a failure: the row as it would be if each of its differences had decided it (row_view.h). */
	struct cf_row *views;
	size_t nviews;

	bool is_core, is_selected, is_completed, breaks_workflow;
	bool is_further;       /* it is a view of a difference that has not decided its row */
	bool is_new;	       /* no baseline knows its difference */
	bool is_denied;	       /* an ACL or a limit has kept the case from running */
	bool lacks_acl;	       /* of these, an ACL */
	bool lacks_capability; /* such as a second broker, or the Java client */
	bool was_untested;     /* it is unsupported, and had no verdict in the baseline either */
	bool is_kafka_bug;     /* the profile knows the failure as a bug of Kafka */
	bool may_be_denied;    /* an ACL may have done so */
	bool is_suspected;     /* the case of a crash is a guess */
	bool is_hang;	       /* the broker has stopped serving a basic request */
	bool is_flaky;	       /* its task has succeeded in another attempt */
	bool is_grid;	       /* its one step stands for hundreds of requests */
	bool goes_by_reason;   /* its kind does not tell its cause from others */
	bool has_own_control;  /* its defect is the difference of a control with other steps */
	bool is_harmless;      /* its failure breaks only a "should", and clients get over it (verdict/acceptance.h) */
	bool is_up_to_chance;  /* the seed, or the moment of a SIGKILL, decides where a bug shows in its case */
	bool has_passed_repeat;
	bool is_cut_off, is_withheld;
};

/* Whether it is a core case, or one of the rows that every run can have: a basic, the set-up or an invariant. */
static inline bool cf_is_essential(const struct cf_row *row)
{
	return row->is_core || !row->is_selected;
}

/* The store keeps the JSON value, which must not change while the row is in use. */
struct cf_row *cf_row_read(struct cf_store *store, json_t *json);

/* One task of one real client. */
struct cf_witness {
	const char *id, *client;
	enum cf_witness_state state;
	bool is_ordinary, is_old_release;
};

/* How much of a workflow a run has tested (workflows.h). */
struct cf_coverage {
	json_t *json;
	const struct cf_workflow *workflow;
	struct cf_witness *tasks;
	size_t ntasks;
	int omitted_tasks;  /* that a real client of the run can do, but that have no row */
	const char *remark; /* why it is not offered or not complete, or what else limits it */
	bool is_offered, is_required;
	bool is_selected; /* the run has a row for one of its cases */
	bool is_complete; /* each core case has a verdict */
	bool omits_core;  /* a core case was not selected, skipped, or cut off */
	bool is_partial;  /* or a fault has blocked one */
};

struct cf_result {
	json_t *json;
	struct cf_store store;
	struct cf_row *rows;
	size_t nrows;
	struct cf_coverage *workflows;
	size_t nworkflows;
	const struct cf_api_list *offered;
	uint32_t served[KC_API_KEYS]; /* a bit for each version in which a request has succeeded */
	int transaction_level;	      /* the broker's transaction.version */
};

/* Free its store afterwards. */
struct cf_result cf_result_read(json_t *json);
/* Returns NULL if the result lacks the workflow. */
const struct cf_coverage *cf_coverage_of(const struct cf_result *result, const struct cf_workflow *workflow);

#endif
