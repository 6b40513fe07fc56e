/*
 * io/config/profile_send.c - reads, stores and validates the key `send` of a profile, and finds its
 * layout.
 */
#include "io/config/profile_keys.h"

#include "base/os/file.h"
#include "base/text/text.h"
#include "core/job/email.h"

#include <unistd.h>

static const char default_layout[] = {
#embed "config/layout.html"
};

/* A profile's `send` points to the first member. */
struct send_keys {
	struct send_rules rules;
	struct str layout_file;
};

/* clang-format off */
#define SEND(member) MEMBER(struct send_keys, rules.member)

const struct field_row send_rows[] = {
	{"from", &as_line, "Sender, such as `Acme <billing@example.com>`.",
	 SEND(from), .required = true},
	{"to", &as_line,
	 "Recipient: the placeholder of an email variable or of a list of them, such as "
	 "`\"{{email}}\"`, or one fixed address.",
	 SEND(to), .required = true},
	{"reply_to", &as_line, "Address for replies, written like `to`.", SEND(reply_to)},
	{"unsubscribe", &as_line,
	 "URL for the header `List-Unsubscribe`. It can be a url variable, or have placeholders "
	 "after its host.",
	 SEND(unsubscribe)},
	{"one_click", &as_bool,
	 "Whether a POST to that URL unsubscribes the reader without a question (RFC 8058).",
	 SEND(one_click)},
	{"layout", &as_line,
	 "HTML file around the body, relative to the profiles directory. Defaults to a plain one.",
	 MEMBER(struct send_keys, layout_file), .form = FIELD_GIVEN},
	{"layout", &as_text, SEND(layout), .required = true, .form = FIELD_STORED},
	{0},
};
/* clang-format on */

static bool read_send(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	struct send_keys *keys = arena_alloc(r->a, sizeof(*keys));

	*(const struct send_rules **)member = &keys->rules;
	return field_read(r, send_rows, node, keys);
}

static struct node *write_send(struct arena *a, const struct field_row *row, const void *member)
{
	const struct send_rules *rules = *(const struct send_rules *const *)member;

	return rules ? field_write_map(a, row, rules) : nullptr;
}

const struct field_type as_send = {"map", NODE_MAP, read_send, write_send, nullptr};

void profile_read_layout(struct field_reader *r, const struct node *root,
			 const struct settings *settings, struct profile *profile)
{
	struct send_keys *keys = (struct send_keys *)profile->send;
	const char *name = keys->layout_file.p;
	struct str *html = &keys->rules.layout;
	struct err err;

	*html = (struct str){default_layout, sizeof(default_layout)};
	if (!name)
		return;
	const char *path = settings_profile_file(r->a, settings, keys->layout_file, ".html");

	if (!path)
		field_reject(r, root, "send.layout",
			     "expected a file in the profiles directory: NAME.html or "
			     "FOLDER/NAME.html");
	else if (access(path, F_OK) != 0)
		field_reject(r, root, "send.layout",
			     "there is no file %s; start with a copy of %s/config/layout.html",
			     path, settings_data_directory(r->a));
	else if (file_read(r->a, path, html, &err) != ST_OK)
		field_reject(r, root, "send.layout", "%s", err.text);
	else if (!text_is_utf8(*html) || memchr(html->p, '\0', html->n))
		field_reject(r, root, "send.layout", "%s is not UTF-8; convert it to UTF-8", path);
}

void profile_check_send(struct field_reader *r, const struct node *root, const struct profile *p)
{
	const char *key, *file = ((const struct send_keys *)p->send)->layout_file.p;
	struct err err;

	if (!email_validate_rules(p, &key, &err))
		field_reject(r, root, key, "%s", err.text);
	if (!email_validate_layout(p, &err))
		field_reject(r, root, "send.layout", "%s%s%s", file ? file : "", file ? ": " : "",
			     err.text);
}
