# Applications on fakebroker: the same client programs on Apache Kafka.
help::
	@echo 'make check-clients-kafka  the applications of check-clients on Apache Kafka'

.PHONY: check-clients-kafka
check-clients-kafka:
	@BROKER=kafka fixtures/scripts/check/check-clients.sh
