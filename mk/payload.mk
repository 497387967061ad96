# lib/payload against other implementations.

# libavro is a second opinion in tests.
$(OBJ)/lib/payload/tests/test_avro $(OBJ)/lib/payload/fuzz/fuzz_avro: private LIB_LIBS += -lavro

PAYLOAD_TOOLS := $(addprefix $(OBJ)/lib/payload/tests/,json_suite verdicts)
$(PAYLOAD_TOOLS): %: %.o $(LIB_A)
	$(call link)

# SUITE is a checkout of JSON-Schema-Test-Suite.
.PHONY: check-json-schema
check-json-schema: $(OBJ)/lib/payload/tests/json_suite
	@$< $(SUITE)

PEERS        := $(BUILD)/payload-tools
PEER_JARS    := org.apache.avro:avro:1.12.0 com.google.protobuf:protobuf-java:4.36.2 org.slf4j:slf4j-api:2.0.13 \
	$(foreach part,core databind annotations,com.fasterxml.jackson.core:jackson-$(part):2.17.2)
PEER_CLIENTS := $(BUILD)/fakebroker $(BUILD)/conformance $(BUILD)/clients-python/installed
maven_copy    = mvn -q -B org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy -Dartifact=$(1) -DoutputDirectory=$(@D)
check_payloads = BUILD=$(BUILD) fixtures/scripts/check/check-payloads.sh

$(PEERS)/jars/fetched:
	for jar in $(PEER_JARS); do $(call maven_copy,$$jar) || exit; done
	@touch $@
$(PEERS)/apicurio/fetched:
	$(call maven_copy,io.apicurio:apicurio-registry-app:2.3.1.Final:tar.gz:all)
	@touch $@
$(PEERS)/srfake: $(wildcard fixtures/clients/srfake/*)
	cd fixtures/clients/srfake && $(GO) build -o $(abspath $@) .

.PHONY: check-payloads check-apicurio check-poison bench-scan bench-payloads
check-payloads: $(OBJ)/lib/payload/tests/verdicts $(PEERS)/jars/fetched $(PEERS)/srfake $(PEER_CLIENTS)
	@fixtures/packages/install.sh --ask protobuf-compiler
	@$(check_payloads) java srfake
check-apicurio: $(PEERS)/apicurio/fetched $(PEER_CLIENTS)
	@$(check_payloads) apicurio
check-poison: $(PEERS)/srfake $(PEER_CLIENTS)
	@$(check_payloads) kafka
bench-scan: $(PEERS)/srfake $(PEER_CLIENTS)
	@fixtures/packages/install.sh --ask time
	@$(check_payloads) bench

COMPARE_PAYLOADS := $(OBJ)/lib/payload/bench/compare
bench-payloads: $(COMPARE_PAYLOADS)
	@$<
$(COMPARE_PAYLOADS).o: lib/payload/bench/compare.cc
	@mkdir -p $(@D)
	@$(if $(NO_DEPS),:,fixtures/packages/install.sh --ask libsimdjson-dev libvalijson-dev rapidjson-dev)
	$(CXX) -O2 -DNDEBUG -std=c++17 $(CPPFLAGS) -I. -c -o $@ $<
$(COMPARE_PAYLOADS): %: %.o $(LIB_A)
	$(call link,-lsimdjson)
