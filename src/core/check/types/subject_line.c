/*
 * core/check/types/subject_line.c - the `subject_line` check: finds a subject line in the wrong
 * place, and characters that make a reader see another text than the checks do.
 *
 * Models often begin a body with "Subject: ...", even if they have a field for the subject. A later
 * line may quote the subject of a ticket, so only the start of the body counts, with a chat model's
 * preamble.
 */
#include "core/check/types.h"

#include "base/text/text.h"

#define MARKUP "[\\h*_#>\"-]*+"
#define COLON "[\\h*_]*+[:：][\\h*_]*+"
#define SUBJECT                                                                                    \
	"(?i:(?:e-?mail[ -])?(?:subject(?: line)?|betreff(?:zeile)?)|objet|sujet|asunto|assunto"   \
	"|oggetto|onderwerp|emne|ämne|aihe|temat|předmět|tárgy|subiect|konu|subjek"                \
	"|тема|θέμα|件名|題名|主题|主題|主旨|제목"                                                 \
	"|الموضوع|נושא|विषय)"
#define LABEL MARKUP "(?:" SUBJECT COLON "|【" SUBJECT "】\\h*+)"
#define OTHER_HEADER MARKUP "(?i:to|from|cc|bcc|date)" COLON ".*+\\s++"
/* "Sure! Here's a sample email:", and perhaps a rule below it */
#define PREAMBLE                                                                                   \
	"(?i:(?:sure|certainly|of course|absolutely)\\b|here(?:['’]s| is) an? .{0,60}e-?mail)"     \
	".{0,400}+\\s++(?:[-*=`]{3,}+\\s++)?"
#define HEADERS "\\s*+(?:" PREAMBLE ")?(?:" OTHER_HEADER "){0,5}" LABEL ".*+"

struct subject_line {
	const struct regex *label, *headers;
};

/* Fails what @pattern matches at the start of @part. */
static void find_at_start(struct arena *a, const struct regex *pattern, struct str text,
			  struct span part, enum message_id id, struct check_result *out)
{
	const int64_t n = regex_match(pattern, span_text(text, part), 0);
	struct quotes quotes = {0};

	if (n <= 0)
		return;
	const struct str found = text_trim(str_sub(text, (size_t)part.at, (size_t)n));

	result_add_span(a, out, span_of(text, found));
	quotes_add_passage(&quotes, found);
	result_fail_quoting(a, out, id, &quotes);
}

/* An override shows "054$" as "$450". Text in Arabic or Hebrew needs only marks and isolates. */
static void find_overrides(struct arena *a, struct str text, struct check_result *out)
{
	enum { LEFT_TO_RIGHT = 0x202D, RIGHT_TO_LEFT = 0x202E };
	struct quotes quotes = {0};
	int32_t c;

	for (size_t at = 0, end = 0; (c = text_next(text, &end)) >= 0; at = end) {
		if (c != LEFT_TO_RIGHT && c != RIGHT_TO_LEFT)
			continue;
		result_add_span(a, out, span_between((int64_t)at, (int64_t)end));
		quotes_add_character(a, &quotes, str_sub(text, at, end - at), c);
	}
	result_fail_quoting(a, out, MSG_invisible_character, &quotes);
}

static void run_subject_line(struct arena *a, const void *args, const struct job_spec *spec,
			     struct checked *checked, struct check_result *out)
{
	const struct subject_line *patterns = args;
	const struct str text = checked->text;
	const struct span subject = check_subject(checked, out->check);
	const struct span body = subject.n || checked->body.n ? checked->body : span_of(text, text);

	find_at_start(a, patterns->label, text, subject, MSG_label_in_subject, out);
	find_at_start(a, patterns->headers, text, body, MSG_subject_in_body, out);
	find_overrides(a, text, out);
}

static void prepare_subject_line(struct field_reader *r, const struct node *spec, void *args)
{
	struct subject_line *patterns = args;

	patterns->label = regex_builtin(r->a, LABEL);
	patterns->headers = regex_builtin(r->a, HEADERS);
}

const struct check_type check_type_subject_line = {
	.name = "subject_line",
	.about = "Rejects a body or a subject that begins with `Subject:`, in any common language, "
		 "and the invisible characters that override the direction of a text.",
	DEFAULTS(struct subject_line, .label = nullptr),
	.prepare = prepare_subject_line,
	.run = run_subject_line,
	.view = VIEW_SOURCE,
};
