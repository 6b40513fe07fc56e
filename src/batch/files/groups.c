/*
 * batch/files/groups.c - groups the rows of an export by their id.
 *
 * A row without an id continues the row above if the profile says so, all its values are in lists,
 * and it does not look like a total. Otherwise it is invalid, and so is the group above if the row
 * could be a part of it. A job thus neither gains a total nor loses an item.
 */
#include "groups.h"

#include "base/core/array.h"
#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/file.h"
#include "batch/files/totals.h"
#include "columns.h"
#include "core/job/meaning.h"
#include "core/job/variables.h"

#include <errno.h>
#include <search.h>
#include <unistd.h>

enum { GROUP_ROWS_MAX = 1000, GROUP_BYTES_MAX = 16 << 20 };

struct spooled_row {
	off_t at;
	size_t bytes;
	int64_t no;
	int file;
	bool is_doubtful; /* it has no id, and is reported as a group of its own */
	bool is_hidden;
	struct total_signs signs;
	struct spooled_row *next;
};

struct group {
	uint8_t key[UUID_BYTES]; /* first, as the tree sorts by it */
	struct spooled_row *first, *last;
	int n_rows;		   /* that are not doubtful */
	int n_hidden;		   /* of those */
	int64_t unreadable_no;	   /* of a row that seems to have this id, or 0 */
	bool is_continued;	   /* by a row without an id */
	uint64_t *first_cells;	   /* see filter_survey_add() */
	struct str unformatted_id; /* see struct jobfile_line */
	struct group *next;
};

struct groups {
	const struct input *input;
	const char *const *path;
	struct arena *arena;
	FILE *spool;
	off_t spool_bytes;
	int error; /* an errno of the spool, or 0 */
	bool is_incomplete;

	void *by_key; /* see tsearch(3) */
	struct group *first, **end;
	struct group *above; /* of the previous row */
	int above_file;

	struct filter_survey survey;
	struct filter_drops *drops;
	struct format_survey *formats;
	struct totals totals; /* of the current file */
	off_t last_id_at;     /* of the last row that has an id */
	int64_t n_continued,
		n_summed; /* the groups that are continued, and the rows with their sum */
};

struct groups *groups_new(const struct input *input, const char *const *path,
			  struct filter_drops *drops, struct format_survey *formats)
{
	struct groups *g = mem_new(struct groups);

	*g = (struct groups){input, path, arena_new(), file_temporary(), .end = &g->first};
	g->drops = drops;
	g->formats = formats;
	g->totals.arena = g->arena;
	g->error = g->spool ? 0 : errno;
	return g;
}

static void keep_group(void *group)
{
	/* The groups belong to the arena, not to the tree. */
}

void groups_free(struct groups *g)
{
	if (!g)
		return;
	tdestroy(g->by_key, keep_group);
	if (g->spool)
		(void)fclose(g->spool);
	arena_free(g->arena);
	free(g);
}

/* ---- collecting ---- */

static int compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, UUID_BYTES);
}

/* Each absent @id gets a new group. */
static struct group *group_of(struct groups *g, struct str id)
{
	uint8_t sha[SHA_BYTES];

	sha256(id.p ? id : STR_OF(""), sha);
	struct group *const *found = id.p ? tfind(sha, &g->by_key, compare_keys) : nullptr;

	if (found)
		return *found;
	struct group *group = arena_array(g->arena, struct group, 1);

	memcpy(group->key, sha, UUID_BYTES);
	if (id.p)
		mem_must(tsearch(group, &g->by_key, compare_keys));
	*g->end = group;
	g->end = &group->next;
	return group;
}

/* Returns the group to which a row that cannot be read seems to belong. */
static struct group *likely_group(struct groups *g, int file, const struct json *object)
{
	struct arena *a = arena_new();
	bool is_item;
	const struct str id = input_row_id(a, g->input, object, &is_item);
	struct group *group =
		is_item && g->above && file == g->above_file ? g->above : group_of(g, id);

	arena_free(a);
	return group;
}

static void append(struct groups *g, struct group *group, struct spooled_row row)
{
	struct spooled_row *added = arena_alloc(g->arena, sizeof(row));

	*added = row;
	*(group->last ? &group->last->next : &group->first) = added;
	group->last = added;
	group->n_rows += !row.is_doubtful;
	group->n_hidden += !row.is_doubtful && row.is_hidden;
}

static void survey(struct groups *g, struct group *group, int file, const struct json *object)
{
	/* The first row of a group may have had no id, and so was not surveyed. */
	const bool is_first = !group->first_cells || group->last->file != file;

	if (is_first)
		group->first_cells = arena_array(g->arena, uint64_t, g->input->n_filter + 1);
	filter_survey_add(&g->survey, g->input, object, is_first, group->first_cells);
}

/* A hidden row without an id can be no lost item of the group above, but it can be its opt-out. */
static bool may_matter_above(const struct groups *g, const struct file_row *row,
			     const struct json *object)
{
	if (!row->is_hidden)
		return true;
	struct arena *a = arena_new();
	const enum filter_verdict verdict =
		filter_rows(a, g->input, nullptr, &(struct input_row){object, .is_hidden = true}, 1,
			    nullptr, &(struct filter_findings){0}, &(struct err){0});

	arena_free(a);
	return verdict != FILTER_HIDDEN;
}

struct str groups_unformatted_id(struct arena *a, const struct input *input,
				 const struct file_row *row)
{
	struct json *object = json_or_null(row->unformatted);
	bool unused;
	const struct str id = object ? input_row_id(a, input, object, &unused) : str_c(nullptr);

	json_free(object);
	return id;
}

void groups_add(struct groups *g, int file, const struct file_row *row, const struct json *object)
{
	struct spooled_row spooled = {.at = g->spool_bytes,
				      .bytes = row->text.n,
				      .no = row->no,
				      .file = file,
				      .is_hidden = row->is_hidden};
	struct group *above = file == g->above_file ? g->above : nullptr;
	struct arena *a = arena_new();
	bool is_item;
	const struct str id = input_row_id(a, g->input, object, &is_item);
	struct group *own = id.p ? group_of(g, id) : nullptr;

	if (own && !own->unformatted_id.p)
		own->unformatted_id = arena_str(g->arena, groups_unformatted_id(a, g->input, row));
	arena_free(a);
	if (!g->error && fwrite(row->text.p, row->text.n, 1, g->spool) != 1)
		g->error = errno;
	g->spool_bytes += (off_t)row->text.n;
	if (!above)
		g->totals = (struct totals){.arena = g->arena};
	if (own && own != above)
		totals_begin_group(&g->totals);
	spooled.signs = totals_add(&g->totals, object, own != nullptr);
	if (own) {
		g->last_id_at = spooled.at;
	} else if (above && is_item && g->input->continuation_rows && !spooled.signs.has_label &&
		   !spooled.signs.sums_file) {
		own = above;
		g->n_continued += !own->is_continued;
		g->n_summed += spooled.signs.sums_group;
		own->is_continued = true;
	}
	g->above = own ? own : group_of(g, str_c(nullptr));
	g->above_file = file;
	if (own && g->input->n_filter)
		survey(g, own, file, object);
	append(g, g->above, spooled);
	spooled.is_doubtful = true;
	if (own || !above || !above->n_rows)
		return;
	if (spooled.signs.has_value && may_matter_above(g, row, object))
		append(g, above, spooled);
	else
		g->above = above; /* this row has no item, but the next one may */
}

void groups_add_unreadable(struct groups *g, int file, const struct file_row *row)
{
	const struct str reading[] = {row->text, row->shifted};
	struct group *first = nullptr;

	for (size_t i = 0; i < ARRAY_LEN(reading) && reading[i].p; i++) {
		struct json *object;

		if (json_read_exact(reading[i], &object, nullptr) != JSON_OK) {
			groups_give_up(g);
			return;
		}
		/* A footer of one cell is no item, although no other cell says so. */
		if (json_size(object) > 1 || !row->shifted.p) {
			struct group *group = likely_group(g, file, object);

			group->unreadable_no = row->no;
			first = first ? first : group;
		}
		json_free(object);
	}
	g->above = first ? first : g->above;
	g->above_file = first ? file : g->above_file;
}

void groups_interrupt(struct groups *g)
{
	g->above = g->above ? group_of(g, str_c(nullptr)) : nullptr;
}

void groups_give_up(struct groups *g)
{
	g->is_incomplete = true;
}

/* ---- making jobs ---- */

/* The rows that a group has in one file, with room for one more. */
struct part {
	struct input_row row[GROUP_ROWS_MAX + 1];
	struct json *object[GROUP_ROWS_MAX + 1];
	int n;
	size_t bytes;
};

static enum dead_reason load(struct groups *g, const struct spooled_row *row, struct part *part,
			     struct err *err)
{
	if (part->n >= GROUP_ROWS_MAX + row->is_doubtful || part->bytes > GROUP_BYTES_MAX)
		return ERR_SET(err, DEAD_too_large,
			       "the rows with this id are too many for one job; check input.id in "
			       "the profile");
	char *text = mem_must(malloc(row->bytes));
	const bool is_read =
		pread(fileno(g->spool), text, row->bytes, row->at) == (ssize_t)row->bytes &&
		json_read_exact((struct str){text, row->bytes}, &part->object[part->n], nullptr) ==
			JSON_OK;

	free(text);
	if (!is_read)
		return ERR_SET(err, DEAD_not_json, "the temporary copy of this row is damaged");
	part->row[part->n] = (struct input_row){part->object[part->n], .no = row->no,
						.is_hidden = row->is_hidden,
						.date_orders = g->formats[row->file].date_orders};
	part->n++;
	part->bytes += row->bytes;
	return DEAD_NONE;
}

/* A sum may be a coincidence, so it also takes a label, or a place where no item is expected. */
static bool is_surely_total(const struct groups *g, const struct spooled_row *row)
{
	if (row->signs.has_label)
		return row->signs.sums_group || row->signs.sums_file;
	if (!row->is_doubtful) /* a footer, with the id filled in from above */
		return row->signs.sums_file && row->at == g->last_id_at;
	return row->signs.sums_file && row->at > g->last_id_at && !g->input->continuation_rows;
}

/* Two items often have the same price, but not in half of the groups. */
static bool may_be_subtotal(const struct groups *g, const struct spooled_row *row)
{
	return row->signs.sums_group && 2 * g->n_summed >= g->n_continued;
}

static enum dead_reason reject_for(const struct groups *g, const struct spooled_row *row,
				   struct err *err)
{
	return ERR_CODE(err, DEAD_missing_field, "incomplete_group",
			"row %lld may belong to this job, but has no id; fill it in, %s",
			(long long)row->no,
			g->input->continuation_rows
				? "or delete that row if it is a total"
				: "delete that row, or set input.continuation_rows");
}

/* Rejects the part if a doubtful row agrees with it, and so may be one of its items. */
static enum dead_reason check_doubtful(struct groups *g, struct arena *a,
				       const struct spooled_row *row, struct part *part,
				       struct err *err)
{
	enum dead_reason reason = load(g, row, part, err);
	struct str unused;

	if (reason != DEAD_NONE)
		return reason;
	if (input_job(a, g->input, part->row, part->n, &unused, nullptr) != DEAD_conflict)
		reason = reject_for(g, row, err);
	json_free(part->object[--part->n]);
	return reason;
}

/* Returns the job that a filtered part would be without its marks of sending, if it has any. */
static struct str unmarked_job(const struct groups *g, struct arena *a, struct part *part)
{
	struct str message;
	struct err unused;
	bool has_mark = false;

	for (int i = 0; i < part->n; i++) {
		has_mark |= part->row[i].is_marked;
		part->row[i].is_dropped &= !part->row[i].is_marked;
	}
	if (!has_mark || input_job(a, g->input, part->row, part->n, &message, &unused) != DEAD_NONE)
		return str_c(nullptr);
	return message;
}

static struct dropped_row *list_dropped(struct arena *a, const struct part *part)
{
	struct dropped_row *first = nullptr;

	for (int i = part->n - 1; i >= 0; i--) {
		const struct dropped_row row = {part->row[i].no, part->row[i].why_dropped, first};

		if (row.why)
			first = memcpy(arena_alloc(a, sizeof(row)), &row, sizeof(row));
	}
	return first;
}

/* Makes the job of the rows from *next on that are in the same file, and advances *next. If the
 * filter drops them all, there is neither an error nor a text. */
static enum dead_reason job_of_part(struct groups *g, struct arena *a,
				    const struct spooled_row **next, struct jobfile_line *out)
{
	struct err *err = &out->why;
	enum filter_verdict verdict = FILTER_DROP;
	const struct spooled_row *first = *next, *row;
	struct format_survey *formats = &g->formats[first->file];
	enum dead_reason reason = DEAD_NONE;
	struct part part;

	part.n = 0;
	part.bytes = 0;
	for (row = first; row && row->file == first->file && reason == DEAD_NONE; row = row->next)
		if (!row->is_doubtful)
			reason = load(g, row, &part, err);
	*next = row;
	if (reason == DEAD_NONE) {
		verdict = filter_rows(a, g->input, &g->survey, part.row, part.n, g->drops,
				      &out->findings, err);
		format_survey_add(formats, a, g->input, part.row, part.n);
	}
	for (int i = 0; i < part.n && verdict == FILTER_KEEP; i++)
		if (!part.row[i].is_dropped &&
		    columns_check_digits(nullptr, g->input, part.row[i].object, err) != ST_OK)
			verdict = FILTER_INVALID;
	if (verdict == FILTER_INVALID)
		reason = DEAD_out_of_range;
	if (verdict == FILTER_KEEP) {
		reason = input_job(a, g->input, part.row, part.n, &out->text, err);
		out->dropped = list_dropped(a, &part);
	}
	row = verdict == FILTER_KEEP ? first : *next;
	for (int i = 0; row != *next && reason == DEAD_NONE; row = row->next)
		if (row->is_doubtful)
			reason = is_surely_total(g, row) ? DEAD_NONE
							 : check_doubtful(g, a, row, &part, err);
		else if (part.row[i++].is_dropped)
			out->n_filtered += !row->is_hidden;
		else if (is_surely_total(g, row))
			reason = ERR_CODE(
				err, DEAD_conflict, "total_row",
				"row %lld is the total of the rows above it; delete it, or move it "
				"up if it is an item",
				(long long)row->no);
		else if (may_be_subtotal(g, row))
			reason = reject_for(g, row, err);
	if (reason == DEAD_NONE && !out->findings.opt_out && !out->findings.is_opt_out_unreadable)
		out->unmarked = unmarked_job(g, a, &part);
	while (part.n > 0)
		json_free(part.object[--part.n]);
	return reason;
}

/* Returns meaning_message() with sorted items, or the absent string if the job is not valid. */
static struct str sorted_meaning(const struct groups *g, struct arena *a,
				 const struct jobfile_line *line)
{
	const struct format_survey *formats = &g->formats[line->file];
	const struct str name = json_quote(a, formats->profile->name);
	const struct str message =
		message_with_members(a, format_survey_mark(formats, a, line->text),
				     (const char *const[]){"profile", nullptr}, &name);
	struct job job;
	struct err unused;

	if (job_read(a, &(struct record){.value = message}, &job, &unused) != DEAD_NONE)
		return str_c(nullptr);
	job.today = job_day(a, clock_unix_ms(), "UTC");
	if (job_bind(a, &job, formats->profile, &unused) != DEAD_NONE)
		return str_c(nullptr);
	return input_sort_items(a, g->input,
				meaning_message(a, line->text, variables_formatted_json(a, &job)));
}

/* Either text is absent if the filter has dropped its rows. */
static bool is_same_job(const struct groups *g, struct arena *a, const struct jobfile_line *one,
			const struct jobfile_line *other)
{
	if (!one->text.p || !other->text.p)
		return one->text.p == other->text.p;
	if (str_eq(input_sort_items(a, g->input, one->text),
		   input_sort_items(a, g->input, other->text)))
		return true;
	const struct str meaning = sorted_meaning(g, a, one);

	return meaning.p && str_eq(meaning, sorted_meaning(g, a, other));
}

/* Whether the rows of one file, from @first on, are all hidden. */
static bool is_hidden_part(const struct spooled_row *first)
{
	for (const struct spooled_row *row = first; row && row->file == first->file;
	     row = row->next)
		if (!row->is_hidden && !row->is_doubtful)
			return false;
	return true;
}

/* Exports may overlap, so the rows of several files are not added up. They must be the same. */
static enum dead_reason job_of_group(struct groups *g, struct arena *a, const struct group *group,
				     struct jobfile_line *out)
{
	const struct spooled_row *next = group->first;

	if (group->unreadable_no)
		return ERR_CODE(&out->why, DEAD_missing_field, "incomplete_group",
				"row %lld may belong to this job, but cannot be read; correct it",
				(long long)group->unreadable_no);
	enum dead_reason reason;
	bool is_skipped;

	do {
		out->file = next->file;
		out->row_no = next->no;
		is_skipped = is_hidden_part(next);
		reason = job_of_part(g, a, &next, out);
	} while (next && reason == DEAD_NONE && is_skipped && !out->findings.opt_out);

	while (next && reason == DEAD_NONE) {
		const struct spooled_row *other = next;
		struct jobfile_line again = {other->file, .findings = out->findings};

		if (job_of_part(g, a, &next, &again) != DEAD_NONE ||
		    (!is_same_job(g, a, &again, out) &&
		     (again.findings.opt_out || !is_hidden_part(other))))
			reason = ERR_SET(&out->why, DEAD_conflict,
					 "%s:%lld has the same id with other rows; put all rows of "
					 "an id into one file",
					 g->path[other->file], (long long)other->no);
		out->n_filtered += again.n_filtered;
		out->findings = again.findings;
	}
	return reason;
}

void groups_identify(struct arena *a, const struct input_row *row, int n_row,
		     struct jobfile_line *line)
{
	struct err unused;
	const enum dead_reason ignored =
		input_job(a, line->input, row, n_row, &line->content, &unused);

	(void)ignored;
	line->identity[0] = input_identity(a, line->input, row, n_row);
}

/* The first row that has a member speaks for the group. */
static void identify(struct groups *g, struct arena *a, const struct group *group,
		     struct jobfile_line *out)
{
	struct part part;

	part.n = 0;
	part.bytes = 0;
	for (const struct spooled_row *row = group->first; row; row = row->next)
		if (!row->is_doubtful && load(g, row, &part, nullptr) != DEAD_NONE)
			break;
	if (part.n)
		groups_identify(a, part.row, part.n, out);
	while (part.n > 0)
		json_free(part.object[--part.n]);
}

static void list_row_numbers(struct arena *a, const struct group *group, struct jobfile_line *out)
{
	int64_t *no = arena_array(a, int64_t, group->n_rows);

	for (const struct spooled_row *row = group->first; row && out->n_group < group->n_rows;
	     row = row->next)
		if (!row->is_doubtful)
			no[out->n_group++] = row->no;
	out->group_no = no;
}

enum jobfile_result groups_next(struct groups *g, struct arena *a, struct jobfile_line *out)
{
	while (g->first && !g->first->first)
		g->first = g->first->next;
	const struct group *group = g->first;

	if (!group)
		return JOBFILE_END;
	if (!g->error && fflush(g->spool) != 0)
		g->error = errno;
	if (g->error || g->is_incomplete) {
		g->first = nullptr;
		out->error = g->error ? "unread" : "refused";
		if (g->error)
			return ERR_SET(&out->why, JOBFILE_IO_ERROR,
				       "cannot write a temporary file: %s", strerror(g->error));
		return ERR_CODE(&out->why, JOBFILE_REFUSED, "incomplete_file",
				"no rows are grouped, because those that cannot be read may belong "
				"to any job; correct them");
	}
	g->first = group->next;
	out->file = group->first->file;
	out->row_no = group->first->no;
	out->n_rows = group->n_rows - group->n_hidden;
	out->input = g->input;
	out->unformatted_id = group->unformatted_id;
	list_row_numbers(a, group, out);

	const enum dead_reason reason = job_of_group(g, a, group, out);

	if (reason == DEAD_NONE && out->text.p)
		return JOBFILE_JOB;
	out->n_filtered = 0;
	identify(g, a, group, out);
	if (!out->n_rows && !out->findings.opt_out)
		return JOBFILE_HIDDEN;
	out->error = reason == DEAD_NONE ? "filtered" : dead_names[reason];
	return reason == DEAD_NONE ? JOBFILE_FILTERED : JOBFILE_INVALID;
}
