/*
 * loop/prompt/template.c - validates and fills in the templates of config/prompts. A template is
 * validated when its profile is loaded, so filling it in cannot fail.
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

static const struct prompt_variable *find_variable(struct str placeholder)
{
	for (int i = 0; i < N_PROMPT_VARIABLES; i++)
		if (str_is(placeholder, prompt_variables[i].placeholder))
			return &prompt_variables[i];
	return NULL;
}

/* ---- validation ---- */

static int line_of(struct str text, const char *position)
{
	int line = 1;

	for (const char *p = text.p; p < position; p++)
		line += *p == '\n';
	return line;
}

static enum status check_part(struct str whole, struct str part, bool per_job, struct err *err)
{
	bool seen[N_PROMPT_VARIABLES] = {false};

	for (struct placeholder p; placeholder_next(&part, &p);) {
		const struct prompt_variable *variable = find_variable(p.whole);
		const struct str quoted = str_cut(p.whole, QUOTED_BYTES_MAX);
		const int line = line_of(whole, p.whole.p);

		if (!variable)
			return err_set(err, ST_INVALID,
				       "line %d: unknown variable %.*s; remove it, or "
				       "use one that config/profiles/README.md lists",
				       line, STR_ARG(quoted));
		if (variable->per_job != per_job)
			return err_set(err, ST_INVALID,
				       "line %d: %.*s belongs %s the line \"--- user ---\"", line,
				       STR_ARG(quoted), variable->per_job ? "after" : "before");
		if (per_job && seen[variable - prompt_variables])
			return err_set(err, ST_INVALID, "line %d: %.*s is used twice; remove one",
				       line, STR_ARG(quoted));
		seen[variable - prompt_variables] = true;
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
	static const struct str examples[] = {
		[LANG_EN] = STR("Example: "), [LANG_JA] = STR("例: ")};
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

/* ---- filling in ---- */

/* Returns the start of the last line if it is a heading such as "Sources:", or else the end. */
static size_t heading_start(const struct buf *out)
{
	size_t at = out->n;

	if (!str_ends(buf_view(out), STR_OF(":\n")))
		return at;
	for (at--; at > 0 && out->p[at - 1] != '\n';)
		at--;
	return at;
}

/* A line that has only an empty variable is omitted, with its heading and the blank line after. */
void render_template(struct rendering *r, struct str part)
{
	struct buf *out = r->out;
	struct str rest = part;

	for (struct placeholder p; placeholder_next(&rest, &p); part = rest) {
		buf_put(out, part.p, (size_t)(p.whole.p - part.p));

		const size_t n = out->n;
		const bool fills_line = (n == 0 || out->p[n - 1] == '\n') && str_starts(rest, "\n");

		find_variable(p.whole)->put(r);
		if (out->n > n || !fills_line)
			continue;
		buf_truncate(out, heading_start(out));
		rest = str_sub(rest, out->n < n && str_starts(rest, "\n\n") ? 2 : 1, rest.n);
	}
	buf_str(out, part);
}
