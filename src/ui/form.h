/*
 * ui/form.h - the editor of a typed text, which is built from its schema and its value.
 *
 * The server keeps no state. A form has the JSON that it shows in the field `json`, and a control
 * for each value, named `field.PATH`. A value changes only if its control does, so it keeps its
 * digits and line breaks. A button that adds, removes or replaces a value sends `change`, and gets
 * a new form. Any JSON can be shown, because only the validator decides what is valid.
 */
#ifndef UI_FORM_H
#define UI_FORM_H

#include "job_view.h"

/* What a button asks for: `add`, `remove`, `shape`, or `unfold`, which changes no value. */
struct change {
	struct str verb, path; /* the path is absent if no such button was pressed */
	int64_t argument;
};

struct change form_change(const struct ui_request *);

/* Returns the value of a form that nobody has filled in. */
struct answer form_blank(struct ui_request *, const struct profile *);

/* Adds `form`, the data of form.html. */
void form_put(struct ui_request *, struct template_data *out, const struct job_view *,
	      const struct answer *, struct notes);

/* Returns the JSON of the request's form. Sets *error if that is not quite what was entered. */
struct str form_read(struct ui_request *, const struct profile *, const char **error);

/* Appends each value of the request's form after its label, for a page that has no form for it. */
void form_list_values(struct ui_request *, struct buf *out);

#endif
