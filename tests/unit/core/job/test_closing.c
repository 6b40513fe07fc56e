/*
 * tests/unit/core/job/test_closing.c - the closings and greetings that are dropped from a model's
 * draft because the template has them too. The traces closing-* and greeting-* test which texts it
 * applies to.
 */
#include "history_fixture.h"

#include "base/core/array.h"

#define BODY "Your order has shipped."
#define SIGNED "\n\nBest regards,\nDana"
#define SIGNS "{{text}}\n\nKind regards,\nAcme Support"
#define GREETS "Dear {{customer}},\n\n{{text}}"

/* Starts a job for Maria. @checks is the inside of a JSON array. */
static void start(const char *template, const char *checks)
{
	struct buf json = BUF(TEMPLATE_BYTES_MAX);

	json_put_str(&(struct json_out){.buf = &json}, NULL, str_c(template));
	start_job(arena_printf(arena,
			       "{'template': {'text': %s}, 'checks': [%s], 'variables': ["
			       " {'name': 'customer', 'type': 'name'},"
			       " {'name': 'title', 'type': 'string', 'optional': true}]}",
			       arena_take(arena, &json).p, checks)
			  .p,
		  "{'variables': {'customer': 'Maria'}}");
}

/* Starts a job whose only variable is `v`. @more has further keys of the profile, each with a comma
 * after it, and @declaration is the inside of a JSON object. */
static void start_with_value(const char *more, const char *template, const char *declaration,
			     const char *value)
{
	struct buf json = BUF(TEMPLATE_BYTES_MAX);

	json_put_str(&(struct json_out){.buf = &json}, NULL, str_c(template));
	start_job(arena_printf(arena,
			       "{%s 'template': {'text': %s}, 'checks': [],"
			       " 'variables': [{'name': 'v', %s}]}",
			       more, arena_take(arena, &json).p, declaration)
			  .p,
		  arena_printf(arena, "{'variables': {'v': %s}}", value).p);
}

static const char *draft_of(const char *text)
{
	const struct call call = call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_NONE);
	struct answer answer;

	assert_true(answer_read(&history, &call, arena_printf(arena, MARKED("text", "%s"), text),
				&answer, &(struct rejection){0}));
	return answer.text.p;
}

static const char *after_body(const char *end)
{
	return arena_printf(arena, BODY "\n\n%s", end).p;
}

static void a_closing_is_dropped(void **state)
{
	static const char *const closings[] = {
		"Best regards,\nAcme Support Team",
		"Kind regards,\nAcme Support Team",
		"Sincerely,\n\n[Your Name]\n[Your title, if you have one]",
		"Kind regards,\nAcme Support}.",
		"Warm regards,\n\nThe Acme Team.",
		"Best regards,",
		"With gratitude,",
		"Stay awesome,\nYour friends at Acme",
		"Best Regards\r\nDana\r\nCustomer support",
		"**Best regards,**  \n**Dana Reyes,**  \n*Head of Support*",
		"Thanks again,\\\n— Dana",
		"Yours sincerely,\nDr. Dana Reyes, Ph.D.\nAcme Co., Ltd.",
		"Best regards,\nP. Smith",
		"Cheers,\nDana,\nAcme 🎉",
		"Best,\nA\nB\nC\nD\nE\nF\nG\nH",
		"Thank You,\nAcme Inc.",
	};

	start(SIGNS, "");
	for (size_t i = 0; i < ARRAY_LEN(closings); i++)
		assert_string_equal(draft_of(after_body(closings[i])), BODY);
	assert_string_equal(draft_of(BODY "\nStay awesome,\nDana"), BODY);
	assert_string_equal(draft_of(after_body("Thanks for waiting,\nBest regards,\nDana")),
			    after_body("Thanks for waiting,"));
	assert_string_equal(draft_of(after_body("It is \"new\".\n\n> Why?\n\n```\nx\n```" SIGNED)),
			    after_body("It is \"new\".\n\n> Why?\n\n```\nx\n```"));
}

static const char *signed_with(const char *phrase)
{
	return arena_printf(arena, "{{text}}\n\n%s\nAcme", phrase).p;
}

static void a_signature_replaces_only_a_closing_in_its_language(void **state)
{
	static const char *const cases[][3] = {
		{"fr", "Bien à vous,",
		 "Cordialement,\nMarie de la Tour\nResponsable du service client\nAcme S.A.S."},
		{"de", "Freundliche Grüße", "Mit freundlichen Grüßen\nIhr Acme-Team"},
		{"de", "Herzlichst,", "Mit freundlichen Grüßen\nIhr Acme-Team"},
		{"fr", "Cordialement,", "Avec toute ma gratitude,\n[Votre nom]"},
		{"es", "Un saludo,", "Atentamente,\nEl equipo de atención al cliente"},
		{"ru", "Всего доброго,", "С уважением,\nслужба поддержки"},
		{"ru", "С наилучшими пожеланиями,",
		 "С уважением,\nАнна\nМенеджер по работе с клиентами\nООО «Акме»"},
		{"zh", "祝好，", "最诚挚的祝福，\n张伟"},
		{"zh", "祝好，", "诚挚的，\nAcme 客户服务团队"},
		{"zh", "祝好，", "此致\n敬礼！\n\n[您的姓名]"},
		{"ko", "고맙습니다,", "감사합니다,\n김민수 드림"},
		{"ko", "감사합니다,", "진심을 담아,\nAcme 팀 드림"},
		{"ar", "شكرا لكم،", "مع أطيب التحيات،\nفريق الدعم"},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		const char *const text = after_body(cases[i][2]);

		start(signed_with(cases[i][1]), "");
		job.spec.language_code = str_c(cases[i][0]);
		assert_string_equal(draft_of(text), BODY);
		start(SIGNS, "");
		job.spec.language_code = str_c(cases[i][0]);
		assert_string_equal(draft_of(text), text);
	}
	/* Without a language, the phrases decide. */
	start(SIGNS, "");
	assert_string_equal(draft_of(after_body(cases[1][2])), after_body(cases[1][2]));
	assert_string_equal(draft_of(after_body(cases[10][2])), after_body(cases[10][2]));
	start(signed_with("Freundliche Grüße"), "");
	assert_string_equal(draft_of(BODY SIGNED), BODY SIGNED);
	/* The reader knows the job's language, so a closing that strays from it can go. */
	job.spec.language_code = STR_OF("de");
	assert_string_equal(draft_of(BODY SIGNED), BODY);
}

static void outside_english_a_team_has_one_capital(void **state)
{
	static const char *const closings[][2] = {
		{"es", "Gracias,\nEl equipo de soporte"},
		{"cs", "S úctou,\nTým zákaznické podpory"},
		{"fr", "Avec toute ma gratitude,\nClaire Dubois\nResponsable du service client"},
	};
	static const char *const ends[][2] = {
		{"es", "Si no,\nllame a soporte"},
		{"es", "Si no,\nLlame a soporte."},
		{"fr", "Votre commande contient,\nBureau en chêne"},
		{"zh", "如有问题，\n请联系客服"},
	};

	start(signed_with("Adieu,"), "");
	for (size_t i = 0; i < ARRAY_LEN(closings); i++) {
		job.spec.language_code = str_c(closings[i][0]);
		assert_string_equal(draft_of(after_body(closings[i][1])), BODY);
	}
	for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
		job.spec.language_code = str_c(ends[i][0]);
		assert_string_equal(draft_of(after_body(ends[i][1])), after_body(ends[i][1]));
	}
}

static void a_message_after_a_colon_keeps_its_closing(void **state)
{
	static const char *const messages[] = {
		"Your gift card will say:\n\nHappy 40th birthday!" SIGNED,
		"You could reply:\n\nDear Tom,\n\nI accept your offer." SIGNED,
		"**She wrote:**\nPlease leave it at the door." SIGNED,
	};
	static const char *const bodies[] = {
		"Estimado Sr. López:\n\nSu pedido está en camino.",
		BODY "\n\nYour code is:\n\nSPRING",
		BODY "\n\nNext steps:\n- Unpack it.",
		BODY "\n\nNext steps:\nUnpack it.\n\nThank you for your order.",
	};

	start(SIGNS, "");
	for (size_t i = 0; i < ARRAY_LEN(messages); i++)
		assert_string_equal(draft_of(after_body(messages[i])), after_body(messages[i]));
	for (size_t i = 0; i < ARRAY_LEN(bodies); i++)
		assert_string_equal(draft_of(arena_printf(arena, "%s" SIGNED, bodies[i]).p),
				    bodies[i]);
}

static void a_postscript_stays(void **state)
{
	static const char *const postscripts[] = {
		"P.S. The shop is closed on Monday.",	       "PS Bring ID",
		"**P.S.** Call 555-0100.\n\nP.P.S. Or write.", "P.D.: Cerramos el lunes.",
		"P.-S. : La boutique est fermée lundi.",       "N.B. Bring your passport.",
	};

	start(SIGNS, "");
	for (size_t i = 0; i < ARRAY_LEN(postscripts); i++) {
		const char *kept = after_body(postscripts[i]);

		assert_string_equal(
			draft_of(arena_printf(arena, BODY SIGNED "\n%s", postscripts[i]).p), kept);
		assert_string_equal(draft_of(arena_printf(arena, "%s" SIGNED, kept).p), kept);
	}
	assert_string_equal(draft_of(after_body("Kind regards,\nAcme Support\n\nP.S. Enjoy!")),
			    after_body("P.S. Enjoy!"));
}

static void what_only_looks_signed_stays(void **state)
{
	static const char *const ends[] = {
		"Thank you for your patience.",
		/* sentences */
		"Many thanks!",
		"To be safe,\nplease change your password today.",
		"If you have questions,\nJust reply to this email",
		"If not,\nCall us",
		"Your refund of the delivery fee is on its way,",
		"See you on Monday,\nDana",
		"The carrier is our partner,\nNorthern Freight Ltd.",
		"It was sent by\nOur partner,\nNorthern Freight",
		"Your new contact is,\nDana Reyes",
		"It ships on Monday, best regards,\nDana",
		"Thank you,\nwe will call you tomorrow",
		"For help,\nCall Dana.",
		"Cheers,\nSee you on Monday.",
		"如有问题，\n请联系客服",
		"なお、\n返品不可",
		/* lists and addresses */
		"Your order has,\n- 2 lamps\n- 1 desk",
		"Best,\n* Lamp\n* Desk",
		"Your order includes,\nOak desk\nOffice chair",
		"Your order includes,\nOak Desk\nOffice Chair",
		"Next,\nA) Unpack\nB) Assemble",
		"Send it to:\nAcme Returns,\nHarbour Road",
		"Acme Returns,\nHarbour Road",
		"Returns,\nHarbour Road,\nDublin",
		"Best,\nA\nB\nC\nD\nE\nF\nG\nH\nI",
		/* facts below a closing */
		"Thanks,\nDana\nYour code: 4815",
		"Thanks,\nDana\nCode: SPRING",
		"Thanks,\nDana\nRoom ４",
		"Thanks,\nDana\nacme.com",
		"Thanks,\ndana@acme.com",
		"Thanks,\nDana\nBring Your ID! 🎉",
		"Thanks,\nDana\n\nOffice closed on Monday",
		"Best regards,\nDana\n\nInvoice attached",
		"Best regards,\nDana\nPlease bring your passport",
		"Thanks,\nDana\n# Opening Hours",
		"Best regards,\n月曜日は休業します",
		"Thanks,\nThe Team Whose Very Long Name Would Not Fit Into Sixty Columns",
		"Refunded. Best regards,\nDana",
		/* content */
		"**End your letter with:**\n\nBest regards,\nDana",
		"```\nHello." SIGNED,
		"```\nHello." SIGNED "\n```",
		"~~~\nHello." SIGNED,
		"    Best regards,\n    Dana",
		"> Hello.\n>\n> Best regards,\n> Dana",
		"> Hello.\nBest regards,\nDana",
		"You wrote “Hello." SIGNED "”",
		"You wrote “Hello." SIGNED "\n\nP.S. Hurry.”",
		/* The template gives way instead. */
		"Kind regards,\nAcme Support",
		"Kind regards,",
	};
	static const char *const texts[] = {"Thanks,\nDana", "Hi Maria,\n\nThanks,\nDana",
					    "Thanks,\nDana\n\nP.S. It has shipped."};

	start(SIGNS, "");
	for (size_t i = 0; i < ARRAY_LEN(ends); i++)
		assert_string_equal(draft_of(after_body(ends[i])), after_body(ends[i]));
	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		assert_string_equal(draft_of(texts[i]), texts[i]);
}

static void only_a_closing_phrase_signs_a_template(void **state)
{
	static const struct {
		const char *after;
		bool signs;
		const char *language;
	} cases[] = {
		{"Freundliche Grüße\nAcme", true, "de"},
		{"Pay online.\n\nS pozdravem\nfakturační oddělení Acme\nAcme Ltd, no. 1.", true,
		 "cs"},
		{"Mit freundlichen Grüßen\nIhre Acme-Buchhaltung", true, "de"},
		{"Cordialement,\nLe service facturation d’Acme", true, "fr"},
		{"Happy furnishing,\nYour friends at Acme\n12 Harbour Road", true},
		{"Take care,\nStudio 54", true},
		{"Best regards,\n\nDana", true}, /* although its name gives way to the draft's */
		{"Pay online: https://acme.com/pay", false},
		{"Acme Ltd\n12 Harbour Road", false},
		{"Acme Ltd,\nHarbour Road,\nDublin", false},
		{"Acme,\n12 Harbour Road", false},
		{"If you have questions,\ncall Acme Support", false},
		{"This notice regards your account.", false},
		{"Kind regards, {{title}}\nAcme", false},
		{"ご不明な点は、\nサポートまで", false},
		{"Acme 請求担当", false},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		start(arena_printf(arena, "{{text}}\n\n%s", cases[i].after).p, "");
		job.spec.language_code = str_c(cases[i].language);
		assert_string_equal(draft_of(BODY "\n\nCheers,\nDana"),
				    cases[i].signs ? BODY : BODY "\n\nCheers,\nDana");
	}
	start("Kind regards,\nAcme\n\n{{text}}", "");
	assert_string_equal(draft_of(BODY SIGNED), BODY SIGNED);
}

static void a_greeting_is_dropped_if_the_template_greets(void **state)
{
	static const char *const cases[][3] = {
		{GREETS, "Hi Maria,\n\n" BODY, BODY},
		{GREETS, "**Good morning,**\r\n\r\n" BODY, BODY},
		{"Hallo {{customer}},\n\n{{text}}",
		 "Sehr geehrte Frau Maria Lopez,\n\nes ist unterwegs.", "es ist unterwegs."},
		{"Acme\n\nHello {{customer}}!\n\n{{text}}", "Maria,\n\n" BODY, BODY},
		{GREETS, "Geachte heer De Vries,\n\n" BODY, BODY},
		{"Cara {{customer}},\n{{text}}", "Hi,\n\n" BODY, BODY},
		{"Dear {{customer}},\n\n" SIGNS, "Hi Maria,\n\n" BODY SIGNED, BODY},
		/* These stay. */
		{GREETS, "Sehr geehrte Frau Lopez,\n\nes ist unterwegs."},
		{GREETS, "Dear Maria,\n\n" BODY}, /* the template gives way instead */
		{GREETS, "Hi Maria,\n" BODY},
		{GREETS, "Hi Maria!\n\n" BODY},
		{GREETS, "Dear customer 42,\n\n" BODY},
		{GREETS, "Dear Maria and all your colleagues,\n\n" BODY},
		{GREETS, "After your call on Monday,\nwe refunded you."},
		{GREETS, "If you paid twice,\n\nI will refund you."},
		{GREETS, "After your call on Monday,\n\nI refunded you."},
		{GREETS, "On Monday,\n\nwe refunded you."},
		{GREETS, "Thanks,\n\nDana"},
		{SIGNS, "Hi Maria,\n\n" BODY},
		{"Dear {{title}},\n\n{{text}}", "Hi Maria,\n\n" BODY},
		{"Acme Ltd,\nDublin\n\n{{text}}", "Hi Maria,\n\n" BODY},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		start(cases[i][0], "");
		assert_string_equal(draft_of(cases[i][1]), cases[i][2] ? cases[i][2] : cases[i][1]);
	}
}

static void lines_that_must_include_needs_stay(void **state)
{
	start("Dear {{customer}},\n\n" SIGNS,
	      "{'type': 'must_include', 'variables': ['customer'], 'values': ['Dana', 'absent']}");
	assert_string_equal(draft_of("Hi Maria,\n\n" BODY SIGNED), "Hi Maria,\n\n" BODY SIGNED);
	assert_string_equal(draft_of("Hi Maria,\n\nDana has it." SIGNED),
			    "Hi Maria,\n\nDana has it.");
	assert_string_equal(draft_of("Hi Maria,\n\nIt is yours, Maria." SIGNED),
			    "It is yours, Maria." SIGNED);
	assert_string_equal(draft_of("Hi Maria,\n\nDana has it.\n\nThanks,\nMaria"),
			    "Hi Maria,\n\nDana has it.");
}

static void a_closing_stays_if_the_output_would_lose_a_value(void **state)
{
#define NAME "'type': 'name'"
#define STRING "'type': 'string'"
#define REYES "\n\nBest regards,\nDana Reyes"
#define GIFT "Get well soon!\nWe miss you.\n\nLove,\nAunt Rosa"
#define PARENTS "Dear Parents of Liam Chen,\n\n"
	static const struct {
		const char *template, *declaration, *value, *text;
		const char *kept; /* NULL: all of it */
	} cases[] = {
		{SIGNS, STRING, "'Dana Reyes'", BODY REYES},
		{SIGNS, NAME, "'Dana Reyes'", BODY SIGNED},
		{SIGNS, STRING, "'DANA  REYES'", BODY REYES},
		{SIGNS, STRING, "'Dana Reyes'", "Dana has it." REYES},
		{SIGNS, STRING, "'Dana Reyes'", BODY REYES "\n\nP.S. Enjoy!"},
		{SIGNS, "'type': 'list', 'items': [{'name': '', 'type': 'string'}]",
		 "['Lee Chen', 'Dana Reyes']", BODY REYES},
		{SIGNS, STRING,
		 "'Get well soon!\\r\\nWe miss you.\\r\\n\\r\\nLove,\\r\\nAunt Rosa'",
		 BODY "\n\n" GIFT},
		/* The output has the value elsewhere. */
		{SIGNS, STRING, "'Dana Reyes'", "Ask for Dana Reyes." REYES, "Ask for Dana Reyes."},
		{SIGNS, NAME, "'Dana Reyes'", "Ask for Ms. Reyes." REYES, "Ask for Ms. Reyes."},
		{SIGNS "\n{{v}}", STRING, "'Dana Reyes'", BODY REYES, BODY},
		{SIGNS, STRING, "'Acme'", BODY "\n\nCheers,\nThe Acme Team", BODY},
		/* A greeting is dropped even so. */
		{"Hello,\n\n{{text}}", STRING, "'Liam Chen'", PARENTS BODY, BODY},
		{"Hello,\n\n{{text}}", NAME, "'Ana Berg'", "Dear Ana Berg,\n\n" BODY, BODY},
		{"Hi Ana,\n\n{{text}}", STRING, "'Berg'", "Dear Ana Berg,\n\n" BODY, BODY},
		{"Hello,\n\n" SIGNS, NAME, "'Dana'", "Hi Dana,\n\n" BODY SIGNED, BODY},
		/* The lines have no value that models see. */
		{SIGNS, STRING, "'Dana Reyes'", BODY "\n\nBest regards,\nAcme Team", BODY},
		{SIGNS, STRING, "'Dan'", BODY SIGNED, BODY},
		{SIGNS, STRING ", 'private': true", "'Dana Reyes'", BODY REYES, BODY},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		start_with_value("", cases[i].template, cases[i].declaration, cases[i].value);
		assert_string_equal(draft_of(cases[i].text),
				    cases[i].kept ? cases[i].kept : cases[i].text);
	}

	/* Markdown may hide a value in either form of the text. */
	start_with_value("'format': 'markdown',", SIGNS, STRING, "'Get *well*! Love, Rosa'");
	assert_string_equal(draft_of("Get *well*!\n\nLove,\nRosa"), "Get *well*!\n\nLove,\nRosa");
	start_with_value("'format': 'markdown',", SIGNS, STRING, "'Get well! Love, Rosa'");
	assert_string_equal(draft_of("Get *well*!\n\nLove,\nRosa"), "Get *well*!\n\nLove,\nRosa");
}

/* A review may have had no draft, and a changed row is written again with the earlier requests. */
static void the_generator_may_sign_after_a_request(void **state)
{
	start(SIGNS, "");
	job.round = 1;
	assert_string_equal(draft_of(BODY SIGNED), BODY SIGNED);

	start(SIGNS, "");
	job.issue =
		&(struct given_issue){.snippet = STR(""), .suggestion = STR("Sign it as Dana.")};
	job.n_issue = 1;
	assert_string_equal(draft_of(BODY SIGNED), BODY SIGNED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_closing_is_dropped),
		cmocka_unit_test(a_signature_replaces_only_a_closing_in_its_language),
		cmocka_unit_test(outside_english_a_team_has_one_capital),
		cmocka_unit_test(a_message_after_a_colon_keeps_its_closing),
		cmocka_unit_test(a_postscript_stays),
		cmocka_unit_test(what_only_looks_signed_stays),
		cmocka_unit_test(only_a_closing_phrase_signs_a_template),
		cmocka_unit_test(a_greeting_is_dropped_if_the_template_greets),
		cmocka_unit_test(lines_that_must_include_needs_stay),
		cmocka_unit_test(a_closing_stays_if_the_output_would_lose_a_value),
		cmocka_unit_test(the_generator_may_sign_after_a_request),
	};
	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
