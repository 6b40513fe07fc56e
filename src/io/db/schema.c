/*
 * io/db/schema.c - embeds the migrations and routine files of sql/, in the order applied.
 */
#include "io/db/migrate.h"

#include "base/core/array.h"

/* Raise this with the first change to sql/routines after a release. See sql/released.txt. */
enum { ROUTINES_VERSION = 10 };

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
	X(migrations, 0030_objections) \
	X(migrations, 0031_requests) \
	X(migrations, 0032_rerun_by_reason) \
	X(migrations, 0033_rejected_reason) \
	X(migrations, 0034_critic_figures) \
	X(migrations, 0035_changed_rows) \
	X(migrations, 0036_campaign_batches) \
	X(migrations, 0037_defects_alert) \
	X(migrations, 0038_retried_rows) \
	X(migrations, 0039_no_jit) \
	X(migrations, 0040_erased_bystanders) \
	X(migrations, 0041_doubts) \
	X(migrations, 0042_search_case) \
	X(migrations, 0043_money) \
	X(migrations, 0044_backfill) \
	X(migrations, 0045_schema_version) \
	X(migrations, 0046_refuse_old_commands) \
	X(migrations, 0047_excerpts) \
	X(migrations, 0048_earlier_hashes) \
	X(migrations, 0049_meanings) \
	X(migrations, 0050_traces) \
	X(migrations, 0051_intake_record) \
	X(migrations, 0052_deferred_recipients) \
	X(migrations, 0053_latest_revisions) \
	X(migrations, 0054_earlier_batches) \
	X(migrations, 0055_judge_prompts) \
	X(migrations, 0056_edit_findings) \
	X(migrations, 0057_erased_subjects) \
	X(migrations, 0058_row_facts) \
	X(migrations, 0059_filter_mismatch) \
	X(migrations, 0060_respelled_ids) \
	X(migrations, 0061_measured_rows)

/* A file uses only earlier ones, apart from the hooks that sql/README.md lists. */
#define ROUTINES(X) \
	X(routines/base, plans) \
	X(routines/base, schema_version) \
	X(routines/base, locks) \
	X(routines/base, names) \
	X(routines/base, jobs) \
	X(routines/base, typed_texts) \
	X(routines/base, profiles) \
	X(routines/base, partitions) \
	X(routines/base, hashes) \
	X(routines/base, chain) \
	X(routines/base, statistics) \
	X(routines/base, addresses) \
	X(routines/core, spend) \
	X(routines/core, batches) \
	X(routines/core, budgets) \
	X(routines/core, expected_jobs) \
	X(routines/core, campaigns) \
	X(routines/core, recipients) \
	X(routines/core, doubts) \
	X(routines/core, reviews) \
	X(routines/core, withdrawals) \
	X(routines/core, doubtful_outputs) \
	X(routines/core, approvals) \
	X(routines/core, outputs) \
	X(routines/core, queue) \
	X(routines/core, waits) \
	X(routines/core, holds) \
	X(routines/core, states) \
	X(routines/core, meanings) \
	X(routines/core, revisions) \
	X(routines/core, replacements) \
	X(routines/core, erased_subjects) \
	X(routines/core, intake) \
	X(routines/core, epochs) \
	X(routines/core, provider_batches) \
	X(routines/core, objections) \
	X(routines/core, calls) \
	X(routines/core, earlier_texts) \
	X(routines/core, decisions) \
	X(routines/core, job_views) \
	X(routines/email, emails) \
	X(routines/email, sending) \
	X(routines/email, test_copies) \
	X(routines/batches, rejections) \
	X(routines/batches, kept_texts) \
	X(routines/batches, retries) \
	X(routines/batches, unsent_emails) \
	X(routines/batches, look_alikes) \
	X(routines/batches, row_facts) \
	X(routines/batches, row_rules) \
	X(routines/batches, rows) \
	X(routines/batches, skipped_rows) \
	X(routines/batches, submissions) \
	X(routines/batches, inputs) \
	X(routines/batches, earlier_reviews) \
	X(routines/batches, earlier_jobs) \
	X(routines/batches, daily_batches) \
	X(routines/batches, outdated_outputs) \
	X(routines/batches, followed_rows) \
	X(routines/batches, reruns) \
	X(routines/batches, evaluations) \
	X(routines/batches, scores) \
	X(routines/batches, spot_check_scope) \
	X(routines/batches, spot_checks) \
	X(routines/batches, release_outlook) \
	X(routines/reports, measures) \
	X(routines/reports, spending) \
	X(routines/reports, flags) \
	X(routines/reports, job_rollups) \
	X(routines/reports, rollups) \
	X(routines/reports, batch_totals) \
	X(routines/reports, charts) \
	X(routines/reports, judge) \
	X(routines/reports, comparison) \
	X(routines/reports, reports) \
	X(routines/reports, alerts) \
	X(routines/privacy, erasure) \
	X(routines/privacy, retention) \
	X(routines/ui, ui) \
	X(routines/ui, reviewer_views) \
	X(routines/ui, search) \
	X(routines/ui, quality) \
	X(routines/ui, dashboard) \
	X(routines, triggers)

/* The Makefile has these texts generated; see base/core/embed.h. */
#define DECLARE_FILE(directory, name) extern const char sql_files_##name[];
MIGRATIONS(DECLARE_FILE)
ROUTINES(DECLARE_FILE)
extern const char sql_files_before_changes[], sql_files_after_routines[], sql_files_sender_role[];

#define LIST_FILE(directory, name) {#directory "/" #name ".sql", sql_files_##name},
static const struct sql_file migrations[] = {MIGRATIONS(LIST_FILE) {.name = nullptr}};
static const struct sql_file routines[] = {ROUTINES(LIST_FILE) {.name = nullptr}};
/* clang-format on */

const struct db_schema program_schema = {
	.migrations = migrations,
	.routines = routines,
	.before_changes = sql_files_before_changes,
	.after_routines = sql_files_after_routines,
	.sender_role = sql_files_sender_role,
	.routines_version = ROUTINES_VERSION,
	.version = 1000 * (ARRAY_LEN(migrations) - 1) + ROUTINES_VERSION,
};
