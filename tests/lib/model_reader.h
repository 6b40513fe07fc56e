/*
 * tests/lib/model_reader.h - how the simulator handles long sources. The reader chooses the
 * passages with the most words of the task, and the generator quotes the best sentence of each page
 * that it sees. Only model_script.h includes it.
 */
#ifndef MODEL_READER_H
#define MODEL_READER_H

#include "model_general.h"

enum { WORD_BYTES_MIN = 4, CHOSEN_MAX = 5, QUOTES_MAX = 40 };
enum { QUOTE_BYTES_MIN = 20, QUOTE_BYTES_MAX = 160, KANJI_BYTES = 3 };

static const struct {
	const char *readers_task, *excerpts_note, *sections_rule, *opening, *quote, *closing;
} long_texts[2] = {
	[ENGLISH] = {"The writer's task", "\nThe sources are excerpts of ",
		     "Begin with the section Summary",
		     "## Summary\n\n" GENERAL_LEAD
		     " A real model would read the passages that it was given, weigh them against "
		     "each other, and answer the task in its own words. The simulator cannot "
		     "understand them, so it looks for the words of the task, and quotes the "
		     "sentence of each page that has the most of them.\n\n## Findings\n\n",
		     "- The source says “%.*s” %s.\n",
		     "\n## Recommendations\n\n" REPORT_CAVEAT
		     " Open each citation, and compare the quotation with the passage around it. "
		     "Then run the same job with a real model, because only that can show whether "
		     "the right passages were chosen, and whether the report is of use to a reader "
		     "who has not seen the sources."},
	[JAPANESE] =
		{"起草者への依頼", "\n資料は、長い文書から", "「概要」の節で始め",
		 "## 概要\n\nこれは模擬の文章です。本物のモデルであれば、渡された段落を読み比べ、"
		 "依頼に自分の言葉で答えます。シミュレーターには内容が分からないため、依頼にある言葉を探し、"
		 "それをもっとも多く含む文をページごとに引用します。\n\n## 調査結果\n\n",
		 "- 資料には「%.*s」とあります %s。\n",
		 "\n## 提言\n\nここからは資料の範囲を超えます。それぞれの出典を開き、引用をその前後の文と"
		 "比べてください。そのあとで、同じジョブを本物のモデルで実行してください。ふさわしい段落が"
		 "選ばれたかどうか、また資料を読んでいない読み手の役に立つかどうかは、それで初めて分かります。"},
};

static bool begins_kana_or_kanji(const char *p)
{
	const unsigned char *u = (const unsigned char *)p;

	return (u[0] == 0xe3 && u[1] > 0x80) || (u[0] > 0xe3 && u[0] <= 0xe9);
}

/* Counts the task's words in the @n bytes at @text. In Japanese, any two characters are a word. */
static int count_task_words(const char *task, const char *text, size_t n)
{
	char *copy = strndup(text, n);
	int n_found = 0;

	for (const char *p = task; *p;) {
		size_t n_word = 0;

		while (isalnum((unsigned char)p[n_word]))
			n_word++;
		const size_t n_step = n_word ? n_word : 1;

		if (begins_kana_or_kanji(p) && begins_kana_or_kanji(p + KANJI_BYTES))
			n_word = 2 * KANJI_BYTES;
		char *word = strndup(p, n_word);

		n_found += n_word >= WORD_BYTES_MIN && strcasestr(copy, word);
		free(word);
		p += n_step;
	}
	free(copy);
	return n_found;
}

static char *task_of(const struct sim_job *c, const struct format *f, const char *heading)
{
	char *task = section(c, f, heading);

	return task ? task : strdup("");
}

/* Chooses the first passages of those that tie for the most words, so it always chooses one. */
static char *choose_passages(const struct sim_job *c, const struct format *f)
{
	char *task = task_of(c, f, long_texts[c->language].readers_task);
	json_object *response = json_object_new_object(), *chosen = json_object_new_array();
	const char *at = strstr(c->prompt, "\n[#1] "), *next;
	int most = -1;

	for (int no = 1; at; no++, at = next) {
		char mark[32];

		snprintf(mark, sizeof mark, "\n[#%d] ", no + 1);
		next = strstr(at, mark);

		const int n = count_task_words(task, at,
					       (size_t)((next ? next : strstr(at, ">>>")) - at));

		if (n > most)
			json_object_array_del_idx(chosen, 0, json_object_array_length(chosen));
		if (n > most ||
		    (n == most && n > 0 && json_object_array_length(chosen) < CHOSEN_MAX))
			json_object_array_add(chosen, json_object_new_int(no));
		most = n > most ? n : most;
	}
	free(task);
	json_object_object_add(response, "nonce", json_object_new_string(f->nonce));
	json_object_object_add(response, "passages", chosen);
	return as_json(response);
}

/* Whether the job is answered by write_from_pages(). */
static bool writes_from_pages(const struct sim_job *c, const char *system)
{
	const char *rule = long_texts[c->language].sections_rule;

	if (strstr(c->prompt, long_texts[c->language].opening)) /* its own draft */
		return true;
	if (strstr(c->prompt, long_texts[c->language].excerpts_note))
		return strstr(system, "Markdown");
	return strstr(c->prompt, "\n[page ") && !is_report(c->prompt) &&
	       (strstr(system, rule) || strstr(c->prompt, rule));
}

/* Returns the length of the whole words at @p that no check takes for markup. */
static size_t plain_words(const char *p)
{
	size_t n = 0, n_whole = 0;

	while (n < QUOTE_BYTES_MAX) {
		if (begins_kana_or_kanji(p + n))
			n_whole = n += KANJI_BYTES;
		else if (p[n] == ' ')
			n_whole = n++;
		else if (isalnum((unsigned char)p[n]) || (n > 0 && p[n] == ',') ||
			 (n > 0 && p[n] && strchr(".'-", p[n]) && isalnum((unsigned char)p[n + 1])))
			n++;
		else
			return p[n] && strchr(".;:!?\n\xe3", p[n]) ? n : n_whole;
	}
	return n_whole;
}

struct quote {
	const char *text;
	size_t n;
	int score;
};

/* Keeps the best run of words in a line. */
static void offer_line(struct quote *best, const char *task, const char *line)
{
	for (const char *p = line + strspn(line, " "); *p && *p != '\n'; p += strspn(p, " ")) {
		const size_t n = plain_words(p);
		const int score = n < QUOTE_BYTES_MIN ? 0 : 1 + count_task_words(task, p, n);

		if (score > best->score)
			*best = (struct quote){p, n, score};
		p += n ? n : 1;
	}
}

/* The caller frees the result. */
static char *write_from_pages(const struct sim_job *c, const struct format *f)
{
	char *task = task_of(c, f, headings[c->language].task);
	char *text, id[32] = "", citation[64] = "";
	size_t n_text;
	FILE *out = open_memstream(&text, &n_text);
	struct quote best = {0};
	int n_quotes = 0, page;

	fputs(long_texts[c->language].opening, out);
	for (const char *p = c->prompt; (p = strchr(p, '\n')) && n_quotes < QUOTES_MAX;) {
		const bool ends_source = !strncmp(++p, f->nonce, NONCE_DIGITS);
		const bool is_mark = !strncmp(p, "[page ", 6) ||
				     (!strncmp(p, "[…]", 5) && !strchr(citation, ','));

		if ((ends_source || is_mark) && best.text) {
			fprintf(out, long_texts[c->language].quote, (int)best.n, best.text,
				citation);
			best = (struct quote){0};
			n_quotes++;
		}
		if (ends_source)
			*id = '\0';
		else if (!*id && !strncmp(p, "id: ", 4) &&
			 !strncmp(p - 1 - NONCE_DIGITS, f->nonce, NONCE_DIGITS) &&
			 sscanf(p, "id: %31s", id) == 1)
			snprintf(citation, sizeof citation, "[%s]", id);
		else if (is_mark && sscanf(p, "[page %d]", &page) == 1)
			snprintf(citation, sizeof citation, "[%s, p. %d]", id, page);
		else if (*id && strncmp(p, "title: ", 7))
			offer_line(&best, task, p);
	}
	fputs(long_texts[c->language].closing, out);
	fclose(out);
	free(task);
	return text;
}

#endif
