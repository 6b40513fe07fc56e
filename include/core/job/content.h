/*
 * core/job/content.h - normalizes and hashes a job's content, ignoring differences between exports.
 *
 * Content hashes are stored in the database. Changing a rule here makes previously submitted rows
 * look modified, and rows without an id look new.
 */
#ifndef JOB_CONTENT_H
#define JOB_CONTENT_H

#include "base/core/digest.h"
#include "base/json/json.h"

/* Returns a string, number or boolean as text in @a, with its exact digits; otherwise absent. */
struct str content_text(struct arena *a, const struct json *value);

enum { CONTENT_DEPTH_MAX = 8, CONTENT_PATH_BYTES_MAX = 256 };

/* Returns "PATH.KEY" in @a, or a copy of @key if @path is empty. */
struct str content_path(struct arena *a, struct str path, struct str key);

/* Visits each scalar in @object with a name such as "amount" or "items[0].price" and its
 * content_text(), both in @a. Any other value has no leaves. Stops and returns false if a value is
 * nested too deeply, or under too long a path. */
typedef void content_visit(void *owner, struct str name, struct str text);
bool content_leaves(struct arena *a, const struct json *object, content_visit *, void *owner);

/* Whether @text is blank or a null marker from an export, such as nan, NULL or #N/A. The match is
 * case-sensitive, because Nan and Null are real names. */
bool content_is_null(struct str text);

struct job;

/* Whether @text means "no value" for the variable or member @name of this job. */
bool job_is_null(const struct job *, struct str name, struct str text);

/* Returns @id in NFC, trimmed and without invisible characters. It may borrow from @id. */
struct str content_clean_id(struct arena *a, struct str id);

/* The same for a batch name from any source, so that "may " cannot escape the budget or hold of
 * "may". The result is NUL-terminated. A name that is absent or not UTF-8 stays as it is. The SQL
 * function clean_batch_name() must match. */
struct str content_clean_batch(struct arena *a, struct str name);

/* Hashes the content of a job @message; submit, the worker and verify all use it. Content is
 * profile, task, language, variables, constraints, checks, sources, draft, issues, stakes, tenant
 * and data_subject. Remove undeclared variables first, see job/variables.h.
 *
 * Member order, missing values, repeated whitespace and the case of variable names are ignored, and
 * a form feed in a source equals a newline. A message that is not a JSON object is hashed as raw
 * bytes. */
void content_sha(struct str message, uint8_t out[SHA_BYTES]);

/* Whether a message with form feeds had this hash in a release that knew no pages. */
bool content_had_sha(struct str message, const uint8_t sha[SHA_BYTES]);
/* Returns all such hashes in hex, each followed by a space. */
struct str content_earlier_shas(struct arena *a, struct str message);
bool content_may_have_pages(struct str message); /* if not, it had no other hash */

/* Returns a source's text with a newline for each form feed, in @a if it has any. */
struct str content_without_pages(struct arena *a, struct str text);

/* Hashes a message without the titles of sources, as releases before 0.4.0 stored it. A row without
 * an id still gets its id from this hash, because with another id it would get a second output. */
void content_untitled_sha(struct str message, uint8_t out[SHA_BYTES]);

#endif
