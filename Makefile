# kassay: a test and conformance kit for Kafka brokers.  `make help` lists what there is.
#
# One makefile, not recursive. Sources are found by walking the tree: a new file needs no edit here.

comma   := ,
# Programs lie in BUILD itself; objects and test programs, in the tree's own layout, below OBJ.
BUILD   ?= build$(if $(SAN),-$(subst $(comma),-,$(SAN)))$(if $(COV),-cov)
OBJ     := $(BUILD)/obj
PREFIX  ?= /usr/local
CC      ?= cc
HOST_CC ?= cc

# Builds run in parallel unless -j is given. `clean` must finish before other goals start.
JOBS    ?= $(shell nproc)
MAKEFLAGS += $(if $(filter 0,$(MAKELEVEL)),$(if $(filter clean,$(MAKECMDGOALS)),,-j$(JOBS)))
# Trying the built-in rules on every source and dependency file would take most of the time of an up-to-date build.
MAKEFLAGS += --no-builtin-rules

VERSION := 0.11.0

# make V=1 prints the commands.
Q       := $(if $(V),,@)
say      = $(if $(V),,@printf '  %-3s %s\n' $(1) $(2))

WARN    := -Wall -Wextra -Wshadow -Wconversion -Wstrict-prototypes -Wmissing-prototypes $(if $(WERROR),-Werror)
# -g1 is enough for stack traces, and compiles and links faster than -g.
CFLAGS  ?= $(if $(COV),-O0,$(if $(SAN),-O1,-O2)) -g1
# Optimizing these sources would take longer than running them: tests and, under sanitizers, the programs.
# The exception is the scheduler, which test_simulation calls in a tight loop.
unoptimized = $(findstring /tests/,$(1))$(if $(SAN),$(filter-out lib/% conformance/run/runner/%,$(1)))
# lib/wire/message/shuffle.h; every x86-64 made since 2011 has it. SIMD= builds for older ones.
# On a new machine, there is no compiler to ask until `deps` has run.
MACHINE := $(shell $(CC) -dumpmachine 2>/dev/null || uname -m)
SIMD    ?= $(if $(filter x86_64%,$(MACHINE)),-mssse3)
# What every file needs, whatever CFLAGS a user gives.
KCFLAGS  = $(CPPFLAGS) $(SIMD) -std=c11 -D_GNU_SOURCE -DKASSAY_VERSION='"$(VERSION)"' $(WARN) -I. -I$(BUILD)/gen -pthread \
           $(if $(SAN),-fsanitize=$(SAN) -fno-sanitize-recover=all -fno-omit-frame-pointer) $(if $(COV),--coverage) \
           $(LIB_CFLAGS)
KLDFLAGS := -pthread -Wl,--as-needed $(if $(SAN),-fsanitize=$(SAN)) $(if $(COV),--coverage)
# Relocating UBSan's tables would take a quarter of each program's startup.
KLDFLAGS += $(if $(findstring undefined,$(SAN)),-no-pie)

PACKAGES := $(shell sed 's/\#.*//' fixtures/packages/debian.txt)

include mk/libraries.mk

# $(call link,FLAGS): links the prerequisites, objects before archives.
define link
$(call say,LD,$@)
$(Q)$(CC) $(CFLAGS) $(KLDFLAGS) $(TEST_LINKER) $(LDFLAGS) -o $@ $(filter %.o,$^) $(filter %.a,$^) $(1) $(LIB_LIBS) $(PAYLOAD_LIBS)
endef

PROGRAMS := fakebroker loadgen conformance

# The C sources of a folder and its subfolders, without tests, fuzz targets and benchmarks.
sources_in = $(sort $(shell find $(1) \( -name tests -o -name fuzz -o -name bench \) -prune -o -name '*.c' -print))

SCHEMAC  := $(sort $(shell find lib/wire -name 'schemac*.c'))
LIB_SRC  := $(filter-out $(SCHEMAC),$(call sources_in,lib))
LIB_OBJ  := $(LIB_SRC:%.c=$(OBJ)/%.o) $(OBJ)/lib/payload/protobuf_load.o $(BUILD)/gen/kw_tables.o
LIB_A    := $(BUILD)/libkassay.a

src_of   = $(filter-out $(1)/main.c,$(call sources_in,$(1)))
obj_of   = $(patsubst %.c,$(OBJ)/%.o,$(call src_of,$(1)))

BINS     := $(foreach p,$(PROGRAMS),$(if $(wildcard $(p)/main.c),$(BUILD)/$(p)))
HOOKS    := $(wildcard fakebroker/hooks/kassay_*.h)
# What a program that links libkassay.a may include; the other headers of lib/wire are its own.
LIB_HEADERS := $(addprefix lib/text/,base64.h err.h json.h members.h) \
	$(addprefix lib/wire/,arena.h batch.h buf.h check.h compress.h control.h convert.h edit.h entry.h legacy.h map.h \
	message.h rules.def rules.h set.h types.h walk.h)
PLUGINS  := $(patsubst fixtures/plugins/%.c,$(BUILD)/plugins/%.so,$(wildcard fixtures/plugins/*.c))

LIB_TESTS  := $(patsubst %.c,$(OBJ)/%,$(wildcard lib/*/tests/test_*.c))
# The tests of a program lie in folders that mirror those of its code.
TEST_DIRS  := $(foreach p,$(PROGRAMS),$(p)/tests $(p)/tests/* $(p)/tests/*/*)
PROG_TESTS := $(patsubst %.c,$(OBJ)/%,$(wildcard $(TEST_DIRS:%=%/test_*.c)))
SH_TESTS   := $(wildcard $(addsuffix /test_*.sh,$(TEST_DIRS) fixtures/tests lib/*/tests))
FUZZERS    := $(patsubst %.c,$(OBJ)/%,$(wildcard lib/*/fuzz/fuzz_*.c $(PROGRAMS:%=%/fuzz/fuzz_*.c)))
BENCHES    := $(patsubst %.c,$(OBJ)/%,$(wildcard lib/*/bench/bench_*.c))
TESTS      := $(LIB_TESTS) $(PROG_TESTS) $(FUZZERS)
# Programs that test scripts start.
TEST_TOOLS := $(OBJ)/loadgen/tests/faulty_relay $(OBJ)/fakebroker/tests/access/acl_draws
# What runs a fuzz target: libFuzzer, or in `make check` a main that replays the inputs of corpus and regressions.
FUZZ_MAIN  := $(if $(FUZZ),,$(OBJ)/lib/text/fuzz/replay.o)
FUZZ_LINK  := $(if $(FUZZ),-fsanitize=fuzzer)

.PHONY: all
all: $(BINS) $(PLUGINS)

.PHONY: help help-all
help:
	@cat mk/help-short.txt
help-all:
	@awk -f mk/help.awk mk/help.txt

# ---- Debian packages -------------------------------------------------------------------------------------------------

.PHONY: deps
deps:
	@$(if $(filter check,$(MAKECMDGOALS)),fixtures/packages/install.sh $(PACKAGES) mold || :,:)
	@fixtures/packages/install.sh $(if $(filter deps demo check,$(MAKECMDGOALS)),,--ask) $(PACKAGES)

# ---- what was built with what ----------------------------------------------------------------------------------------

# A .words file holds the words that its variable has now; its time changes only when they do. Objects depend on their
# flags, archives on the list of their members, so that neither other flags nor a removed source leaves stale output.
FLAGS_WORDS           = $(CC) $(CFLAGS) $(KCFLAGS)
CXXFLAGS_WORDS        = $(CXX) $(CXXFLAGS) $(CPPFLAGS) $(PROTOBUF_CFLAGS)
libkassay_WORDS      := $(LIB_OBJ)
$(foreach p,$(PROGRAMS),$(eval lib$(p)_WORDS := $(call obj_of,$(p))))

.PHONY: FORCE
.PRECIOUS: $(BUILD)/%.words
$(BUILD)/%.words: FORCE | deps
	$(shell mkdir -p $(@D))$(file >$@.new,$($*_WORDS))
	@if cmp -s $@.new $@; then rm -f $@.new; else mv $@.new $@; fi

# ---- message tables --------------------------------------------------------------------------------------------------

SCHEMA := $(sort $(wildcard lib/wire/schema/*.msg))
GEN    := $(BUILD)/gen/kw_messages.h $(BUILD)/gen/kw_tables.c

# A tool of the build: without sanitizers and coverage.
$(BUILD)/schemac: $(SCHEMAC) lib/wire/schemac/schemac.h $(BUILD)/FLAGS.words | deps
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(HOST_CC) -O1 -std=c11 -D_GNU_SOURCE $(WARN) -I. -o $@ $(SCHEMAC)

$(BUILD)/gen/stamp: $(BUILD)/schemac $(SCHEMA)
	@mkdir -p $(@D)
	$(call say,GEN,$(@D))
	$(Q)$(BUILD)/schemac -o $(@D) $(SCHEMA)
	@touch $@

$(GEN): $(BUILD)/gen/stamp ;

# ---- objects, programs, plugins --------------------------------------------------------------------------------------

# The first build of an object waits for the generated header; later ones know from their .d whether they include it.
$(OBJ)/%.o: %.c $(BUILD)/FLAGS.words | deps $(GEN)
	@mkdir -p $(@D)
	$(call say,CC,$@)
	$(Q)$(CC) $(CFLAGS) $(if $(and $(filter file,$(origin CFLAGS)),$(call unoptimized,$<)),-O0) $(KCFLAGS) -MMD -MP -c -o $@ $<

# The only C++ file. It is built without sanitizers, whose container checks misfire beside an uninstrumented libprotobuf.
CXXFLAGS ?= -O1 -g1
$(OBJ)/%.o: %.cc $(BUILD)/CXXFLAGS.words | deps
	@mkdir -p $(@D)
	$(call say,CXX,$@)
	$(Q)$(CXXFLAGS_WORDS) -std=c++17 -Wall -Wextra $(if $(WERROR),-Werror) -I. -MMD -MP -c -o $@ $<

# The page's style and script are embedded, which the compiler's dependencies do not say.
$(OBJ)/conformance/policy/cases.o: conformance/policy/cases.json
$(OBJ)/conformance/run/runner/control.o: conformance/run/runner/controls.json
$(OBJ)/conformance/report/html.o: $(wildcard conformance/report/page.*)

$(BUILD)/gen/%.o: $(BUILD)/gen/%.c $(BUILD)/FLAGS.words
	$(call say,CC,$@)
	$(Q)$(CC) $(CFLAGS) $(KCFLAGS) -MMD -MP -c -o $@ $<

$(BUILD)/%.a: $(BUILD)/%.words
	@rm -f $@
	$(call say,AR,$@)
	$(Q)$(AR) rcs $@ $(filter %.o,$^)

$(LIB_A): $(LIB_OBJ)

define program
$(BUILD)/lib$(1).a: $(call obj_of,$(1))

$(BUILD)/$(1): $(OBJ)/$(1)/main.o $(BUILD)/lib$(1).a $(LIB_A)
	$$(call link,-rdynamic $$($(1)_LIBS))

$(filter $(OBJ)/$(1)/%,$(PROG_TESTS)): %: %.o $(BUILD)/lib$(1).a $(LIB_A)
	$$(call link,-rdynamic $$(TEST_LIBS) $$($(1)_LIBS))

$(OBJ)/$(1)/fuzz/fuzz_%: $(OBJ)/$(1)/fuzz/fuzz_%.o $(FUZZ_MAIN) $(BUILD)/lib$(1).a $(LIB_A)
	$$(call link,$(FUZZ_LINK) -rdynamic $$($(1)_LIBS))
endef
$(foreach p,$(PROGRAMS),$(eval $(call program,$(p))))

define libtest
$(OBJ)/$(1)tests/test_%: $(OBJ)/$(1)tests/test_%.o $(LIB_A)
	$$(call link,$$(TEST_LIBS))

$(OBJ)/$(1)fuzz/fuzz_%: $(OBJ)/$(1)fuzz/fuzz_%.o $(FUZZ_MAIN) $(LIB_A)
	$$(call link,$(FUZZ_LINK))
endef
$(foreach d,$(sort $(dir $(wildcard lib/*/*.c))),$(eval $(call libtest,$(d))))

# A benchmark has all of its folder's other sources, and the pairs of lib/text/bench.
define bench
$(OBJ)/$(1)bench/bench_%: $(OBJ)/$(1)bench/bench_%.o $(call bench_obj,$(1)) $(LIB_A)
	$$(call link)
endef
bench_obj = $(patsubst %.c,$(OBJ)/%.o,$(filter-out $(wildcard $(1)bench/bench_*.c),$(wildcard $(1)bench/*.c lib/text/bench/*.c)))
$(foreach d,$(sort $(dir $(wildcard lib/*/*.c))),$(eval $(call bench,$(d))))

# Example plugins see nothing but the public headers.
$(BUILD)/plugins/%.so: fixtures/plugins/%.c $(HOOKS) $(BUILD)/FLAGS.words | deps
	@mkdir -p $(@D)
	$(call say,LD,$@)
	$(Q)$(CC) $(CFLAGS) -std=c11 $(WARN) -Ifakebroker/hooks -shared -fPIC -o $@ $<

# ---- tests -----------------------------------------------------------------------------------------------------------

# Until the runner has recorded durations, it starts these tests first, in this order.
LONGEST   := $(foreach name,stages compatibility python validations tasks grades baselines fakebroker suite differences \
	excuses tolerated_defects limits effects user_rules python_helper client restarts lost_records cost_workload \
	cost_load loadgen wrong_data launcher manual user_rules_kinds user_rules_mutants groups diff_families exit_table \
	every_record access_grades retries,$(filter %/test_$(name).sh,$(SH_TESTS)))
ALL_TESTS := $(LONGEST) $(filter-out $(LONGEST),$(SH_TESTS)) $(TESTS)
# ONLY_TESTS and SKIP_TESTS have names and patterns, such as test_gates.sh or lib/%.
tests_named = $(filter $(1) $(addprefix $(OBJ)/,$(1)) $(addprefix %/,$(1)),$(ALL_TESTS))
# With SINCE=COMMIT, the files that differ from it. Without, or if git does not know it, a pattern for all.
CHANGED   := $(if $(SINCE),$(shell git diff --name-only --no-renames $(SINCE) -- 2>/dev/null && \
	git ls-files --others --exclude-standard || echo %),%)
# A change to one of these programs needs its own tests, and the shared ones in fixtures. Every test needs the rest.
LEAVES    := loadgen conformance
AFFECTED  := $(if $(filter-out $(LEAVES:=/%) docs/% %.md,$(CHANGED)),%, \
	fixtures/% $(foreach leaf,$(LEAVES),$(if $(filter $(leaf)/%,$(CHANGED)),$(leaf)/%)))
SELECTED  := $(filter-out $(call tests_named,$(SKIP_TESTS)),$(call tests_named,$(or $(ONLY_TESTS),$(AFFECTED))))
SKIPPED   := $(filter-out $(SELECTED),$(ALL_TESTS))
run_tests  = BUILD=$(BUILD) LINK='$(CC) $(KLDFLAGS)' fixtures/scripts/run_tests.py --history $(BUILD)/test-history.json \
	$(if $(TEST_JOBS),--jobs $(TEST_JOBS)) $(if $(TEST_STALL),--stall $(TEST_STALL))

.PHONY: check check-failed
check check-failed: all tests
	$(if $(SKIPPED),@echo 'skipping $(words $(SKIPPED)) of $(words $(ALL_TESTS)) tests')
	@$(run_tests) $(ALL_TESTS) $(if $(filter check-failed,$@),--failed) --skip $(SKIPPED) \
		--objects $(OBJ) --all-of $(filter-out build% out/,$(wildcard */))

# TEST is the end of a test's path, such as test_gates.sh or wire/tests/test_batch.
REPEAT ?= 100
repeated = $(filter $(TEST) %/$(TEST),$(ALL_TESTS))
.PHONY: check-repeat
check-repeat: all $(if $(filter %.sh,$(repeated)),$(TEST_TOOLS),$(repeated))
	@$(run_tests) --repeat $(REPEAT) $(or $(repeated),$(error TEST='$(TEST)' names no test; try TEST=test_gates.sh))

# mold is optional. It links the 200 test programs several times as fast as ld.
# It is looked for once, at the first link, because `deps` may install it.
MOLD = $(eval MOLD := $$(shell $$(CC) -fuse-ld=mold -Wl,--version >/dev/null 2>&1 && echo -fuse-ld=mold))$(MOLD)
$(TESTS): private TEST_LINKER = $(if $(FUZZ),,$(MOLD))

.PHONY: tests
tests: $(filter-out $(SKIPPED),$(TESTS)) $(TEST_TOOLS)

# Sanitizers slow the tests down several times, so fewer run at once and each may take longer.
SLOW_TESTS = TEST_STALL=600 TEST_JOBS=$${TEST_JOBS:-$$((2 * $$(nproc)))}
.PHONY: check-san check-address check-thread
check-san:
	$(MAKE) check-address
	$(MAKE) check-thread
check-address:
	$(SLOW_TESTS) $(MAKE) check SAN=address,undefined
# ThreadSanitizer of gcc 12 cannot place its shadow where addresses are randomized by more than 28 bits.
check-thread:
	$$(setarch -R true 2>/dev/null && echo setarch -R) env $(SLOW_TESTS) $(MAKE) check SAN=thread

# Counts the allocations of the library.
$(OBJ)/lib/wire/tests/test_allocations: override LDFLAGS += -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
# Let them fail.
NO_MEMORY := $(addprefix $(OBJ)/,lib/wire/tests/test_no_memory fakebroker/tests/log/test_compact_memory \
	fakebroker/tests/cluster/test_cluster_memory loadgen/tests/test_wire_memory)
$(NO_MEMORY): $(OBJ)/lib/wire/tests/failing_malloc.o
$(NO_MEMORY): override LDFLAGS += -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc
$(OBJ)/lib/wire/tests/test_no_memory: override LDFLAGS += -Wl,--wrap=inflate

$(OBJ)/conformance/tests/diff/test_reduce: override LDFLAGS += -Wl,--wrap=kc_now_ms,--wrap=cf_play_reproduce,--wrap=cf_play_free
$(OBJ)/conformance/tests/inspect/test_paste: $(OBJ)/lib/wire/tests/random_message.o
$(OBJ)/conformance/tests/run/runner/test_simulation: $(OBJ)/conformance/tests/run/runner/simulator.o

# libavro is a second opinion in tests.
$(OBJ)/lib/payload/tests/test_avro $(OBJ)/lib/payload/fuzz/fuzz_avro: private LIB_LIBS += $(AVRO_LIBS)

$(TEST_TOOLS): %: %.o $(LIB_A)
	$(call link)

# Embedded files, which the compiler does not list as dependencies.
$(OBJ)/conformance/client/java.o: $(wildcard conformance/client/java/*.java)
$(OBJ)/conformance/report/program.o: conformance/report/program.java.in
$(OBJ)/loadgen/run/html.o: loadgen/run/page.css loadgen/run/page.js
$(OBJ)/loadgen/workload/workload.o: fixtures/scenarios/workload-mixed.json fixtures/scenarios/workload-churn.json

.PHONY: demo
demo: all
	@BUILD=$(BUILD) fixtures/scripts/demo.sh

.PHONY: clean
clean:
	rm -rf build build-*

include mk/check.mk mk/bench.mk mk/lint.mk mk/package.mk

# Named, so that make keeps them. With .SECONDARY instead, one missing test program makes GNU make 4.3 rebuild everything.
$(TESTS) $(BENCHES): %: %.o
$(LIB_A) $(PROGRAMS:%=$(BUILD)/lib%.a): %.a: %.words
$(FUZZ_MAIN) $(patsubst %.c,$(OBJ)/%.o,$(wildcard lib/*/bench/*.c)):

-include $(shell find $(BUILD) -name '*.d' -type f 2>/dev/null)
