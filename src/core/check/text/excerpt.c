/*
 * core/check/text/excerpt.c - cuts the context around a change, and merges changes into phrases.
 */
#include "core/check/text/excerpt.h"

struct str excerpt_start(struct str text, size_t bytes_max)
{
	const struct str head = str_cut(text, bytes_max);
	const char *end = memchr(head.p, '\n', head.n);

	if (!end && head.n < text.n)
		end = memrchr(head.p, ' ', head.n);
	return end ? str_sub(head, 0, (size_t)(end - head.p)) : head;
}

struct str excerpt_end(struct str text, size_t bytes_max)
{
	const size_t skip = text.n > bytes_max ? str_cut(text, text.n - bytes_max).n : 0;
	const struct str tail = str_sub(text, skip, text.n - skip);
	const char *start = memrchr(tail.p, '\n', tail.n);

	if (!start && skip)
		start = memchr(tail.p, ' ', tail.n);
	return start ? (struct str){start + 1, (size_t)(tail.p + tail.n - start - 1)} : tail;
}

/* Whether word[i] is unchanged, and more than a separator between two changes. */
static bool is_context(const struct diff *word, int i, int n)
{
	return word[i].kind == DIFF_KEPT &&
	       (i == 0 || i == n - 1 || !str_only(word[i].text, " ,."));
}

const struct diff *diff_phrases(struct arena *a, struct str before, struct str after, int *n)
{
	int n_word;
	const struct diff *word = diff_words(a, before, after, &n_word);
	struct diff *run = arena_array(a, struct diff, n_word);
	size_t before_at = 0, after_at = 0;

	*n = 0;
	for (int i = 0; i < n_word;) {
		size_t n_deleted = 0, n_inserted = 0;

		for (; i < n_word && !is_context(word, i, n_word); i++) {
			n_deleted += word[i].kind == DIFF_INSERTED ? 0 : word[i].text.n;
			n_inserted += word[i].kind == DIFF_DELETED ? 0 : word[i].text.n;
		}
		if (n_deleted)
			run[(*n)++] =
				(struct diff){DIFF_DELETED, str_sub(before, before_at, n_deleted)};
		if (n_inserted)
			run[(*n)++] =
				(struct diff){DIFF_INSERTED, str_sub(after, after_at, n_inserted)};
		if (i == n_word)
			break;
		before_at += n_deleted + word[i].text.n;
		after_at += n_inserted + word[i].text.n;
		run[(*n)++] = word[i++];
	}
	return run;
}
