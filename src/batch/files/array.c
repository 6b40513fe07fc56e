/*
 * batch/files/array.c - splits a JSON array into its items by counting brackets.
 *
 * array_find() has each piece checked by the JSON parser before any row is used, so that a damaged
 * file is never taken for a shorter export.
 */
#include "array.h"

#include "base/core/memory.h"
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

struct cursor {
	FILE *file;
	int64_t n_sought; /* bytes since the last row */
};

/* An endless row appears as the end of the file. */
static int next_byte(struct cursor *in)
{
	return ++in->n_sought > SOUGHT_BYTES_MAX ? EOF : getc_unlocked(in->file);
}

enum status array_refuse_endless(struct err *err)
{
	return ERR_CODE(err, ST_INVALID, "endless_row",
			"no row with data ends within %d MiB; look for a huge value or blank lines",
			SOUGHT_BYTES_MAX >> 20);
}

/* Skips white space, and returns the next byte without consuming it. */
static int peek(struct cursor *in)
{
	int c;

	while (is_among(c = next_byte(in), SPACES CTRL_Z))
		continue;
	return ungetc(c, in->file);
}

static bool take(struct cursor *in, char wanted)
{
	return peek(in) == wanted && getc_unlocked(in->file) == wanted;
}

/* Copies a value, which may be malformed. Returns false if the file ends within it. */
static bool copy_value(struct cursor *in, struct buf *out)
{
	bool is_quoted = false, is_escaped = false;
	int64_t depth = 0;

	buf_clear(out);
	peek(in);
	for (int c; (c = next_byte(in)) != EOF; buf_putc(out, (char)c)) {
		if (is_quoted) {
			is_quoted = is_escaped || c != '"';
			is_escaped = !is_escaped && c == '\\';
		} else if (depth == 0 && is_among(c, SPACES ",:]}")) {
			return ungetc(c, in->file) != EOF;
		} else {
			is_quoted = c == '"';
			depth += (c == '{' || c == '[') - (c == '}' || c == ']');
		}
	}
	return false;
}

static enum row_result next_item(struct cursor *in, bool is_first, struct buf *out)
{
	if (peek(in) == ']')
		return ROW_END;
	return (is_first || take(in, ',')) && copy_value(in, out) ? ROW_READ : ROW_REFUSED;
}

enum row_result array_next(FILE *file, bool is_first, struct buf *out)
{
	return next_item(&(struct cursor){.file = file}, is_first, out);
}

/* ---- the whole file ---- */

/* How well an object matches the columns that a row is expected to have. */
struct fit {
	bool has_id;
	int n_expected;
};

struct search {
	struct cursor in;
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
	struct json *item = nullptr;
	const struct json *value;
	struct str key;

	if (json_read_exact(buf_view(&s->piece), &item, nullptr) == JSON_OK &&
	    json_kind(item) == JSON_OBJECT)
		for (size_t i = 0; json_member(item, i, &key, &value); i++)
			fit_add(&fit, s->options, key);
	json_free(item);
	return fit;
}

/* A value that is too large, or has a key twice, makes only its own row invalid. */
static bool is_intact(const struct buf *piece)
{
	struct json *value = nullptr;
	const enum json_error error =
		piece->full ? JSON_TOO_LARGE : json_read_exact(buf_view(piece), &value, nullptr);

	json_free(value);
	return error == JSON_OK || error == JSON_DUPLICATE_KEY || error == JSON_TOO_LARGE;
}

/* These functions return false where the search ends early. The bracket has been consumed. */

static bool search_array(struct search *s, bool may_have_id)
{
	const int first = peek(&s->in);
	const off_t start = ftello(s->in.file);
	enum row_result got;

	s->n_filled += first == '{' || first == EOF;
	s->n_empty += first == ']';
	if (first == '{' || (first == ']' && !s->n_filled))
		s->start = start;
	for (bool is_first = true; (got = next_item(&s->in, is_first, &s->piece)) == ROW_READ;
	     is_first = false) {
		if (!is_intact(&s->piece))
			return false;
		if (str_starts(buf_view(&s->piece), "{"))
			s->in.n_sought = 0;
		const struct fit fit = may_have_id ? fit_of_piece(s) : (struct fit){0};

		if (fit.has_id) {
			s->n_with_id++;
			s->item = fit;
			s->item_start = start;
			may_have_id = false;
		}
	}
	return got == ROW_END && take(&s->in, ']');
}

static void add_outer_key(struct search *s, struct str key)
{
	s->is_in_value = fit_add(&s->outer, s->options, key) || job_has_member(key);
	s->is_event |= str_is(key, "specversion");
	s->is_row |= s->is_in_value || s->is_event || strcasecmp(key.p, "id") == 0;
}

static bool search_key(struct search *s, int depth)
{
	struct json *key = nullptr;
	const bool is_key = copy_value(&s->in, &s->piece) &&
			    json_read(buf_view(&s->piece), &key, nullptr) == JSON_OK &&
			    json_kind(key) == JSON_STRING;

	if (is_key && depth == 0)
		add_outer_key(s, json_str(key));
	json_free(key);
	return is_key && take(&s->in, ':');
}

static bool search_object(struct search *s, int depth)
{
	for (bool is_first = true; !take(&s->in, '}'); is_first = false) {
		bool is_valid = (is_first || take(&s->in, ',')) && search_key(s, depth);

		if (is_valid && take(&s->in, '['))
			is_valid = search_array(s, s->options->id.p && !s->is_in_value);
		else if (is_valid && depth < ENVELOPE_DEPTH_MAX && take(&s->in, '{'))
			is_valid = search_object(s, depth + 1);
		else if (is_valid)
			is_valid = copy_value(&s->in, &s->piece) && is_intact(&s->piece);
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
	for (const char *mark = UTF8_BOM; *mark && peek(&s->in) == (unsigned char)*mark; mark++)
		(void)getc_unlocked(s->in.file);
	const int first = peek(&s->in);
	bool is_valid;

	/* The header of a CSV file may begin with "[Name]". */
	if (take(&s->in, '[') && (is_among(peek(&s->in), "{]") || feof(s->in.file)))
		is_valid = search_array(s, false);
	else if (first == '{' && s->options->is_export && take(&s->in, '{'))
		is_valid = search_object(s, 0);
	else
		return NO_ARRAY;
	int n_array = s->is_row ? 0 : s->n_filled ? s->n_filled : s->n_empty;

	if (has_list_of_rows(s)) {
		n_array = s->n_with_id;
		s->start = s->item_start;
	}
	if (!n_array)
		return !is_valid && feof(s->in.file) ? NO_ARRAY_YET : NO_ARRAY;
	if (!is_valid)
		return BROKEN_ARRAY;
	if (first == '{' && peek(&s->in) != EOF) /* the second line of JSON Lines */
		return NO_ARRAY;
	if (peek(&s->in) != EOF)
		return take(&s->in, '[') ? SEVERAL_ARRAYS : BROKEN_ARRAY;
	return n_array == 1 ? ONE_ARRAY : SEVERAL_ARRAYS;
}

bool array_may_begin(const struct buf *head, const struct rowfile_options *options)
{
	if (!head->n)
		return false;
	struct search s = {{.file = mem_must(fmemopen(head->p, head->n, "r"))},
			   options,
			   .piece = BUF(2 * JOB_BYTES_MAX)};
	const enum finding finding = search(&s);

	(void)fclose(s.in.file);
	buf_release(&s.piece);
	return finding != NO_ARRAY;
}

enum status array_find(FILE *file, const struct rowfile_options *options, off_t *start,
		       struct err *err)
{
	struct search s = {{.file = file}, options, .piece = BUF(2 * JOB_BYTES_MAX)};
	const enum finding finding = search(&s);

	buf_release(&s.piece);
	*start = finding == ONE_ARRAY ? s.start : -1;
	if (s.in.n_sought > SOUGHT_BYTES_MAX)
		return array_refuse_endless(err);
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
