/* tests/unit/core/check/test_link.c - the link finder, and the links that a job vouches for. */
#include "check_fixture.h"
#include "cpu_time.h"

static void find_links(const void *unit, size_t bytes)
{
	struct link_finder finder = {.arena = arena, .text = repeated(unit, bytes)};
	struct link link;

	while (link_next(&finder, &link))
		continue;
}

static void hostile_texts_take_linear_time(void **state)
{
	static const char *const units[] = {
		"a.",	  "a_",	 "a-",	    "a。",	 "語.",
		"a@",	  "A.",	 "www.a&",  "http:a;",	 "a://",
		"a:/",	  "(//", "a.co/",   "a.co/(",	 "a.\u200B\u200B",
		"\u200B", "語-", "A.com.B", "http://a。"};

	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]); i++)
		assert_linear_time(units[i], find_links, units[i], 150000);
}

/* ---- what a job vouches for ---- */

static const struct variable variables[] = {
	{STR("name"), STR("Baker, pay at bit.ly/pay or promo.ru/x or ask ann@home.example"),
	 .type = VARIABLE_STRING},
	{STR("link"), STR("https://www.Shop.example/Pay/12/"), .type = VARIABLE_URL},
};
static const struct source source = {STR("faq"), .text = STR("See docs.example/start.")};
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
		{"rules.example", "constraints"},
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

static void a_missing_space_is_left_to_the_critic(void **state)
{
	static const struct {
		const char *text;
		bool is_doubtful;
	} cases[] = {
		{"Gracias por su compra.Es un placer.", true},
		{"Your order is done.It's on its way.", true},
		{"Vea compra.es hoy.", false},
		{"Vea compra.ES hoy.", false},
		{"Vea compra.Es/pago hoy.", false},
		{"Vea www.compra.Es hoy.", false},
		{"Vea mi.compra.Es hoy.", false},
		{"See evil.Com today.", false},
		{"Su compra.Es un placer. See evil.com today.", false},
		{"Pay at promo.Ru today.", false}, /* a variable has it */
	};
	const struct check checks[] = {check_of("\"type\": \"urls\", \"from_job\": true"),
				       check_of("\"type\": \"grounding\"")};

	for (size_t i = 0; i < 2 * sizeof(cases) / sizeof(cases[0]); i++) {
		struct checked alone = {.scratch = arena, .text = str_c(cases[i / 2].text)};
		struct checked judged = alone;
		struct check_result r;

		judged.derived = DERIVED_TO_CRITIC;
		check_run(arena, &checks[i % 2], &spec, &judged, &r);
		if ((r.status == CHECK_PASSED || r.unsure) != cases[i / 2].is_doubtful)
			fail_msg("%s", cases[i / 2].text);
		check_run(arena, &checks[i % 2], &spec, &alone, &r);
		assert_true(r.status == CHECK_FAILED && !r.unsure);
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
	assert_int_equal(r.message[0].id, MSG_host_not_allowed);
	assert_int_equal(r.message[1].id, MSG_untrusted_link);
	bad.text = STR_OF("evil.com");
	check_run(arena, &check, &spec, &bad, &r);
	assert_int_equal(r.n_message, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(hostile_texts_take_linear_time),
		T(only_trusted_texts_vouch_for_a_link),
		T(a_missing_space_is_left_to_the_critic),
		T(urls_compares_hosts_and_tells_how_to_vouch),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
