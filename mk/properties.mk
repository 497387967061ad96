# fakebroker --check against Apache Kafka's own validation.
help::
	@echo 'make check-properties  fakebroker --check against KafkaConfig on 2,000 seeded files (needs a JDK)'

.PHONY: check-properties
check-properties: $(BUILD)/fakebroker
	@python3 fixtures/oracle/compare_properties.py $< "$$(fixtures/launchers/kafka.sh fetch)"
