/*
 * send/test_copy.c - makes a copy of an email that cannot affect its real recipient, and
 * sends it.
 */
#include "send/test_copy.h"

#include "base/format/markdown.h"
#include "base/format/template.h"
#include "send/smtp.h"

#include <ctype.h>
#include <stdlib.h>

#define DEAD_LINK "https://unsubscribe.invalid/"

static struct str without_link(struct arena *a, struct str text, struct str url)
{
	struct buf out = BUF(SIZE_MAX / 2);

	url = arena_str(a, url);
	for (struct str part; url.n && str_part(&text, url.p, &part);) {
		const bool goes_on =
			text.n && (isalnum((unsigned char)text.p[0]) || strchr("/%-_", text.p[0]));

		buf_str(&out, part);
		if (text.p)
			buf_str(&out, goes_on ? url : STR_OF(DEAD_LINK));
	}
	return url.n ? arena_take(a, &out) : text;
}

/* A click in the copy, or a visit by a virus scanner, would unsubscribe the customer. */
static void remove_unsubscribe(struct arena *a, struct email *copy)
{
	const struct str url = copy->unsubscribe;
	/* Markdown escapes it in two more ways: <p><a href="URL">URL</a></p> */
	struct str link = markdown_to_html(a, arena_printf(a, "<%.*s>", STR_ARG(url))), form;
	struct buf escaped = BUF(SIZE_MAX / 2);

	template_escape(&escaped, url);
	copy->text = without_link(a, copy->text, url);
	copy->html = without_link(a, copy->html, arena_take(a, &escaped));
	str_part(&link, "href=\"", &form);
	if (str_part(&link, "\">", &form))
		copy->html = without_link(a, copy->html, form);
	if (str_part(&link, "</a>", &form))
		copy->html = without_link(a, copy->html, form);
	copy->unsubscribe = str_c(nullptr);
	copy->one_click = false;
}

static struct str domain_of(struct arena *a, struct str address)
{
	struct str domain = email_wire_address(a, address), user;

	str_part(&domain, "@", &user);
	return domain;
}

bool test_copy_is_allowed(struct arena *a, const struct smtp_settings *settings, struct str from,
			  struct str address)
{
	const struct str domain = domain_of(a, address);

	/* Some relays forward ann%other.example@ours.example to the other domain. */
	if (!domain.p || str_has_any(address, "%!"))
		return false;
	for (int i = 0; i < settings->n_test_domain; i++)
		if (str_is(domain, settings->test_domain[i]))
			return true;
	return !settings->n_test_domain && str_eq(domain, domain_of(a, from));
}

struct str test_copy_domains(struct arena *a, const struct smtp_settings *settings, struct str from)
{
	struct buf list = BUF(SIZE_MAX / 2);

	for (int i = 0; i < settings->n_test_domain; i++)
		buf_printf(&list, "%s%s", i ? ", " : "", settings->test_domain[i]);
	return list.n ? arena_take(a, &list) : domain_of(a, from);
}

enum status test_copy_validate(struct arena *a, const struct smtp_settings *settings,
			       struct str from, struct str address, struct err *err)
{
	if (settings->is_forbidden)
		return err_set(err, ST_INVALID, "a simulated model's outputs are never emailed");
	if (!email_wire_address(a, address).p)
		return ERR_CODE(err, ST_INVALID, "not_an_email",
				"expected one email address, such as name@example.com");
	if (!settings->url)
		return err_set(err, ST_INVALID,
			       "no relay is set; add smtp.url to the settings, as "
			       "config/manual/sending.md explains");
	if (!test_copy_is_allowed(a, settings, from, address))
		return err_set(err, ST_INVALID,
			       "test copies can go only to %s; list other domains in "
			       "smtp.test_domains",
			       test_copy_domains(a, settings, from).p);
	return ST_OK;
}

static enum status send_mail(struct arena *a, const struct smtp_settings *settings,
			     const struct mail *mail, struct err *err)
{
	struct smtp *smtp = smtp_new(settings);
	const struct smtp_result result = smtp_send(smtp, a, mail, nullptr, nullptr);

	smtp_free(smtp);
	switch (result.outcome) {
	case SMTP_ACCEPTED:
		return ST_OK;
	case SMTP_NO_CONNECTION:
	case SMTP_NO_LOGIN:
		return smtp_explain(settings, &result, err);
	case SMTP_NEEDS_UTF8:
		return err_set(err, ST_INVALID, "the relay accepts only addresses in ASCII");
	case SMTP_REFUSED:
		return err_set(err, ST_INVALID, "the relay refused the test copy: %.*s",
			       STR_ARG(result.reply));
	default:
		return err_set(err, ST_DOWN, "the relay did not confirm the test copy: %.*s",
			       STR_ARG(result.reply));
	}
}

enum status test_copy_send(const struct smtp_settings *settings, const struct email *email,
			   struct str address, struct err *err)
{
	struct arena *a = arena_new();
	struct email copy = *email;
	uint8_t key[UUID_BYTES];
	struct mail mail;
	enum status status = test_copy_validate(a, settings, email->from_address, address, err);

	copy.to = &address;
	copy.n_to = 1;
	copy.subject = arena_printf(a, "[Test] %.*s", STR_ARG(email->subject));
	if (copy.unsubscribe.p)
		remove_unsubscribe(a, &copy);
	arc4random_buf(key, sizeof(key));
	if (status == ST_OK)
		status = message_write(a, &copy, arena_hex(a, key, sizeof(key)), &mail, err)
				 ? send_mail(a, settings, &mail, err)
				 : ST_INVALID;
	arena_free(a);
	return status;
}
