/*
 * base/format/token.h - parses the output of a command that prints a bearer token.
 *
 * The output is either the bare token, or a JSON object with "token" and optionally "expires_at"
 * (RFC 3339, or Unix time in seconds or milliseconds) or "expires_in" (seconds). Without those, the
 * expiry of a JSON Web Token is its "exp" claim (RFC 7519, section 4.1.4).
 */
#ifndef BASE_TOKEN_H
#define BASE_TOKEN_H

#include "base/json/json.h"

struct token {
	struct str text;    /* points into the output or into @doc */
	int64_t expires_ms; /* Unix time; 0 if unknown */
	struct json *doc;   /* NULL for a bare token; the caller frees it, also after an error */
};

/* ST_INVALID: the object is malformed, or the token has expired. @err names @command, and never
 * quotes the output. @now_ms is Unix time. */
enum status token_read(struct str output, const char *command, int64_t now_ms, struct token *out,
		       struct err *err);

#endif
