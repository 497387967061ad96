/* --load and --incident: partitions that start with recorded data. */
#ifndef KASSAY_FAKEBROKER_CLI_LOAD_H
#define KASSAY_FAKEBROKER_CLI_LOAD_H

#include "fakebroker/cli/settings.h"
#include "fakebroker/cluster/cluster.h"

/* Creates the topics that the scenario has not, and reads the files. The cluster must not be serving yet. */
int fb_load(struct fb_cluster *cluster, const struct fb_settings *settings, struct kt_err *err);

#endif
