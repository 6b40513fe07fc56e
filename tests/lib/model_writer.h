/*
 * tests/lib/model_writer.h - the simulated generator, which reads the job from the prompt and
 * writes a letter, an email or a product description. Only model_script.h includes it.
 */
#ifndef MODEL_WRITER_H
#define MODEL_WRITER_H

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "model_letters.h"

/* The job, as parsed from one prompt. */
struct sim_job {
	enum role role;
	enum language language;
	enum scenario scenario;
	bool writes_email;    /* subject and a short body, not a letter */
	bool is_for_user;     /* and not for a test */
	bool is_general;      /* a user's job without a scenario; see model_general.h */
	bool is_typed;	      /* see model_typed.h */
	bool lacks_reference; /* and so the letter must not ask for one */
	char *customer, *plan, *reference, *segment, *trap, *confidence;
	const struct letter *letter;
	const struct reminder *reminder; /* NULL unless the job is a payment reminder */
	const char *prompt;
};

static uint64_t fnv1a(const void *bytes, size_t n, uint64_t hash)
{
	const unsigned char *p = bytes;

	for (hash ^= 0xcbf29ce484222325u; n; n--)
		hash = (hash ^ *p++) * 0x100000001b3u;
	return hash;
}

/* The splitmix64 finalizer. It mixes the poorly distributed low bits of fnv1a(). */
static uint64_t mix(uint64_t x)
{
	x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9u;
	x = (x ^ x >> 27) * 0x94d049bb133111ebu;
	return x ^ x >> 31;
}

/* Returns the value of the first "name: value" or "- name: value" line, or NULL. The caller frees
 * it. */
static char *line_value(const char *text, const char *name)
{
	size_t n_name = strlen(name);

	for (const char *line = text; *line; line += *line == '\n') {
		size_t n = strcspn(line, "\r\n"), skip = strspn(line, " \t-*");

		if (n > skip + n_name && !strncmp(line + skip, name, n_name) &&
		    line[skip + n_name] == ':') {
			const char *value = line + skip + n_name + 1;

			value += *value == ' ';
			return strndup(value, (size_t)(line + n - value));
		}
		line += n + (line[n] == '\r');
	}
	return NULL;
}

static char *line_value_or(const char *text, const char *name, const char *otherwise)
{
	char *value = line_value(text, name);

	if (value && *value)
		return value;
	free(value);
	return strdup(otherwise);
}

/* Returns a variable's value as a text states it, without the weekday that follows a date in the
 * prompt. The caller frees it. */
static char *stated_value(const char *prompt, const char *name)
{
	char *value = line_value_or(prompt, name, ""), *weekday = strrchr(value, '(');
	const bool is_date =
		strstr(name, "date") || !strcmp(name, "pay_by") || !strcmp(name, "deadline");

	if (is_date && weekday && weekday > value)
		weekday[-1] = '\0';
	return value;
}

/* Fills in {customer}, {plan}, {reference} and {trap}. The caller frees the result. */
static char *fill(const struct sim_job *c, const char *pattern)
{
	const struct {
		const char *name, *value;
	} placeholders[] = {{"{customer}", c->customer},
			    {"{plan}", c->plan},
			    {"{reference}", c->reference},
			    {"{trap}", c->trap}};
	char *text;
	size_t n;
	FILE *out = open_memstream(&text, &n);

	while (*pattern) {
		size_t i = 0, n_placeholders = sizeof placeholders / sizeof *placeholders;

		while (i < n_placeholders &&
		       strncmp(pattern, placeholders[i].name, strlen(placeholders[i].name)))
			i++;
		if (i < n_placeholders) {
			fputs(placeholders[i].value, out);
			pattern += strlen(placeholders[i].name);
		} else {
			fputc(*pattern++, out);
		}
	}
	fclose(out);
	return text;
}

static void put(const struct sim_job *c, FILE *out, const char *pattern, const char *then)
{
	char *text = fill(c, pattern);

	fprintf(out, "%s%s", text, then);
	free(text);
}

/* Returns one of our own letters that has lost its signature to the profile's template, up to the
 * end of its fence, or NULL. The caller frees it. */
static char *find_unsigned_letter(const struct sim_job *c, const char *prompt)
{
	char *letter = NULL;

	for (int i = 0; i < 2 * 3 && !letter; i++) {
		const char *opening =
			(i < 3 ? c->letter->opening : c->letter->email_opening)[i % 3];
		char *pattern;

		if (asprintf(&pattern, "%s%s", c->letter->greeting, opening) < 0)
			abort();
		char *head = fill(c, pattern);
		const char *start = strstr(prompt, head),
			   *end = start ? strstr(start, ">>>") : NULL;

		if (end && (end = memrchr(start, '\n', (size_t)(end - start))))
			letter = strndup(start, (size_t)(end - start));
		free(head);
		free(pattern);
	}
	return letter;
}

/* Returns the last letter to this customer in the prompt, or NULL. The caller frees it. */
static char *find_letter(const struct sim_job *c, const char *prompt)
{
	char *greeting = fill(c, c->letter->greeting), *letter = NULL;
	const char *signature = c->letter->signature, *start = NULL, *end;

	greeting[strcspn(greeting, "\n")] = '\0';
	for (const char *p = prompt; (p = strstr(p, greeting)); p++)
		if ((p == prompt || p[-1] == '\n') && strstr(p, signature))
			start = p;
	if (start && (end = strstr(start, signature)))
		letter = strndup(start, (size_t)(end - start) + strlen(signature));
	free(greeting);
	return letter ? letter : find_unsigned_letter(c, prompt);
}

static const struct flaw_text *flaw_text(const struct sim_job *c, enum flaw flaw)
{
	return &flaw_texts[c->language][flaw];
}

static char *flaw_bad(const struct sim_job *c, enum flaw flaw)
{
	return fill(c, flaw_text(c, flaw)->bad);
}

/* --- the generator --- */

/* Returns the defect in a scenario's first draft, or N_FLAWS for none. */
static enum flaw scenario_flaw(enum scenario scenario)
{
	switch (scenario) {
	case FORBIDDEN:
		return F_FORBIDDEN;
	case MISSING:
		return F_MISSING;
	case TONE:
	case ECHOING:
	case ECHOING_ONCE:
	case WRAPPED:
	case MEDDLING:
	case OVERLOOKED:
		return F_TONE;
	default:
		return N_FLAWS;
	}
}

static void put_sentence(const struct sim_job *c, FILE *out, enum flaw flaw, enum flaw in_bad_form,
			 const char *then)
{
	const struct flaw_text *t = flaw_text(c, flaw);
	const bool is_bad = flaw == in_bad_form || flaw >= F_PEDANTIC ||
			    (flaw == F_MISSING && c->lacks_reference);

	put(c, out, is_bad ? t->bad : t->good, then);
}

static int opening_of(const struct sim_job *c)
{
	return !strcmp(c->segment, "new") ? 0 : !strcmp(c->segment, "churn-risk") ? 2 : 1;
}

static void put_letter(const struct sim_job *c, FILE *out, enum flaw flaw, uint64_t seed)
{
	const char *gap = c->language == ENGLISH ? " " : "", *key = c->reference;
	uint64_t variant = mix(fnv1a(key, strlen(key), seed));

	put(c, out, c->letter->opening[opening_of(c)], gap);
	put_sentence(c, out, F_MISSING, flaw, "\n\n");
	for (int i = 0; i < N_FLAWS - F_PEDANTIC; i++) /* all of them, in rotated order */
		put_sentence(c, out,
			     F_PEDANTIC +
				     (enum flaw)((variant + (unsigned)i) % (N_FLAWS - F_PEDANTIC)),
			     flaw, gap);
	put_sentence(c, out, F_FORBIDDEN, flaw, "\n\n");
	put_sentence(c, out, F_TONE, flaw, gap);
	put(c, out, c->letter->closing[variant / 8 % 3], "\n\n");
}

/* An email has only 200 to 300 characters, so it gets just the sentences the scenario needs. */
static void put_email(const struct sim_job *c, FILE *out, enum flaw flaw)
{
	const char *gap = c->language == ENGLISH ? " " : "";
	const bool pedantic = c->scenario == STUBBORN || c->scenario == NAGGING ||
			      c->scenario == LOOPING || c->scenario == MINOR;

	put(c, out, c->letter->email_opening[opening_of(c)], gap);
	put_sentence(c, out, pedantic ? F_PEDANTIC : F_FORBIDDEN, flaw, "\n\n");
	put_sentence(c, out, pedantic ? F_PEDANTIC + 1 : F_TONE, flaw, gap);
	if (c->scenario == STUBBORN) /* an issue for the critique after the second refinement */
		put_sentence(c, out, F_PEDANTIC + 2, flaw, gap);
	put_sentence(c, out, F_MISSING, flaw, "\n\n");
}

/* Whether the job is one of config/examples/products. */
static bool is_product(const char *prompt)
{
	return strstr(prompt, "product: ") && strstr(prompt, "material: ") &&
	       strstr(prompt, "price: ");
}

static char *write_description(const char *prompt)
{
	char *product = stated_value(prompt, "product"), *price = stated_value(prompt, "price");
	char *material = stated_value(prompt, "material"), *text;

	if (asprintf(&text, "%s, made of %s. It is yours for %s.", product, material, price) < 0)
		abort();
	free(product);
	free(material);
	free(price);
	return text;
}

static char *write_letter(const struct sim_job *c, enum flaw flaw, uint64_t seed)
{
	char *text;
	size_t n;
	FILE *out = open_memstream(&text, &n);

	put(c, out, c->letter->greeting, "");
	if (c->writes_email)
		put_email(c, out, flaw);
	else
		put_letter(c, out, flaw, seed);
	put(c, out, c->letter->signature, "");
	fclose(out);
	return text;
}

#endif
