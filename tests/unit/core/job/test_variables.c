/*
 * tests/unit/core/job/test_variables.c - declaring variables in a profile, and binding a job to
 * them.
 */
#include "common.h"
#include "core/job/content.h"
#include "core/job/output.h"
#include "core/job/stakes.h"
#include "core/job/standard.h"
#include "core/record/row.h"
#include "golden.h"
#include "profile_fixture.h"

#define EMAIL "email: {type: email, private: true}"
#define MONEY "amount: {type: money, minor_units: true, currency_from: currency}"
#define ITEMS                                                                                      \
	"items: {type: list, items: {name: {type: string}, "                                       \
	"price: {type: money, currency_from: currency}}}"

static struct arena *a;
static const struct profile *profile;
static struct job job;
static struct err err;

static struct str double_quoted(const char *text)
{
	return str_c(with_double_quotes(a, text));
}

static const char *declare(const char *yaml)
{
	return profile_from_yaml(a, yaml, &profile);
}

static void use(const char *yaml)
{
	assert_string_equal(declare(arena_printf(a, "task: Write., %s", yaml).p), "");
}

static enum dead_reason bind_message(struct str message)
{
	assert_int_equal(job_read(a, &(struct record){.value = message}, &job, &err), DEAD_NONE);
	return job_bind(a, &job, profile, &err);
}

/* @members are JSON with ' for ". */
static enum dead_reason bind_members(const char *members)
{
	return bind_message(
		double_quoted(arena_printf(a, "{'id':'1','profile':'p',%s}", members).p));
}

/* Returns what the models see, as "name=value|name=value". */
static const char *public_values(const struct job *of)
{
	struct buf text = BUF(CASE_BYTES_MAX);

	for (int i = 0; i < of->spec.n_variable; i++)
		buf_printf(&text, "%s%s=%.*s", i ? "|" : "",
			   variable_label(&of->spec.variable[i]).p,
			   STR_ARG(of->spec.variable[i].value));
	return arena_take(a, &text).p;
}

static void assert_bound(const char *members, const char *values)
{
	if (bind_members(members) != DEAD_NONE)
		fail_msg("%s: %s", members, err.text);
	assert_string_equal(public_values(&job), values);
}

static void assert_rejected(const char *members, enum dead_reason reason)
{
	const enum dead_reason got = bind_members(members);

	if (got != reason)
		fail_msg("%s: %s: %s", members, got == DEAD_NONE ? "accepted" : dead_names[got],
			 err.text);
	golden_add(members, err.text);
}

/* ---- profiles ---- */

static void an_invalid_declaration_names_its_key(void **state)
{
	static const char *const cases[] = {
		"variables: {a: money}",
		"variables: {a: {type: cash}}",
		"variables: {a: {type: money}}",
		"variables: {a: {type: datetime}}",
		"variables: {a: {type: name, currency: EUR}}",
		"variables: {a: {type: name, privat: true}}",
		"variables: {a: {type: list}}",
		"variables: {a: {type: url, items: {type: url}}}",
		"variables: {a: {type: list, format: x, items: {type: url}}}",
		"variables: {a: {type: list, items: {type: list, items: {type: url}}}}",
		"variables: {\"a[0]\": {type: url}}",
		"variables: {a: {type: url}, A: {type: url}}",
		"variables: {a: {type: url}, a.b: {type: url}}",
		"variables: {task: {type: string}}",
		"fields: [body], variables: {body: {type: string}}",
		"variables: {currency: {type: date}, " MONEY "}",
		"variables: {" EMAIL "}, checks: [{type: must_include, variables: [email]}]",
		"variables: {" MONEY "}, checks: [{type: forbidden, variables: [amont]}]",
		"variables: {" MONEY "}, checks: [{type: forbidden, variables: [currency]}]",
		"variables: {" ITEMS "}, data_subject: items.name",
		"variables: {" EMAIL "}, stakes_rules: [{variable: x, one_of: [y], stakes: high}]",
		"stakes_rules: [{field: x, one_of: [y], stakes: high}]",
		"data_subject: email",
		"language: Klingonese",
		"variables: {a: {type: string, min: 1}}",
		"variables: {a: {type: number, min: \"1,000\"}}",
		"variables: {a: {type: number, min: 1, default: 0}}",
		"variables: {a: {type: date, default: soon}}",
		"variables: {a: {type: boolean}}, stakes_rules: [{variable: a, one_of: [yes], "
		"stakes: high}]",
		"arms: [{name: a, share: 1}, {name: b, share: 1, variables: {" EMAIL "}}]",
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		golden_add(cases[i], declare(cases[i]));
}

static void categories_and_check_names_have_defaults(void **state)
{
	static const char *const names[] = {"grounding",   "words-subject", "words-body", "words",
					    "forbidden-1", "forbidden-2",   "json-1",	  "json"};

	use("fields: [subject, body], checks: [{type: grounding, field: body},"
	    "{type: words, field: subject, max: 9}, {type: words, field: body, max: 9},"
	    "{type: words, max: 9}, {type: forbidden, terms: [a]}, {type: forbidden, terms: [b]},"
	    "{type: json}, {name: json, type: markdown}]");
	for (int i = 0; i < profile->n_check; i++)
		assert_string_equal(profile->check[i].name.p, names[i]);
	assert_non_null(str_row(STR_OF("spelling"), profile->category, profile->n_category));
	assert_bound("'checks':[{'type':'words','max':5}]", "");
	assert_string_equal(job.spec.check[0].name.p, "job-words");
}

/* ---- binding ---- */

static void the_task_and_the_language_have_defaults(void **state)
{
	use("language: de-CH");
	assert_bound("'task':'NULL'", "");
	assert_string_equal(job.spec.task.p, "Write.");
	assert_true(str_is(job.spec.locale, "de-CH"));
	assert_bound("'task':'Own.','language':'ja'", "");
	assert_string_equal(job.spec.task.p, "Own.");
	assert_int_equal(job.spec.language, LANG_JA);

	assert_string_equal(declare("mode: critic_refiner"), "");
	assert_rejected("'task':' '", DEAD_missing_field);
	assert_bound("'draft':'Hello.'", "");
}

static void a_string_takes_an_object_as_its_json_text(void **state)
{
	uint8_t of_object[SHA_BYTES], of_text[SHA_BYTES];

	use("variables: {spec: {type: string}}");
	assert_int_equal(bind_members("'variables':{'spec':{'kg':[1.50],'nuts':'None'}}"),
			 DEAD_NONE);
	assert_string_equal(public_values(&job), "spec={\"kg\":[1.50],\"nuts\":\"None\"}");
	content_sha(job.payload, of_object);
	assert_int_equal(
		bind_members("'variables':{'spec':'{\\'kg\\':[1.50],\\'nuts\\':\\'None\\'}'}"),
		DEAD_NONE);
	content_sha(job.payload, of_text);
	assert_memory_equal(of_object, of_text, SHA_BYTES);

	use("variables: {who: {type: string}}, data_subject: who");
	assert_int_equal(bind_members("'variables':{'who':{'no':7}}"), DEAD_wrong_type);
}

static void without_declarations_every_leaf_is_a_string(void **state)
{
	use("mode: critic_refiner");
	assert_bound("'variables':{'a':1.50,'b':{'c':[true,null,{'d':'x'}]},'e':'[1]','f':[]}",
		     "a=1.50|b.c[0]=true|b.c[2].d=x|e=[1]");
	assert_false(job.is_payload_rewritten);
	assert_rejected("'variables':{'a':[[[[[[[[[1]]]]]]]]]}", DEAD_out_of_range);
	assert_rejected(arena_printf(a, "'variables':{'%0300d':[1]}", 0).p, DEAD_out_of_range);
}

static void declared_values_are_formatted_in_the_declared_order(void **state)
{
	use("variables: {" MONEY ", " EMAIL ", address.city: {type: string},"
	    "note: {type: string, optional: true}}");
	assert_bound("'variables':{'address':{'city':'Ulm'},'email':'a@b.com','currency':'USD',"
		     "'Amount':4900,'note':'NULL'}",
		     "amount=$49.00|address.city=Ulm");
	assert_string_equal(job.variable[0].original.p, "4900");
	assert_true(variable_is_private(&job.variable[1]));
	assert_bound("'literal':['note=NA'],'variables':{'address.city':'Ulm','email':'a@b.com',"
		     "'currency':'USD','AMOUNT':1,'amount':2,'note':'NA'}",
		     "amount=$0.02|address.city=Ulm|note=NA");
	assert_string_equal(job.ignored[0].p, "AMOUNT");
}

static void a_list_is_an_array_or_json_text(void **state)
{
	static const char values[] = "items[0].name=Desk|items[0].price=$249.00|items[1].name=Lamp|"
				     "items[1].price=€9.50|sizes[0]=20%";
	uint8_t from_array[SHA_BYTES], from_text[SHA_BYTES];

	use("variables: {" ITEMS ", sizes: {type: list, optional: true, items: {type: percent}}}");
	assert_bound(
		"'variables':{'currency':'USD','sizes':[20],'items':[{'name':'Desk','price':249},"
		"{'name':'Lamp','price':9.50,'currency':'EUR'}]}",
		values);
	assert_false(job.is_payload_rewritten);
	content_sha(job.payload, from_array);
	assert_bound(
		"'variables':{'currency':'USD','sizes':'[20]','items':'[{\\'name\\':\\'Desk\\',"
		"\\'price\\':249,\\'cost\\':3},{\\'name\\':\\'Lamp\\',\\'price\\':9.50,"
		"\\'currency\\':\\'EUR\\',\\'cost\\':4}]'}",
		values);
	assert_int_equal(job.n_ignored, 1);
	assert_string_equal(job.ignored[0].p, "items.cost");
	content_sha(job.payload, from_text);
	assert_memory_equal(from_array, from_text, SHA_BYTES);
	assert_bound(
		"'variables':{'currency':'USD','sizes':'NULL','items':[{'name':'a','price':1}]}",
		"items[0].name=a|items[0].price=$1.00");
	content_sha(job.payload, from_text);
	assert_memory_not_equal(from_array, from_text, SHA_BYTES);
}

/* Binds a job, loads it as a worker would, and checks that its stored message is the one sent. */
static void assert_stored_unchanged(const char *members, const char *values)
{
	struct job loaded;

	assert_bound(members, values);
	assert_false(job.is_payload_rewritten);
	const struct job_row row = {.id = job.id,
				    .payload = job.payload,
				    .formatted_values = variables_formatted_json(a, &job)};

	assert_true(job_load(a, &row, profile, &loaded, &err));
	assert_string_equal(public_values(&loaded), values);
}

static void a_default_replaces_a_missing_value(void **state)
{
	use("variables: {who: {type: name, default: there}, currency: {type: string, default: EUR},"
	    "fee: {type: money, currency_from: currency, default: 0}, vip: {type: boolean, default: no},"
	    "items: {type: list, optional: true, items: {n: {type: number, default: 1}}}},"
	    "template: {text: \"Hi {{who}}, {{text}}\"}");
	assert_stored_unchanged(
		"'variables':{'who':'N/A','items':[{'n':2},{}]}",
		"who=there|currency=EUR|fee=€0.00|vip=false|items[0].n=2|items[1].n=1");
	assert_str(output_frame(a, profile, &job, STR_OF("text")).before, "Hi there, ");
	assert_stored_unchanged("'variables':{'who':'Al','currency':'USD','fee':5,'vip':'Yes'}",
				"who=Al|currency=USD|fee=$5.00|vip=true");
}

static void a_cell_may_hold_a_list_of_addresses(void **state)
{
	use("data_subject: to, variables: {to: {type: list, items: {type: email}}}");
	assert_stored_unchanged("'variables':{'to':'a@b.co'}", "to[0]=a@b.co");
	assert_stored_unchanged("'variables':{'to':' a@b.co, c@d.co;e@f.co; '}",
				"to[0]=a@b.co|to[1]=c@d.co|to[2]=e@f.co");
	assert_str(job.data_subject, "a@b.co");
	assert_bound("'variables':{'to':'[\\'c@d.co\\',\\'a@b.co\\']'}",
		     "to[0]=c@d.co|to[1]=a@b.co");
	assert_str(job.data_subject, "c@d.co");
	assert_rejected("'variables':{'to':'a@b.co, nobody'}", DEAD_out_of_range);
	assert_rejected("'variables':{'to':';'}", DEAD_missing_field);

	use("variables: {to: {type: list, private: true, items: {type: email}}, n: {type: string}}");
	assert_bound("'variables':{'to':'a@b.co, c@d.co','n':'cc c@d.co'}", "n=cc [redacted]");
}

/* Returns how many of the profile's checks fail @text for good. */
static int count_failures(const char *text, enum derived_policy derived)
{
	struct checked checked = {.text = str_c(text), .scratch = a, .derived = derived};
	struct check_result result;
	int n = 0;

	for (int i = 0; i < profile->n_check; i++) {
		check_run(a, &profile->check[i], &job.spec, &checked, &result);
		n += result.status == CHECK_FAILED && !result.unsure;
	}
	return n;
}

static bool passes(const char *text)
{
	return count_failures(text, DERIVED_FAILS) == 0;
}

static void an_optional_value_is_required_only_if_the_job_has_it(void **state)
{
	use("variables: {po: {type: string, optional: true}, vip: {type: boolean}},"
	    "checks: [{type: must_include, variables: [po, vip]}]");
	assert_bound("'variables':{'vip':true}", "vip=true");
	assert_true(passes("Hello."));
	assert_bound("'variables':{'po':'PO-7','vip':0}", "po=PO-7|vip=false");
	assert_false(passes("Hello."));
	assert_true(passes("Your order PO-7."));
}

static void a_changed_sign_or_currency_is_not_a_copy(void **state)
{
	static const struct {
		const char *language, *amount, *currency, *copied, *changed;
	} cases[] = {
		{"en", "-588", "USD", "Your balance is −$588.", "You have a credit of $588.00."},
		{"en", "-588", "USD", "Balance:\n-$588.00", "$588.00 is still unpaid."},
		{"en", "588", "USD", "Total - $588.00", "Your balance is -$588.00."},
		{"en", "588", "CAD", "Please pay $588 CAD.", "Please pay $588.00."},
		{"en", "588", "USD", "It is $588.00 all told.", "Please pay $588.00 EUR."},
		{"en-CA", "588", "USD", "Please pay US$588.", "Please pay 588 dollars."},
		{"de", "-588", "EUR", "Saldo: -588,00 €", "Offen sind 588,00 €."},
		{"de-CH", "-588", "CHF", "Saldo: CHF-588.00", "Offen sind CHF 588.00."},
		{"nl", "-588", "EUR", "Saldo: € -588,00", "Betaal € 588,00."},
		{"sv", "588", "NOK", "Betala 588 NOK.", "Betala 588 kr."},
		{"ja", "-588", "JPY", "残高は-￥588です。", "588円をお支払いください。"},
	};

	use("variables: {amount: {type: money, currency_from: currency}},"
	    "checks: [{type: must_include, variables: [amount]}, {type: grounding}]");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_int_equal(
			bind_members(
				arena_printf(
					a,
					"'language':'%s','variables':{'amount':%s,'currency':'%s'}",
					cases[i].language, cases[i].amount, cases[i].currency)
					.p),
			DEAD_NONE);
		if (!passes(cases[i].copied) || !passes(job.variable[0].typed.value.p))
			fail_msg("not a copy: %s", cases[i].copied);
		if (count_failures(cases[i].changed, DERIVED_FAILS) != 2 ||
		    count_failures(cases[i].changed, DERIVED_TO_CRITIC) != 0)
			fail_msg("not left to the critic by both checks: %s", cases[i].changed);
	}
}

static void a_name_with_a_domain_is_written_and_reviewed(void **state)
{
	use("variables: {who: {type: name}, boss: {type: name, private: true, default: Al}},"
	    "template: {text: \"To {{boss}}, {{who}}: {{text}}\"}, checks: [{type: grounding},"
	    "{type: must_include, variables: [who]}, {type: urls, from_job: true}]");
	assert_bound("'variables':{'who':'Shoply Ltd'}", "who=Shoply Ltd");
	assert_int_equal(job.stakes, STAKES_NORMAL);
	assert_bound("'variables':{'who':'Al','boss':'Booking.com B.V.'}", "who=Al");
	assert_int_equal(job.stakes, STAKES_HIGH);
	assert_bound("'variables':{'who':'Mül\u00ADler\u200E'}", "who=Müller");
	assert_int_equal(job.stakes, STAKES_NORMAL);
	assert_bound("'variables':{'who':'Acme Ltd (10042871)'}", "who=Acme Ltd (10042871)");
	assert_int_equal(job.stakes, STAKES_HIGH);
	assert_bound("'variables':{'who':'Shoply.com Ltd'}", "who=Shoply.com Ltd");
	assert_int_equal(job.stakes, STAKES_HIGH);
	assert_true(passes("Dear Shoply.com Ltd, hello."));
	assert_int_equal(count_failures("Shoply.com Ltd, see shoply.com/pay.", DERIVED_FAILS), 2);
	assert_int_equal(count_failures("Shoply.com Ltd, see https://shoply.com.", DERIVED_FAILS),
			 2);

	use("variables: {who: {type: name}}, template: {text: \"{{text}} https://{{who}}/pay\"}");
	assert_rejected("'variables':{'who':'evil.com'}", DEAD_out_of_range);
}

static void a_draft_that_copies_a_domain_is_reviewed(void **state)
{
	const struct answer copy = {.text = STR("We renewed example.org.")};
	const struct answer other = {.text = STR("We renewed your domain.")};

	use("variables: {item: {type: string}}, checks: [{type: grounding}, {type: urls}]");
	assert_bound("'variables':{'item':'Renew example.org'}", "item=Renew example.org");
	assert_true(passes(copy.text.p));
	assert_int_equal(stakes_of_draft(&job, profile, &copy), STAKES_HIGH);
	assert_int_equal(stakes_of_draft(&job, profile, &other), STAKES_NORMAL);
	assert_int_equal(count_failures("See example.org/pay.", DERIVED_FAILS), 2);
	assert_bound("'variables':{'item':'example.org/pay'}", "item=example.org/pay");
	assert_int_equal(count_failures(copy.text.p, DERIVED_FAILS), 2);
}

static void a_template_drops_no_required_value(void **state)
{
	use("variables: {firm: {type: name, optional: true}, link: {type: url}, items: {type: list, "
	    "optional: true, items: {what: {type: string}, size: {type: string, optional: true}}}},"
	    "template: {text: \"{{text}}\\n{{items.what}} {{items.size}}\\nFor {{firm}}. Stop: {{link}}\"}");
	assert_bound("'variables':{'firm':'Acme','link':'https://a.com'}",
		     "firm=Acme|link=https://a.com");
	assert_rejected("'variables':{'link':'https://a.com'}", DEAD_missing_field);
	assert_rejected(
		"'variables':{'firm':'Acme','link':'https://a.com','items':[{'what':'Tea'}]}",
		DEAD_missing_field);

	use("variables: {who: {type: name}, title: {type: string, default: ''}, gift: {type: string, optional: true}},"
	    "template: {text: \"Dear {{who}}{{title}}, {{text}}\\n{{gift}} for {{who}}\"}");
	assert_stored_unchanged("'variables':{'who':'Al'}", "who=Al|title=");
	assert_str(output_frame(a, profile, &job, STR_OF("text")).before, "Dear Al, ");
}

static void a_variable_must_fit_the_limits_like_a_source(void **state)
{
	use("variables: {notes: {type: string, optional: true}, log: {type: string, private: true, optional: true}}");
	assert_int_equal(bind_members(arena_printf(a, "'variables':{'notes':'%060000d'}", 0).p),
			 DEAD_out_of_range);
	golden_add("a variable of 60 KB", err.text);
	assert_int_equal(bind_members(arena_printf(a, "'variables':{'notes':'%06000d'}", 0).p),
			 DEAD_NONE);
	assert_bound(arena_printf(a, "'variables':{'log':'%060000d'}", 0).p, "");
}

static void an_invalid_value_is_rejected_with_its_name(void **state)
{
	use("variables: {" MONEY "}");
	assert_rejected("'variables':{'amuont':1}", DEAD_missing_field);
	assert_rejected("'variables':{'amount':'#N/A'}", DEAD_missing_field);
	assert_rejected("'variables':{'amount':1}", DEAD_missing_field);
	assert_rejected("'variables':{'amount':'lots','currency':'EUR'}", DEAD_out_of_range);
	assert_rejected("'variables':{'amount':[1]}", DEAD_wrong_type);

	use("variables: {" ITEMS "}");
	assert_rejected("'variables':{'items':[]}", DEAD_missing_field);
	assert_rejected("'variables':{'items':'a, b'}", DEAD_wrong_type);
	assert_rejected("'variables':{'items':[1]}", DEAD_wrong_type);
	assert_rejected("'variables':{'items':[{'name':'a','prise':1}]}", DEAD_missing_field);
	/* Stored as an array, this number would make the payload unreadable. */
	assert_rejected("'variables':{'items':'[{\\'name\\':1e999}]'}", DEAD_out_of_range);

	use("data_subject: who, variables: {who: {type: string}}");
	assert_rejected(arena_printf(a, "'variables':{'who':'%0257d'}", 0).p, DEAD_out_of_range);
	assert_rejected("'variables':{'who':'x'},'checks':[{'type':'json','field':'body'}]",
			DEAD_out_of_range);
}

static void a_json_number_has_a_decimal_point_under_every_format(void **state)
{
	use("variables: {plain: {type: number}, german: {type: number, format: '1.234,56'}}");
	assert_int_equal(bind_members("'variables':{'plain':1.249,'german':1.249}"), DEAD_NONE);
	assert_string_equal(job.variable[0].typed.exact.p, "1.249");
	assert_string_equal(job.variable[1].typed.exact.p, "1.249");
	assert_rejected("'variables':{'plain':'1.249','german':1}", DEAD_out_of_range);
}

static void the_number_of_variables_is_limited(void **state)
{
	struct buf text = BUF(CASE_BYTES_MAX);

	use("variables: {sizes: {type: list, items: {type: number}}}");
	for (int i = 0; i < JOB_VARIABLES_MAX; i++)
		buf_puts(&text, "1,");
	assert_rejected(arena_printf(a, "'variables':{'sizes':[%s1]}", text.p).p,
			DEAD_out_of_range);

	buf_clear(&text);
	for (int i = 0; i <= DECLARATIONS_MAX / 2; i++)
		buf_printf(&text, "a%d: {type: money, currency_from: c%d},", i, i);
	golden_add("101 amounts, each with its own currency column",
		   declare(arena_printf(a, "variables: {%s}", text.p).p));
	buf_release(&text);
}

static void undeclared_variables_leave_the_payload(void **state)
{
	use("data_subject: email, variables: {" EMAIL ", n: {type: string}}");
	assert_int_equal(bind_message(double_quoted(
				 "{'specversion':'1.0','id':'1','data':{'profile':'p','variables':"
				 "{'n':12345678901234567890.50,'ssn':'078','email':' a@b.com'}}}")),
			 DEAD_NONE);
	assert_string_equal(job.payload.p,
			    double_quoted("{'specversion':'1.0','id':'1','data':{'variables':"
					  "{'email':' a@b.com','n':12345678901234567890.50},"
					  "'profile':'p'}}")
				    .p);
	assert_string_equal(job.data_subject.p, "a@b.com");
	assert_bound("'data_subject':7,'variables':{'n':1,'email':'a@b.com'}", "n=1");
	assert_string_equal(job.data_subject.p, "7");
}

static void stakes_rules_match_original_and_private_values(void **state)
{
	use("variables: {rate: {type: percent}, items: {type: list, private: true, "
	    "items: {kind: {type: string}}}}, stakes_rules: [{variable: rate, one_of: [50], "
	    "stakes: high}, {variable: items.kind, one_of: [court], stakes: high}]");
	assert_bound("'variables':{'rate':5,'items':[{'kind':'a'}]}", "rate=5%");
	assert_int_equal(job.stakes, STAKES_NORMAL);
	assert_bound("'variables':{'rate':50,'items':[{'kind':'a'}]}", "rate=50%");
	assert_int_equal(job.stakes, STAKES_HIGH);
	assert_bound("'variables':{'rate':5,'items':[{'kind':'a'},{'kind':'Court'}]}", "rate=5%");
	assert_string_equal(job.stakes_source.p, "stakes_rules[1] items.kind");
}

static void a_stakes_rule_matches_every_spelling_of_a_boolean(void **state)
{
	use("variables: {vip: {type: boolean}}, "
	    "stakes_rules: [{variable: vip, one_of: [true], stakes: high}]");
	assert_bound("'variables':{'vip':'Y'}", "vip=true");
	assert_int_equal(job.stakes, STAKES_HIGH);
	assert_bound("'variables':{'vip':'N'}", "vip=false");
	assert_int_equal(job.stakes, STAKES_NORMAL);
}

static void none_of_matches_an_item_without_the_member(void **state)
{
	use("variables: {items: {type: list, items: {name: {type: string}, kind: {type: string, "
	    "optional: true}}}}, stakes_rules: [{variable: items.kind, none_of: [a, NA], "
	    "stakes: high}]");
	bind_members("'variables':{'items':[{'name':'x','kind':'a'},{'name':'y','kind':'NA'}]}");
	assert_int_equal(job.stakes, STAKES_NORMAL);
	bind_members("'variables':{'items':[{'name':'x','kind':'a'},{'name':'y'}]}");
	assert_int_equal(job.stakes, STAKES_HIGH);
}

static void a_required_value_must_pass_the_hard_checks(void **state)
{
	use("fields: [subject, body], checks: [{type: must_include, field: body, variables: [who]},"
	    "{type: plain_text}, {type: no_placeholders}, {type: words, max: 1},"
	    "{type: forbidden, field: subject, terms: [bank]},"
	    "{type: forbidden, terms: [trust], hard: false}, {type: forbidden, terms: [free]}]");
	assert_int_equal(bind_message(STR_OF("{\"id\":1,\"profile\":\"p\",\"variables\":"
					     "{\"who\":\"O&#39;Brien\"}}")),
			 DEAD_out_of_range);
	golden_add("who: O&#39;Brien", err.text);
	assert_bound("'variables':{'who':'XXX-Large'}", "who=XXX-Large");
	assert_rejected("'variables':{'who':'Al Free'}", DEAD_out_of_range);
	assert_bound("'variables':{'who':'# 1 Trust Bank','other':'<b>'}",
		     "who=# 1 Trust Bank|other=<b>");

	use("variables: {items: {type: list, items: {name: {type: string}}}}, "
	    "checks: [{type: must_include, variables: [items]}, {type: plain_text}]");
	assert_int_equal(bind_members("'variables':{'items':[{'name':'Tea'}]}"), DEAD_NONE);
	assert_rejected("'variables':{'items':[{'name':'Tea'},{'name':'a<br>b'}]}",
			DEAD_out_of_range);
}

static void a_value_in_a_template_must_pass_the_hard_checks(void **state)
{
	use("variables: {who: {type: string, private: true}, other: {type: string}},"
	    "template: {text: \"Dear {{who}}, {{text}}\"}, checks: [{type: plain_text}]");
	assert_bound("'variables':{'who':'R&amp;D','other':'x'}", "other=x");
	assert_int_equal(job.stakes, STAKES_HIGH);
	assert_bound("'variables':{'who':'R&D','other':'R&amp;D'}", "other=R&amp;D");
	assert_int_equal(job.stakes, STAKES_NORMAL);

	use("template: {text: \"{{who}}, {{text}}\"},"
	    "checks: [{type: plain_text, overridable: false}]");
	assert_rejected("'variables':{'who':'R&amp;D'}", DEAD_out_of_range);
	assert_null(strstr(err.text, "amp"));
}

/* ---- privacy ---- */

#define PRIVATE_PROFILE                                                                            \
	"variables: {" EMAIL ", tier: {type: string, private: true}, note: {type: string, "        \
	"optional: true}, link: {type: url, optional: true}}"
#define PRIVATE_VALUES "'email':'a@b.co','tier':'gold'"

static void a_repeated_private_value_is_masked(void **state)
{
	use(PRIVATE_PROFILE);
	assert_bound(
		"'task':'Write to A@B.co, a gold member.','constraints':['Not a@b.co.'],"
		"'sources':[{'id':'s','text':'a@b.coa@b.co!','title':'To a@b.co'}],'draft':'Hi.',"
		"'issues':['Say a@b.co'],'variables':{" PRIVATE_VALUES ",'note':'cc a@b.co'}",
		"note=cc [redacted]");
	assert_string_equal(job.spec.task.p, "Write to [redacted], a gold member.");
	assert_string_equal(job.spec.constraint[0].p, "Not [redacted].");
	assert_string_equal(job.spec.sources[0].text.p, "[redacted]!");
	assert_string_equal(job.spec.sources[0].title.p, "To [redacted]");
	assert_string_equal(job.issue[0].suggestion.p, "Say [redacted]");
	assert_string_equal(job.variable[2].typed.value.p, "cc a@b.co"); /* for templates */
}

static void a_private_value_is_masked_in_any_case_and_form(void **state)
{
	static const char *const spellings[] = {"MÜLLEROVÁ", "Mu\u0308llerova\u0301",
						"Ｍüｌｌｅｒｏｖá", "Mül\u00ADle\u200Brová"};

	use("variables: {who: {type: name, private: true}, note: {type: string}}");
	for (size_t i = 0; i < sizeof(spellings) / sizeof(*spellings); i++) {
		assert_bound(
			arena_printf(a,
				     "'variables':{'who':'Müllerová','note':'Straße ﬁ\\r\\n%s様'}",
				     spellings[i])
				.p,
			"note=Straße ﬁ\r\n[redacted]様");
		assert_rejected(
			arena_printf(a,
				     "'draft':'Hi %s','variables':{'who':'Müllerová','note':'x'}",
				     spellings[i])
				.p,
			DEAD_out_of_range);
	}
	assert_bound("'variables':{'who':'Jo Weißgerber','note':'JO WEISSGERBER!'}",
		     "note=[redacted]!");
	/* The accent joins its letter only after folding, so the positions are lost. */
	assert_bound("'variables':{'who':'Müllerová','note':'x'},"
		     "'sources':[{'id':'s','text':'To Mu\u200B\u0308llerová, now'}]",
		     "note=x");
	assert_str(job.spec.sources[0].text, "To [redacted]");
}

static void a_short_code_or_name_is_masked_as_a_whole_word(void **state)
{
	/* The type and the value of the private variable, a note, and what models see of it. */
	static const char *const cases[][4] = {
		{"string", "482193", "PIN 482193, or PIN482193.",
		 "PIN [redacted], or PIN[redacted]."},
		{"string", "4821", "番号は４８２１です", "番号は[redacted]です"},
		{"string", "x7Kp", "Use X7KP", "Use [redacted]"},
		{"number", "85000", "85000 or $85,000", "[redacted] or $[redacted]"},
		{"name", "Li Wei", "Ask Li Wei’s team", "Ask [redacted]’s team"},
		{"name", "佐藤", "佐藤様へ", "[redacted]様へ"},
		{"name", "Bill", "Bill got a bill. Billing", "[redacted] got a bill. Billing"},
		{"string", "2027", "12027, 2027.50, 1.2027 and 2027-03-04", nullptr},
		{"string", "Gold", "Gold ring", nullptr},
		{"number", "42", "Size 42", nullptr},
		{"name", "A", "A note", nullptr},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *const *c = cases[i];

		use(arena_printf(a, "variables: {x: {type: %s, private: true}, n: {type: string}}",
				 c[0])
			    .p);
		assert_bound(arena_printf(a, "'variables':{'x':'%s','n':'%s'}", c[1], c[2]).p,
			     arena_printf(a, "n=%s", c[3] ? c[3] : c[2]).p);
		assert_int_equal(variables_occur_in(&job, str_c(c[2])), c[3] != nullptr);
	}
}

static void a_public_name_shows_no_private_value_but_a_name(void **state)
{
	use("variables: {x: {type: string, private: true}, who: {type: name}}");
	assert_bound("'variables':{'x':'Bad payer','who':'Al (bad payer)'}", "who=Al ([redacted])");

	use("variables: {x: {type: name, private: true}, who: {type: name}}");
	assert_bound("'variables':{'x':'Lee','who':'Lee Chen'},'draft':'Dear Lee'", "who=Lee Chen");
	assert_int_equal(bind_members("'variables':{'x':'Lee','who':'Leena'},'draft':'Dear Lee'"),
			 DEAD_out_of_range);
}

static void a_private_link_is_masked_in_other_spellings(void **state)
{
	use("variables: {pay: {type: url, private: true}, note: {type: string}}");
	assert_bound("'variables':{'pay':'https://x.com/i/7/','note':'at x.com/i/7, on x.com'}",
		     "note=at [redacted], on x.com");
	assert_bound("'variables':{'pay':'https://x.com/7','note':'?to=https%3A%2F%2Fx.com%2F7'}",
		     "note=?to=[redacted]");
	assert_bound("'variables':{'pay':'https://x.com/','note':'help@x.com'}", "note=help@x.com");
}

static bool has_defect(struct str text)
{
	struct answer draft;

	answer_join(a, profile, &text, &draft);
	return output_find_defect(a, profile, &job, &draft).field.p;
}

static void a_standard_text_cannot_hide_the_mask_in_a_link(void **state)
{
	use("variables: {who: {type: name, private: true}, note: {type: string}},"
	    "standard_text: {draft: {text: \"See https://a.com/?q={{note}}\"}}");
	assert_bound("'variables':{'who':'Müllerová','note':'a b'}", "note=a b");
	assert_str(standard_fill(a, &job, profile), STANDARD_USED);
	assert_str(job.standard_text->text, "See https://a.com/?q=a%20b");
	assert_bound("'variables':{'who':'Müllerová','note':'Müllerová'}", "note=[redacted]");
	assert_str(standard_fill(a, &job, profile), "value:");
}

static void a_draft_must_not_copy_the_mask(void **state)
{
	use(PRIVATE_PROFILE);
	assert_bound("'variables':{" PRIVATE_VALUES ",'note':'cc a@b.co'}", "note=cc [redacted]");
	assert_true(has_defect(STR_OF("We wrote to [redacted].")));
	assert_false(has_defect(STR_OF("We wrote to you.")));
	/* Here it is the job's own word. */
	assert_bound("'variables':{" PRIVATE_VALUES ",'note':'[redacted]'}", "note=[redacted]");
	assert_false(has_defect(STR_OF("The report says [redacted].")));
}

static void a_private_value_that_cannot_be_masked_is_rejected(void **state)
{
	static const char *const cases[] = {
		"},'draft':'Write to a@b.co'",
		",'link':'https://x.com/?to=a@b.co'}",
		",'link':'https://x.com/?to=a%40b.co'}",
		"},'sources':[{'id':'a@b.co','text':''}]",
		"},'checks':[{'type':'forbidden','terms':['a@b.co']}]",
		"},'checks':[{'type':'must_include','variables':['email']}]",
		"},'checks':[{'type':'must_include','variables':['EMAIL']}]",
		",'note':'cc a@b.co'},'checks':[{'type':'must_include','variables':['note']}]",
	};

	use(PRIVATE_PROFILE);
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_rejected(arena_printf(a, "'variables':{" PRIVATE_VALUES "%s", cases[i]).p,
				DEAD_out_of_range);
		assert_null(strstr(err.text, "a@b.co"));
	}
}

static void the_search_for_private_values_is_bounded(void **state)
{
	struct buf codes = BUF(CASE_BYTES_MAX);

	use("variables: {codes: {type: list, private: true, items: {type: string}}}");
	for (int i = 0; i < JOB_VARIABLES_MAX; i++)
		buf_printf(&codes, "%s'%010d'", i ? "," : "", i);
	assert_rejected(
		arena_printf(a, "'task':'%0500000d','variables':{'codes':[%s]}", 0, codes.p).p,
		DEAD_too_large);
	buf_release(&codes);
}

static void another_profile_may_expose_a_private_value(void **state)
{
	static const char members[] = "'task':'Write to a@b.co','variables':{" PRIVATE_VALUES "}";
	static const char *const cases[][2] = {
		{"variables: {" EMAIL "}", ""},
		{"variables: {" EMAIL ", Tier: {type: string}}", "tier"},
		{"variables: {tier: {type: string, private: true}}",
		 "email"}, /* through the task */
		{"mode: critic_refiner", "email"},
	};

	use(PRIVATE_PROFILE);
	assert_bound(members, "");
	const struct job before = job;

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		use(cases[i][0]);
		assert_int_equal(bind_members(members), DEAD_NONE);
		assert_true(str_is(variables_exposed(&before, &job), cases[i][1]));
	}
}

static void a_value_is_exposed_wherever_it_was_masked(void **state)
{
	static const char *const places[] = {"'constraints':['Not a@b.co']",
					     "'sources':[{'id':'s','text':'From a@b.co'}]",
					     "'draft':'Hi.','issues':['Say a@b.co']"};

	for (size_t i = 0; i < sizeof(places) / sizeof(*places); i++) {
		const char *members =
			arena_printf(a, "%s,'variables':{" PRIVATE_VALUES "}", places[i]).p;

		use(PRIVATE_PROFILE);
		assert_bound(members, "");
		const struct job before = job;

		use("variables: {tier: {type: string, private: true}}");
		assert_bound(members, "");
		assert_str(variables_exposed(&before, &job), "email");
	}
}

/* ---- stored jobs ---- */

static void a_stored_job_keeps_its_formatting(void **state)
{
	struct job loaded;

	use("variables: {" MONEY ", " EMAIL ", at: {type: datetime, zone: Asia/Tokyo}}");
	assert_int_equal(bind_members("'task':'Tell a@b.co','variables':{'amount':4900,"
				      "'currency':'usd','email':'a@b.co','at':1800000000}"),
			 DEAD_NONE);
	struct job_row row = {.id = job.id,
			      .payload = job.payload,
			      .formatted_values = variables_formatted_json(a, &job)};

	assert_true(
		str_starts(row.formatted_values, "{\"amount\":[\"$49.00\",\"49\",\"USD\"],\"at\""));
	assert_true(job_load(a, &row, profile, &loaded, &err));
	assert_string_equal(public_values(&loaded), public_values(&job));
	assert_string_equal(loaded.spec.task.p, "Tell [redacted]");
	assert_int_equal(loaded.spec.variable[0].type, VARIABLE_MONEY);
	assert_string_equal(loaded.spec.variable[0].currency.p, "USD");
	assert_string_equal(loaded.spec.variable[1].exact.p, "2027-01-15T17:00:00+09:00");
	assert_string_equal(loaded.spec.variable[1].zone.p, "Asia/Tokyo");

	/* As if another release of ICU had formatted them. */
	row.formatted_values =
		double_quoted("{'amount':['US$ 49','49','USD'],'at':['then','x','y']}");
	assert_true(job_load(a, &row, profile, &loaded, &err));
	assert_string_equal(public_values(&loaded), "amount=US$ 49|at=then");
	row.formatted_values = str_c(NULL);
	assert_false(job_load(a, &row, profile, &loaded, &err));
	row.formatted_values = STR_OF("{");
	assert_false(job_load(a, &row, profile, &loaded, &err));
}

static void a_language_without_a_region_has_that_of_the_profile(void **state)
{
#define OWES ",'variables':{'due':'1249.5'}"
	uint8_t before[SHA_BYTES], after[SHA_BYTES];
	struct job loaded;

	use("variables: {due: {type: money, currency: USD}}");
	assert_bound("'language':'ES'" OWES, "due=1249,50\u00A0US$");
	content_sha(job.payload, before);
	struct job_row row = {.id = job.id,
			      .payload = job.payload,
			      .formatted_values = variables_formatted_json(a, &job)};

	use("language: en-US, variables: {due: {type: money, currency: USD}}");
	assert_true(job_load(a, &row, profile, &loaded, &err)); /* as 0.3.0 has stored it */
	assert_string_equal(loaded.spec.locale.p, "es");
	assert_bound("'language':'ES'" OWES, "due=$1,249.50");
	content_sha(job.payload, after);
	assert_memory_equal(before, after, SHA_BYTES);
	row.formatted_values = variables_formatted_json(a, &job);
	assert_true(job_load(a, &row, profile, &loaded, &err));
	assert_string_equal(loaded.spec.locale.p, "es-US");
	assert_string_equal(variables_formatted_json(a, &loaded).p, row.formatted_values.p);

	static const char *const cases[][3] = {
		{"en-US", "es-ES", "es-ES"}, {"en-US", "de", "de"},	   {"en-US", "en", "en"},
		{"en-GB", "en", "en-GB"},    {"en-CA", "French", "fr-CA"}, {"en-HK", "zh", "zh"},
		{"en", "es", "es"}};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		use(arena_printf(a, "language: %s", cases[i][0]).p);
		assert_bound(arena_printf(a, "'language':'%s'", cases[i][1]).p, "");
		assert_string_equal(job.spec.locale.p, cases[i][2]);
	}
}

static enum dead_reason read_language(const char *language, struct job_row *row)
{
	row->id = STR_OF("1");
	row->payload = double_quoted(
		arena_printf(a, "{'id':'1','profile':'p','language':'%s'}", language).p);
	return job_read(a, &(struct record){.value = row->payload}, &job, &err);
}

static void only_a_value_that_is_wholly_a_language_is_one(void **state)
{
	static const char *const valid[] = {"de_DE.UTF-8@euro", "en_US.1252", "ja.utf8", "sr@latin",
					    "English (St. Helena)"};
	static const char *const invalid[] = {"Mr. Baker", "Ms.Chan", "Mr.", "No. 17",
					      "li@example.com"};
	struct job_row row = {0};

	use("language: en-US");
	for (size_t i = 0; i < sizeof(valid) / sizeof(*valid); i++) {
		assert_int_equal(read_language(valid[i], &row), DEAD_NONE);
		assert_int_equal(read_language(invalid[i], &row), DEAD_out_of_range);
		assert_true(job_load(a, &row, profile, &job, &err)); /* 0.3.0 has accepted it */
	}
}

static int set_up(void **state)
{
	a = arena_new();
	return 0;
}

static int tear_down(void **state)
{
	arena_free(a);
	return 0;
}

#define CENTS "{type: money, minor_units: true, currency: USD}"

static void models_see_no_minor_unit_in_the_name_of_an_amount(void **state)
{
	use("variables: {due_cents: " CENTS ", feeInCents: " CENTS ", percent: " CENTS
	    ", tip_cents: {type: number}, tax_minor: {type: list, items: " CENTS "}, "
	    "items: {type: list, items: {price_pence: " CENTS "}}}, "
	    "checks: [{type: forbidden, variables: [tax_minor, items.price_pence, tip_cents]}]");
	assert_bound("'variables':{'due_cents':100,'feeInCents':200,'percent':300,'tip_cents':4,"
		     "'tax_minor':[500],'items':[{'price_pence':600}]}",
		     "due=$1.00|fee=$2.00|percent=$3.00|tip_cents=4|tax[0]=$5.00|"
		     "items[0].price=$6.00");

	struct buf rule = BUF(CASE_BYTES_MAX);

	check_describe(profile->check, &job.spec, &rule);
	assert_true(str_has(arena_take(a, &rule), "\"tax\", \"items.price\", \"tip_cents\""));

	use("variables: {due_cents: " CENTS ", Due: {type: date, optional: true}, fee_cents: " CENTS
	    ", fee_pence: " CENTS "}");
	assert_bound("'variables':{'due_cents':100,'fee_cents':200,'fee_pence':300}",
		     "due_cents=$1.00|fee_cents=$2.00|fee_pence=$3.00");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(an_invalid_declaration_names_its_key),
		TEST(categories_and_check_names_have_defaults),
		TEST(the_task_and_the_language_have_defaults),
		TEST(a_string_takes_an_object_as_its_json_text),
		TEST(without_declarations_every_leaf_is_a_string),
		TEST(declared_values_are_formatted_in_the_declared_order),
		TEST(a_list_is_an_array_or_json_text),
		TEST(a_default_replaces_a_missing_value),
		TEST(a_cell_may_hold_a_list_of_addresses),
		TEST(an_optional_value_is_required_only_if_the_job_has_it),
		TEST(a_changed_sign_or_currency_is_not_a_copy),
		TEST(a_name_with_a_domain_is_written_and_reviewed),
		TEST(a_draft_that_copies_a_domain_is_reviewed),
		TEST(a_template_drops_no_required_value),
		TEST(a_variable_must_fit_the_limits_like_a_source),
		TEST(an_invalid_value_is_rejected_with_its_name),
		TEST(a_json_number_has_a_decimal_point_under_every_format),
		TEST(the_number_of_variables_is_limited),
		TEST(undeclared_variables_leave_the_payload),
		TEST(stakes_rules_match_original_and_private_values),
		TEST(a_stakes_rule_matches_every_spelling_of_a_boolean),
		TEST(none_of_matches_an_item_without_the_member),
		TEST(a_required_value_must_pass_the_hard_checks),
		TEST(a_value_in_a_template_must_pass_the_hard_checks),
		TEST(a_repeated_private_value_is_masked),
		TEST(a_private_value_is_masked_in_any_case_and_form),
		TEST(a_short_code_or_name_is_masked_as_a_whole_word),
		TEST(a_public_name_shows_no_private_value_but_a_name),
		TEST(a_private_link_is_masked_in_other_spellings),
		TEST(a_standard_text_cannot_hide_the_mask_in_a_link),
		TEST(a_draft_must_not_copy_the_mask),
		TEST(a_private_value_that_cannot_be_masked_is_rejected),
		TEST(the_search_for_private_values_is_bounded),
		TEST(another_profile_may_expose_a_private_value),
		TEST(a_value_is_exposed_wherever_it_was_masked),
		TEST(a_stored_job_keeps_its_formatting),
		TEST(a_language_without_a_region_has_that_of_the_profile),
		TEST(only_a_value_that_is_wholly_a_language_is_one),
		TEST(models_see_no_minor_unit_in_the_name_of_an_amount),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
