/* An upgrade of a cluster to a release, and the findings about it. */
#ifndef KASSAY_CONFORMANCE_PREFLIGHT_UPGRADE_H
#define KASSAY_CONFORMANCE_PREFLIGHT_UPGRADE_H

#include "conformance/preflight/traffic.h"
#include "lib/config/hazards.h"

enum cf_severity { CF_BLOCKER, CF_REVIEW, CF_NOTE, CF_SEVERITIES };

struct cf_upgrade;

/* A row of the table in hazards.c. */
struct cf_hazard {
	const char *id;
	void (*condition)(struct cf_upgrade *upgrade); /* calls cf_found() for each affected resource */
	const char *config;			       /* NULL if the condition finds the names */
	const char *argument;			       /* its meaning depends on the condition */
	int since; /* applies to upgrades from an earlier version to this one or a later one; 0 for all upgrades */
	int fixed; /* the first version without the hazard; 0 if there is none */
	enum cf_severity severity;
	bool at_finalize; /* the effect begins when features are finalized, not when a node restarts */
	bool is_likely;	  /* a change to review that does harm unless something that preflight cannot see prevents it */
	bool is_advice;	  /* a change to review that following preflight's own advice avoids, so --strict ignores it */
	const struct fb_hazard *of_node; /* the row of lib/config/hazards.def that this one stands for, or NULL */
	const char *effect, *remedy;
};

/* A config that a remedy sets or deletes. */
struct cf_change {
	const struct cf_upgrade_finding *finding;
	const struct cf_upgrade_finding *command_in; /* for a dynamic config: the finding that prints its command */
	const struct cf_layer *layer;
	const char *name, *value;		/* a NULL value deletes */
	struct cf_change *next, *next_of_layer; /* `next` is of the same finding */
};

/* One cause: a hazard of one config, on any number of resources. */
struct cf_upgrade_finding {
	const struct cf_hazard *hazard;
	const char *config;
	const char *detail;			 /* about the first resource; may be NULL */
	json_t *resources, *cautions, *commands; /* ordered sets: the keys of an object */
	json_t *clients;			 /* the values of an object, as the result lists them */
	struct cf_change *changes, **changes_end;
	struct cf_upgrade_finding *next;
};

struct cf_upgrade {
	struct cf_snapshot *snapshot;
	struct cf_traffic traffic;
	const char *to; /* as the user wrote it */
	int version;	/* CF_KAFKA() of that */
	const struct fb_release *release;
	struct fb_configdefs *source; /* of the running release, or of the oldest one that the kit has */
	struct fb_configdefs *target;
	struct fb_configdefs *rules;		/* the target's definitions with those of --rules, or NULL */
	const char *bootstrap, *command_config; /* for remedies; the second may be NULL */
	struct cf_upgrade_finding *findings;
	struct cf_change **changes;	    /* the first of each layer, by the layer's index */
	struct kw_arena scratch;	    /* for the parts of one command; starts zeroed */
	const struct cf_hazard *hazard;	    /* the row that is being evaluated */
	struct cf_upgrade_finding *finding; /* the one that cf_found() last added to */
};

/* Evaluates the table of hazards, and records in the snapshot what could not be checked. */
void cf_upgrade_check(struct cf_upgrade *upgrade);
void cf_upgrade_fini(struct cf_upgrade *upgrade);

/* Adds a resource to the current hazard's finding for a config. */
void cf_found(struct cf_upgrade *upgrade, const char *config, const char *resource, const char *detail);
/* The same, with the setting as the detail. */
void cf_found_setting(struct cf_upgrade *upgrade, const struct cf_layer *layer, const char *name);
/* The same for a client. */
void cf_found_client(struct cf_upgrade *upgrade, const char *config, const struct cf_use *use, const char *detail);
/* Whether an earlier hazard has a finding for this config on this resource or, with NULL, on any. */
bool cf_is_explained(const struct cf_upgrade *upgrade, const char *config, const char *resource);

/* Text that lasts until the next cf_add_to_set(), which every function that adds to a finding calls. */
#define cf_scratch_text(upgrade, ...) cf_arena_text(&(upgrade)->scratch, __VA_ARGS__)
void cf_add_to_set(struct cf_upgrade *upgrade, json_t *set, const char *text);

/* remedies.c: these add to the remedy of the last finding. */

/* Sets a config in a layer, or with NULL deletes it. */
void cf_remedy_set(struct cf_upgrade *upgrade, const struct cf_layer *layer, const char *name, const char *value);
/* The same as a comment, for a command that would fail or do harm now. */
void cf_remedy_set_later(struct cf_upgrade *upgrade, const char *when, const struct cf_layer *layer, const char *name,
			 const char *value);
/* Renames a config in a node's file, without the need to know its value. */
void cf_remedy_rename(struct cf_upgrade *upgrade, const struct cf_server *node, const char *name, const char *new_name);
/* Runs a sed script on a node's file. */
void cf_remedy_edit(struct cf_upgrade *upgrade, const struct cf_server *node, const char *script);
/* Adds any command. Unless `when` is NULL, the command is a comment that begins with that condition. */
void cf_remedy_command(struct cf_upgrade *upgrade, const char *when, const char *command);
/* A command that runs one of Kafka's tools on the cluster, as scratch text. `subcommand` may be NULL. */
const char *cf_tool_command(struct cf_upgrade *upgrade, const char *tool, const char *subcommand,
			    const char *arguments);
/* Adds the commands for dynamic configs, which depend on all findings. */
void cf_remedies_finish(struct cf_upgrade *upgrade);

#endif
