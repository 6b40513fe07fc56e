/*
 * core/job/privacy.c - keeps the values of private variables away from the models.
 *
 * Leaving the variables out of job->spec is not enough, because a task, a source or a reviewer's
 * note may repeat a value. There it is masked. Where masking would damage the output, as in a
 * supplied draft or a link, the job is rejected instead.
 *
 * A value is recognized in its original and its formatted spelling, after text_fold(). A
 * text is also recognized percent-encoded, and a link without its scheme.
 *
 * A short value can occur by chance, so it counts only as a whole word or number, and only if it is
 * a code such as "4821" or a name. Such a name must keep its case, because "Bill" is not "bill".
 * Other short values, such as "gold" or "42", are not searched for.
 */
#include "bind.h"

#include "base/text/text.h"

#include <ctype.h>
#include <sys/param.h>

enum { SPELLINGS_MAX = 4, TEXT_BYTES_MAX = 4 * PAYLOAD_BYTES_MAX };
enum { LONG_BYTES_MIN = 8, CODE_BYTES_MIN = 4, NAME_BYTES_MIN = 2 };
enum { SEARCH_BYTES_MAX = 16 << 20 };	/* the number of secrets times the size of the message */
enum { CHARGED_BYTES_MAX = 256 << 10 }; /* a longer message may have as many secrets */

#define NUMBER_MARKS ".,-"

/* The spellings to search for. Free `scratch` afterward. */
struct secrets {
	struct arena *scratch;
	struct secret {
		struct str text, variable;
		bool is_short;
		bool is_verbatim; /* neither it nor the text around it is folded */
	} *secret;
	int n;
	bool is_found; /* masked() has replaced one */
};

static void add_secret(struct secrets *s, const struct variable *variable, struct str text)
{
	const struct str folded = text_trim(text_fold(s->scratch, text));
	const bool is_short =
		text.n < LONG_BYTES_MIN && folded.n < LONG_BYTES_MIN && !is_address(variable);
	const bool is_code = folded.n >= CODE_BYTES_MIN && str_has_any(folded, "0123456789");
	const bool is_name = folded.n >= NAME_BYTES_MIN && variable->type == VARIABLE_NAME;
	const bool is_verbatim = is_short && !is_code;
	const struct secret secret = {is_verbatim ? text : folded, variable->name, is_short,
				      is_verbatim};

	if (folded.n > 0 && (!is_short || is_code || is_name) &&
	    !str_row(secret.text, s->secret, s->n))
		s->secret[s->n++] = secret;
}

/* Whether @at is inside a word, or inside a number such as 4821.50 or 2027-03-04. A letter next to
 * a digit does not continue it, so "PIN4821" has the number 4821. */
static bool is_inside(struct str text, size_t at)
{
	const int32_t before = text_ending_at(text, at), after = text_at(text, at);

	if (text_is_digit(before) && text_is_among(after, NUMBER_MARKS))
		return text_is_digit(text_at(text, at + 1));
	if (text_is_digit(after) && text_is_among(before, NUMBER_MARKS))
		return text_is_digit(text_ending_at(text, at - 1));
	return text_in_word(text, at) && text_is_digit(before) == text_is_digit(after);
}

/* Returns the position of @secret in @text, at or after @from, or -1. */
static int64_t find(const struct secret *secret, struct str text, int64_t from)
{
	int64_t at = str_find(text, secret->text, (size_t)from);

	while (at >= 0 && secret->is_short &&
	       (is_inside(text, (size_t)at) || is_inside(text, (size_t)at + secret->text.n)))
		at = str_find(text, secret->text, (size_t)at + 1);
	return at;
}

/* Two variables often name the same person, and then the profile has chosen to show that name. */
static bool is_in_public_name(const struct job *job, const struct variable *name)
{
	const struct secret words = {name->value, .is_short = true};

	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable; v++)
		if (v->typed.type == VARIABLE_NAME && !variable_is_private(v) &&
		    find(&words, v->typed.value, 0) >= 0)
			return true;
	return false;
}

/* A URL without a path is left whole, because its host also occurs in public addresses. */
static struct str without_scheme(struct str url)
{
	struct str rest = str_sub(url, (size_t)str_find(url, STR_OF("//"), 0) + 2, url.n);

	rest.n -= str_ends(rest, STR_OF("/"));
	return str_has(rest, "/") || str_has(rest, "?") ? rest : url;
}

/* A currency or zone that is only implied is no secret: the formatted values show it. */
static struct secrets secrets_of(const struct job *job)
{
	struct secrets s = {.scratch = arena_new()};

	s.secret = arena_array(s.scratch, struct secret, SPELLINGS_MAX * job->n_variable);
	for (int i = 0; i < job->n_variable; i++) {
		const struct job_variable *v = &job->variable[i];

		if (!variable_is_private(v) || variable_is_implied(v) ||
		    (v->typed.type == VARIABLE_NAME && is_in_public_name(job, &v->typed)))
			continue;
		add_secret(&s, &v->typed, text_trim(v->original));
		add_secret(&s, &v->typed, text_trim(v->typed.value));
		if (!v->typed.exact.p) /* as a link has it */
			add_secret(&s, &v->typed,
				   text_percent_encode(s.scratch, v->typed.value, ""));
		if (v->typed.type == VARIABLE_URL)
			add_secret(&s, &v->typed, without_scheme(v->typed.value));
	}
	return s;
}

/* Returns the name of a private variable whose value is in @text, or else the absent string. */
static struct str find_secret(const struct secrets *s, struct str text)
{
	const struct str folded = text_fold(s->scratch, text);

	for (int i = 0; i < s->n; i++)
		if (find(&s->secret[i], s->secret[i].is_verbatim ? text : folded, 0) >= 0)
			return s->secret[i].variable;
	return str_c(nullptr);
}

/* ---- masking ---- */

/* Returns whether each byte of @text is part of a secret, or NULL if none is. All secrets are
 * found before any is replaced, because one may contain or overlap another. Only the verbatim
 * secrets are searched for if @is_verbatim, and otherwise only the others. */
static const bool *mark_secrets(const struct secrets *s, struct str text, bool is_verbatim)
{
	bool *is_secret = nullptr;

	for (const struct secret *secret = s->secret; secret < s->secret + s->n; secret++) {
		if (secret->is_verbatim != is_verbatim)
			continue;
		for (int64_t at = 0; (at = find(secret, text, at)) >= 0;
		     at += (int64_t)secret->text.n) {
			if (!is_secret)
				is_secret = arena_array(s->scratch, bool, text.n);
			memset(is_secret + at, true, secret->text.n);
		}
	}
	return is_secret;
}

/* Returns how many bytes at the start of @folded came from @grapheme, or -1 if it folds differently
 * by itself, which takes a text that was made for it. */
static int64_t folded_bytes(struct arena *scratch, struct str grapheme, struct str folded)
{
	if (grapheme.n == 1 && folded.n > 0 && isascii(folded.p[0]))
		return 1;

	const struct str own = text_fold(scratch, grapheme);

	return str_eq(own, str_sub(folded, 0, own.n)) ? (int64_t)own.n : -1;
}

/* Walks through the text and its folded form together. If they part, the rest is masked. */
static struct str masked(struct arena *a, struct secrets *s, struct str text)
{
	const struct str folded = text_fold(s->scratch, text);
	const bool *is_secret = mark_secrets(s, folded, false);
	const bool *is_name = mark_secrets(s, text, true);
	struct buf out = BUF(TEXT_BYTES_MAX);
	bool was_secret = false;

	if (!is_secret && !is_name)
		return text;
	s->is_found = true;
	for (size_t at = 0, folded_at = 0; at < text.n;) {
		const struct str grapheme = str_sub(text, at, text_grapheme_end(text, at) - at);
		const int64_t n =
			folded_bytes(s->scratch, grapheme, str_sub(folded, folded_at, folded.n));
		const bool is_masked =
			n < 0 || (n == 0 && was_secret) || (is_name && is_name[at]) ||
			(is_secret && memchr(is_secret + folded_at, true, (size_t)n));

		if (!is_masked || str_is(grapheme, "\f")) /* later pages keep their numbers */
			buf_str(&out, grapheme);
		else if (!was_secret)
			buf_puts(&out, PRIVACY_MASK);
		if (n < 0)
			break;
		was_secret = is_masked;
		at += grapheme.n;
		folded_at += (size_t)n;
	}
	return arena_take(a, &out);
}

static void mask_instructions(struct arena *a, struct secrets *s, struct job *job)
{
	struct job_spec *spec = &job->spec;
	struct str *constraint = arena_array(a, struct str, spec->n_constraint);
	struct source *source = arena_array(a, struct source, spec->n_source);
	struct given_issue *issue = arena_array(a, struct given_issue, job->n_issue);

	spec->task = masked(a, s, spec->task);
	for (int i = 0; i < spec->n_constraint; i++)
		constraint[i] = masked(a, s, spec->constraint[i]);
	for (int i = 0; i < spec->n_source; i++) {
		source[i] = spec->sources[i];
		source[i].text = masked(a, s, source[i].text);
		source[i].title = masked(a, s, source[i].title);
	}
	for (int i = 0; i < job->n_issue; i++)
		issue[i] = (struct given_issue){masked(a, s, job->issue[i].snippet),
						masked(a, s, job->issue[i].suggestion),
						job->issue[i].field};
	spec->constraint = constraint;
	spec->sources = source;
	job->issue = issue;
}

void privacy_apply(struct arena *a, struct job *job)
{
	struct secrets s = secrets_of(job);
	struct variable *visible = arena_array(a, struct variable, job->n_variable);
	int n = 0;

	for (int i = 0; i < job->n_variable; i++) {
		if (variable_is_private(&job->variable[i]))
			continue;
		visible[n] = job->variable[i].typed;
		if (s.n && is_free_text(&visible[n]))
			visible[n].value = masked(a, &s, visible[n].value);
		n++;
	}
	job->spec.variable = visible;
	job->spec.n_variable = n;
	if (s.n)
		mask_instructions(a, &s, job);
	job->is_masked = s.is_found;
	arena_free(s.scratch);
}

struct str variables_mask(struct arena *a, const struct job *job, struct str text)
{
	struct secrets s = secrets_of(job);

	text = masked(a, &s, text);
	arena_free(s.scratch);
	return text;
}

bool variables_occur_in(const struct job *job, struct str text)
{
	const struct secrets s = secrets_of(job);
	const bool is_found = find_secret(&s, text).p;

	arena_free(s.scratch);
	return is_found;
}

/* ---- what cannot be masked ---- */

/* Returns false if @text has a secret. The error then lacks its location. */
static bool is_clean(const struct secrets *s, struct str text, const char *fix, struct err *err)
{
	const struct str name = find_secret(s, text);

	return !name.p ||
	       ERR_SET(err, false, "contains the value of the private variable \"%s\"; %s", name.p,
		       fix);
}

/* The rule is phrased without variables, so only the check's own arguments are searched. */
static bool is_check_clean(const struct secrets *s, const struct check *check, struct err *err)
{
	struct buf rule = BUF(TEXT_BYTES_MAX);

	buf_printf(&rule, "%.*s\n", STR_ARG(check->name));
	check_describe(check, &(struct job_spec){0}, &rule);
	return is_clean(s, arena_take(s->scratch, &rule), "models see every check, so remove it",
			err);
}

#define FAIL_IN(err, ...) (err_in((err), __VA_ARGS__), false)

static bool is_job_clean(const struct secrets *s, const struct job *job, struct err *err)
{
	for (int i = 0; i < job->n_draft_part; i++)
		if (!is_clean(s, job->draft[i].value, "remove it, and let the template add it",
			      err))
			return FAIL_IN(err, "draft");
	for (int i = 0; i < job->n_variable; i++) {
		const struct variable *v = &job->variable[i].typed;

		if (is_address(v) && !variable_is_private(&job->variable[i]) &&
		    !is_clean(s, v->value, "make both private, or neither", err))
			return FAIL_IN(err, "variables.%s", v->name.p);
	}
	for (int i = 0; i < job->spec.n_source; i++)
		if (!is_clean(s, job->spec.sources[i].id, "choose another id", err))
			return FAIL_IN(err, "sources[%d].id", i);
	for (int i = 0; i < job->spec.n_check; i++)
		if (!is_check_clean(s, &job->spec.check[i], err))
			return FAIL_IN(err, "checks[%d]", i);
	return true;
}

enum dead_reason privacy_validate(const struct job *job, struct err *err)
{
	const struct secrets s = secrets_of(job);
	enum dead_reason reason = DEAD_NONE;

	if ((size_t)s.n * MIN(job->payload.n, CHARGED_BYTES_MAX) > SEARCH_BYTES_MAX)
		reason = ERR_IN(err, DEAD_too_large, "variables",
				"too many private values for a message of %zu bytes; "
				"send fewer of them, or less text",
				job->payload.n);
	else if (s.n && !is_job_clean(&s, job, err))
		reason = DEAD_out_of_range;
	arena_free(s.scratch);
	return reason;
}

/* ---- moving a job to another profile ---- */

/* Returns a submitted, private variable of @before that is a public one of @after. */
static struct str find_declassified(const struct job *before, const struct job *after)
{
	for (int i = 0; i < before->n_variable; i++) {
		const struct job_variable *v = &before->variable[i];

		if (variable_is_private(v) && !variable_is_implied(v) && !variable_formula(v).p &&
		    job_spec_variable(&after->spec, v->typed.name).p)
			return v->typed.name;
	}
	return str_c(nullptr);
}

/* Joins the texts that privacy_apply() masks. */
static struct str maskable_text(struct arena *a, const struct job *job)
{
	const struct job_spec *spec = &job->spec;
	struct buf text = BUF(TEXT_BYTES_MAX);

	buf_printf(&text, "%.*s\n", STR_ARG(spec->task));
	for (int i = 0; i < spec->n_variable; i++)
		if (is_free_text(&spec->variable[i]))
			buf_printf(&text, "%.*s\n", STR_ARG(spec->variable[i].value));
	for (int i = 0; i < spec->n_constraint; i++)
		buf_printf(&text, "%.*s\n", STR_ARG(spec->constraint[i]));
	for (int i = 0; i < spec->n_source; i++)
		buf_printf(&text, "%.*s\n%.*s\n", STR_ARG(spec->sources[i].title),
			   STR_ARG(spec->sources[i].text));
	for (int i = 0; i < job->n_issue; i++)
		buf_printf(&text, "%.*s\n", STR_ARG(job->issue[i].suggestion));
	return arena_take(a, &text);
}

/* A variable that is no longer declared is dropped, but then nothing masks its value either. */
struct str variables_exposed(const struct job *before, const struct job *after)
{
	const struct secrets s = secrets_of(before);
	struct str name = find_declassified(before, after);

	if (!name.p && s.n)
		name = find_secret(&s, maskable_text(s.scratch, after));
	arena_free(s.scratch);
	return name;
}
