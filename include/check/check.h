/*
 * check/check.h - deterministic checks of a text, run on every draft before and after refinement.
 *
 * A check is a name, a type, and the arguments of that type. Each type describes itself and its
 * arguments in its file under types/ or ifeval/. `draftmill help --checks` prints all of them.
 *
 * The types with a colon in their name are the instructions of IFEval (Zhou et al. 2023, arXiv
 * 2311.07911). Their verdicts are those of its strict evaluator, odd cases included.
 *
 * All checks of a text share CHECK_WORK_MAX, so that no draft holds up other jobs: to fold it, once for all, costs 24 for each byte and
 * 100 more for one that is slow (base/text.h), so does the value of a variable; then must_include 16 a byte once; a term
 * 1 for each byte of the text, 8 if it stands in longer words; a length 24 a byte of the text, `json` 8; `markdown` 40 and 3,000 a mark;
 * `urls` 16 and 1,000 a URL; other types 4 to 64; IFEval's 8 to 128, and what language_work() says; a regex 400 a
 * search, 64 a step and 1 a byte passed; a schema 300 for each value that each of its schemas is asked about, and 32 a byte of what is
 * compared. A check that does not get by with what is left is red and says so. At 5 kB that is 3,000 terms, or 130 lengths.
 */
#ifndef CHECK_CHECK_H
#define CHECK_CHECK_H

#include "base/field.h"
#include "check/brief.h"

struct facts;
struct check_type;

enum {
	CHECKS_MAX = 100,	       /* of a profile; of a job as well (job.schema.json) */
	CHECK_DETAIL_BYTES_MAX = 1000, /* what is over it ends in "..." */
	CHECK_WORK_MAX = 16000000,     /* of all checks of one text: about 8 ms */
	CHECK_PLACES_MAX = 32,	       /* that one red check points to */
};

struct check {
	struct str name; /* [a-z0-9_-]{1,40}, one of its kind in a profile */
	const struct check_type *type;
	const void *args; /* compiled by the type; in the arena */
	int64_t severity;
	bool hard;
	struct str field; /* of the profile, that it looks at; absent: the whole draft */
};

struct check_result {
	const struct check *check;
	bool ok;
	struct str detail; /* for a person and for the refiner: what is wrong; absent when ok */
	int64_t at, n;	   /* bytes of the text concerned; at -1 = the whole text */
	bool local;  /* these make it red, whatever stands elsewhere: behind them may be others */
	bool unsure; /* the finding is soft, even if the check is hard */
	struct span *place; /* all places, from a type that finds them in one run */
	int n_place;
	struct str for_reader[2]; /* in English and Japanese; absent: see check_sentence() */
};

/* A text under all its checks, one after another. */
struct checked {
	struct arena *scratch; /* of what the checks share; freed by the caller */
	struct str text;
	struct span subject; /* the field of that name, if it is a part of `text` */
	struct facts
		*facts; /* see check/entity/facts.h; NULL: a check reads them from the job alone */
	/* Each made for the first check that asks: text_fold() of it; of that text_close_cjk(). */
	struct str folded, closed;
	int64_t work;	    /* done so far, up to check_work_max() */
	int64_t extra_work; /* allowed over CHECK_WORK_MAX, where nobody else waits */
	int64_t n_walked;   /* bytes passed to tell where what was found stands */
};

struct check_type {
	const char *name;
	int64_t byte_work; /* what it costs for each byte of the text before it is run */
	/* Sets ok, detail, at, n. What is in @scratch, the detail too, is gone after check_run(), which copies it. */
	void (*run)(struct arena *scratch, const void *args, const struct brief *, struct checked *,
		    struct check_result *out);
	/* Writes the constraint as one sentence for a prompt, without a final line end; NULL: it is always the same.. */
	void (*phrase)(const void *args, const struct brief *, bool japanese, struct buf *out);
	const char *says[2]; /* ..this one, in English and Japanese */

	const char *about;	     /* says for the manuals when the check is green */
	const struct field_row *arg; /* the rows of its arguments; NULL: it has none */
	const void *defaults;	     /* the struct of its arguments before they are read, or NULL */
	size_t args_bytes;
	/* Runs after all arguments were read without a fault. It checks them together, and derives
	 * what run() needs. It may be NULL. */
	void (*settle)(struct field_reader *, const struct node *spec, void *args);
	bool quotes_job; /* its phrase may hold a value of the job */
	/* The value number @i that it wants or allows, which is a fact then; absent past the end. */
	struct str (*wanted)(const void *args, int i);
	const char *fault[2]; /* for readers, before the quoted places; in English and Japanese */
};

/* The keys that every check has, and the type of a row that holds a struct check. */
extern const struct field_row check_rows[];
extern const struct field_type as_check;

/* Reads one check from JSON into @a. ST_INVALID: *err has the first fault. */
enum status check_read(struct arena *a, const struct json *spec, struct check *out,
		       struct err *err) MUST_CHECK;

/* A list of them, no name twice. */
enum status check_read_list(struct arena *a, const struct json *array, const struct check **out,
			    int *n, struct err *err) MUST_CHECK;

void check_run(struct arena *a, const struct check *, const struct brief *, struct checked *,
	       struct check_result *out);

bool check_is_hard(const struct check_result *);

/* Tells a reader what is wrong with @text, in @a. It is the result's `for_reader`, or the type's
 * `fault` with the words at the places, or else the rule that is not met. */
struct str check_sentence(struct arena *a, const struct check_result *, const struct brief *,
			  struct str text, const struct span *place, int n_place, bool japanese);

/* Its sentence for a prompt. */
void check_phrase(const struct check *, const struct brief *, bool japanese, struct buf *out);

/* A variable that must_include wants the value of and that the job gives none; absent: there is no such. */
struct str check_lacks(const struct check *, const struct brief *);

/* What all checks of the text may do, and what is left of it. */
int64_t check_work_max(const struct checked *);
int64_t check_work_left(const struct checked *);
/* For the types: takes @work from what is left. False, and the check is red: so much is not left. */
bool check_afford(struct checked *, int64_t work, struct check_result *out) MUST_CHECK;

/* Writes what the trail and the events tell of a result into an open object. */
void check_put(const struct check_result *, bool with_detail, struct json_out *);

/* Finds the places of a `local` result within @part of @text, as bytes of @text. Returns their
 * number. It adds to *work, and stops at CHECK_WORK_MAX. */
int check_places(const struct check_result *, const struct brief *, struct str text,
		 struct span part, int64_t *work, struct span place[CHECK_PLACES_MAX]);

/* The table of types, for documentation and for suggestions; NULL past the end. */
const struct check_type *check_type_at(size_t i);

/* The foreign libraries' names and versions, for `draftmill --version`. */
void check_library(struct buf *out);

#endif
