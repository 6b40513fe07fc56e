/*
 * core/loop/stop_reason.c - the names, outcomes and descriptions of the stop reasons.
 */
#include "core/loop/stop_reason.h"

#define X(name, ...) #name,
const char *const outcome_names[] = {OUTCOMES(X) nullptr};
const char *const stop_reason_names[] = {STOP_REASONS(X) nullptr};
#undef X

enum outcome stop_reason_outcome(enum stop_reason reason)
{
#define X(name, outcome, en, ja) OUTCOME_##outcome,
	static const enum outcome outcomes[] = {STOP_REASONS(X)};
#undef X

	return outcomes[reason];
}

bool stop_reason_is_external(enum stop_reason reason)
{
	return reason >= STOP_expired && reason != STOP_NONE;
}

const char *stop_reason_sentence(enum stop_reason reason, bool japanese)
{
#define X(name, outcome, en, ja) {en, ja},
	static const char *const sentences[][2] = {STOP_REASONS(X)};
#undef X

	return sentences[reason][japanese];
}

enum stop_reason stop_reason_read(struct str name)
{
	const int found = str_among(name, stop_reason_names);

	return found < 0 ? STOP_NONE : (enum stop_reason)found;
}

static struct str advice(struct arena *a, enum stop_reason reason, struct str cap, bool japanese)
{
	const char *first = "";

	if (reason == STOP_request_too_large)
		return arena_printf(a, japanese ? "。%.*s を確認してください" : "; check %.*s",
				    STR_ARG(cap));
	if (reason == STOP_max_iterations)
		first = japanese
				? "指摘が上限に達していなければ、追加の修正はまれにしか効きません。"
				  "`draftmill judge` で確認後に "
				: "more rounds rarely pay unless the critic's list is full, "
				  "so run `draftmill judge` before you ";
	if (japanese)
		return arena_printf(a, "。%s%.*s を引き上げてください", first, STR_ARG(cap));
	return arena_printf(a, "; %sraise %.*s", first, STR_ARG(cap));
}

void stop_reason_add_check(struct buf *list, struct str name, bool is_tool, bool japanese)
{
	buf_printf(list, "%s%.*s", list->n ? ", " : "", STR_ARG(name));
	if (is_tool)
		buf_printf(list, " (%s)", japanese ? "ツール" : "tool");
}

struct str stop_reason_explain(struct arena *a, enum stop_reason reason, struct str failed_checks,
			       struct str cap, bool japanese)
{
	struct str text = str_c(stop_reason_sentence(reason, japanese));

	if (reason == STOP_checks_failed && failed_checks.n > 0)
		text = arena_printf(a, "%s: %.*s", text.p, STR_ARG(failed_checks));
	if (cap.p)
		text = arena_printf(a, "%s%s", text.p, advice(a, reason, cap, japanese).p);
	return text;
}
