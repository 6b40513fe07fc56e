/*
 * db/schema.c - embeds the migrations and routine files of sql/, in the order applied.
 */
#include "db/migrate.h"

#include "base/core/embed.h"

/* Raise this with the first change to sql/routines after a release. See sql/released.txt. */
enum { ROUTINES_VERSION = 5 };

/* clang-format off */
#define MIGRATIONS(X) \
	X(migrations, 0001_initial) \
	X(migrations, 0002_submissions) \
	X(migrations, 0003_provider_batch_outage) \
	X(migrations, 0004_step_columns) \
	X(migrations, 0005_alert_commands) \
	X(migrations, 0006_review_buckets) \
	X(migrations, 0007_missing_keys) \
	X(migrations, 0008_words_and_reasons) \
	X(migrations, 0009_erased_outputs) \
	X(migrations, 0010_codes) \
	X(migrations, 0011_rows) \
	X(migrations, 0012_replacements) \
	X(migrations, 0013_followed_rows) \
	X(migrations, 0014_kept_texts) \
	X(migrations, 0015_emails) \
	X(migrations, 0016_standard_text) \
	X(migrations, 0017_spending) \
	X(migrations, 0018_test_copies) \
	X(migrations, 0019_rules) \
	X(migrations, 0020_simulation) \
	X(migrations, 0021_reruns) \
	X(migrations, 0022_submission_day) \
	X(migrations, 0023_judge_alerts) \
	X(migrations, 0024_readings) \
	X(migrations, 0025_skipped_rows) \
	X(migrations, 0026_new_jobs) \
	X(migrations, 0027_replica_identity) \
	X(migrations, 0028_fuller_trail) \
	X(migrations, 0029_approval_rules) \
	X(migrations, 0030_objections)

/* A view or an SQL function may use only what its own file or an earlier one defines. */
#define ROUTINES(X) \
	X(routines, plans) \
	X(routines, locks) \
	X(routines, jobs) \
	X(routines, partitions) \
	X(routines, hashes) \
	X(routines, chain) \
	X(routines, epochs) \
	X(routines, queue) \
	X(routines, budgets) \
	X(routines, batches) \
	X(routines, daily_batches) \
	X(routines, provider_batches) \
	X(routines, kept_texts) \
	X(routines, rejections) \
	X(routines, outputs) \
	X(routines, campaigns) \
	X(routines, reviews) \
	X(routines, decisions) \
	X(routines, holds) \
	X(routines, emails) \
	X(routines, sending) \
	X(routines, submissions) \
	X(routines, rows) \
	X(routines, followed_rows) \
	X(routines, reruns) \
	X(routines, evaluations) \
	X(routines, addresses) \
	X(routines, test_copies) \
	X(routines, erasure) \
	X(routines, statistics) \
	X(routines, objections) \
	X(routines, job_views) \
	X(routines, judge) \
	X(routines, comparison) \
	X(routines, readings) \
	X(routines, spot_checks) \
	X(routines, release_outlook) \
	X(routines, ui) \
	X(routines, earlier_texts) \
	X(routines, reviewer_views) \
	X(routines, measures) \
	X(routines, spending) \
	X(routines, rollups) \
	X(routines, states) \
	X(routines, replacements) \
	X(routines, search) \
	X(routines, retention) \
	X(routines, reports) \
	X(routines, alerts) \
	X(routines, quality) \
	X(routines, dashboard) \
	X(routines, triggers)

#define EMBED_FILE(directory, name) EMBED(sql_##name, "sql/" #directory "/" #name ".sql");
MIGRATIONS(EMBED_FILE)
ROUTINES(EMBED_FILE)
EMBED(sql_after_routines, "sql/after_routines.sql");
EMBED(sql_sender_role, "sql/sender_role.sql");

#define LIST_FILE(directory, name) {#directory "/" #name ".sql", sql_##name},
static const struct sql_file migrations[] = {MIGRATIONS(LIST_FILE) {.name = NULL}};
static const struct sql_file routines[] = {ROUTINES(LIST_FILE) {.name = NULL}};
/* clang-format on */

const struct db_schema program_schema = {
	.migrations = migrations,
	.routines = routines,
	.after_routines = sql_after_routines,
	.sender_role = sql_sender_role,
	.routines_version = ROUTINES_VERSION,
};
