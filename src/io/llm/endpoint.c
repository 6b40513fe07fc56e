/*
 * io/llm/endpoint.c - validates an endpoint's URL, sets libcurl's TLS and proxy options, and
 * determines how far a failed request got.
 */
#include "endpoint.h"

#include "base/core/memory.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <strings.h>

/*
 * Many servers close an idle connection after 5 seconds (llama.cpp, uvicorn, Node). A request that
 * races with that close is lost and may be billed, so we drop the connection earlier. libcurl
 * counts whole seconds, so this value drops a connection after 4 idle seconds.
 */
enum { IDLE_MAX_S = 3 };

enum { HTTP_PROXY_LOGIN_REQUIRED = 407 };

/* ---- the URL ---- */

bool endpoint_is_loopback(const char *host)
{
	struct in_addr ip;

	return !strcasecmp(host, "localhost") || !strcmp(host, "[::1]") ||
	       (inet_pton(AF_INET, host, &ip) == 1 &&
		ntohl(ip.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET);
}

/* Returns false unless the URL is http or https and has a host. ":///" is rejected here, because
 * libcurl would parse "http:///v1" as "http://v1". */
static bool url_read(const char *url, CURLU *parsed, bool *https, bool *loopback)
{
	char *scheme = nullptr, *host = nullptr;
	bool ok = !strstr(url, ":///") &&
		  curl_url_set(parsed, CURLUPART_URL, url, 0) == CURLUE_OK &&
		  curl_url_get(parsed, CURLUPART_SCHEME, &scheme, 0) == CURLUE_OK &&
		  curl_url_get(parsed, CURLUPART_HOST, &host, 0) == CURLUE_OK;

	if (ok) {
		*https = !strcmp(scheme, "https");
		*loopback = endpoint_is_loopback(host);
		ok = *https || !strcmp(scheme, "http");
	}
	curl_free(scheme);
	curl_free(host);
	return ok;
}

enum status endpoint_check(const struct endpoint *endpoint, struct err *err)
{
	CURLU *url = mem_must(curl_url());
	bool https, loopback;
	const bool is_valid = url_read(endpoint->url, url, &https, &loopback);

	curl_url_cleanup(url);
	if (!is_valid)
		return err_set(err, ST_INVALID,
			       "base_url is not an http or https URL with a host; "
			       "write https://HOST/PATH");
	return ST_OK;
}

bool endpoint_is_cleartext(const char *url)
{
	CURLU *parsed = mem_must(curl_url());
	bool https, loopback;
	const bool is_cleartext = url_read(url, parsed, &https, &loopback) && !https && !loopback;

	curl_url_cleanup(parsed);
	return is_cleartext;
}

/* ---- libcurl's options ---- */

void endpoint_must(CURLcode rc)
{
	if (rc != CURLE_OK)
		BUG("libcurl rejected an option: %s", curl_easy_strerror(rc));
}

/* All libcurl versions URL-decode CURLOPT_PROXYUSERPWD. CURLOPT_PROXYPASSWORD is not used, because
 * version 7.88 decodes it and 8.14 does not. */
static void set_login(CURL *easy, const struct endpoint *endpoint)
{
	if (str_find(endpoint->proxy_login, STR_OF(":"), 0) < 0)
		return;
	char *login = mem_must(
		curl_easy_escape(easy, endpoint->proxy_login.p, (int)endpoint->proxy_login.n));
	char *colon = strstr(login, "%3A"); /* the first one ends the user name */
	const char *password = colon + strlen("%3A");

	*colon = ':';
	memmove(colon + 1, password, strlen(password) + 1);
	EASY_SET(easy, CURLOPT_PROXYUSERPWD, login);
	curl_free(login);
}

static void set_proxy(CURL *easy, const struct endpoint *endpoint, bool is_direct)
{
	if (is_direct) { /* no proxy, even if the environment names one */
		EASY_SET(easy, CURLOPT_PROXY, "");
		return;
	}
	if (endpoint->proxy) {
		EASY_SET(easy, CURLOPT_PROXY, endpoint->proxy);
		/* The environment's no_proxy does not apply to a proxy from the settings. */
		EASY_SET(easy, CURLOPT_NOPROXY, "");
	}
	set_login(easy, endpoint);
}

/* These options apply to both the server and an HTTPS proxy. */
static void set_tls(CURL *easy, const struct endpoint *endpoint)
{
	EASY_SET(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	EASY_SET(easy, CURLOPT_PROXY_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	/* libcurl caches the parsed CA file only if no CA directory is set. Otherwise each new
	 * connection parses its own copy, which takes 40 ms and 800 KB. */
	EASY_SET(easy, CURLOPT_CAPATH, (const char *)nullptr);
	EASY_SET(easy, CURLOPT_PROXY_CAPATH, (const char *)nullptr);
	if (endpoint->ca_file) {
		EASY_SET(easy, CURLOPT_CAINFO, endpoint->ca_file);
		EASY_SET(easy, CURLOPT_PROXY_CAINFO, endpoint->ca_file);
	}
	if (endpoint->client_cert) {
		EASY_SET(easy, CURLOPT_SSLCERT, endpoint->client_cert);
		EASY_SET(easy, CURLOPT_KEYPASSWD, ""); /* or OpenSSL may prompt on the terminal */
	}
}

void endpoint_apply(const struct endpoint *endpoint, CURL *easy, CURLU *url)
{
	bool https = false, loopback = false;

	if (!url_read(endpoint->url, url, &https, &loopback))
		BUG("the endpoint was not validated");
	EASY_SET(easy, CURLOPT_CURLU, url); /* CURLOPT_URL is parsed again for each request */
	EASY_SET(easy, CURLOPT_PROTOCOLS_STR, https ? "https" : "http");
	EASY_SET(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	EASY_SET(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
	set_tls(easy, endpoint);
	/* A proxy can read plain HTTP, so it is used for that only if the settings name it. */
	set_proxy(easy, endpoint, loopback || (!https && !endpoint->proxy));
	EASY_SET(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)endpoint->connect_timeout_ms);
	EASY_SET(easy, CURLOPT_MAXAGE_CONN, (long)IDLE_MAX_S);
	EASY_SET(easy, CURLOPT_TCP_KEEPALIVE, 1L);
	EASY_SET(easy, CURLOPT_NOSIGNAL, 1L);
	EASY_SET(easy, CURLOPT_QUICK_EXIT, 1L); /* do not wait for a stuck getaddrinfo() */
}

/* ---- proxy and TLS rejections ---- */

/* Under TLS 1.3 the server rejects our certificate only after we have started sending. It has not
 * read the request, so nothing is billed. */
static bool is_certificate_refused(const char *why)
{
	return strstr(why, "alert") && (strstr(why, "certificate") || strstr(why, "unknown ca"));
}

/* An HTTP proxy's error status is written to @why. For SOCKS, libcurl's message is kept. */
static bool is_proxy_refused(CURL *easy, const struct endpoint *endpoint, char *why)
{
	long status = 0, error = CURLPX_OK;

	curl_easy_getinfo(easy, CURLINFO_HTTP_CONNECTCODE, &status);
	curl_easy_getinfo(easy, CURLINFO_PROXY_ERROR, &error);
	if (status >= HTTP_FIRST_REDIRECT)
		snprintf(why, CURL_ERROR_SIZE, "the proxy %.150s answered CONNECT with %ld%s",
			 endpoint->proxy ? endpoint->proxy : "on the way", status,
			 status == HTTP_PROXY_LOGIN_REQUIRED ? "; fix its login" : "");
	return status == HTTP_FORBIDDEN || status == HTTP_PROXY_LOGIN_REQUIRED ||
	       error == CURLPX_USER_REJECTED || error == CURLPX_NO_AUTH ||
	       error == CURLPX_REPLY_NOT_ALLOWED;
}

enum sent endpoint_sent(const struct endpoint *endpoint, CURL *easy, bool was_sent, char *why)
{
	if (is_certificate_refused(why) || (!was_sent && is_proxy_refused(easy, endpoint, why)))
		return SENT_DENIED;
	return was_sent ? SENT_MAYBE : SENT_NOTHING;
}
