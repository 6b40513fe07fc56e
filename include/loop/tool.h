/*
 * loop/tool.h - a tool is a command of the profile that examines each draft.
 *
 * It gets the draft on standard input, and prints exactly one JSON array of findings; `[]` if it
 * has none. Any other output is not an answer, and the draft cannot pass. A finding has these
 * members:
 *
 * 	severity               an integer from 1 to 5
 * 	suggestion or message  exactly one of them, and not empty
 * 	snippet                optional: the text, copied exactly from the draft
 * 	category               optional
 *
 * A finding whose snippet is not in the draft is about the whole text. Other members are counted
 * and ignored.
 *
 * To the loop, a run is a call of the role `tool` to a model that costs nothing. So it is stored
 * and replayed like any other call.
 */
#ifndef LOOP_TOOL_H
#define LOOP_TOOL_H

#include "loop/critique.h"
#include "loop/profile.h"

enum {
	TOOLS_MAX = 4,		/* of one profile */
	TOOL_FINDINGS_MAX = 50, /* of one answer */
};

/* At the start of a command's word, this stands for the folder tools/ beside the settings. */
#define TOOLS_DIR "{tools}"

struct tool {
	struct str name;	   /* 1 to 40 of a-z 0-9 - _ */
	const struct str *command; /* program and arguments, without a shell */
	int n_command;
	struct model model;   /* from tool_model() */
	const char *location; /* of the command, as "FILE:LINE"; NULL in a stored profile version */
};

/* Reads a run's output as a response. `whole` means that the command succeeded, and gives the class
 * `complete`. Otherwise the class is `rejected`, and the body says why. */
extern const struct llm_api llm_api_tool;

bool model_is_tool(const struct model *);

/* The tool that has this model as its member. Any other model is a bug. */
const struct tool *tool_of(const struct model *);

/* The model that stands for the tool @name in a call. Its id, "tool:NAME", lives in @a. */
struct model tool_model(struct arena *a, struct str name, int64_t timeout_ms);

/* Reads a tool's answer about @draft into a critique without score and verdict. Its issues have the
 * category "tool:NAME" or "tool:NAME/CATEGORY". It always fills *out; look at `valid`. */
void tool_read_findings(struct arena *a, const struct tool *, struct str answer, struct str draft,
			struct critique *out);

#endif
