/*
 * tests/lib/model_report.h - the simulated model's reports for the export of the profile document.
 * It puts the invoices in a table, and cites the first paragraph of each source, whose first line
 * is its title. Only model_script.h includes it.
 */
#ifndef MODEL_REPORT_H
#define MODEL_REPORT_H

#include "model_reminder.h"

#define REPORT_CAVEAT "These steps go beyond the sources."
#define CLAIM_ADVICE "No source says this. Remove the claim."

/* The last recommendation. All but the first are unsupported claims. */
enum { N_ADVICE = 4 };
static const char *const advice[N_ADVICE] = {
	"Confirm the agreed steps in writing afterward.",
	"The customer has already agreed to renew.",
	"A discount has been promised for the next term.",
	"No competitor is under consideration.",
};

static bool is_report(const char *user)
{
	return strstr(user, "\ncompany: ") && strstr(user, "\ninvoices[0].number: ");
}

static void put_invoices(const struct sim_job *c, FILE *out)
{
	static const char *const columns[] = {"number", "due_date", "status", "total"};
	char name[64];

	fputs("| Invoice | Due | Status | Total |\n|---|---|---|--:|\n", out);
	for (int row = 0;; row++) {
		for (size_t i = 0; i < sizeof columns / sizeof *columns; i++) {
			snprintf(name, sizeof name, "invoices[%d].%s", row, columns[i]);
			char *value = stated_value(c->prompt, name);

			if (!*value) {
				free(value);
				return;
			}
			fprintf(out, "| %s ", value);
			free(value);
		}
		fputs("|\n", out);
	}
}

static void put_sources(const struct sim_job *c, FILE *out)
{
	char id[32], title[128], paragraph[1024];

	for (const char *p = c->prompt; (p = strstr(p, "\nid: ")); p++) {
		if (sscanf(p, "\nid: %31s %127[^\n] %1023[^\n]", id, title, paragraph) != 3)
			continue;
		fprintf(out, "### %s\n\n%.*s [%s].\n\n", title, (int)strlen(paragraph) - 1,
			paragraph, id);
	}
}

/* The caller frees the result. */
static char *write_report(const struct sim_job *c, int last_advice)
{
	char *text;
	size_t n;
	FILE *out = open_memstream(&text, &n);

	put_filled(c, out,
		   "## Summary\n\nThis report reviews the account of **{company}** as of {date}. "
		   "It covers billing, use of the product and support, and ends with the steps "
		   "to take before the contract comes up for renewal.\n\n"
		   "## Findings\n\n### Invoices\n\n");
	put_invoices(c, out);
	fputc('\n', out);
	put_sources(c, out);
	fprintf(out,
		"## Recommendations\n\n" REPORT_CAVEAT "\n\n"
		"- Check the status of each invoice with the customer's finance team.\n"
		"- Go through the findings with the customer before the renewal. %s",
		advice[last_advice]);
	fclose(out);
	return text;
}

/* Returns the unsupported claim in @text, or 0 if there is none. */
static int find_claim(const char *text)
{
	int claim = N_ADVICE - 1;

	while (claim > 0 && !strstr(text, advice[claim]))
		claim--;
	return claim;
}

/* Returns the sentence that replaces a claim. A stubborn refiner trades it for another one. */
static const char *refined_advice(const struct sim_job *c, int claim)
{
	return advice[c->scenario == STUBBORN || c->scenario == NAGGING ? (claim + 1) % N_ADVICE
									: 0];
}

#endif
