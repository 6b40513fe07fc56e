/*
 * tests/unit/core/loop/test_edit.c - which spans a refinement has, and how the refiner's edits
 * change the draft. Brackets in a draft show the spans that the test expects.
 */
#include "core/loop/refinement.h"

#include "history_fixture.h"

#define FIELDS "'fields': ['subject', 'body']"
#define TERMS "'name': 'c', 'type': 'forbidden', 'terms': ['guarantee', 'free', '絶対', '無料']"

enum { TEXT_BYTES_MAX = 10000 };

struct row {
	const char *draft; /* a bar separates its fields */
	struct remark remark[REMARKS_MAX];
	const char *edits;    /* for answer_refinement() */
	const char *result;   /* NULL: no edit is kept */
	const char *rejected; /* NULL: the refinement is complete */
};

/* Plans the refinement. Returns whether its spans are those in brackets. */
static bool plan(const char *profile_patch, const char *draft, const struct remark *remark)
{
	struct buf text = BUF(TEXT_BYTES_MAX);
	struct span span[FLAGS_MAX];
	int64_t at = 0;
	int n = 0;

	for (const char *c = draft; *c; c++) {
		if (*c == '[') {
			span[n++].at = at;
		} else if (*c == ']') {
			span[n - 1].n = at - span[n - 1].at;
		} else {
			buf_putc(&text, *c);
			at += *c == '|' ? strlen("\n\n") : 1;
		}
	}
	start_job(profile_patch, "{'task': 'The plan costs 49 EUR.'}");
	add_draft(arena_take(arena, &text).p);
	add_critique(remark);
	plan_refinement();
	bool same = history.refinement->n_span == n;
	for (int i = 0; same && i < n; i++)
		same = memcmp(&history.refinement->span[i].range, &span[i], sizeof(span[i])) == 0;
	return same;
}

static struct str result(void)
{
	const struct draft *d = history.refinement->result;

	return str_c(d ? with_bars(d->text, d->field, d->n_field) : NULL);
}

static bool holds(const char *profile_patch, const struct row *r)
{
	struct refinement_result made;

	if (!plan(profile_patch, r->draft, r->remark)) {
		print_error("%s\n  has other spans\n", r->draft);
		return false;
	}
	const struct defects defects = answer_refinement(r->edits, &made);
	const struct str got = result();
	if (str_is(got, r->result) && str_is(made.rejected, r->rejected) &&
	    !defects.kinds == !r->rejected)
		return true;
	print_error("%s\n  gives: %.*s (%.*s)\n", r->draft, STR_ARG(got), STR_ARG(made.rejected));
	return false;
}

static void check(const char *profile_patch, const struct row *rows, size_t n)
{
	int n_wrong = 0;

	for (size_t i = 0; i < n; i++)
		n_wrong += !holds(profile_patch, &rows[i]);
	assert_int_equal(n_wrong, 0);
}

static void a_quote_is_a_span(void **state)
{
	static const struct row rows[] = {
		{"It  is [red].\r\n\tBye.", {{"red"}}, "blue", "It  is blue.\r\n\tBye."},
		{"[Hi], it is [red]", {{"red"}, {"Hi"}}, "Hello|blue", "Hello, it is blue"},
		{"It is [red] now.", {{" red "}}, " blue ", "It is blue now."},
		{"A tired [red] car.", {{"red"}}, "blue", "A tired blue car."},
		{"A [big red car].", {{"red car"}, {"big red"}}, "van", "A van."},
		{"A [big red car].", {{"big red car"}, {"red"}, {"red"}}, "van", "A van."},
		{"A [big\n“red”] car.", {{"big \"red\""}}, "blue", "A blue car."},
		{"A [**big red** car] here.", {{"red car."}}, "van", "A van here."},
		{"A [**red**] car.", {{"red."}}, "", "A car."},
		{"A big [red] car.", {{"red"}, {"big", .severity = 2}}, "blue", "A big blue car."},
		{"[Hi. Bye.]", {{"Hi. Bye."}}, "Hi.\nBye.", "Hi.\nBye."},
		{"It arrives [in 3-5 buisness days].",
		 {{"in 3-5 buisness days"}},
		 "in 3-5 business days",
		 "It arrives in 3-5 business days."},
		{"[赤い][車]です。", {{"車"}, {"赤い"}}, "青い|自転車", "青い自転車です。"},
	};
	static const struct row of_fields[] = {
		{"[Hi] you|It is [red].", {{"Hi"}, {"red"}}, "Hello|blue", "Hello you|It is blue."},
		{"Your [car]|[Hi] you.", {{"car\n\nHi"}}, "van|Hello", "Your van|Hello you."},
		{"Your [car]|[Hi] you.", {{"car"}, {"Hi"}}, "|", "Your|you."},
		{"[Cars]|Hi you.", {{"Cars"}}, "", NULL, "format"},
	};

	check("{}", rows, COUNT(rows));
	check("{" FIELDS "}", of_fields, COUNT(of_fields));
}

static void a_deletion_leaves_no_gap(void **state)
{
	static const struct row rows[] = {
		{"A [red] car.", {{"red"}}, "", "A car."},
		{"Come [now].", {{"now"}}, "", "Come."},
		{"Thanks[, friend]. Bye.", {{", friend"}}, "", "Thanks. Bye."},
		{"A car ([very] red).", {{"very"}}, "", "A car (red)."},
		{"[Oh.] Hi.", {{"Oh."}}, "", "Hi."},
		{"Hi.\n\n[Oh.]", {{"Oh."}}, "", "Hi."},
		{"Hi.\n\n[Oh.]\n\nBye.", {{"Oh."}}, "", "Hi.\n\nBye."},
		{"Hi.\n\n[Oh.] Bye.", {{"Oh."}}, "", "Hi.\n\nBye."},
		{"Hi. [Oh.]\n\nBye.", {{"Oh."}}, "", "Hi.\n\nBye."},
		{"Hi.\r\n[Oh.]\r\nBye.", {{"Oh."}}, "", "Hi.\r\nBye."},
		{"Hi.\n\n[Oh.] [Ah.]\n\nBye.", {{"Oh."}, {"Ah."}}, "|", "Hi.\n\nBye."},
		{"Hi. [Oh.]\n\n[Ah.] Bye.", {{"Oh."}, {"Ah."}}, "|", "Hi.\n\nBye."},
		{"[Oh.]\n\n[Ah.] Bye.", {{"Oh."}, {"Ah."}}, "|", "Bye."},
		{"[Oh.] [Ah.] Bye.", {{"Oh."}, {"Ah."}}, "|Hi.", "Hi. Bye."},
		{"- car\n- [van]\n- bus", {{"van"}}, "", "- car\n- bus"},
		{"- [car]\n- [van]\n- bus", {{"car"}, {"van"}}, "|", "- bus"},
		{"Hi:\n\n- [car]\n- [van]\n- bus", {{"car"}, {"van"}}, "|", "Hi:\n\n- bus"},
		{"Hi:\n\n- [car]\n- [van]\n\nBye.", {{"car"}, {"van"}}, "|", "Hi:\n\nBye."},
		{"- car\n- [red] van", {{"red"}}, "", "- car\n- van"},
		{"届きます。[急げ。]敬具", {{"急げ。"}}, "", "届きます。敬具"},
		{"・車\n・[船]\n・馬", {{"船"}}, "", "・車\n・馬"},
		{"[Oh.]", {{"Oh."}}, "", NULL, "format"},
	};

	check("{}", rows, COUNT(rows));
}

static void repeated_context_is_not_doubled(void **state)
{
	static const struct row rows[] = {
		{"Do sign in [at once].", {{"at once"}}, "in time", "Do sign in in time."},
		{"We [shall] call.", {{"shall"}}, "will", "We will call."},
		{"It comes on [Monday].", {{"Monday"}}, "on Friday", "It comes on Friday."},
		{"We meet [today] in Linden.",
		 {{"today"}},
		 "soon in Linden",
		 "We meet soon in Linden."},
		{"Hi. It is [red] now.", {{"red"}}, "It is blue now.", "Hi. It is blue now."},
		{"Hi. It is [red]. Bye.",
		 {{"red"}},
		 "Hi. It is blue. Bye.",
		 "Hi. It is blue. Bye."},
		{"It is [red]. Bye.", {{"red"}}, "blue.", "It is blue. Bye."},
		{"It is [very] red.", {{"very"}}, "It is red.", "It is red."},
		{"Hi. It is [red].", {{"red"}}, "It is red.", NULL, "unchanged"},
		{"In [Spain] it rains.", {{"Spain"}}, "India", "In India it rains."},
		{"We [hop] on", {{"hop"}}, "soldier on", "We soldier on"},
		{"Put the [hat] on", {{"hat"}}, "apron", "Put the apron on"},
		{"f([x])", {{"x"}}, "g(y)", "f(g(y))"},
		{"拝啓。車は[赤]です。", {{"赤"}}, "車は青です。", "拝啓。車は青です。"},
	};

	check("{}", rows, COUNT(rows));
}

static void each_sentence_with_a_forbidden_term_is_a_span(void **state)
{
	static const struct row rows[] = {
		{"[We guarantee it.] Hi. [It is free.]", {{0}}, "Oh.|Ah.", "Oh. Hi. Ah."},
		{"[It is free.] Hi. [We guarantee it.]", {{0}}, "Oh.|Ah.", "Oh. Hi. Ah."},
		{"[Ｆｒｅｅ!] Freedom. [FREE!] [So free.]", {{0}}, "Oh.||Ah.", "Oh. Freedom. Ah."},
		{"Hi. [We guarantee free cars.]", {{"cars"}}, "Oh.", "Hi. Oh."},
		{"[無料です。]届きます。[絶対です。]",
		 {{0}},
		 "有料です。|",
		 "有料です。届きます。"},
	};
	static const struct row of_fields[] = {
		{"[A free car]|Hi. [We guarantee it.]", {{0}}, "A car|Oh.", "A car|Hi. Oh."},
		{"[Our guarantee]|[So free.] Hi.", {{0}}, "Our car|", "Our car|Hi."},
		{"A car|Hi. [So free.]", {{0}}, "Oh.", "A car|Hi. Oh."},
		{"[Free]|Hi. [So free.]", {{0}}, "Cars|Oh.", "Cars|Hi. Oh."},
	};
	static const struct row of_body[] = {
		{"A free car|[So free.] Hi. [Free!]", {{0}}, "Oh.|Ah.", "A free car|Oh. Hi. Ah."},
	};

	check("{'checks': [{" TERMS "}]}", rows, COUNT(rows));
	check("{" FIELDS ", 'checks': [{" TERMS ", 'field': 'body'}]}", of_body, COUNT(of_body));
	check("{" FIELDS ", 'checks': [{" TERMS "}]}", of_fields, COUNT(of_fields));
}

static void an_issue_without_a_span_asks_for_a_rewrite(void **state)
{
	static const struct row rows[] = {
		{"[We wish to say that it is on its way to you.]", {{""}}, "Sent.", "Sent."},
		{"[Hi. It is red.]", {{"red"}, {""}}, "Hello. So blue.", "Hello. So blue."},
		{"[Hi. It is red.]", {{""}}, "Hi.  It is red.", NULL, "unchanged"},
		{"[Pay 49 EUR.]", {{""}}, "Please pay.", "Please pay."},
	};
	static const struct row of_fields[] = {
		{"[Cars]|[Hi.]", {{""}}, "Cars|Hello.", "Cars|Hello."},
		{"[A big red car]|Hi.", {{0}}, "Cars|Hi. Half price!", "Cars|Hi."},
		{"[A big red car]|Hi.", {{0}}, "A big red car|Hello.", NULL, "unchanged"},
	};

	check("{}", rows, COUNT(rows));
	check("{" FIELDS
	      ", 'checks': [{'name': 'c', 'type': 'words', 'field': 'subject', 'max': 2}]}",
	      of_fields, COUNT(of_fields));
}

static void a_bad_edit_leaves_its_span_open(void **state)
{
	static const struct row rows[] = {
		{"A [big café].", {{"big café"}}, "big  cafe\u0301", NULL, "unchanged"},
		{"A [big] [car].", {{"big"}, {"car"}}, "big|van", "A big van.", "unchanged"},
		{"A [big] [car].", {{"big"}, {"car"}}, "?|van", "A big van.", "unchanged"},
		{"A [big] [car].", {{"big"}, {"car"}}, "?|?", NULL, "format"},
		{"A [big] [car].", {{"big"}, {"car"}}, "good|guarantee", NULL, "check:promise"},
	};

	check("{}", rows, COUNT(rows));
}

static void the_second_request_is_about_the_open_spans_alone(void **state)
{
	struct refinement_result made;

	assert_true(plan("{}", "A [big] [car].", (struct remark[REMARKS_MAX]){{"big"}, {"car"}}));
	assert_int_equal(answer_refinement("small|car", &made).kinds,
			 DEFECT(DEFECT_UNCHANGED).kinds);
	assert_int_equal(made.n_spans, 2);
	assert_int_equal(made.n_edits, 1);

	const struct str user =
		messages_of(call_of(ROLE_REFINER, WANT_EDITS, SCHEMA_MODE_NONE)).user;
	assert_true(str_has(user, "A small " MARKED("2", "car") "."));
	assert_false(str_has(user, "big") || str_has(user, OPEN("1")));

	assert_int_equal(answer_refinement("huge|van", &made).kinds, 0);
	assert_int_equal(made.n_spans, 1);
	assert_int_equal(made.n_edits, 1);
	assert_string_equal(result().p, "A small van.");
}

static void a_joined_span_tells_what_each_issue_is_about(void **state)
{
	assert_true(plan("{}", "[We guarantee a red car.]", (struct remark[REMARKS_MAX]){{"red"}}));
	const struct call call = call_of(ROLE_REFINER, WANT_EDITS, SCHEMA_MODE_NONE);
	const struct str user = messages_of(call).user;

	/* The quote follows the suggestion. */
	assert_true(str_has(user, "Fix it.\n") && str_has(user, " red\n"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_quote_is_a_span),
		cmocka_unit_test(a_deletion_leaves_no_gap),
		cmocka_unit_test(repeated_context_is_not_doubled),
		cmocka_unit_test(each_sentence_with_a_forbidden_term_is_a_span),
		cmocka_unit_test(an_issue_without_a_span_asks_for_a_rewrite),
		cmocka_unit_test(a_bad_edit_leaves_its_span_open),
		cmocka_unit_test(the_second_request_is_about_the_open_spans_alone),
		cmocka_unit_test(a_joined_span_tells_what_each_issue_is_about),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
