/*
 * base/text/regex.c - compiles PCRE2 patterns, and runs the program's own. regex_search.c runs
 * those of users.
 */
#include "base/text/regex.h"
#include "base/core/array.h"
#include "base/core/memory.h"
#include "regex_pcre2.h"

static void *allocate(size_t size, void *arena)
{
	return arena_alloc(arena, size);
}

/* A no-op replacement for free(), because the arena owns the memory. */
static void leave_to_arena(void *p, void *arena)
{
}

static enum status compile(struct arena *a, struct str pattern, uint32_t options, struct regex *out,
			   struct err *err)
{
	pcre2_general_context *memory = pcre2_general_context_create(allocate, leave_to_arena, a);
	pcre2_compile_context *context = pcre2_compile_context_create(memory);
	char why[ERROR_BYTES_MAX];
	int error;
	size_t at;

	if (options & PCRE2_ALT_BSUX) {
		pcre2_set_compile_extra_options(context, PCRE2_EXTRA_ALT_BSUX); /* \u{1F600} */
		pcre2_set_newline(context, PCRE2_NEWLINE_ANYCRLF);
	}
	options |= PCRE2_UTF | PCRE2_NEVER_BACKSLASH_C;
	out->pattern = arena_str(a, pattern);
	out->code = pcre2_compile((PCRE2_SPTR)pattern.p, pattern.n, options, &error, &at, context);
	if (!out->code) {
		pcre2_get_error_message(error, (PCRE2_UCHAR *)why, sizeof(why));
		return err_set(err, ST_INVALID, "%s, at byte %zu", why, at);
	}
	return ST_OK;
}

enum status regex_compile(struct arena *a, struct str pattern, struct regex *out, struct err *err)
{
	return compile(a, pattern, PCRE2_UCP | PCRE2_AUTO_CALLOUT, out, err);
}

/* Rewrites the escapes that no option of PCRE2 gives their meaning. \x{...} is Pydantic's. */
static struct str from_ecma(struct arena *a, struct str pattern)
{
	static const struct {
		const char *from, *to;
	} escapes[] = {{"\\s-", "\\p{Xsp}\\-"},	  {"\\s", "\\p{Xsp}"},	     {"\\S", "\\P{Xsp}"},
		       {"\\w-", "\\w\\-"},	  {"\\d-", "\\d\\-"},	     {"\\x{", "\\u{"},
		       {"\\p{Letter}", "\\p{L}"}, {"\\p{Number}", "\\p{N}"}, {"\\v", "\\x0B"},
		       {"\\\\", "\\\\"}};
	struct buf out = BUF(SIZE_MAX / 2);

	while (pattern.n > 0) {
		size_t i = 0, n = 1;

		while (i < ARRAY_LEN(escapes) && !str_starts(pattern, escapes[i].from))
			i++;
		if (i < ARRAY_LEN(escapes))
			n = strlen(escapes[i].from);
		buf_str(&out,
			i < ARRAY_LEN(escapes) ? str_c(escapes[i].to) : str_sub(pattern, 0, 1));
		pattern = str_sub(pattern, n, pattern.n);
	}
	return arena_take(a, &out);
}

enum status regex_compile_ecma(struct arena *a, struct str pattern, struct regex *out,
			       struct err *err)
{
	return compile(a, from_ecma(a, pattern),
		       PCRE2_ALT_BSUX | PCRE2_DOLLAR_ENDONLY | PCRE2_ALLOW_EMPTY_CLASS |
			       PCRE2_MATCH_UNSET_BACKREF | PCRE2_AUTO_CALLOUT,
		       out, err);
}

enum status regex_compile_like(struct arena *a, const struct regex *original, struct str pattern,
			       struct regex *out, struct err *err)
{
	uint32_t options;

	pcre2_pattern_info(original->code, PCRE2_INFO_ARGOPTIONS, &options);
	return compile(a, pattern, options | PCRE2_DUPNAMES, out, err);
}

const struct regex *regex_builtin(struct arena *a, const char *pattern)
{
	struct regex *regex = arena_array(a, struct regex, 1);
	struct err err;

	if (compile(a, str_c(pattern), PCRE2_ANCHORED, regex, &err) != ST_OK)
		BUG("the pattern /%s/: %s", pattern, err.text);
	return regex;
}

int64_t regex_match(const struct regex *regex, struct str text, size_t at)
{
	pcre2_match_data *found = mem_must(pcre2_match_data_create(1, nullptr));
	const int rc = pcre2_match(regex->code, (PCRE2_SPTR)(text.p ? text.p : ""), text.n, at,
				   PCRE2_NO_UTF_CHECK, found, nullptr);
	const int64_t bytes = rc >= 0 ? (int64_t)(pcre2_get_ovector_pointer(found)[1] - at) : -1;

	if (rc < 0 && rc != PCRE2_ERROR_NOMATCH)
		BUG("the pattern /%s/: PCRE2 error %d", regex->pattern.p, rc);
	pcre2_match_data_free(found);
	return bytes;
}

void regex_library(struct buf *out)
{
	char version[64]; /* PCRE2 needs at least 24 bytes */

	pcre2_config(PCRE2_CONFIG_VERSION, version);
	buf_printf(out, "PCRE2 %s", version);
}
