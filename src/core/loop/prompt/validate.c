/*
 * core/loop/prompt/validate.c - validates the templates that users can edit, when a profile is
 * loaded. They may have known placeholders but no other tags, so rendering one cannot fail.
 */
#include "rendering.h"

enum { QUOTED_BYTES_MAX = 40 }; /* of an invalid variable in an error message */

bool template_split(struct str text, struct str *system, struct str *user)
{
	static const struct str separator = STR("\n--- user ---\n");
	const int64_t at = str_find(text, separator, 0);

	if (at < 0)
		return false;
	*system = str_sub(text, 0, (size_t)at);
	*user = str_sub(text, (size_t)at + separator.n, text.n);
	return true;
}

/* Returns NULL unless @p is exactly {{NAME}}, without spaces. */
static const struct prompt_placeholder *find_variable(struct placeholder p)
{
	if (p.whole.n != p.name.n + strlen("{{}}"))
		return nullptr;
	return str_row(p.name, prompt_placeholders, N_PLACEHOLDERS);
}

static int line_of(struct str text, const char *position)
{
	int line = 1;

	for (const char *p = text.p; p < position; p++)
		line += *p == '\n';
	return line;
}

static enum status check_part(struct str whole, struct str part, bool per_job, struct err *err)
{
	bool seen[N_PLACEHOLDERS] = {false};

	for (struct placeholder p; placeholder_next(&part, &p);) {
		const struct prompt_placeholder *variable = find_variable(p);
		const struct str quoted = str_cut(p.whole, QUOTED_BYTES_MAX);
		const int line = line_of(whole, p.whole.p);

		if (!variable)
			return err_set(err, ST_INVALID,
				       "line %d: unknown variable %.*s; remove it, or "
				       "use one that config/manual/loop.md lists",
				       line, STR_ARG(quoted));
		if (variable->per_job != per_job)
			return err_set(err, ST_INVALID,
				       "line %d: %.*s belongs %s the line \"--- user ---\"", line,
				       STR_ARG(quoted), variable->per_job ? "after" : "before");
		if (per_job && seen[variable - prompt_placeholders])
			return err_set(err, ST_INVALID, "line %d: %.*s is used twice; remove one",
				       line, STR_ARG(quoted));
		seen[variable - prompt_placeholders] = true;
	}
	return ST_OK;
}

enum status prompt_check(struct str text, struct err *err)
{
	struct str system, user;

	if (!template_split(text, &system, &user))
		return err_set(err, ST_INVALID,
			       "missing line \"--- user ---\"; add it between the system "
			       "message and the user message");
	if (check_part(text, system, false, err) != ST_OK)
		return ST_INVALID;
	return check_part(text, user, true, err);
}

enum status prompt_check_rubric(struct str rubric, enum language language, struct err *err)
{
	static const struct str examples[] = {[LANG_EN] = STR("Example: "),
					      [LANG_JA] = STR("例: ")};
	enum { LINES = 5 };
	struct str rest = str_trim(rubric), line;

	for (int i = 1; i <= LINES; i++) {
		const int severity = LINES + 1 - i;
		const char begin[] = {(char)('0' + severity), ':', ' ', '\0'};

		(void)str_part(&rest, "\n", &line);

		const bool is_last = !rest.p;

		if (!str_starts(line, begin) || str_find(line, examples[language], 0) < 0 ||
		    is_last != (i == LINES))
			return err_set(err, ST_INVALID,
				       "line %d: the rubric must have five lines, 5 to 1; expected "
				       "\"%s.. %.*s..\"",
				       i, begin, STR_ARG(examples[language]));
	}
	return ST_OK;
}
