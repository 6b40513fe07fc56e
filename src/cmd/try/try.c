#include "try.h"

#include "cmd/shared/terminal.h"
#include "cmd/submit/submit.h"
#include "loop/compare.h"
#include "loop/fix.h"
#include "work/run/run.h"

#include <stdio.h>
#include <sysexits.h>
#include <unistd.h>

enum { ROW_BYTES_MAX = 64 << 20 };

struct trial {
	const struct try_config *c;
	struct reactor *reactor;
	struct terminal term;
	int64_t n_number;
	int exit_status;
};

/* ---- what a person sees ---- */

static void print_checks(struct terminal *term, const struct draft *d)
{
	terminal_printf(term, "  draft %d: %d of %d checks red\n", d->no, d->n_failed, d->n_result);
	for (int i = 0; i < d->n_result; i++) {
		const struct check_result *r = &d->result[i];

		if (r->ok)
			continue;
		terminal_say(term, check_is_hard(r) ? "    hard {}: {}\n" : "    soft {}: {}\n",
			     r->check->name, r->detail);
	}
}

static void print_refinement(struct terminal *term, const struct refinement *r)
{
	if (r->n_places)
		terminal_printf(term, "  fix: %d of %d places edited", r->n_edits, r->n_places);
	else
		terminal_printf(term, "  fix: the whole text");
	if (r->rejected.p)
		terminal_printf(term, "; rejected (%.*s): %s", STR_ARG(r->rejected),
				fix_explain(r->rejected));
	terminal_printf(term, "\n");
}

static void print_issue(struct terminal *term, const struct issue *i)
{
	terminal_printf(term, "    %lld ", (long long)i->severity);
	terminal_line(term, i->category);
	if (i->source.p)
		terminal_say(term, ", source {}", i->source);
	else if (i->miscited.p)
		terminal_say(term, ", citing {}, which is no source of the job", i->miscited);
	terminal_say(term, ": \"{}\" -> {}\n", i->snippet, i->suggestion);
}

static void print_critique(struct terminal *term, const struct critique *c)
{
	if (!c->valid) {
		terminal_say(term, c->tool.p ? "  no answer: {}" : "  critique cannot be read: {}",
			     c->fault);
		if (c->reasons.p)
			terminal_say(term, "; {}", c->reasons);
		terminal_printf(term, "\n");
		return;
	}
	if (c->tool.p)
		terminal_printf(term, "  %.*s: %d found\n", STR_ARG(c->tool), c->n_issue);
	else if (c->score >= 0)
		terminal_printf(term, "  critique: %s, score %lld\n", c->pass ? "pass" : "fail",
				(long long)c->score);
	else
		terminal_printf(term, "  critique: %s\n", c->pass ? "pass" : "fail");
	for (int i = 0; i < c->n_issue; i++)
		print_issue(term, &c->issue[i]);
}

static void print_comparison(struct terminal *term, const struct loop_output *out)
{
	const struct comparison *c = out->comparison;

	if (c && c->better != BETTER_invalid)
		terminal_printf(term, "  comparison, draft %d first: %s\n", c->first_no,
				better_names[c->better]);
	if (c && c->better == BETTER_invalid)
		terminal_say(term, "  comparison cannot be read: {}\n", c->fault);
	if (out->choice)
		terminal_printf(term, "  chosen: draft %d (%s)\n", out->choice->draft_no,
				compare_explain(out->choice->why));
}

static void print_reply(struct terminal *term, const struct step_row *s)
{
	terminal_printf(term, "%.*s %.*s call %lld: %.*s", STR_ARG(s->fact), STR_ARG(s->role),
			(long long)s->call_no, STR_ARG(s->class));
	if (s->tokens_in != ROW_NULL && s->tokens_out != ROW_NULL)
		terminal_printf(term, ", %lld tokens in, %lld out", (long long)s->tokens_in,
				(long long)s->tokens_out);
	terminal_printf(term, ", %lld micro-USD, %lld ms\n", (long long)s->cost_micro_usd,
			(long long)s->latency_ms);
}

static void print_end(struct terminal *term, const struct outcome_row *o, const struct history *h)
{
	terminal_printf(
		term, "\n%.*s: %.*s (%s)\n", STR_ARG(o->outcome), STR_ARG(o->stop_reason),
		stop_reason_explain(h->arena, stop_reason_read(o->stop_reason), o->cap, false).p);
	terminal_count(term, o->n_calls, "call");
	terminal_printf(term, ", ");
	terminal_count(term, o->tokens_in, "token");
	terminal_printf(term, " in, %lld out, %lld micro-USD, %lld ms with the models\n\n",
			(long long)o->tokens_out, (long long)o->cost_micro_usd,
			(long long)o->active_ms);
	if (o->draft_no == ROW_NULL)
		return;
	terminal_text(term, h->draft[o->draft_no].text);
	terminal_text_end(term);
}

/* Each step as it happens. */
static void show_now(struct trial *t)
{
	terminal_print(&t->term);
	fflush(stdout);
}

/* The first one takes the place of what was in the file: a run that fails before leaves that. */
static void put_result(FILE *results, struct str event)
{
	if (ftello(results) == 0)
		(void)!ftruncate(fileno(results), 0);
	fprintf(results, "%.*s\n", STR_ARG(event));
}

/* As in `texts`, a row has a text only if that may be sent. */
static void add_row(struct sheet *sheet, const struct outcome_row *end, const struct history *h)
{
	const enum outcome how = stop_reason_outcome(stop_reason_read(end->stop_reason));
	const struct draft *draft =
		how == OUTCOME_passed || how == OUTCOME_direct ? &h->draft[end->draft_no] : NULL;
	struct buf row = BUF(ROW_BYTES_MAX);
	struct json_out o = {.buf = &row};

	json_open(&o, NULL, '{');
	json_put_str(&o, "id", h->job->id);
	json_put_str(&o, "text", draft ? draft->text : str_c(NULL));
	json_open(&o, "fields", '{');
	for (int i = 0; i < h->profile->n_field; i++)
		json_put_pair(&o, h->profile->field[i],
			      draft ? span_text(draft->text, draft_part(draft, i)) : str_c(NULL));
	json_close(&o, '}');
	json_open(&o, "variables", '{');
	for (int i = 0; i < h->job->brief.n_variable; i++)
		json_put_pair(&o, h->job->brief.variable[i].name, h->job->brief.variable[i].value);
	json_close(&o, '}');
	json_put_str(&o, "outcome", end->outcome);
	json_put_str(&o, "stop_reason", end->stop_reason);
	json_close(&o, '}');
	export_add(sheet, buf_view(&row));
	buf_release(&row);
}

/* Writes the whole file anew after each job: a row may bring a column, and Ctrl-C loses none. */
static bool write_sheet(const struct try_config *c)
{
	struct err err;

	rewind(c->results);
	(void)!ftruncate(fileno(c->results), 0);
	if (export_write(c->sheet, c->results, &err) == ST_OK)
		return true;
	terminal_complain(NULL, 0, "--out", err.text);
	return false;
}

static void stepped(void *owner, const struct step_rows *rows, const struct loop_output *out,
		    const struct history *h)
{
	struct trial *t = owner;

	if (rows->step.call_no != ROW_NULL)
		print_reply(&t->term, &rows->step);
	if (out->refinement)
		print_refinement(&t->term, out->refinement);
	if (out->draft)
		print_checks(&t->term, out->draft);
	print_comparison(&t->term, out);
	if (out->critique)
		print_critique(&t->term, out->critique);
	terminal_printf(&t->term, "=> %.*s\n", STR_ARG(out->action));
	if (rows->outcome) {
		const enum outcome how = stop_reason_outcome(out->finish.why);

		print_end(&t->term, rows->outcome, h);
		for (int i = 0; i < rows->n_event; i++)
			if (t->c->results && !t->c->sheet && str_is(rows->event[i].kind, "outcome"))
				put_result(t->c->results, rows->event[i].payload);
		t->exit_status = how == OUTCOME_passed || how == OUTCOME_direct ? EX_OK : 1;
		if (t->c->sheet) {
			add_row(t->c->sheet, rows->outcome, h);
			if (!write_sheet(t->c))
				t->exit_status = EX_IOERR;
		}
	}
	show_now(t);
}

static void attempt_failed(void *owner, const struct model *m, const struct reply *reply,
			   int http_status)
{
	struct trial *t = owner;

	terminal_printf(&t->term,
			"  attempt failed: %s, HTTP status %d: ", reply_class_names[reply->class],
			http_status);
	terminal_say(&t->term, "{}\n", reply->detail);
	show_now(t);
}

/* Nobody waits at a terminal for a key to become right, or for the end of an outage. */
static void model_at_fault(void *owner, const struct model *m, enum reply_class class,
			   struct str setting)
{
	struct trial *t = owner;

	terminal_say(&t->term,
		     "the model {} of provider {} does not answer a probe either; check {}\n",
		     m->id, m->provider, setting);
	show_now(t);
	t->exit_status =
		class == REPLY_credentials || class == REPLY_rejected ? EX_CONFIG : EX_TEMPFAIL;
}

static void parked(void *owner, const struct parking *parking)
{
	struct trial *t = owner;

	terminal_printf(&t->term, "a worker would park this job and go on with it later\n");
	show_now(t);
	if (t->exit_status != EX_CONFIG)
		t->exit_status = EX_TEMPFAIL;
	reactor_stop(t->reactor);
}

/* ---- the driver's other wishes ---- */

static int64_t number(void *owner)
{
	return ++((struct trial *)owner)->n_number;
}

static bool may_act(void *owner)
{
	return true;
}

static void processing(void *owner, const struct record *m, int64_t job_no)
{
}

static void settled(void *owner, const struct record *m, enum settled how)
{
}

static void ended(void *owner, const struct step_rows *last)
{
	reactor_stop(((struct trial *)owner)->reactor);
}

static void dead(void *owner, const struct outbox_row *event, const struct dead_letter_row *l)
{
	BUG("%.*s: job_line_read() took it", STR_ARG(l->reason));
}

static void fenced(void *owner, const char *why)
{
	BUG("fenced without a database");
}

static void offset_stored(void *owner, struct str topic, int32_t partition, int64_t next_offset)
{
}

static const struct run_hooks hooks = {
	.number = number,
	.may_act = may_act,
	.processing = processing,
	.settled = settled,
	.ended = ended,
	.dead = dead,
	.stepped = stepped,
	.attempt_failed = attempt_failed,
	.model_at_fault = model_at_fault,
	.parked = parked,
};
static const struct trail_events trail_events = {.fenced = fenced, .offset_stored = offset_stored};

/* One job, whole; returns the exit status. */
static int try_job(const struct try_config *config, const struct job_line *job)
{
	struct trial t = {config, reactor_new(), .term = TERMINAL(false),
			  .exit_status = EX_SOFTWARE};
	struct runs_config c = {.reactor = t.reactor,
				.settings = config->settings,
				.profiles = config->profiles,
				.only = job->profile,
				.cluster = "",
				.hooks = &hooks,
				.owner = &t};
	const struct record m = {.topic = STR_OF("try"), .value = job->value};
	struct err err;

	c.trail = trail_open(t.reactor, NULL, &trail_events, &t);
	trail_start(c.trail, 1);
	c.models = client_open(t.reactor, 1);
	struct runs *runs;
	enum status status = runs_new(&c, &runs, &err);
	if (status == ST_OK) {
		runs_message(runs, &m, 0);
		reactor_run(t.reactor);
	} else {
		fprintf(stderr, "draftmill try: %s\n", err.text);
		t.exit_status = status == ST_DOWN ? EX_TEMPFAIL : EX_CONFIG;
	}
	trail_free(c.trail);
	runs_free(runs);
	client_free(c.models);
	buf_release(&t.term.text);
	reactor_free(t.reactor);
	return t.exit_status;
}

/* The job as `submit` would send it: with the profile and the id that it may lack. */
static int try_text(const struct try_config *c, const struct jobfile_line *from)
{
	const struct job_defaults defaults = {.profile = c->profile};
	struct arena *a = arena_new();
	struct job_line line;
	struct err err;
	int exit_status = EX_DATAERR;
	enum dead_reason why = job_line_read(a, c->profiles, &defaults, from->text, &line, &err);

	if (why != DEAD_NONE) {
		terminal_complain(c->name, from->line_no, dead_names[why], err.text);
	} else {
		if (!c->form.is_one_job)
			printf("\n--- line %lld\n", (long long)from->line_no);
		if (line.arm.p)
			printf("under the arm %.*s\n", STR_ARG(line.arm));
		exit_status = try_job(c, &line);
	}
	arena_free(a);
	return exit_status;
}

int try_file(const struct try_config *c, FILE *file)
{
	struct jobfile *jobs = jobfile_open(file, c->name, &c->form);
	struct jobfile_line line;
	enum jobfile_got got;
	int n_good = 0, n_not = 0, n_invalid = 0, last = EX_OK;

	if (jobfile_columns(jobs).n)
		terminal_complain(NULL, 0, c->name, jobfile_columns(jobs).p);
	/* After another status no other job would fare better. */
	while ((last == EX_OK || last == 1 || last == EX_DATAERR) &&
	       n_good + n_not + n_invalid < c->n_job_max &&
	       (got = jobfile_next(jobs, &line)) != JOBFILE_END) {
		last = got == JOBFILE_UNREAD ? EX_CONFIG : EX_DATAERR;
		if (got == JOBFILE_JOB)
			last = try_text(c, &line);
		else
			terminal_complain(c->name, line.line_no, line.fault ? line.fault : "unread",
					  line.why.text);
		n_good += last == EX_OK;
		n_invalid += last == EX_DATAERR;
		n_not += last != EX_OK && last != EX_DATAERR;
	}
	jobfile_close(jobs);
	printf("\n%d tried: %d passed or direct, %d not; %d invalid\n", n_good + n_not, n_good,
	       n_not, n_invalid);
	if (!c->results)
		printf("Nothing was kept: `try` has no database; --out FILE keeps the texts.\n");
	if (last != EX_OK && last != 1 && last != EX_DATAERR)
		return last;
	return n_invalid ? EX_DATAERR : n_not > 0;
}
