/*
 * worker/message/offsets.c - keeps the open offsets of each partition in a sorted array, and
 * reports when the lowest one advances.
 */
#include "offsets.h"

#include "base/core/memory.h"

#include <sys/queue.h>

struct open_record {
	int64_t offset;
	uintptr_t mapping;
};

struct partition {
	LIST_ENTRY(partition) link;
	char *topic;
	int32_t partition;
	struct open_record *open; /* begun but not settled, ascending; usually few */
	size_t n, cap;
	int64_t next_offset; /* after the last record that was seen; -1: none yet */
	int64_t reported;    /* the intake offset as last reported; -1: none */
};

struct offsets {
	offsets_advanced_fn *advanced;
	void *owner;
	bool is_held;
	LIST_HEAD(, partition) all;
};

static struct partition *find(const struct offsets *offsets, struct str topic, int32_t partition)
{
	struct partition *p;

	LIST_FOREACH(p, &offsets->all, link)
		if (p->partition == partition && str_is(topic, p->topic))
			break;
	return p;
}

static struct partition *find_or_add(struct offsets *offsets, struct str topic, int32_t partition)
{
	struct partition *p = find(offsets, topic, partition);

	if (p)
		return p;
	p = mem_new(struct partition);
	p->topic = mem_must(strndup(topic.p, topic.n));
	p->partition = partition;
	p->next_offset = p->reported = -1;
	LIST_INSERT_HEAD(&offsets->all, p, link);
	return p;
}

static void report(struct offsets *offsets, struct partition *p)
{
	const int64_t lowest_open = p->n ? p->open[0].offset : p->next_offset;

	if (offsets->is_held || lowest_open <= p->reported)
		return;
	p->reported = lowest_open;
	offsets->advanced(offsets->owner, str_c(p->topic), p->partition, lowest_open);
}

void offsets_begin(struct offsets *offsets, const struct record *m)
{
	struct partition *p = find_or_add(offsets, m->topic, m->partition);

	/* This is the first record, or the partition is read again from an earlier offset. In both
	 * cases everything below it is settled. */
	if (!m->mapping && (p->next_offset < 0 || m->offset < p->next_offset)) {
		p->n = 0;
		p->reported = m->offset;
	}
	mem_grow(p->open, p->n, p->cap);
	p->open[p->n++] = (struct open_record){m->offset, (uintptr_t)m->mapping};
	p->next_offset = m->offset + 1;
}

static int in_order(const void *a, const void *b)
{
	const struct open_record *x = a, *y = b;

	if (x->offset != y->offset)
		return x->offset < y->offset ? -1 : 1;
	return (x->mapping > y->mapping) - (x->mapping < y->mapping);
}

void offsets_settle(struct offsets *offsets, const struct record *m)
{
	const struct open_record key = {m->offset, (uintptr_t)m->mapping};
	struct partition *p = find(offsets, m->topic, m->partition);
	struct open_record *at =
		p && p->n ? bsearch(&key, p->open, p->n, sizeof(key), in_order) : nullptr;

	if (!at)
		return;
	p->n--;
	memmove(at, at + 1, (size_t)(&p->open[p->n] - at) * sizeof(key));
	report(offsets, p);
}

void offsets_pass(struct offsets *offsets, struct str topic, int32_t partition, int64_t next_offset)
{
	struct partition *p = find_or_add(offsets, topic, partition);

	if (next_offset < p->next_offset) { /* the topic was recreated and is shorter */
		while (p->n && p->open[p->n - 1].offset >= next_offset)
			p->n--;
		p->reported = -1;
	}
	p->next_offset = next_offset;
	report(offsets, p);
}

void offsets_hold(struct offsets *offsets)
{
	offsets->is_held = true;
}

void offsets_release(struct offsets *offsets)
{
	struct partition *p;

	offsets->is_held = false;
	LIST_FOREACH(p, &offsets->all, link)
		report(offsets, p);
}

void offsets_report_again(struct offsets *offsets)
{
	struct partition *p;

	LIST_FOREACH(p, &offsets->all, link)
		if (p->reported >= 0)
			offsets->advanced(offsets->owner, str_c(p->topic), p->partition,
					  p->reported);
}

static void partition_free(struct partition *p)
{
	LIST_REMOVE(p, link);
	free(p->topic);
	free(p->open);
	free(p);
}

void offsets_drop(struct offsets *offsets, struct str topic, int32_t partition)
{
	struct partition *p = find(offsets, topic, partition);

	if (p)
		partition_free(p);
}

struct offsets *offsets_new(offsets_advanced_fn *advanced, void *owner)
{
	struct offsets *offsets = mem_new(struct offsets);

	offsets->advanced = advanced;
	offsets->owner = owner;
	return offsets;
}

void offsets_free(struct offsets *offsets)
{
	if (!offsets)
		return;
	while (!LIST_EMPTY(&offsets->all))
		partition_free(LIST_FIRST(&offsets->all));
	free(offsets);
}
