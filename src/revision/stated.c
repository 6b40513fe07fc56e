/*
 * revision/stated.c - what unsent.c and outdated.c share to compare a text with a newer row.
 */
#include "private.h"

#include "base/number/decimal.h"
#include "base/text/text.h"
#include "core/job/email.h"
#include "core/job/output.h"
#include "core/job/standard.h"
#include "core/job/variables.h"
#include "core/loop/standard.h"

const struct job *revision_bind(struct arena *a, const struct profile *profile, struct str message,
				struct str today)
{
	struct job *job = arena_alloc(a, sizeof(*job));
	struct err unused;

	if (job_read(a, &(struct record){.value = message}, job, &unused) != DEAD_NONE)
		return nullptr;
	job->today = today;
	if (job_bind(a, job, profile, &unused) != DEAD_NONE)
		return nullptr;
	standard_choose(a, job, profile);
	return job;
}

struct str revision_prose(struct arena *a, const struct job *job, bool is_draft)
{
	struct buf text = BUF(SIZE_MAX / 2);

	for (int i = 0; is_draft && i < job->n_draft_part; i++)
		buf_printf(&text, "%.*s\n", STR_ARG(job->draft[i].value));
	for (int i = 0; !is_draft && i < job->spec.n_source; i++)
		buf_printf(&text, "%.*s\n", STR_ARG(job->spec.sources[i].text));
	if (!is_draft)
		buf_str(&text, job->spec.task);
	return arena_take(a, &text);
}

bool is_in_fixed_text(const struct profile *profile, const struct job *job,
		      const struct job_variable *v)
{
	int n_part;
	const struct str *part = profile_parts(profile, &n_part);

	if (!v->typed.value.n)
		return false;
	for (int i = 0; i < n_part && standard_is_used(job); i++)
		if (template_prints(standard_template(profile, job, part[i]), job, v))
			return true;
	return output_prints(profile, job, v) || email_prints(profile, job, v);
}

/* Returns the same text for equal numbers, or the absent string. */
static struct str normal_number(struct arena *a, struct str text)
{
	struct buf normal = BUF(SIZE_MAX / 2);
	struct decimal number;

	if (!decimal_read(text, &number))
		return str_c(nullptr);
	decimal_put(&number, &normal);
	return arena_take(a, &normal);
}

static bool is_number(const struct variable *v)
{
	return v->exact.p && v->type != VARIABLE_DATE && v->type != VARIABLE_DATETIME;
}

bool has_bare_value(struct arena *a, const struct answer *text, const struct variable *old,
		    const struct job *now)
{
	const struct json_node *root = fields_root(text->field, text->n_field);
	int n = 0;

	for (int i = 0; root && i < root->size; i++) {
		if (root[i].kind == JSON_BOOL && old->type == VARIABLE_BOOLEAN)
			n += str_eq(root[i].key, old->name) && str_eq(root[i].text, old->value);
		if ((root[i].kind == JSON_INT || root[i].kind == JSON_DOUBLE) && is_number(old))
			n += str_eq(normal_number(a, root[i].text), normal_number(a, old->exact));
	}
	for (const struct variable *v = now->spec.variable;
	     v < now->spec.variable + now->spec.n_variable; v++)
		n -= is_number(v) && str_eq(v->exact, old->exact);
	return n > 0;
}

int count_phrase(struct str text, struct str phrase)
{
	int n = 0;

	for (int64_t at = 0; phrase.n && (at = str_find(text, phrase, (size_t)at)) >= 0; at++)
		n += !text_in_word(text, (size_t)at) && !text_in_word(text, (size_t)at + phrase.n);
	return n;
}
