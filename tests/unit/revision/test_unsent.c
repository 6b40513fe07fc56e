/*
 * tests/unit/revision/test_unsent.c - which changes to a row outdate an email that a model has
 * written.
 */
#include "base/core/array.h"
#include "core/record/row.h"
#include "jobfile_fixture.h"
#include "mapping/filter.h"
#include "revision/unsent.h"

#define DAY "2027-01-04"
#define NEXT_DAY "2027-01-05"

static struct str message_of(struct str members)
{
	return arena_printf(a, "{\"profile\":\"p\",\"id\":\"1\",%.*s}", STR_ARG(members));
}

/* @before and @after are members of a job message. The second arrives a day after the first. */
static bool is_outdated(struct str body, struct str before, struct str after)
{
	struct buf stored = BUF(SIZE_MAX / 2);
	struct json_out out = {.buf = &stored};
	struct job job;
	struct err err;

	assert_int_equal(job_read(a, &(struct record){.value = message_of(before)}, &job, &err),
			 DEAD_NONE);
	job.today = STR_OF(DAY);
	if (job_bind(a, &job, profile, &err) != DEAD_NONE)
		fail_msg("%.*s: %s", STR_ARG(before), err.text);
	const struct job_row row = job_row_of(a, &job, profile);

	json_open(&out, NULL, '{');
	json_put_str(&out, "version", profile->json);
	json_put_str(&out, "payload", row.payload);
	json_put_optional(&out, "formatted_values", row.formatted_values);
	json_put_str(&out, "stakes", row.stakes);
	json_put_str(&out, "today", row.today);
	json_put_str(&out, "body", body);
	json_close(&out, '}');
	return UNSENT_STILL_RIGHT != unsent_compare(NULL, arena_take(a, &stored),
						    &(struct newer_row){profile, message_of(after),
									.today = STR(NEXT_DAY)});
}

/* ---- examples ---- */

#define MONEY "{type: money, currency: USD}"
#define NAMES "{type: list, items: {name: {type: string}}}"

/* The columns of an example. Both values of `x` are JSON, with ' for ". */
enum { DECLARATION, BODY, BEFORE, AFTER, N_COLUMNS };

static struct str variables_with(const char *x)
{
	const struct str members = arena_printf(a, "'variables':{'x':%s,'fee':'25'}", x);

	for (char *quote = (char *)members.p; (quote = strchr(quote, '\''));)
		*quote = '"';
	return members;
}

static void assert_examples(const char *const example[][N_COLUMNS], size_t n, bool expected)
{
	for (size_t i = 0; i < n; i++) {
		const char *const *e = example[i];

		use(arena_printf(a, "task: Write., variables: {x: %s, fee: " MONEY "}",
				 e[DECLARATION])
			    .p);
		if (is_outdated(str_c(e[BODY]), variables_with(e[BEFORE]),
				variables_with(e[AFTER])) != expected)
			fail_msg("\"%s\" is misjudged when %s becomes %s", e[BODY], e[BEFORE],
				 e[AFTER]);
	}
}

static void a_printed_value_counts_in_any_wording(void **state)
{
	static const char *const example[][N_COLUMNS] = {
		{MONEY, "Please pay $540.00.", "540", "45"},
		{MONEY, "You owe 540 dollars.", "540", "540.5"},
		{MONEY, "With the fee, that is $565.", "540", "45"},
		{"{type: date}", "See you on March 4th.", "'2027-03-04'", "'2027-04-03'"},
		{"{type: name}", "Hi Dana,", "'Dana Miller'", "'Dina Miller'"},
		{"{type: name}", "Dear Ms. Li,", "'Wei Li'", "'Wei Lu'"},
		{"{type: string}", "Your premium plan ends.", "'Premium'", "'Basic'"},
		{"{type: string}", "We meet in room 12.", "'Hall B, room 12'", "'Hall B, room 21'"},
		{"{type: number, from: Days Overdue}", "It is 10 days late.", "10", "40"},
		{"{type: number, from: Percentage}", "You save 10%.", "10", "11"},
		{"{type: number, from: Seats}", "You have 10 seats.", "10", "11"},
		{NAMES, "We ship your teapot.", "[{'name':'Teapot'}]",
		 "[{'name':'Teapot'},{'name':'Cups'}]"},
		{NAMES, "We ship a teapot and cups.", "[{'name':'Teapot'},{'name':'Cups'}]",
		 "[{'name':'Teapot'}]"},
	};

	assert_examples(example, ARRAY_LEN(example), true);
}

static void what_the_reader_would_not_see_does_not_count(void **state)
{
	static const char *const example[][N_COLUMNS] = {
		{MONEY, "Please pay $540.00.", "540", "'540.00'"},
		{MONEY, "The fee is $25.", "540", "45"},
		{"{type: date}", "The fee is $25.", "'2027-03-04'", "'2027-04-03'"},
		{"{type: name}", "Hi Dana,", "'Dana Miller'", "'Dana Smith'"},
		{"{type: string}", "Your plan ends.", "'north'", "'south'"},
		{"{type: string}", "We meet in room 12.", "'Hall B, room 12'", "'Hall C, room 12'"},
		{"{type: number, from: Days Overdue}", "It is 10 days late.", "10", "11"},
		{"{type: number, from: Age}", "It is 10 days old.", "10", "11"},
		{"{type: number, from: Days Left}", "You have 10 days.", "10", "9"},
		{NAMES, "Your order has shipped.", "[{'name':'Teapot'}]",
		 "[{'name':'Teapot'},{'name':'Cups'}]"},
	};

	assert_examples(example, ARRAY_LEN(example), false);
}

/* ---- the emails of tests/data/grounding/languages.jsonl ---- */

struct rate {
	int n, wrong;
};

static struct str printed(const struct json *value)
{
	struct buf text = BUF(SIZE_MAX / 2);

	json_print(value, &text);
	return arena_take(a, &text);
}

/* Takes the first alternative of each {correct|wrong}. */
static struct str correct_text(struct str rest)
{
	struct buf text = BUF(SIZE_MAX / 2);
	struct str part, choices;

	while (str_part(&rest, "{", &part)) {
		buf_str(&text, part);
		if (str_part(&rest, "}", &choices) && str_part(&choices, "|", &part))
			buf_str(&text, part);
	}
	return arena_take(a, &text);
}

/* Returns another value of the same type, as JSON, or the absent string. */
static struct str other_value(const struct json *declaration, const struct json *value)
{
	const struct str type = json_str(json_get(declaration, "type")), other = printed(value);
	char *digit = strpbrk((char *)other.p, "123456789");

	if (str_is(type, "list"))
		return str_c(NULL);
	if (str_starts(type, "date")) {
		char *day = digit + strlen("2027-01-");

		day[1] = day[0] == '1' && day[1] == '1' ? '2' : '1';
		day[0] = '1';
	} else if (digit) {
		*digit = *digit == '1' ? '2' : '1';
	} else {
		return str_is(type, "name") || str_is(type, "string") ? STR_OF("\"Quill\"")
								      : str_c(NULL);
	}
	return other;
}

/* Returns the email's job, in which the variable @name has the JSON @value. */
static struct str job_with(const struct json *email, const char *name, struct str value)
{
	struct buf text = BUF(SIZE_MAX / 2);
	struct json_out out = {.buf = &text};

	json_open(&out, NULL, '{');
	json_put_members(&out, json_get(email, "variables"), (const char *const[]){name, NULL});
	json_put_raw(&out, name, value);
	json_close(&out, '}');
	return arena_printf(a, "\"language\":%s,\"variables\":%s",
			    printed(json_get(email, "language")).p, arena_take(a, &text).p);
}

static void count_change(struct rate *rate, const struct json *email, const char *name,
			 struct str before, struct str after, bool expected)
{
	const struct str body = correct_text(json_str(json_get(email, "text")));

	rate->n++;
	if (is_outdated(body, job_with(email, name, before), job_with(email, name, after)) ==
	    expected)
		return;
	rate->wrong++;
	if (getenv("SHOW_ERRORS"))
		print_message("%s from %s to %s: %s\n", name, before.p, after.p, body.p);
}

static void changes_are_judged_in_23_languages(void **state)
{
	struct rate shown = {0}, word = {0}, number = {0};
	struct str rest = case_file(a, "tests/data/grounding/languages.jsonl"), line;

	while (str_part(&rest, "\n", &line) && line.n) {
		struct json *email = json_or_null(line);
		const struct json *names = json_get(email, "must_include");
		const struct json *declared = json_get(email, "declare");

		use(arena_printf(a,
				 "task: %s, variables: {owner: {type: string, optional: true}, "
				 "visits: {type: number, optional: true}, %s",
				 printed(json_get(email, "task")).p, printed(declared).p + 1)
			    .p);
		for (size_t i = 0; i < json_size(names); i++) {
			const char *name = json_str(json_item(names, i)).p;
			const struct json *value = json_get(json_get(email, "variables"), name);
			const struct str other =
				value ? other_value(json_get(declared, name), value) : str_c(NULL);

			if (other.p)
				count_change(&shown, email, name, printed(value), other, true);
		}
		count_change(&word, email, "owner", STR_OF("\"Osprey\""), STR_OF("\"Wren\""),
			     false);
		count_change(&number, email, "visits", STR_OF("8317"), STR_OF("9426"), false);
		json_free(email);
	}
	print_message("missed %d of %d printed changes; replaced %d of %d emails for an unprinted "
		      "word, and %d for an unprinted number\n",
		      shown.wrong, shown.n, word.wrong, word.n, number.wrong);
	assert_true(shown.n > 1000);
	assert_int_equal(shown.wrong, 0);
	assert_int_equal(word.wrong, 0);
	/* Nearly half of these emails have a derived figure, which any number may be behind. */
	assert_true(2 * number.wrong <= number.n);
}

/* Whether a row with @cell in a @column that only the filter reads stops its queued email. */
static bool is_stopped(const char *column, const char *cell)
{
	struct json *object = json_or_null(arena_printf(a, "{\"%s\":\"%s\"}", column, cell));
	struct filter_findings findings = {0};

	use(arena_printf(a, "input: {id: [], filter: [{column: %s, at_least: 1, at_most: 30}]}",
			 column)
		    .p);
	const struct input input = input_with_variables(a, profile->input, profile);

	assert_int_equal(filter_rows(a, &input, NULL, &(struct input_row){.object = object}, 1,
				     NULL, &findings, &(struct err){0}),
			 FILTER_DROP);
	json_free(object);
	return unsent_is_forbidden(a, &input, &findings);
}

static void a_count_of_days_is_recognized_by_its_heading(void **state)
{
	static const char *const rising[] = {"Days Overdue", "daysInArrears", "Age in Days",
					     "DPD",	     "Verzugstage",   "Jours de retard",
					     "延滞日数"};
	static const char *const falling[] = {"Days Left", "days_until_due", "Days to Renewal"};
	static const char *const others[] = {"Overdue Amount", "Percentage", "Logins in 30 Days",
					     "Orders per Day", "Holidays"};

	for (size_t i = 0; i < ARRAY_LEN(rising); i++)
		assert_true(!is_stopped(rising[i], "31") && is_stopped(rising[i], "0"));
	for (size_t i = 0; i < ARRAY_LEN(falling); i++)
		assert_true(is_stopped(falling[i], "365") && !is_stopped(falling[i], "0"));
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		assert_true(is_stopped(others[i], "31") && is_stopped(others[i], "0"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_count_of_days_is_recognized_by_its_heading),
		T(a_printed_value_counts_in_any_wording),
		T(what_the_reader_would_not_see_does_not_count),
		T(changes_are_judged_in_23_languages),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
