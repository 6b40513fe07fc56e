/*
 * core/loop/response/answer.c - extracts a draft or edits from a response, either from a JSON
 * object or from between delimiters.
 *
 * Models often echo the delimiters, the prompt's fences or a Markdown fence around their text.
 * clean_text() strips these. It matches only markup, never the wording.
 */
#include "core/loop/answer.h"

#include "base/text/text.h"
#include "core/job/given.h"
#include "core/loop/prompt.h"
#include "core/loop/response/cut_string.h"
#include "core/loop/response/reasoning.h"
#include "core/loop/response/typed_answer.h"
#include "core/loop/unwrap.h"

#define ONLY_PLACEHOLDER "is only the placeholder \"" FORMAT_PLACEHOLDER "\""

static const struct str NO_TEXT = {nullptr, 0};

struct parser {
	const struct history *history;
	const struct call *call;
	struct arena *a;
	const char *nonce;
	struct str name; /* of the part or span being extracted */
	bool is_edit;
	struct rejection *why; /* NULL for an optional part */
};

/* ---- errors ---- */

/* The first error is kept, because later ones follow from it. Returns false. */
static bool reject(const struct parser *r, const struct err *err)
{
	if (r->why && !r->why->code.p)
		*r->why = rejection_of_error(r->a, err);
	return false;
}

/* Rejects the part or span being extracted. Returns the absent string. */
static struct str reject_part(const struct parser *r, const char *problem)
{
	struct err err;

	(void)err_set(&err, ST_INVALID, "%s%s %s", r->is_edit ? "span " : "", r->name.p, problem);
	reject(r, &err);
	return NO_TEXT;
}

/* For a member of the response's own object. Returns false. */
static bool reject_member(const struct parser *r, const struct json *object, const char *key,
			  const char *must_be)
{
	struct err err;

	format_wrong_type(object, key, must_be, &err);
	reject(r, &err);
	if (r->why && !json_get(object, key))
		r->why->code = arena_printf(r->a, "missing:%s", key);
	return false;
}

/* ---- delimiters and fences ---- */

/* Removes @open from the start and @close from the end, repeatedly. */
static struct str strip(struct str text, struct str open, struct str close)
{
	for (text = str_trim(text); str_starts(text, open.p);)
		text = str_trim(str_sub(text, open.n, text.n));
	while (str_ends(text, close))
		text = str_trim(str_sub(text, 0, text.n - close.n));
	return text;
}

/* Removes a Markdown fence around prose. A block of code keeps its fence. */
static struct str without_backticks(struct str text)
{
	static const char *const prose[] = {"```", "```markdown", "```md", "```text", nullptr};
	const struct str close = STR("\n```");
	struct str rest = text, first_line;

	if (!str_part(&rest, "\n", &first_line) || str_among(str_trim(first_line), prose) < 0 ||
	    !str_ends(rest, close))
		return text;
	rest.n -= close.n;
	return str_has(rest, "```") ? text : str_trim(rest);
}

/* Whether [from, to) has other text on the same line both before and after it. */
static bool is_mid_line(struct str s, size_t from, size_t to)
{
	while (from > 0 && s.p[from - 1] == ' ')
		from--;
	while (to < s.n && s.p[to] == ' ')
		to++;
	return from > 0 && !strchr("\n>", s.p[from - 1]) && to < s.n && !strchr("\r\n<", s.p[to]);
}

/* Returns the text between the named delimiters; absent if it is missing or ambiguous. Only an
 * attempt to use them is an error here, because a span may be left out. */
static struct str between_delimiters(const struct parser *r, struct str response)
{
	const struct str open = arena_printf(r->a, "<%s-%s>", r->name.p, r->nonce);
	const struct str close = arena_printf(r->a, "</%s-%s>", r->name.p, r->nonce);
	struct str found = NO_TEXT, rest = response, piece;
	const char *problem = "lacks its opening or closing delimiter";

	while (str_part(&rest, close.p, &piece) && rest.p) {
		struct str text = NO_TEXT, skipped;

		while (str_part(&piece, open.p, &skipped) && piece.p)
			text = piece;
		if (!text.p)
			continue;
		if (str_is(str_trim(text), FORMAT_PLACEHOLDER)) {
			problem = ONLY_PLACEHOLDER;
			continue;
		}
		/* "I write between <a> and </a>." mentions the delimiters. A span may be
		 * mid-line. */
		if (!r->is_edit && is_mid_line(response, (size_t)(text.p - response.p) - open.n,
					       (size_t)(rest.p - response.p))) {
			problem = "has its delimiters in the middle of a line";
			continue;
		}
		if (found.p && !str_eq(found, str_trim(text)))
			return reject_part(r, "occurs twice, with different texts");
		found = str_trim(text);
	}
	if (found.p || !r->why)
		return found;
	if (str_has(response, open.p) || str_has(response, close.p))
		return reject_part(r, problem);
	if (str_has(response, arena_printf(r->a, "<%s-", r->name.p).p) ||
	    str_has(response, arena_printf(r->a, "<%s>", r->name.p).p))
		return reject_part(r, "has delimiters without the nonce of this call");
	return NO_TEXT;
}

/* Strips delimiters and fences that contain @nonce. Absent if @text is a copy of the job's
 * input. */
static struct str unwrapped(struct parser r, const char *nonce, struct str text)
{
	if (!str_has(text, nonce))
		return text;
	r.nonce = nonce;
	r.why = nullptr;
	const struct str delimited = between_delimiters(&r, text);
	text = delimited.p ? delimited : without_backticks(text);
	if (str_has(text, r.call->nonce.text) && prompt_has_input(r.history, r.call, text))
		return NO_TEXT;
	return strip(text, arena_printf(r.a, "<<<%s", nonce), arena_printf(r.a, "%s>>>", nonce));
}

/* Returns absent if @text is only reasoning, which must not be mistaken for an empty edit. */
static struct str without_reasoning(struct str text)
{
	if (!text.p)
		return NO_TEXT;
	const struct str rest = reasoning_skip_leading(text);
	return rest.n == 0 && str_trim(text).n > 0 ? NO_TEXT : rest;
}

/* Strips the markup that a model may echo around @text. Returns absent if no usable text
 * remains. */
static struct str clean_text(const struct parser *r, struct str text)
{
	if (!text.p)
		return NO_TEXT;
	text = without_reasoning(text);
	if (!text.p)
		return reject_part(r, "has only reasoning");
	text = unwrapped(*r, r->nonce, text);
	text = unwrapped(*r, "NONCE", text); /* the system message's placeholder */
	if (!text.p)
		return reject_part(r, "is a copy of the prompt's data");
	text = without_reasoning(text);
	if (!text.p)
		return reject_part(r, "has only reasoning");
	if (format_has_trace_of(text, &r->call->nonce))
		return reject_part(r, "contains the nonce, which must not be part of the text");
	if (str_is(text, FORMAT_PLACEHOLDER))
		return reject_part(r, ONLY_PLACEHOLDER);
	return r->is_edit ? text : without_backticks(text);
}

/* Small models imitate the prompt by fencing each part, sometimes after a "NAME:" label. Consumes
 * such a part, including its fence, from the start of *rest. */
static struct str take_fenced(const struct parser *r, struct str *rest)
{
	const struct str close = arena_printf(r->a, "%s>>>", r->nonce);
	const struct str label = arena_printf(r->a, "%s:", r->name.p);
	struct str s = str_trim(*rest);

	if (str_starts(s, label.p))
		s = str_trim(str_sub(s, label.n, s.n));
	const int64_t end = str_find(s, close, 0);
	if (end < 0 || !str_starts(s, arena_printf(r->a, "<<<%s", r->nonce).p))
		return NO_TEXT;
	*rest = str_sub(s, (size_t)end + close.n, s.n);
	return str_sub(s, 0, (size_t)end + close.n);
}

/* ---- calculations ---- */

static bool is_plain_line(struct str text)
{
	for (size_t i = 0; i < text.n; i++)
		if ((unsigned char)text.p[i] < ' ')
			return false;
	return text.n > 0 && text.n <= CALCULATION_BYTES_MAX;
}

static void add_calculation(struct arena *a, struct buf *all, struct str figure, struct str formula)
{
	if (!is_plain_line(str_trim(figure)) || !is_plain_line(str_trim(formula)))
		return;

	const struct calculation c = {arena_str(a, str_trim(figure)),
				      arena_str(a, str_trim(formula)), .age = 0};

	buf_put(all, &c, sizeof(c));
}

static bool has_operator(struct str text)
{
	static const char *const operators[] = {"+ ", " - ", "*", " / ", "(", "~"};

	for (size_t i = 0; i < sizeof(operators) / sizeof(*operators); i++)
		if (str_has(text, operators[i]))
			return true;
	return false;
}

/* Adds each line "figure = formula". Models also write the two the other way around. */
static void add_lines(struct arena *a, struct buf *all, struct str lines)
{
	for (struct str left, right; !all->full && str_part(&lines, "\n", &right);) {
		if (str_starts(right, "- ")) /* a bullet */
			right = str_sub(right, 2, right.n);
		if (!str_part(&right, "=", &left))
			continue;
		if (has_operator(left) && !has_operator(right))
			add_calculation(a, all, right, left);
		else
			add_calculation(a, all, left, right);
	}
}

static struct str string_or_empty(const struct json *value)
{
	return json_kind(value) == JSON_STRING ? json_str(value) : NO_TEXT;
}

/* Reads them from @object, or else from between their delimiters. */
static struct calculations read_calculations(struct parser r, const struct json *object,
					     struct str response)
{
	struct buf all = BUF(CALCULATIONS_MAX * sizeof(struct calculation) + 1);

	if (!history_needs_formulas(r.history))
		return (struct calculations){0};
	r.name = format_calculations_name(r.history->profile);
	r.is_edit = true;
	r.why = nullptr;

	const struct json *list = json_get(object, r.name.p);

	add_lines(r.a, &all, object ? string_or_empty(list) : between_delimiters(&r, response));
	for (size_t i = 0; json_kind(list) == JSON_ARRAY && i < json_size(list) && !all.full; i++)
		add_lines(r.a, &all, string_or_empty(json_item(list, i)));

	const int n = (int)(all.n / sizeof(struct calculation));
	const struct calculations found = {
		.are_required = true, .item = (const void *)arena_take(r.a, &all).p, .n = n};

	return calculations_join(r.a, found, (struct calculations){0});
}

/* ---- drafts ---- */

/* Converts a number from 0 to 1 to thousandths, rounding down. Returns -1 for anything else. */
static int64_t permille(const struct json *number)
{
	const double slack = 1e-6; /* a double can be slightly below its decimal value */
	const enum json_kind kind = json_kind(number);
	const double x = kind == JSON_INT || kind == JSON_DOUBLE ? json_double(number) : -1;

	return x >= 0 && x <= 1 ? (int64_t)(x * 1000 + slack) : -1;
}

static int64_t delimited_confidence(struct parser r, struct str response)
{
	struct json *number;
	struct err err;

	r.name = STR_OF("confidence");
	r.why = nullptr;
	const struct str text = between_delimiters(&r, response);
	if (!text.n || json_read_untrusted(text, &number, &err) != JSON_OK)
		return -1;
	const int64_t confidence = permille(number);
	json_free(number);
	return confidence;
}

/* Returns the response's JSON object, which the caller frees; NULL unless it repeats the nonce. */
static struct json *object_of(const struct parser *r, struct str response)
{
	struct json *object;
	struct str text;
	enum shape shape;
	struct err err;
	const bool is_typed = r->history && format_is_typed(r->history->profile, r->call->want);

	if (!(is_typed ? unwrap_exact_object : unwrap_object)(response, &object, &text, &shape,
							      &err)) {
		reject(r, &err);
		return nullptr;
	}
	if (format_has_nonce(object, &r->call->nonce, &err))
		return object;
	if (json_get(object, "nonce"))
		reject(r, &err);
	else
		reject_member(r, object, "nonce", "a string");
	json_free(object);
	return nullptr;
}

static bool has_answer(const struct parser *r, struct str response)
{
	struct err err;

	return unwrap_has_answer(response, &err) || reject(r, &err);
}

/* Finds a part in @object, or else in @body. *rest is what take_fenced() has left of that. */
static struct str find_part(const struct parser *r, const struct json *object, struct str body,
			    struct str *rest)
{
	struct str text = NO_TEXT;

	if (object) {
		if (!json_get_str(object, r->name.p, &text))
			reject_member(r, object, r->name.p, "a string");
		return text;
	}
	text = between_delimiters(r, body);
	if (!text.p)
		text = take_fenced(r, rest);
	if (!text.p)
		return reject_part(r, "is not between the required delimiters");
	*r->why = (struct rejection){0}; /* a fence makes up for faulty delimiters */
	return text;
}

/* Sets text[i] for each part, without the marker @shortened. */
static bool read_parts(struct parser r, const struct json *object, struct str body,
		       struct str shortened, struct str *text)
{
	struct str rest = body;
	int n;
	const struct str *part = profile_parts(r.history->profile, &n);

	for (int i = 0; i < n; i++) {
		r.name = part[i];
		text[i] = find_part(&r, object, body, &rest);
		if (str_starts(str_trim(text[i]), shortened.p))
			text[i] = str_trim(str_sub(str_trim(text[i]), shortened.n, text[i].n));
		text[i] = clean_text(&r, text[i]);
		if (text_trim(text[i]).n == 0) {
			reject_part(&r, "is empty");
			return false;
		}
	}
	if (rest.p != body.p && take_fenced(&r, &rest).p) {
		reject_part(&r, "is ambiguous, because another fenced text follows it");
		return false;
	}
	return true;
}

/* Returns a number that grows with each value that `must_include` misses in these parts. */
static int64_t measure_missing(const struct history *history, const struct str *text)
{
	struct answer answer;
	int64_t distance = 0;

	answer_join(history->arena, history->profile, text, &answer);
	struct draft draft = draft_of_answer(&answer);

	history_check_draft(history, &draft);
	for (const struct check_result *r = draft.result; r < draft.result + draft.n_result; r++)
		if (r->status == CHECK_FAILED && r->check->type->requires_variables)
			distance += r->distance;
	return distance;
}

/* Returns the output for these parts. A value may be in its Markdown, or in what that displays. */
static struct checked output_of(struct arena *a, const struct history *h, const struct str *part)
{
	struct answer text;

	answer_join(a, h->profile, part, &text);
	text = output_render(a, h->profile, h->job, &text);
	const struct markdown_parts markdown = output_markdown_parts(a, h->profile, &text, nullptr);
	const struct str shown = view_of(a, text.text, markdown, VIEW_VISIBLE).text;

	return (struct checked){
		.scratch = a,
		.text = arena_printf(a, "%.*s\n\n%.*s", STR_ARG(text.text), STR_ARG(shown))};
}

/* Whether the output would lose a variable's value if part @i, beside the @others, were shortened
 * from @whole to @kept. A greeting does not count, because nearly every one has a name. */
static bool loses_value(const struct history *history, output_shortener *without,
			const struct str *others, int i, struct str whole, struct str kept)
{
	if (without == output_without_greeting)
		return false;

	struct arena *scratch = arena_new();
	struct str part[FIELDS_MAX];

	memcpy(part, others, sizeof(part));
	part[i] = whole;
	struct checked before = output_of(scratch, history, part);

	part[i] = kept;
	struct checked after = output_of(scratch, history, part);
	const bool loses = check_loses_value(&history->job->spec, &before, &after);

	arena_free(scratch);
	return loses;
}

/* Whether a person may have asked for what @without drops, or the @replaced part @i had it. */
static bool may_be_wanted(const struct history *history, const struct str *replaced,
			  output_shortener *without, struct str field, int i)
{
	const struct profile *profile = history->profile;
	const struct job *job = history->job;

	if (job->round > 0 || job->n_issue > 0)
		return true;
	if (!replaced[i].p)
		return false;
	const struct str old = replaced[i],
			 kept = without(history->arena, profile, job, field, old);

	/* Lines that stayed for the sake of a value are no reason to keep others without one. */
	if (!given_has_draft(job))
		return kept.n < old.n && !loses_value(history, without, replaced, i, old, kept);
	/* A person may sign in any form, so whatever follows the last sentence may be a closing. */
	return !text_is_stop(text_ending_at(old, old.n)) ||
	       output_without_closing(history->arena, profile, job, field, old).n < old.n ||
	       output_without_greeting(history->arena, profile, job, field, old).n < old.n;
}

/* Shortens each part, unless the lines may be wanted, `must_include` needs them, or they are a
 * closing with a value that the output would lose. */
static void drop_lines(const struct history *history, const struct call *call,
		       output_shortener *without, struct str *text)
{
	int n;
	const struct str *field = profile_parts(history->profile, &n);
	struct str replaced[FIELDS_MAX] = {{nullptr, 0}};

	for (int i = 0; call->role == ROLE_REFINER && i < n; i++) {
		const struct draft *old = &history->draft[call->draft_no];

		replaced[i] = text_trim(span_text(old->text, draft_part(old, i)));
	}
	for (int i = 0; i < n; i++) {
		const struct str whole = text[i];
		const struct str kept =
			without(history->arena, history->profile, history->job, field[i], whole);

		if (kept.n == whole.n || may_be_wanted(history, replaced, without, field[i], i))
			continue;
		/* A rewrite replaces only the flagged parts, so the others may stay unchanged. */
		if (loses_value(history, without, text, i, whole, kept) ||
		    (replaced[i].p && loses_value(history, without, replaced, i, whole, kept)))
			continue;
		const int64_t missing = measure_missing(history, text);

		text[i] = kept;
		if (measure_missing(history, text) > missing)
			text[i] = whole;
	}
}

static bool read_text(struct parser r, const struct json *object, struct str body,
		      struct str shortened, struct answer *out)
{
	struct str text[FIELDS_MAX] = {{nullptr, 0}};

	if (!read_parts(r, object, body, shortened, text))
		return false;
	if (r.history->profile->n_template) {
		drop_lines(r.history, r.call, output_without_closing, text);
		drop_lines(r.history, r.call, output_without_greeting, text);
	}
	answer_join(r.a, r.history->profile, text, out);
	return true;
}

static bool read_typed(struct parser r, const struct json *object, struct str body,
		       struct answer *out)
{
	const struct json *value = json_get(object, FORMAT_OUTPUT);
	struct str rest = body, json = NO_TEXT;
	struct err err;

	r.name = STR_OF(FORMAT_OUTPUT);
	if (object && !value)
		return reject_member(&r, object, FORMAT_OUTPUT, "a value");
	if (!object) {
		json = find_part(&r, nullptr, body, &rest);
		if (!json.p)
			return false;
		json = strip(json, arena_printf(r.a, "<<<%s", r.nonce),
			     arena_printf(r.a, "%s>>>", r.nonce));
	}
	return typed_answer_read(r.history, r.call, value, json, out, &err) || reject(&r, &err);
}

/* Returns false if a string breaks off. Delimiters need no escapes, so they cannot cut a text. */
static bool has_whole_strings(const struct parser *r, const struct json *object,
			      const struct answer *answer)
{
	const struct json_node *root = fields_root(answer->field, answer->n_field);
	struct str cut = NO_TEXT;
	int n;
	const struct str *part = profile_parts(r->history->profile, &n);

	for (int i = 0; root && !cut.p && i < root->size; i++)
		if (root[i].kind == JSON_STRING && string_is_cut(r->history, r->call, root[i].text))
			cut = i > 0 ? root[i].path : STR_OF(FORMAT_OUTPUT);
	for (int i = 0; !root && !cut.p && i < n; i++)
		if (string_is_cut(r->history, r->call,
				  string_or_empty(json_get(object, part[i].p))))
			cut = part[i];
	if (cut.p)
		*r->why = (struct rejection){
			.code = STR(CUT_STRING),
			.reason = arena_printf(
				r->a,
				"%.*s breaks off after a space, as at an unescaped quotation mark",
				STR_ARG(cut))};
	return !cut.p;
}

bool answer_read(const struct history *history, const struct call *call, struct str response,
		 struct answer *out, struct rejection *why)
{
	const struct parser r = {.history = history,
				 .call = call,
				 .a = history->arena,
				 .nonce = call->nonce.text,
				 .why = why};
	const bool uses_delimiters = format_uses_delimiters(call->want, call->model);
	const struct str body = reasoning_cut(response);
	const struct str shortened = arena_printf(r.a, ANSWER_SHORTENED "%s", r.nonce);

	*why = (struct rejection){0};

	struct json *object = uses_delimiters ? nullptr : object_of(&r, response);

	if (uses_delimiters ? !has_answer(&r, response) : !object)
		return false;
	if (history->profile->schema ? !read_typed(r, object, body, out)
				     : !read_text(r, object, body, shortened, out)) {
		json_free(object);
		return false;
	}
	out->is_shortened = str_has(body, shortened.p);
	out->calculations = read_calculations(r, object, body);
	if (format_has_confidence(history->profile, call->role))
		out->confidence_permille = uses_delimiters
						   ? delimited_confidence(r, body)
						   : permille(json_get(object, "confidence"));

	const bool is_whole = has_whole_strings(&r, object, out);

	json_free(object);
	return is_whole;
}

/* ---- a request for a person ---- */

/* Whether @text has no letters or digits, or only one of the words that models write for null. */
static bool says_nothing(struct arena *a, struct str text)
{
	static const char *const words[] = {
		"",	      "0",	   "false",	    "na",	"nil",	     "no",
		"none",	      "null",	   "notapplicable", "noreason", "notneeded", "nothing",
		"empty",      "undefined", "なし",	    "無し",	"特になし",  "該当なし",
		"ありません", "不要",	   nullptr};
	const struct str folded = text_fold(a, text);
	struct buf letters = BUF(SIZE_MAX / 2);

	for (size_t at = 0; at < folded.n;) {
		const int32_t c = text_next(folded, &at);

		if (text_is_word(c))
			text_put(&letters, c);
	}
	return str_among(arena_take(a, &letters), words) >= 0;
}

static struct str reason_of(struct arena *a, struct str text)
{
	struct buf line = BUF(SIZE_MAX / 2);

	if (!text.n || says_nothing(a, text))
		return NO_TEXT;
	text = str_cut(text_trim(text), REFERRAL_BYTES_MAX);
	for (size_t at = 0; at < text.n;) {
		const int32_t c = text_next(text, &at);

		text_put(&line, text_is_control(c) || text_is_unprintable(c) ? ' ' : c);
	}
	return arena_take(a, &line);
}

/* Unlike a draft, a request counts even if it is repeated or lacks its closing delimiter. */
static struct str delimited_reason(struct arena *a, struct str name, const char *nonce,
				   struct str rest)
{
	const char *open = arena_printf(a, "<%s-%s>", name.p, nonce).p;
	const char *close = arena_printf(a, "</%s-", name.p).p;
	struct str reason = NO_TEXT, piece;

	while (!reason.p && str_part(&rest, open, &piece) && rest.p) {
		struct str inside = str_trim(rest);

		if (str_part(&inside, str_has(inside, close) ? close : "\n", &piece))
			reason = reason_of(a, piece);
	}
	return reason;
}

struct str answer_read_referral(const struct history *history, const struct call *call,
				struct str response)
{
	const struct str name = format_referral_name(history->profile);
	struct arena *a = history->arena;

	if (format_uses_delimiters(call->want, call->model)) {
		const struct str body = reasoning_cut(response);
		const struct str reason = delimited_reason(a, name, call->nonce.text, body);

		/* Only the system message shows this delimiter, with its placeholder. */
		return reason.p || !str_has(body, call->nonce.text)
			       ? reason
			       : delimited_reason(a, name, "NONCE", body);
	}

	struct json *object =
		object_of(&(struct parser){.history = history, .call = call}, response);
	const struct json *member = json_get(object, name.p);
	struct buf text = BUF(SIZE_MAX / 2);

	if (json_kind(member) == JSON_STRING)
		buf_str(&text, json_str(member));
	else if (member && json_kind(member) != JSON_NULL) /* such as true, without a schema */
		json_print(member, &text);
	json_free(object);
	return reason_of(a, arena_take(a, &text));
}

/* ---- edits ---- */

static bool read_json_edit(const struct parser *r, const struct json *item, int64_t *no,
			   struct str *text, struct err *err)
{
	const struct json *value = json_get(item, "text");

	if (json_kind(item) != JSON_OBJECT)
		return ERR_CODE(err, false, BREAKS_SCHEMA, "is %s, must be an object",
				json_kind_names[json_kind(item)]);
	if (!json_get_int(item, "span", INT64_MIN, INT64_MAX, no))
		return format_wrong_type(item, "span", "an integer", err);
	/* A server without schemas lets a typed value through as it is. Null stays an error,
	 * because it could mean no edit as well as a removal. */
	if (r->history->profile->schema && json_kind(value) != JSON_STRING &&
	    json_kind(value) != JSON_NULL) {
		struct buf json = BUF(SIZE_MAX / 2);

		json_print(value, &json);
		*text = arena_take(r->a, &json);
		return true;
	}
	return json_get_str(item, "text", text) || format_wrong_type(item, "text", "a string", err);
}

static bool read_json_edits(const struct parser *r, const struct json *object, struct str *edit,
			    int n)
{
	const struct json *list = json_get(object, "edits");
	bool *answered = arena_array(r->a, bool, n), has_stray = false;
	struct err err;

	if (json_kind(list) != JSON_ARRAY)
		return reject_member(r, object, "edits", "an array");
	for (size_t i = 0; i < json_size(list); i++) {
		struct str text = NO_TEXT;
		int64_t no = 0;

		if (!read_json_edit(r, json_item(list, i), &no, &text, &err)) {
			err_at(&err, "edit %zu: ", i + 1);
			return reject(r, &err);
		}
		if (no < 1 || no > n) {
			has_stray = true;
		} else if (!answered[no - 1]) {
			answered[no - 1] = true;
			edit[no - 1] = arena_str(r->a, text);
		} else if (!str_eq(edit[no - 1], text)) {
			edit[no - 1] = NO_TEXT;
		}
	}
	/* An unknown span number plus a missing one suggests misnumbering, so reject all edits. */
	for (int i = 0; has_stray && i < n; i++) {
		if (answered[i])
			continue;
		(void)err_set(&err, ST_INVALID,
			      "an edit has an unknown span number, and span %d has no edit", i + 1);
		return reject(r, &err);
	}
	return true;
}

static struct str delimited_objections(const struct history *history, const struct call *call,
				       struct str response)
{
	const struct parser r = {.a = history->arena,
				 .nonce = call->nonce.text,
				 .name = STR("objections"),
				 .is_edit = true};

	return between_delimiters(&r, reasoning_cut(response));
}

struct json *answer_read_objections(const struct history *history, const struct call *call,
				    struct str response)
{
	if (!format_uses_delimiters(call->want, call->model))
		return object_of(&(struct parser){.call = call}, response);

	struct str text = delimited_objections(history, call, response);
	struct json *object;
	enum shape shape;
	struct err err;

	return text.n && unwrap_object(text, &object, &text, &shape, &err) ? object : nullptr;
}

bool answer_read_edits(const struct history *history, const struct call *call, struct str response,
		       struct str *edit, int n, struct calculations *calculations,
		       struct rejection *why)
{
	const bool uses_delimiters = format_uses_delimiters(call->want, call->model);
	struct parser r = {.history = history,
			   .call = call,
			   .a = history->arena,
			   .nonce = call->nonce.text,
			   .is_edit = true,
			   .why = why};
	bool has_format = false;
	struct err err;

	*why = (struct rejection){0};
	memset(edit, 0, (size_t)n * sizeof(*edit));
	if (uses_delimiters) {
		if (!has_answer(&r, response))
			return false;
		response = reasoning_cut(response);
		*calculations = read_calculations(r, nullptr, response);
		has_format =
			calculations->n > 0 || delimited_objections(history, call, response).n > 0;
	} else {
		struct json *object = object_of(&r, response);

		has_format = object && read_json_edits(&r, object, edit, n);
		*calculations = read_calculations(r, object, NO_TEXT);
		json_free(object);
	}
	for (int i = 0; i < n; i++) {
		r.name = arena_printf(history->arena, "%d", i + 1);
		edit[i] = clean_text(&r,
				     uses_delimiters ? between_delimiters(&r, response) : edit[i]);
		if (uses_delimiters && edit[i].p)
			has_format = true;
	}
	if (has_format)
		return true;
	(void)err_set(&err, ST_INVALID, "no edit is between the required delimiters");
	return reject(&r, &err);
}
