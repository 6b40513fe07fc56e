/*
 * core/check/figure/bare_amount.c - tells "a fee of 25" from "pay within 14 days".
 *
 * It only decides whether a person is asked about a number, so a doubtful word is no unit. The
 * lists are in the scanner's plain text, which has no capitals or accents.
 */
#include "known.h"

#include "base/text/text.h"
#include "core/check/money_words.h"

#include <sys/param.h>

enum { WORDS_BETWEEN_MAX = 2, WORD_BYTES_MAX = 60, GAP_BYTES_MAX = 12 };

/* Each may also have a plural s. */
#define MONEY_NOUNS_AND_VERBS                                                                      \
	MONEY_WORDS                                                                                \
	" pay paid paying payment payable repay owe owed owing due fee charge charged "            \
	"surcharge total subtotal sum refund refunded credit credited deposit "                    \
	"discount rebate penalty interest tax vat rent billed debt voucher priced "                \
	"zahle zahlen zahlt bezahlen gezahlt bezahlt schulden fallig miete rabatt"

/* These also count as a part of a longer word, as in "Mahngebühr" and 延滞料金. */
static const char *const money_stems[] = {
	"betrag",   "preis",	  "gebuhr",   "koste", "summe",	  "zahlung", "zuschlag", "erstatt",
	"uberweis", "gutschrift", "guthaben", "saldo", "kaution", "zinsen",  "料金",	 "金額",
	"代金",	    "返金",	  "入金",     "送金",  "延滞金",  "違約金",  "手数料",	 "送料",
	"費用",	    "会費",	  "価格",     "値段",  "残高",	  "合計",    "総額",	 "請求",
	"払",	    "振込",	  "振り込",   "割引",  nullptr};

/* Units that are neither a duration nor an English plural. */
#define UNITS "kg g mg lb oz km m cm mm ft mi l ml kb mb gb tb kwh x people children feet raten"
/* These may stand between a number and its unit. */
#define ADJECTIVES                                                                                 \
	"business working calendar equal easy monthly weekly more further additional extra open "  \
	"unpaid overdue new gleichen weiteren monatlichen"
/* These look like a plural, but are likely to follow an amount. */
#define NO_PLURALS                                                                                 \
	"is was has does as this thus its plus minus less unless towards afterwards always gross " \
	"applies remains covers includes excludes follows accrues becomes comes goes stays gets "  \
	"needs appears falls takes starts begins kicks arrives seems works makes"

static bool is_for_money(struct str word)
{
	for (const char *const *stem = money_stems; *stem; stem++)
		if (str_has(word, *stem))
			return true;
	return name_has_word(word, MONEY_NOUNS_AND_VERBS) ||
	       (str_ends(word, STR_OF("s")) &&
		name_has_word(str_sub(word, 0, word.n - 1), MONEY_NOUNS_AND_VERBS));
}

bool name_is_for_money(struct arena *scratch, struct str name)
{
	struct str word = {0};

	for (struct str rest = text_snake_case(scratch, name); name.n && rest.p;)
		str_part(&rest, "_", &word);
	return word.n && is_for_money(locale_plain(scratch, word, nullptr));
}

/* ---- the words around a number ---- */

/* Japanese has no spaces, so there a word is a run of hiragana, or of other letters. */
enum run { RUN_GAP, RUN_SPACED, RUN_HIRAGANA, RUN_UNSPACED };

static enum run run_of(int32_t c)
{
	if (locale_is_spaced_letter(c) || text_is_digit(c))
		return RUN_SPACED;
	if (c >= (int32_t)U'ぁ' && c <= (int32_t)U'ゖ')
		return RUN_HIRAGANA;
	return locale_is_letter(c) ? RUN_UNSPACED : RUN_GAP;
}

/* Moves *at over the next run of characters in one direction, and returns that run. */
static struct str take_run(const struct scanner *s, size_t *at, bool is_forward, bool is_gap)
{
	const size_t from = *at, bytes_max = is_gap ? GAP_BYTES_MAX : WORD_BYTES_MAX;
	const enum run run = is_gap ? RUN_GAP
				    : run_of(is_forward ? text_at(s->plain, from)
							: text_ending_at(s->plain, from));

	for (size_t next = from; MAX(from, *at) - MIN(from, *at) < bytes_max; *at = next) {
		const int32_t c =
			is_forward ? text_next(s->plain, &next) : text_before(s->plain, &next);

		if (c < 0 || run_of(c) != run)
			break;
	}
	return plain_between(s, MIN(from, *at), MAX(from, *at));
}

/* The period of "approx. 25" ends no sentence, because no capital follows it. */
static bool ends_sentence(const struct scanner *s, struct str gap)
{
	const size_t end = (size_t)span_end(span_of(s->plain, gap));

	return str_has(gap, "\n\n") || str_has(gap, "。") ||
	       (str_has_any(gap, ".!?") && count_capitals(s, end, end + 1));
}

static bool has_money_word(const struct scanner *s, size_t at, bool is_forward)
{
	for (int i = 0; i <= WORDS_BETWEEN_MAX; i++) {
		if (ends_sentence(s, take_run(s, &at, is_forward, true)))
			return false;
		if (is_for_money(take_run(s, &at, is_forward, false)))
			return true;
	}
	return false;
}

/* Whether the word after @end says what a number counts or measures. */
static bool has_unit(const struct scanner *s, size_t end, struct str language)
{
	size_t at = skip_over(s, end, BLANKS "-");
	const size_t start = at;
	const enum run run = run_of(text_at(s->plain, at));
	const struct str word = take_run(s, &at, true, false);

	if (run == RUN_GAP || digit_at(s, start))
		return false;
	if (word_after(s, WORD_DURATION, start).word || name_has_word(word, UNITS))
		return true;
	if (run == RUN_HIRAGANA) /* any other is a particle */
		return str_starts(word, "つ") || str_is(word, "か");
	if (run == RUN_UNSPACED || (str_is(language, "de") && count_capitals(s, start, start + 1)))
		return !is_for_money(word);
	if (start == end) /* as in "15th" */
		return true;
	return str_is(language, "en") && str_ends(word, STR_OF("s")) &&
	       !name_has_word(word, NO_PLURALS);
}

bool is_bare_amount(const struct scanner *s, const struct scanned *f, struct str language)
{
	const size_t next = skip_over(s, f->end, BLANKS), next_end = letters_end(s, next);
	const bool has_adjective = name_has_word(plain_between(s, next, next_end), ADJECTIVES);
	const bool opens_range =
		s->has_ahead && s->ahead.at <= f->end + strlen(" to ") &&
		name_has_word(str_trim(plain_between(s, f->end, s->ahead.at)), "- ~ to or bis");
	const size_t end = opens_range ? s->ahead.end : has_adjective ? next_end : f->end;

	return f->interpretation[0].kind == INTERPRETATION_NUMBER &&
	       !f->interpretation[0].is_json && !has_unit(s, end, language) &&
	       (has_money_word(s, f->at, false) || has_money_word(s, f->end, true));
}
