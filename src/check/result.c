#include "parts.h"
#include "check/entity/facts.h"

#include "base/text.h"

#include <sys/param.h>

enum { FOLD_WORK = 24, SLOW_FOLD_WORK = 100, MATCH_WORK = 300 };
enum { SHOWN_BYTES = 60, QUOTED_BYTES = 200 };
/* On all such ways in one text; further on the place is the whole text */
enum { WALKED_BYTES = 64 << 10 };

/* ---- arguments ---- */

static bool read_phrase(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *member)
{
	const struct str phrase = text_trim(node->text);

	*(struct str *)member = arena_str(r->a, phrase);
	return phrase.n > 0;
}

const struct field_type as_phrase = {"a text", FIELD_TEXT_KINDS, read_phrase, field_write_text};

struct texts texts_fold(struct field_reader *r, const struct node *list, struct texts given)
{
	struct str *folded = arena_array(r->a, struct str, given.n);

	for (const struct node *item = list ? list->child : NULL; item; item = item->next) {
		folded[item->index] = text_fold(r->a, given.text[item->index]);
		if (folded[item->index].n == 0)
			field_refuse(r, item, NULL, "it has no visible character; leave it out");
	}
	return (struct texts){folded, given.n};
}

/* ---- patterns ---- */

static bool read_pattern(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	struct err err;

	if (node->text.n == 0 || node->text.n > (size_t)row->max)
		return false;
	if (regex_compile(r->a, arena_str(r->a, node->text), member, &err) != ST_OK)
		return field_refuse(r, node, NULL, "%s", err.text);
	return true;
}

static struct node *write_pattern(struct arena *a, const struct field_row *row, const void *member)
{
	return field_write_text(a, row, &((const struct regex *)member)->pattern);
}

const struct field_type as_pattern = {"a regular expression", FIELD_TEXT_KINDS, read_pattern,
				      write_pattern};

void pattern_for_reader(struct arena *scratch, const struct described *pattern,
			struct check_result *out)
{
	const struct str rule = pattern->describe;

	if (rule.p)
		set_for_reader(
			out, arena_printf(scratch, "This rule is not met. %.*s", STR_ARG(rule)).p,
			arena_printf(scratch, "次の条件を満たしていません。%.*s", STR_ARG(rule)).p);
}

void pattern_fail(struct arena *scratch, const struct described *pattern, const char *what,
		  struct check_result *out)
{
	out->ok = false;
	pattern_for_reader(scratch, pattern, out);
	out->detail = arena_printf(scratch, "the pattern /%.*s/ %s",
				   STR_ARG(pattern->regex.pattern), what);
	if (pattern->describe.p)
		out->detail = arena_printf(scratch, "%.*s (%.*s)", STR_ARG(pattern->describe),
					   STR_ARG(out->detail));
}

enum regex_result pattern_find(struct arena *scratch, const struct described *pattern,
			       struct checked *checked, size_t from, struct span match[2],
			       struct check_result *out)
{
	struct err why;
	enum regex_result result = regex_find(&pattern->regex, checked->text, from, &checked->work,
					      check_work_max(checked), match, &why);

	if (result == REGEX_UNDECIDED)
		pattern_fail(
			scratch, pattern,
			arena_printf(scratch, "could not be decided: %s; make it simpler", why.text)
				.p,
			out);
	return result;
}

/* ---- what is wrong, and where ---- */

void check_fail(struct check_result *out, const char *detail)
{
	out->ok = false;
	out->detail = str_c(detail);
}

void set_for_reader(struct check_result *out, const char *english, const char *japanese)
{
	out->for_reader[0] = str_c(english);
	out->for_reader[1] = str_c(japanese);
}

bool check_fold(struct arena *a, struct checked *checked, struct str text, struct str *folded,
		struct check_result *out)
{
	if (!check_afford(checked, FOLD_WORK * (int64_t)text.n, out))
		return false;
	const int64_t most = check_work_left(checked) / SLOW_FOLD_WORK;
	int64_t left = most;
	*folded = text_fold_within(a, text, &left);
	if (check_afford(checked, SLOW_FOLD_WORK * (most - left), out))
		return true;
	checked->work += check_work_left(checked); /* nobody tries again */
	return false;
}

bool check_folded(struct checked *checked, struct check_result *out)
{
	return checked->folded.p ||
	       check_fold(checked->scratch, checked, checked->text, &checked->folded, out);
}

void put_quoted(struct buf *out, struct str term, const char *before)
{
	buf_puts(out, before);
	buf_putc(out, '"');
	buf_str(out, term);
	buf_putc(out, '"');
}

void put_item(struct buf *out, struct str item, bool japanese, bool first)
{
	if (!first)
		buf_puts(out, japanese ? "、" : ", ");
	buf_puts(out, japanese ? "「" : "\"");
	buf_str(out, item);
	buf_puts(out, japanese ? "」" : "\"");
}

void put_list(struct buf *out, const struct texts *list, bool japanese)
{
	for (int i = 0; i < list->n; i++)
		put_item(out, list->text[i], japanese, i == 0);
}

void put_places(struct buf *out, struct str text, const struct span *place, int n, bool japanese)
{
	for (int i = 0; i < n; i++) {
		const struct str words = span_text(text, place[i]);
		int first = 0;

		while (!str_eq(span_text(text, place[first]), words))
			first++;
		if (first == i)
			put_item(out, str_cut(words, QUOTED_BYTES), japanese, i == 0);
	}
}

void place_move(struct text_place *place, struct str text, size_t at)
{
	while (place->at < at) {
		bool line_end = text.p[place->at] == '\n';
		text_next(text, &place->at);
		place->line += line_end;
		place->character = line_end ? 1 : place->character + 1;
	}
}

void put_place(struct buf *out, const struct text_place *place, struct str there)
{
	struct str shown = str_cut(there, SHOWN_BYTES);

	buf_printf(out, "line %lld \"%.*s%s\"", (long long)place->line, STR_ARG(shown),
		   shown.n < there.n ? "..." : "");
}

int sign_at(struct str s, size_t at)
{
	return at < s.n ? (unsigned char)s.p[at] : ' ';
}

int64_t check_match(struct checked *checked, const struct regex *builtin, struct str text,
		    size_t at, struct check_result *out)
{
	return check_afford(checked, MATCH_WORK, out) ? regex_match(builtin, text, at) : -1;
}

void set_place(struct check_result *out, struct span place)
{
	out->at = place.at;
	out->n = place.n;
	out->local = true;
}

void add_place(struct arena *scratch, struct check_result *out, struct span place)
{
	int first = 0, end;

	if (!out->place)
		out->place = arena_array(scratch, struct span, CHECK_PLACES_MAX);
	if (out->n_place == CHECK_PLACES_MAX)
		return;
	while (first < out->n_place && span_end(out->place[first]) <= place.at)
		first++;
	for (end = first; end < out->n_place && out->place[end].at < span_end(place); end++)
		place = span_between(MIN(place.at, out->place[end].at),
				     MAX(span_end(place), span_end(out->place[end])));
	memmove(out->place + first + 1, out->place + end,
		(size_t)(out->n_place - end) * sizeof(place));
	out->place[first] = place;
	out->n_place += 1 - (end - first);
	set_place(out, out->place[0]);
}

void add_span(struct arena *scratch, struct checked *checked, size_t at, size_t n,
	      struct check_result *out)
{
	struct check_result found = {.local = false};

	set_span(scratch, checked, at, n, &found);
	if (found.local)
		add_place(scratch, out, (struct span){found.at, found.n});
}

struct facts *check_facts(struct checked *checked, const struct brief *brief)
{
	if (!checked->facts)
		checked->facts = facts_new(checked->scratch, brief, NULL);
	return checked->facts;
}

void set_span(struct arena *scratch, struct checked *checked, size_t at, size_t n,
	      struct check_result *out)
{
	const int64_t left = WALKED_BYTES - checked->n_walked;
	struct span place = {(int64_t)at, (int64_t)n};

	if (left <= 0 ||
	    !text_unfold(checked->text, checked->folded, text_fold, (size_t)left, &place, 1)) {
		checked->n_walked = WALKED_BYTES;
		return;
	}
	checked->n_walked += place.at + place.n;
	set_place(out, place);
}

void set_detail(struct arena *scratch, struct buf *detail, struct check_result *out)
{
	if (detail->n)
		out->detail = arena_str(scratch, buf_view(detail));
	out->ok = out->ok && detail->n == 0;
	buf_release(detail);
}
