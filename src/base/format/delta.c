/*
 * base/format/delta.c - finds what a text repeats of its sources, in the way of rsync.
 *
 * The sources are cut into blocks, which go into a hash table. A window of the same size slides
 * over the target, and where it equals a block, the match is extended in both directions. So a
 * repeat is found whole through any one of its blocks, and the table may drop those that collide.
 */
#include "base/format/delta.h"

#include "base/json/json.h"

#include <sys/param.h>

enum { BLOCK_BYTES = 32, SLOTS_PER_BLOCK = 2, HASH_BITS = 64, CHECK_SHIFT = 16 };
enum { BYTES_PER_STRIDE = 256, STRIDE_MAX = 31 };

struct slot {
	uint32_t check; /* more bits of the block's hash, which save most comparisons; 0: empty */
	uint32_t source_no;
	uint32_t at; /* of the block in that source */
};

struct delta_index {
	struct slot *slot;
	int slot_bits;
};

struct encoder {
	const struct delta_source *source;
	size_t *start; /* the offset of each source in their concatenation */
	size_t n_source_bytes;
	struct delta_index index;
	int indexed_no; /* the source that has its own index, or -1 */

	struct str target;
	size_t n_done; /* bytes of the target that the ranges cover so far */
	struct buf additions;
	struct json_out ranges;
};

/* ---- the table of blocks ---- */

static uint64_t word_at(const char *block, int i)
{
	uint64_t word;

	memcpy(&word, block + i * sizeof(word), sizeof(word));
	return word;
}

/* Multiplicative hashing, whose high bits are the best (Knuth, TAOCP volume 3, section 6.4). */
static uint64_t hash_block(const char *block)
{
	static const uint64_t factor[BLOCK_BYTES / sizeof(uint64_t)] = {
		0x9e3779b97f4a7c15, 0xbf58476d1ce4e5b9, 0x94d049bb133111eb, 0xd6e8feb86659fd93};

	return word_at(block, 0) * factor[0] + word_at(block, 1) * factor[1] +
	       word_at(block, 2) * factor[2] + word_at(block, 3) * factor[3];
}

static struct slot *slot_of(const struct delta_index *index, uint64_t hash)
{
	return &index->slot[hash >> (HASH_BITS - index->slot_bits)];
}

/* It is never 0, so one comparison rejects empty slots and other blocks alike. A test for an empty
 * slot would be a branch that the processor cannot predict, on every byte of new text. */
static uint32_t check_of(uint64_t hash)
{
	return (uint32_t)(hash >> CHECK_SHIFT) | 1;
}

static struct delta_index empty_index(struct arena *a, size_t n_bytes)
{
	int bits = 1;

	while ((size_t)1 << bits < n_bytes / BLOCK_BYTES * SLOTS_PER_BLOCK)
		bits++;
	return (struct delta_index){arena_array(a, struct slot, (size_t)1 << bits), bits};
}

/* Blocks are added backward, so the first of equal blocks stays. It has the longest match ahead. */
static void index_source(struct delta_index *index, const struct delta_source *source, int i)
{
	const struct str bytes = source->bytes;

	if (bytes.n < source->min_match || source->index || source->is_skipped)
		return;
	for (size_t block = bytes.n / BLOCK_BYTES; block-- > 0;) {
		const size_t at = block * BLOCK_BYTES;
		const uint64_t hash = hash_block(bytes.p + at);

		*slot_of(index, hash) = (struct slot){check_of(hash), (uint32_t)i, (uint32_t)at};
	}
}

const struct delta_index *delta_index_new(struct arena *a, struct str bytes)
{
	struct delta_index *index = arena_alloc(a, sizeof(*index));

	*index = empty_index(a, bytes.n);
	index_source(index, &(struct delta_source){.bytes = bytes}, 0);
	return index;
}

static void index_sources(struct encoder *e, struct arena *scratch, int n_sources)
{
	size_t n_bytes = 0;

	e->start = arena_array(scratch, size_t, n_sources);
	e->indexed_no = -1;
	for (int i = 0; i < n_sources; i++) {
		e->start[i] = e->n_source_bytes;
		e->n_source_bytes += e->source[i].bytes.n;
		if (e->source[i].index)
			e->indexed_no = i;
		else if (!e->source[i].is_skipped)
			n_bytes += e->source[i].bytes.n;
	}
	e->index = empty_index(scratch, n_bytes);

	/* A block of a source with a minimum must not hide an equal one that has none. */
	for (int i = n_sources; i-- > 0;)
		if (e->source[i].min_match > 0)
			index_source(&e->index, &e->source[i], i);
	for (int i = n_sources; i-- > 0;)
		if (e->source[i].min_match == 0)
			index_source(&e->index, &e->source[i], i);
}

/* Returns false if no source has the block. */
static bool find_block(const struct encoder *e, uint64_t hash, struct slot *out)
{
	*out = *slot_of(&e->index, hash);
	if (e->indexed_no >= 0 && out->check != check_of(hash)) {
		*out = *slot_of(e->source[e->indexed_no].index, hash);
		out->source_no = (uint32_t)e->indexed_no;
	}
	return out->check == check_of(hash);
}

/* ---- encoding ---- */

static void put_range(struct encoder *e, size_t offset, size_t length)
{
	json_open(&e->ranges, nullptr, '[');
	json_put_int(&e->ranges, nullptr, (int64_t)offset);
	json_put_int(&e->ranges, nullptr, (int64_t)length);
	json_close(&e->ranges, ']');
	e->n_done += length;
}

/* Adds the bytes of the target up to @end, which no source has. */
static void add_until(struct encoder *e, size_t end)
{
	const struct str added = str_sub(e->target, e->n_done, end - e->n_done);

	if (added.n == 0)
		return;
	put_range(e, e->n_source_bytes + e->additions.n, added.n);
	buf_str(&e->additions, added);
}

static size_t equal_after(const char *a, const char *b, size_t max)
{
	size_t n = 0;

	while (n + BLOCK_BYTES <= max && memcmp(a + n, b + n, BLOCK_BYTES) == 0)
		n += BLOCK_BYTES;
	while (n < max && a[n] == b[n])
		n++;
	return n;
}

static size_t equal_before(const char *a, const char *b, size_t max)
{
	size_t n = 0;

	while (n + BLOCK_BYTES <= max &&
	       memcmp(a - n - BLOCK_BYTES, b - n - BLOCK_BYTES, BLOCK_BYTES) == 0)
		n += BLOCK_BYTES;
	while (n < max && *(a - n - 1) == *(b - n - 1))
		n++;
	return n;
}

/* Copies the match around the window at @at, if the slot's block gives one that is long enough. */
static void copy_match(struct encoder *e, size_t at, const struct slot *slot)
{
	const struct delta_source *source = &e->source[slot->source_no];
	const char *window = e->target.p + at, *block = source->bytes.p + slot->at;
	const size_t after =
		equal_after(window, block, MIN(e->target.n - at, source->bytes.n - slot->at));
	const size_t before = equal_before(window, block, MIN(at - e->n_done, slot->at));

	if (before + after < MAX(source->min_match, BLOCK_BYTES))
		return;
	add_until(e, at - before);
	put_range(e, e->start[slot->source_no] + slot->at - before, before + after);
}

/* The longer nothing has matched, the faster the window moves, as in LZ4. The stride is odd, so the
 * window still meets the start of a block once in every BLOCK_BYTES moves. */
static size_t next_window(const struct encoder *e, size_t at)
{
	if (at < e->n_done)
		return e->n_done;
	return at + MIN((at - e->n_done) / BYTES_PER_STRIDE | 1, STRIDE_MAX);
}

struct delta delta_encode(struct arena *a, const struct delta_source *source, int n_sources,
			  struct str target)
{
	struct arena *scratch = arena_new();
	struct buf ranges = BUF(PTRDIFF_MAX); /* the size of the target bounds both buffers */
	struct encoder e = {.source = source,
			    .target = target,
			    .additions = BUF(PTRDIFF_MAX),
			    .ranges = {.buf = &ranges}};

	index_sources(&e, scratch, n_sources);
	json_open(&e.ranges, nullptr, '[');
	for (size_t at = 0; at + BLOCK_BYTES <= target.n; at = next_window(&e, at)) {
		struct slot slot;

		if (find_block(&e, hash_block(target.p + at), &slot))
			copy_match(&e, at, &slot);
	}
	add_until(&e, target.n);
	json_close(&e.ranges, ']');
	arena_free(scratch);
	return (struct delta){arena_take(a, &e.additions), arena_take(a, &ranges)};
}
