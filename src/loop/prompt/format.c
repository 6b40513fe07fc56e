/*
 * loop/prompt/format.c - the nonce of a call, and the JSON Schema of each kind of response.
 * format_instructions.c describes the same formats in prose.
 */
#include "loop/format.h"

#include "base/array.h"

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

bool format_has_nonce(const struct json *object, const struct nonce *nonce, struct err *err)
{
	struct str given;

	if (!json_get_str(object, "nonce", &given))
		return ERR_SET(err, false, "nonce is missing");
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
			return ERR_SET(err, false, "unknown member \"%.*s\"; leave it out",
				       STR_ARG(str_cut(key, QUOTED_BYTES_MAX)));
	return true;
}

enum want format_want(enum role role)
{
	return role == ROLE_CRITIC ? WANT_CRITIQUE : WANT_DRAFT;
}

bool format_uses_delimiters(enum want want, const struct model *model)
{
	return (want == WANT_DRAFT || want == WANT_EDITS) && model->schema_mode == SCHEMA_MODE_NONE;
}

bool format_has_confidence(const struct profile *profile, enum role role)
{
	return profile->gate && role == ROLE_GENERATOR;
}

/* ---- schemas ---- */

static const struct str STRING = STR("{\"type\":\"string\"}"),
			NUMBER = STR("{\"type\":\"number\"}"),
			BOOLEAN = STR("{\"type\":\"boolean\"}"),
			INTEGER = STR("{\"type\":\"integer\"}");

struct writer {
	struct json_out *o;
	bool openapi; /* OpenAPI 3.0 has no additionalProperties, and its enums must be strings */
};

/* Strict mode needs every member to be required, and no additional members to be allowed. */
static void open_object(struct writer w, const char *key, const struct str *member, int n)
{
	json_open(w.o, key, '{');
	json_put_str(w.o, "type", STR_OF("object"));
	json_put_strs(w.o, "required", member, n);
	if (!w.openapi)
		json_put_bool(w.o, "additionalProperties", false);
	json_open(w.o, "properties", '{');
}

static void close_object(struct writer w)
{
	json_close(w.o, '}');
	json_close(w.o, '}');
}

static void open_array(struct writer w, const char *key)
{
	json_open(w.o, key, '{');
	json_put_str(w.o, "type", STR_OF("array"));
}

static void put_enum(struct writer w, const char *key, const struct str *word, int n)
{
	json_open(w.o, key, '{');
	json_put_str(w.o, "type", STR_OF("string"));
	json_put_strs(w.o, "enum", word, n);
	json_close(w.o, '}');
}

static void put_draft(struct writer w, const struct profile *profile, enum role role)
{
	const bool confidence = format_has_confidence(profile, role);
	struct str member[1 + FIELDS_MAX + 1] = {STR("nonce")};
	int n;
	const struct str *part = profile_parts(profile, &n);

	memcpy(member + 1, part, (size_t)n * sizeof(*part));
	member[1 + n] = STR_OF("confidence");
	open_object(w, NULL, member, 1 + n + confidence);
	json_put_raw(w.o, "nonce", STRING);
	for (int i = 0; i < n; i++)
		json_put_raw(w.o, part[i].p, STRING);
	if (confidence)
		json_put_raw(w.o, "confidence", NUMBER);
	close_object(w);
}

static void put_edits(struct writer w)
{
	static const struct str member[] = {STR("nonce"), STR("edits")};
	static const struct str edit[] = {STR("span"), STR("text")};

	open_object(w, NULL, member, ARRAY_LEN(member));
	json_put_raw(w.o, "nonce", STRING);
	open_array(w, "edits");
	open_object(w, "items", edit, ARRAY_LEN(edit));
	json_put_raw(w.o, "span", INTEGER);
	json_put_raw(w.o, "text", STRING);
	close_object(w);
	json_close(w.o, '}');
	close_object(w);
}

static void put_issue(struct writer w, const struct profile *profile)
{
	static const struct str member[] = {STR("category"), STR("snippet"), STR("suggestion"),
					    STR("severity"), STR("source")};

	open_object(w, "items", member,
		    profile->cite_sources ? ARRAY_LEN(member) : ARRAY_LEN(member) - 1);
	put_enum(w, "category", profile->category, profile->n_category);
	json_put_raw(w.o, "snippet", STRING);
	if (profile->cite_sources)
		json_put_raw(w.o, "source", STRING);
	json_put_raw(w.o, "suggestion", STRING);
	json_put_raw(w.o, "severity",
		     w.openapi ? INTEGER : STR_OF("{\"type\":\"integer\",\"enum\":[1,2,3,4,5]}"));
	close_object(w);
}

static void put_accounts(struct writer w)
{
	static const struct str member[] = {STR("figure"), STR("derivation"), STR("supported")};

	open_array(w, "figures");
	open_object(w, "items", member, ARRAY_LEN(member));
	json_put_raw(w.o, "figure", INTEGER);
	json_put_raw(w.o, "derivation", STRING);
	json_put_raw(w.o, "supported", BOOLEAN);
	close_object(w);
	json_close(w.o, '}');
}

/* The order matters: a model writes its findings before it commits to a verdict. */
static void put_critique(struct writer w, const struct profile *profile, bool with_figures)
{
	static const struct str member[] = {STR("nonce"),   STR("ratings"), STR("issues"),
					    STR("reasons"), STR("score"),   STR("verdict"),
					    STR("figures")};
	static const struct str verdict[] = {STR("pass"), STR("fail")};

	open_object(w, NULL, member, with_figures ? ARRAY_LEN(member) : ARRAY_LEN(member) - 1);
	json_put_raw(w.o, "nonce", STRING);
	if (with_figures)
		put_accounts(w);
	open_object(w, "ratings", profile->category, profile->n_category);
	for (int i = 0; i < profile->n_category; i++)
		json_put_raw(w.o, profile->category[i].p,
			     STR_OF("{\"type\":\"string\",\"enum\":[\"ok\",\"issue\"]}"));
	close_object(w);
	open_array(w, "issues");
	if (profile->critique == CRITIQUE_PLAIN_ISSUES)
		json_put_raw(w.o, "items", STRING);
	else
		put_issue(w, profile);
	json_close(w.o, '}');
	json_put_raw(w.o, "reasons", STRING);
	json_put_raw(w.o, "score", NUMBER);
	put_enum(w, "verdict", verdict, ARRAY_LEN(verdict));
	close_object(w);
}

static void put_comparison(struct writer w)
{
	static const struct str member[] = {STR("nonce"), STR("reasons"), STR("better")};
	static const struct str better[] = {STR("first"), STR("second"), STR("tie")};

	open_object(w, NULL, member, ARRAY_LEN(member));
	json_put_raw(w.o, "nonce", STRING);
	json_put_raw(w.o, "reasons", STRING);
	put_enum(w, "better", better, ARRAY_LEN(better));
	close_object(w);
}

void format_schema(const struct profile *profile, enum role role, enum want want, bool with_figures,
		   const struct model *model, struct buf *out)
{
	struct json_out o = {.buf = out};
	const struct writer w = {&o, model->schema_mode == SCHEMA_MODE_OPENAPI};

	if (model->schema_mode == SCHEMA_MODE_NONE)
		return;
	if (want == WANT_DRAFT)
		put_draft(w, profile, role);
	else if (want == WANT_EDITS)
		put_edits(w);
	else if (want == WANT_CRITIQUE && profile->critique != CRITIQUE_TEXT)
		put_critique(w, profile, with_figures);
	else if (want == WANT_COMPARISON)
		put_comparison(w);
}
