/*
 * work/crash_note.h - who was in hand when a worker crashed. Before a message is parsed or a job is stepped, its name is written into a mapped file,
 * and cleared after; so a crash in between leaves the name, and a kill during a slow call leaves nothing.
 *
 * One file a worker, "crash.PID.BIRTH" in the state directory, locked while its worker lives: a file that can be locked belongs to the dead.
 */
#ifndef WORK_CRASH_NOTE_H
#define WORK_CRASH_NOTE_H

#include "base/err.h"
#include "loop/message.h"
#include "trail/fleet/fleet.h"

struct crash_note;

/* Creates the directory if it is missing. ST_INVALID: state_dir_open() refuses it, or the disk
 * is full. The caller closes *out. */
enum status crash_note_open(const char *state_dir, struct crash_note **out,
			    struct err *err) MUST_CHECK;
void crash_note_close(struct crash_note *); /* removes the file; NULL is fine */

/* The record, if there is one, else the job; NULL and 0: nothing in hand. */
void crash_note_set(struct crash_note *, const struct record *, int64_t job_no);

/* Files of dead workers with a name in them: for each @found; @incident is unique to the crash. crash_note_forget() once it is counted. Files without a name are removed.
 * Reads the directory and small files: local ones, so the loop does it itself. The crash's topic is borrowed for the call. */
typedef void crash_note_found_fn(void *owner, const struct crash *, const char *incident);
void crash_note_collect(struct crash_note *, crash_note_found_fn *, void *owner);
void crash_note_forget(struct crash_note *, const char *incident);

#endif
