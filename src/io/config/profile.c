/*
 * io/config/profile.c - defines the keys of a profile, including tools, stakes rules and labels,
 * and writes and reads the stored JSON whose hash identifies a profile version.
 *
 * SQL reads these members of the stored JSON: name, mode, events, candidates, pass_score,
 * severity_threshold, undo_seconds, categories, checks, fields, limits.max_refinements, models,
 * campaign, once_per, send.from and send.to.
 */
#include "io/config/profile.h"

#include "base/number/decimal.h"
#include "base/text/text.h"
#include "base/time/duration.h"
#include "base/time/timestamp.h"
#include "core/job/stakes.h"
#include "core/loop/tool.h"
#include "io/config/model.h"
#include "io/config/profile_keys.h"
#include "io/config/profiles.h"
#include "io/config/settings_types.h"

enum { VERSION = 1, JSON_BYTES_MAX = 4 << 20 };
enum { NAME_BYTES_MAX = 40, HOLIDAYS_MAX = 1000 };

/* In the order of their enums. */
static const char *const mode_names[] = {"oneshot", "repair", "critic_refiner", "reflect", nullptr};
static const char *const critique_names[] = {"json", "plain_issues", "text", nullptr};
static const char *const once_per_names[] = {"campaign", "batch", "change", nullptr};
static const char *const long_sources_names[] = {"whole", "excerpt", nullptr};
static const char *const reader_names[] = {"cheapest", "generator", "critic", "refiner", nullptr};
static const char *const events_names[] = {"outcome", "drafts", nullptr};

static const struct field_type as_stakes_rule, as_tool, as_arm, as_language, as_holiday;

/* clang-format off */
#define KEYS(member) MEMBER(struct profile_keys, member)
#define PROFILE(member) KEYS(profile.member)
#define PROFILE_LIST(member) LIST(struct profile_keys, profile.member, profile.n_##member)

static bool read_added_choice(struct field_reader *r, const struct field_row *row,
			      const struct node *node, void *member)
{
	return as_choice.read(r, row, node, member);
}

/* The first choice is the default. It is left out, so that older versions keep their hashes. */
static struct node *write_added_choice(struct arena *a, const struct field_row *row,
				       const void *member)
{
	return *(const int *)member == 0 ? nullptr : as_choice.write(a, row, member);
}

static const struct field_type as_added_choice = {"string", FIELD_TEXT_KINDS, read_added_choice,
						  write_added_choice, nullptr};


static const struct field_row model_name_rows[] = {
	{"generator", &as_text, "Model that writes the first draft.",
	 PROFILE(model[ROLE_GENERATOR].name), .required = true},
	{"critic", &as_text,
	 "Model that evaluates drafts. In critic_refiner mode, it must differ from the generator.",
	 PROFILE(model[ROLE_CRITIC].name)},
	{"refiner", &as_text,
	 "Model that repairs and refines drafts. Defaults to the generator's model.",
	 PROFILE(model[ROLE_REFINER].name)},
	{0},
};

static const struct field_row limits_rows[] = {
	{"max_repairs", &as_integer,
	 "Maximum number of repairs per job. A draft that fails a hard check is repaired before "
	 "the critic sees it.",
	 PROFILE(limits.max_repairs), .fallback = "2", RANGE(0, REPAIRS_MAX)},
	{"max_refinements", &as_integer,
	 "Maximum number of refinements that the critic or a tool may request per job. More than 2 "
	 "rarely help.",
	 PROFILE(limits.max_refinements), .fallback = "2", RANGE(0, REFINEMENTS_MAX)},
	{"max_total_tokens", &as_integer, "Maximum input and output tokens across all calls.",
	 PROFILE(limits.max_total_tokens), .fallback = "50000", RANGE(1, MODEL_TOKENS_MAX),
	 .unit = "tokens"},
	{"max_cost_usd", &as_decimal, "Maximum total cost of all calls.",
	 PROFILE(limits.max_cost_micro_usd), .required = true, .scale = ONE_USD,
	 RANGE(1, 1000000 * ONE_USD), .unit = "USD", .form = FIELD_GIVEN},
	{"max_cost_micro_usd", &as_integer, "max_cost_usd as stored, in micro-USD.",
	 PROFILE(limits.max_cost_micro_usd), .required = true, RANGE(1, 1000000 * ONE_USD),
	 .form = FIELD_STORED},
	{"max_active_ms", &as_integer,
	 "Maximum total time with a call in flight, excluding queue time and one slow failure.",
	 PROFILE(limits.max_active_ms), .fallback = "240000", RANGE(1, DAY_MS), .unit = "ms"},
	{0},
};

#define OUTPUT(role) PROFILE(max_output_tokens[role]), RANGE(1, MODEL_TOKENS_MAX), .unit = "tokens"

static const struct field_row output_rows[] = {
	{"generator", &as_integer, "Output limit for a draft.",
	 OUTPUT(ROLE_GENERATOR), .fallback = "2000"},
	{"critic", &as_integer, "Output limit for a critique.",
	 OUTPUT(ROLE_CRITIC), .fallback = "1000"},
	{"refiner", &as_integer, "Output limit for a repair or a refinement.",
	 OUTPUT(ROLE_REFINER), .fallback = "2000"},
	{0},
};

static const struct field_row prompt_file_rows[] = {
	{"generator", &as_name, "Prompt template for the generator.",
	 KEYS(prompt_file[ROLE_GENERATOR]), .fallback = "generator"},
	{"critic", &as_name, "Prompt template for the critic.",
	 KEYS(prompt_file[ROLE_CRITIC]), .fallback = "critic"},
	{"refiner", &as_name, "Prompt template for the refiner.",
	 KEYS(prompt_file[ROLE_REFINER]), .fallback = "refiner"},
	{"repair", &as_name, "Prompt template for repairing a draft that fails a hard check.",
	 KEYS(repair_file), .fallback = "repair"},
	{"approach_1", &as_name, "Writing instructions for the first of two candidates.",
	 KEYS(approach_file[0]), .fallback = "approach-1"},
	{"approach_2", &as_name, "Writing instructions for the second candidate.",
	 KEYS(approach_file[1]), .fallback = "approach-2"},
	{"compare", &as_name, "Prompt template for comparing the two candidates.",
	 KEYS(compare_file), .fallback = "compare"},
	{0},
};

#define PROMPT_TEXTS(lang) (const struct field_row[]){ \
	{"generator", &as_text, PROFILE(prompt[lang][ROLE_GENERATOR]), .required = true}, \
	{"critic", &as_text, PROFILE(prompt[lang][ROLE_CRITIC]), .required = true}, \
	{"refiner", &as_text, PROFILE(prompt[lang][ROLE_REFINER]), .required = true}, \
	{"repair", &as_text, PROFILE(repair_prompt[lang]), .required = true}, \
	{"rubric", &as_text, PROFILE(rubric[lang]), .required = true}, \
	{"approach_1", &as_text, PROFILE(candidate[lang].approach[0])}, \
	{"approach_2", &as_text, PROFILE(candidate[lang].approach[1])}, \
	{"compare", &as_text, PROFILE(candidate[lang].compare)}, \
	{0}}

static const struct field_row prompt_text_rows[] = {
	{"en", &as_map, .rows = PROMPT_TEXTS(LANG_EN), .required = true},
	{"ja", &as_map, .rows = PROMPT_TEXTS(LANG_JA), .required = true},
	{0},
};

static const struct field_row stakes_rule_rows[] = {
	{"variable", &as_text, "Job variable to test. A rule has either this key or `field`.",
	 MEMBER(struct stakes_rule, variable), .max = RULE_BYTES_MAX},
	{"field", &as_text, "Draft field to test, or a path in a typed output.",
	 MEMBER(struct stakes_rule, field), CHARACTERS(PATH_CHARACTERS_MAX)},
	PREDICATE_ROWS(struct stakes_rule),
	{"stakes", &as_choice, "Stakes assigned when the rule matches.",
	 MEMBER(struct stakes_rule, stakes), .required = true, .choices = stakes_names},
	{0},
};

static const struct field_row tool_rows[] = {
	{"name", &as_name, "Tool name. Its findings are reported in the category tool:NAME.",
	 MEMBER(struct tool, name), .required = true, .max = NAME_BYTES_MAX},
	{"command", &as_text,
	 "Program and arguments, run without a shell. {tools} expands to the tools directory next "
	 "to the settings file.",
	 LIST(struct tool, command, n_command), .required = true, .may_be_empty = true,
	 .min_items = 1, .max_items = 64},
	{"timeout_ms", &as_integer, "Timeout for a single run.",
	 MEMBER(struct tool, model.timeout_ms), .fallback = "10000", RANGE(1, 600000),
	 .unit = "ms"},
	{0},
};

static const struct field_row label_rows[] = {
	{"name", &as_text, "Name of a variable or field, or the path of a typed value.",
	 MEMBER(struct name_label, name), .required = true},
	{"en", &as_text, "English label.",
	 MEMBER(struct name_label, text[LANG_EN])},
	{"ja", &as_text, "Japanese label.",
	 MEMBER(struct name_label, text[LANG_JA])},
	{0},
};

static const struct field_row arm_rows[] = {
	{"name", &as_name, "Name of the arm in reports.",
	 MEMBER(struct profile_arm, name), .required = true, .max = NAME_BYTES_MAX},
	{"share", &as_integer, "Share of jobs assigned to this arm, relative to the other arms.",
	 MEMBER(struct profile_arm, share), .required = true, RANGE(1, ARM_SHARE_MAX)},
	{0},
};

const struct field_row profile_rows[] = {
	{"models", &as_map,
	 "Model for each role. Each must be defined under `models` in the settings.",
	 .rows = model_name_rows, .required = true, .form = FIELD_GIVEN},
	{"name", &as_name, "Profile name. If set, it must match the file name without .yaml.",
	 PROFILE(name), .max = PROFILE_NAME_BYTES_MAX, .form = FIELD_GIVEN},
	{"mode", &as_choice,
	 "Loop mode. `oneshot` only checks the first draft, `repair` also repairs it but uses no "
	 "critic, and `reflect` uses one model for all roles.",
	 PROFILE(mode), .fallback = "critic_refiner", .choices = mode_names},
	{"limits", &as_map, "Per-job limits. A job can lower them but cannot raise them.",
	 .rows = limits_rows},
	{"max_output_tokens", &as_map,
	 "Maximum response length for each role, excluding reasoning tokens.",
	 .rows = output_rows},
	{"long_sources", &as_added_choice,
	 "What to do with sources that do not fit a model's window or the job's limits. With "
	 "`excerpt`, they are read in parts, and the loop gets the passages that bear on the task.",
	 PROFILE(long_sources), .choices = long_sources_names, .fallback = "whole"},
	{"reader", &as_added_choice, "Role whose model reads long sources.",
	 PROFILE(reader), .choices = reader_names, .fallback = "cheapest"},
	{"task", &as_text, "What to write, for jobs that have no task of their own.",
	 PROFILE(task)},
	{"language", &as_language, "Language and region of the output, for jobs that have none.",
	 PROFILE(language)},
	{"campaign", &as_name,
	 "Name that the ids of submitted rows, and of messages without a source, belong to. If "
	 "unset, they are shared with all other profiles that have none.",
	 PROFILE(campaign), .max = PROFILE_NAME_BYTES_MAX},
	{"once_per", &as_added_choice,
	 "Whether an id gets one output ever (`campaign`), one in each batch, as for a monthly "
"statement, or a new one whenever its row changes, as for a product description.",
	 PROFILE(once_per), .choices = once_per_names, .fallback = "campaign"},
	{"input", &as_input,
	 "How to read an export. With this key, only the columns that the profile names are read.",
	 PROFILE(input), .rows = input_rows},
	{"variables", &as_declaration,
	 "Variables of a job, by name. Any others are ignored and not stored. If none are "
	 "declared, all variables are strings.",
	 PROFILE_LIST(variable), .rows = declaration_rows, .is_named = true, .form = FIELD_GIVEN},
	{"holidays", &as_holiday, "Dates that formulas of variables do not count as business days.",
	 LIST(struct profile_keys, profile.holidays.text, profile.holidays.n),
	 .max_items = HOLIDAYS_MAX},
	{"data_subject", &as_text,
	 "Variable that identifies the person whom a job is about, for erasure.",
	 PROFILE(data_subject)},
	{"constraints", &as_localized,
	 "Requirements included in the prompts of all roles. Each is a string, or a map by "
	 "language. One that begins with `do_not_send` tells only the generator when to refer "
	 "a job.",
	 PROFILE_LIST(constraint)},
	{"fields", &as_name, "Named parts of an output, such as subject and body.",
	 PROFILE_LIST(field), .max = NAME_BYTES_MAX, .min_items = 1, .max_items = FIELDS_MAX,
	 .is_unique = true},
	{"output_schema", &as_schema,
	 "JSON Schema of a typed output, in place of `fields`: a map, or the name of a JSON file "
	 "in the profiles directory.",
	 KEYS(profile)},
	{"format", &as_added_choice, "Format of the output. A field named subject is always text.",
	 PROFILE(format), .choices = output_format_names, .fallback = "text"},
	{"template", &as_templates,
	 "Fixed text around each field of the draft, such as a greeting and a legal footer, or "
	 "a whole field, such as the subject. Each is a string, or a map by language.",
	 KEYS(profile)},
	{"standard_text", &as_standard,
	 "Your own text for ordinary jobs, which then cost no model call. For all other jobs, it "
	 "shows the models which voice to keep.",
	 PROFILE(standard), .rows = standard_rows},
	{"checks", &as_check, 
	 "Deterministic checks run on every draft. A profile also gets those of `grounding`, "
	 "`no_placeholders`, `citations` and, for an email, `subject_line` that it does not list.",
	 PROFILE_LIST(check), .rows = check_rows, .max_items = CHECKS_MAX, .is_unique = true},
	{"disabled_checks", &as_text, "Default checks that the profile does without.",
	 LIST(struct profile_keys, disabled_checks.text, disabled_checks.n),
	 .choices = default_check_names, .is_unique = true, .form = FIELD_GIVEN},
	{"tools", &as_tool, "External commands run on every draft, in the order listed.",
	 PROFILE_LIST(tool), .rows = tool_rows, .max_items = TOOLS_MAX, .is_unique = true},
	{"categories", &as_text, "Issue categories that the critic looks for.",
	 PROFILE_LIST(category), .has_commas = true, .min_items = 1, .is_unique = true,
	 .fallback = "[fact, instruction, grammar, spelling, tone, clarity]"},
	{"critique", &as_choice,
	 "Critique format. With `plain_issues`, each issue is a string about the whole draft. "
	 "With `text`, the critic lists defects or answers `NO_DEFECTS`, a space and the nonce, "
	 "without JSON or a score. A bare `NO_DEFECTS` is an invalid critique.",
	 PROFILE(critique), .fallback = "json", .choices = critique_names},
	{"pass_score", &as_integer, "Minimum passing score, always out of 100.",
	 PROFILE(pass_score), .fallback = "80", RANGE(0, 100)},
	{"score_max", &as_integer, "Top of the scale that the critic scores on: 10 or 100.",
	 PROFILE(score_max), .fallback = "100", RANGE(10, 100)},
	{"severity_threshold", &as_integer, "Minimum severity at which an issue must be fixed.",
	 PROFILE(severity_threshold), .fallback = "3", RANGE(1, 5)},
	{"cite_sources", &as_bool, "Whether each issue must cite the source that supports it.",
	 PROFILE(cite_sources), .fallback = "false"},
	{"disputes", &as_bool,
	 "Whether the refiner may dispute issues and question other passages, for the critic to "
	 "rule on. It applies only with `mode: critic_refiner` and `critique: json`.",
	 PROFILE(disputes), .fallback = "true", .form = FIELD_GIVEN},
	{"candidates", &as_integer,
	 "Number of first drafts. With 2, the critic chooses the better one.",
	 PROFILE(candidates), .fallback = "1", RANGE(1, CANDIDATES_MAX)},
	{"prompts", &as_map, "Template files in prompts/en and prompts/ja, named without .txt.",
	 .rows = prompt_file_rows, .form = FIELD_GIVEN},
	{"stakes", &as_choice,
	 "Minimum stakes of a job. With `high`, even a draft that passes needs review.",
	 PROFILE(stakes), .fallback = "normal", .choices = stakes_names},
	{"stakes_rules", &as_stakes_rule,
	 "Rules that raise the stakes of a job based on its variables or its draft's fields.",
	 PROFILE_LIST(stakes_rule), .rows = stakes_rule_rows, .max_items = STAKES_RULES_MAX},
	{"confidence_gate", &as_decimal,
	 "Minimum generator confidence at which a low-stakes draft that passes its checks skips "
	 "the critic. If unset, the critic is never skipped.",
	 PROFILE(gate_permille), .scale = 1000, RANGE(0, 1000), .form = FIELD_GIVEN},
	{"gate_permille", &as_integer, "confidence_gate as stored, in thousandths.",
	 PROFILE(gate_permille), RANGE(0, 1000), .form = FIELD_STORED},
	{"events", &as_choice,
	 "Events to publish. With `drafts`, drafts are published before the outcome.",
	 PROFILE(events), .fallback = "outcome", .choices = events_names},
	{"hold", &as_bool,
	 "Whether outputs are held until someone releases their batch. Jobs then need a batch.",
	 PROFILE(hold)},
	{"send", &as_send, "How released outputs are emailed. Without this key, none is ever sent.",
	 PROFILE(send), .rows = send_rows},
	{"batch_api", &as_bool,
	 "Whether generator and refiner calls go through the provider's batch API, at half price. "
	 "Each call can then take up to 24 hours. A job can override this.",
	 PROFILE(batch_api)},
	{"undo_seconds", &as_integer,
	 "Time during which a reviewer can undo a decision. Defaults to 30.",
	 PROFILE(undo_seconds), RANGE(0, DAY_S), .unit = "seconds"},
	{"labels", &as_map, "Display names of variables and fields in the web UI.",
	 PROFILE_LIST(label), .rows = label_rows},
	{"arms", &as_arm,
	 "Variants for an A/B test. Each arm also lists the profile keys that it overrides.",
	 LIST(struct profile_keys, arm, n_arm), .rows = arm_rows, .min_items = 2,
	 .max_items = ARMS_MAX, .is_unique = true, .form = FIELD_GIVEN},

	/* In the stored JSON, these replace the FIELD_GIVEN rows. */
	{"version", &as_integer, KEYS(version), RANGE(VERSION, VERSION),
	 .required = true, .form = FIELD_STORED},
	{"name", &as_name, PROFILE(name), .max = PROFILE_NAME_BYTES_MAX,
	 .required = true, .form = FIELD_STORED},
	{"disputes", &as_flag, PROFILE(disputes), .form = FIELD_STORED},
	{"output_fields", &as_name, PROFILE_LIST(output_field), .max = NAME_BYTES_MAX,
	 .max_items = FIELDS_MAX, .form = FIELD_STORED},
	{"models", &as_map, PROFILE(model), .rows = role_model_rows,
	 .required = true, .form = FIELD_STORED},
	{"variables", &as_declaration, PROFILE_LIST(variable), .max_items = DECLARATIONS_MAX,
	 .form = FIELD_STORED},
	{"prompts", &as_map, .rows = prompt_text_rows, .required = true, .form = FIELD_STORED},
	{0},
};
/* clang-format on */

/* ---- the types of the keys ---- */

static bool read_language(struct field_reader *r, const struct field_row *row,
			  const struct node *node, void *member)
{
	struct locale unused;

	return as_text.read(r, row, node, member) && locale_read(r->a, node->text, &unused);
}

static bool read_holiday(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	return timestamp_is_day(node->text) && as_text.read(r, row, node, member);
}

static bool read_stakes_rule(struct field_reader *r, const struct field_row *row,
			     const struct node *node, void *member)
{
	struct stakes_rule *rule = member;

	if (!field_read(r, stakes_rule_rows, node, rule))
		return false;
	if (!rule->variable.p == !rule->field.p)
		return field_reject(r, node, nullptr, "a rule needs either `variable` or `field`");
	rule->cause = (struct stakes_cause){STAKES_BY_rule, node->index,
					    rule->field.p ? rule->field : rule->variable};
	return profile_complete_predicate(r, node, &rule->test);
}

static bool read_tool(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	struct tool *tool = member;

	if (!field_read(r, tool_rows, node, tool))
		return false;
	if (tool->command[0].n == 0)
		return field_reject(r, node, "command",
				    "the first item is empty; expected a program");
	tool->location = settings_location(r->a, node, "command");
	tool->model = tool_model(r->a, tool->name, tool->model.timeout_ms);
	return true;
}

/* The arm's other keys are checked later, when they are merged into the profile's. */
static bool read_arm(struct field_reader *r, const struct field_row *row, const struct node *node,
		     void *member)
{
	/* A job's id, which selects its arm, may be the hash of its declared variables. */
	static const char *const shared[] = {"input",	 "variables", "data_subject", "campaign",
					     "once_per", "holidays",  nullptr};

	if (node_get(node, STR_OF("arms")))
		return field_reject(r, node, "arms", "arms cannot be nested; remove this key");
	for (const char *const *key = shared; *key; key++)
		if (node_get(node, str_c(*key)))
			return field_reject(
				r, node, *key,
				"must be the same in all arms; move it to the top level");
	return field_read_known(r, arm_rows, node, member);
}

static const struct field_type as_stakes_rule = {"map", NODE_MAP, read_stakes_rule, field_write_map,
						 nullptr};
static const struct field_type as_language = {"language", FIELD_TEXT_KINDS, read_language,
					      field_write_text, "such as de, pt-BR or Korean"};
static const struct field_type as_holiday = {"date", FIELD_TEXT_KINDS, read_holiday,
					     field_write_text, "such as 2027-01-01"};
static const struct field_type as_tool = {"map", NODE_MAP, read_tool, field_write_map, nullptr};
static const struct field_type as_arm = {"map", NODE_MAP, read_arm, nullptr, nullptr};

/* ---- the profile ---- */

struct profile_keys *profile_read_keys(struct field_reader *r, const struct node *root)
{
	struct profile_keys *keys = arena_alloc(r->a, sizeof(*keys));

	/* -1 means unset, because 0 is valid for both. */
	keys->profile.gate_permille = keys->profile.undo_seconds = -1;
	keys->version = VERSION;
	const bool is_read = field_read(r, profile_rows, root, keys);

	if (is_read && !r->is_stored) {
		profile_complete_variables(r->a, &keys->profile);
		profile_find_fixed_fields(r->a, &keys->profile);
		/* Where the key has no effect, it must not make a new version. */
		keys->profile.disputes = profile_allows_objections(&keys->profile);
	}
	if (is_read && keys->profile.schema)
		profile_resolve_templates(r, root, &keys->profile);
	if (is_read && keys->profile.n_variable)
		profile_complete_formulas(r, root, &keys->profile);
	if (keys->profile.language.p)
		locale_read(r->a, keys->profile.language, &keys->profile.locale);
	keys->profile.gate = keys->profile.gate_permille >= 0;
	return keys;
}

/* The keys of a stored profile version that no verdict depends on. The variables, the holidays
 * and the standard text count through their values, the fields through with_fields_of(), and the
 * models without their windows. A key that is not listed makes the critic read every text again. */
static const char *const keys_without_critique[] = {
	"template",	"checks",	 "stakes",    "stakes_rules",  "variables",
	"data_subject", "input",	 "campaign",  "once_per",      "name",
	"hold",		"events",	 "batch_api", "labels",	       "undo_seconds",
	"send",		"standard_text", "fields",    "output_fields", "holidays",
	"disputes",	"output_schema", "models",    "long_sources",  "reader",
	nullptr,
};

static void hash_without_defaults(const struct json *version, uint8_t sha[SHA_BYTES])
{
	const struct json *checks = json_get(version, "checks");
	struct buf own = BUF(JSON_BYTES_MAX);

	json_put_members(&(struct json_out){.buf = &own}, version,
			 (const char *const[]){"checks", nullptr});
	for (size_t i = 0; i < json_size(checks); i++)
		if (!json_get(json_item(checks, i), "default"))
			json_put_members(&(struct json_out){.buf = &own}, json_item(checks, i),
					 (const char *const[]){nullptr});
	sha256(buf_view(&own), sha);
	buf_release(&own);
}

static void set_hashes(struct profile *profile)
{
	struct json *version = json_or_null(profile->json);
	struct buf rules = BUF(profile->json.n);

	json_put_members(&(struct json_out){.buf = &rules}, version, keys_without_critique);
	for (int role = 0; role < N_ROLES; role++) {
		const struct json *model = json_get(json_get(version, "models"), role_names[role]);

		buf_putc(&rules, '\n');
		if (json_kind(model) == JSON_OBJECT)
			json_put_members(&(struct json_out){.buf = &rules}, model,
					 (const char *const[]){"context_tokens", nullptr});
	}
	sha256(profile->json, profile->sha);
	sha256(buf_view(&rules), profile->critique_sha);
	hash_without_defaults(version, profile->own_sha);
	buf_release(&rules);
	json_free(version);
}

bool profile_write_version(struct field_reader *r, const struct node *root,
			   struct profile_keys *keys)
{
	struct profile *profile = &keys->profile;
	struct arena *scratch = arena_new();
	struct node *stored = node_new(scratch, NODE_MAP, str_c(nullptr));

	if (!field_write(scratch, profile_rows, keys, stored))
		BUG("the profile %s lacks a required key", profile->name.p);
	profile->json = node_to_json(r->a, stored, JSON_BYTES_MAX);
	arena_free(scratch);
	if (!profile->json.p)
		return field_reject(r, root, nullptr,
				    "the profile and its prompts exceed 4 MiB; shorten them");
	set_hashes(profile);
	return true;
}

const struct profile *profile_read(struct arena *a, struct str canonical_json,
				   struct diagnostics *errors)
{
	struct field_reader r = {.a = a, .errors = errors, .is_stored = true};
	struct buf canonical = BUF(canonical_json.n);
	const int n_before = errors->n;
	struct json *doc;
	struct err err;

	if (json_read(canonical_json, &doc, &err) != JSON_OK) {
		diagnostics_add(errors, nullptr, "%s", err.text);
		return nullptr;
	}
	/* Equivalent but non-canonical JSON would have a different hash. */
	const bool is_canonical = json_canonical(doc, &canonical) == ST_OK &&
				  str_eq(buf_view(&canonical), canonical_json);
	buf_release(&canonical);
	if (!is_canonical) {
		diagnostics_add(errors, nullptr,
				"the text is not canonical JSON: keys sorted, "
				"no white space, integers only");
		json_free(doc);
		return nullptr;
	}

	struct arena *scratch = arena_new();
	const struct node *root = node_of_json(scratch, doc);
	struct profile *profile = &profile_read_keys(&r, root)->profile;
	const bool is_valid = errors->n == n_before && profile_check_rules(&r, root, profile);
	arena_free(scratch);
	json_free(doc);
	if (!is_valid)
		return nullptr;
	profile->json = arena_str(a, canonical_json);
	set_hashes(profile);
	return profile;
}
