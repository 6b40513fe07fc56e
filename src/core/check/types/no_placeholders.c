/*
 * core/check/types/no_placeholders.c - the `no_placeholders` check: detects unfilled placeholders.
 *
 * Some placeholders are certain, such as {{name}}, [Your Name], TBD or the NaN of a broken export.
 * They fail even if the job's data has them, because a ticket can have unfilled placeholders too.
 * Many delimiters also occur in prose, so `rules` defines when a pair of them encloses such a
 * placeholder, and `words` lists the bare ones.
 *
 * No list can name what models write in square brackets, in every language. So any other pair of
 * them is a presumed placeholder, unless brackets.c knows its use. A few rows of the two tables are
 * only presumed as well. A presumed placeholder passes in code, and if a person has supplied the
 * same characters with the job or the profile. If the job's data has only the words inside, as for
 * "Click [Save]", it fails, but the repair is told that it may keep those words.
 *
 * A narrow check fails only the certain placeholders that have no use in any kind of text, and only
 * if they are outside code and neither the job nor the profile has them.
 */
#include "brackets.h"
#include "terms.h"

#include "base/core/array.h"
#include "base/text/text.h"
#include "core/check/placeholders.h"

#include <ctype.h>

enum { INSIDE_BYTES_MAX = 80, FILTER_SIZE = 1024 };

enum kind {
	KIND_CERTAIN,
	KIND_MASK, /* is certain too, and fails even in a program */
	KIND_NULL, /* likewise certain: an export wrote it for a missing value */
	KIND_PRESUMED,
};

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
	ROUND = 1 << 9,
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
	{"(", ")", ROUND},
	{"（", "）", ROUND},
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

/* This spares other texts a slow search for Japanese words. */
#define NOT_ASCII "(?![[:ascii:]]*+$)"

/* 会社名, お客様の名前, 電話番号2. But 3名 and 数名 count people, and 匿名 is a word. */
#define JAPANESE_FIELD                                                                             \
	NOT_ASCII ".*(?:名前|氏名|番号|住所|日付|日時|役職|連絡先"                                 \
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

/* "insert location", "insert the new date and time". Not "insert the card into your phone". */
#define INSERT                                                                                     \
	"(?i)insert (?:.* here$|link |(?:[\\w'’-]+ ){0,3}"                                         \
	"(?:" ASKED "|location|venue|code|deadline|detail|reason|salary|topic)s?"                  \
	"(?:$|[,/]| (?:and|or|of) ))"
/* Round brackets nearly always explain the word before them, but these stand in place of one. */
#define STANDS_ALONE "(?<![^\\s　、。：:はのを])(?<!もの)"
#define SHORT_JAPANESE "(?!若干)(?=[\\p{Han}\\p{Hiragana}\\p{Katakana}ー]{2,12}$)"

/*
 * A pair encloses a placeholder if all patterns of a rule for its class match. `before` is tried at
 * the opening delimiter, and `after` just past the closing one. A NULL pattern always matches.
 */
static const struct rule {
	unsigned uses;
	const char *before, *inside, *after;
	enum kind kind;
} rules[] = {
	/* [REDACTED], <PERSON>; <input masked> is a tag. These come first, so that
	 * <EMAIL_REDACTED> is a mask and not a constant. */
	{SQUARE | JAPANESE | BRACES, .inside = MASK, .after = "(?!\\()", .kind = KIND_MASK},
	{ANGLES | GUILLEMETS, .inside = "(?![a-z]+ )(?:" MASK ")", .kind = KIND_MASK},

	{.uses = TEMPLATE},
	/* %%first name%%, ##氏名##; not a separator line, and not a Markdown heading */
	{DOUBLED, "(?<![\\w#])", .inside = "(?=[\\p{L}\\p{Nl}\\p{No}_=\\[]).*[^ ]$"},
	/* $FIRST_NAME$ */
	{DOLLARS, "(?<![\\w/])", "(?=" NAME ")(?:" REQUEST "|" CONSTANT "|" ENDS_IN_NAME ")",
	 .after = "(?!\\w)"},
	/* «First_Name»; «Contact» is a quotation */
	{GUILLEMETS,
	 .inside = "(?=.*_)" NAME "|" FIELD "|.*(?:Name|名)$|GreetingLine$|AddressBlock$"},
	/* {name}, {お客様名} */
	{BRACES, "(?<![\\w\\\\}])", .inside = "[^[:ascii:]、。][^、。]*$|" NAME "|" REQUEST},
	/* %first_name%; not 5%OFF%, and not the escapes of a URL */
	{PERCENTS, APART, .inside = "(?![[:xdigit:]]{2}$)(?:" NAME "|" JAPANESE_FIELD ")"},
	/* <CUSTOMER_ID>, <your name>; <b>, <BR> and <title> are tags */
	{ANGLES, .inside = CONSTANT "|(?=.* |" CAPITALS ")" REQUEST},

	/* The rules for square brackets pick those that fail even if the job's data has them. */

	/* [会社名], unless it is a label at the start of a line, followed by its value */
	{SQUARE, "(?<=[^\\n])", JAPANESE_FIELD, .after = NO_LINK},
	{SQUARE, nullptr, JAPANESE_FIELD,
	 .after = NO_LINK "(?:(?![ 　:：][^\\n])|[\\h\\v]*+" HONORIFIC ")"},
	/* 【会社名】の担当. Without a particle it is a label, as in 【お名前】のぞみ様. */
	{JAPANESE, nullptr, JAPANESE_FIELD, .after = "[のにをはがとで](?![ぁ-ゖ])"},
	/* [NAME], [Your Name], 【会社名を入力】; not 【重要】 */
	{SQUARE | JAPANESE, APART,
	 CONSTANT "|" REQUEST "|.*,fallback=|" NOT_ASCII ".*(?:入力|記入|挿入)", .after = NO_LINK},
	/* [firstName] */
	{SQUARE | JAPANESE, "(?<![\\w/])", "(?=" NAME ")" ENDS_IN_NAME, .after = NO_LINK "(?!\\w)"},
	/* The name in a greeting, in any language: [お客]様, "Hallo [Vorname]," */
	{SQUARE | JAPANESE, APART, .after = HONORIFIC},
	{SQUARE | JAPANESE, APART, "\\p{Upper}", .after = ",\\n"},
	{ANGLES, "(?<= )", "\\p{Upper}\\p{Lower}[\\p{L} ]+$", .after = ",(?![^\\n])"},

	/* (insert date), (Your Name), （ここに理由を記入）; not (your username) */
	{ROUND, APART, INSERT, .kind = KIND_PRESUMED},
	{ROUND, APART, "(?=Your(?: [A-Z]\\w+)+$)" FIELD, .kind = KIND_PRESUMED},
	{ROUND, nullptr, "ここに.*(?:入力|記入|挿入)$", .kind = KIND_PRESUMED},
	/* 担当の（氏名）です, and （署名） at the end of a line; （連絡先） is a heading there */
	{ROUND, STANDS_ALONE, SHORT_JAPANESE JAPANESE_FIELD, "[のにをはがとでまよ]| ?" HONORIFIC,
	 KIND_PRESUMED},
	{ROUND, STANDS_ALONE, SHORT_JAPANESE "(?=.*名前?$)(?:署名$|" JAPANESE_FIELD ")",
	 "\\h*+(?![^\\n])", KIND_PRESUMED},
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
	enum kind kind;
} words[] = {
	/* The brackets keep a search for unfinished code from stopping here. */
	{"TF", "(?:TB[DAC]|TO[D]O|FIX[M]E)\\b", KIND_CERTAIN},
	{"R█", "REDACTED\\b|█{3,}+", KIND_MASK},
	{"Ll", "(?i)lorem ipsum", KIND_CERTAIN},
	/* ○○ and ○月○日; not the zeros of 二〇〇〇 */
	{"○◯△●", "(.)(?<!\\1\\1)(?:\\1++|" DATE_CONTINUES ")", KIND_CERTAIN},
	{"〇", "(?<!" NUMERAL ")〇(?:〇++(?!" NUMERAL ")|" DATE_CONTINUES ")", KIND_CERTAIN},
	/* Three or more Xs, or two before a unit */
	{"XＸ", "(?<![\\wＸ])(?:X{3,}+|Ｘ{3,}+)(?!\\w)", KIND_CERTAIN},
	{"XＸ", "(?<![\\wＸ])(?:XX|ＸＸ)(?=[円年月日時分様名人件個%％])", KIND_CERTAIN},
	/* $X, €X,XXX and Y%; not $X = 2$, X % 2, or the variables $XDG_HOME and %X% */
	{"$€£¥", APART ".[XYZ](?:X*+[,.]X++|X)?[kK]?(?![\\w$(]| ?[=<>^\\\\])", KIND_PRESUMED},
	{"XYZ", "(?<![\\w%])[XYZ](?:\\.X++)?\\h?[%％](?!\\w| \\w\\b)", KIND_PRESUMED},

	{"#", ALONE("#N/A|#REF!|#VALUE!|#DIV/0!|#NAME\\?|#NUM!"), KIND_NULL},
	{"N<[", ALONE("NaN|NaT|<NA>|\\[object Object\\]"), KIND_NULL},
	{"Nnu", "(?<=Dear |Hi |H[ae]llo |M[rs] |Mrs |M[rs]\\. |Mrs\\. )" PROSE_NULL, KIND_NULL},
	{"Nnu", PROSE_NULL "(?= ?(?:" HONORIFIC "|,\\n\\n))", KIND_NULL},
};

/* ---- for a narrow check ---- */

/* Outside emails, much of the above has a use: ${HOME}, /users/{id}, [[Wiki link]], [Enter HAMLET],
 * NaN, *||v||* or a Roman XXX. UNMISTAKABLE is tried where a certain placeholder begins. */
#define UNMISTAKABLE IN_GREETING "|" IN_BRACKETS "|" MERGE_FIELD "|" FILLER_TEXT
#define IN_GREETING                                                                                \
	"(?<=^Dear |^Hi |^H[ae]llo |\\nDear |\\nHi |\\nH[ae]llo )|[〇○◯△●Ｘ]++ ?" HONORIFIC
#define STAGE_DIRECTION "Enter \\p{Upper}(?![^\\]]*(?i:here|name|date)\\])"
#define SPEAKER "(?<![^\\n]\\[)(?:Customer|Client)\\] "
#define IN_BRACKETS                                                                                \
	"\\[(?![\\[%]|object |" STAGE_DIRECTION "|" SPEAKER ")|[［【〔〈＜]|<Your \\p{Upper}"
#define MERGE_FIELD "\\{\\{ ?[\\p{L}_][\\w .|-]*\\}\\}|\\*\\|[\\w:]+\\|\\*"
#define FILLER_TEXT "TBD|(?i:lorem ipsum dolor)|(?<=\\$)X"
/* The rules know only English and Japanese form fields, so these count although they are
 * presumed. */
#define FOREIGN_FIELD "\\[(?i:votre|tu|su|ihre?|deine?|seu|uw|nom du|nombre del?|nome d[eo]l?) "

/* ---- the search ---- */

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
	const struct regex *word[N_WORDS], *unmistakable, *foreign_field;
	const struct bracket_patterns *brackets;
	/* Indexed by code point modulo FILTER_SIZE, so most characters skip the tables. */
	bool may_begin[FILTER_SIZE];
};

struct search {
	struct arena *scratch;
	const struct placeholders *placeholders;
	const struct job_spec *spec;
	struct checked *checked;
	struct str text;
	struct bracket_reader *brackets;
	struct quotes given; /* placeholders that were found in the job or the profile */
	const bool *is_code; /* for each byte of the text; NULL unless the check is narrow */

	struct check_result *out;
	struct quotes reported;
	struct quotes certain; /* those of them that are or contain a certain placeholder */
	struct str latest;     /* the one that was reported last */
};

struct placeholder {
	struct str text; /* empty if there is none */
	enum kind kind;
};

static const struct regex *compile(struct arena *a, const char *pattern)
{
	return pattern ? regex_builtin(a, pattern) : nullptr;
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
	placeholders->unmistakable = compile(r->a, UNMISTAKABLE);
	placeholders->foreign_field = compile(r->a, FOREIGN_FIELD);
	placeholders->brackets = bracket_patterns_new(r->a);
}

static bool is_ascii_word(int32_t c)
{
	return c > 0 && c < 0x80 && (isalnum(c) || c == '_');
}

static bool matches(const struct regex *regex, struct str text, size_t at)
{
	return !regex || regex_match(regex, text, at) >= 0;
}

/* Returns the placeholder that @pair encloses at byte @at. */
static struct placeholder enclosed_by(const struct search *s, const struct pair *pair, size_t at)
{
	const struct str text = s->text, close = str_c(pair->close);
	const size_t from = at + strlen(pair->open);
	const int64_t n = str_find(str_sub(text, from, INSIDE_BYTES_MAX + close.n), close, 0);

	if (n <= 0)
		return (struct placeholder){0};
	const struct str inside = str_sub(text, from, (size_t)n);
	const size_t end = from + inside.n + close.n;

	if (str_has(inside, "\n") || str_has(inside, pair->open))
		return (struct placeholder){0};
	for (int i = 0; i < N_RULES; i++) {
		if ((rules[i].uses & pair->use) &&
		    matches(s->placeholders->rule[i].inside, inside, 0) &&
		    matches(s->placeholders->rule[i].before, text, at) &&
		    matches(s->placeholders->rule[i].after, text, end))
			return (struct placeholder){str_sub(text, at, end - at), rules[i].kind};
	}
	return (struct placeholder){0};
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

/* Returns the placeholder at byte @at. @c is the character there. */
static struct placeholder placeholder_at(struct search *s, size_t at, int32_t c)
{
	const struct str text = s->text, rest = str_sub(text, at, text.n);

	for (int i = 0; i < N_PAIRS; i++) {
		if (*rest.p != *pairs[i].open || !str_starts(rest, pairs[i].open))
			continue;
		const struct placeholder found = enclosed_by(s, &pairs[i], at);

		if (found.text.n > 0)
			return found;
	}
	for (int i = 0; i < N_WORDS; i++) {
		if (!text_is_among(c, words[i].first))
			continue;
		const int64_t n = regex_match(s->placeholders->word[i], text, at);

		if (n > 0 && (words[i].kind != KIND_NULL || is_null(s, at, (size_t)n)))
			return (struct placeholder){str_sub(text, at, (size_t)n), words[i].kind};
	}
	return (struct placeholder){bracket_without_use(s->brackets, at), KIND_PRESUMED};
}

/* A long document may repeat a product's name more often than it may search the sources. */
static bool is_given(struct search *s, struct str found)
{
	if (str_row(found, s->given.text, s->given.list.n))
		return true;
	if (!check_is_given(s->checked, s->spec, found))
		return false;
	quotes_add(&s->given, found);
	return true;
}

static bool is_unmistakable(const struct search *s, struct placeholder found)
{
	const size_t at = (size_t)span_of(s->text, found.text).at;
	const struct regex *pattern = found.kind == KIND_PRESUMED ? s->placeholders->foreign_field
								  : s->placeholders->unmistakable;

	return !s->is_code[at] && matches(pattern, s->text, at);
}

/* Whether the rules apply to what was found. If they do not, they may apply to a part of it. */
static bool is_in_scope(struct search *s, struct placeholder found)
{
	if (s->out->check->is_narrow)
		return is_unmistakable(s, found) && !is_given(s, found.text);
	if (found.kind == KIND_PRESUMED)
		return !check_is_code(s->checked, str_sub(found.text, 0, 1)) &&
		       !is_given(s, found.text);
	return found.kind == KIND_MASK ||
	       !check_is_program(s->checked, (size_t)span_of(s->text, found.text).at);
}

static bool is_allowed(const struct search *s, struct str found)
{
	if (str_row(found, s->placeholders->allow.text, s->placeholders->allow.n))
		return true;
	/* Code may quote `GET /users/{id}`. */
	return check_is_code(s->checked, found) && check_is_in_data(s->checked, s->spec, found);
}

static void report(struct search *s, struct placeholder found)
{
	const struct span span = span_of(s->text, found.text);
	struct check_result *out = s->out;

	if (out->n_span == 0 || span_end(span) > span_end(out->span[out->n_span - 1])) {
		result_add_span(s->scratch, out, span);
		quotes_add(&s->reported, found.text);
		s->latest = found.text;
	}
	if (found.kind != KIND_PRESUMED)
		quotes_add(&s->certain, s->latest);
}

static void search_text(struct search *s)
{
	int32_t c, before = -1;

	for (size_t at = 0, end = 0;
	     s->out->n_span < CHECK_SPANS_MAX && (c = text_next(s->text, &end)) >= 0;
	     at = end, before = c) {
		if (!s->placeholders->may_begin[c % FILTER_SIZE] ||
		    (is_ascii_word(c) && is_ascii_word(before)))
			continue;
		const struct placeholder found = placeholder_at(s, at, c);

		if (found.text.n == 0 || !is_in_scope(s, found))
			continue;
		const bool passes = is_allowed(s, found.text);

		if (!passes)
			report(s, found);
		/* A presumed placeholder may hide a certain one, so search inside it. */
		if (passes || found.kind != KIND_PRESUMED)
			end = at + found.text.n;
	}
}

/* Searches the source of a Markdown text whose view has passed. Markdown takes the line
 * "[Feature 1]: faster" for the definition of a link and hides it, but an exported file has it. */
static void search_definitions(struct search *s)
{
	for (size_t at = 0; at < s->text.n && s->out->n_span < CHECK_SPANS_MAX; at++) {
		if (s->text.p[at] != '[' || !bracket_begins_line(s->text, at))
			continue;
		const struct str label = bracket_without_use(s->brackets, at);
		const struct placeholder found = {label, KIND_PRESUMED};

		if (label.n > 0 && byte_at(s->text, at + label.n) == ':' &&
		    !check_is_displayed(s->checked, s->spec, str_sub(s->text, at, label.n + 1)) &&
		    is_in_scope(s, found) && !is_allowed(s, label))
			report(s, found);
	}
}

/* Likewise, Markdown takes the stars of *|FNAME|* for emphasis, and displays |FNAME|. */
static void search_emphasis(struct search *s)
{
	for (int64_t at = 0; (at = str_find(s->text, STR_OF("*|"), (size_t)at)) >= 0; at++) {
		const struct placeholder found = placeholder_at(s, (size_t)at, '*');

		if (found.text.n > 0 && !str_has(found.text, " ") &&
		    !check_is_displayed(s->checked, s->spec, found.text) &&
		    !(s->out->check->is_narrow && !is_in_scope(s, found)) &&
		    !is_allowed(s, found.text))
			report(s, found);
	}
}

/* ---- the messages ---- */

static bool is_katakana(int32_t c)
{
	return (c >= (int32_t)U'ァ' && c <= (int32_t)U'ヺ') || c == U'ー';
}

/* Japanese has no spaces. A run of katakana counts as one word, so ログ is not in ログイン. A run of
 * kanji is often several, so 設定 is in 設定画面, but a single kanji such as 名 is not in 署名. */
static bool splits_word(struct str text, size_t at, bool is_one_character)
{
	const int32_t before = text_ending_at(text, at), after = text_at(text, at);

	if (text_script(before) == SCRIPT_HAN && text_script(after) == SCRIPT_HAN)
		return is_one_character;
	return text_in_word(text, at) || (is_katakana(before) && is_katakana(after));
}

static bool is_whole_words(struct str text, size_t at, size_t end)
{
	size_t second = at;

	text_next(text, &second);
	return !splits_word(text, at, second == end) && !splits_word(text, end, second == end);
}

static bool has_words(struct str text, struct str inside)
{
	return term_find(text, inside, 0, is_whole_words) >= 0;
}

/* Whether a source or a variable that models see has the words inside a pair of brackets. The task
 * and the constraints do not count, because they name what is missing. */
static bool data_has_words(const struct search *s, struct str bracketed)
{
	const struct job_spec *spec = s->spec;
	size_t from = 0, to = bracketed.n;

	text_next(bracketed, &from);
	text_before(bracketed, &to);

	const struct str inside = text_trim(str_sub(bracketed, from, to - from));

	if (!limit_allows_wording_search(s->checked,
					 check_evidence(s->checked, spec)->search_bytes))
		return false;
	for (int i = 0; i < spec->n_variable; i++)
		if (has_words(spec->variable[i].value, inside))
			return true;
	for (int i = 0; i < spec->n_source; i++)
		if (has_words(spec->sources[i].text, inside) ||
		    has_words(spec->sources[i].title, inside))
			return true;
	return false;
}

/* The other presumed placeholders, such as (insert date), are known by their words, so removing
 * their delimiters would only hide them. */
static bool is_bracketed_words(const struct search *s, struct str found)
{
	return text_is_among(text_at(found, 0), "[［") &&
	       !str_row(found, s->certain.text, s->certain.list.n);
}

static void add_messages(const struct search *s)
{
	struct check_result *out = s->out;
	struct quotes unfilled = {0}, in_data = {0};

	for (int i = 0; i < s->reported.list.n; i++) {
		const struct str found = s->reported.text[i];
		const bool is_bracketed = is_bracketed_words(s, found);

		out->has_bracketed_words |= is_bracketed;
		quotes_add_passage(is_bracketed && data_has_words(s, found) ? &in_data : &unfilled,
				   found);
	}

	/* The second message always states the rule, and once is enough. */
	const bool states_rule = out->has_bracketed_words && in_data.list.n == 0;

	if (unfilled.list.n > 0)
		result_fail(out, CHECK_MESSAGE(s->scratch, MSG_placeholder,
					       {"found", .list = &unfilled.list},
					       {"states_rule", .number = states_rule}));
	result_fail_quoting(s->scratch, out, MSG_bracketed_data, &in_data);
	out->needs_data = in_data.list.n > 0; /* to tell whether they are the real words */
}

/* ---- merge fields ---- */

#define NEGATION                                                                                   \
	"(?i).*(?:\\b(?:no|not|never|avoid|without|nicht|nie|kein\\w*|pas|jamais|nunca)|n['’]t)\\b"
#define JAPANESE_NEGATION "[^。\\n]*(?:書かない|使わない|残さない|禁止)"

/* "Never write [Customer Name]" quotes words in brackets only to forbid them. */
static bool is_negated(struct arena *a, struct str text, size_t at)
{
	size_t start = at;

	while (start > 0 && !strchr(".!?\n", text.p[start - 1]))
		start--;
	return matches(compile(a, NEGATION), str_cut(text, at), start) ||
	       matches(compile(a, JAPANESE_NEGATION), text, at);
}

struct texts placeholders_merge_fields(struct arena *a, struct str text)
{
	struct arena *scratch = arena_new();
	struct placeholders patterns = {.allow = {0}};
	const struct search s = {.placeholders = &patterns, .text = text};
	struct buf fields = BUF(INT32_MAX); /* the size of a profile is the real limit */

	prepare_no_placeholders(&(struct field_reader){.a = scratch}, nullptr, &patterns);
	for (size_t at = 0; at < text.n; at++) {
		for (const struct pair *pair = pairs; pair < pairs + N_PAIRS; pair++) {
			if (!str_starts(str_sub(text, at, text.n), pair->open))
				continue;
			const struct placeholder found = enclosed_by(&s, pair, at);
			const bool is_prose = pair->use & (SQUARE | JAPANESE | ANGLES);

			if (!found.text.n)
				continue;
			if (found.kind == KIND_CERTAIN &&
			    !(is_prose && is_negated(scratch, text, at)))
				buf_put(&fields, &found.text, sizeof(found.text));
			at += found.text.n - 1;
			break;
		}
	}
	arena_free(scratch);

	const int n = (int)(fields.n / sizeof(struct str));

	return (struct texts){(const void *)arena_take(a, &fields).p, n};
}

/* ---- the check type ---- */

static void run_no_placeholders(struct arena *scratch, const void *args,
				const struct job_spec *spec, struct checked *checked,
				struct check_result *out)
{
	const struct placeholders *placeholders = args;
	struct search s = {scratch, placeholders, spec, checked, checked->text, .out = out};

	s.brackets = bracket_reader_new(scratch, placeholders->brackets, spec, checked,
					check_subject(checked, out->check));
	if (out->check->is_narrow)
		s.is_code = check_find_code(scratch, checked);
	if (checked->markdown.n > 0 && !checked->own_view) {
		search_definitions(&s);
		if (out->n_span == 0)
			search_emphasis(&s);
	} else {
		search_text(&s);
	}
	add_messages(&s);
	out->only_presumed = out->status == CHECK_FAILED && s.certain.list.n == 0;
}

/* A narrow check allows the job's own placeholders, which a translation has to keep. */
static struct check_message rule_no_placeholders(struct arena *a, const void *args,
						 const struct rule_context *context)
{
	if (context->for_critic || (context->is_narrow && !context->in_full))
		return NO_RULE;
	return (struct check_message){.id = MSG_rule_no_placeholders};
}

static const struct field_row no_placeholders_rows[] = {
	{"allow", &as_text, "Placeholders to allow, exactly as they appear in the text.",
	 TEXTS(struct placeholders, allow)},
	{0},
};

const struct check_type check_type_no_placeholders = {
	.name = "no_placeholders",
	.about = "Rejects unfilled placeholders such as `{{name}}`, `[Your Name]`, `%NAME%`, "
		 "`〇〇様`, `TBD`, `(insert date)`, `$X` and the merge fields of email systems, "
		 "and masks such as `[REDACTED]`. Any other words in square brackets fail "
		 "too, unless the job or the profile has them with their brackets, or they "
		 "have a known use, such as a link, a citation or a tag at the start of the "
		 "subject. In Markdown, code passes if the job's data has the same "
		 "characters, and a block that names a programming language fails only for a "
		 "mask. List anything else that is correct under `allow`.",
	.arg = no_placeholders_rows,
	DEFAULTS(struct placeholders, .allow = {0}),
	.prepare = prepare_no_placeholders,
	.run = run_no_placeholders,
	.rule = rule_no_placeholders,
	.can_be_narrow = true,
	.prohibits = "a placeholder",
	.only_forbids = check_always,
	.reads_data = true,
};
