/* tests/unit/base/test_sentence.c - where a sentence ends. */
#include "base/core/buf.h"
#include "base/text/text.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* @marked is a text with a bar after every sentence. */
static void assert_ends(const char *marked)
{
	struct buf text = BUF(1000), out = BUF(1000);

	for (const char *p = marked; *p; p++)
		buf_put(&text, p, *p != '|');
	for (size_t at = 0, end; at < text.n; at = end) {
		end = text_sentence_end(buf_view(&text), at);
		buf_printf(&out, "%.*s|", (int)(end - at), text.p + at);
		for (size_t i = at; i < end; i++) {
			const struct str around = text_sentences_around(buf_view(&text), i, 1);

			assert_ptr_equal(around.p, text.p + at);
			assert_int_equal(around.n, end - at);
		}
	}
	assert_string_equal(out.p, marked);
	buf_release(&text);
	buf_release(&out);
}

static void western_stops_need_a_space(void **state)
{
	assert_ends("Yes. |No!? |Why?\r\n|Say \"no.\" |So.|");
	assert_ends("3.5 at a.com/?b!c|");
}

static void east_asian_stops_need_none(void **state)
{
	assert_ends("はい。|え？|お！|あ｡|う．|次|");
	assert_ends("はい!|OK?|次|");
	assert_ends("３．５です。|「はい。」|次|");
}

static void other_scripts_have_their_own_stops(void **state)
{
	assert_ends("हमें खेद है। |धन्यवाद।|");
	assert_ends("كيف حالك؟ |شكرا|");
}

static void an_abbreviation_ends_no_sentence(void **state)
{
	assert_ends("Ask Dr. Miller or Mr. Lee. |They know.|");
	assert_ends("Es gilt z. B. Montag im Januar. |Danke.|");
	assert_ends("It ran out. |Ask the Dr.\n|Thanks|");
	assert_ends("We are done. |See the Dept. Head, or z. B. Lee. |It is etc. and so on. |Bye|");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(western_stops_need_a_space),
		cmocka_unit_test(east_asian_stops_need_none),
		cmocka_unit_test(other_scripts_have_their_own_stops),
		cmocka_unit_test(an_abbreviation_ends_no_sentence),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
