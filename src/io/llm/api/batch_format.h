/*
 * io/llm/api/batch_format.h - what differs between the batch APIs, and the parsers that they share.
 * No function here does I/O. All results are in the arena or point into the arguments.
 */
#ifndef LLM_API_BATCH_FORMAT_H
#define LLM_API_BATCH_FORMAT_H

#include "io/llm/batch.h"
#include "raw.h"

/* The body of a POST request: the head, then the list of requests if it has them, then the tail. */
struct batch_body {
	const char *content_type;
	struct str head, tail;
	bool has_requests;
};

/* A provider's description of one batch. */
struct batch_object {
	struct batch_info info;
	struct str name;   /* ours; absent if the provider does not store it */
	struct str detail; /* as in batch_reply */
	int64_t n_rows;
	int64_t created_ms; /* Unix time; negative if unknown */
};

struct batch_format {
	/* Paths, relative to base_url. Without `files`, the requests are sent with the creation,
	 * the results belong to the batch, and a batch has no name. */
	const char *batches, *files;
	const char *cursor;		    /* the query parameter for the next page */
	const char *separator, *terminator; /* between requests, and after each */

	/* @endpoint is the provider's batch_endpoint, which may be NULL. */
	void (*put_request)(struct json_out *, const char *endpoint, struct str id,
			    struct str body);
	struct batch_body (*upload)(struct arena *, struct str name);
	struct batch_body (*create)(struct arena *, const char *endpoint, struct str name,
				    struct str input_file);

	/* Returns false if @object does not describe a batch. */
	bool (*read_batch)(struct arena *, struct str object, struct batch_object *out);
	/* Changes what the line states. @out starts as a response with status 200 and no body. */
	void (*read_result)(struct arena *, struct str line, struct http_response *out);
};

extern const struct batch_format batch_format_openai, batch_format_anthropic;

/* Returns a member that is usable as an id in a URL, a header or a log; absent otherwise. */
struct str batch_read_id(struct arena *, struct str object, const char *key);
/* The same for a short identifier such as an error code, which cannot be a sentence. */
struct str batch_read_code(struct arena *, struct str object, const char *key);
/* Returns the code of an error response; absent if it has none. */
struct str batch_error_code(struct arena *, struct str body);
/* Whether an error code means that the provider's queue is full. */
bool batch_is_queue_full(struct str code);
/* Returns the HTTP status of a live response with this error code; 500 if it is unknown. */
int batch_status_of_code(struct str code);
/* Returns the header line for the member "request_id", or "". */
struct str batch_request_id(struct arena *, struct str object);

/* Interprets a response to a creation that has an error status. */
enum batch_status batch_creation_error(struct arena *, const struct http_response *);

/* Parses a line of results. If it @is_cut, a part of its middle is missing. Returns false if it has
 * no id. */
bool batch_read_row(const struct batch_format *, struct arena *, struct str line, bool is_cut,
		    struct batch_row *out);

/* A search through the pages of a provider's batches. */
struct batch_lookup {
	struct batch_search search;
	struct batch_object best; /* its id is absent until something matches */
	struct str cursor;	  /* where the next page starts; absent after the last one needed */
};

/* Continues the search with one page. Returns false if it is not a complete page. */
bool batch_read_page(const struct batch_format *, struct arena *, struct str page,
		     struct batch_lookup *);

#endif
