/*
 * ui/pages/case_decide.c - takes a decision, checks an edit as it is typed, and undoes.
 *
 * The SQL function decide() has the rule. The desk adds two guards against accidents: consent holds
 * only for the faults that the person saw, and nobody decides twice within half a second. When a
 * form is turned down, the new page still holds what the person wrote.
 */
#include "case.h"

#include "base/text.h"
#include "loop/format.h"
#include "ui/pages.h"
#include "ui/queue.h"

/* The text that a decision would release, and what is wrong with it. */
struct proposal {
	struct answer text;
	struct failed_checks checks;
	const char *unfit; /* a fault that no consent can override, or NULL */
};

enum { EDIT_BYTES_MAX = 2000000 }; /* as in decide() */

static struct proposal read_edit(struct visit *v, const struct sheet *s)
{
	struct proposal edit = {.unfit = NULL};
	struct str value[FIELDS_MAX];
	int n;
	const struct str *name = format_parts(s->profile, &n);

	for (int i = 0; i < n; i++) {
		const char *typed = visit_field(v, arena_printf(v->a, "field.%s", name[i].p).p);

		value[i] = str_trim(str_c(typed ? typed : ""));
		if (!edit.unfit && text_trim(value[i]).n == 0)
			edit.unfit = say(v, "{part}: This must not be empty.", "part",
					 sheet_label(v, s, name[i]), NULL);
	}
	answer_join(v->a, s->profile, value, &edit.text);
	if (edit.text.text.n > EDIT_BYTES_MAX)
		edit.unfit = say(v, "The text is longer than 2 MB.", NULL);
	else
		edit.checks = failed_checks_of(v->a, s->profile, &s->job, &edit.text);
	return edit;
}

/* Adds the data of verdict.html. */
static void put_verdict(struct visit *v, const struct sheet *s, const struct proposal *edit)
{
	json_put_bool(&v->data, "checked", true);
	json_put_bool(&v->data, "has_new_failed", edit->unfit || edit->checks.n > 0);
	visit_put(v, "unfit", edit->unfit);
	if (!edit->unfit)
		visit_put(v, "new_consent", case_consent(v, edit->checks, edit->text.text));
	json_open(&v->data, "new_failed", '[');
	for (int i = 0; i < edit->checks.n; i++) {
		json_open(&v->data, NULL, '{');
		visit_put(v, "fault", sheet_fault(v, s, &edit->checks.failed[i]));
		json_close(&v->data, '}');
	}
	json_close(&v->data, ']');
}

void case_check_post(struct visit *v)
{
	struct sheet s;
	const bool is_readable = sheet_load(v, visit_number(v, "job_no", INT64_MAX), &s);

	if (!ask_true(s.row, "is_case")) {
		visit_bad_form(v);
		return;
	}
	if (is_readable) {
		const struct proposal edit = read_edit(v, &s);

		put_verdict(v, &s, &edit);
	}
	visit_put(v, "taken", case_fate(v, &s));
	visit_piece(v, HTTP_OK, "verdict");
}

static bool has_consent(struct visit *v, const struct proposal *p)
{
	const struct str given = str_c(visit_field(v, "anyway"));
	struct str needed = str_c(case_consent(v, p->checks, p->text.text)), word;

	while (needed.n && str_part(&needed, " ", &word)) {
		if (str_find(given, word, 0) < 0)
			return false;
	}
	return true;
}

/* Lists the names of the hard failed checks, with commas between them. */
static const char *failed_names(struct visit *v, struct failed_checks checks)
{
	struct buf names = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < checks.n; i++) {
		if (checks.failed[i].hard)
			buf_printf(&names, "%s%.*s", names.n ? "," : "",
				   STR_ARG(checks.failed[i].check->name));
	}
	return arena_take(v->a, &names).p;
}

static const char *fields_json(struct visit *v, const struct answer *text)
{
	struct buf json = BUF(PAGE_BYTES_MAX);
	struct json_out out = {.buf = &json};

	json_open(&out, NULL, '{');
	for (int i = 0; i < text->n_field; i++)
		json_put_pair(&out, text->field[i].name, field_text(&text->field[i], text->text));
	json_close(&out, '}');
	return arena_take(v->a, &json).p;
}

/* Returns the row of v_decision, or NULL if the person has just decided another case. */
static const struct json *store(struct visit *v, const struct sheet *s, const struct proposal *p,
				bool is_edit)
{
	static const char sql[] =
		"select to_json(decide($1, $2, $3, reviewer => $4, note => $5, text => $6,"
		" fields => $7, anyway => string_to_array($8, ','), decision_id => $9))"
		" where not is_hasty($4, $9)";
	const bool has_fields = p->text.n_field > 0;

	return visit_ask(v, sql, s->job_no, visit_field(v, "verdict"), ask_text(s->row, "shown").p,
			 v->reviewer, visit_field(v, "note"),
			 is_edit && !has_fields ? p->text.text.p : NULL,
			 is_edit && has_fields ? fields_json(v, &p->text) : NULL,
			 failed_names(v, p->checks), visit_field(v, "decision_id"));
}

/* Answers a form that decided nothing. What the person wrote is on the new page. */
static void turn_down(struct visit *v, int status, struct sheet *s, const struct proposal *edit,
		      const char *why)
{
	sheet_load(v, s->job_no, s); /* somebody may have decided by now */
	const char *fate = s->row ? case_fate(v, s) : NULL;

	if (fate) {
		case_show_next(v, HTTP_CONFLICT, s->job_no,
			       say_both(v, fate, say(v, "Your decision was not taken.", NULL)));
		return;
	}
	if (edit && s->profile)
		put_verdict(v, s, edit);
	case_show(v, status, s, edit ? &edit->text : NULL, why);
}

void case_decide_post(struct visit *v)
{
	enum { APPROVE, EDIT, CHECK };
	static const char *const verdicts[] = {"approve", "edit", "check", "reject", "back", NULL};
	const int verdict = str_among(str_c(visit_field(v, "verdict")), verdicts);
	struct sheet s;
	const bool is_readable = sheet_load(v, visit_number(v, "job_no", INT64_MAX), &s);

	if (verdict < 0 || !visit_uuid(v, "decision_id") || !ask_true(s.row, "is_case")) {
		visit_bad_form(v);
		return;
	}
	if (!is_readable || !str_is(ask_text(s.row, "draft_no"), visit_field(v, "draft_no"))) {
		turn_down(v, HTTP_CONFLICT, &s, NULL, words_entry(v, "refusals", "other_text"));
		return;
	}
	struct proposal p = {.text = s.text};
	const struct proposal *edit = verdict == EDIT || verdict == CHECK ? &p : NULL;

	if (edit)
		p = read_edit(v, &s);
	else if (verdict == APPROVE && s.text.text.p)
		p.checks = failed_checks_of(v->a, s.profile, &s.job, &s.text);
	if (verdict == CHECK) {
		turn_down(v, HTTP_OK, &s, edit, NULL);
		return;
	}
	if (p.unfit || !has_consent(v, &p)) {
		turn_down(v, HTTP_UNPROCESSABLE, &s, edit,
			  words_entry(v, "refusals", "failed_check"));
		return;
	}

	const struct json *stored = store(v, &s, &p, verdict == EDIT);
	const char *reason = ask_text(stored, "reason").p;

	if (!stored)
		turn_down(v, HTTP_TOO_MANY_REQUESTS, &s, edit, words_entry(v, "refusals", "hasty"));
	else if (reason)
		turn_down(v, HTTP_UNPROCESSABLE, &s, edit, words_entry(v, "refusals", reason));
	else if (str_is(ask_text(stored, "state"), "undone"))
		turn_down(v, HTTP_CONFLICT, &s, edit, words_entry(v, "refusals", "id_in_use"));
	else
		visit_go(v, queue_link_after(v, queue_resume(v, s.job_no)));
}

void case_undo_post(struct visit *v)
{
	static const char sql[] =
		"select to_json(undo(decision_id, reviewer)) from (select decision_id, reviewer"
		" from decision where job_no = $1 and reviewer = $2 order by n desc limit 1) last";
	const char *job_no = visit_number(v, "undo", INT64_MAX);
	const struct json *undone = visit_ask(v, sql, job_no, v->reviewer);
	struct sheet s;

	if (str_is(ask_text(undone, "state"), "undone")) {
		visit_go(v, queue_link_to(v, job_no));
	} else if (!undone && sample_undo(v, job_no)) {
		visit_go(v, visit_link(v, "/sample", "job_no", job_no));
	} else {
		const bool is_foreign = !undone || str_is(ask_text(undone, "reason"), "not_yours");

		sheet_load(v, job_no, &s);
		case_show(v, HTTP_CONFLICT, &s, NULL,
			  words_entry(v, "refusals", is_foreign ? "not_yours" : "too_late"));
	}
}
