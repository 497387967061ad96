# Fault injection with clients that `make check` does not have.

SOAK_SECONDS ?= 60
SEED ?= 1

.PHONY: check-helpers soak
check-helpers soak: export FAKEBROKER = $(abspath $(BUILD)/fakebroker)

check-helpers: $(BUILD)/fakebroker
	cd fixtures/helpers/go && test -z "$$(gofmt -l .)" && $(GO) vet && $(GO) test -count=1
	mvn -q -B -f fixtures/helpers/java test

soak: $(BUILD)/fakebroker
	@fixtures/packages/install.sh python3-kafka
	@PYTHONPATH=fixtures/helpers/python /usr/bin/python3 -B fixtures/scripts/check/soak.py $(SOAK_SECONDS) $(SEED)
