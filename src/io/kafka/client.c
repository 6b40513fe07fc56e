/*
 * io/kafka/client.c - configures librdkafka clients, forwards their log messages, and connects
 * their queues to the event loop.
 */
#include "client.h"

#include "base/core/array.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "login.h"

#include <sys/eventfd.h>
#include <unistd.h>

enum { WARN_INTERVAL_MS = 10000, WAKEUP_INTERVAL_MS = 500 };
enum {
	COORDINATOR_TIMEOUT_MS = 10000, /* short, because another broker may have taken over */
	ADMIN_TIMEOUT_MS_MAX = 3600000,
};
enum { SYSLOG_NOTICE = 5, SYSLOG_INFO = 6 };

static bool is_noise(const char *facility)
{
	static const char *const noise[] = {
		"BGQUEUE",     /* a client was closed while kafka.token_command ran */
		"CONFWARN",    /* an option for the other client type; both get all options */
		"FAIL",	       /* the error callback reports it too */
		"SSLCERTVRFY", /* likewise */
		"AUTOCREATE",  /* the mock, or a broker before 0.11; repeated at each refresh */
	};

	for (size_t i = 0; i < ARRAY_LEN(noise); i++)
		if (!strcmp(facility, noise[i]))
			return true;
	return false;
}

/* Runs on librdkafka's threads. */
static void on_log(const rd_kafka_t *rk, int level, const char *facility, const char *text)
{
	enum log_level ours = level <= SYSLOG_NOTICE ? LOG_WARN : LOG_INFO;

	if (level > SYSLOG_INFO || is_noise(facility))
		ours = LOG_DEBUG;
	LOG_AT(ours, "kafka_client", L_STR("client", rk ? rd_kafka_name(rk) : ""),
	       L_STR("facility", facility), L_STR("message", text));
}

static void set_all(rd_kafka_conf_t *conf, const struct kafka_option *option, int n)
{
	char why[KAFKA_ERROR_BYTES];

	for (int i = 0; i < n; i++)
		if (rd_kafka_conf_set(conf, option[i].key, option[i].value, why, sizeof(why)) !=
		    RD_KAFKA_CONF_OK)
			BUG("kafka: %s", why);
}

enum status kafka_conf(const char *brokers, const struct kafka_option *own, int n_own,
		       const struct kafka_option *option, int n_option, rd_kafka_conf_t **out,
		       struct err *err)
{
	const struct kafka_option common[] = {
		{"bootstrap.servers", brokers},	       {"client.id", "draftmill"},
		{"allow.auto.create.topics", "false"}, {"socket.nagle.disable", "true"},
		{"reconnect.backoff.max.ms", "500"},
	};
	const struct kafka_option with_token[] = {
		{"security.protocol", "sasl_ssl"},
		{"sasl.mechanisms", "OAUTHBEARER"},
	};

	if (login_first_token(err) != ST_OK)
		return ST_DOWN;
	for (int i = 0; i < n_option; i++)
		if (kafka_option_check(&option[i], err) != ST_OK)
			return ST_INVALID;
	rd_kafka_conf_t *conf = rd_kafka_conf_new();

	rd_kafka_conf_set_log_cb(conf, on_log);
	set_all(conf, common, ARRAY_LEN(common));
	if (login_has_command())
		set_all(conf, with_token, ARRAY_LEN(with_token));
	set_all(conf, own, n_own);
	set_all(conf, option, n_option);
	*out = conf;
	return ST_OK;
}

bool kafka_topic(struct str topic, char text[TOPIC_NAME_BYTES])
{
	if (topic.n >= TOPIC_NAME_BYTES)
		return false;
	memcpy(text, topic.p, topic.n);
	text[topic.n] = '\0';
	return true;
}

void kafka_clear(rd_kafka_topic_partition_list_t *list)
{
	while (list->cnt)
		rd_kafka_topic_partition_list_del_by_idx(list, list->cnt - 1);
}

void kafka_request_offsets(rd_kafka_t *rk, const char *group, int32_t coordinator,
			   const rd_kafka_topic_partition_list_t *partitions,
			   rd_kafka_queue_t *answers)
{
	const bool is_direct = coordinator != UNKNOWN_BROKER;
	const int timeout_ms = is_direct ? COORDINATOR_TIMEOUT_MS : ADMIN_TIMEOUT_MS_MAX;
	rd_kafka_ListConsumerGroupOffsets_t *of =
		rd_kafka_ListConsumerGroupOffsets_new(group, partitions);
	rd_kafka_AdminOptions_t *options =
		rd_kafka_AdminOptions_new(rk, RD_KAFKA_ADMIN_OP_LISTCONSUMERGROUPOFFSETS);
	char why[KAFKA_ERROR_BYTES];

	if (rd_kafka_AdminOptions_set_request_timeout(options, timeout_ms, why, sizeof(why)) ||
	    (is_direct && rd_kafka_AdminOptions_set_broker(options, coordinator, why, sizeof(why))))
		BUG("kafka: %s", why);
	rd_kafka_ListConsumerGroupOffsets(rk, &of, 1, options, answers);
	rd_kafka_AdminOptions_destroy(options);
	rd_kafka_ListConsumerGroupOffsets_destroy(of);
}

const rd_kafka_topic_partition_list_t *kafka_committed_offsets(rd_kafka_event_t *answer)
{
	size_t n_groups;
	const rd_kafka_group_result_t **group = rd_kafka_ListConsumerGroupOffsets_result_groups(
		rd_kafka_event_ListConsumerGroupOffsets_result(answer), &n_groups);

	return rd_kafka_group_result_partitions(group[0]);
}

void kafka_warn(struct kafka_log_throttle *t, const rd_kafka_t *rk, rd_kafka_resp_err_t code,
		const char *text)
{
	int64_t now_ms = clock_mono_ms();
	size_t i = (unsigned)code % KAFKA_THROTTLED_CODES;

	if (t->last[i].code == code && now_ms - t->last[i].logged_ms < WARN_INTERVAL_MS)
		return;
	t->last[i].code = code;
	t->last[i].logged_ms = now_ms;
	log_warn("kafka_error", L_STR("client", rd_kafka_name(rk)),
		 L_STR("code", rd_kafka_err2name(code)), L_STR("message", text),
		 L_STR("hint", kafka_error_hint(text)));
}

void kafka_warn_code(struct kafka_log_throttle *t, const rd_kafka_t *rk, rd_kafka_resp_err_t code)
{
	if (code)
		kafka_warn(t, rk, code, rd_kafka_err2str(code));
}

static void on_signal(void *owner, int events)
{
	struct wakeup *w = owner;
	uint64_t n;

	if (read(w->fd, &n, sizeof(n)) == sizeof(n))
		w->fn(w->owner);
}

static void on_timer(void *owner)
{
	struct wakeup *w = owner;
	w->fn(w->owner);
}

void wakeup_open(struct wakeup *w, struct reactor *r, reactor_fn *fn, void *owner)
{
	w->fn = fn;
	w->owner = owner;
	w->fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (w->fd < 0)
		BUG("eventfd: %m");
	w->watch = watch_new(r, w->fd, on_signal, w);
	watch_set(w->watch, WATCH_READ);
	w->timer = timer_new(r, on_timer, w);
	/* Fire immediately, because events queued before wakeup_attach() send no signal. */
	timer_start(w->timer, 1, WAKEUP_INTERVAL_MS);
}

void wakeup_attach(struct wakeup *w, rd_kafka_queue_t *queue)
{
	static const uint64_t one = 1;
	rd_kafka_queue_io_event_enable(queue, w->fd, &one, sizeof(one));
}

void wakeup_destroy_queue(rd_kafka_queue_t *queue)
{
	if (!queue)
		return;
	rd_kafka_queue_io_event_enable(queue, -1, nullptr, 0);
	rd_kafka_queue_destroy(queue);
}

void wakeup_close(struct wakeup *w)
{
	watch_close(w->watch);
	timer_close(w->timer);
	close(w->fd);
}

void consumer_library(struct buf *out)
{
	buf_printf(out, "librdkafka %s", rd_kafka_version_str());
}
