/*
 * loop/reply/reply.c - the names and properties of the reply classes.
 */
#include "loop/reply.h"

#define X(name, maybe_billed) #name,
const char *const reply_class_names[] = {REPLY_CLASSES(X) NULL};
#undef X

enum reply_class reply_class_read(struct str name)
{
	const int found = str_among(name, reply_class_names);

	return found < 0 ? N_REPLY_CLASSES : (enum reply_class)found;
}

bool reply_maybe_billed(enum reply_class class)
{
#define X(name, maybe_billed) maybe_billed,
	static const bool may_be_billed[] = {REPLY_CLASSES(X)};
#undef X

	return may_be_billed[class];
}

bool reply_is_answer(enum reply_class class)
{
	return class <= REPLY_blocked;
}
