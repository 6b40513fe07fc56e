/*
 * tests/unit/core/job/test_email.c - the email of an output: its headers, its two parts and its
 * layout. test_profiles_email.c tests the errors in the key `send`, and
 * e2e/sending/test_test_copies.py parses messages.
 */
#include "../../../lib/loop_case.h"
#include "golden.h"
#include "history_fixture.h"

#include "core/job/variables.h"
#include "send/message.h"

#include <pthread.h>

#define TO "'from': 'a@acme.com', 'to': '{{email}}'"
#define BARE TO ", 'layout': '{{body}}'"
#define ANN "'email': 'ann@a.com'"
#define P "<p style=\"margin:0 0 16px\">"

static struct email email;
static struct err err;

static void start(const char *send, const char *format)
{
	start_job(arena_printf(arena,
			       "{'checks': [], 'fields': ['subject', 'body'], 'format': '%s', "
			       "'variables': [{'name': 'email', 'type': 'list', 'private': true, "
			       "'items': [{'name': '', 'type': 'email'}]}, "
			       "{'name': 'boss', 'type': 'email', 'optional': true}, "
			       "{'name': 'note', 'type': 'string', 'optional': true}, "
			       "{'name': 'url', 'type': 'url', 'optional': true, 'private': true}],"
			       " 'send': {%s}}",
			       format, send)
			  .p,
		  "{'variables': {" ANN "}}");
}

static bool bind_job(const char *variables, const char *language)
{
	const struct str message = double_quoted(
		arena_printf(arena,
			     "{'id': 'j', 'profile': 'p', 'task': 'Write.', 'language': '%s', "
			     "'variables': {%s}}",
			     language, variables)
			.p);

	assert_int_equal(job_read(arena, &(struct record){.value = message}, &job, &err),
			 DEAD_NONE);
	return job_bind(arena, &job, &profile, &err) == DEAD_NONE;
}

static bool try_compose(const char *subject, const char *body)
{
	struct answer output;

	answer_join(arena, &profile, (struct str[]){str_c(subject), str_c(body)}, &output);
	return email_compose(arena, &profile, &job, &output, &email, &err);
}

static void compose(const char *variables, const char *body)
{
	if (!bind_job(variables, "") || !try_compose("A <b> & \"c\"", body))
		fail_msg("%s", err.text);
}

static void assert_rejected(const char *variables, const char *place)
{
	assert_false(bind_job(variables, ""));
	assert_true(str_is(err_place(&err), place));
	golden_add_str(str_cut(str_c(variables), 80), str_c(err.text));
}

static void headers_come_from_the_profile_or_from_variables(void **state)
{
	start("'from': '\\'Acme, Inc.\\' <a@acme.com>', 'to': '{{email}}', 'reply_to': '{{boss}}', "
	      "'unsubscribe': 'https://acme.com/u?n={{note}}', 'one_click': true, "
	      "'layout': '{{body}}'",
	      "text");
	compose("'email': 'a@a.com; b@b.com, A@a.com', 'boss': 'c@c.com', 'note': 'x>,\\n<y&z'",
		"B");
	assert_string_equal(email.from_name.p, "Acme, Inc.");
	assert_string_equal(email.from_address.p, "a@acme.com");
	assert_string_equal(email_recipients(arena, &profile, &job).p, "a@a.com\nb@b.com");
	assert_int_equal(email.n_to, 2);
	assert_string_equal(email.reply_to[0].p, "c@c.com");
	assert_string_equal(email.unsubscribe.p, "https://acme.com/u?n=x%3E%2C%0A%3Cy%26z");
	assert_true(email.one_click);
	compose(ANN, "B");
	assert_true(!email.n_reply_to && !email.unsubscribe.p && !email.one_click);

	start("'from': 'a@acme.com', 'to': 'desk@acme.com', 'layout': '{{body}}'", "text");
	assert_string_equal(email_recipients(arena, &profile, &job).p, "desk@acme.com");
}

static void a_job_without_a_usable_header_is_rejected_at_intake(void **state)
{
	start(BARE ", 'reply_to': '{{boss}}', 'unsubscribe': '{{url}}', 'one_click': true", "text");
	assert_rejected("'email': 'ann@-a.com'", "variables.email");
	assert_rejected(ANN ", 'boss': 'bo@xn--a.com'", "variables.boss");
	assert_rejected(ANN ", 'url': 'http://a.com/u'", "variables.url");
	assert_rejected(arena_printf(arena, ANN ", 'url': 'https://a.com/%0965d'", 0).p,
			"variables.url");
	assert_true(bind_job(arena_printf(arena, ANN ", 'url': 'https://a.com/%0964d'", 0).p, ""));
}

static void stored_values_and_subjects_are_checked_again(void **state)
{
	static const char *const subjects[] = {
		"A\r\nBcc: x@x.com",   "A\rB", "A\u2028B", "=?utf-8?q?=0A?=",
		"=\001?utf-8?q?=0A?=", " "};

	start(BARE, "text");
	for (size_t i = 0; i < COUNT(subjects); i++)
		assert_false(try_compose(subjects[i], "B"));
	job.variable[0].typed.value = STR_OF("a@a.com>\r\nRCPT TO:<x@x.com");
	assert_false(try_compose("A", "B"));
	assert_null(strstr(err.text, "x.com"));
}

static void addresses_and_urls_get_their_ascii_form(void **state)
{
	static const char *const addresses[][2] = {{"Ann@Bücher.de", "Ann@xn--bcher-kva.de"},
						   {"a@straße.de", "a@xn--strae-oqa.de"},
						   {"a..b.@a.jp", "\"a..b.\"@a.jp"},
						   {"ü@a.com", "ü@a.com"},
						   {"a@a.com, b@b.com", ""},
						   {"a@a.com\n", ""},
						   {"A <a@a.com>", ""},
						   {"\xff@a.com", ""}};
	static const char *const urls[][2] = {
		{"HTTPS://bücher.de:8/ü?a=%20|#b", "https://xn--bcher-kva.de:8/%C3%BC?a=%20%7C#b"},
		{"mailto:u@bücher.de?subject=a b", "mailto:u@xn--bcher-kva.de?subject=a%20b"},
		{"https://a.com/>,<https://b.com", ""},
		{"javascript:alert(1)", ""}};

	for (size_t i = 0; i < COUNT(addresses); i++)
		assert_true(
			str_is(email_wire_address(arena, str_c(addresses[i][0])), addresses[i][1]));
	for (size_t i = 0; i < COUNT(urls); i++)
		assert_true(str_is(email_wire_url(arena, str_c(urls[i][0])), urls[i][1]));
}

static void plain_text_is_escaped_and_keeps_its_lines(void **state)
{
	start(BARE, "text");
	compose(ANN, "<b>*A*</b> & {{note}}\r\n\r\nAnn\r  Acme\u2028x\033");
	assert_string_equal(email.text.p, "<b>*A*</b> & {{note}}\n\nAnn\n  Acme\nx");
	assert_string_equal(email.html.p, P "&lt;b&gt;*A*&lt;/b&gt; &amp; {{note}}</p>\n" P
					    "Ann<br>\n&nbsp; Acme<br>\nx</p>\n");
}

static void a_url_in_plain_text_is_linked_whole_or_not_at_all(void **state)
{
	start(BARE, "text");
	compose(ANN ", 'url': 'https://a.com/o\\u0027k?to=https://b.com/x.'",
		"https://a.com/o'k?to=https://b.com/x. (https://c.com/x), https://d.com/o'k "
		"javascript:alert(1)");
	assert_true(str_has(email.html, "href=\"https://a.com/o&#39;k?to=https://b.com/x.\""));
	assert_true(str_has(email.html, "href=\"https://c.com/x\""));
	assert_int_equal(str_count(email.html, '<'), 6);
}

static void markdown_becomes_both_parts(void **state)
{
	start(BARE, "markdown");
	compose(ANN, "# Due\n\n**Pay** [here](https://a.com/?a&b) or at <https://a.com/b>, ~~not~~ "
		     "a\\*b.\n\n| A | B |\n|---|--:|\n| 1 | 2 |\n\n- a\n  1. b\n- c\n\n---\n\n"
		     "Regards,\nAcme");
	golden_add("text", email.text.p);
	golden_add("html", email.html.p);
	compose(ANN, "<img src=x> ![i](https://a.com/i.png) [j](javascript:alert(1))");
	assert_true(!str_has(email.html, "<img") && !str_has(email.html, "javascript"));
}

static void a_layout_escapes_each_value_for_its_place(void **state)
{
	start(TO ", 'layout': '<title>{{subject}}</title>{{body}}\\n"
		 "<i title=\\u0027{{note}}\\u0027>{{note}}</i>\\n"
		 "<a href=\\'https://a.com/{{note}}\\'></a>\\n<A HREF=\\'{{url}}\\'></A>\\n<hr>'",
	      "text");
	compose(ANN ", 'note': '\\u0027\\'><b>&\\n/x?', 'url': 'https://b.com/?a&b=\\u0027'", "B");
	assert_string_equal(email.html.p,
			    "<title>A &lt;b&gt; &amp; &quot;c&quot;</title>" P "B</p>\n\n"
			    "<i title='&#39;&quot;&gt;&lt;b&gt;&amp;\n/x?'>"
			    "&#39;&quot;&gt;&lt;b&gt;&amp;<br>\n/x?</i>\n"
			    "<a href=\"https://a.com/%27%22%3E%3Cb%3E%26%0A%2Fx%3F\"></a>\n"
			    "<A HREF=\"https://b.com/?a&amp;b=&#39;\"></A>\n<hr>");
	compose(ANN, "B");
	assert_true(str_ends(email.html, STR_OF("B</p>\n\n<hr>")));

	/* A client would make links of these, as in a template. */
	assert_rejected(ANN ", 'note': 'Pay at https://evil.example/x'", "variables.note");
	assert_true(bind_job(ANN ", 'note': 'evil.com'", "") && job.stakes == STAKES_HIGH);
}

static void a_layout_encodes_a_value_in_a_link(void **state)
{
	start(TO ", 'layout': '{{body}}\\n<a href=\\'https://a.com/?e={{boss}}&u={{url}}\\'>"
		 "a.com/{{note}}&nbsp;{{note}}</a><a href=\\'mailto:{{boss}}?cc={{boss}}\\'></a>'",
	      "text");
	compose(ANN ", 'boss': 'a+b@a.com', 'note': 'x y', 'url': 'https://b.com/%20'", "B");
	assert_string_equal(
		email.html.p,
		P "B</p>\n\n<a href=\"https://a.com/?e=a%2Bb%40a.com&u=https://b.com/%20\">"
		  "a.com/x%20y&nbsp;x y</a><a href=\"mailto:a%2Bb@a.com?cc=a%2Bb%40a.com\"></a>");
}

static void a_language_sets_the_direction(void **state)
{
	static const char *const cases[][3] = {{"ar-EG", "Acme", "ar-EG rtl right"},
					       {"he", "Acme", "he rtl right"},
					       {"ja", "שלום", "ja ltr left"},
					       {"", "1. שלום", "en rtl right"},
					       {"", "Hello", "en ltr left"}};

	start(TO ", 'layout': '{{lang}} {{dir}} {{align}}{{body}}'", "text");
	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_true(bind_job(ANN, cases[i][0]) && try_compose("S", cases[i][1]));
		assert_true(str_starts(email.html, cases[i][2]));
	}
}

static void numbers_and_links_keep_their_order_in_hebrew(void **state)
{
	start(BARE, "text");
	compose(ANN, "שלום +972 (3) 555-0100 או https://a.com/x/ ב-16 2026, DE89 3704 0044 0532");
	assert_string_equal(email.html.p,
			    P "שלום <span dir=\"ltr\">+972 (3) 555-0100</span> או <a style=\""
			      "word-break:break-word\" dir=\"ltr\" href=\"https://a.com/x/\">"
			      "https://a.com/x/</a> ב-16 2026, DE89 3704 0044 0532</p>\n");
}

static void *write_many(void *failures)
{
	for (int i = 0; i < 50; i++) {
		struct arena *a = arena_new();
		struct mail mail;

		if (!message_write(a, &email, STR_OF("k"), &mail, &(struct err){0}) ||
		    !str_is(mail.message_id, "<k@xn--bcher-kva.de>") ||
		    !str_has(mail.text, "\r\n\r\nGr=C3=BC=C3=9Fe\r\n"))
			++*(int *)failures;
		arena_free(a);
	}
	return NULL;
}

static void threads_write_messages_at_once(void **state)
{
	pthread_t thread[10];
	int failures[COUNT(thread)] = {0};

	start("'from': 'Bücher <a@bücher.de>', 'to': '{{email}}', 'layout': '{{body}}'", "text");
	compose(ANN, "Grüße");
	for (size_t i = 0; i < COUNT(thread); i++)
		assert_int_equal(pthread_create(&thread[i], NULL, write_many, &failures[i]), 0);
	for (size_t i = 0; i < COUNT(thread); i++)
		assert_true(pthread_join(thread[i], NULL) == 0 && failures[i] == 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(headers_come_from_the_profile_or_from_variables),
		cmocka_unit_test(a_job_without_a_usable_header_is_rejected_at_intake),
		cmocka_unit_test(stored_values_and_subjects_are_checked_again),
		cmocka_unit_test(addresses_and_urls_get_their_ascii_form),
		cmocka_unit_test(plain_text_is_escaped_and_keeps_its_lines),
		cmocka_unit_test(a_url_in_plain_text_is_linked_whole_or_not_at_all),
		cmocka_unit_test(markdown_becomes_both_parts),
		cmocka_unit_test(a_layout_escapes_each_value_for_its_place),
		cmocka_unit_test(a_layout_encodes_a_value_in_a_link),
		cmocka_unit_test(a_language_sets_the_direction),
		cmocka_unit_test(numbers_and_links_keep_their_order_in_hebrew),
		cmocka_unit_test(threads_write_messages_at_once),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
