/* tests/unit/batch/files/test_saved_forms.c - a file as people save it gives the jobs of a clean
 * one, or else an error. */
#include "core/job/content.h"
#include "core/job/value_doubts.h"
#include "jobfile_fixture.h"

#define ITEM "input: {id: id}, variables: {item_name: {type: string}}"
#define DESK "{'id':'1','variables':{'item_name':'Desk'}}\n"
#define LAMP "{'id':'2','variables':{'item_name':'Lamp'}}\n"

static void line_ends_and_padding_do_not_matter(void **state)
{
	use(ITEM);
	ASSERT_READ("id,item_name\r1,Desk\r2,Lamp\r", "2|" DESK "3|" LAMP);
	ASSERT_READ("id,item_name\r\n1,Desk\r\n \t\r\n2,Lamp\r\n\x1A", "2|" DESK "4|" LAMP);
	assert_true(is_whole);
	ASSERT_READ("id, item_name\n1, Desk \n2, \"Lamp\", \n", "2|" DESK "3|" LAMP);
	ASSERT_READ("id,item_name\n1,\" a\n b\"\n",
		    "2|{'id':'1','variables':{'item_name':' a\\n b'}}\n");
	assert_json("{'id':1,\r'item_name':' Desk'}\r{'id':2,'item_name':'Lamp'}\r\x1A",
		    "1|" DESK "2|" LAMP);
	assert_true(is_whole);
	assert_json("[{'id':1,'item_name':'Desk'}]\r\n\x1A", "1|" DESK);
}

static void trimming_changes_no_content_and_no_id(void **state)
{
	const struct str padded = STR("{\"task\":\" a\",\"variables\":{\"b\":[\"\u00A0c\\n\"]}}");
	const struct str trimmed = STR("{\"task\":\"a\",\"variables\":{\"b\":[\"c\"]}}");
	uint8_t sha[2][SHA_BYTES];

	content_sha(padded, sha[0]);
	content_sha(trimmed, sha[1]);
	assert_memory_equal(sha[0], sha[1], SHA_BYTES);
	use("input: {id: [x, y], group_rows: true, unique_items: true}, "
	    "variables: {l: {type: list, items: {type: string, from: z}}}");
	ASSERT_READ("x,y,z\n1, 2,a\n1, 2, a\n1, 2,a\n",
		    "2|{'id':'1: 2','variables':{'l':['a','a']}}\n");
}

static void a_heading_may_have_other_gaps(void **state)
{
	use(ITEM);
	ASSERT_READ("id,Item Name\n1,Desk\n", "2|" DESK);
	ASSERT_READ("id,Item\u00A0Name\n1,Desk\n", "2|" DESK);
	ASSERT_READ("id,\"Item\r\nname\"\n1,Desk\n", "2|" DESK);
	ASSERT_READ("id,Item Name,item_name\n1,Lamp,Desk\n", "2|" DESK);
	ASSERT_READ("id,Item Name,ItemName\n1,Lamp,Desk\n", "1!refused\n");
	ASSERT_READ("_id,item_name\n1,Desk\n", "1!refused\n");
	assert_json("{'id':1,'itemName':'Desk'}\n", "1|" DESK);

	use("input: {id: id}, variables: {a1: {type: string, optional: true}, a_1: {type: string}}");
	ASSERT_READ("id,a_1\n1,x\n", "2|{'id':'1','variables':{'a_1':'x'}}\n");
	assert_json("{'id':1,'a_1':'x'}\n", "1|{'id':'1','variables':{'a_1':'x'}}\n");
}

static void short_rows_are_read_only_if_they_are_a_habit(void **state)
{
#define SHORT "id;a;b;item_name;note\n1;x, y;z;Desk\n2;x, y;z;Lamp\n"
	use(ITEM);
	ASSERT_READ(SHORT "1;x;z;Desk;Call\n", "2|" DESK "3|" LAMP "4|" DESK);
	ASSERT_READ(SHORT "1;x;z;Desk;\n", "2!ragged\n3!ragged\n4|" DESK);
	ASSERT_READ(SHORT, "2!ragged\n3!ragged\n");
	ASSERT_READ("id;a;b;item_name;note\n2;x;Lamp;Call\n2;x;Lamp;Call\n1;x;555;Desk;Call\n",
		    "2!ragged\n3!ragged\n4|" DESK);
	ASSERT_READ(SHORT "1;x;z;Desk;Call\n3;x;z;Pa", "2|" DESK "3|" LAMP "4|" DESK "5!ragged\n");
	ASSERT_READ("id;a;b;item_name;note\n2;x;z;La\nmp;Call\n1;x;z;Desk;Call\n",
		    "2!ragged\n3!ragged\n4|" DESK);
}

static void the_layout_is_found_without_a_profile(void **state)
{
#define X5 "{'variables':{'A':'x','B':'5'}}\n"
	ASSERT_READ("Open, as of Monday, December 14\nA,B\nx,5\nx,5\n", "3|" X5 "4|" X5);
	ASSERT_READ("Open, Acme\nA,B\nx,5\nx,5\n", "3|" X5 "4|" X5);
	ASSERT_READ("Date,2026-12-14\nBy,Kim\n\nA,B\nx,5\nx,5\n", "5|" X5 "6|" X5);
	ASSERT_READ("A,B\nx,y\nx,5\n", "2|{'variables':{'A':'x','B':'y'}}\n3|" X5);
	ASSERT_READ("A,B\nx,5\nGesamtergebnis,5\n", "2|" X5);
	ASSERT_READ("Open,,,\nFrom,1 Dec,to,\nA,B,C,D\nx,y,z,5\nx,y,z,6\n",
		    "4|{'variables':{'A':'x','B':'y','C':'z','D':'5'}}\n"
		    "5|{'variables':{'A':'x','B':'y','C':'z','D':'6'}}\n");
	ASSERT_READ("A;B;C;D\nx,y;1;2\nx,y;3;4\nx,y;5;6;7\n",
		    "2|{'variables':{'A':'x,y','B':'1','C':'2'}}\n"
		    "3|{'variables':{'A':'x,y','B':'3','C':'4'}}\n"
		    "4|{'variables':{'A':'x,y','B':'5','C':'6','D':'7'}}\n");
}

/* ---- dates ---- */

/* Returns what a worker makes of the first variable of each job. @cells are separated by bars. */
static const char *dates_of(const char *cells)
{
	struct str file = STR("id;due\n"), rest = str_c(cells), cell, got = STR("");

	while (str_part(&rest, "|", &cell))
		file = arena_printf(a, "%s%zu;%.*s\n", file.p, file.n, STR_ARG(cell));
	rest = str_c(read_files(&file, 1));
	for (struct str line; str_part(&rest, "\n", &line) && line.n;) {
		struct job job;
		struct err err;

		if (!str_part(&line, "|", &cell) || !line.n) {
			got = arena_printf(a, "%sno ", got.p);
			continue;
		}
		const char *message = arena_printf(a, "{'profile':'p','task':'t',%.*s",
						   STR_ARG(str_sub(line, 1, line.n)))
					      .p;

		assert_int_equal(
			job_read(a,
				 &(struct record){.value = str_c(with_double_quotes(a, message))},
				 &job, &err),
			DEAD_NONE);
		if (job_bind(a, &job, profile, &err) == DEAD_NONE) {
			got = arena_printf(a, "%s%s ", got.p, job.variable[0].typed.exact.p);
		} else {
			got = arena_printf(a, "%s? ", got.p);
			golden_add(cells, err.text);
		}
	}
	return got.p;
}

static void a_column_shows_its_order(void **state)
{
	use("input: {id: id}, variables: {due: {type: date}}");
	assert_string_equal(dates_of("03.04.2026|2026-01-02|16.11.2026"),
			    "2026-04-03 2026-01-02 2026-11-16 ");
	assert_string_equal(dates_of("3/4/2026 1:05 PM|11/16/2026 0:00"), "2026-03-04 2026-11-16 ");
	assert_string_equal(dates_of("05-05-2026"), "2026-05-05 ");
	assert_string_equal(dates_of("03/04/2026|05/06/2026"), "? ? ");
	assert_string_equal(dates_of("03/04/2026|16/11/2026|11/16/2026"), "? ? ? ");
	assert_string_equal(dates_of("03/04/2026|31/02/2026|16/11/26"), "? ? ? ");
}

static void the_order_holds_for_times_items_and_filters(void **state)
{
	use("input: {id: id}, variables: {due: {type: datetime, zone: UTC, input_zone: UTC}}");
	assert_string_equal(dates_of("3/4/2026 12:05 AM|16/11/2026, 1:00:30 pm"),
			    "2026-04-03T00:05:00+00:00 2026-11-16T13:00:30+00:00 ");
	use("input: {id: id, filter: [{column: due, at_most: today - 1}]}, variables: {due: {type: date}}");
	assert_string_equal(dates_of("01/12/2026|31/12/2026"), "2026-12-01 no ");
	use("input: {id: id, group_rows: true, filter: [{column: due, at_most: today - 1}]}, "
	    "variables: {l: {type: list, items: {due: {type: date}}}}");
	assert_string_equal(dates_of("01/12/2026|12/31/2026"), "2026-01-12 no ");
}

static void month_names_need_no_order_and_no_format(void **state)
{
#define NAMED                                                                                      \
	"16-Nov-26|Monday, November 16, 2026|16 NOV 2026 09:30|2026-11-16|Friday, November 16, 2026"
#define READ "2026-11-16 2026-11-16 2026-11-16 2026-11-16 ? "
	use("input: {id: id}, variables: {due: {type: date}}");
	assert_string_equal(dates_of(NAMED), READ);
	use("input: {id: id}, variables: {due: {type: date, format: M/d/yyyy}}");
	assert_string_equal(dates_of(NAMED), READ);
	assert_string_equal(dates_of("03/04/2026|16.11.2026"), "2026-03-04 ? ");
	use("input: {id: id}, variables: {due: {type: date, format: yy-MMM-dd}}");
	assert_string_equal(dates_of("26-Feb-20|26-Feb-30"), "2026-02-20 ? ");
}

static void a_newer_row_brings_its_own_order(void **state)
{
	const struct job old = {.payload = STR("{}"),
				.date_orders = {(struct str[]){STR("a=dmy"), STR("l.b=dmy")}, 2}};
	const struct job row = {.date_orders = {(struct str[]){STR("l.b=mdy")}, 1}};

	assert_string_equal(value_doubts_take_orders(a, &old, &row, STR_OF("l")).p,
			    "{\"date_orders\":[\"a=dmy\",\"l.b=mdy\"]}");
	assert_string_equal(value_doubts_take_orders(a, &old, &row, STR_OF("a")).p,
			    "{\"date_orders\":[\"l.b=dmy\"]}");
	assert_ptr_equal(value_doubts_take_orders(a, &old, &old, STR_OF("a")).p, old.payload.p);
}

static void yaml_booleans_may_have_capitals(void **state)
{
	use("input: {id: id, group_rows: True, unique_items: FALSE}, variables: {l: {type: list, items: {a: {type: string}}}}");
	assert_true(profile->input->group_rows && !profile->input->unique_items);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(line_ends_and_padding_do_not_matter),
		T(trimming_changes_no_content_and_no_id),
		T(a_heading_may_have_other_gaps),
		T(short_rows_are_read_only_if_they_are_a_habit),
		T(the_layout_is_found_without_a_profile),
		T(a_column_shows_its_order),
		T(the_order_holds_for_times_items_and_filters),
		T(month_names_need_no_order_and_no_format),
		T(a_newer_row_brings_its_own_order),
		T(yaml_booleans_may_have_capitals),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
