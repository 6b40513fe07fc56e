/*
 * io/config/mapping.h - the keys of `kafka.mappings`.
 */
#ifndef CONFIG_MAPPING_H
#define CONFIG_MAPPING_H

#include "base/schema/field.h"

extern const struct field_row mapping_rows[];
extern const struct field_type as_mapping; /* struct mapping */

#endif
