/*
 * work/crash_note.c - notes the current message or job in a mapped file, and reads dead workers' notes.
 * All access goes through the descriptor of the checked state directory.
 */
#include "crash_note.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "work/state_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { TOPIC_BYTES = 256 }; /* a topic's name has at most 249 */

struct page {	      /* the mapped file; read on the machine that wrote it */
	int64_t kind; /* 0 nothing, 1 a message, 2 a job; written last, cleared first */
	int64_t partition, offset_or_job;
	char topic[TOPIC_BYTES];
};

struct crash_note {
	DIR *dir;
	char file[NAME_MAX];
	int fd;
	struct page *page;
};

static enum status cannot_map(const char *path, int why, struct err *err)
{
	return err_set(
		err, ST_INVALID,
		"worker.state_dir %s: %s; make room, or name a directory that can be written", path,
		strerror(why));
}

static enum status map(struct crash_note *b, const char *path, struct err *err)
{
	b->fd = openat(dirfd(b->dir), b->file, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (b->fd < 0)
		return cannot_map(path, errno, err);
	int why = flock(b->fd, LOCK_EX | LOCK_NB) != 0 ? errno : 0;
	if (!why)
		why = posix_fallocate(b->fd, 0, sizeof(struct page)); /* leaves errno alone */
	if (!why) {
		b->page = mmap(NULL, sizeof(struct page), PROT_READ | PROT_WRITE, MAP_SHARED, b->fd,
			       0);
		why = b->page == MAP_FAILED ? errno : 0;
	}
	if (!why)
		return ST_OK;
	crash_note_forget(b, b->file);
	return cannot_map(path, why, err);
}

enum status crash_note_open(const char *state_dir, struct crash_note **out, struct err *err)
{
	struct crash_note *b = mem_new(struct crash_note);

	b->fd = -1;
	snprintf(b->file, sizeof(b->file), "crash.%d.%lld", (int)getpid(),
		 (long long)clock_unix_ms());
	if (state_dir_open(state_dir, &b->dir, err) == ST_OK && map(b, state_dir, err) == ST_OK) {
		*out = b;
		return ST_OK;
	}
	if (b->fd >= 0)
		close(b->fd);
	if (b->dir)
		closedir(b->dir);
	free(b);
	return ST_INVALID;
}

void crash_note_forget(struct crash_note *b, const char *incident)
{
	unlinkat(dirfd(b->dir), incident, 0);
}

void crash_note_close(struct crash_note *b)
{
	if (!b)
		return;
	crash_note_forget(b, b->file);
	munmap(b->page, sizeof(*b->page));
	close(b->fd);
	closedir(b->dir);
	free(b);
}

void crash_note_set(struct crash_note *b, const struct record *m, int64_t job_no)
{
	struct page *p = b->page;

	__atomic_store_n(&p->kind, 0, __ATOMIC_RELEASE);
	if (m) {
		const size_t n = m->topic.n < TOPIC_BYTES ? m->topic.n : TOPIC_BYTES - 1;

		memcpy(p->topic, m->topic.p, n);
		p->topic[n] = 0;
		p->partition = m->partition;
		p->offset_or_job = m->offset;
		__atomic_store_n(&p->kind, 1, __ATOMIC_RELEASE);
	} else if (job_no) {
		p->offset_or_job = job_no;
		__atomic_store_n(&p->kind, 2, __ATOMIC_RELEASE);
	}
}

/* ---- what the dead left ---- */

static void tell(struct crash_note *b, const struct page *p, const char *file,
		 crash_note_found_fn *found, void *owner)
{
	struct crash s = {.partition = (int32_t)p->partition, .offset = p->offset_or_job};

	if (p->kind != 1 && p->kind != 2) {
		crash_note_forget(b, file);
		return;
	}
	if (p->kind == 1)
		s.topic = (struct str){p->topic, strnlen(p->topic, TOPIC_BYTES)};
	found(owner, &s, file);
}

static void look(struct crash_note *b, const char *file, crash_note_found_fn *found, void *owner)
{
	const int fd = openat(dirfd(b->dir), file, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct page p;
	struct stat st;

	if (fd < 0)
		return;
	/* A starting worker locks its file before it gives it the size of a page. */
	if (fstat(fd, &st) == 0 && !state_dir_fault(&st) && st.st_size == sizeof(p) &&
	    flock(fd, LOCK_EX | LOCK_NB) == 0 && read(fd, &p, sizeof(p)) == sizeof(p))
		tell(b, &p, file, found, owner);
	close(fd);
}

void crash_note_collect(struct crash_note *b, crash_note_found_fn *found, void *owner)
{
	rewinddir(b->dir);
	for (const struct dirent *e; (e = readdir(b->dir));)
		if (strncmp(e->d_name, "crash.", 6) == 0 && strcmp(e->d_name, b->file) != 0)
			look(b, e->d_name, found, owner);
}
