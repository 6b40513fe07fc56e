/*
 * worker/crash_note.h - finds out which message or job has crashed a worker.
 *
 * Before the worker parses a message or makes a step, it writes the name of the message or job into
 * a mapped file. Afterwards it clears the name. So a crash in between leaves the name, and a kill
 * during a slow call leaves none.
 *
 * Each worker has one file, "crash.PID.START", in the state directory. It holds a lock on it. A
 * file that can be locked belongs to a dead worker.
 */
#ifndef WORKER_CRASH_NOTE_H
#define WORKER_CRASH_NOTE_H

#include "base/err.h"
#include "db/fleet/fleet.h"
#include "loop/message.h"

struct crash_note;

/* Creates the directory if it is missing. ST_INVALID: state_dir_open() refuses it, or the disk
 * is full. The caller closes *out. */
enum status crash_note_open(const char *state_dir, struct crash_note **out,
			    struct err *err) MUST_CHECK;
void crash_note_close(struct crash_note *); /* removes the file; NULL is fine */

/* Notes the record if there is one, or else the job. NULL and 0 clear the note. */
void crash_note_set(struct crash_note *, const struct record *, int64_t job_no);

/* Gets a crash that a dead worker has left. @incident is unique to it. Both are borrowed. */
typedef void crash_note_found_fn(void *owner, const struct crash *, const char *incident);
/* Calls back for each note of a dead worker, and removes their empty files. It blocks, but reads
 * only small local files. */
void crash_note_collect(struct crash_note *, crash_note_found_fn *, void *owner);
/* Removes the file of a crash that is counted. */
void crash_note_forget(struct crash_note *, const char *incident);

#endif
