/*
 * tools/check_config/relay.c - logs in to the SMTP relay, and warns if emails cannot be sent.
 */
#include "checks.h"

#include "io/llm/credential.h"
#include "send/smtp.h"

enum { PASSWORD_BYTES_MAX = 16 << 10 };

/* Workers do not need the password, so their hosts may lack it. No command is run. */
static bool lacks_password(const struct smtp_settings *smtp, struct err *err)
{
	struct buf password = BUF(PASSWORD_BYTES_MAX);
	const bool is_missing = smtp->user && smtp->password.kind != KEY_COMMAND &&
				credential_read_password(&smtp->password, &password, err) != ST_OK;

	if (password.n)
		explicit_bzero(password.p, password.n);
	buf_release(&password);
	return is_missing;
}

bool check_config_relay(const struct smtp_settings *settings, struct diagnostics *errors)
{
	struct err err;

	if (!settings->url || lacks_password(settings, &err))
		return false;

	struct smtp *smtp = smtp_new(settings);
	const bool is_working = smtp_check(smtp, &err) == ST_OK;

	smtp_free(smtp);
	if (!is_working)
		diagnostics_add(errors, nullptr, "smtp: %s", err.text);
	return is_working;
}

void check_config_advise_relay(const struct smtp_settings *smtp, const struct profiles *profiles,
			       struct diagnostics *notes)
{
	const struct profile *profile;
	struct err err;

	if (lacks_password(smtp, &err))
		diagnostics_add(notes, nullptr,
				"smtp.password: %s. The relay was not checked; only senders and "
				"test copies need that password",
				err.text);
	for (int i = 0; !smtp->url && (profile = profiles_at(profiles, i)); i++)
		if (profile->send)
			diagnostics_add(notes, nullptr,
					"profile %.*s: it has `send`, but no relay is set, so its "
					"emails stay queued; set smtp.url",
					STR_ARG(profiles_name_at(profiles, i)));
}
