/*
 * batch/rerun/background.h - the background task with which workers advance reruns.
 */
#ifndef RERUN_BACKGROUND_H
#define RERUN_BACKGROUND_H

#include "worker/worker.h"

/* Takes turns among the reruns that no command is advancing, one chunk at a time, until none is due
 * or something fails, which it logs. A chunk is one transaction, so it needs no fence. */
background_task rerun_advance_due;

#endif
