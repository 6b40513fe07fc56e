/*
 * check/check.c - runs a check within the work budget and reports its result.
 *
 * check_run() charges the type's per-byte cost, runs it with a scratch arena, and copies out the
 * result. A type charges any additional work with check_charge(). When the budget is exhausted, the
 * check fails with the detail "could not be decided".
 */
#include "check/check.h"
#include "types.h"

#include "base/locale.h"
#include "base/text.h"

enum { FOLD_WORK = 24 };	 /* per byte */
enum { UNICODE_FOLD_WORK = 40 }; /* extra, per continuation byte */
enum { GROWTH_WORK = 10 };	 /* extra, per byte that folding adds */
enum { MATCH_WORK = 300 };	 /* per attempt to match a built-in pattern */

enum { WHOLE_TEXT_DISTANCE = 10000 };

const char *const check_status_names[] = {"passed", "failed", "skipped", NULL};

/* ---- work budget and shared state ---- */

int64_t check_work_max(const struct checked *checked)
{
	return CHECK_WORK_MAX + checked->extra_work;
}

static int64_t work_left(const struct checked *checked)
{
	return check_work_max(checked) - checked->work;
}

bool check_charge(struct checked *checked, int64_t work, struct check_result *out)
{
	if (work <= work_left(checked)) {
		checked->work += work;
		return true;
	}
	result_fail(out, "could not be decided: too many checks for so long a text");
	result_for_reader(out, "The text is too long to be checked.",
			  "文章が長すぎて確認できません。");
	return false;
}

bool check_charge_spent(struct checked *checked, int64_t work, struct check_result *out)
{
	if (check_charge(checked, work, out))
		return true;
	checked->work = check_work_max(checked);
	return false;
}

int64_t continuation_bytes(struct str text)
{
	return (int64_t)text.n - text_code_points(text);
}

bool check_fold(struct arena *a, struct checked *checked, struct str text, struct str *folded,
		struct check_result *out)
{
	if (!check_charge(checked, FOLD_WORK * (int64_t)text.n, out) ||
	    !check_charge(checked, UNICODE_FOLD_WORK * continuation_bytes(text), out))
		return false;
	const struct str result = text_fold(a, text);

	if (result.n > text.n &&
	    !check_charge_spent(checked, GROWTH_WORK * (int64_t)(result.n - text.n), out))
		return false;
	*folded = result;
	return true;
}

bool check_folded(struct checked *checked, struct check_result *out)
{
	return checked->folded.p ||
	       check_fold(checked->scratch, checked, checked->text, &checked->folded, out);
}

int64_t check_match(struct checked *checked, const struct regex *builtin, struct str text,
		    size_t at, struct check_result *out)
{
	return check_charge(checked, MATCH_WORK, out) ? regex_match(builtin, text, at) : -1;
}

struct link_finder check_link_finder(struct arena *a, const struct checked *checked)
{
	return (struct link_finder){a, checked->text, .work_max = work_left(checked) + 1};
}

struct evidence *check_evidence(struct checked *checked, const struct job_spec *spec)
{
	if (!checked->evidence)
		checked->evidence = evidence_new(checked->scratch, spec);
	return checked->evidence;
}

/* ---- running ---- */

static bool covers(const struct str *range, int n, struct str tag)
{
	for (int i = 0; i < n; i++)
		if (locale_match(range[i], tag) > 0)
			return true;
	return false;
}

bool check_applies(const struct check *check, const struct job_spec *spec)
{
	if (check->n_language > 0)
		return covers(check->language, check->n_language, spec->locale);
	return !covers(check->except_language, check->n_except_language, spec->locale);
}

const char *check_skip_reason(const struct check *check, const struct job_spec *spec)
{
	return check->type->skip_reason ? check->type->skip_reason(check->args, spec) : NULL;
}

static struct figures copy_figures(struct arena *a, struct figures figures)
{
	struct figure *copy = figures.n ? arena_array(a, struct figure, figures.n) : NULL;

	for (int i = 0; i < figures.n; i++) {
		const struct figure *f = &figures.figure[i];

		copy[i] = (struct figure){f->span, arena_str(a, f->value), arena_str(a, f->source)};
	}
	return (struct figures){copy, figures.n};
}

static struct str default_instruction(struct arena *a, const struct check_result *failed,
				      const struct job_spec *spec)
{
	const char *remedy = failed->check->type->remedy[spec->language];
	struct buf out = BUF(2 * CHECK_DETAIL_BYTES_MAX);

	if (failed->check->field.p && !failed->local)
		buf_printf(&out, "%s: ", failed->check->field.p);
	if (remedy)
		buf_printf(&out, "%s (%.*s)", remedy, STR_ARG(failed->detail));
	else
		check_phrase(failed->check, spec, spec->language == LANG_JA, &out);
	return arena_take(a, &out);
}

void check_run(struct arena *a, const struct check *check, const struct job_spec *spec,
	       struct checked *checked, struct check_result *out)
{
	struct arena *scratch = arena_new();

	*out = (struct check_result){
		.check = check, .at = -1, .needs_data = check->type->needs_data};
	if (check_charge(checked, check->type->byte_work * (int64_t)checked->text.n, out))
		check->type->run(scratch, check->args, spec, checked, out);
	if (out->status != CHECK_FAILED && check_skip_reason(check, spec))
		result_skip(out, check_skip_reason(check, spec));
	if (out->detail.n > CHECK_DETAIL_BYTES_MAX)
		out->detail = arena_printf(
			a, "%.*s...",
			STR_ARG(str_cut(out->detail, CHECK_DETAIL_BYTES_MAX - strlen("..."))));
	else
		out->detail = arena_str(a, out->detail);
	if (out->status == CHECK_FAILED && !out->instruction.p)
		out->instruction = default_instruction(scratch, out, spec);
	out->instruction = arena_str(a, out->instruction);
	result_for_reader(out, arena_str(a, out->for_reader[LANG_EN]).p,
			  arena_str(a, out->for_reader[LANG_JA]).p);
	if (out->n_span > 0) {
		const size_t bytes = (size_t)out->n_span * sizeof(*out->span);
		out->span = memcpy(arena_alloc(a, bytes), out->span, bytes);
	}
	out->figures = copy_figures(a, out->figures);
	arena_free(scratch);
}

void check_phrase(const struct check *check, const struct job_spec *spec, bool japanese,
		  struct buf *out)
{
	if (check->type->phrase)
		check->type->phrase(check->args, spec, japanese, out);
	else
		buf_puts(out, check->type->sentence[japanese]);
}

void check_rule(const struct check *check, const struct rule_context *context, struct buf *out)
{
	const struct check_type *type = check->type;
	const struct job_spec *spec = context->spec;
	/* Without the rule, a critic would take the values that it names for inventions. */
	const bool names_values = type->wanted && type->wanted(check->args, 0).p;

	if (!check_applies(check, spec) || check_skip_reason(check, spec))
		return;
	if (type->rule)
		type->rule(check->args, context, out);
	else if (!context->for_critic || names_values)
		check_phrase(check, spec, spec->language == LANG_JA, out);
}

struct str check_variable(const struct check *check, int i)
{
	return check->type->variable ? check->type->variable(check->args, i) : str_c(NULL);
}

bool check_is_hard(const struct check_result *r)
{
	return r->check->hard && !r->unsure;
}

bool check_is_hard_without_critic(const struct check_result *r)
{
	return r->check->hard && (!r->unsure || r->check->type->needs_critic_if_unsure);
}

struct str check_sentence(struct arena *a, const struct check_result *r,
			  const struct job_spec *spec, struct str text, const struct span *span,
			  int n_span, bool japanese)
{
	struct buf out = BUF(CHECK_DETAIL_BYTES_MAX * CHECK_SPANS_MAX);
	const char *message = r->check->type->failure_message[japanese];

	if (r->for_reader[japanese].p)
		return r->for_reader[japanese];
	if (message) {
		buf_puts(&out, message);
		if (n_span > 0)
			buf_puts(&out, ": ");
		else
			buf_puts(&out, japanese ? "。" : ".");
		quote_spans(&out, text, span, n_span, japanese);
	} else {
		buf_puts(&out,
			 japanese ? "次の条件を満たしていません。" : "This rule is not met. ");
		check_phrase(r->check, spec, japanese, &out);
	}
	return arena_take(a, &out);
}

int check_find_spans(const struct check *check, const struct job_spec *spec, struct str text,
		     struct span part, int64_t *work, struct span span[CHECK_SPANS_MAX])
{
	struct arena *scratch = arena_new();
	int n = 0;

	text.n = (size_t)span_end(part);
	for (size_t from = (size_t)part.at; n < CHECK_SPANS_MAX && from < text.n;) {
		struct checked rest = {
			.scratch = scratch, .text = str_sub(text, from, text.n), .work = *work};
		struct check_result r;

		if (!check_charge(&rest, FOLD_WORK * (int64_t)rest.text.n, &r))
			break;
		check_run(scratch, check, spec, &rest, &r);
		*work = rest.work;
		if (r.status != CHECK_FAILED || r.at < 0 || r.n == 0)
			break;
		span[n++] = (struct span){(int64_t)from + r.at, r.n};
		from += (size_t)(r.at + r.n);
	}
	arena_free(scratch);
	return n;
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
