/*
 * loop/prompt/prompt.c - assembles the system and the user message of a call.
 *
 * Each message begins with its part of the role's template (template.c, variables.c, issues.c).
 * What follows is written by the program, so that no template can omit it:
 *
 *	system   the profile's rules, its output templates, and the response format
 *	user     the language, lists of figures, the defects of the last response, and the nonce
 *
 * Rendering cannot fail. A message that is too large leaves its buffer `full`, and is not sent.
 */
#include "rendering.h"

#include "loop/refine/repair.h"

/* What a repeated call says about each defect of the last response. */
static const char *const defect_sentences[N_DEFECTS][N_LANGUAGES] = {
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
	[DEFECT_CHECK] = {"Your last response broke a rule. This time, follow this too:",
			  "前回の返答は条件に違反しました。今回は次の指示にも従ってください。"},
	[DEFECT_NO_CLOSER] = {"Your last response did not fix this. Make a larger change.",
			      "前回の返答では直りませんでした。より大きく変更してください。"},
	[DEFECT_SHORTENED] =
		{"Your last response dropped most of the draft. Return the complete text, "
		 "including everything that no issue is about.",
		 "前回の返答では、草稿の大半が失われていました。指摘に関わらない部分も含めて、全文を"
		 "返してください。"},
};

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

static bool has_optional_span(const struct refinement *refinement)
{
	for (int i = 0; i < refinement->n_span; i++) {
		const struct edit_span *span = &refinement->span[i];

		for (int k = 0; span->is_open && k < span->n_flag; k++)
			if (span->flag[k].issue->n_match > 0)
				return true;
	}
	return false;
}

static void put_edit_rules(struct rendering *r)
{
	say(r, "Return the corrected text for each wrong span, not the original text.\n",
	    "誤りのある箇所ごとに、誤った語句ではなく、直した語句を返してください。\n");
	if (has_optional_span(r->history->refinement))
		say(r,
		    "Where the same words are in several spans, edit every span that has the "
		    "error which the issues describe. The others are correct: leave them out of "
		    "your response.\n",
		    "同じ語句が複数の箇所にある場合は、指摘された誤りのある箇所をすべて直してください。"
		    "それ以外の箇所は正しいので、返答に含めないでください。\n");
}

static void put_defects(struct rendering *r)
{
	const struct defects *defects = &r->call->defects;

	for (int kind = 0; kind < N_DEFECTS; kind++) {
		if (!(defects->kinds & 1u << kind))
			continue;
		buf_printf(r->out, "%s\n", defect_sentences[kind][r->job->spec.language]);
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
	const struct str *part = profile_parts(r->profile, &n);

	say(r, "Respond in this format:\n", "次の形で返答してください。\n");
	if (r->call->want == WANT_EDITS) {
		for (int i = 0; i < refinement->n_span; i++) {
			if (!refinement->span[i].is_open)
				continue;
			render_span(r, i, STR_OF(FORMAT_PLACEHOLDER));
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

static void write_system_message(struct rendering *r, struct str template, bool with_figures)
{
	const struct call *call = r->call;

	render_template(r, template);
	buf_puts(r->out, "\n\n");
	if (!r->is_brief)
		render_rules(r);
	output_explain(r->profile, r->job, call->role, r->out);
	format_instructions(r->profile, call->role, call->want, with_figures, call->model,
			    r->job->spec.language, r->out);
}

static void write_user_message(struct rendering *r, struct str template, bool with_figures)
{
	const struct call *call = r->call;

	render_template(r, template);
	if (!str_ends(buf_view(r->out), STR_OF("\n")))
		buf_putc(r->out, '\n');
	put_language(r);
	if (call->want == WANT_EDITS)
		put_edit_rules(r);
	if (call->want == WANT_CRITIQUE && r->draft && r->draft->n_lost > 0)
		render_lost_figures(r);
	if (with_figures)
		render_derived_figures(r);
	put_defects(r);
	if (format_uses_delimiters(call->want, call->model))
		put_delimiters(r);
	else
		buf_printf(r->out, "nonce: %s\n", call->nonce.text);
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
	if (!template_split(template_of(p, call, language), &system, &user))
		BUG("the %s template has no separator", role_names[call->role]);
	out->want = call->want;
	format_schema(p, call->role, call->want, with_figures, call->model, &out->schema);

	r.out = &out->system;
	write_system_message(&r, system, with_figures);
	r.out = &out->user;
	write_user_message(&r, user, with_figures);
}

void prompt_release(struct prompt *prompt)
{
	buf_release(&prompt->system);
	buf_release(&prompt->user);
	buf_release(&prompt->schema);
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
