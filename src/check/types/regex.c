/*
 * check/types/regex.c - the `regex` check: requires or forbids a match of a pattern.
 *
 * Only a profile can have this check, because the work budget cannot bound the time that a hostile
 * pattern takes to compile and run. A search that exceeds the budget fails the check.
 */
#include "check/types.h"

enum { DESCRIBE_BYTES_MAX = 1000 };

struct wanted {
	struct regex regex;
	bool match;	     /* true: it must be found; false: it must not */
	struct str describe; /* the rule in words; may be absent */
};

/* @what completes "the pattern /x/ ...". Reviewers see the description, never the pattern. */
static void fail(struct arena *scratch, const struct wanted *wanted, const char *what,
		 struct check_result *out)
{
	const struct str rule = wanted->describe;
	const struct str message = arena_printf(scratch, "the pattern /%.*s/ %s",
						STR_ARG(wanted->regex.pattern), what);

	if (!rule.p) {
		result_fail(out, message.p);
		return;
	}
	result_fail(out, arena_printf(scratch, "%.*s (%s)", STR_ARG(rule), message.p).p);
	result_for_reader(
		out, arena_printf(scratch, "This rule is not met. %.*s", STR_ARG(rule)).p,
		arena_printf(scratch, "次の条件を満たしていません。%.*s", STR_ARG(rule)).p);
}

static void run_regex(struct arena *scratch, const void *args, const struct job_spec *spec,
		      struct checked *checked, struct check_result *out)
{
	const struct wanted *wanted = args;
	struct span match;
	struct err why;
	const enum regex_result result = regex_find(&wanted->regex, checked->text, &checked->work,
						    check_work_max(checked), &match, &why);

	if (result == REGEX_UNDECIDED) {
		const struct str what = arena_printf(
			scratch, "could not be decided: %s; make it simpler", why.text);

		fail(scratch, wanted, what.p, out);
	} else if (result == REGEX_FOUND && !wanted->match) {
		fail(scratch, wanted, "is found", out);
		result_set_span(out, match);
	} else if (result == REGEX_NOT_FOUND && wanted->match) {
		fail(scratch, wanted, "is not found", out);
	}
}

static void phrase_regex(const void *args, const struct job_spec *spec, bool japanese,
			 struct buf *out)
{
	const struct wanted *wanted = args;
	struct str pattern = wanted->regex.pattern;

	if (wanted->describe.p)
		buf_str(out, wanted->describe);
	else if (japanese)
		buf_printf(out, "正規表現 /%.*s/ に一致%sこと。", STR_ARG(pattern),
			   wanted->match ? "する" : "しない");
	else
		buf_printf(out, "Must %smatch the pattern /%.*s/.", wanted->match ? "" : "not ",
			   STR_ARG(pattern));
}

/* A description explains the draft's form to the critic, which a pattern would not. */
static void rule_regex(const void *args, const struct rule_context *context, struct buf *out)
{
	const struct wanted *wanted = args;

	if (!context->for_critic || wanted->describe.p)
		phrase_regex(args, context->spec, context->spec->language == LANG_JA, out);
}

static const struct field_row regex_rows[] = {
	{"pattern", &as_pattern, "The pattern to search for, in PCRE2 syntax.",
	 MEMBER(struct wanted, regex), .max = REGEX_PATTERN_BYTES_MAX, .required = true},
	{"match", &as_bool, "If false, the pattern must not match.", MEMBER(struct wanted, match),
	 .fallback = "true"},
	{"describe", &as_text,
	 "A description shown to models and reviewers instead of the pattern.",
	 MEMBER(struct wanted, describe), .max = DESCRIBE_BYTES_MAX},
	{0},
};

const struct check_type check_type_regex = {
	.name = "regex",
	.about = "Requires the pattern to match somewhere in the text. The check fails if "
		 "matching exceeds the work budget.",
	.arg = regex_rows,
	DEFAULTS(struct wanted, .match = true),
	.run = run_regex,
	.phrase = phrase_regex,
	.rule = rule_regex,
	.needs_data = true,
	.failure_message = {"The wording is not as required", "決められた書き方になっていません"},
};
