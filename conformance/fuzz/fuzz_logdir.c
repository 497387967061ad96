/* Files of a log directory, each as a byte that chooses its name, a 16-bit size and the content. Any has a verdict. */
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "conformance/inspect/verdict.h"
#include "lib/text/fuzz/fuzz.h"

FUZZ_TARGET

static const char *const names[] = {
	"t-0/00000000000000000000.log",
	"t-0/00000000000000000000.index",
	"t-0/00000000000000000000.timeindex",
	"t-0/00000000000000000000.txnindex",
	"t-0/00000000000000000000.log.swap",
	"t-0/00000000000000000039.log",
	"t-0/00000000000000000039.index",
	"t-0/00000000000000000039.snapshot",
	"t-0/leader-epoch-checkpoint",
	"t-0/partition.metadata",
	"__cluster_metadata-0/00000000000000000000.log",
	"__cluster_metadata-0/00000000000000000002-0000000001.checkpoint",
	"__cluster_metadata-0/quorum-state",
	"meta.properties",
	".kafka_cleanshutdown",
	"recovery-point-offset-checkpoint",
	"log-start-offset-checkpoint",
	"t-0/00000000000000000039.log.deleted",
	"t-0/00000000000000000039.txnindex",
};

enum { NAMES = sizeof names / sizeof *names };

static void write_files(const char *dir, const uint8_t *p, size_t n)
{
	while (n > 0) {
		FILE *file = fopen(KW_PATH_IN(dir, names[fuzz_byte(&p, &n) % NAMES]), "we");
		size_t size = (size_t)fuzz_byte(&p, &n) << 8;

		size |= fuzz_byte(&p, &n);
		size = size < n ? size : n;
		FUZZ_CHECK(file && fwrite(p, 1, size, file) == size && fclose(file) == 0);
		p += size;
		n -= size;
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	static const char *const partitions[] = {"t-0", KW_METADATA_PARTITION};
	struct cf_verdict verdict = {0};
	char dir[] = "/tmp/kassay-fuzz.XXXXXX";
	json_t *json;

	FUZZ_CHECK(mkdtemp(dir));
	for (size_t i = 0; i < 2; i++)
		FUZZ_CHECK(mkdir(KW_PATH_IN(dir, partitions[i]), S_IRWXU) == 0);
	write_files(dir, p, n);
	FUZZ_CHECK(kw_broker_open(&verdict.broker, dir, &verdict.err) == 0);
	for (size_t i = 0; i < 2; i++)
		FUZZ_CHECK(cf_verdict_add_partition(&verdict, KW_PATH_IN(dir, partitions[i]), &verdict.err) == 0);
	json = cf_verdict_json(&verdict, true);
	FUZZ_CHECK(json_array_size(json_object_get(json, "partitions")) == 2);
	json_decref(json);
	cf_verdict_fini(&verdict);
	for (size_t i = 0; i < NAMES; i++)
		unlink(KW_PATH_IN(dir, names[i]));
	for (size_t i = 0; i < 2; i++)
		rmdir(KW_PATH_IN(dir, partitions[i]));
	rmdir(dir);
	return 0;
}
