#include "conformance/report/assess.h"

#include "conformance/report/causes.h"
#include "conformance/report/grades.h"

json_t *cf_assess(json_t *result)
{
	if (!result)
		return NULL;
	cf_workflows_grade(result);
	json_object_set_new(result, "causes", cf_causes(result));
	json_object_set_new(result, "unjudged", cf_causes_in(result, CF_UNJUDGED));
	json_object_set_new(result, "subjects", cf_validation_rows(result));
	json_object_set_new(result, "headline", cf_headline(result));
	return result;
}
