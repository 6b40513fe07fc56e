/*
 * core/job/output/render.c - fills in a profile's templates with a job's values, and puts them
 * around a draft.
 *
 * A template is rendered line by line into the text before its field and the text after it. The
 * draft is only placed between the two, so nothing in it can be expanded. In Markdown, the values
 * are escaped. They are validated without that, because it is how a reader sees them.
 */
#include "render.h"

#include "base/format/markdown.h"
#include "core/job/variables.h"
#include "printed.h"
#include "repeats.h"

enum { NO_ITEM = -1, ESCAPED_BYTES_MAX = 6 * FRAME_BYTES_MAX };

/* ---- one template ---- */

struct renderer {
	const struct job *job;
	struct str field, template;
	bool escapes, in_code_block;
	bool in_paragraph; /* `out` ends with a line of it */
	struct buf out;
	size_t field_at;    /* where in `out` the draft belongs */
	struct buf printed; /* of struct printed, with spans in `out` */
};

/* Returns the last item of the list that @line names, or NO_ITEM. */
static int last_item(const struct job *job, struct str line)
{
	int last = NO_ITEM;

	for (struct placeholder p; placeholder_next(&line, &p);)
		for (int i = 0; i < job->n_variable; i++)
			if (job->variable[i].item > last &&
			    variable_is_named(job->variable[i].typed.name, p.name))
				last = job->variable[i].item;
	return last;
}

static bool has_all_values(const struct renderer *r, struct str line, int item)
{
	for (struct placeholder p; placeholder_next(&line, &p);)
		if (!str_eq(p.name, r->field) && !variables_find(r->job, p.name, item))
			return false;
	return true;
}

static void put_value(struct renderer *r, const struct job_variable *variable,
		      struct markdown_place place, int item)
{
	struct arena *scratch = arena_new();
	const struct str link = printed_link_before(scratch, r->job, place.before, item);
	/* A standard text with a mask must be refused, so the mask has to stay readable. */
	const bool is_in_link =
		link.p && !(r->job->is_masked && str_has(variable->typed.value, PRIVACY_MASK));
	const struct str value = is_in_link ? printed_in_link(scratch, &variable->typed, link)
					    : printed_text(scratch, variable->typed.value);
	const struct printed printed = {variable, {(int64_t)r->out.n, (int64_t)value.n}};
	const enum variable_type type = variable->typed.type;

	if (r->escapes) {
		markdown_escape(&r->out, value,
				is_in_link || type == VARIABLE_URL || type == VARIABLE_EMAIL,
				place);
	} else {
		buf_str(&r->out, value);
		if (value.n > 0) /* a default may be empty */
			buf_put(&r->printed, &printed, sizeof(printed));
	}
	arena_free(scratch);
}

/* Markdown joins the lines of a paragraph, unless they end with two spaces. List items, the rows of
 * a table and code stay apart by themselves. */
static void break_line_before(struct renderer *r, struct str line)
{
	static const char *const starts[] = {"|", "- ", "* ", "```", "~~~", NULL};
	static const char *const ends[] = {"  \n", "\\\n", "```\n", "~~~\n", NULL};

	if (r->in_code_block || r->out.full)
		return;
	for (const char *const *start = starts; *start; start++)
		if (str_starts(str_trim(line), *start))
			return;
	for (const char *const *end = ends; *end; end++)
		if (str_ends(buf_view(&r->out), str_c(*end)))
			return;
	r->out.n--;
	buf_puts(&r->out, "  \n");
}

static void put_line(struct renderer *r, struct str line, int item)
{
	const char *const begin = line.p;
	struct str rest = line;

	if (r->escapes && r->in_paragraph)
		break_line_before(r, line);
	r->in_paragraph = true;
	for (struct placeholder p; placeholder_next(&rest, &p); line = rest) {
		const struct str before = {begin, (size_t)(p.whole.p - begin)};

		buf_put(&r->out, line.p, (size_t)(p.whole.p - line.p));
		if (str_eq(p.name, r->field))
			r->field_at = r->out.n;
		else
			put_value(r, variables_find(r->job, p.name, item),
				  (struct markdown_place){before, rest, r->in_code_block}, item);
	}
	buf_str(&r->out, line);
	buf_putc(&r->out, '\n');
}

/* Writes @line once, or once for each item of its list. Returns false if it is left out. */
static bool put_lines(struct renderer *r, struct str line)
{
	const int last = last_item(r->job, line);
	bool is_written = false;

	for (int item = last == NO_ITEM ? NO_ITEM : 0; item <= last && !r->out.full; item++)
		if (has_all_values(r, line, item)) {
			put_line(r, line, item);
			is_written = true;
		}
	return is_written;
}

static bool is_code_fence(struct str line)
{
	line = str_trim(line);
	return str_starts(line, "~~~") ||
	       (str_starts(line, "```") && str_count(line, '`') == strspn(line.p, "`"));
}

/* A paragraph that is left out entirely takes the blank line after it along. */
static void put_template(struct renderer *r, struct str template)
{
	bool is_line_left_out = false;

	for (struct str line; str_part(&template, "\n", &line);) {
		if (str_trim(line).n > 0) {
			is_line_left_out = !put_lines(r, line);
			r->in_code_block ^= is_code_fence(line);
			continue;
		}
		if (r->in_paragraph || !is_line_left_out)
			buf_putc(&r->out, '\n');
		r->in_paragraph = is_line_left_out = false;
	}
}

/* The caller releases r->printed. */
static struct frame fill_frame(struct arena *a, struct renderer *r)
{
	buf_init(&r->out, r->escapes ? ESCAPED_BYTES_MAX : FRAME_BYTES_MAX);
	buf_init(&r->printed, SIZE_MAX / 2);
	put_template(r, r->template);
	const bool is_too_large = r->out.full;
	struct str text = arena_take(a, &r->out);

	if (is_too_large)
		return (struct frame){{0}, {0}};
	/* Like a draft, an output does not end with a line break. */
	while (text.n > r->field_at && text.p[text.n - 1] == '\n')
		text.n--;
	return (struct frame){str_sub(text, 0, r->field_at), str_sub(text, r->field_at, text.n)};
}

struct frame render_frame(struct arena *a, const struct profile *profile, const struct job *job,
			  struct str field, struct str template)
{
	const bool escapes = profile_is_markdown(profile, field) && !is_address_header(a, field);
	struct renderer r = {.job = job, .field = field, .template = template, .escapes = escapes};
	const struct frame frame = fill_frame(a, &r);

	buf_release(&r.printed);
	return frame;
}

struct frame output_frame(struct arena *a, const struct profile *profile, const struct job *job,
			  struct str field)
{
	return render_frame(a, profile, job, field, output_template(profile, job, field));
}

struct frame output_frame_around(struct arena *a, const struct profile *profile,
				 const struct job *job, struct str field, struct str draft)
{
	return frame_without_repeats(a, output_frame(a, profile, job, field), draft);
}

static struct str framed(struct arena *a, struct frame frame, struct str draft)
{
	struct buf whole = BUF(SIZE_MAX / 2);

	buf_str(&whole, frame.before);
	buf_str(&whole, draft);
	buf_str(&whole, frame.after);
	return arena_take(a, &whole);
}

struct rendered render_field(struct arena *a, const struct job *job, struct str field,
			     struct str template, struct str draft)
{
	struct renderer r = {.job = job, .field = field, .template = template};
	const struct frame frame = fill_frame(a, &r);
	const int n = (int)(r.printed.n / sizeof(struct printed));
	struct printed *printed = (void *)arena_take(a, &r.printed).p;

	if (!frame.before.p)
		return (struct rendered){.field = field};
	for (int i = 0; i < n; i++)
		if (printed[i].span.at >= (int64_t)r.field_at)
			printed[i].span.at += (int64_t)draft.n;
	return (struct rendered){field, template, framed(a, frame, draft), printed, n};
}

/* ---- the output ---- */

struct answer output_render(struct arena *a, const struct profile *profile, const struct job *job,
			    const struct answer *draft)
{
	struct str text[FIELDS_MAX];
	int n;
	const struct str *field = profile_output_parts(profile, &n);

	if (!profile->n_template)
		return *draft;
	for (int i = 0; i < n; i++) {
		const struct str part = answer_part(draft, field[i]);

		text[i] = framed(a, output_frame_around(a, profile, job, field[i], part), part);
	}
	return answer_of_fields(a, field, profile->n_field ? n : 0, text);
}
