/* tests/unit/batch/files/test_jobfile.c - from the bytes of an export to job messages. */
#include "base/core/array.h"
#include "jobfile_fixture.h"

#define BOM "\xEF\xBB\xBF"

static struct str long_line(const char *before, char filler, const char *after)
{
	enum { BYTES = 2 * JOB_BYTES_MAX + 1 };

	return arena_printf(a, "%s%.*s%s", before, BYTES,
			    (char *)memset(arena_alloc(a, BYTES), filler, BYTES), after);
}

/* ---- formats ---- */

static void lines_end_with_lf_crlf_or_the_file(void **state)
{
	format = FORMAT_JSON_LINES;
	ASSERT_READ("a\r\nb\n\n \t\r\nc", "1|a\n2|b\n5|c\n");
	ASSERT_READ("a\n  ", "1|a\n");
	ASSERT_READ(BOM "a\nx" BOM "y\n", "1|a\n2|x" BOM "y\n");
}

static void a_row_over_8_mib_is_an_error_and_the_next_is_read(void **state)
{
	const struct str rows = long_line("x\n", 'x', "\nb\n");
	const struct str blanks = long_line("", ' ', "x\nb"); /* the cut part may be the job */

	assert_string_equal(read_files(&rows, 1), "2!too_large\n3|{'variables':{'x':'b'}}\n");
	format = FORMAT_JSON_LINES;
	assert_string_equal(read_files(&rows, 1), "1|x\n2!too_large\n3|b\n");
	assert_string_equal(read_files(&blanks, 1), "1!too_large\n2|b\n");
}

static void the_content_gives_the_format(void **state)
{
	ASSERT_READ(BOM "\n{}\n{\n", "2|{}\n3|{\n");
	ASSERT_READ("{\n \"id\": 1\n}\n", "1|{\n 'id': 1\n}\n");
	ASSERT_READ("[a],b\n1,2\n", "2|{'variables':{'[a]':'1','b':'2'}}\n");
	ASSERT_READ("[\n {\"id\": 1}\n]", "1|{'id': 1}\n");
	ASSERT_READ("PK\3\4", "0!refused\n");
}

static void a_pipe_is_read_like_a_file(void **state)
{
	static const char text[] = "id;x\n1;a\n";
	int end[2];

	assert_int_equal(pipe(end), 0);
	assert_int_equal(write(end[1], text, strlen(text)), strlen(text));
	close(end[1]);
	assert_string_equal(read_paths((const char *[]){arena_printf(a, "/dev/fd/%d", end[0]).p}, 1,
				       str_c(NULL)),
			    "2|{'id':'1','variables':{'x':'a'}}\n");
	close(end[0]);
}

static void a_read_error_is_not_an_empty_file(void **state)
{
	for (format = FORMAT_DETECTED; format <= FORMAT_ONE_OBJECT; format++)
		assert_non_null(
			strstr(read_paths((const char *[]){"/"}, 1, str_c(NULL)), "!unread"));
}

/* ---- the layout of a CSV file ---- */

static void the_delimiter_is_detected(void **state)
{
	static const char want[] = "2|{'variables':{'a':'1,5','b':'x; y'}}\n";

	ASSERT_READ("a,b\n\"1,5\",x; y\n", want);
	ASSERT_READ("\"a\";\"b\"\n1,5;\"x; y\"\n", want);
	ASSERT_READ("a\tb\n1,5\tx; y\n", want);
	ASSERT_READ("a|b\n1,5|x; y\n", want);
	ASSERT_READ("a;b\n1,5;2,5\n3,5;4,5\n", "2|{'variables':{'a':'1,5','b':'2,5'}}\n"
					       "3|{'variables':{'a':'3,5','b':'4,5'}}\n");
	ASSERT_READ("sep=^\na^b\n1^2\n", "3|{'variables':{'a':'1','b':'2'}}\n");
	ASSERT_READ("sep=;\r\na;b\r\n1;2\r\n", "3|{'variables':{'a':'1','b':'2'}}\n");
	ASSERT_READ("a\nx;y\nz\n", "2|{'variables':{'a':'x;y'}}\n3|{'variables':{'a':'z'}}\n");
}

static void a_table_in_a_quoted_cell_does_not_set_the_delimiter(void **state)
{
	ASSERT_READ("k,n\n1,\"R:\n|a|b|\n|-|-|\n|1|2|\n|3|4|\n|5|6|\"\n",
		    "2|{'variables':{'k':'1','n':'R:\\n|a|b|\\n|-|-|\\n|1|2|\\n|3|4|\\n|5|6|'}}\n");
	ASSERT_READ("k,n\n1,\"a;b\nid;task\nc;d\"\n",
		    "2|{'variables':{'k':'1','n':'a;b\\nid;task\\nc;d'}}\n");
	ASSERT_READ("k,n\n1,a;\"b\"\n", "2!stray_quote\n");
	ASSERT_READ("k,n\n1,a;b\n2,c;\"d\"\n",
		    "2|{'variables':{'k':'1','n':'a;b'}}\n3!stray_quote\n");
}

static void a_title_is_skipped(void **state)
{
	static const char want[] = "4|{'variables':{'a':'1','b':'2','c':'3'}}\n";

	ASSERT_READ("Open invoices\nAcme\na,b,c\n1,2,3\n", want);
	ASSERT_READ("Open invoices,,\n,,\na,b,c\n1,2,3\n", want);
	ASSERT_READ("As of May 1, 2026\n\na;b;c\n1;2;3\n", want);
	ASSERT_READ("\"Open\ninvoices\"\nAccount,7\na,b,c\n1,2,3\n", want);
	use("variables: {a: {type: string}, b: {type: string}}");
	ASSERT_READ("From,May 1,May 31\n\na,b,c\n1,2,3\n", want);
}

static void a_header_is_not_taken_for_a_title(void **state)
{
	ASSERT_READ("id,x\n1,a,b,c\n2,a,b,c\n", "2!ragged\n3!ragged\n");
	use("input: {}, variables: {customer: {type: string, from: Column 1}}");
	ASSERT_READ(",a,b\nDana,1,2\n", "2|{'variables':{'customer':'Dana'}}\n");
	use("variables: {customer: {type: string}}");
	ASSERT_READ("Name,Kind\nDana,customer\n",
		    "2|{'variables':{'Name':'Dana','Kind':'customer'}}\n");
}

static void unicode_needs_no_setting_and_overrides_it(void **state)
{
	static const char want[] = "2|{'variables':{'a':'\xC3\xA4'}}\n";

	ASSERT_READ(BOM "a\n\xC3\xA4\n", want);
	ASSERT_READ("\xFF\xFE"
		    "a\0\n\0\xE4\0",
		    want);
	ASSERT_READ("\xFE\xFF\0a\0\n\0\xE4", want);
	ASSERT_READ("a\n\xE4\n", "2!refused\n");
	use("input: {encoding: windows-1252}, variables: {a: {type: string}}");
	ASSERT_READ("a\n\xE4\n", want);
	ASSERT_READ("a\n\xC3\xA4\n", want);
	ASSERT_READ("\xFF\xFE"
		    "a\0\n\0\xE4\0",
		    want);
	use("input: {encoding: UTF-16}, variables: {a: {type: string}}");
	ASSERT_READ("a\0\n\0b\0", "2|{'variables':{'a':'b'}}\n");
}

static void a_malformed_row_is_rejected_individually(void **state)
{
	ASSERT_READ("id,x\n1\n2,a,b\n3,c\"d\n4,\"e\nf\"\n,g\n",
		    "2!ragged\n3!ragged\n4!stray_quote\n"
		    "5|{'id':'4','variables':{'x':'e\\nf'}}\n6!missing_field\n");
}

/* Excel and LibreOffice add delimiters after the last field and below the last row. */
static void padding_from_spreadsheets_is_ignored(void **state)
{
	ASSERT_READ("id,x,,\n1,a,,\n2,b\n3,c,,,,,\n,,,\n,\n\"\"\n4,d,,e\n",
		    "2|{'id':'1','variables':{'x':'a'}}\n3|{'id':'2','variables':{'x':'b'}}\n"
		    "4|{'id':'3','variables':{'x':'c'}}\n8!ragged\n");
}

static void a_malformed_file_yields_no_jobs(void **state)
{
	struct buf wide = BUF(1 << 20);

	ASSERT_READ("id,x\n1,a\n2,\"b\n3,c\n", "3!refused\n");
	ASSERT_READ("id,x\n1,\"a\"b\n", "2!refused\n");
	ASSERT_READ("\n", "2!refused\n");
	ASSERT_READ("id,a\"b\n", "1!refused\n");
	ASSERT_READ("id,x\n", "");
	for (int i = 0; i <= 5000; i++)
		buf_printf(&wide, "%sc%d", i ? "," : "", i);
	const struct str header = arena_take(a, &wide);

	assert_string_equal(read_files(&header, 1), "1!refused\n");
}

/* ---- columns that are matched by name ---- */

static void columns_become_job_members_or_variables(void **state)
{
	ASSERT_READ("plan,ID,source,revision,profile,Task,language,stakes,not_after,batch,tenant,"
		    "data_subject\n00042,1,s,2,p,t,ja,high,n,b,te,su\n",
		    "2|{'id':'1','profile':'p','task':'t','language':'ja','stakes':'high',"
		    "'not_after':'n','batch':'b','tenant':'te','data_subject':'su',"
		    "'variables':{'plan':'00042','source':'s','revision':'2'}}\n");
	ASSERT_READ("stakes,x,y\nNULL,, null\n", "2|{'variables':{'y':'null'}}\n");
}

static void an_ambiguous_header_is_rejected_if_it_matters(void **state)
{
	ASSERT_READ("id,,x\n", "1!refused\n");
	ASSERT_READ("id,x,x\n", "1!refused\n");
	ASSERT_READ("id,tags\n", "1!refused\n");
	use("variables: {x: {type: string}}");
	ASSERT_READ("id,x,id\n", "1!refused\n");
	ASSERT_READ("id,x,x\n", "1!refused\n");
	ASSERT_READ("id,,x,y,y,tags\n", "");
}

static void from_alone_leaves_the_members_to_their_names(void **state)
{
	use("variables: {name: {type: string, from: Customer Name}}");
	ASSERT_READ("Id,Task,Customer Name,name\n1,t,Dana,x\n",
		    "2|{'id':'1','task':'t','variables':{'name':'Dana'}}\n");
	assert_json("{'id':1,'Customer Name':'Dana'}",
		    "1|{'id':'1','variables':{'name':'Dana'}}\n");
	assert_json("{'id':1,'Customer Name':'Dana','draft':false}", "1!out_of_range\n");
}

static void a_profile_that_cites_sources_reads_that_column(void **state)
{
	use("variables: {x: {type: string}}");
	ASSERT_READ("x,sources\n1,Web\n", "2|{'variables':{'x':'1','sources':'Web'}}\n");

	struct profile citing = *profile;

	citing.cite_sources = true;
	profile = &citing;
	ASSERT_READ("x,sources\n1,A text.\n",
		    "2|{'sources':[{'id':'sources','text':'A text.'}],'variables':{'x':'1'}}\n");
}

/* ---- columns that the profile names ---- */

static void only_what_the_profile_names_is_read(void **state)
{
	use("input: {id: Invoice No., language: Lang, sources: [Notes, More]}, "
	    "variables: {name: {type: string, from: Account.Name}, plan: {type: string}, "
	    "fax: {type: string, optional: true, from: Fax}}");
	ASSERT_READ("id,Task,Invoice No.,lang,Notes,NOTES,More,Account.Name,Plan,Password\n"
		    "9,Call,7,de,,secret,A text.,Dana,Team,x\n",
		    "2|{'id':'7','language':'de','sources':[{'id':'More','text':'A text.'}],"
		    "'variables':{'name':'Dana','plan':'Team'}}\n");
}

static void every_member_can_have_a_column(void **state)
{
	use("fields: [subject, body], input: {id: [a, b], source: c, revision: d, profile: e, task: f, "
	    "stakes: g, not_after: h, batch: i, tenant: j, data_subject: k, issues: l, "
	    "draft: {subject: m, body: n}, literal: [id=NA]}");
	ASSERT_READ("a,b,c,d,e,f,g,h,i,j,k,l,m,n\nNA,x:y,C,7,E,F,G,H,I,J,K,L,M,N\n",
		    "2|{'id':'NA:x\\\\:y','task':'F','issues':['L'],'stakes':'G','not_after':'H',"
		    "'data_subject':'K','tenant':'J','batch':'I','profile':'E','source':'C',"
		    "'revision':7,'draft':{'subject':'M','body':'N'},'literal':['id=NA'],"
		    "'variables':{}}\n");
}

static void a_missing_column_rejects_the_file(void **state)
{
	use("input: {id: No}, variables: {total: {type: string, from: Total}}");
	ASSERT_READ("Nr,Total\n1,2\n", "1!refused\n");
	ASSERT_READ("No,Totals\n1,2\n", "1!refused\n");
	ASSERT_READ("No,Total,Total\n1,2,3\n", "1!refused\n");
	use("input: {id: No}, variables: {total: {type: string, from: Total (2)}}");
	ASSERT_READ("No,Total,Total\n1,2,3\n", "2|{'id':'1','variables':{'total':'3'}}\n");
}

#define SOURCE(id, text) "{'id':'" id "','text':'" text "'}"
#define TICKET(sources) "2|{'id':'1','sources':[" sources "],'variables':{}}\n"

/* clang-format off */
static void a_source_reads_all_columns_of_its_name(void **state)
{
	for (int groups = 0; groups < 2; groups++) {
		use(groups ? "input: {id: Key, sources: [C, D], group_rows: true}"
			   : "input: {id: Key, sources: [C, D]}");
		ASSERT_READ("Key,C,D,C,C\n1,z,d,y,x\n",
			    TICKET(SOURCE("C", "z") "," SOURCE("C (2)", "y") ","
				   SOURCE("C (3)", "x") "," SOURCE("D", "d")));
		ASSERT_READ("Key,C,C,D\n1,z,,\n", TICKET(SOURCE("C", "z")));
		ASSERT_READ("Key,C,D,C (2),c,c\n1,z,,no,no,no\n", TICKET(SOURCE("C", "z")));
	}
}

/* `init` of 0.4.0 wrote the first of these profiles. */
static void numbered_sources_keep_their_ids(void **state)
{
	use("input: {id: Key, sources: [C (1), C (2)]}");
	ASSERT_READ("Key,C\n1,z\n", TICKET(SOURCE("C (1)", "z")));
	ASSERT_READ("Key,C,C\n1,z,y\n", TICKET(SOURCE("C (1)", "z") "," SOURCE("C (2)", "y")));
	ASSERT_READ("Key,C,C,C\n1,z,y,x\n", "1!refused\n");
	ASSERT_READ("Key,Other\n1,z\n", "1!refused\n");
	use("input: {id: Key, sources: [C (1), C (2), C]}");
	ASSERT_READ("Key,C\n1,z\n", TICKET(SOURCE("C (1)", "z")));
	ASSERT_READ("Key,C,C,C\n1,z,,x\n", TICKET(SOURCE("C (1)", "z") "," SOURCE("C (3)", "x")));
	use("input: {id: Key, sources: [C (1)]}");
	ASSERT_READ("Key,C,C\n1,z,no\n", TICKET(SOURCE("C (1)", "z")));
	ASSERT_READ("Key,C\n1,no\n", "1!refused\n");
}
/* clang-format on */

static void no_repeated_column_is_dropped(void **state)
{
	static const char *const profiles[] = {
		"input: {id: C}",
		"input: {id: [C (1), C (2)]}",
		"input: {id: Key, sources: C, filter: [{column: c, none_of: [x]}]}",
		"input: {id: Key, filter: [{column: C (1), empty: true}, {column: C (2), empty: true}]}",
		"input: {id: Key}, variables: {c: {type: string, optional: true}}",
		"variables: {v: {type: string, optional: true, from: C.name}}",
		"variables: {v: {type: string, from: C (1)}, w: {type: string, from: C (2)}}",
	};

	for (size_t i = 0; i < sizeof(profiles) / sizeof(*profiles); i++) {
		use(profiles[i]);
		ASSERT_READ("Key,C,C,C\n1,z,y,x\n", "1!refused\n");
	}
	use("input: {id: Key}, variables: {v: {type: string, optional: true, from: C (1)}}");
	ASSERT_READ("Key,C\n1,z\n", "1!refused\n");
}

static void an_input_cannot_drop_the_id_by_accident(void **state)
{
	use("input: {encoding: CP932}, variables: {x: {type: string}}");
	ASSERT_READ("ID,x\n1,2\n", "1!refused\n");
	use("input: {id: []}, variables: {x: {type: string}}");
	ASSERT_READ("ID,x\n1,2\n", "2|{'variables':{'x':'2'}}\n");
}

static void any_json_object_is_a_row(void **state)
{
	use("input: {id: id, sources: docs}, variables: {name: {type: name, from: company.people.0.name}, "
	    "plan: {type: string, from: meta.plan}, lines: {type: list, from: lines.data, "
	    "items: {price: {type: number, from: price.amount}}}, "
	    "skus: {type: list, from: lines.data, items: {type: string, from: sku}}}");
	assert_json(
		"{'id':7,'task':'Call','company':{'people':[{'name':'Dana','ssn':1}]},"
		"'meta':'{\\'plan\\':\\'Team\\'}','docs':['One.',{'id':'d','text':'Two.'}],"
		"'lines':{'data':[{'sku':'b','price':{'amount':1.50}},{'sku':'a'}]}}\n"
		"{'id':null,'company':1}\n{'id':{},'company':1}",
		"1|{'id':'7','sources':[{'id':'docs-1','text':'One.'},{'id':'d','text':'Two.'}],"
		"'variables':{'name':'Dana','plan':'Team','lines':[{'price':1.50},{}],"
		"'skus':['b','a']}}\n2!missing_field\n3!wrong_type\n");
}

static void job_messages_stay_valid(void **state)
{
	static const char *const messages[] = {
		"{'id':1,'variables':{'name':'Dana'}}", "{'id':1,'variables':{},'langauge':'de'}",
		"{'id':1,'draft':'A text.'}", "{'specversion':'1.0','data':{'profile':'p'}}",
		"{1}"};

	use("input: {id: id}, variables: {name: {type: name, from: Name}, todo: {type: string, from: task}}");
	for (size_t i = 0; i < sizeof(messages) / sizeof(*messages); i++)
		assert_json(messages[i], arena_printf(a, "1|%s\n", messages[i]).p);
	assert_json("{'id':1,'Name':'Dana','variables':{}}",
		    "1|{'id':'1','variables':{'name':'Dana'}}\n");
	assert_json("{'id':1,'task':'Call'}", "1|{'id':'1','variables':{'todo':'Call'}}\n");
}

static void a_wrong_input_is_an_error_of_the_profile(void **state)
{
	static const char *const wrong[] = {"input: {group_rows: true}", "input: {id: {a: b}}",
					    "input: {id: [[a]]}",	 "input: {idd: a}",
					    "input: {encoding: utf-9}",	 "input: {literal: [NA]}"};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		const char *error = profile_from_yaml(a, wrong[i], &profile);

		assert_string_not_equal(error, "");
		golden_add(wrong[i], error);
	}
}

/* ---- groups ---- */

static void rows_with_one_id_are_one_job_in_their_order(void **state)
{
	use(INVOICES);
	ASSERT_READ("No,Due,Item\n7,May,Tea\n8,June,Pans\n7,May,Cups\n",
		    "2|" TEA_AND_CUPS "3|" PANS);
	ASSERT_READ("No,Due,Item\n7,NULL,Tea\n7,May,Cups\n7,,\n", "2|" TEA_AND_CUPS);
	assert_json("{'No':7,'Due':'May','Item':'Tea'}\n{'No':'7','Item':'Cups'}",
		    "1|" TEA_AND_CUPS);
	ASSERT_READ("No,Due,Item\n1,,A-10\n1,,A-9\n1,,A-9\n",
		    "2|{'id':'1','variables':{'items':[{'name':'A-10'},{'name':'A-9'},"
		    "{'name':'A-9'}]}}\n");
}

static void text_that_is_wrapped_for_spreadsheets_is_unwrapped(void **state)
{
	static const char file[] = "id,a\n=\"007\",\"=\"\"01\"\"\"\n8,\"=\"\"x\"\"&\"\"y\"\"\"\n";

	use("input: {id: id}, variables: {a: {type: string}}");
	ASSERT_READ(file, "2|{'id':'007','variables':{'a':'01'}}\n"
			  "3|{'id':'8','variables':{'a':'=\\'x\\'&\\'y\\''}}\n");
}

static void equal_items_can_be_listed_once(void **state)
{
	use("input: {id: Customer, group_rows: true, unique_items: true}, "
	    "variables: {open: {type: list, items: {type: string, from: Invoice}}}");
	ASSERT_READ("Customer,Invoice,Item\nc,8,Tea\nc,7,Tea\nc,8,Cups\n",
		    "2|{'id':'c','variables':{'open':['8','7']}}\n");
}

static void a_row_without_an_id_continues_the_row_above(void **state)
{
	use(INVOICES);
	ASSERT_READ("No,Due,Item,SKU\n7,May,Tea,t\n,,Cups,c\n8,June,Pans,p\n",
		    "2|" TEA_AND_CUPS "4|" PANS);
	ASSERT_READ("No,Due,Item\n,,Tea\n8,June,Pans\n", "2!missing_field\n3|" PANS);
	ASSERT_READ("No,Due,Item\n8,June,Pans\n,May,Tea\n,,Cups\n", "2|" PANS "3!missing_field\n");
}

static void a_job_neither_gains_a_total_nor_loses_an_item(void **state)
{
#define ROWS "Who,Invoice,Open\nAnn,R-1,10.00\nAnn,R-2,20.00\nBo,R-3,5.00\n"
#define BO "4|{'id':'Bo','variables':{'open':['5.00'],'nos':['R-3']}}\n"
	use("input: {id: Who, group_rows: true}, " OPEN);
	ASSERT_READ(ROWS ",Total,35.00\n", ANN BO);
	ASSERT_READ(ROWS ",Total open,35.00\n", ANN BO);
	ASSERT_READ(ROWS ",Yhteensä,\"35,00 €\"\n", ANN BO "5!missing_field\n");
	ASSERT_READ(ROWS "Bo,Total,5.00\n", ANN "4!conflict\n");
	ASSERT_READ(ROWS "Bo,Total due,5.00\n", ANN "4!conflict\n");
	ASSERT_READ(ROWS "Bo,Yhteensä,35.00\n", ANN "4!conflict\n");
	ASSERT_READ(ROWS "Grand Hotel,R-4,5.00\nGrand Hotel,R-5,5.00\n",
		    ANN BO "5|{'id':'Grand Hotel','variables':{'open':['5.00','5.00'],"
			   "'nos':['R-4','R-5']}}\n");
	ASSERT_READ(ROWS "Total,All,35.00\n", ANN BO);
	ASSERT_READ(ROWS ",R-4,7.00\n", ANN "4!missing_field\n5!missing_field\n");
	ASSERT_READ("Who,Invoice,Open,Note\nAnn,R-1,10.00,\nAnn,R-2,20.00,\n,,,Page 1\n",
		    ANN "4!missing_field\n");

	use("input: {id: Who, group_rows: true, continuation_rows: true}, " OPEN);
	ASSERT_READ(ROWS ",R-4,7.00\n,Total open,42.00\n",
		    ANN "4|{'id':'Bo','variables':{'open':['5.00','7.00'],'nos':['R-3','R-4']}}\n");
	ASSERT_READ(ROWS ",Total,35.00\n,Prices exclude VAT,\n", ANN BO "6!missing_field\n");
	ASSERT_READ(ROWS ",Subtotal Bo,5.00\n", ANN BO "5!missing_field\n");
	ASSERT_READ(ROWS ",Yhteensä,35.00\n", ANN "4!missing_field\n5!missing_field\n");
	ASSERT_READ(ROWS ",2026,35.00\n", ANN "4!missing_field\n5!missing_field\n");
	ASSERT_READ(ROWS ",Välisumma,5.00\n", ANN "4!missing_field\n");
	ASSERT_READ(ROWS ",Total Care,7.00\n", ANN "4!missing_field\n5!missing_field\n");
}

static void totals_at_the_end_of_a_file_are_skipped(void **state)
{
#define HEAD "No,Name,Due\n1,Ann,5.00\n"
#define FIRST "2|{'id':'1','variables':{'name':'Ann'}}\n"
	use("input: {id: No}, variables: {name: {type: name, from: Name}}");
	ASSERT_READ(HEAD "Total rows,1,\n", FIRST);
	ASSERT_READ(HEAD "\nTotal rows: 1", FIRST);
	assert_true(is_whole);
	assert_string_equal(accounts, "JOB+1");
	ASSERT_READ(HEAD ",GRAND TOTAL,\"$1,005.00 USD\"\n,,\n(1 rows)\nRecord count,1\n", FIRST);
	/* These may be somebody's rows. */
	ASSERT_READ(HEAD ",Total Wine,5.00\n", FIRST "3!missing_field\n");
	ASSERT_READ(HEAD ",Total,2027-03-04\n", FIRST "3!missing_field\n");
	ASSERT_READ(HEAD "2,Total,5.00\n", FIRST "3|{'id':'2','variables':{'name':'Total'}}\n");
	ASSERT_READ(HEAD "Total rows: 1\n,Bo,\n", FIRST "3!ragged\n4!missing_field\n");
}

/* Returns the numbers of the rows below a header that are not skipped. */
static const char *unskipped(const char *rows)
{
	const struct str text = arena_printf(a, "Name;Email;Due;Note\n%s", rows);
	struct str numbers = STR("");

	for (struct str rest = str_trim(str_c(read_files(&text, 1))), line;
	     str_part(&rest, "\n", &line);)
		numbers = arena_printf(a, "%s%s%ld", numbers.p, numbers.n ? " " : "",
				       strtol(line.p, NULL, 10));
	return numbers.p;
}

#define NORTH "Ann;ann@example.com;10.00;\nBo;bo@example.com;20.25;\n"
#define SOUTH "Cy;;1,000.00;\nDi;;5.50;\n"

static void totals_and_averages_are_skipped_anywhere(void **state)
{
	use("input: {id: Name}, variables: {due: {type: string, from: Due}}");
	assert_string_equal(unskipped(NORTH "Total;;30.25;\nAs of May;;;\n"), "2 3 5");
	assert_string_equal(unskipped(NORTH "Total:;-;$30.25;2 customers\nAverage;;15.125;\n"),
			    "2 3");
	assert_string_equal(unskipped(NORTH "Avg. balance;n/a;15.13;\n"), "2 3");
	assert_string_equal(unskipped(NORTH "Average;;15;\n"), "2 3");
	assert_string_equal(unskipped("A;;1;North\nB;;2;North\n;;3;North Total\n"), "2 3");
	assert_string_equal(unskipped(NORTH "North Total;;30.25;\nNorth Average;;15.13;\n" SOUTH
					    "Total for South;;1,005.50;\nEd;;7;\nWest Total;;7;\n"
					    "Grand Total;;1,042.75;\nAverage;;208.55;\n"),
			    "2 3 6 7 9");
	assert_string_equal(unskipped("Ed;;7;\nWest Total;;7;\n" NORTH "North Total;;30.25;\n"),
			    "2 3 4 5");
	assert_string_equal(unskipped("A;;1.000,50;\nB;;-0,5;\nNord Ergebnis;;1.000;\n"), "2 3");
	assert_string_equal(unskipped("A;;49;\nB;;49;\nAverage;;49;\n"), "2 3");
}

static void a_customer_may_be_named_like_a_total(void **state)
{
	static const char *const files[] = {
		NORTH "Total Wine;wine@example.com;30.25;\n",
		NORTH "Total;oil@example.com;30.25;\n",
		NORTH "Total Wine;;31.00;\n",
		NORTH "Total Wine;;30.25;INV-3\n",
		NORTH "Total Wine;;15.13;\n",
		NORTH "Average Joe's Gym;;30.25;\n",
		NORTH "Totally Tea;;30.25;\n",
		"A;;49;\nB;;49;\nAverage Joe's Gym;;49;\n",
		"A;;0;\nB;;0;\nTotal Wine;;0;\n",
		"A;;10;1\nB;;20;2\nTotal Wine;;50;3\n", /* only its number is a sum */
		"1;;10;Ann\n2;;20;Bo\n3;;30;Total Wine\n",
		"A;;3;\nB;;6;\nAverage Joe's Gym;;4;\n",
		"A;Good;4;\nB;Poor;2;\nC;Average;3;\n",
	};

	use("input: {id: Name}, variables: {due: {type: string, from: Due}}");
	for (size_t i = 0; i < ARRAY_LEN(files); i++)
		assert_string_equal(unskipped(files[i]), "2 3 4");
	assert_string_equal(unskipped(NORTH "Total;;30.25;\nA;;49;\nTotal Wine;;49;\n"), "2 3 5 6");
}

static void a_header_may_be_split_over_two_rows(void **state)
{
#define HOURS "Name,Regular,,Overtime,,Pay\n,Week 1,Week 2,Week 1,Week 2,\nAnn,40,38,2,0,900\n"
	use("input: {id: Name}, variables: {x: {type: string, from: Week 1 (2)}}");
	ASSERT_READ(HOURS, "3|{'id':'Ann','variables':{'x':'2'}}\n");
	/* A profile may also know a column by its number, or by its upper heading. */
	use("input: {id: Column 1}, variables: {x: {type: string, from: Pay}}");
	ASSERT_READ(HOURS, "3|{'id':'Ann','variables':{'x':'900'}}\n");
	use("input: {id: Name}, variables: {x: {type: string, from: Overtime}}");
	ASSERT_READ(HOURS, "2!missing_field\n3|{'id':'Ann','variables':{'x':'2'}}\n");
}

static void a_number_that_excel_has_rounded_rejects_its_row(void **state)
{
	use("input: {id: No, filter: [{column: X, empty: false}]}, "
	    "variables: {n: {type: string, from: N}}");
	ASSERT_READ("No,N,X\n4.50012E+11,a,x\n2,\"4,5E+15\",x\n3,-1E+11,x\n4,1E+11,\n",
		    "2!out_of_range\n3!out_of_range\n4!out_of_range\n5!filtered\n");
	ASSERT_READ("No,N,X\n12E+11,1.5E+3,4.50012E+11\n4E11,4.50012345678E+11,x\n",
		    "2|{'id':'12E+11','variables':{'n':'1.5E+3'}}\n"
		    "3|{'id':'4E11','variables':{'n':'4.50012345678E+11'}}\n");
	use(INVOICES);
	ASSERT_READ("No,Due,Item\n7,May,Tea\n8,June,Pans\n7,May,9.78031E+12\n",
		    "2!out_of_range\n3|" PANS);
	use("variables: {n: {type: string}}");
	ASSERT_READ("N,X\n1E+11,a\na,1E+11\n",
		    "2!out_of_range\n3|{'variables':{'N':'a','X':'1E+11'}}\n");
}

static void no_group_is_submitted_in_part(void **state)
{
	use(INVOICES);
	ASSERT_READ("No,Due,Item\n7,May,Tea\n8,June,Pans\n7,July,Cups\n", "2!conflict\n3|" PANS);
	ASSERT_READ("No,Due,Item\n7,May,Tea\n,May,Cups\n", "2!missing_field\n3!missing_field\n");
	ASSERT_READ("No,Due,Item\n7,May,Tea\n8,June,Pans\n7,May,12\" pan\n,,Cups\n",
		    "4!stray_quote\n2!missing_field\n3|" PANS);
	ASSERT_READ("Item,Due,No\nCups, large,May,7\nPans,June,8\nTea,May,7\n",
		    "2!ragged\n4!missing_field\n3|" PANS);
	ASSERT_READ("No,Due,Item\n7,May,Tea\n,,Cups, large\n", "3!ragged\n2!missing_field\n");
	ASSERT_READ("Item,Due,No\nPans,June,8\nConfidential\n", "3!ragged\n2|" PANS);
	assert_json("{'No':7,'Item':'Tea'}\n{'No':7,'It", "2|{'No':7,'It\n0!refused\n");
}

static void overlapping_files_do_not_add_up(void **state)
{
	const struct str whole = STR("No,Due,Item\n7,May,Tea\n7,May,Cups\n");
	const struct str turned = STR("No,Due,Item\n7,May,Cups\n7,May,Tea\n");

	use(INVOICES);
	assert_string_equal(read_files((struct str[]){whole, whole}, 2), "2|" TEA_AND_CUPS);
	assert_string_equal(read_files((struct str[]){whole, turned}, 2), "2|" TEA_AND_CUPS);
	assert_string_equal(read_files((struct str[]){whole, STR("No,Due,Item\n7,May,Pans\n")}, 2),
			    "2!conflict\n");
	assert_string_equal(read_files((struct str[]){whole, STR("No,Due,Item\n,,Pans\n")}, 2),
			    "2|" TEA_AND_CUPS "2!missing_field\n");
	assert_string_equal(read_files((struct str[]){whole, STR("No,Due,Item\n7,\"")}, 2),
			    "2!refused\n0!refused\n");
}

static void a_currency_belongs_to_the_job_unless_it_differs_by_item(void **state)
{
	use("input: {id: No, group_rows: true, continuation_rows: true}, "
	    "variables: {open: {type: list, "
	    "items: {sum: {type: money, currency_from: Unit}}}}");
	ASSERT_READ("No,sum,Unit\n1,5,EUR\n,6,\n2,5,EUR\n2,6,USD\n",
		    "2|{'id':'1','variables':{'open':[{'sum':'5'},{'sum':'6'}],'Unit':'EUR'}}\n"
		    "4|{'id':'2','variables':{'open':[{'sum':'5','Unit':'EUR'},"
		    "{'sum':'6','Unit':'USD'}]}}\n");
}

static void a_huge_group_is_rejected(void **state)
{
	struct buf rows = BUF(1 << 20);

	use(INVOICES);
	buf_puts(&rows, "No,Due,Item\n");
	for (int i = 0; i < 1001; i++)
		buf_puts(&rows, "7,May,Tea\n");
	const struct str text = arena_take(a, &rows);

	assert_string_equal(read_files(&text, 1), "2!too_large\n");
}

/* ---- JSON arrays ---- */

#define TWO_ROWS "1|{'id':'1','variables':{}}\n2|{'id':'2','variables':{}}\n"

/* Reads @json, which has ' for ", from a file and from a pipe. */
static void assert_array(const char *json, const char *want)
{
	const char *text = with_double_quotes(a, json);
	int end[2];

	format = FORMAT_DETECTED;
	assert_json(json, want);
	assert_int_equal(pipe(end), 0);
	assert_int_equal(write(end[1], text, strlen(text)), strlen(text));
	close(end[1]);
	format = FORMAT_JSON_LINES;
	assert_string_equal(read_paths((const char *[]){arena_printf(a, "/dev/fd/%d", end[0]).p}, 1,
				       str_c(NULL)),
			    want);
	close(end[0]);
}

static void the_items_of_an_array_are_rows(void **state)
{
	use("input: {id: No}");
	assert_array("[{'No':1},{'No':2}]", TWO_ROWS);
	assert_true(is_whole);
	assert_array(BOM
		     "\r\n [\r\n {'No': 1, 'x': '],\\'}\\\\'} ,\n {'x': [[], {}], 'No': 2}\n]\n",
		     TWO_ROWS);
	assert_array("[{'No':1},{'No':2},null,{'No':3,'No':4}]",
		     TWO_ROWS "3|null\n4|{'No':3,'No':4}\n");
	assert_array(" [ ]", "");
	assert_true(is_whole);

	const struct str large = long_line("[{\"x\":\"", 'x', "\"},{\"No\":2}]");

	assert_string_equal(read_files(&large, 1), "1!too_large\n2|{'id':'2','variables':{}}\n");

	/* An item that is too deep is left to the reader of messages, and damages no other. */
	char open[66] = "", close[66] = "";

	memset(open, '[', sizeof(open) - 1);
	memset(close, ']', sizeof(close) - 1);
	assert_array(arena_printf(a, "[{'No':1},{'No':2},%s%s]", open, close).p,
		     arena_printf(a, TWO_ROWS "3|%s%s\n", open, close).p);
}

static void an_envelope_around_the_array_is_removed(void **state)
{
	use("input: {id: No}");
	assert_array("{'tickets':[{'No':1},{'No':2}]}", TWO_ROWS);
	assert_array(
		"{\n'errors':[],'data':{'tags':['a'],'all':[{'No':1},{'No':2}]},\n'count':2}\n",
		TWO_ROWS);
	assert_array("{'tickets':[],'next':null}", "");
	assert_true(is_whole);
	assert_array("{'tickets':[{'No':1}],'users':[{'No':2}]}", "0!refused\n");
	assert_array("{'errors':[{'message':'Not allowed'}]}", "1!missing_field\n");
	assert_false(is_whole);
	/* These are rows that have a list. */
	assert_array("{'notes':[{'No':7}],'No':1}", "1|{'id':'1','variables':{}}\n");
	assert_array("{'notes':[{'No':7}]}\n{'No':2}\n",
		     "1!missing_field\n2|{'id':'2','variables':{}}\n");
	profile = NULL;
	assert_array("{'notes':[{'No':7}]}", "1|{'notes':[{'No':7}]}\n");
}

static void the_list_that_has_the_id_has_the_rows(void **state)
{
	use("input: {id: No, filter: [{column: Status, none_of: [Paid]}]}");
	assert_array("{'Id':'9c1','Status':'OK','Invoices':[{'No':1,'Status':'Open'},{'No':2}]}",
		     TWO_ROWS);
	use("input: {id: No}");
	assert_array("{'id':7,\n'Warnings':[{'a':1}],'data':{'all':[{'No':1},{'No':2}]}}",
		     TWO_ROWS);
	assert_array("{'Id':7,'Invoices':[{'No':1},{'No':2}", "0!refused\n");
	assert_array("{'Id':7,'Invoices':[{'No':1}],'Notes':[{'No':2}]}", "0!refused\n");
	assert_array("{'id':'m','variables':{'all':[{'No':1}]}}",
		     "1|{'id':'m','variables':{'all':[{'No':1}]}}\n");
	/* If both have the id, the other columns decide. */
	use("input: {id: No}, variables: {x: {type: string}}");
	assert_array("{'No':7,'all':[{'No':1,'x':'a'}]}", "1|{'id':'1','variables':{'x':'a'}}\n");
	assert_array("{'No':7,'x':'b','all':[{'No':1,'x':'a'}]}",
		     "1|{'id':'7','variables':{'x':'b'}}\n");
}

static void a_damaged_array_has_no_rows(void **state)
{
	static const char *const damaged[] = {"[",
					      "[{'No':1}",
					      "[{'No':1},",
					      "[{'No':1},{'No':'2]",
					      "[{'No':1},]",
					      "[{'No':1} {'No':2}]",
					      "[{'No':1},{'No':}]",
					      "[{'No':1},{'No':2]}]",
					      "[{'No':1}]]",
					      "[{'No':1}]\n[{'No':2}]",
					      "{'tickets':[{'No':1}]",
					      "{'tickets':[{'No':1}],'count':}"};

	use("input: {id: No}");
	for (size_t i = 0; i < sizeof(damaged) / sizeof(*damaged); i++) {
		assert_array(damaged[i], "0!refused\n");
		assert_false(is_whole);
	}
}

static void an_array_is_filtered_like_any_export(void **state)
{
	use("input: {id: No, filter: [{column: x, empty: true}]}");
	assert_array("[{'No':1},{'No':2},{'No':3,'x':1}]", TWO_ROWS "3!filtered\n");
	assert_array("[{'No':1},{'No':2}]", "0!refused\n");
	assert_array("[]", "");
}

/* ---- what `submit` needs to cancel a job ---- */

static void a_rejected_row_keeps_its_identity(void **state)
{
	use("input: {id: No, source: S, task: T}");
	ASSERT_READ("S,T,No\na,t,1,2\na,t\"t,3\na,t,\n",
		    "2!ragged\n3!stray_quote\n4!missing_field\n");
	assert_string_equal(
		accounts,
		"{id:1,source:a}{id:2,source:t}ragged+1 {id:3,source:a}stray_quote+1 missing_field+1");
	assert_json("{'No':4,'T':[1]}", "1!wrong_type\n");
	assert_string_equal(accounts, "{id:4}wrong_type+1");
	use(INVOICES);
	ASSERT_READ("No,Due,Item\n7,May,Tea\n,,Cups, large\n8,May,Tea\n8,June,Tea\n",
		    "3!ragged\n2!missing_field\n4!conflict\n");
	assert_string_equal(accounts, "ragged+1 {id:7}missing_field+1 {id:8}conflict+2");
}

static bool reads_whole(const char *text)
{
	const struct str file[] = {STR("{\"No\":1}\n"), str_c(with_double_quotes(a, text))};

	read_files(file, 2);
	return is_whole;
}

static void an_empty_set_is_told_from_an_empty_or_broken_input(void **state)
{
	static const char *const whole[] = {
		"No,x\n",   "No,x",	    "No,x\n1\n2,a",	  "No,x\n2,a\n1\n",
		"{'No':1}", "{\n'No':1}\n", "{'No\n{'No':2}\n\n", "{'No':1}\n{'No':1,'No':2}"};
	static const char *const partial[] = {"",
					      " \n\n",
					      "Nr\n",
					      "No,x\n1,'a",
					      "No,x\n1,a\n2",
					      "{'No':1}\n{'No",
					      "{'No':1}\n{'No\n",
					      "\x1F\x8B\x08"};

	use("input: {id: No}");
	for (size_t i = 0; i < sizeof(whole) / sizeof(*whole); i++)
		if (!reads_whole(whole[i]))
			fail_msg("%s", whole[i]);
	for (size_t i = 0; i < sizeof(partial) / sizeof(*partial); i++)
		if (reads_whole(partial[i]))
			fail_msg("%s", partial[i]);
	format = FORMAT_JSON_LINES;
	assert_false(reads_whole("") || reads_whole("\n \n") ||
		     reads_whole("ERROR: no such table\n"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(lines_end_with_lf_crlf_or_the_file),
		T(a_row_over_8_mib_is_an_error_and_the_next_is_read),
		T(the_content_gives_the_format),
		T(a_pipe_is_read_like_a_file),
		T(a_read_error_is_not_an_empty_file),
		T(the_delimiter_is_detected),
		T(a_table_in_a_quoted_cell_does_not_set_the_delimiter),
		T(a_title_is_skipped),
		T(a_header_is_not_taken_for_a_title),
		T(unicode_needs_no_setting_and_overrides_it),
		T(a_malformed_row_is_rejected_individually),
		T(padding_from_spreadsheets_is_ignored),
		T(a_malformed_file_yields_no_jobs),
		T(columns_become_job_members_or_variables),
		T(an_ambiguous_header_is_rejected_if_it_matters),
		T(from_alone_leaves_the_members_to_their_names),
		T(a_profile_that_cites_sources_reads_that_column),
		T(only_what_the_profile_names_is_read),
		T(every_member_can_have_a_column),
		T(a_missing_column_rejects_the_file),
		T(a_source_reads_all_columns_of_its_name),
		T(numbered_sources_keep_their_ids),
		T(no_repeated_column_is_dropped),
		T(an_input_cannot_drop_the_id_by_accident),
		T(any_json_object_is_a_row),
		T(job_messages_stay_valid),
		T(a_wrong_input_is_an_error_of_the_profile),
		T(rows_with_one_id_are_one_job_in_their_order),
		T(text_that_is_wrapped_for_spreadsheets_is_unwrapped),
		T(equal_items_can_be_listed_once),
		T(a_row_without_an_id_continues_the_row_above),
		T(a_job_neither_gains_a_total_nor_loses_an_item),
		T(totals_at_the_end_of_a_file_are_skipped),
		T(totals_and_averages_are_skipped_anywhere),
		T(a_customer_may_be_named_like_a_total),
		T(a_header_may_be_split_over_two_rows),
		T(a_number_that_excel_has_rounded_rejects_its_row),
		T(no_group_is_submitted_in_part),
		T(overlapping_files_do_not_add_up),
		T(a_currency_belongs_to_the_job_unless_it_differs_by_item),
		T(a_huge_group_is_rejected),
		T(the_items_of_an_array_are_rows),
		T(an_envelope_around_the_array_is_removed),
		T(the_list_that_has_the_id_has_the_rows),
		T(a_damaged_array_has_no_rows),
		T(an_array_is_filtered_like_any_export),
		T(a_rejected_row_keeps_its_identity),
		T(an_empty_set_is_told_from_an_empty_or_broken_input),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
