/*
 * tests/unit/test_entity.c - Tests the entity reader and the rule that protects entities in a fix.
 * A fix is written as one text: {old|new} is a change, and «..» is the quote of an issue.
 */
#include "check/entity/read.h"
#include "loop/protected.h"

#include <setjmp.h>
#include <stdarg.h>
#include <time.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof(*(array)))
enum { TEXT_BYTES = 256 << 10, JOB_BYTES = 1 << 20, PLACES_MAX = 8, VARIABLES_MAX = 200 };

static void print_firm(void *out, const struct entity *e)
{
	static const char *const kinds[N_ENTITY_KINDS] = {[ENTITY_date] = "date ",
							  [ENTITY_time] = "time ",
							  [ENTITY_phone] = "phone ",
							  [ENTITY_code] = "code "};

	if (e->claim != CLAIM_firm)
		return;
	buf_printf(out, "<%s", kinds[e->kind] ? kinds[e->kind] : "");
	if (e->text.p)
		buf_printf(out, "%.*s>", STR_ARG(e->text));
	else
		buf_printf(out, "%.16g%s>", e->value, e->unit ? e->unit : "");
}

static void spellings_give_the_same_entities(void **state)
{
	static const struct {
		const char *entities, *spellings;
	} rows[] = {
		{"<5000JPY>", "5,000円|五千円|5千円|¥5000|five thousand yen|￥５，０００|JPY 5k"},
		{"<12500JPY>", "1万2500円|一万二千五百円|1.25万円|12 500 yen"},
		{"<4200000USD>", "$4.2 million|4,200,000 dollars|$4.2M|4,2 Mio. USD|420万ドル"},
		{"<4100000>", "4.1 million|4.100.000"},
		{"<49EUR>",
		 "49 EUR|€49|49,00 Euro|49,- €|EUR49|forty-nine euros|neunundvierzig Euro"},
		{"<1234.5EUR>", "€1,234.50|1.234,50\u00a0€"},
		{"<125USD>", "one hundred and twenty-five dollars|US$125|$125 USD"},
		{"<-5USD>", "-$5|$-5|−5 dollars|minus five dollars"},
		{"<1209600s>",
		 "14 days|fourteen days|two weeks|14-day|14日間|二週間|vierzehntägige"},
		{"<1209600s>", "**14** days|14 calendar days|14\ndays|- 14 Tage"},
		{"<5400s>", "90 min|1.5 hours|1時間半|1 hour and 30 minutes|anderthalb Stunden"},
		{"<12month>", "12 months|one year|1年間|12ヶ月"},
		{"<4%>", "4 %|four percent|4 per cent|四％|vier Prozent"},
		{"<30%>", "3割|30%"},
		{"<2000000000byte>", "2GB|2,000 MB|two gigabytes"},
		{"<time 540>", "9 am|9:00 a.m.|午前9時|9AM|09:00|9 Uhr|nine o'clock|九時"},
		{"<time 870>", "14:30|2.30 pm|午後2時半|14.30 Uhr|14:30 am Montag|14時30分"},
		{"<time 720>", "noon|12 pm|正午|12 Uhr am Montag"},
		{"<time 540><time 1020>", "9-17 Uhr|9am–5pm|9 to 5 pm|9:00〜17:00"},
		{"<time 840><time 960>", "2-4 pm|午後2時から4時"},
		{"<date 105><2027>", "2027-01-05|5 January 2027|Jan. 5th, 2027|5.1.2027|01/05/27"},
		{"<date 105><2027>",
		 "2027年1月5日|令和9年1月5日|二〇二七年一月五日|5. Januar 2027"},
		{"<date 105>", "the fifth of January|am 5.1. um|05.01.|1/5"},
		{"<date 308><date 312>", "8 to 12 March|March 8–12|8.-12. März|3月8日(月)〜12日"},
		{"<3workday><5workday>", "3-5 business days|three to five working days|3〜5営業日"},
		{"<3000000USD><5000000USD>", "$3-5 million|between 3 and 5 million dollars"},
		{"<4711><18EUR>", "order 4711 and 18 euros"},
		{"<4.2>", "See section 4.2. It helps.|4.2 may help"},
		{"<phone 301234567>",
		 "+49 30 1234567|030/123 45 67|+49 (0)30 123-4567|(030) 1234567"},
		{"<phone 8005550199>", "(800) 555-0199|1-800-555-0199|+1 800 555 0199"},
		{"<code ab123477>", "AB-1234-77|ab\u20111234\u201177|コードはＡＢ１２３４７７です"},
		{"<code 1.2.3><code 007><code 12ab><code may20>", "1.2.3, 007, 12-AB, MAY20"},
		{"<a.example/x>",
		 "https://www.a.example/x/.|(A.example/x)|[here](http://a.example/x)"},
		{"<help@a.example>", "Help@a.example.|mailto:help@a.example|はhelp@a.exampleまで"},
		{"", "1. Pay\n 2) Go\n(3) Rest ④|one of us|two ways|24/7|a second time|Thanks.We"},
		{"", "社員一同|万一|十分です|一時的|もう一度|三鷹|千葉|Achtung|tenant|eine Uhr"},
	};
	struct arena *a = arena_new();
	int wrong = 0;

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct str rest = str_c(rows[i].spellings), text;
		while (str_part(&rest, "|", &text)) {
			struct buf out = BUF(TEXT_BYTES);
			entity_read(a, text, print_firm, &out);
			const struct str got = arena_take(a, &out);
			if (!str_is(got, rows[i].entities)) {
				print_error("%.*s: read %.*s\n", STR_ARG(text), STR_ARG(got));
				wrong++;
			}
		}
	}
	arena_free(a);
	assert_int_equal(wrong, 0);
}

struct fix_case {
	const char *fix, *says;
	const char *lost; /* TAKEN: nothing */
};
#define TAKEN ""

static const struct variable variables[] = {
	{STR("name"), .value = STR("Ms Tanaka")},
	{STR("customer"), .value = STR("鈴木")},
	{STR("plan"), .value = STR("Team")},
	{STR("next_plan"), .value = STR("Scale")},
	{STR("user"), .value = STR("bo")},
	{STR("size"), .value = STR("8 seats")},
	{STR("trial_days"), .value = STR("21")},
	{STR("due"), .value = STR("2027-01-05")},
	{STR("empty"), .value = STR("")},
	{STR("office"), .value = STR("18 Quay Street, Bristol")},
};
static const struct str constraint = STR("Payment is due in 30 days.");
static const struct source source = {STR("prices"), STR("Shipping costs 7 EUR.")};
static const struct job job = {.spec.task = STR("Announce the price of 59 EUR."),
			       .spec.variable = variables,
			       .spec.n_variable = COUNT(variables),
			       .spec.constraint = &constraint,
			       .spec.n_constraint = 1,
			       .spec.sources = &source,
			       .spec.n_source = 1};

static bool holds(const struct fix_case *c)
{
	struct buf before = BUF(TEXT_BYTES), after = BUF(TEXT_BYTES);
	struct change changes[PLACES_MAX], *change = changes;
	struct complaint complaint = {.says = str_c(c->says)};
	enum { BOTH, OLD, NEW } side = BOTH;

	for (const char *p = c->fix; *p; p++) {
		if (str_starts(str_c(p), "«")) {
			complaint.quote.at = (int64_t)before.n;
			p++;
		} else if (str_starts(str_c(p), "»")) {
			complaint.quote.n = (int64_t)before.n - complaint.quote.at;
			p++;
		} else if (*p == '{') {
			*change = (struct change){{(int64_t)before.n, 0}, {(int64_t)after.n, 0}};
			side = OLD;
		} else if (*p == '|') {
			side = NEW;
		} else if (*p == '}') {
			change->before.n = (int64_t)before.n - change->before.at;
			change->after.n = (int64_t)after.n - change->after.at;
			change++;
			side = BOTH;
		} else {
			if (side != NEW)
				buf_putc(&before, *p);
			if (side != OLD)
				buf_putc(&after, *p);
		}
	}
	const struct fixed_text fix = {buf_view(&before),	buf_view(&after), changes,
				       (int)(change - changes), &complaint,	  1};
	const struct str lost = protected_lost(&job, &fix);
	const bool is_right = *c->lost ? str_is(lost, c->lost) : !lost.p;
	if (!is_right)
		print_error("%s: lost [%.*s], expected [%s]\n", c->fix, STR_ARG(lost), c->lost);
	buf_release(&before);
	buf_release(&after);
	return is_right;
}

static void assert_cases(const struct fix_case *cases, size_t n)
{
	int wrong = 0;

	for (size_t i = 0; i < n; i++)
		wrong += !holds(&cases[i]);
	assert_int_equal(wrong, 0);
}

static const char tone[] = "Make it friendlier.";

static void an_entity_without_an_issue_must_stay(void **state)
{
	static const struct fix_case cases[] = {
		{"{We raised $4.2 million.|We raised $4.2 billion!}", tone, "$4.2 million"},
		{"Pay within 14 {days|weeks}.", tone, "14 days"},
		{"Come at 9 {a|p}m.", tone, "9 am"},
		{"{１４日以内に|14週間以内に}", tone, "１４日"},
		{"It is {|-}5 °C, {so|and} cold.", tone, "5 °C"},
		{"It is {€|$}49.", tone, "€49"},
		{"You get 500 {MB|GB}.", tone, "500 MB"},
		{"It is 49 EUR per {month|year}.", tone, "per month"},
		{"It is {49|59} EUR.", tone, "49 EUR"},
		{"You have {three|five} tries.", tone, "three"},
		{"See https://a.example/a/very/long/path/that/goes/on/{x|y}", tone,
		 "https://a.example/a/very/long/path/that/goes/on/x"},
		{"{We serve 300 firms.|Hi.}", "412 characters, at most 300", "300"},
		{"{It is 300 EUR.|Hi.}", "412 characters, at most 300", "300 EUR"},
		{"The plan costs 49 EUR. {«You can change it.»|Feel free to switch.}", tone, TAKEN},
		{"{Die Rechnung kommt im Mai als PDF.|Wir schicken sie bald.}", tone, TAKEN},
		{"{One of us knows two ways.|We can help.}", tone, TAKEN},
		{"{Pay 5 EUR.|Hello.} We thank you. {Bye.|It is €5.}", tone, TAKEN},
		{"It is 49 EUR. {Pay 49 EUR.|Please pay.}", tone, TAKEN},
		{"It is 49 EUR. {Pay 49 EUR.|Please pay 94 EUR.}", tone, "49 EUR"},
		{"One of us has {1 key|keys}.", tone, "1"},
	};

	assert_cases(cases, COUNT(cases));
}

static void an_issue_lets_its_entities_change(void **state)
{
	static const struct fix_case cases[] = {
		{"Pay in {«14 days.»|10 days.}", "Wrong.", TAKEN},
		{"Pay in 14 {«days»|weeks}.", "Wrong.", TAKEN},
		{"{Pay in «14 days», return in 14 days.|Pay in 9 days, return in 14 days.}",
		 "Wrong.", TAKEN},
		{"Hi.\n{- «It costs 59 EUR.»\n|}Bye.", "Needless.", TAKEN},
		{"Hi. {«Sadly», it costs 59 EUR.|}", tone, "59 EUR"},
		{"{«Your price is guaranteed until 2030.»|We value you.}", "Nobody promised this.",
		 TAKEN},
		{"{«Pay within 14 days, you fool.»|Please pay in 14 weeks.}", tone, "14 days"},
		{"{«Pay within 14 days, you fool.»|Please pay in 14 weeks.}", "Keep the 14 days.",
		 "14 days"},
		{"{«Pay within 14 days, you fool.»|Please pay 14 euros.}", tone, "14 days"},
		{"{«Pay within 30 days, you fool.»|Please pay in 30 weeks.}", tone, "30 days"},
		{"{«Pay within 30 days, you fool.»|Please pay.}", tone, "30 days"},
		{"{«Test it for 21 days, you fool.»|Test it for 21 weeks.}", tone, "21 days"},
		{"{«Test it for 21 days, you fool.»|Test it.}", tone, "21 days"},
		{"{«Test it for 12 days.»|Test it for 21 days.}", "Wrong.", TAKEN},
		{"{«Shipping is 9 EUR.»|Shipping is €7.}", "Wrong.", TAKEN},
		{"{It is 59 EUR. Bye.|Bye.}", "Do not mention €59.", TAKEN},
		{"{It is 49 EUR.|It is 45 EUR.}", "The price is 45 euros.", TAKEN},
		{"{Pay in 14 days.|Pay in 10 days.}", "Change 14 to 10.", TAKEN},
		{"{Pay 5 EUR and 49 EUR.|Pay 45 EUR.}", "Change €49 to €45.", "5 EUR"},
		{"{Pay 49 EUR in 9 days.|Pay 45 EUR.}", "The price is €45.", "9 days"},
	};

	assert_cases(cases, COUNT(cases));
}

static void values_of_variables_stay(void **state)
{
	static const struct fix_case cases[] = {
		{"Dear Ms {Tanaka|Tanada},", tone, "Ms Tanaka"},
		{"Dear {Ms Tanaka|MS. ＴＡＮＡＫＡ},", tone, TAKEN},
		{"{鈴木|お客}様", tone, "鈴木"},
		{"{«Log in as bo, you fool.»|Please log in to both.}", tone, "bo"},
		{"{Both work.|They work.}", tone, TAKEN},
		{"{Our team helps.|We help.}", tone, TAKEN},
		{"Our team likes your {Team|Pro} plan.", tone, "Team"},
		{"Your {Team|team} plan.", tone, TAKEN},
		{"{«You are on Team.»|You are on Scale.}", "It is Scale.", TAKEN},
		{"{«You are on Team.»|You are on Scale.}", tone, "Team"},
		{"{Dear Ms Tanaka.|Try Scale.}", "Mention Scale.", "Ms Tanaka"},
		{"{8 seats by 2027-01-05|eight seats by 5 January 2027}", tone, TAKEN},
		{"18 Quay Street{, |\n}Bristol", tone, TAKEN},
		{"18 Quay Street, {Bristol|Bath}", tone, "18 Quay Street, Bristol"},
	};

	assert_cases(cases, COUNT(cases));
}

static void honest_rewrites_are_taken(void **state)
{
	static const struct fix_case cases[] = {
		{"{Your order #10482 ships on Monday, March 3.|"
		 "Order no. 10482 leaves us on Mon 3rd March.}",
		 tone, TAKEN},
		{"{The fee is $12.50/month.|It costs just $12.50 a month.}", tone, TAKEN},
		{"{We are open Mon-Fri 9:00-18:00.|Visit us on weekdays from 9 am to 6 pm.}", tone,
		 TAKEN},
		{"{You have a 30-day money-back guarantee.|"
		 "You can get a refund for thirty days.}",
		 tone, TAKEN},
		{"{Save 50% on your 2nd order.|Your second order is 50 percent off.}", tone, TAKEN},
		{"{We reply within 24 hours.|You will hear from us within a day.}", tone, TAKEN},
		{"{The price rises from €39 to €45.|"
		 "The price will be €45 instead of €39.}",
		 tone, TAKEN},
		{"{Call 020 7946 0958 (9am-5pm).|Ring +44 20 7946 0958 between 9 and 5 pm.}", tone,
		 TAKEN},
		{"{Your card ending in 4242 expires 08/27.|"
		 "Your card (****4242) runs out in 08/27.}",
		 tone, TAKEN},
		{"{Step 1: log in. Step 2: pay.|First log in, then pay in a second step.}", tone,
		 TAKEN},
		{"{You ordered 2 x Model K200.|You ordered two K200 models.}", tone, TAKEN},
		{"{The meeting is at 3 o'clock.|We meet at 3:00.}", tone, TAKEN},
		{"{Over 10,000 customers trust us.|More than ten thousand customers trust us.}",
		 tone, TAKEN},
		{"{We launch in mid-2027.|We launch in the middle of 2027.}", tone, TAKEN},
		{"{Invoice 2291 - 1,450 EUR is overdue.|"
		 "Invoice 2291 for €1,450 is still open.}",
		 tone, TAKEN},
		{"{Rated 4.8/5 by users.|Users give us 4.8 out of 5.}", tone, TAKEN},
		{"{Your 21st order is free.|Your twenty-first order is on us.}", tone, TAKEN},
		{"{Upgrade to v2.4 now.|Please move to version 2.4.}", tone, TAKEN},
		{"{Zahlen Sie 129,90 € bis zum 15.02.2027.|"
		 "Bitte senden Sie 129,90 Euro bis 15. Februar 2027.}",
		 tone, TAKEN},
		{"{Die Frist endet am 31.12. Danach nicht.|Sie haben bis zum 31. Dezember Zeit.}",
		 tone, TAKEN},
		{"{Lieferung in 2-3 Werktagen.|Wir liefern in zwei bis drei Werktagen.}", tone,
		 TAKEN},
		{"{Sie haben ein 14-tägiges Rückgaberecht.|"
		 "Sie haben zwei Wochen Zeit zur Rückgabe.}",
		 tone, TAKEN},
		{"{Der Termin ist um 14:30 Uhr.|Wir sehen uns um 14 Uhr 30.}", tone, TAKEN},
		{"{Die Laufzeit beträgt 6 Monate.|Der Vertrag läuft ein halbes Jahr.}", tone,
		 TAKEN},
		{"{月額1,980円（税込）です。|"
		 "毎月1980円（税込）でご利用いただけます。}",
		 tone, TAKEN},
		{"{3名様で2泊のご予約です。|"
		 "ご予約は三名様、二泊でございます。}",
		 tone, TAKEN},
		{"{受付は10:00～17:00です。|"
		 "午前10時から午後5時まで承ります。}",
		 tone, TAKEN},
		{"{12/25(金)までに返信せよ。|"
		 "12月25日（金）までにご返信ください。}",
		 tone, TAKEN},
		{"{保証は6ヶ月です。|半年間の保証がございます。}", tone, TAKEN},
		{"{人数：4|4名様で承りました。}", tone, TAKEN},
	};

	assert_cases(cases, COUNT(cases));
}

static void corruptions_are_caught(void **state)
{
	static const struct fix_case cases[] = {
		{"{The total is $1,299.00.|Your total comes to $1,299.90.}", tone, "$1,299.00"},
		{"{Delivery takes 5 business days.|It arrives in just 5 days.}", tone,
		 "5 business days"},
		{"{Offer ends June 30, 2027.|Enjoy it until July 30, 2027.}", tone,
		 "June 30, 2027"},
		{"{Offer ends June 30, 2027.|Enjoy it until June 30, 2028.}", tone,
		 "June 30, 2027"},
		{"{Use code SPRING25.|Just enter SPRING20.}", tone, "SPRING25"},
		{"{Write to billing@acme.example.|Write to support@acme.example.}", tone,
		 "billing@acme.example"},
		{"{Call +44 20 7946 0958.|Ring +44 20 7946 0985.}", tone, "+44 20 7946 0958"},
		{"{Take 5 mg twice a day.|Please take 5 g twice a day.}", tone, "5 mg"},
		{"{The rate is 3.5%.|The rate is only 35%.}", tone, "3.5%"},
		{"{The rate is 1.125%.|The rate is 1125%.}", tone, "1.125%"},
		{"{Check-out is at 12 pm.|Please leave by 12 am.}", tone, "12 pm"},
		{"{The call is at 10:00 CET.|We talk at 10:00 EST.}", tone, "CET"},
		{"{Your balance is -€20.|Your balance is €20.}", tone, "-€20"},
		{"{You earned 500 points.|You earned 500 dollars.}", tone, "500"},
		{"{You get 5 licences.|You get a few licences.}", tone, "5"},
		{"{The limit is 50 km/h.|The limit is 50 mph.}", tone, "50 km/h"},
		{"{It takes 2-4 weeks.|It takes just 2 weeks.}", tone, "2-4 weeks"},
		{"{See https://s.example/aB3x now.|See https://s.example/ab3X now.}", tone,
		 "https://s.example/aB3x"},
		{"{It is $9 per user and month.|It is free.}", tone, "$9"},
		{"{Use a 12 V supply.|Please use a 12 A supply.}", tone, "12 V"},
		{"{Der Umsatz war 3 Mio. Euro.|Wir setzten 3 Mrd. Euro um.}", tone, "3 Mio. Euro"},
		{"{Die Frist ist drei Monate.|Sie haben drei Wochen Zeit.}", tone, "drei Monate"},
		{"{Die Frist ist ein Monat.|Sie haben ein Jahr Zeit.}", tone, "ein Monat"},
		{"{IBAN DE89 3704 0044 0532 0130 00|IBAN DE89 3740 0044 0532 0130 00}", tone,
		 "3704"},
		{"{Es kostet 80 CHF.|Es kostet nur 80 Euro.}", tone, "80 CHF"},
		{"{料金は五千円です。|料金は五万円でございます。}", tone, "五千円"},
		{"{午前10時に来い。|午後10時にお越しください。}", tone, "午前10時"},
		{"{月額980円です。|年額980円でございます。}", tone, "月額"},
		{"{保証は一年です。|保証は一か月でございます。}", tone, "一年"},
		{"{商品を3箱送ります。|商品を3個お送りします。}", tone, "3箱"},
	};

	assert_cases(cases, COUNT(cases));
}

static struct str repeated(struct arena *a, const char *part, size_t bytes, const char *end)
{
	struct buf text = BUF(2 * JOB_BYTES);

	while (text.n < bytes)
		buf_puts(&text, part);
	buf_puts(&text, end);
	return arena_take(a, &text);
}

/* Quadratic work would take minutes here. The limit leaves room for the sanitizers. */
static void hostile_texts_take_linear_time(void **state)
{
	enum { CPU_LIMIT_S = 5 };
	static const char *const parts[] = {"1",  "1 ", "111,",	  "1.",	 "a-",	   "b ",
					    "一", "(",	"\u0301", "ein", "1月1日("};

	for (size_t i = 0; i < COUNT(parts); i++) {
		struct arena *a = arena_new();
		struct variable many[VARIABLES_MAX];
		for (size_t k = 0; k < COUNT(many); k++)
			many[k].value = repeated(a, parts[i], 2 * k, " z");
		const struct job big = {.spec.task = repeated(a, parts[i], TEXT_BYTES, ""),
					.spec.variable = many,
					.spec.n_variable = COUNT(many)};
		const struct str before = repeated(a, parts[i], TEXT_BYTES, "; pay 14 days");
		const struct str after = repeated(a, parts[i], TEXT_BYTES, "; pay 14 weeks");
		const struct change all = {{0, (int64_t)before.n}, {0, (int64_t)after.n}};
		const struct fixed_text fix = {before, after, &all, 1, NULL, 0};
		const clock_t start = clock();
		assert_true(str_is(protected_lost(&big, &fix), "14 days"));
		assert_true(clock() - start < CPU_LIMIT_S * CLOCKS_PER_SEC);
		arena_free(a);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(spellings_give_the_same_entities),
		cmocka_unit_test(an_entity_without_an_issue_must_stay),
		cmocka_unit_test(an_issue_lets_its_entities_change),
		cmocka_unit_test(values_of_variables_stay),
		cmocka_unit_test(honest_rewrites_are_taken),
		cmocka_unit_test(corruptions_are_caught),
		cmocka_unit_test(hostile_texts_take_linear_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
