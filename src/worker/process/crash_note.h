/*
 * worker/process/crash_note.h - identifies the message or job that crashed or stalled a worker.
 *
 * Before the worker parses a message or computes a step, it writes the identity of the message or
 * job to a memory-mapped file, and it clears the file afterward. A crash in between leaves the
 * identity behind, whereas a kill during a slow call leaves nothing.
 *
 * A message or job that stalls the worker (lease_guard.h) stays in the file until the lease is
 * renewed, because the worker may learn only later that the stall cost it the lease.
 *
 * Each worker keeps a lock on its own file, "crash.PID.START", in the state directory. A file that
 * can be locked therefore belongs to a dead worker.
 */
#ifndef WORKER_PROCESS_CRASH_NOTE_H
#define WORKER_PROCESS_CRASH_NOTE_H

#include "base/core/err.h"
#include "core/job/message.h"
#include "io/db/coordinator/coordinator.h"

struct crash_note;

/* Creates the directory if it is missing. Returns ST_INVALID if state_dir_open() rejects it or the
 * disk is full. The caller closes *out. */
enum status crash_note_open(const char *state_dir, struct crash_note **out, struct err *err);
void crash_note_close(struct crash_note *); /* removes the file; NULL is fine */

/* Notes the record if there is one, or else the job. NULL and 0 clear the note. */
void crash_note_set(struct crash_note *, const struct record *, int64_t job_no);

/* These four and crash_note_set() are safe to call from a signal handler. */

/* Adds CPU time to what is noted, and returns its total in ms; 0 if nothing is noted. */
int64_t crash_note_add_time(struct crash_note *, int64_t cpu_ms);
/* Keeps what is noted as the stall, unless an earlier stall took more CPU time. */
void crash_note_set_stall(struct crash_note *);
void crash_note_clear_stall(struct crash_note *);
bool crash_note_has_stall(const struct crash_note *);

/* Receives a crash that a dead worker left behind, and its unique @incident. Both are borrowed. */
typedef void crash_note_found_fn(void *owner, const struct crash *, const char *incident,
				 bool is_stall);
/* Calls back for each note of a dead worker, and removes their empty files. It blocks, but reads
 * only small local files. */
void crash_note_collect(struct crash_note *, crash_note_found_fn *, void *owner);
/* Removes the file of a crash that has been counted. */
void crash_note_forget(struct crash_note *, const char *incident);

#endif
