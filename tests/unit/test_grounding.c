/*
 * tests/unit/test_grounding.c - runs the check `grounding` on the mails of tests/data/grounding.
 * The README there describes their format. An honest mail must pass. An invention must fail at its
 * own span.
 */
#include "check_fixture.h"

#include "base/os/file.h"

#include <glob.h>

enum { ITEMS_MAX = 32, MAIL_BYTES_MAX = 16 << 10, HONEST = -1 };

struct tally {
	int honest, honest_failed, invented, invented_passed, unexpected;
};

static struct job_spec spec_of(struct str head)
{
	struct variable *variable = arena_array(arena, struct variable, ITEMS_MAX);
	struct source *source = arena_array(arena, struct source, ITEMS_MAX);
	struct str *rule = arena_array(arena, struct str, ITEMS_MAX), line, name;
	struct job_spec j = {.variable = variable, .sources = source, .constraint = rule};

	while (str_part(&head, "\n", &line)) {
		for (struct str item;
		     str_part(&line, " ; ", &item) && str_part(&item, ": ", &name);) {
			assert_non_null(item.p);
			if (str_is(name, "task"))
				j.task = item;
			else if (str_is(name, "language"))
				j.language_code = item;
			else if (str_is(name, "source"))
				source[j.n_source++].text = item;
			else if (str_is(name, "rule"))
				rule[j.n_constraint++] = item;
			else
				variable[j.n_variable++] = (struct variable){name, .value = item};
		}
	}
	j.language = str_is(j.language_code, "ja") ? LANG_JA : LANG_EN;
	return j;
}

/*
 * Returns the mail with invention number @chosen, and sets *span to it. The result is absent if
 * there is no such invention.
 */
static struct str email_of(struct str rest, int chosen, struct span *span, bool *is_known_miss)
{
	struct buf mail = BUF(MAIL_BYTES_MAX);
	struct str part, honest;
	int n = 0;

	while (str_part(&rest, "{", &part)) {
		buf_str(&mail, part);
		if (!str_part(&rest, "|", &honest) || !str_part(&rest, "}", &part))
			break;
		if (n == chosen) {
			*is_known_miss = str_starts(part, "?");
			part = str_sub(part, *is_known_miss, part.n);
			*span = (struct span){(int64_t)mail.n, (int64_t)part.n};
		}
		buf_str(&mail, n++ == chosen ? part : honest);
	}
	const struct str text = arena_take(arena, &mail);
	return chosen < n ? text : str_c(NULL);
}

static void run_case(struct str block, struct tally *t)
{
	const struct check check = check_of("\"type\": \"grounding\"");
	struct str head;

	assert_true(str_part(&block, "\n>", &head) && block.p);
	const struct job_spec j = spec_of(head);
	for (int i = HONEST;; i++) {
		bool is_known_miss = str_starts(block, "?");
		struct span span = {0, 0};
		struct checked checked = {.scratch = arena,
					  .text = email_of(block, i, &span, &is_known_miss)};
		struct check_result r;

		if (!checked.text.p)
			return;
		check_run(arena, &check, &j, &checked, &r);
		bool is_right = i == HONEST && r.status != CHECK_FAILED;
		for (int k = 0; k < r.n_span; k++)
			is_right |= span_overlap(r.span[k], span).n > 0;
		*(i == HONEST ? &t->honest : &t->invented) += 1;
		*(i == HONEST ? &t->honest_failed : &t->invented_passed) += !is_right;
		if (is_right != is_known_miss)
			continue;
		const struct str what = i == HONEST ? r.detail : span_text(checked.text, span);
		print_message("%.*s %s: %.*s\n", STR_ARG(j.task),
			      is_right	    ? "NO MISS"
			      : i == HONEST ? "RED"
					    : "GREEN",
			      STR_ARG(what));
		t->unexpected++;
	}
}

static void honest_emails_pass_and_inventions_failed(void **state)
{
	int unexpected = 0;
	glob_t files;

	assert_int_equal(glob("tests/data/grounding/*.txt", 0, NULL, &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		struct tally t = {.honest = 0};
		struct str rest, block;
		struct err err;

		assert_int_equal(file_read(arena, files.gl_pathv[i], &rest, &err), ST_OK);
		while (str_part(&rest, "\n==\n", &block))
			run_case(block, &t);
		print_message("%s: %d of %d honest mails failed, %d of %d inventions passed\n",
			      files.gl_pathv[i], t.honest_failed, t.honest, t.invented_passed,
			      t.invented);
		unexpected += t.unexpected;
	}
	globfree(&files);
	assert_int_equal(unexpected, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {T(honest_emails_pass_and_inventions_failed)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
