/*
 * io/config/critic_test.h - critic test cases: clean drafts, and copies with a seeded defect.
 * They are stored in critic-test.yaml in a profile's directory; see `draftmill help critic-test`
 * for the keys.
 */
#ifndef CONFIG_CRITIC_TEST_H
#define CONFIG_CRITIC_TEST_H

#include "core/loop/history.h"
#include "io/config/profiles.h"

#define CRITIC_TEST_FILE "critic-test.yaml"

/* What a person did with a text of a batch. */
enum case_decision { CASE_NONE, CASE_APPROVED, CASE_READ, CASE_CORRECTED };
extern const char *const case_decision_names[];

struct critic_test_case {
	const char *location; /* "FILE:LINE" */
	struct str message;   /* of the job */
	const struct job *job;
	struct draft draft; /* not checked yet */
	int clean;	    /* index of the clean case, which may be this one */
	enum case_decision decision;

	/* The defect. All are absent for a clean draft. */
	struct str category;
	struct str reason;   /* why it is one; may be absent */
	bool is_generated;   /* no person has asked that it must be caught */
	bool is_extra;	     /* seeded on top of an even spread over the categories */
	struct str old, new; /* its edit, unless the case was read from the file */
};

extern const struct field_row critic_test_rows[];

/* Returns the path of a profile's file, in @a. */
const char *critic_test_path(struct arena *a, const struct profiles *, const struct profile *);

/* Reads a profile's test cases into @a. Returns false if errors were reported. */
[[nodiscard]] bool critic_test_read(struct arena *a, const struct profiles *,
				    const struct profile *, struct critic_test_case **out, int *n,
				    struct diagnostics *);

/* Returns the part of the draft's text in which *old is sought. That is one value of a typed draft
 * if *old begins with its path, as in "price: 49.9". The path is then removed from both strings. */
struct str critic_test_scope(const struct draft *, struct str *old, struct str *new);

/* Replaces the first occurrence of @old in a field or a value of *draft, or else in its JSON. It is
 * then in @a and not checked. Returns false if there is none. */
[[nodiscard]] bool critic_test_seed(struct arena *a, const struct profile *, struct draft *draft,
				    struct str old, struct str new);

/* Whether the profile has no schema, or the draft satisfies it. No critic sees any other draft. */
bool critic_test_fits(const struct profile *, const struct draft *);

/* Returns an entry of the file in @a: the case @clean of the @n generated ones, and its copies. */
struct str critic_test_entry(struct arena *a, const struct profile *,
			     const struct critic_test_case *, int n, int clean);

#endif
