/*
 * tests/lib/model_pattern.h - makes up a string for a regular expression. It follows groups,
 * alternatives, quantifiers and lookaheads at random, and skips other assertions and back
 * references, so the caller must test the result and try again. Only model_scalar.h includes it.
 */
#ifndef MODEL_PATTERN_H
#define MODEL_PATTERN_H

#include <ctype.h>
#include <limits.h>
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "model_writer.h"

static pcre2_code *compile_pattern(const char *pattern, size_t n)
{
	const uint32_t as_in_json_schema = PCRE2_UTF | PCRE2_ALT_BSUX | PCRE2_DOLLAR_ENDONLY;
	size_t offset;
	int error;

	return pcre2_compile((PCRE2_SPTR)pattern, n, as_in_json_schema, &error, &offset, NULL);
}

static bool code_matches(const pcre2_code *code, const char *text)
{
	pcre2_match_data *match = pcre2_match_data_create(1, NULL);
	const int result = pcre2_match(code, (PCRE2_SPTR)text, strlen(text), 0, 0, match, NULL);

	pcre2_match_data_free(match);
	return result >= 0;
}

static bool matches(const char *pattern, const char *text)
{
	pcre2_code *code = compile_pattern(pattern, strlen(pattern));
	const bool is_match = code && code_matches(code, text);

	pcre2_code_free(code);
	return is_match;
}

struct pattern_writer {
	FILE *out;
	uint64_t random;
	long extra; /* the most repetitions that a quantifier adds to its minimum */
};

static long random_below(struct pattern_writer *w, long n)
{
	w->random = mix(w->random + 1);
	return (long)(w->random % (uint64_t)n);
}

/* Returns the end of the character, escape, class or group at @p. */
static const char *end_of_atom(const char *p)
{
	const char first = *p++;

	if (first == '\\' && *p && strchr("pPu", *p) && p[1] == '{' && strchr(p, '}'))
		return strchr(p, '}') + 1;
	if (first == '\\')
		p += strnlen(p, *p == 'u' ? 5 : *p == 'x' ? 3 : 1);
	while (first == '[' && *p && *p != ']')
		p = *p == '\\' || (!strncmp(p, "[:", 2) && strstr(p, ":]")) ? end_of_atom(p)
									    : p + 1;
	while (first == '(' && *p && *p != ')')
		p = end_of_atom(p);
	p += (first == '[' || first == '(') && *p;
	while ((*p & 0xC0) == 0x80)
		p++;
	return p;
}

/* Writes a character that the atom matches: a letter or digit if possible, and else the first. */
static void put_character(struct pattern_writer *w, const char *atom, const char *end)
{
	static const char usual[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
	const long n_usual = sizeof usual - 1;
	pcre2_code *code = compile_pattern(atom, (size_t)(end - atom));

	for (long i = -4 * n_usual; code && i < 0xD800; i++) {
		const long c = i < 0 ? usual[random_below(w, n_usual)] : i + ' ';
		char text[4] = {(char)c};

		if (c >= 0x800)
			sprintf(text, "%c%c%c", (int)(0xE0 | c >> 12), (int)(0x80 | (c >> 6 & 63)),
				(int)(0x80 | (c & 63)));
		else if (c >= 0x80)
			sprintf(text, "%c%c", (int)(0xC0 | c >> 6), (int)(0x80 | (c & 63)));
		if (code_matches(code, text)) {
			fputs(text, w->out);
			break;
		}
	}
	pcre2_code_free(code);
}

/* Consumes the quantifier at *@p, if there is one, and returns a number of repetitions. */
static long repetitions(struct pattern_writer *w, const char **p)
{
	long min = **p == '+', max = **p == '?' ? 1 : LONG_MAX;
	char *end;

	if (**p == '{' && isdigit((unsigned char)(*p)[1])) {
		min = max = strtol(*p + 1, &end, 10);
		if (*end == ',')
			max = *++end == '}' ? LONG_MAX : strtol(end, &end, 10);
		*p = end - !*end;
	} else if (!**p || !strchr("*+?", **p)) {
		return 1;
	}
	++*p;
	*p += **p == '?' || **p == '+';
	return min + random_below(w, 1 + (max - min < w->extra ? labs(max - min) : w->extra));
}

static void put_alternative(struct pattern_writer *, const char *p, const char *end);

static void put_atom(struct pattern_writer *w, const char *p, const char *end)
{
	if (*p == '^' || *p == '$' || (*p == '\\' && strchr("bBAZz", p[1])))
		return;
	if (*p != '(')
		put_character(w, p, end);
	else if (p[1] != '?')
		put_alternative(w, p + 1, end - 1);
	else if (p[2] == '=' && random_below(w, 2))
		put_alternative(w, p + 3, end - 1);
	else if (!strchr("=!", p[p[2] == '<' ? 3 : 2])) /* it has a name or flags */
		put_alternative(w, p + strcspn(p, ":>)") + 1, end - 1);
}

static void put_alternative(struct pattern_writer *w, const char *p, const char *end)
{
	long n = 1;

	for (const char *bar = p; bar < end; bar = end_of_atom(bar))
		if (*bar == '|' && random_below(w, ++n) == 0)
			p = bar + 1;
	while (p < end && *p != '|') {
		const char *atom = p, *atom_end = p = end_of_atom(p);

		for (long i = repetitions(w, &p); i > 0; i--)
			put_atom(w, atom, atom_end);
	}
}

/* The caller frees the result. */
static char *text_for_pattern(const char *pattern, uint64_t seed, long extra)
{
	char *text;
	size_t n;
	struct pattern_writer w = {open_memstream(&text, &n), seed, extra};

	put_alternative(&w, pattern, pattern + strlen(pattern));
	fclose(w.out);
	return text;
}

#endif
