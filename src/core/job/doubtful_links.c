/*
 * core/job/doubtful_links.c - finds the links of a draft that pass its checks, but that a customer
 * may have planted in a variable. A person must see such a draft.
 *
 * A strict check accepts only a bare domain from a variable, which may be a company's name. That is
 * the rule `copied_domain`. The lenient check of an email accepts any link from a variable, so
 * `quoted_link` picks those that are only part of a longer one, such as a comment.
 */
#include "core/job/stakes.h"

#include "base/text/text.h"
#include "core/check/grounding.h"
#include "core/job/output.h"

enum { LINKS_MAX = 10 };

struct search {
	enum stakes_code rule;
	struct checked checked; /* has the evidence, and limits the searches for phone numbers */
	struct str *found;
	int n_found;
};

static bool has_rule(const struct check *check, int n, const struct job_spec *spec,
		     enum stakes_code rule)
{
	for (const struct check *c = check; c < check + n; c++) {
		const bool is_strict = c->type->judges_links && !grounding_is_lenient(c);

		if (rule == STAKES_BY_copied_domain && is_strict)
			return true;
		if (rule == STAKES_BY_quoted_link && grounding_reviews_quoted_links(c) &&
		    check_applies(c, spec))
			return true;
	}
	return false;
}

static void trust_allowed_terms(struct evidence *evidence, const struct check *check, int n)
{
	for (int i = 0; i < n; i++) {
		const struct texts terms = grounding_allowed_terms(&check[i]);

		for (int k = 0; k < terms.n && check_applies(&check[i], evidence->spec); k++)
			evidence_add(evidence, terms.text[k], STR_OF("profile"), TRUSTED);
	}
}

/* A link may have signs at which the finder ends it. So a value is longer only if it goes on with a
 * space, or in a script that needs none. */
static bool is_wholly_link(struct arena *a, struct str value)
{
	struct link_finder finder = {a, text_trim(value), .with_phones = true};
	struct link link;

	if (!link_next(&finder, &link) || link.span.at > str_starts(finder.text, "<"))
		return false;
	for (size_t at = (size_t)span_end(link.span); at < finder.text.n; at++)
		if (finder.text.p[at] <= ' ' || finder.text.p[at] > '~')
			return false;
	return true;
}

static void trust_whole_links(struct evidence *evidence)
{
	for (struct evidence_text *t = evidence->first; t; t = t->next)
		if (t->variable && is_wholly_link(evidence->arena, t->text))
			t->trust = TRUSTED;
}

static bool is_quoted(struct search *s, const struct link *link)
{
	struct evidence *evidence = s->checked.evidence;
	struct str source = evidence_any_link_source(evidence, link);

	if (link->kind == LINK_PHONE) {
		if (check_phone_source(&s->checked, evidence->spec, link, TRUSTED).p)
			return false;
		source = check_phone_source(&s->checked, evidence->spec, link, UNTRUSTED);
	} else if (evidence_link_source(evidence, link).p ||
		   (link->kind == LINK_URL && evidence_instructs_host(evidence, link->host))) {
		return false;
	}
	return source.p && str_starts(source, "variables.");
}

static void search_text(struct search *s, struct str text)
{
	struct link_finder finder = {s->checked.scratch, text, .with_phones = true};

	for (struct link link; s->n_found < LINKS_MAX && link_next(&finder, &link);) {
		const struct str written = span_text(text, link.span);
		const bool is_doubtful =
			s->rule == STAKES_BY_quoted_link
				? is_quoted(s, &link)
				: evidence_name_source(s->checked.evidence, &link).p != nullptr;

		if (is_doubtful && !str_row(written, s->found, s->n_found))
			s->found[s->n_found++] = written;
	}
}

/* Most jobs have no link in a variable, and so need no evidence. */
static bool offers_link(struct arena *a, const struct job_spec *spec, enum stakes_code rule)
{
	for (const struct variable *v = spec->variable; v < spec->variable + spec->n_variable;
	     v++) {
		struct link_finder finder = {.arena = a, .text = v->value};

		for (struct link link; link_next(&finder, &link);)
			if (rule == STAKES_BY_quoted_link ? link.kind != LINK_EMAIL
							  : link_is_bare_domain(&link))
				return true;
	}
	return false;
}

struct texts stakes_doubtful_links(struct arena *a, const struct job *job,
				   const struct profile *profile, const struct answer *draft,
				   enum stakes_code rule)
{
	const struct job_spec *spec = &job->spec;
	const bool may_call = rule == STAKES_BY_quoted_link &&
			      (str_has(draft->text, "tel:") || str_has(draft->text, "sms:"));

	if (!has_rule(profile->check, profile->n_check, spec, rule) &&
	    !has_rule(spec->check, spec->n_check, spec, rule))
		return (struct texts){0};
	if (!may_call && !offers_link(a, spec, rule))
		return (struct texts){0};

	const struct markdown_parts parts = output_markdown_parts(a, profile, draft, nullptr);
	struct evidence *evidence = job_evidence(a, job, profile);
	struct search s = {rule,
			   {.scratch = a, .evidence = evidence},
			   .found = arena_array(a, struct str, LINKS_MAX)};

	if (rule == STAKES_BY_quoted_link)
		trust_whole_links(evidence);
	trust_allowed_terms(evidence, profile->check, profile->n_check);
	trust_allowed_terms(evidence, spec->check, spec->n_check);
	search_text(&s, draft->text);
	search_text(&s, view_of(a, draft->text, parts, VIEW_ALL).text);
	return (struct texts){s.found, s.n_found};
}
