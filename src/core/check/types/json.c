/*
 * core/check/types/json.c - the `json` check: requires the whole text to be a single JSON value.
 *
 * A profile with `output_schema` does not need it.
 */
#include "core/check/types.h"

static void run_json(struct arena *a, const void *args, const struct job_spec *spec,
		     struct checked *checked, struct check_result *out)
{
	struct json *value = nullptr;
	struct err err = {0};
	const enum json_error error = json_read_exact(str_trim(checked->text), &value, &err);
	const enum message_id id = error == JSON_TOO_LARGE ? MSG_json_too_large : MSG_not_json;

	if (error != JSON_OK)
		result_fail(out, CHECK_MESSAGE(a, id, {"reason", .text = str_c(err.text)}));
	json_free(value);
}

const struct check_type check_type_json = {
	.name = "json",
	.about = "Requires the whole text to be a single JSON value.",
	.run = run_json,
	.view = VIEW_SOURCE,
	.plain_rule = MSG_rule_json,
};
