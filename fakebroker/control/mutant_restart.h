/* The mutants that lose or corrupt state when a broker starts again, as a broker with a disk might. */
#ifndef KASSAY_FAKEBROKER_CONTROL_MUTANT_RESTART_H
#define KASSAY_FAKEBROKER_CONTROL_MUTANT_RESTART_H

#include "fakebroker/cluster/cluster.h"

/* Call it before a stopped broker starts, under no lock. It damages the state of all brokers. */
void fb_mutant_restart(struct fb_cluster *cluster);

#endif
