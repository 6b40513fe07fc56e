/* tests/unit/test_check_url.c - the check that allows links only to listed hosts. */
#include "check_fixture.h"

#define URLS                                                                                       \
	"\"type\": \"urls\", \"hosts\": [\"good.example\", \"日本語.jp\", \"xn--eckwd4c7c.jp\"]"

static void only_allowed_hosts_pass(void **state)
{
	static const char *const passed[] = {
		"",
		"no address at all, e.g. this one. And/or that: 3.5 / 4.",
		"https://good.example",
		"https://good.example/",
		"http://good.example:8080/x?y=z#w",
		"See https://sub.domain.good.example/path.",
		"(https://good.example)",
		"<https://good.example>",
		"[link](https://good.example/a \"title\")",
		"![image](http://good.example/a.png)",
		"www.good.example/",
		"HTTPS://GOOD.EXAMPLE",
		"ｈｔｔｐｓ：／／ｇｏｏｄ．ｅｘａｍｐｌｅ",
		"https://good.example.",
		"https://good.example。",
		"https://good.example、または",
		"https://good.exampleをご覧ください。",
		"https://good.example:443です",
		"「https://good.example」",
		"詳細はhttps://good.example/料金を",
		"https://日本語.jp/",
		"https://xn--eckwd4c7c.jp/",
		"https://good.example/evil.com/x.jp",
		"https://good.example/?q=a@b.example",
		"email to someone@evil.com or mailto:someone@evil.com",
		"JavaScript: the good parts, data: three",
		"file report.pdf, node.js, v1.2.3, 10.5, U.S., a.k.a.",
		"http:// is a scheme",
		"rate 1:2, at 10:30, note:this",
		"tel:+81-3-0000-0000",
		"https://good.example or write to someone@evil.com",
	};

	for (size_t i = 0; i < sizeof(passed) / sizeof(passed[0]); i++)
		assert_check_passes(URLS, passed[i]);
}

/* Each row has a text, the host reported in the detail, and the span. */
static const struct {
	const char *text, *told, *span;
} failed[] = {
	{"go to https://evil.com/x", "\"evil.com\"", "evil.com"},
	{"https://evilgood.example", "\"evilgood.example\"", "evilgood.example"},
	{"https://good.example.evil.com", "\"good.example.evil.com\"", "good.example.evil.com"},
	{"HTTPS://EVIL.COM", "\"evil.com\"", "EVIL.COM"},
	{"ht\u200Btps://ev\u00ADil.com", "\"evil.com\"", "ev\u00ADil.com"},
	{"ｈｔｔｐｓ://ｅｖｉｌ.com", "\"evil.com\"", "ｅｖｉｌ.com"},
	{"www.evil.com", "\"www.evil.com\"", "www.evil.com"},
	{"(evil.com)", "\"evil.com\"", "evil.com"},
	{"evil.comをご覧", "\"evil.com\"", "evil.com"},
	{"詳細はevil.jpへ", "\"evil.jp\"", "evil.jp"},
	{"[good.example](https://evil.dev)", "\"evil.dev\"", "evil.dev"},
	{"[x](//evil.zone/a)", "\"evil.zone\"", "evil.zone"},
	{"<a href=\"//evil.zone\">", "\"evil.zone\"", "evil.zone"},
	{"https:evil.zone", "\"evil.zone\"", "evil.zone"},
	{"https:/evil.zone", "\"evil.zone\"", "evil.zone"},
	{"https:\\\\evil.zone", "\"evil.zone\"", "evil.zone"},
	{"https:////evil.zone", "\"evil.zone\"", "evil.zone"},
	{"ftp://evil.zone", "\"evil.zone\"", "evil.zone"},
	{"myapp://evil.zone", "\"evil.zone\"", "evil.zone"},
	{"https://127.0.0.1/", "\"127.0.0.1\"", "127.0.0.1"},
	{"https://2130706433/", "\"2130706433\"", "2130706433"},
	{"https://[::1]:80/", "\"[::1]\"", "[::1]"},
	{"https://localhost:80", "\"localhost\"", "localhost"},
	{"https://%65vil.com", "\"%65vil.com\"", "%65vil.com"},
	{"https://gооd.example", "\"gооd.example\"", "gооd.example"}, /* Cyrillic */
	{"https://good。evil.zone", "\"good。evil.zone\"", "good。evil.zone"},
	{"https://good.example。evil。zone/", "\"good.example。evil。zone\"",
	 "good.example。evil。zone"},
	{"https://xn--evl-zone.jp", "\"xn--evl-zone.jp\"", "xn--evl-zone.jp"},
	{"https://中文.jp", "\"中文.jp\"", "中文.jp"},
	{"https://good.example.中文", "\"good.example.中文\"", "good.example.中文"},
	{"https://good.example/?to=https://evil.zone", "\"evil.zone\"", "evil.zone"},
	{"https://good.example@evil.com/x",
	 "\"good.example@evil.com/x\" (a user name before the host)", "good.example@evil.com/x"},
	{"https://evil.com@good.example", "\"evil.com@good.example\" (a user name before the host)",
	 "evil.com@good.example"},
	{"https://good.example;@evil.com",
	 "\"good.example;@evil.com\" (a user name before the host)", "good.example;@evil.com"},
	{"https://good.example\\@evil.com",
	 "\"good.example\\@evil.com\" (a user name before the host)", "good.example\\@evil.com"},
	{"https://good.example:80@evil.com",
	 "\"good.example:80@evil.com\" (a user name before the host)", "good.example:80@evil.com"},
	{"[x](javascript:alert(1))", "\"javascript:\" (a link that is no address)", "javascript:"},
	{"<a href='data:text/html,x'>", "\"data:\" (a link that is no address)", "data:"},
};

static void all_others_fail(void **state)
{
	for (size_t i = 0; i < sizeof(failed) / sizeof(failed[0]); i++)
		assert_check_fails(
			URLS, failed[i].text,
			arena_printf(arena, "not among the allowed hosts: %s", failed[i].told).p,
			failed[i].span);
}

static void all_are_named_up_to_five(void **state)
{
	assert_check_fails(URLS, "https://a.com https://good.example https://b.com",
			   "not among the allowed hosts: \"a.com\", \"b.com\"", "a.com");
	assert_check_fails(
		URLS, "a.com b.com c.com d.com e.com f.com",
		"not among the allowed hosts: \"a.com\", \"b.com\", \"c.com\", \"d.com\", \"e.com\""
		", and more",
		"a.com");
}

#define EMAIL URLS ", \"email\": true"

static void email_addresses_count_on_request(void **state)
{
	assert_check_passes(EMAIL,
			    "info@good.example, mailto:info@sub.good.example、@someone, a @ b.c");
	assert_check_fails(EMAIL, "write to info@evil.com.",
			   "not among the allowed hosts: \"evil.com\" (of an email address)",
			   "evil.com");
	assert_check_fails(EMAIL, "[x](mailto:info@evil.zone)",
			   "not among the allowed hosts: \"evil.zone\" (of an email address)",
			   "evil.zone");
	assert_check_fails(EMAIL, "担当@evil.zone",
			   "not among the allowed hosts: \"evil.zone\" (of an email address)",
			   "evil.zone");
}

static void without_hosts_no_url_is_allowed(void **state)
{
	assert_check_fails("\"type\": \"urls\"", "https://good.example",
			   "not among the allowed hosts: \"good.example\"", "good.example");
	assert_check_passes("\"type\": \"urls\"", "no address");
	assert_phrase("\"type\": \"urls\"", "Must not contain any URL.", "URLを書かないこと。");
}

static void a_listed_host_must_be_a_host_name(void **state)
{
	static const char *const bad[] = {"https://a.example",
					  "a.example/x",
					  "a.example:80",
					  ".example",
					  "a@b.example",
					  "a b",
					  "a."};

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_refused(arena_printf(arena,
					    "{\"name\": \"c\", \"type\": \"urls\", \"hosts\": "
					    "[\"%s\"]}",
					    bad[i])
				       .p,
			       "hosts[0]: expected a host name such as example.com");
	assert_refused("{\"name\": \"c\", \"type\": \"urls\", \"hosts\": [\"\"]}",
		       "hosts[0]: an empty value is not valid; expected string");
	assert_phrase("\"type\": \"urls\", \"hosts\": [\"A.example\", \"b.example\"]",
		      "URLs must point to these hosts or their subdomains: \"a.example\", "
		      "\"b.example\".",
		      "URLに使えるホスト(サブドメインを含む): 「a.example」、「b.example」。");
}

/* The CJK character ends the URL for a reader, but a browser takes it as part of a user name. */
static void an_address_that_continues_a_url_always_counts(void **state)
{
	assert_int_equal(result_of(URLS, "https://good.example語x@evil.com").status, CHECK_FAILED);
}

static void a_link_that_the_job_lacks_gets_no_advice_about_variables(void **state)
{
	const struct check_result r = result_of(URLS ", \"from_job\": true", "https://evil.com");

	assert_int_equal(r.status, CHECK_FAILED);
	assert_null(r.for_reader[LANG_EN].p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(only_allowed_hosts_pass),
		T(all_others_fail),
		T(all_are_named_up_to_five),
		T(email_addresses_count_on_request),
		T(without_hosts_no_url_is_allowed),
		T(a_listed_host_must_be_a_host_name),
		T(an_address_that_continues_a_url_always_counts),
		T(a_link_that_the_job_lacks_gets_no_advice_about_variables),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
