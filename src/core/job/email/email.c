/*
 * core/job/email/email.c - validates a profile's key `send`, and fills it in for a job.
 *
 * The same steps run at intake with an empty output, so a job whose values make no email is
 * rejected before a model is paid.
 */
#include "core/job/email.h"

#include "base/text/domain.h"
#include "base/text/text.h"
#include "body.h"
#include "layout.h"

#include <strings.h>

enum { ADDRESS_BYTES_MAX = 254, NAME_BYTES_MAX = 200 };
/* A header's line has at most 998 bytes (RFC 5322), and this one cannot be folded (RFC 2369). */
enum { UNSUBSCRIBE_BYTES_MAX = 998 - (sizeof("List-Unsubscribe: <>") - 1) };

static const struct str SUBJECT = STR("subject"), BODY = STR("body");

/* ---- addresses and URLs ---- */

static bool is_of_type(struct arena *a, struct str text, enum variable_type type)
{
	struct variable read = {0};

	return text_is_utf8(text) &&
	       value_read(a, &(struct value_spec){.type = type}, text, &(struct value_context){0},
			  &read, &(struct err){0}) &&
	       str_eq(read.value, text);
}

struct str email_wire_address(struct arena *a, struct str address)
{
	struct str domain = address, user;

	if (!is_of_type(a, address, VARIABLE_EMAIL) || !str_part(&domain, "@", &user) ||
	    !(domain = domain_to_ascii(a, domain)).p)
		return str_c(nullptr);
	/* Japanese carriers have given out such addresses. */
	const bool needs_quotes =
		str_starts(user, ".") || str_ends(user, STR_OF(".")) || str_has(user, "..");

	address =
		arena_printf(a, needs_quotes ? "\"%.*s\"@%s" : "%.*s@%s", STR_ARG(user), domain.p);
	return address.n <= ADDRESS_BYTES_MAX ? address : str_c(nullptr);
}

struct str email_wire_url(struct arena *a, struct str url)
{
	static const char *const reserved = "!#$%&'()*+,/:;=?@[]"; /* RFC 3986 */
	struct str rest = url, scheme, host;

	if (str_starts(url, "mailto:")) {
		rest = str_sub(url, strlen("mailto:"), url.n);
		str_part(&rest, "?", &host);
		if (!(host = email_wire_address(a, host)).p)
			return str_c(nullptr);
		url = arena_printf(a, "mailto:%s%s%.*s", host.p, rest.p ? "?" : "", STR_ARG(rest));
	} else if (is_of_type(a, url, VARIABLE_URL) && str_part(&rest, "://", &scheme)) {
		host = (struct str){rest.p, 0};
		while (host.n < rest.n && !strchr(":/?#", rest.p[host.n]))
			host.n++;
		rest = str_sub(rest, host.n, rest.n);
		if (!(host = domain_to_ascii(a, host)).p)
			return str_c(nullptr);
		url = arena_printf(a, "%s://%s%.*s", text_lower(a, scheme).p, host.p,
				   STR_ARG(rest));
	} else {
		return str_c(nullptr);
	}
	rest = text_percent_encode(a, url, reserved);
	/* Some parsers decode an encoded word (RFC 2047) in any header. */
	url = STR_OF("");
	for (struct str part; str_part(&rest, "=?", &part);)
		url = arena_printf(a, "%s%.*s%s", url.p, STR_ARG(part), rest.p ? "=%3F" : "");
	return url;
}

bool email_read_from(struct arena *a, struct str from, struct email *out)
{
	const int64_t open = str_find(from, STR_OF("<"), 0);
	struct str name = text_trim(str_sub(from, 0, open < 0 ? 0 : (size_t)open));

	if (open >= 0 && str_ends(from, STR_OF(">")))
		from = str_sub(from, (size_t)open + 1, from.n - (size_t)open - 2);
	if (name.n > 1 && name.p[0] == '"' && name.p[name.n - 1] == '"')
		name = str_sub(name, 1, name.n - 2);
	out->from_name = name.n ? arena_str(a, name) : str_c(nullptr);
	out->from_address = arena_str(a, from);
	return email_wire_address(a, from).p && name.n <= NAME_BYTES_MAX &&
	       !str_has_any(name, "@>\"\\{") && !str_has(from, "{{") && !str_has(name, "=?") &&
	       !is_bad_subject(name);
}

/* Whether @text is one placeholder and nothing else. */
static bool is_placeholder(struct str text, struct placeholder *p)
{
	return placeholder_next(&(struct str){text.p, text.n}, p) && p->whole.n == text.n;
}

/* Returns the addresses that `to` or `reply_to` stands for, each of them once. */
static const struct str *addresses_of(struct arena *a, const struct job *job, struct str rule,
				      int *n)
{
	struct str *all = arena_array(a, struct str, job->n_variable + 1);
	struct placeholder p;

	*n = 0;
	if (!is_placeholder(rule, &p)) {
		if (rule.p)
			all[(*n)++] = arena_str(a, rule);
		return all;
	}
	for (int i = 0; i < job->n_variable; i++) {
		const struct variable *v = &job->variable[i].typed;
		bool is_wanted = v->value.n && variable_is_named(v->name, p.name);

		for (int k = 0; is_wanted && k < *n; k++)
			is_wanted = all[k].n != v->value.n ||
				    strncasecmp(all[k].p, v->value.p, v->value.n) != 0;
		if (is_wanted)
			all[(*n)++] = arena_str(a, v->value);
	}
	return all;
}

static struct str address_lines(struct arena *a, const struct job *job, struct str rule)
{
	struct buf lines = BUF(SIZE_MAX / 2);
	int n;
	const struct str *address = addresses_of(a, job, rule, &n);

	for (int i = 0; i < n; i++)
		buf_printf(&lines, "%s%.*s", i ? "\n" : "", STR_ARG(address[i]));
	return arena_take(a, &lines);
}

struct str email_recipients(struct arena *a, const struct profile *profile, const struct job *job)
{
	return profile->send ? address_lines(a, job, profile->send->to) : str_c(nullptr);
}

struct email_addresses email_addresses(struct arena *a, const struct profile *profile,
				       const struct job *job)
{
	const struct send_rules *send = profile->send;

	if (!send)
		return (struct email_addresses){0};
	return (struct email_addresses){.from = send->from,
					.to = address_lines(a, job, send->to),
					.reply_to = address_lines(a, job, send->reply_to),
					.unsubscribe = send->unsubscribe.p
							       ? url_fill(a, job, send->unsubscribe)
							       : str_c(nullptr)};
}

bool email_uses(const struct profile *profile, struct str name)
{
	const struct send_rules *send = profile->send;

	for (int i = 0; send && i < 4; i++) {
		struct str rest = (struct str[]){send->to, send->reply_to, send->unsubscribe,
						 send->layout}[i];

		for (struct placeholder p; placeholder_next(&rest, &p);)
			if (variable_is_named(name, p.name))
				return true;
	}
	return false;
}

bool email_prints(const struct profile *profile, const struct job *job,
		  const struct job_variable *v)
{
	const struct send_rules *send = profile->send;

	if (!send)
		return false;

	struct arena *scratch = arena_new();
	const bool is_found = template_prints(send->reply_to, job, v) ||
			      (template_prints(send->unsubscribe, job, v) &&
			       url_fill(scratch, job, send->unsubscribe).p) ||
			      template_prints(layout_lines(scratch, job, send->layout), job, v);

	arena_free(scratch);
	return is_found;
}

/* ---- the profile ---- */

static bool is_address_rule_valid(struct arena *a, const struct profile *profile, struct str rule,
				  bool is_required, struct err *err)
{
	struct placeholder p;
	bool is_list;

	if (!is_placeholder(rule, &p))
		return (!str_has(rule, "{{") && email_wire_address(a, rule).p) ||
		       ERR_SET(err, false,
			       "expected one placeholder, such as \"{{email}}\", or one address "
			       "without a name");
	const struct declaration *list, *d = placeholder_declaration(profile, &p, &is_list, err);

	if (!d)
		return false;
	declarations_find(profile, p.name, &list);
	if (d->value.type != VARIABLE_EMAIL)
		return ERR_SET(err, false,
			       "{{%.*s}} is not an address; declare it with type: email",
			       STR_ARG(p.name));
	if (is_required && (is_list ? list : d)->value.is_optional && !d->value.default_value.n)
		return ERR_SET(err, false,
			       "{{%.*s}} is optional, but every email needs a recipient; make it "
			       "required, and skip the other rows with input.filter",
			       STR_ARG(p.name));
	return true;
}

/* Returns what is wrong with an unsubscribe URL, or NULL. */
static const char *unsubscribe_defect(struct arena *a, struct str url, bool one_click)
{
	url = email_wire_url(a, url);
	if (!url.p)
		return "is not a valid URL; expected https://HOST/PATH or mailto:ADDRESS";
	if (one_click && !str_starts(url, "https://"))
		return "must begin with https://, because send.one_click is set";
	if (url.n > UNSUBSCRIBE_BYTES_MAX)
		return "is too long for the header List-Unsubscribe; the maximum is 978 bytes";
	return nullptr;
}

static bool is_unsubscribe_valid(struct arena *a, const struct profile *profile, struct err *err)
{
	const struct send_rules *send = profile->send;
	struct str fixed;

	if (!url_validate(profile, send->unsubscribe, err))
		return false;
	str_part(&(struct str){send->unsubscribe.p, send->unsubscribe.n}, "{{", &fixed);
	const char *defect = fixed.n ? unsubscribe_defect(a, fixed, send->one_click) : nullptr;

	return !defect || ERR_SET(err, false, "%s", defect);
}

static const char *invalid_key(struct arena *a, const struct profile *profile, struct err *err)
{
	const struct send_rules *send = profile->send;

	if (!output_always_has(profile, SUBJECT) || !output_always_has(profile, BODY))
		return ERR_SET(err, "send", "an email needs a subject and a body; %s",
			       profile->schema ? "make each a required string in output_schema, or "
						 "a key of `template`"
					       : "set fields: [subject, body]");
	if (!email_read_from(a, send->from, &(struct email){0}))
		return ERR_SET(err, "send.from",
			       "expected one fixed address, such as Acme <billing@example.com>");
	if (!is_address_rule_valid(a, profile, send->to, true, err))
		return "send.to";
	if (send->reply_to.p && !is_address_rule_valid(a, profile, send->reply_to, false, err))
		return "send.reply_to";
	if (send->unsubscribe.p && !is_unsubscribe_valid(a, profile, err))
		return "send.unsubscribe";
	if (send->one_click && !send->unsubscribe.p)
		return ERR_SET(err, "send.one_click",
			       "needs an https:// URL; set send.unsubscribe, or remove this key");
	return nullptr;
}

bool email_validate_rules(const struct profile *profile, const char **key, struct err *err)
{
	struct arena *scratch = arena_new();

	*key = invalid_key(scratch, profile, err);
	arena_free(scratch);
	return !*key;
}

/* ---- the job ---- */

/* A profile's fixed text is valid, so the error is that of the first variable in @rule. */
static bool reject(struct str rule, const char *why, struct err *err)
{
	struct placeholder p = {0};

	placeholder_next(&rule, &p);
	return ERR_IN_VARIABLE(err, false, p.name, "%s", why);
}

static bool are_deliverable(struct arena *a, struct str rule, const struct str *address, int n,
			    struct err *err)
{
	for (int i = 0; i < n; i++)
		if (!email_wire_address(a, address[i]).p)
			return reject(rule,
				      "is not an address that a mail server accepts; correct its "
				      "domain",
				      err);
	return true;
}

static bool fill_headers(struct arena *a, const struct send_rules *send, const struct job *job,
			 struct email *out, struct err *err)
{
	const char *defect;

	email_read_from(a, send->from, out);
	out->to = addresses_of(a, job, send->to, &out->n_to);
	out->reply_to = addresses_of(a, job, send->reply_to, &out->n_reply_to);
	if (send->unsubscribe.p)
		out->unsubscribe = url_fill(a, job, send->unsubscribe);
	out->one_click = send->one_click && out->unsubscribe.p;
	if (out->n_to == 0)
		return reject(send->to, "has no address, so the email would have no recipient",
			      err);
	if (out->unsubscribe.p &&
	    (defect = unsubscribe_defect(a, out->unsubscribe, out->one_click)))
		return reject(send->unsubscribe, defect, err);
	return are_deliverable(a, send->to, out->to, out->n_to, err) &&
	       are_deliverable(a, send->reply_to, out->reply_to, out->n_reply_to, err);
}

/* A language's own name tells its direction. Without a language, the first letter does. */
static bool is_right_to_left(struct arena *a, const struct job_spec *spec, struct str text)
{
	int32_t c;

	if (spec->locale.p)
		text = locale_language_name(a, spec->language_code, arena_str(a, spec->locale).p);
	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if (text_is_word(c) && !text_is_digit(c))
			return text_is_right_to_left(c);
	return false;
}

static bool fill_parts(struct arena *a, struct screening *s, struct str body, struct email *out)
{
	const bool is_markdown = profile_is_markdown(s->profile, BODY);
	const bool is_rtl = is_right_to_left(s->scratch, &s->job->spec, body);
	const struct layout_values values = {
		body_html(s->scratch, s->job, body, is_markdown, is_rtl), out->subject,
		out->language, str_c(is_rtl ? "rtl" : "ltr"), str_c(is_rtl ? "right" : "left")};

	out->text = body_text(a, body, is_markdown);
	out->html = arena_str(a, layout_fill(s, &values));
	return out->html.p;
}

static bool compose(struct arena *a, struct screening *s, struct str subject, struct str body,
		    struct email *out)
{
	const struct job *job = s->job;

	*out = (struct email){.subject = text_trim(body_text(a, subject, false)),
			      .language = job->spec.locale.p ? arena_str(a, job->spec.locale)
							     : STR_OF("en")};
	const bool is_valid =
		fill_headers(a, s->profile->send, job, out, s->err) && fill_parts(a, s, body, out);

	arena_free(s->scratch);
	return is_valid;
}

enum dead_reason email_validate_job(const struct profile *profile, const struct job *job,
				    struct doubt *doubt, struct err *err)
{
	if (!profile->send)
		return DEAD_NONE;
	struct screening s = screening_new(job, profile, err);

	s.doubt = doubt;
	return compose(s.scratch, &s, STR_OF(""), STR_OF(""), &(struct email){0})
		       ? DEAD_NONE
		       : DEAD_out_of_range;
}

bool email_compose(struct arena *a, const struct profile *profile, const struct job *job,
		   const struct answer *output, struct email *out, struct err *err)
{
	struct screening s = screening_new(job, profile, err);

	if (!compose(a, &s, answer_part(output, SUBJECT), answer_part(output, BODY), out))
		return false;
	return (out->subject.n && !is_bad_subject(out->subject)) ||
	       ERR_SET(err, false, "the subject is not one line of plain text");
}
