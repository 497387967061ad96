#include "conformance/report/html_column.h"

#include "conformance/base/member.h"
#include "conformance/report/xml.h"

struct cf_column cf_column_at(json_t *results, json_t *indexes, size_t number)
{
	return (struct cf_column){json_array_get(results, number), json_array_get(indexes, number), number,
				  json_array_size(results) > 1};
}

const char *cf_target_name(json_t *result)
{
	return cf_text(json_object_get(result, "target"), "name");
}

bool cf_html_link(FILE *out, const struct cf_column *column, json_t *id, const char *text)
{
	json_int_t index = json_is_string(id) ? cf_integer(column->index, json_string_value(id), -1) : -1;

	if (index < 0)
		return false;
	fprintf(out, "<button type=\"button\" aria-haspopup=\"dialog\" class=\"link\" data-r=\"%zu\" data-c=\"%lld\">",
		column->number, index);
	cf_xml_wrap(out, "", text, "</button> ");
	return true;
}
