/*
 * core/record/objections.h - the JSON columns for objections and rulings (loop/objection.h).
 *
 * sql/migrations/0030_objections.sql gives their shapes. A column without items is NULL. All
 * results are in the history's arena.
 */
#ifndef RECORD_OBJECTIONS_H
#define RECORD_OBJECTIONS_H

#include "core/loop/history.h"

/* Writes the members that the column step.objections and the review event share. */
void objection_put(struct json_out *, const struct objection *);

/* Return the columns step.objections, critique.rulings and outcome.open_objections. */
struct str objections_json(const struct history *, const struct refinement_result *);
struct str rulings_json(const struct history *, const struct critique *);
struct str open_objections_json(const struct history *, int draft_no);

/* These set the objections or the rulings of a step that is about to be replayed, and whose call
 * was about @draft. They return false if the column does not fit the history. */
[[nodiscard]] bool objections_restore(const struct history *, const struct draft *draft,
				      struct str json, struct refinement_result *);
[[nodiscard]] bool rulings_restore(const struct history *, const struct draft *draft,
				   struct str json, struct critique *);

#endif
