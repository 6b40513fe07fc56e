/*
 * mapping/opt_out.c - finds the campaign and the addresses of a row that has opted out.
 */
#include "mapping/opt_out.h"

#include "core/job/content.h"
#include "core/job/email.h"
#include "core/job/output.h"
#include "core/job/variables.h"

bool opt_out_is_tested(const struct profile *profile)
{
	for (int i = 0; profile->input && i < profile->input->n_filter; i++)
		if (profile->input->filter[i].role == FILTER_OPTS_OUT)
			return true;
	return false;
}

struct str opt_out_campaign(const struct profile *profile, struct str source)
{
	if (profile->campaign.p)
		return profile->campaign;
	return source.n && profile->once_per != ONCE_PER_BATCH ? source : profile->name;
}

struct search {
	struct arena *a;
	struct str variable;
	struct buf lines;
};

static void add_addresses(struct search *search, struct str cell)
{
	const struct value_spec spec = {.type = VARIABLE_EMAIL};
	struct variable read;
	struct err unused;

	for (struct str address; value_next_address(&cell, &address);)
		if (value_read(search->a, &spec, address, &(struct value_context){0}, &read,
			       &unused))
			buf_printf(&search->lines, "%s%.*s", search->lines.n ? "\n" : "",
				   STR_ARG(read.value));
}

static void visit(void *owner, struct str name, struct str text)
{
	struct search *search = owner;

	if (variable_is_named(name, search->variable))
		add_addresses(search, text);
}

struct str opt_out_recipients(struct arena *a, const struct profile *profile, struct str message,
			      struct job *job)
{
	struct search search = {a, .lines = BUF(MESSAGE_BYTES_MAX)};
	struct str to = profile->send ? profile->send->to : str_c(nullptr);
	struct placeholder placeholder;
	const enum dead_reason unused =
		job_read(a, &(struct record){.value = message}, job, nullptr);

	(void)unused;
	variables_select(a, job, profile);
	if (!profile->send) {
		add_addresses(&search, job->data_subject);
	} else if (placeholder_next(&to, &placeholder)) {
		struct json *variables = json_or_null(job->originals);

		search.variable = placeholder.name;
		content_leaves(a, variables, visit, &search);
		json_free(variables);
	}
	const struct str lines = arena_take(a, &search.lines);

	return lines.n ? lines : str_c(nullptr);
}

struct str opt_out_addresses(struct arena *a, const struct profile *profile, struct str message)
{
	struct job unused;

	return opt_out_recipients(a, profile, message, &unused);
}
