/*
 * core/loop/tool.h - tools: external commands that a profile runs on each draft.
 *
 * A tool reads the draft from standard input and prints exactly one JSON array of findings, or `[]`
 * if there are none. Any other output is an error, and the draft cannot pass. A finding has these
 * members:
 *
 *	severity               an integer from 1 to 5
 *	suggestion or message  exactly one of them, and not empty
 *	snippet                optional: the text, copied exactly from the draft
 *	category               optional
 *
 * An unanchored finding (job/anchor.h) applies to the whole text. Other members are ignored.
 *
 * The loop treats a run as a call to a free model with the role `tool`, so it is stored and
 * replayed like any other call.
 */
#ifndef LOOP_TOOL_H
#define LOOP_TOOL_H

#include "core/job/profile.h"
#include "core/job/response.h"
#include "core/loop/critique.h"

enum {
	TOOLS_MAX = 4,		/* per profile */
	TOOL_FINDINGS_MAX = 50, /* per run */
};

/* At the start of an argument, expands to the tools/ directory next to the settings file. */
#define TOOLS_DIR "{tools}"

/* In an override, this stands for the serious issues that the critic or a tool has found. */
#define SERIOUS_ISSUES "serious-issues"
/* Beside that, this says that the person has not accepted what the tools may find. */
#define EXCEPT_TOOLS "except:tools"

struct tool {
	struct str name;	   /* 1 to 40 of a-z 0-9 - _ */
	const struct str *command; /* program and arguments, without a shell */
	int n_command;
	struct model model;   /* from tool_model() */
	const char *location; /* of the command, as "FILE:LINE"; NULL in a stored profile version */
};

/* Presents a run's output as a response. If the command succeeded (`whole`), the class is
 * `complete`. Otherwise it is `rejected`, and the body contains the error. */
extern const struct llm_api llm_api_tool;

bool model_is_tool(const struct model *);

/* Returns the tool that contains this model. Passing any other model is a bug. */
const struct tool *tool_of(const struct model *);

/* Returns the pseudo-model for calls to the tool @name. Its id, "tool:NAME", is allocated in @a. */
struct model tool_model(struct arena *a, struct str name, int64_t timeout_ms);

/* Parses a tool's output for @draft into a critique with no score or verdict. The issues have the
 * category "tool:NAME" or "tool:NAME/CATEGORY". Always fills *out; check out->valid. */
void tool_read_findings(struct arena *a, const struct tool *, struct str answer, struct str draft,
			struct critique *out);
/* The same for a whole run. If it failed, the critique is invalid, with the error as `reasons`. */
void tool_read_response(struct arena *a, const struct tool *, const struct response *,
			struct str draft, struct critique *out);

/* Whether a person's @override lets a text pass whatever the tools say about it. */
bool tools_are_overridden(struct texts override);

#endif
