/*
 * loop/journal.c - writes a step's journal as JSON, and loads it for a replay.
 *
 * Every step has one, so members with their default value are left out. Spans are in bytes of the
 * whole draft. A stored journal is validated like any input, because its spans index the draft.
 */
#include "loop/journal.h"

#include "base/json.h"

#include <sys/param.h>

static const char *const capped_by_names[] = {"profile", "model", "tokens", "money", NULL};

static struct str sha_of(struct arena *a, struct str text)
{
	uint8_t sha[SHA_BYTES];

	sha256(text, sha);
	return arena_hex(a, sha, SHA_BYTES);
}

struct str journal_summarize(struct arena *a, const struct critique *critique)
{
	struct buf text = BUF(SIZE_MAX / 2);

	if (!critique)
		return str_c(NULL);
	if (!critique->valid)
		return STR_OF(JOURNAL_INVALID);
	buf_printf(&text, "score %d, severities", (int)critique->score);
	for (int i = 0; i < critique->n_issue; i++)
		buf_printf(&text, " %d", (int)critique->issue[i].severity);
	return arena_take(a, &text);
}

/* ---- writing ---- */

static void put_count(struct json_out *o, const char *key, int64_t n)
{
	if (n)
		json_put_int(o, key, n);
}

static void put_flag(struct json_out *o, const char *key, bool is_set)
{
	if (is_set)
		json_put_bool(o, key, true);
}

static void put_span(struct json_out *o, struct span span)
{
	json_put_int(o, "at", span.at);
	json_put_int(o, "n", span.n);
}

static void put_failure(struct json_out *o, const struct check_result *result)
{
	json_put_int(o, "severity", result->check->severity);
	put_flag(o, "hard", result->check->hard);
	put_flag(o, "unsure", result->unsure);
	put_flag(o, "local", result->local);
	put_flag(o, "needs_data", result->needs_data);
	json_put_optional(o, "instruction", result->instruction);
	put_count(o, "distance", result->distance);
	put_count(o, "cut_permille", result->cut_permille);
	if (result->at >= 0)
		put_span(o, (struct span){result->at, result->n});
	json_open(o, "spans", '[');
	for (int i = 0; i < result->n_span; i++) {
		json_open(o, NULL, '{');
		put_span(o, result->span[i]);
		json_close(o, '}');
	}
	json_close(o, ']');
}

static void put_draft(struct arena *a, struct json_out *o, const struct draft *draft)
{
	const struct draft_figures *figures = &draft->figures;

	json_open(o, "draft", '{');
	json_put_int(o, "bytes", (int64_t)draft->text.n);
	json_put_str(o, "sha", sha_of(a, draft->text));
	json_open(o, "checks", '{');
	for (const struct check_result *r = draft->result; r < draft->result + draft->n_result;
	     r++) {
		json_open(o, r->check->name.p, '{');
		if (r->status != CHECK_PASSED)
			json_put_str(o, "status", str_c(check_status_names[r->status]));
		json_put_optional(o, "detail", r->detail);
		if (r->status == CHECK_FAILED)
			put_failure(o, r);
		json_close(o, '}');
	}
	json_close(o, '}');
	json_open(o, "figures", '[');
	for (int i = 0; i < figures->n; i++) {
		json_open(o, NULL, '{');
		put_span(o, figures->figure[i].span);
		json_put_optional(o, "source", figures->figure[i].source);
		put_count(o, "no", figures->figure[i].no);
		json_close(o, '}');
	}
	json_close(o, ']');
	if (draft->n_lost)
		json_put_strs(o, "lost", draft->lost, draft->n_lost);
	json_close(o, '}');
}

struct str journal_write(struct arena *a, const struct journal *journal,
			 const struct loop_output *out)
{
	struct buf json = BUF(SIZE_MAX / 2); /* bounded by the work budget of the checks */
	struct json_out o = {.buf = &json};

	json_open(&o, NULL, '{');
	put_flag(&o, "prompt_truncated", journal->was_prompt_truncated);
	json_put_optional(&o, "defect", journal->defect);
	if (journal->checked)
		put_draft(a, &o, journal->checked);
	json_put_optional(&o, "critique", journal_summarize(a, out->critique));
	put_count(&o, "denied", journal->n_denied);
	put_count(&o, "prompt_bytes", out->call->prompt_bytes);
	put_count(&o, "cap", out->call->max_output_tokens);
	if (out->call->capped_by != CAPPED_BY_PROFILE)
		json_put_str(&o, "capped_by", str_c(capped_by_names[out->call->capped_by]));
	put_count(&o, "tokens", out->call->reserve_tokens);
	put_count(&o, "micro_usd", out->call->reserve_micro_usd);
	json_close(&o, '}');
	return arena_take(a, &json);
}

/* ---- reading ---- */

/* These functions return the default for a missing member, and clear is_valid for a wrong one. */
struct reader {
	struct arena *a;
	int64_t draft_bytes;
	bool is_valid;
};

static struct str read_string(struct reader *r, const struct json *value)
{
	if (json_kind(value) == JSON_STRING)
		return arena_str(r->a, json_str(value));
	r->is_valid &= !value;
	return str_c(NULL);
}

static struct str read_text(struct reader *r, const struct json *object, const char *key)
{
	return read_string(r, json_get(object, key));
}

static int64_t read_count(struct reader *r, const struct json *object, const char *key, int64_t max)
{
	int64_t n = 0;

	r->is_valid &= !json_get(object, key) || json_get_int(object, key, 0, max, &n);
	return n;
}

static bool read_flag(struct reader *r, const struct json *object, const char *key)
{
	bool is_set = false;

	r->is_valid &= !json_get(object, key) || json_get_bool(object, key, &is_set);
	return is_set;
}

/* The default is the first of @names. */
static int read_name(struct reader *r, const struct json *object, const char *key,
		     const char *const *names)
{
	const struct str name = read_text(r, object, key);
	const int i = name.p ? str_among(name, names) : 0;

	r->is_valid &= i >= 0;
	return MAX(i, 0);
}

static struct span read_span(struct reader *r, const struct json *object)
{
	const int64_t at = read_count(r, object, "at", r->draft_bytes);

	return (struct span){at, read_count(r, object, "n", r->draft_bytes - at)};
}

static const struct json *read_array(struct reader *r, const struct json *object, const char *key,
				     int *n)
{
	const struct json *array = json_get(object, key);

	r->is_valid &= !array || json_kind(array) == JSON_ARRAY;
	*n = r->is_valid ? (int)json_size(array) : 0;
	return array;
}

static void read_failure(struct reader *r, const struct json *stored, struct check_result *out)
{
	const struct json *spans = read_array(r, stored, "spans", &out->n_span);
	const struct span first = read_span(r, stored);
	struct check *check = arena_alloc(r->a, sizeof(*check));

	/* These two have defaults, which may have changed. */
	*check = *out->check;
	check->severity = read_count(r, stored, "severity", ISSUE_SEVERITY_MAX);
	check->hard = read_flag(r, stored, "hard");
	out->check = check;
	out->unsure = read_flag(r, stored, "unsure");
	out->local = read_flag(r, stored, "local");
	out->needs_data = read_flag(r, stored, "needs_data");
	out->instruction = read_text(r, stored, "instruction");
	out->distance = read_count(r, stored, "distance", INT32_MAX);
	out->cut_permille = read_count(r, stored, "cut_permille", 1000);
	out->at = json_get(stored, "at") ? first.at : -1;
	out->n = first.n;
	out->span = arena_array(r->a, struct span, out->n_span);
	for (int i = 0; i < out->n_span; i++)
		out->span[i] = read_span(r, json_item(spans, (size_t)i));
}

/* @stored is NULL for a check that did not apply to the job in the version that wrote the step. */
static void read_result(struct reader *r, const struct json *stored, struct check_result *out)
{
	out->status = (enum check_status)read_name(r, stored, "status", check_status_names);
	out->detail = read_text(r, stored, "detail");
	if (out->status == CHECK_FAILED)
		read_failure(r, stored, out);
	if (!stored) {
		out->status = CHECK_SKIPPED;
		out->detail = STR_OF("the draft was checked by a version without this check");
	}
}

static struct draft_figures read_figures(struct reader *r, const struct json *draft)
{
	struct draft_figures all = {0};
	const struct json *stored = read_array(r, draft, "figures", &all.n);
	struct draft_figure *figure = arena_array(r->a, struct draft_figure, all.n);

	for (int i = 0; i < all.n; i++) {
		const struct json *item = json_item(stored, (size_t)i);

		figure[i] = (struct draft_figure){
			.span = read_span(r, item),
			.source = read_text(r, item, "source"),
			.no = (int)read_count(r, item, "no", DERIVED_FIGURES_MAX)};
		if (figure[i].no > all.n_derived)
			all.n_derived = figure[i].no;
	}
	all.figure = figure;
	return all;
}

static const struct draft *read_draft(struct reader *r, const struct history *history,
				      const struct json *stored)
{
	struct draft *draft = arena_alloc(r->a, sizeof(*draft));
	struct check_result *result = history_new_results(history, &draft->n_result);
	const struct json *checks = json_get(stored, "checks");
	const struct json *lost = read_array(r, stored, "lost", &draft->n_lost);
	struct str *lost_text = arena_array(r->a, struct str, draft->n_lost);

	r->is_valid &= json_kind(checks) == JSON_OBJECT;
	for (int i = 0; i < draft->n_result; i++)
		read_result(r, json_get(checks, result[i].check->name.p), &result[i]);
	for (int i = 0; i < draft->n_lost; i++)
		lost_text[i] = read_string(r, json_item(lost, (size_t)i));
	draft->result = result;
	draft->figures = read_figures(r, stored);
	draft->lost = lost_text;
	return draft;
}

bool journal_read(const struct history *history, struct str json, struct journal *out)
{
	struct reader r = {.a = history->arena, .is_valid = true};
	struct json *root;
	struct err err;

	if (json_read(json, &root, &err) != JSON_OK)
		return false;

	const struct json *draft = json_get(root, "draft");

	r.draft_bytes = read_count(&r, draft, "bytes", INT32_MAX);
	*out = (struct journal){
		.is_replay = true,
		.was_prompt_truncated = read_flag(&r, root, "prompt_truncated"),
		.defect = read_text(&r, root, "defect"),
		.checked = draft ? read_draft(&r, history, draft) : NULL,
		.checked_bytes = r.draft_bytes,
		.checked_sha = read_text(&r, draft, "sha"),
		.critique = read_text(&r, root, "critique"),
		.n_stored_denied = read_count(&r, root, "denied", INT32_MAX),
		.opened = {.prompt_bytes = read_count(&r, root, "prompt_bytes", INT64_MAX),
			   .max_output_tokens = read_count(&r, root, "cap", INT64_MAX),
			   .capped_by = (enum capped_by)read_name(&r, root, "capped_by",
								  capped_by_names),
			   .reserve_tokens = read_count(&r, root, "tokens", INT64_MAX),
			   .reserve_micro_usd = read_count(&r, root, "micro_usd", INT64_MAX)}};
	json_free(root);
	return r.is_valid;
}

/* ---- replay ---- */

bool journal_recall_draft(struct journal *journal, struct arena *a, struct draft *draft)
{
	const struct draft *stored = journal->checked;

	if (!stored || journal->checked_bytes != (int64_t)draft->text.n ||
	    !str_eq(journal->checked_sha, sha_of(a, draft->text))) {
		journal->has_other_text = true;
		return false;
	}
	draft->result = stored->result;
	draft->n_result = stored->n_result;
	draft->figures = stored->figures;
	draft->lost = stored->lost;
	draft->n_lost = stored->n_lost;
	return true;
}

bool journal_recall_call(const struct journal *journal, struct call *call)
{
	if (journal->n_denied < journal->n_stored_denied)
		return false;
	call->prompt_bytes = journal->opened.prompt_bytes;
	call->max_output_tokens = journal->opened.max_output_tokens;
	call->capped_by = journal->opened.capped_by;
	call->reserve_tokens = journal->opened.reserve_tokens;
	call->reserve_micro_usd = journal->opened.reserve_micro_usd;
	return true;
}
