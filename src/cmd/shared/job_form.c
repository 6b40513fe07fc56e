#include "job_form.h"

struct jobfile_form job_form(const struct command_line *line)
{
	const char **map = arena_array(line->a, const char *, line->n_option);
	struct str *literal = arena_array(line->a, struct str, line->n_option);
	struct jobfile_form form = {
		.format = command_value(line, "format"),
		.delimiter = command_value(line, "delimiter"),
		.encoding = command_value(line, "encoding"),
		.map = map,
		.columns = command_value(line, "columns"),
		.literal = literal,
	};

	for (int i = 0; i < line->n_option; i++) {
		if (strcmp(line->option[i].key, "map") == 0)
			map[form.n_map++] = line->option[i].value;
		if (strcmp(line->option[i].key, "literal") == 0)
			literal[form.n_literal++] = str_c(line->option[i].value);
	}
	return form;
}
