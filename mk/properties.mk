# fakebroker --check against Apache Kafka's own validation.
.PHONY: check-properties
check-properties: $(BUILD)/fakebroker
	@python3 fixtures/oracle/compare_properties.py $< "$$(fixtures/launchers/kafka.sh fetch)"

.PHONY: check-patterns
check-patterns: $(OBJ)/lib/text/tests/test_java_pattern
	@java fixtures/oracle/JavaPatterns.java 200000 | $< /dev/stdin
