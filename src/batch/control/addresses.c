/*
 * batch/control/addresses.c - counts emails by address, and prints the result.
 */
#include "batch/control/addresses.h"

#include "base/text/text.h"
#include "core/job/email.h"
#include "io/db/query.h"

#include <stdlib.h>
#include <sys/param.h>

enum { NAMED_MAX = 10 };

struct entry {
	struct str folded; /* first, for str_order() */
	struct str address;
	int n, n_other;
};

const char *addresses_of_job(struct arena *a, const struct profile *profile, const struct job *job)
{
	if (profile->send)
		return email_recipients(a, profile, job).p;
	return str_has(job->data_subject, "@") ? arena_str(a, job->data_subject).p : nullptr;
}

void addresses_add(struct addresses *all, const char *lines, bool is_other)
{
	all->n_emails += lines && !is_other;
	for (struct str rest = str_c(lines), address; str_part(&rest, "\n", &address);) {
		const struct entry entry = {text_fold_case(all->arena, address), address, 1,
					    is_other};

		buf_put(&all->entries, &entry, sizeof(entry));
	}
}

static int most_first(const void *left, const void *right)
{
	const struct entry *a = left, *b = right;

	return a->n != b->n ? b->n - a->n : str_order(a, b);
}

/* Merges the entries of each address, and drops those that only get other emails. */
static size_t merge(struct entry *entry, size_t n)
{
	size_t n_merged = 0;

	qsort(entry, n, sizeof(*entry), str_order);
	for (size_t i = 0; i < n;) {
		struct entry sum = entry[i++];

		for (; i < n && str_eq(entry[i].folded, sum.folded); i++) {
			sum.n++;
			sum.n_other += entry[i].n_other;
			if (str_eq(entry[i].address, sum.folded))
				sum.address = sum.folded;
		}
		if (sum.n > sum.n_other)
			entry[n_merged++] = sum;
	}
	qsort(entry, n_merged, sizeof(*entry), most_first);
	return n_merged;
}

static void put_result(int64_t n_emails, const struct entry *entry, int64_t n, struct json_out *o)
{
	int64_t n_several = 0;

	json_open(o, "several", '[');
	for (; n_several < n && entry[n_several].n > 1; n_several++) {
		if (n_several >= NAMED_MAX)
			continue;
		json_open(o, nullptr, '{');
		json_put_str(o, "address", entry[n_several].address);
		json_put_int(o, "n", entry[n_several].n);
		json_put_int(o, "n_other", entry[n_several].n_other);
		json_close(o, '}');
	}
	json_close(o, ']');
	json_put_int(o, "n_emails", n_emails);
	json_put_int(o, "n_addresses", n);
	json_put_int(o, "n_several", n_several);
	json_put_int(o, "n_unnamed", MAX(n_several - NAMED_MAX, 0));
}

int64_t addresses_finish(struct addresses *all, struct json_out *o)
{
	struct entry *entry = (void *)all->entries.p;
	const int64_t n = entry ? (int64_t)merge(entry, all->entries.n / sizeof(*entry)) : 0;

	if (o)
		put_result(all->n_emails, entry, n, o);
	buf_release(&all->entries);
	return n;
}

void addresses_put_several(const struct json *result, const char *other, struct terminal *term)
{
	const struct json *several = json_get(result, "several");

	terminal_fill(term, result,
		      member_int(result, "n_several") == 1
			      ? "warning: 1 address gets several emails:\n"
			      : "[warning: {n_several,} addresses get several emails:\n]");
	for (size_t i = 0; i < json_size(several); i++) {
		const struct json *one = json_item(several, i);

		terminal_fill(term, one, "  {address}: {n,}[, including {n_other,} ]");
		terminal_printf(term, "%s\n", member_int(one, "n_other") ? other : "");
	}
	terminal_fill(term, result, "[  and {n_unnamed,} more\n]");
}
