/*
 * tests/bench/bench_check.c - measures the throughput of each check type on 256 KiB of text.
 *
 * It prints MB per CPU second, for English and for the slowest known input. Each result is the best
 * of several runs. `under` flags a rate below 10 MB/s. This is a benchmark, not a test.
 *
 *    build/bench/bench_check          all checks
 *    build/bench/bench_check commas   only matching checks, with a result for each input
 *
 * The speed of a regex depends on its pattern. The table uses one that never matches.
 */
#include "../lib/loop_case.h"
#include "bench_text.h"

#include "core/check/check.h"

#include <time.h>

enum { RUNS = 3, MB_MIN = 10 };

static const char *const checks[] = {
	"\"type\":\"characters\",\"max\":1",
	"\"type\":\"words\",\"max\":1",
	"\"type\":\"must_include\",\"values\":[\"nowhere\"]",
	"\"type\":\"forbidden\",\"terms\":[\"nowhere\"]",
	"\"type\":\"regex\",\"pattern\":\"nowhere\"",
	"\"type\":\"register\"",
	"\"type\":\"glyphs\"",
	"\"type\":\"markdown\"",
	"\"type\":\"urls\",\"hosts\":[\"a.com\"],\"email\":true",
	"\"type\":\"no_placeholders\"",
	"\"type\":\"citations\",\"code\":true",
	"\"type\":\"plain_text\"",
	"\"type\":\"grounding\"",
	"\"type\":\"json\"",
	"\"type\":\"language\"",
};

/* Worst cases for individual checks, in addition to those in bench_text.h. */
static const struct kind more[] = {
	{"capitals", "A B "},
	{"long capitals", "WE ARE SORRY, YOUR ORDER CAME LATE. "},
	{"parted capitals", "A;B,"},
	{"accented capitals", "É Ö "},
	{"quoted capitals", "'A' \"B\" "},
	{"initials", "A.B. "},
	{"cannots", "CANNOT GONNA "},
	{"tails", "A'S B'LL "},
	{"stops", "A. b. "},
	{"marks of ends", ".!?"},
	{"brackets", "[a] {b} "},
	{"braces", "{"},
	{"stars", "*a*"},
	{"double stars", "**a** "},
	{"quotations", "「」（）。"},
	{"commas", "a,"},
	{"short lines", "a\n"},
	{"short kana lines", "か\n"},
	{"bullets", "* a\n"},
	{"paragraphs", "a\n\n***\n\n"},
	{"hosts", "a.com "},
	{"schemes", "https:a"},
	{"circles", "一〇"},
	{"one letter", "a"},
	{"foreign", "审"},
	{"full-width", "ＡＢ１２"},
	{"nested", "["},
	{"a list", "[1,\"a\"],"},
	{"Cyrillic", "Нам жаль, что заказ опоздал. "},
	{"look-alikes", "n\u043Ewher "},
	{"flags", "🇯"},
	{"abbreviations", "Dr. "},
	{"titles", "<<a>>"},
	{"open images", "![[]()"},
	{"open comments", "a <!--"},
	{"nested lists", "* "},
	{"numbers", "1 "},
	{"codes", "AB1234X "},
};

static const struct job_spec no_spec = {.language = LANG_EN};
static const char *wanted;

static double cpu_s(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static double mb_per_second(const struct check *check, struct str text)
{
	double best_s = 1e9;

	for (int i = 0; i < RUNS; i++) {
		struct arena *a = arena_new();
		struct checked checked = {.scratch = a, .text = text};
		struct check_result result;
		const double begin_s = cpu_s();
		check_run(a, check, &no_spec, &checked, &result);
		const double s = cpu_s() - begin_s;
		best_s = s < best_s ? s : best_s;
		arena_free(a);
	}
	return (double)text.n / 1e6 / best_s;
}

static void bench(const char *arguments, const struct kind *kind, const struct str *text, int n)
{
	struct arena *a = arena_new();
	struct json *spec = case_json(arena_printf(a, "{\"name\":\"c\",%s}", arguments));
	struct check check;
	struct err err = {0};
	double slowest = 1e9, english = 0;
	int at = 0;

	if (check_read(a, spec, &check, &err) != ST_OK)
		case_die("%s", err.text);
	json_free(spec);
	for (int i = 0; i < n; i++) {
		const double speed = mb_per_second(&check, text[i]);
		if (wanted)
			printf("  %-20s %8.1f MB/s\n", kind[i].name, speed);
		english = i ? english : speed;
		at = speed < slowest ? i : at;
		slowest = speed < slowest ? speed : slowest;
	}
	printf("%-48s %8.1f MB/s English %8.1f MB/s %-16s %s\n", check.type->name, english, slowest,
	       kind[at].name, slowest < MB_MIN ? "under" : "");
	arena_free(a);
}

int main(int argc, char **argv)
{
	enum { N_MORE = sizeof(more) / sizeof(*more), N = N_KINDS + N_MORE };
	struct arena *a = arena_new();
	struct kind kind[N];
	struct str text[N];

	wanted = argc > 1 ? argv[1] : NULL;
	for (int i = 0; i < N; i++) {
		kind[i] = i < N_KINDS ? kinds[i] : more[i - N_KINDS];
		text[i] = text_of(a, kind[i].unit, 1, RESPONSE_BYTES);
	}
	for (size_t i = 0; i < sizeof(checks) / sizeof(*checks); i++)
		if (!wanted || strstr(checks[i], wanted))
			bench(checks[i], kind, text, N);
	arena_free(a);
	return 0;
}
