/*
 * check/types/urls.c - the `urls` check: requires every link to point to an allowed host.
 *
 * check/link.h defines what counts as a link. A script as a link target always fails, as does a
 * user name before the host.
 */
#include "check/types.h"

/* BYTE_WORK pays for the search for the first link, which runs before the budget is checked. */
enum { BYTE_WORK = 1, URL_WORK = 500, HOST_WORK = 16 };
enum { HOSTS_MAX = 100, NAMED_MAX = 5 };

struct urls {
	struct texts given_host;
	struct texts host; /* allowed hosts, folded; subdomains are included */
	bool email;	   /* also check the hosts of email addresses */
	bool from_job;	   /* also allow the hosts that the job vouches for */
};

static const char *const remarks[] = {
	[LINK_URL] = "",
	[LINK_EMAIL] = " (of an email address)",
	[LINK_WITH_USER] = " (a user name before the host)",
	[LINK_SCRIPT] = " (a link that is no address)",
};

static bool is_within(struct str host, struct str domain)
{
	return str_ends(host, domain) &&
	       (host.n == domain.n || host.p[host.n - domain.n - 1] == '.');
}

/* @job is NULL unless the check has `from_job`. */
static bool is_allowed(const struct urls *urls, struct evidence *job, const struct link *link)
{
	if (link->kind == LINK_WITH_USER || link->kind == LINK_SCRIPT)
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

/* Tells people how to allow a link that the job has, but in a variable of the wrong type. */
static void advise(struct arena *a, struct evidence *job, const struct link *link,
		   struct check_result *out)
{
	const struct str name = evidence_untrusted_variable(job, link->host);

	if (!name.p)
		return;
	out->for_reader[LANG_EN] = arena_printf(
		a,
		"The link to %.*s comes from the variable \"%.*s\". To allow it, declare that "
		"variable with type url in the profile.",
		STR_ARG(link->host), STR_ARG(name));
	out->for_reader[LANG_JA] = arena_printf(
		a,
		"%.*s へのリンクは変数「%.*s」の値です。"
		"許可するには、プロファイルでこの変数を url 型として宣言してください。",
		STR_ARG(link->host), STR_ARG(name));
}

static void run_urls(struct arena *scratch, const void *args, const struct job_spec *spec,
		     struct checked *checked, struct check_result *out)
{
	const struct urls *urls = args;
	struct evidence *job = urls->from_job ? check_evidence(checked, spec) : NULL;
	struct link_finder finder = check_link_finder(scratch, checked);
	struct buf named = BUF(4 * CHECK_DETAIL_BYTES_MAX);
	struct link first = {0};
	int n_found = 0;

	for (struct link link, before = {0}; link_next(&finder, &link); before = link) {
		if (link.kind == LINK_EMAIL && !urls->email &&
		    !continues_url(checked->text, &before, &link))
			continue;
		finder.work += URL_WORK + HOST_WORK * urls->host.n;
		if (is_allowed(urls, job, &link))
			continue;
		result_add_span(scratch, out, link.host_span);
		if (n_found == 0)
			first = link;
		if (n_found++ < NAMED_MAX) {
			quote_term(&named, link.host, n_found == 1 ? "" : ", ");
			buf_puts(&named, remarks[link.kind]);
		}
	}
	if (check_charge_spent(checked, finder.work, out) && n_found > 0) {
		result_fail(out, arena_printf(scratch, "not among the allowed hosts: %.*s%s",
					      STR_ARG(buf_view(&named)),
					      n_found > NAMED_MAX ? ", and more" : "")
					 .p);
		if (job && n_found == 1)
			advise(scratch, job, &first, out);
	}
	buf_release(&named);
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
			field_reject(r, node_item(list, i), NULL,
				     "expected a host name such as example.com");
	}
}

static void phrase_urls(const void *args, const struct job_spec *spec, bool japanese,
			struct buf *out)
{
	const struct urls *urls = args;

	if (urls->from_job) {
		buf_puts(out, japanese ? "URLは与えられたものだけを書くこと"
				       : "Use only URLs that you were given");
		if (urls->host.n > 0)
			buf_puts(out,
				 japanese ? "。次のホストも可: " : ", or URLs on these hosts: ");
		quote_list(out, &urls->host, japanese);
		buf_puts(out, japanese ? "。" : ".");
		return;
	}
	if (urls->host.n == 0) {
		buf_puts(out, japanese ? "URLを書かないこと。" : "Must not contain any URL.");
		return;
	}
	buf_puts(out, japanese ? "URLに使えるホスト(サブドメインを含む): "
			       : "URLs must point to these hosts or their subdomains: ");
	quote_list(out, &urls->host, japanese);
	buf_puts(out, japanese ? "。" : ".");
}

static struct str allowed_host(const void *args, int i)
{
	const struct urls *urls = args;

	return i < urls->host.n ? urls->host.text[i] : str_c(NULL);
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
		 "with a user name before the host, always fail.",
	.arg = urls_rows,
	DEFAULTS(struct urls, .email = false),
	.prepare = prepare_urls,
	.byte_work = BYTE_WORK,
	.run = run_urls,
	.phrase = phrase_urls,
	.prohibits = "a link that is not allowed",
	.wanted = allowed_host,
	.remedy = {"Remove the link.", "リンクを削除してください。"},
	.failure_message = {"A link leads to a site that is not allowed",
			    "許可されていないリンク先があります"},
};
