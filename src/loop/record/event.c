/*
 * loop/record/event.c - builds the events of a job as outbox rows.
 *
 * Every job ends with an `outcome` event. An escalated job also gets `opened`, which has all that a
 * reviewer needs. A profile can enable an early event for each draft. See also decision.c.
 */
#include "loop/event.h"

#include "base/timestamp.h"
#include "check/text/similarity.h"
#include "loop/variables.h"

enum { TIME_BYTES_MAX = 64 };

/* The namespace of our event ids (UUIDv5, RFC 9562). It is random and must never change. */
static const uint8_t id_namespace[UUID_BYTES] = {0x5b, 0x0c, 0x1e, 0x7a, 0x93, 0xd4, 0x4c, 0x8f,
						 0xa6, 0x21, 0xf0, 0x3b, 0x6d, 0x58, 0xe9, 0x47};

/* Returns the outcome's draft, or NULL if it has none. */
static const struct draft *best_of(const struct ending *ending)
{
	const int64_t no = ending->outcome->draft_no;

	return no == ROW_NULL ? NULL : &ending->history->draft[no];
}

void event_put_optional(struct json_out *o, const char *key, struct str s)
{
	if (s.p)
		json_put_str(o, key, s);
}

/* Omits the member if @n is ROW_NULL or -1. */
static void put_optional_int(struct json_out *o, const char *key, int64_t n)
{
	if (n >= 0)
		json_put_int(o, key, n);
}

static void put_optional_json(struct json_out *o, const char *key, struct str json)
{
	if (json.p)
		json_put_raw(o, key, json);
}

static void put_draft(struct json_out *o, const char *text_key, const char *fields_key,
		      const struct draft *draft)
{
	const struct answer text = answer_of_draft(draft);

	answer_put(o, text_key, fields_key, &text);
}

void event_put_variables(struct json_out *o, struct str originals)
{
	json_put_raw(o, "variables", originals.p ? originals : STR_OF("{}"));
}

void event_put_time(struct json_out *o, const char *key, int64_t unix_ms)
{
	struct buf text = BUF(TIME_BYTES_MAX);

	timestamp_write(&text, unix_ms);
	json_put_str(o, key, buf_view(&text));
	buf_release(&text);
}

void event_put_uuid(struct json_out *o, const char *key, const uint8_t uuid[UUID_BYTES])
{
	char text[UUID_TEXT + 1];

	uuid_text(uuid, text);
	json_put_str(o, key, str_c(text));
}

void event_put_key(struct json_out *o, const char *key, struct str source, struct str id,
		   int64_t revision)
{
	uint8_t uuid[UUID_BYTES];

	job_key(&(struct job){.source = source, .id = id, .revision = revision}, uuid);
	event_put_uuid(o, key, uuid);
}

/* ---- members shared by `outcome` and `opened` ---- */

void event_put_job(struct json_out *o, const struct job_row *job)
{
	json_open(o, "job", '{');
	json_put_str(o, "source", job->source);
	event_put_optional(o, "id", job->id);
	json_put_int(o, "revision", job->revision);
	if (job->round)
		json_put_int(o, "round", job->round);
	event_put_optional(o, "batch", job->batch);
	event_put_optional(o, "tenant", job->tenant);
	event_put_optional(o, "data_subject", job->data_subject);
	if (job->tags.p)
		json_put_raw(o, "tags", job->tags);
	if (job->attributes.p)
		json_put_raw(o, "attributes", job->attributes);
	json_close(o, '}');
}

static void put_job(struct json_out *o, struct arena *a, const struct job *job, bool is_erased)
{
	struct job_row row = {.source = job->source,
			      .id = job->id,
			      .revision = job->revision,
			      .round = job->round,
			      .batch = job->batch,
			      .tenant = job->tenant};

	if (!is_erased) {
		row.data_subject = job->data_subject;
		row.tags = job_tags_json(a, job);
		row.attributes = job->attributes;
	}
	event_put_job(o, &row);
}

static void put_head(struct json_out *o, const struct ending *ending, const char *kind,
		     const uint8_t event_id[UUID_BYTES])
{
	struct arena *a = ending->history->arena;
	const struct job *job = ending->history->job;
	const struct profile *profile = ending->history->profile;
	const struct outcome_row *end = ending->outcome;

	event_put_uuid(o, "event_id", event_id);
	json_put_str(o, "kind", str_c(kind));
	put_job(o, a, job, ending->is_erased);
	json_put_str(o, "job_no", arena_printf(a, "%lld", (long long)end->job_no));
	if (job->revision > 0) {
		json_open(o, "supersedes", '{');
		json_put_int(o, "revision", job->revision - 1);
		json_close(o, '}');
	}
	json_open(o, "profile", '{');
	json_put_str(o, "name", profile->name);
	event_put_optional(o, "arm", ending->arm);
	json_put_str(o, "sha256", arena_hex(a, profile->sha, SHA_BYTES));
	json_close(o, '}');
	json_put_str(o, "outcome", end->outcome);
	json_put_str(o, "stop_reason", end->stop_reason);
	json_put_str(o, "reason",
		     stop_reason_explain(a, stop_reason_read(end->stop_reason), end->cap,
					 job->spec.language == LANG_JA));
}

static void put_tail(struct json_out *o, const struct ending *ending)
{
	const struct outcome_row *end = ending->outcome;

	put_optional_int(o, "score", end->score);
	if (end->self_critiqued)
		json_put_bool(o, "self_critiqued", true);
	json_put_int(o, "n_iterations", end->n_iterations);
	json_put_int(o, "n_calls", end->n_calls);
	json_open(o, "usage", '{');
	json_put_int(o, "input_tokens", end->input_tokens);
	json_put_int(o, "cached_tokens", end->cached_tokens);
	json_put_int(o, "output_tokens", end->output_tokens);
	json_close(o, '}');
	json_put_usd(o, "cost_usd", end->cost_micro_usd);
	json_put_int(o, "active_ms", end->active_ms);
	event_put_time(o, "at", end->at_ms);
	json_put_str(o, "chain_head", arena_hex(ending->history->arena, end->head, SHA_BYTES));
}

/* ---- outcome ---- */

/* An unreleased draft uses a different member name, so that no consumer sends it by mistake. */
static void put_text(struct json_out *o, const struct ending *ending)
{
	const struct job *job = ending->history->job;

	if (ending->output) {
		event_put_key(o, "delivery_key", job->source, job->id, job->revision);
		answer_put(o, "text", "fields", &ending->output->text);
	} else if (best_of(ending)) {
		put_draft(o, "best_draft", "best_draft_fields", best_of(ending));
	}
}

static void put_skipped_checks(struct json_out *o, const struct draft *best)
{
	struct str name[2 * CHECKS_MAX];
	int n = 0;

	for (int i = 0; best && i < best->n_result; i++) {
		if (best->result[i].status == CHECK_SKIPPED)
			name[n++] = best->result[i].check->name;
	}
	if (n > 0)
		json_put_strs(o, "skipped_checks", name, n);
}

static void write_outcome(const struct ending *ending, const uint8_t event_id[UUID_BYTES],
			  bool with_content, struct buf *out)
{
	struct json_out o = {.buf = out};

	json_open(&o, NULL, '{');
	put_head(&o, ending, "outcome", event_id);
	put_optional_int(&o, "draft_no", ending->outcome->draft_no);
	put_skipped_checks(&o, best_of(ending));
	if (ending->history->job->is_held)
		json_put_bool(&o, "held", true);
	else if (with_content)
		put_text(&o, ending);
	if (with_content)
		event_put_variables(&o, ending->history->job->originals);
	else
		json_put_bool(&o, "content_omitted", true);
	put_tail(&o, ending);
	json_close(&o, '}');
}

/* ---- opened ---- */

static bool is_escalated(const struct ending *ending)
{
	return str_is(ending->outcome->outcome, outcome_names[OUTCOME_escalated]);
}

static void put_drafts(struct json_out *o, const struct history *history, bool with_content)
{
	json_open(o, "drafts", '[');
	for (int i = 0; i < history->n_draft; i++) {
		const struct draft *d = &history->draft[i];

		json_open(o, NULL, '{');
		json_put_int(o, "draft_no", d->no);
		json_put_str(o, "origin", str_c(origin_names[d->origin]));
		if (d->from >= 0)
			json_put_int(o, "from", d->from);
		if (with_content) {
			put_draft(o, "text", "fields", d);
			put_optional_json(o, "figures",
					  figures_json(history->arena, &d->figures, d->text));
		}
		put_optional_int(o, "score", d->score);
		json_open(o, "checks", '[');
		for (int j = 0; j < d->n_result; j++) {
			json_open(o, NULL, '{');
			check_put(&d->result[j], with_content, o);
			json_close(o, '}');
		}
		json_close(o, ']');
		json_close(o, '}');
	}
	json_close(o, ']');
}

static void put_issue(struct json_out *o, const struct issue *issue)
{
	json_open(o, NULL, '{');
	json_put_str(o, "category", issue->category);
	json_put_int(o, "severity", issue->severity);
	json_put_str(o, "snippet", issue->snippet);
	json_put_str(o, "suggestion", issue->suggestion);
	event_put_optional(o, "source", issue->source);
	event_put_optional(o, "invalid_citation", issue->invalid_citation);
	json_put_bool(o, "anchored", issue->at >= 0 || issue->is_ambiguous);
	json_close(o, '}');
}

static void put_critique(struct arena *a, struct json_out *o, const struct critique *c,
			 bool with_content)
{
	json_open(o, NULL, '{');
	event_put_optional(o, "tool", c->tool);
	json_put_int(o, "draft_no", c->draft_no);
	json_put_bool(o, "valid", c->valid);
	event_put_optional(o, "invalid_reason", c->invalid_reason);
	if (c->valid && !c->tool.p) {
		json_put_str(o, "verdict", str_c(c->pass ? "pass" : "fail"));
		put_optional_int(o, "score", c->score);
	}
	if (with_content) {
		event_put_optional(o, "reasons", c->reasons);
		put_optional_json(o, "figures", accounts_json(a, c->account, c->n_account));
	}
	json_open(o, "issues", '[');
	for (int i = 0; with_content && i < c->n_issue; i++)
		put_issue(o, &c->issue[i]);
	json_close(o, ']');
	json_close(o, '}');
}

static void put_critiques(struct arena *a, struct json_out *o, const char *key,
			  const struct critique *c, int n, bool with_content)
{
	json_open(o, key, '[');
	for (int i = 0; i < n; i++)
		put_critique(a, o, &c[i], with_content);
	json_close(o, ']');
}

static void put_comparisons(struct json_out *o, const struct history *history, bool with_content)
{
	json_open(o, "candidates", '{');
	json_open(o, "comparisons", '[');
	for (int i = 0; i < history->n_comparison; i++) {
		const struct comparison *c = &history->comparison[i];

		json_open(o, NULL, '{');
		json_put_int(o, "first_draft_no", c->first_no);
		json_put_str(o, "better", str_c(better_names[c->better]));
		event_put_optional(o, "invalid_reason", c->invalid_reason);
		if (with_content)
			event_put_optional(o, "reasons", c->reasons);
		json_close(o, '}');
	}
	json_close(o, ']');
	if (history->choice) {
		json_put_int(o, "chosen_draft_no", history->choice->draft_no);
		json_put_str(o, "chosen_by", history->choice->reason);
	}
	json_close(o, '}');
}

/* The changes from the first draft, or the chosen candidate, to the draft of the outcome. */
static void put_diff(struct json_out *o, const struct ending *ending)
{
	static const char *const op[] = {
		[DIFF_KEPT] = "equal", [DIFF_CUT] = "delete", [DIFF_PUT] = "insert"};
	const int first = ending->history->choice ? ending->history->choice->draft_no : 0;
	const struct draft *best = best_of(ending);
	const struct diff *run;
	int n;

	if (!best || best->from < 0)
		return;
	run = diff_words(ending->history->arena, ending->history->draft[first].text, best->text,
			 &n);
	json_open(o, "diff", '[');
	for (int i = 0; i < n; i++) {
		json_open(o, NULL, '{');
		json_put_str(o, "op", str_c(op[run[i].kind]));
		json_put_str(o, "text", run[i].text);
		json_close(o, '}');
	}
	json_close(o, ']');
}

static void put_given_issues(struct json_out *o, const struct job *job)
{
	json_open(o, "issues", '[');
	for (int i = 0; i < job->n_issue; i++) {
		json_open(o, NULL, '{');
		json_put_str(o, "snippet", job->issue[i].snippet);
		json_put_str(o, "suggestion", job->issue[i].suggestion);
		json_close(o, '}');
	}
	json_close(o, ']');
}

static void put_request(struct json_out *o, const struct ending *ending)
{
	const struct job *job = ending->history->job;

	event_put_optional(o, "task", job->spec.task);
	event_put_variables(o, job->originals);
	json_open(o, "formatted_variables", '{');
	for (const struct job_variable *v = job->variable; v && v < job->variable + job->n_variable;
	     v++)
		if (!variable_is_implied(v))
			json_put_pair(o, v->typed.name, v->typed.value);
	json_close(o, '}');
	json_open(o, "constraints", '[');
	for (int i = 0; i < ending->history->profile->n_constraint; i++) {
		const struct str text =
			localized_text(&ending->history->profile->constraint[i], job->spec.locale);

		if (text.p)
			json_put_str(o, NULL, text);
	}
	for (int i = 0; i < job->spec.n_constraint; i++)
		json_put_str(o, NULL, job->spec.constraint[i]);
	json_close(o, ']');
	if (job->n_issue)
		put_given_issues(o, job);
	if (!job->spec.n_source)
		return;
	json_open(o, "sources", '[');
	for (int i = 0; i < job->spec.n_source; i++) {
		json_open(o, NULL, '{');
		json_put_str(o, "id", job->spec.sources[i].id);
		json_put_str(o, "text", job->spec.sources[i].text);
		json_close(o, '}');
	}
	json_close(o, ']');
}

/* The output that an approval would release. */
static void put_preview(struct json_out *o, const struct history *history, const struct draft *best)
{
	const struct answer draft = answer_of_draft(best);
	const struct answer preview =
		output_render(history->arena, history->profile, history->job, &draft);

	answer_put(o, "preview", "preview_fields", &preview);
}

static void write_opened(const struct ending *ending, const uint8_t event_id[UUID_BYTES],
			 bool with_content, struct buf *out)
{
	const struct history *history = ending->history;
	const struct str rule = ending->outcome->stakes_rule;
	struct json_out o = {.buf = out};
	uint8_t shown[SHA_BYTES];

	json_open(&o, NULL, '{');
	put_head(&o, ending, "opened", event_id);
	json_put_str(&o, "stakes",
		     str_c(stakes_names[rule.p ? STAKES_HIGH : history->job->stakes]));
	event_put_optional(&o, "stakes_source", rule.p ? rule : history->job->stakes_source);
	if (with_content)
		put_request(&o, ending);
	put_drafts(&o, history, with_content);
	if (ending->history->profile->candidates > 1)
		put_comparisons(&o, history, with_content);
	put_critiques(history->arena, &o, "critiques", history->critique, history->n_critique,
		      with_content);
	if (history->n_rejected)
		json_put_strs(&o, "rejected_refinements", history->rejected, history->n_rejected);
	if (history->n_tool_result)
		put_critiques(history->arena, &o, "tools", history->tool_result,
			      history->n_tool_result, with_content);
	if (with_content)
		put_diff(&o, ending);
	else
		json_put_bool(&o, "content_omitted", true);
	if (with_content && best_of(ending))
		put_preview(&o, history, best_of(ending));
	put_optional_int(&o, "best_draft_no", ending->outcome->draft_no);
	sha256(best_of(ending) ? best_of(ending)->text : STR_OF(""), shown);
	json_put_str(&o, "draft_sha256", arena_hex(history->arena, shown, SHA_BYTES));
	put_tail(&o, ending);
	json_close(&o, '}');
}

/* ---- the table ---- */

static const struct event_kind kinds[] = {
	{RESULT_KIND, RESULTS_TOPIC, NULL, write_outcome},
	{"opened", REVIEW_TOPIC, is_escalated, write_opened},
};

const struct event_kind *event_kind_at(int i)
{
	return i < (int)(sizeof(kinds) / sizeof(kinds[0])) ? &kinds[i] : NULL;
}

/* The UUID's name is a digest, which keeps the boundaries between fields unambiguous. */
static void id_of(struct digest *d, uint8_t out[UUID_BYTES])
{
	uint8_t sha[SHA_BYTES];

	digest_end(d, sha);
	uuid5(id_namespace, (struct str){(const char *)sha, SHA_BYTES}, out);
}

void event_id(const struct job *job, const char *kind, int n, uint8_t out[UUID_BYTES])
{
	struct digest *d = digest_begin("draftmill/event/1");

	digest_bytes(d, job->source);
	digest_bytes(d, job->id);
	digest_int(d, job->revision);
	digest_bytes(d, str_c(kind));
	digest_int(d, n);
	if (job->round)
		digest_int(d, job->round);
	id_of(d, out);
}

void event_dead_letter_id(const struct dead_letter_row *row, uint8_t out[UUID_BYTES])
{
	struct digest *d = digest_begin("draftmill/dead_letter/1");

	digest_bytes(d, row->cluster);
	digest_bytes(d, row->topic);
	digest_int(d, row->partition);
	digest_int(d, row->offset);
	digest_bytes(d, (struct str){(const char *)row->value_sha, SHA_BYTES});
	id_of(d, out);
}

static void fill_row(const struct ending *ending, const struct event_kind *kind,
		     struct str topic_prefix, struct outbox_row *row)
{
	struct arena *a = ending->history->arena;
	struct buf body = BUF(EVENT_BYTES_MAX);
	struct job identity = *ending->history->job;

	if (!identity.id.p) /* it was erased, so the job number keeps the event ids distinct */
		identity.revision = ending->outcome->job_no;
	row->job_no = ending->outcome->job_no;
	row->kind = str_c(kind->name);
	event_id(&identity, kind->name, 0, row->event_id);
	row->topic = arena_printf(a, "%.*s%s", STR_ARG(topic_prefix), kind->topic);
	row->key = ending->history->job->id;
	row->traceparent = ending->history->job->traceparent;
	kind->write(ending, row->event_id, !ending->is_erased, &body);
	if (body.full) {
		buf_clear(&body);
		kind->write(ending, row->event_id, false, &body);
	}
	if (body.full)
		BUG("an event exceeds %d bytes even without content", EVENT_BYTES_MAX);
	row->payload = arena_take(a, &body);
	row_seal(&outbox_table, row, ending->history->job->salt, row->seal);
	row_digest(&outbox_table, row, ending->outcome->head, row->hash);
}

const struct outbox_row *event_rows(const struct ending *ending, struct str topic_prefix, int *n)
{
	struct outbox_row *row = arena_array(ending->history->arena, struct outbox_row,
					     sizeof(kinds) / sizeof(kinds[0]));
	const struct event_kind *kind;

	*n = 0;
	for (int i = 0; (kind = event_kind_at(i)); i++)
		if (!kind->due || kind->due(ending))
			fill_row(ending, kind, topic_prefix, &row[(*n)++]);
	return row;
}

/* ---- early events ---- */

const char *const early_kinds[] = {"draft",   "edits.1", "edits.2", "edits.3", "edits.4", "edits.5",
				   "edits.6", "edits.7", "edits.8", "edits.9", NULL};
_Static_assert(LOOP_DRAFTS == 10, "one early kind for each draft");

bool event_is_early(struct str kind)
{
	return str_among(kind, early_kinds) >= 0;
}

/* Offsets are bytes in the previous draft, relative to the start of their field. */
static void put_edits(struct json_out *o, const struct draft *before, const struct draft *after)
{
	int part = 0;

	json_open(o, "edits", '[');
	for (const struct change *c = after->change; c < after->change + after->n_change; c++) {
		while (c->before.at > span_end(draft_part(before, part)))
			part++;
		json_open(o, NULL, '{');
		if (before->n_field)
			json_put_str(o, "field", before->field[part].name);
		json_put_int(o, "at", c->before.at - draft_part(before, part).at);
		json_put_int(o, "length", c->before.n);
		json_put_str(o, "old", span_text(before->text, c->before));
		json_put_str(o, "new", span_text(after->text, c->after));
		json_close(o, '}');
	}
	json_close(o, ']');
}

/* An early event has no `text` or `fields` member, so that no consumer sends it by mistake. */
static void write_early(const struct history *history, const struct draft *d,
			const struct outbox_row *row, bool with_content, struct buf *out)
{
	struct json_out o = {.buf = out};

	buf_clear(out);
	json_open(&o, NULL, '{');
	event_put_uuid(&o, "event_id", row->event_id);
	json_put_str(&o, "kind", str_c(d->from < 0 ? "draft" : "edits"));
	put_job(&o, history->arena, history->job, false);
	json_put_str(&o, "job_no", arena_printf(history->arena, "%lld", (long long)row->job_no));
	json_put_int(&o, "draft_no", d->no);
	put_optional_int(&o, "from", d->from);
	json_put_int(&o, "n_hard_failed", d->n_hard_failed);
	if (!with_content) {
		json_put_bool(&o, "content_omitted", true);
	} else if (d->from < 0) {
		put_draft(&o, "draft", "draft_fields", d);
	} else {
		put_edits(&o, &history->draft[d->from], d);
	}
	json_close(&o, '}');
}

/* Returns the draft to publish early after this step, or NULL. With two candidates, only the chosen
 * one is published. Later rounds are visible only to the reviewer, and held jobs to nobody. */
static const struct draft *early_draft(const struct history *history, const struct loop_output *out)
{
	if (history->profile->events != EVENTS_DRAFTS || history->job->round ||
	    history->job->is_held)
		return NULL;
	if (out->choice)
		return &history->draft[out->choice->draft_no];
	if (out->draft && out->draft->origin == ORIGIN_generated &&
	    history->profile->candidates > 1)
		return NULL;
	return out->draft;
}

void event_add_early(const struct history *history, const struct loop_output *out,
		     struct str topic_prefix, struct step_rows *rows)
{
	const struct draft *d = early_draft(history, out);
	struct buf body = BUF(EVENT_BYTES_MAX);

	if (!d)
		return;
	struct outbox_row *row = arena_array(history->arena, struct outbox_row, 1 + rows->n_event);
	*row = (struct outbox_row){
		.job_no = rows->step.job_no,
		.kind = str_c(early_kinds[d->from < 0 ? 0 : d->no]),
		.topic = arena_printf(history->arena, "%.*s" RESULTS_TOPIC, STR_ARG(topic_prefix)),
		.key = history->job->id,
		.traceparent = history->job->traceparent};
	event_id(history->job, row->kind.p, 0, row->event_id);
	write_early(history, d, row, true, &body);
	if (body.full)
		write_early(history, d, row, false, &body);
	row->payload = arena_take(history->arena, &body);
	row_seal(&outbox_table, row, history->job->salt, row->seal);
	row_digest(&outbox_table, row, NULL, row->hash);

	for (int i = 0; i < rows->n_event; i++)
		row[1 + i] = rows->event[i];
	rows->event = row;
	rows->n_event++;
}
