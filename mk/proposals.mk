# The three proposals on Apache Kafka with the Java agent.
help::
	@echo 'make check-proposals  every proposal case on Kafka 4.4 with the agent; check-kafka runs most (needs a JDK)'

.PHONY: check-proposals
check-proposals: $(BUILD)/conformance
	@BUILD=$(BUILD) fixtures/scripts/check/check-proposals.sh
