/*
 * core/job/email.h - the email of an output: a profile's key `send`, filled in for one job.
 */
#ifndef JOB_EMAIL_H
#define JOB_EMAIL_H

#include "core/job/fields.h"
#include "core/job/job.h"

/* The profile's key `send`. */
struct send_rules {
	struct str from; /* as written: an address, with or without a name */
	struct str to;	 /* a placeholder such as "{{email}}", or an address */
	/* Each may be absent. */
	struct str reply_to, unsubscribe;
	bool one_click;	   /* RFC 8058 */
	struct str layout; /* the HTML itself, also if it is the shipped one */
};

/* Every string is valid UTF-8, and only `text` and `html` have line breaks. */
struct email {
	struct str from_name; /* may be absent */
	struct str from_address;
	const struct str *to, *reply_to; /* bare addresses */
	int n_to, n_reply_to;		 /* n_to is at least 1 */
	struct str subject, text, html;
	struct str unsubscribe; /* a URL; may be absent */
	bool one_click;
	struct str language; /* a BCP 47 tag */
};

/* Returns the addresses that a bound job's email goes to, one per line, in @a. It is absent if the
 * profile has no `send`. */
struct str email_recipients(struct arena *a, const struct profile *, const struct job *);

/* The same for each key of `send` that has addresses. */
struct email_addresses {
	struct str from, to, reply_to, unsubscribe;
};

struct email_addresses email_addresses(struct arena *a, const struct profile *, const struct job *);

/* Builds the email for the @output of a bound job, in @a. The profile must have `send`. Returns
 * false if no safe email can be built; *err then names the cause, but no value. */
[[nodiscard]] bool email_compose(struct arena *a, const struct profile *, const struct job *,
				 const struct answer *output, struct email *out, struct err *err);

/* Returns plain @text as the paragraphs, line breaks and links of an email's HTML, in @a, but
 * without styles. @job, which may be NULL, tells where its `url` variables end. */
struct str email_plain_to_html(struct arena *a, const struct job *job, struct str text);

/* Both return the form for SMTP and for headers, in @a, or the absent string if the input is not
 * valid. It is ASCII, except for the local part of an address. */
struct str email_wire_address(struct arena *a, struct str address);
struct str email_wire_url(struct arena *a, struct str url);

/* Parses the key `from` into the two members of *out, in @a. Returns whether it is valid. */
bool email_read_from(struct arena *a, struct str from, struct email *out);

/* Whether `send` or its layout has a placeholder for the job's value called @name. */
bool email_uses(const struct profile *, struct str name);

/* Whether a bound job's email has this value outside of its recipients and its output: in another
 * header, or on a line of the layout that is not left out. */
bool email_prints(const struct profile *, const struct job *, const struct job_variable *);

/* These validate a profile that has `send`. On failure, *key is the path of the offending key. */
[[nodiscard]] bool email_validate_rules(const struct profile *, const char **key, struct err *err);
[[nodiscard]] bool email_validate_layout(const struct profile *, struct err *err);

struct doubt;

/* Like output_validate_job(), for the values that only the email has. */
[[nodiscard]] enum dead_reason email_validate_job(const struct profile *, const struct job *,
						  struct doubt *doubt, struct err *err);

#endif
