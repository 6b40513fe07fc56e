/*
 * core/check/check.c - runs a check, and has the catalog word its result and its rule.
 */
#include "core/check/check.h"
#include "types.h"

#include "base/locale/locale.h"
#include "base/text/text.h"
#include "core/check/evidence_members.h"
#include "core/check/raw_html.h"
#include "core/check/schema.h"

enum { WHOLE_TEXT_DISTANCE = 10000 };
enum { WORDING_BYTES_MAX = INT32_MAX }; /* the size of a job is the real limit */

const char *const check_status_names[] = {"passed", "failed", "skipped", nullptr};

/* ---- what the checks of a text share ---- */

struct evidence *check_evidence(struct checked *checked, const struct job_spec *spec)
{
	if (!checked->evidence)
		checked->evidence = evidence_new(checked->scratch, spec);
	return checked->evidence;
}

bool check_is_code(const struct checked *checked, struct str passage)
{
	return checked->own_view &&
	       view_is_code(checked->own_view, span_of(checked->text, passage));
}

bool check_is_program(const struct checked *checked, size_t at)
{
	return checked->own_view && view_is_program(checked->own_view, (int64_t)at);
}

/* Returns the end of the code that the backticks at @at open, or else the end of those
 * backticks. */
static size_t backticks_end(struct str text, size_t at)
{
	size_t from = at;

	while (byte_at(text, from) == '`')
		from++;

	const struct str fence = str_sub(text, at, from - at);
	const char *line_end = memchr(text.p + from, '\n', text.n - from);
	const bool is_block = fence.n >= strlen("```");
	const size_t limit = is_block || !line_end ? text.n : (size_t)(line_end - text.p);
	const int64_t close = str_find(str_sub(text, 0, limit), fence, from);

	return close >= 0 ? (size_t)close + fence.n : is_block ? text.n : from;
}

const bool *check_find_code(struct arena *a, const struct checked *checked)
{
	const struct str text = checked->text;
	bool *is_code = arena_array(a, bool, text.n + 1);

	for (size_t at = 0; at < text.n;) {
		if (text.p[at] == '`') {
			for (const size_t end = backticks_end(text, at); at < end; at++)
				is_code[at] = true;
		} else {
			is_code[at] = check_is_code(checked, str_sub(text, at, 1));
			at++;
		}
	}
	return is_code;
}

struct span check_subject(const struct checked *checked, const struct check *check)
{
	return str_is(check->field, "subject") ? span_of(checked->text, checked->text)
					       : checked->subject;
}

bool check_is_in_data(struct checked *checked, const struct job_spec *spec, struct str passage)
{
	const struct evidence *evidence = check_evidence(checked, spec);

	if (!limit_allows_search(checked, evidence->search_bytes))
		return false;
	for (const struct evidence_text *t = evidence->first; t; t = t->next)
		if (!str_is(t->source, "profile") && str_find(t->text, passage, 0) >= 0)
			return true;
	return false;
}

static bool is_given_verbatim(struct checked *checked, const struct evidence *evidence,
			      struct str passage)
{
	size_t bytes = evidence->search_bytes;

	for (int i = 0; i < evidence->wording.n; i++)
		bytes += evidence->wording.text[i].n;
	if (!limit_allows_search(checked, bytes))
		return false;
	for (int i = 0; i < evidence->wording.n; i++)
		if (str_find(evidence->wording.text[i], passage, 0) >= 0)
			return true;
	for (const struct evidence_text *t = evidence->first; t; t = t->next)
		if (!str_is(t->source, "issues") && str_find(t->text, passage, 0) >= 0)
			return true;
	return false;
}

bool check_is_given(struct checked *checked, const struct job_spec *spec, struct str passage)
{
	const struct evidence *evidence = check_evidence(checked, spec);
	const struct view *view = checked->own_view;

	if (is_given_verbatim(checked, evidence, passage))
		return true;
	if (!view)
		return false;

	/* A text in Markdown has the passage with its markup, as in \[**Beta**\]. */
	const struct str source =
		span_text(view->source, view_source_span(view, span_of(checked->text, passage)));

	return !str_eq(source, passage) && is_given_verbatim(checked, evidence, source);
}

/* ---- wording ---- */

/* Japanese puts no space between sentences. */
static void begin_sentence(enum language language, struct buf *out)
{
	if (out->n > 0 && language != LANG_JA)
		buf_putc(out, ' ');
}

/* Writes the entry with @suffix for each message. Returns false if a message has no such entry. */
static bool put_messages(const struct check_result *r, enum language language, const char *suffix,
			 struct buf *out)
{
	bool has_all = true;

	for (int i = 0; i < r->n_message; i++) {
		begin_sentence(language, out);
		has_all &= catalog_put(language, r->message[i], suffix, out);
	}
	return has_all;
}

static struct str detail_of(struct arena *a, const struct check_result *r)
{
	struct buf out = BUF(WORDING_BYTES_MAX);

	put_messages(r, LANG_EN, "", &out);
	if (out.n > CHECK_DETAIL_BYTES_MAX) {
		buf_truncate(&out,
			     str_cut(buf_view(&out), CHECK_DETAIL_BYTES_MAX - strlen("...")).n);
		buf_puts(&out, "...");
	}
	return arena_take(a, &out);
}

/* Gives the advice of a message only if it is not yet marked in @is_advised. */
static struct str instruction_of(struct arena *a, const struct check_result *r,
				 enum language language, bool is_advised[N_MESSAGE_IDS])
{
	struct buf out = BUF(WORDING_BYTES_MAX);
	const bool has_fixes = put_messages(r, language, ".fix", &out);

	for (const struct check_message *m = r->message; m < r->message + r->n_message; m++) {
		if (is_advised[m->id] ||
		    !catalog_entry(language, message_id_names[m->id], ".advice").p)
			continue;
		is_advised[m->id] = true;
		begin_sentence(language, &out);
		catalog_put(language, *m, ".advice", &out);
	}
	if (has_fixes)
		return arena_take(a, &out);
	begin_sentence(language, &out);
	buf_str(&out, catalog_entry(language, r->check->type->name, ".remedy"));

	const struct str instruction = arena_take(a, &out);

	/* Without spans, nothing else tells the model which field is meant. */
	return r->check->field.p && !r->local
		       ? arena_printf(a, "%s: %s", r->check->field.p, instruction.p)
		       : instruction;
}

/* Sets *own to @r without the findings about other passages. Returns false if none quotes this
 * one. */
static bool narrow(struct arena *a, const struct check_result *r, struct str passage,
		   enum item_match match, struct check_result *own)
{
	bool is_quoted = false;

	*own = *r;
	own->n_message = 0;
	for (int i = 0, n; i < r->n_message; i++) {
		if (result_has_finding(r, r->message[i])) /* it has a span of its own */
			continue;
		own->message[own->n_message] =
			check_message_about(a, r->message[i], passage, match, &n);
		own->n_message += n != 0;
		is_quoted |= n > 0;
	}
	return is_quoted;
}

/* Sets *own to @r with the findings of its @i-th span as its messages. Returns false if there are
 * none. */
static bool narrow_to_span(const struct check_result *r, int i, struct check_result *own)
{
	*own = *r;
	own->n_message = 0;
	for (int j = 0; j < r->n_finding; j++)
		if (span_overlap(r->finding[j].span, r->span[i]).n > 0)
			result_fail(own, r->finding[j].message);
	return own->n_message > 0;
}

/* A finding quotes a passage of Markdown as it is displayed: [Save] for \[**Save**\]. */
static struct str without_markup(struct arena *a, struct str passage)
{
	const struct span whole = span_of(passage, passage);

	return view_of(a, passage, (struct markdown_parts){&whole, 1}, VIEW_ALL).text;
}

static struct texts span_instructions_of(struct arena *a, struct arena *scratch,
					 const struct check_result *r,
					 const struct checked *checked, enum language language)
{
	const struct str text = checked->text;
	struct str *instruction = arena_array(a, struct str, r->n_span);
	bool is_advised[N_MESSAGE_IDS] = {false};
	struct check_result own;

	for (int i = 0; i < r->n_span; i++) {
		const struct str passage = str_cut(span_text(text, r->span[i]), PASSAGE_BYTES_MAX);

		instruction[i] = STR_OF("");
		if (narrow_to_span(r, i, &own) ||
		    narrow(scratch, r, passage, ITEM_IS_PASSAGE, &own) ||
		    narrow(scratch, r, passage, ITEM_IS_FOLDED_PASSAGE, &own) ||
		    narrow(scratch, r, passage, ITEM_IN_FOLDED_PASSAGE, &own) ||
		    (checked->markdown.n > 0 &&
		     narrow(scratch, r, without_markup(scratch, passage), ITEM_IS_PASSAGE, &own)))
			instruction[i] = instruction_of(a, &own, language, is_advised);
	}
	return (struct texts){instruction, r->n_span};
}

struct str check_explain(struct arena *a, const struct check_result *r, enum language language)
{
	struct buf out = BUF(WORDING_BYTES_MAX);

	put_messages(r, language, ".reviewer", &out);
	return arena_take(a, &out);
}

struct str check_explain_span(struct arena *a, const struct check_result *r, int i,
			      enum language language)
{
	struct check_result own;

	return narrow_to_span(r, i, &own) ? check_explain(a, &own, language) : str_c(nullptr);
}

static void put_rule(const struct check *check, const struct rule_context *context,
		     enum language language, struct buf *out)
{
	struct arena *scratch = arena_new();
	struct rule_context own = *context;
	struct check_message rule = {.id = context->for_critic ? MSG_NONE
							       : check->type->plain_rule};

	own.is_narrow = check->is_narrow;
	if (check->type->rule)
		rule = check->type->rule(scratch, check->args, &own);
	if (rule.id != MSG_NONE)
		catalog_put(language, rule, "", out);
	arena_free(scratch);
}

void check_describe(const struct check *check, const struct job_spec *spec, struct buf *out)
{
	put_rule(check, &(struct rule_context){.spec = spec, .in_full = true}, LANG_EN, out);
}

void check_rule(const struct check *check, const struct rule_context *context, struct buf *out)
{
	if (check_applies(check, context->spec) && !check_skip_reason(check, context->spec).p)
		put_rule(check, context, context->spec->language, out);
}

/* ---- Markdown ---- */

struct checked_view {
	struct view view;
	struct checked checked;
};

static struct checked_view *view_for(struct checked *source, const struct job_spec *spec,
				     enum view_kind kind)
{
	if (source->view[kind])
		return source->view[kind];
	struct checked_view *v = arena_alloc(source->scratch, sizeof(*v));

	v->view = view_of(source->scratch, source->text, source->markdown, kind);
	check_evidence(source, spec);
	v->checked = *source;
	v->checked.text = v->view.text;
	v->checked.numbers = view_numbers(source->scratch, &v->view, source->numbers);
	v->checked.own_view = &v->view;
	v->checked.folded = v->checked.closed = str_c(nullptr);
	v->checked.look_alikes = nullptr;
	v->checked.shared_usage = source->shared_usage ? source->shared_usage : &source->usage;
	if (source->subject.n > 0) /* it is plain text, so the view has it verbatim */
		v->checked.subject.at =
			str_find(v->view.text, span_text(source->text, source->subject), 0);
	return source->view[kind] = v;
}

bool check_is_displayed(struct checked *source, const struct job_spec *spec, struct str passage)
{
	const struct str displayed = view_for(source, spec, VIEW_ALL)->view.text;

	return limit_allows_search(source, displayed.n) && str_find(displayed, passage, 0) >= 0;
}

/* Whether a check that reads @target as prose finds the place that it leads to. */
static bool is_readable_target(struct arena *a, struct str target)
{
	struct link_finder finder = {.arena = a, .text = target, .with_phones = true};
	struct link link;

	if (target.n == 0 || str_starts(target, "#"))
		return true;
	if (!link_next(&finder, &link))
		return false;
	const struct str rest = str_sub(target, (size_t)span_end(link.span), target.n);

	if (link.kind == LINK_PHONE)
		return link.span.at == 0 && (rest.n == 0 || str_starts(rest, "?body="));
	if (link.kind == LINK_EMAIL)
		return str_is(str_sub(target, 0, (size_t)link.span.at), "mailto:") &&
		       (rest.n == 0 ||
			(str_starts(rest, "?") && !str_has(rest, "@") && !str_has(rest, "%40")));
	const struct str after_host = str_sub(target, (size_t)span_end(link.host_span), target.n);
	size_t n_port = 0;

	while (n_port < after_host.n && strchr(":0123456789", after_host.p[n_port]))
		n_port++;
	/* A link in prose ends at some characters, and the rest must not lead somewhere else. */
	return link.span.at == 0 && !str_has(rest, "/.") && !str_has(rest, "%2") &&
	       strchr(" /?#", byte_at(after_host, n_port));
}

static void reject_unreadable_targets(struct arena *a, const struct view *view,
				      struct check_result *out)
{
	struct quotes targets = {0};

	for (int i = 0; i < view->n_target; i++) {
		const struct str target = span_text(view->text, view->target[i]);

		if (is_readable_target(a, target))
			continue;
		quotes_add_passage(&targets, target);
		result_add_span(a, out, view->target[i]);
		out->unsure = false;
	}
	result_fail_quoting(a, out, MSG_script_link, &targets);
}

static void run_on_view(struct arena *a, const struct job_spec *spec, struct checked_view *v,
			struct check_result *out)
{
	const struct check *check = out->check;

	check->type->run(a, check->args, spec, &v->checked, out);
	if (check->type->judges_links && !check->is_narrow &&
	    (out->status != CHECK_FAILED || out->unsure))
		reject_unreadable_targets(a, &v->view, out);

	const struct check_result found = *out;

	if (found.at >= 0) {
		const struct span span =
			view_source_span(&v->view, (struct span){found.at, found.n});

		out->at = span.at;
		out->n = span.n;
	}
	out->span = nullptr;
	out->n_span = 0;
	for (int i = 0; i < found.n_span; i++)
		result_add_span(a, out, view_source_span(&v->view, found.span[i]));
	for (int i = 0; i < found.n_finding; i++)
		out->finding[i].span = view_source_span(&v->view, found.finding[i].span);
	out->local = found.local;
	out->figures = view_source_figures(a, &v->view, found.figures);
}

static void run_on_markdown(struct arena *a, const struct job_spec *spec, struct checked *source,
			    struct check_result *out)
{
	const struct check_type *type = out->check->type;
	const bool only_forbids = type->only_forbids && type->only_forbids(out->check->args);

	run_on_view(a, spec, view_for(source, spec, only_forbids ? VIEW_ALL : type->view), out);
	if (only_forbids && out->status == CHECK_PASSED)
		type->run(a, out->check->args, spec, source, out);
}

bool check_always(const void *args)
{
	return true;
}

/* ---- running ---- */

static bool covers(const struct str *range, int n, struct str tag)
{
	for (int i = 0; i < n; i++)
		if (locale_match(range[i], tag) > 0)
			return true;
	return false;
}

static bool gives_way(const struct check *check, const struct job_spec *spec)
{
	for (const struct check *own = spec->check; own < spec->check + spec->n_check; own++)
		if (str_eq(own->name, check->name) ||
		    (check->is_narrow && own->type == check->type && !evidence_members_of(own)))
			return true;
	return false;
}

bool check_applies(const struct check *check, const struct job_spec *spec)
{
	if ((check->is_default && gives_way(check, spec)) ||
	    (check->is_narrow && check->type->needs_sources && spec->n_source == 0))
		return false;
	if (check->n_language > 0)
		return covers(check->language, check->n_language, spec->locale);
	return !covers(check->except_language, check->n_except_language, spec->locale);
}

bool check_takes_formulas(const struct check *check, const struct job_spec *spec)
{
	return check->type->takes_formulas && check->type->takes_formulas(check->args) &&
	       check_applies(check, spec);
}

static enum message_id skip_reason(const struct check *check, const struct job_spec *spec)
{
	return check->type->skip_reason ? check->type->skip_reason(check->args, spec) : MSG_NONE;
}

struct str check_skip_reason(const struct check *check, const struct job_spec *spec)
{
	const enum message_id id = skip_reason(check, spec);

	return id == MSG_NONE ? str_c(nullptr) : catalog_entry(LANG_EN, message_id_names[id], "");
}

static struct figures copy_figures(struct arena *a, struct figures figures)
{
	struct figure *copy = figures.n ? arena_array(a, struct figure, figures.n) : nullptr;

	for (int i = 0; i < figures.n; i++) {
		const struct figure *f = &figures.figure[i];

		copy[i] =
			(struct figure){f->span, arena_str(a, f->value), arena_str(a, f->source),
					arena_str(a, f->formula), .exact = arena_str(a, f->exact)};
		copy[i].is_loose = f->is_loose;
		copy[i].is_proposed = f->is_proposed;
	}
	return (struct figures){copy, figures.n};
}

static struct check_finding *copy_findings(struct arena *a, const struct check_finding *finding,
					   int n)
{
	struct check_finding *copy = n ? arena_array(a, struct check_finding, n) : nullptr;

	for (int i = 0; i < n; i++) {
		copy[i] = finding[i];
		copy[i].message.arguments = arena_str(a, finding[i].message.arguments);
	}
	return copy;
}

void check_run(struct arena *a, const struct check *check, const struct job_spec *spec,
	       struct checked *checked, struct check_result *out)
{
	struct arena *scratch = arena_new();

	*out = (struct check_result){
		.check = check, .at = -1, .needs_data = check->type->needs_data};
	if (check->is_from_job && !limit_allows_check(checked, check, spec))
		result_fail(out, (struct check_message){.id = MSG_too_many_checks});
	else if (checked->markdown.n > 0 && check->type != raw_html_check.type &&
		 check->type != schema_check.type)
		run_on_markdown(scratch, spec, checked, out);
	else
		check->type->run(scratch, check->args, spec, checked, out);
	if (out->status != CHECK_FAILED && skip_reason(check, spec) != MSG_NONE)
		result_skip(out, skip_reason(check, spec));
	if (out->status != CHECK_PASSED)
		out->detail = detail_of(a, out);
	if (out->status == CHECK_FAILED)
		out->instruction = instruction_of(a, out, spec->language, (bool[N_MESSAGE_IDS]){0});
	if (out->status == CHECK_FAILED && out->n_span > 1)
		out->span_instructions =
			span_instructions_of(a, scratch, out, checked, spec->language);

	for (int i = 0; i < out->n_message; i++)
		out->message[i].arguments = arena_str(a, out->message[i].arguments);
	if (out->n_span > 0) {
		const size_t bytes = (size_t)out->n_span * sizeof(*out->span);
		out->span = memcpy(arena_alloc(a, bytes), out->span, bytes);
	}
	out->finding = copy_findings(a, out->finding, out->n_finding);
	out->figures = copy_figures(a, out->figures);
	arena_free(scratch);
}

bool check_is_hard(const struct check_result *r)
{
	return r->check->hard && !r->unsure;
}

bool check_is_hard_without_critic(const struct check_result *r)
{
	return r->check->hard && (!r->unsure || r->check->type->needs_critic_if_unsure);
}

int64_t check_distance(const struct check_result *failed)
{
	if (failed->distance > 0)
		return failed->distance;
	if (!failed->local)
		return WHOLE_TEXT_DISTANCE;
	return PASSAGE_CHARACTERS * (failed->n_span > 0 ? failed->n_span : 1);
}

void check_put(const struct check_result *r, bool with_detail, struct json_out *o)
{
	json_put_str(o, "name", r->check->name);
	json_put_str(o, "type", str_c(r->check->type->name));
	if (r->check->field.p)
		json_put_str(o, "field", r->check->field);
	json_put_bool(o, "hard", check_is_hard(r));
	if (!r->check->overridable)
		json_put_bool(o, "overridable", false);
	json_put_int(o, "severity", r->check->severity);
	json_put_str(o, "status", str_c(check_status_names[r->status]));
	if (with_detail && r->detail.p)
		json_put_str(o, "detail", r->detail);
}

struct str check_skipped_names(struct arena *a, const struct check_result *result, int n)
{
	struct str names = {0};

	for (int i = 0; i < n; i++) {
		if (result[i].status == CHECK_SKIPPED)
			names = arena_printf(a, "%.*s%s%.*s", STR_ARG(names), names.p ? ", " : "",
					     STR_ARG(result[i].check->name));
	}
	return names;
}

void check_library(struct buf *out)
{
	regex_library(out);
	buf_puts(out, ", ");
	markdown_library(out);
}
