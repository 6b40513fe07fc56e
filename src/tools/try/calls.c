/*
 * tools/try/calls.c - saves the request and the response of each attempt to the file of --calls.
 *
 * A line is written when its attempt ends. If an error or Ctrl-C ends the run first, the attempts
 * that are in flight are written without a response.
 */
#include "calls.h"

#include <errno.h>

enum { LINE_BYTES_MAX = 4 * REQUEST_BYTES_MAX }; /* for both bodies, escaped */

void calls_begin(FILE *file, struct trial_job *job, const struct call *call, struct str request)
{
	struct json_out o = {.buf = &job->call_line};

	if (!file)
		return;
	buf_init(o.buf, LINE_BYTES_MAX);
	json_open(&o, nullptr, '{');
	json_put_str(&o, "id", job->id);
	json_put_int(&o, "call_no", call->no);
	json_put_str(&o, "role", str_c(role_names[call->role]));
	json_put_str(&o, "model", call->model->id);
	json_put_str(&o, "request", request);
}

static void put_ending(struct json_out *o, const struct loop_input *ending)
{
	const struct http_response *http = ending ? &ending->http : &(struct http_response){0};

	json_put_str(o, "class",
		     str_c(ending ? response_class_names[ending->response.class] : nullptr));
	if (http->status)
		json_put_int(o, "http_status", http->status);
	else
		json_put_null(o, "http_status");
	json_put_str(o, "response", http->body);
}

void calls_end(FILE *file, struct trial_job *job, const struct loop_input *ending)
{
	struct json_out o = {.buf = &job->call_line, .comma = true};

	if (o.buf->n == 0)
		return;
	put_ending(&o, ending);
	json_close(&o, '}');
	if (!ferror(file) && (fprintf(file, "%s\n", o.buf->p) < 0 || fflush(file) != 0))
		terminal_error(nullptr, 0, "--calls: the file is incomplete", strerror(errno));
	buf_release(o.buf);
}

bool calls_close(FILE *file)
{
	if (!file)
		return true;

	const bool is_complete = !ferror(file);

	return fclose(file) == 0 && is_complete;
}
