/*
 * check/check.h - deterministic checks of a text. They run on every draft, before and after a
 * refinement.
 *
 * A check is a name, a type, and the arguments of that type. Each type describes itself and its
 * arguments in its file under types/. `draftmill help checks` prints all of them.
 *
 * Checks run on the worker's only thread, and a text may be hostile. So all checks of a text share
 * a budget, CHECK_WORK_MAX. It counts work and not time, so that a replay gets the same verdicts.
 * A unit is roughly a nanosecond. Most types cost 4 to 60 units for each byte of the text.
 * A check that runs out of work fails and says so. It never passes.
 *
 * All texts must be valid UTF-8.
 */
#ifndef CHECK_CHECK_H
#define CHECK_CHECK_H

#include "base/field.h"
#include "check/job_spec.h"

struct facts;
struct check_type;

enum {
	CHECKS_MAX = 100,	       /* of a profile, and of a job (job.schema.json) */
	CHECK_DETAIL_BYTES_MAX = 1000, /* a longer detail is cut, and ends in "..." */
	CHECK_WORK_MAX = 16000000,     /* of all checks of one text */
	CHECK_SPANS_MAX = 32,	       /* that one failed check points to */
};

/* All of a check lives in the arena that it was read into. It does not change afterwards. */
struct check {
	struct str name; /* [a-z0-9_-]{1,40}; unique among the checks of a job and its profile */
	const struct check_type *type;
	const void *args; /* the type's own struct */
	int64_t severity; /* 1 to 5 */
	bool hard;	  /* a draft never passes while a hard check fails */
	struct str field; /* the field of the draft that it looks at; absent: the whole draft */
};

struct check_result {
	const struct check *check;
	bool ok;
	struct str detail; /* what is wrong, for the refiner and the trail; absent if it is ok */
	int64_t at, n;	   /* the bytes of the text that it is about; at is -1 for the whole text */
	bool local;	   /* these bytes alone make it fail, and more such spans may follow */
	bool unsure;	   /* the finding is soft, even if the check is hard */

	/* All spans in order, if the type finds them in one run. See check_spans(). */
	struct span *span;
	int n_span;

	struct str for_reader[N_LANGUAGES]; /* may be absent; see check_sentence() */
};

/* A text and what its checks share. The caller sets the first group and zeroes the second. */
struct checked {
	struct arena *scratch; /* the caller frees it after the last check */
	struct str text;
	struct span subject; /* the field of that name, if it is a part of `text` */
	struct facts *facts; /* see check/entity/facts.h; if NULL, the job spec alone gives them */
	int64_t extra_work;  /* allowed beyond CHECK_WORK_MAX, where no other job waits */

	/* The text after text_fold(), and that after text_remove_cjk_spaces(). Each is made on demand. */
	struct str folded, closed;
	int64_t work;	  /* done so far */
	int64_t n_walked; /* bytes passed to map spans from `folded` back to `text` */
};

struct check_type {
	const char *name;
	int64_t byte_work; /* is paid for each byte of the text before run() is called */

	/* Judges the text. *out starts out as passed. The detail and the spans may live in
	 * @scratch, because check_run() copies them. */
	void (*run)(struct arena *scratch, const void *args, const struct job_spec *,
		    struct checked *, struct check_result *out);

	/* Writes the rule as a sentence for a prompt, without a final line break. A type whose
	 * sentence never varies leaves it NULL and sets `says`. */
	void (*phrase)(const void *args, const struct job_spec *, bool japanese, struct buf *out);
	const char *says[N_LANGUAGES];

	const char *about;	     /* says for the manuals when the check passes */
	const struct field_row *arg; /* the rows of its arguments; NULL: it has none */
	const void *defaults;	     /* the struct of its arguments before they are read, or NULL */
	size_t args_bytes;

	/* Runs after all arguments were read without a fault. It checks them together, and derives
	 * what run() needs, such as compiled patterns. It may be NULL. */
	void (*settle)(struct field_reader *, const struct node *spec, void *args);

	bool quotes_job; /* its phrase may hold a value of the job */

	/* Returns value number @i of those that it demands or allows, or an absent string after the
	 * last. These values count as facts. It may be NULL. */
	struct str (*wanted)(const void *args, int i);

	/* What people read before the quoted spans; see check_sentence(). It may be NULL. */
	const char *failure_message[N_LANGUAGES];
};

/* ---- reading ---- */

/* Returns type number @i, or NULL after the last. */
const struct check_type *check_type_at(size_t i);

/* The keys that every check has, and the type of a row that holds a struct check. */
extern const struct field_row check_rows[];
extern const struct field_type as_check;

/* Reads one check from JSON into @a. ST_INVALID: *err has the first fault. */
enum status check_read(struct arena *a, const struct json *spec, struct check *out,
		       struct err *err) MUST_CHECK;

/* The same for a JSON array of checks, whose names must differ. */
enum status check_read_list(struct arena *a, const struct json *array, const struct check **out,
			    int *n, struct err *err) MUST_CHECK;

/* Returns a variable that a must_include check needs and that has no value, or an absent string. */
struct str check_lacks(const struct check *, const struct job_spec *);

/* Writes the check's rule as a sentence for a prompt. */
void check_phrase(const struct check *, const struct job_spec *, bool japanese, struct buf *out);

/* ---- running ---- */

/* Runs one check. It cannot fail. What *out points to lives in @a or is constant. */
void check_run(struct arena *a, const struct check *, const struct job_spec *, struct checked *,
	       struct check_result *out);

/* Whether the result, if it fails, keeps a draft from passing. */
bool check_is_hard(const struct check_result *);

/* Finds the spans of a `local` result within @part of @text, as bytes of @text. Returns their
 * number. It may run the check again: it adds to *work, and stops at CHECK_WORK_MAX. */
int check_spans(const struct check_result *, const struct job_spec *, struct str text,
		struct span part, int64_t *work, struct span span[CHECK_SPANS_MAX]);

/* Tells a person what is wrong with @text, in @a. It is the result's `for_reader`, or the type's
 * `fault` with the words at the spans, or else the rule that is not met. */
struct str check_sentence(struct arena *a, const struct check_result *, const struct job_spec *,
			  struct str text, const struct span *span, int n_span, bool japanese);

/* Writes the members that the trail and the events have for a result into an open object. */
void check_put(const struct check_result *, bool with_detail, struct json_out *);

/* Writes the names and versions of PCRE2 and cmark, for `draftmill --version`. */
void check_library(struct buf *out);

#endif
