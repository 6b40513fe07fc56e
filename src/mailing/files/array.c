/*
 * mailing/files/array.c - splits a JSON array into its items by counting brackets.
 *
 * array_find() has each piece checked by the JSON parser before any row is used, so that a damaged
 * file is never taken for a shorter export.
 */
#include "array.h"

#include "base/core/memory.h"
#include "base/format/csv.h"
#include "base/text/text.h"
#include "core/job/job.h"
#include "core/job/recipes.h"
#include "mapping/input.h"

#include <strings.h>

#define SPACES " \t\r\n"

enum { ENVELOPE_DEPTH_MAX = 4 };

/* ---- pieces ---- */

static bool is_among(int c, const char *set)
{
	return c > 0 && strchr(set, c);
}

/* Skips white space, and returns the next byte without consuming it. */
static int peek(FILE *file)
{
	int c;

	while (is_among(c = getc_unlocked(file), SPACES CTRL_Z))
		continue;
	return ungetc(c, file);
}

static bool take(FILE *file, char wanted)
{
	return peek(file) == wanted && getc_unlocked(file) == wanted;
}

/* Copies a value, which may be malformed. Returns false if the file ends within it. */
static bool copy_value(FILE *file, struct buf *out)
{
	bool is_quoted = false, is_escaped = false;
	int64_t depth = 0;

	buf_clear(out);
	peek(file);
	for (int c; (c = getc_unlocked(file)) != EOF; buf_putc(out, (char)c)) {
		if (is_quoted) {
			is_quoted = is_escaped || c != '"';
			is_escaped = !is_escaped && c == '\\';
		} else if (depth == 0 && is_among(c, SPACES ",:]}")) {
			return ungetc(c, file) != EOF;
		} else {
			is_quoted = c == '"';
			depth += (c == '{' || c == '[') - (c == '}' || c == ']');
		}
	}
	return false;
}

enum row_result array_next(FILE *file, bool is_first, struct buf *out)
{
	if (peek(file) == ']')
		return ROW_END;
	return (is_first || take(file, ',')) && copy_value(file, out) ? ROW_READ : ROW_REFUSED;
}

/* ---- the whole file ---- */

/* How well an object matches the columns that a row is expected to have. */
struct fit {
	bool has_id;
	int n_expected;
};

struct search {
	FILE *file;
	const struct rowfile_options *options;
	struct buf piece;
	bool is_row;	       /* the outermost object is a row or a job message */
	int n_filled, n_empty; /* arrays that may hold the rows */
	off_t start;

	struct fit outer;
	bool is_event;	  /* the outermost object is a CloudEvent */
	bool is_in_value; /* the search is within a value that a row or a job message would have */
	int n_with_id;	  /* the other arrays whose items have the id */
	struct fit item;  /* of the last of them */
	off_t item_start;
};

/* Returns whether @key is expected. */
static bool fit_add(struct fit *fit, const struct rowfile_options *options, struct str key)
{
	fit->has_id |= options->id.p &&
		       (column_is_in(options->id, key) || column_is_alike(options->id, key));
	for (int i = 0; i < options->n_expected; i++)
		if (column_is_in(options->expected[i], key) ||
		    column_is_alike(options->expected[i], key)) {
			fit->n_expected++;
			return true;
		}
	return false;
}

static struct fit fit_of_piece(const struct search *s)
{
	struct fit fit = {0};
	struct json *item = NULL;
	const struct json *value;
	struct str key;

	if (json_read_exact(buf_view(&s->piece), &item, NULL) == JSON_OK &&
	    json_kind(item) == JSON_OBJECT)
		for (size_t i = 0; json_member(item, i, &key, &value); i++)
			fit_add(&fit, s->options, key);
	json_free(item);
	return fit;
}

/* A value that is too large, or has a key twice, makes only its own row invalid. */
static bool is_intact(const struct buf *piece)
{
	struct json *value = NULL;
	enum json_error error = JSON_OK;

	if (!piece->full && json_read_exact(buf_view(piece), &value, NULL) != JSON_OK)
		error = json_read(buf_view(piece), &value, NULL); /* it has no limit on values */
	json_free(value);
	return error == JSON_OK || error == JSON_DUPLICATE_KEY;
}

/* These functions return false where the search ends early. The bracket has been consumed. */

static bool search_array(struct search *s, bool may_have_id)
{
	const int first = peek(s->file);
	const off_t start = ftello(s->file);
	enum row_result got;

	s->n_filled += first == '{' || first == EOF;
	s->n_empty += first == ']';
	if (first == '{' || (first == ']' && !s->n_filled))
		s->start = start;
	for (bool is_first = true; (got = array_next(s->file, is_first, &s->piece)) == ROW_READ;
	     is_first = false) {
		if (!is_intact(&s->piece))
			return false;
		const struct fit fit = may_have_id ? fit_of_piece(s) : (struct fit){0};

		if (fit.has_id) {
			s->n_with_id++;
			s->item = fit;
			s->item_start = start;
			may_have_id = false;
		}
	}
	return got == ROW_END && take(s->file, ']');
}

static void add_outer_key(struct search *s, struct str key)
{
	s->is_in_value = fit_add(&s->outer, s->options, key) || job_has_member(key);
	s->is_event |= str_is(key, "specversion");
	s->is_row |= s->is_in_value || s->is_event || strcasecmp(key.p, "id") == 0;
}

static bool search_key(struct search *s, int depth)
{
	struct json *key = NULL;
	const bool is_key = copy_value(s->file, &s->piece) &&
			    json_read(buf_view(&s->piece), &key, NULL) == JSON_OK &&
			    json_kind(key) == JSON_STRING;

	if (is_key && depth == 0)
		add_outer_key(s, json_str(key));
	json_free(key);
	return is_key && take(s->file, ':');
}

static bool search_object(struct search *s, int depth)
{
	for (bool is_first = true; !take(s->file, '}'); is_first = false) {
		bool is_valid = (is_first || take(s->file, ',')) && search_key(s, depth);

		if (is_valid && take(s->file, '['))
			is_valid = search_array(s, s->options->id.p && !s->is_in_value);
		else if (is_valid && depth < ENVELOPE_DEPTH_MAX && take(s->file, '{'))
			is_valid = search_object(s, depth + 1);
		else if (is_valid)
			is_valid = copy_value(s->file, &s->piece) && is_intact(&s->piece);
		if (!is_valid)
			return false;
	}
	return true;
}

/* An envelope may have an Id and a Status of its own, and other lists beside the rows. */
static bool has_list_of_rows(const struct search *s)
{
	return s->n_with_id && !s->is_event &&
	       (!s->outer.has_id || s->item.n_expected > s->outer.n_expected);
}

enum finding { NO_ARRAY, NO_ARRAY_YET, ONE_ARRAY, SEVERAL_ARRAYS, BROKEN_ARRAY };

static enum finding search(struct search *s)
{
	for (const char *mark = UTF8_BOM; *mark && peek(s->file) == (unsigned char)*mark; mark++)
		(void)getc_unlocked(s->file);
	const int first = peek(s->file);
	bool is_valid;

	/* The header of a CSV file may begin with "[Name]". */
	if (take(s->file, '[') && (is_among(peek(s->file), "{]") || feof(s->file)))
		is_valid = search_array(s, false);
	else if (first == '{' && s->options->is_export && take(s->file, '{'))
		is_valid = search_object(s, 0);
	else
		return NO_ARRAY;
	int n_array = s->is_row ? 0 : s->n_filled ? s->n_filled : s->n_empty;

	if (has_list_of_rows(s)) {
		n_array = s->n_with_id;
		s->start = s->item_start;
	}
	if (!n_array)
		return !is_valid && feof(s->file) ? NO_ARRAY_YET : NO_ARRAY;
	if (!is_valid)
		return BROKEN_ARRAY;
	if (first == '{' && peek(s->file) != EOF) /* the second line of JSON Lines */
		return NO_ARRAY;
	if (peek(s->file) != EOF)
		return take(s->file, '[') ? SEVERAL_ARRAYS : BROKEN_ARRAY;
	return n_array == 1 ? ONE_ARRAY : SEVERAL_ARRAYS;
}

bool array_may_begin(const struct buf *head, const struct rowfile_options *options)
{
	if (!head->n)
		return false;
	struct search s = {mem_must(fmemopen(head->p, head->n, "r")), options,
			   .piece = BUF(2 * JOB_BYTES_MAX)};
	const enum finding finding = search(&s);

	(void)fclose(s.file);
	buf_release(&s.piece);
	return finding != NO_ARRAY;
}

enum status array_find(FILE *file, const struct rowfile_options *options, off_t *start,
		       struct err *err)
{
	struct search s = {file, options, .piece = BUF(2 * JOB_BYTES_MAX)};
	const enum finding finding = search(&s);

	buf_release(&s.piece);
	*start = finding == ONE_ARRAY ? s.start : -1;
	if (finding == BROKEN_ARRAY)
		return ERR_CODE(err, ST_INVALID, "broken_array",
				"the JSON array is %s byte %lld; export it again",
				feof(file) ? "cut off after" : "malformed near",
				(long long)ftello(file));
	if (finding == SEVERAL_ARRAYS)
		return ERR_CODE(err, ST_INVALID, "several_arrays",
				"it has more than one JSON array; extract the rows, for example "
				"with jq -c '%s', or " SEE_OTHER_JSON,
				s.n_filled + s.n_empty > 1 ? ".NAME[]" : ".[]");
	return ST_OK;
}
