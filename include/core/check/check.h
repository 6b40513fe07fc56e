/*
 * core/check/check.h - deterministic checks that run on every draft, before and after refinement.
 *
 * A check has a name, a type, and that type's arguments. Each type is documented in its file under
 * types/, and `draftmill help checks` prints that documentation.
 *
 * A check reports messages and spans, and check/catalog.h words them. It runs on the worker's only
 * thread and the text may be hostile, so it takes time linear in the size of the text. The length
 * of a text never fails a check of a profile; src/core/check/limit.c limits those of a job.
 *
 * All texts must be valid UTF-8.
 */
#ifndef CHECK_CHECK_H
#define CHECK_CHECK_H

#include "base/schema/field.h"
#include "core/check/catalog.h"
#include "core/check/evidence.h"
#include "core/check/figure.h"
#include "core/check/job_spec.h"
#include "core/check/view.h"

struct check_type;
struct json_node; /* base/json/tree.h */
struct schema;	  /* check/schema.h */

enum {
	CHECKS_MAX = 100,	       /* per profile, and per job (job.schema.json) */
	CHECK_DETAIL_BYTES_MAX = 1000, /* a longer detail is truncated and ends in "..." */
	CHECK_SPANS_MAX = 32,	       /* per failed check */
	CHECK_MESSAGES_MAX = 9,	       /* likewise */
	CHECK_FINDINGS_MAX = 100,      /* likewise */
	PATH_CHARACTERS_MAX = 1000,
};

/* A check is immutable, and is owned by the arena that it was parsed into. */
struct check {
	struct str name; /* [a-z0-9_-]{1,40}; unique among the checks of a job and its profile */
	const struct check_type *type;
	const void *args; /* the type-specific argument struct */
	int64_t severity; /* 1 to 5 */
	bool hard;	  /* a draft never passes while a hard check fails */
	bool overridable; /* a reviewer may release a draft that fails it; if not, it is hard */
	struct str field; /* the field or the path to check; absent for the whole draft */
	bool is_from_job; /* and not from a profile */
	bool is_default;  /* its profile does not list it; see check_applies() */
	bool is_narrow;	  /* it fails only what the job contradicts, or what is unmistakable */
	int n_value;	  /* the items in all of its lists */

	/* BCP 47 tags, see check_applies(). At most one of the two lists is set. */
	const struct str *language, *except_language;
	int n_language, n_except_language;
};

/* A check is skipped if it cannot judge the text. That blocks nothing, but it is not a pass. */
enum check_status { CHECK_PASSED, CHECK_FAILED, CHECK_SKIPPED };
extern const char *const check_status_names[]; /* NULL at the end */

/* A message that concerns exactly one span. */
struct check_finding {
	struct span span;
	struct check_message message;
};

struct check_result {
	const struct check *check;
	enum check_status status;
	/* What is wrong, or why it was skipped. A result that is loaded from a journal has none. */
	struct check_message message[CHECK_MESSAGES_MAX];
	int n_message;

	int64_t at, n;	      /* the offending byte range; at is -1 for the whole text */
	bool local;	      /* each of the spans causes the failure by itself */
	bool unsure;	      /* the finding is soft, even if the check is hard */
	int64_t cut_permille; /* how much of a text that is too long has to go; else 0 */

	struct span *span; /* of a local failure, in order; the first is at and n */
	int n_span;
	struct check_finding *finding; /* see result_fail_at(); not stored */
	int n_finding;

	struct figures figures;	  /* set by `grounding`, whether it passes or not */
	bool only_unproven_dates; /* it fails only on dates that no formula proves; not stored */
	bool only_presumed; /* only on placeholders or pages that a person may mean; not stored */
	bool has_bracketed_words; /* one of those is in square brackets; not stored */

	/* check_run() words these two from the messages. They are absent if the check passed. */
	struct str detail;	/* in English, for events and the audit trail */
	struct str instruction; /* for the repair, in the language of the job's prompts */
	/* If there are several spans, the part of `instruction` that concerns each. It is empty if
	 * all of it may. */
	struct texts span_instructions;

	bool needs_data;  /* the repair adds content, so it needs the rules and sources */
	int64_t distance; /* 0 unless the type measures it; see check_distance() */
};

/* How much of the limits in src/core/check/limit.c has been used. */
struct check_usage {
	size_t own_checks_bytes, searched_bytes, wording_bytes, page_bytes;
};

/* A text and the state its checks share. The caller sets the first group and zeroes the second. */
struct checked {
	struct arena *scratch; /* the caller frees it after the last check */
	struct str text;
	struct markdown_parts markdown; /* checks read a view of these; see check/view.h */
	struct json_numbers numbers;
	struct span subject, body;    /* the fields of these names, if they are parts of `text` */
	const struct schema *schema;  /* NULL unless the draft is typed */
	const struct json_node *root; /* for checks that read members; `text` is its flat text */
	struct evidence *evidence;    /* if NULL, built from the job spec */
	struct check_usage *shared_usage; /* for a field, that of the whole draft; or NULL */
	enum derived_policy derived;
	struct calculations calculations;
	struct str supplied;	/* a draft that came with the job, whose figures need no formulas */
	struct texts confirmed; /* figures that a person has vouched for, as they are written */
	bool is_approved;	/* a person has approved this text for an earlier revision */
	bool is_from_person;	/* a person has supplied or edited it, and may have read any page */

	/* Computed on demand: the text after text_fold(), then without surplus spaces. */
	struct str folded, closed;
	struct look_alikes *look_alikes; /* an index of `folded`, also computed on demand */
	struct check_usage usage;
	struct checked_view *view[N_VIEW_KINDS]; /* made on demand */
	const struct view *own_view; /* the view that `text` belongs to; NULL for a source */
};

/* The prompt that a check's rule is written for. */
struct rule_context {
	const struct job_spec *spec; /* the prompt is in spec->language */
	enum derived_policy derived;
	bool for_critic; /* who needs only the rules that explain why a draft is as it is */
	bool for_repair; /* whose instructions set their own targets */
	bool in_full;	 /* not for a prompt, so nothing is left out or added */

	struct evidence *evidence; /* of the job; a narrow check has no rule without it */
	bool is_narrow;		   /* check_rule() sets it from the check */
};

struct check_type {
	const char *name;

	/* Checks the text. *out is initialized as passed. Its messages and spans may be allocated
	 * in @scratch, because check_run() copies them. */
	void (*run)(struct arena *scratch, const void *args, const struct job_spec *,
		    struct checked *, struct check_result *out);

	/* Returns the rule as a message in @a, without an id if the prompt has no use for it. If a
	 * rule has no arguments and is only for writers, the type sets `plain_rule` instead. */
	struct check_message (*rule)(struct arena *a, const void *args,
				     const struct rule_context *);
	enum message_id plain_rule;

	const char *about;	     /* help text: when the check passes */
	const struct field_row *arg; /* its arguments, or NULL if it has none */
	const void *defaults;	     /* initial value of the argument struct, or NULL */
	size_t args_bytes;

	/* Optional. Called after all arguments have parsed successfully, to validate them together
	 * and to build what run() needs, such as compiled patterns. */
	void (*prepare)(struct field_reader *, const struct node *spec, void *args);

	/* Optional. Returns why the type cannot judge the job's language, or MSG_NONE.
	 * run() is still called, and may report what is wrong in any language. */
	enum message_id (*skip_reason)(const void *args, const struct job_spec *);

	bool quotes_job;	     /* its rule may contain job data */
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

	/* Optional. Whether it verifies formulas, if there is a critic to judge their meaning. */
	bool (*takes_formulas)(const void *args);
	bool (*takes_proposals)(const void *args); /* likewise, for figures of the writer's own */

	/* Optional. See check/evidence_members.h. */
	const struct evidence_members *(*evidence_members)(const void *args);

	bool needs_data; /* the default for its results */

	bool can_be_narrow;
	bool needs_sources; /* a narrow check does not apply to a job without any */

	bool reads_data; /* besides the prose of a typed draft, its numbers and formatted strings */

	enum view_kind view; /* what run() gets of a text with Markdown */
	/* Optional. Whether no added text can make it pass. If so, it gets VIEW_ALL and then the
	 * source, because an exported Markdown file also has text that is not displayed. */
	bool (*only_forbids)(const void *args);
	bool judges_links; /* so it fails a link target that check/link.h cannot read */
};

/* ---- reading ---- */

/* Returns the @i-th check type, or NULL past the end. */
const struct check_type *check_type_at(size_t i);

/* The keys common to all checks, and the field type for a struct check. */
extern const struct field_row check_rows[];
extern const struct field_type as_check;

/* Parses one check from JSON into @a. On ST_INVALID, *err describes the first error. */
enum status check_read(struct arena *a, const struct json *spec, struct check *out,
		       struct err *err);

/* Like check_read(), for a JSON array of checks. Their names must be unique. */
enum status check_read_list(struct arena *a, const struct json *array, const struct check **out,
			    int *n, struct err *err);

/* Returns the name of the @i-th variable that the check refers to, or absent past the end. */
static inline struct str check_variable(const struct check *check, int i)
{
	return check->type->variable ? check->type->variable(check->args, i) : str_c(nullptr);
}

/* Whether the check is meant for the job and its language. A default check also gives way to a
 * check of the job that has its name or, if it is narrow, its type. Callers neither run nor report
 * a check that does not apply. */
bool check_applies(const struct check *, const struct job_spec *);

/* Whether the check applies to the job and, with DERIVED_TO_CRITIC, verifies formulas. */
bool check_takes_formulas(const struct check *, const struct job_spec *);

/* Makes each `grounding` check that was just read allow only copies, unless it sets `derived`. */
void checks_prefer_copying(const struct check *, int n);

/* Returns in English why no draft of this job can pass the check, which is then skipped, or else an
 * absent string. It is static, and not NUL-terminated. */
struct str check_skip_reason(const struct check *, const struct job_spec *);

/* Writes the check's whole rule in English, with all of its terms and hosts. */
void check_describe(const struct check *, const struct job_spec *, struct buf *out);

/* Writes what a prompt says about the check. That is nothing if the check cannot judge the job's
 * language, or if the model has no use for the rule. */
void check_rule(const struct check *, const struct rule_context *, struct buf *out);

/* ---- running ---- */

/* Runs one check; there is no error return. Pointers in *out are allocated in @a or static. Its
 * spans refer to checked->text, even if the check has read a view of it. */
void check_run(struct arena *a, const struct check *, const struct job_spec *, struct checked *,
	       struct check_result *out);

/* Whether `must_include` would find the value of any of the job's variables in @before, but not in
 * @after. It reads each text as it is, even if that has Markdown. */
bool check_loses_value(const struct job_spec *, struct checked *before, struct checked *after);

/* Whether the text has the value @old, or may have it, but certainly does not have @new. */
bool check_has_only_old(const struct job_spec *, struct checked *, const struct variable *old,
			const struct variable *new);

/* Returns the source of a LINK_PHONE's number, or an absent string. A text must have at least this
 * @trust, or else be nothing but a number. */
struct str check_phone_source(struct checked *, const struct job_spec *, const struct link *,
			      enum trust trust);

/* Whether a failure of this result prevents the draft from passing. */
bool check_is_hard(const struct check_result *);
/* Whether it would do so with DERIVED_FAILS, where no critic can settle a doubt. */
bool check_is_hard_without_critic(const struct check_result *);

/* Estimates how many characters must change for a failed check to pass; at least 1. A failure of
 * the text as a whole, such as the wrong language, outweighs any number of spans. */
int64_t check_distance(const struct check_result *);

/* Returns what reviewers are told about a failed result of check_run(), allocated in @a. */
struct str check_explain(struct arena *a, const struct check_result *, enum language);

/* The same for its @i-th span alone. It is absent unless the result has findings. */
struct str check_explain_span(struct arena *a, const struct check_result *, int i, enum language);

/* Writes a result's members into an open JSON object, for the audit trail and for events. */
void check_put(const struct check_result *, bool with_detail, struct json_out *);

/* Returns the names of the skipped checks as "a, b", allocated in @a; absent if there are none. */
struct str check_skipped_names(struct arena *a, const struct check_result *, int n);

/* Writes the names and versions of PCRE2 and cmark, for `draftmill --version`. */
void check_library(struct buf *out);

#endif
