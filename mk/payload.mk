# lib/payload against other implementations.

# libavro is a second opinion in tests.
$(OBJ)/lib/payload/tests/test_avro $(OBJ)/lib/payload/fuzz/fuzz_avro: private LIB_LIBS += -lavro

PAYLOAD_TOOLS := $(addprefix $(OBJ)/lib/payload/tests/,json_suite)
$(PAYLOAD_TOOLS): %: %.o $(LIB_A)
	$(call link)

.PHONY: check-json-schema
check-json-schema: $(OBJ)/lib/payload/tests/json_suite
	@$< $(SUITE)
