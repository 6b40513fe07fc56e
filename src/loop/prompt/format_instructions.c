/*
 * loop/prompt/format_instructions.c - explains the format of a response to the model, in English or
 * Japanese. This text ends the system message, and templates cannot change or omit it.
 */
#include "loop/format.h"

/* Appends to `out` in `language`, which are parameters of every function here. */
#define SAY(english, japanese) buf_puts(out, language == LANG_JA ? (japanese) : (english))
#define ANY_TEXT "\"" FORMAT_PLACEHOLDER "\""

static void say_json(enum language language, struct buf *out)
{
	SAY("Respond with a single JSON object and nothing else:\n",
	    "次の形の JSON オブジェクト一つだけを返すこと。\n");
}

static void say_nonce(enum language language, struct buf *out)
{
	SAY("- nonce: copy the nonce from the last line of the request.\n",
	    "- nonce: 依頼の最終行にある nonce の値。\n");
}

static void say_delimiters(enum language language, struct buf *out)
{
	SAY("Write between the delimiters shown at the end of the request. Anything outside them "
	    "is discarded.\n",
	    "依頼の末尾に示す区切り記号の間に書くこと。その外側はすべて捨てられます。\n");
}

static void say_draft(const struct profile *profile, enum role role, bool delimiters,
		      enum language language, struct buf *out)
{
	const bool confidence = format_has_confidence(profile, role);
	int n;
	const struct str *part = profile_parts(profile, &n);

	if (role == ROLE_REFINER)
		SAY("Return the complete corrected text.\n", "修正後の全文を返すこと。\n");
	if (delimiters) {
		say_delimiters(language, out);
	} else {
		say_json(language, out);
		buf_puts(out, "{\"nonce\": " ANY_TEXT);
		for (int i = 0; i < n; i++)
			buf_printf(out, ", \"%s\": " ANY_TEXT, part[i].p);
		buf_puts(out, confidence ? ", \"confidence\": N}\n" : "}\n");
		say_nonce(language, out);
	}
	SAY("Do not add comments or reasoning.\n", "説明や考えた過程を加えないこと。\n");
	if (confidence)
		SAY("confidence: how confident you are, from 0 to 1, that the text follows every "
		    "rule.\n",
		    "confidence: 本文がすべての条件を満たしている確信の度合い（0 から 1）。\n");
}

static void say_edits(bool delimiters, enum language language, struct buf *out)
{
	SAY("In the draft, span 1 is enclosed in <1-NONCE> and </1-NONCE>, and so on. Return one "
	    "edit per wrong span, containing only the replacement text for it. The surrounding "
	    "text is kept, so do not repeat it. The resulting sentence must read naturally. An "
	    "empty edit deletes the span.\n",
	    "草稿では、箇所 1 を <1-NONCE> と </1-NONCE> で囲んであります（2 以降も同様）。誤りのある"
	    "箇所ごとに、その箇所だけの新しい語句を一つ返すこと。前後の語句は残るので繰り返さず、"
	    "文が自然につながるようにすること。空にするとその箇所は削除されます。\n");
	SAY("Examples\n"
	    "- \"on Monday\", issue \"The source says Tuesday.\": the edit is \"on Tuesday\".\n"
	    "- \"Be on time for once.\", issue \"Rude.\": the edit is \"Please be on time.\"\n"
	    "- \"Lunch is on us.\", issue \"Invented. Remove it.\": the edit is \"\".\n",
	    "例\n"
	    "- 「月曜日に」、指摘「資料では火曜日」: 修正は「火曜日に」。\n"
	    "- 「昼食は無料です。」、指摘「根拠がないため削除」: 修正は空。\n");
	if (delimiters) {
		say_delimiters(language, out);
	} else {
		say_json(language, out);
		buf_puts(out, "{\"nonce\": " ANY_TEXT
			      ", \"edits\": [{\"span\": 1, \"text\": " ANY_TEXT "}]}\n");
		say_nonce(language, out);
	}
}

static void say_suggestion(enum language language, struct buf *out)
{
	SAY("say what to write instead, clearly enough that another writer can apply it without "
	    "asking. Mention every number, address or name that must be changed or removed.\n",
	    "別の書き手が問い返さずに直せるよう、何に書き換えるかを示すこと。変更または削除すべき"
	    "数値、アドレス、名前は、すべて明記すること。\n");
}

static void say_threshold(const struct profile *profile, enum language language, struct buf *out)
{
	SAY("An issue is serious if its severity is at least: ", "重大な問題とする重大度の下限: ");
	buf_number(out, profile->severity_threshold);
	buf_putc(out, '\n');
}

static void show_critique(const struct profile *profile, bool with_figures, struct buf *out)
{
	buf_puts(out, "{\"nonce\": " ANY_TEXT);
	if (with_figures)
		buf_puts(out, ", \"figures\": [{\"figure\": N, \"derivation\": " ANY_TEXT
			      ", \"supported\": true|false}]");
	buf_puts(out, ", \"ratings\": {");
	for (int i = 0; i < profile->n_category; i++) {
		buf_puts(out, i ? ", " : "");
		json_put_str(&(struct json_out){.buf = out}, NULL, profile->category[i]);
		buf_puts(out, ": " ANY_TEXT);
	}
	buf_puts(out, "}, \"issues\": [");
	if (profile->critique == CRITIQUE_PLAIN_ISSUES) {
		buf_puts(out, ANY_TEXT);
	} else {
		buf_puts(out, "{\"category\": " ANY_TEXT ", \"snippet\": " ANY_TEXT);
		buf_puts(out, profile->cite_sources ? ", \"source\": " ANY_TEXT : "");
		buf_puts(out, ", \"suggestion\": " ANY_TEXT ", \"severity\": N}");
	}
	buf_puts(out, "], \"reasons\": " ANY_TEXT);
	buf_puts(out, ", \"score\": N, \"verdict\": " ANY_TEXT);
	buf_puts(out, "}\n");
}

static void say_issues(const struct profile *profile, enum language language, struct buf *out)
{
	if (profile->critique == CRITIQUE_PLAIN_ISSUES) {
		SAY("- issues: one string per serious issue. Quote the words that are wrong, and ",
		    "- issues: 重大な問題ごとに一つの文字列。誤りのある語句を引用し、");
		say_suggestion(language, out);
		return;
	}
	SAY("- snippet: the words that are wrong, copied exactly from the draft. Only these "
	    "words can be changed. If they also occur where they are right, quote enough of the "
	    "sentence or table row to be unique. If the same error stands in several places, "
	    "report it once, with only the words that they share. Quote a passage whenever "
	    "possible; if something is missing, quote the sentence where it belongs. Leave it "
	    "empty only if the whole text must be rewritten.\n",
	    "- snippet: 誤りのある語句を、草稿から一字も変えずに写したもの。修正できるのはこの語句だけ"
	    "です。同じ語句が正しく使われた箇所もある場合は、一か所に定まるよう文や表の行を長めに引用する"
	    "こと。同じ誤りが複数の箇所にある場合は、共通する語句だけを引用して一件にまとめること。"
	    "該当箇所があれば必ず引用し、欠落の場合は、加えるべき位置の文を引用すること。全文の"
	    "書き直しが必要な場合に限り、空にすること。\n");
	if (profile->cite_sources)
		SAY("- source: the id of the source that proves the error, without brackets. "
		    "Leave it empty if there is none.\n",
		    "- source: その誤りを示す資料の id（括弧なし）。なければ空。\n");
	buf_puts(out, "- suggestion: ");
	say_suggestion(language, out);
	SAY("- severity: an integer from 1 to 5.\n", "- severity: 1 から 5 の整数。\n");
}

/* The derivation comes first, so that the model works a figure out before it decides. */
static void say_accounts(enum language language, struct buf *out)
{
	SAY("- figures: exactly one entry for each derived figure that the request lists.\n"
	    "- figure: its number in that list, not its value.\n"
	    "- derivation: in one short sentence, work out the figure yourself from the task, the "
	    "variables, the constraints or the sources, naming the values that you use. If your "
	    "result differs, give the correct value. If nothing leads to the figure, say so. If it "
	    "makes no claim about this job, like a step number, an idiom or a well-known name, say "
	    "that instead.\n"
	    "- supported: `true` if, at every place where the figure occurs, it matches your "
	    "result or makes no claim. A correct conversion or an evident rounding matches. "
	    "Otherwise `false`, however plausible it looks. An unsupported figure is a "
	    "serious issue.\n",
	    "- figures: 依頼に挙げた「導出された数値」ごとに、必ず一件ずつ。\n"
	    "- figure: その一覧での番号（数値そのものではない）。\n"
	    "- derivation: その数値を、依頼、変数、条件、資料から自分で導き、使った値とともに短い一文で"
	    "書くこと。結果が異なる場合は正しい値を示し、導けない場合はそう書くこと。手順の番号、"
	    "慣用句、広く知られた名称など、この依頼についての主張でない場合は、その旨を書くこと。\n"
	    "- supported: 出現するすべての箇所で、導いた結果が草稿と一致するか、主張でない場合は "
	    "`true`。正しい換算や、概数とわかる丸めは一致とみなす。それ以外は、もっともらしくても "
	    "`false`。`false` の数値は重大な問題です。\n");
}

static void say_critique(const struct profile *profile, bool with_figures, enum language language,
			 struct buf *out)
{
	say_threshold(profile, language, out);
	say_json(language, out);
	show_critique(profile, with_figures, out);
	say_nonce(language, out);
	if (with_figures)
		say_accounts(language, out);
	SAY("- ratings: `ok` or `issue` for each category. For every category that you rate "
	    "`issue`, list an issue in that category.\n",
	    "- ratings: 分類ごとに `ok` または `issue`。`issue` とした分類の指摘は、必ず issues に挙げる"
	    "こと。\n");
	say_issues(profile, language, out);
	SAY("- reasons: one or two sentences.\n", "- reasons: 理由を一、二文で。\n");
	buf_puts(out, "- score: 0-");
	buf_number(out, profile->score_max);
	SAY(". The passing score is ", "。合格点は ");
	buf_decimal(out, profile->pass_score * profile->score_max, SCORE_SCALE);
	SAY(".\n- verdict: `pass` if the score is at least the passing score and no issue is "
	    "serious. "
	    "Otherwise `fail`, with at least one serious issue.\n",
	    "。\n- verdict: 合格点以上で重大な問題がなければ `pass`。それ以外は `fail` とし、重大な"
	    "指摘を一つ以上挙げること。\n");
}

static void say_text_critique(const struct profile *profile, enum language language,
			      struct buf *out)
{
	say_threshold(profile, language, out);
	SAY("If no issue is serious, respond with " FORMAT_NO_DEFECTS ", one space and the nonce "
	    "from the last line of the request, and nothing else.\n"
	    "Otherwise, do not use that word. List the serious issues in plain sentences, one "
	    "issue per line. Quote the words that are wrong, and ",
	    "重大な問題がなければ、" FORMAT_NO_DEFECTS
	    "、半角スペース一つ、依頼の最終行にある nonce "
	    "の値だけを返すこと。\n"
	    "重大な問題があれば、この語は使わず、平易な文で一行に一件ずつ挙げること。誤りのある語句を"
	    "引用し、");
	say_suggestion(language, out);
}

static void say_comparison(enum language language, struct buf *out)
{
	say_json(language, out);
	buf_puts(out, "{\"nonce\": " ANY_TEXT ", \"reasons\": " ANY_TEXT ", \"better\": " ANY_TEXT
		      "}\n");
	say_nonce(language, out);
	SAY("- reasons: explain the deciding difference in one or two sentences.\n"
	    "- better: `first`, `second` or `tie`.\n",
	    "- reasons: 違いとなった点を、一、二文で。\n"
	    "- better: `first`（一つ目）、`second`（二つ目）、`tie`（引き分け）のいずれか。\n");
}

void format_instructions(const struct profile *profile, enum role role, enum want want,
			 bool with_figures, const struct model *model, enum language language,
			 struct buf *out)
{
	SAY("Response format\n", "返答\n");
	switch (want) {
	case WANT_DRAFT:
		say_draft(profile, role, format_uses_delimiters(want, model), language, out);
		break;
	case WANT_EDITS:
		say_edits(format_uses_delimiters(want, model), language, out);
		break;
	case WANT_CRITIQUE:
		if (profile->critique == CRITIQUE_TEXT)
			say_text_critique(profile, language, out);
		else
			say_critique(profile, with_figures, language, out);
		break;
	case WANT_COMPARISON:
		say_comparison(language, out);
		break;
	}
}
