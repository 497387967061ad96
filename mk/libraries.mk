# The flags of the libraries, from pkg-config. PKG_CONFIG_PATH selects other installations.

PKG_CONFIG ?= pkg-config

# $(call once,NAME,COMMAND): runs the command when the variable is first used. A new machine has no pkg-config before
# `deps` has run, so only recipes may use these variables.
once = $(eval $(1) := $$(shell $$(2)))$($(1))

# Some distributions ship a library without its pkg-config file, so the fallback is the library of the module's name.
ask_libs = for module in $(1); do $(PKG_CONFIG) --libs $$module 2>/dev/null || echo -l$${module\#lib}; done | \
	sed 's/-lzlib/-lz/; s/-lavro-c/-lavro/'
# The compiler does not warn about system headers.
ask_cflags = for module in $(1); do $(PKG_CONFIG) --cflags $$module 2>/dev/null; done | sed -E 's/(^| )-I/ -isystem/g'

LIB_MODULES   := jansson zlib liblz4 libzstd snappy libisal libpcre2-8 libssl libcrypto libxxhash libunistring
EVENT_MODULES := libevent_core libevent_extra libevent_pthreads
# libcurl and libdw are loaded at run time, so only their headers are needed.
C_MODULES     := $(LIB_MODULES) $(EVENT_MODULES) rdkafka libpcap libcurl libdw cmocka avro-c

LIB_CFLAGS       = $(call once,LIB_CFLAGS,$(call ask_cflags,$(C_MODULES)))
MODULE_LIBS      = $(call once,MODULE_LIBS,$(call ask_libs,$(LIB_MODULES)))
LIB_LIBS         = $(MODULE_LIBS) -lm -ldl
fakebroker_LIBS  = $(call once,fakebroker_LIBS,$(call ask_libs,$(EVENT_MODULES)))
loadgen_LIBS     = $(call once,loadgen_LIBS,$(call ask_libs,rdkafka))
conformance_LIBS = $(call once,conformance_LIBS,$(call ask_libs,libpcap rdkafka))
TEST_LIBS        = $(call once,TEST_LIBS,$(call ask_libs,cmocka))
AVRO_LIBS        = $(call once,AVRO_LIBS,$(call ask_libs,avro-c))
PROTOBUF_CFLAGS  = $(call once,PROTOBUF_CFLAGS,$(call ask_cflags,protobuf jansson))
PROTOBUF_LIBS    = $(call once,PROTOBUF_LIBS,$(call ask_libs,protobuf))

# For lib/payload, which has no installed header. --as-needed drops them from programs that do not use it.
PAYLOAD_LIBS = $(PROTOBUF_LIBS) -lstdc++
# Loading the shared libprotobuf would add a fifth to a program's startup, so they have the static one, hidden from
# plugins. STATIC_PROTOBUF= links the shared one.
STATIC_PROTOBUF ?= $(wildcard $(shell $(PKG_CONFIG) --variable=libdir protobuf 2>/dev/null)/libprotobuf.a)
$(BUILD)/fakebroker $(BUILD)/conformance: private PAYLOAD_LIBS = -Wl,--exclude-libs,libprotobuf.a \
	$(patsubst -lprotobuf,$(or $(STATIC_PROTOBUF),-lprotobuf),$(PROTOBUF_LIBS)) -lstdc++
