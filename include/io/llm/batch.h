/*
 * io/llm/batch.h - a client for the batch APIs of OpenAI, Azure OpenAI and Anthropic.
 *
 * A session does one operation at a time and never repeats a request by itself. It keeps requests
 * and results in an unlinked temporary file, so its memory does not depend on a batch's size.
 *
 *	batch_begin(), batch_add()..., batch_upload(), batch_create()
 *	batch_poll()..., batch_download(), batch_next_row()..., batch_delete()
 *
 * Sources: https://platform.openai.com/docs/guides/batch and
 * https://docs.claude.com/en/docs/build-with-claude/batch-processing
 */
#ifndef LLM_BATCH_H
#define LLM_BATCH_H

#include "io/llm/provider.h"

/* The limits of one provider batch, which every supported provider accepts. */
enum { PROVIDER_BATCH_ROWS_MAX = 50000, PROVIDER_BATCH_BYTES_MAX = 180 * 1000 * 1000 };

struct batch_session;

enum batch_status {
	BATCH_OK,
	BATCH_FAILED,	  /* the request had no effect; it may be tried again later */
	BATCH_UNKNOWN,	  /* only from batch_create(): the batch may or may not exist */
	BATCH_NOT_FOUND,  /* providers also say this of batches and files that are very new */
	BATCH_QUEUE_FULL, /* from an upload or a creation: too large, or too much for now */
};

/* A provider batch, as far as the provider has described it. */
struct batch_info {
	struct str id;
	struct str input_file; /* absent for Anthropic */
	/* These are set by batch_poll(). */
	enum batch_phase {
		BATCH_IN_PROGRESS,
		BATCH_VALIDATING, /* OpenAI may still reject it */
		BATCH_CANCELING,
		BATCH_ENDED,	/* completed, expired, canceled or failed; it may have results */
		BATCH_REJECTED, /* it failed validation, so no row has run */
	} phase;
	bool is_queue_full;	   /* it was rejected only because the provider's queue is full */
	int64_t rejected_row;	   /* the first row that the rejection names, from 0; -1: none */
	int64_t n_succeeded;	   /* the rows that the provider says it has billed */
	struct str result_file[2]; /* OpenAI's output and error files; each may be absent */
	/* Set by batch_find() if only the time and the number of rows match. */
	bool is_guess;
};

struct batch_reply {
	enum batch_status status;
	struct batch_info info;
	/* A line for operators about a failure, a rejection or an unusual end ("expired"), or
	 * absent. It has the HTTP status and the provider's error code, and never the provider's
	 * message, which may quote a prompt or a key. */
	struct str detail;
};

/* Runs once for each operation, from the event loop. @reply is valid only during the call, which
 * may start the next operation or free the session. */
typedef void batch_done(void *owner, const struct batch_reply *reply);

struct batch_session_config {
	struct client *client;
	const struct provider *provider;
	const struct llm_api *api;     /* its `batch` is not NULL */
	struct credential *credential; /* the provider's; it is renewed after a 401 */
	const char *directory;	       /* for the temporary file */
	batch_done *done;
	void *owner;
};

/* Borrows everything in the configuration. ST_INVALID: see provider_endpoint(). */
enum status batch_session_new(const struct batch_session_config *, struct batch_session **out,
			      struct err *err);
/* Abandons the running operation without a callback. NULL is allowed. */
void batch_session_free(struct batch_session *);

/* ---- creating ---- */

/* Starts an empty list of requests. An error in writing it fails batch_upload(). */
void batch_begin(struct batch_session *);
/* @id has at most 64 characters of [A-Za-z0-9_-]. @body is a live request without streaming. */
void batch_add(struct batch_session *, struct str id, struct str body);
/* Returns the output cap of such a @body. */
int64_t batch_max_output_tokens(struct str body);
/* Uploads the requests and returns info.input_file. It costs nothing, and the file
 * expires by itself after 14 days. For Anthropic, it sends nothing. */
void batch_upload(struct batch_session *, struct str name);
/* Creates the batch and returns info.id. This is the only operation that spends money. */
void batch_create(struct batch_session *, struct str name, struct str input_file);

/* A creation whose response was lost. */
struct batch_search {
	struct str name, input_file;
	int64_t n_rows;
	int64_t sent_ms;	    /* Unix time; the provider's clock may differ by minutes */
	const struct str *other_id; /* batches that are known to be others */
	int n_other;
};

/* Pages through the provider's batches. Returns info.id, or BATCH_NOT_FOUND. Among several guesses,
 * it returns the one that was created closest to @sent_ms. Copies @search. */
void batch_find(struct batch_session *, const struct batch_search *search);

/* ---- collecting ---- */

void batch_poll(struct batch_session *, struct str id);
void batch_cancel(struct batch_session *, struct str id);
/* Downloads all results of a batch that has ended. BATCH_OK means that every transfer was complete,
 * also if there are no results. Otherwise the whole rows that did arrive can still be read. Copies
 * @info. */
void batch_download(struct batch_session *, const struct batch_info *info);

struct batch_row {
	struct str id; /* as in batch_add(), or anything else that the provider sent */
	/* The response as a live request would have received it. Its status is 0 if the row was
	 * not run, because the batch expired or was canceled. A body of more than
	 * RESPONSE_BYTES_MAX is cut, and not `whole`. */
	struct http_response http;
};

/* Reads the next downloaded row into @a, in the provider's order and including duplicates. It skips
 * lines that have no id. Returns false after the last row. */
bool batch_next_row(struct batch_session *, struct arena *a, struct batch_row *row);

/* Describes the error of a row like the detail of a reply, in @a. */
struct str batch_describe_error(struct arena *a, const struct http_response *);

/* Deletes whatever @info names, as far as the provider allows: OpenAI's files, or Anthropic's
 * batch. Something that no longer exists counts as deleted. Copies @info. */
void batch_delete(struct batch_session *, const struct batch_info *info);
/* Looks among the newest files for an upload whose response was lost, and returns info.input_file,
 * which is absent if there is none. Borrows @name. */
void batch_find_upload(struct batch_session *, struct str name);

#endif
