# Applications on fakebroker: the same client programs on Apache Kafka, and benchmarks.
.PHONY: check-clients-kafka
check-clients-kafka:
	@BROKER=kafka fixtures/scripts/check/check-clients.sh

APPS_BENCH := $(OBJ)/fakebroker/bench

.PHONY: bench-apps
bench-apps: $(APPS_BENCH)/bench_apps $(BUILD)/fakebroker $(BUILD)/rdkafka_performance
	@cd fakebroker/bench/kfake && $(GO) build -o $(abspath $(KFAKE)) .
	@$^ $(KFAKE)
$(APPS_BENCH)/bench_apps: $(addprefix $(APPS_BENCH)/,bench_apps.o client.o program.o) $(OBJ)/lib/text/bench/pairs.o $(LIB_A)
	$(call link,-lrdkafka)

.PHONY: bench-growth
bench-growth: $(BUILD)/fakebroker $(BUILD)/conformance
	@python3 -B fixtures/scripts/bench/bench_growth.py $(BUILD)
