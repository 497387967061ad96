#include "conformance/pcap/pcapng.h"

#include <stdlib.h>

#include "lib/text/array.h"

enum { INTERFACE_BLOCK = 1, OBSOLETE_PACKET_BLOCK = 2, SIMPLE_PACKET_BLOCK = 3, ENHANCED_PACKET_BLOCK = 6 };
enum { BYTE_ORDER_MAGIC = 0x1a2b3c4d, BLOCK_MIN = 12, BLOCK_MAX = 16 << 20, BODY = 8, TRAILER = 4 };
enum { INTERFACE_OPTIONS = 8, PACKET_DATA = 20, SIMPLE_PACKET_DATA = 4 };
enum { OPTION_RESOLUTION = 9, OPTION_OFFSET = 14, BINARY_RESOLUTION = 0x80, SECOND_US = 1000000 };

struct cf_interface {
	int link;
	uint32_t snapshot_length;
	uint64_t per_second, offset;
};

static uint64_t number(const struct cf_pcapng *reader, const uint8_t *p, size_t size)
{
	uint64_t value = 0;

	for (size_t i = 0; i < size; i++)
		value = value << 8 | p[reader->is_big_endian ? i : size - 1 - i];
	return value;
}

static int read_bytes(struct cf_pcapng *reader, size_t n, struct kt_err *err)
{
	uint8_t *room = kw_buf_room(&reader->block, n);
	size_t got = room ? fread(room, 1, n, reader->file) : 0;

	if (!room)
		return kt_fail(err, KT_ENOMEM, "out of memory");
	reader->block.n += got;
	return got == n ? 0 : KT_ETRUNC;
}

/* A section header sets the byte order, in which its own length is written. */
static int read_block(struct cf_pcapng *reader, struct kt_err *err)
{
	struct kw_buf *block = &reader->block;
	size_t length;
	int code;

	block->n = 0;
	if ((code = read_bytes(reader, BLOCK_MIN, err)))
		return code;
	if (kw_rd32(block->p) == CF_PCAPNG_MAGIC) {
		reader->is_big_endian = kw_rd32(block->p + BODY) == BYTE_ORDER_MAGIC;
		reader->in_section = number(reader, block->p + BODY, 4) == BYTE_ORDER_MAGIC;
		reader->ninterfaces = 0;
	}
	if (!reader->in_section)
		return kt_fail(err, KT_ESYNTAX, "the pcapng Section Header Block has no valid byte-order magic");
	length = number(reader, block->p + 4, 4);
	if (length < BLOCK_MIN || length > BLOCK_MAX || length % 4)
		return kt_fail(err, KT_ESYNTAX, "a pcapng block has the invalid length %zu", length);
	if (length > BLOCK_MIN && (code = read_bytes(reader, length - BLOCK_MIN, err)))
		return code;
	if (number(reader, block->p + length - TRAILER, TRAILER) != length)
		return kt_fail(err, KT_ESYNTAX,
			       "the length fields at the beginning and the end of a pcapng block differ");
	return 0;
}

/* 0 if the unit is too small for 64 bits. */
static uint64_t units_per_second(uint8_t resolution)
{
	uint64_t base = resolution & BINARY_RESOLUTION ? 2 : 10, units = 1;

	for (int i = 0; i < resolution % BINARY_RESOLUTION; i++)
		units = units <= UINT64_MAX / base ? units * base : 0;
	return units;
}

static int add_interface(struct cf_pcapng *reader, struct kw_slice body, struct kt_err *err)
{
	struct cf_interface it = {.per_second = SECOND_US};

	if (body.n < INTERFACE_OPTIONS)
		return kt_fail(err, KT_ESYNTAX, "a pcapng Interface Description Block is too short");
	it.link = (int)number(reader, body.p, 2);
	it.snapshot_length = (uint32_t)number(reader, body.p + 4, 4);
	for (size_t at = INTERFACE_OPTIONS, size; at + 4 <= body.n; at += 4 + (size + 3) / 4 * 4) {
		uint64_t option = number(reader, body.p + at, 2);

		size = number(reader, body.p + at + 2, 2);
		if (at + 4 + size > body.n)
			return kt_fail(err, KT_ESYNTAX, "an Interface Description Block has a truncated option");
		if (option == OPTION_RESOLUTION && size == 1)
			it.per_second = units_per_second(body.p[at + 4]);
		if (option == OPTION_OFFSET && size == sizeof it.offset)
			it.offset = number(reader, body.p + at + 4, size);
	}
	if (!it.per_second)
		return kt_fail(err, KT_ESYNTAX, "a capture interface has an invalid timestamp resolution (if_tsresol)");
	if (!KT_RESERVE(reader->interfaces, reader->cap, reader->ninterfaces + 1))
		return kt_fail(err, KT_ENOMEM, "out of memory");
	reader->interfaces[reader->ninterfaces++] = it;
	return 0;
}

static int read_packet(const struct cf_pcapng *reader, uint64_t type, struct kw_slice body, struct cf_packet *packet,
		       struct kt_err *err)
{
	bool is_simple = type == SIMPLE_PACKET_BLOCK;
	size_t data = is_simple ? SIMPLE_PACKET_DATA : PACKET_DATA, id = 0, captured;
	const struct cf_interface *it;
	uint64_t time = 0;

	if (body.n < data)
		return kt_fail(err, KT_ESYNTAX, "a pcapng packet block is too short for its header");
	packet->length = captured = number(reader, body.p + data - 4, 4);
	if (!is_simple) {
		id = number(reader, body.p, type == OBSOLETE_PACKET_BLOCK ? 2 : 4);
		time = number(reader, body.p + 4, 4) << 32 | number(reader, body.p + 8, 4);
		captured = number(reader, body.p + 12, 4);
	}
	if (id >= reader->ninterfaces)
		return kt_fail(err, KT_ESYNTAX,
			       "a packet refers to interface %zu, which has no Interface Description Block", id);
	it = &reader->interfaces[id];
	if (is_simple && it->snapshot_length && captured > it->snapshot_length)
		captured = it->snapshot_length;
	if (captured > body.n - data)
		return kt_fail(err, KT_ESYNTAX, "the packet's captured length %zu exceeds the size of its pcapng block",
			       captured);
	packet->link = it->link;
	packet->captured = (struct kw_slice){body.p + data, captured};
	packet->seconds = (int64_t)(time / it->per_second + it->offset);
	packet->microseconds = (int64_t)((long double)(time % it->per_second) * SECOND_US / it->per_second);
	return 1;
}

int cf_pcapng_next(struct cf_pcapng *reader, struct cf_packet *packet, struct kt_err *err)
{
	int code;

	while ((code = read_block(reader, err)) == 0) {
		struct kw_slice body = {reader->block.p + BODY, reader->block.n - BODY - TRAILER};
		uint64_t type = number(reader, reader->block.p, 4);

		if (type == ENHANCED_PACKET_BLOCK || type == SIMPLE_PACKET_BLOCK || type == OBSOLETE_PACKET_BLOCK)
			return read_packet(reader, type, body, packet, err);
		if (type == INTERFACE_BLOCK && (code = add_interface(reader, body, err)))
			return code;
	}
	return code == KT_ETRUNC && reader->block.n == 0 ? 0 : code;
}

void cf_pcapng_fini(struct cf_pcapng *reader)
{
	free(reader->interfaces);
	kw_buf_fini(&reader->block);
}
