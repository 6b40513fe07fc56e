/*
 * config/blind.c - the table of blind.yaml. It makes each faulty twin from the honest text by
 * replacing some words, so that only the fault tells them apart.
 */
#include "config/blind.h"

#include "base/os/file.h"
#include "config/job_line.h"
#include "config/sample.h"
#include "loop/answer.h"
#include "loop/form.h"

struct twin {
	struct str category;
	const struct node *old, *new;
};

struct item {
	struct str job;
	const struct node *honest;
	const struct twin *twin;
	int n_twin;
};

/* clang-format off */
static const struct field_row twin_rows[] = {
	{"category", &as_text, "The results are counted under this word.",
	 MEMBER(struct twin, category), .required = true},
	{"replace", &as_node, "Words of the honest text, or a list of such.",
	 MEMBER(struct twin, old), .required = true},
	{"with", &as_node, "What stands there in the twin, or a list of such.",
	 MEMBER(struct twin, new), .required = true},
	{0},
};

const struct field_row blind_rows[] = {
	{"job", &as_text, "The job as JSON text. Write it after `job: >-`.",
	 MEMBER(struct item, job), .required = true},
	{"honest", &as_node, "A text that must pass: a map with each field, or with `text`.",
	 MEMBER(struct item, honest), .required = true},
	{"faults", &as_map, "Each makes a twin that must fail.",
	 LIST(struct item, twin, n_twin), .required = true, .min_items = 1, .rows = twin_rows},
	{0},
};
/* clang-format on */

struct blind {
	struct field_reader reader;
	const struct profiles *profiles;
	const struct profile *profile;
	struct item *item;
	int n_item;
	struct blind_text *text;
	int n_text;
};

static void add_text(struct blind *b, const struct node *node, struct blind_text text,
		     const struct str *part)
{
	struct answer answer;

	answer_join(b->reader.a, b->profile, part, &answer);
	text.draft = (struct draft){
		.from = -1, .text = answer.text, .field = answer.field, .n_field = answer.n_field};
	text.place = arena_printf(b->reader.a, "%s:%d", node->source->name, node->line).p;
	b->text[b->n_text++] = text;
}

/* Replaces the first place where the words stand. Returns false if it has added a fault. */
static bool replace(struct field_reader *r, struct str *part, int n_part, const struct node *old,
		    const struct node *new)
{
	if (!new || !new->text.p || str_eq(old->text, new->text))
		return field_refuse(r, old, NULL, "give other words for it in `with`");
	for (int i = 0; i < n_part; i++) {
		const int64_t at = str_find(part[i], old->text, 0);

		if (at < 0)
			continue;
		const struct str rest = str_sub(part[i], (size_t)at + old->text.n, part[i].n);
		part[i] = arena_printf(r->a, "%.*s%s%.*s", (int)at, part[i].p, new->text.p,
				       STR_ARG(rest));
		return true;
	}
	return field_refuse(r, old, NULL,
			    "these words are not in the honest text; quote it exactly");
}

static void add_twin(struct blind *b, const struct twin *twin, struct blind_text text)
{
	const int n_part = draft_parts(&text.draft);
	struct str part[FIELDS_MAX];

	for (int i = 0; i < n_part; i++)
		part[i] = span_text(text.draft.text, draft_part(&text.draft, i));
	if (!twin->old->child)
		replace(&b->reader, part, n_part, twin->old, twin->new);
	for (const struct node *old = twin->old->child; old; old = old->next)
		if (!replace(&b->reader, part, n_part, old, node_item(twin->new, old->index)))
			break;
	text.category = twin->category;
	add_text(b, twin->old->parent, text, part);
}

static void add_item(struct blind *b, const struct item *item)
{
	const struct job_defaults defaults = {.profile = b->profile->name};
	struct job_line *line = arena_alloc(b->reader.a, sizeof(*line));
	const int honest = b->n_text;
	struct str part[FIELDS_MAX];
	struct err err;
	int n_part;

	if (job_line_read(b->reader.a, b->profiles, &defaults, item->job, line, &err) !=
	    DEAD_NONE) {
		field_refuse(&b->reader, item->honest->parent, "job", "%s", err.text);
		return;
	}
	const struct str *name = form_parts(b->profile, &n_part);
	for (int i = 0; i < n_part; i++) {
		const struct node *given = node_get(item->honest, name[i]);

		if (!given || !given->text.n) {
			field_refuse(&b->reader, item->honest, NULL, "give its `%s`", name[i].p);
			return;
		}
		part[i] = given->text;
	}
	add_text(b, item->honest, (struct blind_text){.job = &line->job, .honest = honest}, part);
	for (int i = 0; i < item->n_twin; i++)
		add_twin(b, &item->twin[i], b->text[honest]);
}

bool blind_read(struct arena *a, const struct profiles *profiles, const struct profile *profile,
		const struct blind_text **out, int *n, struct faults *faults)
{
	static const struct field_row file = {"texts", &as_map, LIST(struct blind, item, n_item),
					      .min_items = 1, .rows = blind_rows};
	const char *folder = sample_folder(a, profiles_settings(profiles), profile->name);
	const struct node *root = settings_read_yaml(a, file_path(a, folder, BLIND_FILE), faults);
	struct blind b = {
		.reader = {.a = a, .faults = faults}, .profiles = profiles, .profile = profile};
	const int n_before = faults->n;
	int n_text = 0;

	if (!root || !field_read_value(&b.reader, &file, root, &b))
		return false;
	for (int i = 0; i < b.n_item; i++)
		n_text += 1 + b.item[i].n_twin;
	b.text = arena_array(a, struct blind_text, n_text);
	for (int i = 0; i < b.n_item; i++)
		add_item(&b, &b.item[i]);
	*out = b.text;
	*n = b.n_text;
	return faults->n == n_before;
}
