/*
 * core/check/types/citations.c - the `citations` check: its keys, and its rule for prompts.
 */
#include "core/check/citations.h"

#include "citations_members.h"
#include "citations_prose.h"
#include "core/check/types.h"

struct citations_args {
	bool code; /* code spans and code blocks are quotations */
	struct evidence_members members;
};

static const struct evidence_members *members_of(const void *args)
{
	const struct citations_args *citations = args;

	return citations->members.quote.p ? &citations->members : nullptr;
}

static void run_citations(struct arena *scratch, const void *args, const struct job_spec *spec,
			  struct checked *checked, struct check_result *out)
{
	const struct citations_args *citations = args;

	if (citations->members.quote.p) {
		citations_check_members(scratch, &citations->members, spec, checked, out);
		return;
	}
	citations_check_prose(scratch, citations->code, spec, checked, out);
	/* A record may keep its evidence in members, which "ok" would seem to vouch for. */
	if (checked->schema && out->status == CHECK_PASSED &&
	    !(citations->code && str_has(checked->text, "`")) &&
	    citations_list(scratch, checked->text, spec).n == 0)
		result_skip(out, MSG_no_citation);
}

static struct check_message rule_members(struct arena *a, const struct evidence_members *members,
					 const struct rule_context *context)
{
	const struct job_spec *spec = context->spec;
	bool lacks_pages = context->in_full;

	for (int i = 0; i < spec->n_source; i++)
		lacks_pages |= !source_has_pages(&spec->sources[i]);
	return CHECK_MESSAGE(a, MSG_rule_evidence, {"quote", .text = members->quote},
			     {"page", .text = members->page}, {"source", .text = members->source},
			     {"for_critic", .number = context->for_critic},
			     {"has_pages", .number = context->in_full || job_spec_has_pages(spec)},
			     {"lacks_pages", .number = lacks_pages});
}

static struct check_message rule_citations(struct arena *a, const void *args,
					   const struct rule_context *context)
{
	const struct citations_args *citations = args;

	if (citations->members.quote.p)
		return rule_members(a, &citations->members, context);
	if (context->is_narrow && !context->in_full)
		return NO_RULE;
	/* A critic that did not know these forms would object to them. */
	return CHECK_MESSAGE(a, MSG_rule_citations, {"code", .number = citations->code},
			     {"for_critic", .number = context->for_critic},
			     {"has_pages", .number = job_spec_has_pages(context->spec)});
}

static void prepare_citations(struct field_reader *r, const struct node *spec, void *args)
{
	struct citations_args *citations = args;
	struct evidence_members *m = &citations->members;
	const struct node *field = node_get(spec, STR_OF("field"));

	if (!m->quote.p) {
		if (m->page.p || m->source.p)
			field_reject(r, spec, m->page.p ? "page" : "source",
				     "needs `quote`, the member that holds the quotation");
		return;
	}
	if (citations->code)
		field_reject(r, spec, "code", "set this key or quote, not both");
	if (m->source.p && (str_eq(m->source, m->quote) || str_eq(m->source, m->page)))
		field_reject(r, spec, "source", "must name a member of its own");
	if (str_eq(m->page, m->quote))
		field_reject(r, spec, "page", "must name a member of its own");
	if (field && field->kind != NODE_NULL && !json_path_read(r->a, field->text, &m->items))
		field_reject(r, spec, "field", "expected a path such as obligations[]");
}

static const struct field_row citations_rows[] = {
	{"code", &as_bool,
	 "Also treat code spans and code blocks as quotations, except for plain names and "
	 "`suggestion` blocks.",
	 MEMBER(struct citations_args, code), .fallback = "false"},
	{"quote", &as_text,
	 "In a typed output, the member that holds a quotation, in each item that `field` selects "
	 "or else in the root. The check then verifies these members instead of prose.",
	 MEMBER(struct citations_args, members.quote), CHARACTERS(PATH_CHARACTERS_MAX)},
	{"page", &as_text,
	 "The member that holds the page of the quotation, or null for a source without pages.",
	 MEMBER(struct citations_args, members.page), CHARACTERS(PATH_CHARACTERS_MAX)},
	{"source", &as_text,
	 "The member that holds the id of the quoted source. Without it, any source may have the "
	 "quotation.",
	 MEMBER(struct citations_args, members.source), CHARACTERS(PATH_CHARACTERS_MAX)},
	{0},
};

const struct check_type check_type_citations = {
	.name = "citations",
	.about = "Requires every source id and page cited in brackets to exist, and every "
		 "quotation of three or more words that a citation follows to be in that source, "
		 "on that page. With `quote`, it verifies the members of a typed output.",
	.arg = citations_rows,
	DEFAULTS(struct citations_args, .code = false),
	.prepare = prepare_citations,
	.run = run_citations,
	.evidence_members = members_of,
	.view = VIEW_CODE,
	.rule = rule_citations,
	.needs_data = true,
	.can_be_narrow = true,
	.needs_sources = true,
};
