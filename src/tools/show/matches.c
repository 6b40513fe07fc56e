/*
 * tools/show/matches.c - lists the jobs that a name matches, each with the command that shows it.
 */
#include "page.h"

#include "base/text/text.h"

#include <sys/param.h>

enum { DATE, BATCH, ID, STATE, COMMAND, N_COLUMNS };

struct row {
	const char *cell[N_COLUMNS];
};

#define ID_CELL "{id}[, revision {revision}]"

/* The source tells jobs apart only where no batch does. */
static struct row row_of_job(struct arena *a, const struct json *job)
{
	return (struct row){{
		terminal_filled(a, job, "{state_at.10}"),
		terminal_filled(a, job, "{batch}"),
		terminal_filled(a, job,
				member_str(job, "batch").p ? ID_CELL
							   : ID_CELL "[, source {source}]"),
		arena_printf(a, "%s%s", terminal_filled(a, job, show_state_words(job)),
			     terminal_filled(a, job, "[, email {email_state}]"))
			.p,
		terminal_filled(a, job, "draftmill show {job_no}"),
	}};
}

static struct row row_of_dead_letter(struct arena *a, const struct json *letter)
{
	return (struct row){{
		terminal_filled(a, letter, "{at.10}"),
		"-",
		terminal_filled(a, letter, ID_CELL "[, source {source}]"),
		terminal_filled(a, letter, "dead letter: {reason}"),
		terminal_filled(a, letter, "draftmill show {dead_letter_no}"),
	}};
}

static int width_of(const char *text)
{
	int width = 0;
	size_t at = 0;

	for (int32_t c; (c = text_next(str_c(text), &at)) >= 0;)
		width += text_is_wide(c) ? 2 : 1;
	return width;
}

void show_matches(const struct page *p)
{
	const struct json *jobs = json_get(p->history->matches, "jobs");
	const struct json *letters = json_get(p->history->matches, "dead_letters");
	struct arena *a = arena_new();
	struct row *row = arena_array(a, struct row, 1 + json_size(jobs) + json_size(letters));
	int n = 0, width[N_COLUMNS] = {0};

	row[n++] = (struct row){{"Date (UTC)", "Batch", "ID", "State", "To see it"}};
	for (size_t i = 0; i < json_size(jobs); i++)
		row[n++] = row_of_job(a, json_item(jobs, i));
	for (size_t i = 0; i < json_size(letters); i++)
		row[n++] = row_of_dead_letter(a, json_item(letters, i));
	for (int i = 0; i < n; i++)
		for (int k = 0; k < N_COLUMNS; k++)
			width[k] = MAX(width[k], width_of(row[i].cell[k]));
	for (int i = 0; i < n; i++) {
		for (int k = 0; k < COMMAND; k++)
			buf_printf(&p->term->text, "%s%*s  ", row[i].cell[k],
				   width[k] - width_of(row[i].cell[k]), "");
		terminal_printf(p->term, "%s\n", row[i].cell[COMMAND]);
	}
	arena_free(a);
}
