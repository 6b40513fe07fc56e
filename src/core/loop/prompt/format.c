/*
 * core/loop/prompt/format.c - the nonce of a call, and the data from which the built-in templates
 * describe its response: in prose (format-*.txt), and as a JSON Schema (schemas/).
 */
#include "core/loop/format.h"

#include "core/check/schema.h"
#include "rendering.h"

#include <sys/param.h>

#define HEX_DIGITS "0123456789abcdef"

struct nonce format_nonce(const struct job *job, int call_no)
{
	struct digest *digest = digest_begin("draftmill/nonce/1");
	uint8_t sha[SHA_BYTES];
	struct nonce nonce;

	digest_bytes(digest, (struct str){(const char *)job->salt, JOB_SALT_BYTES});
	digest_int(digest, call_no);
	digest_end(digest, sha);
	sha[0] |= 0xC0; /* start with c to f, so that no model returns it as a number */
	hex_text(sha, NONCE_DIGITS / 2, nonce.text);
	return nonce;
}

bool format_wrong_type(const struct json *object, const char *key, const char *must_be,
		       struct err *err)
{
	const struct json *value = json_get(object, key);

	if (!value)
		return ERR_CODE(err, false, BREAKS_SCHEMA, "%s is missing", key);
	return ERR_CODE(err, false, BREAKS_SCHEMA, "%s is %s, must be %s", key,
			json_kind_names[json_kind(value)], must_be);
}

bool format_has_nonce(const struct json *object, const struct nonce *nonce, struct err *err)
{
	struct str given;

	if (!json_get_str(object, "nonce", &given))
		return format_wrong_type(object, "nonce", "a string", err);
	return str_is(given, nonce->text) ||
	       ERR_SET(err, false, "nonce is not the nonce of this call");
}

/* Removes from the end of *s every byte that is in @set. */
static void drop_last(struct str *s, const char *set)
{
	while (s->n > 0 && str_only(str_sub(*s, s->n - 1, 1), set))
		s->n--;
}

/* The position matters, because the last group of a UUID looks like a nonce too. */
static bool is_nonce_position(struct str before, struct str after)
{
	if (str_starts(after, "\"")) {
		drop_last(&before, "\": \t\r\n");
		return str_ends(before, STR_OF("\"nonce"));
	}
	if (str_starts(after, ">") && str_ends(before, STR_OF("-"))) {
		before.n--;
		drop_last(&before, "abcdefghijklmnopqrstuvwxyz0123456789_");
		return str_ends(before, STR_OF("<")) || str_ends(before, STR_OF("</"));
	}
	return str_ends(before, STR_OF("<<<"));
}

static bool looks_like_nonce(struct str text, size_t at)
{
	return text.p[at] >= 'c' && str_only(str_sub(text, at, NONCE_DIGITS), HEX_DIGITS);
}

struct nonce format_last_nonce(struct str request)
{
	struct nonce nonce = {""};

	for (size_t end = request.n; end >= NONCE_DIGITS && !*nonce.text; end--)
		if (looks_like_nonce(request, end - NONCE_DIGITS))
			memcpy(nonce.text, request.p + end - NONCE_DIGITS, NONCE_DIGITS);
	return nonce;
}

struct nonce format_first_nonce(struct str text)
{
	struct nonce nonce = {""};

	for (size_t at = 0; at + NONCE_DIGITS <= text.n && !*nonce.text; at++)
		if (looks_like_nonce(text, at) &&
		    is_nonce_position(str_sub(text, 0, at),
				      str_sub(text, at + NONCE_DIGITS, text.n)))
			memcpy(nonce.text, text.p + at, NONCE_DIGITS);
	return nonce;
}

bool format_has_trace_of(struct str text, const struct nonce *nonce)
{
	enum { HALF = NONCE_DIGITS / 2 }; /* one mistake leaves the other half intact */

	return str_find(text, (struct str){nonce->text, HALF}, 0) >= 0 ||
	       str_has(text, nonce->text + HALF);
}

bool format_has_only(const struct json *object, const char *const *known, struct err *err)
{
	enum { QUOTED_BYTES_MAX = 40 };
	const struct json *value;
	struct str key;

	for (size_t i = 0; json_member(object, i, &key, &value); i++)
		if (str_among(key, known) < 0)
			return ERR_CODE(err, false, BREAKS_SCHEMA,
					"unknown member \"%.*s\"; leave it out",
					STR_ARG(str_cut(key, QUOTED_BYTES_MAX)));
	return true;
}

enum want format_want(enum role role)
{
	if (role == ROLE_READER)
		return WANT_PASSAGES;
	return role == ROLE_CRITIC ? WANT_CRITIQUE : WANT_DRAFT;
}

bool format_uses_delimiters(enum want want, const struct model *model)
{
	return (want == WANT_DRAFT || want == WANT_EDITS) && model->schema_mode == SCHEMA_MODE_NONE;
}

bool format_is_typed(const struct profile *profile, enum want want)
{
	return profile->schema && want == WANT_DRAFT;
}

bool format_has_confidence(const struct profile *profile, enum role role)
{
	return profile->gate && role == ROLE_GENERATOR;
}

int format_max_issues(const struct profile *profile, enum language language)
{
	enum { ISSUE_TOKENS = 120, OTHER_TOKENS = 200 }; /* of a critique, with their JSON */
	const int64_t n = (profile->max_output_tokens[ROLE_CRITIC] - OTHER_TOKENS) / ISSUE_TOKENS;

	if (n <= FORMAT_ISSUES_USUAL ||
	    !str_has(profile->prompt[language][ROLE_CRITIC], "{{max_issues}}"))
		return FORMAT_ISSUES_USUAL;
	return (int)MIN(n, FORMAT_ISSUES_MAX);
}

struct str format_calculations_name(const struct profile *profile)
{
	const struct str usual = STR("calculations");

	/* A field's name cannot contain a hyphen. */
	return str_row(usual, profile->field, profile->n_field) ? STR_OF("all-calculations")
								: usual;
}

struct str format_referral_name(const struct profile *profile)
{
	const struct str usual = STR("do_not_send");

	return str_row(usual, profile->field, profile->n_field) ? STR_OF("do-not-send") : usual;
}

bool format_is_referral_rule(const struct profile *profile, const struct localized *constraint)
{
	for (int i = 0; i < constraint->n; i++)
		if (str_starts(constraint->translation[i].text, format_referral_name(profile).p))
			return true;
	return false;
}

/* ---- describing a response ---- */

struct str format_pass_score(struct arena *a, const struct profile *profile)
{
	struct buf text = BUF(JSON_INT_BYTES);

	buf_decimal(&text, profile->pass_score * profile->score_max, SCORE_SCALE);
	return arena_take(a, &text);
}

static void add_critique_format(struct arena *a, const struct profile *profile, bool with_figures,
				struct template_data *data)
{
	struct template_data *categories = template_add_list(data, "quoted_categories");

	for (int i = 0; i < profile->n_category; i++)
		template_add_str(categories, nullptr, json_quote(a, profile->category[i]));
	template_add_bool(data, "figures", with_figures);
	template_add_bool(data, "plain_text", profile->critique == CRITIQUE_TEXT);
	template_add_bool(data, "plain_issues", profile->critique == CRITIQUE_PLAIN_ISSUES);
	template_add_bool(data, "cite_sources", profile->cite_sources);
	template_add_int(data, "severity_threshold", profile->severity_threshold);
	template_add_int(data, "score_max", profile->score_max);
	template_add_str(data, "pass_score", format_pass_score(a, profile));
}

static void add_criteria(const struct criteria *criteria, struct template_data *data)
{
	struct template_data *list = template_add_list(data, "criteria");

	for (int i = 0; i < criteria->n; i++) {
		struct template_data *item = template_add_object(list, nullptr);

		template_add_str(item, "name", criteria->item[i].name);
		template_add_str(item, "sentence", criteria->item[i].sentence);
	}
}

bool format_is_document(const struct profile *p)
{
	if (p->send || p->data_subject.p)
		return false;
	if (!p->schema)
		return p->format == OUTPUT_MARKDOWN &&
		       !str_row(STR_OF("subject"), p->field, p->n_field);
	for (int i = 0; i < p->n_constraint; i++)
		if (format_is_referral_rule(p, &p->constraint[i]))
			return false;
	return !str_row(STR_OF("subject"), p->schema->member, p->schema->n_member);
}

struct template_data *format_data(struct arena *a, const struct profile *profile,
				  const struct call *call, bool with_figures)
{
	struct template_data *data = template_data_new(a);
	struct template_data *parts = template_add_list(data, "parts");
	int n;
	const struct str *part = profile_parts(profile, &n);

	for (int i = 0; i < n; i++)
		template_add_str(parts, nullptr, profile->schema ? STR_OF(FORMAT_OUTPUT) : part[i]);
	template_add_bool(data, "typed", profile->schema != nullptr);
	template_add_str(data, "role", str_c(role_names[call->role]));
	template_add_str(data, "want", str_c(want_names[call->want]));
	template_add_bool(data, "delimiters", format_uses_delimiters(call->want, call->model));
	template_add_bool(data, "confidence", format_has_confidence(profile, call->role));
	if (call->role == ROLE_GENERATOR && !format_is_document(profile))
		template_add_str(data, "referral", format_referral_name(profile));
	/* OpenAPI 3.0 has no additionalProperties, and its enums must be strings. */
	template_add_bool(data, "openapi", call->model->schema_mode == SCHEMA_MODE_OPENAPI);
	if (call->criteria)
		add_criteria(call->criteria, data);
	if (call->want == WANT_CRITIQUE)
		add_critique_format(a, profile, with_figures, data);
	else if (with_figures)
		template_add_str(data, "calculations", format_calculations_name(profile));
	return data;
}

/* Removes the white space between the tokens of @json, which some providers charge for. */
static void compact(struct buf *json)
{
	bool is_in_string = false, is_escaped = false;
	size_t n = 0;

	for (size_t i = 0; i < json->n; i++) {
		const char c = json->p[i];

		if (is_in_string || (c != ' ' && c != '\n'))
			json->p[n++] = c;
		if (c == '"' && !is_escaped)
			is_in_string = !is_in_string;
		is_escaped = c == '\\' && !is_escaped;
	}
	buf_truncate(json, n);
}

bool format_is_structured(const struct profile *profile, enum want want, const struct model *model)
{
	const bool is_plain_text = want == WANT_CRITIQUE && profile->critique == CRITIQUE_TEXT;

	return model->schema_mode != SCHEMA_MODE_NONE && !is_plain_text;
}

void format_render_schema(struct arena *a, const struct profile *profile, const struct call *call,
			  struct template_data *data, struct buf *out)
{
	static const char *const schemas[] = {
		[WANT_DRAFT] = "schemas/draft",	      [WANT_EDITS] = "schemas/edits",
		[WANT_CRITIQUE] = "schemas/critique", [WANT_COMPARISON] = "schemas/comparison",
		[WANT_PASSAGES] = "schemas/passages", [WANT_DEFECT] = "schemas/defect",
		[WANT_CRITERIA] = "schemas/criteria"};

	if (!format_is_structured(profile, call->want, call->model))
		return;
	if (format_is_typed(profile, call->want)) {
		const struct str strict = strict_schema(a, profile->schema, call->model).json;

		if (!strict.p) {
			buf_puts(out, ANY_JSON_OBJECT);
			return;
		}
		template_add_str(data, "strict_schema", strict);
	}
	template_add_bool(data, "has_schema", call->model->schema_mode != SCHEMA_MODE_JSON_OBJECT);
	builtin_render(LANG_EN, schemas[call->want], data, out);
	compact(out);
}

void format_schema(const struct profile *profile, enum role role, enum want want, bool with_figures,
		   const struct model *model, struct buf *out)
{
	const struct call call = {.role = role, .want = want, .model = model};
	struct arena *a = arena_new();

	format_render_schema(a, profile, &call, format_data(a, profile, &call, with_figures), out);
	arena_free(a);
}

/* ---- schemas that the server does not enforce ---- */

struct model format_without_schema(const struct model *model)
{
	struct model fallback = *model;

	if (model->schema_mode != SCHEMA_MODE_NONE)
		fallback.schema_mode = SCHEMA_MODE_JSON_OBJECT;
	return fallback;
}

/* Every schema has this member, and in a message its quotation marks would be escaped. */
bool format_request_has_schema(struct str request)
{
	return str_has(request, "\"nonce\":{");
}

static struct str describe_gap(struct arena *a, struct str profile_name, const struct model *model,
			       const char *how_much, struct str why)
{
	return arena_printf(a,
			    "profile %.*s: output_schema is %s enforced by models.%.*s, because "
			    "%.*s; draftmill still validates every output",
			    STR_ARG(profile_name), how_much, STR_ARG(model->name), STR_ARG(why));
}

struct str format_refusal_note(struct arena *a, struct str profile_name, const struct model *model,
			       struct str message)
{
	struct str line;

	if (!str_part(&message, "\n", &line) || !line.n)
		line = STR_OF("without an explanation");
	return describe_gap(a, profile_name, model, "not",
			    arena_printf(a, "the server refuses it (%.*s)", STR_ARG(line)));
}

struct str format_schema_note(struct arena *a, const struct profile *profile, enum role role)
{
	if (!format_is_typed(profile, format_want(role)) || !profile_has_role(profile, role))
		return str_c(nullptr);

	const struct model *model = profile_model(profile, role);
	const struct strict_schema strict = strict_schema(a, profile->schema, model);

	if (!strict.gap.p || (role != ROLE_GENERATOR &&
			      str_eq(model->name, profile_model(profile, ROLE_GENERATOR)->name)))
		return str_c(nullptr);
	return describe_gap(a, profile->name, model, strict.json.p ? "only partly" : "not",
			    strict.gap);
}
