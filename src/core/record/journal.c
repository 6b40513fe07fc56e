/*
 * core/record/journal.c - the members of a journal, as field tables that both write and read it.
 *
 * Every step has a journal, so members that are zero or false are left out. Spans are in bytes of
 * the whole draft. Stored journals must stay readable, so members keep their names, and unknown
 * ones are ignored, such as the `critique` that releases up to 0.6.6 wrote.
 */
#include "journal.h"

#include "core/job/cost.h"

/* ---- types that leave out their zero ---- */

static bool read_count(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	return as_integer.read(r, row, node, member);
}

static struct node *write_count(struct arena *a, const struct field_row *row, const void *member)
{
	return *(const int64_t *)member ? as_integer.write(a, row, member) : nullptr;
}

static bool read_enum(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	return as_choice.read(r, row, node, member);
}

static struct node *write_enum(struct arena *a, const struct field_row *row, const void *member)
{
	return *(const int *)member ? as_choice.write(a, row, member) : nullptr;
}

static bool read_object(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *member)
{
	return field_read_known(r, row->rows, node, member);
}

static const struct field_type as_count = {"integer", NODE_LITERAL, read_count, write_count,
					   nullptr};
static const struct field_type as_enum = {"string", NODE_STRING, read_enum, write_enum, nullptr};
static const struct field_type as_object = {"map", NODE_MAP, read_object, field_write_map, nullptr};

/* ---- the tables; ROW is the struct of each ---- */

/* clang-format off */
#define FLAG(key, member)   {key, &as_flag, MEMBER(ROW, member)}
#define TEXT(key, member)   {key, &as_text, MEMBER(ROW, member), .may_be_empty = true}
#define OFFSET(key, member) {key, &as_integer, MEMBER(ROW, member), RANGE(0, INT32_MAX)}
#define COUNT(key, member, most) {key, &as_count, MEMBER(ROW, member), RANGE(0, most)}

#define ROW struct span
static const struct field_row span_rows[] = {OFFSET("at", at), COUNT("n", n, INT32_MAX), {0}};
#undef ROW

#define ROW struct edit
static const struct field_row edit_rows[] = {OFFSET("at", at), TEXT("text", text), {0}};
#undef ROW

#define ROW struct calculation
static const struct field_row calculation_rows[] = {
	TEXT("figure", figure),
	TEXT("formula", formula),
	COUNT("age", age, INT32_MAX),
	FLAG("unstated", is_unstated),
	{0},
};
#undef ROW

#define ROW struct draft_figure
static const struct field_row figure_rows[] = {
	OFFSET("at", span.at),
	COUNT("n", span.n, INT32_MAX),
	TEXT("source", source),
	TEXT("formula", formula),
	TEXT("exact", exact),
	COUNT("no", no, DERIVED_FIGURES_MAX),
	FLAG("failed", has_failed),
	FLAG("loose", is_loose),
	FLAG("proposed", is_proposed),
	{0},
};
#undef ROW

#define ROW struct journal_check
static const struct field_row result_rows[] = {
	{"status", &as_enum, MEMBER(ROW, result.status), .choices = check_status_names},
	COUNT("severity", severity, ISSUE_SEVERITY_MAX),
	FLAG("hard", hard),
	FLAG("unsure", result.unsure),
	FLAG("local", result.local),
	FLAG("needs_data", result.needs_data),
	TEXT("detail", result.detail),
	TEXT("instruction", result.instruction),
	COUNT("distance", result.distance, INT32_MAX),
	COUNT("cut_permille", result.cut_permille, 1000),
	OFFSET("at", result.at),
	COUNT("n", result.n, INT32_MAX),
	{"spans", &as_object, LIST(ROW, result.span, result.n_span), .rows = span_rows},
	{"span_instructions", &as_text,
	 LIST(ROW, result.span_instructions.text, result.span_instructions.n),
	 .may_be_empty = true},
	{0},
};
#undef ROW
/* clang-format on */

/* The results are a map by the name of the check. @member is their struct journal_draft. */
static bool read_checks(struct field_reader *r, const struct field_row *row, const struct node *map,
			void *member)
{
	struct journal_draft *draft = member;
	struct journal_check *check = arena_array(r->a, struct journal_check, map->n_child);

	draft->check = check;
	draft->n_check = map->n_child;
	for (const struct node *node = map->child; node; node = node->next, check++) {
		*check =
			(struct journal_check){.name = arena_str(r->a, node->key), .result.at = -1};
		if (!field_read_known(r, result_rows, node, check))
			return false;
	}
	return true;
}

static struct node *write_checks(struct arena *a, const struct field_row *row, const void *member)
{
	const struct journal_draft *draft = member;
	struct node *map = node_new(a, NODE_MAP, str_c(nullptr));

	for (int i = 0; i < draft->n_check; i++)
		field_write(a, result_rows, &draft->check[i],
			    node_append(map, draft->check[i].name,
					node_new(a, NODE_MAP, str_c(nullptr))));
	return draft->sha.p ? map : nullptr;
}

static const struct field_type as_checks = {"map", NODE_MAP, read_checks, write_checks, nullptr};
static const char *const capped_by_names[] = {"profile", "model", "tokens", "money", nullptr};

/* clang-format off */
#define ROW struct journal_draft
static const struct field_row draft_rows[] = {
	COUNT("bytes", bytes, INT32_MAX),
	TEXT("sha", sha),
	{"checks", &as_checks, .offset = 0},
	{"figures", &as_object, LIST(ROW, figure, n_figure), .rows = figure_rows},
	{"lost", &as_text, LIST(ROW, lost, n_lost), .may_be_empty = true},
	{0},
};
#undef ROW

#define ROW struct journal
static const struct field_row journal_rows[] = {
	FLAG("prompt_truncated", step.parsed.was_prompt_truncated),
	FLAG("prompt_suspect", step.parsed.is_prompt_suspect),
	FLAG("mishap", step.parsed.is_mishap),
	COUNT("reasoning", step.parsed.reasoning_tokens, COST_MAX),
	TEXT("defect", defect),
	FLAG("incomplete", is_incomplete),
	{"draft", &as_object, MEMBER(ROW, draft), .rows = draft_rows},
	{"edits", &as_object, LIST(ROW, step.parsed.edit, step.parsed.n_edit), .rows = edit_rows},
	FLAG("needs_formulas", step.parsed.calculations.are_required),
	{"calculations", &as_object,
	 LIST(ROW, step.parsed.calculations.item, step.parsed.calculations.n),
	 .rows = calculation_rows},
	{"chosen", &as_object, LIST(ROW, step.parsed.chosen, step.parsed.n_chosen),
	 .rows = span_rows},
	{"excerpts", &as_object, LIST(ROW, step.excerpts.span, step.excerpts.n), .rows = span_rows},
	FLAG("dropped", step.excerpts.has_dropped),
	COUNT("pass", step.opened.part.pass, READER_PASSES_MAX - 1),
	COUNT("part_at", step.opened.part.span.at, INT32_MAX),
	COUNT("part_bytes", step.opened.part.span.n, INT32_MAX),
	COUNT("denied", step.n_denied, INT32_MAX),
	COUNT("prompt_bytes", step.opened.prompt_bytes, INT64_MAX),
	COUNT("cap", step.opened.max_output_tokens, INT64_MAX),
	{"capped_by", &as_enum, MEMBER(ROW, step.opened.capped_by), .choices = capped_by_names},
	COUNT("tokens", step.opened.reserve_tokens, INT64_MAX),
	COUNT("micro_usd", step.opened.reserve_micro_usd, INT64_MAX),
	{0},
};
#undef ROW
/* clang-format on */

/* ---- writing ---- */

static struct journal_check check_entry(const struct check_result *result)
{
	const struct check *check = result->check;

	if (result->status == CHECK_FAILED)
		return (struct journal_check){check->name, check->severity, check->hard, *result};
	return (struct journal_check){
		.name = check->name,
		.result = {.status = result->status, .detail = result->detail, .at = -1}};
}

static struct journal_draft draft_entry(struct arena *a, const struct draft *draft)
{
	struct journal_check *check = arena_array(a, struct journal_check, draft->n_result);

	for (int i = 0; i < draft->n_result; i++)
		check[i] = check_entry(&draft->result[i]);
	return (struct journal_draft){.bytes = (int64_t)draft->text.n,
				      .sha = journal_sha(a, draft_body(draft)),
				      .check = check,
				      .n_check = draft->n_result,
				      .figure = draft->figures.figure,
				      .n_figure = draft->figures.n,
				      .lost = draft->lost,
				      .n_lost = draft->n_lost};
}

struct str journal_sha(struct arena *a, struct str text)
{
	uint8_t sha[SHA_BYTES];

	sha256(text, sha);
	return arena_hex(a, sha, SHA_BYTES);
}

struct str journal_write(struct arena *a, const struct loop_output *out)
{
	struct arena *scratch = arena_new();
	struct node *map = node_new(scratch, NODE_MAP, str_c(nullptr));
	const struct parsed_response *parsed = out->parsed;
	const struct draft *checked = out->draft ? out->draft : parsed->draft;
	struct journal journal = {
		.step = {.parsed = *parsed, .n_denied = out->n_denied, .opened = *out->call},
		.defect = parsed->defects.detail[DEFECT_CHECK],
		.is_incomplete = parsed->defects.kinds & DEFECT(DEFECT_UNCHANGED).kinds};

	if (out->excerpts)
		journal.step.excerpts = *out->excerpts;
	if (!journal.defect.p)
		journal.defect = parsed->defects.detail[DEFECT_FORMULA];
	if (checked) {
		journal.draft = draft_entry(scratch, checked);
		journal.step.parsed.calculations = checked->calculations;
	}
	field_write(scratch, journal_rows, &journal, map);

	const struct str json = node_to_json(a, map, SIZE_MAX / 2);

	arena_free(scratch);
	return json;
}

/* ---- reading ---- */

static bool has_valid_spans(const struct journal_draft *draft)
{
	for (int i = 0; i < draft->n_figure; i++)
		if (span_end(draft->figure[i].span) > draft->bytes)
			return false;
	for (int i = 0; i < draft->n_check; i++) {
		const struct check_result *result = &draft->check[i].result;

		if (result->at + result->n > draft->bytes)
			return false;
		for (int k = 0; k < result->n_span; k++)
			if (span_end(result->span[k]) > draft->bytes)
				return false;
	}
	return true;
}

bool journal_read(struct arena *a, struct str json, struct journal *out)
{
	struct field_reader r = {.a = a, .errors = &(struct diagnostics){0}, .is_stored = true};
	struct json *doc;
	struct err err;

	*out = (struct journal){0};
	if (!json.p || json_read(json, &doc, &err) != JSON_OK)
		return false;

	struct arena *scratch = arena_new();
	const bool is_valid = field_read_known(&r, journal_rows, node_of_json(scratch, doc), out);

	arena_free(scratch);
	json_free(doc);
	return is_valid && has_valid_spans(&out->draft);
}
