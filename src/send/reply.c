/*
 * send/reply.c - tells whether a refusal blames the email or the relay, from its codes (RFC
 * 5321, section 4.2, and RFC 3463). Many relays report a quota or greylisting only in words.
 */
#include "reply.h"

#include "base/text/text.h"

#include <stdlib.h>

static const char *const limit_words[] = {"quota", "limit", "too many", "throttl", nullptr};
static const char *const greylist_words[] = {"greylist", "graylist", nullptr};
static const char *const address_words[] = {"user", "mailbox", "recipient", "address", nullptr};
static const char *const policy_words[] = {"auth", "relay",   "denied", "block",
					   "spam", "suspend", nullptr};
static const char *const size_words[] = {"size", "large", "big", "mail data", "storage", nullptr};

/* The statuses x.SUBJECT.DETAIL that are about a recipient, and those about the message's size. */
static const char *const address_statuses[] = {".1.1", ".1.2",	".1.3", ".1.4",
					       ".1.6", ".1.10", ".6.7", nullptr};
static const char *const size_statuses[] = {".2.3", ".3.4", nullptr};

static struct str enhanced_status(struct str reply)
{
	struct str rest = str_sub(reply, reply.n > 4 ? 4 : reply.n, reply.n), word;

	return str_part(&rest, " ", &word) && word.n >= 5 && word.n <= 9 && word.p[1] == '.' &&
			       str_only(word, "0123456789.") && str_count(word, '.') == 2
		       ? word
		       : str_c(nullptr);
}

/* Returns the reply in lower case, and without the addresses that it quotes. */
static struct str own_words(struct arena *a, struct str reply)
{
	struct str rest = text_lower(a, reply), word;
	struct buf words = BUF(rest.n + 1);

	while (str_part(&rest, " ", &word))
		if (!str_has(word, "@"))
			buf_printf(&words, "%.*s ", STR_ARG(word));
	return arena_take(a, &words);
}

static bool has_one_of(struct str text, const char *const *word)
{
	while (*word && !str_has(text, *word))
		word++;
	return *word != nullptr;
}

static enum smtp_blame blame_of(enum smtp_step step, int code, struct str status, struct str words)
{
	const struct str kind = str_sub(status, status.n ? 1 : 0, status.n);
	const bool is_about_recipient = step == STEP_RCPT && !str_has(words, "sender");

	if (code == 421 || code == 530 || code == 535 || code == 538 || str_is(kind, ".4.5"))
		return BLAME_RELAY;
	if (step != STEP_MAIL && str_among(kind, address_statuses) >= 0)
		return BLAME_EMAIL;
	if (str_among(kind, size_statuses) >= 0 || has_one_of(words, greylist_words) ||
	    (code == 552 && !status.p && has_one_of(words, size_words)))
		return BLAME_EMAIL;
	if (is_about_recipient && str_starts(kind, ".2.") && !str_has(words, "sending"))
		return BLAME_EMAIL; /* a mailbox has a quota too */
	if (has_one_of(words, limit_words))
		return BLAME_RELAY;
	if (code == 450 || code == 451) /* greylisting, under its usual codes */
		return (step != STEP_MAIL && str_is(kind, ".7.1")) ||
				       (is_about_recipient && !status.p)
			       ? BLAME_EMAIL
			       : BLAME_UNCLEAR;
	return is_about_recipient && (!status.p || str_is(kind, ".1.0")) &&
			       has_one_of(words, address_words) && !has_one_of(words, policy_words)
		       ? BLAME_EMAIL
		       : BLAME_UNCLEAR;
}

struct smtp_result reply_refusal(struct arena *a, enum smtp_step step, struct str reply)
{
	struct smtp_result result = {.outcome = SMTP_REFUSED,
				     .code = (int)strtol(reply.p, nullptr, 10),
				     .reply = reply,
				     .status = enhanced_status(reply)};

	result.blame = blame_of(step, result.code, result.status, own_words(a, reply));
	result.is_permanent = result.code >= 500 && result.blame != BLAME_RELAY;
	return result;
}

/* Microsoft 365 uses 5.7.139 for a wrong password and a locked account too. */
bool reply_asks_for_oauth(struct str reply)
{
	static const char *const oauth_words[] = {"oauth", "basic auth", "modern auth", nullptr};
	static const char *const account_words[] = {"incorrect", "expired", "account locked",
						    nullptr};
	struct arena *a = arena_new();
	const struct str words = own_words(a, reply);
	const bool asks =
		has_one_of(words, oauth_words) ||
		(str_is(enhanced_status(reply), "5.7.139") && !has_one_of(words, account_words));

	arena_free(a);
	return asks;
}
