/*
 * tests/unit/core/check/test_grounding.c - runs `grounding` and `must_include` on whole emails, and
 * measures how often they err. tests/data/grounding/README.md describes the emails and their
 * formats.
 *
 * SHOW_ERRORS=1 lists the errors. With GROUNDING_EMAILS set to the path of a .jsonl file, that file
 * is measured instead of languages.jsonl.
 */
#include "check_fixture.h"

#include "base/os/file.h"
#include "core/check/value.h"

#include <glob.h>
#include <stdlib.h>

enum { ITEMS_MAX = 64, EMAIL_BYTES_MAX = 16 << 10, CORRECT = -1 };

struct job_of_email {
	struct str id;
	struct job_spec spec;
	struct str required; /* the names for must_include, as JSON; may be absent */
	struct str text;     /* with {correct|wrong|..} */
};

struct tally {
	int correct, correct_failed, derived_in_correct;
	int correct_needs_critic; /* it would fail in a profile that has none */
	int wrong, wrong_failed, wrong_derived;
};

/* The worst rates that a corpus may have, in percent. */
struct limits {
	double failed, needs_critic; /* of the correct emails */
	double missed, not_failed;   /* of the wrong figures; a derived one is not missed */
};

/* ---- one email ---- */

struct version {
	struct str text;  /* absent past the last */
	struct span span; /* of what is wrong */
};

/* Returns the correct email, or the one with wrong alternative number @chosen. */
static struct version version_of(struct str rest, int chosen, bool has_kinds)
{
	struct buf email = BUF(EMAIL_BYTES_MAX);
	struct version v = {0};
	struct str part, choices, shown, kind;
	int n = 0;

	while (str_part(&rest, "{", &part)) {
		buf_str(&email, part);
		if (!str_part(&rest, "}", &choices))
			break;
		assert_true(str_part(&choices, "|", &shown));
		while (str_part(&choices, "|", &part)) {
			if (n++ != chosen)
				continue;
			assert_true(!has_kinds || str_part(&part, ":", &kind));
			shown = part;
			v.span = (struct span){(int64_t)email.n, (int64_t)shown.n};
		}
		buf_str(&email, shown);
	}
	v.text = arena_take(arena, &email);
	return chosen < n ? v : (struct version){0};
}

static struct check_result run(const struct job_of_email *job, const char *arguments,
			       struct str text)
{
	const struct check check = check_of(arguments);
	struct checked checked = {.scratch = arena, .text = text, .derived = DERIVED_TO_CRITIC};
	struct check_result result;

	check_run(arena, &check, &job->spec, &checked, &result);
	return result;
}

static struct check_result run_must_include(const struct job_of_email *job, struct str text)
{
	if (!job->required.p)
		return (struct check_result){.status = CHECK_PASSED};
	return run(job,
		   arena_printf(arena, "\"type\": \"must_include\", \"variables\": %s",
				job->required.p)
			   .p,
		   text);
}

static bool has_certainly_failed(const struct check_result *r)
{
	return r->status == CHECK_FAILED && !r->unsure;
}

static void show_error(const struct job_of_email *job, const char *error, struct str text)
{
	if (getenv("SHOW_ERRORS"))
		print_message("%.*s: %s: %.*s\n", STR_ARG(job->id), error, STR_ARG(text));
}

static void run_correct(const struct job_of_email *job, struct str text, struct tally *t)
{
	const struct check_result grounding = run(job, "\"type\": \"grounding\"", text);
	const struct check_result required = run_must_include(job, text);
	int n_derived = 0;

	for (int i = 0; i < grounding.figures.n; i++) {
		const struct figure *f = &grounding.figures.figure[i];

		if (f->source.p)
			continue;
		n_derived++;
		show_error(job, "derived", span_text(text, f->span));
	}
	t->correct++;
	t->derived_in_correct += n_derived;
	if (grounding.status == CHECK_FAILED || has_certainly_failed(&required)) {
		t->correct_failed++;
		show_error(job, "failed", text);
	} else if (n_derived > 0 || required.status == CHECK_FAILED) {
		t->correct_needs_critic++;
	}
}

static void run_wrong(const struct job_of_email *job, struct version v, struct tally *t)
{
	const struct check_result grounding = run(job, "\"type\": \"grounding\"", v.text);
	const struct check_result required = run_must_include(job, v.text);
	bool has_failed = has_certainly_failed(&required), is_derived = false;

	for (int i = 0; i < grounding.n_span; i++)
		has_failed |= span_overlap(grounding.span[i], v.span).n > 0;
	for (int i = 0; i < grounding.figures.n; i++) {
		const struct figure *f = &grounding.figures.figure[i];

		is_derived |= !f->source.p && span_overlap(f->span, v.span).n > 0;
	}
	t->wrong++;
	if (has_failed)
		t->wrong_failed++;
	else if (is_derived)
		t->wrong_derived++;
	else
		show_error(job, "missed", span_text(v.text, v.span));
}

static void run_email(const struct job_of_email *job, bool has_kinds, struct tally *t)
{
	struct version v;

	run_correct(job, version_of(job->text, CORRECT, has_kinds).text, t);
	for (int i = 0; (v = version_of(job->text, i, has_kinds)).text.p; i++)
		run_wrong(job, v, t);
}

/* ---- a corpus ---- */

static void assert_within(const char *name, const struct tally *t, struct limits limits)
{
	const int n_missed = t->wrong - t->wrong_failed - t->wrong_derived;

	print_message("%s: of %d correct emails, %d fail and %d need the critic, for %d derived "
		      "figures; of %d wrong figures, %d fail, %d are derived and %d are missed\n",
		      name, t->correct, t->correct_failed, t->correct_needs_critic,
		      t->derived_in_correct, t->wrong, t->wrong_failed, t->wrong_derived, n_missed);
	assert_true(100.0 * t->correct_failed / t->correct <= limits.failed);
	assert_true(100.0 * t->correct_needs_critic / t->correct <= limits.needs_critic);
	assert_true(100.0 * n_missed / t->wrong <= limits.missed);
	assert_true(100.0 * (t->wrong - t->wrong_failed) / t->wrong <= limits.not_failed);
}

static struct str content_of(const char *path)
{
	struct str content;
	struct err err;

	if (file_read(arena, path, &content, &err) != ST_OK)
		fail_msg("%s", err.text);
	return content;
}

/* ---- jobs without types ---- */

static struct job_spec untyped_spec(struct str head)
{
	struct variable *variable = arena_array(arena, struct variable, ITEMS_MAX);
	struct source *source = arena_array(arena, struct source, ITEMS_MAX);
	struct str *rule = arena_array(arena, struct str, ITEMS_MAX), line, name;
	struct job_spec j = {.variable = variable, .sources = source, .constraint = rule};

	while (str_part(&head, "\n", &line)) {
		for (struct str item;
		     str_part(&line, " ; ", &item) && str_part(&item, ": ", &name);) {
			assert_non_null(item.p);
			if (str_is(name, "task"))
				j.task = item;
			else if (str_is(name, "language"))
				j.language_code = j.locale = item;
			else if (str_is(name, "source"))
				source[j.n_source++] = (struct source){STR("s"), .text = item};
			else if (str_is(name, "rule"))
				rule[j.n_constraint++] = item;
			else
				variable[j.n_variable++] = (struct variable){
					name, item,
					.type = link_occurs_in(item) ? VARIABLE_URL
								     : VARIABLE_STRING};
		}
	}
	j.language = str_is(j.language_code, "ja") ? LANG_JA : LANG_EN;
	return j;
}

static void errors_in_untyped_emails(void **state)
{
	const struct limits limits = {
		.failed = 0.3, .needs_critic = 80, .missed = 9.5, .not_failed = 93};
	struct tally t = {0};
	glob_t files;

	assert_int_equal(glob("tests/data/grounding/*.txt", 0, NULL, &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		struct str rest = content_of(files.gl_pathv[i]), head;

		for (struct job_of_email job = {0}; str_part(&rest, "\n==\n", &job.text);) {
			assert_true(str_part(&job.text, "\n>", &head) && job.text.p);
			job.spec = untyped_spec(head);
			job.id = arena_printf(arena, "%s: %.*s", files.gl_pathv[i],
					      STR_ARG(job.spec.task));
			run_email(&job, false, &t);
		}
	}
	globfree(&files);
	assert_within("untyped", &t, limits);
}

/* ---- jobs with declared types ---- */

static void add_variable(struct job_spec *spec, struct variable *variable, struct str name,
			 const struct json *declaration, const struct json *value)
{
	const struct json *members = json_get(declaration, "items"), *member;
	struct value_spec declared = {0};
	char digits[JSON_INT_BYTES];
	struct str type = {0}, key;
	struct err err;

	for (size_t i = 0; members && i < json_size(value); i++)
		for (size_t k = 0; json_member(json_item(value, i), k, &key, &member); k++)
			add_variable(spec, variable,
				     arena_printf(arena, "%.*s[%zu].%s", STR_ARG(name), i, key.p),
				     json_get(members, key.p), member);
	if (members)
		return;
	json_get_str(declaration, "type", &type);
	json_get_str(declaration, "currency", &declared.currency);
	json_get_str(declaration, "zone", &declared.zone);
	json_get_bool(declaration, "minor_units", &declared.is_minor_units);
	declared.type = str_among(type, variable_type_names);
	assert_true(spec->n_variable < ITEMS_MAX);
	variable += spec->n_variable++;
	if (!value_read(arena, &declared,
			json_kind(value) == JSON_STRING
				? json_str(value)
				: arena_str(arena, json_number(value, digits)),
			&(struct value_context){.locale = spec->locale}, variable, &err))
		fail_msg("%.*s: %s", STR_ARG(name), err.text);
	variable->name = name;
}

static void run_typed(struct str line, struct tally *t)
{
	struct variable variable[ITEMS_MAX];
	struct job_of_email job = {.spec.variable = variable};
	struct buf required = BUF(EMAIL_BYTES_MAX);
	const struct json *value;
	struct json *doc;
	struct err err;
	struct str name;

	assert_int_equal(json_read(line, &doc, &err), JSON_OK);
	json_get_str(doc, "id", &job.id);
	json_get_str(doc, "language", &job.spec.locale);
	json_get_str(doc, "task", &job.spec.task);
	assert_true(json_get_str(doc, "text", &job.text));
	for (size_t i = 0; json_member(json_get(doc, "variables"), i, &name, &value); i++)
		add_variable(&job.spec, variable, name, json_get(json_get(doc, "declare"), name.p),
			     value);
	if ((value = json_get(doc, "must_include"))) {
		json_print(value, &required);
		job.required = arena_take(arena, &required);
	}
	run_email(&job, true, t);
	json_free(doc);
}

static void measure_typed(const char *path, struct limits limits)
{
	struct str rest = str_trim(content_of(path));
	struct tally t = {0};

	for (struct str line; str_part(&rest, "\n", &line);)
		run_typed(line, &t);
	assert_within(path, &t, limits);
}

static void errors_in_typed_emails(void **state)
{
	const struct limits limits = {
		.failed = 1.1, .needs_critic = 46, .missed = 1.8, .not_failed = 27};
	const char *other = getenv("GROUNDING_EMAILS");

	measure_typed(other ? other : "tests/data/grounding/languages.jsonl", limits);
}

static void errors_in_single_spellings(void **state)
{
	const struct limits limits = {
		.failed = 0, .needs_critic = 16, .missed = 2.1, .not_failed = 54};

	measure_typed("tests/data/grounding/spellings.jsonl", limits);
}

static void errors_in_weekdays(void **state)
{
	const struct limits limits = {.failed = 0, .needs_critic = 3, .missed = 0, .not_failed = 7};

	measure_typed("tests/data/grounding/weekdays.jsonl", limits);
}

int main(void)
{
	const struct CMUnitTest tests[] = {T(errors_in_untyped_emails), T(errors_in_typed_emails),
					   T(errors_in_single_spellings), T(errors_in_weekdays)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
