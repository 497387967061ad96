/* Values of protocol fields that Kafka's message schemas do not name. */
#ifndef KASSAY_WIRE_CONSTANTS_H
#define KASSAY_WIRE_CONSTANTS_H

/* The timestamps with a special meaning in ListOffsets. */
enum {
	KW_LATEST_TIMESTAMP = -1,
	KW_EARLIEST_TIMESTAMP = -2,
	KW_MAX_TIMESTAMP = -3,
	KW_EARLIEST_LOCAL_TIMESTAMP = -4,
};

/* The configSource of DescribeConfigs. */
enum kw_config_source {
	KW_SOURCE_TOPIC = 1,
	KW_SOURCE_DYNAMIC_BROKER,
	KW_SOURCE_DYNAMIC_DEFAULT,
	KW_SOURCE_STATIC,
	KW_SOURCE_BUILT_IN,
	KW_SOURCE_CLIENT_METRICS = 7,
	KW_SOURCE_GROUP,
};

#endif
