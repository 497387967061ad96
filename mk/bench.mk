# The benchmarks. They use variables of mk/check.mk.

# Limits are for plain gcc or clang with CFLAGS as they are above.
.PHONY: bench
bench: $(BENCHES)
	@BUILD=$(BUILD) fixtures/scripts/bench/bench.sh $(BENCHES) fixtures/scripts/bench/bench-codec.sh

IDLE  := $(OBJ)/fakebroker/bench/bench_idle
LOAD  := $(OBJ)/fakebroker/bench/bench_load
EMPTY := $(OBJ)/fakebroker/bench/empty
SINK  := $(OBJ)/fakebroker/bench/sink
KFAKE := $(OBJ)/fakebroker/bench/kfake
PROGRAM := $(OBJ)/fakebroker/bench/program.o
# What record validators cost, and what they cost where there are none.
BENCH_VALIDATORS := $(OBJ)/fakebroker/bench/bench_validators.o $(OBJ)/lib/text/bench/pairs.o
.PHONY: bench-validators
bench-validators: $(BENCH_VALIDATORS) $(BUILD)/libfakebroker.a $(LIB_A)
	@COMPILE='$(subst ','\'',$(CC) $(CFLAGS) $(KCFLAGS))' LINK='$(CC) $(CFLAGS) $(KLDFLAGS) $(LDFLAGS) -rdynamic' \
		LIBS='$(fakebroker_LIBS) $(LIB_LIBS) $(PAYLOAD_LIBS)' fixtures/scripts/bench/bench-validators.sh $(BENCH_VALIDATORS) -- \
		$(BUILD)/libfakebroker.a $(LIB_A)

.PHONY: bench-broker
bench-broker: $(BUILD)/fakebroker $(IDLE) $(LOAD) $(EMPTY) $(SINK)
	@cd fakebroker/bench/kfake && $(GO) build -o $(abspath $(KFAKE)) . || rm -f $(abspath $(KFAKE))
	@$(IDLE) $(BUILD)/fakebroker $(EMPTY); idle=$$?; \
		$(LOAD) $(BUILD)/fakebroker $(SINK) $$(ls $(KFAKE) 2>/dev/null) && exit $$idle
$(IDLE): $(IDLE).o $(PROGRAM) $(OBJ)/lib/text/bench/pairs.o
	$(call link)
OBSERVER := $(OBJ)/fakebroker/bench/bench_observer
.PHONY: bench-observer
bench-observer: $(OBSERVER)
	@$(OBSERVER)
.PHONY: bench-observer-cpu
bench-observer-cpu: $(BUILD)/fakebroker $(BUILD)/loadgen
	@BUILD=$(BUILD) fixtures/scripts/bench/observer-cost.sh
.PHONY: bench-exchange
bench-exchange: $(BUILD)/loadgen
	@BUILD=$(BUILD) fixtures/scripts/bench/bench-exchange.sh
$(OBSERVER): $(OBSERVER).o $(OBJ)/lib/text/bench/pairs.o $(BUILD)/libfakebroker.a $(LIB_A)
	$(call link,-rdynamic $(fakebroker_LIBS))
$(LOAD): $(LOAD).o $(OBJ)/fakebroker/bench/client.o $(PROGRAM) $(OBJ)/lib/text/bench/pairs.o
	$(call link,-lrdkafka)
$(SINK): $(SINK).o $(PROGRAM) $(LIB_A)
	$(call link)
$(EMPTY): $(EMPTY).o
	$(call say,LD,$@)
	$(Q)$(CC) $(CFLAGS) $(KLDFLAGS) $(LDFLAGS) -Wl,--no-as-needed -o $@ $^ $(fakebroker_LIBS) $(LIB_LIBS)

APPS_BENCH := $(OBJ)/fakebroker/bench

.PHONY: bench-apps
bench-apps: $(APPS_BENCH)/bench_apps $(BUILD)/fakebroker $(BUILD)/rdkafka_performance
	@cd fakebroker/bench/kfake && $(GO) build -o $(abspath $(KFAKE)) .
	@$^ $(KFAKE)
$(APPS_BENCH)/bench_apps: $(addprefix $(APPS_BENCH)/,bench_apps.o client.o program.o) $(OBJ)/lib/text/bench/pairs.o $(LIB_A)
	$(call link,-lrdkafka)

.PHONY: bench-growth
bench-growth: all
	@python3 -B fixtures/scripts/bench/bench_growth.py $(BUILD)

.PHONY: bench-inspect bench-loadgen bench-partitions bench-payloads bench-proxy bench-scan
bench-inspect: $(BUILD)/conformance
	@python3 -B fixtures/scripts/bench/bench-inspect.py $(BUILD)

.PHONY: bench-preflight
bench-preflight: $(BUILD)/conformance
	@fixtures/packages/install.sh --ask python3-kafka time
	@BUILD=$(BUILD) fixtures/scripts/bench/bench-preflight.sh

.PHONY: bench-python-hooks
bench-python-hooks: $(BUILD)/fakebroker $(BUILD)/loadgen
	@PYTHONPATH=fixtures/helpers/python /usr/bin/python3 -B fixtures/scripts/bench/bench_python_hooks.py $(BUILD)

.PHONY: bench-hooks
bench-hooks: $(BUILD)/fakebroker $(BUILD)/loadgen
	@PATH=$(abspath $(BUILD)):$$PATH PYTHONPATH=fixtures/helpers/python /usr/bin/python3 -B fixtures/scripts/bench/bench_hooks.py

.PHONY: bench-remote
bench-remote: all
	@BUILD=$(BUILD) fixtures/scripts/bench/bench-remote.sh

.PHONY: bench-run
bench-run: all
	@BUILD=$(BUILD) fixtures/scripts/bench/bench-run.sh $(BASE)

bench-proxy: all
	@fixtures/packages/install.sh --ask haproxy
	@BUILD=$(BUILD) fixtures/scripts/bench/bench-proxy.sh

# librdkafka-dev ships this source, but not the two private headers that it includes.
RDKAFKA_PERFORMANCE ?= /usr/share/doc/librdkafka-dev/examples/rdkafka_performance.c
$(BUILD)/rdkafka_performance: $(RDKAFKA_PERFORMANCE) loadgen/bench/rdkafka_private.h
	$(call say,LD,$@)
	$(Q)sed '/#include ".*rd\(time\)\?.h"/d' $< | $(CC) $(CFLAGS) -w -D_GNU_SOURCE -I/usr/include/librdkafka \
		-include loadgen/bench/rdkafka_private.h -o $@ -x c - -lrdkafka

bench-loadgen: $(BUILD)/loadgen $(BUILD)/fakebroker $(BUILD)/rdkafka_performance
	@BUILD=$(BUILD) fixtures/scripts/bench/bench-loadgen.sh $(BUILD)/rdkafka_performance
	@BUILD=$(BUILD) fixtures/scripts/bench/bench-workload.sh

bench-scan: $(PEERS)/srfake $(PEER_CLIENTS)
	@fixtures/packages/install.sh --ask time
	@$(check_payloads) bench

bench-partitions: $(BUILD)/conformance $(BUILD)/fakebroker
	@BUILD=$(BUILD) python3 -B fixtures/scripts/bench/bench-partitions.py

COMPARE_PAYLOADS := $(OBJ)/lib/payload/bench/compare
bench-payloads: $(COMPARE_PAYLOADS)
	@$<
$(COMPARE_PAYLOADS).o: lib/payload/bench/compare.cc
	@mkdir -p $(@D)
	@fixtures/packages/install.sh --ask libsimdjson-dev libvalijson-dev rapidjson-dev
	$(CXX) -O2 -DNDEBUG -std=c++17 $(CPPFLAGS) -I. -c -o $@ $<
$(COMPARE_PAYLOADS): %: %.o $(LIB_A)
	$(call link,-lsimdjson)
