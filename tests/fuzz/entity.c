/*
 * tests/fuzz/entity.c - fuzzes the entity reader and the rule that protects entities, with any
 * draft and any edit. The rule reads only the text around the edit. A reading of both whole drafts
 * is its oracle.
 */
#include "../lib/fuzz.h"

#include "check/entity/read.h"
#include "loop/failed_checks.h"
#include "loop/protected.h"

#include <math.h>

enum { EDIT_BYTES_MAX = 12, PADDING = 300 };

static const struct str texts[] = {
	STR("Dear Ms Tanaka,\n1. Order R-26 is due Jan. 5th, 2027, 9-11 a.m. It is $4.2 million."),
	STR("田中様\n令和9年3月8日(月)〜12日の午後2時半です。代金は一万二千円、１４日以内。"),
	STR("Call +49 (0)30 123-4567, see https://www.a.example/x or write to help@a.example."),
	STR("Bis 5.1. zahlen Sie 1.234,- € für fünfundzwanzig Tage, 3 bis 5 % pro Monat, ㎏ ½."),
	STR("It takes one hundred and twenty-five to two hundred and ten more working days."),
	STR("# Mon-Fri, Tue. 02/03/27: **use code WELCOME**, <b>12 Elm Road</b>, [a](b) AB‑123."),
	STR("港区赤坂三丁目2番1号、月〜金、2月末、3年目、合計約9万円、1月5日（火・祝）、15日。"),
};

struct reading {
	struct fuzz *fuzz;
	struct str text;
	enum entity_claim least;
	int64_t last_at;
	struct buf keys;
};

static void check_entity(void *reading, const struct entity *e)
{
	struct reading *r = reading;
	const struct str written = str_sub(r->text, (size_t)e->place.at, (size_t)e->place.n);
	const uint64_t key = entity_key(e);

	FUZZ_TRUE(r->fuzz, e->place.at >= r->last_at && isfinite(e->value));
	FUZZ_TRUE(r->fuzz,
		  written.n > 0 && (int64_t)written.n == e->place.n && text_is_utf8(written));
	r->last_at = e->place.at;
	if (e->claim >= r->least)
		buf_put(&r->keys, &key, sizeof(key));
}

static struct str keys_of(struct fuzz *f, struct str text, enum entity_claim least)
{
	struct reading r = {f, text, least, 0, BUF(sizeof(uint64_t) * FUZZ_BYTES_MAX)};

	entity_read(f->a, text, check_entity, &r);
	return arena_take(f->a, &r.keys);
}

static struct str any_text(struct fuzz *f)
{
	return text_to_utf8(f->a, fuzz_mutate(f, texts, sizeof(texts) / sizeof(*texts)));
}

static struct str any_part(struct fuzz *f, struct str text)
{
	const size_t at = str_cut(text, (size_t)fuzz_draw(f, (int)text.n + 1)).n;

	return str_cut(str_sub(text, at, text.n), (size_t)fuzz_draw(f, EDIT_BYTES_MAX));
}

static void no_entity_vanishes(struct fuzz *f)
{
	const struct variable variable = {STR("name"), .value = any_part(f, any_text(f))};
	const struct job job = {
		.spec.task = any_text(f), .spec.variable = &variable, .spec.n_variable = 1};
	const struct str put = any_part(f, any_text(f));
	const struct str head = any_text(f);
	/* The rule takes its shortcut only in a draft that is much longer than the edit. */
	const struct str before = arena_printf(f->a, "%.*s\n\n%-*s", STR_ARG(head), PADDING,
					       "Thank you for your order, and bye");
	const struct str cut = any_part(f, str_cut(before, head.n));
	const int64_t at = cut.p - before.p;
	const struct change change = {{at, (int64_t)cut.n}, {at, (int64_t)put.n}};
	struct buf after = BUF(before.n + put.n + 1);

	buf_str(&after, str_sub(before, 0, (size_t)at));
	buf_str(&after, put);
	buf_str(&after, str_sub(before, (size_t)at + cut.n, before.n));
	struct fixed_text fix = {before, arena_take(f->a, &after), &change, 1, NULL, 0};
	f->input = arena_printf(f->a, "%.*s => %.*s", STR_ARG(before), STR_ARG(fix.after));

	const struct str lost = protected_lost(&job, &fix);
	const struct str old = keys_of(f, before, CLAIM_firm),
			 new = keys_of(f, fix.after, CLAIM_none);
	for (size_t i = 0; i < old.n && !lost.p; i += sizeof(uint64_t))
		FUZZ_TRUE(f, str_find(new, str_sub(old, i, sizeof(uint64_t)), 0) >= 0);
	if (lost.p) {
		FUZZ_TRUE(f, lost.p >= before.p && lost.p + lost.n <= before.p + before.n);
		FUZZ_TRUE(f, lost.n > 0 && !str_eq(cut, put));
	}

	/* An issue frees entities. It never protects more of them. */
	fix.complaint = &(struct complaint){change.before, put};
	fix.n_complaint = 1;
	FUZZ_TRUE(f, !protected_lost(&job, &fix).p || lost.p);
}

static void mail_checks_point_to_whole_characters(struct fuzz *f)
{
	static const char specs[] =
		"[{\"name\":\"a\",\"type\":\"grounding\"},{\"name\":\"b\",\"type\":\"dates\"},"
		"{\"name\":\"c\",\"type\":\"plain_text\"},{\"name\":\"d\",\"type\":\"language\"},"
		"{\"name\":\"e\",\"type\":\"forbidden\",\"variables\":[\"days\"]}]";
	const struct variable variable = {STR("days"), .value = any_part(f, any_text(f))};
	const struct job job = {
		.spec.task = any_text(f), .spec.variable = &variable, .spec.n_variable = 1};
	const struct answer answer = {.text = any_text(f)};
	struct profile profile = {.n_check = 0};
	struct json *array;
	struct err err;

	f->input = arena_printf(f->a, "%.*s => %.*s", STR_ARG(job.spec.task), STR_ARG(answer.text));
	FUZZ_TRUE(f, json_read(str_c(specs), &array, &err) == JSON_OK);
	FUZZ_TRUE(f, check_read_list(f->a, array, &profile.check, &profile.n_check, &err) == ST_OK);
	json_free(array);
	const struct failed_checks all = failed_checks_of(f->a, &profile, &job, &answer);
	for (const struct failed_check *failed = all.failed; failed < all.failed + all.n;
	     failed++) {
		FUZZ_TRUE(f, failed->sentence[LANG_JA].n > 0 &&
				     text_is_utf8(failed->sentence[LANG_JA]));
		for (int i = 0; i < failed->n_span; i++) {
			const struct str there = span_text(answer.text, failed->span[i]);

			FUZZ_TRUE(f, there.n > 0 && (int64_t)there.n == failed->span[i].n &&
					     text_is_utf8(there));
			FUZZ_TRUE(f, i == 0 || span_end(failed->span[i - 1]) <= failed->span[i].at);
		}
	}
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"no entity vanishes", no_entity_vanishes, 4000},
		{"mail checks point to whole characters", mail_checks_point_to_whole_characters,
		 4000},
	};

	return FUZZ_MAIN(tests);
}
