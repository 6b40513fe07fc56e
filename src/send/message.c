/*
 * send/message.c - writes an email's headers and its two parts, with GMime.
 */
#include "send/message.h"

#include <gmime/gmime.h>
#include <pthread.h>

enum { ENCODED_LINE_MAX = 76 }; /* for a line with an encoded word (RFC 2047, section 2) */

/* GMime's tables of character sets and its default options are not all guarded. */
static pthread_mutex_t gmime_lock = PTHREAD_MUTEX_INITIALIZER;

/* GMime would rewrite addresses and fold URLs, so such a value is written as it is. */
static void set_raw_header(struct arena *a, GMimeObject *message, const char *name,
			   struct str value)
{
	GMimeHeaderList *all = g_mime_object_get_header_list(message);

	g_mime_header_list_set(all, name, "", nullptr);
	g_mime_header_set_raw_value(g_mime_header_list_get_header(all, name),
				    arena_printf(a, " %.*s\n", STR_ARG(value)).p);
}

static void set_addresses(struct arena *a, GMimeObject *message, const char *name,
			  const struct str *address, int n)
{
	struct buf list = BUF(SIZE_MAX / 2);

	for (int i = 0; i < n; i++)
		buf_printf(&list, "%s%s", i ? ",\n " : "", address[i].p);
	if (n)
		set_raw_header(a, message, name, arena_take(a, &list));
}

/* Returns NULL if one of them cannot be written. Two spellings of one domain count once in *n. */
static const struct str *wire_addresses(struct arena *a, const struct str *address, int *n)
{
	struct str *all = arena_array(a, struct str, *n + 1);
	int n_distinct = 0;

	for (int i = 0; i < *n; i++) {
		int first = 0;

		if (!(all[n_distinct] = email_wire_address(a, address[i])).p)
			return nullptr;
		while (strcasecmp(all[first].p, all[n_distinct].p) != 0)
			first++;
		n_distinct += first == n_distinct;
	}
	*n = n_distinct;
	return all;
}

/* Returns encoded words (RFC 2047), one on each line. */
static struct str encoded_words(struct arena *a, struct str text)
{
	enum { WORD_BYTES_MAX = 39 }; /* keeps the first line within ENCODED_LINE_MAX */
	struct buf words = BUF(SIZE_MAX / 2);

	for (struct str word; text.n; text = str_sub(text, word.n, text.n)) {
		word = str_cut(text, WORD_BYTES_MAX);
		char *encoded = g_base64_encode((const guchar *)word.p, word.n);

		buf_printf(&words, "%s=?UTF-8?B?%s?=", words.n ? "\n " : "", encoded);
		g_free(encoded);
	}
	return arena_take(a, &words);
}

/* Returns the value of From. A name that fits on the first line is not split. */
static struct str mailbox_of(struct arena *a, struct str name, struct str address)
{
	if (!name.p)
		return address;
	char *encoded = g_mime_utils_header_encode_phrase(nullptr, arena_str(a, name).p, "UTF-8");
	struct str phrase = arena_str(a, str_c(encoded));
	const bool is_encoded = str_has(phrase, "=?");
	const size_t n_line = strlen("From: ") + phrase.n;
	const bool is_folded = is_encoded && n_line + strlen(" <>") + address.n > ENCODED_LINE_MAX;

	g_free(encoded);
	if (is_encoded && n_line > ENCODED_LINE_MAX)
		phrase = encoded_words(a, name);
	return arena_printf(a, "%s%s <%s>", phrase.p, is_folded ? "\n" : "", address.p);
}

/* GMime garbles a subject with "=?", which it takes for the start of an encoded word. */
static void set_subject(struct arena *a, GMimeMessage *message, struct str subject)
{
	if (str_has(subject, "=?"))
		set_raw_header(a, GMIME_OBJECT(message), "Subject", encoded_words(a, subject));
	else
		g_mime_message_set_subject(message, arena_str(a, subject).p, "UTF-8");
}

static void add_part(struct arena *a, GMimeMultipart *parts, const char *subtype, struct str text)
{
	GMimeTextPart *part = g_mime_text_part_new_with_subtype(subtype);

	if (!str_ends(text, STR_OF("\n")))
		text = arena_printf(a, "%.*s\n", STR_ARG(text));
	/* g_mime_text_part_set_text() would convert it to a legacy character set. */
	GMimeStream *stream = g_mime_stream_mem_new_with_buffer(text.p, text.n);
	GMimeDataWrapper *content =
		g_mime_data_wrapper_new_with_stream(stream, GMIME_CONTENT_ENCODING_DEFAULT);

	g_mime_part_set_content(GMIME_PART(part), content);
	g_mime_text_part_set_charset(part, "utf-8");
	g_mime_part_set_content_encoding(GMIME_PART(part), GMIME_CONTENT_ENCODING_QUOTEDPRINTABLE);
	g_mime_multipart_add(parts, GMIME_OBJECT(part));
	g_object_unref(content);
	g_object_unref(stream);
	g_object_unref(part);
}

static void set_body(struct arena *a, GMimeMessage *message, const struct email *email)
{
	GMimeMultipart *parts = g_mime_multipart_new_with_subtype("alternative");

	/* Quoted-printable text never has "=_". */
	g_mime_multipart_set_boundary(parts, "=_draftmill_part");
	add_part(a, parts, "plain", email->text);
	add_part(a, parts, "html", email->html);
	g_mime_object_set_header(GMIME_OBJECT(parts), "Content-Language",
				 arena_str(a, email->language).p, nullptr);
	g_mime_message_set_mime_part(message, GMIME_OBJECT(parts));
	g_object_unref(parts);
}

static struct str write_text(struct arena *a, const struct email *email, const struct mail *mail,
			     const struct str *reply_to, int n_reply_to, struct str unsubscribe)
{
	GMimeMessage *message = g_mime_message_new(FALSE);
	GMimeObject *object = GMIME_OBJECT(message);
	GMimeFormatOptions *format = g_mime_format_options_new();
	GDateTime *now = g_date_time_new_now_utc();

	set_raw_header(a, object, "From", mailbox_of(a, email->from_name, mail->from));
	set_addresses(a, object, "To", mail->to, mail->n_to);
	set_addresses(a, object, "Reply-To", reply_to, n_reply_to);
	set_subject(a, message, email->subject);
	g_mime_message_set_date(message, now);
	set_raw_header(a, object, "Message-ID", mail->message_id);
	if (unsubscribe.p)
		set_raw_header(a, object, "List-Unsubscribe",
			       arena_printf(a, "<%s>", unsubscribe.p));
	if (unsubscribe.p && email->one_click)
		set_raw_header(a, object, "List-Unsubscribe-Post",
			       STR_OF("List-Unsubscribe=One-Click"));
	set_body(a, message, email);
	g_mime_format_options_set_newline_format(format, GMIME_NEWLINE_FORMAT_DOS);

	char *written = g_mime_object_to_string(object, format);
	const struct str text = arena_str(a, str_c(written));

	g_free(written);
	g_date_time_unref(now);
	g_mime_format_options_free(format);
	g_object_unref(message);
	return text;
}

bool message_write(struct arena *a, const struct email *email, struct str key, struct mail *out,
		   struct err *err)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	int n_to = email->n_to, n_reply_to = email->n_reply_to;
	const struct str *to = wire_addresses(a, email->to, &n_to);
	const struct str *reply_to = wire_addresses(a, email->reply_to, &n_reply_to);
	const struct str unsubscribe =
		email->unsubscribe.p ? email_wire_url(a, email->unsubscribe) : str_c(nullptr);

	*out = (struct mail){email_wire_address(a, email->from_address), to, .n_to = n_to};
	if (!out->from.p || !out->to || !reply_to || (email->unsubscribe.p && !unsubscribe.p))
		return ERR_SET(err, false, "an address is not one that a mail server accepts");
	out->message_id = arena_printf(a, "<%.*s%s>", STR_ARG(key), strrchr(out->from.p, '@'));
	pthread_once(&once, g_mime_init);
	pthread_mutex_lock(&gmime_lock);
	out->text = write_text(a, email, out, reply_to, n_reply_to, unsubscribe);
	pthread_mutex_unlock(&gmime_lock);
	return true;
}

void message_library(struct buf *out)
{
	buf_printf(out, "GMime %u.%u.%u", gmime_major_version, gmime_minor_version,
		   gmime_micro_version);
}
