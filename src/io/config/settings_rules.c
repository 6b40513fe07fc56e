/*
 * io/config/settings_rules.c - validates that the models, topics and mappings of the settings are
 * consistent with each other.
 */
#include "io/config/settings_types.h"

#include "base/text/domain.h"
#include "base/text/suggest.h"
#include "io/config/model.h"
#include "io/llm/api/api.h"

#include <arpa/inet.h>
#include <fnmatch.h>

static void check_model(struct field_reader *r, const struct settings *s, const struct model *model,
			const struct node *node)
{
	const struct model *fallback = settings_model(s, model->fallback);
	struct suggest meant = {.wanted = model->provider};

	if (model->fallback.p && model->tier != TIER_FLEX)
		field_reject(r, node, "fallback",
			     "only a model with `tier: flex` falls back; leave it out");
	else if (model->fallback.p && (!fallback || fallback->tier == TIER_FLEX))
		field_reject(r, node, "fallback", "expected a model whose tier is not flex");

	if (model->batch_id.p && !model->batch_api)
		field_reject(r, node, "batch_id", "has no effect without `batch_api: true`");

	if (!model->provider.n || settings_provider(s, model->provider))
		return;
	for (int i = 0; i < s->n_provider; i++)
		suggest_offer(&meant, s->provider[i].name);
	field_reject(r, node, "provider", "there is no provider \"%.*s\"; %s%.*s",
		     STR_ARG(model->provider),
		     meant.best.p ? "did you mean " : "name one of `providers`",
		     STR_ARG(meant.best));
}

void settings_check_models(struct field_reader *r, const struct node *root,
			   const struct settings *s)
{
	for (int i = 0; i < s->n_model; i++)
		check_model(r, s, &s->model[i], node_item(node_get(root, STR_OF("models")), i));
}

/* OpenAI's regional hosts charge more for every call, and their responses do not say so. The
 * surcharge goes into the prices, so that estimates, reservations and charges all include it. */
static void add_regional_surcharge(struct arena *a, const struct provider *provider,
				   struct model *model)
{
	enum { DEFAULT_PERCENT = 110 };
	static const char regional_url[] = "https://[a-z][a-z].api.openai.com[:/]*";
	const char *url = provider ? provider->base_url : nullptr;
	const int64_t percent = model->us_price_percent ? model->us_price_percent : DEFAULT_PERCENT;

	if (model->api != llm_api_named(STR_OF("openai")))
		return;
	model->us_price_percent = 0; /* Otherwise each reservation would add it again. */
	if (url && fnmatch(regional_url, url, FNM_CASEFOLD) == 0)
		model_raise_prices(a, model, percent);
}

/* A vendor's account may log requests by default, where no erasure reaches them, and may default to
 * a costlier service tier. Other servers may reject the members that prevent both. */
void settings_complete_models(struct settings *s)
{
	struct model *model = arena_array(s->arena, struct model, s->n_model);

	for (int i = 0; i < s->n_model; i++) {
		const struct provider *provider = settings_provider(s, s->model[i].provider);
		const bool is_at_vendor = provider && provider_is_vendor(provider, s->model[i].api);

		model[i] = s->model[i];
		model[i].may_be_logged = is_at_vendor && model[i].api->has_store;
		model[i].names_standard_tier = is_at_vendor && model[i].tier != TIER_ACCOUNT;
		add_regional_surcharge(s->arena, provider, &model[i]);
	}
	s->model = model;
}

/* The shipped settings of 0.6 and earlier name drafting-anthropic, and a user's copy of them may
 * lack that model. Only `draftmill judge` needs it, so the other commands accept such a file. */
static void check_judge(struct field_reader *r, const struct settings *s, const struct node *root)
{
	struct suggest meant = {.wanted = s->judge_model};

	if (!s->judge_model.n || str_is(s->judge_model, "drafting-anthropic") ||
	    settings_model(s, s->judge_model))
		return;
	for (int i = 0; i < s->n_model; i++)
		suggest_offer(&meant, s->model[i].name);
	field_reject(r, root, "judge.model", "there is no model \"%.*s\"; %s%.*s",
		     STR_ARG(s->judge_model),
		     meant.best.p ? "did you mean " : "name one of `models`", STR_ARG(meant.best));
}

static void check_topic_name(struct field_reader *r, const struct node *root, const char *key,
			     const char *name)
{
	static const char legal[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

	if (name[strspn(name, legal)])
		field_reject(r, root, key, "invalid topic name; use only a-z A-Z 0-9 . _ -");
}

/* A worker that consumed its own dead letters would dead-letter them again, forever. */
static void check_topics(struct field_reader *r, const struct settings *s, const struct node *root)
{
	int n_topic;
	const struct topic_need *topic = topics_needed(settings_topics(s), &n_topic);

	/* The job topics come first, and the decisions topic comes last. */
	for (int i = 0; i < s->n_job_topic; i++) {
		const char *why = "is written by the workers themselves; leave it out, and send "
				  "what is to be read again to a topic of jobs";
		int same = i + 1;

		while (same < n_topic &&
		       (topic[same].is_mapped || strcmp(topic[i].name, topic[same].name) != 0))
			same++;
		if (same < s->n_job_topic)
			why = "is listed twice; remove one";
		else if (same == n_topic - 1)
			why = "is the topic of decisions; leave it out";
		if (same < n_topic)
			field_reject(r, root, "kafka.job_topics", "%s %s", topic[i].name, why);
	}
}

/* Two mappings with one source would take each other's ids for duplicates. */
static void check_mapping(struct field_reader *r, const struct settings *s,
			  const struct mapping *mapping, const struct node *node)
{
	int n_own;
	const struct topic_need *topic = topics_needed(settings_topics(s), &n_own);

	check_topic_name(r, node, "topic", mapping->topic);
	for (int i = 0; i < n_own; i++)
		if (!topic[i].is_mapped && strcmp(topic[i].name, mapping->topic) == 0)
			field_reject(r, node, "topic",
				     "%s is one of draftmill's own topics; name the topic of your "
				     "events",
				     mapping->topic);
	for (const struct mapping *other = s->mapping; other < mapping; other++) {
		if (str_eq(other->source, mapping->source))
			field_reject(
				r, node, "source",
				"the mapping %s has it too, so their ids would collide; choose "
				"another",
				other->name.p);
	}
}

void settings_check_rules(struct field_reader *r, const struct node *root, const struct settings *s)
{
	const struct node *mappings = node_get(node_get(root, STR_OF("kafka")), STR_OF("mappings"));

	check_judge(r, s, root);
	check_topic_name(r, root, "kafka.topic_prefix", s->kafka_topic_prefix);
	for (int i = 0; i < s->n_job_topic; i++)
		check_topic_name(r, root, "kafka.job_topics",
				 s->job_topic[i] + strlen(s->kafka_topic_prefix));
	check_topics(r, s, root);
	for (int i = 0; i < s->n_mapping; i++)
		check_mapping(r, s, &s->mapping[i], node_item(mappings, i));
}

/* Splits HOST or HOST:PORT. *port is absent if there is none. */
static bool read_relay(struct str rest, struct str *host, struct str *port)
{
	const bool is_ipv6 = str_starts(rest, "[");
	const int64_t end = str_find(rest, is_ipv6 ? STR_OF("]") : STR_OF(":"), 0);
	int64_t unused;

	*host = str_sub(rest, 0, end < 0 ? rest.n : (size_t)end + is_ipv6);
	*port = host->n < rest.n ? str_sub(rest, host->n + 1, rest.n) : str_c(nullptr);
	return host->n && !str_has_any(*host, "@/?#% \t\r\n") &&
	       (!port->p || (rest.p[host->n] == ':' && str_to_int(*port, 1, 65535, &unused)));
}

/* Returns a domain in ASCII, or an address literal (RFC 5321, section 4.1.3), or else NULL. */
static const char *read_helo_name(struct arena *a, struct str name)
{
	if (!str_starts(name, "[") || !str_ends(name, STR_OF("]")))
		return domain_to_ascii(a, name).p;

	const bool is_ipv6 = str_starts(name, "[IPv6:");
	const size_t start = strlen(is_ipv6 ? "[IPv6:" : "[");
	const char *address = arena_str(a, str_sub(name, start, name.n - start - 1)).p;
	struct in6_addr unused;

	return inet_pton(is_ipv6 ? AF_INET6 : AF_INET, address, &unused) == 1 ? name.p : nullptr;
}

void settings_complete_smtp(struct field_reader *r, const struct node *root,
			    struct smtp_settings *smtp)
{
	const bool has_tls_key = node_get(node_get(root, STR_OF("smtp")), STR_OF("tls"));
	const struct str url = str_c(smtp->url);
	const bool is_implicit = str_starts(url, "smtps://");
	const size_t n_scheme = strlen(is_implicit ? "smtps://" : "smtp://");
	struct str host, port;

	for (int i = 0; i < smtp->n_test_domain; i++)
		if (!(smtp->test_domain[i] = domain_to_ascii(r->a, str_c(smtp->test_domain[i])).p))
			field_reject(r, root, "smtp.test_domains",
				     "expected domains such as example.com, without @ or *");
	if (smtp->helo_name && !(smtp->helo_name = read_helo_name(r->a, str_c(smtp->helo_name))))
		field_reject(r, root, "smtp.helo_name",
			     "expected a name such as mail.example.com, or an address such as "
			     "\"[192.0.2.1]\" or \"[IPv6:2001:db8::1]\"");
	if (!smtp->url)
		return;
	if ((!is_implicit && !str_starts(url, "smtp://")) ||
	    !read_relay(str_sub(url, n_scheme, url.n), &host, &port)) {
		field_reject(r, root, "smtp.url",
			     "expected smtp://HOST:PORT or smtps://HOST:PORT; a login belongs in "
			     "smtp.user and smtp.password");
		return;
	}
	if (!port.p)
		smtp->url = arena_printf(r->a, "%s:%d", url.p, is_implicit ? 465 : 587).p;
	if (!has_tls_key)
		smtp->tls = is_implicit || smtp->user || smtp->ca_file ||
			    !endpoint_is_loopback(arena_str(r->a, host).p);
	if (smtp->user && smtp->password.kind == KEY_NONE)
		field_reject(
			r, root, "smtp.user",
			"needs a password; set smtp.password, for example to env:SMTP_PASSWORD");
	else if (!smtp->user && smtp->password.kind != KEY_NONE)
		field_reject(r, root, "smtp.password", "needs a user name; set smtp.user");
	else if (!smtp->tls && (smtp->user || is_implicit))
		field_reject(r, root, "smtp.tls", "cannot be false with %s; leave it out",
			     is_implicit ? "smtps://" : "a login");
}
