/*
 * io/config/critic_test.c - reads and writes critic-test.yaml. Each defect is seeded by replacing a
 * few words of the clean draft, so the two drafts differ only in that defect.
 */
#include "io/config/critic_test.h"

#include "base/os/file.h"
#include "base/schema/yaml.h"
#include "core/check/schema.h"
#include "core/job/values.h"
#include "core/loop/answer.h"
#include "core/loop/format.h"
#include "io/config/job_line.h"

enum { ENTRY_BYTES_MAX = 64 * MESSAGE_BYTES_MAX };

const char *const case_decision_names[] = {"none", "approved", "read", "corrected", nullptr};

struct seeded_defect {
	struct str category, reason;
	const struct node *old, *new;
	bool is_generated, is_extra;
};

struct item {
	struct str job;
	enum case_decision decision;
	const struct node *clean;
	const struct str *calculation;
	const struct seeded_defect *defect;
	int n_calculation, n_defect;
};

/* clang-format off */
static const struct field_row defect_rows[] = {
	{"category", &as_text, "Category under which the result is reported.",
	 MEMBER(struct seeded_defect, category), .required = true},
	{"replace", &as_node, "String, or list of strings, to replace in the clean draft.",
	 MEMBER(struct seeded_defect, old), .required = true},
	{"with", &as_node, "Replacement string, or list of strings.",
	 MEMBER(struct seeded_defect, new), .required = true},
	{"reason", &as_text, "Why it is a defect.", MEMBER(struct seeded_defect, reason)},
	{"generated", &as_bool, "Missing this defect does not fail the test by itself.",
	 MEMBER(struct seeded_defect, is_generated), .fallback = "false"},
	{"extra", &as_bool, "Catching this defect does not make up for missing most of the others.",
	 MEMBER(struct seeded_defect, is_extra), .fallback = "false"},
	{0},
};

const struct field_row critic_test_rows[] = {
	{"job", &as_text, "Job as a JSON string, which needs no private values.",
	 MEMBER(struct item, job), .required = true},
	{"decision", &as_choice,
	 "What a person did with this text of a batch. With `corrected`, only its defects are "
	 "tested.",
	 MEMBER(struct item, decision), .choices = case_decision_names, .fallback = "none"},
	{"clean", &as_node,
	 "Draft that must pass: a map of its fields or with the single key `text`, or a typed "
	 "value.",
	 MEMBER(struct item, clean), .required = true},
	{"calculations", &as_text, "The draft's formulas, each as `figure = formula`.",
	 LIST(struct item, calculation, n_calculation), .max_items = CALCULATIONS_MAX},
	{"defects", &as_map, "Defects to seed, each into a separate copy of the draft.",
	 LIST(struct item, defect, n_defect), .required = true, .rows = defect_rows},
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

const char *critic_test_path(struct arena *a, const struct profiles *profiles,
			     const struct profile *profile)
{
	return file_path(a, settings_profile_path(a, profiles_settings(profiles), profile->name),
			 CRITIC_TEST_FILE);
}

struct str critic_test_scope(const struct draft *draft, struct str *old, struct str *new)
{
	for (const struct field *f = draft->field; f < draft->field + draft->n_field; f++) {
		const struct str label = str_sub(*old, 0, f->name.n + strlen(": "));

		if (!f->node || json_node_is_container(f->node) || !str_starts(label, f->name.p) ||
		    !str_is(str_sub(label, f->name.n, label.n), ": "))
			continue;
		*old = str_sub(*old, label.n, old->n);
		if (str_common_head(*new, label) == label.n)
			*new = str_sub(*new, label.n, new->n);
		return field_text(f, draft->text);
	}
	return draft->text;
}

struct seed {
	int part_no;
	struct str old, new;
};

static struct str seed_part(struct arena *a, const void *owner, struct str text, int no)
{
	const struct seed *seed = owner;
	const int64_t at = no == seed->part_no ? str_find(text, seed->old, 0) : -1;

	return at < 0 ? text
		      : arena_printf(a, "%.*s%.*s%.*s", (int)at, text.p, STR_ARG(seed->new),
				     STR_ARG(str_sub(text, (size_t)at + seed->old.n, text.n)));
}

bool critic_test_seed(struct arena *a, const struct profile *profile, struct draft *draft,
		      struct str old, struct str new)
{
	struct answer answer = answer_of_draft(draft);
	struct seed seed = {0, old, new};
	const struct span scope =
		span_of(draft->text, critic_test_scope(draft, &seed.old, &seed.new));

	for (; seed.part_no < draft_parts(draft); seed.part_no++) {
		const struct str text =
			draft->n_field ? field_text(&draft->field[seed.part_no], draft->text)
				       : draft->text;
		const int64_t at = draft_part(draft, seed.part_no).at;

		if (at >= scope.at && at < span_end(scope) && str_find(text, seed.old, 0) >= 0)
			break;
	}
	if (seed.part_no < draft_parts(draft))
		answer = answer_edit_parts(a, &answer, seed_part, &seed);
	else if (profile->schema && str_find(draft_body(draft), old, 0) >= 0)
		answer = answer_of_json(
			a, profile->schema,
			seed_part(a, &(struct seed){0, old, new}, draft_body(draft), 0));
	else
		return false;
	answer.calculations = draft->calculations;
	*draft = draft_of_answer(&answer);
	return true;
}

bool critic_test_fits(const struct profile *profile, const struct draft *draft)
{
	return !profile->schema || schema_accepts(profile->schema, draft_root(draft));
}

/* ---- reading ---- */

static void add_text(struct critic_test *test, const struct node *node,
		     struct critic_test_case text)
{
	text.location = arena_printf(test->reader.a, "%s:%d", node->source->name, node->line).p;
	test->text[test->n_text++] = text;
}

/* Returns false after reporting an error. */
static bool replace(struct critic_test *test, struct draft *draft, const struct node *old,
		    const struct node *new)
{
	struct field_reader *r = &test->reader;

	if (!new || !new->text.p || str_eq(old->text, new->text))
		return field_reject(r, old, nullptr, "give other words for it in `with`");
	return critic_test_seed(r->a, test->profile, draft, old->text, new->text) ||
	       field_reject(r, old, nullptr,
			    "these words are not in the clean draft; quote it exactly");
}

static void add_defect(struct critic_test *test, const struct seeded_defect *defect,
		       struct critic_test_case text)
{
	const struct draft clean = text.draft;

	if (!defect->old->child)
		replace(test, &text.draft, defect->old, defect->new);
	for (const struct node *old = defect->old->child; old; old = old->next)
		if (!replace(test, &text.draft, old, node_item(defect->new, old->index)))
			break;
	if (critic_test_fits(test->profile, &clean) &&
	    !critic_test_fits(test->profile, &text.draft))
		field_reject(&test->reader, defect->new, nullptr,
			     "this breaks output_schema, so no critic would see the draft; "
			     "seed a value that is valid but wrong");
	text.category = defect->category;
	text.reason = defect->reason;
	text.is_generated = defect->is_generated;
	text.is_extra = defect->is_extra;
	add_text(test, defect->old->parent, text);
}

/* They count as older than the text, because a seeded defect may replace their results. */
static struct calculations calculations_of(struct arena *a, const struct item *item)
{
	struct calculation *all = arena_array(a, struct calculation, item->n_calculation);

	for (int i = 0; i < item->n_calculation; i++) {
		struct str formula = item->calculation[i], figure;

		str_part(&formula, "=", &figure);
		all[i] = (struct calculation){arena_str(a, str_trim(figure)),
					      arena_str(a, str_trim(formula)), .age = 1};
	}
	return (struct calculations){item->n_calculation > 0, all, .n = item->n_calculation};
}

static void add_item(struct critic_test *test, const struct item *item)
{
	const struct job_defaults defaults = {.profile = test->profile->name, .is_test_case = true};
	struct arena *a = test->reader.a;
	struct job_line *line = arena_alloc(a, sizeof(*line));
	const int clean = test->n_text;
	struct str part[FIELDS_MAX];
	struct answer answer;
	struct err err;
	int n_part;

	if (job_line_read(a, test->profiles, &defaults, item->job, line, &err) != DEAD_NONE) {
		field_reject(&test->reader, item->clean->parent, "job", "%s", err.text);
		return;
	}
	const struct str *name = profile_parts(test->profile, &n_part);
	if (test->profile->schema)
		part[0] = node_to_value(a, item->clean);
	for (int i = 0; i < n_part && !test->profile->schema; i++) {
		const struct node *given = node_get(item->clean, name[i]);

		if (!given || !given->text.n) {
			field_reject(&test->reader, item->clean, nullptr, "give its `%s`",
				     name[i].p);
			return;
		}
		part[i] = given->text;
	}
	answer_join(a, test->profile, part, &answer);
	answer.calculations = calculations_of(a, item);
	add_text(test, item->clean,
		 (struct critic_test_case){.message = item->job,
					   .job = &line->job,
					   .draft = draft_of_answer(&answer),
					   .clean = clean,
					   .decision = item->decision});
	if (!critic_test_fits(test->profile, &test->text[clean].draft))
		field_reject(&test->reader, item->clean, nullptr,
			     "it breaks output_schema; `draftmill check text` shows where");
	for (int i = 0; i < item->n_defect; i++)
		add_defect(test, &item->defect[i], test->text[clean]);
}

bool critic_test_read(struct arena *a, const struct profiles *profiles,
		      const struct profile *profile, struct critic_test_case **out, int *n,
		      struct diagnostics *errors)
{
	static const struct field_row file = {"texts", &as_map,
					      LIST(struct critic_test, item, n_item),
					      .min_items = 1, .rows = critic_test_rows};
	const struct node *root =
		settings_read_yaml(a, critic_test_path(a, profiles, profile), errors);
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

/* ---- writing ---- */

static void put_clean(struct arena *a, struct json_out *o, const struct profile *profile,
		      const struct draft *draft)
{
	const struct calculation *calculation = draft->calculations.item;
	int n;
	const struct str *name = profile_parts(profile, &n);

	if (profile->schema) {
		json_put_raw(o, "clean", draft_body(draft));
	} else {
		json_open(o, "clean", '{');
		for (int i = 0; i < n; i++)
			json_put_pair(o, name[i], span_text(draft->text, draft_part(draft, i)));
		json_close(o, '}');
	}
	if (draft->calculations.n == 0)
		return;
	json_open(o, "calculations", '[');
	for (int i = 0; i < draft->calculations.n; i++)
		json_put_str(o, nullptr,
			     arena_printf(a, "%.*s = %.*s", STR_ARG(calculation[i].figure),
					  STR_ARG(calculation[i].formula)));
	json_close(o, ']');
}

struct str critic_test_entry(struct arena *a, const struct profile *profile,
			     const struct critic_test_case *text, int n, int clean)
{
	struct buf json = BUF(ENTRY_BYTES_MAX), yaml = BUF(ENTRY_BYTES_MAX);
	struct json_out o = {.buf = &json};
	struct json *entry;
	struct err err;

	json_open(&o, nullptr, '[');
	json_open(&o, nullptr, '{');
	json_put_str(&o, "job", text[clean].message);
	if (text[clean].decision != CASE_NONE)
		json_put_str(&o, "decision", str_c(case_decision_names[text[clean].decision]));
	put_clean(a, &o, profile, &text[clean].draft);
	json_open(&o, "defects", '[');
	for (const struct critic_test_case *t = text; t < text + n; t++) {
		if (t->clean != clean || !t->category.p)
			continue;
		json_open(&o, nullptr, '{');
		json_put_str(&o, "category", t->category);
		json_put_str(&o, "replace", t->old);
		json_put_str(&o, "with", t->new);
		json_put_optional(&o, "reason", t->reason);
		json_put_bool(&o, "generated", true);
		if (t->is_extra)
			json_put_bool(&o, "extra", true);
		json_close(&o, '}');
	}
	buf_puts(&json, "]}]");
	if (json_read_exact(arena_take(a, &json), &entry, &err) != JSON_OK)
		BUG("a test case is not JSON: %s", err.text);
	yaml_write(entry, &yaml);
	json_free(entry);
	return arena_take(a, &yaml);
}
