#include "ground.h"

#include "base/text.h"

const struct critique *ground_of(const struct history *h, int draft_no, int *n)
{
	int first = 0, end;

	while (first < h->n_examination && h->examination[first].draft_no != draft_no)
		first++;
	for (end = first; end < h->n_examination && h->examination[end].draft_no == draft_no;)
		end++;
	*n = end - first;
	return *n ? &h->examination[first] : NULL;
}

const struct critique *ground_take(struct history *h, const struct call *c,
				   const struct reply *reply)
{
	const struct tool *tool = tool_of(c->model);
	struct critique *now;

	if (!h->examination)
		h->examination = arena_array(h->arena, struct critique, LOOP_EXAMINATIONS);
	if (h->n_examination == LOOP_EXAMINATIONS)
		BUG("an examination more than drafts and tools allow");
	now = &h->examination[h->n_examination++];
	if (reply->class == REPLY_complete)
		findings_read(h->arena, tool, reply->text, h->draft[c->draft_no].text, now);
	else
		*now = (struct critique){.fault = STR_OF("it could not be run, or failed"),
					 .reasons = text_to_utf8(h->arena, reply->text),
					 .tool = tool->name,
					 .score = -1};
	now->draft_no = c->draft_no;
	return now;
}

int ground_findings(const struct history *h, int draft_no, int64_t severity, struct issue *issue)
{
	int n_examination, n = 0;
	const struct critique *e = ground_of(h, draft_no, &n_examination);

	for (; n_examination--; e++) {
		for (int i = 0; i < e->n_issue; i++) {
			if (e->issue[i].severity < severity)
				continue;
			if (issue)
				issue[n] = e->issue[i];
			n++;
		}
	}
	return n;
}
