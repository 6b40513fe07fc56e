#include "check/parts.h"

#include "base/range.h"
#include "base/text.h"

/* More than the largest job can name. check_run() keeps only the beginning. */
enum { DETAIL_BYTES_MAX = 4 << 20 };

enum { WALK_WORK = 7, CLOSE_WORK = 16 };

struct terms {
	struct texts term;
	struct texts folded;   /* the same, as they are searched for */
	struct texts variable; /* names; their values are terms too */
};

/* @key names the list of terms. */
static void settle_terms(struct field_reader *r, const struct node *spec, struct terms *terms,
			 const char *key)
{
	if (terms->term.n + terms->variable.n == 0)
		field_refuse(r, spec, NULL, "give %s, variables or both", key);
	terms->folded = texts_fold(r, node_get(spec, str_c(key)), terms->term);
}

static void settle_must_include(struct field_reader *r, const struct node *spec, void *args)
{
	settle_terms(r, spec, args, "values");
}

static void settle_forbidden(struct field_reader *r, const struct node *spec, void *args)
{
	settle_terms(r, spec, args, "terms");
}

/* Letters and marks of Latin, Greek and Cyrillic as they are after folding. */
static bool is_letter(int32_t c)
{
	static const struct range block[] = {
		{'a', 'z'},	  {0xDF, 0xF6},	    {0xF8, 0x24F},    {0x250, 0x2AF},
		{0x300, 0x373},	  {0x376, 0x37D},   {0x37F, 0x383},   {0x386, 0x386},
		{0x388, 0x481},	  {0x483, 0x52F},   {0x1AB0, 0x1AFF}, {0x1C80, 0x1C8F},
		{0x1D00, 0x1FFF}, {0x2C60, 0x2C7F}, {0x2DE0, 0x2DFF}, {0xA640, 0xA69F},
		{0xA720, 0xA7FF}, {0xAB30, 0xAB6F},
	};

	return IS_IN(c, block);
}

static bool is_word(int32_t c)
{
	return text_is_digit(c) || is_letter(c);
}

/* Whether bytes [at, at + n) of @text are no part of a longer run of what @joins. */
static bool stands_alone(struct str text, size_t at, size_t n, bool (*joins)(int32_t))
{
	return !(joins(text_ending_at(text, at)) && joins(text_at(text, at))) &&
	       !(joins(text_ending_at(text, at + n)) && joins(text_at(text, at + n)));
}

/* Whether a term found at bytes [at, at + n) is one. */
typedef bool fits(struct str text, size_t at, size_t n);

static bool is_whole_word(struct str text, size_t at, size_t n)
{
	return stands_alone(text, at, n, is_word);
}

/* A digit more before or behind makes another number: 42 is not met by 00042, nor 30 by 300. */
static bool is_whole_number(struct str text, size_t at, size_t n)
{
	return stands_alone(text, at, n, text_is_digit);
}

/* "Pro" is not met by "product", but 10 by 10am. */
static bool is_whole_value(struct str text, size_t at, size_t n)
{
	return is_whole_number(text, at, n) && stands_alone(text, at, n, is_letter);
}

/* What stands behind names in Japanese letters; the longest that they end or begin with. */
static const char *const honorifics[] = {"様",	 "さま", "さん", "ちゃん", "くん", "君",
					 "先生", "御中", "殿",	 "氏",	   NULL};

static bool is_with_honorific(struct str text, size_t at, size_t n)
{
	struct str after = text_trim(str_sub(text, at + n, 3 + sizeof("ちゃん")));

	return begins_with(after, honorifics) && is_whole_number(text, at, n);
}

/* The length of the longest beginning of @s, but not all of it, that ends each of its beginnings: [i] is of i + 1 bytes. */
static const size_t *borders(struct arena *scratch, struct str s)
{
	size_t *border = arena_array(scratch, size_t, s.n);

	for (size_t i = 1, n = 0; i < s.n; border[i++] = n) {
		while (n > 0 && s.p[i] != s.p[n])
			n = border[n - 1];
		n += s.p[i] == s.p[n];
	}
	return border;
}

/* The text as must_include searches it; false: too much work. */
static bool close_text(struct checked *checked, struct check_result *out)
{
	if (checked->closed.p)
		return true;
	if (!check_folded(checked, out) ||
	    !check_afford(checked, CLOSE_WORK * (int64_t)checked->folded.n, out))
		return false;
	checked->closed = text_close_cjk(checked->scratch, checked->folded);
	return true;
}

enum { NOWHERE = -1, UNDECIDED = -2 };

/* Where in @text, one of @checked, @term stands and fits; or NOWHERE. UNDECIDED: too much work. Each byte is passed once (Knuth,
 * Morris, Pratt): a term of one letter, many times, must not take time by the square. */
static int64_t find(struct arena *scratch, struct checked *checked, struct str text,
		    struct str term, fits *fit, struct check_result *out)
{
	if (!check_afford(checked, (int64_t)text.n, out))
		return UNDECIDED;
	int64_t at = str_find(text, term, 0);
	if (at < 0 || fit(text, (size_t)at, term.n))
		return at < 0 ? NOWHERE : at;
	if (!check_afford(checked, WALK_WORK * (int64_t)text.n, out))
		return UNDECIDED;
	const size_t *border = borders(scratch, term);
	for (size_t i = (size_t)at, n = 0; i < text.n; i++) {
		while (n > 0 && text.p[i] != term.p[n])
			n = border[n - 1];
		n += text.p[i] == term.p[n];
		if (n < term.n)
			continue;
		if (fit(text, i + 1 - n, n))
			return (int64_t)(i + 1 - n);
		n = border[n - 1];
	}
	return NOWHERE;
}

static bool has_value(const struct brief *brief, struct str variable)
{
	return str_trim(brief_variable(brief, variable)).n > 0;
}

static bool lacks(struct arena *scratch, struct checked *checked, struct str folded, fits *fit,
		  struct check_result *out)
{
	struct str term = text_close_cjk(scratch, folded);

	return find(scratch, checked, checked->closed, term, fit, out) == NOWHERE;
}

/* A name that ends in an honorific is met by one with another. */
static bool lacks_value(struct arena *scratch, struct checked *checked, struct str value,
			struct check_result *out)
{
	struct str folded;

	if (!check_fold(scratch, checked, value, &folded, out))
		return false;
	folded = text_trim(folded);
	if (!lacks(scratch, checked, folded, is_whole_value, out))
		return false;
	struct str name =
		text_trim(str_sub(folded, 0, folded.n - ending_bytes(folded, honorifics)));
	if (name.n == folded.n || name.n == 0)
		return true;
	return find(scratch, checked, checked->closed, text_close_cjk(scratch, name),
		    is_with_honorific, out) == NOWHERE;
}

static void run_must_include(struct arena *scratch, const void *args, const struct brief *brief,
			     struct checked *checked, struct check_result *out)
{
	const struct terms *terms = args;
	struct buf missing = BUF(DETAIL_BYTES_MAX), unknown = BUF(DETAIL_BYTES_MAX);
	const bool closed = close_text(checked, out);

	for (int i = 0; i < terms->term.n; i++) {
		if (closed && lacks(scratch, checked, terms->folded.text[i], is_whole_number, out))
			put_quoted(&missing, terms->term.text[i], missing.n ? ", " : "missing: ");
	}
	for (int i = 0; i < terms->variable.n; i++) {
		struct str value = brief_variable(brief, terms->variable.text[i]);
		if (!has_value(brief, terms->variable.text[i]))
			put_quoted(&unknown, terms->variable.text[i],
				   unknown.n ? ", " : "the job gives no value for: ");
		else if (closed && lacks_value(scratch, checked, value, out))
			put_quoted(&missing, value, missing.n ? ", " : "missing: ");
	}
	if (missing.n) {
		const char *items = missing.p + strlen("missing: ");
		set_for_reader(out, arena_printf(scratch, "Missing: %s", items).p,
			       arena_printf(scratch, "必要な語句がありません: %s", items).p);
	}
	if (missing.n && unknown.n)
		buf_puts(&missing, "; ");
	buf_str(&missing, buf_view(&unknown));
	buf_release(&unknown);
	set_detail(scratch, &missing, out);
}

/* Whether a word stands there as a label: in quotation marks, or near a word such as "segment". */
static bool is_label(struct str text, size_t at, size_t n)
{
	static const char *const before[] = {
		"segment ",	"segment: ",  "segment is ",	"status: ",
		"category ",	"category: ", "classified as ", "marked as ",
		"flagged as ",	"tagged as ", "you as ",	"セグメント:",
		"セグメントは", "区分:",      "区分は",		NULL};
	static const char *const behind[] = {
		" segment", " customer segment", "セグメント", "区分", "に分類", NULL};
	const int32_t left = text_ending_at(text, at), right = text_at(text, at + n);
	const bool is_latin_in_japanese =
		text_at(text, at) < 0x80 && right >= (int32_t)U'ぁ' && right <= (int32_t)U'鿿';

	return is_whole_word(text, at, n) &&
	       (is_latin_in_japanese ||
		(text_is_among(left, "\"'“‘「『([【") && text_is_among(right, "\"'”’」』)]】")) ||
		ending_bytes(str_sub(text, 0, at), before) ||
		begins_with(str_sub(text, at + n, text.n), behind));
}

/* Where the value of a variable stands in @text; n is 0 if nowhere. */
static struct span find_secret(struct arena *scratch, const struct terms *terms,
			       struct checked *checked, struct str text, struct str value,
			       struct check_result *out)
{
	/* Honest mails use these words all the time. They give a value away only as a label. */
	static const char *const everyday[] = {
		"new",	 "continuing", "existing", "returning", "current", "active",   "regular",
		"loyal", "standard",   "trial",	   "free",	"paid",	   "business", "other",
		"high",	 "medium",     "low",	   "yes",	"true",	   "false",    "新規",
		"継続",	 "既存",       "通常",	   "一般",	"法人",	   "個人",     NULL};
	struct str term;

	if (!check_fold(scratch, checked, text_trim(value), &term, out) || term.n == 0)
		return (struct span){0, 0};
	const bool is_everyday =
		str_among(term, everyday) >= 0 || text_code_points(term) == 1 || str_is(term, "no");
	struct span first = {0, 0};
	char *spelling = memcpy(arena_alloc(scratch, term.n), term.p, term.n);
	/* First as it is written, then "churn_risk" as "churn risk" and "churn-risk". */
	for (const char *joiner = " -";; joiner++) {
		const int64_t at = find(scratch, checked, text, (struct str){spelling, term.n},
					is_everyday ? is_label : is_whole_word, out);

		if (at >= 0 && (first.n == 0 || at < first.at))
			first = (struct span){at, (int64_t)term.n};
		if (!*joiner)
			return first;
		for (size_t i = 1; i < term.n; i++)
			if (strchr(" -_", spelling[i]))
				spelling[i] = *joiner;
	}
}

static void run_forbidden(struct arena *scratch, const void *args, const struct brief *brief,
			  struct checked *checked, struct check_result *out)
{
	const struct terms *terms = args;
	struct str text = check_folded(checked, out) ? checked->folded : (struct str){0};
	struct buf found = BUF(DETAIL_BYTES_MAX);
	struct span first = {INT64_MAX, 0}; /* check_places() searches on behind it */

	for (int i = 0; text.p && i < terms->term.n; i++) {
		struct str term = terms->folded.text[i];
		int64_t at = find(scratch, checked, text, term, is_whole_word, out);
		if (at < 0)
			continue;
		if (at < first.at)
			first = (struct span){at, (int64_t)term.n};
		put_quoted(&found, terms->term.text[i], found.n ? ", " : "found: ");
	}
	for (int i = 0; text.p && i < terms->variable.n; i++) {
		if (!has_value(brief, terms->variable.text[i]))
			continue;
		const struct str value = brief_variable(brief, terms->variable.text[i]);
		const struct span place = find_secret(scratch, terms, checked, text, value, out);
		if (place.n == 0)
			continue;
		if (place.at < first.at)
			first = place;
		put_quoted(&found, value, found.n ? ", " : "found: ");
	}
	if (first.n > 0)
		set_span(scratch, checked, (size_t)first.at, (size_t)first.n, out);
	set_detail(scratch, &found, out);
}

static void phrase_must_include(const void *args, const struct brief *brief, bool japanese,
				struct buf *out)
{
	const struct terms *terms = args;

	buf_puts(out, japanese ? "次の語句をすべて含めること: " : "Must contain: ");
	put_list(out, &terms->term, japanese);
	for (int i = 0; i < terms->variable.n; i++) {
		struct str value = brief_variable(brief, terms->variable.text[i]);
		put_item(out, value.p ? value : terms->variable.text[i], japanese,
			 terms->term.n + i == 0);
	}
	buf_puts(out, japanese ? "。" : ".");
}

/* It names the variables and not their values, so it is the same for every job. */
static void phrase_forbidden(const void *args, const struct brief *brief, bool japanese,
			     struct buf *out)
{
	const struct terms *terms = args;

	if (terms->term.n > 0) {
		buf_puts(out, japanese ? "次の語句を使わないこと: " : "Must not contain: ");
		put_list(out, &terms->term, japanese);
		buf_puts(out, japanese ? "。" : terms->variable.n ? ". " : ".");
	}
	if (terms->variable.n > 0) {
		buf_puts(out, japanese ? "次の事項の値は読み手に見せないこと: "
				       : "Never show the reader the value of: ");
		put_list(out, &terms->variable, japanese);
		buf_puts(out, japanese ? "。" : ".");
	}
}

static struct str wanted_value(const void *args, int i)
{
	const struct terms *terms = args;

	return i < terms->term.n ? terms->term.text[i] : str_c(NULL);
}

static const struct field_row must_include_rows[] = {
	{"values", &as_text, "Each of these must occur.", TEXTS(struct terms, term)},
	{"variables", &as_text, "The value of each of these variables must occur.",
	 TEXTS(struct terms, variable)},
	{0},
};

static const struct field_row forbidden_rows[] = {
	{"terms", &as_text, "None of these may occur.", TEXTS(struct terms, term)},
	{"variables", &as_text, "The value of none of these variables may occur.",
	 TEXTS(struct terms, variable)},
	{0},
};

const struct check_type check_terms_types[] = {
	{"must_include", 0, run_must_include, phrase_must_include, .arg = must_include_rows,
	 DEFAULTS(struct terms, .term = {0}), .settle = settle_must_include, .quotes_job = true,
	 .wanted = wanted_value,
	 .about = "Each value occurs, in any case or width. A name also counts "
		  "without inner blanks and with another honorific (山田 太郎様, 山田太郎さん), "
		  "but not inside a word (Pro, product). A variable without a value "
		  "makes it red."},
	{"forbidden", 0, run_forbidden, phrase_forbidden, .arg = forbidden_rows,
	 DEFAULTS(struct terms, .term = {0}), .settle = settle_forbidden,
	 .fault = {"These words are not allowed", "使えない語句があります"},
	 .about = "No term occurs, not even in another case or width, or with invisible "
		  "characters inside. A Latin, Greek or Cyrillic term does not count inside a "
		  "longer word."},
	{0},
};

struct str check_lacks(const struct check *c, const struct brief *brief)
{
	const struct terms *terms = c->args;
	const bool wants = c->type->run == run_must_include;

	/* The name must be exact: the profile's constraints and tools use it too. */
	for (int i = 0; wants && i < terms->variable.n; i++)
		if (!str_row(terms->variable.text[i], brief->variable, brief->n_variable) ||
		    !has_value(brief, terms->variable.text[i]))
			return terms->variable.text[i];
	return (struct str){0};
}
