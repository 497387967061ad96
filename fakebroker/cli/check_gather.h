/* The values that --check has read, shared by check.c and check_values.c. */
#ifndef KASSAY_FAKEBROKER_CLI_CHECK_GATHER_H
#define KASSAY_FAKEBROKER_CLI_CHECK_GATHER_H

#include "fakebroker/cli/check.h"
#include "fakebroker/cli/configure.h"

/* Where a value was set. */
struct place {
	enum fb_scope scope;
	struct kw_str resource; /* "*": all brokers' static configuration */
	bool isStatic;
	struct kw_str name, value;
	bool given; /* by a properties file or an option, not by a description */
	const char *file, *option;
	int line;
	bool hidden;	/* it was not shown */
	bool inherited; /* by the topic or group, from a broker that the description does not name */
	struct place *next;
};

struct broker {
	int32_t id;
	bool known; /* what it has of static configuration */
};

struct gather {
	struct fb_check *check;
	struct fb_cluster *cluster;
	struct kw_arena *arena;
	struct place *places;		/* the last first */
	struct place *inherited;	/* likewise */
	bool by_files;			/* hook classes are not loaded */
	bool has_statics, has_dynamics; /* of brokers; they replace inherited values */
	bool has_resources, has_values; /* a description has headings, and values under them */
	bool has_defaults;		/* a description with --all shows which defaults apply */
	struct broker *brokers;		/* each once */
	size_t nbrokers;
	const struct fb_properties_files *files; /* that say which nodes there are; NULL: the cluster's */
	int32_t controller;			 /* whose view topics inherit from */
	struct kw_str *topics;			 /* of descriptions */
	size_t ntopics;
	const char *file; /* that is being read */
	struct kt_err *err;
};

/* Makes room for one more after the n elements of an array in the arena. NULL when out of memory. */
void *fb_check_grow(struct gather *g, void *v, size_t n, size_t size);
/* Names a layer in reports, as in "broker 1 static". NULL when out of memory. */
const char *fb_check_where(struct gather *g, enum fb_scope scope, struct kw_str resource, bool isStatic);
/* True if files or options give the node a value that is not empty. */
bool fb_check_is_set(struct gather *g, struct kw_str node, const char *name);

/* The rest return 0 or KT_ENOMEM. */

/* Adds an offender, and hides its value if it is a secret. */
int fb_check_add(struct gather *g, const struct fb_offender *offender);

/* Makes the value an offender, unless it already is one. */
int fb_check_reject(struct gather *g, const struct place *place, const char *message);

/* Lists a visible value as not checked. */
int fb_check_add_unchecked(struct gather *g, const struct place *place, const char *reason);
/* The same for a value that no check of a file can see. In a properties file it is only a note, unless a config rule
 * names it. */
int fb_check_add_unseen(struct gather *g, const struct place *place, const char *reason);

/* Applies Kafka's startup rules and the known hazards to the values that files and options give a node. */
int fb_check_startup_values(struct gather *g, struct kw_str node, bool fragment);

/* Checks the dynamic and inherited values of descriptions. */
int fb_check_described_values(struct gather *g);

#endif
