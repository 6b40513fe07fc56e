/*
 * tests/unit/core/check/test_check_email.c - the email checks, through failed_checks_of(): results
 * and spans. test_grounding.c tests `grounding` on complete emails.
 */
#include "check_fixture.h"

#include "core/loop/failed_checks.h"

#define TYPE(name) "\"type\": \"" name "\""

static const struct variable variables[] = {
	{STR("due"), .value = STR("2027-01-05")},
	{STR("help"), .value = STR("https://www.shop.example/help"), .type = VARIABLE_URL},
};
static const struct job english = {
	.spec.variable = variables, .spec.n_variable = 2, .spec.language_code = STR("en")};
static const struct job japanese = {.spec.language = LANG_JA, .spec.language_code = STR("ja")};

static enum mode mode; /* of the profile; without a critic, derived figures fail */

struct email {
	struct str text;
	const struct failed_check *failed; /* NULL: the check passes */
};

static struct email check_email(const char *spec, const struct job *j, const char *subject,
				const char *body)
{
	static const struct str fields[] = {STR("subject"), STR("body")};
	static const struct translation text = {
		STR(LOCALIZED_DEFAULT), STR("Name our line 0800 555 0100. Stay under 90 words.")};
	static const struct localized rule = {&text, 1};
	const struct check check = check_of(spec);
	const struct profile profile = {.mode = mode,
					.check = &check,
					.n_check = 1,
					.field = fields,
					.n_field = 2,
					.constraint = &rule,
					.n_constraint = 1};
	struct answer answer;

	answer_join(arena, &profile, (struct str[]){str_c(subject), str_c(body)}, &answer);
	const struct failed_checks all = failed_checks_of(arena, &profile, j, &answer);
	return (struct email){answer.text, all.n ? all.failed : NULL};
}

/* A ¦ separates the @bodies. ⟦ and ⟧ enclose the failed spans. */
static void assert_spans(const char *spec, const char *bodies)
{
	int wrong = 0;

	for (struct str rest = str_c(bodies), marked; str_part(&rest, "¦", &marked);) {
		struct buf body = BUF(1000), got = BUF(1000);
		struct str left = marked, part;
		int64_t at = strlen("Hi\n\n");

		for (int i = 0; str_part(&left, i % 2 ? "⟧" : "⟦", &part); i++)
			buf_str(&body, part);
		const struct email m =
			check_email(spec, &english, "Hi", arena_take(arena, &body).p);
		for (int i = 0; m.failed && i < m.failed->n_span;
		     at = span_end(m.failed->span[i++]))
			buf_printf(
				&got, "%.*s⟦%.*s⟧",
				STR_ARG(span_text(m.text, span_between(at, m.failed->span[i].at))),
				STR_ARG(span_text(m.text, m.failed->span[i])));
		buf_str(&got, str_sub(m.text, (size_t)at, m.text.n));
		if (!str_eq(buf_view(&got), marked) || (m.failed && !m.failed->n_span)) {
			print_error("wanted %.*s, got %s\n", STR_ARG(marked), got.p);
			wrong++;
		}
		buf_release(&got);
	}
	assert_int_equal(wrong, 0);
}

static void grounding_points_to_each_invention(void **state)
{
	assert_spans(
		TYPE("grounding") ", \"field\": \"body\", \"allow\": [\"Studio 54\"]",
		"Pay ⟦€5⟧ by 5 January or ⟦6 January⟧.¦Visit studio 54, not hall ⟦54⟧.¦"
		"Call 0800-5550100.¦We have ⟦80⟧ shops.¦Use ⟦VIP2027⟧.¦Take ⟦save20⟧.¦"
		"クーポンコード：⟦ＨＡＲＵ１０⟧¦Use the PDF.¦IMPORTANT: PLEASE USE YOUR CODE TODAY");
}

static void only_a_reviewers_note_is_a_fact(void **state)
{
	const struct given_issue note = {.suggestion = STR("Offer 10 %.")};
	struct job j = {.issue = &note, .n_issue = 1};

	assert_non_null(check_email(TYPE("grounding"), &j, "Hi", "Take 10 percent.").failed);
	j.round = 1;
	assert_null(check_email(TYPE("grounding"), &j, "Hi", "Take 10 percent.").failed);
}

static void a_weekday_fits_its_date(void **state)
{
	mode = MODE_CRITIC_REFINER;
	assert_spans(
		TYPE("grounding"),
		"Tuesday, 5 January 2027¦⟦Monday, 5 January 2027⟧¦⟦Wed., Jan 5th⟧¦Monday, 9 June¦"
		"⟦Friday the 5th of January⟧¦⟦2027-01-05 (Mon)⟧¦"
		"1月5日（火）¦⟦1月5日（水）⟧に¦⟦令和9年1月11日(火⟧・祝)¦⟦1月5日 月曜日⟧です¦"
		"2027年3月8日(月)〜12日(金)¦⟦2027年3月8日(火)⟧〜12日(金)¦"
		"Monday to Friday, 8-12 March 2027¦From 5 January, Monday to Friday¦"
		"See you Monday. 5 January is the deadline.¦Saturday 01/05/2027¦1月5日(日本時間)¦"
		"⟦29 February 2027⟧¦29 February 2028¦⟦4月31日⟧¦It expires 02/30.¦⟦Tuesday 5 January 2028⟧");
	mode = MODE_ONESHOT;
}

static void a_subject_has_no_line_break(void **state)
{
	assert_non_null(
		check_email(TYPE("plain_text"), &english, "Plan\r\nBcc: a@b.example", "Hi").failed);
	assert_non_null(
		check_email(TYPE("plain_text") ", \"field\": \"subject\"", &english, "a\nb", "Hi")
			.failed);
}

static void a_subject_has_no_encoded_word(void **state)
{
	const char *word = "=?utf-8?q?=0D=0ABcc:_x?=";
	const struct email email = check_email(TYPE("plain_text"), &english,
					       arena_printf(arena, "Hi %s", word).p, "Hi");

	assert_non_null(email.failed);
	assert_true(str_is(span_text(email.text, email.failed->span[0]), word));
	assert_non_null(
		check_email(TYPE("plain_text") ", \"field\": \"subject\"", &english, word, "Hi")
			.failed);
	assert_null(check_email(TYPE("plain_text"), &english, "Is 2+2=? Yes", word).failed);
}

static void a_failure_is_explained_in_each_language(void **state)
{
	const struct failed_check *failed =
		check_email(TYPE("grounding"), &english, "Hi", "Until 2030.").failed;

	assert_true(str_has(failed->sentence[LANG_EN], "2030"));
	assert_true(str_has(failed->sentence[LANG_JA], "2030"));
	assert_false(str_eq(failed->sentence[LANG_EN], failed->sentence[LANG_JA]));
}

static void the_language_is_judged_by_the_length(void **state)
{
	const char *german =
		"Vielen Dank für Ihre Nachricht. Wir haben den Tarif wie gewünscht geändert und schicken Ihnen die neue Rechnung in den nächsten Tagen mit der Post zu.";
	const char *mixed =
		"いつも Acme Cloud Enterprise Workspace をご利用いただき、ありがとうございます。Single Sign-On と Advanced Security Dashboard の設定が完了しました。";
	const struct job de = {.spec.language_code = STR("de"),
			       .spec.language_name = STR("German")};

	assert_true(check_email(TYPE("language"), &english, "Tarif", german).failed->hard);
	assert_true(check_email(TYPE("language"), &japanese, "Tarif", german).failed->hard);
	assert_false(check_email(TYPE("language"), &(struct job){.spec = job_spec}, "Tarif", german)
			     .failed->hard);
	assert_false(check_email(TYPE("language"), &english, "Tarif", strstr(german, "Wir"))
			     .failed->hard);
	assert_null(
		check_email(TYPE("language"), &english, "Tarif", strstr(german, "neue")).failed);
	assert_null(check_email(TYPE("language"), &de, "Tarif", german).failed);
	assert_null(check_email(TYPE("language"), &japanese, "設定", mixed).failed);
	assert_non_null(check_email(TYPE("language"), &english, "設定", mixed).failed);
}

static void a_job_vouches_only_for_its_own_hosts(void **state)
{
	assert_spans(
		TYPE("urls") ", \"from_job\": true",
		"https://shop.example/help¦https://⟦shop.example.evil.example⟧/ and ⟦evil.com⟧");
	assert_spans(TYPE("urls"), "https://⟦shop.example⟧/help");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(grounding_points_to_each_invention),
		T(only_a_reviewers_note_is_a_fact),
		T(a_weekday_fits_its_date),
		T(a_subject_has_no_line_break),
		T(a_subject_has_no_encoded_word),
		T(a_failure_is_explained_in_each_language),
		T(the_language_is_judged_by_the_length),
		T(a_job_vouches_only_for_its_own_hosts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
