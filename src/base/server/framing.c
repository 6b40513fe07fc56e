/*
 * base/server/framing.c - checks the headers that give the length of a request's body.
 */
#include "framing.h"

#include <string.h>
#include <strings.h>

struct framing {
	int n_lengths;
	bool is_malformed;
};

static enum MHD_Result on_header(void *owner, enum MHD_ValueKind kind, const char *name,
				 const char *value)
{
	struct framing *framing = owner;
	const bool is_coding = strcasecmp(name, MHD_HTTP_HEADER_TRANSFER_ENCODING) == 0;

	framing->n_lengths += is_coding || strcasecmp(name, MHD_HTTP_HEADER_CONTENT_LENGTH) == 0;
	/* A proxy may read "Content-Length : 5" as a length, but the library does not. */
	if (strpbrk(name, " \t") || (is_coding && strcasecmp(value, "chunked") != 0))
		framing->is_malformed = true;
	return MHD_YES;
}

bool framing_is_ambiguous(struct MHD_Connection *c)
{
	struct framing framing = {.n_lengths = 0};

	MHD_get_connection_values(c, MHD_HEADER_KIND, on_header, &framing);
	return framing.n_lengths > 1 || framing.is_malformed;
}
