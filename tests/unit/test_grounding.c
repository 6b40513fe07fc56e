/*
 * tests/unit/test_grounding.c - runs `grounding` and `must_include` on whole emails, and measures
 * how often they err. tests/data/grounding/README.md describes the emails and their formats.
 *
 * With GROUNDING_EMAILS set to the path of a .jsonl file, it measures that file instead.
 */
#include "check_fixture.h"

#include "base/os/file.h"
#include "check/value.h"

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
	int known_failures; /* correct emails that begin with `?` */
	int wrong, wrong_failed, wrong_derived;
	int unexpected; /* misses without a `?`, and the opposite */
};

/* ---- one email ---- */

struct version {
	struct str text;  /* absent past the last */
	struct span span; /* of what is wrong */
	bool is_known_miss;
};

/* Returns the correct email, or the one with wrong alternative number @chosen. */
static struct version version_of(struct str rest, int chosen, bool has_kinds)
{
	struct buf email = BUF(EMAIL_BYTES_MAX);
	struct version v = {.is_known_miss = chosen == CORRECT && str_starts(rest, "?")};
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
			v.is_known_miss = str_starts(part, "?");
			shown = str_sub(part, v.is_known_miss, part.n);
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

/* Counts the derived figures that overlap @span. */
static int derived_in(const struct check_result *r, struct span span, struct str text)
{
	int n = 0;

	for (const struct figure *f = r->figures.figure; f && f < r->figures.figure + r->figures.n;
	     f++) {
		if (f->source.p || span_overlap(f->span, span).n == 0)
			continue;
		n++;
		if (text.p)
			print_message("\tderived: %.*s\n", STR_ARG(span_text(text, f->span)));
	}
	return n;
}

static void run_version(const struct job_of_email *job, struct version v, bool is_correct,
			struct tally *t)
{
	const struct check_result grounding = run(job, "\"type\": \"grounding\"", v.text);
	const struct check_result required = run_must_include(job, v.text);
	bool has_failed = required.status == CHECK_FAILED && !required.unsure, is_miss;

	if (is_correct) {
		is_miss = has_failed || grounding.status == CHECK_FAILED;
		t->correct++;
		t->correct_failed += is_miss;
		t->known_failures += v.is_known_miss;
		t->derived_in_correct += derived_in(&grounding, span_of(v.text, v.text),
						    getenv("SHOW_DERIVED") ? v.text : str_c(NULL));
	} else {
		const bool is_derived = derived_in(&grounding, v.span, str_c(NULL)) > 0;

		for (int i = 0; i < grounding.n_span; i++)
			has_failed |= span_overlap(grounding.span[i], v.span).n > 0;
		is_miss = !has_failed && !is_derived;
		t->wrong++;
		t->wrong_failed += has_failed;
		t->wrong_derived += !has_failed && is_derived;
	}
	if (is_miss == v.is_known_miss)
		return;
	t->unexpected++;
	if (is_correct)
		print_message("%.*s: %s: %.*s %.*s\n", STR_ARG(job->id),
			      is_miss ? "correct email failed" : "no longer fails",
			      STR_ARG(grounding.detail), STR_ARG(required.detail));
	else
		print_message("%.*s: %s: %.*s\n", STR_ARG(job->id),
			      is_miss ? "missed" : "no longer missed",
			      STR_ARG(span_text(v.text, v.span)));
}

static void run_email(const struct job_of_email *job, bool has_kinds, struct tally *t)
{
	struct version v;

	for (int i = CORRECT; (v = version_of(job->text, i, has_kinds)).text.p; i++)
		run_version(job, v, i == CORRECT, t);
}

static void print_rates(const char *name, const struct tally *t)
{
	print_message("%s: %d of %d correct emails fail (%.1f %%), with %.2f derived figures each; "
		      "of %d wrong figures, %d fail and %d are derived (%.1f %%)\n",
		      name, t->correct_failed, t->correct, 100.0 * t->correct_failed / t->correct,
		      (double)t->derived_in_correct / t->correct, t->wrong, t->wrong_failed,
		      t->wrong_derived, 100.0 * (t->wrong_failed + t->wrong_derived) / t->wrong);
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
				source[j.n_source++] = (struct source){STR("s"), item};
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

static void untyped_emails_err_only_where_marked(void **state)
{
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
	print_rates("untyped", &t);
	assert_int_equal(t.unexpected, 0);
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
	json_print(json_get(doc, "must_include"), &required);
	job.required = arena_take(arena, &required);
	run_email(&job, true, t);
	json_free(doc);
}

static void typed_emails_meet_the_targets(void **state)
{
	const char *other = getenv("GROUNDING_EMAILS");
	const char *path = other ? other : "tests/data/grounding/languages.jsonl";
	struct str rest = str_trim(content_of(path));
	struct tally t = {0};

	for (struct str line; str_part(&rest, "\n", &line);)
		run_typed(line, &t);
	print_rates(path, &t);
	assert_int_equal(t.correct_failed, t.known_failures);
	assert_true(100 * (t.wrong_failed + t.wrong_derived) >= 97 * t.wrong);
	assert_true(t.derived_in_correct < 2 * t.correct);
}

int main(void)
{
	const struct CMUnitTest tests[] = {T(untyped_emails_err_only_where_marked),
					   T(typed_emails_meet_the_targets)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
