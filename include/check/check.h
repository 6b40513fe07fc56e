/*
 * check/check.h - deterministic checks that run on every draft, before and after refinement.
 *
 * A check has a name, a type, and that type's arguments. Each type is documented in its file under
 * types/, and `draftmill help checks` prints that documentation.
 *
 * Checks run on the worker's only thread and the text may be hostile, so all checks of a text share
 * a work budget, CHECK_WORK_MAX. The budget counts work rather than time, so that results are
 * reproducible. One unit is roughly a nanosecond, and most types cost 4 to 60 units per byte. A
 * check that exceeds the budget always fails, with a detail that explains why.
 *
 * All texts must be valid UTF-8.
 */
#ifndef CHECK_CHECK_H
#define CHECK_CHECK_H

#include "base/field.h"
#include "check/evidence.h"
#include "check/figure.h"
#include "check/job_spec.h"

struct check_type;

enum {
	CHECKS_MAX = 100,	       /* per profile, and per job (job.schema.json) */
	CHECK_DETAIL_BYTES_MAX = 1000, /* a longer detail is truncated and ends in "..." */
	CHECK_WORK_MAX = 16000000,     /* shared by all checks of one text */
	CHECK_SPANS_MAX = 32,	       /* per failed check */
};

/* A check is immutable, and is owned by the arena that it was parsed into. */
struct check {
	struct str name; /* [a-z0-9_-]{1,40}; unique among the checks of a job and its profile */
	const struct check_type *type;
	const void *args; /* the type-specific argument struct */
	int64_t severity; /* 1 to 5 */
	bool hard;	  /* a draft never passes while a hard check fails */
	bool overridable; /* a reviewer may release a draft that fails it; if not, it is hard */
	struct str field; /* the draft field to check; absent for the whole draft */

	/* BCP 47 tags, see check_applies(). At most one of the two lists is set. */
	const struct str *language, *except_language;
	int n_language, n_except_language;
};

/* A check is skipped if it cannot judge the text. That blocks nothing, but it is not a pass. */
enum check_status { CHECK_PASSED, CHECK_FAILED, CHECK_SKIPPED };
extern const char *const check_status_names[]; /* NULL at the end */

struct check_result {
	const struct check *check;
	enum check_status status;
	struct str detail;    /* what is wrong, or why it was skipped; absent if it passed */
	int64_t at, n;	      /* the offending byte range; at is -1 for the whole text */
	bool local;	      /* this range alone causes the failure, and more may follow */
	bool unsure;	      /* the finding is soft, even if the check is hard */
	int64_t cut_permille; /* how much of a text that is too long has to go; else 0 */

	/* All spans in order, if the type finds them in a single run. See check_find_spans(). */
	struct span *span;
	int n_span;

	struct figures figures; /* set by `grounding`, whether it passes or not */

	struct str for_reader[N_LANGUAGES]; /* may be absent; see check_sentence() */

	/* For the model that repairs a failed draft. */
	struct str instruction; /* what to do, in the language of the job's prompts */
	bool needs_data;	/* the repair adds content, so it needs the rules and sources */
	int64_t distance;	/* 0 unless the type measures it; see check_distance() */
};

/* A text and the state its checks share. The caller sets the first group and zeroes the second. */
struct checked {
	struct arena *scratch; /* the caller frees it after the last check */
	struct str text;
	struct span subject;	   /* the `subject` field, if it is part of `text` */
	struct evidence *evidence; /* if NULL, built from the job spec */
	int64_t extra_work;	   /* added to CHECK_WORK_MAX when no other job is waiting */
	enum derived_policy derived;

	/* Computed on demand: the text after text_fold(), then text_remove_cjk_spaces(). */
	struct str folded, closed;
	const struct look_alikes *look_alikes; /* an index of `folded`, also computed on demand */
	int64_t work;			       /* spent so far */
	int64_t n_walked; /* bytes scanned to map spans from `folded` back to `text` */
};

/* The prompt that a check's rule is written for. */
struct rule_context {
	const struct job_spec *spec; /* the prompt is in spec->language */
	enum derived_policy derived;
	bool for_critic; /* who needs only the rules that explain why a draft is as it is */
	bool for_repair; /* whose instructions set their own targets */
};

struct check_type {
	const char *name;
	int64_t byte_work; /* charged per byte of the text before run() is called */

	/* Checks the text. *out is initialized as passed. The detail and the spans may be allocated
	 * in @scratch, because check_run() copies them. */
	void (*run)(struct arena *scratch, const void *args, const struct job_spec *,
		    struct checked *, struct check_result *out);

	/* Writes the rule as a sentence, without a trailing newline. A type whose
	 * sentence is constant leaves this NULL and sets `sentence`. */
	void (*phrase)(const void *args, const struct job_spec *, bool japanese, struct buf *out);
	const char *sentence[N_LANGUAGES];
	/* Optional. Writes what a prompt says instead of that sentence, which may be nothing. */
	void (*rule)(const void *args, const struct rule_context *, struct buf *out);

	const char *about;	     /* help text: when the check passes */
	const struct field_row *arg; /* its arguments, or NULL if it has none */
	const void *defaults;	     /* initial value of the argument struct, or NULL */
	size_t args_bytes;

	/* Optional. Called after all arguments have parsed successfully, to validate them together
	 * and to build what run() needs, such as compiled patterns. */
	void (*prepare)(struct field_reader *, const struct node *spec, void *args);

	/* Optional. Returns a short reason if the type cannot judge the job's language, or NULL.
	 * run() is still called, and may report what is wrong in any language. */
	const char *(*skip_reason)(const void *args, const struct job_spec *);

	bool quotes_job;	     /* its phrase may contain job data */
	bool needs_critic_if_unsure; /* with DERIVED_FAILS, its failures are never unsure */

	/* Optional. Returns the @i-th value that the check requires or allows, or an absent string
	 * past the end. Grounding treats these values as supported. */
	struct str (*wanted)(const void *args, int i);

	/* Optional. Returns the name of the @i-th variable that the check refers to, or an absent
	 * string past the end. */
	struct str (*variable)(const void *args, int i);
	bool requires_variables; /* a text must contain their values to pass */

	/* Set if the check fails on the presence of something, whatever else the text says. It
	 * names that thing for error messages, such as "a forbidden term". */
	const char *prohibits;

	/* Follows the detail in the instruction of a failed result, unless run() sets one. If this
	 * is NULL, the rule's phrase is used. */
	const char *remedy[N_LANGUAGES];
	bool needs_data; /* the default for its results */

	/* Optional. Shown to reviewers before the quoted spans; see check_sentence(). */
	const char *failure_message[N_LANGUAGES];
};

/* ---- reading ---- */

/* Returns the @i-th check type, or NULL past the end. */
const struct check_type *check_type_at(size_t i);

/* The keys common to all checks, and the field type for a struct check. */
extern const struct field_row check_rows[];
extern const struct field_type as_check;

/* Parses one check from JSON into @a. On ST_INVALID, *err describes the first error. */
enum status check_read(struct arena *a, const struct json *spec, struct check *out,
		       struct err *err) MUST_CHECK;

/* Like check_read(), for a JSON array of checks. Their names must be unique. */
enum status check_read_list(struct arena *a, const struct json *array, const struct check **out,
			    int *n, struct err *err) MUST_CHECK;

/* Returns the name of the @i-th variable that the check refers to, or absent past the end. */
struct str check_variable(const struct check *, int i);

/* Whether the check is meant for the job's language. If not, callers neither run nor report it. */
bool check_applies(const struct check *, const struct job_spec *);

/* Returns why no draft of this job can pass the check, which is then skipped, or else NULL. */
const char *check_skip_reason(const struct check *, const struct job_spec *);

/* Writes the check's rule as a sentence. */
void check_phrase(const struct check *, const struct job_spec *, bool japanese, struct buf *out);

/* Writes what a prompt says about the check. That is nothing if the check cannot judge the job's
 * language, or if the model has no use for the rule. */
void check_rule(const struct check *, const struct rule_context *, struct buf *out);

/* ---- running ---- */

/* Runs one check; there is no error return. Pointers in *out are allocated in @a or static. */
void check_run(struct arena *a, const struct check *, const struct job_spec *, struct checked *,
	       struct check_result *out);

/* Whether a failure of this result prevents the draft from passing. */
bool check_is_hard(const struct check_result *);
/* Whether it would do so with DERIVED_FAILS, where no critic can settle a doubt. */
bool check_is_hard_without_critic(const struct check_result *);

/* For a type whose `local` failure has no list of spans. Finds them within @part of @text, as
 * offsets into @text, and returns their count. It reruns the check on the text after each span,
 * which adds to *work and stops at CHECK_WORK_MAX. */
int check_find_spans(const struct check *, const struct job_spec *, struct str text,
		     struct span part, int64_t *work, struct span span[CHECK_SPANS_MAX]);

/* Estimates how many characters must change for a failed check to pass; at least 1. A failure of
 * the text as a whole, such as the wrong language, outweighs any number of spans. */
int64_t check_distance(const struct check_result *);

/* Returns a message for reviewers, allocated in @a: the result's `for_reader` if set, else the
 * type's `failure_message` followed by the quoted spans, else the rule that was violated. */
struct str check_sentence(struct arena *a, const struct check_result *, const struct job_spec *,
			  struct str text, const struct span *span, int n_span, bool japanese);

/* Writes a result's members into an open JSON object, for the audit trail and for events. */
void check_put(const struct check_result *, bool with_detail, struct json_out *);

/* Returns the names of the skipped checks as "a, b", allocated in @a; absent if there are none. */
struct str check_skipped_names(struct arena *a, const struct check_result *, int n);

/* Writes the names and versions of PCRE2 and cmark, for `draftmill --version`. */
void check_library(struct buf *out);

#endif
