/*
 * send/remaining.c - chooses the recipients of a partly sent email, and keeps their list.
 */
#include "remaining.h"

#include "io/db/query.h"
#include "reply.h"

static bool is_temporary(struct arena *a, const struct json *refusal)
{
	const struct str reply = member_str(refusal, "reply");

	return reply.n && !reply_refusal(a, STEP_RCPT, reply).is_permanent;
}

static bool has_temporary(struct arena *a, const struct json *refusals)
{
	for (size_t i = 0; i < json_size(refusals); i++)
		if (is_temporary(a, json_item(refusals, i)))
			return true;
	return false;
}

static const struct json *refusal_of(const struct json *refusals, struct str address)
{
	for (size_t i = 0; i < json_size(refusals); i++)
		if (str_eq(member_str(json_item(refusals, i), "address"), address))
			return json_item(refusals, i);
	return nullptr;
}

static bool is_recipient(const struct mail *mail, struct str address)
{
	for (int i = 0; i < mail->n_to; i++)
		if (str_eq(mail->to[i], address))
			return true;
	return false;
}

bool remaining_has_temporary(struct arena *a, struct str refused)
{
	struct json *refusals = refused.p ? json_or_null(refused) : nullptr;
	const bool has_one = has_temporary(a, refusals);

	json_free(refusals);
	return has_one;
}

void remaining_narrow(struct arena *a, const struct json *remaining, struct mail *mail)
{
	const bool takes_all = !has_temporary(a, remaining);
	struct str *to = arena_array(a, struct str, mail->n_to + 1);
	int n = 0;

	for (int i = 0; i < mail->n_to; i++) {
		const struct json *refusal = refusal_of(remaining, mail->to[i]);

		if (refusal && (takes_all || is_temporary(a, refusal)))
			to[n++] = mail->to[i];
	}
	mail->to = to;
	mail->n_to = n;
}

struct str remaining_after(struct arena *a, const struct json *remaining, const struct mail *mail,
			   const struct smtp_result *result)
{
	struct json *latest = result->refused.p ? json_or_null(result->refused) : nullptr;
	struct buf text = BUF(SIZE_MAX / 2);

	for (size_t i = 0; i < json_size(remaining); i++) {
		const struct json *earlier = json_item(remaining, i);
		const struct str address = member_str(earlier, "address");
		const struct json *again = refusal_of(latest, address);

		if (!again && result->outcome == SMTP_ACCEPTED && is_recipient(mail, address))
			continue;
		buf_putc(&text, text.n ? ',' : '[');
		json_print(again ? again : earlier, &text);
	}
	json_free(latest);
	if (!text.n)
		return str_c(nullptr);
	buf_putc(&text, ']');
	return arena_take(a, &text);
}
