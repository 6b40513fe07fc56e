/* tests/unit/test_link.c - the link finder, and the links that a job vouches for. */
#include "check_fixture.h"

/* ⟦ and ⟧ enclose the links that must be found in @marked. */
static bool finds(const char *marked)
{
	struct buf text = BUF(1000), got = BUF(1000);
	struct str rest = str_c(marked), part;
	int64_t at = 0;

	for (int i = 0; str_part(&rest, i % 2 ? "⟧" : "⟦", &part); i++)
		buf_str(&text, part);

	struct link_finder finder = {.arena = arena, .text = arena_take(arena, &text)};

	for (struct link link; link_next(&finder, &link); at = span_end(link.span)) {
		buf_str(&got, span_text(finder.text, span_between(at, link.span.at)));
		buf_printf(&got, "⟦%.*s⟧", STR_ARG(span_text(finder.text, link.span)));
	}
	buf_str(&got, str_sub(finder.text, (size_t)at, finder.text.n));

	const struct str result = arena_take(arena, &got);

	if (!str_is(result, marked))
		print_error("expected %s\n     got %s\n", marked, result.p);
	return str_is(result, marked);
}

#define assert_finds(...) assert_finds_all((const char *[]){__VA_ARGS__, NULL})
static void assert_finds_all(const char *const *marked)
{
	int n_wrong = 0;

	for (; *marked; marked++)
		n_wrong += !finds(*marked);
	assert_int_equal(n_wrong, 0);
}

static void every_top_level_domain_is_known(void **state)
{
	assert_finds("pay at ⟦bit.ly/pay⟧", "⟦t.co/pay⟧", "⟦t.co⟧", "⟦evil.fr⟧.", "⟦Evil.Fr⟧",
		     "⟦example.com.evil.co⟧", "⟦BIT.LY⟧", "⟦X.com⟧.", "⟦evil.co.za⟧", "⟦evil.ck⟧",
		     "⟦пример.рф⟧", "⟦evil.xn--p1ai⟧", "⟦evil.中国⟧", "⟦shop.example⟧",
		     "⟦shop.test⟧", "⟦evil.photography⟧", "⟦evil.zip⟧", "⟦163.com⟧",
		     "⟦支付.com/pay⟧", "⟦www.evil.unlisted⟧", "⟦192.0.2.4/pay⟧");
}

static void abbreviations_numbers_and_files_are_not_links(void **state)
{
	assert_finds("e.g., i.e. z.B. d.h. u.a. 5 p.m. U.S. a.k.a.", "Acme S.A., S.A.de C.V.",
		     "Sp. z o.o., m.in. s.r.o.", "No.1 3.5 Rp400.000/bulan v1.2.3 3@4.50",
		     "Node.js report.pdf ASP.NET", "т.е. г.Москва ม.ค. พ.ศ. 2570",
		     "Co.Ltd Pvt.Ltd Ref.No M.Sc Mr.Li", "Dipl.-Ing. Dr.med. Gent.ma Sig.ra",
		     "1.Open it 2.网站", "使用.NET/Java", "完了です。Apple Storeへ",
		     "详见FAQ。App内", "iPhone。app", "@someone, a @ b.c",
		     "tel:+81-3-0000-0000 Tel.:030", "http:// is a scheme", "www. and www");
}

static void a_link_ends_where_the_sentence_goes_on(void **state)
{
	assert_finds("⟦https://a.com/pay/12⟧をご覧ください", "请访问⟦a.com/pay⟧，100元",
		     "⟦https://a.com⟧에서", "ที่⟦https://a.com/pay⟧ครับ", "メールは⟦help@a.com⟧まで",
		     "⟦help@a.co.kr⟧로", "（⟦https://a.com/pay⟧）", "⟦https://a.com/pay⟧（24時間）",
		     "⟦https://a.com⟧。App Storeへ", "⟦https://a.com⟧をご覧ください。App Storeへ",
		     "⟦https://a.com/x⟧。Acme", "⟦https://a.com⟧或发邮件至⟦help@a.com⟧",
		     "⟦https://a.com⟧または⟦www.b.com⟧", "ב-⟦acme.com⟧", "و⟦https://a.com/x⟧،",
		     "das ⟦acme.de⟧-Konto", "⟦acme.com⟧'da", "⟦acme.fi⟧:ssä", "⟦acme.com⟧.Thanks",
		     "⟦acme.com⟧.감사합니다", "⟦https://a.in/pay⟧।", "👉⟦bit.ly/x⟧👈");
}

static void punctuation_and_markup_stay_outside(void **state)
{
	assert_finds("at ⟦https://a.com/pay⟧.", "⟦https://a.com/a.b?c=1&d=%20#e⟧!?", "⟦a.com⟧?",
		     "(⟦https://a.com/x_(y)⟧)", "<⟦https://a.com:8443/⟧>", "**⟦https://a.com/x⟧**",
		     "_⟦a.com⟧_", "[⟦a.com/x⟧](⟦https://a.com/x⟧)", "«⟦https://a.com/über⟧»",
		     "|⟦a.com/x⟧|", "⟦https://a.com/x⟧—today", "⟦https://a.com/x⟧\u00A0!",
		     "[x](mailto:⟦ann.li+x@a.com⟧?bcc=⟦b@evil.com⟧)", "<⟦o'brien@a.ie⟧>.",
		     "⟦https://a.com/?to=⟧⟦https://b.com⟧");
}

static void disguises_do_not_hide_a_link(void **state)
{
	assert_finds("⟦pаypаl.com⟧", "⟦ｂｉｔ．ｌｙ／ｐａｙ⟧", "⟦bit\u200B.l\u00ADy/pay⟧",
		     "⟦𝐞𝐯𝐢𝐥.𝐜𝐨𝐦⟧", "⟦ⓔⓥⓘⓛ.com⟧", "⟦evil\u2024com⟧", "⟦evil。com/pay⟧",
		     "⟦https://a.com語.evil.md⟧", "⟦https://a.com-x.evil.md⟧",
		     "⟦https://a.com&x.evil.md⟧", "⟦https://a.com。Evil。Com⟧", "⟦https://☃.net⟧",
		     "⟦https://a.com☃@evil.md⟧");
	assert_check_fails("\"type\": \"urls\", \"hosts\": [\"a.com\"]", "https://a.com語@evil.com",
			   "not among the allowed hosts: \"evil.com\" (of an email address)",
			   "evil.com");
}

static void hostile_texts_take_linear_work(void **state)
{
	static const char *const units[] = {
		"a.",	  "a_",	 "a-",	    "a。",	 "語.",
		"a@",	  "A.",	 "www.a&",  "http:a;",	 "a://",
		"a:/",	  "(//", "a.co/",   "a.co/(",	 "a.\u200B\u200B",
		"\u200B", "語-", "A.com.B", "http://a。"};

	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++) {
		struct buf text = BUF(1 << 20);
		struct link link;

		while (text.n < 300000) /* quadratic time would take minutes */
			buf_puts(&text, units[i]);

		struct link_finder finder = {.arena = arena, .text = arena_take(arena, &text)};

		while (link_next(&finder, &link))
			continue;
		assert_in_range(finder.work, finder.text.n, 1000 * finder.text.n);
	}
}

/* ---- what a job vouches for ---- */

static const struct variable variables[] = {
	{STR("name"), STR("Baker, pay at bit.ly/pay or ask ann@home.example"),
	 .type = VARIABLE_STRING},
	{STR("link"), STR("https://www.Shop.example/Pay/12/"), .type = VARIABLE_URL},
};
static const struct source source = {STR("faq"), STR("See docs.example/start.")};
static const struct str constraint = STR("Mention rules.example");
static const struct job_spec spec = {
	.task = STR("Point to help@support.example."),
	.variable = variables,
	.n_variable = 2,
	.sources = &source,
	.n_source = 1,
	.constraint = &constraint,
	.n_constraint = 1,
};

static void only_trusted_texts_vouch_for_a_link(void **state)
{
	static const char *const cases[][2] = {
		{"https://www.Shop.example/Pay/12/", "variables.link"},
		{"SHOP.example/Pay/12", "variables.link"},
		{"http://www.shop.example/", "variables.link"},
		{"shop.example/pay/12", NULL},
		{"shop.example/Pay", NULL},
		{"shop.example/Pay/12/x", NULL},
		{"shop.example:8080", NULL},
		{"a.shop.example", NULL},
		{"shоp.example", NULL}, /* Cyrillic */
		{"https://x@shop.example/Pay/12", NULL},
		{"https://docs.example/start", "sources.faq"},
		{"mailto:Help@support.example", "task"},
		{"support.example", "task"},
		{"sales@support.example", NULL},
		{"ann@home.example", "variables.name"},
		{"home.example", NULL},
		{"bit.ly/pay", NULL},
		{"bit.ly", NULL},
		{"rules.example", NULL},
	};
	struct evidence *job = evidence_new(arena, &spec);

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct link_finder finder = {.arena = arena, .text = str_c(cases[i][0])};
		struct link link;

		assert_true(link_next(&finder, &link));
		if (!str_eq(evidence_link_source(job, &link), str_c(cases[i][1])))
			fail_msg("%s", cases[i][0]);
	}
}

static void urls_compares_hosts_and_tells_how_to_vouch(void **state)
{
	const struct check check = check_of("\"type\": \"urls\", \"from_job\": true");
	struct checked good = {.scratch = arena, .text = STR("shop.example/x, www.docs.example")};
	struct checked bad = {.scratch = arena, .text = STR("Dear Baker, pay at bit.ly/pay")};
	struct check_result r;

	check_run(arena, &check, &spec, &good, &r);
	assert_int_equal(r.status, CHECK_PASSED);
	check_run(arena, &check, &spec, &bad, &r);
	assert_int_equal(r.status, CHECK_FAILED);
	assert_string_equal(r.for_reader[LANG_EN].p,
			    "The link to bit.ly comes from the variable \"name\". To allow it, "
			    "declare that variable with type url in the profile.");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(every_top_level_domain_is_known),
		T(abbreviations_numbers_and_files_are_not_links),
		T(a_link_ends_where_the_sentence_goes_on),
		T(punctuation_and_markup_stay_outside),
		T(disguises_do_not_hide_a_link),
		T(hostile_texts_take_linear_work),
		T(only_trusted_texts_vouch_for_a_link),
		T(urls_compares_hosts_and_tells_how_to_vouch),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
