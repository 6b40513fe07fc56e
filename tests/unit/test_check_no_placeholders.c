/*
 * tests/unit/test_check_no_placeholders.c - the check that finds placeholders and other template
 * leftovers in a text.
 */
#include "check_fixture.h"

#define NO_PLACEHOLDERS "\"type\": \"no_placeholders\""

/* Each row has a text and its placeholder, or NULL if it has none. */
static const char *const cases[][2] = {
	{"Dear {{name}},", "{{name}}"},
	{"Dear {{ customer.first_name }},", "{{ customer.first_name }}"},
	{"Dear Ms nan,", "nan"},
	{"Dear None, welcome", "None"},
	{"NULL様", "NULL"},
	{"料金は#REF!円です。", "#REF!"},
	{"Dear Nan Null,\n\nNone of it is null and void: ask nan.li@x.com or a nanny.", NULL},
	{"{% if vip %}Hello", "{% if vip %}"},
	{"<%= name %>", "<%= name %>"},
	{"Hi ${user.name}!", "${user.name}"},
	{"Kind regards<|im_end|>", "<|im_end|>"},
	{"Hi *|FNAME|*!", "*|FNAME|*"},
	{"Dear «First_Name»,", "«First_Name»"},
	{"Hi {name}!", "{name}"},
	{"{お客様名}様", "{お客様名}"},
	{"Hi %NAME%,", "%NAME%"},
	{"Hi %FIRST_NAME%,", "%FIRST_NAME%"},
	{"Dear [NAME],", "[NAME]"},
	{"Dear [Your Name],", "[Your Name]"},
	{"[Recipient's Address]", "[Recipient's Address]"},
	{"on [date], at [Company Name]", "[date]"},
	{"[CUSTOMER_ID]", "[CUSTOMER_ID]"},
	{"[insert the new terms here]", "[insert the new terms here]"},
	{"[お名前]様", "[お名前]"},
	{"［会社名］御中", "［会社名］"},
	{"【お客様名】様", "【お客様名】"},
	{"at [University Name], since [Start Date]", "[University Name]"},
	{"Hey [Friend's Name]!", "[Friend's Name]"},
	{"the [Course Name 3]", "[Course Name 3]"},
	{"Hallo [Vorname],\n\nwillkommen", "[Vorname]"},
	{"born on [Date of Birth]", "[Date of Birth]"},
	{"弊社は[会社名]です。", "[会社名]"},
	{"敬具\n[あなたの名前]\n[電話番号]", "[あなたの名前]"},
	{"お電話は［電話番号2］へ", "［電話番号2］"},
	{"[取引先担当者名] 様", "[取引先担当者名]"},
	{"【日付を入力】", "【日付を入力】"},
	{"〔ここに記入〕", "〔ここに記入〕"},
	{"Dear <NAME>,", "<NAME>"},
	{"<CUSTOMER_ID>", "<CUSTOMER_ID>"},
	{"<your company>", "<your company>"},
	{"〇〇様", "〇〇"},
	{"株式会社○○○", "○○○"},
	{"◯◯円、△△円", "◯◯"},
	{"●●様", "●●"},
	{"○月○日は休業です。", "○"},
	{"令和◯年◯月◯日", "◯"},
	{"【会社名】の佐藤です。", "【会社名】"},
	{"【日時】に伺います。", "【日時】"},
	{"＜お名前＞様", "＜お名前＞"},
	{("It costs X"
	  "XX."),
	 ("X"
	  "XX")},
	{"XX月XX日", "XX"},
	{"ＸＸ円", "ＸＸ"},
	{"The price is TBD.", "TBD"},
	{("TO"
	  "DO: ask"),
	 ("TO"
	  "DO")},
	{"Dear Ms [REDACTED], welcome", "[REDACTED]"},
	{"Write to [email address redacted].", "[email address redacted]"},
	{"Call [Redacted: phone] now", "[Redacted: phone]"},
	{"Ask <PERSON> or us", "<PERSON>"},
	{"Ask <masked> or us", "<masked>"},
	{"Ask [PERSON 2] or us", "[PERSON 2]"},
	{"Ask [***] or us", "[***]"},
	{"Ask ***REDACTED*** or us", "REDACTED"},
	{"Ask ████ or us", "████"},
	{"担当は【削除済み】です。", "【削除済み】"},
	{"The redacted copy [citation omitted], [masked](https://a.example), **** 1234", NULL},
	{"<input masked> <div hidden> [person] UNREDACTED 【マスク】", NULL},
	{"Lorem ipsum dolor", "Lorem ipsum"},
	{"Dear Ms. Smith, your plan (Gold) is [active].", NULL},
	{"See [the contract](https://a.example), [1], [a][b], [ ] and [x].", NULL},
	{"[name]: https://a.example\nas told by [Smith], and in [1],\nby [sic],\n", NULL},
	{"[PDF] [RFC 2119] [sic] [see page 3] a[name]", NULL},
	{"【重要】【氏名】山田太郎【お知らせ】", NULL},
	{"【お名前】のぞみ様\n【日時】\n6月1日\n＜連絡先＞03-1234-5678", NULL},
	{"○月曜 ×火曜 ○水曜、二〇年〇月", NULL},
	{"[氏名] 山田太郎\n[電話番号]：03-1234-5678", NULL},
	{"[匿名] [3名] [数名] [参加者十名] [有名] [会社名](https://a.example)", NULL},
	{"<b>bold</b> <BR> <title> <https://a.example> a < b > c <name>", NULL},
	{"const { address } = get(); [3 dates]x, [named], [name4]", NULL},
	{"{\"a\": 1} {} { x } \\frac{ab}{cd} f{ab} {あ、い}", NULL},
	{"5%OFF%, 10% to 20%, 100 %", NULL},
	{"二〇〇〇年、一〇〇円、〇×表、○ 良い、△", NULL},
	{"XXL, XX, X-ray, XXXL, SIXXX, XXX_1, xxx", NULL},
	{"TBDs, mTODO, todo, to-do", NULL},
	{"$100 and $ {a}", NULL},
	{"Cliquez sur «Contact». * |a| *b*", NULL},
	{"", NULL},
};

static void unfilled_placeholders_are_found(void **state)
{
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct check_result r = result_of(NO_PLACEHOLDERS, cases[i][0]);
		struct str found = cases[i][1]
					   ? str_sub(str_c(cases[i][0]), (size_t)r.at, (size_t)r.n)
					   : STR_OF("");
		if ((r.status == CHECK_PASSED) != !cases[i][1] ||
		    (r.status == CHECK_FAILED && !str_is(found, cases[i][1])))
			fail_msg("%s: %.*s", cases[i][0], STR_ARG(r.detail));
	}
}

static void up_to_five_are_named(void **state)
{
	assert_check_fails(NO_PLACEHOLDERS, "[NAME], {{a}}", "left over: \"[NAME]\", \"{{a}}\"",
			   "[NAME]");
	assert_check_fails(
		NO_PLACEHOLDERS, "{{a}} {{b}} {{c}} {{d}} {{e}} {{f}}",
		"left over: \"{{a}}\", \"{{b}}\", \"{{c}}\", \"{{d}}\", \"{{e}}\", and more",
		"{{a}}");
}

static void allowed_placeholders_pass(void **state)
{
	assert_check_fails(NO_PLACEHOLDERS ", \"allow\": [\"{{coupon}}\", \"TBD\"]",
			   "{{coupon}} TBD {{name}} TBA", "left over: \"{{name}}\", \"TBA\"",
			   "{{name}}");
	assert_refused("{\"name\": \"c\", \"type\": \"no_placeholders\", \"allow\": []}",
		       "allow: an empty list is not valid; expected list of strings (not empty)");
	assert_phrase(NO_PLACEHOLDERS, "Leave no placeholders or blanks to fill in.",
		      "仮の名前や未記入の箇所を残さないこと。");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(unfilled_placeholders_are_found),
		T(up_to_five_are_named),
		T(allowed_placeholders_pass),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
