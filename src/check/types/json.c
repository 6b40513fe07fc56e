/*
 * check/types/json.c - the `json` check: requires the whole text to be a single JSON value.
 *
 * To validate that value against a schema, use the tool config/tools/json_schema.py.
 */
#include "check/types.h"

enum { BYTE_WORK = 8 };

static void run_json(struct arena *a, const void *args, const struct job_spec *spec,
		     struct checked *checked, struct check_result *out)
{
	struct json *value = NULL;
	struct err err = {""};

	if (json_read_exact(str_trim(checked->text), &value, &err) != JSON_OK)
		result_fail(out, arena_printf(a, "not one JSON value: %s", err.text).p);
	json_free(value);
}

const struct check_type check_type_json = {
	.name = "json",
	.about = "Requires the whole text to be a single JSON value.",
	.byte_work = BYTE_WORK,
	.run = run_json,
	.sentence = {"The whole text must be one valid JSON value, with no code fence or other "
		     "text around it.",
		     "全文が一つの正しいJSON値であること(コードフェンスや前置きは不可)。"},
	.remedy = {"Make the text one valid JSON value.",
		   "全文を一つの正しいJSON値にしてください。"},
};
