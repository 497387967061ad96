# The conformance suite on real brokers. All targets need a JDK 17 and Maven.

help::
	@echo 'make check-cluster  the suite and verified load on a secured three-broker Kafka, which must stay unchanged'
	@echo 'make check-settings the suite on Kafka with random broker settings; ROUNDS=2, SEED='
	@echo 'make broker-matrix  the suite on Kafka 3.9 to 4.4, fakebroker, kfake and the librdkafka mock (needs Go)'

.PHONY: check-cluster check-settings broker-matrix
check-cluster check-settings broker-matrix: all
	@BUILD=$(BUILD) fixtures/scripts/check/$@.sh
