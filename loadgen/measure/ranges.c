#include "loadgen/measure/ranges.h"

void lg_ranges_add(json_t *ranges, int32_t partition, int64_t offset)
{
	json_t *last = json_array_get(ranges, json_array_size(ranges) - 1), *records = json_object_get(last, "records");

	if (last && json_integer_value(json_object_get(last, "partition")) == partition &&
	    json_integer_value(json_object_get(last, "offset")) + json_integer_value(records) == offset)
		json_integer_set(records, json_integer_value(records) + 1);
	else if (json_array_size(ranges) < LG_RANGES_MAX)
		json_array_append_new(ranges, json_pack("{s:i, s:I, s:i}", "partition", partition, "offset",
							(json_int_t)offset, "records", 1));
}
