/*
 * base/text/decode.c - converts a file with ICU in chunks, and finds the first invalid byte.
 */
#include "base/text/decode.h"
#include "base/core/memory.h"
#include "base/text/text.h"

#include <errno.h>
#include <strings.h>
#include <unicode/ucnv.h>
#include <unicode/ustring.h>

enum { IN_BYTES = 1 << 14, UNITS_MAX = 4 * IN_BYTES, OUT_BYTES = 3 * UNITS_MAX };
enum { NAME_BYTES_MAX = 64, BOM_BYTES_MAX = 4 };

struct decode {
	FILE *f;
	const char *encoding;
	UConverter *converter; /* opened when the first bytes are known */
	int64_t done_bytes;    /* bytes of the file that the converter has accepted */
	int invalid_byte;      /* the byte after them, once it has been rejected; otherwise -1 */
	bool begun;	       /* past the first character, so no byte order mark can follow */
	char in[IN_BYTES];
	UChar units[UNITS_MAX];
	char out[OUT_BYTES];
};

/* Returns a converter that stops at an invalid byte, or NULL if ICU does not know @name. */
static UConverter *open_strict(const char *name)
{
	UErrorCode error = U_ZERO_ERROR;

	/* ICU would take these for the encoding of the locale, a file name, or options. */
	if (!*name || strpbrk(name, "/,"))
		return nullptr;
	UConverter *converter = ucnv_open(name, &error);

	ucnv_setToUCallBack(converter, UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr, &error);
	return converter;
}

/* Where ICU and Windows disagree about a name, Windows wins: CP949 is Microsoft's code page rather
 * than IBM's, and UTF-16 is little-endian unless @head, the start of the file, says otherwise. */
static UConverter *open_converter(const char *encoding, struct str head)
{
	char name[NAME_BYTES_MAX];
	UConverter *converter = nullptr;

	if (ucnv_compareNames(encoding, "UTF-16") == 0 && !str_starts(head, "\xFE\xFF"))
		return open_strict("UTF-16LE");
	if (strncasecmp(encoding, "cp", strlen("cp")) == 0) {
		(void)snprintf(name, sizeof(name), "windows-%s", encoding + strlen("cp"));
		converter = open_strict(name);
	}
	return converter ? converter : open_strict(encoding);
}

bool decode_supports(const char *encoding)
{
	UConverter *probe = open_converter(encoding, STR_OF(""));
	const bool is_known = probe;

	ucnv_close(probe);
	return is_known;
}

struct decode *decode_new(FILE *f, const char *encoding)
{
	struct decode *d = mem_new(struct decode);

	d->f = f;
	d->encoding = encoding;
	d->invalid_byte = -1;
	return d;
}

void decode_free(struct decode *d)
{
	if (!d)
		return;
	ucnv_close(d->converter);
	free(d);
}

static void record_invalid_byte(struct decode *d)
{
	UErrorCode error = U_ZERO_ERROR;
	char bytes[INT8_MAX] = "";
	int8_t n = sizeof(bytes);

	ucnv_getInvalidChars(d->converter, bytes, &n, &error);
	d->done_bytes -= n;
	d->invalid_byte = (unsigned char)bytes[0];
}

/* Converts @in up to its first invalid byte. The converter keeps an incomplete character for the
 * next call; an empty @in is the end of the file, where such a character is invalid. */
static struct str convert(struct decode *d, struct str in)
{
	UErrorCode error = U_ZERO_ERROR;
	const char *from = in.p;
	UChar *to = d->units;
	int32_t n;

	if (!d->converter && !(d->converter = open_converter(d->encoding, in)))
		BUG("unsupported encoding '%s'", d->encoding);
	ucnv_toUnicode(d->converter, &to, d->units + UNITS_MAX, &from, in.p + in.n, nullptr,
		       in.n == 0, &error);
	d->done_bytes += from - in.p;
	if (U_FAILURE(error))
		record_invalid_byte(d);
	error = U_ZERO_ERROR;
	u_strToUTF8WithSub(d->out, OUT_BYTES, &n, d->units, (int32_t)(to - d->units), U'\uFFFD',
			   nullptr, &error);
	return (struct str){d->out, (size_t)n};
}

enum status decode_next(struct decode *d, struct str *out, struct err *err)
{
	*out = STR_OF("");
	for (bool is_end = false; out->n == 0 && !is_end && d->invalid_byte < 0;) {
		const struct str in = {d->in, fread(d->in, 1, sizeof(d->in), d->f)};

		if (ferror(d->f))
			return err_set(err, ST_DOWN, "%s", strerror(errno));
		is_end = in.n == 0;
		*out = convert(d, in);
		if (out->n && !d->begun) {
			d->begun = true;
			if (str_starts(*out, UTF8_BOM))
				*out = str_sub(*out, strlen(UTF8_BOM), out->n);
		}
	}
	if (out->n || d->invalid_byte < 0)
		return ST_OK;
	return ERR_CODE(err, ST_INVALID, "wrong_encoding",
			"byte %lld of the file (0x%02x) is not %s; "
			"save the file as UTF-8, or set the profile's input.encoding, "
			"such as windows-1252 or CP932",
			(long long)d->done_bytes, (unsigned)d->invalid_byte, d->encoding);
}

/* UTF-16 and ISO-2022-JP can be valid UTF-8, but have control characters that no table has. */
static bool is_utf8_text(FILE *f)
{
	struct decode *d = decode_new(f, "UTF-8");
	enum status status;
	struct str text;

	while ((status = decode_next(d, &text, nullptr)) == ST_OK && text.n &&
	       !memchr(text.p, '\0', text.n) && !str_has(text, "\033$"))
		continue;
	decode_free(d);
	return status == ST_OK && !text.n;
}

const char *decode_detect(FILE *f, const char *otherwise)
{
	const off_t start = ftello(f);
	UErrorCode error = U_ZERO_ERROR;
	char head[BOM_BYTES_MAX];
	const size_t n = fread(head, 1, sizeof(head), f);
	const char *marked = ucnv_detectUnicodeSignature(head, (int32_t)n, nullptr, &error);

	/* The mark of UTF-7 is ordinary text. */
	if (marked && strcmp(marked, "UTF-7") != 0)
		return marked;
	return !otherwise || (fseeko(f, start, SEEK_SET) == 0 && is_utf8_text(f)) ? "UTF-8"
										  : otherwise;
}

int64_t decode_bytes(const struct decode *d)
{
	return d->done_bytes;
}
