# loadgen's long checks and benchmarks.

# Embedded files, which the compiler does not list as dependencies.
$(OBJ)/loadgen/run/html.o: loadgen/run/page.css loadgen/run/page.js
$(OBJ)/loadgen/cost/workload.o: fixtures/scenarios/workload-mixed.json

FAULTY_RELAY := $(OBJ)/loadgen/tests/faulty_relay
tests: $(FAULTY_RELAY)
$(FAULTY_RELAY): $(FAULTY_RELAY).o $(LIB_A)
	$(call link)

.PHONY: check-doses check-doses-kafka check-upgrade check-mpi bench-loadgen
check-doses: $(BUILD)/loadgen $(BUILD)/fakebroker $(BUILD)/plugins/doses.so
	@BUILD=$(BUILD) fixtures/scripts/check/check-doses.sh

check-doses-kafka: $(BUILD)/loadgen
	@BUILD=$(BUILD) fixtures/scripts/check/check-doses.sh kafka

check-upgrade: $(BUILD)/loadgen
	@BUILD=$(BUILD) fixtures/scripts/check/check-upgrade.sh

MPIRUN ?= mpirun --allow-run-as-root --oversubscribe --mca oob_tcp_if_include lo
check-mpi: $(BUILD)/loadgen $(BUILD)/fakebroker
	@BUILD=$(BUILD) MPIRUN='$(MPIRUN)' loadgen/tests/test_workers.sh

# librdkafka-dev ships this source, but not the two private headers that it includes.
RDKAFKA_PERFORMANCE ?= /usr/share/doc/librdkafka-dev/examples/rdkafka_performance.c
$(BUILD)/rdkafka_performance: $(RDKAFKA_PERFORMANCE) loadgen/bench/rdkafka_private.h
	$(call say,LD,$@)
	$(Q)sed '/#include ".*rd\(time\)\?.h"/d' $< | $(CC) $(CFLAGS) -w -D_GNU_SOURCE -I/usr/include/librdkafka \
		-include loadgen/bench/rdkafka_private.h -o $@ -x c - -lrdkafka

bench-loadgen: $(BUILD)/loadgen $(BUILD)/fakebroker $(BUILD)/rdkafka_performance
	@BUILD=$(BUILD) fixtures/scripts/bench/bench-loadgen.sh $(BUILD)/rdkafka_performance
