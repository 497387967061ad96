#include "conformance/base/registration_layout.h"

enum { NAME, VALUE, IS_SENSITIVE };

static void read_fields(struct cf_registration_layout *layout, struct kt_obj *obj, struct kt_arr *list)
{
	static const char *const names[CF_LAYOUT_FIELDS] = {"name", "value", "isSensitive"};
	bool seen[CF_LAYOUT_FIELDS] = {false};
	const char *name;

	for (layout->nfields = 0; kt_arr_str(list, &name);) {
		int field = 0;

		while (field < CF_LAYOUT_FIELDS && strcmp(name, names[field]) != 0)
			field++;
		if (field == CF_LAYOUT_FIELDS || seen[field]) {
			kt_arr_fail(list, KT_ERANGE,
				    "must be \"name\", \"value\" or \"isSensitive\", and each may appear only once");
			return;
		}
		seen[field] = true;
		layout->fields[layout->nfields++] = field;
	}
	if (!seen[NAME] || !seen[VALUE])
		kt_obj_fail(obj, "fields", KT_ERANGE, "must include \"name\" and \"value\"");
}

int cf_registration_layout_read(struct cf_registration_layout *layout, struct kt_obj *profile)
{
	json_t *given = kt_obj_any(profile, "staticConfigs");
	struct kt_arr fields;
	struct kt_obj obj;

	layout->unrelated = json_is_false(given);
	if (layout->unrelated || !kt_obj_object(profile, "staticConfigs", &obj))
		return profile->err->code;
	*layout = (struct cf_registration_layout){.fields = {NAME, VALUE, IS_SENSITIVE}, .nfields = CF_LAYOUT_FIELDS};
	if (kt_obj_any(&obj, "tag") == json_null())
		layout->tag = CF_UNTAGGED;
	else
		kt_obj_int(&obj, "tag", 0, INT32_MAX, &layout->tag);
	if (kt_obj_array(&obj, "fields", &fields))
		read_fields(layout, &obj, &fields);
	return kt_obj_done(&obj);
}

static void put_compact_string(struct kw_buf *out, struct kw_str text)
{
	kw_put_uvarint(out, (uint32_t)(text.n + 1));
	kw_put(out, text.s, text.n > 0 ? (size_t)text.n : 0);
}

static void put_configs(const struct cf_registration_layout *layout, const struct kw_BrokerRegistrationRequest *request,
			struct kw_buf *out)
{
	kw_put_uvarint(out, (uint32_t)(request->staticConfigs.n + 1));
	for (int32_t i = 0; i < request->staticConfigs.n; i++) {
		const struct kw_BrokerRegistrationRequest_BrokerStaticConfig *config = &request->staticConfigs.v[i];

		for (size_t k = 0; k < layout->nfields; k++) {
			if (layout->fields[k] == IS_SENSITIVE)
				kw_put_u8(out, config->isSensitive);
			else
				put_compact_string(out, layout->fields[k] == NAME ? config->name : config->value);
		}
		kw_put_uvarint(out, 0);
	}
}

void cf_registration_layout_append(const struct cf_registration_layout *layout,
				   const struct kw_BrokerRegistrationRequest *request, struct kw_buf *frame)
{
	frame->n--; /* the count of tagged fields */
	if (layout->tag == CF_UNTAGGED) {
		put_configs(layout, request, frame);
		kw_put_uvarint(frame, 0);
	} else {
		struct kw_buf field = {0};

		put_configs(layout, request, &field);
		if (field.failed)
			frame->failed = field.failed;
		kw_put_uvarint(frame, 1);
		kw_put_uvarint(frame, (uint32_t)layout->tag);
		kw_put_uvarint(frame, (uint32_t)field.n);
		kw_put(frame, field.p, field.n);
		kw_buf_fini(&field);
	}
	kw_wr32(frame->p, (uint32_t)(frame->n - sizeof(int32_t)));
}
