/*
 * check/types/urls.c - the `urls` check: requires every link to point to an allowed host.
 *
 * The text may come from an attacker, so the check detects anything that a browser or email client
 * would turn into a link: a scheme with or without slashes, "www.", "//host" as a link target, and
 * a bare host under a common top-level domain. A script as a link target always fails, as does a
 * user name before the host.
 *
 * The search runs on the folded text, which has no uppercase, full-width or invisible characters.
 * Punycode is not decoded.
 */
#include "check/entity/facts.h"
#include "check/types.h"

#include "base/text.h"

#include <ctype.h>

enum { BYTE_WORK = 16, URL_WORK = 1000, HOST_WORK = 16 };
enum { HOSTS_MAX = 100, NAMED_MAX = 5 };
enum { AUTHORITY_BYTES_MAX = 1000 }; /* a host name has at most 253 */

enum pattern { SCHEME, SCRIPT, TOP_LEVEL_DOMAIN, AUTHORITY, N_PATTERNS };

static const char *const patterns[N_PATTERNS] = {
	/* Any scheme with two slashes. Browsers do not require them after well-known schemes. */
	[SCHEME] = "[a-z][\\w.%+~-]{0,19}:[/\\\\]{2,}|(?:https?|ftp|wss?):[/\\\\]?(?=[a-z\\d\\[])",
	/* A link with one of these schemes runs or shows something without a host. */
	[SCRIPT] = "(?<=[(<\"'=])(?:javascript|vbscript|data|file|blob):(?=[^\\0- ])",
	/* Common top-level domains that are unlikely to end a file name or an abbreviation. */
	[TOP_LEVEL_DOMAIN] = "(?<=[^.]\\.)(?:com|net|org|info|biz|io|dev|app|jp|cn|ru|kr|uk|de|eu"
			     "|xyz|shop|online|top|site|click|link)$",
	/* RFC 3986, section 3.2, plus what browsers also accept. */
	[AUTHORITY] = "(?:\\[[[:xdigit:]:.]*+\\]?)?" /* IPv6 */
		      "(?:[\\w.%+~:@&=$-]++"
		      "|[^\\0-\\xA0。、「」『』【】〈〉《》〔〕・…“”‘’\u3000→]++"
		      "|。(?=[a-z\\d]))*+", /* browsers treat this as a dot */
};

struct urls {
	struct texts given_host;
	struct texts host; /* allowed hosts, folded; subdomains are included */
	bool email;	   /* also check the hosts of email addresses */
	bool from_job;	   /* also allow hosts that appear in the variables */
	const struct regex *pattern[N_PATTERNS];
};

struct search {
	const struct urls *urls;
	const struct job_spec *spec;
	struct arena *scratch;
	struct checked *checked;
	struct str text; /* folded */
	struct check_result *out;
	struct buf detail;
	int n_found;
	size_t path_end;    /* end of the last URL; a host name in its path is not a link */
	size_t no_user_end; /* has_user() has found no '@' before this offset */
};

static bool is_host_byte(int c)
{
	return isalnum(c) || c == '.' || c == '-';
}

/* Characters of schemes, hosts and the local parts of email addresses. */
static bool is_name_byte(int c)
{
	return is_host_byte(c) || c == '_' || c == '%' || c == '+' || c == '~';
}

static bool is_path_byte(int c)
{
	return c < 0x80 && isgraph(c) && !strchr("\"'<>()[]`", c);
}

/* Returns the offset of the first byte at or after @at that @accepts rejects. */
static size_t skip_while(struct str text, size_t at, bool (*accepts)(int))
{
	while (at < text.n && accepts((unsigned char)text.p[at]))
		at++;
	return at;
}

static size_t last_label_at(struct str host)
{
	size_t at = host.n;

	while (at > 0 && host.p[at - 1] != '.')
		at--;
	return at;
}

static size_t authority_bytes(const struct regex *authority, struct str text)
{
	return (size_t)regex_match(authority, str_cut(text, AUTHORITY_BYTES_MAX), 0);
}

/*
 * Strips the port, a trailing dot, and Japanese text that follows without a space. No top-level
 * domain mixes ASCII with other letters, so example.comをご覧 is example.com. If there is an
 * ideographic period, the last label is ambiguous and nothing is stripped.
 */
static struct str host_of(struct str authority)
{
	struct str host = authority;

	if (str_has(host, "。"))
		return host;

	const size_t label = last_label_at(host);
	size_t ascii_end = label;

	while (ascii_end < host.n && (unsigned char)host.p[ascii_end] < 0x80)
		ascii_end++;
	if (ascii_end > label)
		host.n = ascii_end;

	size_t port = host.n;

	while (port > 0 && isdigit((unsigned char)host.p[port - 1]))
		port--;
	if (port > 0 && host.p[port - 1] == ':')
		host.n = port - 1;
	if (host.n > 0 && host.p[host.n - 1] == '.')
		host.n--;
	return host;
}

static bool is_within(struct str host, struct str domain)
{
	return str_ends(host, domain) &&
	       (host.n == domain.n || host.p[host.n - domain.n - 1] == '.');
}

static bool is_allowed(struct search *s, struct str host)
{
	if (!check_charge(s->checked, URL_WORK + HOST_WORK * (int64_t)s->urls->host.n, s->out))
		return true; /* the check has failed already */
	for (int i = 0; i < s->urls->host.n; i++) {
		if (is_within(host, s->urls->host.text[i]))
			return true;
	}
	return s->urls->from_job && facts_have_host(check_facts(s->checked, s->spec), host);
}

static void report(struct search *s, size_t from, size_t to, const char *why)
{
	struct span span = span_between((int64_t)from, (int64_t)to);

	if (s->n_found < CHECK_SPANS_MAX && result_unfold(s->checked, &span))
		result_add_span(s->scratch, s->out, span);
	if (s->n_found++ >= NAMED_MAX)
		return;
	quote_term(&s->detail, str_sub(s->text, from, to - from), s->n_found == 1 ? "" : ", ");
	buf_puts(&s->detail, why);
}

/* Whether an '@' appears before the point where every client would end the authority. This also
 * detects the user name in https://good.example;@evil.example. */
static bool has_user(struct search *s, size_t at)
{
	const struct str text = s->text;

	if (at < s->no_user_end)
		return false;
	for (; at < text.n && (unsigned char)text.p[at] < 0x80; at++) {
		if (text.p[at] == '@')
			return true;
		if (text.p[at] <= ' ' || strchr("/?#\"<>`)", text.p[at]))
			break;
	}
	s->no_user_end = at;
	return false;
}

/* Each take_x() checks the item at byte @at and returns the offset where the search resumes. */

static size_t take_authority(struct search *s, size_t at)
{
	const struct str rest = str_sub(s->text, at, s->text.n);
	size_t end = at + authority_bytes(s->urls->pattern[AUTHORITY], rest);
	const struct str host = host_of(str_sub(rest, 0, end - at));

	if (has_user(s, at)) {
		end = at + skip_while(str_sub(rest, 0, AUTHORITY_BYTES_MAX), 0, is_path_byte);
		report(s, at, end, " (a user name before the host)");
	} else if (host.n > 0 && !is_allowed(s, host)) {
		report(s, at, at + host.n, "");
	}
	if (s->path_end < end)
		s->path_end = skip_while(s->text, end, is_path_byte);
	return end;
}

static size_t take_email_host(struct search *s, size_t at)
{
	const size_t end = skip_while(s->text, at, is_host_byte);
	const struct str host = host_of(str_sub(s->text, at, end - at));

	if (s->urls->email && str_has(host, ".") && !is_allowed(s, host))
		report(s, at, at + host.n, " (of an email address)");
	return end;
}

static int64_t match(struct search *s, enum pattern pattern, struct str text, size_t at)
{
	return check_match(s->checked, s->urls->pattern[pattern], text, at, s->out);
}

static size_t take_name(struct search *s, size_t at)
{
	const struct str text = s->text;
	const size_t end = skip_while(text, at, is_name_byte);

	if (byte_at(text, end) == ':') {
		const int64_t scheme_bytes = match(s, SCHEME, text, at);

		if (scheme_bytes > 0)
			return take_authority(s, at + (size_t)scheme_bytes);
		if (match(s, SCRIPT, text, at) > 0)
			report(s, at, end + 1, " (a link that is no address)");
	}
	if (at < s->path_end)
		return end;

	const struct str host = host_of(str_sub(text, at, end - at));
	const size_t label = last_label_at(host);
	const bool is_link_target = at > strlen("//") && text.p[at - 1] == '/' &&
				    text.p[at - 2] == '/' && strchr("(<\"'=", text.p[at - 3]);

	if (is_link_target || str_starts(host, "www."))
		return take_authority(s, at);
	if (label > 0 && byte_at(text, end) != '@' && match(s, TOP_LEVEL_DOMAIN, host, label) > 0)
		return take_authority(s, at);
	return end;
}

static void run_urls(struct arena *scratch, const void *args, const struct job_spec *spec,
		     struct checked *checked, struct check_result *out)
{
	if (!check_folded(checked, out) ||
	    !check_charge(checked, BYTE_WORK * (int64_t)checked->folded.n, out))
		return;

	const struct str text = checked->folded;
	struct search s = {
		.urls = args,
		.spec = spec,
		.scratch = scratch,
		.checked = checked,
		.text = text,
		.out = out,
		.detail = BUF(4 * CHECK_DETAIL_BYTES_MAX),
	};

	for (size_t at = 0; at < text.n && out->ok;) {
		const int c = byte_at(text, at);

		if (is_name_byte(c))
			at = take_name(&s, at);
		else if (c == '@' && at > 0 && byte_at(text, at - 1) > ' ' && at >= s.path_end)
			at = take_email_host(&s, at + 1);
		else
			at++;
	}
	if (s.n_found > 0 && out->ok) {
		out->ok = false;
		out->detail = arena_printf(scratch, "not among the allowed hosts: %s%s", s.detail.p,
					   s.n_found > NAMED_MAX ? ", and more" : "");
	}
	buf_release(&s.detail);
}

static void settle_urls(struct field_reader *r, const struct node *spec, void *args)
{
	const struct node *list = node_get(spec, STR_OF("hosts"));
	struct urls *urls = args;

	for (int i = 0; i < N_PATTERNS; i++)
		urls->pattern[i] = regex_builtin(r->a, patterns[i]);
	urls->host = texts_fold(r, list, urls->given_host);
	for (int i = 0; i < urls->host.n; i++) {
		const struct str host = urls->host.text[i];

		if (host.n > 0 && (host.p[0] == '.' || !str_eq(host_of(host), host) ||
				   authority_bytes(urls->pattern[AUTHORITY], host) != host.n ||
				   strpbrk(host.p, "@:%")))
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
	{"from_job", &as_bool, "Also allow hosts that appear in the job's variables.",
	 MEMBER(struct urls, from_job), .fallback = "false"},
	{"email", &as_bool, "Also check the hosts of email addresses.", MEMBER(struct urls, email),
	 .fallback = "false"},
	{0},
};

const struct check_type check_urls_types[] = {
	{"urls", 0, run_urls, phrase_urls, .arg = urls_rows, .settle = settle_urls,
	 DEFAULTS(struct urls, .email = false), .wanted = allowed_host,
	 .failure_message = {"A link leads to a site that is not allowed",
			     "許可されていないリンク先があります"},
	 .about = "Requires every URL to point to an allowed host. A bare host with a common "
		  "top-level domain counts as a URL. Links to javascript: or data:, and URLs "
		  "with a user name before the host, always fail."},
	{0},
};
