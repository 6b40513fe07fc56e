/*
 * check/types/no_placeholders.c - the `no_placeholders` check: detects unfilled placeholders.
 *
 * There are two kinds. Delimited placeholders look like {{name}} or [Your Name]. Many delimiters
 * also occur in prose, so `rules` defines when a pair encloses a placeholder. Bare placeholders are
 * words such as TBD, 〇〇 or the NaN of a broken export; see `words`.
 *
 * To recognize a new placeholder, add a row to `pairs`, `rules` or `words`.
 */
#include "check/types.h"

#include "base/core/array.h"
#include "base/text/text.h"

#include <ctype.h>

enum { INSIDE_BYTES_MAX = 80, FILTER_SIZE = 1024 };

/* ---- delimited placeholders ---- */

/* Classes of delimiter pairs. Each rule applies to one or more classes. */
enum {
	TEMPLATE = 1 << 0, /* occurs only in templates */
	DOUBLED = 1 << 1,
	DOLLARS = 1 << 2,
	GUILLEMETS = 1 << 3,
	BRACES = 1 << 4,
	PERCENTS = 1 << 5,
	ANGLES = 1 << 6,
	SQUARE = 1 << 7,
	JAPANESE = 1 << 8,
};

/* The first pair that encloses a placeholder wins. */
static const struct pair {
	const char *open, *close;
	unsigned use;
} pairs[] = {
	/* clang-format off */
	{"{{", "}}", TEMPLATE},
	{"{%", "%}", TEMPLATE},
	{"<%", "%>", TEMPLATE},
	{"${", "}", TEMPLATE},
	{"<|", "|>", TEMPLATE}, /* chat templates: <|im_end|> */
	{"*|", "|*", TEMPLATE}, /* Mailchimp */
	{"{!", "}", TEMPLATE}, /* Salesforce */
	{"{$", "}", TEMPLATE}, /* MailerLite, Smarty */
	{"#{", "}", TEMPLATE},
	{"[%", "%]", TEMPLATE},
	{"%(", ")s", TEMPLATE},
	{"%%", "%%", DOUBLED}, /* Marketing Cloud, Pardot */
	{"[[", "]]", DOUBLED}, /* Constant Contact, GetResponse */
	{"##", "##", DOUBLED},
	{"<<", ">>", GUILLEMETS},
	{"$[", "]$", TEMPLATE}, /* Zoho */
	{"$", "$", DOLLARS}, /* Responsys, Emarsys */
	{"«", "»", GUILLEMETS}, /* Word */
	{"{", "}", BRACES},
	{"%", "%", PERCENTS},
	{"<", ">", ANGLES},
	{"[", "]", SQUARE},
	{"［", "］", SQUARE},
	{"【", "】", JAPANESE},
	{"〔", "〕", JAPANESE},
	{"〈", "〉", JAPANESE},
	{"＜", "＞", JAPANESE},
	/* clang-format on */
};

/* These patterns match the text between the delimiters, anchored at its start. */
#define NAME "[A-Za-z][\\w.-]+$"
#define CAPITALS "[A-Z][A-Z\\d_.-]+$"
#define CONSTANT "(?=.*_)" CAPITALS
#define ENDS_IN_NAME ".+(?i:name)$"

/* "University Name", "Start Date 2", "date of purchase" */
#define FIELD                                                                                      \
	"(?i:(?:name|date) of .|(?! ).*[ _/]"                                                      \
	"(?:name|date|address|number|e-?mail|phone|title|position)(?: ?\\d+)?$)"

/* 会社名, お客様の名前, 電話番号2. But 3名 and 数名 count people, and 匿名 is a word. */
#define JAPANESE_FIELD                                                                             \
	".*(?:名前|氏名|番号|住所|日付|日時|役職|連絡先"                          \
	"|.[^\\d０-９一二三四五六七八九十百千数]名)\\d*$"

/* Typical form fields: "Your Name", "COMPANY", "insert the new date". Not "see page 3". */
#define ORDER "(?:your|insert|enter|fill|recipient's)"
#define FILLER "(?:my|the|a|of|and|or|here|full|first|last|new)"
#define ASKED                                                                                      \
	"(name|company|address|date|time|phone|e-?mail|number|title|position|department"           \
	"|product|service|order|amount|price|customer|client|recipient|sender|signature|city"      \
	"|country|url|link|contact|plan|reference|id|placeholder|organization)"
/* (?-1) repeats the group ASKED. */
#define REQUEST                                                                                    \
	"(?i:" ORDER "[ _/]|(?:" FILLER "[ _/])*" ASKED "(?:[ _/](?:(?-1)|" FILLER "))*[ _/]?$"    \
	"|" FIELD ")"

/* What a gateway or a privacy filter leaves in place of a value: "name redacted", "PERSON 1". The
 * words in capitals also occur in editorial notes, such as [citation omitted]. */
#define MASKED "(?i:redacted|masked|anonymi[sz]ed|censored)"
#define MASKED_CAPITALS "(?:REMOVED|HIDDEN|WITHHELD|FILTERED|PII|PERSON|LOCATION|SSN)"
#define MASKED_JAPANESE "(?:伏せ?字|墨消し|黒塗り|(?:削除|マスク|匿名化)済み?)"
#define MASK                                                                                       \
	"(?:[\\w-]+[ _:]+){0,3}" MASKED "(?:[ _:-]+\\w+){0,2}$|\\*{3,}$"                           \
	"|(?:[A-Z]+ )?" MASKED_CAPITALS "(?:[ -]?\\d+)?$|" MASKED_JAPANESE "$"

#define HONORIFIC "(?:様|さま|さん|殿|御中|先生)"
#define APART "(?<!\\w)"
#define NO_LINK "(?![(\\[:])"

/*
 * A pair encloses a placeholder if all patterns of a rule for its class match. `before` is tried at
 * the opening delimiter, and `after` just past the closing one. A NULL pattern always matches.
 */
static const struct rule {
	unsigned uses;
	const char *before, *inside, *after;
} rules[] = {
	{.uses = TEMPLATE},
	/* %%first name%%, ##氏名##; not a separator line, and not a Markdown heading */
	{DOUBLED, "(?<![\\w#])", .inside = "(?=[\\p{L}\\p{Nl}\\p{No}_=\\[]).*[^ ]$"},
	/* $FIRST_NAME$ */
	{DOLLARS, "(?<![\\w/])", "(?=" NAME ")(?:" REQUEST "|" CONSTANT "|" ENDS_IN_NAME ")",
	 "(?!\\w)"},
	/* «First_Name»; «Contact» is a quotation */
	{GUILLEMETS,
	 .inside = "(?=.*_)" NAME "|" FIELD "|.*(?:Name|名)$|GreetingLine$|AddressBlock$"},
	/* {name}, {お客様名} */
	{BRACES, "(?<![\\w\\\\}])", "[^[:ascii:]、。][^、。]*$|" NAME "|" REQUEST, NULL},
	/* %first_name%; not 5%OFF%, and not the escapes of a URL */
	{PERCENTS, APART, "(?![[:xdigit:]]{2}$)(?:" NAME "|" JAPANESE_FIELD ")", NULL},
	/* <CUSTOMER_ID>, <your name>; <b>, <BR> and <title> are tags */
	{ANGLES, .inside = CONSTANT "|(?=.* |" CAPITALS ")" REQUEST},

	/* [REDACTED], <PERSON>; <input masked> is a tag */
	{SQUARE | JAPANESE | BRACES, .inside = MASK, .after = "(?!\\()"},
	{ANGLES | GUILLEMETS, .inside = "(?![a-z]+ )(?:" MASK ")"},

	/* [会社名], unless it is a label at the start of a line, followed by its value */
	{SQUARE, "(?<=[^\\n])", JAPANESE_FIELD, NO_LINK},
	{SQUARE, NULL, JAPANESE_FIELD, NO_LINK "(?:(?![ 　:：][^\\n])|[\\h\\v]*+" HONORIFIC ")"},
	/* 【会社名】の担当. Without a particle it is a label, as in 【お名前】のぞみ様. */
	{JAPANESE, NULL, JAPANESE_FIELD, "[のにをはがとで](?![ぁ-ゖ])"},
	/* [NAME], [Your Name], 【会社名を入力】; not 【重要】 */
	{SQUARE | JAPANESE, APART, CONSTANT "|" REQUEST "|.*(?:,fallback=|入力|記入|挿入)",
	 NO_LINK},
	/* [firstName] */
	{SQUARE | JAPANESE, "(?<![\\w/])", "(?=" NAME ")" ENDS_IN_NAME, NO_LINK "(?!\\w)"},
	/* The name in a greeting, in any language: [お客]様, "Hallo [Vorname]," */
	{SQUARE | JAPANESE, APART, NULL, HONORIFIC},
	{SQUARE | JAPANESE, APART, "\\p{Upper}", ",\\n"},
};

/* ---- bare words ---- */

#define NUMERAL "[〇一二三四五六七八九十百千]"
#define DATE_CONTINUES "(?=[年月][〇○◯])"
#define ALONE(words) "(?<![\\w./@-])(?:" words ")(?!@|\\.\\w)"
/* These words also occur in prose, so they count only in a greeting. */
#define PROSE_NULL ALONE("nan|None|NULL|null|undefined|N/A")

static const struct word {
	const char *first; /* possible first characters */
	const char *pattern;
	bool is_null; /* an export wrote it for a missing value */
} words[] = {
	/* The brackets keep a search for unfinished code from stopping here. */
	{"TF", "(?:TB[DAC]|TO[D]O|FIX[M]E)\\b", false},
	{"R█", "REDACTED\\b|█{3,}+", false},
	{"Ll", "(?i)lorem ipsum", false},
	/* ○○ and ○月○日; not the zeros of 二〇〇〇 */
	{"○◯△●", "(.)(?<!\\1\\1)(?:\\1++|" DATE_CONTINUES ")", false},
	{"〇", "(?<!" NUMERAL ")〇(?:〇++(?!" NUMERAL ")|" DATE_CONTINUES ")", false},
	/* Three or more Xs, or two before a unit */
	{"XＸ", "(?<![\\wＸ])(?:X{3,}+|Ｘ{3,}+)(?!\\w)", false},
	{"XＸ", "(?<![\\wＸ])(?:XX|ＸＸ)(?=[円年月日時分様名人件個%％])", false},

	{"#", ALONE("#N/A|#REF!|#VALUE!|#DIV/0!|#NAME\\?|#NUM!"), true},
	{"N<[", ALONE("NaN|NaT|<NA>|\\[object Object\\]"), true},
	{"Nnu", "(?<=Dear |Hi |H[ae]llo |M[rs] |Mrs |M[rs]\\. |Mrs\\. )" PROSE_NULL, true},
	{"Nnu", PROSE_NULL "(?= ?(?:" HONORIFIC "|,\\n\\n))", true},
};

/* ---- the check ---- */

enum {
	N_PAIRS = ARRAY_LEN(pairs),
	N_RULES = ARRAY_LEN(rules),
	N_WORDS = ARRAY_LEN(words),
};

struct placeholders {
	struct texts allow; /* matched literally */
	struct {
		const struct regex *before, *inside, *after;
	} rule[N_RULES];
	const struct regex *word[N_WORDS];
	/* Indexed by code point modulo FILTER_SIZE, so most characters skip the tables. */
	bool may_begin[FILTER_SIZE];
};

struct search {
	const struct placeholders *placeholders;
	const struct job_spec *spec;
	struct str text;
};

static const struct regex *compile(struct arena *a, const char *pattern)
{
	return pattern ? regex_builtin(a, pattern) : NULL;
}

static void prepare_no_placeholders(struct field_reader *r, const struct node *spec, void *args)
{
	struct placeholders *placeholders = args;

	for (int i = 0; i < N_PAIRS; i++)
		placeholders->may_begin[text_at(str_c(pairs[i].open), 0) % FILTER_SIZE] = true;
	for (int i = 0; i < N_RULES; i++) {
		placeholders->rule[i].before = compile(r->a, rules[i].before);
		placeholders->rule[i].inside = compile(r->a, rules[i].inside);
		placeholders->rule[i].after = compile(r->a, rules[i].after);
	}
	for (int i = 0; i < N_WORDS; i++) {
		int32_t c;

		placeholders->word[i] = compile(r->a, words[i].pattern);
		for (size_t at = 0; (c = text_next(str_c(words[i].first), &at)) >= 0;)
			placeholders->may_begin[c % FILTER_SIZE] = true;
	}
}

static bool is_ascii_word(int32_t c)
{
	return c > 0 && c < 0x80 && (isalnum(c) || c == '_');
}

static bool matches(const struct regex *regex, struct str text, size_t at)
{
	return !regex || regex_match(regex, text, at) >= 0;
}

/* Returns the length of the placeholder that @pair encloses at byte @at, or 0. */
static size_t pair_bytes(const struct search *s, const struct pair *pair, size_t at)
{
	const struct str text = s->text, close = str_c(pair->close);
	const size_t from = at + strlen(pair->open);
	const int64_t n = str_find(str_sub(text, from, INSIDE_BYTES_MAX + close.n), close, 0);

	if (n <= 0)
		return 0;
	const struct str inside = str_sub(text, from, (size_t)n);
	const size_t end = from + inside.n + close.n;

	if (str_has(inside, "\n") || str_has(inside, pair->open))
		return 0;
	for (int i = 0; i < N_RULES; i++) {
		if ((rules[i].uses & pair->use) &&
		    matches(s->placeholders->rule[i].inside, inside, 0) &&
		    matches(s->placeholders->rule[i].before, text, at) &&
		    matches(s->placeholders->rule[i].after, text, end))
			return end - at;
	}
	return 0;
}

/* Whether bytes [at, at + n), which look like a missing value, really are one. */
static bool is_null(const struct search *s, size_t at, size_t n)
{
	const struct str text = s->text;

	if (text_in_word(text, at) || text_in_word(text, at + n))
		return false;
	/* A variable has such a value only if the job lists it as literal. */
	for (int i = 0; i < s->spec->n_variable; i++)
		if (str_eq(s->spec->variable[i].value, str_sub(text, at, n)))
			return false;
	return true;
}

/* Returns the length of the placeholder at byte @at, or 0. @c is the character there. */
static size_t placeholder_bytes(const struct search *s, size_t at, int32_t c)
{
	const struct str text = s->text, rest = str_sub(text, at, text.n);

	for (int i = 0; i < N_PAIRS; i++) {
		if (*rest.p != *pairs[i].open || !str_starts(rest, pairs[i].open))
			continue;
		const size_t n = pair_bytes(s, &pairs[i], at);

		if (n > 0)
			return n;
	}
	for (int i = 0; i < N_WORDS; i++) {
		if (!text_is_among(c, words[i].first))
			continue;
		const int64_t n = regex_match(s->placeholders->word[i], text, at);

		if (n > 0 && (!words[i].is_null || is_null(s, at, (size_t)n)))
			return (size_t)n;
	}
	return 0;
}

static void run_no_placeholders(struct arena *scratch, const void *args,
				const struct job_spec *spec, struct checked *checked,
				struct check_result *out)
{
	const struct placeholders *placeholders = args;
	const struct str text = checked->text;
	const struct search search = {placeholders, spec, text};
	struct quotes quotes = {0};
	int32_t c, before = -1;

	for (size_t at = 0, end = 0;
	     out->n_span < CHECK_SPANS_MAX && (c = text_next(text, &end)) >= 0;
	     at = end, before = c) {
		if (!placeholders->may_begin[c % FILTER_SIZE] ||
		    (is_ascii_word(c) && is_ascii_word(before)))
			continue;
		const struct str found = str_sub(text, at, placeholder_bytes(&search, at, c));

		if (found.n == 0)
			continue;
		end = at + found.n;
		if (str_row(found, placeholders->allow.text, placeholders->allow.n))
			continue;
		/* Code may quote `GET /users/{id}`. Prose may not, because a source such as a
		 * ticket can have unfilled placeholders too. */
		if (check_is_code(checked, found) && check_is_in_data(checked, spec, found))
			continue;
		result_add_span(scratch, out, span_of(text, found));
		quotes_add_passage(&quotes, found);
	}
	result_fail_quoting(scratch, out, MSG_placeholder, &quotes);
}

static const struct field_row no_placeholders_rows[] = {
	{"allow", &as_text, "Placeholders to allow, exactly as they appear in the text.",
	 TEXTS(struct placeholders, allow)},
	{0},
};

const struct check_type check_type_no_placeholders = {
	.name = "no_placeholders",
	.about = "Rejects unfilled placeholders such as `{{name}}`, `[Your Name]`, `%NAME%`, "
		 "`〇〇様`, `TBD` and the merge fields of email systems, and masks such as "
		 "`[REDACTED]`. In Markdown, one inside a code span or block passes if the job's "
		 "data has the same characters. List any other that is correct under `allow`.",
	.arg = no_placeholders_rows,
	DEFAULTS(struct placeholders, .allow = {0}),
	.prepare = prepare_no_placeholders,
	.run = run_no_placeholders,
	.plain_rule = MSG_rule_no_placeholders,
	.prohibits = "a placeholder",
};
