/* tests/unit/jobfile_fixture.h - reads an export with a profile, and describes each result. */
#ifndef TESTS_JOBFILE_FIXTURE_H
#define TESTS_JOBFILE_FIXTURE_H

#include "batch/files/jobfile.h"
#include "common.h"
#include "golden.h"
#include "profile_fixture.h"

#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

/* Profiles and jobs of the tests about grouped rows. */
#define INVOICES                                                                                   \
	"input: {id: No, group_rows: true, continuation_rows: true}, "                             \
	"variables: {due: {type: string, from: Due}, "                                             \
	"items: {type: list, items: {name: {type: string, from: Item}}}}"
#define TEA_AND_CUPS                                                                               \
	"{'id':'7','variables':{'due':'May','items':[{'name':'Tea'},{'name':'Cups'}]}}\n"
#define PANS "{'id':'8','variables':{'due':'June','items':[{'name':'Pans'}]}}\n"
#define OPEN                                                                                       \
	"variables: {open: {type: list, items: {type: string, from: Open}}, "                      \
	"nos: {type: list, items: {type: string, from: Invoice}}}"
#define ANN "2|{'id':'Ann','variables':{'open':['10.00','20.00'],'nos':['R-1','R-2']}}\n"

static struct arena *a;
static const struct profile *profile;
static enum row_format format;
/* Of the last input: jobfile_is_whole(), and for each result "JOB", or its identities and its
 * error. "+N" says that it stands for N rows, and "-N" that the filter dropped N of them. */
static bool is_whole;
static const char *accounts;

static inline int set_up(void **state)
{
	a = arena_new();
	profile = NULL;
	format = FORMAT_DETECTED;
	return 0;
}

static inline int tear_down(void **state)
{
	arena_free(a);
	return 0;
}

static inline void use(const char *yaml)
{
	assert_string_equal(profile_from_yaml(a, yaml, &profile), "");
}

static inline void put_account(struct buf *out, enum jobfile_result result,
			       const struct jobfile_line *line)
{
	if (result == JOBFILE_NOTE)
		return;
	buf_puts(out, out->n ? " " : "");
	for (size_t i = 0; i < 2; i++)
		for (size_t k = 0; k < line->identity[i].n; k++)
			if (line->identity[i].p[k] != '"')
				buf_putc(out, line->identity[i].p[k]);
	buf_printf(out, "%s+%d", result == JOBFILE_JOB ? "JOB" : line->error, line->n_rows);
	if (line->n_filtered)
		buf_printf(out, "-%d", line->n_filtered);
}

/* Returns a line for each result: "ROW|message" with ' for ", or "ROW!error". The explanations and
 * the notes go into the golden file, under @key. */
static inline const char *read_paths(const char *const *path, int n, struct str key)
{
	struct jobfile *jobs = jobfile_open(&(struct jobfile_options){
		path, n, format, profile, .day = STR_OF("2026-12-30"), .is_unbound = true});
	struct buf got = BUF(4 << 20), account = BUF(4 << 20);
	struct jobfile_line line;
	enum jobfile_result result;

	while ((result = jobfile_next(jobs, NULL, &line)) != JOBFILE_END) {
		put_account(&account, result, &line);
		if (result == JOBFILE_JOB) {
			buf_printf(&got, "%lld|", (long long)line.row_no);
			for (size_t i = 0; i < line.text.n; i++)
				buf_putc(&got, line.text.p[i] == '"' ? '\'' : line.text.p[i]);
			buf_putc(&got, '\n');
			continue;
		}
		if (result != JOBFILE_NOTE)
			buf_printf(&got, "%lld!%s\n", (long long)line.row_no, line.error);
		if (key.p)
			golden_add_str(key, str_c(line.why.text));
	}
	is_whole = jobfile_is_whole(jobs);
	accounts = arena_take(a, &account).p;
	jobfile_close(jobs);
	return arena_take(a, &got).p;
}

static inline const char *read_files(const struct str *content, int n)
{
	const char *path[2];
	int fd[2];

	for (int i = 0; i < n; i++) {
		fd[i] = memfd_create("export", 0);
		assert_int_equal(write(fd[i], content[i].p, content[i].n), content[i].n);
		path[i] = arena_printf(a, "/dev/fd/%d", fd[i]).p;
	}
	const char *got = read_paths(path, n, n == 1 ? str_cut(content[0], 200) : str_c(NULL));

	for (int i = 0; i < n; i++)
		close(fd[i]);
	return got;
}

#define ASSERT_READ(text, want) assert_string_equal(read_files(&STR_OF(text), 1), (want))

/* @lines have ' for ". */
static inline void assert_json(const char *lines, const char *want)
{
	const struct str text = str_c(with_double_quotes(a, lines));

	assert_string_equal(read_files(&text, 1), want);
}

#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

#endif
