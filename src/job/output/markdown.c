/*
 * job/output/markdown.c - keeps a draft's Markdown inside its field.
 *
 * Checks parse each field alone, whereas a reader gets it inside a template, and perhaps in one
 * document with the other fields. A draft has a defect unless that makes no difference.
 */
#include "base/markdown.h"

#include "printed.h"
#include "render.h"

static bool is_markdown(struct arena *a, const struct profile *profile, struct str field)
{
	return profile_is_markdown(profile, field) && !is_address_header(a, field);
}

struct markdown_parts output_markdown_parts(struct arena *a, const struct profile *profile,
					    const struct answer *draft, const struct field *field)
{
	const struct field only = {field ? field->name : STR_OF("text"), 0,
				   field ? field->n : (int64_t)draft->text.n};
	const struct field *part = field || !draft->n_field ? &only : draft->field;
	const int n_part = part == &only ? 1 : draft->n_field;
	struct span *span = arena_array(a, struct span, n_part);
	int n = 0;

	for (int i = 0; i < n_part; i++)
		if (is_markdown(a, profile, part[i].name))
			span[n++] = (struct span){part[i].at, part[i].n};
	return (struct markdown_parts){span, n};
}

/* Appends the field's output to *earlier, which has that of the fields before it. */
static enum message_id defect_of(struct arena *a, struct frame frame, struct str text,
				 struct str *earlier)
{
	const struct markdown_pieces pieces = markdown_walk(a, text);
	const struct str output = arena_printf(a, "%.*s%.*s%.*s", STR_ARG(frame.before),
					       STR_ARG(text), STR_ARG(frame.after));
	/* The thematic break lets adjacent fields have separate lists. */
	const struct str before =
		earlier->n ? arena_printf(a, "%s\n\n***\n\n", earlier->p) : *earlier;

	if (pieces.has_html)
		return MSG_raw_html;
	if (!pieces.piece)
		return MSG_complex_markdown;
	if (!markdown_is_contained(frame.before, text, frame.after) ||
	    (earlier->n && !markdown_is_contained(STR_OF(""), *earlier, STR_OF("\n\nText"))) ||
	    !markdown_is_contained(before, output, STR_OF("")))
		return MSG_uncontained_markdown;
	*earlier = arena_printf(a, "%s%s", before.p, output.p);
	return MSG_NONE;
}

struct draft_defect output_find_markdown_defect(const struct profile *profile,
						const struct job *job, const struct answer *draft)
{
	struct draft_defect defect = {0};

	if (profile->format != OUTPUT_MARKDOWN)
		return defect;
	struct arena *a = arena_new();
	struct str earlier = STR("");
	int n;
	const struct str *field = profile_parts(profile, &n);

	for (int i = 0; i < n && !defect.field.p; i++) {
		if (!is_markdown(a, profile, field[i]))
			continue;
		defect.message.id = defect_of(a, output_frame(a, profile, job, field[i]),
					      answer_part(draft, field[i]), &earlier);
		if (defect.message.id != MSG_NONE)
			defect.field = field[i];
	}
	arena_free(a);
	return defect;
}
