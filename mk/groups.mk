# Applications on fakebroker: the same client programs on Apache Kafka, and benchmarks.
help::
	@echo 'make check-clients-kafka  the applications of check-clients on Apache Kafka'
	@echo 'make bench-apps   default fakebroker against the librdkafka mock and kfake (needs Go, 10,100 open files)'

.PHONY: check-clients-kafka
check-clients-kafka:
	@BROKER=kafka fixtures/scripts/check/check-clients.sh

APPS_BENCH := $(OBJ)/fakebroker/bench
RDKAFKA_PERFORMANCE ?= /usr/share/doc/librdkafka-dev/examples/rdkafka_performance.c

.PHONY: bench-apps
bench-apps: $(APPS_BENCH)/bench_apps $(BUILD)/fakebroker $(APPS_BENCH)/rdkafka_performance
	@cd fakebroker/bench/kfake && $(GO) build -o $(abspath $(KFAKE)) .
	@$^ $(KFAKE)
$(APPS_BENCH)/bench_apps: $(addprefix $(APPS_BENCH)/,bench_apps.o client.o program.o) $(OBJ)/lib/text/bench/pairs.o $(LIB_A)
	$(call link,-lrdkafka)
$(APPS_BENCH)/rdkafka_performance: $(RDKAFKA_PERFORMANCE) fakebroker/bench/rdkafka_private.h
	@mkdir -p $(@D)
	$(Q)sed '/^#include "/d' $< | $(CC) -O2 -w -D_GNU_SOURCE -include $(word 2,$^) -o $@ -x c - -lrdkafka
