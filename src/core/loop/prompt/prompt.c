/*
 * core/loop/prompt/prompt.c - assembles the system and the user message of a call.
 *
 * Each message begins with its part of the role's template (placeholders.c). It ends with a
 * built-in template (builtin.c), whose data this file gathers:
 *
 *	system.txt   the day, the profile's rules, its output templates, and the response format
 *	user.txt     the standard text, the language, figures, the last defects, and the nonce
 *
 * Rendering cannot fail. A message that is too large leaves its buffer `full`, and is not sent.
 */
#include "rendering.h"

#include "base/core/memo.h"
#include "core/check/citations.h"
#include "core/job/standard.h"
#include "core/job/variables.h"
#include "core/loop/reading/chunks.h"

/* ---- the system message ---- */

/* Whether a template is only the placeholder of its field. */
static bool adds_nothing(struct str template, struct str field)
{
	const struct str whole = str_trim(template);
	struct str rest = whole;
	struct placeholder p;

	return str_starts(whole, "{{") && placeholder_next(&rest, &p) && str_eq(p.name, field) &&
	       rest.n == 0;
}

/* Their placeholders stay unfilled, so the text is the profile's own and has no private value. */
static void add_output_templates(const struct rendering *r, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "templates");
	const struct profile *p = r->profile;
	int n;
	const struct str *part = profile_parts(p, &n);

	template_add_bool(data, "prints_values", p->schema != nullptr);
	for (int i = 0; i < (p->schema ? p->n_template : n); i++) {
		const struct str field = p->schema ? p->template[i].field : part[i];
		const struct str text = output_template(p, r->job, field);

		if (!text.p || adds_nothing(text, field))
			continue;

		struct template_data *item = template_add_object(list, nullptr);

		template_add_str(item, "field", field);
		template_add_str(item, "text", str_trim(text));
	}
}

/* Absent if the job has a variable `today` of its own, or no day. */
static struct str day_of(const struct job *job)
{
	return job->today_variable ? job->today_variable->typed.value : str_c(nullptr);
}

struct str prompt_day(struct arena *a, const struct job *job)
{
	struct template_data *data = template_data_new(a);
	struct buf text = BUF(PROMPT_BYTES_MAX);

	template_add_str(data, "day", day_of(job));
	if (job->today_variable)
		builtin_render(job->spec.language, "day", data, &text);
	return arena_take(a, &text);
}

static void add_output_shape(const struct rendering *r, struct template_data *data)
{
	if (format_is_typed(r->profile, r->call->want))
		template_add_str(data, "output_shape", shown_shape(r->a, r->profile->schema));
}

static void render_shared_parts(struct rendering *r, struct str template,
				struct template_data *data, struct prompt *out)
{
	format_render_schema(r->a, r->profile, r->call, data, &out->schema);
	if (r->profile->schema)
		template_add_str(data, "output_schema", shown_schema(r->a, r->profile->schema));
	add_output_shape(r, data);
	r->out = &out->system;
	render_role_template(r, template);
	buf_putc(r->out, '\n');
	template_add_str(data, "day", r->day);
	if (!r->is_brief)
		add_general_rules(r, data);
	add_output_templates(r, data);
	builtin_render(r->job->spec.language,
		       r->call->role == ROLE_READER ? "reader-system" : "system", data, r->out);
}

/* Writes all that a system message or a schema depends on. */
static void write_key(struct buf *key, const struct rendering *r)
{
	const struct job_spec *spec = &r->job->spec;
	const uint8_t kind[] = {r->call->role,	 r->call->want,	     r->call->is_repair,
				r->is_brief,	 r->with_figures,    r->call->model->schema_mode,
				spec->language,	 r->may_dispute,     r->may_question,
				r->with_rulings, r->is_rulings_only, job_spec_has_pages(spec)};

	buf_put(key, kind, sizeof(kind));
	buf_put(key, r->profile->sha, SHA_BYTES);
	if (r->profile->schema) { /* what a server can enforce depends on these */
		memo_put_field(key, str_c(r->call->model->api->name));
		memo_put_field(key, r->call->model->id);
	}
	memo_put_field(key, spec->locale);
	memo_put_field(key, spec->language_code);
	memo_put_field(key, spec->language_name);
	memo_put_field(key, r->day);
	for (int i = 0; i < spec->n_variable; i++)
		if (spec->variable[i].label.p) /* which a rule may use */
			memo_put_field(key, spec->variable[i].name);
}

/* Writes the schema and the system message. Of the job, they have only its language and day, and
 * rendering them for each call would take a fifth of a worker's time. */
static void write_shared_parts(struct rendering *r, struct str template, struct template_data *data,
			       struct prompt *out)
{
	struct memo *memo = r->history->memo;
	struct memo_value known;

	if (memo)
		write_key(memo_key(memo), r);
	if (!memo || !memo_recall(memo, &known)) {
		render_shared_parts(r, template, data, out);
		if (memo && !out->system.full && !out->schema.full)
			memo_store(memo, (struct memo_value){buf_view(&out->system),
							     buf_view(&out->schema)});
		return;
	}
	buf_str(&out->system, known.first);
	buf_str(&out->schema, known.second);
#ifdef DRAFTMILL_FAILPOINTS /* so every test of a worker proves that the memo's key is complete */
	struct prompt fresh = PROMPT;

	render_shared_parts(r, template, data, &fresh);
	if (!str_eq(buf_view(&fresh.system), buf_view(&out->system)) ||
	    !str_eq(buf_view(&fresh.schema), buf_view(&out->schema)))
		BUG("a system message depends on more than its key in the memo");
	prompt_release(&fresh);
#endif
}

/* ---- the user message ---- */

static void add_spans(const struct refinement *refinement, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "open_spans");
	struct template_data *disputable = template_add_list(data, "disputable_spans");
	bool has_optional_span = false;

	for (int i = 0; i < refinement->n_span; i++) {
		if (!refinement->span[i].is_open)
			continue;
		template_add_int(list, nullptr, i + 1);
		if (edit_span_is_disputable(refinement, &refinement->span[i]))
			template_add_int(disputable, nullptr, i + 1);
		has_optional_span |= edit_span_is_optional(refinement, &refinement->span[i]);
	}
	template_add_bool(data, "has_optional_span", has_optional_span);
}

static bool lacked_quote(const struct history *history)
{
	const int n = history->n_rejected;

	return n > 0 && str_is(history->rejected[n - 1], "quote");
}

static void add_defects(const struct rendering *r, struct template_data *data)
{
	static const char *const names[N_DEFECTS] = {
		[DEFECT_TRUNCATED] = "truncated",
		[DEFECT_FORMAT] = "format",
		[DEFECT_UNACTIONABLE] = "unactionable",
		[DEFECT_UNCHANGED] = "unchanged",
		[DEFECT_CHECK] = "check",
		[DEFECT_SHORTENED] = "shortened",
		[DEFECT_NO_CLOSER] = "no_closer",
		[DEFECT_FORMULA] = "formula",
		[DEFECT_CUT] = "cut",
	};
	struct template_data *defects = template_add_object(data, "defects");

	add_output_shape(r, defects);
	for (int kind = 0; kind < N_DEFECTS; kind++) {
		if (!(r->call->defects.kinds & DEFECT(kind).kinds))
			continue;

		struct template_data *defect = template_add_object(defects, names[kind]);

		template_add_str(defect, "detail", r->call->defects.detail[kind]);
		if (kind == DEFECT_UNCHANGED)
			template_add_bool(defect, "lacks_quote", lacked_quote(r->history));
		if (kind == DEFECT_SHORTENED)
			template_add_bool(defect, "may_be_requested",
					  refinement_has_request(r->history->refinement));
	}
}

/* A value that is not safe must not pass for the user's own words, so it is not filled in. */
static void add_standard_text(const struct rendering *r, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "standard_text");
	int n;
	const struct str *field = profile_parts(r->profile, &n);

	for (int i = 0; i < n; i++) {
		struct template_data *item = template_add_object(list, nullptr);

		if (n > 1)
			template_add_str(item, "field", field[i]);
		template_add_str(
			item, "text",
			r->job->is_standard_safe
				? answer_part(r->job->standard_text, field[i])
				: str_trim(standard_template(r->profile, r->job, field[i])));
	}
}

static void add_target(const struct rendering *r, struct template_data *data)
{
	const struct profile *p = r->profile;
	const int constraint_no = r->call->target - p->n_category;

	if (constraint_no < 0)
		template_add_str(data, "target_category", p->category[r->call->target]);
	else
		template_add_str(
			data, "target_constraint",
			localized_text(&p->constraint[constraint_no], r->job->spec.locale));
}

static void add_part(const struct rendering *r, struct template_data *data)
{
	const struct part part = r->call->part;
	int n = 0;

	for (const struct chunk *c = nullptr;
	     part.span.n > 0 && (c = reading_next_chunk(r->history->reading, part, c));)
		n++;
	template_add_int(data, "n_passages", n);
	template_add_bool(data, "is_again", part.pass > 0);
}

/* It comes first, so that the task and the nonce stay where models follow them best. */
static void write_padding(const struct rendering *r)
{
	enum { PADDING_LINES = 60 }; /* of 20 words, which is over 1,024 tokens in any tokenizer */
	struct template_data *data = template_data_new(r->a);
	struct template_data *lines = template_add_list(data, "lines");

	for (int i = 0; i < PADDING_LINES; i++)
		template_add_int(lines, nullptr, i);
	builtin_render(r->job->spec.language, "padding", data, r->out);
}

static void write_user_message(struct rendering *r, struct str template, struct template_data *data)
{
	const struct call *call = r->call;

	if (call->suspect_tokens)
		write_padding(r);
	render_role_template(r, template);
	if (!str_ends(buf_view(r->out), STR_OF("\n")))
		buf_putc(r->out, '\n');
	template_add_str(data, "nonce", str_c(call->nonce.text));
	if (call->defects.kinds)
		add_defects(r, data);
	if (call->role == ROLE_READER) {
		add_part(r, data);
		builtin_render(r->job->spec.language, "reader-user", data, r->out);
		return;
	}
	add_source_notes(r, data);
	/* The name is from our own list (base/locale/locale.h), so it needs no fence. */
	template_add_str(data, "language", r->job->spec.language_name);
	template_add_bool(data, "has_author", r->job->n_draft_part > 0);
	template_add_bool(data, "may_fix_formula",
			  call->is_repair && r->draft && draft_failed_formulas(r->draft));
	if (r->job->standard_text && !r->is_brief)
		add_standard_text(r, data);
	if (call->want == WANT_EDITS)
		add_spans(r->history->refinement, data);
	if (r->with_rulings)
		add_passages(r, data);
	if (call->want == WANT_CRITIQUE && r->draft && !r->is_rulings_only) {
		add_lost_figures(r, data);
		add_copied_figures(r, data);
		add_derived_figures(r, data);
	}
	if (call->want == WANT_DEFECT)
		add_target(r, data);
	builtin_render(r->job->spec.language, "user", data, r->out);
}

/* ---- the prompt ---- */

static struct str template_of(const struct profile *p, const struct call *call,
			      enum language language)
{
	if (call->want == WANT_COMPARISON)
		return p->candidate[language].compare;
	if (call->want == WANT_DEFECT)
		return builtin_text(language, "seeder");
	if (call->want == WANT_CRITERIA)
		return builtin_text(language, "judge");
	if (call->role == ROLE_READER)
		return builtin_text(language, "reader");
	if (call->is_repair && call->role == ROLE_REFINER)
		return p->repair_prompt[language];
	return p->prompt[language][call->role];
}

static bool allows_proposals(const struct rendering *r)
{
	const struct profile *p = r->profile;

	for (const struct check *c = p->check; c < p->check + p->n_check; c++)
		if (check_takes_formulas(c, &r->job->spec) && c->type->takes_proposals(c->args))
			return true;
	return false;
}

/* A refiner hears of formulas only if its draft has some, a check may have asked for one, or it
 * may have to mark a proposal. */
static bool asks_for_formulas(const struct rendering *r)
{
	return history_needs_formulas(r->history) &&
	       (!r->draft || r->draft->calculations.n > 0 || draft_failed_formulas(r->draft) ||
		r->call->defects.kinds & DEFECT(DEFECT_CHECK).kinds || allows_proposals(r));
}

/* Decides which of the lists for objections and rulings the response has. */
static void add_objection_format(struct rendering *r, struct template_data *data)
{
	if (r->call->want == WANT_EDITS) {
		r->may_dispute = refinement_may_dispute(r->history->refinement);
		r->may_question = refinement_may_question(r->history, r->history->refinement);
		template_add_bool(data, "may_dispute", r->may_dispute);
		template_add_bool(data, "may_question", r->may_question);
		template_add_bool(data, "may_object", r->may_dispute || r->may_question);
	} else if (r->call->want == WANT_CRITIQUE && r->draft && r->draft->passages.n > 0) {
		r->with_rulings = true;
		r->is_rulings_only = r->draft->is_rulings_only;
		template_add_bool(data, "rulings", true);
		template_add_bool(data, "rulings_only", r->is_rulings_only);
	}
}

void prompt_write(const struct history *history, const struct call *call, struct prompt *out)
{
	const struct profile *p = history->profile;
	const enum language language = history->job->spec.language;
	struct rendering r = {.history = history,
			      .profile = p,
			      .job = history->job,
			      .call = call,
			      .draft = call->draft_no < 0 ? nullptr
							  : &history->draft[call->draft_no],
			      .is_brief = call->is_repair && call->role == ROLE_REFINER &&
					  !refinement_needs_data(history->refinement)};
	struct str system, user;

	if (call->role == ROLE_TOOL)
		return;
	if (!template_split(template_of(p, call, language), &system, &user))
		BUG("the %s template has no separator", role_names[call->role]);
	r.a = arena_new();
	if (call->want == WANT_DRAFT || call->want == WANT_EDITS)
		r.day = day_of(r.job);
	r.with_figures = call->role == ROLE_CRITIC
				 ? history_figures_asked(history, call) > 0
				 : call->role != ROLE_READER && asks_for_formulas(&r);

	/* The job's data is added last, so it cannot reach the schema or the system message. */
	struct template_data *data = format_data(r.a, p, call, r.with_figures);

	template_add_bool(data, "may_propose", allows_proposals(&r));
	template_add_bool(data, "only_amounts", !history_needs_all_formulas(history));
	add_objection_format(&r, data);
	out->want = call->want;
	write_shared_parts(&r, system, data, out);
	r.out = &out->user;
	write_user_message(&r, user, data);
	arena_free(r.a);
}

void prompt_of_probe(struct str *system, struct str *user)
{
	if (!template_split(str_trim(builtin_text(LANG_EN, "probe")), system, user))
		BUG("the probe's template has no separator");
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
	const size_t n_extra = call->role == ROLE_TOOL ? 0 : call->model->extra_body.n;
	const int64_t n = (int64_t)(p.system.n + p.user.n + p.schema.n + n_extra);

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
