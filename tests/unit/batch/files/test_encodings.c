/*
 * tests/unit/batch/files/test_encodings.c - each encoding of a file, under each `input.encoding`.
 */
#include "jobfile_fixture.h"

#include "base/core/array.h"

#include <iconv.h>
#include <zlib.h>

enum { LATE_ROWS = 40, ROW_BYTES = 1000 }; /* more than two chunks of the decoder */
enum transport { PLAIN, GZIP, PIPE, N_TRANSPORTS };

/* Unicode is recognized whatever the profile declares. */
static const struct sample {
	const char *encoding; /* as iconv and the profile name it */
	const char *mark, *text;
	bool is_recognized;
} samples[] = {
	{"ASCII", "", "Ann", true},
	{"UTF-8", "", "Jörg返金", true},
	{"UTF-8", "\uFEFF", "Jörg返金", true},
	{"UTF-16LE", "\uFEFF", "Jörg返金", true},
	{"UTF-16BE", "\uFEFF", "Jörg返金", true},
	{"UTF-16LE", "", "Jörg返金", false},
	{"UTF-16BE", "", "Jörg返金", false},
	{"Shift_JIS", "", "返金", false},
	{"CP932", "", "返金①～", false},
	{"windows-1252", "", "Jörg€", false},
	{"EUC-JP", "", "返金", false},
	{"GB18030", "", "退款€", false},
};

/* Returns a file whose last row has the sample's text, after @n_before rows of ASCII. */
static struct str file_of(const struct sample *sample, int n_before)
{
	struct buf text = BUF(1 << 20);

	buf_printf(&text, "%sa\n", sample->mark);
	for (int i = 0; i < n_before; i++)
		buf_printf(&text, "%0*d\n", ROW_BYTES, 0);
	buf_printf(&text, "%s\n", sample->text);
	iconv_t converter = iconv_open(sample->encoding, "UTF-8");
	size_t n_in = text.n, n_left = 2 * text.n;
	char *const start = arena_alloc(a, n_left), *in = text.p, *out = start;

	assert_int_equal(iconv(converter, &in, &n_in, &out, &n_left), 0);
	iconv_close(converter);
	buf_release(&text);
	return (struct str){start, (size_t)(out - start)};
}

/* Returns the last job of the file, or the code of its error. */
static struct str last_result(struct str content, enum transport transport)
{
	const int file = memfd_create("export", 0);
	int end[2];

	assert_int_equal(pipe(end), 0);
	gzFile out =
		gzdopen(dup(transport == PIPE ? end[1] : file), transport == PLAIN ? "wT" : "w1");

	assert_int_equal(gzwrite(out, content.p, (unsigned)content.n), content.n);
	gzclose(out);
	close(end[1]);
	const char *path = arena_printf(a, "/dev/fd/%d", transport == PIPE ? end[0] : file).p;
	const struct jobfile_options options = {&path, 1, .profile = profile,
						.day = STR("2026-12-30"), .is_unbound = true};
	struct jobfile *jobs = jobfile_open(&options);
	struct jobfile_line line;
	struct str last = STR("");

	for (enum jobfile_result got; (got = jobfile_next(jobs, NULL, &line)) != JOBFILE_END;)
		if (got != JOBFILE_NOTE)
			last = arena_str(a, got == JOBFILE_JOB ? line.text : str_c(line.why.code));
	jobfile_close(jobs);
	close(end[0]);
	close(file);
	return last;
}

static void assert_result(const struct sample *sample, const char *want)
{
	for (int n_before = 0; n_before <= LATE_ROWS; n_before += LATE_ROWS)
		for (enum transport transport = 0; transport < N_TRANSPORTS; transport++)
			assert_string_equal(last_result(file_of(sample, n_before), transport).p,
					    want);
}

static void assert_read(const struct sample *sample)
{
	assert_result(sample, arena_printf(a, "{\"variables\":{\"a\":\"%s\"}}", sample->text).p);
}

static void without_the_key_only_unicode_is_read(void **state)
{
	use("input: {}, variables: {a: {type: string}}");
	for (const struct sample *s = samples; s < samples + ARRAY_LEN(samples); s++)
		if (s->is_recognized)
			assert_read(s);
		else
			assert_result(s, strstr(s->encoding, "UTF-16") ? "not_text"
								       : "wrong_encoding");
}

static void with_the_key_its_encoding_and_unicode_are_read(void **state)
{
	for (const struct sample *own = samples; own < samples + ARRAY_LEN(samples); own++) {
		use(arena_printf(a, "input: {encoding: %s}, variables: {a: {type: string}}",
				 own->encoding)
			    .p);
		for (const struct sample *s = samples; s < samples + ARRAY_LEN(samples); s++)
			if (s == own || s->is_recognized)
				assert_read(s);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(without_the_key_only_unicode_is_read),
		T(with_the_key_its_encoding_and_unicode_are_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
