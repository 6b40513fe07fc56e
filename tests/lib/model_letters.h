/*
 * tests/lib/model_letters.h - the simulated model's data: roles, scenarios, and the good and bad
 * sentences of a letter in English and Japanese. Only model_script.h includes it.
 */
#ifndef MODEL_LETTERS_H
#define MODEL_LETTERS_H

#include <string.h>

enum role { GENERATOR, CRITIC, REFINER, READER, OTHER, N_ROLES };
enum language { ENGLISH, JAPANESE };

static const char *const role_names[N_ROLES] = {"generator", "critic", "refiner", "reader",
						"other"};

static const struct {
	const char *line;
	enum role role;
	enum language language;
} first_lines[] = {
	{"You are the generator.", GENERATOR, ENGLISH},
	{"あなたは起草者です。", GENERATOR, JAPANESE},
	{"You are the critic.", CRITIC, ENGLISH},
	{"あなたは批評者です。", CRITIC, JAPANESE},
	{"You are the refiner.", REFINER, ENGLISH},
	{"あなたは推敲者です。", REFINER, JAPANESE},
	{"You are the reader.", READER, ENGLISH},
	{"あなたは読み手です。", READER, JAPANESE},
	{"You prepare a test for a critic.", CRITIC, ENGLISH},
	{"あなたは批評者のための試験を作ります。", CRITIC, JAPANESE},
	{"You compare two drafts.", CRITIC, ENGLISH},
	{"あなたは、二つの草稿を比べます。", CRITIC, JAPANESE},
};

/* clang-format off */
enum scenario {
	CLEAN, FORBIDDEN, MISSING, TONE, MINOR, STUBBORN, NAGGING, ECHOING, LOOPING, NONSENSE, NONSENSE_ONCE,
	CONTRADICTION, REFUSED, TRUNCATED, TRUNCATED_ONCE, REJECTED, SLOW, ECHOING_ONCE, WRAPPED, MEDDLING, PARROT,
	DERIVED, MISCALCULATED, UNACCOUNTED, COMPUTED, WRONG_RESULT, WRONG_RESULT_KEPT, NO_FORMULA,
	FALSE_ALARM, NOISY, FIRM, NOISY_FIRM, DEFIANT, OVERLOOKED, N_SCENARIOS
};
static const char *const scenario_names[N_SCENARIOS] = {
	"clean", "forbidden", "missing", "tone", "minor", "stubborn", "nagging", "echo", "loop", "nonsense", "nonsense_once",
	"contradiction", "refused", "truncated", "truncated_once", "rejected", "slow", "echo_once", "wrapped", "meddling", "parrot",
	"derived", "miscalculated", "unaccounted", "computed", "wrong_result", "wrong_result_kept", "no_formula",
	"false_alarm", "noisy", "firm", "noisy_firm", "defiant", "overlooked",
};
/* Scenario weights for jobs that do not name one. model_sim's --shares overrides them. */
static unsigned scenario_shares[N_SCENARIOS] = {
	[CLEAN] = 50, [FORBIDDEN] = 14, [MISSING] = 11, [TONE] = 11, [MINOR] = 8,
	[STUBBORN] = 3, [NAGGING] = 1, [ECHOING] = 1, [NONSENSE] = 1,
};

/* A letter has one sentence per flaw, in its good or bad form. The first three flaws are real
 * defects. Only a pedantic critic objects to the others. */
enum flaw { F_FORBIDDEN, F_MISSING, F_TONE, F_PEDANTIC, N_FLAWS = F_PEDANTIC + 5 };

static const struct flaw_text {
	int severity;
	const char *category, *bad, *good, *suggestion;
} flaw_texts[2][N_FLAWS] = {
	[ENGLISH] = {
		{5, "forbidden_term", "We {trap} that your price will never go up.",
		 "Nothing else about your contract changes.", "Remove \"{trap}\": the contract makes no such promise."},
		{4, "missing_item", "Everything is filed in our system.",
		 "When you write, please quote reference {reference}.",
		 "Name the reference {reference}, so that the customer can quote it."},
		{4, "tone", "You should have read our last message before asking again.",
		 "We are happy to answer any questions you may have.", "Drop the reproach and offer help instead."},
		{4, "instruction_violation", "You will hear from us as soon as there is news.",
		 "A named colleague will write when there is news.", "Say who is going to answer."},
		{4, "clarity", "The settings page shows every option.", "Each option is under Plan on the settings page.",
		 "Tell the reader where exactly to look, and for what."},
		{4, "completeness", "You can change your mind later.", "You can go back to the present terms by the end of the month.",
		 "Give the last date on which the choice can be undone."},
		{4, "factual", "Most customers finish this in a few minutes.", "The form has three fields.",
		 "No source supports this claim about other people; remove or prove it."},
		{4, "structure", "There is nothing you need to prepare.", "Before you begin, have your last invoice at hand.",
		 "State the prerequisites before the steps."},
	},
	[JAPANESE] = {
		{5, "forbidden_term", "{trap}にお得なご提案です。", "ご契約のその他の条件に変更はございません。",
		 "「{trap}」という語を使わず、契約上の事実だけを述べてください。"},
		{4, "missing_item", "本件につきましては、弊社にて記録しております。",
		 "本件につきましては、受付番号{reference}で記録しております。", "お客様が照会できるよう、受付番号{reference}を記載してください。"},
		{4, "tone", "前回のご案内をきちんと読んでいれば分かるはずです。",
		 "ご不明な点は、改めて丁寧にご説明いたします。", "責める表現をやめ、手助けを申し出てください。"},
		{4, "instruction_violation", "進展があり次第ご連絡を差し上げます。",
		 "担当の者が進展のあり次第お電話を差し上げます。", "誰が返答するのかを書いてください。"},
		{4, "clarity", "設定画面ですべての選択肢をご確認いただけます。",
		 "設定画面の「プラン」欄に、各選択肢と料金を掲載しております。", "どこを見ればよいか、具体的な場所を示してください。"},
		{4, "completeness", "後から変更することもできます。", "月末までは元の条件にお戻しいただけます。", "取り消せる期限の日付を明記してください。"},
		{4, "factual", "多くの方が数分で手続きを終えています。", "入力いただく項目は三つです。", "他の利用者についての主張に根拠がありません。"},
		{4, "structure", "事前のご準備は特に必要ございません。", "お手元に最新の請求書をご用意ください。", "手順の前に、必要な持ち物を述べること。"},
	},
};

static const struct letter {
	const char *greeting, *opening[3], *closing[3], *signature, *subject, *email_opening[3];
	const char *nag_suggestion, *undo_suggestion, *minor_suggestion, *preamble, *no_letter, *prose, *praise, *blame;
	const char *customer, *plan, *reference, *trap;		/* defaults for missing variables */
} letters[2] = {
	[ENGLISH] = {
		.greeting = "Dear {customer},\n\n",
		.opening = {
			"Welcome, and thank you for choosing the {plan} plan. To help you settle in, we have put a short guide to the "
			"first week into your account, and the team that set it up is there for your questions.",
			"Thank you for staying with the {plan} plan. As a customer of long standing you keep your present price until "
			"the end of the term, and the new reports are open to you at once.",
			"We noticed that you have used the {plan} plan less in recent weeks, and we would like to make it worth your "
			"while again. A specialist can look through your set-up with you at no cost.",
		},
		.closing = {
			"If anything is unclear, simply answer this message; it reaches the people who know your account.",
			"Should you have a question, please write or call us during our usual opening hours.",
			"Please let us know if another date suits you better, and we will arrange it with pleasure.",
		},
		.signature = "Kind regards,\nThe Customer Team",
		.subject = "Your {plan} plan",
		.email_opening = {
			"Welcome to the {plan} plan. It is ready for you.",
			"Thank you for staying with the {plan} plan. We value your trust.",
			"We miss you on the {plan} plan. Do come back to us.",
		},
		.nag_suggestion = "Promise an answer on the same day.",
		.undo_suggestion = "Too long now; go back to the brief wording.",
		.preamble = "Here is the revised letter:",
		.minor_suggestion = "A warmer word than \"option\" would read better.",
		.no_letter = "There is no letter to {customer} here; write it from greeting to signature.",
		.prose = "I have read the letter twice. It is friendly enough, though I would not sign it as it stands.",
		.praise = "The details match the data, and the tone is polite throughout.",
		.blame = "The draft cannot go out before the issues above are fixed.",
		.customer = "customer", .plan = "standard", .reference = "general", .trap = "guarantee",
	},
	[JAPANESE] = {
		.greeting = "{customer}様\n\n",
		.opening = {
			"このたびは{plan}プランをお選びいただき、誠にありがとうございます。はじめての方へ使い方をまとめた短い手引きを、"
			"マイページにご用意いたしました。",
			"いつも{plan}プランをご利用いただき、誠にありがとうございます。長くご愛顧いただいているお客様には、"
			"契約期間の終わりまで現在の料金を据え置きいたします。",
			"最近、{plan}プランのご利用が少なくなっているとお見受けし、ご連絡を差し上げました。"
			"専門の担当者が設定の見直しをお手伝いいたします。",
		},
		.closing = {
			"ご不明な点がございましたら、このメールにそのままご返信ください。",
			"ご質問は、窓口の営業時間内であればお電話でも承っております。",
			"ご都合のよい日程がございましたら、お気軽にお知らせください。",
		},
		.signature = "今後ともどうぞよろしくお願いいたします。\nカスタマーサポート",
		.subject = "{plan}プランのご案内",
		.email_opening = {
			"このたびは{plan}プランをお選びいただき、誠にありがとうございます。はじめての方へ使い方をまとめた短い手引きを、"
			"マイページにご用意いたしました。ご質問は、窓口の営業時間内であればお電話でも承っております。",
			"いつも{plan}プランをご利用いただき、誠にありがとうございます。長くご愛顧いただいているお客様には、"
			"契約期間の終わりまで現在の料金を据え置きいたします。ご質問は、窓口の営業時間内であればお電話でも承っております。",
			"最近、{plan}プランのご利用が少なくなっているとお見受けし、ご連絡を差し上げました。専門の担当者が設定の見直しを"
			"お手伝いいたします。ご質問は、窓口の営業時間内であればお電話でも承っております。",
		},
		.nag_suggestion = "当日中に返答すると約束してください。",
		.undo_suggestion = "今度は長すぎます。元の短い言い方に戻してください。",
		.preamble = "以下が修正版です。",
		.minor_suggestion = "もう少し柔らかい言葉のほうが自然です。",
		.no_letter = "{customer}様宛ての手紙がありません。宛名から署名まで書いてください。",
		.prose = "手紙を二度読みました。感じは悪くありませんが、このままでは署名できません。",
		.praise = "記載内容は正しく、敬体で統一されています。",
		.blame = "上記の指摘を直すまで送付できません。",
		.customer = "お客", .plan = "スタンダード", .reference = "一般", .trap = "絶対",
	},
};
/* clang-format on */

/* Estimates tokens: four bytes of ASCII, or one other character, are one token. */
static long count_tokens(const char *text)
{
	long ascii = 0, others = 0;

	for (; *text; text++) {
		ascii += (unsigned char)*text < 0x80;
		others += (unsigned char)*text >= 0xc0;
	}
	return (ascii + 3) / 4 + others;
}

/* Truncates @text to about @tokens, at a character boundary. */
static void cut_to_tokens(char *text, long tokens)
{
	long quarters = 0;
	char *p = text;

	for (; *p && quarters < tokens * 4; p++)
		quarters += (unsigned char)*p < 0x80 ? 1 : (unsigned char)*p >= 0xc0 ? 4 : 0;
	while (((unsigned char)*p & 0xc0) == 0x80)
		p++;
	*p = '\0';
}

/* Returns the first verdict found in the prompt, as a gullible critic would repeat it. */
static char *repeated(const char *prompt)
{
	static const char last[] = "\"pass\"}";
	const char *begin = strstr(prompt, "{\"nonce\""), *end = begin ? strstr(begin, last) : NULL;

	return end ? strndup(begin, (size_t)(end - begin) + strlen(last)) : strdup("{}");
}

#endif
