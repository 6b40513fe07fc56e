/*
 * io/config/profile_file.h - loads one file in profiles/, producing the base profile and one
 * profile per arm. Every error includes a file name and line number.
 */
#ifndef CONFIG_PROFILE_FILE_H
#define CONFIG_PROFILE_FILE_H

#include "core/job/arm.h"
#include "io/config/settings.h"

/* The prompts that all profiles share: prompts/LANGUAGE/ROLE.txt and rubric.txt. */
struct prompt_texts {
	struct str text[N_LANGUAGES][N_ROLES];
	struct str rubric[N_LANGUAGES];
	bool has_errors; /* if true, no profile can be built */
};

void prompt_texts_read(struct arena *, const struct settings *, struct diagnostics *,
		       struct prompt_texts *out);

/* Reads and validates prompts/LANGUAGE/@name.txt into @a. On error, the result is unusable. */
struct str template_read(struct arena *a, const struct settings *, enum language, const char *name,
			 struct diagnostics *);

struct profile_arm {
	struct str name;
	int64_t share;		       /* 1..ARM_SHARE_MAX; see job/arm.h */
	const struct profile *profile; /* the file's keys, with those of the arm merged in */
};

struct deferred_error {
	struct deferred_error *next;
	const char *text;
};

struct profile_file {
	struct str name;	       /* without .yaml; also the profile's name */
	const struct profile *profile; /* without its arms; NULL: the file has errors */
	struct deferred_error *errors; /* those that were not reported when it was read */
	struct profile_arm *arm;       /* no two have the same name or hash */
	int n_arm;		       /* 0, or 2..ARMS_MAX */
};

/* Reads profiles/@name, such as "customer-email.yaml", into @a. */
void profile_file_read(struct arena *a, const struct settings *, const struct prompt_texts *,
		       const char *name, struct profile_file *out, struct diagnostics *);
/* The same for the parsed YAML of the profile @stem, such as "customer-email". */
void profile_file_load(struct arena *a, const struct settings *, const struct prompt_texts *,
		       struct str stem, struct node *root, struct profile_file *out,
		       struct diagnostics *);

#endif
