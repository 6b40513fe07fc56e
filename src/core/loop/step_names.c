/*
 * core/loop/step_names.c - the names of the inputs, results and actions of a step.
 */
#include "core/loop/step.h"

#define X(name) #name,
const char *const input_names[] = {INPUTS(X) nullptr};
#undef X

enum input_type input_read(struct str name)
{
	const int type = str_among(name, input_names);

	return type < 0 ? N_INPUT_TYPES : (enum input_type)type;
}

const char *const better_names[] = {"invalid", "first", "second", "tie", nullptr};

const char *const origin_names[] = {"generated", "supplied",	"standard", "kept",
				    "repaired",	 "regenerated", "refined",  nullptr};

struct str step_action(struct arena *a, const struct loop_output *out)
{
	if (out->call)
		return arena_printf(a, "call %s %d", role_names[out->call->role], out->call->no);
	return arena_printf(a, "finish %s %s",
			    outcome_names[stop_reason_outcome(out->finish.reason)],
			    stop_reason_names[out->finish.reason]);
}

enum outcome step_action_outcome(struct str action)
{
	struct str verb = {0}, name = {0};

	str_part(&action, " ", &verb);
	str_part(&action, " ", &name);

	const int outcome = str_among(name, outcome_names);

	return str_is(verb, "finish") && outcome >= 0 ? (enum outcome)outcome : N_OUTCOMES;
}
