/*
 * worker/process/crash_note.c - records the current message or job in a memory-mapped file, and
 * reads the notes of dead workers. All access goes through the descriptor of the validated state
 * directory.
 */
#include "crash_note.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "worker/process/state_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_PREFIX "crash."

enum { TOPIC_BYTES = 256 }; /* a topic name has at most 249 bytes */
enum { NOTED_NOTHING, NOTED_MESSAGE, NOTED_JOB };

struct entry {
	int64_t kind; /* NOTED_...; it is cleared first and written last */
	int64_t partition, offset_or_job;
	int64_t cpu_ms;
	char topic[TOPIC_BYTES];
};

/* The file is read only on the machine that wrote it, so byte order does not matter. */
struct contents {
	struct entry current, stall;
};

struct crash_note {
	DIR *dir;
	char file[NAME_MAX];
	int fd;
	struct contents *mapped;
};

static enum status cannot_map(const char *path, int error_no, struct err *err)
{
	return err_set(err, ST_INVALID,
		       "worker.state_dir %s: %s; free some disk space, or choose a "
		       "writable directory",
		       path, strerror(error_no));
}

static enum status map(struct crash_note *note, const char *path, struct err *err)
{
	note->fd =
		openat(dirfd(note->dir), note->file, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (note->fd < 0)
		return cannot_map(path, errno, err);
	int error_no = flock(note->fd, LOCK_EX | LOCK_NB) != 0 ? errno : 0;
	if (!error_no)
		error_no = posix_fallocate(note->fd, 0,
					   sizeof(struct contents)); /* leaves errno alone */
	if (!error_no) {
		note->mapped = mmap(nullptr, sizeof(struct contents), PROT_READ | PROT_WRITE,
				    MAP_SHARED, note->fd, 0);
		error_no = note->mapped == MAP_FAILED ? errno : 0;
	}
	if (!error_no)
		return ST_OK;
	crash_note_forget(note, note->file);
	return cannot_map(path, error_no, err);
}

enum status crash_note_open(const char *state_dir, struct crash_note **out, struct err *err)
{
	struct crash_note *note = mem_new(struct crash_note);

	note->fd = -1;
	snprintf(note->file, sizeof(note->file), FILE_PREFIX "%d.%lld", (int)getpid(),
		 (long long)clock_unix_ms());
	if (state_dir_open(state_dir, &note->dir, err) == ST_OK &&
	    map(note, state_dir, err) == ST_OK) {
		*out = note;
		return ST_OK;
	}
	if (note->fd >= 0)
		close(note->fd);
	if (note->dir)
		closedir(note->dir);
	free(note);
	return ST_INVALID;
}

void crash_note_forget(struct crash_note *note, const char *incident)
{
	unlinkat(dirfd(note->dir), incident, 0);
}

void crash_note_close(struct crash_note *note)
{
	if (!note)
		return;
	crash_note_forget(note, note->file);
	munmap(note->mapped, sizeof(*note->mapped));
	close(note->fd);
	closedir(note->dir);
	free(note);
}

void crash_note_set(struct crash_note *note, const struct record *m, int64_t job_no)
{
	struct entry *p = &note->mapped->current;

	__atomic_store_n(&p->kind, NOTED_NOTHING, __ATOMIC_RELEASE);
	p->cpu_ms = 0;
	if (m) {
		const size_t n = m->topic.n < TOPIC_BYTES ? m->topic.n : TOPIC_BYTES - 1;

		memcpy(p->topic, m->topic.p, n);
		p->topic[n] = 0;
		p->partition = m->partition;
		p->offset_or_job = m->offset;
		__atomic_store_n(&p->kind, NOTED_MESSAGE, __ATOMIC_RELEASE);
	} else if (job_no) {
		p->offset_or_job = job_no;
		__atomic_store_n(&p->kind, NOTED_JOB, __ATOMIC_RELEASE);
	}
}

/* ---- stalls ---- */

int64_t crash_note_add_time(struct crash_note *note, int64_t cpu_ms)
{
	struct entry *current = &note->mapped->current;

	return current->kind == NOTED_NOTHING ? 0 : (current->cpu_ms += cpu_ms);
}

void crash_note_set_stall(struct crash_note *note)
{
	struct contents *p = note->mapped;

	if (!crash_note_has_stall(note) || p->current.cpu_ms > p->stall.cpu_ms)
		p->stall = p->current;
}

void crash_note_clear_stall(struct crash_note *note)
{
	note->mapped->stall.kind = NOTED_NOTHING;
}

bool crash_note_has_stall(const struct crash_note *note)
{
	return note->mapped->stall.kind != NOTED_NOTHING;
}

/* ---- the notes of dead workers ---- */

static void report(struct crash_note *note, const struct contents *contents, const char *file,
		   crash_note_found_fn *found, void *owner)
{
	const bool is_stall = contents->stall.kind != NOTED_NOTHING;
	const struct entry *p = is_stall ? &contents->stall : &contents->current;
	struct crash crash = {.partition = (int32_t)p->partition, .offset = p->offset_or_job};

	if (p->kind != NOTED_MESSAGE && p->kind != NOTED_JOB) {
		crash_note_forget(note, file);
		return;
	}
	if (p->kind == NOTED_MESSAGE)
		crash.topic = (struct str){p->topic, strnlen(p->topic, TOPIC_BYTES)};
	found(owner, &crash, file, is_stall);
}

static void read_if_dead(struct crash_note *note, const char *file, crash_note_found_fn *found,
			 void *owner)
{
	const int fd =
		openat(dirfd(note->dir), file, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct contents p;
	struct stat st;

	if (fd < 0)
		return;
	/* Check the size first: a starting worker locks its file before it allocates it. */
	if (fstat(fd, &st) == 0 && !state_dir_error(&st) && st.st_size == sizeof(p) &&
	    flock(fd, LOCK_EX | LOCK_NB) == 0 && read(fd, &p, sizeof(p)) == sizeof(p))
		report(note, &p, file, found, owner);
	close(fd);
}

void crash_note_collect(struct crash_note *note, crash_note_found_fn *found, void *owner)
{
	rewinddir(note->dir);
	for (const struct dirent *e; (e = readdir(note->dir));)
		if (str_starts(str_c(e->d_name), FILE_PREFIX) && strcmp(e->d_name, note->file) != 0)
			read_if_dead(note, e->d_name, found, owner);
}
