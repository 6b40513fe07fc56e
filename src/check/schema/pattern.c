/*
 * check/schema/pattern.c - compiles a pattern of ECMA-262 in PCRE2's ECMAScript mode.
 *
 * That mode is not exact, in two ways. It still accepts PCRE2's own syntax, such as \Z and (?i),
 * so we first match the pattern against a grammar of what is allowed. And it gives a few tokens
 * another meaning, such as \s and the dot, so we replace those.
 */
#include "pattern.h"

enum { REPLACED_BYTES_MAX = 64 << 10, QUOTED_BYTES = 16 };

/* Matches the longest start of a pattern that is allowed. (?&name) refers to a rule. PCRE2 checks
 * the rest when it compiles: the order of ranges, the names of scripts, and the size of numbers. */
/* clang-format off */
static const char grammar[] =
	"(?x) ^(?&terms) (?(DEFINE)"
	"(?<terms>      (?: \\| | (?&assertion) | (?&atom) (?&quantifier)? )*+ )"
	"(?<assertion>  [$^] | \\\\[bB] | \\(\\?<?[=!] (?&terms) \\) )"
	"(?<atom>       [^][$^\\\\*+?(){}|] | (?&escape) | (?&set) | (?&class) | (?&group) )"
	"(?<group>      \\( (?:\\?:)? (?&terms) \\) )"
	"(?<quantifier> (?: [*+?] | \\{ [0-9]+ (?:,[0-9]*)? \\} ) \\?? )"
	"(?<class>      \\[ \\^?+ (?: (?&range) | (?: (?&member) | (?&set) ) (?!-[^]]) )*+ \\] )"
	"(?<range>      (?&member) - (?&member) )"
	"(?<member>     [^]\\\\] | \\\\b | (?&escape) )"
	"(?<escape>     \\\\ (?: [tnvfr!-/:-@[-`{-~] | 0(?![0-9]) | c[A-Za-z] | (?&code) ) )"
	"(?<code>       x(?&hex){2} | u(?&hex){4} | u\\{ (?&hex){1,6} \\} )"
	"(?<hex>        [0-9A-Fa-f] )"
	"(?<set>        \\\\[dDsSwW] | \\\\[pP] \\{ (?: [CLMNPSZ][a-z]? | (?&script) ) \\} )"
	"(?<script>     (?: sc | scx | Script | Script_Extensions ) = [A-Za-z]{3,} )"
	")";
/* clang-format on */

/* White space as ECMA-262 defines it, and all other characters, as the inside of a class. */
#define SPACE "\\t-\\r \\xa0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000\\ufeff"
#define NOT_SPACE                                                                                  \
	"\\x00-\\x08\\x0e-\\x1f!-\\x9f\\xa1-\\u167f\\u1681-\\u1fff\\u200b-\\u2027\\u202a-\\u202e"  \
	"\\u2030-\\u205e\\u2060-\\u2fff\\u3001-\\ufefe\\uff00-\\u{10ffff}"

static const struct replacement {
	const char *token;
	bool in_class;
	const char *text;
} replacements[] = {
	/* PCRE2 knows only one line end, and only the white space of ASCII. */
	{".", false, "[^\\n\\r\\u2028\\u2029]"},
	{"\\s", false, "[" SPACE "]"},
	{"\\s", true, SPACE},
	{"\\S", false, "[^" SPACE "]"},
	{"\\S", true, NOT_SPACE},
	/* It reads \v as any vertical space, and [:alpha:] as a POSIX class. */
	{"\\v", false, "\\x0b"},
	{"\\v", true, "\\x0b"},
	{"[", true, "\\["},
	/* Version 10.42 ignores a quantifier after [], and gets [^\D\p{L}] wrong above U+00FF. */
	{"[]", false, "[^\\d\\D]"},
	{"\\D", true, "\\x00-/:-\\u{10ffff}"},
	{"\\W", true, "\\x00-/:-@\\[-^`{-\\u{10ffff}"},
};

static enum status check_syntax(struct str text, struct err *err)
{
	struct arena *scratch = arena_new();
	struct regex allowed;
	struct span match[2];
	int64_t work = 0;

	if (regex_compile(scratch, str_c(grammar), &allowed, err) != ST_OK)
		BUG("the grammar of patterns: %s", err->text);
	const enum regex_result result =
		regex_find(&allowed, text, 0, &work, INT64_MAX, match, err);
	arena_free(scratch);
	if (result != REGEX_FOUND)
		return err_set(err, ST_INVALID, "is too complex; simplify it");

	const size_t end = (size_t)match[0].n;
	if (end == text.n)
		return ST_OK;
	const struct str rest = str_cut(str_sub(text, end, text.n), QUOTED_BYTES);
	return err_set(err, ST_INVALID,
		       "at byte %zu, \"%.*s\": malformed or not supported; write ECMA-262 without "
		       "flags, backreferences and named groups, and properties as \\p{Lu} or "
		       "\\p{sc=Greek}",
		       end, STR_ARG(rest));
}

static const struct replacement *replacement_at(struct str rest, bool in_class)
{
	for (size_t i = 0; i < sizeof(replacements) / sizeof(replacements[0]); i++) {
		if (replacements[i].in_class == in_class && str_starts(rest, replacements[i].token))
			return &replacements[i];
	}
	return NULL;
}

/* @text has passed check_syntax(), so no backslash stands at its end. */
static void replace_tokens(struct str text, struct buf *out)
{
	bool in_class = false;

	while (text.n) {
		const struct replacement *row = replacement_at(text, in_class);
		size_t n = text.p[0] == '\\' ? 2 : 1;

		if (row) {
			n = strlen(row->token);
			buf_puts(out, row->text);
		} else {
			buf_put(out, text.p, n);
			in_class = in_class ? text.p[0] != ']' : text.p[0] == '[';
		}
		text = str_sub(text, n, text.n);
	}
}

enum status pattern_compile(struct arena *a, struct str text, struct regex *out, struct err *err)
{
	struct buf replaced = BUF(REPLACED_BYTES_MAX);

	if (check_syntax(text, err) != ST_OK)
		return ST_INVALID;
	replace_tokens(text, &replaced);
	const enum status status = replaced.full
					   ? err_set(err, ST_INVALID, "is too long; shorten it")
					   : regex_compile_ecma(a, buf_view(&replaced), out, err);
	out->pattern = arena_str(a, text);
	buf_release(&replaced);
	return status;
}
