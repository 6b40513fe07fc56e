/*
 * tools/check_config/check_config.c - runs each check of the configuration in turn.
 */
#include "tools/check_config/check_config.h"

#include "base/number/decimal.h"
#include "base/os/clock.h"
#include "base/os/terminal.h"
#include "checks.h"
#include "core/job/cost.h"
#include "io/db/pg/pg.h"
#include "io/otlp/exporter.h"
#include "worker/process/preflight.h"
#include "worker/process/state_dir.h"

#include <inttypes.h>
#include <stdio.h>

/* The price of a call of this size is printed, so that a mistyped price stands out. */
enum { REFERENCE_IN_TOKENS = 1000, REFERENCE_OUT_TOKENS = 200 };
enum { REPORT_BYTES_MAX = 1 << 20 };

struct report {
	const struct check_config_options *options;
	bool has_database;
	const struct topic *topics; /* from preflight_broker(); may be NULL */
	struct probe_bill probes;
	const char *prefix;   /* of each line of text */
	struct json_out json; /* printed only with --json */
};

static void put_line(const struct report *report, const char *line)
{
	struct terminal term = TERMINAL(false);

	if (report->options->as_json)
		return;
	terminal_say(&term, "{}{}\n", str_c(report->prefix), str_c(line));
	terminal_print(&term);
}

static void on_error(void *owner, const struct err *err)
{
	struct report *report = owner;

	json_put_str(&report->json, nullptr, str_c(err->text));
	put_line(report, err->text);
}

/* Checks the settings first, because everything else depends on them. Returns the profiles, which
 * the caller frees, or NULL if they or the settings are invalid. */
static struct profiles *check_all(struct report *report, struct settings *settings,
				  const struct context *ctx, struct diagnostics *errors)
{
	if (!settings_read(ctx->a, ctx->settings_path, report->options->flag,
			   report->options->n_flag, settings, errors)) {
		settings->n_model = 0; /* do not print prices of invalid models */
		settings->time_zone = nullptr;
		put_line(report, "profiles and connections: not checked; fix the settings first");
		return nullptr;
	}
	struct err err;
	if (state_dir_check(settings->state_dir, &err) != ST_OK)
		diagnostics_add(errors, nullptr, "%s", err.text);
	struct profiles *profiles = profiles_open(settings, nullptr, errors);
	if (profiles) {
		profiles_check_mappings(profiles, errors);
		preflight_tools(settings, profiles, errors);
		report->probes = check_config_models(ctx->a, settings, profiles,
						     report->options->is_offline, errors);
	}
	const struct otlp_config *tracing = otlp_config_read(ctx->a, errors);

	if (report->options->is_offline) {
		put_line(report, "connections: not checked (--offline)");
		return profiles;
	}
	if (tracing)
		exporter_check(tracing, errors);
	pg_password_command(settings->password_command);
	kafka_token_command(settings->token_command);
	report->has_database = preflight_database(settings, errors);
	if (report->has_database || settings->servers == SERVERS_NAMED) /* they run together */
		report->topics = preflight_broker(settings, errors);
	if (check_config_relay(&settings->smtp, errors) && !report->options->as_json)
		printf("smtp: %s to %s\n", settings->smtp.user ? "logged in" : "connected",
		       settings->smtp.url);
	return profiles;
}

static void put_prices(struct report *report, const struct settings *settings)
{
	const struct usage usage = {.in = REFERENCE_IN_TOKENS, .out = REFERENCE_OUT_TOKENS};

	json_open(&report->json, "models", '[');
	for (int i = 0; i < settings->n_model; i++) {
		const struct model *m = &settings->model[i];
		int64_t cost = cost_micro_usd(m, usage, clock_unix_ms());
		json_open(&report->json, nullptr, '{');
		json_put_str(&report->json, "name", m->name);
		json_put_str(&report->json, "id", m->id);
		json_put_usd(&report->json, "reference_call_usd", cost);
		json_close(&report->json, '}');
		if (!report->options->as_json)
			printf("%.*s (%.*s): a call with %d input and %d output tokens costs %s\n",
			       STR_ARG(m->name), STR_ARG(m->id), REFERENCE_IN_TOKENS,
			       REFERENCE_OUT_TOKENS, usd_format(cost).text);
	}
	json_close(&report->json, ']');
}

int check_config(struct context *ctx, const struct check_config_options *options)
{
	struct buf json = BUF(REPORT_BYTES_MAX);
	struct report report = {
		.options = options,
		.prefix = "",
		.json = {.buf = &json},
	};
	struct diagnostics errors = {.report = on_error, .owner = &report};
	struct diagnostics notes = errors;
	struct settings settings;

	json_open(&report.json, nullptr, '{');
	json_open(&report.json, "problems", '[');
	struct profiles *profiles = check_all(&report, &settings, ctx, &errors);
	json_close(&report.json, ']');

	json_open(&report.json, "notes", '[');
	report.prefix = "note: ";
	preflight_options(&settings, &notes);
	otlp_config_note_ignored(&notes);
	if (report.has_database)
		preflight_durability(&settings, &notes);
	if (report.topics)
		preflight_replicas(&settings, report.topics, &notes);
	if (profiles)
		check_config_advise(&settings, profiles, &notes);
	for (int i = 0; report.probes.tier_warning && i < settings.n_model; i++)
		if (report.probes.tier_warning[i].p)
			diagnostics_add(&notes, nullptr, "%s", report.probes.tier_warning[i].p);
	for (struct str line; str_part(&report.probes.refusals, "\n", &line) && line.n;)
		diagnostics_add(&notes, nullptr, "%.*s", STR_ARG(line));
	profiles_free(profiles);
	json_close(&report.json, ']');

	put_prices(&report, &settings);
	json_put_int(&report.json, "n_probes", report.probes.n_probes);
	json_put_usd(&report.json, "probes_usd", report.probes.micro_usd);
	if (report.probes.n_probes && !options->as_json)
		printf("probes: %d sent, for %s\n", report.probes.n_probes,
		       usd_format(report.probes.micro_usd).text);
	json_put_bool(&report.json, "connections_tried", !options->is_offline);
	json_put_str(&report.json, "time_zone", str_c(settings.time_zone));
	json_put_str(&report.json, "file", str_c(settings.path));
	json_close(&report.json, '}');

	if (options->as_json)
		printf("%s\n", buf_view(&json).p);
	else
		printf("%s: %d problem%s\n", settings.path ? settings.path : "defaults", errors.n,
		       plural(errors.n));
	buf_release(&json);
	return errors.n ? EXIT_CONFIG : EXIT_DONE;
}
