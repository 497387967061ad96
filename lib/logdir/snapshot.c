#include "lib/logdir/snapshot.h"

#include "lib/wire/control.h"

/* Source: ProducerStateManager.readSnapshot (Kafka 4.4.0): version, CRC-32C of what follows it, producers. */
enum { SNAPSHOT_VERSION = 1, CRC_AT = 2, PRODUCERS_AT = 6 };

static void check_crc(struct kw_producer_file *file, struct kw_slice bytes)
{
	uint32_t computed = kw_crc32c(0, bytes.p + PRODUCERS_AT, bytes.n - PRODUCERS_AT);

	if (file->snapshot->crc == computed)
		return;
	kt_fail(&file->fault, KT_ECORRUPT, "stored CRC is %08x, computed CRC is %08x", file->snapshot->crc, computed);
	file->fault_at = CRC_AT;
	file->fault_size = sizeof computed;
}

struct kw_producer_file kw_producer_file_parse(struct kw_slice bytes, struct kw_arena *arena)
{
	struct kw_producer_file file = {.fault_size = CRC_AT};
	void *decoded;
	size_t used;

	if (bytes.n < CRC_AT) {
		kt_fail(&file.fault, KT_ETRUNC, "the producer snapshot is %s", bytes.n ? "truncated" : "empty");
	} else if (kw_rd16(bytes.p) != SNAPSHOT_VERSION) {
		kt_fail(&file.fault, KT_EVERSION,
			"the producer snapshot has version %d, but Kafka supports only version 1",
			(int16_t)kw_rd16(bytes.p));
	} else if (kw_decode(&kw_msg_ProducerSnapshot, SNAPSHOT_VERSION, bytes.p + CRC_AT, bytes.n - CRC_AT, arena,
			     &decoded, &used, &file.fault)) {
		file.fault_at = CRC_AT + file.fault.offset;
		file.fault_size = 1;
	} else {
		file.snapshot = decoded;
		file.end = CRC_AT + used;
		check_crc(&file, bytes);
	}
	return file;
}

static int read_control_type(void *type, int32_t index, const struct kw_item *item)
{
	(void)index;
	return kw_control_read_key(item->key, NULL, type, NULL);
}

bool kw_ends_with_snapshot_footer(struct kw_slice batches)
{
	struct kw_set set = {.p = batches.p, .n = batches.n};
	struct kw_entry entry, last = {0};
	enum kw_walk why;
	int type = -1;

	while (kw_set_next(&set, &entry, NULL) > 0)
		last = entry;
	if (last.magic == 2 && last.size >= KW_B_RECORDS && kw_rd16(last.p + KW_B_ATTRIBUTES) & KW_A_CONTROL)
		kw_entry_walk(&last, NULL, read_control_type, &type, &why, NULL);
	return type == KW_CONTROL_SNAPSHOT_FOOTER;
}
