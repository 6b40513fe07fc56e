/*
 * worker/watch/metrics.c - keeps each metric as an array of integers, with one series for each
 * combination of label values, and writes them as text.
 */
#include "worker/watch/metrics.h"

#include "base/core/array.h"
#include "base/core/memory.h"
#include "core/loop/stop_reason.h"
#include "core/record/decision.h"

/* The kinds of labels. The outcome follows from the stop reason, so the two are one dimension.
 * So are a mapping and its topic. */
enum dimension {
	NONE,
	VERSION,
	PART,
	RESULT,
	OUTCOME_AND_STOP_REASON,
	MODEL,
	ROLE,
	CLASS,
	KIND,
	SEVERITY,
	REASON,
	CAP,
	STAGE,
	TOPIC,
	MAPPED_TOPIC_AND_MAPPING,
	PARTITION,
	N_DIMENSIONS
};

#define X(name, ...) #name,
static const char *const parts[] = {READY_PARTS(X)}, *const stages[] = {STAGES(X)};
#undef X
static const char *const versions[] = {DRAFTMILL_VERSION};
static const char *const severities[] = {"1", "2", "3", "4", "5"};
/* These follow enum settled, enum token_kind and enum cap_kind. */
static const char *const results[] = {"job",	  "duplicate", "dead_letter",
				      "decision", "skipped",   "canceled"};
static const char *const kinds[] = {"input", "cached", "output"};
static const char *const caps[] = {"budget", "day"};

#define VALUES(array) (array), ARRAY_LEN(array)
static const struct label {
	const char *name;
	const char *const *value;
	int n;
} labels[N_DIMENSIONS] = {
	[NONE] = {nullptr, nullptr, 1},
	[VERSION] = {"version", VALUES(versions)},
	[PART] = {"part", VALUES(parts)},
	[RESULT] = {"result", VALUES(results)},
	[OUTCOME_AND_STOP_REASON] = {"stop_reason", stop_reason_names, N_STOP_REASONS},
	[MODEL] = {"model", nullptr, 0}, /* filled by metrics_model() */
	[ROLE] = {"role", &stages[STAGE_generator], ROLE_NONE},
	[CLASS] = {"class", response_class_names, N_RESPONSE_CLASSES},
	[KIND] = {"kind", VALUES(kinds)},
	[SEVERITY] = {"severity", VALUES(severities)},
	[REASON] = {"reason", review_end_names, N_REVIEW_ENDS},
	[CAP] = {"cap", VALUES(caps)},
	[STAGE] = {"stage", VALUES(stages)},
	[TOPIC] = {"topic", nullptr, 0}, /* filled from the settings */
	[MAPPED_TOPIC_AND_MAPPING] = {"mapping", nullptr, 0},
	[PARTITION] = {"partition", nullptr, METRIC_PARTITIONS},
};

#define UNPACK(...) {__VA_ARGS__}
#define X(name, type, scale, labels, help) {#name, #type, help, scale, UNPACK labels},
static const struct family {
	const char *name, *type, *help;
	int64_t scale;
	enum dimension dimension[METRIC_LABELS]; /* the unused ones are NONE */
} families[] = {METRICS(X)};
#undef X

/* The bucket bounds of all histograms, in milliseconds. They are denser in the range of
 * LLM latencies, so that an alert can detect whether a p95 has doubled. */
static const int64_t bounds[] = {1,	2,     5,     10,    20,    50,	   100,	   200,
				 500,	700,   1000,  1500,  2000,  3000,  5000,   7000,
				 10000, 15000, 20000, 30000, 50000, 70000, 100000, 200000};
/* A histogram has a cell for each bound, one for the larger values, and one for the sum. */
enum { N_BOUNDS = ARRAY_LEN(bounds), SUM_CELL = N_BOUNDS + 1, N_CELLS };

enum { NAMES_MAX = 201 };

struct metrics {
	struct label label[N_DIMENSIONS];
	const struct mapping *mapping;
	char *model[NAMES_MAX]; /* the first is "" and stands for no model */
	/* The series of each metric. The last label varies fastest. A series is one cell, or
	 * N_CELLS for a histogram. */
	int64_t *cell[N_METRICS];
};

static bool is_histogram(const struct family *f)
{
	return strcmp(f->type, "histogram") == 0;
}

/* Returns the number of combinations of the labels from the @k-th on. */
static int n_series(const struct metrics *m, const struct family *f, int k)
{
	int n = 1;

	for (; k < METRIC_LABELS; k++)
		n *= m->label[f->dimension[k]].n;
	return n;
}

/* ---- counting ---- */

struct metrics *metrics_new(const struct settings *settings)
{
	struct metrics *m = mem_new(struct metrics);

	memcpy(m->label, labels, sizeof(labels));
	m->label[TOPIC].value = settings->job_topic;
	m->label[TOPIC].n = settings->n_job_topic + settings->n_mapped_topic;
	m->label[MAPPED_TOPIC_AND_MAPPING].n = settings->n_mapping;
	m->mapping = settings->mapping;
	m->label[MODEL].value = (const char *const *)m->model;
	/* Allocate for all models. The model is always the first label, so a new one moves no
	 * series. */
	m->label[MODEL].n = NAMES_MAX;
	for (int i = 0; i < N_METRICS; i++) {
		const size_t n = (size_t)n_series(m, &families[i], 0);

		m->cell[i] = mem_must(
			calloc(n, sizeof(int64_t) * (is_histogram(&families[i]) ? N_CELLS : 1)));
	}
	m->label[MODEL].n = 0;
	(void)metrics_model(m, &(struct model){.name = STR("")});
	metrics_set(m, build_info, 1, 0);
	for (int i = 0; i < settings->n_model; i++)
		if (settings->model[i].retirement_ms)
			metrics_set(m, model_retirement_seconds, settings->model[i].retirement_ms,
				    metrics_model(m, &settings->model[i]));
	return m;
}

void metrics_free(struct metrics *m)
{
	for (int i = 0; m && i < N_METRICS; i++)
		free(m->cell[i]);
	for (int i = 0; m && i < m->label[MODEL].n; i++)
		free(m->model[i]);
	free(m);
}

int metrics_model(struct metrics *m, const struct model *model)
{
	int *n;

	if (!m || !model)
		return 0;
	n = &m->label[MODEL].n;
	for (int i = 0; i < *n; i++)
		if (str_is(model->name, m->model[i]))
			return i;
	if (*n == NAMES_MAX)
		return 0;
	m->model[*n] = mem_must(strndup(model->name.p, model->name.n));
	return (*n)++;
}

static int64_t *cell_at(struct metrics *m, enum metric metric, const int *label)
{
	const struct family *f = &families[metric];
	int series = 0;

	for (int k = 0; k < METRIC_LABELS; k++) {
		const int n = m->label[f->dimension[k]].n;

		if (label[k] < 0 || label[k] >= n)
			BUG("%s has no value %d of label %d", f->name, label[k], k);
		series = series * n + label[k];
	}
	return &m->cell[metric][series * (is_histogram(f) ? N_CELLS : 1)];
}

void metrics_add_at(struct metrics *m, enum metric metric, int64_t n, const int *label)
{
	if (m)
		*cell_at(m, metric, label) += n;
}

void metrics_set_at(struct metrics *m, enum metric metric, int64_t n, const int *label)
{
	*cell_at(m, metric, label) = n;
}

void metrics_observe_at(struct metrics *m, enum metric metric, int64_t n, const int *label)
{
	int64_t *cell;
	int i = 0;

	if (!m)
		return;
	cell = cell_at(m, metric, label);
	while (i < N_BOUNDS && n > bounds[i])
		i++;
	cell[i]++;
	cell[SUM_CELL] += n;
}

/* ---- rendering ---- */

static void put_label(struct buf *b, char before, const char *name, const char *value)
{
	buf_putc(b, before);
	buf_puts(b, name);
	buf_puts(b, "=\"");
	for (; *value; value++) {
		if (*value == '"' || *value == '\\')
			buf_putc(b, '\\');
		buf_putc(b, *value); /* the settings allow no newline */
	}
	buf_putc(b, '"');
}

enum { LE_NONE = -1, LE_INF = N_BOUNDS }; /* any other value is the index of a bound */

static void put_name(struct buf *b, const struct metrics *m, const struct family *f,
		     const char *suffix, int series, int le)
{
	char before = '{';

	buf_printf(b, "draftmill_%s%s", f->name, suffix);
	for (int k = 0; k < METRIC_LABELS && f->dimension[k] != NONE; k++) {
		const enum dimension d = f->dimension[k];
		const struct label *l = &m->label[d];
		const int i = series / n_series(m, f, k + 1) % l->n;

		if (d == OUTCOME_AND_STOP_REASON) {
			put_label(b, before, "outcome",
				  outcome_names[stop_reason_outcome((enum stop_reason)i)]);
			before = ',';
		}
		if (d == PARTITION) {
			buf_printf(b, "%c%s=\"%d\"", before, l->name, i);
		} else if (d == MAPPED_TOPIC_AND_MAPPING) {
			put_label(b, before, "mapped_topic", m->mapping[i].topic);
			put_label(b, ',', l->name, m->mapping[i].name.p);
		} else {
			put_label(b, before, l->name, l->value[i]);
		}
		before = ',';
	}
	if (le == LE_INF)
		put_label(b, before, "le", "+Inf");
	else if (le >= 0) {
		buf_printf(b, "%cle=\"", before);
		buf_decimal(b, bounds[le], f->scale);
		buf_putc(b, '"');
	}
	buf_puts(b, before == ',' || le >= 0 ? "} " : " ");
}

static void put_sample(struct buf *b, const struct metrics *m, const struct family *f, int series,
		       int64_t n)
{
	put_name(b, m, f, "", series, LE_NONE);
	buf_decimal(b, n, f->scale);
	buf_putc(b, '\n');
}

static void put_histogram(struct buf *b, const struct metrics *m, const struct family *f,
			  int series, const int64_t *cell)
{
	int64_t n = 0;

	for (int i = 0; i <= N_BOUNDS; i++) {
		n += cell[i];
		put_name(b, m, f, "_bucket", series, i);
		buf_printf(b, "%lld\n", (long long)n);
	}
	put_name(b, m, f, "_sum", series, LE_NONE);
	buf_decimal(b, cell[SUM_CELL], f->scale);
	buf_putc(b, '\n');
	put_name(b, m, f, "_count", series, LE_NONE);
	buf_printf(b, "%lld\n", (long long)n);
}

void metrics_render(const struct metrics *m, struct buf *out)
{
	for (int i = 0; i < N_METRICS; i++) {
		const struct family *f = &families[i];
		const int64_t *cell = m->cell[i];

		buf_printf(out, "# HELP draftmill_%s %s\n# TYPE draftmill_%s %s\n", f->name,
			   f->help, f->name, f->type);
		for (int series = 0; series < n_series(m, f, 0); series++) {
			if (is_histogram(f))
				put_histogram(out, m, f, series, &cell[series * N_CELLS]);
			else if (cell[series] || f->dimension[1] == NONE)
				put_sample(out, m, f, series, cell[series]);
		}
	}
}
