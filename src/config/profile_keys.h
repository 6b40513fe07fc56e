/*
 * config/profile_keys.h - the struct that profile_rows fill, and the steps that make it a profile.
 */
#ifndef CONFIG_PROFILE_KEYS_H
#define CONFIG_PROFILE_KEYS_H

#include "config/profile.h"
#include "config/profile_file.h"

/* A profile, and the keys that matter only while it is read. */
struct profile_keys {
	struct profile profile;
	int64_t version; /* of the stored form */

	/* Only a file has these. It gives only the `name` of each model of the profile. */
	struct str prompt_file[N_ROLES], approach_file[CANDIDATES_MAX], compare_file;
	struct profile_arm *arm;
	int n_arm;
};

/* Reads a tree of either form into a new struct. It may add errors. */
struct profile_keys *profile_read_keys(struct field_reader *, const struct node *root);

/* Checks what the keys must be together. Returns false if it has added an error. */
bool profile_check_rules(struct field_reader *, const struct node *root, const struct profile *);

/* Writes the stored text and its hash into the profile. Returns false if it has added an error. */
bool profile_name_version(struct field_reader *, const struct node *root, struct profile_keys *);

#endif
