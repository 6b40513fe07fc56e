/*
 * io/config/model.h - model keys, shared by the settings, stored profiles and stored steps.
 */
#ifndef CONFIG_MODEL_H
#define CONFIG_MODEL_H

#include "base/schema/field.h"
#include "core/job/profile.h"

/* Upper bounds for key ranges. */
#define MODEL_TOKENS_MAX INT64_C(1000000000)

extern const struct field_row model_rows[];	 /* fill a struct model */
extern const struct field_type as_model;	 /* reads them, and checks the order of prices */
extern const struct field_row role_model_rows[]; /* fill N_ROLES models, in the stored form */

/* Gives @model a copy of its prices, in @a, at @percent of each. */
void model_raise_prices(struct arena *a, struct model *model, int64_t percent);

/* Returns the models of all roles as canonical JSON, in @a. Unused roles are omitted. */
struct str role_models_json(struct arena *a, const struct model model[N_ROLES]);

/* Parses that JSON into N_ROLES models in @a. Returns NULL if it is invalid. */
const struct model *role_models_read(struct arena *a, struct str json);

#endif
