/*
 * config/profile_file.h - makes profiles of one file in profiles/: the file's own, and one for each
 * of its arms. Each error names a file and a line.
 */
#ifndef CONFIG_PROFILE_FILE_H
#define CONFIG_PROFILE_FILE_H

#include "config/settings.h"
#include "loop/arm.h"

/* The prompts that all profiles share: prompts/LANGUAGE/ROLE.txt and rubric.txt. */
struct prompt_texts {
	struct str text[N_LANGUAGES][N_ROLES];
	struct str rubric[N_LANGUAGES];
	bool has_errors; /* an error was added, and no profile can be made */
};

void prompt_texts_read(struct arena *, const struct settings *, struct diagnostics *,
		       struct prompt_texts *out);

/* Reads and checks prompts/LANGUAGE/@name.txt into @a. Do not use it if an error was added. */
struct str template_read(struct arena *a, const struct settings *, enum language, const char *name,
			 struct diagnostics *);

struct profile_arm {
	struct str name;
	int64_t share;		       /* 1..ARM_SHARE_MAX; see loop/arm.h */
	const struct profile *profile; /* the file's keys, with those of the arm merged in */
};

struct profile_file {
	struct str name;	       /* without .yaml; it is the profile's name too */
	const struct profile *profile; /* without its arms; NULL: the file has errors */
	const char *error;	       /* the first error, if nobody has been told of it */
	struct profile_arm *arm;       /* no two have the same name or hash */
	int n_arm;		       /* 0, or 2..ARMS_MAX */
};

/* Reads profiles/@name, such as "customer-email.yaml", into @a. */
void profile_file_read(struct arena *a, const struct settings *, const struct prompt_texts *,
		       const char *name, struct profile_file *out, struct diagnostics *);

#endif
