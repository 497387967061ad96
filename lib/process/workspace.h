/* The port and the directory that a launcher gets in its environment. */
#ifndef KASSAY_PROCESS_WORKSPACE_H
#define KASSAY_PROCESS_WORKSPACE_H

#include "lib/text/err.h"

#define KX_PORT_VARIABLE "KASSAY_BROKER_PORT"
#define KX_DIR_VARIABLE "KASSAY_BROKER_DIR"

/* All zero is none. */
struct kx_workspace {
	int port;
	int reservation; /* a descriptor that keeps other runs from the port */
	char *root;	 /* a temporary directory that holds the broker's, and has room for the program's own files */
	char **environment; /* the two variables, and then the program's own */
};

/* KT_ESYS, KT_ENOMEM. kx_workspace_remove() is to be called whatever the outcome. */
int kx_workspace_create(struct kx_workspace *workspace, struct kt_err *err);
/* Whether the path leads to the launcher's directory. */
bool kx_workspace_is_dir(const struct kx_workspace *workspace, const char *path);
/* Whether the launcher has put anything into its directory. */
bool kx_workspace_has_data(const struct kx_workspace *workspace);
void kx_workspace_remove(struct kx_workspace *workspace);

#endif
