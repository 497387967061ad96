/* Sets up the listeners of all nodes from their configuration. */
#ifndef KASSAY_FAKEBROKER_CLI_LISTENERS_H
#define KASSAY_FAKEBROKER_CLI_LISTENERS_H

#include "fakebroker/cli/configure.h"
#include "fakebroker/cli/settings.h"
#include "fakebroker/cluster/cluster.h"

/* A broker's first listener must be usable; a further one that is not is skipped with a warning. */
int fb_read_listeners(struct fb_cluster *cluster, struct kt_err *err);
/* Creates the SCRAM users of the listeners' JAAS entries and of --add-scram. */
int fb_add_scram_users(struct fb_cluster *cluster, const struct fb_settings *settings, struct kt_err *err);
/* Fails if other hosts could get anonymously what needs a login: a proxy's credentials, or the control API. Call it
 * before any port is opened. */
int fb_check_exposure(const struct fb_cluster *cluster, const struct fb_settings *settings, struct kt_err *err);
/* The address on which the control API listens. */
const char *fb_control_host(const struct fb_cluster *cluster, const struct fb_settings *settings);
/* Binds their ports on cluster->server. */
int fb_open_listeners(struct fb_cluster *cluster, const struct fb_settings *settings, struct kt_err *err);
/* Applies advertised.listeners from --set and --node-set. A file's value may be a real broker's, and is not applied. */
int fb_read_advertised(struct fb_cluster *cluster, const struct fb_properties_files *files,
		       const struct fb_settings *settings, struct kt_err *err);

#endif
