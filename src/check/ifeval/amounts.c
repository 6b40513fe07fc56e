/* IFEval's types that count something and compare: one row of a table each. */
#include "check/parts.h"
#include "count.h"

enum { WORD_WORK = 2 }; /* for each byte of the word, too */

enum relation { AT_LEAST, LESS_THAN, EXACTLY };

struct counted {
	void (*count)(struct count *);
	int relation;		      /* of enum relation */
	const char *one, *many, *how; /* how: behind the words, in a prompt */
	const char *japanese;
	int64_t n;
	struct str word; /* absent: it has none */
};

static const char *const relations[] = {"at least", "less than", NULL}; /* that can be asked for */

static enum status read_letter(struct arena *a, const struct check_arg *arg,
			       const struct json *value, void *field, struct err *err)
{
	const struct str *letter = field;

	if (arg_phrase(a, arg, value, field, err) != ST_OK)
		return ST_INVALID;
	return letter->n == 1 && (letter->p[0] | 0x20) >= 'a' && (letter->p[0] | 0x20) <= 'z'
		       ? ST_OK
		       : arg_refuse(arg, err, "must be a letter, a to z");
}

static void put_word(struct buf *out, const char *before, struct str word, const char *after)
{
	if (word.p)
		buf_printf(out, "%s%.*s%s", before, STR_ARG(word), after);
}

static void put_detail(const struct counted *what, const struct count *c, struct buf *out)
{
	static const char *const wanted[] = {"at least", "less than", "exactly"};

	buf_number(out, c->n);
	buf_printf(out, " %s", c->n == 1 ? what->one : what->many);
	put_word(out, " \"", what->word, "\"");
	buf_printf(out, ", %s ", wanted[what->relation]);
	buf_number(out, what->n);
	buf_puts(out, " wanted");
}

static void run_counted(struct arena *scratch, const void *data, const struct brief *brief,
			struct checked *checked, struct check_result *out)
{
	const struct counted *what = data;
	struct count c = {.scratch = scratch, .text = checked->text, .word = what->word, .at = -1};
	struct buf detail = BUF(CHECK_DETAIL_BYTES_MAX + 100);

	if (!check_afford(checked, WORD_WORK * (int64_t)what->word.n * (int64_t)c.text.n, out))
		return;
	c.max = what->relation == AT_LEAST    ? INT64_MAX
		: what->relation == LESS_THAN ? what->n - 1
					      : what->n;
	what->count(&c);
	out->ok = !c.fault && (what->relation == LESS_THAN ? c.n < what->n
			       : what->relation == EXACTLY ? c.n == what->n
							   : c.n >= what->n);
	if (out->ok)
		return;
	if (c.fault)
		buf_puts(&detail, c.fault);
	else
		put_detail(what, &c, &detail);
	out->detail = arena_take(scratch, &detail);
	out->at = c.at;
	out->n = c.len;
}

static void phrase_counted(const void *data, const struct brief *brief, bool japanese,
			   struct buf *out)
{
	static const char *const english[] = {"At least ", "Less than ", "Exactly "};
	static const char *const after[] = {"以上", "未満", ""};
	const struct counted *what = data;

	if (japanese) {
		put_word(out, "「", what->word, "」");
		buf_printf(out, "%sは%s", what->japanese,
			   what->relation == EXACTLY ? "ちょうど" : "");
		buf_number(out, what->n);
		buf_printf(out, "%s。", after[what->relation]);
		return;
	}
	buf_puts(out, english[what->relation]);
	buf_number(out, what->n);
	buf_printf(out, " %s", what->n == 1 ? what->one : what->many);
	put_word(out, " \"", what->word, "\"");
	buf_printf(out, "%s.", what->how);
}

/* clang-format off */
#define N(key) {ARG(key, arg_int, struct counted, n), .max = COUNT_MAX, .must = true}
#define RELATION(key) {ARG(key, arg_choice, struct counted, relation), .names = relations, .must = true}
#define WORD(key, read) {ARG(key, read, struct counted, word), .must = true}
#define COUNTED(...) run_counted, phrase_counted, DEFAULTS(struct counted, __VA_ARGS__, .n = 0)

const struct check_type check_count_types[] = {
	{"keywords:frequency", 24,
	 COUNTED(count_word, AT_LEAST, "time", "times", "", "の出現回数"),
	 ARGS(N("frequency"), RELATION("relation"), WORD("keyword", arg_phrase))},
	{"keywords:letter_frequency", 24,
	 COUNTED(count_letter, AT_LEAST, "time the letter", "times the letter", "", "の文字の出現回数"),
	 ARGS(N("let_frequency"), RELATION("let_relation"), WORD("letter", read_letter))},
	{"length_constraints:number_words", 16,
	 COUNTED(count_words, AT_LEAST, "word", "words", "", "単語の数"),
	 ARGS(N("num_words"), RELATION("relation"))},
	{"length_constraints:number_sentences", 64,
	 COUNTED(count_sentences, AT_LEAST, "sentence", "sentences", "", "文の数"),
	 ARGS(N("num_sentences"), RELATION("relation"))},
	{"length_constraints:number_paragraphs", 16,
	 COUNTED(count_paragraphs, EXACTLY, "paragraph", "paragraphs", ", parted by *** alone", "段落(***で区切る)の数"),
	 ARGS(N("num_paragraphs"))},
	{"detectable_content:number_placeholders", 8,
	 COUNTED(count_placeholders, AT_LEAST, "placeholder", "placeholders", " in square brackets, like [address]",
		 "角括弧のプレースホルダー([address]など)の数"),
	 ARGS(N("num_placeholders"))},
	{"detectable_format:number_bullet_lists", 8,
	 COUNTED(count_bullets, EXACTLY, "bullet point", "bullet points", ", lines that begin with \"* \"",
		 "箇条書き(「* 」で始まる行)の数"),
	 ARGS(N("num_bullets"))},
	{"detectable_format:number_highlighted_sections", 32,
	 COUNTED(count_highlights, AT_LEAST, "highlighted passage", "highlighted passages", ", like *this*",
		 "強調した箇所(*このように*)の数"),
	 ARGS(N("num_highlights"))},
	{"detectable_format:multiple_sections", 8,
	 COUNTED(count_sections, AT_LEAST, "section with the heading", "sections with the heading", " and its number",
		 "と番号を見出しとする節の数"),
	 ARGS(N("num_sections"), WORD("section_spliter", arg_phrase))},
	{"change_case:capital_word_frequency", 128,
	 COUNTED(count_capitals, AT_LEAST, "word in all capitals", "words in all capitals", "", "すべて大文字の単語の数"),
	 ARGS(N("capital_frequency"), RELATION("capital_relation"))},
	{0},
};
/* clang-format on */
