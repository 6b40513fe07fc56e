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
#include "base/text/text.h"
#include "printed.h"
#include "repeats.h"

#include <sys/param.h>

enum { NO_ITEM = -1, ESCAPED_BYTES_MAX = 6 * FRAME_BYTES_MAX };

/* ---- one template ---- */

struct renderer {
	struct filling with;
	struct str field, template;
	bool in_code_block;
	bool in_paragraph; /* `out` ends with a line of it */
	struct buf out;
	size_t field_at;    /* where in `out` the draft belongs */
	struct buf printed; /* of struct printed, with spans in `out` */
	struct buf printed_members;
};

/* Returns the last item of the list that @line names, or NO_ITEM. */
static int last_item(const struct renderer *r, struct str line)
{
	const struct job *job = r->with.job;
	int last = NO_ITEM;

	for (struct placeholder p; placeholder_next(&line, &p);) {
		if (is_member(r->with.members, p.name))
			last = MAX(last, members_last_item(r->with.members, p.name));
		for (int i = 0; i < job->n_variable; i++)
			if (job->variable[i].item > last &&
			    variable_is_named(job->variable[i].typed.name, p.name))
				last = job->variable[i].item;
	}
	return last;
}

static bool has_all_values(const struct renderer *r, struct str line, int item)
{
	for (struct placeholder p; placeholder_next(&line, &p);)
		if (!str_eq(p.name, r->field) &&
		    !members_find(r->with.members, r->with.job, p.name, item))
			return false;
	return true;
}

static void put_value(struct renderer *r, const struct job_variable *variable,
		      struct markdown_place place, int item)
{
	struct arena *scratch = arena_new();
	const struct str link = printed_link_before(scratch, r->with.job, place.before, item);
	/* A standard text with a mask must be refused, so the mask has to stay readable. */
	const bool is_in_link =
		link.p && !(r->with.job->is_masked && str_has(variable->typed.value, PRIVACY_MASK));
	const struct str value = is_in_link ? printed_in_link(scratch, &variable->typed, link)
					    : printed_text(scratch, variable->typed.value);
	const struct printed printed = {variable, {(int64_t)r->out.n, (int64_t)value.n}};
	const enum variable_type type = variable->typed.type;

	if (r->with.escapes) {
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

/* Unlike a variable, a draft's prose keeps its paragraphs and its Markdown. */
static void put_member(struct renderer *r, const struct job_variable *member,
		       struct markdown_place place, int item)
{
	struct arena *a = r->with.members->a;
	const enum variable_type type = member->typed.type;
	const bool is_in_link = printed_link_before(a, r->with.job, place.before, item).p;
	const struct str value =
		is_in_link ? text_percent_encode(a, member->typed.value, "") : member->typed.value;
	const struct printed printed = {member, {(int64_t)r->out.n, (int64_t)value.n}};

	if (r->with.escapes && (type != VARIABLE_STRING || is_in_link || place.in_code_block)) {
		markdown_escape(&r->out, value, is_in_link || is_address(&member->typed), place);
		return;
	}
	buf_str(&r->out, value);
	if (value.n > 0 && r->with.members->root)
		buf_put(&r->printed_members, &printed, sizeof(printed));
}

/* Markdown joins the lines of a paragraph, unless they end with two spaces. List items, the rows of
 * a table and code stay apart by themselves. */
static void break_line_before(struct renderer *r, struct str line)
{
	static const char *const starts[] = {"|", "- ", "* ", "```", "~~~", nullptr};
	static const char *const ends[] = {"  \n", "\\\n", "```\n", "~~~\n", nullptr};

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

	if (r->with.escapes && r->in_paragraph)
		break_line_before(r, line);
	r->in_paragraph = true;
	for (struct placeholder p; placeholder_next(&rest, &p); line = rest) {
		const struct str before = {begin, (size_t)(p.whole.p - begin)};
		const struct markdown_place place = {before, rest, r->in_code_block};

		buf_put(&r->out, line.p, (size_t)(p.whole.p - line.p));
		if (str_eq(p.name, r->field))
			r->field_at = r->out.n;
		else if (is_member(r->with.members, p.name))
			put_member(r, members_find(r->with.members, r->with.job, p.name, item),
				   place, item);
		else
			put_value(r, variables_find(r->with.job, p.name, item), place, item);
	}
	buf_str(&r->out, line);
	buf_putc(&r->out, '\n');
}

/* Writes @line once, or once for each item of its list. Returns false if it is left out. */
static bool put_lines(struct renderer *r, struct str line)
{
	const int last = last_item(r, line);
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

/* The caller releases r->printed and r->printed_members. */
static struct frame fill_frame(struct arena *a, struct renderer *r)
{
	buf_init(&r->out, r->with.escapes ? ESCAPED_BYTES_MAX : FRAME_BYTES_MAX);
	buf_init(&r->printed, SIZE_MAX / 2);
	buf_init(&r->printed_members, SIZE_MAX / 2);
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

bool render_escapes(struct arena *a, const struct profile *profile, struct str field)
{
	return profile_is_markdown(profile, field) && !is_address_header(a, field);
}

static struct frame frame_of(struct arena *a, struct filling with, struct str field,
			     struct str template)
{
	struct renderer r = {.with = with, .field = field, .template = template};
	const struct frame frame = fill_frame(a, &r);

	buf_release(&r.printed);
	buf_release(&r.printed_members);
	return frame;
}

struct frame render_frame(struct arena *a, const struct profile *profile, const struct job *job,
			  struct str field, struct str template)
{
	return frame_of(a, (struct filling){job, nullptr, render_escapes(a, profile, field)}, field,
			template);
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

/* Moves a list into @a, and its spans behind the @draft if they follow it. */
static const struct printed *take_printed(struct arena *a, struct buf *list, struct span draft,
					  int *n)
{
	*n = (int)(list->n / sizeof(struct printed));
	struct printed *printed = (void *)arena_take(a, list).p;

	for (int i = 0; i < *n; i++)
		if (printed[i].span.at >= draft.at)
			printed[i].span.at += draft.n;
	return printed;
}

struct rendered render_field(struct arena *a, struct filling with, struct str field,
			     struct str template, struct str draft)
{
	struct renderer r = {.with = with, .field = field, .template = template};
	const struct frame frame = fill_frame(a, &r);
	struct rendered out = {field, template, framed(a, frame, draft),
			       .draft = {(int64_t)r.field_at, (int64_t)draft.n}};

	out.printed = take_printed(a, &r.printed, out.draft, &out.n_printed);
	out.member = take_printed(a, &r.printed_members, out.draft, &out.n_member);
	return frame.before.p ? out : (struct rendered){.field = field};
}

/* ---- the output ---- */

static void put_rendered(struct json_out *o, const struct profile *profile, struct filling with,
			 struct str field, struct str draft)
{
	struct arena *a = with.members->a;

	with.escapes = render_escapes(a, profile, field);
	const struct frame frame =
		frame_of(a, with, field, output_template(profile, with.job, field));

	json_put_pair(o, field, framed(a, frame_without_repeats(a, frame, draft), draft));
}

/* A reviewer is also shown the output of a draft that breaks its schema. */
static struct answer render_typed(struct arena *a, const struct profile *profile,
				  const struct job *job, const struct answer *draft)
{
	const struct filling with = {.job = job, .members = members_of(a, profile, draft)};
	struct buf json = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &json};

	if (!with.members->root || with.members->root->kind != JSON_OBJECT)
		return *draft;
	json_open(&o, nullptr, '{');
	JSON_FOR_CHILDREN(member, with.members->root) {
		if (profile_fixes(profile, member->key))
			continue;
		if (member->kind == JSON_STRING && output_template(profile, job, member->key).p)
			put_rendered(&o, profile, with, member->key, member->text);
		else
			json_put_raw(&o, member->key.p, member->json);
	}
	for (int i = 0; i < profile->n_template; i++)
		if (profile_fixes(profile, profile->template[i].field))
			put_rendered(&o, profile, with, profile->template[i].field, STR_OF(""));
	json_close(&o, '}');
	return answer_of_json(a, nullptr, arena_take(a, &json));
}

struct answer output_render(struct arena *a, const struct profile *profile, const struct job *job,
			    const struct answer *draft)
{
	struct str text[FIELDS_MAX];
	int n;
	const struct str *field = profile_output_parts(profile, &n);

	if (!profile->n_template)
		return *draft;
	if (profile->schema)
		return render_typed(a, profile, job, draft);
	for (int i = 0; i < n; i++) {
		const struct str part = answer_part(draft, field[i]);

		text[i] = framed(a, output_frame_around(a, profile, job, field[i], part), part);
	}
	return answer_of_fields(a, field, profile->n_field ? n : 0, text);
}
