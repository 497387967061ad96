#include "conformance/run/session/levels.h"

#include "conformance/base/vars.h"
#include "conformance/run/session/journal.h"
#include "conformance/run/session/restore_points.h"
#include "conformance/run/session/route.h"
#include "conformance/run/session/validation_trial.h"
#include "conformance/target/resend.h"
#include "lib/text/address.h"

int cf_level_at(struct cf_link *link)
{
	struct kt_err err = {0};
	json_t *answer = NULL;
	int min, max, level;

	if (cf_link_ask(
		    link, "ApiVersions", CF_LATEST,
		    json_pack("{s:s, s:s}", "clientSoftwareName", "kassay", "clientSoftwareVersion", KASSAY_VERSION),
		    &answer, &err))
		return -1;
	cf_feature(answer, "metadata.version", &min, &max, &level);
	json_decref(answer);
	return level;
}

static int await_level(const struct cf_session *session, struct cf_link *link, int level, struct kt_err *err)
{
	int64_t deadline = kc_now_ms() + cf_client_patience_ms(session->target->profile);

	while (cf_level_at(link) != level) {
		char address[KT_ADDRESS_MAX];

		if (!cf_retry_until(deadline))
			return kt_fail(err, KT_ETIMEOUT, "timed out waiting for %s to report metadata.version level %d",
				       kt_address(address, sizeof address, link->host, link->port), level);
	}
	return 0;
}

static int await_level_everywhere(struct cf_session *session, struct cf_link *link, int level, struct kt_err *err)
{
	struct cf_link controller = cf_target_controller(session->target);

	if (await_level(session, link, level, err) == 0 && session->target->can[CF_CAN_CONTROLLER].present)
		await_level(session, &controller, level, err);
	cf_link_close(&controller);
	return err->code;
}

int cf_level_await(struct cf_session *session, int level, struct kt_err *err)
{
	struct cf_link *link = cf_session_link(session, "broker", NULL, err);

	return link ? await_level_everywhere(session, link, level, err) : err->code;
}

json_t *cf_features_told(json_t *answer)
{
	json_t *first = cf_at(answer, "results[0]");

	return cf_error_code(answer) || !first ? answer : first;
}

/* Saves the result of cf_level_at() as the level to restore, and returns whether the level may be changed. A broker
 * that has never shown a level needs no point. */
static bool keep_point(struct cf_undo *undo, int level)
{
	const struct cf_target *target = undo->session->target;

	if (level >= 0)
		return cf_journal_keep(undo, cf_level_point(target, level));
	if (target->level >= 0)
		cf_meet(undo->session, CF_OBSTACLE_UNCHECKED,
			"metadata.version was not changed, because its level cannot be read and so could not be "
			"restored");
	return target->level < 0;
}

int cf_level_move(struct cf_undo *undo, int level, struct kt_err *err)
{
	struct cf_link *link = cf_session_link(undo->session, "broker", NULL, err);
	json_t *answer = NULL, *told;
	char why[400];
	int now;

	if (!link)
		return err->code;
	now = cf_level_at(link);
	/* Also if the level is right already, so that saving it does not delay a request that is part of a race. */
	if (!cf_has_level_point(undo) && !keep_point(undo, now))
		return kt_fail(err, KT_ESYS, "%s", undo->session->current->met.reason);
	if (now == level)
		return 0;
	if (cf_link_ask(link, "UpdateFeatures", CF_LATEST, cf_level_request("metadata.version", now, level), &answer,
			err))
		return err->code;
	told = cf_features_told(answer);
	if (cf_error_code(told))
		kt_fail(err, KT_EREJECTED, "metadata.version cannot be changed from level %d to %d: %s", now, level,
			cf_error_text(told, why, sizeof why));
	else if (await_level_everywhere(undo->session, link, level, err) == 0)
		undo->level_updates = 0;
	json_decref(answer);
	return err->code;
}

void cf_level_save(struct cf_undo *undo, const struct cf_sent_request *request)
{
	if (request->api != KW_API_UpdateFeatures ||
	    !cf_at(request->body, "featureUpdates[feature=metadata.version]") || cf_has_level_point(undo))
		return;
	struct cf_link link = cf_target_patient_broker(undo->session->target);

	keep_point(undo, cf_level_at(&link));
	cf_link_close(&link);
}

int cf_levels_await_updates(struct cf_undo *undo, const char *broker, struct kt_err *err)
{
	if (undo->level_updates > 0 && cf_await_propagation(undo->session->target, broker, err))
		return err->code;
	undo->level_updates = 0;
	return 0;
}

int cf_levels_confirm(struct cf_undo *undo, struct kt_err *err)
{
	struct kt_err lag = {0};
	json_t *point;
	size_t i;

	json_array_foreach (undo->restore_points, i, point)
		if (cf_is_feature_point(point) && cf_levels_await_updates(undo, cf_text(point, "broker"), &lag))
			return kt_fail(err, lag.code, "cannot confirm %s: %s", cf_text(point, "what"), lag.text);
	return 0;
}

int cf_level_restore(struct cf_undo *undo, struct kt_err *err)
{
	const struct cf_target *target = undo->session->target;
	json_t *point = json_array_get(undo->restore_points, cf_restore_point_find(undo, CF_LEVEL_CHANGE, NULL));

	if (!point || cf_restore_point_holds(target, point, &(struct kt_err){0}))
		return 0;
	if (cf_restore_point_restore(target, point, err))
		return err->code;
	/* The next case may ask the controller, too. */
	if (cf_level_await(undo->session, (int)cf_integer(point, "value", 0), err) == 0 &&
	    cf_restore_point_find(undo, CF_VALIDATION, NULL) >= json_array_size(undo->restore_points))
		undo->level_updates = 0;
	return err->code;
}
