/*
 * io/llm/api/finish.c - classifies a response by its finish reason.
 *
 * Each format has its own reasons for a normal end, which must match exactly. Gateways pass on the
 * other reasons of any vendor, in either letter case, so one table lists those for all formats.
 * An unknown reason is retried, so the table must have every refusal and safety stop.
 */
#include "parts.h"

#include <strings.h>

static const struct class_mapping failures[] = {
	{"length", RESPONSE_truncated},
	{"max_tokens", RESPONSE_truncated},
	{"max_output_tokens", RESPONSE_truncated},
	{"model_context_window_exceeded", RESPONSE_truncated},
	{"model_length", RESPONSE_truncated}, /* Mistral */

	{"error", RESPONSE_broken_off},			       /* OpenRouter */
	{"abort", RESPONSE_broken_off},			       /* vLLM, SGLang */
	{"network_error", RESPONSE_broken_off},		       /* Z.ai */
	{"insufficient_system_resource", RESPONSE_broken_off}, /* DeepSeek */
	{"repetition", RESPONSE_unfinished},		       /* vLLM */

	{"refusal", RESPONSE_refused},
	{"content_filter", RESPONSE_blocked},
	{"content_filtered", RESPONSE_blocked},	    /* Bedrock */
	{"guardrail_intervened", RESPONSE_blocked}, /* Bedrock */
	{"sensitive", RESPONSE_blocked},	    /* Z.ai */
	{"ERROR_TOXIC", RESPONSE_blocked},	    /* Cohere */

	/* Gemini */
	{"CONTINUATION", RESPONSE_truncated},
	{"OTHER", RESPONSE_unfinished},
	{"MALFORMED_RESPONSE", RESPONSE_unfinished},
	{"MALFORMED_FUNCTION_CALL", RESPONSE_unfinished},
	{"SAFETY", RESPONSE_blocked},
	{"RECITATION", RESPONSE_blocked},
	{"LANGUAGE", RESPONSE_blocked},
	{"BLOCKLIST", RESPONSE_blocked},
	{"PROHIBITED_CONTENT", RESPONSE_blocked},
	{"SPII", RESPONSE_blocked},
	{"MODEL_ARMOR", RESPONSE_blocked},
	{"ESCALATION", RESPONSE_blocked},
	{"IMAGE_SAFETY", RESPONSE_blocked},
	{"IMAGE_PROHIBITED_CONTENT", RESPONSE_blocked},
	{"IMAGE_RECITATION", RESPONSE_blocked},
	{"PUP_LIMITED_DISABLED", RESPONSE_credentials}, /* the account is restricted */
	{0},
};

/* Ignores a cause after a colon, as in Gemini's "content_filter: RECITATION". */
static const struct class_mapping *failure_of(struct str reason)
{
	const int64_t colon = str_find(reason, STR_OF(":"), 0);
	const size_t n = colon < 0 ? reason.n : (size_t)colon;

	for (const struct class_mapping *known = failures; known->word; known++) {
		if (strlen(known->word) == n && strncasecmp(reason.p, known->word, n) == 0)
			return known;
	}
	return nullptr;
}

bool finish_is_failure(struct str reason)
{
	return failure_of(reason) != nullptr;
}

bool finish_is_safety_stop(struct str reason)
{
	const struct class_mapping *failure = failure_of(reason);

	return failure && response_is_safety_stop(failure->class);
}

void response_end(struct arena *a, const char *const *normal, struct str text, struct response *out)
{
	const struct str why = out->finish_reason;
	const struct class_mapping *failure = failure_of(why);

	if (str_among(why, normal) >= 0)
		out->class = RESPONSE_complete;
	else
		out->class = failure ? failure->class : RESPONSE_unfinished;
	if (out->class == RESPONSE_complete || out->class == RESPONSE_truncated)
		out->text = arena_str(a, text);
	else
		out->detail = arena_printf(a, "finish_reason %.*s",
					   STR_ARG(why.p ? why : STR_OF("absent")));
}
