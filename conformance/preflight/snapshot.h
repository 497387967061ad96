/* What preflight knows of a cluster: its nodes, topics and features, and the configs that are set on each. */
#ifndef KASSAY_CONFORMANCE_PREFLIGHT_SNAPSHOT_H
#define KASSAY_CONFORMANCE_PREFLIGHT_SNAPSHOT_H

#include <jansson.h>

#include "lib/config/configdef.h"
#include "lib/config/features.h"
#include "lib/config/node_configs.h"

/* A Kafka version as one number, for comparisons. */
#define CF_KAFKA(major, minor, patch) ((major)*10000 + (minor)*100 + (patch))

#define CF_EACH(item, first) for (__typeof__(&*(first)) item = (first); item; item = item->next)

struct cf_setting {
	const char *name;
	const char *value; /* NULL if it is hidden: a secret, or a config that the running release does not define */
	struct cf_setting *next;
};

/* The places where a config can be set. Each overrides the earlier ones. */
enum cf_precedence { CF_IN_DEFAULTS, CF_IN_PROPERTIES, CF_IN_CLUSTER, CF_IN_BROKER, CF_IN_TOPIC };

struct cf_layer {
	enum cf_precedence place;
	size_t index;		/* its position in the list of layers */
	const char *resource;	/* "topic orders", "broker 1", "controller 3" or "cluster" */
	const char *entity;	/* the topic's name or the node's id */
	struct cf_server *node; /* NULL for a topic and for the cluster */
	struct cf_setting *settings;
	struct cf_layer *next;
};

struct cf_server {
	int32_t id;
	bool is_broker, is_controller;
	bool leads_quorum, was_dialed; /* the latter: on its controller listener */
	bool is_voter, is_caught_up;   /* the latter: a voter that follows the metadata log */
	bool is_known;		       /* all its static configs were read, from the node or from a whole file */
	const char *failure;	       /* why the node could not be read, or NULL */
	const char *file;	       /* from --properties, or NULL */
	const char *marked_name;       /* the config that follows a byte order mark in that file, or NULL */
	bool file_lacks_voters;	       /* that file is whole, and has no controller.quorum.voters */
	struct cf_layer defaults, properties, dynamic;
	struct cf_server *next;
};

/* A node that is still registered: an offline broker without replicas, or a controller that is not in the quorum. */
struct cf_retired_node {
	int32_t id;
	bool is_controller;
	struct cf_retired_node *next;
};

struct cf_known_partition {
	int32_t index;
	bool has_leader;
	int32_t replicas, in_sync; /* the sizes of the two lists of brokers; an offline replica is not in sync */
	int32_t *assignment, *isr;
};

struct cf_known_topic {
	struct cf_layer configs;
	int32_t partitions, replicas;	   /* 0 if Metadata does not list the topic */
	struct cf_known_partition *states; /* of the partitions; may be NULL */
	bool is_internal, is_read;
	struct cf_known_topic *next;
};

struct cf_snapshot {
	struct kw_arena arena; /* owns everything that is not JSON; arena.failed reports a lack of memory */
	int version;	       /* CF_KAFKA() of the oldest node, without its patch number; 0 if unknown */
	int newest_version;
	struct fb_levels features; /* as finalized */
	const char *cluster_id;	   /* may be NULL */
	bool uses_zookeeper, has_static_quorum, lists_fenced_brokers, lists_registered_controllers;
	struct cf_retired_node *retired;
	const char *voters;	 /* controller.quorum.voters of a running broker, or NULL */
	struct cf_server *nodes; /* by id */
	struct cf_known_topic *topics, **topics_end;
	struct cf_layer
		cluster; /* the dynamic defaults, and the first in the list of all layers but the built-in ones */
	struct cf_layer **layers_end;
	size_t layers;
	json_t *not_checked; /* [{"what", "how"}] */
	json_t *gaps;	     /* why the result is inconclusive, as the keys of an object */
};

/* A config's value, and the layer that sets it. Both are NULL if none does. */
struct cf_resolved {
	const char *value;
	const struct cf_layer *layer;
};

void cf_snapshot_init(struct cf_snapshot *snapshot);
void cf_snapshot_fini(struct cf_snapshot *snapshot);

/* Formats printable text into the arena. Returns "" without memory. */
const char *cf_arena_text(struct kw_arena *arena, const char *format, ...) __attribute__((format(printf, 2, 3)));
#define cf_snapshot_text(snapshot, ...) cf_arena_text(&(snapshot)->arena, __VA_ARGS__)
/* Records something that preflight cannot see, and the way to find out. */
void cf_snapshot_skip(struct cf_snapshot *snapshot, const char *what, const char *how);
/* The same for something that it should have seen, which makes the result inconclusive. */
void cf_snapshot_miss(struct cf_snapshot *snapshot, const char *what, const char *how);
/* The same, with a clause for the headline. */
void cf_snapshot_miss_as(struct cf_snapshot *snapshot, const char *gap, const char *what, const char *how);

struct cf_server *cf_snapshot_find_node(const struct cf_snapshot *snapshot, int32_t id);
/* Gives a node the broker or the controller role, and adds the node if it is new. NULL without memory. */
struct cf_server *cf_snapshot_add_node(struct cf_snapshot *snapshot, int32_t id, bool as_broker);
int cf_snapshot_count_brokers(const struct cf_snapshot *snapshot);
const struct cf_known_topic *cf_snapshot_find_topic(const struct cf_snapshot *snapshot, const char *name);
/* NULL without memory. */
struct cf_known_topic *cf_snapshot_add_topic(struct cf_snapshot *snapshot, struct kw_str name);

/* Adds or replaces a setting. A null value, or a reference to a config provider, is hidden and replaces nothing. */
void cf_snapshot_set(struct cf_snapshot *snapshot, struct cf_layer *layer, struct kw_str name, struct kw_str value);
struct cf_setting *cf_layer_find(const struct cf_layer *layer, const char *name);
enum fb_scope cf_layer_scope(const struct cf_layer *layer);
/* Whether a node reads a broker config. It ignores those with the prefix of a listener that it does not have. */
bool cf_layer_is_used(const struct cf_snapshot *snapshot, const struct cf_layer *layer, const char *name);

/* The strongest setting of a broker config on a node; built-in defaults do not count. */
struct cf_resolved cf_node_resolve(const struct cf_snapshot *snapshot, const struct cf_server *node, const char *name);
/* All those settings, each with its layer as the origin. */
struct fb_node_configs cf_node_configs(struct cf_snapshot *snapshot, const struct cf_server *node);
/* The same for a topic config that inherits the broker config `synonym`. A NULL topic has no configs of its own. */
struct cf_resolved cf_topic_resolve(const struct cf_snapshot *snapshot, const struct cf_known_topic *topic,
				    const struct cf_server *node, const char *name, const char *synonym);

/* `fallback` if the value is NULL or no integer. */
int64_t cf_value_number(const char *value, int64_t fallback);
/* Reads "3.9", "3.9.1" or "3.9-IV0". Returns 0 for any other text. */
int cf_kafka_version(const char *text);
/* "3.9" */
const char *cf_release_name(struct cf_snapshot *snapshot, int version);

#endif
