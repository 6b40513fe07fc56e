/*
 * core/job/model/response.c - the names and properties of the response classes.
 */
#include "core/job/response.h"

#define X(name, maybe_billed) #name,
const char *const response_class_names[] = {RESPONSE_CLASSES(X) nullptr};
#undef X

enum response_class response_class_read(struct str name)
{
	const int found = str_among(name, response_class_names);

	return found < 0 ? N_RESPONSE_CLASSES : (enum response_class)found;
}

bool response_maybe_billed(enum response_class class)
{
#define X(name, maybe_billed) maybe_billed,
	static const bool may_be_billed[] = {RESPONSE_CLASSES(X)};
#undef X

	return may_be_billed[class];
}

bool response_is_answer(enum response_class class)
{
	return class <= RESPONSE_blocked;
}

bool response_is_safety_stop(enum response_class class)
{
	return class == RESPONSE_refused || class == RESPONSE_blocked;
}
