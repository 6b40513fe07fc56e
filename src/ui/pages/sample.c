/*
 * ui/pages/sample.c - the page Sample: people score today's passed texts from 1 to 5.
 * The page never shows the critic's score, which would sway them.
 */
#include "ui/sheet.h"

#include "base/text.h"
#include "ui/pages.h"

enum { SCORE_MAX = 5, NOTE_CHARACTERS_MAX = 10000 };

/* clang-format off */
static const char *const keys[] = {
	"1–5", "score",
	"n", "write a note",
	"Esc", "leave the note",
	"u", "undo the last one",
	"?", "these keys",
	NULL,
};
/* clang-format on */

static int64_t sample_waiting(struct visit *v)
{
	const struct json *n =
		visit_ask(v, "select count(*) from sample_of($1) where score is null", v->reviewer);

	return n ? json_int(n) : 0;
}

static void put_last(struct visit *v, const char *job_no)
{
	json_open(&v->data, "last", '{');
	visit_put(v, "last_job_no", job_no);
	visit_put(v, "last_did", words_entry(v, "did", "score"));
	visit_put(v, "last_text", sheet_caption(v, job_no));
	json_put_bool(&v->data, "stands", true);
	json_put_bool(&v->data, "undo", true);
	json_close(&v->data, '}');
}

static void sample_get(struct visit *v)
{
	static const char sql[] =
		"select to_json(t) from (select count(*) as n, count(score) as n_scored,"
		" round(avg(score), 1)::text as mean,"
		" array_agg(job_no::text order by job_no = $3 desc, language = any($2) desc,"
		"  hashint8(job_no)) filter (where score is null) as waiting,"
		" (array_agg(job_no::text order by at desc) filter (where score > 0))[1] as last"
		" from sample_of($1)) t";
	const struct json *today =
		visit_ask(v, sql, v->reviewer, v->reads, visit_number(v, "job_no", INT64_MAX));
	const struct json *waiting = json_get(today, "waiting");
	const int64_t n_scored = ask_number(today, "n_scored");
	struct sheet s;

	visit_put_keys(v, keys);
	if (n_scored > 0)
		put_last(v, ask_text(today, "last").p);
	for (size_t i = 0; i < json_size(waiting); i++) {
		if (!sheet_load(v, json_str(json_item(waiting, i)).p, &s))
			continue;
		const char *position = say(v, "{n} of {total}", "n", say_number(v, n_scored + 1),
					   "total", say_number(v, ask_number(today, "n")), NULL);

		visit_put(v, "position", position);
		sheet_put_request(v, &s);
		sheet_put_text(v, &s, (struct failed_checks){.n = 0}, NULL, &s.text);
		visit_page(v, HTTP_OK, "sample",
			   arena_printf(v->a, "%s · %s", position, s.job.id.p).p);
		return;
	}
	if (n_scored > 0)
		visit_put(v, "done_text",
			  say(v, "You scored {n}, with {mean} of 5 on average.", "n",
			      say_number(v, n_scored), "mean", ask_text(today, "mean").p, NULL));
	visit_page(v, HTTP_OK, "sample",
		   n_scored > 0 ? say(v, "Today's sample is done.", NULL)
				: say(v, "There is nothing to score today.", NULL));
}

static void score_post(struct visit *v)
{
	const char *job_no = visit_number(v, "job_no", INT64_MAX);
	const char *id = visit_uuid(v, "decision_id");
	const char *score = visit_number(v, "score", SCORE_MAX);
	const char *note = visit_field(v, "note");

	if (!job_no || !id || !score || strcmp(score, "0") == 0 ||
	    text_code_points(str_c(note)) > NOTE_CHARACTERS_MAX)
		visit_bad_form(v);
	else if (visit_ask(v, "select 1 where add_score($1, $2, $3, $4, $5)", job_no, id,
			   v->reviewer, score, note))
		visit_go(v, "/sample");
	else
		visit_trouble(v, HTTP_CONFLICT, say(v, "This text is not in the sample.", NULL));
}

bool sample_undo(struct visit *v, const char *job_no)
{
	return visit_ask(v, "select 1 where add_score($1, gen_random_uuid(), $2, null, null)",
			 job_no, v->reviewer);
}

const struct page sample_page = {
	.name = "sample",
	.title = "Sample",
	.count_waiting = sample_waiting,
	.route[0] = {.method = "GET", .path = "/sample", .handle = sample_get},
	.route[1] = {.method = "POST", .path = "/score", .handle = score_post},
};
