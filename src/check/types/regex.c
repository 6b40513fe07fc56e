#include "check/parts.h"

#include "base/text.h"

struct wanted {
	struct described pattern;
	bool match; /* must be found; else must not */
};

static void run_regex(struct arena *scratch, const void *args, const struct brief *brief,
		      struct checked *checked, struct check_result *out)
{
	const struct wanted *wanted = args;
	struct span match[2];
	enum regex_result result = pattern_find(scratch, &wanted->pattern, checked, 0, match, out);

	if (result == REGEX_FOUND && !wanted->match) {
		pattern_fail(scratch, &wanted->pattern, "is found", out);
		set_place(out, match[0]);
	} else if (result == REGEX_NOT_FOUND && wanted->match) {
		pattern_fail(scratch, &wanted->pattern, "is not found", out);
	}
}

static void phrase_regex(const void *args, const struct brief *brief, bool japanese,
			 struct buf *out)
{
	const struct wanted *wanted = args;
	struct str pattern = wanted->pattern.regex.pattern;

	if (wanted->pattern.describe.p)
		buf_str(out, wanted->pattern.describe);
	else if (japanese)
		buf_printf(out, "正規表現 /%.*s/ に一致%sこと。", STR_ARG(pattern),
			   wanted->match ? "する" : "しない");
	else
		buf_printf(out, "Must %smatch the pattern /%.*s/.", wanted->match ? "" : "not ",
			   STR_ARG(pattern));
}

enum { DESCRIBE_BYTES_MAX = 1000 };

static const struct field_row regex_rows[] = {
	{"pattern", &as_pattern, "The pattern, in the syntax of PCRE2.",
	 MEMBER(struct wanted, pattern.regex), .max = REGEX_PATTERN_BYTES_MAX, .required = true},
	{"match", &as_bool, "With false, the pattern must not be found.",
	 MEMBER(struct wanted, match), .fallback = "true"},
	{"describe", &as_text, "Models and people read this sentence instead of the pattern.",
	 MEMBER(struct wanted, pattern.describe), .max = DESCRIBE_BYTES_MAX},
	{0},
};

const struct check_type check_regex_types[] = {
	{"regex", 0, run_regex, phrase_regex, .arg = regex_rows,
	 DEFAULTS(struct wanted, .match = true),
	 .fault = {"The wording is not as required", "決められた書き方になっていません"},
	 .about = "The pattern is found. A pattern that takes too much work makes it red."},
	{0},
};
