/*
 * tests/fuzz/export.c - compares the reader of JSON arrays with the JSON parser, and feeds damaged
 * exports to a profile that filters and groups its rows.
 */
#include "../lib/fuzz.h"

#include "../unit/profile_fixture.h"
#include "batch/files/jobfile.h"

static const struct profile *profile;

/* Returns the path of a file with @text. The caller closes *fd. */
static const char *file_with(struct fuzz *f, struct str text, int *fd)
{
	*fd = memfd_create("export", 0);
	FUZZ_TRUE(f, write(*fd, text.p, text.n) == (ssize_t)text.n);
	return arena_printf(f->a, "/dev/fd/%d", *fd).p;
}

static struct str printed(struct fuzz *f, const struct json *value)
{
	struct buf text = BUF(FUZZ_BYTES_MAX);

	json_print(value, &text);
	return fuzz_text_of(f, &text);
}

static void an_array_has_all_its_items_or_none(struct fuzz *f)
{
	static const struct str corpus[] = {
		STR("[{\"id\":1},{\"id\":2,\"a\":[1,{\"b\":\"]}\\\"\\\\\"}]}, null]"),
		STR("[\n {\"id\": \"a,b\"},\n {}\n]\n"),
		STR("{\"n\":2,\"data\":{\"rows\":[{\"a\":1},{\"a\":2}],\"tags\":[\"x\"]}}"),
	};
	const struct str text = fuzz_mutate(f, corpus, sizeof(corpus) / sizeof(*corpus));
	const struct rowfile_options options = {FORMAT_JSON_LINES, .is_export = true};
	struct json *all = NULL, *item;
	const enum json_error error = json_read_exact(text, &all, NULL);
	int fd;
	struct rowfile *file = rowfile_open(file_with(f, text, &fd), &options);
	const bool is_array = rowfile_layout(file)->format == FORMAT_JSON_ARRAY;
	struct file_row row;
	size_t n = 0;

	FUZZ_TRUE(f, !is_array || error == JSON_OK || error == JSON_DUPLICATE_KEY);
	if (json_kind(all) == JSON_ARRAY &&
	    (!json_size(all) || json_kind(json_item(all, 0)) == JSON_OBJECT)) {
		for (; rowfile_next(file, &row) == ROW_READ; n++) {
			FUZZ_TRUE(f, n < json_size(all) && row.no == (int64_t)n + 1);
			FUZZ_TRUE(f, json_read_exact(row.text, &item, NULL) == JSON_OK);
			FUZZ_TRUE(f, str_eq(printed(f, item), printed(f, json_item(all, n))));
			json_free(item);
		}
		FUZZ_TRUE(f, n == json_size(all) && rowfile_is_whole(file));
	}
	json_free(all);
	rowfile_close(file);
	close(fd);
}

static void a_job_never_has_a_column_of_the_filter(struct fuzz *f)
{
	static const struct str corpus[] = {
		STR("No,Item,Status,Sum,Out\n1,Tea,Open,\"$1,200.50\",\n,Cups,,(5.00),\n"
		    "2,Tea,Paid,0,t\n1,Rice,Open,\"1.234,5 €\",no\n,Total,,7,\n"),
		STR("[{\"No\":1,\"Item\":\"Tea\",\"Status\":\"Open\",\"Sum\":5,\"Out\":null},"
		    "{\"No\":1,\"Item\":\"Cups\",\"Sum\":\"20%\",\"Out\":[1]}]"),
	};
	int fd;
	const char *path =
		file_with(f, fuzz_mutate(f, corpus, sizeof(corpus) / sizeof(*corpus)), &fd);
	struct jobfile *jobs = jobfile_open(
		&(struct jobfile_options){&path, 1, FORMAT_DETECTED, profile,
					  .day = STR_OF("2026-12-30"), .is_unbound = true});
	struct jobfile_line line;
	enum jobfile_result got;

	while ((got = jobfile_next(jobs, NULL, &line)) != JOBFILE_END) {
		FUZZ_TRUE(f, got == JOBFILE_JOB || line.why.text[0]);
		if (got == JOBFILE_JOB && line.input)
			FUZZ_TRUE(f, line.n_filtered < line.n_rows &&
					     !str_has(line.text, "\"Status\":"));
	}
	jobfile_close(jobs);
	close(fd);
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"an array has all its items or none", an_array_has_all_its_items_or_none, 20000},
		{"a job never has a column of the filter", a_job_never_has_a_column_of_the_filter,
		 3000},
	};
	struct arena *kept = arena_new();

	if (*profile_from_yaml(
		    kept,
		    "input: {id: No, group_rows: true, continuation_rows: true, filter: ["
		    "{column: Status, one_of: [Open]}, {column: Sum, at_least: 0.01}, "
		    "{column: Out, none_of: [true]}]}, "
		    "variables: {items: {type: list, items: {type: string, from: Item}}}",
		    &profile))
		return 1;
	const int status = FUZZ_MAIN(tests);

	arena_free(kept);
	return status;
}
