/*
 * config/critic_test.c - reads critic-test.yaml. Each defect is seeded by replacing a few words of
 * the clean draft, so the two drafts differ only in that defect.
 */
#include "config/critic_test.h"

#include "base/os/file.h"
#include "config/job_line.h"
#include "loop/answer.h"
#include "loop/format.h"

struct seeded_defect {
	struct str category;
	const struct node *old, *new;
};

struct item {
	struct str job;
	const struct node *clean;
	const struct seeded_defect *defect;
	int n_defect;
};

/* clang-format off */
static const struct field_row defect_rows[] = {
	{"category", &as_text, "Category under which the result is reported.",
	 MEMBER(struct seeded_defect, category), .required = true},
	{"replace", &as_node, "String, or list of strings, to replace in the clean draft.",
	 MEMBER(struct seeded_defect, old), .required = true},
	{"with", &as_node, "Replacement string, or list of strings.",
	 MEMBER(struct seeded_defect, new), .required = true},
	{0},
};

const struct field_row critic_test_rows[] = {
	{"job", &as_text, "Job as a JSON string. Use the block style `job: >-`.",
	 MEMBER(struct item, job), .required = true},
	{"clean", &as_node,
	 "Draft that must pass, as a map of its fields or with the single key `text`.",
	 MEMBER(struct item, clean), .required = true},
	{"defects", &as_map,
	 "Defects to seed, each into a separate copy of the draft. Every copy must fail.",
	 LIST(struct item, defect, n_defect), .required = true, .min_items = 1,
	 .rows = defect_rows},
	{0},
};
/* clang-format on */

struct critic_test {
	struct field_reader reader;
	const struct profiles *profiles;
	const struct profile *profile;
	struct item *item;
	int n_item;
	struct critic_test_case *text;
	int n_text;
};

static void add_text(struct critic_test *test, const struct node *node,
		     struct critic_test_case text, const struct str *part)
{
	struct answer answer;

	answer_join(test->reader.a, test->profile, part, &answer);
	text.draft = (struct draft){
		.from = -1, .text = answer.text, .field = answer.field, .n_field = answer.n_field};
	text.location = arena_printf(test->reader.a, "%s:%d", node->source->name, node->line).p;
	test->text[test->n_text++] = text;
}

/* Replaces the first occurrence of @old. Returns false after reporting an error. */
static bool replace(struct field_reader *r, struct str *part, int n_part, const struct node *old,
		    const struct node *new)
{
	if (!new || !new->text.p || str_eq(old->text, new->text))
		return field_reject(r, old, NULL, "give other words for it in `with`");
	for (int i = 0; i < n_part; i++) {
		const int64_t at = str_find(part[i], old->text, 0);

		if (at < 0)
			continue;
		const struct str rest = str_sub(part[i], (size_t)at + old->text.n, part[i].n);
		part[i] = arena_printf(r->a, "%.*s%s%.*s", (int)at, part[i].p, new->text.p,
				       STR_ARG(rest));
		return true;
	}
	return field_reject(r, old, NULL,
			    "these words are not in the clean text; quote it exactly");
}

static void add_defect(struct critic_test *test, const struct seeded_defect *defect,
		       struct critic_test_case text)
{
	const int n_part = draft_parts(&text.draft);
	struct str part[FIELDS_MAX];

	for (int i = 0; i < n_part; i++)
		part[i] = span_text(text.draft.text, draft_part(&text.draft, i));
	if (!defect->old->child)
		replace(&test->reader, part, n_part, defect->old, defect->new);
	for (const struct node *old = defect->old->child; old; old = old->next)
		if (!replace(&test->reader, part, n_part, old, node_item(defect->new, old->index)))
			break;
	text.category = defect->category;
	add_text(test, defect->old->parent, text, part);
}

static void add_item(struct critic_test *test, const struct item *item)
{
	const struct job_defaults defaults = {.profile = test->profile->name};
	struct job_line *line = arena_alloc(test->reader.a, sizeof(*line));
	const int clean = test->n_text;
	struct str part[FIELDS_MAX];
	struct err err;
	int n_part;

	if (job_line_read(test->reader.a, test->profiles, &defaults, item->job, line, &err) !=
	    DEAD_NONE) {
		field_reject(&test->reader, item->clean->parent, "job", "%s", err.text);
		return;
	}
	const struct str *name = profile_parts(test->profile, &n_part);
	for (int i = 0; i < n_part; i++) {
		const struct node *given = node_get(item->clean, name[i]);

		if (!given || !given->text.n) {
			field_reject(&test->reader, item->clean, NULL, "give its `%s`", name[i].p);
			return;
		}
		part[i] = given->text;
	}
	add_text(test, item->clean, (struct critic_test_case){.job = &line->job, .clean = clean},
		 part);
	for (int i = 0; i < item->n_defect; i++)
		add_defect(test, &item->defect[i], test->text[clean]);
}

bool critic_test_read(struct arena *a, const struct profiles *profiles,
		      const struct profile *profile, const struct critic_test_case **out, int *n,
		      struct diagnostics *errors)
{
	static const struct field_row file = {"texts", &as_map,
					      LIST(struct critic_test, item, n_item),
					      .min_items = 1, .rows = critic_test_rows};
	const char *directory =
		settings_profile_path(a, profiles_settings(profiles), profile->name);
	const struct node *root =
		settings_read_yaml(a, file_path(a, directory, CRITIC_TEST_FILE), errors);
	struct critic_test test = {
		.reader = {.a = a, .errors = errors}, .profiles = profiles, .profile = profile};
	const int n_before = errors->n;
	int n_text = 0;

	if (!root || !field_read_value(&test.reader, &file, root, &test))
		return false;
	for (int i = 0; i < test.n_item; i++)
		n_text += 1 + test.item[i].n_defect;
	test.text = arena_array(a, struct critic_test_case, n_text);
	for (int i = 0; i < test.n_item; i++)
		add_item(&test, &test.item[i]);
	*out = test.text;
	*n = test.n_text;
	return errors->n == n_before;
}
