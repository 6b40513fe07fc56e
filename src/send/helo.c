/*
 * send/helo.c - finds the host's fully qualified name or, failing that, its address.
 */
#include "helo.h"

#include "base/text/text.h"

#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static char full_name[NI_MAXHOST]; /* empty: the host has none */

static bool is_full_name(struct str name)
{
	return str_has(name, ".") && !str_starts(name, "localhost.") &&
	       !str_only(name, "0123456789.") &&
	       str_only(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-.");
}

static void find_full_name(void)
{
	struct addrinfo *found;

	gethostname(full_name, sizeof(full_name) - 1);
	if (!is_full_name(str_c(full_name)) &&
	    getaddrinfo(full_name, nullptr, &(struct addrinfo){.ai_flags = AI_CANONNAME}, &found) ==
		    0) {
		snprintf(full_name, sizeof(full_name), "%s", found->ai_canonname);
		freeaddrinfo(found);
	}
	if (!is_full_name(str_c(full_name)))
		*full_name = '\0';
}

/* Returns our address on the route to @relay, or NULL. Connecting a UDP socket sends nothing. */
static const char *literal_toward(struct arena *a, const struct addrinfo *relay)
{
	const int fd = socket(relay->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_storage own;
	socklen_t n = sizeof(own);
	char text[NI_MAXHOST];

	if (fd < 0)
		return nullptr;
	const bool is_found = connect(fd, relay->ai_addr, relay->ai_addrlen) == 0 &&
			      getsockname(fd, (struct sockaddr *)&own, &n) == 0 &&
			      getnameinfo((struct sockaddr *)&own, n, text, sizeof(text), nullptr,
					  0, NI_NUMERICHOST) == 0;

	close(fd);
	if (!is_found)
		return nullptr;
	text[strcspn(text, "%")] = '\0'; /* a literal has no zone */
	return arena_printf(a, "[%s%s]", relay->ai_family == AF_INET6 ? "IPv6:" : "", text).p;
}

static const char *address_literal(struct arena *a, const char *url)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_DGRAM};
	const char *start = strstr(url, "://") + strlen("://"), *colon = strrchr(url, ':');
	const size_t n_brackets = *start == '[';
	const struct str host = {start + n_brackets, (size_t)(colon - start) - 2 * n_brackets};
	const char *literal = nullptr;
	struct addrinfo *found;

	if (getaddrinfo(arena_str(a, host).p, colon + 1, &hints, &found) == 0) {
		for (const struct addrinfo *one = found; one && !literal; one = one->ai_next)
			literal = literal_toward(a, one);
		freeaddrinfo(found);
	}
	return literal ? literal : "[127.0.0.1]"; /* libcurl will report why there is no route */
}

const char *helo_url(struct arena *a, const struct smtp_settings *settings)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	const char *name = settings->helo_name;

	if (!name) {
		pthread_once(&once, find_full_name);
		name = *full_name ? full_name : address_literal(a, settings->url);
	}
	return arena_printf(a, "%s/%s", settings->url, text_percent_encode(a, str_c(name), "").p).p;
}
