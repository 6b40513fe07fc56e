/*
 * tests/unit/history_fixture.c - builds the history of one job for the tests of prompts, responses
 * and edits.
 */
#include "core/job/anchor.h"
#include "core/loop/prompt.h"
#include "core/loop/refinement.h"

#include "../lib/loop_case.h"
#include "history_fixture.h"

struct arena *arena;
struct profile profile;
struct job job;
struct history history;

int fixture_start(void **state)
{
	arena = arena_new();
	return 0;
}

int fixture_stop(void **state)
{
	arena_free(arena);
	return 0;
}

struct str double_quoted(const char *text)
{
	struct buf out = BUF(CASE_BYTES_MAX);

	for (; *text; text++)
		buf_putc(&out, *text == '\'' ? '"' : *text);
	return arena_take(arena, &out);
}

void start_job(const char *profile_patch, const char *job_patch)
{
	const struct str base = case_file(arena, "tests/data/profile.json");
	const struct str least =
		double_quoted("{'id': 'j', 'profile': 'letter', 'task': 'Write.'}");

	profile = *case_profile(arena, case_patch(arena, base, double_quoted(profile_patch)));
	job = *case_job(arena, &profile, case_patch(arena, least, double_quoted(job_patch)));
	history = (struct history){.arena = arena, .job = &job, .profile = &profile};
}

void add_draft(const char *text)
{
	struct str rest = str_c(text), part[FIELDS_MAX];
	struct answer joined;
	int n = 0;

	while (str_part(&rest, "|", &part[n]))
		n++;
	assert_int_equal(n, profile.n_field ? profile.n_field : 1);
	answer_join(arena, &profile, part, &joined);
	struct draft d = {
		.from = -1, .text = joined.text, .field = joined.field, .n_field = joined.n_field};
	history_check_draft(&history, &d);
	history_add_draft(&history, &d);
}

const char *with_bars(struct str text, const struct field *field, int n_field)
{
	struct buf out = BUF(CASE_BYTES_MAX);

	if (n_field == 0)
		buf_str(&out, text);
	for (int i = 0; i < n_field; i++) {
		buf_puts(&out, i ? "|" : "");
		buf_str(&out, field_text(&field[i], text));
	}
	return arena_take(arena, &out).p;
}

const struct critique *add_critique(const struct remark remark[REMARKS_MAX])
{
	const struct draft *last = &history.draft[history.n_draft - 1];
	struct issue *issue = arena_array(arena, struct issue, REMARKS_MAX);
	struct critique *c = history_add_critique(&history, &(struct critique){0});
	int n = 0;

	for (const struct remark *r = remark; n < REMARKS_MAX && r->quote; r++)
		issue[n++] = (struct issue){
			.snippet = str_c(r->quote),
			.suggestion = str_c(r->suggestion ? r->suggestion : "Fix it."),
			.category = str_c(r->category ? r->category : "fact"),
			.severity = r->severity ? r->severity : profile.severity_threshold + 1};
	anchor_issues(arena, last->text, issue, n);
	*c = (struct critique){.valid = true, .issue = issue, .n_issue = n, .draft_no = last->no};
	assert_int_equal(critique_unanchored(c, 1), 0);
	return c;
}

void plan_refinement(void)
{
	int n;
	const struct issue *issue = history_actionable(&history, history.n_draft - 1, &n);

	assert_true(n > 0);
	history.refinement = refinement_plan(&history, history.n_draft - 1, issue, n);
}

struct defects answer_refinement(const char *edits, struct refinement_result *out)
{
	const bool whole = history.refinement->whole;
	const struct call call =
		call_of(ROLE_REFINER, whole ? WANT_DRAFT : WANT_EDITS, SCHEMA_MODE_NONE);
	struct buf response = BUF(CASE_BYTES_MAX);
	struct str rest = str_c(edits), edit;
	int n_part;
	const struct str *part = profile_parts(&profile, &n_part);

	for (int i = 0; str_part(&rest, "|", &edit); i++) {
		assert_true(i < (whole ? n_part : history.refinement->n_span));
		const char *name = whole ? part[i].p : arena_printf(arena, "%d", i + 1).p;
		if (!str_is(edit, "?"))
			buf_printf(&response, MARKED("%s", "%.*s") "\n", name, STR_ARG(edit), name);
	}
	return refinement_apply(&history, history.refinement, &call, arena_take(arena, &response),
				out);
}

struct call call_of(enum role role, enum want want, enum schema_mode mode)
{
	profile.model[role].schema_mode = mode;
	return (struct call){.role = role,
			     .want = want,
			     .nonce = {NONCE},
			     .draft_no = history.n_draft - 1,
			     .model = &profile.model[role]};
}

struct messages messages_of(struct call call)
{
	struct prompt p = PROMPT;

	prompt_write(&history, &call, &p);
	return (struct messages){arena_take(arena, &p.system), arena_take(arena, &p.user),
				 arena_take(arena, &p.schema)};
}
