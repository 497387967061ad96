# The three proposals on Apache Kafka with the Java agent.
.PHONY: check-proposals
check-proposals: $(BUILD)/conformance
	@BUILD=$(BUILD) fixtures/scripts/check/check-proposals.sh
