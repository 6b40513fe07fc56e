/*
 * io/kafka/option.c - three tables about librdkafka: the properties that draftmill reserves, known
 * bugs in older versions, and hints for its error messages.
 */
#include "io/kafka/option.h"

#include "base/core/array.h"
#include "client.h"
#include "login.h"

#include <strings.h>

/* Properties that the user may not override. */
static const struct {
	const char *key, *why;
} owned[] = {
	{"bootstrap.servers", "from kafka.brokers"},
	{"metadata.broker.list", "from kafka.brokers"},
	{"group.id", "from kafka.group"},
	{"group.protocol", "starting at the intake offset requires the classic protocol"},
	{"enable.auto.commit", "offsets are committed once PostgreSQL has their records"},
	{"enable.auto.offset.store", "offsets are committed once PostgreSQL has their records"},
	{"auto.commit.enable", "offsets are committed once PostgreSQL has their records"},
	{"auto.offset.reset",
	 "without an offset a partition starts at its beginning, or jobs are lost"},
	{"enable.partition.eof", "`worker --drain` needs it to find the end"},
	{"acks", "an event counts as sent when all replicas have it"},
	{"request.required.acks", "an event counts as sent when all replicas have it"},
	{"enable.idempotence", "events of a partition keep their order"},
	{"transactional.id", "the transactions are PostgreSQL's, not Kafka's"},
	{"delivery.report.only.error", "an event leaves the outbox only after its delivery report"},
	{"enabled_events", "it uses callbacks instead"},
	{"allow.auto.create.topics",
	 "a misspelled topic would be created; use `draftmill topics --create`"},
};

enum { COOPERATIVE_FIXED = 0x020a0000, SCRAM_FIXED = 0x020601ff, KERBEROS_FIXED = 0x020b00ff };
#define SCRAM_TEXT "SCRAM cannot log in to Kafka 4, which reports a wrong password"
#define SCRAM_FIX "build a newer version with scripts/build-librdkafka, or use PLAIN over TLS"
#define KERBEROS_TEXT "Kerberos cannot log in to Kafka 4.0"
#define KERBEROS_FIX "build a newer version with scripts/build-librdkafka"

static const struct kafka_bug bugs[] = {
	{"partition.assignment.strategy", "cooperative", COOPERATIVE_FIXED, true,
	 "cooperative-sticky loses all partitions when a member joins", "use range or roundrobin"},
	{"sasl.mechanisms", "SCRAM-", SCRAM_FIXED, false, SCRAM_TEXT, SCRAM_FIX},
	{"sasl.mechanism", "SCRAM-", SCRAM_FIXED, false, SCRAM_TEXT, SCRAM_FIX},
	{"sasl.mechanisms", "GSSAPI", KERBEROS_FIXED, false, KERBEROS_TEXT, KERBEROS_FIX},
	{"sasl.mechanism", "GSSAPI", KERBEROS_FIXED, false, KERBEROS_TEXT, KERBEROS_FIX},
};

const struct kafka_bug *kafka_bug_of(const struct kafka_option *option, int version)
{
	for (size_t i = 0; i < ARRAY_LEN(bugs); i++) {
		if (version < bugs[i].fixed_in && !strcmp(bugs[i].key, option->key) &&
		    strcasestr(option->value, bugs[i].part))
			return &bugs[i];
	}
	return nullptr;
}

static enum status name_option(struct err *err, const struct kafka_option *option)
{
	err_in(err, "kafka.options.%s", option->key);
	return ST_INVALID;
}

bool kafka_option_bug(const struct kafka_option *option, struct err *out)
{
	const struct kafka_bug *f = kafka_bug_of(option, rd_kafka_version());

	if (!f)
		return false;
	(void)err_set(out, ST_INVALID, "before librdkafka %d.%d.%d (this is %s) %s; %s",
		      f->fixed_in >> 24, f->fixed_in >> 16 & 0xff, f->fixed_in >> 8 & 0xff,
		      rd_kafka_version_str(), f->text, f->fix);
	(void)name_option(out, option);
	return true;
}

enum status kafka_option_check(const struct kafka_option *option, struct err *err)
{
	const struct kafka_bug *f = kafka_bug_of(option, rd_kafka_version());
	/* librdkafka accepts each of a topic's properties with this prefix too. */
	const char *key =
		option->key + (str_starts(str_c(option->key), "topic.") ? strlen("topic.") : 0);
	rd_kafka_conf_t *conf;
	char why[KAFKA_ERROR_BYTES];

	for (size_t i = 0; i < ARRAY_LEN(owned); i++) {
		if (!strcmp(owned[i].key, key)) {
			(void)err_set(err, ST_INVALID,
				      "draftmill sets it itself (%s); leave it out", owned[i].why);
			return name_option(err, option);
		}
	}
	if (f && f->is_fatal) {
		kafka_option_bug(option, err);
		return ST_INVALID;
	}
	conf = rd_kafka_conf_new();
	rd_kafka_conf_res_t result =
		rd_kafka_conf_set(conf, option->key, option->value, why, sizeof(why));
	rd_kafka_conf_destroy(conf);
	if (result == RD_KAFKA_CONF_OK)
		return ST_OK;
	const char *hint =
		strstr(why, "at build time")
			? "scripts/build-librdkafka builds a version that supports it; this is"
			: "see the documentation of";
	(void)err_set(err, ST_INVALID, "%s; %s librdkafka %s", why, hint, rd_kafka_version_str());
	return name_option(err, option);
}

/* librdkafka flags its sensitive properties internally, but has no API to query the flag. */
bool kafka_option_is_secret(const char *key)
{
	static const char *const secret[] = {
		"sasl.password",    "sasl.oauthbearer.client.secret", "ssl.key.pem",
		"ssl.key.password", "ssl.keystore.password",
	};

	for (size_t i = 0; i < ARRAY_LEN(secret); i++)
		if (!strcmp(key, secret[i]))
			return true;
	return false;
}

static int put_names(struct arena *a, const char **dump, size_t n, const char **out)
{
	for (size_t i = 0; i < n; i += 2) /* name, value */
		out[i / 2] = arena_str(a, str_c(dump[i])).p;
	rd_kafka_conf_dump_free(dump, n);
	return (int)(n / 2);
}

const char *const *kafka_option_names(struct arena *a, int *n)
{
	rd_kafka_conf_t *conf = rd_kafka_conf_new();
	rd_kafka_topic_conf_t *topic = rd_kafka_topic_conf_new();
	size_t n_conf, n_topic;
	const char **of_conf = rd_kafka_conf_dump(conf, &n_conf),
		   **of_topic = rd_kafka_topic_conf_dump(topic, &n_topic),
		   **out = arena_array(a, const char *, (n_conf + n_topic) / 2);

	*n = put_names(a, of_conf, n_conf, out);
	*n += put_names(a, of_topic, n_topic, out + *n);
	rd_kafka_conf_destroy(conf);
	rd_kafka_topic_conf_destroy(topic);
	return out;
}

#define LOGIN "fix kafka.options.sasl.username or sasl.password"
#define PROTOCOL "fix kafka.options.security.protocol, or the port in kafka.brokers"

/* librdkafka has few distinct error codes for these cases, but the messages are stable across
 * versions. The first matching row wins. */
static const struct {
	const char *part;
	int before; /* applies only before this version; 0 for all versions */
	const char *fix;
} fixes[] = {
	{"SASL mechanism SCRAM", SCRAM_FIXED,
	 LOGIN "; if both are right, this librdkafka is too old for SCRAM to Kafka 4: " SCRAM_FIX},
	{"GSSAPI authentication not supported", KERBEROS_FIXED,
	 "set kafka.options.sasl.mechanisms; for Kerberos with Kafka 4.0, " KERBEROS_FIX},
	{"SASL authentication error", 0, LOGIN},
	{"mechanism handshake failed", 0,
	 "the broker uses a different SASL mechanism; fix kafka.options.sasl.mechanisms"},
	{"require SASL", 0,
	 "the broker requires authentication; fix kafka.options.security.protocol"},
	{"certificate verify failed", 0,
	 "fix kafka.options.ssl.ca.location, or name the host as its certificate does"},
	{"SSL handshake failed", 0, "that port does not use TLS; " PROTOCOL},
	{"SSL_HANDSHAKE", 0, "that port does not use TLS; " PROTOCOL},
	{"SSL listener", 0, "that port uses TLS; " PROTOCOL},
	{"Failed to resolve", 0,
	 "fix the host in kafka.brokers, or the broker's advertised.listeners"},
	{"Topic authorization failed", 0,
	 "grant this user access to the topic with kafka-acls (see config/manual/operations.md)"},
	{"Unknown topic", 0, "create the topic with `draftmill topics --create`, or fix its name"},
	{"Message size too large", 0,
	 "raise the topic's max.message.bytes, or the broker's message.max.bytes, to 10485760; "
	 "if the record is smaller, keep kafka.options.batch.size under it"},
	{"larger than configured server segment size", 0,
	 "raise the topic's segment.bytes to 10485760 or more"},
	{"Message timed out", 0, KAFKA_UNCONFIRMED_HINT},
	{"in-sync replicas", 0,
	 "restore the brokers that are down or behind, or lower the topic's min.insync.replicas"},
	{"Connection refused", 0,
	 "start the broker, or fix the port in kafka.brokers or the broker's advertised.listeners"},
};

const char *kafka_error_hint(const char *text)
{
	if (login_has_command() && strstr(text, "SASL authentication error"))
		return "the broker rejected the token; check the identity that kafka.token_command "
		       "uses, and the system clock";
	for (size_t i = 0; i < ARRAY_LEN(fixes); i++) {
		if (strstr(text, fixes[i].part) &&
		    (!fixes[i].before || rd_kafka_version() < fixes[i].before))
			return fixes[i].fix;
	}
	return "";
}
