/* --config-rules SCOPE:NAME=JSON: an entry of a scenario's "configs" on the command line. */
#ifndef KASSAY_FAKEBROKER_CLI_CONFIG_RULES_H
#define KASSAY_FAKEBROKER_CLI_CONFIG_RULES_H

#include "fakebroker/cluster/cluster.h"
#include "lib/text/opt.h"

int fb_config_rules_add(struct fb_cluster *cluster, const struct kt_list *arguments, struct kt_err *err);

#endif
