# The checks beyond `make check`. Each has a row in mk/README.md, from which `make help-all` is generated.

GO ?= go

RELEASE_CHECKS = 'check-mutants MUTANTS=0 LISTED=1' 'check-cluster SEED=1' check-old-releases check-proposals check-others \
	check-pairs check-many-faults 'check-policy SEED=1' check-upgrade 'check-restarts SEED=1' check-captures check-next-steps check-bundle \
	check-debian check-races \
	'check-address THOROUGH=1' 'check-kafka SKIP_HANGS=1 DIFF_SEEDS=1 KAFKA_VERSIONS=4.4.0' check-schema \
	'fuzz-smoke SEED=1' tidy

# Every check of this file, except those that CI runs whole and those that take an argument here.
CHECKS = $(filter-out check-long check-release,$(filter check-%,$(shell grep '^.PHONY:' mk/check.mk)))
LONG_CHECKS = $(filter-out check-clients check-damage check-json-schema,$(CHECKS)) \
	'check-damage DRAWS=20' $(if $(SUITE),check-json-schema) 'check-address THOROUGH=1' check-thread fuzz-smoke tidy soak cov

# The variables of make's command line, except the lists of checks.
given_names = $(foreach name,$(filter-out %_CHECKS,$(.VARIABLES)),$(if $(findstring command,$(origin $(name))),$(name)))
given = $(subst ','\'',$(foreach name,$(sort $(given_names)),$(name)=$($(name))))

.PHONY: check-release check-long
check-release:
	@MAKE='$(MAKE)' VARIABLES='$(given)' fixtures/scripts/run-checks.sh --release $(RELEASE_CHECKS)
check-long:
	$(if $(SUITE),,@echo 'check-long: check-json-schema is left out, because SUITE is not set')
	@MAKE='$(MAKE)' VARIABLES='$(given)' fixtures/scripts/run-checks.sh $(LONG_CHECKS)

# The suite against mutants of the fakebroker: each must turn exactly its listed cases red. Most of the time goes into waiting
# for what must not come, so that there are six times as many at a time as processors. All of them take long, so that by
# default a sample is drawn anew each time, which says its seed; MUTANTS=0 runs all.
MUTANTS ?= 120
.PHONY: check-mutants
check-mutants: $(BUILD)/fakebroker $(BUILD)/conformance
	$(BUILD)/conformance mutants --jobs $$((6 * $$(nproc))) --sample $(MUTANTS) \
		$(if $(MUTANTS_SEED),--seed $(MUTANTS_SEED)) $(if $(LISTED),--listed)

.PHONY: check-kafka-mutants
check-kafka-mutants: $(BUILD)/conformance
	python3 -B fixtures/oracle/kafka-mutants/check_kafka_mutants.py $(BUILD) out/check-kafka-mutants $(OPTIONS)

.PHONY: check-java-client
check-java-client: $(BUILD)/fakebroker $(BUILD)/conformance
	@BUILD=$(BUILD) fixtures/scripts/check/check-java-client.sh

.PHONY: check-others
check-others: $(BUILD)/fakebroker $(BUILD)/conformance $(BUILD)/loadgen
	BUILD=$(BUILD) WHOLE=1 fixtures/tests/test_others_data.sh

.PHONY: check-proxy-bugs
check-proxy-bugs: $(BUILD)/fakebroker $(BUILD)/conformance
	BUILD=$(BUILD) fixtures/scripts/check/check-proxy-bugs.sh $(BUGS)

.PHONY: check-pairs
check-pairs: $(BUILD)/fakebroker $(BUILD)/conformance
	BUILD=$(BUILD) fixtures/scripts/check/check-pairs.sh
	BUILD=$(BUILD) fixtures/scripts/check/check-gate.sh
	BUILD=$(BUILD) SAMPLE=0 conformance/tests/ledger/test_every_record.sh

.PHONY: check-many-faults
check-many-faults: $(BUILD)/fakebroker $(BUILD)/conformance
	BUILD=$(BUILD) fixtures/scripts/check/check-many-faults.sh

.PHONY: check-distant
check-distant: $(BUILD)/fakebroker $(BUILD)/conformance
	BUILD=$(BUILD) conformance/tests/target/test_distant.sh --races

.PHONY: cov
cov:
	@fixtures/packages/install.sh --ask gcovr
	$(SLOW_TESTS) $(MAKE) check COV=1
	@mkdir -p out/cov
	gcovr -r . --object-directory build-cov --exclude '.*/tests/.*' --exclude 'build.*' \
		--html-details out/cov/index.html --txt out/cov/summary.txt --print-summary

# Every fuzz target for FUZZ_SECONDS, FUZZ_JOBS of them (as many as there are processors) at a time, by libFuzzer; see fixtures/tests/README.md.
CLANG        ?= clang
FUZZ_SECONDS ?= 10
FUZZ_BUILD   := CC=$(CLANG) BUILD=build-fuzz FUZZ=1 SAN=fuzzer-no-link,address,undefined CFLAGS='-O1 -g'

.PHONY: fuzz-smoke fuzz-build fuzzers
fuzz-build:
	@command -v $(CLANG) >/dev/null || { echo 'make fuzz-smoke needs clang (packages clang and libclang-rt-dev)'; exit 2; }
	$(MAKE) $(FUZZ_BUILD) fuzzers
fuzz-smoke: fuzz-build
	@FUZZ_SECONDS=$(FUZZ_SECONDS) fixtures/scripts/fuzz/fuzz.sh $(FUZZERS:$(BUILD)/%=build-fuzz/%)
fuzzers: $(FUZZERS)

# Writes the seeds of all targets, which are checked in.
SEEDS := $(OBJ)/lib/wire/fuzz/seeds
.PHONY: fuzz-seeds
fuzz-seeds: $(SEEDS)
	@SEEDS=$(SEEDS) fixtures/scripts/fuzz/fuzz-seeds.sh
$(SEEDS): $(SEEDS).o $(OBJ)/lib/wire/tests/random_message.o $(LIB_A)
	$(call link)

# ---- against Apache Kafka --------------------------------------------------------------------------------------------

# Two brokers' configurations, key by key.
COMPARE_CONFIGS := $(OBJ)/fakebroker/tests/compare_configs
$(COMPARE_CONFIGS): $(COMPARE_CONFIGS).o $(LIB_A)
	$(call link)

# What a running Kafka 3.9 answers to a table of old requests; the program says how.
MEASURE_OLD := $(OBJ)/fakebroker/tests/measure_old
$(MEASURE_OLD): $(MEASURE_OLD).o $(LIB_A)
	$(call link)

.PHONY: check-acls
check-acls: $(BUILD)/fakebroker $(BUILD)/conformance $(OBJ)/fakebroker/tests/access/acl_draws
	@BUILD=$(BUILD) fixtures/scripts/check/check-acls.sh

.PHONY: check-diff check-diff-mutants
check-diff check-diff-mutants: $(BUILD)/fakebroker $(BUILD)/conformance
	@BUILD=$(BUILD) fixtures/scripts/check/$@.sh $(FAMILIES)

.PHONY: check-diff-alike
check-diff-alike: $(BUILD)/fakebroker $(BUILD)/conformance
	@BUILD=$(BUILD) ALIKE='$(or $(RELEASES),3.3.2 3.7.2 4.4.0)' fixtures/scripts/check/check-diff.sh $(FAMILIES)

.PHONY: check-kafka
check-kafka: all $(if $(SHORT),,$(COMPARE_CONFIGS))
	@BUILD=$(BUILD) fixtures/scripts/check/check-kafka.sh
ifndef SHORT
	@BUILD=$(BUILD) fixtures/scripts/check/check-metadata-log.sh
	@BUILD=$(BUILD) fixtures/scripts/check/check-configs.sh
endif

# Asks a running Kafka what it answers to a table of Produce requests; the program says how.
MEASURE := $(OBJ)/lib/client/tests/measure_produce
.PHONY: measure-produce
measure-produce: $(MEASURE)
$(MEASURE): $(MEASURE).o $(LIB_A)
	$(call link)

# Every message of Kafka 3.9 and 4.4 against Kafka's own codec; KAFKA_LIBS_39 and KAFKA_LIBS_44 name folders of jars.
COMPARE := $(OBJ)/lib/wire/tests/compare_codec
$(COMPARE) $(addprefix $(OBJ)/lib/wire/tests/test_,message lengths tally): $(OBJ)/lib/wire/tests/random_message.o
$(addprefix $(OBJ)/lib/wire/tests/test_,walk tally): $(OBJ)/lib/wire/tests/check_tally.o
$(COMPARE) $(OBJ)/lib/wire/tests/test_lengths: $(OBJ)/lib/wire/tests/length_sites.o
$(COMPARE): $(COMPARE).o $(OBJ)/lib/wire/tests/oracle.o $(LIB_A)
	$(call link)

.PHONY: check-schema
check-schema: $(COMPARE)
	@COMPARE=$(COMPARE) fixtures/scripts/check/check-schema.sh

.PHONY: check-faults check-workload check-like-java check-cluster check-families check-old-releases check-restarts check-turns check-settings check-proxy broker-matrix
check-faults check-workload check-like-java check-cluster check-families check-old-releases check-restarts check-turns check-settings check-proxy broker-matrix: all
	@BUILD=$(BUILD) fixtures/scripts/check/$@.sh

# The three proposals on Apache Kafka with the Java agent.
.PHONY: check-proposals
check-proposals: $(BUILD)/conformance
	@BUILD=$(BUILD) fixtures/scripts/check/check-proposals.sh

# fakebroker --check against Apache Kafka's own validation.
.PHONY: check-properties
check-properties: $(BUILD)/fakebroker
	@python3 fixtures/oracle/compare_properties.py $<

# conformance preflight against real upgrades. CASES is a regular expression for the table's cases.
.PHONY: check-preflight
check-preflight: all
	@fixtures/packages/install.sh --ask python3-kafka
	@/usr/bin/python3 -B fixtures/oracle/upgrades/check_upgrades.py $(BUILD) out/check-preflight \
		--seed $(SEED) --draws $(or $(DRAWS),30) --cases '$(or $(CASES),.*)'

# preflight's advice on clients, remedies, retired brokers, quorums and replicas, in real upgrades. STEPS selects some.
.PHONY: check-upgrade-steps
check-upgrade-steps: all
	@fixtures/packages/install.sh --ask python3-kafka
	@BUILD=$(BUILD) fixtures/oracle/upgrades/check_steps.sh $(STEPS)

.PHONY: check-limits
check-limits: all
	@BUILD=$(BUILD) fixtures/scripts/check/check-limits.sh

.PHONY: check-policy
check-policy: all
	@fixtures/packages/install.sh --ask python3-kafka iproute2
	@BUILD=$(BUILD) fixtures/scripts/check/check-policy.sh

.PHONY: check-patterns
check-patterns: $(OBJ)/lib/text/tests/test_java_pattern
	@java fixtures/oracle/JavaPatterns.java 200000 | $< /dev/stdin

# ---- with other clients ----------------------------------------------------------------------------------------------

# Clients of other languages; CLIENTS names those that are wanted.
.PHONY: check-clients
check-clients: all
	@BUILD=$(BUILD) fixtures/scripts/check/check-clients.sh

.PHONY: check-grades
check-grades: all
	@BUILD=$(BUILD) fixtures/scripts/check/check-grades.sh $(CLAIMS)
	@BUILD=$(BUILD) fixtures/scripts/check/check-grades.sh --java $(CLAIMS)

.PHONY: check-generated
check-generated: all
	@BUILD=$(BUILD) fixtures/scripts/check/check-grades.sh --faults
	@BUILD=$(BUILD) fixtures/scripts/check/check-grades.sh --java --generated $(or $(SEED),$$$$) --count $(or $(COUNT),10)

.PHONY: check-reactions
check-reactions: $(BUILD)/fakebroker $(BUILD)/clients-python/installed
	@BUILD=$(BUILD) KAFKA_LIBS=$$(fixtures/launchers/kafka.sh fetch) \
		$(BUILD)/clients-python/bin/python -B fixtures/clients/grades/check_reactions.py

.PHONY: check-share
check-share: $(BUILD)/fakebroker
	@BUILD=$(BUILD) fixtures/scripts/check/check-share.sh

.PHONY: check-clients-kafka
check-clients-kafka:
	@BROKER=kafka fixtures/scripts/check/check-clients.sh

SOAK_SECONDS ?= 60
SEED ?= 1

.PHONY: check-helpers soak
check-helpers soak: export FAKEBROKER = $(abspath $(BUILD)/fakebroker)

check-helpers: $(BUILD)/fakebroker
	PYTHONPATH=fixtures/helpers/python THOROUGH=1 /usr/bin/python3 -B -m pytest -q -p no:cacheprovider -p fakebroker \
		--rootdir . fixtures/helpers/python
	cd fixtures/helpers/go && test -z "$$(gofmt -l .)" && $(GO) vet
	cd fixtures/helpers/go/clienttest && $(GO) vet && $(GO) test -count=1
	mvn -q -B -f fixtures/helpers/java test
	DOWNLOADS=1 BUILD=$(BUILD) fixtures/tests/run_examples.sh docs/howto-test-an-application.md
	DOWNLOADS=1 BUILD=$(BUILD) fixtures/tests/run_examples.sh docs/howto-test-with-hooks.md
	DOWNLOADS=1 BUILD=$(BUILD) fixtures/tests/run_examples.sh docs/howto-reproduce-an-incident.md

soak: $(BUILD)/fakebroker
	@fixtures/packages/install.sh python3-kafka
	@PYTHONPATH=fixtures/helpers/python /usr/bin/python3 -B fixtures/scripts/check/soak.py $(SOAK_SECONDS) $(SEED)

INCIDENT_CLIENTS := $(BUILD)/incident-clients

.PHONY: incidents
incidents: $(BUILD)/fakebroker $(BUILD)/clients-python/installed $(addprefix $(INCIDENT_CLIENTS)/,Incident.class incident)
	@python3 -B fixtures/scripts/check/incidents.py $(BUILD) out/incidents $(INCIDENTS)

# kafka-python leaves the codecs to other packages.
$(BUILD)/clients-python/installed: fixtures/clients/requirements.txt
	python3 -m venv $(@D)
	$(@D)/bin/pip install --quiet -r $< 'confluent-kafka[json,protobuf]' \
		pydantic==2.13.4 lz4==4.4.5 python-snappy==0.7.3 xxhash==4.1.0 zstandard==0.26.0
	@touch $@
$(INCIDENT_CLIENTS)/Incident.class: fixtures/clients/Incident.java
	javac -proc:none -cp "$$(fixtures/launchers/kafka.sh fetch)/*" -d $(@D) $<
$(INCIDENT_CLIENTS)/incident: $(wildcard fixtures/clients/go/incident/*)
	cd $(<D) && $(GO) build -o $(abspath $@) .

# ---- inspect ---------------------------------------------------------------------------------------------------------

.PHONY: check-inspect check-damage
check-damage: $(BUILD)/conformance $(BUILD)/fakebroker
	@rm -rf out/check-damage
	@python3 -B fixtures/oracle/damage/check.py $(BUILD) out/check-damage --seed $(or $(SEED),1) --draws $(or $(DRAWS),200) \
		$(if $(TOPIC),--topic $(TOPIC))
check-inspect: $(BUILD)/conformance $(BUILD)/fakebroker
	@BUILD=$(BUILD) fixtures/scripts/check/check-inspect.sh

.PHONY: check-captures
check-captures: $(BUILD)/conformance $(BUILD)/fakebroker $(BUILD)/clients-python/installed
	@fixtures/packages/install.sh --ask tcpdump
	@BUILD=$(BUILD) fixtures/scripts/check/check-captures.sh

.PHONY: check-to-workload
check-to-workload: $(BUILD)/conformance $(BUILD)/loadgen $(BUILD)/clients-python/installed
	@fixtures/packages/install.sh --ask tcpdump
	@BUILD=$(BUILD) fixtures/scripts/check/check-to-workload.sh

.PHONY: check-next-steps
check-next-steps: $(BUILD)/conformance $(BUILD)/fakebroker $(BUILD)/clients-python/installed
	@BUILD=$(BUILD) fixtures/scripts/check/check-next-steps.sh

# ---- loadgen ---------------------------------------------------------------------------------------------------------

.PHONY: check-doses check-doses-kafka check-doses-cluster check-doses-change check-java-plugins check-upgrade check-mpi
check-doses: $(BUILD)/loadgen $(BUILD)/fakebroker $(BUILD)/plugins/doses.so
	@BUILD=$(BUILD) loadgen/tests/test_cost_ruler.sh --timed
	@BUILD=$(BUILD) loadgen/tests/test_silent_broker.sh --timed
	@BUILD=$(BUILD) loadgen/tests/test_latency.sh --timed
	@BUILD=$(BUILD) fixtures/scripts/check/check-doses.sh

check-doses-kafka: $(BUILD)/loadgen
	@BUILD=$(BUILD) fixtures/scripts/check/check-doses.sh kafka

check-doses-cluster: $(BUILD)/loadgen
	@BUILD=$(BUILD) fixtures/scripts/check/check-doses-cluster.sh

check-doses-change: all
	@BUILD=$(BUILD) fixtures/scripts/check/check-doses.sh change
	DOWNLOADS=1 BUILD=$(BUILD) fixtures/tests/run_examples.sh docs/howto-measure-overhead.md

check-java-plugins: all
	@BUILD=$(BUILD) fixtures/scripts/check/check-java-plugins.sh
	@BUILD=$(BUILD) fixtures/scripts/check/check-same-on-kafka.sh
	DOWNLOADS=1 BUILD=$(BUILD) fixtures/tests/run_examples.sh docs/howto-write-a-java-plugin.md
	DOWNLOADS=1 BUILD=$(BUILD) fixtures/tests/run_examples.sh README.md

check-upgrade: all
	@BUILD=$(BUILD) fixtures/scripts/check/check-upgrade.sh
	DOWNLOADS=1 BUILD=$(BUILD) fixtures/tests/run_examples.sh docs/howto-upgrade-a-cluster.md

MPIRUN ?= mpirun --allow-run-as-root --oversubscribe --mca oob_tcp_if_include lo
check-mpi: $(BUILD)/loadgen $(BUILD)/fakebroker
	@command -v $(firstword $(MPIRUN)) >/dev/null || fixtures/packages/install.sh --ask openmpi-bin
	@BUILD=$(BUILD) MPIRUN='$(MPIRUN)' loadgen/tests/test_workers.sh
	@BUILD=$(BUILD) MPIRUN='$(MPIRUN)' loadgen/tests/test_kubernetes_job.sh

# The package has the OpenAPI schemas of Kubernetes' releases.
.PHONY: check-kubernetes
$(BUILD)/kubernetes-env/bin/kubernetes-validate:
	python3 -m venv $(BUILD)/kubernetes-env
	$(BUILD)/kubernetes-env/bin/pip install --quiet kubernetes-validate==1.37.0
check-kubernetes: $(BUILD)/kubernetes-env/bin/kubernetes-validate
	$< --strict fixtures/scenarios/kubernetes-job.yaml

# ---- payloads, against other implementations -------------------------------------------------------------------------

PAYLOAD_TOOLS := $(addprefix $(OBJ)/lib/payload/tests/,json_suite resolutions verdicts)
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
$(PEERS)/serdes/fetched: fixtures/oracle/deserializers/pom.xml
	rm -rf $(@D)
	mvn -q -B -f $< org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies -DoutputDirectory=$(abspath $(@D))
	@touch $@
$(PEERS)/srfake: $(wildcard fixtures/clients/srfake/*)
	cd fixtures/clients/srfake && $(GO) build -o $(abspath $@) .
$(PEERS)/typed: fixtures/clients/typed/main.go
	$(GO) build -o $@ $<

.PHONY: check-payloads check-apicurio check-poison check-deserializers check-masking
check-payloads: $(PAYLOAD_TOOLS) $(PEERS)/jars/fetched $(PEERS)/srfake $(PEER_CLIENTS)
	@fixtures/packages/install.sh --ask protobuf-compiler
	@$(check_payloads) java resolution srfake
check-apicurio: $(PEERS)/apicurio/fetched $(PEER_CLIENTS)
	@$(check_payloads) apicurio
check-deserializers: $(PEERS)/serdes/fetched $(PEERS)/srfake $(PEER_CLIENTS)
	@$(check_payloads) deserializers
check-masking: $(PEERS)/jars/fetched $(PEERS)/typed $(PEER_CLIENTS)
	@$(check_payloads) masking
check-poison: $(PEERS)/srfake $(PEER_CLIENTS)
	@$(check_payloads) kafka

# Client properties files, with Kafka's Java client and with kassay.
.PHONY: check-credentials
check-credentials: $(BUILD)/conformance $(BUILD)/loadgen
	@python3 fixtures/credentials/compare_clients.py $(BUILD)

# The README's two commands and the package on a new system. CI runs only the commands, on its own release.
DEBIAN ?= bookworm trixie
.PHONY: check-debian check-arm64
check-debian:
	@fixtures/packages/install.sh --ask mmdebstrap iproute2
	@for suite in $(DEBIAN); do fixtures/scripts/check/chroot-check.sh $$suite --as user --as root --package || exit; done
check-arm64:
	@fixtures/packages/install.sh --ask mmdebstrap qemu-user gcc-aarch64-linux-gnu g++-aarch64-linux-gnu
	@fixtures/scripts/check/check-arm64.sh

# check-thread without slow scripts, single-threaded tests, and tests whose threaded code other tests also run.
# It also shows that the programs compile with clang.
NO_RACES := lib/wire/% lib/%.sh conformance/tests/inspect/test_damage% \
	$(foreach name,api_topics faults faulty metadata_bounds mv_property paste,%/test_$(name)) \
	$(foreach name,cost_ruler cost_topic end_to_end group_sessions install manual runs versions access_grades \
		compatibility cost diff_families exits fakebroker grades grants inspect python python_helper reports \
		sasl_expiry suite verdicts,%/test_$(name).sh)
.PHONY: check-races
check-races: all
	$(MAKE) check-thread CC=$(CLANG) WERROR=1 SKIP_TESTS='$(NO_RACES)'
	@BUILD=$(BUILD) fixtures/scripts/check/check-busy.sh

.PHONY: check-bundle check-image check-workflow
check-bundle: bundle $(PLUGINS)
	@$(if $(DEBIAN_TAR),:,fixtures/packages/install.sh --ask mmdebstrap)
	@BUILD=$(BUILD) fixtures/scripts/check/check-bundle.sh out/$(BUNDLE_NAME).tar.gz
check-image: image $(BUILD)/fakebroker
	@BUILD=$(BUILD) ENGINE='$(ENGINE)' fixtures/scripts/check/check-image.sh $(IMAGE)

check-workflow:
	sed -n '/^```yaml/,/^```/{/^```/!p}' docs/howto-test-a-broker.md | \
		$(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.7 -
