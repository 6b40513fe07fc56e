/*
 * tests/unit/mapping/test_filter_role.c - opt-outs, and conditions that record that an email was
 * sent.
 */
#include "base/core/array.h"
#include "jobfile_fixture.h"

static void use_condition(struct str column, const char *rest, const char *keys)
{
	use(arena_printf(a,
			 "input: {id: No, %s filter: [{column: Status, one_of: [Open]}, "
			 "{column: \"%.*s\", %s}]}, variables: {No: {type: string}}",
			 keys, STR_ARG(column), rest)
		    .p);
}

/* @columns are separated by '|'. */
static void assert_role(const char *columns, const char *rest, enum filter_role role)
{
	for (struct str all = str_c(columns), column; str_part(&all, "|", &column);) {
		use_condition(column, rest, "");
		if (profile->input->filter[1].role != role)
			fail_msg("%.*s, %s has the role %d", STR_ARG(column), rest,
				 profile->input->filter[1].role);
	}
}

#define REFUSALS                                                                                   \
	"Opted Out|Opt-out|OPTOUT|HasOptedOutOfEmail|is_unsubscribed|/after/opted_out|"            \
	"prefs.doNotContact|Do Not E-Mail|Reminder Opt Out|Unsubscribed via link|Abgemeldet|"      \
	"Unsubscribe Link Clicked|Not to be contacted|Werbewiderspruch|Nicht kontaktieren|"        \
	"Désabonné|DÉSINSCRIT|Ne pas contacter|Baja|Dado de baja|No contactar|"                    \
	"メール配信停止|オプトアウト|同意撤回|"                                                    \
	"Consent Withdrawn|No Consent|Einwilligung widerrufen"
#define CONSENTS                                                                                   \
	"Consent|GDPRConsent|consent.email|Opt-in|Consent to be contacted|Not Unsubscribed|"       \
	"Werbeeinwilligung|Consentement|Consentimiento|配信同意"
#define MARKS                                                                                      \
	"Reminded|reminder_sent|sentAt|Notified|Last Reminder|Consent Form Sent|Gemahnt|"          \
	"Sent|Date Sent|/after/sent_at|Welcome E-Mail Sent|Customer Notified|Invoice Sent|"        \
	"Sent 2|Last Contacted|Emailed On|Zahlungserinnerung versendet|案内送付済|送付済|"         \
	"Sent To|Sent to Customer|reminderSentToTheClient|Email sent to tenant on|"                \
	"Erinnerung gesendet|Relancé|Envoyée le|Notificado|Recordatorio enviado|送信済み|通知済"
#define OTHERS                                                                                     \
	"Paid|Absent|Present|Sentiment|Adopted Out|Prioridad baja|unsubscribe_url|Consent Link|"   \
	"Skip Reminder|Mahnsperre|Payment Sent|Sent to Collections|Sent to Agency|"                \
	"Date Sent to Debt Collector|sent_to_lawyer|Customer Sent to Court|An Anwalt gesendet|"    \
	"Payment Sent to Customer|Goods Sent|refund_sent_at|Sample Mailed|Warehouse Notified|"     \
	"Goods Sent to Customer|Invoice Payment Sent|Ware versandt|Colis envoyé|Pedido enviado|商品送付済"

static void an_opt_out_drops_the_answer_that_refuses(void **state)
{
	static const char *const drop_yes[] = {"none_of: [yes]", "one_of: [no, '']", "empty: true",
					       "none_of: [x]", "at_most: 0"};
	static const char *const drop_no[] = {"one_of: [yes]", "none_of: [false]", "empty: false",
					      "at_least: 1"};

	for (size_t i = 0; i < ARRAY_LEN(drop_yes); i++) {
		assert_role(REFUSALS, drop_yes[i], FILTER_OPTS_OUT);
		assert_role(MARKS, drop_yes[i], FILTER_MARKS_SENT);
		assert_role(CONSENTS "|" OTHERS, drop_yes[i], FILTER_SELECTS);
	}
	for (size_t i = 0; i < ARRAY_LEN(drop_no); i++) {
		assert_role(CONSENTS, drop_no[i], FILTER_OPTS_OUT);
		assert_role(REFUSALS "|" MARKS "|" OTHERS, drop_no[i], FILTER_SELECTS);
	}
	assert_role("Consent Status", "one_of: [granted]", FILTER_OPTS_OUT);
	assert_role("Consent|Opt-out", "none_of: [Unsubscribed]", FILTER_OPTS_OUT);
	assert_role("Consent Status|Unsubscribe Reason", "one_of: [pending]", FILTER_SELECTS);
	assert_role("Consent Form Signed", "one_of: [no]", FILTER_SELECTS);
	assert_role("Reminders Sent", "at_most: 2", FILTER_MARKS_SENT);
	assert_role("State", "none_of: [Sent]", FILTER_SELECTS);
}

static void a_key_overrules_the_heading_and_only_a_key_is_stored(void **state)
{
	assert_role("Blocked|Sent", "none_of: [yes], opt_out: true", FILTER_OPTS_OUT);
	assert_role("Opted Out", "none_of: [yes], opt_out: false", FILTER_SELECTS);
	assert_role("Stage|Opted Out", "none_of: [yes], marks_sent: true", FILTER_MARKS_SENT);
	assert_role("Sent", "none_of: [yes], marks_sent: false", FILTER_SELECTS);
	assert_role("Opted Out", "none_of: [yes]", FILTER_OPTS_OUT);
	assert_false(str_has(profile->json, "opt_out") || str_has(profile->json, "marks_sent"));
	assert_non_null(strstr(
		profile_from_yaml(
			a,
			"input: {filter: [{column: a, empty: true, opt_out: true, marks_sent: true}]}",
			&profile),
		"marks_sent"));
}

/* Returns a letter for each job: kept, filtered, opted out, invalid, or for an unreadable opt-out
 * I if it is invalid and F if it is filtered. */
static const char *outcomes(struct str text)
{
	const int fd = memfd_create("export", 0);
	const char *path = arena_printf(a, "/dev/fd/%d", fd).p;
	struct buf letters = BUF(1 << 16);
	struct jobfile_line line;
	enum jobfile_result got;

	assert_int_equal(write(fd, text.p, text.n), text.n);
	struct jobfile *jobs = jobfile_open(&(struct jobfile_options){
		&path, 1, format, profile, .day = STR_OF("2026-12-30"), .is_unbound = true});

	while ((got = jobfile_next(jobs, NULL, &line)) != JOBFILE_END) {
		const bool is_unreadable = line.findings.is_opt_out_unreadable;

		if (got == JOBFILE_JOB) {
			assert_false(line.findings.opt_out || is_unreadable);
			buf_putc(&letters, 'k');
		} else if (got == JOBFILE_FILTERED) {
			buf_puts(&letters, line.findings.opt_out ? "o" : is_unreadable ? "F" : "f");
		} else if (got != JOBFILE_NOTE) {
			buf_puts(&letters, is_unreadable ? "I" : "i");
		}
	}
	jobfile_close(jobs);
	close(fd);
	return arena_take(a, &letters).p;
}

static const char *outcomes_of_cells(const char *column, const char *rest, const char *cells)
{
	struct buf file = BUF(1 << 16);

	use_condition(str_c(column), rest, "");
	buf_printf(&file, "No,Status,%s\n", column);
	for (struct str all = str_c(cells), cell; str_part(&all, "|", &cell);)
		buf_printf(&file, "1,Open,%.*s\n", STR_ARG(cell));
	return outcomes(arena_take(a, &file));
}

static void a_cell_must_clearly_allow_the_email(void **state)
{
	static const char *const cases[][4] = {
		{"Opted Out", "none_of: [yes]", "yes|TRUE|Y|1|x|2026-03-01|?|はい", "oooooooo"},
		{"Opted Out", "none_of: [yes]", "no|FALSE|n|0|Nein||-|#N/A|#NV", "kkkkkkkkk"},
		{"Opted Out", "none_of: [yes]", "#REF!| #NAME? |#ZAHL!|Err:502", "IIII"},
		{"Opted Out", "none_of: [true]", "yes|maybe|no", "ook"},
		{"Opted Out", "none_of: [yes, email]", "TRUE|email|phone|no|#REF!", "ookkI"},
		{"Opted Out", "one_of: [no]", "no|FALSE||#N/A|Y|#REF!", "kfffoI"},
		{"Unsubscribed At", "empty: true", "|#N/A|2026-03-01|no|#REF!", "kkofI"},
		{"Consent", "one_of: [yes]", "yes|TRUE|no|maybe||#REF!", "kkoooI"},
		{"Consent", "none_of: [no]", "yes|1|granted||FALSE|maybe", "kkkkoo"},
		{"Consent Date", "empty: false", "2026-03-01||#VALUE!", "koI"},
		{"Blocked", "none_of: [Y], opt_out: true", "N|since May|", "kok"},
		{"State", "none_of: [gone], opt_out: true", "gone|yes|no|#REF!", "okkI"},
		/* None of these is an opt-out. */
		{"Paid", "none_of: [yes]", "yes|TRUE|Y|1|no|partly||#REF!", "ffffkkkk"},
		{"Opted Out", "none_of: [yes], opt_out: false", "TRUE|maybe|#REF!", "fkk"},
		{"Unsubscribed", "one_of: [yes]", "yes|no||#REF!", "kfff"},
		{"Consent Form Signed", "one_of: [no]", "no|yes|", "kff"},
		{"Active", "one_of: [yes]", "Yes|TRUE|Y|1|ja|no|FALSE|0|maybe|", "kkkkkfffff"},
		{"Active", "one_of: [Yes, trial]", "y|trial|n", "kkf"},
		{"Country", "one_of: [NO]", "NO|N|false", "kff"},
		{"Fare", "one_of: [Y]", "Y|J|T|1", "kfff"},
		{"Language", "one_of: [ja, en]", "ja|si|no|en", "kffk"},
		{"Country", "none_of: [NO]", "NO|N|false|0|SE", "fkkkk"},
		{"Fare", "none_of: [Y]", "Y|J|T|1", "fkkk"},
		{"Language", "none_of: [ja]", "ja|si|en", "fkk"},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		const char *got = outcomes_of_cells(cases[i][0], cases[i][1], cases[i][2]);

		if (strcmp(got, cases[i][3]) != 0)
			fail_msg("%s, %s: %s gives %s", cases[i][0], cases[i][1], cases[i][2], got);
	}
	use_condition(STR_OF("Opted Out"), "none_of: [yes]", "");
	assert_string_equal(outcomes(STR_OF("No,Status,Opted Out\n1,Paid,#REF!\n2,Paid,x\n")),
			    "Fo");
}

static void an_opt_out_keeps_no_row_that_its_predicate_drops(void **state)
{
	static const char *const lists[] = {"yes", "no", "true", "false", "0", "1", "x", "no, ''"};
	static const char cells[] = "yes|no|TRUE|false|Y|0|1.0|x||#N/A|#REF!|granted|subscribed";

	for (size_t i = 0; i < 2 * ARRAY_LEN(lists); i++) {
		const char *test =
			arena_printf(a, "%s_of: [%s]", i % 2 ? "one" : "none", lists[i / 2]).p;
		const char *plain = outcomes_of_cells("X", test, cells);
		const char *strict =
			outcomes_of_cells("X", arena_printf(a, "%s, opt_out: true", test).p, cells);

		for (size_t k = 0; plain[k]; k++)
			assert_true(strict[k] != 'k' || plain[k] == 'k');
	}
}

static void an_opt_out_in_any_row_stops_its_group(void **state)
{
	use_condition(STR_OF("Opted Out"), "none_of: [yes]", "group_rows: true,");
	assert_string_equal(outcomes(STR_OF("No,Status,Opted Out\n"
					    "1,Open,no\n1,Open,\n"
					    "2,Open,no\n2,Paid,TRUE\n"
					    "3,Open,\n3,Open,x\n"
					    "4,Open,no\n4,Open,#REF!\n"
					    "5,Paid,#REF!\n5,Open,\n"
					    "6,Paid,#REF!\n6,Paid,\n"
					    "7,Open,#REF!\n7,Open,yes\n")),
			    "kooIIFo");
	use_condition(STR_OF("Consent"), "one_of: [yes]", "group_rows: true,");
	assert_string_equal(outcomes(STR_OF("No,Status,Consent\n"
					    "1,Open,yes\n1,Open,\n"
					    "2,Open,TRUE\n2,Open,\n"
					    "3,Open,\n3,Open,\n")),
			    "kko");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(an_opt_out_drops_the_answer_that_refuses),
		T(a_key_overrules_the_heading_and_only_a_key_is_stored),
		T(a_cell_must_clearly_allow_the_email),
		T(an_opt_out_keeps_no_row_that_its_predicate_drops),
		T(an_opt_out_in_any_row_stops_its_group),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
