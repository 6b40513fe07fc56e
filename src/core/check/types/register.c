/*
 * core/check/types/register.c - the `register` check: Japanese sentences end in either polite (敬体)
 * or plain (常体) style, and a text must not mix the two.
 *
 * Only running text is checked; headings, block quotes, tables, code, quotations and bracketed text
 * are ignored. A line without final punctuation counts only if it ends in polite style and is not a
 * list item, because a line in plain style may be a heading or may continue on the next line.
 */
#include "core/check/types.h"

#include "base/core/array.h"
#include "base/text/text.h"

enum { PARTICLES_MAX = 4 };
enum { NAMED_MAX = 5 }; /* sentences in the message */

enum style { STYLE_EITHER, STYLE_POLITE, STYLE_PLAIN };
static const char *const style_names[] = {"either", "polite", "plain", nullptr};

/* A sentence that ends in a noun, in て or in a fragment has ENDING_NONE. */
enum ending { ENDING_POLITE, ENDING_PLAIN, N_ENDINGS, ENDING_NONE = N_ENDINGS };

#define KANJI "[\\x{3400}-\\x{9FFF}々]"
/* 高い is an adjective, but 願い is a noun. 早く is an adverb, but 書く is a verb. */
#define ADJECTIVE                                                                                  \
	"[高安良善悪長短多早速遅強弱重軽深浅近遠広狭"                                              \
	"若古暑寒熱冷痛辛甘苦旨低薄厚太細無赤青白黒"                                               \
	"丸暗明臭怖眠鋭鈍固硬堅緩尊賢]"

/* The first row that matches the last letters wins. Each alternative must have a fixed length,
 * because the row becomes a lookbehind. */
static const struct ending_row {
	enum ending ending;
	const char *pattern;
} endings[] = {
	{ENDING_PLAIN, "[励悩済覚冷]ます"}, /* verbs that only look polite */
	{ENDING_POLITE,
	 "です|ます|ました|ません|でした|でしょう|ましょう|ませ|ください|下さい|でしょ"},
	{ENDING_NONE, "まだ|ただ|あした|みたい"}, /* words that only look plain */
	{ENDING_PLAIN, "だ|だろう|であろう|なろう|しよう|[てで]いこう"},
	/* Adjectives */
	{ENDING_PLAIN, "ない|たい|しい|にくい|やすい|づらい|よい|いい|すごい|ひどい|うまい|っぽい"
		       "|小さい|大きい|" ADJECTIVE "い"},
	/* Verbs in kana */
	{ENDING_PLAIN, ".る|いう|もらう|しまう|[てで][いお]く|いただく|もつ"
		       "|[かがこごさただとなばほもやよらろわ]す"
		       "|[っいしれせけげてねべめえきぎちにびみりじ]た"},
	/* Verbs with a kanji before their last letter */
	{ENDING_PLAIN, KANJI "[すうぐぬぶむ]"
			     "|" KANJI "(?<!新)た"
			     "|" KANJI "(?<![全暫漸如]|" ADJECTIVE ")く"
			     "|" KANJI "(?<![一二三四五六七八九幾])つ"},
};
enum { N_ROWS = ARRAY_LEN(endings) };

/* These may follow an ending: ですよね is です, and 行くから is 行く. */
static const char *const particles[] = {
	"けれども", "けれど", "から", "ので", "のに", "けど", "って", "よ", "ね",   "か",
	"な",	    "わ",     "ぞ",   "ぜ",   "の",   "さ",   "が",   "し", nullptr};

/* The bullet or number of a list item. */
static const char bullet[] = "[ \\t]*+(?:[・•◦■□◆◇●○▼▲※◎★☆→]|[-*+](?= )|\\d++[.)]|\\d*+[．）、])";

struct register_args {
	int style; /* of enum style */
	const struct regex *ending[N_ROWS], *bullet;
};

struct sentence_reader {
	const struct register_args *args;
	struct str text;

	/* The sentence that is being read. */
	int64_t begin; /* its first byte; -1 before its first letter */
	char *letters; /* those outside of quotations and brackets */
	size_t letter_bytes;
	size_t stop_end; /* the end of a period or the like after its last letter, or 0 */
	int open_quotes, open_brackets;
	bool is_item;

	int64_t n_found[N_ENDINGS];
	struct span first[N_ENDINGS][NAMED_MAX];
};

static void prepare_register(struct field_reader *r, const struct node *spec, void *args)
{
	struct register_args *own = args;

	for (int i = 0; i < N_ROWS; i++)
		own->ending[i] =
			regex_builtin(r->a, arena_printf(r->a, "(?<=%s)", endings[i].pattern).p);
	own->bullet = regex_builtin(r->a, bullet);
}

static enum ending ending_of(const struct sentence_reader *r, struct str words)
{
	for (int i = 0; i < N_ROWS; i++)
		if (regex_match(r->args->ending[i], words, words.n) >= 0)
			return endings[i].ending;
	return ENDING_NONE;
}

static bool drop_particle(struct str *words)
{
	for (const char *const *particle = particles; *particle; particle++) {
		if (str_ends(*words, str_c(*particle))) {
			words->n -= strlen(*particle);
			return true;
		}
	}
	return false;
}

static void end_sentence(struct sentence_reader *r, size_t end, bool has_stop)
{
	struct str words = {r->letters, r->letter_bytes};
	enum ending ending = ENDING_NONE;

	/* No Japanese ending is ASCII. */
	for (int n = 0; n <= PARTICLES_MAX && text_ending_at(words, words.n) >= 0x80; n++) {
		ending = ending_of(r, words);
		if (ending != ENDING_NONE || !drop_particle(&words))
			break;
	}
	if (ending != ENDING_NONE && (has_stop || (ending == ENDING_POLITE && !r->is_item))) {
		const int64_t no = r->n_found[ending]++;

		if (no < NAMED_MAX)
			r->first[ending][no] = span_between(r->begin, (int64_t)end);
	}
	r->begin = -1;
	r->letter_bytes = 0;
	r->stop_end = 0;
}

/* Processes the character @c at bytes [at, end). */
static void read_character(struct sentence_reader *r, int32_t c, size_t at, size_t end)
{
	const struct str text = r->text;
	const bool is_running_text = r->open_quotes == 0 && r->open_brackets == 0;

	if (text_is_word(c) && c != '_') {
		if (r->begin < 0)
			r->begin = (int64_t)at;
		if (is_running_text) {
			memcpy(r->letters + r->letter_bytes, text.p + at, end - at);
			r->letter_bytes += end - at;
			r->stop_end = 0;
		}
	} else if (text_is_among(c, "「『“")) {
		if (r->begin < 0)
			r->begin = (int64_t)at;
		r->open_quotes++;
	} else if (text_is_among(c, "」』”")) {
		r->open_quotes -= r->open_quotes > 0;
	} else if (text_is_among(c, "（(【")) {
		r->open_brackets++;
	} else if (text_is_among(c, "）)】")) {
		r->open_brackets -= r->open_brackets > 0;
	} else if (is_running_text && text_is_stop(c)) {
		r->stop_end = end;
	}
}

/* Reads from @at to the next sentence boundary in @text, and returns that boundary. It is ignored
 * if it lies inside a quotation. */
static size_t read_sentence(struct sentence_reader *r, struct str text, size_t at)
{
	const size_t boundary = text_sentence_end(text, at);

	for (size_t end = at; at < boundary; at = end) {
		const int32_t c = text_next(text, &end);

		read_character(r, c, at, end);
	}
	if (r->stop_end)
		end_sentence(r, r->stop_end, true);
	return boundary;
}

static void read_line(struct sentence_reader *r, struct str line)
{
	const struct str text = r->text;
	const int64_t bullet_bytes = regex_match(r->args->bullet, line, 0);
	size_t end = (size_t)(line.p - text.p);
	const size_t line_end = end + line.n;

	r->is_item = bullet_bytes > 0;
	r->open_brackets = 0;
	if (r->is_item) {
		r->open_quotes = 0;
		end += (size_t)bullet_bytes;
	}
	while (end < line_end)
		end = read_sentence(r, str_sub(text, 0, line_end), end);
	if (r->open_quotes == 0)
		end_sentence(r, line_end, false);
}

/* Whether the line is a heading, a block quote, a table row, or code. */
static bool is_set_apart(struct str line, bool *in_code)
{
	line = text_trim(line);
	if (str_starts(line, "```") || str_starts(line, "~~~")) {
		*in_code = !*in_code;
		return true;
	}
	return *in_code || text_is_among(text_at(line, 0), "#>|");
}

static void read_text(struct sentence_reader *r)
{
	struct str rest = r->text, line;
	bool in_code = false;

	while (str_part(&rest, "\n", &line)) {
		if (str_trim(line).n > 0 && !is_set_apart(line, &in_code)) {
			read_line(r, line);
			continue;
		}
		r->open_quotes = 0; /* a quotation ends with its paragraph */
		r->begin = -1;
		r->letter_bytes = 0;
	}
}

/* If either style is allowed, the less frequent one is reported. */
static enum ending wrong_ending(const struct sentence_reader *r)
{
	if (r->args->style != STYLE_EITHER)
		return r->args->style == STYLE_POLITE ? ENDING_PLAIN : ENDING_POLITE;
	return r->n_found[ENDING_PLAIN] <= r->n_found[ENDING_POLITE] ? ENDING_PLAIN : ENDING_POLITE;
}

static enum message_id skip_register(const void *args, const struct job_spec *spec)
{
	return spec->language_code.p && spec->language != LANG_JA ? MSG_japanese_only : MSG_NONE;
}

static bool has_kana(struct str text)
{
	for (size_t at = 0; at < text.n;)
		if (text_script(text_next(text, &at)) == SCRIPT_KANA)
			return true;
	return false;
}

static void run_register(struct arena *scratch, const void *args, const struct job_spec *spec,
			 struct checked *checked, struct check_result *out)
{
	struct sentence_reader r = {
		.args = args,
		.text = checked->text,
		.begin = -1,
		.letters = arena_alloc(scratch, checked->text.n),
	};
	struct quotes sentences = {0};

	if (skip_register(args, spec) != MSG_NONE)
		return;
	if (has_kana(checked->text)) /* every ending has some */
		read_text(&r);
	else if (spec->language != LANG_JA)
		result_skip(out, MSG_japanese_only);

	const enum ending wrong = wrong_ending(&r);
	const enum style wanted = wrong == ENDING_PLAIN ? STYLE_POLITE : STYLE_PLAIN;

	if (r.n_found[wrong] == 0)
		return;
	for (int i = 0; i < NAMED_MAX && i < r.n_found[wrong]; i++)
		quotes_add_passage(&sentences, span_text(r.text, r.first[wrong][i]));
	out->at = r.first[wrong][0].at;
	out->n = r.first[wrong][0].n;
	result_fail(out, CHECK_MESSAGE(scratch, MSG_wrong_style,
				       {"style", .text = str_c(style_names[wanted])},
				       {"n", .number = r.n_found[wrong]},
				       {"sentences", .list = &sentences.list}));
}

/* The check also runs for a job without a language, whose prompt must not suggest Japanese. */
static struct check_message rule_register(struct arena *a, const void *args,
					  const struct rule_context *context)
{
	const struct register_args *own = args;

	if (!context->in_full && (context->for_critic || context->spec->language != LANG_JA))
		return NO_RULE;
	return CHECK_MESSAGE(a, MSG_rule_register,
			     {"style", .text = str_c(style_names[own->style])});
}

static const struct field_row register_rows[] = {
	{"style", &as_choice,
	 "The required style. `either` allows one or the other, but not a mix.",
	 MEMBER(struct register_args, style), .choices = style_names, .fallback = "either"},
	{0},
};

const struct check_type check_type_register = {
	.name = "register",
	.about = "Requires Japanese sentences to be consistently polite (敬体) or plain (常体). "
		 "Quotations, headings, tables, code and sentences that end in a noun are "
		 "ignored. Skipped in other languages.",
	.arg = register_rows,
	DEFAULTS(struct register_args, .style = STYLE_EITHER),
	.prepare = prepare_register,
	.run = run_register,
	.skip_reason = skip_register,
	.rule = rule_register,
};
