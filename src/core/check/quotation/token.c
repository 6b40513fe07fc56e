/*
 * core/check/quotation/token.c - decides which characters bear on the meaning of a quotation, and
 * where one may begin and end.
 *
 * Letters and digits always count, and punctuation does not. A dash, a slash or a point counts only
 * in a number, so "6-7" differs from "67", while "long-term" equals "long term".
 */
#include "token.h"

#include "key.h"

#include "base/core/array.h"
#include "base/text/text.h"

#include <ctype.h>
#include <strings.h>

#define DASHES "-‐‑‒–—―−﹣"
#define TILDES "~∼〜"
#define SUPERSCRIPTS "⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻ᵃᵇᶜ"
#define NUMERALS "〇零一二三四五六七八九十百千万萬億亿兆"

enum { TOKEN_BYTES_MAX = 4096, NEIGHBOR_BYTES_MAX = 100 };
enum { SOFT_HYPHEN = 0xAD, ZERO_WIDTH_SPACE = 0x200B };

static bool is_between(int32_t c, int32_t first, int32_t last)
{
	return c >= first && c <= last;
}

/* Returns the ASCII character for a full-width one. */
static int32_t narrow(int32_t c)
{
	return is_between(c, U'！', U'～') ? c - (int32_t)U'！' + '!' : c;
}

static bool is_raised(int32_t c)
{
	return is_between(c, U'¼', U'¾') || is_between(c, U'⅐', U'⅞') ||
	       (is_between(c, U'²', U'⁻') && text_is_among(c, SUPERSCRIPTS));
}

/* A unit such as ℃ or ㎡ counts as the letters that it stands for. */
static bool is_letter(int32_t c)
{
	if (c < 0x80)
		return c > 0 && isalpha(c);
	if (text_is_word(c))
		return !text_is_digit(c) && !is_raised(c);
	return text_is_mark(c) || c == U'℃' || c == U'℉' || is_between(c, U'㈠', U'㏿');
}

static bool continues_word(int32_t c)
{
	return is_letter(c) || (c >= SOFT_HYPHEN && c != ZERO_WIDTH_SPACE && text_is_invisible(c));
}

static bool is_dash(int32_t c)
{
	return text_is_among(narrow(c), DASHES);
}

static bool is_operator(int32_t c)
{
	return text_is_among(narrow(c), "<>=");
}

static size_t run_end(struct str text, size_t at, bool (*belongs)(int32_t))
{
	const size_t limit = at + TOKEN_BYTES_MAX;

	for (size_t next = at; at < limit && belongs(text_next(text, &next));)
		at = next;
	return at;
}

/* ---- numbers ---- */

static bool starts_number(struct str text, size_t at)
{
	int32_t c = text_next(text, &at);

	if (c == '.' || text_is_currency_sign(c))
		c = text_next(text, &at);
	return text_is_digit(c) || is_raised(c);
}

static bool ends_number(struct str text, size_t end)
{
	const int32_t c = text_ending_at(text, end);

	return text_is_digit(c) || narrow(c) == '%';
}

/* These two look past whitespace. */
static bool follows_number(struct str text, size_t at)
{
	const size_t limit = at > NEIGHBOR_BYTES_MAX ? at - NEIGHBOR_BYTES_MAX : 0;

	for (size_t before = at; at > limit && text_is_space(text_before(text, &before));)
		at = before;
	return ends_number(text, at);
}

static bool precedes_number(struct str text, size_t end)
{
	end = run_end(text, end, text_is_space);
	return starts_number(text, end) ||
	       (is_dash(text_next(text, &end)) && starts_number(text, end));
}

/* Counts up to four digits, and moves *at past them. */
static int count_digits(struct str text, size_t *at, int32_t (*step)(struct str, size_t *))
{
	int n = 0;

	for (size_t next = *at; n < 4 && text_is_digit(step(text, &next)); n++)
		*at = next;
	return n;
}

/* Whether the character at bytes [at, end) groups the digits of one number, as in "1,000", "1 000"
 * or "1,00,000". The job's decimal mark does so only in a number that has another mark. */
static bool is_grouping(struct str text, size_t at, size_t end, char decimal_mark)
{
	const int32_t mark = narrow(text_at(text, at));
	const int n_before = count_digits(text, &at, text_before);
	const int n_after = count_digits(text, &end, text_next);
	const bool is_zero = n_before == 1 && text_at(text, at) == '0';
	const int32_t earlier = text_before(text, &at), later = text_next(text, &end);
	const bool has_earlier = text_is_among(earlier, ".,") && ends_number(text, at);
	const bool has_later = text_is_among(later, ".,") && starts_number(text, end);

	if (n_before == 0 || n_before > 3 || is_zero || (has_earlier && earlier != mark) ||
	    !text_is_among(mark, ",.'’ \u00A0\u2009\u202F"))
		return false;
	if (n_after == 2)
		return mark == ',' && later == ',' && count_digits(text, &end, text_next) == 3;
	return n_after == 3 && (mark != decimal_mark || has_earlier || has_later);
}

/* ---- signs and symbols ---- */

static bool begins_line(struct str text, size_t at)
{
	for (int n = 0; at > 0 && n < NEIGHBOR_BYTES_MAX && strchr(" \t>", text.p[at - 1]); n++)
		at--;
	return at == 0 || text.p[at - 1] == '\n' || text.p[at - 1] == '\f';
}

/* A dash in a range, or a minus sign. At a line break, it may be a bullet or punctuation. */
static struct token dash_at(struct str text, size_t at)
{
	const size_t end = run_end(text, at, is_dash);
	const int32_t before = text_ending_at(text, at);
	const bool is_range = follows_number(text, at) && precedes_number(text, end);
	const bool is_attached = starts_number(text, end);
	/* A minus sign may stand apart from its number, but in "n − 1" it equals a dash. */
	const bool is_minus = text_at(text, at) == U'−' && precedes_number(text, end) &&
			      text_is_space(before) &&
			      (at < 3 || !text_is_space(text_at(text, at - 3)));
	const bool is_sign =
		is_attached && !text_is_spaced(before) && !text_is_among(before, ")”.,");
	const bool is_at_break =
		begins_line(text, at) || text_is_among(text_at(text, end), "\r\n\f");

	return (struct token){is_range || is_minus || is_sign ? TOKEN_SIGN : TOKEN_NONE, at, end,
			      "-", .is_optional = is_at_break && !is_attached};
}

/* Whether a ">" ends an arrow or a tag. */
static bool ends_markup(struct str text, size_t at)
{
	const size_t from = at > NEIGHBOR_BYTES_MAX ? at - NEIGHBOR_BYTES_MAX : 0;
	const char *open = memrchr(text.p + from, '<', at - from);

	return text_ending_at(text, at) == '-' ||
	       (open && (isalpha((unsigned char)open[1]) || open[1] == '/'));
}

/* A symbol may be left out unless it is beside a number, or is used like an operator. */
static struct token symbol_at(struct str text, size_t at, size_t end, const char *key)
{
	const int32_t c = narrow(text_at(text, at));
	const bool is_relation = text_is_among(c, "<>≤≦⩽≥≧⩾≠≈≃!" TILDES);
	const bool is_sign = text_is_among(c, "+±△▲");
	const bool is_markup = (text_is_among(c, ">+∙∗△▲") && begins_line(text, at) &&
				!starts_number(text, end)) ||
			       (c == '>' && ends_markup(text, at));
	const bool is_spaced =
		text_is_space(text_ending_at(text, at)) && text_is_space(text_at(text, end));
	const bool is_infix =
		text_is_spaced(text_ending_at(text, at)) && text_is_spaced(text_at(text, end));
	const bool has_meaning = follows_number(text, at) || precedes_number(text, end) ||
				 is_spaced || is_infix || !text_is_among(c, "<>=~$%△▲");
	struct token token = {TOKEN_SYMBOL, at, end, key, is_markup || !has_meaning};

	if (!token.is_optional && (is_relation || is_sign))
		token.kind = is_sign ? TOKEN_SIGN : TOKEN_RELATION;
	return token;
}

/* Returns the token for a character at bytes [at, end) that is no letter and no digit. If the key
 * drops the character, the token has no kind. */
static struct token mark_at(struct str text, size_t at, size_t end, char decimal_mark)
{
	static const char *const spellings[][2] = {{"≤≦⩽", "<="},      {"≥≧⩾", ">="}, {"≠", "!="},
						   {"≈≃" TILDES, "~"}, {"±", "+-"},   {"×", "x"}};
	const int32_t c = narrow(text_at(text, at)), before = text_ending_at(text, at);
	const bool precedes_digit = text_is_digit(text_at(text, end));
	const bool is_in_range = follows_number(text, at) && precedes_number(text, end);

	if (is_dash(c))
		return dash_at(text, at);
	if (c == '+' && text_at(text, end) == '/' && is_dash(text_at(text, end + 1)))
		return symbol_at(text, at, run_end(text, end + 1, is_dash), "+-");
	if (is_in_range && text_is_among(c, TILDES))
		return (struct token){TOKEN_SIGN, at, end, .key = "-"};
	if (is_in_range && text_is_among(c, "/⁄∕"))
		return (struct token){TOKEN_SIGN, at, end, .key = "/"};
	if (c == ':' && text_is_digit(before) && precedes_digit)
		return (struct token){TOKEN_SIGN, at, end, .key = ":"};
	if (c == '.' && precedes_digit && !is_grouping(text, at, end, decimal_mark) &&
	    (text_is_digit(before) || before < 0 || text_is_space(before) || is_dash(before) ||
	     text_is_currency_sign(before) || text_is_among(before, "(<>=")))
		return (struct token){TOKEN_SIGN, at, end, .key = "."};
	if (is_operator(c)) { /* three or more in a row are a rule */
		end = run_end(text, at, is_operator);
		if (text_code_points(str_sub(text, at, end - at)) >= 3)
			return (struct token){.end = end};
	}
	for (size_t i = 0; (c == '~' || c > 0x7F) && i < ARRAY_LEN(spellings); i++)
		if (text_is_among(c, spellings[i][0]))
			return symbol_at(text, at, end, spellings[i][1]);
	if (text_is_among(c, "<>=+%‰÷△▲") || text_is_currency_sign(c) ||
	    is_between(c, U'∀', U'⋿') || (c == '!' && text_at(text, end) == '='))
		return symbol_at(text, at, end, nullptr);
	return (struct token){.end = end};
}

struct token token_next(struct str text, size_t at, size_t limit, char decimal_mark)
{
	for (size_t end = at; at < limit; at = end) {
		const int32_t c = text_next(text, &end);

		if (is_letter(c))
			return (struct token){TOKEN_WORD, at,
					      .end = run_end(text, at, continues_word)};
		if (text_is_digit(c))
			return (struct token){TOKEN_DIGITS, at,
					      .end = run_end(text, at, text_is_digit)};
		if (is_raised(c))
			return (struct token){TOKEN_RAISED, at,
					      .end = run_end(text, at, is_raised)};
		if (c == '(' &&
		    text_is_currency_sign(text_ending_at(text, at))) /* a loss of $(500) */
			return (struct token){TOKEN_SIGN, at, end, .key = "-"};
		if (text_is_space(c) || text_is_among(c, ",;()\"'*_、。"))
			continue;
		const struct token mark = mark_at(text, at, end, decimal_mark);

		if (mark.kind != TOKEN_NONE)
			return mark;
		end = mark.end;
	}
	return (struct token){};
}

void token_put_key(struct arena *scratch, struct str text, struct token token, struct buf *key)
{
	const struct str written = str_sub(text, token.at, token.end - token.at);
	const bool is_text = token.kind == TOKEN_WORD || token.kind == TOKEN_RAISED;
	const size_t from = key->n;
	int32_t c;

	if (token.key) {
		buf_puts(key, token.key);
		return;
	}
	if (text_is_ascii(written)) {
		buf_str(key, written);
		for (char *p = key->p + from; p < key->p + key->n; p++)
			*p = (char)tolower(*p);
		return;
	}
	const struct str folded = text_fold(scratch, written);

	/* Folding may bring in other characters: ½ has a slash, and ㈱ has parentheses. */
	for (size_t at = 0; (c = text_next(folded, &at)) >= 0;) {
		if (c == U'⁄' || c == U'−')
			buf_putc(key, c == U'⁄' ? '/' : '-');
		else if (!is_text || text_is_word(c) || text_is_mark(c))
			text_put(key, c);
	}
}

/* ---- joints ---- */

static bool is_among(struct str word, const char *const *words)
{
	for (; *words; words++)
		if (strlen(*words) == word.n && strncasecmp(word.p, *words, word.n) == 0)
			return true;
	return false;
}

bool token_starts_unit(struct str text)
{
	static const char *const units[] = {"%",    "percent", "dollar",   "euro",
					    "hour", "day",     "business", "calendar",
					    "week", "month",   "year"};

	for (size_t i = 0; i < ARRAY_LEN(units); i++)
		if (str_starts(text, units[i]))
			return true;
	return false;
}

bool token_is_negating_prefix(struct str word)
{
	static const char *const prefixes[] = {"non",  "un",	  "in",	 "im",	  "il",	  "ir",
					       "dis",  "de",	  "mis", "no",	  "not",  "never",
					       "anti", "counter", "ex",	 "nicht", "niet", "icke",
					       "não",  "не",	  "Не",	 nullptr};

	return is_among(word, prefixes);
}

uint8_t token_inner_joint(int32_t before, int32_t after)
{
	const bool is_in_word = text_is_spaced(before) && text_is_spaced(after);
	const bool is_in_number = (text_is_digit(before) || text_is_among(before, NUMERALS)) &&
				  text_is_among(after, NUMERALS);

	/* Korean attaches a particle to a word, and a quotation often ends before that. */
	if (is_in_word && text_script(after) == SCRIPT_HANGUL)
		return JOINT_SOLID | (text_is_digit(before) ? 0 : JOINT_END);
	if (is_in_word || is_in_number || text_is_mark(after))
		return JOINT_SOLID;
	if (text_is_among(before, "非不未無无没沒") && text_script(after) == SCRIPT_HAN)
		return JOINT_SOLID;
	return JOINT_SOLID | JOINT_EDGE;
}

/* Returns what the characters between two tokens say, without regard to the tokens. */
static uint8_t plain_joint(struct str between)
{
	uint8_t joint = JOINT_EDGE;
	int32_t c;

	for (size_t at = 0; (c = narrow(text_next(between, &at))) >= 0;) {
		if (text_is_space(c))
			joint |= JOINT_SPACE;
		else if (text_is_stop(c))
			joint |= JOINT_PAUSE | JOINT_STOP;
		else if (text_is_among(c, ",;:()—\"“”、「」"))
			joint |= JOINT_PAUSE;
	}
	return joint;
}

/* Returns the joint after a word, if a hyphen or an apostrophe binds it to the next one. */
static uint8_t word_joint(struct str word, struct str between, struct str next)
{
	static const char *const negating_suffixes[] = {"free", "less", "frei", nullptr};
	static const char *const tens[] = {"twenty",  "thirty", "forty",  "fifty", "sixty",
					   "seventy", "eighty", "ninety", nullptr};
	size_t at = 0;
	const int32_t mark = text_next(between, &at);
	const struct str rest = str_sub(between, at, between.n);
	const bool is_hyphen = text_is_among(mark, "-‐‑–") && text_trim(rest).n == 0;

	if ((is_hyphen || text_ending_at(word, word.n) == SOFT_HYPHEN) &&
	    str_has_any(between, "\n\f"))
		return JOINT_BROKEN;
	if (is_hyphen && (token_is_negating_prefix(word) || is_among(next, negating_suffixes) ||
			  (is_among(word, tens) && !token_starts_unit(next))))
		return 0;
	if (text_is_among(mark, "'’") && rest.n == 0 &&
	    (str_only(next, "tT") || str_only(word, "nN")))
		return 0; /* as in "can't" and "n'est" */
	if (text_is_among(mark, "'’") && text_is_digit(text_at(next, 0))) /* as in ‘term’5 */
		return plain_joint(between) | JOINT_PAUSE;
	return plain_joint(between);
}

/* A number includes its sign, and a range both of its ends. But an em dash after a number mostly
 * separates two clauses. */
static bool binds(struct str text, struct token token)
{
	return token.kind == TOKEN_SIGN &&
	       !(text_at(text, token.at) == U'—' && ends_number(text, token.at));
}

uint8_t token_joint(struct str text, struct token before, struct token after, char decimal_mark)
{
	const struct str between = str_sub(text, before.end, after.at - before.end);
	const bool is_text = before.kind <= TOKEN_RAISED && after.kind <= TOKEN_RAISED;
	const bool is_blank = str_is(between, " ");

	if (before.kind == TOKEN_NONE)
		return JOINT_EDGE | JOINT_PAUSE | JOINT_STOP;
	if (is_text && between.n == 0) { /* "10²" is not "102", but "m²" is "m2" */
		if (after.kind == TOKEN_RAISED)
			return before.kind == TOKEN_WORD ? JOINT_SOLID : 0;
		return token_inner_joint(text_ending_at(text, before.end), text_at(text, after.at));
	}
	if (before.kind == TOKEN_WORD && is_text && !is_blank)
		return word_joint(str_sub(text, before.at, before.end - before.at), between,
				  str_sub(text, after.at, after.end - after.at));

	const uint8_t joint = is_blank ? JOINT_EDGE | JOINT_SPACE : plain_joint(between);

	if (before.kind == TOKEN_DIGITS && after.kind == TOKEN_DIGITS &&
	    text_code_points(between) == 1) {
		if (is_grouping(text, before.end, after.at, decimal_mark))
			return JOINT_SOLID | (joint & JOINT_SPACE);
		if (str_is(between, ",") || str_is(between, "^"))
			return joint & ~JOINT_EDGE;
	}
	if (between.n == 0 && (binds(text, before) || binds(text, after)))
		return before.kind == TOKEN_WORD && text_at(text, after.at) != '+' ? joint : 0;
	if ((before.kind == TOKEN_RELATION || text_at(text, before.at) == U'−') &&
	    !(joint & JOINT_PAUSE) && precedes_number(text, before.end))
		return joint & ~JOINT_START;
	return joint;
}
