/*
 * tools/profile_test/cases.c - reads cases from critic-test.yaml, and saves them there.
 */
#include "cases.h"

#include "base/os/file.h"
#include "base/os/terminal.h"
#include "core/job/values.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <unistd.h>

#define DATA_WARNING "holds your jobs' data, except for private variables."
#define DATA_ADVICE "Keep it out of version control. `draftmill erase` does not reach it."

bool test_asks_about(const struct critic_test_case *text)
{
	return text->category.p || text->decision != CASE_CORRECTED;
}

int test_n_asked(const struct test_cases *cases)
{
	int n = 0;

	for (int i = 0; i < cases->n_text; i++)
		n += test_asks_about(&cases->text[i]);
	return n;
}

struct draft test_copy_draft(struct arena *a, const struct profile *profile,
			     const struct answer *text)
{
	struct answer copy;

	answer_join(a, profile, answer_split(a, profile, text).text, &copy);
	return draft_of_answer(&copy);
}

/* ---- cases from the file ---- */

static void put_error(void *term, const struct err *err)
{
	terminal_say(term, "{}\n", str_c(err->text));
}

/* The critic sees the profile's rules, so it would be right to fail a text that breaks one. */
static void warn_of_failed_checks(struct terminal *term, struct arena *a,
				  const struct profile *profile,
				  const struct critic_test_case *clean)
{
	const struct history h = {.arena = a, .job = clean->job, .profile = profile};
	struct draft d = clean->draft;

	history_check_draft(&h, &d);
	for (const struct check_result *r = d.result; r < d.result + d.n_result; r++)
		if (r->status == CHECK_FAILED)
			terminal_say(term, "{}: warning: the clean draft fails the check {}: {}\n",
				     str_c(clean->location), r->check->name, r->detail);
}

bool test_read_cases(struct context *ctx, const struct profile *profile, struct test_cases *cases)
{
	struct terminal term = TERMINAL(false);
	struct diagnostics errors = {.report = put_error, .owner = &term};
	const bool is_read = critic_test_read(ctx->a, ctx->profiles, profile, &cases->text,
					      &cases->n_text, &errors);

	for (int i = 0; is_read && i < cases->n_text; i++)
		if (!cases->text[i].category.p && cases->text[i].decision == CASE_NONE)
			warn_of_failed_checks(&term, ctx->a, profile, &cases->text[i]);
	terminal_print(&term);
	return is_read;
}

/* ---- saving the cases ---- */

/* An existing file may hold cases that a person wrote. */
void test_check_saving(struct context *ctx, const char *path)
{
	const char *directory = dirname((char *)arena_str(ctx->a, str_c(path)).p);

	if (access(path, F_OK) == 0)
		context_fail(ctx, EXIT_USAGE, "--save: %s exists; move it away first", path);
	if (file_make_directory(directory, &ctx->err) != ST_OK || access(directory, W_OK) != 0)
		context_fail(ctx, EXIT_IO, "--save: %s: %s", directory, strerror(errno));
}

void test_save_cases(struct context *ctx, const struct profile *profile,
		     const struct test_cases *cases, const char *path)
{
	struct buf text = BUF(FILE_BYTES_MAX); /* a larger file could not be read */
	struct terminal term = TERMINAL(false);
	int n = 0;

	buf_puts(&text, "# This file " DATA_WARNING "\n# " DATA_ADVICE "\n");
	for (int i = 0; i < cases->n_text; i++) {
		const size_t n_before = text.n;

		if (cases->text[i].category.p)
			continue;
		buf_str(&text, critic_test_entry(ctx->a, profile, cases->text, cases->n_text, i));
		n += text.n > n_before;
	}
	if (n == 0)
		context_fail(ctx, EXIT_DATA, "--save: the rows are too large for a file of 1 MiB");

	const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0 || write(fd, text.p, text.n) != (ssize_t)text.n || close(fd) != 0)
		context_fail(ctx, EXIT_IO, "--save: %s: %s", path, strerror(errno));
	buf_release(&text);
	terminal_printf(&term, "Saved %d of the %d drafts with their defects", n, cases->n_clean);
	terminal_say(&term, " in {}.\n", str_c(path));
	terminal_printf(&term, "Warning: this file " DATA_WARNING "\n" DATA_ADVICE "\n");
	terminal_print(&term);
}
