/*
 * core/loop/response/rejection.c - the codes for which a response is rejected, and their reasons.
 */
#include "core/loop/rejection.h"

#include "base/core/array.h"
#include "base/text/text.h"

/* There are also missing:MEMBER and check:NAME. */
static const struct general_reason {
	struct str code;
	const char *text;
} reasons[] = {
	{STR("format"), "the response is not in the required format"},
	{STR("unchanged"), "the edit is missing or changes nothing"},
	{STR("quote"), "the dispute has no quote that is in the job's data"},
	{STR("shortened"), "the rewrite drops most of the text"},
	{STR("no_closer"), "the result is no closer to passing its checks"},
	{STR("formula"), "the new formula does not prove the figure"},
	{STR("unactionable"), "the critique does not pass the draft, but lists no serious issue "
			      "with an exact quote"},
	{STR("prompt_truncated"), "the server cut the prompt"},
	{STR("prompt_suspect"), "the count of input tokens is a multiple of 1,024, so the server "
				"may have cut the prompt"},
	{STR(CUT_STRING), "a string breaks off, as at an unescaped quotation mark"},
	/* These are also response classes. */
	{STR("truncated"), "the response was cut off at the length limit"},
	{STR("refused"), "the model refused"},
	{STR("blocked"), "a content filter blocked the prompt or the response"},
	{STR("unfinished"), "the server did not report a normal end of the text"},
};

struct rejection rejection_of_code(struct arena *a, struct str code)
{
	const struct general_reason *general = str_row(code, reasons, ARRAY_LEN(reasons));
	struct rejection rejection = {.code = code};
	struct str kind = {nullptr, 0}, name = code;

	(void)str_part(&name, ":", &kind);
	if (general)
		rejection.reason = str_c(general->text);
	else if (str_is(kind, "missing"))
		rejection.reason = arena_printf(a, "%.*s is missing", STR_ARG(name));
	else if (str_is(kind, "check"))
		rejection.reason = STR_OF("the edit breaks a hard check");
	return rejection;
}

struct rejection rejection_of_error(struct arena *a, const struct err *err)
{
	return (struct rejection){.code = STR_OF("format"),
				  .reason = text_to_utf8(a, arena_str(a, str_c(err->text))),
				  .breaks_schema = strcmp(err->code, BREAKS_SCHEMA) == 0};
}
