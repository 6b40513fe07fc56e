/*
 * ui/commands.c - reads the profile files, and runs commands with the web UI's configuration.
 */
#include "commands.h"

#include "base/os/child.h"
#include "base/os/log.h"

#include <stdatomic.h>
#include <unistd.h>

enum { RUNNING_MAX = 3, SHORT_SHA_DIGITS = 7 };

/* ---- profiles ---- */

struct profiles *request_profiles(struct ui_request *req, const char *name, const char **error)
{
	struct diagnostics errors = {.n = 0};
	struct profiles *profiles =
		profiles_open(req->ui->setup.settings, name ? name : "", &errors);

	if (profiles && (!name || profiles_named(profiles, str_c(name), &errors.first)))
		return profiles;
	profiles_free(profiles);
	*error = tr(req, "The profile cannot be used: {reason}", "reason", errors.first.text, NULL);
	return NULL;
}

void request_put_profiles(struct ui_request *req, const char *chosen, const struct json *costs)
{
	const char *error;
	struct profiles *profiles = request_profiles(req, NULL, &error);
	const struct profile *previous = NULL;

	json_open(&req->data, "profiles", '[');
	for (int i = 0; profiles && profiles_at(profiles, i); i++) {
		struct str name_and_arm = profiles_name_at(profiles, i), name;

		str_part(&name_and_arm, "/", &name);
		const struct profile *profile = profiles_named(profiles, name, &(struct err){0});

		if (!profile || profile == previous)
			continue;
		json_open(&req->data, NULL, '{');
		json_put_str(&req->data, "name", name);
		json_put_str(&req->data, "version",
			     str_cut(arena_hex(req->a, profile->sha, SHA_BYTES), SHORT_SHA_DIGITS));
		json_put_str(&req->data, "task", profile->task);
		request_put_json(req, "mean_usd", json_get(costs, profile->name.p));
		json_put_usd(&req->data, "limit_usd", profile->limits.max_cost_micro_usd);
		json_put_bool(&req->data, "is_first", !previous);
		json_put_bool(&req->data, "is_chosen",
			      chosen ? str_is(name, chosen) : !profiles_at(profiles, 1));
		json_close(&req->data, '}');
		previous = profile;
	}
	json_close(&req->data, ']');
	profiles_free(profiles);
}

/* ---- commands ---- */

const char *command_option(struct ui_request *req, const char *name, const char *value)
{
	return arena_printf(req->a, "--%s=%s", name, value).p;
}

/* The kernel kills the command when the web UI dies. If that happens before setpriv has asked for
 * the signal, /proc/PID/exe is gone, so the command does not start. */
static const char **arguments_of(struct ui_request *req, const char *const *word)
{
	const struct ui_setup *setup = &req->ui->setup;
	int n = 0;

	while (word[n])
		n++;
	const char **argv = arena_array(req->a, const char *, n + 4 + setup->n_setting_option);

	n = 0;
	argv[n++] = "setpriv";
	argv[n++] = "--pdeathsig=KILL";
	argv[n++] = arena_printf(req->a, "/proc/%d/exe", getpid()).p;
	for (; *word; word++)
		argv[n++] = *word;
	for (int i = 0; i < setup->n_setting_option; i++)
		argv[n++] = setup->setting_option[i];
	return argv;
}

/* Unlike the command line, the environment is hidden from other users. As under sudo, the audit
 * trail records SUDO_USER as the actor. */
static const char **environment_of(struct ui_request *req)
{
	static const char login[] = "DRAFTMILL_DATABASE_CONNINFO=", actor[] = "SUDO_USER=";
	int n = 0;

	while (environ[n])
		n++;
	const char **environment = arena_array(req->a, const char *, n + 4);

	n = 0;
	environment[n++] =
		arena_printf(req->a, "%s%s", login, req->ui->setup.settings->ui_operator_conninfo)
			.p;
	environment[n++] = arena_printf(req->a, "%s%s", actor, req->reviewer).p;
	environment[n++] = UI_CHILD_VARIABLE "=1";
	for (char **entry = environ; *entry; entry++)
		if (!str_starts(str_c(*entry), login) && !str_starts(str_c(*entry), actor))
			environment[n++] = *entry;
	return environment;
}

/* See context_fail_with() for the form of an error. */
static const struct json *read_result(struct ui_request *req, struct str output, struct err *err)
{
	const struct json *result = request_parse(req, output);

	if (!result)
		return ERR_SET(err, NULL, "the command printed invalid JSON");
	const struct json *error = json_get(result, "error");

	if (error)
		return ERR_CODE(err, NULL, member_str(error, "code").p, "%s",
				member_str(error, "message").p);
	return result;
}

const struct json *request_command(struct ui_request *req, const char *const *word, int input,
				   struct buf *text, struct err *err)
{
	static atomic_int n_running;
	const struct child_options options = {.argv = arguments_of(req, word),
					      .environment = environment_of(req),
					      .name = word[0]};
	struct buf output = BUF(PAGE_BYTES_MAX);
	const struct json *result = NULL;

	if (++n_running > RUNNING_MAX)
		*err = (struct err){.text = "too many commands are running", .code = "server_busy"};
	else if (child_filter(&options, input, text ? text : &output, err) == ST_OK && !text)
		result = read_result(req, buf_view(&output), err);
	n_running--;
	buf_release(&output);
	if (!result && !(text && text->n))
		log_error("ui_failed", L_STR("path", req->exchange->path),
			  L_STR("reason", "the command printed no result"));
	return result;
}
