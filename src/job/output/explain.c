/*
 * job/output/explain.c - shows a model the templates that will surround the draft.
 *
 * Without them, a writer adds a second greeting and a critic asks for the missing signature. The
 * placeholders stay unfilled, so the text is the profile's own and reveals no private value.
 */
#include "job/output.h"

static const char *const introduction[N_LANGUAGES] = {
	"Template\n"
	"Before the text is sent, the program puts it into the fixed template below and fills in "
	"the other placeholders.\n",
	"定型文\n"
	"文章は、送信の前にプログラムが次の定型文に入れます。ほかの差し込み項目も、"
	"プログラムが埋めます。\n",
};

/* Each sentence is split where the placeholders of the fields are listed. */
static const char *const for_writer[N_LANGUAGES][2] = {
	{"What you write replaces ",
	 ". Do not repeat anything that the template already has, such as a signature."},
	{"書いた文章は、", " に入ります。署名など、定型文にすでにある内容は"
			   "重ねて書かないでください。"},
};

static const char *const for_critic[N_LANGUAGES][2] = {
	{"A draft is only the text that replaces ",
	 ". Judge only the draft, as it will read inside the template. Do not ask for anything "
	 "that the template adds. Repeating something that is already in the template is a "
	 "defect."},
	{"草稿は、", " に入る文章だけです。定型文に入れた形を想定して、草稿だけを評価してください。"
		     "定型文が補う内容を草稿に求めないでください。宛名、挨拶、リンク、結び、署名が"
		     "定型文と重複していれば、それは誤りです。"},
};

void output_explain(const struct profile *profile, const struct job *job, enum role role,
		    struct buf *out)
{
	const enum language language = job->spec.language;
	const char *const *sentence = (role == ROLE_CRITIC ? for_critic : for_writer)[language];
	int n;
	const struct str *field = profile_parts(profile, &n);

	if (!profile->n_template)
		return;
	buf_puts(out, introduction[language]);
	for (int i = 0; i < n; i++) {
		const struct str template = output_template(profile, job, field[i]);

		if (template.p)
			buf_printf(out, "<template of=\"%s\">\n%.*s\n</template>\n", field[i].p,
				   STR_ARG(str_trim(template)));
	}
	buf_puts(out, sentence[0]);
	for (int i = 0, n_listed = 0; i < n; i++) {
		if (!output_template(profile, job, field[i]).p)
			continue;
		if (n_listed++ > 0)
			buf_puts(out, language == LANG_JA ? " と " : " and ");
		buf_printf(out, "{{%s}}", field[i].p);
	}
	buf_printf(out, "%s\n\n", sentence[1]);
}
