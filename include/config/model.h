/*
 * config/model.h - the keys of a model. The settings, stored profiles and stored steps share them.
 */
#ifndef CONFIG_MODEL_H
#define CONFIG_MODEL_H

#include "base/field.h"
#include "loop/profile.h"

/* For the ranges of rows. */
#define ONE_DAY_MS INT64_C(86400000)
#define MODEL_TOKENS_MAX INT64_C(1000000000)

extern const struct field_row model_rows[];	 /* fill a struct model */
extern const struct field_type as_model;	 /* reads them, and checks the order of prices */
extern const struct field_row role_model_rows[]; /* fill N_ROLES models, in the stored form */

/* Returns the models of all roles as canonical JSON, in @a. It leaves out a role without one. */
struct str role_models_json(struct arena *a, const struct model model[N_ROLES]);

/* Reads such a text into N_ROLES models in @a. NULL: the text is invalid. */
const struct model *role_models_read(struct arena *a, struct str json);

#endif
