/* tests/unit/test_sentence.c - where a sentence ends. */
#include "base/buf.h"
#include "base/text.h"
#include "check/text/sentence.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* @marked is @text with a bar at every sentence end. */
static void assert_ends(const char *text, const char *marked)
{
	const struct str all = str_c(text);
	struct buf out = BUF(1000);

	for (size_t from = 0, at = 0; text_next(all, &at) >= 0; from = at) {
		buf_str(&out, str_sub(all, from, at - from));
		buf_puts(&out, sentence_ends_at(all, at) ? "|" : "");
	}
	assert_string_equal(out.p, marked);
	assert_false(sentence_ends_at(all, 0));
	buf_release(&out);
}

static void western_stops_need_a_space(void **state)
{
	assert_ends("Yes. No!? Why?\r\nSo.", "Yes.| No!?| Why?|\r\n|So.|");
	assert_ends("3.5 at a.com/?b!c", "3.5 at a.com/?b!c");
}

static void east_asian_stops_need_none(void **state)
{
	assert_ends("はい。え？お！あ｡う．次", "はい。|え？|お！|あ｡|う．|次");
	assert_ends("はい!OK?次", "はい!|OK?|次");
	assert_ends("３．５です", "３．５です");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(western_stops_need_a_space),
		cmocka_unit_test(east_asian_stops_need_none),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
