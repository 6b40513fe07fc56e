/*
 * tests/property/test_edit.c - tests the guarantees of loop/refinement.h with random drafts, quotes
 * and edits. SEED=n selects other cases, and ROUND=n runs a single one.
 */
#include "../lib/edit_rules.h"

enum { WORDS_MAX = 12, QUOTES_MAX = 6, QUOTE_BYTES_MAX = 25 };

static struct issue issue_at(struct span quote)
{
	return (struct issue){.suggestion = STR("Fix it."), .at = quote.at, .n = quote.n};
}

/* A draft of 1 to WORDS_MAX of the @words in each field, with one of the @gaps between two. */
static struct edit_case *random_case(struct fuzz *f, const char *const *words, int n_words,
				     const char *const *gaps, int n_gaps)
{
	struct str part[EDIT_FIELDS];

	for (int i = 0; i < EDIT_FIELDS; i++) {
		struct buf text = BUF(FUZZ_BYTES_MAX);

		for (int n = fuzz_draw(f, WORDS_MAX); n >= 0; n--) {
			buf_puts(&text, words[fuzz_draw(f, n_words)]);
			buf_puts(&text, n ? gaps[fuzz_draw(f, n_gaps)] : "");
		}
		part[i] = fuzz_text_of(f, &text);
	}
	return edit_case_new(f, part);
}

#define WITH_COUNT(array) (array), (int)(sizeof(array) / sizeof(*(array)))

/* Quotes may overlap, be adjacent, split words and span fields. */
static struct refinement *random_plan(struct fuzz *f, const struct edit_case *e)
{
	const struct str text = e->draft->text;
	const int n = 1 + fuzz_draw(f, QUOTES_MAX);
	struct issue *issue = arena_array(f->a, struct issue, n);
	size_t at = 0;

	for (int i = 0; i < n;) {
		if (fuzz_chance(f, 70))
			at = str_cut(text, (size_t)fuzz_draw(f, (int)text.n)).n;
		const struct str quote =
			str_cut(str_sub(text, at, text.n), (size_t)fuzz_draw(f, QUOTE_BYTES_MAX));
		if (str_trim(quote).n > 0)
			issue[i++] = issue_at(span_of(text, quote));
		at += quote.n;
	}
	return refinement_plan(&e->history, 0, issue, n);
}

/* Marks each @word in the draft as a span. */
static struct refinement *plan_for_word(struct fuzz *f, const struct edit_case *e, struct str word)
{
	struct issue *issue = arena_array(f->a, struct issue, e->draft->text.n);
	int n = 0;

	for (int64_t at = -1; (at = str_find(e->draft->text, word, (size_t)(at + 1))) >= 0;)
		issue[n++] = issue_at((struct span){at, (int64_t)word.n});
	return n ? refinement_plan(&e->history, 0, issue, n) : NULL;
}

/* Responds with the edits, and returns the kinds of defects. */
static unsigned respond(struct fuzz *f, const struct edit_case *e, struct refinement *refinement,
			const struct str *edit)
{
	const struct str text = agreed_edits(f->a, &e->call, edit, refinement->n_span);
	struct refinement_result made;

	f->input = arena_printf(f->a, "%s | %s", f->input.p, text.p);
	const struct defects defects =
		refinement_apply(&e->history, refinement, &e->call, text, &made);
	edit_check_spans(f, refinement);
	if (refinement->result)
		edit_check_result(f, refinement);
	return defects.kinds;
}

static unsigned respond_to_all(struct fuzz *f, const struct edit_case *e,
			       struct refinement *refinement, struct str text)
{
	struct str edit[FLAGS_MAX];

	for (int i = 0; i < refinement->n_span; i++)
		edit[i] = text;
	return respond(f, e, refinement, edit);
}

/* The edits share no characters with the draft, so each must be accepted and appear in the
 * result. */
static void edits_change_only_their_spans(struct fuzz *f)
{
	static const char *const words[] = {"ab", "abab", "届きます。", "e\u0301",
					    "😀", ".",	  ",",		"-"};
	static const char *const gaps[] = {"",	   " ",	   " ",	   "  ",  "\n",
					   "\r\n", "\n\n", "\n- ", "\n・"};
	static const struct str edits[] = {STR("Q"), STR("Z\nZ"), STR("猫"), STR(""), {NULL, 0}};
	const struct edit_case *e = random_case(f, WITH_COUNT(words), WITH_COUNT(gaps));
	struct refinement *refinement = random_plan(f, e);
	struct str edit[FLAGS_MAX], held[FLAGS_MAX] = {{NULL, 0}};
	bool deletes = false, is_open = true;

	for (int call = 0; call < 2 && is_open; call++) {
		bool is_empty = true;

		for (int i = 0; i < refinement->n_span; i++) {
			edit[i] = FUZZ_PICK(f, edits);
			deletes = deletes || (edit[i].p && edit[i].n == 0);
			is_empty = is_empty && !edit[i].p;
		}
		const unsigned defects = respond(f, e, refinement, edit);
		const bool refused = defects == 1u << DEFECT_FORMAT;
		FUZZ_TRUE(f,
			  !refused || is_empty || deletes); /* deletions may leave a field blank */
		is_open = false;
		for (int i = 0; i < refinement->n_span; i++) {
			if (!held[i].p && !refused)
				held[i] = edit[i];
			FUZZ_TRUE(f, !held[i].p == !refinement->span[i].edit.p);
			FUZZ_TRUE(f, !held[i].p ||
					     str_eq(held[i], str_trim(refinement->span[i].edit)));
			is_open = is_open || !held[i].p;
		}
		FUZZ_TRUE(f, is_open == (defects != 0));
	}
}

static void deletions_leave_a_tidy_text(struct fuzz *f)
{
	static const char *const words[] = {"keep", "cut"};
	static const char *const gaps[] = {" ", "\n", "\n\n", "\n- ", "\n\n- "};
	static const char *const untidy[] = {"cut",    "keepkeep", "  ", " \n", "\n ",
					     "\n\n\n", "-\n",	   "-k", "p-",	" -"};
	const struct edit_case *e = random_case(f, WITH_COUNT(words), WITH_COUNT(gaps));
	struct refinement *refinement = plan_for_word(f, e, STR_OF("cut"));
	bool keeps_each_part = true;

	if (!refinement)
		return;
	for (int i = 0; i < draft_parts(e->draft); i++)
		keeps_each_part &=
			str_has(span_text(e->draft->text, draft_part(e->draft, i)), "keep");
	FUZZ_TRUE(f, keeps_each_part == (respond_to_all(f, e, refinement, STR_OF("")) == 0));
	if (!keeps_each_part)
		return;
	const struct str text = refinement->result->text;
	FUZZ_TRUE(f, str_eq(text, str_trim(text)) && str_ends(text, STR_OF("keep")));
	for (size_t i = 0; i < sizeof(untidy) / sizeof(*untidy); i++)
		FUZZ_TRUE(f, !str_has(text, untidy[i]));
}

static void excess_spans_wait_for_the_next_iteration(struct fuzz *f)
{
	struct buf words = BUF(FUZZ_BYTES_MAX);

	for (int n = FLAGS_MAX + 1 + fuzz_draw(f, FLAGS_MAX); n > 0; n--)
		buf_puts(&words, "old ");
	const struct str text = str_trim(fuzz_text_of(f, &words));
	const struct edit_case *e = edit_case_new(f, (struct str[]){text, text, text});
	struct refinement *refinement = plan_for_word(f, e, STR_OF("old"));

	FUZZ_TRUE(f, respond_to_all(f, e, refinement, STR_OF("new")) == 0);
	FUZZ_TRUE(f, str_find(refinement->result->text, STR_OF("old"), 0) ==
			     FLAGS_MAX * strlen("new "));
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"edits change only their spans", edits_change_only_their_spans, 3000},
		{"deletions leave a tidy text", deletions_leave_a_tidy_text, 1000},
		{"excess spans wait for the next iteration",
		 excess_spans_wait_for_the_next_iteration, 10},
	};

	return FUZZ_MAIN(tests);
}
