/*
 * ui/sheet.c - loads an ended job from the trail, with its profile version and its text.
 */
#include "sheet.h"

#include "base/os/log.h"
#include "config/profile.h"

/* Job $1, the draft that its outcome names, and the decision that is pending or holds. */
#define TEXT_SQL                                                                                   \
	" from job j join outcome o using (job_no) left join draft d using (job_no, draft_no)"     \
	" left join decision p on p.job_no = $1"                                                   \
	"  and p.n > (select coalesce(max(n), -1) from revocation where job_no = $1)"              \
	" where j.job_no = $1"

static const char load_sql[] =
	"select to_json(t) from (select j.source, j.id, j.revision, j.round, j.batch, j.profile,"
	" convert_from(j.payload, 'UTF8') as payload,"
	" (select body from profile where profile_sha = j.profile_sha) as version,"
	" o.outcome = 'escalated' as is_case, o.stop_reason, o.draft_no::text,"
	" coalesce(p.body, d.body) as body, coalesce(p.fields, d.fields)::json as places,"
	" encode(sha256(convert_to(coalesce(d.body::text, ''), 'UTF8')), 'hex') as shown,"
	" p.reviewer, p.verdict, p.note, p.due_at < now() as is_final,"
	" exists (select from v_case where job_no = $1) as is_open,"
	" coalesce((select why from case_end where job_no = $1), case"
	"  when j.payload is null then 'erased' when j.not_after <= now() then 'expired'"
	"  when (select state from batch where batch = j.batch) = 'cancelled' then 'cancelled'"
	"  else 'superseded' end) as why_closed,"
	" to_char(j.not_after, 'YYYY-MM-DD HH24:MI \"UTC\"') as not_after,"
	" floor(extract(epoch from now()) * 1000)::text as now" TEXT_SQL ") t";

static void read_text(struct visit *v, struct sheet *s)
{
	struct field *field = arena_array(v->a, struct field, s->profile->n_field);

	s->text.text = ask_text(s->row, "body");
	s->text.field = field;
	s->text.n_field = s->profile->n_field;
	for (int i = 0; i < s->profile->n_field; i++) {
		const struct str name = s->profile->field[i];
		const struct json *place = json_get(json_get(s->row, "places"), name.p);

		field[i].name = name;
		if (json_size(place) == 2) {
			field[i].at = json_int(json_item(place, 0));
			field[i].n = json_int(json_item(place, 1));
		}
	}
}

bool sheet_load(struct visit *v, const char *job_no, struct sheet *out)
{
	const struct json *row = visit_ask(v, load_sql, job_no);
	const struct job_row stored = {
		.source = ask_text(row, "source"),
		.id = ask_text(row, "id"),
		.revision = ask_number(row, "revision"),
		.round = ask_number(row, "round"),
		.payload = ask_text(row, "payload"),
	};
	struct err err;

	*out = (struct sheet){.job_no = job_no, .row = row};
	if (!stored.payload.p)
		return false;
	if (job_read_stored(v->a, &stored, &out->job, &err) == DEAD_NONE)
		out->profile =
			profile_read(v->a, ask_text(row, "version"), &(struct faults){.n = 0});
	if (!out->profile) {
		log_error("ui_job_unreadable", L_STR("job_no", job_no),
			  L_STR("fix", "run the same version of draftmill as the workers"));
		return false;
	}
	read_text(v, out);
	return true;
}

struct span sheet_part(const struct answer *text, int i)
{
	if (text->n_field == 0)
		return (struct span){.n = (int64_t)text->text.n};
	return (struct span){.at = text->field[i].at, .n = text->field[i].n};
}

static const char *own_label(const struct visit *v, const struct sheet *s, struct str name)
{
	const struct name_label *label = str_row(name, s->profile->label, s->profile->n_label);

	return label ? label->text[v->language].p : NULL;
}

const char *sheet_label(struct visit *v, const struct sheet *s, struct str name)
{
	const char *own = own_label(v, s, name);

	return own ? own : words_entry(v, "parts", name.p);
}

const char *sheet_fault(struct visit *v, const struct sheet *s, const struct failed_check *failed)
{
	const struct str sentence = failed->sentence[v->language];

	if (!failed->check->field.p)
		return arena_str(v->a, sentence).p;
	return arena_printf(v->a, "%s: %.*s", sheet_label(v, s, failed->check->field),
			    STR_ARG(sentence))
		.p;
}

const char *sheet_caption(struct visit *v, const char *job_no)
{
	static const char sql[] =
		"select to_json(concat_ws(' · ', left(coalesce(variables ->> 'customer',"
		"  variables ->> 'name', subject, id), 60), nullif(regexp_replace("
		"  split_part(left(body, 61), E'\\n', 1), '(.{59})..', '\\1…'), '')))"
		" from (select j.id, j.subject, coalesce(p.body, d.body) as body,"
		"  ltrim(convert_from(j.payload, 'UTF8'), chr(65279))::json as message" TEXT_SQL
		") t,"
		" json_extract_path(coalesce(message -> 'data', message), 'variables') as variables";
	const struct json *caption = visit_ask(v, sql, job_no);

	return caption && json_str(caption).n ? json_str(caption).p : job_no;
}

void sheet_put_request(struct visit *v, const struct sheet *s)
{
	const struct job *job = &s->job;

	json_put_bool(&v->data, "case", true);
	visit_put(v, "job_no", s->job_no);
	visit_put_form_id(v);
	json_put_str(&v->data, "task", job->spec.task);
	json_put_str(&v->data, "text_lang",
		     job->spec.language_code.p ? job->spec.language_code : str_c("en"));
	json_put_bool(&v->data, "has_variables", job->spec.n_variable > 0);
	json_open(&v->data, "variables", '[');
	for (int i = 0; i < job->spec.n_variable; i++) {
		const char *label = own_label(v, s, job->spec.variable[i].name);

		json_open(&v->data, NULL, '{');
		json_put_str(&v->data, "variable",
			     label ? str_c(label) : job->spec.variable[i].name);
		json_put_str(&v->data, "is", job->spec.variable[i].value);
		json_close(&v->data, '}');
	}
	json_close(&v->data, ']');
}
