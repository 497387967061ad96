/* Sets up proxy mode, and rejects the options and scenario members that do not apply to it. */
#ifndef KASSAY_FAKEBROKER_CLI_UPSTREAM_H
#define KASSAY_FAKEBROKER_CLI_UPSTREAM_H

#include "fakebroker/cli/scenario.h"
#include "fakebroker/cli/settings.h"

int fb_upstream_check_options(const struct fb_settings *settings, struct kt_err *err);
/* Turns a new cluster into a proxy. */
int fb_upstream_attach(struct fb_cluster *cluster, const struct fb_settings *settings,
		       const struct fb_scenario *scenario, struct kt_err *err);

#endif
