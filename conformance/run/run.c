#include "conformance/run/run.h"

#include "conformance/run/actors/history.h"
#include "lib/text/random.h"

/* splitmix64 */
uint64_t cf_random(struct cf_run *run)
{
	return kt_random(&run->random);
}

void cf_run_set(struct cf_run *run, const char *name, json_t *value)
{
	json_object_set_new(run->vars, name, value);
}

void cf_run_init(struct cf_run *run, const struct cf_target *target, const char *run_name, size_t index)
{
	*run = (struct cf_run){
		.target = target, .actor = "", .vars = json_object(), .asked = json_object(), .topics = json_array(),
		.topic_ids = json_object(), .brokers = json_array(), .configs = json_object(),
		.transactions = json_array(), .groups = json_array(), .violations = json_object(),
		.static_configs = json_object(), .permissions = json_object(), .observed_from = -1, .level = -1,
	};
	run->prefix = json_sprintf("%s%s-%zu", target->profile->topicPrefix, run_name, index);
	run->ids = (struct cf_ids){.given = json_object(), .prefix = json_string_value(run->prefix)};
	cf_run_set(run, "run", json_incref(run->prefix));
}

void cf_run_fini(struct cf_run *run)
{
	json_t *owned[] = {run->vars, run->asked, run->topics, run->topic_ids, run->brokers, run->configs,
			   run->transactions, run->groups, run->violations, run->static_configs, run->prefix,
			   run->ids.given, run->permissions};

	cf_history_free(run->history);
	cf_link_close(&run->lookup);
	for (size_t i = 0; i < run->nlinks; i++)
		cf_link_close(&run->links[i].link);
	for (size_t i = 0; i < run->npending; i++)
		cf_request_fini(&run->pending[i].request);
	for (size_t i = 0; i < sizeof owned / sizeof *owned; i++)
		json_decref(owned[i]);
}

/* ---- exchanges ---- */

int cf_run_take_answer(struct cf_link *link, int api, int version, struct cf_outcome *out, struct kt_err *err)
{
	struct kt_err why = {0};
	int32_t correlation;
	int code = api < 0 ? cf_link_receive_any(link, out->evidence, &correlation, &why)
			   : cf_link_receive(link, api, version, out->evidence, &out->body, &why);

	switch (code) {
	case KT_OK:
		break;
	case KT_ECLOSED:
	case KT_ENET:
	case KT_ETIMEOUT:
		return 0;
	case KT_ENOMEM:
		*err = why;
		return why.code;
	default:
		json_object_set_new(out->evidence, "unreadable", json_string(why.text));
	}
	out->answered = true;
	out->elapsed_ms = kc_now_ms() - link->sent_at;
	if (out->body)
		json_object_set(out->evidence, "response", out->body);
	out->subject = json_incref(out->body);
	return 0;
}

int cf_run_exchange_edited(struct cf_link *link, int api, int version, json_t *body, json_t *tags, json_t *edits,
			   bool silent, struct cf_outcome *out, struct kt_err *err)
{
	struct kt_err why = {0};
	bool bad_edits = false;
	struct kw_buf frame;

	out->evidence = json_pack("{s:s, s:i, s:O}", "api", kw_api_name(api), "version", version, "request", body);
	kw_buf_init(&frame, 0);
	if (cf_link_encode(link, api, version, body, tags, &frame, err))
		goto out;
	if (cf_link_send_edited(link, &frame, edits, out->evidence, &bad_edits, &why) == 0 && !silent)
		cf_run_take_answer(link, api, version, out, err);
	/* No response can come to a request that the guard has blocked. */
	if (bad_edits || why.code == KT_EUSAGE) {
		why.code = why.code == KT_ENOMEM ? KT_ENOMEM : KT_EUSAGE;
		*err = why;
	}
out:
	kw_buf_fini(&frame);
	json_decref(body);
	return err->code;
}

int cf_run_exchange(struct cf_link *link, int api, int version, json_t *body, json_t *tags, bool silent,
		    struct cf_outcome *out, struct kt_err *err)
{
	return cf_run_exchange_edited(link, api, version, body, tags, NULL, silent, out, err);
}
