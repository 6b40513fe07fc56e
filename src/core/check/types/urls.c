/*
 * core/check/types/urls.c - the `urls` check: requires every link to point to an allowed host.
 *
 * check/link.h defines what counts as a link. A script as a link target always fails, as does a
 * user name before the host. A `tel:` or `sms:` link has no host, so the job must have its number.
 */
#include "core/check/types.h"
#include "terms.h"

enum { HOSTS_MAX = 100 };

struct urls {
	struct texts given_host;
	struct texts host; /* allowed hosts, folded; subdomains are included */
	bool email;	   /* also check the hosts of email addresses */
	bool from_job;	   /* also allow the hosts that the job vouches for */
};

static bool is_within(struct str host, struct str domain)
{
	return str_ends(host, domain) &&
	       (host.n == domain.n || host.p[host.n - domain.n - 1] == '.');
}

/* @job is NULL unless the check has `from_job`. */
static bool is_allowed(const struct urls *urls, struct evidence *job, const struct link *link)
{
	if (link->kind != LINK_URL && link->kind != LINK_EMAIL)
		return false;
	for (int i = 0; i < urls->host.n; i++) {
		if (is_within(link->host, urls->host.text[i]))
			return true;
	}
	return job && (evidence_has_host(job, link->host) || evidence_link_source(job, link).p);
}

/* Whether a browser could take @email for the user name and host of the URL before it, as in
 * "https://good.example語@evil.example". */
static bool continues_url(struct str text, const struct link *before, const struct link *email)
{
	const struct span gap = span_between(span_end(before->host_span), email->span.at);

	if (before->kind != LINK_URL || !before->host.p)
		return false;
	for (int64_t at = gap.at; at < span_end(gap); at++) {
		if (byte_at(text, (size_t)at) <= ' ' || text.p[at] == '/')
			return false;
	}
	return true;
}

static void run_urls(struct arena *scratch, const void *args, const struct job_spec *spec,
		     struct checked *checked, struct check_result *out)
{
	const struct urls *urls = args;
	struct evidence *job = urls->from_job ? check_evidence(checked, spec) : nullptr;
	struct link_finder finder = {scratch, checked->text, .with_phones = true};
	struct quotes hosts = {0}, with_user = {0}, scripts = {0};
	bool is_certain = checked->derived == DERIVED_FAILS; /* nobody would settle a doubt */

	for (struct link link, before = {0}; link_next(&finder, &link); before = link) {
		if (link.kind == LINK_EMAIL && !urls->email &&
		    !continues_url(checked->text, &before, &link))
			continue;
		if (link.kind == LINK_PHONE && check_phone_source(checked, spec, &link, TRUSTED).p)
			continue;
		if (is_allowed(urls, job, &link) ||
		    evidence_name_source(check_evidence(checked, spec), &link).p)
			continue;
		is_certain = is_certain || !evidence_may_be_prose(check_evidence(checked, spec),
								  checked->text, &link);
		result_add_span(scratch, out, link.host_span);
		if (link.kind == LINK_WITH_USER)
			quotes_add_passage(&with_user, link.host);
		else
			quotes_add_passage(link.kind == LINK_SCRIPT ? &scripts : &hosts, link.host);
	}
	out->unsure = hosts.list.n > 0 && !is_certain;
	result_fail_quoting(scratch, out, MSG_host_not_allowed, &hosts);
	result_fail_quoting(scratch, out, MSG_link_with_user, &with_user);
	result_fail_quoting(scratch, out, MSG_script_link, &scripts);
	if (job && hosts.list.n > 0)
		result_explain_link(scratch, out, job, hosts.text[0]);
}

static bool is_host_name(struct arena *a, struct str host)
{
	struct link_finder finder = {a, .text = arena_printf(a, "https://%.*s", STR_ARG(host))};
	struct link link;

	return link_next(&finder, &link) && link.kind == LINK_URL && str_eq(link.host, host) &&
	       !str_starts(host, ".") && !str_has(host, "%") && !str_has(host, ":");
}

static void prepare_urls(struct field_reader *r, const struct node *spec, void *args)
{
	const struct node *list = node_get(spec, STR_OF("hosts"));
	struct urls *urls = args;

	urls->host = texts_fold(r, list, urls->given_host);
	for (int i = 0; i < urls->host.n; i++) {
		if (urls->host.text[i].n > 0 && !is_host_name(r->a, urls->host.text[i]))
			field_reject(r, node_item(list, i), nullptr,
				     "expected a host name such as example.com");
	}
}

/* Without the rule, a critic would take the allowed hosts for inventions. */
static struct check_message rule_urls(struct arena *a, const void *args,
				      const struct rule_context *context)
{
	const struct urls *urls = args;

	if (context->for_critic && urls->host.n == 0)
		return NO_RULE;
	return CHECK_MESSAGE(a, MSG_rule_urls, {"from_job", .number = urls->from_job},
			     {"has_hosts", .number = urls->host.n}, {"hosts", .list = &urls->host});
}

static struct str allowed_host(const void *args, int i)
{
	const struct urls *urls = args;

	return i < urls->host.n ? urls->host.text[i] : str_c(nullptr);
}

static const struct field_row urls_rows[] = {
	{"hosts", &as_text, "Allowed hosts, including their subdomains.",
	 TEXTS(struct urls, given_host), .max_items = HOSTS_MAX},
	{"from_job", &as_bool,
	 "Also allow the hosts of links in `url` variables, the task, the sources and the profile.",
	 MEMBER(struct urls, from_job), .fallback = "false"},
	{"email", &as_bool, "Also check the hosts of email addresses.", MEMBER(struct urls, email),
	 .fallback = "false"},
	{0},
};

const struct check_type check_type_urls = {
	.name = "urls",
	.about = "Requires every URL to point to an allowed host. A bare host under any "
		 "top-level domain counts as a URL. Links to javascript: or data:, and URLs "
		 "with a user name before the host, always fail. A tel: or sms: link needs a "
		 "number that the job has.",
	.arg = urls_rows,
	DEFAULTS(struct urls, .email = false),
	.prepare = prepare_urls,
	.run = run_urls,
	.only_forbids = check_always,
	.reads_data = true,
	.judges_links = true,
	.rule = rule_urls,
	.prohibits = "a link that is not allowed",
	.wanted = allowed_host,
	.needs_critic_if_unsure = true,
};
