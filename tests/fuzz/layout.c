/*
 * tests/fuzz/layout.c - validates arbitrary layouts of emails, and fills in those that are valid.
 */
#include "../lib/fuzz.h"
#include "../lib/loop_case.h"

#include "core/job/email.h"
#include "core/job/email/html.h"

#define MARK "zq7" /* each value has it, and no layout may */
#define BODY "Body-" MARK

static const struct str layouts[] = {
	STR("<!DOCTYPE html>\n<html lang=\"{{lang}}\" dir='{{dir}}'>\n<title>{{subject}}</title>\n"
	    "<style>p { text-align: {{align}} }</style>\n<td>{{body}}</td>\n"),
	STR("<p>For {{name}}</p>\n<p title=\"{{note}}\">{{ note }}</p>\n{{body}}\n"
	    "<!--[if mso]><table><![endif]-->\n<p\n class=a>{{name}}\n</p>"),
	STR("{{body}}\n<a href=\"{{url}}\">Pay</a>\n<a href='https://a.example/{{name}}?n={{note}}'>"
	    "x</a>\n<img alt='{{name}}' src=\"https://a.example/{{email}}\">\n"),
	STR("<textarea>\n</textarea><svg><a href=\"x\"></svg>\n<a href=\"mailto:{{email}}\"\n"
	    "title=\"{{name}}\">{{name}}</a>{{body}}<script>\n</script>"),
};

static const char *const tokens[] = {
	"\n", "\n",   "<",	  ">",	      "\"",	  "'",		 "=",
	"/",  "<!--", "-->",	  "<style>",  "</style>", "</title>",	 "<a href=\"",
	"{{", "}}",   "{{name}}", "{{note}}", "{{url}}",  "{{subject}}", "{{dir}}"};

static const char profile_patch[] =
	"{\"checks\": [], \"fields\": [\"subject\", \"body\"], \"variables\": ["
	"{\"name\": \"email\", \"type\": \"email\"}, {\"name\": \"name\", \"type\": \"string\"}, "
	"{\"name\": \"note\", \"type\": \"string\", \"optional\": true}, "
	"{\"name\": \"url\", \"type\": \"url\", \"optional\": true}], "
	"\"send\": {\"from\": \"a@acme.com\", \"to\": \"{{email}}\", \"layout\": \"{{body}}\"}}";

/* Returns the HTML for a job whose strings end with @ending, or else the absent string. */
static struct str fill(struct fuzz *f, const struct profile *profile, const char *ending,
		       bool has_optional)
{
	const char *optional = arena_printf(f->a,
					    ", \"note\": \"" MARK "%s\", "
					    "\"url\": \"https://a.example/" MARK "\"",
					    ending)
				       .p;
	const struct record record = {
		.value = arena_printf(f->a,
				      "{\"id\": \"j\", \"profile\": \"p\", \"task\": \"Write.\", "
				      "\"variables\": {\"email\": \"" MARK "@a.example\", "
				      "\"name\": \"" MARK "%s\"%s}}",
				      ending, has_optional ? optional : "")};
	struct answer output;
	struct email email;
	struct job job;
	struct err err;

	FUZZ_TRUE(f, job_read(f->a, &record, &job, &err) == DEAD_NONE);
	if (job_bind(f->a, &job, profile, &err) != DEAD_NONE)
		return str_c(NULL);
	answer_join(f->a, profile, (struct str[]){STR(MARK), STR(BODY)}, &output);
	FUZZ_TRUE(f, email_compose(f->a, profile, &job, &output, &email, &err));
	return email.html;
}

/* Whichever lines were left out, the body is there, and each value is in a safe place. */
static void check_places(struct fuzz *f, struct str html)
{
	struct html_scanner scanner = {.rest = html};
	int n_body = 0;

	FUZZ_TRUE(f, text_is_utf8(html));
	for (struct html_part part; html_next(&scanner, &part);) {
		n_body += part.place == HTML_TEXT && str_has(part.text, BODY);
		if (!str_has(part.text, MARK))
			continue;
		FUZZ_TRUE(f, part.place <= HTML_URL);
		if (part.place == HTML_URL)
			FUZZ_TRUE(f, str_starts(part.text, "http") ||
					     str_starts(part.text, "mailto:") ||
					     str_starts(part.text, "tel:"));
	}
	FUZZ_TRUE(f, n_body == 1);
}

static void fill_layout(struct fuzz *f)
{
	struct str layout = fuzz_mutate(f, layouts, sizeof(layouts) / sizeof(*layouts));
	struct err err;

	for (int n = fuzz_draw(f, 3); n > 0; n--)
		f->input = layout = fuzz_splice(f, layout, (size_t)fuzz_draw(f, (int)layout.n + 1),
						0, str_c(FUZZ_PICK(f, tokens)));

	/* Reading the file rejects the first two. */
	if (!text_is_utf8(layout) || memchr(layout.p, '\0', layout.n) || str_has(layout, MARK))
		return;
	const struct str base = case_file(f->a, "tests/data/profile.json");
	struct profile profile = *case_profile(f->a, case_patch(f->a, base, STR_OF(profile_patch)));
	struct send_rules send = *profile.send;

	send.layout = layout;
	profile.send = &send;
	if (!email_validate_layout(&profile, &err)) {
		FUZZ_TRUE(f, *err.text && text_is_utf8(str_c(err.text)));
		return;
	}
	for (int has_optional = 0; has_optional < 2; has_optional++) {
		const struct str plain = fill(f, &profile, "", has_optional);
		const struct str hostile = fill(f, &profile, " \\\" ' > x < y", has_optional);

		/* Only a mutation may make a layout reject these values. */
		for (size_t i = 0; i < sizeof(layouts) / sizeof(*layouts); i++)
			FUZZ_TRUE(f, !str_eq(layout, layouts[i]) || (plain.p && hostile.p));
		if (plain.p)
			check_places(f, plain);
		/* This does not rely on our scanner: a value adds no character of markup. */
		for (const char *c = "<>\"'"; plain.p && hostile.p && *c; c++)
			FUZZ_TRUE(f, str_count(plain, *c) == str_count(hostile, *c));
	}
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {{"layouts", fill_layout, 10000}};

	return FUZZ_MAIN(tests);
}
