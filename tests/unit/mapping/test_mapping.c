/*
 * tests/unit/mapping/test_mapping.c - unwrapping events, decoding Debezium's values, and mapping
 * them.
 */
#include "common.h"
#include "core/job/variables.h"
#include "golden.h"
#include "mapping/mapping.h"
#include "profile_fixture.h"

#define FRAME "\0\0\0\1\x2c"
#define DECIMAL(scale)                                                                             \
	"'name':'org.apache.kafka.connect.data.Decimal','parameters':{'scale':'" #scale "'}"
#define TIME(name) "'name':'io.debezium.time." #name "'"

static struct arena *a;
static struct mapping mapping;
static struct mapping_input input;
static struct mapping_result result;
static struct err err;

static int set_up(void **state)
{
	static const struct str id = STR("/id");
	static const struct mapped_variable variable = {STR("v"), STR("/v")};

	a = arena_new();
	mapping = (struct mapping){.profile = STR("p"),
				   .source = STR("s"),
				   .id = &id,
				   .n_id = 1,
				   .variable = &variable,
				   .n_variable = 1};
	input = (struct mapping_input){0};
	return 0;
}

static int tear_down(void **state)
{
	arena_free(a);
	return 0;
}

/* Returns the job. Otherwise it returns "skip" or the reason, and adds why to the golden file. */
static const char *map_bytes(struct str value)
{
	input.value = value;
	const enum mapping_verdict verdict = mapping_apply(a, &mapping, &input, &result, &err);

	if (verdict == MAPPING_JOB)
		return result.message.p;
	golden_add_str(value, str_c(err.text));
	return verdict == MAPPING_SKIP ? "skip" : dead_names[result.reason];
}

/* Both functions take ' for ". */
static const char *map(const char *event)
{
	return map_bytes(str_c(with_double_quotes(a, event)));
}

static void assert_has(const char *text, const char *part)
{
	if (!strstr(text, with_double_quotes(a, part)))
		fail_msg("%s lacks %s", text, part);
}

static void a_mapping_may_leave_its_members_to_the_profile(void **state)
{
	const char *job =
		with_double_quotes(a, "{'id':'7','source':'s','profile':'p','language':'de',"
				      "'variables':{'name':'Dana'}}");

	assert_string_equal(
		profile_from_yaml(a,
				  "input: {id: id, language: locale, batch: b}, "
				  "variables: {name: {type: name, from: customer.name}}",
				  &input.profile),
		"");
	mapping.n_id = mapping.n_variable = 0;
#define ROW "{'id':7,'locale':'de','b':'x','customer':{'name':'Dana'}}"
	assert_string_equal(map(ROW), job);
	assert_string_equal(map("{'op':'c','after':" ROW "}"), job);
	assert_string_equal(map("{'specversion':'1.0','id':'e','data':" ROW "}"), job);
	assert_string_equal(map("{'specversion':'1.0','id':'e','data':{}}"), "missing_field");
	assert_string_equal(map("{'op':'d','after':null,'before':" ROW "}"), "skip");

	mapping.variable = &(struct mapped_variable){STR("name"), STR("/b")};
	mapping.n_variable = 1;
	assert_has(map(ROW), "'variables':{'name':'x'}}");
}

static void the_filter_of_the_profile_applies_to_events(void **state)
{
	assert_string_equal(
		profile_from_yaml(a,
				  "input: {id: id, filter: [{column: owed, at_least: 1}, "
				  "{column: status, none_of: [paid]}]}",
				  &input.profile),
		"");
	mapping.n_id = mapping.n_variable = 0;
	assert_string_equal(
		map("{'op':'u','after':{'id':7,'owed':1.234,'status':null}}"),
		with_double_quotes(a, "{'id':'7','source':'s','profile':'p','variables':{}}"));
	assert_string_equal(map("{'op':'u','after':{'id':7,'owed':5,'status':'Paid'}}"), "skip");
	assert_string_equal(map("{'owed':'secret','status':'paid'}"), "skip");
	assert_string_equal(map("{'id':7,'owed':5,'state':'paid'}"), "out_of_range");
	assert_string_equal(map("{'id':7,'owed':'secret','status':'open'}"), "out_of_range");
	assert_has(result.message.p, "'id':'7'");
	assert_false(strstr(result.message.p, "secret") || strstr(err.text, "secret"));
}

static void an_event_has_the_findings_of_a_row(void **state)
{
	assert_string_equal(
		profile_from_yaml(a,
				  "input: {id: id, filter: [{column: paid, empty: true}, "
				  "{column: opted_out, none_of: [yes]}]}",
				  &input.profile),
		"");
	mapping.n_id = mapping.n_variable = 0;
	assert_has(map("{'id':7,'paid':null,'opted_out':false}"), "7");
	assert_false(result.findings.failed || result.findings.opt_out);
	assert_string_equal(map("{'id':7,'paid':'May 1','opted_out':true}"), "skip");
	assert_true(result.findings.failed == 3 && result.findings.opt_out);
	assert_string_equal(map("{'id':7,'paid':null,'opted_out':'#REF!'}"), "out_of_range");
	assert_true(result.findings.is_opt_out_unreadable && !result.findings.opt_out);
	assert_string_equal(map("{'id':7,'paid':'May 1','opted_out':'#REF!'}"), "skip");
	assert_true(result.findings.failed == 1 && result.findings.is_opt_out_unreadable);
}

static void only_mapped_members_reach_the_job(void **state)
{
	mapping.language = STR_OF("/a~1b/0");
	mapping.data_subject = STR_OF("/~0");
	mapping.hold = true;
	input.batch = STR_OF("b");
	assert_string_equal(
		map("{'id':18446744073709551616,'a/b':['de'],'~':7,'v':12.50,'profile':'x','n':1e999}"),
		with_double_quotes(
			a,
			"{'id':'18446744073709551616','source':'s','profile':'p','batch':'b',"
			"'hold':true,'language':'de','data_subject':'7','variables':{'v':12.50}}"));
}

static void an_invalid_event_keeps_what_erasure_needs(void **state)
{
	mapping.data_subject = STR_OF("/who");
	assert_string_equal(map("{'who':'k','v':1}"), "missing_field");
	assert_has(result.message.p, "'data_subject':'k','variables':{'v':1}");
	assert_string_equal(map("{'id':{'secret':1},'who':'k'}"), "wrong_type");
	assert_null(strstr(result.message.p, "secret"));
	assert_string_equal(map("{'id':1,'who':null}"), "missing_field");
	assert_string_equal(map("{'secret':1,'secret':2}"), "duplicate_key");
	assert_null(strstr(err.text, "secret"));
	assert_null(result.message.p);
	assert_string_equal(map("[1]"), "wrong_type");
	mapping.id = &STR_OF("/ids/1");
	assert_string_equal(map("{'ids':[7],'who':'k'}"), "missing_field");
}

static void the_parts_of_an_id_stay_apart(void **state)
{
	mapping.id = (const struct str[]){STR("/a"), STR("/b")};
	mapping.n_id = 2;
	assert_has(map("{'a':'x:y','b':'z'}"), "'id':'x\\\\:y:z'");
	assert_has(map("{'a':'x','b':'y:z'}"), "'id':'x:y\\\\:z'");
	assert_string_equal(map("{'a':'x','b':''}"), "missing_field");
	assert_null(strstr(result.message.p, "\"id\""));
}

static void unwanted_events_are_skipped(void **state)
{
	mapping.filter = (const struct condition[]){{STR("/n"), STR("1")}, {STR("/old"), {0}}};
	mapping.n_filter = 2;
	mapping.since_ms = 1000;
	assert_has(map("{'id':1,'n':1,'old':null}"), "'id':'1'");
	assert_has(map("{'id':1,'n':'1','old':null}"), "'id':'1'");
	assert_string_equal(map("{'n':2}"), "skip");
	assert_string_equal(map("{'n':1,'old':0}"), "skip");
	assert_string_equal(map("{'n':1}"), "skip");
	assert_string_equal(map("{'id':1,'n':1,'old':'__debezium_unavailable_value'}"),
			    "out_of_range");
	assert_string_equal(map_bytes(str_c(NULL)), "skip");
	assert_string_equal(map("{'schema':null,'payload':null}"), "skip");
	mapping.id = &STR_OF("/after/id");
	assert_string_equal(map("{'op':'d','before':{'id':1},'after':null}"), "skip");
	input.timestamp_ms = 999;
	assert_string_equal(map("not JSON"), "skip");
	input.timestamp_ms = 1000;
	assert_string_equal(map("not JSON"), "not_json");
}

static void a_deletion_never_starts_a_job(void **state)
{
	assert_string_equal(map("{'id':1,'__deleted':'true'}"), "skip");
	assert_string_equal(map("{'id':1,'__deleted':true}"), "skip");
	assert_string_equal(map("{'id':1,'__op':'d'}"), "skip");
	assert_string_equal(map("{'id':1,'specversion':'1.0','data':{'__deleted':'true'}}"),
			    "skip");
	assert_has(map("{'id':1,'__deleted':'false','__op':'u','op':'d'}"), "'id':'1'");
	mapping.id = &STR_OF("/before/id");
	assert_string_equal(map("{'op':'d','before':{'id':1},'after':null}"), "skip");
}

static void wrappers_are_removed(void **state)
{
	assert_has(map_bytes(STR_OF(FRAME "{\"id\":1}")), "'id':'1'");
	assert_has(map_bytes(STR_OF(FRAME "{\"schema\":null,\"payload\":{\"id\":1}}")), "'id':'1'");
	assert_has(map("{'schema':{'type':'string'},'payload':'{\\'id\\':1}'}"), "'id':'1'");
	assert_has(map("{'schema':null,'payload':{'id':2},'id':1}"), "'id':'1'");
	assert_string_equal(map("{'schema':{'type':'string'},'payload':'id=1'}"), "not_json");
	assert_string_equal(map_bytes(STR_OF(FRAME "{\"id\":")), "not_json");
	assert_string_equal(map_bytes(STR_OF(FRAME "42")), "not_json");
	assert_string_equal(map_bytes(STR_OF(FRAME "{\xff")), "not_json");
	assert_string_equal(map_bytes(STR_OF(FRAME "\0\n\1x")), "not_json");
	mapping.id = &STR_OF("/column/id");
	assert_has(map("{'column':'{\\'id\\':1}'}"), "'id':'1'");
}

/* The expected values are from Python's datetime and int.to_bytes(). */
static void a_schema_decodes_values(void **state)
{
	static const char *const cases[][3] = {
		{TIME(Date), "20813", "'v':'2026-12-26'}"},
		{TIME(Date), "-1", "'v':'1969-12-31'}"},
		{TIME(Date), "11016", "'v':'2000-02-29'}"},
		{TIME(Date), "-719162", "'v':'0001-01-01'}"},
		{TIME(Date), "2932897", "out_of_range"},
		{TIME(Date), "'x'", "out_of_range"},
		{TIME(Date), "null", "'variables':{}"},
		{TIME(Timestamp), "-1", "'v':'1969-12-31T23:59:59'}"},
		{TIME(MicroTimestamp), "1529507596945104", "'v':'2018-06-20T15:13:16'}"},
		{TIME(MicroTimestamp), "9223372036825200000", "out_of_range"}, /* infinity */
		{TIME(NanoTimestamp), "1529507596945104000", "'v':'2018-06-20T15:13:16'}"},
		{TIME(MicroTime), "34200000000", "'v':'09:30:00'}"},
		{TIME(ZonedTimestamp), "'2026-12-26T09:30:00Z'", "'v':'2026-12-26T09:30:00Z'}"},
		{TIME(MicroDuration), "1", "out_of_range"},
		{"'name':'org.apache.kafka.connect.data.Timestamp'", "0", "T00:00:00Z'}"},
		{DECIMAL(2), "'MDk='", "'v':123.45}"},
		{DECIMAL(2), "'z8c='", "'v':-123.45}"},
		{DECIMAL(2), "'AA=='", "'v':0.00}"},
		{DECIMAL(3), "'/w=='", "'v':-0.001}"},
		{DECIMAL(0), "'AA=='", "'v':0}"},
		{DECIMAL(0), "'AQAAAAAAAAAA'", "'v':18446744073709551616}"},
		{DECIMAL(-2), "'gA=='", "'v':-12800}"},
		{DECIMAL(-2), "'AA=='", "'v':0}"},
		{DECIMAL(2), "12.50", "'v':12.50}"},
		{DECIMAL(2), "'1.5'", "out_of_range"},
		{DECIMAL(x), "'MDk='", "out_of_range"},
		{DECIMAL(0), "'ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff'",
		 "out_of_range"}, /* 108 digits */
		{"'name':'io.debezium.data.VariableScaleDecimal'", "{'scale':2,'value':'AJw='}",
		 "'v':1.56}"},
		{"'type':'bytes'", "'MDk='", "out_of_range"},
		{"'items':{'fields':[{'field':'d'," TIME(Date) "}]}", "[{'d':0},{'d':1}]",
		 "'v':[{'d':'1970-01-01'},{'d':'1970-01-02'}]}"},
		{"'type':'string'", "'__debezium_unavailable_value'", "out_of_range"},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		assert_has(map(arena_printf(a,
					    "{'schema':{'type':'struct','fields':[{'field':'v',%s},"
					    "{'field':'other','type':'bytes'}]},"
					    "'payload':{'id':1,'other':'','v':%s}}",
					    cases[i][0], cases[i][1])
				       .p),
			   cases[i][2]);
}

static void a_declaration_reveals_encoded_values(void **state)
{
	struct declaration v = {.name = STR("v"), .value.type = VARIABLE_DATE};
	const struct profile profile = {.variable = &v, .n_variable = 1};

	input.profile = &profile;
	assert_string_equal(map("{'id':1,'v':20813}"), "wrong_type");
	assert_string_equal(map("{'id':1,'v':1529507596945104}"), "wrong_type");
	assert_string_equal(map("{'id':1,'v':1529507596945,'op':'c','after':{}}"), "wrong_type");
	assert_has(map("{'id':1,'v':1529507596}"), "'v':1529507596}");
	assert_string_equal(map("{'id':1}"), "missing_field");
	v.value.type = VARIABLE_MONEY;
	assert_string_equal(map("{'id':1,'v':'MDk='}"), "wrong_type");
	assert_has(map("{'id':1,'v':'1249'}"), "'v':'1249'}");
}

static void an_ordinary_job_is_decoded_too(void **state)
{
	const struct record record = {
		.value = str_c(with_double_quotes(
			a, "{'schema':{'type':'struct','fields':[{'field':'not_after','name':"
			   "'org.apache.kafka.connect.data.Timestamp'}]},"
			   "'payload':{'id':'1','profile':'p','not_after':86400000}}"))};
	struct job job;

	assert_int_equal(job_read(a, &record, &job, &err), DEAD_NONE);
	assert_string_equal(
		job.payload.p,
		with_double_quotes(a,
				   "{'id':'1','profile':'p','not_after':'1970-01-02T00:00:00Z'}"));
}

/* Returns an event whose /v decodes to 510 kB and @n_pad more bytes. */
static const char *inflating_event(int n_pad)
{
	struct buf decimals = BUF(MESSAGE_BYTES_MAX);

	for (int i = 0; i < 5000; i++)
		buf_puts(&decimals, "'AA==',");
	const struct str event = arena_printf(
		a,
		"{'schema':{'type':'struct','values':{'items':{%s}}},'payload':{'id':1,'v':[%s{'pad':'%*s'}]}}",
		DECIMAL(99), arena_take(a, &decimals).p, n_pad, "");

	return with_double_quotes(a, event.p);
}

static void decoding_cannot_exceed_the_size_of_a_message(void **state)
{
	const char *large = inflating_event(8000000);
	struct job job;

	assert_string_equal(map(large), "out_of_range");
	assert_int_equal(job_read(a, &(struct record){.value = str_c(large)}, &job, &err),
			 DEAD_too_large);
	golden_add("a job that grows when it is decoded", err.text);

	mapping.variable =
		(const struct mapped_variable[]){{STR("a"), STR("/v")}, {STR("b"), STR("/v")}};
	mapping.n_variable = 2;
	assert_string_equal(map(inflating_event(4000000)), "too_large");
}

static void use_sending_profile(const char *more)
{
	static const struct str id = STR("/after/id");
	const struct str yaml = arena_printf(a,
					     "variables: {v: {type: email}}, "
					     "fields: [subject, body], "
					     "send: {from: a@example.com, to: '{{v}}'}, %s",
					     more);
	static const struct mapped_variable variable = {STR("v"), STR("/after/v")};

	assert_string_equal(profile_from_yaml(a, yaml.p, &input.profile), "");
	mapping.topic = "shop.public.orders";
	mapping.is_follow_unset = true;
	mapping.id = &id;
	mapping.variable = &variable;
}

/* Maps @event with the filter `POINTER: x`, or with none if @pointer is NULL. */
static bool is_followed(const char *pointer, const char *event)
{
	struct condition *condition = arena_alloc(a, sizeof(*condition));

	*condition = (struct condition){str_c(pointer), STR("x")};
	mapping.filter = condition;
	mapping.n_filter = pointer != NULL;
	input.value = str_c(event ? with_double_quotes(a, event) : NULL);
	const enum mapping_verdict verdict = mapping_apply(a, &mapping, &input, &result, &err);

	assert_true(result.is_followed || verdict != MAPPING_DELETED);
	return result.is_followed;
}

static void only_changes_of_rows_that_get_emails_are_followed_by_default(void **state)
{
	const char *update = "{'op':'u','after':{'id':7,'v':'b@example.com'}}";
	const char *deletion = "{'op':'d','before':{'id':7},'after':null}";

	use_sending_profile("");
	assert_true(is_followed(NULL, update) && is_followed("/after/status", update));
	assert_true(is_followed("/source/table", update));
	assert_false(is_followed("/op", update) || is_followed("/before/status", update));
	assert_false(is_followed(NULL, "{'after':{'id':7}}") || is_followed(NULL, "{"));
	assert_true(is_followed("/after/status", deletion) && is_followed("/after/status", NULL));
	assert_false(is_followed(NULL, deletion) || is_followed(NULL, NULL));
	assert_false(is_followed("/after/eventType", deletion));

	use_sending_profile("input: {filter: [{column: opted_out, none_of: [yes]}]}");
	assert_false(is_followed(NULL, deletion));
	use_sending_profile("input: {filter: [{column: status, none_of: [paid]}]}");
	assert_true(is_followed(NULL, deletion));

	const struct mapping usual = mapping;

	mapping.topic = "shop.public.email_outbox";
	assert_false(is_followed("/after/status", update));
	mapping.is_follow_unset = false;
	mapping.follow = true;
	assert_true(is_followed(NULL, deletion));
	mapping = usual;
	mapping.is_follow_unset = false;
	assert_false(is_followed(NULL, update));
	mapping = usual;
	mapping.id = &(struct str)STR("/source/lsn");
	assert_false(is_followed(NULL, update));
	mapping = usual;
	mapping.variable = &(struct mapped_variable){STR("v"), STR("/before/v")};
	assert_false(is_followed(NULL, update));
	mapping = usual;
	input.lacks_key = true;
	assert_false(is_followed(NULL, update));
	input.lacks_key = false;
	assert_string_equal(profile_from_yaml(a, "input: {id: id}", &input.profile), "");
	assert_false(is_followed(NULL, update));
}

static const char *mismatch(const char *pointer, const char *columns)
{
	assert_true(
		is_followed(pointer, arena_printf(a, "{'op':'u','after':{'id':7,%s}}", columns).p));
	return result.mismatch.p;
}

static void a_mismatch_is_about_the_state_of_a_row(void **state)
{
	use_sending_profile(
		"input: {filter: [{column: status, none_of: [dunned], marks_sent: true}]}");
	const char *paid = mismatch("/after/status", "'status':'paid'");

	assert_int_equal(strlen(paid), 2 * SHA_BYTES);
	assert_string_equal(mismatch("/after/status", "'status':'paid','note':1"), paid);
	assert_string_not_equal(mismatch("/after/status", "'status':'void'"), paid);
	assert_null(mismatch("/after/status", "'status':'x'"));
	assert_string_equal(mismatch("/after/status", "'status':'dunned'"), "marked");
	assert_string_equal(mismatch("/after/sent_at", "'status':'x','sent_at':1"), "marked");
	mapping.is_follow_unset = false;
	mapping.follow = true;
	assert_null(mismatch("/op", "'status':'x'"));
	assert_null(mismatch("/before/status", "'status':'x'"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_filter_of_the_profile_applies_to_events),
		TEST(an_event_has_the_findings_of_a_row),
		TEST(only_mapped_members_reach_the_job),
		TEST(a_mapping_may_leave_its_members_to_the_profile),
		TEST(an_invalid_event_keeps_what_erasure_needs),
		TEST(the_parts_of_an_id_stay_apart),
		TEST(unwanted_events_are_skipped),
		TEST(a_deletion_never_starts_a_job),
		TEST(only_changes_of_rows_that_get_emails_are_followed_by_default),
		TEST(a_mismatch_is_about_the_state_of_a_row),
		TEST(wrappers_are_removed),
		TEST(a_schema_decodes_values),
		TEST(a_declaration_reveals_encoded_values),
		TEST(an_ordinary_job_is_decoded_too),
		TEST(decoding_cannot_exceed_the_size_of_a_message),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
