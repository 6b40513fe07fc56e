/*
 * check/types/json.c - the checks `json` and `json_schema`: the whole text is one JSON value,
 * and it fits a schema. check/schema does the validation.
 */
#include "check/schema/schema.h"
#include "check/types.h"

#include "base/text.h"

enum { BYTE_WORK = 8, DETAIL_BYTES_MAX = 4 << 10 };

/* Returns the text as JSON, which the caller frees. If it is no JSON, *out fails. */
static struct json *value_of(struct arena *a, struct checked *checked, struct check_result *out)
{
	struct json *value = NULL;
	struct err err = {""};

	out->ok = json_read_exact(str_trim(checked->text), &value, &err) == JSON_FINE;
	if (!out->ok)
		out->detail = arena_printf(a, "not one JSON value: %s", err.text);
	return value;
}

static void run_json(struct arena *a, const void *args, const struct job_spec *spec,
		     struct checked *checked, struct check_result *out)
{
	json_free(value_of(a, checked, out));
}

#define ONE_VALUE                                                                                  \
	"The whole text must be one valid JSON value, without a code fence or other words around " \
	"it."
#define ONE_VALUE_JA "全文が一つの正しいJSON値であること(コードフェンスや前置きは不可)。"

struct shape {
	struct str text; /* of the schema, for prompts */
	const struct schema *schema;
};

static void settle_shape(struct field_reader *r, const struct node *spec, void *args)
{
	struct shape *shape = args;
	struct err err;

	shape->text = str_trim(shape->text);
	if (schema_read(r->a, shape->text, &shape->schema, &err) != ST_OK)
		field_refuse(r, spec, "schema", "%s", err.text);
}

static void run_shape(struct arena *a, const void *args, const struct job_spec *spec,
		      struct checked *checked, struct check_result *out)
{
	const struct shape *shape = args;
	struct json *value = value_of(a, checked, out);
	struct buf faults = BUF(DETAIL_BYTES_MAX);

	if (out->ok)
		out->ok = schema_check_all(shape->schema, value, &checked->work,
					   check_work_max(checked), &faults) == SCHEMA_FITS;
	if (faults.n > 0)
		out->detail = arena_str(a, buf_view(&faults));
	buf_release(&faults);
	json_free(value);
}

static void phrase_shape(const void *args, const struct job_spec *spec, bool japanese,
			 struct buf *out)
{
	const struct shape *shape = args;

	buf_puts(out, japanese ? ONE_VALUE_JA "次のJSON Schemaに適合すること: "
			       : ONE_VALUE " It must fit this JSON Schema: ");
	buf_str(out, shape->text);
}

const struct check_type check_json_types[] = {
	{"json", BYTE_WORK, run_json, .says = {ONE_VALUE, ONE_VALUE_JA},
	 .about = "The whole text is one JSON value."},
	{"json_schema", BYTE_WORK, run_shape, phrase_shape,
	 ARGS({"schema", &as_text, "The schema as JSON text. In YAML, write it as a literal block.",
	       MEMBER(struct shape, text), .max = SCHEMA_BYTES_MAX, .required = true}),
	 .settle = settle_shape, DEFAULTS(struct shape, .schema = NULL),
	 .fault = {"The data do not have the required structure",
		   "データが決められた形式になっていません"},
	 .about = "The text is JSON that fits the schema. It names up to five faults."},
	{0},
};
