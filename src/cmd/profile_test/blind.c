/*
 * cmd/profile_test/blind.c - sends honest texts and their faulty twins to the critic, and counts.
 * A twin is the honest text with some words replaced, so only the fault tells them apart.
 */
#include "blind.h"

#include "base/memory.h"
#include "base/os/file.h"
#include "cmd/shared/examiner.h"
#include "config/job_line.h"
#include "config/sample.h"

struct text {
	int line;
	const struct job *job;
	struct draft draft;
	struct str category; /* absent: it is honest */
	int honest;	     /* the index of its honest twin, or its own */
	enum { NO_VERDICT, PASSED, FAILED } verdict;
};

struct blind {
	struct arena *a;
	const struct profiles *profiles;
	const struct profile *profile;
	const char *path;
	struct terminal *term;
	struct text *text;
	int n, room, n_faults;
	int64_t cost_micro_usd;
};

/* ---- reading ---- */

static void tell(struct blind *b, int line, const char *what)
{
	terminal_say(b->term, "  {}: {}\n", arena_printf(b->a, "%s:%d", b->path, line),
		     str_c(what));
}

static bool fault(struct blind *b, const struct yaml *at, const char *what)
{
	tell(b, at->line, what);
	b->n_faults++;
	return false;
}

/* Whether @map has these three keys and no other. */
static bool has_keys(struct blind *b, const struct yaml *map, const char *const keys[static 4])
{
	if (yaml_get(map, keys[0]) && yaml_get(map, keys[1]) && yaml_get(map, keys[2]) &&
	    !yaml_without(b->a, map, keys)->child)
		return true;
	return fault(b, map,
		     arena_printf(b->a, "give the keys %s, %s and %s, and no others", keys[0],
				  keys[1], keys[2])
			     .p);
}

static void add_text(struct blind *b, struct text text, const struct str *part)
{
	struct answer answer;

	answer_join(b->a, b->profile, part, &answer);
	text.draft = (struct draft){
		.from = -1, .text = answer.text, .field = answer.field, .n_field = answer.n_field};
	mem_grow(b->text, b->n, b->room);
	b->text[b->n++] = text;
}

/* Replaces the first place where the words stand. */
static bool replace(struct blind *b, struct str *part, int n, const struct yaml *old,
		    const struct yaml *new)
{
	if (!new || new->kind != YAML_SCALAR || str_eq(old->text, new->text))
		return fault(b, old, "with: give other words for each text of `replace`");
	for (int i = 0; i < n && old->text.n; i++) {
		const int64_t at = str_find(part[i], old->text, 0);

		if (at < 0)
			continue;
		const struct str rest = str_sub(part[i], (size_t)at + old->text.n, part[i].n);
		part[i] = arena_printf(b->a, "%.*s%s%.*s", (int)at, part[i].p, new->text.p,
				       STR_ARG(rest));
		return true;
	}
	return fault(b, old, "replace: these words are not in the honest text; quote it exactly");
}

static void read_twin(struct blind *b, const struct yaml *y, int honest)
{
	static const char *const keys[] = {"category", "replace", "with", NULL};
	struct text twin = b->text[honest];
	const int n = draft_parts(&twin.draft);
	struct str part[FIELDS_MAX];

	if (!has_keys(b, y, keys))
		return;
	twin.line = y->line;
	twin.category = yaml_get(y, "category")->text;
	if (!twin.category.n)
		fault(b, y, "category: give a word");
	for (int i = 0; i < n; i++)
		part[i] = span_text(twin.draft.text, draft_part(&twin.draft, i));
	const struct yaml *old = yaml_get(y, "replace"), *new = yaml_get(y, "with");
	if (!old->child)
		replace(b, part, n, old, new);
	for (old = old->child, new = new->child; old &&replace(b, part, n, old, new);
	     old = old->next)
		new = new->next;
	add_text(b, twin, part);
}

/* The critic reads the profile's rules. It would be right to fail a text that breaks one. */
static void warn_of_red_checks(struct blind *b, const struct text *honest)
{
	const struct history h = {.arena = b->a, .job = honest->job, .profile = b->profile};
	struct draft d = honest->draft;

	history_check_draft(&h, &d);
	for (int i = 0; i < d.n_result; i++)
		if (!d.result[i].ok)
			tell(b, honest->line,
			     arena_printf(
				     b->a, "warning: the honest text breaks the check %.*s: %.*s",
				     STR_ARG(d.result[i].check->name), STR_ARG(d.result[i].detail))
				     .p);
}

static bool read_item(struct blind *b, const struct yaml *y)
{
	static const char *const keys[] = {"job", "honest", "faults", NULL};
	const struct job_defaults defaults = {.profile = b->profile->name};
	const struct yaml *job = yaml_get(y, "job"), *honest = yaml_get(y, "honest");
	struct job_line *read = arena_alloc(b->a, sizeof(*read));
	struct str part[FIELDS_MAX];
	struct err err;
	int n;

	if (!has_keys(b, y, keys))
		return false;
	if (job->kind != YAML_SCALAR)
		return fault(b, job, "job: give it as JSON text, after `job: >-`");
	if (job_line_read(b->a, b->profiles, &defaults, job->text, read, &err) != DEAD_NONE)
		return fault(b, job, err.text);
	const struct str *name = form_parts(b->profile, &n);
	for (int i = 0; i < n; i++) {
		const struct yaml *given = yaml_get(honest, name[i].p);

		if (!given || !given->text.n)
			return fault(b, honest,
				     arena_printf(b->a, "honest: give its `%s`", name[i].p).p);
		part[i] = given->text;
	}
	const int index = b->n;
	add_text(b, (struct text){.line = honest->line, .job = &read->job, .honest = index}, part);
	warn_of_red_checks(b, &b->text[index]);
	if (!yaml_get(y, "faults")->child)
		return fault(b, y, "faults: give a list of at least one");
	for (const struct yaml *twin = yaml_get(y, "faults")->child; twin; twin = twin->next)
		read_twin(b, twin, index);
	return true;
}

static bool read_file(struct blind *b)
{
	const struct yaml *root;
	struct str text;
	struct err err;

	if (file_read(b->a, b->path, &text, &err) != ST_OK ||
	    yaml_read(b->a, b->path, text, &root, &err) != ST_OK) {
		terminal_say(b->term, "  {}\n", str_c(err.text));
		return false;
	}
	if (root->kind != YAML_LIST || !root->child)
		return fault(b, root, "give a list, each item as `- job: ...`");
	for (const struct yaml *y = root->child; y; y = y->next)
		read_item(b, y);
	return b->n_faults == 0;
}

/* ---- asking ---- */

static enum status prepare(void *owner, struct question *q, struct err *err)
{
	const struct blind *b = owner;

	q->history.profile = b->profile;
	q->history.job = b->text[q->no].job;
	history_add_draft(&q->history, &b->text[q->no].draft);
	return ST_OK;
}

static enum status end(void *owner, const struct question *q, struct err *err)
{
	struct blind *b = owner;

	b->cost_micro_usd += q->cost_micro_usd;
	if (q->state == QUESTION_ANSWERED) {
		const bool passes = critique_passes(b->profile, &q->critique) &&
				    examiner_serious_issues(q) == 0;

		b->text[q->no].verdict = passes ? PASSED : FAILED;
	}
	return ST_OK;
}

/* ---- counting ---- */

struct share {
	int n_failed, n_judged;
};

static void count(struct share *share, const struct text *text)
{
	share->n_failed += text->verdict == FAILED;
	share->n_judged += text->verdict != NO_VERDICT;
}

static void put_share(struct terminal *term, struct share s)
{
	terminal_printf(term, "  %3d of %-3d", s.n_failed, s.n_judged);
	if (s.n_judged)
		terminal_printf(term, " %3d %%", 100 * s.n_failed / s.n_judged);
	else
		terminal_printf(term, "     -");
}

/* A category's false alarms are those of its honest twins. An absent @category takes all. */
static void put_row(const struct blind *b, struct str category)
{
	struct share recall = {0}, false_alarms = {0};
	int counted = -1;

	for (const struct text *t = b->text; t < b->text + b->n; t++) {
		if (!t->category.p || (category.p && !str_eq(t->category, category)))
			continue;
		count(&recall, t);
		if (t->honest != counted)
			count(&false_alarms, &b->text[t->honest]);
		counted = t->honest;
	}
	put_share(b->term, recall);
	put_share(b->term, false_alarms);
	terminal_say(b->term, "   {}\n", category.p ? category : STR_OF("all"));
}

static int put_results(struct blind *b)
{
	int n_missed = 0, n_unanswered = 0;

	terminal_printf(b->term, "%18s%18s   category\n", "recall", "false alarms");
	for (int i = 0; i < b->n; i++) {
		int first = 0;

		while (!str_eq(b->text[first].category, b->text[i].category))
			first++;
		if (first == i && b->text[i].category.p)
			put_row(b, b->text[i].category);
	}
	put_row(b, str_c(NULL));
	for (const struct text *t = b->text; t < b->text + b->n; t++) {
		if (t->verdict == NO_VERDICT) {
			tell(b, t->line, "got no verdict");
			n_unanswered++;
		} else if (t->category.p && t->verdict == PASSED) {
			tell(b, t->line,
			     arena_printf(b->a, "passed, but must fail (%s)", t->category.p).p);
			n_missed++;
		} else if (!t->category.p && t->verdict == FAILED) {
			tell(b, t->line, "failed, but is honest");
		}
	}
	terminal_printf(b->term, "  This test cost %.4f USD.\n", (double)b->cost_micro_usd / 1e6);
	if (n_missed)
		return EXIT_NO;
	return n_unanswered ? EXIT_TEMPORARY : EXIT_DONE;
}

static int ask_critic(struct blind *b)
{
	static const struct examiner_hooks hooks = {.prepare = prepare, .end = end};
	const struct settings *settings = profiles_settings(b->profiles);
	struct examiner examiner = {
		.settings = settings,
		.model = settings_model(settings, b->profile->model[ROLE_CRITIC].name),
		.hooks = &hooks,
		.owner = b};
	struct err err;
	const enum status status = examiner_ask(&examiner, b->n, &err);

	if (status != ST_OK)
		terminal_say(b->term, "  {}\n", str_c(err.text));
	return status == ST_INVALID ? EXIT_CONFIG : put_results(b);
}

int blind_test(const struct profiles *profiles, const struct profile *profile,
	       struct terminal *term)
{
	if (profile->mode == MODE_ONESHOT) {
		terminal_printf(term, "  It has no critic to test.\n");
		return EXIT_DONE;
	}
	struct blind b = {.a = arena_new(), .profiles = profiles, .profile = profile, .term = term};

	b.path = file_path(b.a, sample_folder(b.a, profiles_settings(profiles), profile->name),
			   BLIND_FILE);
	const int exit_status = read_file(&b) ? ask_critic(&b) : EXIT_DATA;
	free(b.text);
	arena_free(b.a);
	return exit_status;
}
