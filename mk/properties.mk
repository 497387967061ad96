# fakebroker --check against Apache Kafka's own validation.
help::
	@echo 'make check-properties  fakebroker --check against KafkaConfig on 2,000 seeded files (needs a JDK)'

.PHONY: check-properties
check-properties: $(BUILD)/fakebroker
	@python3 fixtures/oracle/compare_properties.py $< "$$(fixtures/launchers/kafka.sh fetch)"

help::
	@echo 'make check-patterns  Java patterns against java.util.regex on 200,000 seeded patterns (needs a JDK)'

.PHONY: check-patterns
check-patterns: $(OBJ)/lib/text/tests/test_java_pattern
	@java fixtures/oracle/JavaPatterns.java 200000 | $< /dev/stdin
