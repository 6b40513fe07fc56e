#include "check/parts.h"

#include "base/text.h"

#include <ctype.h>

enum { SIGN_WORK = 300, INSIDE_BYTES_MAX = 80, NAMED_MAX = 5 };

struct leftovers {
	struct texts allow; /* as they stand in the text */
};

static bool is_word_sign(int32_t c)
{
	return c < 0x80 && c > 0 && (isalnum(c) || c == '_');
}

/* What stands between @open at the front of @s and @close: in one line, short, not empty, without another @open. Absent: no such. */
static struct str inside(struct str s, const char *open, const char *close)
{
	if (s.n == 0 || s.p[0] != open[0] || !str_starts(s, open))
		return (struct str){0};
	struct str all = str_sub(s, strlen(open), INSIDE_BYTES_MAX + strlen(close));
	if (!memchr(all.p, close[0], all.n)) /* soon said of a heap of braces */
		return (struct str){0};
	int64_t end = str_find(all, str_c(close), 0);
	struct str found = str_sub(all, 0, end > 0 ? (size_t)end : 0);

	return end <= 0 || str_has(found, "\n") || str_has(found, open) ? (struct str){0} : found;
}

/* A letter, then letters, digits and "_.-". */
static bool is_name(struct str s)
{
	return s.n >= 2 && isalpha((unsigned char)s.p[0]) &&
	       str_only(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-");
}

static bool is_capital_name(struct str s)
{
	return is_name(s) && str_only(s, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-");
}

static bool is_word_of(struct str word, const char *const *words)
{
	for (; *words; words++) {
		if (word.n == strlen(*words) && strncasecmp(word.p, *words, word.n) == 0)
			return true;
	}
	return false;
}

/* Some words that are the name of a field: "University Name", "Start Date 2", "date of purchase". */
static bool is_field(struct str s)
{
	static const char *const ends[] = {"name",   "date",  "address", "number",   "email",
					   "e-mail", "phone", "title",	 "position", NULL};
	const size_t all = s.n;
	size_t from;

	if (s.n > 8 &&
	    (strncasecmp(s.p, "name of ", 8) == 0 || strncasecmp(s.p, "date of ", 8) == 0))
		return true;
	while (s.n && isdigit((unsigned char)s.p[s.n - 1]))
		s.n--;
	if (s.n < all && s.n && s.p[s.n - 1] == ' ')
		s.n--;
	for (from = s.n; from > 0 && !strchr(" _/", s.p[from - 1]); from--)
		;
	return from > 0 && s.p[0] != ' ' && is_word_of(str_sub(s, from, s.n), ends);
}

/* What a form asks for: "Your Name", "COMPANY", "insert the new date", "University Name", "Start Date 2". "see page 3" and "PDF" are none. */
static bool is_request(struct str s)
{
	static const char *const orders[] = {"your", "insert",	    "enter",
					     "fill", "recipient's", NULL};
	static const char *const fillers[] = {"my",   "the",  "a",     "of",   "and", "or",
					      "here", "full", "first", "last", "new", NULL};
	static const char *const asked[] = {
		"name",	       "company",      "address", "date",      "time",	    "phone",
		"email",       "e-mail",       "number",  "title",     "position",  "department",
		"product",     "service",      "order",	  "amount",    "price",	    "customer",
		"client",      "recipient",    "sender",  "signature", "city",	    "country",
		"url",	       "link",	       "contact", "plan",      "reference", "id",
		"placeholder", "organization", NULL};
	bool all = true, some = false;

	for (size_t at = 0, end; at < s.n; at = end + 1) {
		for (end = at; end < s.n && !strchr(" _/", s.p[end]); end++)
			;
		struct str word = str_sub(s, at, end - at);
		if (at == 0 && end < s.n && is_word_of(word, orders))
			return true;
		some = some || is_word_of(word, asked);
		all = all && (is_word_of(word, asked) || is_word_of(word, fillers));
	}
	return (all && some) || is_field(s);
}

static bool is_constant(struct str s)
{
	return is_capital_name(s) && str_has(s, "_");
}

/* Whether it ends as the names of fields do: 会社名, お客様の名前, 電話番号2. 3名 and 数名 are people, 匿名 is a word. */
static bool is_japanese_field(struct str s)
{
	static const char *const ends[] = {"名前", "氏名", "番号",   "住所", "日付",
					   "日時", "役職", "連絡先", NULL};
	static const char *const name[] = {"名", NULL};
	static const char numerals[] = "0123456789０１２３４５６７８９一二三四五六七八九十百千数";

	while (s.n && isdigit((unsigned char)s.p[s.n - 1]))
		s.n--;
	size_t at = s.n - ending_bytes(s, name);
	return ending_bytes(s, ends) ||
	       (at < s.n && !text_is_among(text_before(s, &at), numerals) && at > 0);
}

/* What stands in brackets, and around them. */
struct bracketed {
	const char *open;
	struct str inside, after;
	int32_t before;
};

/* {name}, {お客様名} */
static bool is_in_braces(const struct bracketed *b)
{
	const bool japanese = (unsigned char)b->inside.p[0] >= 0x80 && !str_has(b->inside, "、") &&
			      !str_has(b->inside, "。");

	return !is_word_sign(b->before) && !text_is_among(b->before, "\\}") &&
	       (japanese || is_name(b->inside) || is_request(b->inside));
}

/* Between doubled signs: %%first name%%, ##氏名##. Not a line of such signs, nor a heading. */
static bool is_merge_field(const struct bracketed *b)
{
	return (text_is_word(text_at(b->inside, 0)) || b->inside.p[0] == '=' ||
		b->inside.p[0] == '[') &&
	       !text_is_digit(text_at(b->inside, 0)) && b->inside.p[b->inside.n - 1] != ' ';
}

/* Between signs that prose has too: $FIRST_NAME$, -firstName-, __NAME__. */
static bool is_field_name(const struct bracketed *b)
{
	const struct str s = b->inside;

	return !is_word_sign(b->before) && b->before != '/' &&
	       !is_word_sign(sign_at(b->after, 0)) && is_name(s) &&
	       (is_request(s) || is_constant(s) ||
		(s.n > 4 && strncasecmp(s.p + s.n - 4, "name", 4) == 0));
}

/* %NAME%, %first_name%, %recipient.name%; not "5%OFF%" */
static bool is_in_percents(const struct bracketed *b)
{
	const bool is_url_escape = b->inside.n == 2 && isxdigit(sign_at(b->inside, 0)) &&
				   isxdigit(sign_at(b->inside, 1));

	return !is_word_sign(b->before) && !is_url_escape &&
	       (is_name(b->inside) || is_japanese_field(b->inside));
}

/* <NAME>, <CUSTOMER_ID>, <your name>; <b>, <BR> and <title> are tags. */
static bool is_in_angles(const struct bracketed *b)
{
	return is_constant(b->inside) ||
	       (is_request(b->inside) && (str_has(b->inside, " ") || is_capital_name(b->inside)));
}

/* «First_Name», as Word merges letters; «Contact» is a quotation. */
static bool is_in_guillemets(const struct bracketed *b)
{
	return (is_name(b->inside) && str_has(b->inside, "_")) || is_field(b->inside) ||
	       str_ends(b->inside, STR_OF("Name")) || str_ends(b->inside, STR_OF("名")) ||
	       str_is(b->inside, "GreetingLine") || str_is(b->inside, "AddressBlock");
}

static const char *const honorifics[] = {"様", "さま", "さん", "殿", "御中", "先生", NULL};

/* 【会社名】, but for 【会社名】の担当 (not 【お名前】のぞみ様); and [会社名] where a line begins with it and goes on behind a gap: what
 * follows is the name. */
static bool is_heading(const struct bracketed *b)
{
	size_t at = 0, behind = 0;

	if (strcmp(b->open, "[") != 0 && strcmp(b->open, "［") != 0) {
		const int32_t c = text_next(b->after, &behind), next = text_next(b->after, &behind);
		return !text_is_among(c, "のにをはがとで") || (next >= 0x3041 && next <= 0x3096);
	}
	return (b->before < 0 || b->before == '\n') &&
	       text_is_among(text_next(b->after, &at), " 　:：") && at < b->after.n &&
	       b->after.p[at] != '\n' && !begins_with(text_trim(b->after), honorifics);
}

/* [NAME], [Your Name], [会社名], 【会社名を入力】, [お名前]様, and in any language who is greeted: "Hallo [Vorname],"; neither a link nor
 * 【重要】. */
static bool is_in_brackets(const struct bracketed *b)
{
	static const char *const links[] = {"(", "[", ":", NULL};
	const struct str s = b->inside;

	if (begins_with(b->after, links))
		return false;
	if (is_japanese_field(s) && !is_heading(b))
		return true;
	return !is_word_sign(b->before) &&
	       (is_constant(s) || is_request(s) || is_field_name(b) || str_has(s, ",fallback=") ||
		str_has(s, "入力") || str_has(s, "記入") || str_has(s, "挿入") ||
		begins_with(b->after, honorifics) ||
		(str_starts(b->after, ",\n") && text_is_upper(text_at(s, 0))));
}

/* clang-format off */
static const struct pair {
	const char *open, *close;
	bool (*is_left)(const struct bracketed *); /* NULL: always */
} pairs[] = {
	{"{{", "}}", NULL}, {"{%", "%}", NULL}, {"<%", "%>", NULL}, {"${", "}", NULL},
	{"<|", "|>", NULL}, /* of a chat's template: <|im_end|> */
	{"*|", "|*", NULL}, /* of Mailchimp: *|FNAME|* */
	{"{!", "}", NULL}, /* Salesforce */
	{"{$", "}", NULL}, /* MailerLite, Smarty */
	{"#{", "}", NULL}, {"[%", "%]", NULL}, {"%(", ")s", NULL},
	{"%%", "%%", is_merge_field}, /* Marketing Cloud, Pardot */
	{"[[", "]]", is_merge_field}, /* Constant Contact, GetResponse */
	{"##", "##", is_merge_field}, {"<<", ">>", is_in_guillemets},
	{"$[", "]$", NULL}, /* Zoho */
	{"$", "$", is_field_name}, /* Responsys, Emarsys */
	{"-", "-", is_field_name}, /* SendGrid */
	{"~", "~", is_field_name}, /* Keap */
	{"@", "@", is_field_name}, /* Dotdigital */
	{"__", "__", is_field_name}, {"#", "#", is_field_name},
	{"«", "»", is_in_guillemets},
	{"{", "}", is_in_braces}, {"%", "%", is_in_percents}, {"<", ">", is_in_angles},
	{"[", "]", is_in_brackets}, {"［", "］", is_in_brackets}, {"【", "】", is_in_brackets},
	{"〔", "〕", is_in_brackets}, {"〈", "〉", is_in_brackets}, {"＜", "＞", is_in_brackets},
};

static const char *const words[] = {"TBD", "TBA", "TBC", ("TO" "DO"), ("FIX" "ME"), NULL};
/* clang-format on */

/* The kinds of placeholder: each gives the bytes at the front of @s that are one, 0: none. @before is the character before it. */

static size_t pair_bytes(struct str s, int32_t before)
{
	for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
		const struct pair *p = &pairs[i];
		const struct str found = inside(s, p->open, p->close);
		if (!found.p)
			continue;
		const size_t n = strlen(p->open) + found.n + strlen(p->close);
		const struct bracketed b = {p->open, found, str_sub(s, n, s.n), before};
		if (!p->is_left || p->is_left(&b))
			return n;
	}
	return 0;
}

/* How often @sign stands at the front of @s. */
static size_t count_of(struct str s, const char *sign)
{
	size_t n = 0;

	while (str_starts(str_sub(s, n * strlen(sign), s.n), sign))
		n++;
	return n;
}

/* 〇〇, ○○, ◯◯, △△, ●●: two or more; not the zeros of 二〇〇〇. And ○月○日. */
static size_t circle_bytes(struct str s, int32_t before)
{
	static const char *const signs[] = {"〇", "○", "◯", "△", "●", NULL};
	static const char *const dates[] = {"年〇", "年○", "年◯", "月〇", "月○", "月◯", NULL};
	static const char numerals[] = "〇一二三四五六七八九十百千";
	size_t n = 0, front = 0;

	if (text_next(s, &front) == before)
		return 0;
	for (const char *const *sign = signs; *sign && n == 0; sign++)
		n = count_of(s, *sign);
	size_t end = n * strlen("〇"), behind = end;
	bool is_number = str_starts(s, "〇") && (text_is_among(before, numerals) ||
						 text_is_among(text_next(s, &behind), numerals));
	return !is_number && (n >= 2 || begins_with(str_sub(s, end, s.n), dates)) ? end : 0;
}

/* Three X or more alone; XX円, XX月. In full width too. */
static size_t cross_bytes(struct str s, int32_t before)
{
	static const char *const units[] = {"円", "年", "月", "日", "時", "分", "様",
					    "名", "人", "件", "個", "%",  "％", NULL};
	const char *sign = str_starts(s, "X") ? "X" : "Ｘ";

	if (is_word_sign(before) || text_is_among(before, "Ｘ"))
		return 0;
	size_t n = count_of(s, sign), end = n * strlen(sign);
	struct str after = str_sub(s, end, s.n);
	if (is_word_sign(sign_at(after, 0)))
		return 0;
	return n >= 3 || (n == 2 && begins_with(after, units)) ? end : 0;
}

static size_t word_bytes(struct str s, int32_t before)
{
	if (is_word_sign(before))
		return 0;
	if (s.n >= 11 && strncasecmp(s.p, "lorem ipsum", 11) == 0)
		return 11;
	for (const char *const *word = words; *word; word++) {
		if (str_starts(s, *word) && !is_word_sign(sign_at(s, strlen(*word))))
			return strlen(*word);
	}
	return 0;
}

/* What is looked behind for up to INSIDE_BYTES_MAX. */
static bool is_opening(int32_t c, int32_t before)
{
	if (c == '-' || c == '~' || c == '@' || c == '_' || c == '#')
		return before != c && !is_word_sign(before);
	return c < 0x80 ? strchr("{$%<[", c) && c : text_is_among(c, "«〈【〔［＜");
}

/* Of @s, whose first character is @c. */
static size_t placeholder_bytes(struct str s, int32_t c, int32_t before)
{
	if (is_opening(c, before) || (c == '*' && str_starts(s, "*|")))
		return pair_bytes(s, before);
	if (text_is_among(c, "〇○◯△●"))
		return circle_bytes(s, before);
	if (text_is_among(c, "XＸ"))
		return cross_bytes(s, before);
	return text_is_among(c, "FLTl") ? word_bytes(s, before) : 0;
}

/* Whether the word at [@from, @end) stands where a greeting has the name. */
static bool is_greeted(struct str text, size_t from, size_t end)
{
	static const char *const greetings[] = {"Dear ", "Hi ",	 "Hello ", "Hallo ", "Mr ", "Ms ",
						"Mrs ",	 "Mr. ", "Ms. ",   "Mrs. ",  NULL};
	const struct str after = str_sub(text, end + (sign_at(text, end) == ' '), text.n);

	return ending_bytes(str_sub(text, 0, from), greetings) || begins_with(after, honorifics) ||
	       str_starts(after, ",\n\n");
}

/* Returns the bytes at @from that an export wrote for a missing value. They come in as part of a
 * task or a value, as in "Ms nan". A word that prose also has counts only in a greeting. */
static size_t null_bytes(const struct brief *brief, struct str text, size_t from, int32_t before)
{
	static const struct {
		struct str word;
		enum { NEVER, IN_OTHER_LANGUAGES, ALWAYS } is_prose;
	} nulls[] = {
		{STR("#N/A"), NEVER},
		{STR("#REF!"), NEVER},
		{STR("#VALUE!"), NEVER},
		{STR("#DIV/0!"), NEVER},
		{STR("#NAME?"), NEVER},
		{STR("#NUM!"), NEVER},
		{STR("<NA>"), NEVER},
		{STR("[object Object]"), NEVER},
		{STR("NaN"), NEVER},
		{STR("NaT"), NEVER},
		{STR("nan"), IN_OTHER_LANGUAGES},
		{STR("None"), ALWAYS},
		{STR("NULL"), ALWAYS},
		{STR("null"), ALWAYS},
		{STR("undefined"), ALWAYS},
		{STR("N/A"), ALWAYS},
	};

	if (is_word_sign(before) || !strchr("#<[Nnu", text.p[from]) ||
	    text_is_among(before, "-./@"))
		return 0;
	for (size_t i = 0; i < sizeof(nulls) / sizeof(*nulls); i++) {
		const struct str word = nulls[i].word;
		const size_t end = from + word.n;

		if (!str_eq(str_sub(text, from, word.n), word) || text_in_word(text, from) ||
		    text_in_word(text, end) || sign_at(text, end) == '@' ||
		    (sign_at(text, end) == '.' && is_word_sign(sign_at(text, end + 1))))
			continue;
		for (int k = 0; k < brief->n_variable; k++)
			if (str_eq(brief->variable[k].value, word))
				return 0; /* the job lists it as literal */
		if (nulls[i].is_prose == ALWAYS ||
		    (nulls[i].is_prose == IN_OTHER_LANGUAGES && brief_has_other_language(brief)))
			return is_greeted(text, from, end) ? word.n : 0;
		return word.n;
	}
	return 0;
}

static void run_leftover(struct arena *scratch, const void *args, const struct brief *brief,
			 struct checked *checked, struct check_result *out)
{
	const struct leftovers *leftovers = args;
	struct str text = checked->text;
	struct buf detail = BUF(4 * CHECK_DETAIL_BYTES_MAX);
	int32_t c, before = -1;
	int n_found = 0;

	for (size_t from = 0, at = 0; (c = text_next(text, &at)) >= 0; from = at, before = c) {
		if (is_opening(c, before) && !check_afford(checked, SIGN_WORK, out))
			break;
		size_t n = placeholder_bytes(str_sub(text, from, text.n), c, before);
		if (n == 0)
			n = null_bytes(brief, text, from, before);
		struct str found = str_sub(text, from, n);
		at = n > 0 ? from + n : at;
		if (n == 0 || str_row(found, leftovers->allow.text, leftovers->allow.n) ||
		    n_found++ >= NAMED_MAX)
			continue;
		if (n_found == 1) {
			buf_puts(&detail, "left over: ");
			set_place(out, (struct span){(int64_t)from, (int64_t)n});
		}
		put_quoted(&detail, found, n_found == 1 ? "" : ", ");
	}
	if (n_found > NAMED_MAX)
		buf_puts(&detail, ", and more");
	set_detail(scratch, &detail, out);
}

const struct check_type check_leftover_types[] = {
	{"leftover", 4, run_leftover,
	 .says = {"No placeholder is left over, such as {{name}}, [NAME] or TBD.",
		  "{{name}}、[NAME]、〇〇様、TBDのような未記入の箇所を残さないこと。"},
	 ARGS({"allow", &as_text, "These may stay. Give them as they stand in the text.",
	       TEXTS(struct leftovers, allow)}),
	 DEFAULTS(struct leftovers, .allow = {0}),
	 .fault = {"A placeholder is not filled in", "未記入の箇所があります"},
	 .about = "No placeholder is left over, such as `{{name}}`, `[Your Name]`, "
		  "`%NAME%`, `〇〇様`, `TBD` or the merge field of a mail system."},
	{0},
};
