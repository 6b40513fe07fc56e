/*
 * core/check/quotation/omission.c - judges what an ellipsis hides, and what an insertion adds.
 *
 * In the place of a few words, neither may remove or add a negation, or change a number. A longer
 * omission is mostly an aside with negations of its own. It misleads only if a "not" at one of its
 * ends belongs to the quoted words.
 */
#include "omission.h"

#include "token.h"

#include "core/check/types.h"

#include "base/text/text.h"

#include <ctype.h>
#include <sys/param.h>

enum { FEW_WORDS = 3, UNSPACED_LETTERS_PER_WORD = 4, READ_BYTES_MAX = 4000 };
enum { REPLACED_BYTES_MAX = 200 }; /* an insertion in the place of more does not restate them */

/* clang-format off */
/* These negate a verb. */
static const char *const adverbs[] = {
	"not", "never", "cannot", "nicht", "nie", "niemals", "pas", "jamais", "nunca", "não",
	"niet", "nooit", "inte", "ikke", "не", nullptr};
static const char *const other_negations[] = {
	"no", "none", "nor", "neither", "nothing", "nobody", "nowhere", "without", "unless",
	"except", "excluding", "unable", "hardly", "scarcely", "rarely", "seldom",
	"fail", "fails", "failed", "refuse", "refuses", "refused", "prohibited", "forbidden",
	"kein", "keine", "keinem", "keinen", "keiner", "keines", "nichts", "niemand",
	"ohne", "weder",
	"ne", "ni", "sans", "aucun", "aucune", "sin", "ningún", "ninguna", "ninguno", "jamás",
	"tampoco", "senza", "mai", "nessun", "nessuna", "nem", "sem", "nenhum", "nenhuma",
	"geen", "zonder", "ej", "aldrig", "ingen", "utan", "bez", "nigdy",
	"нет", "ни", "без", "никогда", "안", "δεν", "değil", "לא", "لا", "لن", "لم", "नहीं",
	nullptr};
/* These are found inside words, and the first three may follow a verb. */
static const char *const unspaced_negations[] = {
	"ない", "なかっ", "ません", "なく", "せず", "れず", "らず", "わず", "きず",
	"不", "没", "沒", "無", "无", "非", "未", "勿", "않", "없", "못", "ไม่", nullptr};
/* These begin like a negation, but are none. */
static const char *const set_phrases[] = {
	"withoutlimit", "notlimited", "notonly", "nonetheless", "nichtnur",
	"非常", "未来", "不動産", "不仅", "不但", nullptr};
/* clang-format on */

static bool starts_with_any(struct str text, const char *const *starts, int n)
{
	for (int i = 0; starts[i] && i != n; i++)
		if (str_starts(text, starts[i]))
			return true;
	return false;
}

/* Reads the words of a span from one of its ends. */
struct reader {
	const struct quotation_key *key;
	size_t at, limit;
	int step;
	size_t span_end;
	uint8_t ignored; /* JOINT_OPTIONAL, unless the quotation itself is inside a skip */
};

static bool is_inside_skip(const struct quotation_key *key, size_t at)
{
	return at > 0 && key->joint[at - 1] & key->joint[at] & JOINT_OPTIONAL;
}

static struct reader reader_of(const struct quotation_key *key, struct span span, int step)
{
	const size_t from = (size_t)span.at, to = (size_t)span_end(span);
	const size_t n = MIN(to - from, READ_BYTES_MAX);
	const bool reads_skips = is_inside_skip(key, from) || is_inside_skip(key, to);

	return (struct reader){key,
			       step > 0 ? from : to,
			       step > 0 ? from + n : to - n,
			       step,
			       to,
			       reads_skips ? 0 : JOINT_OPTIONAL};
}

/* Returns the next word, which is empty at the end. In a script without spaces, a few letters count
 * as one. */
static struct span read_word(struct reader *r)
{
	const uint8_t *joint = r->key->joint;
	const size_t step = (size_t)r->step, behind = r->step < 0;
	int n_unspaced = 0;

	while (r->at != r->limit && joint[r->at - behind] & r->ignored)
		r->at += step;

	const size_t from = r->at;

	while (r->at != r->limit) {
		r->at += step;
		n_unspaced +=
			(joint[r->at] & JOINT_EDGE) == JOINT_EDGE && joint[r->at] & JOINT_SOLID;
		if (joint[r->at] & (JOINT_SPACE | JOINT_PAUSE) ||
		    n_unspaced == UNSPACED_LETTERS_PER_WORD ||
		    (r->at != r->limit && joint[r->at - behind] & r->ignored))
			break;
	}
	return span_between((int64_t)MIN(from, r->at), (int64_t)MAX(from, r->at));
}

/* A set phrase is harmless only if all of it is left out. */
static bool starts_set_phrase(const struct reader *r, int64_t at)
{
	return starts_with_any(span_text(r->key->text, span_between(at, (int64_t)r->span_end)),
			       set_phrases, -1);
}

static bool negates_verb(const struct reader *r, struct span span)
{
	const struct quotation_key *key = r->key;
	const struct str word = span_text(key->text, span);
	const struct str rest = str_sub(key->text, (size_t)span.at, key->text.n);
	const bool is_contraction =
		str_ends(word, STR_OF("nt")) &&
		!(key->joint[span_end(span) - 1] & (JOINT_SOLID | JOINT_BROKEN));

	return word.n > 0 && !starts_set_phrase(r, span.at) &&
	       (is_contraction || str_among(word, adverbs) >= 0 ||
		starts_with_any(rest, unspaced_negations, 3));
}

static bool is_negation(const struct reader *r, struct span span)
{
	const struct quotation_key *key = r->key;
	const struct str word = span_text(key->text, span);
	const bool precedes_number = isdigit(byte_at(key->text, (size_t)span_end(span)));
	const bool is_elided = word.n > 1 && word.p[0] == 'n' && key->joint[span.at + 1] == 0;

	if (str_is(word, "no") && precedes_number) /* as in "No. 5" */
		return false;
	for (int64_t at = span.at; at < span_end(span); at++) {
		const struct str rest = str_sub(key->text, (size_t)at, key->text.n);

		if (starts_set_phrase(r, at))
			return false;
		if (starts_with_any(rest, unspaced_negations, -1))
			return true;
	}
	return negates_verb(r, span) || is_elided || str_starts(word, "non") ||
	       str_among(word, other_negations) >= 0;
}

/* What the first words of a span have. */
struct words {
	int n;
	bool has_negation;
};

static struct words words_of(const struct quotation_key *key, struct span span, int max)
{
	struct reader r = reader_of(key, span, 1);
	struct words words = {};

	for (struct span word; words.n < max && (word = read_word(&r)).n > 0; words.n++)
		words.has_negation |= is_negation(&r, word);
	return words;
}

/* Returns the first number from *at to @end, and moves *at past it. It is empty if there is
 * none. */
static struct str next_number(const struct quotation_key *key, int64_t *at, int64_t end)
{
	while (*at < end && !isdigit(byte_at(key->text, (size_t)*at)))
		++*at;

	const struct str number = *at < end ? key_digits_at(key, (size_t)*at) : STR_OF("");

	*at += (int64_t)number.n;
	return number;
}

/* Whether an insertion has a number that is none of those which it replaces. */
static bool changes_number(const struct quotation_key *source, struct span hidden,
			   const struct quotation_key *inserted)
{
	int64_t at = 0;

	for (struct str new; (new = next_number(inserted, &at, (int64_t)inserted->text.n)).n > 0;) {
		int64_t old_at = hidden.at;
		struct str old;
		bool has_other = false;

		while ((old = next_number(source, &old_at, span_end(hidden))).n &&
		       !str_eq(old, new))
			has_other = true;
		if (has_other && old.n == 0)
			return true;
	}
	return false;
}

static bool has_negation(const struct quotation_key *key, struct span span)
{
	return words_of(key, span, INT32_MAX).has_negation;
}

static struct span all_of(const struct quotation_key *key)
{
	return (struct span){0, (int64_t)key->text.n};
}

/* Whether @word is @other with a prefix that reverses it, as in "unlawful" and "lawful". */
static bool reverses(struct str word, struct str other)
{
	return other.n > strlen("the") && str_ends(word, other) &&
	       token_is_negating_prefix(str_sub(word, 0, word.n - other.n));
}

static bool replaces_wrongly(const struct quotation_key *source, struct span hidden,
			     const struct quotation_key *inserted)
{
	const struct str text = span_text(source->text, hidden);

	return has_negation(source, hidden) != has_negation(inserted, all_of(inserted)) ||
	       reverses(text, inserted->text) || reverses(inserted->text, text);
}

/* Whether the word at one end of a span negates the words outside of that end. */
static bool begins_with_not(const struct quotation_key *source, struct span span, int step)
{
	struct reader r = reader_of(source, span, step);

	return !(source->joint[r.at] & JOINT_PAUSE) && negates_verb(&r, read_word(&r));
}

bool omission_misleads(const struct quotation_key *source, struct span hidden,
		       const struct quotation_key *inserted)
{
	size_t from = (size_t)hidden.at;

	/* What an ending replaces is judged with its stem, because "can[]" may hide "cannot". */
	if (!(source->joint[from] & JOINT_END)) {
		from -= key_word_before(source, from).n;
		hidden = span_between((int64_t)from, span_end(hidden));
	}
	if (hidden.n <= REPLACED_BYTES_MAX && changes_number(source, hidden, inserted))
		return true;
	if (words_of(source, hidden, FEW_WORDS + 1).n <= FEW_WORDS && hidden.n < READ_BYTES_MAX)
		return replaces_wrongly(source, hidden, inserted);
	if (has_negation(inserted, all_of(inserted)))
		return !has_negation(source, hidden);
	return begins_with_not(source, hidden, 1) || begins_with_not(source, hidden, -1);
}

bool omission_misleads_at_edge(const struct quotation_key *source, size_t edge, int step,
			       const struct quotation_key *inserted)
{
	const struct span outside = step > 0 ? span_between((int64_t)edge, (int64_t)source->text.n)
					     : (struct span){0, (int64_t)edge};
	const bool adds_negation = has_negation(inserted, all_of(inserted));
	struct reader r = reader_of(source, outside, step);
	size_t far = edge;

	if (inserted->text.n == 0 && source->joint[edge] & JOINT_EDGE)
		return begins_with_not(source, outside, step);

	/* An insertion replaces at least the next word of its clause. If the sentence has only a
	 * few more, it replaces them all. */
	for (int n = 0; n < FEW_WORDS && !(source->joint[r.at] & JOINT_PAUSE); n++) {
		read_word(&r);
		if (n == 0 || adds_negation || source->joint[r.at] & JOINT_STOP)
			far = r.at;
	}
	return omission_misleads(
		source, span_between((int64_t)MIN(edge, far), (int64_t)MAX(edge, far)), inserted);
}

bool omission_leaves_sentence(const struct quotation_key *source, struct span hidden)
{
	for (int64_t at = hidden.at; at <= span_end(hidden); at++)
		if (source->joint[at] & JOINT_STOP)
			return true;
	return false;
}
