/*
 * ui/uploads.c - a fixed table of pending uploads. One request at a time can borrow an entry, so
 * the second click of a double click waits for the first, and then finds the batch started.
 */
#include "uploads.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/speedup.h"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

/* There are more slots than database connections, so they are never all borrowed. */
enum { SLOTS = 16, SLOTS_PER_USER = 4, LIFE_MS = 60 * 60 * 1000, ID_BYTES = 16 };

struct slot {
	struct arena *a; /* NULL: the slot is free */
	struct upload upload;
	const char *user;
	int64_t added_mono_ms;
	bool is_borrowed;
};

struct uploads {
	pthread_mutex_t lock;
	pthread_cond_t returned;
	struct slot slot[SLOTS];
};

static void close_file(struct slot *slot)
{
	if (slot->a && slot->upload.fd >= 0)
		close(slot->upload.fd);
	slot->upload.fd = -1;
}

static void clear(struct slot *slot)
{
	close_file(slot);
	arena_free(slot->a);
	*slot = (struct slot){.a = nullptr};
}

static struct upload copy_of(struct arena *a, const struct upload *upload)
{
	struct upload copy = *upload;

	copy.id = arena_str(a, str_c(upload->id)).p;
	copy.file_name = arena_str(a, str_c(upload->file_name)).p;
	copy.profile = arena_str(a, str_c(upload->profile)).p;
	copy.batch = arena_str(a, str_c(upload->batch)).p;
	copy.origin = arena_str(a, str_c(upload->origin)).p;
	copy.answers.sheet = arena_str(a, str_c(upload->answers.sheet)).p;
	copy.again_ids = arena_str(a, str_c(upload->again_ids)).p;
	copy.listed = arena_str(a, upload->listed);
	copy.counts = arena_str(a, upload->counts);
	copy.plain = arena_str(a, upload->plain);
	return copy;
}

struct uploads *uploads_new(void)
{
	struct uploads *uploads = mem_new(struct uploads);

	pthread_mutex_init(&uploads->lock, nullptr);
	pthread_cond_init(&uploads->returned, nullptr);
	return uploads;
}

void uploads_free(struct uploads *uploads)
{
	for (int i = 0; i < SLOTS; i++)
		clear(&uploads->slot[i]);
	free(uploads);
}

void uploads_expire(struct uploads *uploads)
{
	pthread_mutex_lock(&uploads->lock);
	for (struct slot *slot = uploads->slot; slot < uploads->slot + SLOTS; slot++)
		if (!slot->is_borrowed &&
		    clock_mono_ms() - slot->added_mono_ms > speedup_ms(LIFE_MS))
			clear(slot);
	pthread_mutex_unlock(&uploads->lock);
}

/* Returns the user's oldest slot if they have their share, or else a free or the oldest slot. */
static struct slot *slot_for(struct uploads *uploads, const char *user)
{
	struct slot *oldest = nullptr, *own_oldest = nullptr;
	int n_own = 0;

	for (struct slot *slot = uploads->slot; slot < uploads->slot + SLOTS; slot++) {
		if (slot->is_borrowed)
			continue;
		if (!oldest || slot->added_mono_ms < oldest->added_mono_ms)
			oldest = slot;
		if (!slot->a || strcmp(slot->user, user) != 0)
			continue;
		if (n_own++ == 0 || slot->added_mono_ms < own_oldest->added_mono_ms)
			own_oldest = slot;
	}
	return n_own >= SLOTS_PER_USER ? own_oldest : oldest;
}

const char *uploads_add(struct ui_request *req, const struct upload *upload)
{
	struct uploads *uploads = req->ui->uploads;
	struct arena *a = arena_new();
	struct slot added = {.a = a,
			     .upload = copy_of(a, upload),
			     .user = arena_str(a, str_c(req->reviewer)).p,
			     .added_mono_ms = clock_mono_ms()};
	uint8_t id[ID_BYTES];

	arc4random_buf(id, sizeof(id));
	added.upload.id = arena_hex(a, id, sizeof(id)).p;
	added.upload.fd = fcntl(upload->fd, F_DUPFD_CLOEXEC, 0);
	if (added.upload.fd < 0)
		clear(&added); /* it then appears to have expired */

	pthread_mutex_lock(&uploads->lock);
	struct slot *slot = slot_for(uploads, req->reviewer);
	clear(slot);
	*slot = added;
	pthread_mutex_unlock(&uploads->lock);
	return arena_hex(req->a, id, sizeof(id)).p;
}

static struct slot *find(struct ui_request *req)
{
	const struct str id = str_c(request_field(req, "upload"));
	struct slot *slot = req->ui->uploads->slot;

	for (int i = 0; i < SLOTS; i++)
		if (slot[i].a && str_is(id, slot[i].upload.id) &&
		    strcmp(slot[i].user, req->reviewer) == 0)
			return &slot[i];
	return nullptr;
}

bool uploads_borrow(struct ui_request *req, struct upload *out)
{
	struct uploads *uploads = req->ui->uploads;
	struct slot *slot;

	pthread_mutex_lock(&uploads->lock);
	while ((slot = find(req)) && slot->is_borrowed)
		pthread_cond_wait(&uploads->returned, &uploads->lock);
	if (slot) {
		slot->is_borrowed = true;
		*out = copy_of(req->a, &slot->upload);
	}
	pthread_mutex_unlock(&uploads->lock);
	return slot != nullptr;
}

void uploads_return(struct ui_request *req, const struct upload *changed)
{
	struct uploads *uploads = req->ui->uploads;

	pthread_mutex_lock(&uploads->lock);
	struct slot *slot = find(req);

	slot->is_borrowed = false;
	if (changed) {
		if (changed->fd < 0)
			close_file(slot);
		arena_free(slot->a);
		slot->a = arena_new();
		slot->upload = copy_of(slot->a, changed);
		slot->user = arena_str(slot->a, str_c(req->reviewer)).p;
	}
	pthread_cond_broadcast(&uploads->returned);
	pthread_mutex_unlock(&uploads->lock);
}

void uploads_discard(struct ui_request *req)
{
	struct uploads *uploads = req->ui->uploads;

	pthread_mutex_lock(&uploads->lock);
	clear(find(req));
	pthread_cond_broadcast(&uploads->returned);
	pthread_mutex_unlock(&uploads->lock);
}
