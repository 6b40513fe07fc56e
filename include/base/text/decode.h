/*
 * base/text/decode.h - reads a file in any encoding as UTF-8, with ICU.
 *
 * Decoding stops at the first byte that is invalid in the encoding. A byte order mark at the start
 * of the file is skipped; anywhere else, U+FEFF is an ordinary character.
 */
#ifndef BASE_DECODE_H
#define BASE_DECODE_H

#include "base/core/err.h"

#include <stdio.h>

struct decode;

bool decode_supports(const char *encoding);
/* Returns the encoding that the byte order mark of a seekable file names. Without one, returns
 * "UTF-8" if the file is valid UTF-8 or @otherwise is NULL, and else @otherwise. It reads from the
 * current position, and does not restore it. */
const char *decode_detect(FILE *, const char *otherwise);
/* decode_supports() must accept @encoding. Both arguments are borrowed until decode_free(). */
struct decode *decode_new(FILE *, const char *encoding);
void decode_free(struct decode *); /* accepts NULL */

/* Sets *out to the next chunk of text, which is valid until the next call. A chunk never splits a
 * character, is followed by a NUL, and is empty at the end of the file. ST_INVALID: @err has the
 * offset of an invalid byte; all text before it has been returned. ST_DOWN: an I/O error. */
enum status decode_next(struct decode *, struct str *out, struct err *err);

/* Returns how many bytes of the file have been decoded. */
int64_t decode_bytes(const struct decode *);

#endif
