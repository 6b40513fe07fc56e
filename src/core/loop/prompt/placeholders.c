/*
 * core/loop/prompt/placeholders.c - fills in a role's template. The table near the end lists the
 * placeholders that it may use.
 *
 * A user can edit that template, so it never gets the job's data itself. Each placeholder for such
 * data stands for a built-in template, which puts a fence around it.
 */
#include "rendering.h"

#include "base/locale/locale.h"
#include "core/check/grounding.h"

/* ---- plain values, which come from the profile ---- */

static void put_rubric(const struct rendering *r)
{
	buf_str(r->out, str_trim(r->profile->rubric[r->job->spec.language]));
}

static void put_categories(const struct rendering *r)
{
	for (int i = 0; i < r->profile->n_category; i++) {
		buf_puts(r->out, i ? ", " : "");
		buf_str(r->out, r->profile->category[i]);
	}
}

static void put_max_issues(const struct rendering *r)
{
	buf_int(r->out, format_max_issues(r->profile, r->job->spec.language));
}

static void put_pass_score(const struct rendering *r)
{
	buf_str(r->out, format_pass_score(r->a, r->profile));
}

static void put_score_max(const struct rendering *r)
{
	buf_int(r->out, r->profile->score_max);
}

static void put_severity_threshold(const struct rendering *r)
{
	buf_int(r->out, r->profile->severity_threshold);
}

/* The writing instructions for this candidate. */
static void put_approach(const struct rendering *r)
{
	const struct candidate_texts *texts = &r->profile->candidate[r->job->spec.language];

	if (r->call->role == ROLE_GENERATOR && r->profile->candidates > 1)
		buf_str(r->out, str_trim(texts->approach[r->call->candidate]));
}

/* ---- rules, which both messages have ---- */

struct rules {
	struct template_data *list;
	int n;
	size_t n_bytes;
};

static void add_rule(struct rules *rules, struct str field, struct str text)
{
	if (!text.p)
		return;

	struct template_data *rule = template_add_object(rules->list, nullptr);

	template_add_str(rule, "field", field);
	template_add_str(rule, "rule", text);
	rules->n++;
	rules->n_bytes += text.n;
}

/* Every check may quote a large variable, so this stops once the rules cannot fit a prompt. */
static void add_check_rule(const struct rendering *r, struct rules *rules,
			   const struct check *check)
{
	const struct rule_context context = {
		.spec = &r->job->spec,
		.derived = profile_derived_policy(r->profile),
		.for_critic = r->call->role == ROLE_CRITIC,
		.for_repair = r->call->is_repair && r->call->role == ROLE_REFINER,
		.evidence =
			grounding_is_narrow(check) ? history_evidence(r->history, r->a) : nullptr};
	struct buf text = BUF(PROMPT_BYTES_MAX);

	if (r->out->full)
		return;
	check_rule(check, &context, &text);
	r->out->full = text.full || rules->n_bytes + text.n > PROMPT_BYTES_MAX;
	if (text.n > 0)
		add_rule(rules, check->field, arena_take(r->a, &text));
	buf_release(&text);
}

/* The `markdown` check has a rule that says the same. */
static bool needs_markdown_rule(const struct rendering *r)
{
	const struct profile *p = r->profile;

	for (const struct check *c = p->check; c < p->check + p->n_check; c++)
		if (c->type->plain_rule == MSG_rule_markdown && check_applies(c, &r->job->spec))
			return false;
	return p->format == OUTPUT_MARKDOWN && r->call->role != ROLE_CRITIC;
}

void add_general_rules(const struct rendering *r, struct template_data *data)
{
	const struct profile *p = r->profile;
	struct rules rules = {.list = template_add_list(data, "rules")};

	for (int i = 0; i < p->n_constraint; i++)
		if (r->call->role == ROLE_GENERATOR ||
		    !format_is_referral_rule(p, &p->constraint[i]))
			add_rule(&rules, str_c(nullptr),
				 localized_text(&p->constraint[i], r->job->spec.locale));
	for (int i = 0; i < p->n_check; i++)
		if (!p->check[i].type->quotes_job)
			add_check_rule(r, &rules, &p->check[i]);
	template_add_bool(data, "is_markdown", needs_markdown_rule(r));
	template_add_bool(data, "has_subject", str_row(STR_OF("subject"), p->field, p->n_field));
}

/* The rules that differ from job to job, and the changes that the job requests. */
static void add_constraints(const struct rendering *r, struct template_data *data)
{
	const struct profile *p = r->profile;
	const struct job *job = r->job;
	struct rules rules = {.list = template_add_list(data, "rules")};
	struct template_data *requests = template_add_list(data, "requests");

	for (int i = 0; i < job->spec.n_constraint; i++)
		add_rule(&rules, str_c(nullptr), job->spec.constraint[i]);
	for (int i = 0; i < p->n_check; i++)
		if (p->check[i].type->quotes_job)
			add_check_rule(r, &rules, &p->check[i]);
	for (int i = 0; i < job->spec.n_check; i++)
		add_check_rule(r, &rules, &job->spec.check[i]);
	for (int i = 0; i < job->n_issue; i++) {
		struct template_data *request = template_add_object(requests, nullptr);

		if (job->issue[i].snippet.n)
			template_add_str(request, "snippet", job->issue[i].snippet);
		template_add_str(request, "suggestion", job->issue[i].suggestion);
	}
	template_add_bool(data, "has_constraints", rules.n + job->n_issue > 0);
}

/* ---- the job and its drafts ---- */

static void add_task(const struct rendering *r, struct template_data *data)
{
	template_add_str(data, "task", r->job->spec.task);
}

static struct str delimited(struct arena *a, struct str value)
{
	const struct str marks = prompt_marks_around(a, value);

	return marks.p ? arena_printf(a, "%s\n%.*s\n%s", marks.p, STR_ARG(value), marks.p) : value;
}

static void add_variable_list(const struct rendering *r, struct template_data *data, bool delimits)
{
	struct template_data *list = template_add_list(data, "variables");
	const int n = r->job->spec.n_variable - (r->day.p != nullptr); /* `today` is the last */

	for (int i = 0; i < n; i++) {
		const struct variable *v = &r->job->spec.variable[i];
		struct template_data *item = template_add_object(list, nullptr);

		template_add_str(item, "name", variable_label(v));
		template_add_str(item, "value", delimits ? delimited(r->a, v->value) : v->value);
		if (v->type == VARIABLE_DATE) /* a datetime has it in its value */
			template_add_str(item, "weekday",
					 locale_weekday(r->a, r->job->spec.locale, v->exact));
	}
}

static void add_variables(const struct rendering *r, struct template_data *data)
{
	add_variable_list(r, data, true);
}

struct str prompt_variables(struct arena *a, const struct job *job, bool delimits)
{
	struct template_data *data = template_data_new(a);
	struct buf text = BUF(PROMPT_BYTES_MAX);

	template_add_str(data, "nonce", STR_OF(""));
	add_variable_list(&(struct rendering){.a = a, .job = job}, data, delimits);
	builtin_render(job->spec.language, "variables", data, &text);
	return arena_take(a, &text);
}

static void add_draft(const struct rendering *r, struct template_data *data)
{
	add_draft_parts(r->a, data, r->draft,
			r->call->want == WANT_EDITS ? r->history->refinement : nullptr);
}

/* The second of two drafts that are compared. */
static void add_other(const struct rendering *r, struct template_data *data)
{
	if (r->call->want == WANT_COMPARISON)
		add_draft_parts(r->a, data, &r->history->draft[1 - r->call->draft_no], nullptr);
}

/* ---- filling in ---- */

const struct prompt_placeholder prompt_placeholders[] = {
	{STR("rubric"), .put = put_rubric},
	{STR("categories"), .put = put_categories},
	{STR("max_issues"), .put = put_max_issues},
	{STR("pass_score"), .put = put_pass_score},
	{STR("score_max"), .put = put_score_max},
	{STR("severity_threshold"), .put = put_severity_threshold},
	{STR("approach"), .per_job = true, .put = put_approach},
	{STR("task"), .per_job = true, .builtin = "task", .add = add_task},
	{STR("variables"), .per_job = true, .builtin = "variables", .add = add_variables},
	{STR("constraints"), .per_job = true, .builtin = "constraints", .add = add_constraints},
	{STR("sources"), .per_job = true, .builtin = "sources", .add = add_sources},
	{STR("draft"), .per_job = true, .builtin = "draft", .add = add_draft},
	{STR("other"), .per_job = true, .builtin = "draft", .add = add_other},
	{STR("checks"), .per_job = true, .builtin = "checks", .add = add_checks},
	{STR("issues"), .per_job = true, .builtin = "issues", .add = add_issues},
};

static void expand_placeholder(void *rendering, struct str name, struct buf *out)
{
	struct rendering *r = rendering;
	const struct prompt_placeholder *placeholder =
		str_row(name, prompt_placeholders, N_PLACEHOLDERS);

	if (placeholder->put) {
		placeholder->put(r);
		return;
	}

	struct template_data *data = template_data_new(r->a);
	const size_t start = out->n;

	template_add_str(data, "nonce", str_c(r->call->nonce.text));
	placeholder->add(r, data);
	builtin_render(r->job->spec.language, placeholder->builtin, data, out);
	if (out->n == start)
		return;
	buf_truncate(out, out->n - 1); /* the role's template has its own line break */
}

void render_role_template(struct rendering *r, struct str part)
{
	const struct renderer renderer = {.context = r, .expand = expand_placeholder};

	template_render(&renderer, part, nullptr, r->out);
}
