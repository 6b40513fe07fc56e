/*
 * tools/report/spending.c - reads what the models cost.
 */
#include "tools/report/spending.h"

enum { FILTER_BYTES_MAX = 64 << 20 };

struct str spending_filter_json(struct arena *a, const struct spending_filter *filter)
{
	struct buf json = BUF(FILTER_BYTES_MAX);
	struct json_out o = {.buf = &json};

	json_open(&o, nullptr, '{');
	json_put_optional(&o, "from", str_c(filter->from));
	json_put_optional(&o, "to", str_c(filter->to));
	json_put_optional(&o, "period", str_c(filter->period));
	json_put_optional(&o, "batch", str_c(filter->batch));
	json_put_optional(&o, "model", str_c(filter->model));
	if (filter->is_all_time)
		json_put_bool(&o, "is_all_time", true);
	json_close(&o, '}');
	return arena_take(a, &json);
}

enum status spending_read(struct arena *a, struct pg *pg, const struct spending_filter *filter,
			  struct json **out, struct err *err)
{
	const char *json = spending_filter_json(a, filter).p;

	return query_json(pg, SQL(report_spending), QUERY_PARAMS(json), out, err);
}
