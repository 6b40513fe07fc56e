/*
 * core/job/output/closing.c - finds a closing or a greeting that an output would have twice.
 *
 * A closing is a phrase on a line of its own, with only names and titles below it. No list has all
 * the phrases that models write, so a short line that ends in a comma will do. But a lost fact is
 * worse than a second closing, so such a line has stricter rules than a standard phrase.
 *
 * A template's phrase does not replace one in another language, which the reader may not know.
 */
#include "core/job/output.h"

#include "base/core/array.h"
#include "base/text/text.h"
#include "core/check/text/quotation.h"

enum { PHRASE_COLUMNS_MAX = 50, LINE_COLUMNS_MAX = 60, NAME_LINES_MAX = 8, LABEL_BYTES_MAX = 16 };
enum { FEW_WORDS = 3, STANDARD_WORDS_MAX = 4, GREETING_WORDS_MAX = 5, PARTICLE_LETTERS = 3 };

#define COMMAS ",，、،"
#define COLONS ":："

#define WORDS(...) ((const char *const[]){__VA_ARGS__, nullptr})

/* These are in the form of text_fold(). */
/* clang-format off */
static const struct phrases {
	const char *const *languages;
	const char *const *closing_ends; /* of the standard phrases, which need no comma */
	const char *const *greeting_starts;
} phrases[] = {
	{WORDS("en"), WORDS("regards", "sincerely", "faithfully", "yours truly", "best wishes",
			    "warm wishes", "cheers", "many thanks"),
	 WORDS("dear ", "hello ", "hi ")},
	{WORDS("de", "gsw"), WORDS("grüsse", "grüssen", "gruss", "vielen dank"),
	 WORDS("guten ", "hallo ", "liebe", "sehr ")},
	{WORDS("fr"), WORDS("cordialement", "bien à vous", "salutations"), WORDS("bonjour ")},
	{WORDS("es"), WORDS("cordiales", "saludo", "saludos"), WORDS("estimad")},
	{WORDS("es", "pt", "gl", "it"), WORDS("atentamente", "cordialmente"), WORDS("estimad")},
	{WORDS("it"), WORDS("saluti"), WORDS("buongiorno", "ciao ", "gentile ")},
	{WORDS("pt"), WORDS("atenciosamente"), WORDS("prezad")},
	{WORDS("nl", "af"), WORDS("groet", "groeten"), WORDS("hallo ")},
	{WORDS("da", "no", "nb", "nn"), WORDS("hilsen"), WORDS("hallo ")},
	{WORDS("sv"), WORDS("hälsningar"), WORDS(nullptr)},
	{WORDS("fi"), WORDS("terveisin"), WORDS(nullptr)},
	{WORDS("cs", "sk"), WORDS("pozdravem"), WORDS("dobrý ", "vážen")},
	{WORDS("pl"), WORDS("poważaniem"), WORDS("szanown")},
	{WORDS("ru", "bg"), WORDS("уважением", "пожеланиями"), WORDS(nullptr)},
	{WORDS("zh", "yue"), WORDS("此致", "敬礼", "祝好", "祝福", "问候"), WORDS(nullptr)},
};
/* These are also ordinary words, so they only tell the language of a line that is a closing. */
static const char *const english_ends[] = {
	"best", "thanks", "thank you", "warmly", "soon", nullptr};
static const char *const unfinished_ends[] = {
	"is", "are", "has", "includes", "contains", "at", "by", "from", "to", "with", nullptr};
static const char *const abbreviations[] = {
	"co.", "corp.", "inc.", "jr.", "ltd.", "ltda.", nullptr};
static const char *const postscript_starts[] = {
	"p.s", "p. s.", "p.-s", "p/s", "p.p.s", "ps:", "ps.", "ps ", "p.d.", "p. d.", "pd:", "n.b.",
	"nb:", "追伸", "附言", "又及", "추신", nullptr};
/* clang-format on */

static bool ends_with(struct str text, const char *characters)
{
	return text_is_among(text_ending_at(text, text.n), characters);
}

static bool starts_with_any(struct arena *a, struct str line, const char *const *start)
{
	for (line = text_fold(a, str_cut(line, LABEL_BYTES_MAX)); *start; start++)
		if (str_starts(line, *start))
			return true;
	return false;
}

static bool ends_with_any(struct str folded, const char *const *end)
{
	for (; *end; end++)
		if (str_ends(folded, str_c(*end)) && !text_in_word(folded, folded.n - strlen(*end)))
			return true;
	return false;
}

/* Removes Markdown's emphasis and hard line breaks, but not the space that marks a list or code. */
static struct str bare(struct str line)
{
	if (str_starts(line, "    ") || str_starts(line, "\t"))
		return line;
	for (line = text_trim(line); ends_with(line, "*_\\ ");)
		line.n--;
	while (text_is_among(text_at(line, 0), "*_\\"))
		line = str_sub(line, 1, line.n);
	return line;
}

/* Removes the last line that is not blank from *text, and returns it bare. */
static struct str take_last_line(struct str *text)
{
	size_t end = text->n;

	while (text_is_space(text_ending_at(*text, end)))
		text_before(*text, &end);
	for (text->n = end; text->n > 0 && text->p[text->n - 1] != '\n';)
		text->n--;
	return bare((struct str){text->p + text->n, end - text->n});
}

/* Whether a blank line separates two lines of one text. */
static bool are_apart(struct str upper, struct str lower)
{
	return str_count((struct str){upper.p, (size_t)(lower.p - upper.p)}, '\n') > 1;
}

/* Whether a line is short, and has only words: no list item, label, quotation, digit or link. */
static bool is_plain(struct str line, int columns)
{
	int32_t c = text_at(line, 0);

	if ((!text_is_word(c) && !text_is_among(c, "[({<［（【—–")) || text_at(line, 1) == ')')
		return false;
	for (size_t at = 0; columns >= 0 && (c = text_next(line, &at)) >= 0;) {
		if (text_is_digit(c) || text_is_among(c, COLONS "=@`\"“”„「」"))
			return false;
		columns -= text_is_wide(c) ? 2 : !text_is_mark(c);
	}
	return columns >= 0 && !link_occurs_in(line) && !ends_with(line, "'’");
}

/* Emoji and brackets may follow the stop. Without one, Japanese and Korean still end in a verb.
 * "Acme Inc." and "Acme S.A." are not sentences. */
static bool is_sentence(struct arena *a, struct str line)
{
	size_t at = line.n;
	int32_t c;

	while ((c = text_before(line, &at)) >= 0 && !text_is_stop(c))
		if (text_is_word(c))
			return text_is_among(c, "いかすたねよん다요");
	const bool is_dotted =
		text_is_word(text_before(line, &at)) && text_before(line, &at) == '.';

	return c >= 0 && !is_dotted && !ends_with_any(text_fold(a, line), abbreviations);
}

/* Whether a line is a placeholder, or a name or title with at most @n_other_max lowercase words,
 * apart from particles. Unless it may have several, most must be capitalized. */
static bool is_name(struct arena *a, struct str line, int n_other_max)
{
	int n_capital = 0, n_other = 0;

	if (!is_plain(line, LINE_COLUMNS_MAX) || is_sentence(a, line))
		return false;
	if (str_starts(line, "[") && ends_with(line, "]"))
		return true;
	if (text_script(text_at(line, 0)) & (SCRIPT_OTHER | SCRIPT_HANGUL)) /* without capitals */
		return n_other_max > 0 && text_words(line) <= FEW_WORDS;
	for (struct str word; str_part(&line, " ", &word);) {
		const int32_t c = text_at(word, text_is_among(text_at(word, 0), "[({<"));

		n_capital += text_is_upper(c);
		n_other +=
			text_is_lower(c) && (text_code_points(word) > PARTICLE_LETTERS || !line.p);
	}
	return n_other <= n_other_max && (n_other_max > 1 || n_other < n_capital);
}

/* Some models end the sender's name with a period. */
static struct str without_period(struct str name)
{
	for (struct str word, rest = name; str_part(&rest, " ", &word);)
		if (!text_is_upper(text_at(word, 0)))
			return name;
	return str_sub(name, 0, name.n - ends_with(name, "."));
}

/* ---- languages: a set has a bit for each row of `phrases`, and is 0 if nothing is known ---- */

static struct str folded_phrase(struct arena *a, struct str line)
{
	if (ends_with(line, COMMAS "！"))
		text_before(line, &line.n);
	return text_fold(a, bare(line));
}

static unsigned languages_of_standard_phrase(struct arena *a, struct str line)
{
	const struct str folded = folded_phrase(a, line);
	unsigned set = 0;

	for (size_t i = 0; i < ARRAY_LEN(phrases); i++)
		set |= (unsigned)ends_with_any(folded, phrases[i].closing_ends) << i;
	return set;
}

static unsigned languages_of_greeting(struct arena *a, struct str line)
{
	unsigned set = 0;

	for (size_t i = 0; i < ARRAY_LEN(phrases); i++)
		set |= (unsigned)starts_with_any(a, line, phrases[i].greeting_starts) << i;
	return set;
}

/* What a closing or a greeting shows of its language. */
struct origin {
	unsigned languages, scripts;
};

static struct origin origin_of_closing(struct arena *a, struct str line)
{
	const bool is_english = ends_with_any(folded_phrase(a, line), english_ends);

	return (struct origin){languages_of_standard_phrase(a, line) | is_english,
			       text_script(text_at(line, 0))};
}

static struct origin origin_of_greeting(struct arena *a, struct str line)
{
	return (struct origin){languages_of_greeting(a, line), text_script(text_at(line, 0))};
}

/* Whether the template's phrase may replace the model's. If the job names no language, the model
 * may have taken one from the task, so only the phrases themselves can tell. */
static bool may_replace(const struct job *job, struct origin template, struct origin model)
{
	const struct str language = job->spec.language_code;

	for (size_t i = 0; i < ARRAY_LEN(phrases); i++)
		if (template.languages & 1U << i && str_among(language, phrases[i].languages) >= 0)
			return true;
	if (template.languages && model.languages)
		return template.languages & model.languages;
	if (template.languages && language.p)
		return false;
	return template.scripts & model.scripts ||
	       (template.scripts | model.scripts) & SCRIPT_COMMON;
}

/* ---- closings ---- */

static bool is_standard_phrase(struct arena *a, struct str line)
{
	if (!is_plain(line, PHRASE_COLUMNS_MAX) || text_words(line) > STANDARD_WORDS_MAX)
		return false;
	const struct str folded = folded_phrase(a, line);

	return languages_of_standard_phrase(a, line) && !str_has_any(folded, ",.!?") &&
	       !str_has(folded, "。");
}

/* Whether a line has the shape of a phrase, and is no part of a sentence. A capital after its first
 * letter may be a fact, as in "Acme Returns," or "See you on Monday,". */
static bool has_phrase_shape(struct str above, struct str line)
{
	const struct str previous = take_last_line(&above);
	int32_t c;

	if (!is_plain(line, PHRASE_COLUMNS_MAX) || !ends_with(line, COMMAS) ||
	    text_is_lower(text_at(line, 0)) ||
	    ends_with_any(str_cut(line, line.n - 1), unfinished_ends))
		return false;
	for (size_t at = text_grapheme_end(line, 0); (c = text_next(line, &at)) >= 0;)
		if (text_is_stop(c) || (text_is_upper(c) && !str_starts(line, "Thank")))
			return false;
	if (!previous.n || are_apart(previous, line))
		return !ends_with(previous, COMMAS);
	return text_is_stop(text_ending_at(previous, previous.n));
}

/* Whether the text @after a draft has a closing phrase, and its *origin. The line below
 * tells a phrase from an address. */
static bool signs(struct arena *a, struct str after, struct origin *origin)
{
	*origin = (struct origin){0};
	for (struct str line, below = STR(""); after.n > 0; below = line) {
		line = take_last_line(&after);
		if (is_standard_phrase(a, line) ||
		    (has_phrase_shape(after, line) && !ends_with(line, "、") &&
		     !text_is_lower(text_at(below, 0)) && !text_is_digit(text_at(below, 0)) &&
		     !ends_with(below, COMMAS))) {
			origin->languages |= origin_of_closing(a, line).languages;
			origin->scripts |= origin_of_closing(a, line).scripts;
		}
	}
	return origin->scripts != 0;
}

/* Whether @text ends in a short message that a colon introduces, as on a gift card. A colon in the
 * first line may only end a greeting. */
static bool ends_in_message(struct arena *a, struct str text)
{
	const struct str message = take_last_line(&text);
	struct str above = take_last_line(&text);

	if (ends_with(above, COMMAS)) /* the message's own greeting */
		above = take_last_line(&text);
	return text.n > 0 && ends_with(above, COLONS) && text_is_upper(text_at(message, 0)) &&
	       is_sentence(a, message);
}

/* Whether the @line below @text follows a colon, or is inside code or a quotation. */
static bool is_content(struct str text, struct str line)
{
	const bool is_in_code = str_count(text, '`') % 2 == 1 || str_has(text, "~~~");
	const char *closers = nullptr;
	int32_t c;

	for (size_t at = 0, end = 0; (c = text_next(text, &end)) >= 0; at = end)
		if (!closers || text_is_among(c, closers))
			closers = closers ? nullptr : quotation_closers(text, at);
	const struct str previous = take_last_line(&text);

	return is_in_code || closers || ends_with(previous, COLONS) ||
	       (str_starts(previous, ">") && !are_apart(previous, line));
}

/* Whether only a sender and titles are below the phrase line[@n]. The lines count upward. */
static bool has_only_names(struct arena *a, const struct str *line, int n, bool is_english)
{
	/* Outside English, a title or a team has one capital: "Responsable du service client". */
	const bool is_standard = is_standard_phrase(a, line[n]);
	const int n_in_title = is_standard || !is_english ? 2 : 1;
	const struct str sender = n > 0 ? line[n - 1] : STR_OF("");
	const bool may_be_team =
		!is_english && text_words(line[n]) < FEW_WORDS && text_is_upper(text_at(sender, 0));

	for (int i = 0; i < n - 1; i++) /* a new paragraph may be a note */
		if (!is_name(a, line[i], are_apart(line[i + 1], line[i]) ? 0 : n_in_title))
			return false;
	if (is_standard)
		return n == 0 || is_name(a, without_period(sender), FEW_WORDS);
	if (text_words(line[n]) > FEW_WORDS && ends_with(line[0], COMMAS ".")) /* a sentence */
		return false;
	return n == 0 ||
	       (is_name(a, sender, may_be_team ? FEW_WORDS : 1) && !ends_with(sender, COMMAS));
}

/* Returns the part of @text above its closing, or all of it if it has none that the
 * template's @signature can replace. */
static struct str above_closing(struct arena *a, const struct job *job, struct str text,
				struct origin signature)
{
	const bool is_english = str_is(job_spec_language_code(&job->spec), "en");
	struct str above = text, line[NAME_LINES_MAX + 1];
	int n = -1;

	do {
		if (++n > NAME_LINES_MAX || above.n == 0)
			return text;
		line[n] = take_last_line(&above);
	} while (!is_standard_phrase(a, line[n]) && !has_phrase_shape(above, line[n]));

	struct str body = text_trim(above), rest = body;

	if (is_standard_phrase(a, take_last_line(&rest))) /* 此致 and 敬礼 take two lines */
		body = text_trim(rest);
	const bool is_only_greeting = ends_with(body, COMMAS) && !str_has(body, "\n");

	if (body.n == 0 || is_only_greeting || is_content(above, line[n]) ||
	    ends_in_message(a, body) || !may_replace(job, signature, origin_of_closing(a, line[n])))
		return text;
	return has_only_names(a, line, n, is_english) ? body : text;
}

struct str output_without_closing(struct arena *a, const struct profile *profile,
				  const struct job *job, struct str field, struct str draft)
{
	struct origin signature;

	if (!signs(a, output_frame_around(a, profile, job, field, draft).after, &signature))
		return draft;
	for (struct str line, rest = draft; str_part(&rest, "\n", &line);) {
		if (!starts_with_any(a, bare(line), postscript_starts))
			continue;
		const struct str letter = {draft.p, (size_t)(line.p - draft.p)};
		const struct str body = above_closing(a, job, letter, signature);

		if (body.n == letter.n)
			break; /* a closing may also follow the postscript */
		return arena_printf(a, "%.*s\n\n%.*s", STR_ARG(body),
				    STR_ARG(str_sub(draft, letter.n, draft.n)));
	}
	return above_closing(a, job, draft, signature);
}

/* ---- greetings ---- */

/* Whether the text @before a draft has a greeting that can replace the model's line @own. An
 * address goes on right below its comma. */
static bool greets(struct arena *a, const struct job *job, struct str before, struct str own)
{
	for (struct str line; str_part(&before, "\n", &line);) {
		line = bare(line);
		if (languages_of_greeting(a, line) ||
		    (ends_with(line, COMMAS) && is_plain(line, LINE_COLUMNS_MAX) &&
		     !text_is_word(text_at(before, 0))))
			return may_replace(job, origin_of_greeting(a, line),
					   origin_of_greeting(a, own));
	}
	return false;
}

struct str output_without_greeting(struct arena *a, const struct profile *profile,
				   const struct job *job, struct str field, struct str draft)
{
	struct str rest = draft, first;

	str_part(&rest, "\n", &first);
	first = bare(first);
	rest = text_trim(rest);
	if (!rest.n || !are_apart(first, rest) || !ends_with(first, COMMAS) ||
	    !is_plain(first, LINE_COLUMNS_MAX) || text_words(first) > GREETING_WORDS_MAX)
		return draft;
	/* It may begin a sentence, as in "If you paid twice,", or be a closing above a name. */
	const bool may_be_clause = text_words(first) > FEW_WORDS && !is_name(a, first, 1);

	if (!languages_of_greeting(a, first) &&
	    (may_be_clause || text_is_lower(text_at(rest, 0)) || is_name(a, rest, 1)))
		return draft;
	return greets(a, job, output_frame_around(a, profile, job, field, draft).before, first)
		       ? rest
		       : draft;
}
