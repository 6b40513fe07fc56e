/*
 * worker/message/dead_letter.h - stores a message that cannot be used, with all its bytes and the
 * reason, and has it published to the dead-letter topic.
 */
#ifndef WORKER_MESSAGE_DEAD_LETTER_H
#define WORKER_MESSAGE_DEAD_LETTER_H

#include "worker/run/run.h"

struct dead_letters;

/* The struct is copied. What it points to must outlive the dead letters. */
struct dead_letters_config {
	const struct settings *settings;
	struct trail *trail;
	const char *cluster;
	int64_t (*number)(void *owner); /* as in run_hooks */
	/* The rows are committed, and the owner must publish the event. They are borrowed. */
	void (*stored)(void *owner, const struct outbox_row *, const struct dead_letter_row *);
	/* The message is stored, now or by an earlier delivery. Its value may be redacted. */
	void (*settled)(void *owner, const struct record *, enum settled);
	void *owner;
};

struct dead_letters *dead_letters_new(const struct dead_letters_config *);
/* Call it after trail_free(). NULL is fine. */
void dead_letters_free(struct dead_letters *);

/* Queues the write, and copies what it keeps. */
void dead_letters_add(struct dead_letters *, const struct bad_message *);

#endif
