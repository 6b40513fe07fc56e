/*
 * tests/unit/core/record/test_row.c - the column tables of audit trail rows, and the digest over
 * them.
 */
#include "core/record/row.h"
#include "golden.h"

#include "core/record/audit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static const struct {
	const struct table *table;
	size_t bytes; /* of its struct */
} tables[] = {
	{&job_table, sizeof(struct job_row)},
	{&step_table, sizeof(struct step_row)},
	{&attempt_table, sizeof(struct attempt_row)},
	{&draft_table, sizeof(struct draft_row)},
	{&critique_table, sizeof(struct critique_row)},
	{&issue_table, sizeof(struct issue_row)},
	{&outcome_table, sizeof(struct outcome_row)},
	{&outbox_table, sizeof(struct outbox_row)},
	{&sent_table, sizeof(struct sent_row)},
	{&dead_letter_table, sizeof(struct dead_letter_row)},
};
enum { N_TABLES = sizeof(tables) / sizeof(tables[0]), ROW_BYTES_MAX = 1024 };

static size_t field_bytes(enum column_type type)
{
	switch (type) {
	case COL_BIGINT:
	case COL_INTEGER:
	case COL_SMALLINT:
	case COL_TIME:
		return sizeof(int64_t);
	case COL_BOOLEAN:
		return sizeof(bool);
	case COL_TEXT:
	case COL_BYTES:
		return sizeof(struct str);
	case COL_SHA:
		return SHA_BYTES;
	case COL_SALT:
		return SALT_BYTES;
	case COL_UUID:
		return UUID_BYTES;
	}
	return 0;
}

/* Only alignment padding may separate two columns, so every field has a column. */
static void each_field_is_a_column_in_the_order_of_the_struct(void **state)
{
	for (int t = 0; t < N_TABLES; t++) {
		const struct table *table = tables[t].table;
		size_t end = 0;
		for (int i = 0; i < table->n_column; i++) {
			const struct column *c = &table->column[i];
			assert_in_range(c->offset, end, end + sizeof(int64_t) - 1);
			assert_true(c->offset == end || c->offset % sizeof(int64_t) == 0);
			end = c->offset + field_bytes(c->type);
		}
		assert_in_range(tables[t].bytes, end, end + sizeof(int64_t) - 1);
	}
}

static const struct column *column_named(const struct table *table, const char *name)
{
	for (int i = 0; i < table->n_column; i++) {
		if (!strcmp(table->column[i].name, name))
			return &table->column[i];
	}
	fail_msg("%s has no column %s", table->name, name);
	return NULL;
}

static void times_are_named_without_their_unit(void **state)
{
	const struct column *at = column_named(&job_table, "at");
	const struct column *not_after = column_named(&job_table, "not_after");

	assert_int_equal(at->type, COL_TIME);
	assert_int_equal(at->offset, offsetof(struct job_row, at_ms));
	assert_int_equal(not_after->type, COL_TIME);
	assert_int_equal(not_after->offset, offsetof(struct job_row, not_after_ms));
	assert_int_equal(column_named(&issue_table, "at")->type, COL_INTEGER);
}

static void check_digest(const struct table *table, const void *row, const uint8_t *previous,
			 const char *want)
{
	uint8_t sha[SHA_BYTES];
	char hex[2 * SHA_BYTES + 1];

	row_digest(table, row, previous, sha);
	hex_text(sha, SHA_BYTES, hex);
	assert_string_equal(hex, want);
}

/* Python's hashlib and struct computed both values from the description in the header. */
static void the_digest_is_over_the_canonical_fields(void **state)
{
	struct outbox_row outbox = {.job_no = 7,
				    .kind = STR("outcome"),
				    .topic = STR("draftmill.results"),
				    .key = STR("not hashed"),
				    .payload = STR("nor this")};
	struct critique_row critique = {.job_no = 7,
					.step_no = 2,
					.valid = false,
					.invalid_reason = STR("no JSON"),
					.score = ROW_NULL,
					.reasons = STR("not hashed"),
					.n_cut = 3,
					.n_rulings = ROW_NULL,
					.n_cleared = ROW_NULL};
	uint8_t previous[SHA_BYTES];

	for (int i = 0; i < UUID_BYTES; i++)
		outbox.event_id[i] = (uint8_t)i;
	memset(outbox.seal, 0xAA, SHA_BYTES);
	check_digest(&outbox_table, &outbox, NULL,
		     "d59d93ef072b8184baac36b94300e3693670435d155acaa122ea98f4e0b0074b");
	memset(critique.seal, 0xBB, SHA_BYTES);
	memset(previous, 0x01, SHA_BYTES);
	check_digest(&critique_table, &critique, previous,
		     "b4233f7559172c5b3d411407253aef62c59243b843cc3ccae958e7d2a5ed61c9");
}

/* Sets a field to a value other than zero. */
static void change(char *row, const struct column *c)
{
	static const struct str other = STR("other");

	if (c->type == COL_TEXT || c->type == COL_BYTES)
		memcpy(row + c->offset, &other, sizeof(other));
	else
		row[c->offset] = 1;
}

static void the_digest_moves_with_each_hashed_column_and_no_other(void **state)
{
	for (int t = 0; t < N_TABLES; t++) {
		const struct table *table = tables[t].table;
		for (int i = 0; i < table->n_column; i++) {
			alignas(int64_t) char row[ROW_BYTES_MAX] = {0};
			uint8_t before[SHA_BYTES], after[SHA_BYTES];
			row_digest(table, row, NULL, before);
			change(row, &table->column[i]);
			row_digest(table, row, NULL, after);
			assert_int_equal(memcmp(before, after, SHA_BYTES) != 0,
					 table->column[i].use != USE_UNHASHED &&
						 table->column[i].use != USE_PERSONAL);
		}
	}
}

static void only_salts_and_hashes_are_unhashed(void **state)
{
	static const char *const names[] = {"salt", "hash", "head", NULL};

	for (int t = 0; t < N_TABLES; t++) {
		for (int i = 0; i < tables[t].table->n_column; i++) {
			const struct column *c = &tables[t].table->column[i];
			assert_int_equal(str_among(str_c(c->name), names) >= 0,
					 c->use == USE_UNHASHED);
		}
	}
}

static void keep_error(void *errors, int64_t step_no, const char *table, const char *what)
{
	buf_printf(errors, "%s: %s\n", table, what);
}

/* tests/e2e/database/test_verify.py covers the changes that the tables' keys allow. These rows have
 * no valid hashes, so the audit reports other errors too. */
static void the_audit_reports_surplus_and_missing_rows(void **state)
{
	static const struct job_row job[2] = {{.baseline_no = ROW_NULL}};
	static const struct outcome_row outcome[2];
	static const struct dead_letter_row dead_letter;
	static const struct step_row twice[2];
	static const struct step_row late[] = {{.action = STR("finish failed budget")},
					       {.step_no = 1}};
	static const struct {
		const char *name;
		struct audit_rows rows;
	} cases[] = {
		{"two jobs", {.job = job, .n_job = 2}},
		{"two outcomes", {.job = job, .n_job = 1, .outcome = outcome, .n_outcome = 2}},
		{"the same step twice", {.job = job, .n_job = 1, .step = twice, .n_step = 2}},
		{"a step after the last", {.job = job, .n_job = 1, .step = late, .n_step = 2}},
		{"a job without a step", {.job = job, .n_job = 1}},
		{"a dead letter without its event",
		 {.dead_letter = &dead_letter, .n_dead_letter = 1}},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct buf errors = BUF(4096);

		audit_job(&cases[i].rows, keep_error, &errors);
		golden_add(cases[i].name, errors.p);
		buf_release(&errors);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_field_is_a_column_in_the_order_of_the_struct),
		cmocka_unit_test(times_are_named_without_their_unit),
		cmocka_unit_test(the_digest_is_over_the_canonical_fields),
		cmocka_unit_test(the_digest_moves_with_each_hashed_column_and_no_other),
		cmocka_unit_test(only_salts_and_hashes_are_unhashed),
		cmocka_unit_test(the_audit_reports_surplus_and_missing_rows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
