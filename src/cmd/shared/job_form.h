/* cmd/shared/job_form.h - the options by which `submit` and `try` are told how their files are written. */
#ifndef CMD_SHARED_JOB_FORM_H
#define CMD_SHARED_JOB_FORM_H

#include "command.h"

#include "cmd/shared/jobfile.h"

/* clang-format off */
#define JOB_FORM_USAGE \
	"[--format F] [--delimiter C] [--encoding E] [--columns A,B] [--map NAME=COLUMN]... " \
	"[--literal NAME=VALUE]..."

#define JOB_FORM_OPTIONS \
	{"delimiter", "CHAR", \
	 "of CSV: one character, or the word tab; else a comma, and a tab for .tsv"}, \
	{"encoding", "NAME", \
	 "of CSV: CP932, EUC-JP, UTF-16 or what else `iconv -l` lists; else UTF-8"}, \
	{"columns", "A,B", "read only these columns of CSV, the job's own, and those of --map"}, \
	{"map", "NAME=COLUMN", "use this column of CSV as NAME; may be repeated"}, \
	{"literal", "NAME=VALUE", "this value of CSV is real, as in country=NA; may be repeated"}

#define JOB_FORM_NOTES \
	"CSV: the first row names the columns. id, task, language, stakes, not_after, profile,\n" \
	"batch, tenant and subject are the job's own; all others become variables. Every value\n" \
	"is text as written, but nan, NULL, #N/A and the like are no value. A line or row\n" \
	"without id gets one made of its content. config/README.md says more."
/* clang-format on */

/* As the line says it; borrows from it. */
struct jobfile_form job_form(const struct command_line *);

#endif
