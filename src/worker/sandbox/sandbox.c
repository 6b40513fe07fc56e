/*
 * worker/sandbox/sandbox.c - builds the command line that drops root and runs a tool through
 * sandbox.sh. Each program on that line execs the next, so the tool never runs if a step fails.
 */
#include "sandbox.h"

#include "base/core/array.h"
#include "base/os/file.h"
#include "syscalls.h"

#include <inttypes.h>
#include <unistd.h>

enum { CONCURRENCY_MAX = 4 };
/* A sandbox kills itself this long after the tool's timeout, in case its worker is stopped. */
enum { GRACE_S = 5 };

static const char sandbox_script[] = {
#embed "src/worker/sandbox/sandbox.sh" suffix(, 0)
};

int sandbox_concurrency(void)
{
	const long processors = sysconf(_SC_NPROCESSORS_ONLN);

	return processors < CONCURRENCY_MAX ? (int)processors : CONCURRENCY_MAX;
}

void sandbox_child_options(struct arena *a, const struct settings *s, const struct tool *tool,
			   struct child_options *out)
{
	static const char *const environment[] = {"PATH=/usr/bin:/bin", nullptr};
	const char *tools = settings_own_or_shipped(a, s, "tools");
	const bool has_tools = access(tools, F_OK) == 0, is_root = geteuid() == 0;
	const char *worker = arena_printf(a, "%d", (int)getpid()).p;
	const char *seconds =
		arena_printf(a, "%" PRId64, tool->model.timeout_ms / 1000 + GRACE_S).p;
	const char *const before[] = {
		/* Enter the tools directory while we still have permission. */
		"/usr/bin/env", "--chdir", has_tools ? tools : "/",
		/* Root becomes nobody. */
		"setpriv", "--no-new-privs", "--pdeathsig=ALRM",
		is_root ? "--reuid=65534" : nullptr, is_root ? "--regid=65534" : nullptr,
		is_root ? "--clear-groups" : nullptr,
		/* The script needs namespaces to mount in. */
		"unshare", "--map-root-user", "--mount", "bash", "-c", sandbox_script, "sandbox",
		worker, seconds, has_tools ? "." : ""};
	const int n_before = ARRAY_LEN(before);
	const char **argv = arena_array(a, const char *, n_before + tool->n_command + 1);
	int n = 0;

	for (int i = 0; i < n_before; i++)
		if (before[i])
			argv[n++] = before[i];
	for (int i = 0; i < tool->n_command; i++) {
		struct str word = tool->command[i];

		if (str_starts(word, TOOLS_DIR))
			word = arena_printf(a, "/tools%s", word.p + strlen(TOOLS_DIR));
		argv[n++] = word.p;
	}
	out->argv = argv;
	out->name = tool->command[0].p;
	out->environment = environment;
	out->input_3 = syscalls_filter();
}

static enum status run_on_empty_input(const struct settings *s, const struct tool *tool,
				      struct err *err)
{
	struct arena *a = arena_new();
	struct buf output = BUF(CHILD_OUTPUT_MAX);
	struct child_options options = {.limit_ms = tool->model.timeout_ms};
	struct critique found;

	sandbox_child_options(a, s, tool, &options);
	enum status status = child_run(&options, &output, err) == ST_OK ? ST_OK : ST_INVALID;
	if (status == ST_OK) {
		tool_read_findings(a, tool, buf_view(&output), STR_OF(""), &found);
		if (!found.valid)
			status = err_set(err, ST_INVALID, "invalid output: %.*s",
					 STR_ARG(found.invalid_reason));
	}
	buf_release(&output);
	arena_free(a);
	return status;
}

enum status sandbox_self_test(const struct settings *s, const struct tool *tool, struct err *err)
{
	static const struct str echo[] = {STR("echo"), STR("[]")};
	struct tool probe = *tool; /* distinguishes a broken sandbox from a broken tool */

	if (run_on_empty_input(s, tool, err) == ST_OK)
		return ST_OK;
	probe.command = echo;
	probe.n_command = ARRAY_LEN(echo);
	if (run_on_empty_input(s, &probe, &(struct err){0}) == ST_OK)
		err_at(err,
		       "tool %.*s fails on empty input; fix its command: ", STR_ARG(tool->name));
	else
		err_at(err,
		       "tool %.*s cannot run without its sandbox; install bubblewrap and allow "
		       "unprivileged user namespaces (config/manual/checks.md, \"The sandbox\"): ",
		       STR_ARG(tool->name));
	if (geteuid() == 0 && strstr(err->text, "ermission denied")) {
		struct arena *a = arena_new();

		err_at(err, "root runs tools as nobody, so run chmod -R o+rX %s: ",
		       settings_own_or_shipped(a, s, "tools"));
		arena_free(a);
	}
	return ST_INVALID;
}
