#include "loadgen/workload/group_spec.h"

const struct lg_group_spec lg_group_spec_default = {
	.records = 10000, .id = "kassay-loadgen", .churn = 5, .session = 6, .max_stall = 90, .abort_share = 0.1};
const char *const lg_group_role_names[] = {[LG_CONSUME] = "group", [LG_COPY] = "copy"};
const char *const lg_group_protocol_names[] = {[LG_CLASSIC] = "classic", [LG_CONSUMER_PROTOCOL] = "consumer", NULL};

void lg_group_spec_read(struct lg_group_spec *spec, struct kt_obj *phase, enum lg_group_role role)
{
	struct kt_obj obj;

	if (!kt_obj_object(phase, lg_group_role_names[role], &obj))
		return;
	*spec = lg_group_spec_default;
	spec->members = 2;
	kt_obj_int(&obj, "members", 1, LG_GROUP_MEMBERS_MAX, &spec->members);
	kt_obj_enum(&obj, "protocol", lg_group_protocol_names, &spec->protocol);
	kt_obj_int(&obj, "records", 1, INT32_MAX, &spec->records);
	kt_obj_str(&obj, "idPrefix", &spec->id);
	spec->requires_churn = kt_obj_real(&obj, "churn", 0, 1e6, &spec->churn) && spec->churn > 0;
	if (kt_obj_real(&obj, "sessionTimeout", 0.1, 1800, &spec->session) && spec->protocol != LG_CLASSIC)
		kt_obj_fail(&obj, "sessionTimeout", KT_EUSAGE,
			    "cannot be set with the group protocol \"consumer\" (KIP-848), which uses the broker "
			    "config group.consumer.session.timeout.ms");
	kt_obj_real(&obj, "maxStall", 0.1, 1e6, &spec->max_stall);
	if (role == LG_COPY) {
		kt_obj_need(&obj, "to", NULL);
		kt_obj_str(&obj, "to", &spec->to);
		spec->requires_abort =
			kt_obj_real(&obj, "abortShare", 0, 0.9, &spec->abort_share) && spec->abort_share > 0;
	}
	kt_obj_done(&obj);
}
