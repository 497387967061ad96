/* Cluster events, written as {NAME: {...}}: for POST /v1/events, a scenario's timeline and rules. */
#ifndef KASSAY_FAKEBROKER_RULES_EVENTS_H
#define KASSAY_FAKEBROKER_RULES_EVENTS_H

#include "fakebroker/cluster/cluster.h"
#include "lib/text/json.h"

/* Checks what does not depend on the cluster's state. Both return the code of the error in `event`. */
int fb_event_check(struct fb_cluster *cluster, struct kt_obj *event);
/* One at a time (fb_scheduler_pause), under no lock and on no event loop. If the controller rejects the
 * event, the object `rejection`, which may be NULL, gets Kafka's "code", "errorCode" and "errorMessage". */
int fb_event_run(struct fb_cluster *cluster, struct kt_obj *event, json_t *rejection);
/* [{"name", "example", "help"}] */
json_t *fb_events_json(void);

/* Reads the members "config" and "release" for a broker's start. The caller frees out->changes. */
void fb_node_changes_read(struct kt_obj *obj, struct fb_node_changes *out);

#endif
