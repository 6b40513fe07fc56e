/*
 * check/ifeval/amounts.c - the IFEval checks that count something and compare the count with a
 * number. Each is one row of the table at the end; count.c does the counting.
 */
#include "check/types.h"
#include "count.h"

enum { WORD_WORK = 2 }; /* for each byte of the text times each byte of the word */

enum relation { AT_LEAST, LESS_THAN, EXACTLY };

struct counted {
	void (*count)(struct count *);
	int relation;		/* an enum relation */
	const char *one, *many; /* what is counted, in the singular and the plural */
	const char *how;	/* follows those words in an English prompt */
	const char *japanese;
	int64_t n;
	struct str word; /* absent if the check takes none */
};

/* A profile can ask only for these two. EXACTLY is fixed by the check's row. */
static const char *const relations[] = {"at least", "less than", NULL};

static bool read_letter(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *member)
{
	const struct str *letter = member;

	return as_phrase.read(r, row, node, member) && letter->n == 1 &&
	       str_only(*letter, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ");
}

static const struct field_type as_letter = {"a letter, a to z", FIELD_TEXT_KINDS, read_letter,
					    field_write_text};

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
	const int64_t min = what->relation == LESS_THAN ? 0 : what->n;
	const int64_t max = what->relation == LESS_THAN ? what->n - 1 : what->n;
	c.max = what->relation == AT_LEAST ? INT64_MAX : max;
	what->count(&c);
	out->ok = !c.fault && c.n >= min && c.n <= c.max;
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
#define N(key) {key, &as_integer, "How many.", \
	MEMBER(struct counted, n), .max = COUNT_MAX, .required = true}
#define RELATION(key) {key, &as_choice, "How the count must compare.", \
	MEMBER(struct counted, relation), .choices = relations, .required = true}
#define WORD(key, type) {key, &type, "What is counted.", \
	MEMBER(struct counted, word), .required = true}
#define COUNTED(...) run_counted, phrase_counted, DEFAULTS(struct counted, __VA_ARGS__, .n = 0)

const struct check_type check_amounts_types[] = {
	{"keywords:frequency", 24,
	 COUNTED(count_word, AT_LEAST, "time", "times", "", "の出現回数"),
	 ARGS(N("frequency"), RELATION("relation"), WORD("keyword", as_phrase)),
	 .about = "The word is found so often."},
	{"keywords:letter_frequency", 24,
	 COUNTED(count_letter, AT_LEAST, "time the letter", "times the letter", "",
		 "の文字の出現回数"),
	 ARGS(N("let_frequency"), RELATION("let_relation"), WORD("letter", as_letter)),
	 .about = "The letter is found so often, in any case."},
	{"length_constraints:number_words", 16,
	 COUNTED(count_words, AT_LEAST, "word", "words", "", "単語の数"),
	 ARGS(N("num_words"), RELATION("relation")),
	 .about = "There are so many runs of letters and digits."},
	{"length_constraints:number_sentences", 64,
	 COUNTED(count_sentences, AT_LEAST, "sentence", "sentences", "", "文の数"),
	 ARGS(N("num_sentences"), RELATION("relation")),
	 .about = "There are so many English sentences, as NLTK finds them."},
	{"length_constraints:number_paragraphs", 16,
	 COUNTED(count_paragraphs, EXACTLY, "paragraph", "paragraphs", ", parted by *** alone",
		 "段落(***で区切る)の数"),
	 ARGS(N("num_paragraphs")),
	 .about = "There are exactly so many paragraphs, with `***` between them."},
	{"detectable_content:number_placeholders", 8,
	 COUNTED(count_placeholders, AT_LEAST, "placeholder", "placeholders",
		 " in square brackets, like [address]",
		 "角括弧のプレースホルダー([address]など)の数"),
	 ARGS(N("num_placeholders")),
	 .about = "There are at least so many `[placeholders]`."},
	{"detectable_format:number_bullet_lists", 8,
	 COUNTED(count_bullets, EXACTLY, "bullet point", "bullet points",
		 ", lines that begin with \"* \"",
		 "箇条書き(「* 」で始まる行)の数"),
	 ARGS(N("num_bullets")),
	 .about = "Exactly so many lines begin with `*` or `-`."},
	{"detectable_format:number_highlighted_sections", 32,
	 COUNTED(count_highlights, AT_LEAST, "highlighted passage", "highlighted passages",
		 ", like *this*",
		 "強調した箇所(*このように*)の数"),
	 ARGS(N("num_highlights")),
	 .about = "There are at least so many `*passages*` or `**passages**`."},
	{"detectable_format:multiple_sections", 8,
	 COUNTED(count_sections, AT_LEAST, "section with the heading", "sections with the heading",
		 " and its number",
		 "と番号を見出しとする節の数"),
	 ARGS(N("num_sections"), WORD("section_spliter", as_phrase)),
	 .about = "The word stands before a number at least so often."},
	{"change_case:capital_word_frequency", 128,
	 COUNTED(count_capitals, AT_LEAST, "word in all capitals", "words in all capitals", "",
		 "すべて大文字の単語の数"),
	 ARGS(N("capital_frequency"), RELATION("capital_relation")),
	 .about = "So many words are all in capitals."},
	{0},
};
/* clang-format on */
