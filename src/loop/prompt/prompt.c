/*
 * loop/prompt/prompt.c - renders the messages of a call from a template, the job and its history.
 *
 * Each template variable has a put_ function, listed in the table `slots`. The file has three
 * parts: the variables, the text appended to every template, and template parsing. Templates are
 * validated when their profile is loaded, so rendering cannot fail.
 */
#include "loop/prompt.h"

#include "figure_lists.h"
#include "loop/anchor.h"
#include "loop/refine/repair.h"

#include <inttypes.h>

enum { QUOTED_BYTES_MAX = 40 }; /* of an invalid variable in an error message */

/* The message being rendered. */
struct rendering {
	const struct history *history;
	const struct profile *profile;
	const struct job *job;
	const struct call *call;
	const struct draft *draft; /* the call's draft, or NULL */
	bool japanese;
	bool is_brief; /* a repair that adds no content needs neither sources nor general rules */
	int n_item;    /* of the list that is being written */
	struct buf *out;
};

static void say(struct rendering *r, const char *english, const char *japanese)
{
	buf_puts(r->out, r->japanese ? japanese : english);
}

static void open_fence(struct rendering *r)
{
	buf_puts(r->out, "<<<");
	buf_puts(r->out, r->call->nonce.text);
	buf_putc(r->out, '\n');
	r->n_item = 0;
}

static void close_fence(struct rendering *r)
{
	buf_putc(r->out, '\n');
	buf_puts(r->out, r->call->nonce.text);
	buf_puts(r->out, ">>>");
}

/* Closes a fence around a list. If the list is empty, drops all that was written from @start on. */
static void close_list(struct rendering *r, size_t start)
{
	if (r->n_item > 0)
		close_fence(r);
	else
		buf_truncate(r->out, start);
}

static void put_fenced(struct rendering *r, struct str text)
{
	if (!text.p)
		return;
	open_fence(r);
	buf_str(r->out, text);
	close_fence(r);
}

/* ---- variables of the system message ---- */

static void put_rubric(struct rendering *r)
{
	buf_str(r->out, str_trim(r->profile->rubric[r->job->spec.language]));
}

static void put_categories(struct rendering *r)
{
	for (int i = 0; i < r->profile->n_category; i++) {
		buf_puts(r->out, i ? ", " : "");
		buf_str(r->out, r->profile->category[i]);
	}
}

/* 85 of 100 is 8.5 of 10. */
static void put_pass_score(struct rendering *r)
{
	buf_decimal(r->out, r->profile->pass_score * r->profile->score_max, SCORE_SCALE);
}

static void put_score_max(struct rendering *r)
{
	buf_printf(r->out, "%" PRId64, r->profile->score_max);
}

static void put_severity_threshold(struct rendering *r)
{
	buf_printf(r->out, "%" PRId64, r->profile->severity_threshold);
}

/* ---- variables of the user message ---- */

static void put_task(struct rendering *r)
{
	put_fenced(r, r->job->spec.task);
}

static void put_variables(struct rendering *r)
{
	const struct variable *v = r->job->spec.variable;

	if (r->job->spec.n_variable == 0)
		return;
	open_fence(r);
	for (int i = 0; i < r->job->spec.n_variable; i++) {
		buf_puts(r->out, i ? "\n" : "");
		buf_str(r->out, v[i].name);
		buf_puts(r->out, ": ");
		buf_str(r->out, v[i].value);
	}
	close_fence(r);
}

static void begin_item(struct rendering *r)
{
	buf_puts(r->out, r->n_item++ ? "\n- " : "- ");
}

static void put_constraint(struct rendering *r, struct str text)
{
	if (!text.p)
		return;
	begin_item(r);
	buf_str(r->out, text);
}

static void put_check(struct rendering *r, const struct check *check)
{
	const struct rule_context context = {&r->job->spec, profile_derived_policy(r->profile),
					     r->call->role == ROLE_CRITIC,
					     r->call->is_repair && r->call->role == ROLE_REFINER};
	const size_t start = r->out->n;

	begin_item(r);
	buf_str(r->out, check->field);
	buf_puts(r->out, check->field.p ? ": " : "");

	const size_t rule = r->out->n;

	check_rule(check, &context, r->out);
	if (r->out->n == rule) {
		buf_truncate(r->out, start);
		r->n_item--;
	}
}

static void put_given_issue(struct rendering *r, const struct given_issue *issue)
{
	begin_item(r);
	say(r, "An editor requested this change", "編集者からの修正依頼");
	if (issue->snippet.n) {
		say(r, " to the words ", " 対象 ");
		buf_printf(r->out, "\"%.*s\"", STR_ARG(issue->snippet));
	}
	buf_printf(r->out, ": %.*s", STR_ARG(issue->suggestion));
}

/* The rules that differ from job to job. put_rules() writes the others. */
static void put_constraints(struct rendering *r)
{
	const struct profile *p = r->profile;
	const struct job *job = r->job;
	const size_t start = r->out->n;

	open_fence(r);
	for (int i = 0; i < job->spec.n_constraint; i++)
		put_constraint(r, job->spec.constraint[i]);
	for (int i = 0; i < p->n_check; i++)
		if (p->check[i].type->quotes_job)
			put_check(r, &p->check[i]);
	for (int i = 0; i < job->spec.n_check; i++)
		put_check(r, &job->spec.check[i]);
	for (int i = 0; i < job->n_issue; i++)
		put_given_issue(r, &job->issue[i]);
	close_list(r, start);
}

static void put_sources(struct rendering *r)
{
	if (r->is_brief)
		return;
	for (int i = 0; i < r->job->spec.n_source; i++) {
		buf_puts(r->out, i ? "\n" : "");
		open_fence(r);
		buf_puts(r->out, "id: ");
		buf_str(r->out, r->job->spec.sources[i].id);
		buf_puts(r->out, "\n\n");
		buf_str(r->out, r->job->spec.sources[i].text);
		close_fence(r);
	}
}

static void put_span(struct rendering *r, int i, struct str text)
{
	const char *nonce = r->call->nonce.text;

	buf_printf(r->out, "<%d-%s>%.*s</%d-%s>", i + 1, nonce, STR_ARG(text), i + 1, nonce);
}

/* Writes each part in a fence. With a @refinement, delimits open spans and applies accepted
 * edits. */
static void put_parts(struct rendering *r, const struct draft *draft,
		      const struct refinement *refinement)
{
	for (int part = 0; draft && part < draft_parts(draft); part++) {
		const struct span all = draft_part(draft, part);
		int64_t done = all.at;

		if (draft->n_field)
			buf_printf(r->out, "%s%s:\n", part ? "\n" : "", draft->field[part].name.p);
		open_fence(r);
		for (int i = 0; refinement && i < refinement->n_span; i++) {
			const struct edit_span *span = &refinement->span[i];

			if (span->flag->part != part)
				continue;
			buf_str(r->out, span_text(draft->text, span_between(done, span->range.at)));
			if (span->is_open)
				put_span(r, i, span_text(draft->text, span->range));
			else
				buf_str(r->out, span->edit.p ? span->edit
							     : span_text(draft->text, span->range));
			done = span_end(span->range);
		}
		buf_str(r->out, span_text(draft->text, span_between(done, span_end(all))));
		close_fence(r);
	}
}

static void put_draft(struct rendering *r)
{
	put_parts(r, r->draft, r->call->want == WANT_EDITS ? r->history->refinement : NULL);
}

/* The second of two drafts that are compared. */
static void put_other(struct rendering *r)
{
	const bool compares = r->call->want == WANT_COMPARISON;

	put_parts(r, compares ? &r->history->draft[1 - r->call->draft_no] : NULL, NULL);
}

/* The writing instructions for this candidate. */
static void put_approach(struct rendering *r)
{
	const struct candidate_texts *texts = &r->profile->candidate[r->job->spec.language];

	if (r->call->role == ROLE_GENERATOR && r->profile->candidates > 1)
		buf_str(r->out, str_trim(texts->approach[r->call->candidate]));
}

static void put_failed_checks(struct rendering *r)
{
	const struct draft *draft = r->draft;

	for (int i = 0; draft && i < draft->n_result; i++) {
		const struct check_result *result = &draft->result[i];
		if (result->status != CHECK_FAILED)
			continue;
		begin_item(r);
		buf_printf(r->out, "%.*s (%sseverity %" PRId64 "): ", STR_ARG(result->check->name),
			   check_is_hard(result) ? "hard, " : "", result->check->severity);
		buf_str(r->out, result->detail);
	}
}

static void put_suggestion(struct rendering *r, const struct issue *issue)
{
	if (r->call->is_repair) { /* every failed check must be fixed, whatever its severity */
		buf_str(r->out, issue->suggestion);
		return;
	}
	buf_str(r->out, issue->category);
	buf_printf(r->out, " (severity %" PRId64, issue->severity);
	if (issue->source.p)
		buf_printf(r->out, ", source %.*s", STR_ARG(issue->source));
	buf_puts(r->out, "): ");
	if (issue->is_about_figure)
		buf_printf(
			r->out,
			r->japanese
				? "「%.*s」の数値には根拠がありません。正しい値に直し、正しい値がなければ主張を削除してください。"
				: "Unsupported figure in \"%.*s\". Correct it, "
				  "or remove the claim if no value is right. ",
			STR_ARG(issue->snippet));
	buf_str(r->out, issue->suggestion);
}

static void put_issue(struct rendering *r, const struct issue *issue)
{
	begin_item(r);
	put_suggestion(r, issue);
	if (issue->snippet.n && (!issue->failed || issue->failed->local))
		buf_printf(r->out, "\n  snippet: %.*s", STR_ARG(issue->snippet));
}

/* Evidence for the critic: what checks and tools found, and which tools found nothing. */
static void put_checks(struct rendering *r)
{
	int n_run, n_quiet = 0;
	const struct critique *run = history_tool_results(r->history, r->call->draft_no, &n_run);
	const size_t start = r->out->n;

	open_fence(r);
	put_failed_checks(r);
	for (int i = 0; i < n_run; i++)
		for (int k = 0; k < run[i].n_issue; k++)
			put_issue(r, &run[i].issue[k]);
	close_list(r, start);
	for (int i = 0; i < n_run; i++) {
		if (run[i].n_issue)
			continue;
		if (n_quiet++ == 0) {
			buf_puts(r->out, r->out->n > start ? "\n" : "");
			say(r, "Tools that found no issues: ", "指摘のなかったツール: ");
		} else {
			buf_puts(r->out, ", ");
		}
		buf_str(r->out, run[i].tool);
	}
}

/* Lists span @i with its issues, unless it is only a match of ambiguous snippets. */
static void put_wrong_span(struct rendering *r, const struct refinement *refinement, int i)
{
	const struct edit_span *span = &refinement->span[i];
	const struct str text = refinement->draft->text;
	const struct issue *last = NULL;

	for (const struct flagged *flag = span->flag; flag < span->flag + span->n_flag; flag++) {
		if (flag->issue == last || flag->issue->n_match > 0)
			continue;
		if (!last)
			buf_printf(r->out,
				   r->japanese ? "%s箇所 %d が誤り:「%.*s」"
					       : "%sspan %d is wrong: \"%.*s\"",
				   r->n_item++ ? "\n" : "", i + 1,
				   STR_ARG(span_text(text, span->range)));
		last = flag->issue;
		begin_item(r);
		put_suggestion(r, flag->issue);
		/* Without this hint the model drops the other words of the span. */
		if (flag->span.n < span->range.n)
			buf_printf(r->out,
				   r->japanese ? "\n  対象の語句: %.*s"
					       : "\n  applies only to: %.*s",
				   STR_ARG(span_text(text, flag->span)));
	}
}

/* Lists the open spans that match the ambiguous snippet of @issue, and then its issues. */
static void put_optional_spans(struct rendering *r, const struct refinement *refinement,
			       const struct issue *issue)
{
	const struct str text = refinement->draft->text;
	int n = 0;

	for (int i = 0; i < refinement->n_span; i++) {
		const struct edit_span *span = &refinement->span[i];
		int k = 0;

		while (k < span->n_flag && span->flag[k].issue != issue)
			k++;
		if (!span->is_open || k == span->n_flag)
			continue;
		if (n++ == 0)
			buf_printf(r->out,
				   r->japanese
					   ? "%s「%.*s」は次の箇所のうち一つ以上で誤り:"
					   : "%s\"%.*s\" is wrong in one or more of these spans:",
				   r->n_item++ ? "\n" : "", STR_ARG(issue->snippet));
		buf_printf(r->out, r->japanese ? "\n  箇所 %d: %.*s" : "\n  span %d, in: %.*s",
			   i + 1, STR_ARG(span_text(text, anchor_context(text, span->range))));
	}
	for (int i = 0; n > 0 && i < refinement->n_issue; i++) {
		if (refinement_shares_spans(issue, &refinement->issue[i])) {
			begin_item(r);
			put_suggestion(r, &refinement->issue[i]);
		}
	}
}

/* For a rewrite, all issues. For edits, each open span with its issues. */
static void put_issues(struct rendering *r)
{
	const struct refinement *refinement = r->history->refinement;

	if (r->call->role != ROLE_REFINER)
		return;
	open_fence(r);
	for (int i = 0; !refinement->whole && i < refinement->n_span; i++)
		if (refinement->span[i].is_open)
			put_wrong_span(r, refinement, i);
	for (int i = 0; i < refinement->n_issue; i++) {
		if (refinement->whole)
			put_issue(r, &refinement->issue[i]);
		else if (refinement->issue[i].n_match > 0)
			put_optional_spans(r, refinement, &refinement->issue[i]);
	}
	close_fence(r);
}

/* ---- text appended to every template ---- */

/* The profile's constraints and checks. They are trusted, so they need no fence. */
static void put_rules(struct rendering *r)
{
	const struct profile *p = r->profile;
	const size_t start = r->out->n;

	say(r, "General constraints\n", "すべての文章に共通の条件\n");
	r->n_item = 0;
	for (int i = 0; i < p->n_constraint; i++)
		put_constraint(r, localized_text(&p->constraint[i], r->job->spec.locale));
	for (int i = 0; i < p->n_check; i++)
		if (!p->check[i].type->quotes_job)
			put_check(r, &p->check[i]);
	buf_puts(r->out, "\n\n");
	if (r->n_item == 0)
		buf_truncate(r->out, start);
}

/* The language comes last, where small models follow it best. Its name is from our own list
 * (base/locale.h) and needs no fence. */
static void put_language(struct rendering *r)
{
	const struct str name = r->job->spec.language_name;

	if (r->japanese)
		buf_puts(r->out, "文章は日本語であること。\n");
	else if (name.p)
		buf_printf(r->out, "The text must be in %.*s.\n", STR_ARG(name));
	else
		buf_printf(r->out, "The text must be in English, unless %s another language.\n",
			   r->job->n_draft_part > 0 ? "its author chose"
						    : "the task or a constraint asks for");
}

static void put_derived_figures(struct rendering *r)
{
	say(r,
	    "\nDerived figures. The automated checks could not match these to the job's data, so "
	    "only you can verify them. Account for each one in `figures`:\n",
	    "\n導出された数値。自動チェックでは依頼の内容と照合できなかったため、あなたの検証が必要です。"
	    "一つずつ `figures` で説明してください。\n");
	open_fence(r);
	list_derived_figures(r->draft, r->out);
	close_fence(r);
	buf_putc(r->out, '\n');
}

static void put_lost_figures(struct rendering *r)
{
	say(r,
	    "\nThis draft is a rewrite, which dropped these figures and values. Report one "
	    "as an issue only if the task or the reader still needs it:\n",
	    "\nこの草稿は書き直したもので、次の数値や値がなくなりました。依頼または読み手にとって必要なものに限り、指摘してください。\n");
	open_fence(r);
	list_lost_figures(r->draft, r->out);
	close_fence(r);
	buf_putc(r->out, '\n');
}

static void put_optional_rule(struct rendering *r)
{
	const struct refinement *refinement = r->history->refinement;
	bool has_optional = false;

	for (int i = 0; i < refinement->n_span; i++)
		for (int k = 0; refinement->span[i].is_open && k < refinement->span[i].n_flag; k++)
			has_optional =
				has_optional || refinement->span[i].flag[k].issue->n_match > 0;
	if (has_optional)
		say(r,
		    "Where the same words are in several spans, edit every span that has the "
		    "error which the issues describe. The others are correct: leave them out of "
		    "your response.\n",
		    "同じ語句が複数の箇所にある場合は、指摘された誤りのある箇所をすべて直してください。"
		    "それ以外の箇所は正しいので、返答に含めないでください。\n");
}

static void put_defects(struct rendering *r)
{
	static const char *const sentence[N_DEFECTS][N_LANGUAGES] = {
		[DEFECT_TRUNCATED] = {"Your last response was cut off at the length limit.",
				      "前回の返答は、長さの上限で途切れました。"},
		[DEFECT_FORMAT] = {"Your last response was empty or not in the required format.",
				   "前回の返答は、空であったか、指定の形式に合いませんでした。"},
		[DEFECT_UNACTIONABLE] =
			{"Your last response did not pass the draft, but listed no serious issue "
			 "with an exact quote that occurs once in the draft. Ratings, issues and "
			 "verdict must agree.",
			 "前回の返答は合格ではないのに、草稿の一か所を正確に引用した重大な指摘がありません"
			 "でした。ratings、指摘、判定を一致させてください。"},
		[DEFECT_UNCHANGED] =
			{"Your last response left flagged text unchanged. Use different wording.",
			 "前回の返答では、誤りのある語句が変わっていません。別の語句にしてください。"},
		[DEFECT_CHECK] =
			{"Your last response broke a rule. This time, follow this too:",
			 "前回の返答は条件に違反しました。今回は次の指示にも従ってください。"},
		[DEFECT_NO_CLOSER] =
			{"Your last response did not fix this. Make a larger change.",
			 "前回の返答では直りませんでした。より大きく変更してください。"},
		[DEFECT_SHORTENED] =
			{"Your last response dropped most of the draft. Return the complete text, "
			 "including everything that no issue is about.",
			 "前回の返答では、草稿の大半が失われていました。指摘に関わらない部分も含めて、全文を"
			 "返してください。"},
	};
	const struct defects *defects = &r->call->defects;

	for (int kind = 0; kind < N_DEFECTS; kind++) {
		if (!(defects->kinds & 1u << kind))
			continue;
		buf_printf(r->out, "%s\n", sentence[kind][r->job->spec.language]);
		if (defects->detail[kind].p) {
			put_fenced(r, defects->detail[kind]);
			buf_putc(r->out, '\n');
		}
	}
	if (defects->kinds & DEFECT(DEFECT_SHORTENED).kinds &&
	    refinement_has_request(r->history->refinement)) {
		say(r,
		    "There is one exception. If an issue explicitly asks you to cut that much, "
		    "return the short text again, with this as its first line: ",
		    "例外として、指摘がそれほどの短縮を明確に求めている場合に限り、短い文章をもう一度返し、"
		    "その一行目に次のとおり書いてください: ");
		buf_printf(r->out, ANSWER_SHORTENED "%s\n", r->call->nonce.text);
	}
}

static void put_delimiters(struct rendering *r)
{
	const struct refinement *refinement = r->history->refinement;
	const char *nonce = r->call->nonce.text;
	int n;
	const struct str *part = format_parts(r->profile, &n);

	say(r, "Respond in this format:\n", "次の形で返答してください。\n");
	if (r->call->want == WANT_EDITS) {
		for (int i = 0; i < refinement->n_span; i++) {
			if (!refinement->span[i].is_open)
				continue;
			put_span(r, i, STR_OF(FORMAT_PLACEHOLDER));
			buf_putc(r->out, '\n');
		}
		return;
	}
	for (int i = 0; i < n + format_has_confidence(r->profile, r->call->role); i++) {
		const char *name = i < n ? part[i].p : "confidence";

		buf_printf(r->out, "<%s-%s>\n" FORMAT_PLACEHOLDER "\n</%s-%s>\n", name, nonce, name,
			   nonce);
	}
}

/* ---- templates ---- */

static const struct slot {
	const char *name;
	bool per_job; /* it belongs in the user message, not in the system message */
	void (*put)(struct rendering *);
} slots[] = {
	{"{{rubric}}", false, put_rubric},
	{"{{categories}}", false, put_categories},
	{"{{pass_score}}", false, put_pass_score},
	{"{{score_max}}", false, put_score_max},
	{"{{severity_threshold}}", false, put_severity_threshold},
	{"{{task}}", true, put_task},
	{"{{variables}}", true, put_variables},
	{"{{constraints}}", true, put_constraints},
	{"{{sources}}", true, put_sources},
	{"{{draft}}", true, put_draft},
	{"{{other}}", true, put_other},
	{"{{approach}}", true, put_approach},
	{"{{checks}}", true, put_checks},
	{"{{issues}}", true, put_issues},
};
enum { N_SLOTS = sizeof(slots) / sizeof(slots[0]) };

static const struct str SEPARATOR = STR("\n--- user ---\n");

static bool split(struct str text, struct str *system, struct str *user)
{
	int64_t at = str_find(text, SEPARATOR, 0);

	if (at < 0)
		return false;
	*system = str_sub(text, 0, (size_t)at);
	*user = str_sub(text, (size_t)at + SEPARATOR.n, text.n);
	return true;
}

/* Consumes the next "{{name}}" and the text before it from *text. Returns false if there is
 * none. */
static bool next_slot(struct str *text, struct str *before, struct str *name)
{
	int64_t at = str_find(*text, STR_OF("{{"), 0);

	if (at < 0)
		return false;
	int64_t end = str_find(*text, STR_OF("}}"), (size_t)at);
	size_t next = end < 0 ? text->n : (size_t)end + strlen("}}");
	*before = str_sub(*text, 0, (size_t)at);
	*name = str_sub(*text, (size_t)at, next - (size_t)at);
	*text = str_sub(*text, next, text->n);
	return true;
}

/* Returns N_SLOTS if there is none. */
static int slot_named(struct str name)
{
	int i = 0;

	while (i < N_SLOTS && !str_is(name, slots[i].name))
		i++;
	return i;
}

static enum status check_part(struct str whole, struct str part, bool per_job, struct err *err)
{
	struct str before, name;
	bool seen[N_SLOTS] = {false};

	while (next_slot(&part, &before, &name)) {
		int line = 1, i = slot_named(name);
		for (const char *p = whole.p; p < name.p; p++)
			line += *p == '\n';
		struct str quoted = str_cut(name, QUOTED_BYTES_MAX);
		if (i == N_SLOTS)
			return err_set(err, ST_INVALID,
				       "line %d: unknown variable %.*s; remove it, or "
				       "use one that config/profiles/README.md lists",
				       line, STR_ARG(quoted));
		if (slots[i].per_job != per_job)
			return err_set(err, ST_INVALID,
				       "line %d: %.*s belongs %s the line \"--- user ---\"", line,
				       STR_ARG(quoted), slots[i].per_job ? "after" : "before");
		if (per_job && seen[i])
			return err_set(err, ST_INVALID, "line %d: %.*s is used twice; remove one",
				       line, STR_ARG(quoted));
		seen[i] = true;
	}
	return ST_OK;
}

enum status prompt_check(struct str text, struct err *err)
{
	struct str system, user;

	if (!split(text, &system, &user))
		return err_set(err, ST_INVALID,
			       "missing line \"--- user ---\"; add it between the system "
			       "message and the user message");
	if (check_part(text, system, false, err) != ST_OK)
		return ST_INVALID;
	return check_part(text, user, true, err);
}

enum status prompt_check_rubric(struct str rubric, enum language language, struct err *err)
{
	static const struct str examples[] = {
		[LANG_EN] = STR("Example: "), [LANG_JA] = STR("例: ")};
	enum { LINES = 5 };
	struct str rest = str_trim(rubric), line;

	for (int i = 1; i <= LINES; i++) {
		const int severity = LINES + 1 - i;
		const char begin[] = {(char)('0' + severity), ':', ' ', '\0'};

		(void)str_part(&rest, "\n", &line);

		const bool is_last = !rest.p;

		if (!str_starts(line, begin) || str_find(line, examples[language], 0) < 0 ||
		    is_last != (i == LINES))
			return err_set(err, ST_INVALID,
				       "line %d: the rubric must have five lines, 5 to 1; expected "
				       "\"%s.. %.*s..\"",
				       i, begin, STR_ARG(examples[language]));
	}
	return ST_OK;
}

/* Returns the start of the last line if it is a heading such as "Sources:", or else the end. */
static size_t heading_start(const struct buf *out)
{
	size_t at = out->n;

	if (!str_ends(buf_view(out), STR_OF(":\n")))
		return at;
	for (at--; at > 0 && out->p[at - 1] != '\n';)
		at--;
	return at;
}

/* A line that has only an empty variable is omitted, with its heading and the blank line after. */
static void render(struct rendering *r, struct str text)
{
	struct str before, name;

	while (next_slot(&text, &before, &name)) {
		buf_str(r->out, before);

		const size_t n = r->out->n;
		const bool fills_line =
			(n == 0 || r->out->p[n - 1] == '\n') && str_starts(text, "\n");

		slots[slot_named(name)].put(r);
		if (r->out->n > n || !fills_line)
			continue;
		buf_truncate(r->out, heading_start(r->out));
		text = str_sub(text, r->out->n < n && str_starts(text, "\n\n") ? 2 : 1, text.n);
	}
	buf_str(r->out, text);
}

void prompt_release(struct prompt *prompt)
{
	buf_release(&prompt->system);
	buf_release(&prompt->user);
	buf_release(&prompt->schema);
}

static struct str template_of(const struct profile *p, const struct call *call,
			      enum language language)
{
	if (call->want == WANT_COMPARISON)
		return p->candidate[language].compare;
	if (call->is_repair && call->role == ROLE_REFINER)
		return p->repair_prompt[language];
	return p->prompt[language][call->role];
}

void prompt_write(const struct history *history, const struct call *call, struct prompt *out)
{
	const struct profile *p = history->profile;
	const enum language language = history->job->spec.language;
	struct rendering r = {.history = history,
			      .profile = p,
			      .job = history->job,
			      .call = call,
			      .draft = call->draft_no < 0 ? NULL : &history->draft[call->draft_no],
			      .japanese = language == LANG_JA,
			      .is_brief = call->is_repair && call->role == ROLE_REFINER &&
					  !repair_needs_data(history->refinement)};
	const bool with_figures = history_figures_asked(history, call) > 0;
	struct str system, user;

	if (call->role == ROLE_TOOL)
		return;
	if (!split(template_of(p, call, language), &system, &user))
		BUG("the %s template has no separator", role_names[call->role]);
	out->want = call->want;
	format_schema(p, call->role, call->want, with_figures, call->model, &out->schema);

	r.out = &out->system;
	render(&r, system);
	buf_puts(r.out, "\n\n");
	if (!r.is_brief)
		put_rules(&r);
	output_explain(p, history->job, call->role, r.out);
	format_instructions(p, call->role, call->want, with_figures, call->model, language, r.out);

	r.out = &out->user;
	render(&r, user);
	buf_puts(r.out, str_ends(buf_view(r.out), STR_OF("\n")) ? "" : "\n");
	put_language(&r);
	if (call->want == WANT_EDITS)
		say(&r, "Return the corrected text for each wrong span, not the original text.\n",
		    "誤りのある箇所ごとに、誤った語句ではなく、直した語句を返してください。\n");
	if (call->want == WANT_EDITS)
		put_optional_rule(&r);
	if (call->want == WANT_CRITIQUE && r.draft && r.draft->n_lost > 0)
		put_lost_figures(&r);
	if (with_figures)
		put_derived_figures(&r);
	put_defects(&r);
	if (format_uses_delimiters(call->want, call->model))
		put_delimiters(&r);
	else
		buf_printf(r.out, "nonce: %s\n", call->nonce.text);
}

int64_t prompt_bytes(const struct history *history, const struct call *call, struct prompt *keep)
{
	struct prompt p = PROMPT;

	prompt_write(history, call, &p);
	const bool full = p.system.full || p.user.full || p.schema.full;
	const int64_t n = (int64_t)(p.system.n + p.user.n + p.schema.n);

	prompt_release(keep ? keep : &p);
	if (keep)
		*keep = p;
	return full ? INT64_MAX : n;
}

bool prompt_has_input(const struct history *history, const struct call *call, struct str fenced)
{
	struct call without_draft = *call;
	struct prompt p = PROMPT;

	without_draft.draft_no = -1;
	prompt_write(history, &without_draft, &p);
	const bool has = str_find(buf_view(&p.user), fenced, 0) >= 0;
	prompt_release(&p);
	return has;
}
