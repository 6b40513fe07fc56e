/* tests/unit/fake_resolver.c - replaces getaddrinfo() with one that times out for a single host. */
#include "fake_resolver.h"

#include <dlfcn.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

atomic_bool fake_resolver_hangs;

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
		struct addrinfo **out)
{
	int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **);

	if (!strcmp(host, SILENT_HOST)) {
		do
			sleep(SILENT_S);
		while (fake_resolver_hangs);
		return EAI_AGAIN;
	}
	*(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
	return real(host, service, hints, out);
}
