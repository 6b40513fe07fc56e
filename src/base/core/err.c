/*
 * base/core/err.c - formats error messages, and truncates long ones at a character boundary.
 */
#include "base/core/err.h"

#include <stdio.h>
#include <sys/param.h>

/* One byte longer than a message, to detect whether truncation would split a UTF-8 sequence. */
struct scratch {
	char text[sizeof(((struct err *)0)->text) + 1];
};

static void set_truncated(struct err *err, const struct scratch *d)
{
	struct str text = str_cut(str_c(d->text), sizeof(err->text) - 1);

	memcpy(err->text, text.p, text.n);
	err->text[text.n] = '\0';
}

void err_setv(struct err *err, const char *format, va_list args)
{
	struct scratch d;

	if (!err)
		return;
	vsnprintf(d.text, sizeof(d.text), format, args);
	set_truncated(err, &d);
	err->code[0] = '\0';
	err->place_at = err->place_bytes = err->problem_at = 0;
}

enum status err_set(struct err *err, enum status status, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	err_setv(err, format, args);
	va_end(args);
	return status;
}

enum status err_copy(struct err *err, enum status status, const struct err *cause)
{
	if (err)
		*err = *cause;
	return status;
}

void err_set_code(struct err *err, const char *code)
{
	if (err)
		snprintf(err->code, sizeof(err->code), "%s", code);
}

/* Returns the length of the prefix. */
static size_t prepend(struct err *err, const char *format, va_list args)
{
	struct scratch d;

	vsnprintf(d.text, sizeof(d.text), format, args);
	const size_t n = strlen(d.text);

	snprintf(d.text + n, sizeof(d.text) - n, "%s", err->text);
	set_truncated(err, &d);
	return n;
}

void err_at(struct err *err, const char *format, ...)
{
	va_list args;

	if (!err)
		return;
	va_start(args, format);
	const size_t n = prepend(err, format, args);
	va_end(args);
	err->place_at += n;
	err->problem_at += n;
}

void err_in(struct err *err, const char *format, ...)
{
	static const char separator[] = ": ";
	va_list args;

	if (!err)
		return;
	err_at(err, "%s", separator);
	va_start(args, format);
	err->place_bytes = prepend(err, format, args);
	va_end(args);
	err->place_at = 0;
	err->problem_at = err->place_bytes + strlen(separator);
}

/* Truncation may have cut off the part that begins at @at. */
static const char *text_from(const struct err *err, size_t at)
{
	return err->text + MIN(at, strlen(err->text));
}

struct str err_place(const struct err *err)
{
	return str_cut(str_c(text_from(err, err->place_at)), err->place_bytes);
}

const char *err_problem(const struct err *err)
{
	return text_from(err, err->problem_at);
}
