/*
 * io/otlp/config.c - reads the variables OTEL_*, and applies the sampler that they name.
 */
#include "io/otlp/config.h"

#include "base/core/array.h"
#include "base/json/json.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

enum { TIMEOUT_MS = 10000, DELAY_MS = 200, QUEUE_SPANS = 16384 };
enum { RANDOM_BYTES = 7 }; /* at the end of a trace ID */

#define HEADER_NAME "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789!#$%&'*+-.^_`|~"

struct reader {
	struct arena *a;
	struct diagnostics *problems;
};

struct env_var {
	const char *name;
	const char *value; /* NULL if it is unset or empty */
};

struct pair {
	struct str key, value;
};

/* ---- values ---- */

static struct env_var variable(const char *name)
{
	const char *value = getenv(name);

	return (struct env_var){name, value && *value ? value : nullptr};
}

/* The variable for traces takes precedence over the one for all signals. */
static struct env_var exporter_variable(struct reader *r, const char *suffix)
{
	const struct env_var own =
		variable(arena_printf(r->a, "OTEL_EXPORTER_OTLP_TRACES_%s", suffix).p);

	return own.value ? own : variable(arena_printf(r->a, "OTEL_EXPORTER_OTLP_%s", suffix).p);
}

static bool is(struct env_var v, const char *word)
{
	return v.value && strcasecmp(v.value, word) == 0;
}

/* Reports the problem, and returns false. */
static bool refuse(struct reader *r, struct env_var v, const char *problem)
{
	diagnostics_add(r->problems, v.name, "%s", problem);
	return false;
}

static int64_t read_number(struct reader *r, struct env_var v, int64_t otherwise)
{
	int64_t n;

	if (!v.value)
		return otherwise;
	if (str_to_int(str_c(v.value), 1, INT32_MAX, &n))
		return n;
	refuse(r, v, "is ignored; set it to a positive integer");
	return otherwise;
}

/* Trims and percent-decodes a text. The result is absent if it has a control character. */
static struct str decode(struct arena *a, struct str encoded)
{
	const struct str text = str_trim(encoded);
	char *plain = arena_alloc(a, text.n + 1);
	size_t n = 0;

	for (size_t i = 0; i < text.n; i++) {
		uint8_t byte = (uint8_t)text.p[i];

		if (byte == '%' && hex_read(str_sub(text, i + 1, 2), &byte, 1))
			i += 2;
		if (iscntrl(byte))
			return str_c(nullptr);
		plain[n++] = (char)byte;
	}
	return (struct str){plain, n};
}

/* Parses "KEY=VALUE,KEY=VALUE". Returns the number of pairs, or -1 if one is invalid. */
static int read_pairs(struct arena *a, struct env_var v, struct pair **out)
{
	struct str rest = str_c(v.value), item, key;
	int n = 0;

	*out = arena_array(a, struct pair, str_count(rest, ',') + 1);
	while (str_part(&rest, ",", &item)) {
		if (!str_trim(item).n)
			continue;
		if (!str_part(&item, "=", &key) || !item.p)
			return -1;
		const struct pair pair = {decode(a, key), decode(a, item)};

		if (!pair.key.n || !pair.value.p)
			return -1;
		(*out)[n++] = pair;
	}
	return n;
}

/* ---- the settings ---- */

static bool read_url(struct reader *r, struct env_var v, struct endpoint *endpoint)
{
	const char *path = str_ends(str_c(v.value), STR_OF("/")) ? "v1/traces" : "/v1/traces";
	const bool is_complete = strstr(v.name, "_TRACES_");

	endpoint->url = arena_printf(r->a, "%s%s", v.value, is_complete ? "" : path).p;
	return endpoint_check(endpoint, nullptr) == ST_OK ||
	       refuse(r, v, "is invalid, so no traces are exported; write http://HOST:4318");
}

static bool read_protocol(struct reader *r)
{
	const struct env_var exporter = variable("OTEL_TRACES_EXPORTER");
	const struct env_var protocol = exporter_variable(r, "PROTOCOL");

	if (exporter.value && !strcasestr(exporter.value, "otlp"))
		return refuse(r, exporter, "is not supported; set it to otlp or none");
	return !protocol.value || is(protocol, "http/json") || is(protocol, "http/protobuf") ||
	       refuse(r, protocol,
		      "grpc and other protocols are not supported, so no traces are exported; set "
		      "it to http/protobuf, and use the receiver's HTTP port, usually 4318");
}

static bool read_headers(struct reader *r, struct otlp_config *c)
{
	const struct env_var v = exporter_variable(r, "HEADERS");
	struct pair *pair;
	const int n = read_pairs(r->a, v, &pair);
	const char **header = arena_array(r->a, const char *, n + 2);
	bool is_valid = n >= 0;

	for (int i = 0; i < n; i++) {
		is_valid &= str_only(pair[i].key, HEADER_NAME);
		header[i] = arena_printf(r->a, "%s: %s", pair[i].key.p, pair[i].value.p).p;
	}
	if (!is_valid)
		return refuse(r, v,
			      "is invalid, so no traces are exported; write NAME=VALUE,NAME=VALUE");
	if (c->is_gzip)
		header[n] = "Content-Encoding: gzip";
	c->endpoint.header = header;
	return true;
}

static void put_attribute(struct json_out *o, struct str key, struct str value)
{
	json_open(o, nullptr, '{');
	json_put_str(o, "key", key);
	json_open(o, "value", '{');
	json_put_str(o, "stringValue", value);
	json_close(o, '}');
	json_close(o, '}');
}

static struct str read_resource(struct reader *r)
{
	const struct env_var v = variable("OTEL_RESOURCE_ATTRIBUTES");
	const struct str service = str_c(variable("OTEL_SERVICE_NAME").value);
	struct str name = STR("draftmill"), version = STR(DRAFTMILL_VERSION);
	struct buf json = BUF(INT32_MAX); /* the size of the variable bounds it */
	struct json_out o = {.buf = &json};
	struct pair *pair;
	const int n = read_pairs(r->a, v, &pair);

	if (n < 0)
		refuse(r, v, "is ignored; write KEY=VALUE,KEY=VALUE");
	json_open(&o, nullptr, '[');
	for (int i = 0; i < n; i++) {
		if (str_is(pair[i].key, "service.name"))
			name = pair[i].value;
		else if (str_is(pair[i].key, "service.version"))
			version = pair[i].value;
		else
			put_attribute(&o, pair[i].key, pair[i].value);
	}
	put_attribute(&o, STR_OF("service.name"), service.p ? service : name);
	put_attribute(&o, STR_OF("service.version"), version);
	json_close(&o, ']');
	return arena_take(r->a, &json);
}

static double read_ratio(struct reader *r)
{
	const struct env_var v = variable("OTEL_TRACES_SAMPLER_ARG");
	char *end;
	const double ratio = strtod(v.value ? v.value : "1", &end);

	if (!*end && ratio >= 0 && ratio <= 1)
		return ratio;
	refuse(r, v, "is ignored; set it to a number from 0 to 1");
	return 1;
}

static void read_sampler(struct reader *r, struct otlp_config *c)
{
	static const struct str prefix = STR("parentbased_");
	struct env_var v = variable("OTEL_TRACES_SAMPLER");

	c->sample_ratio = 1;
	c->follows_parent = !v.value || strncasecmp(v.value, prefix.p, prefix.n) == 0;
	if (!v.value)
		return;
	if (c->follows_parent)
		v.value += prefix.n;
	if (is(v, "always_off")) {
		c->sample_ratio = 0;
	} else if (is(v, "traceidratio")) {
		c->sample_ratio = read_ratio(r);
	} else if (!is(v, "always_on")) {
		c->follows_parent = true;
		refuse(r, v,
		       "is ignored; set it to always_on, always_off or traceidratio, with or "
		       "without parentbased_ in front");
	}
}

static bool is_turned_off(void)
{
	return is(variable("OTEL_SDK_DISABLED"), "true") ||
	       is(variable("OTEL_TRACES_EXPORTER"), "none");
}

const struct otlp_config *otlp_config_read(struct arena *a, struct diagnostics *problems)
{
	struct reader r = {a, problems};
	const struct env_var url = exporter_variable(&r, "ENDPOINT");
	const struct env_var compression = exporter_variable(&r, "COMPRESSION");
	struct otlp_config *c = arena_alloc(a, sizeof(*c));

	if (!url.value || is_turned_off())
		return nullptr;
	c->is_gzip = is(compression, "gzip");
	if (compression.value && !c->is_gzip && !is(compression, "none"))
		refuse(&r, compression, "is ignored; set it to gzip or none");
	c->timeout_ms = read_number(&r, exporter_variable(&r, "TIMEOUT"), TIMEOUT_MS);
	c->delay_ms = read_number(&r, variable("OTEL_BSP_SCHEDULE_DELAY"), DELAY_MS);
	c->queue_spans = read_number(&r, variable("OTEL_BSP_MAX_QUEUE_SIZE"), QUEUE_SPANS);
	c->is_json = is(exporter_variable(&r, "PROTOCOL"), "http/json");
	c->endpoint.content_type = c->is_json ? "application/json" : "application/x-protobuf";
	c->resource = read_resource(&r);
	c->endpoint.ca_file = exporter_variable(&r, "CERTIFICATE").value;
	read_sampler(&r, c);
	if (!read_protocol(&r) || !read_url(&r, url, &c->endpoint) || !read_headers(&r, c))
		return nullptr;
	return c;
}

static bool is_ignored(const char *entry)
{
	static const char *const expected[] = {
		/* This file reads these. */
		"OTEL_EXPORTER_OTLP_?(TRACES_)@(ENDPOINT|HEADERS|PROTOCOL)=*",
		"OTEL_EXPORTER_OTLP_?(TRACES_)@(TIMEOUT|COMPRESSION|CERTIFICATE)=*",
		"OTEL_TRACES_@(EXPORTER|SAMPLER|SAMPLER_ARG)=*",
		"OTEL_BSP_@(SCHEDULE_DELAY|MAX_QUEUE_SIZE)=*",
		"OTEL_@(SDK_DISABLED|SERVICE_NAME|RESOURCE_ATTRIBUTES)=*",
		/* These ask for what happens anyway. */
		"OTEL_@(METRICS|LOGS)_EXPORTER=none",
		"OTEL_PROPAGATORS=tracecontext",
		/* Kubernetes sets these for a service with a name like otel-collector. */
		"OTEL_?(*_)@(SERVICE_HOST=|SERVICE_PORT|PORT=???://|PORT_[0-9])*",
	};
	const char *equals = strchr(entry, '=');

	if (!str_starts(str_c(entry), "OTEL_") || !equals || !equals[1])
		return false;
	for (size_t i = 0; i < ARRAY_LEN(expected); i++)
		if (fnmatch(expected[i], entry, FNM_EXTMATCH) == 0)
			return false;
	return true;
}

void otlp_config_note_ignored(struct diagnostics *notes)
{
	if (is_turned_off())
		return;
	for (char **entry = environ; *entry; entry++)
		if (is_ignored(*entry))
			diagnostics_add(notes, nullptr,
					"%.*s: is ignored; see Traces in monitoring.md",
					(int)strcspn(*entry, "="), *entry);
}

/* ---- sampling ---- */

/* Follows OpenTelemetry's probability sampling, so services with the same ratio agree. */
bool otlp_samples(const struct otlp_config *c, struct str trace_id, struct str traceparent)
{
	uint8_t flags, bytes[RANDOM_BYTES];
	double randomness = 0; /* from 0 to 1 */

	if (c->follows_parent && traceparent.p)
		return hex_read(str_sub(traceparent, traceparent.n - 2, 2), &flags, 1) && flags & 1;
	if (!hex_read(str_sub(trace_id, trace_id.n - 2 * sizeof(bytes), trace_id.n), bytes,
		      sizeof(bytes)))
		return false;
	for (int i = RANDOM_BYTES; i-- > 0;)
		randomness = (randomness + bytes[i]) / (UINT8_MAX + 1);
	return c->sample_ratio > 0 && randomness >= 1 - c->sample_ratio;
}
