/*
 * tests/unit/worker/test_crash_note.c - a crash records which message or job was being processed. A
 * clean shutdown or a kill between two steps does not.
 */
#include "golden.h"
#include "patience.h"
#include "worker/process/crash_note.h"

#include <dirent.h>
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

struct fixture {
	char dir[64];
	struct crash_note *crash_note; /* of the worker that looks for crashes */
	char reported[512]; /* "TOPIC/PARTITION/OFFSET " or "JOB " for each crash found */
	char incident[256]; /* of the last crash found */
};

static void on_found(void *owner, const struct crash *s, const char *incident, bool is_stall)
{
	struct fixture *w = owner;
	const size_t n = strlen(w->reported);

	if (s->topic.p)
		snprintf(w->reported + n, sizeof(w->reported) - n, "%.*s/%d/%lld ",
			 STR_ARG(s->topic), (int)s->partition, (long long)s->offset);
	else
		snprintf(w->reported + n, sizeof(w->reported) - n, "%lld ", (long long)s->offset);
	snprintf(w->incident, sizeof(w->incident), "%s", incident);
}

static int setup(void **state)
{
	struct fixture *w = calloc(1, sizeof(*w));
	struct err err;

	snprintf(w->dir, sizeof(w->dir), "/tmp/draftmill-note-XXXXXX");
	if (!mkdtemp(w->dir) || crash_note_open(w->dir, &w->crash_note, &err) != ST_OK)
		return -1;
	*state = w;
	return 0;
}

static int n_files(const struct fixture *w)
{
	DIR *d = opendir(w->dir);
	int n = 0;

	assert_non_null(d);
	for (const struct dirent *e; (e = readdir(d));)
		n += e->d_name[0] != '.';
	closedir(d);
	return n;
}

static int teardown(void **state)
{
	struct fixture *w = *state;
	int n;

	crash_note_close(w->crash_note);
	n = n_files(w); /* each test collects its crashes, so no file is left */
	if (n || rmdir(w->dir) != 0)
		return -1;
	free(w);
	return 0;
}

static void collect(struct fixture *w)
{
	w->reported[0] = 0;
	crash_note_collect(w->crash_note, on_found, w);
}

/* What another worker does before it dies. */
typedef void crash_fn(struct crash_note *);

static void run_and_crash(const struct fixture *w, crash_fn *crash)
{
	struct crash_note *b;
	struct err err;
	int status;
	pid_t pid = fork();

	if (pid == 0) {
		if (crash_note_open(w->dir, &b, &err) != ST_OK)
			_exit(1);
		crash(b);
		kill(getpid(), SIGKILL);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_true(WIFSIGNALED(status));
}

static const struct record message = {
	.topic = STR("draftmill.jobs"), .partition = 3, .offset = 1LL << 40};

static void die_parsing(struct crash_note *b)
{
	crash_note_set(b, NULL, 9);
	crash_note_set(b, &message, 0);
}

static void die_stepping(struct crash_note *b)
{
	crash_note_set(b, &message, 0);
	crash_note_set(b, NULL, 77);
}

static void die_waiting(struct crash_note *b)
{
	crash_note_set(b, &message, 0);
	crash_note_set(b, NULL, 0);
}

static void a_crash_names_the_current_message(void **state)
{
	struct fixture *w = *state;

	run_and_crash(w, die_parsing);
	collect(w);
	assert_string_equal(w->reported, "draftmill.jobs/3/1099511627776 ");
	crash_note_forget(w->crash_note, w->incident);
}

static void a_kill_between_steps_names_nothing(void **state)
{
	struct fixture *w = *state;

	run_and_crash(w, die_waiting);
	assert_int_equal(n_files(w), 2);
	collect(w);
	assert_string_equal(w->reported, "");
	assert_int_equal(n_files(w), 1); /* the dead worker's file is removed */
}

/* Storing the crash count may fail, so the crash is reported until the caller forgets it. */
static void a_crash_is_reported_until_it_is_forgotten(void **state)
{
	struct fixture *w = *state;
	char first[256];

	run_and_crash(w, die_stepping);
	collect(w);
	strcpy(first, w->incident);
	collect(w);
	assert_string_equal(w->reported, "77 ");
	assert_string_equal(w->incident, first);
	crash_note_forget(w->crash_note, first);
	collect(w);
	assert_string_equal(w->reported, "");
}

static void each_crash_of_a_job_is_a_separate_incident(void **state)
{
	struct fixture *w = *state;
	char first[256];

	run_and_crash(w, die_stepping);
	collect(w);
	strcpy(first, w->incident);
	crash_note_forget(w->crash_note, first);
	run_and_crash(w, die_stepping);
	collect(w);
	assert_string_not_equal(w->incident, first);
	crash_note_forget(w->crash_note, w->incident);
}

/* The file of a live worker stays locked, even against another reader in the same process. */
static void notes_of_live_workers_are_skipped(void **state)
{
	struct fixture *w = *state;
	struct crash_note *other;
	struct err err;

	usleep(2000); /* file names contain the time in milliseconds */
	assert_int_equal(crash_note_open(w->dir, &other, &err), ST_OK);
	crash_note_set(other, NULL, 5);
	crash_note_set(w->crash_note, NULL, 6);
	collect(w);
	assert_string_equal(w->reported, "");
	assert_int_equal(n_files(w), 2);
	crash_note_close(other);
	assert_int_equal(n_files(w), 1);
}

static void other_files_are_left_alone(void **state)
{
	struct fixture *w = *state;
	char path[128];
	FILE *f;

	snprintf(path, sizeof(path), "%s/notes.txt", w->dir);
	f = fopen(path, "w");
	assert_non_null(f);
	fputs("not of a worker, and long enough to be read as one\n", f);
	fclose(f);
	collect(w);
	assert_string_equal(w->reported, "");
	assert_int_equal(n_files(w), 2);
	unlink(path);
}

static void the_error_names_a_directory_that_cannot_be_created(void **state)
{
	struct crash_note *none = NULL;
	const char *dir = "/proc/missing/deeper";
	struct err err = {0};

	assert_int_equal(crash_note_open(dir, &none, &err), ST_INVALID);
	assert_null(none);
	assert_non_null(strstr(err.text, dir));
	assert_non_null(strstr(err.text, "worker.state_dir"));
}

/* A file size limit simulates a full disk. */
static void a_full_disk_is_reported_and_leaves_no_file(void **state)
{
	struct fixture *w = *state;
	struct crash_note *none = NULL;
	char dir[128];
	struct rlimit old, full;
	struct err err = {0};

	snprintf(dir, sizeof(dir), "%s/full", w->dir);
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &old), 0);
	full = (struct rlimit){0, old.rlim_max};
	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &full), 0);
	const enum status status = crash_note_open(dir, &none, &err);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &old), 0);
	assert_int_equal(status, ST_INVALID);
	assert_non_null(strstr(err.text, strerror(EFBIG)));
	golden_mask(w->dir, "DIR");
	golden_add(__func__, err.text);
	assert_int_equal(rmdir(dir), 0);
}

static void shell(const struct fixture *w, const char *script)
{
	char command[512];

	snprintf(command, sizeof(command), "set -e; cd %s; %s", w->dir, script);
	assert_int_equal(system(command), 0);
}

/*
 * Runs @script on the private directory a/state, then opens it. Returns the error, which must name
 * @culprit. If that is NULL, there must be no error.
 */
static struct err opens_after(const struct fixture *w, const char *script, const char *culprit)
{
	struct crash_note *b = NULL;
	struct err err = {0};
	char dir[128];

	snprintf(dir, sizeof(dir), "%s/a/state", w->dir);
	shell(w, "mkdir -p a/state");
	shell(w, script);
	const enum status status = crash_note_open(dir, &b, &err);
	crash_note_close(b);
	shell(w, "rm -rf a");
	if (culprit ? status != ST_INVALID || !strstr(err.text, culprit) : status != ST_OK)
		fail_msg("after `%s`: \"%s\"", script, err.text);
	return err;
}

static void is_rejected_after(const struct fixture *w, const char *script, const char *culprit)
{
	const struct err err = opens_after(w, script, culprit);

	golden_mask(w->dir, "DIR");
	golden_add(script, err.text);
}

static void a_directory_writable_by_others_is_rejected(void **state)
{
	is_rejected_after(*state, "chmod 1777 a/state", "/a/state ");
	is_rejected_after(*state, "chmod 770 a/state", "/a/state ");
	is_rejected_after(*state, "chmod 777 a", "/a ");
	is_rejected_after(*state, "cd a; mkdir -m 777 b; mv state b; ln -s $PWD/b/state", "/a/b ");
	is_rejected_after(*state, "cd a/state; touch x; chmod 666 x", "/x ");
	is_rejected_after(*state, "mkfifo a/state/x", "/x ");
	is_rejected_after(*state, "ln -s /dev/zero a/state/x", "/x ");
	is_rejected_after(*state, "touch a/x; ln a/x a/state", "/x ");
	is_rejected_after(*state, "rmdir a/state; mkfifo a/state", strerror(ENOTDIR));
	is_rejected_after(*state, "rmdir a/state; ln -s state a/state", strerror(ELOOP));
	opens_after(*state, "chmod 1777 a", NULL);
	opens_after(*state, "rm -r a", NULL);
	/* systemd creates this layout for a DynamicUser. */
	opens_after(*state, "cd a; mkdir private; mv state private; ln -s private/state", NULL);
}

/* Only root can run this, so its messages stay out of the golden file. */
static void files_owned_by_another_user_are_rejected(void **state)
{
	if (geteuid() != 0) {
		printf("# only root can give a file to another user\n");
		skip();
	}
	opens_after(*state, "chown 1234 a/state", "/a/state ");
	opens_after(*state, "chown 1234 a", "/a ");
	opens_after(*state, "touch a/state/x; chown 1234 a/state/x", "/x ");
	opens_after(*state, "cd a; mv state b; ln -s b state; chown -h 1234 state", "/a/state ");
}

static void files_planted_later_are_ignored(void **state)
{
	struct fixture *w = *state;

	run_and_crash(w, die_stepping);
	collect(w);
	setenv("NOTE", w->incident, 1);
	shell(w, "mv $NOTE x; ln -s x crash.1.1; cp x y; ln y crash.1.2; mkfifo crash.1.3; "
		 "install -m 666 x crash.1.4; cat x x >crash.1.5; mkdir crash.1.6");
	alarm(PATIENCE_MS / 1000); /* a fifo must not block */
	collect(w);
	alarm(0);
	shell(w, "rm -r x y crash.1.?");
	assert_string_equal(w->reported, "");
}

static void a_directory_swapped_in_later_is_not_read(void **state)
{
	struct fixture *w = *state;

	shell(w, "mv $PWD $PWD.ours");
	run_and_crash(w, die_stepping);
	collect(w);
	shell(w, "rm -r $PWD; mv $PWD.ours $PWD");
	assert_string_equal(w->reported, "");
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_crash_names_the_current_message),
		TEST(a_kill_between_steps_names_nothing),
		TEST(a_crash_is_reported_until_it_is_forgotten),
		TEST(each_crash_of_a_job_is_a_separate_incident),
		TEST(notes_of_live_workers_are_skipped),
		TEST(other_files_are_left_alone),
		TEST(the_error_names_a_directory_that_cannot_be_created),
		TEST(a_full_disk_is_reported_and_leaves_no_file),
		TEST(a_directory_writable_by_others_is_rejected),
		TEST(files_owned_by_another_user_are_rejected),
		TEST(a_directory_swapped_in_later_is_not_read),
		TEST(files_planted_later_are_ignored),
	};

	umask(077);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
