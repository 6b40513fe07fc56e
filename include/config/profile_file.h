/*
 * config/profile_file.h - one profile file, with prompts and model rows put in, as the canonical JSON that loop/profile.h reads.
 */
#ifndef CONFIG_PROFILE_FILE_H
#define CONFIG_PROFILE_FILE_H

#include "config/settings.h"
#include "loop/arm.h"

struct prompt_texts { /* of all profiles: prompts/LANG/ROLE.txt and rubric.txt */
	struct str text[N_LANGUAGES][N_ROLES];
	struct str rubric[N_LANGUAGES];
	bool is_faulty; /* some file is, which was told */
};

/* Faults are told with their file and line. */
void prompt_texts_read(struct arena *, const struct settings *, struct faults *,
		       struct prompt_texts *out);

struct profile_arm { /* the profile with the arm's keys put over its own: whole, with a hash of its own */
	struct str name;
	int64_t share; /* 1..ARM_SHARE_MAX; see loop/arm.h */
	const struct profile *profile;
};

struct profile_file {
	struct str name;	       /* the file's, without .yaml; the profile bears it too */
	const struct profile *profile; /* without its arms; NULL: there are faults */
	const char *fault;	       /* the first of them, unless they were told; else "" */
	struct profile_arm arm[ARMS_MAX];
	int n_arm; /* 0, or 2..ARMS_MAX, no two of one name or one hash */
};

/* Faults are told with file and line. Lives in @a. @name is the file's, "customer-email.yaml". */
void profile_file_read(struct arena *a, const struct settings *, const struct prompt_texts *,
		       const char *name, struct profile_file *out, struct faults *);

/* Reads and checks prompts/LANGUAGE/@name.txt into @a. Do not use it if a fault was added. */
struct str template_read(struct arena *a, const struct settings *, enum language, const char *name,
			 struct faults *);

#endif
