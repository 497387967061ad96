# The conformance suite on real brokers. All targets need a JDK 17 and Maven.

.PHONY: check-cluster check-settings broker-matrix
check-cluster check-settings broker-matrix: all
	@BUILD=$(BUILD) fixtures/scripts/check/$@.sh
