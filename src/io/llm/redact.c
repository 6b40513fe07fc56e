/*
 * io/llm/redact.c - copies a response's JSON, and replaces each string that is not an id or a code.
 * It also prepares the body of an error for display.
 */
#include "io/llm/redact.h"

#include "base/core/digest.h"
#include "base/json/json.h"
#include "base/text/text.h"
#include "io/llm/api/parts.h"

enum { ERROR_BODY_BYTES_MAX = 3000 };

#define CODE_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-.:/@"

static const char *const code_keys[] = {
	"id",	       "responseId",  "model",	       "modelVersion", "object",
	"role",	       "type",	      "code",	       "error_code",   "status",
	"stop_reason", "blockReason", "finish_reason", "finishReason", "service_tier",
	"serviceTier", "speed",	      "inference_geo", nullptr};

/* These hold a tool call's arguments, in which the keys and the numbers are a model's text too. */
static const char *const argument_keys[] = {"arguments", "args", "input", nullptr};

static struct str note_of(struct arena *a, struct str body)
{
	uint8_t sha[SHA_BYTES];

	sha256(body, sha);
	return arena_printf(a,
			    "discarded, because the response lacks the nonce of this call and may "
			    "belong to another; its SHA-256 is %s",
			    arena_hex(a, sha, SHA_BYTES).p);
}

/* Some servers send token counts as strings. */
static bool is_kept(const char *key, struct str value)
{
	if (value.n == 0 || !key)
		return value.n == 0;
	if (strcasestr(key, "token"))
		return str_only(value, "0123456789");
	return str_among(str_c(key), code_keys) >= 0 && str_only(value, CODE_CHARACTERS);
}

/* Some errors of the account have no code, so the words that identify them stay. */
static struct str redacted_string(struct arena *a, const char *key, struct str value,
				  struct str note)
{
	const char *words = str_is(str_c(key), "message") ? error_account_words(value) : nullptr;

	if (words)
		return arena_printf(a, "%s ...; the rest is %s", words, note.p);
	return is_kept(key, value) ? value : note;
}

/* @key is NULL for the root and for the items of an array. */
static void put_redacted(struct arena *a, struct json_out *o, const char *key,
			 const struct json *value, struct str note)
{
	char digits[JSON_INT_BYTES];
	const struct json *member;
	struct str name;

	if (key && str_among(str_c(key), argument_keys) >= 0) {
		json_put_str(o, key, note);
		return;
	}
	switch (json_kind(value)) {
	case JSON_OBJECT:
		json_open(o, key, '{');
		for (size_t i = 0; json_member(value, i, &name, &member); i++)
			if (name.n && str_only(name, CODE_CHARACTERS))
				put_redacted(a, o, arena_str(a, name).p, member, note);
		json_close(o, '}');
		break;
	case JSON_ARRAY:
		json_open(o, key, '[');
		for (size_t i = 0; i < json_size(value); i++)
			put_redacted(a, o, nullptr, json_item(value, i), note);
		json_close(o, ']');
		break;
	case JSON_STRING:
		json_put_str(o, key, redacted_string(a, key, json_str(value), note));
		break;
	case JSON_INT:
	case JSON_DOUBLE:
		json_put_raw(o, key, json_number(value, digits));
		break;
	case JSON_BOOL:
		json_put_bool(o, key, json_bool(value));
		break;
	case JSON_NULL:
		json_put_null(o, key);
	}
}

struct str redact_text(struct arena *a, struct str body)
{
	struct buf redacted = BUF(INT32_MAX); /* the size of the body bounds it */
	struct json *root;
	struct err err;

	if (json_read_exact(body, &root, &err) != JSON_OK)
		return redact_all(a, body);
	put_redacted(a, &(struct json_out){.buf = &redacted}, nullptr, root, note_of(a, body));
	json_free(root);
	return arena_take(a, &redacted);
}

struct str redact_all(struct arena *a, struct str body)
{
	return arena_printf(a, "{\"error\":\"%s\"}", note_of(a, body).p);
}

struct str redact_error_body(struct arena *a, const struct credential *credential,
			     const struct http_response *http)
{
	struct buf text = BUF(INT32_MAX); /* the size of the body bounds it */
	struct str shown = str_c(nullptr);
	struct json *root = nullptr;

	if (http->body.n == 0)
		return shown;
	/* Printing JSON again removes its indentation, and escapes that would disguise the key. */
	if (json_read_exact(http->body, &root, &(struct err){0}) == JSON_OK)
		json_print(root, &text);
	else
		buf_str(&text, str_trim(text_to_utf8(a, http->body)));
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] == '\0')
			text.p[i] = ' ';
	const struct str all = buf_view(&text), part = str_cut(all, ERROR_BODY_BYTES_MAX);

	if (!(credential && credential_is_quoted(credential, all)))
		shown = arena_printf(a, "%.*s%s", STR_ARG(part), part.n < all.n ? "..." : "");
	json_free(root);
	buf_release(&text);
	return shown;
}
