/*
 * tools/eval/file/cache.c - keeps one line for each entry: {"key":"HEX","value":...}.
 *
 * Lines are only appended, and the last one with a key counts. A line that a crash has cut off is
 * not valid JSON, so its work is done again.
 */
#include "cache.h"

#include "base/core/memory.h"

#include <errno.h>
#include <fcntl.h>
#include <search.h>
#include <sys/stat.h>

#define LINE_START "{\"key\":\""

static int by_key(const void *a, const void *b)
{
	return memcmp(a, b, SHA_BYTES);
}

static struct cache_entry *entry_of(struct cache *cache, const uint8_t key[SHA_BYTES])
{
	struct cache_entry **found = tfind(key, &cache->entries, by_key);

	if (found)
		return *found;

	struct cache_entry *entry = arena_alloc(cache->a, sizeof(*entry));

	memcpy(entry->key, key, SHA_BYTES);
	mem_must(tsearch(entry, &cache->entries, by_key));
	return entry;
}

/* Returns false if the file does not begin like a cache. */
static bool index_lines(struct cache *cache)
{
	char *text = nullptr;
	size_t cap = 0;
	bool is_cache = true, has_line_end = true;
	ssize_t n;

	for (int64_t at = 0; is_cache && (n = getline(&text, &cap, cache->spool.file)) > 0;
	     at += n) {
		const struct str line = {text, (size_t)n};
		uint8_t key[SHA_BYTES];

		has_line_end = text[n - 1] == '\n';
		if (str_starts(line, LINE_START) &&
		    hex_read(str_sub(line, strlen(LINE_START), 2 * SHA_BYTES), key, SHA_BYTES)) {
			struct cache_entry *entry = entry_of(cache, key);

			entry->line = (struct span){at, n};
			entry->is_old = true;
		} else if (at == 0) {
			is_cache = false;
		}
	}
	free(text);
	if (ferror(cache->spool.file))
		cache->spool.error = errno;
	if (is_cache && !has_line_end)
		line_file_put(&cache->spool, STR_OF(""));
	return is_cache;
}

/* The file holds drafts, and so only its owner may read it. */
void cache_open(struct context *ctx, struct cache *cache, const char *path)
{
	struct stat file;

	*cache = (struct cache){.a = ctx->a};
	if (!path) {
		cache->spool = line_file_temporary(ctx);
		return;
	}

	const int fd = open(path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);

	cache->spool = (struct line_file){.file = fd < 0 ? nullptr : fdopen(fd, "r"), .name = path};
	cache->spool.error = cache->spool.file ? 0 : errno;
	line_file_check(ctx, &cache->spool);
	if (fstat(fd, &file) != 0 || !S_ISREG(file.st_mode) || !index_lines(cache))
		context_fail(ctx, EXIT_USAGE, "--cache: %s is not a cache; choose another file",
			     path);
	line_file_check(ctx, &cache->spool);
}

static void keep_entry(void *entry)
{
}

void cache_close(struct cache *cache)
{
	tdestroy(cache->entries, keep_entry);
	line_file_close(&cache->spool);
}

struct digest *cache_key(const char *kind)
{
	struct digest *key = digest_begin(kind);

	digest_bytes(key, STR_OF(DRAFTMILL_VERSION));
	return key;
}

/* A server on this machine often gets another port when it restarts, so its port does not count. */
static struct str without_local_port(struct str url)
{
	static const char *const local[] = {"http://127.0.0.1:", "http://localhost:", nullptr};

	for (const char *const *start = local; *start; start++)
		if (str_starts(url, *start))
			return str_c(url.p + strlen(*start) +
				     strspn(url.p + strlen(*start), "0123456789"));
	return url;
}

void cache_key_add_server(struct digest *key, const struct settings *settings,
			  const struct model *model)
{
	const struct provider *provider = settings_provider(settings, model->provider);

	digest_int(key, settings->simulator_url != nullptr);
	digest_bytes(key, without_local_port(str_c(provider ? provider->base_url : nullptr)));
	digest_bytes(key, str_c(provider ? provider->path : nullptr));
}

struct cache_entry *cache_find(struct cache *cache, struct digest *key)
{
	uint8_t sha[SHA_BYTES];

	digest_end(key, sha);
	return entry_of(cache, sha);
}

void cache_put(struct cache *cache, struct cache_entry *entry, struct str value)
{
	struct buf line = BUF(SIZE_MAX / 2);

	buf_puts(&line, LINE_START);
	buf_hex(&line, entry->key, SHA_BYTES);
	buf_puts(&line, "\",\"value\":");
	buf_str(&line, value);
	buf_putc(&line, '}');
	entry->line = line_file_put(&cache->spool, buf_view(&line));
	entry->is_old = false;
	buf_release(&line);
}

struct json *cache_get(struct cache *cache, const struct cache_entry *entry)
{
	struct json *doc = nullptr;

	if (!entry || !entry->line.n)
		return nullptr;

	struct arena *a = arena_new();
	const struct str line = line_file_get(&cache->spool, a, entry->line);

	if (line.p && json_read_stored(line, &doc, nullptr) != JSON_OK)
		doc = nullptr;
	arena_free(a);
	return doc;
}
