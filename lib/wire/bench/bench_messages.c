/* bench_messages [WORD]: the time to decode and encode those messages that have WORD in their name below.
 * bench_messages WORD --count: decodes and encodes each of them COUNTED times, for bench-codec.sh. */
#include <stdio.h>
#include <stdlib.h>

#include "lib/text/bench/pairs.h"
#include "lib/wire/bench/samples.h"

enum { PAIRS = 31, BLOCK_US = 1500, COUNTED = 1000 };

static const struct subject {
	const char *name;
	const struct kw_msg *msg;
	int version;
	sample_fn *sample;
	struct sample_shape shape;
} subjects[] = {
#define SUBJECT(name, msg, version, sample, ...) {name, &kw_msg_##msg, version, sample, {__VA_ARGS__}}
#define PLAIN(name, msg, version, ...) SUBJECT(name, msg, version, sample_##msg, __VA_ARGS__)
	/* name, message, version, topics, partitions of each, bytes of records in each */
	PLAIN("Produce v9 request, 1 partition", ProduceRequest, 9, 1, 1, 1024),
	PLAIN("Produce v9 request, 10 x 10 partitions", ProduceRequest, 9, 10, 10, 1024),
	PLAIN("Produce v9 request, 1 x 1000 partitions", ProduceRequest, 9, 1, 1000, 1024),
	PLAIN("Produce v9 response, 1 partition", ProduceResponse, 9, 1, 1, 0),
	PLAIN("Produce v9 response, 10 x 10 partitions", ProduceResponse, 9, 10, 10, 0),
	PLAIN("Fetch v13 request, 1 partition", FetchRequest, 13, 1, 1, 0),
	PLAIN("Fetch v13 request, 10 x 10 partitions", FetchRequest, 13, 10, 10, 0),
	PLAIN("Fetch v13 response, 1 partition, 16 KiB", FetchResponse, 13, 1, 1, 16 << 10),
	PLAIN("Fetch v13 response, 10 x 10 partitions, 1 KiB", FetchResponse, 13, 10, 10, 1024),
	SUBJECT("Fetch v13 response, 10 x 10, some leaders moved", FetchResponse, 13, sample_FetchResponse_moved, 10,
		10, 0),
	PLAIN("Metadata v12 request, 10 topics", MetadataRequest, 12, 10, 0, 0),
	PLAIN("Metadata v12 response, 1 partition", MetadataResponse, 12, 1, 1, 0),
	PLAIN("Metadata v12 response, 10 x 10 partitions", MetadataResponse, 12, 10, 10, 0),
	PLAIN("Metadata v12 response, 100 x 10 partitions", MetadataResponse, 12, 100, 10, 0),
#undef PLAIN
#undef SUBJECT
};

struct run {
	const struct subject *subject;
	void *in;                  /* what is encoded */
	struct kw_buf frame;       /* its encoding: what is decoded */
	struct kw_arena arena;     /* of a decode */
	struct kw_buf out;         /* of an encode: records by reference, as a broker sends them */
};

static void decode_by_table(void *arg, unsigned times)
{
	struct run *run = arg;
	void *out;

	while (times--) {
		kw_arena_reset(&run->arena);
		if (kw_decode(run->subject->msg, run->subject->version, run->frame.p, run->frame.n, &run->arena, &out,
			      NULL, NULL))
			abort();
	}
}

static void encode_by_table(void *arg, unsigned times)
{
	struct run *run = arg;

	while (times--) {
		kw_buf_clear(&run->out);
		if (kw_encode(run->subject->msg, run->subject->version, run->in, &run->out, NULL))
			abort();
	}
}

static void start(struct run *run, const struct subject *subject, struct kw_arena *samples)
{
	struct kt_err err = {0};

	*run = (struct run){.subject = subject, .in = subject->sample(&subject->shape, samples), .out.by_ref = true};
	if (kw_encode(subject->msg, subject->version, run->in, &run->frame, &err)) {
		fprintf(stderr, "%s: %s: %s\n", subject->name, err.path, err.text);
		exit(3);
	}
}

int main(int argc, char **argv)
{
	static struct run runs[sizeof subjects / sizeof *subjects];
	struct kw_arena samples = {0};

	printf("\n%-48s %10s %10s\n", "message", "decode ns", "encode ns");
	for (size_t i = 0; i < sizeof subjects / sizeof *subjects; i++) {
		struct pairs_result result;

		if (argc > 1 && !strstr(subjects[i].name, argv[1]))
			continue;
		start(&runs[i], &subjects[i], &samples);
		if (argc > 2) {
			decode_by_table(&runs[i], COUNTED);
			encode_by_table(&runs[i], COUNTED);
			continue;
		}
		result = pairs_measure(decode_by_table, encode_by_table, &runs[i], PAIRS, BLOCK_US);
		printf("%-48s %10.1f %10.1f\n", subjects[i].name, result.a, result.b);
	}
	return pairs_end(&(struct pairs_tally){0});
}
