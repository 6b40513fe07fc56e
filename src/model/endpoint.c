#include "endpoint.h"

#include "base/memory.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <strings.h>

/* A connection idle for longer is not used again. Many servers close theirs after 5 s (llama.cpp, uvicorn, Node), and a request
 * that crosses with that is lost, maybe billed. libcurl counts whole seconds: over 3 is from 4 on. */
enum { IDLE_MAX_S = 3 };

/* --- what may be an endpoint --- */

static bool is_loopback(const char *host)
{
	struct in_addr ip;

	return !strcasecmp(host, "localhost") || !strcmp(host, "[::1]") ||
	       (inet_pton(AF_INET, host, &ip) == 1 && ntohl(ip.s_addr) >> 24 == 127);
}

/* False: no URL of http or https with a host. Libcurl would take one from the path: "http:///v1" for "http://v1". */
static bool url_read(const char *url, bool *https, bool *loopback)
{
	CURLU *u = curl_url();
	char *scheme = NULL, *host = NULL;
	bool ok = u && !strstr(url, ":///") &&
		  curl_url_set(u, CURLUPART_URL, url, 0) == CURLUE_OK &&
		  curl_url_get(u, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
		  curl_url_get(u, CURLUPART_HOST, &host, 0) == CURLUE_OK;

	if (ok) {
		*https = !strcmp(scheme, "https");
		*loopback = is_loopback(host);
		ok = *https || !strcmp(scheme, "http");
	}
	curl_free(scheme);
	curl_free(host);
	curl_url_cleanup(u);
	return ok;
}

enum status endpoint_check(const struct endpoint *e, struct err *err)
{
	bool https, loopback;

	if (!url_read(e->url, &https, &loopback))
		return err_set(
			err, ST_INVALID,
			"base_url is no URL of http or https with a host; write https://HOST/PATH");
	if (!https && !loopback)
		return err_set(
			err, ST_INVALID,
			"base_url: plain http is for loopback addresses only; write https://");
	return ST_OK;
}

/* --- the way there --- */

void easy_must(CURLcode rc)
{
	if (rc != CURLE_OK)
		BUG("libcurl refuses an option: %s", curl_easy_strerror(rc));
}

/* Every libcurl URL-decodes this option. Only 7.88, not 8.14, decodes CURLOPT_PROXYPASSWORD. */
static void set_login(CURL *easy, const struct endpoint *e)
{
	if (str_find(e->proxy_login, STR_OF(":"), 0) < 0)
		return;
	char *login = mem_must(curl_easy_escape(easy, e->proxy_login.p, (int)e->proxy_login.n));
	char *colon = strstr(login, "%3A"); /* the first one ends the user name */
	const char *password = colon + strlen("%3A");

	*colon = ':';
	memmove(colon + 1, password, strlen(password) + 1);
	easy_must(curl_easy_setopt(easy, CURLOPT_PROXYUSERPWD, login));
	curl_free(login);
}

static void set_proxy(CURL *easy, const struct endpoint *e, bool loopback)
{
	if (loopback) { /* none, also if the environment names one */
		easy_must(curl_easy_setopt(easy, CURLOPT_PROXY, ""));
		return;
	}
	if (e->proxy)
		easy_must(curl_easy_setopt(easy, CURLOPT_PROXY, e->proxy));
	if (e->no_proxy || e->proxy) /* the settings' proxy has the settings' exceptions */
		easy_must(curl_easy_setopt(easy, CURLOPT_NOPROXY, e->no_proxy ? e->no_proxy : ""));
	set_login(easy, e);
}

/* Of the server and of a proxy that is reached by TLS. */
static void set_tls(CURL *easy, const struct endpoint *e)
{
	easy_must(curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2));
	easy_must(curl_easy_setopt(easy, CURLOPT_PROXY_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2));
	if (e->ca_file) {
		easy_must(curl_easy_setopt(easy, CURLOPT_CAINFO, e->ca_file));
		easy_must(curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, e->ca_file));
	}
	if (e->client_cert) {
		easy_must(curl_easy_setopt(easy, CURLOPT_SSLCERT, e->client_cert));
		easy_must(curl_easy_setopt(easy, CURLOPT_KEYPASSWD,
					   "")); /* else it may ask the terminal */
	}
}

void endpoint_apply(const struct endpoint *e, CURL *easy)
{
	bool https = false, loopback = false;

	url_read(e->url, &https, &loopback);
	easy_must(curl_easy_setopt(easy, CURLOPT_URL, e->url));
	easy_must(curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, https ? "https" : "http"));
	easy_must(curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1));
	easy_must(curl_easy_setopt(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L));
	set_tls(easy, e);
	set_proxy(easy, e, loopback);
	easy_must(curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)e->connect_timeout_ms));
	easy_must(curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN, (long)IDLE_MAX_S));
	easy_must(curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L));
	easy_must(curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L));
	easy_must(
		curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L)); /* nor for a stuck getaddrinfo() */
}

/* --- who we are is refused --- */

/* With TLS 1.3 a server tells what it thinks of our certificate after we have begun to send; it reads nothing before. */
static bool is_certificate_refused(const char *why)
{
	return strstr(why, "alert") && (strstr(why, "certificate") || strstr(why, "unknown ca"));
}

/* What a proxy said in the place of a tunnel. Over SOCKS it has no words for that; libcurl tells then. */
static bool is_proxy_refused(CURL *easy, const struct endpoint *e, char *why)
{
	long status = 0, error = CURLPX_OK;

	curl_easy_getinfo(easy, CURLINFO_HTTP_CONNECTCODE, &status);
	curl_easy_getinfo(easy, CURLINFO_PROXY_ERROR, &error);
	if (status >= 300)
		snprintf(why, CURL_ERROR_SIZE, "the proxy %.150s answered CONNECT with %ld%s",
			 e->proxy ? e->proxy : "on the way", status,
			 status == 407 ? "; fix its login" : "");
	return status == 403 || status == 407 || error == CURLPX_USER_REJECTED ||
	       error == CURLPX_NO_AUTH || error == CURLPX_REPLY_NOT_ALLOWED;
}

enum sent endpoint_sent(const struct endpoint *e, CURL *easy, bool was_sent, char *why)
{
	if (is_certificate_refused(why) || (!was_sent && is_proxy_refused(easy, e, why)))
		return SENT_REFUSED;
	return was_sent ? SENT_MAYBE : SENT_NOTHING;
}
