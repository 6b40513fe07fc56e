/*
 * base/server/listener.c - opens listening sockets, and identifies the local user at the other end
 * of a connection.
 */
#include "listener.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum { STREAM = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, ENDPOINT_BYTES = 40, LOOKUPS = 3 };

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
	struct sockaddr_un local;
};

static bool read_address(struct str listen, struct addrinfo **out)
{
	const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
				       .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
	const char *colon = memrchr(listen.p, ':', listen.n);
	struct str host = str_sub(listen, 0, colon ? (size_t)(colon - listen.p) : 0);
	char ip[64];
	int64_t port;

	if (!colon || !str_to_int(str_c(colon + 1), 0, 65535, &port))
		return false;
	if (str_starts(host, "[") && host.p[host.n - 1] == ']')
		host = str_sub(host, 1, host.n - 2);
	else if (memchr(host.p, ':', host.n)) /* an IPv6 address needs brackets */
		return false;
	if (host.n == 0 || host.n >= sizeof(ip))
		return false;
	memcpy(ip, host.p, host.n);
	ip[host.n] = '\0';
	return getaddrinfo(ip, colon + 1, &hints, out) == 0;
}

enum status listener_parse(const char *listen, struct addrinfo **out, struct err *err)
{
	if (read_address(str_c(listen), out))
		return ST_OK;
	return err_set(err, ST_INVALID,
		       "\"%s\" is not an address; expected IP:PORT, such as 127.0.0.1:9464 or "
		       "[::1]:9464",
		       listen);
}

static enum status open_socket(const union address *address, socklen_t n, const char *name, int *fd,
			       struct err *err)
{
	*fd = socket(address->any.sa_family, STREAM, 0);
	if (address->any.sa_family == AF_INET6 && *fd >= 0) /* [::] accepts IPv4 too */
		setsockopt(*fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
	if (*fd >= 0 && setsockopt(*fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) == 0 &&
	    bind(*fd, &address->any, n) == 0 && listen(*fd, SOMAXCONN) == 0)
		return ST_OK;
	(void)err_set(err, ST_DOWN, "%s: %s; choose another address", name, strerror(errno));
	if (*fd >= 0)
		close(*fd);
	return ST_DOWN;
}

enum status listener_on_port(const char *text, bool allows_remote, int *fd, struct buf *url,
			     struct err *err)
{
	struct addrinfo *found;
	union address address;
	char host[NI_MAXHOST], port[NI_MAXSERV];

	if (listener_parse(text, &found, err) != ST_OK)
		return ST_INVALID;
	socklen_t n = found->ai_addrlen;
	memcpy(&address, found->ai_addr, n);
	freeaddrinfo(found);

	const bool is_v6 = address.any.sa_family == AF_INET6;
	const bool is_remote =
		is_v6 ? !IN6_IS_ADDR_LOOPBACK(&address.v6.sin6_addr)
		      : ntohl(address.v4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT != IN_LOOPBACKNET;

	if (is_remote && !allows_remote)
		return err_set(err, ST_INVALID,
			       "%s is not a loopback address; use 127.0.0.1, with a proxy for "
			       "remote access",
			       text);
	if (open_socket(&address, n, text, fd, err) != ST_OK)
		return ST_DOWN;
	if (getsockname(*fd, &address.any, &n) != 0 ||
	    getnameinfo(&address.any, n, host, sizeof(host), port, sizeof(port),
			NI_NUMERICHOST | NI_NUMERICSERV) != 0)
		BUG("a bound socket has no address");
	buf_printf(url, is_v6 ? "http://[%s]:%s/" : "http://%s:%s/", host, port);
	return ST_OK;
}

/* A server that has exited leaves behind a socket file that nothing listens on. */
static bool is_stale(const union address *address)
{
	struct stat file;

	if (lstat(address->local.sun_path, &file) != 0 || !S_ISSOCK(file.st_mode))
		return false;
	const int probe = socket(AF_UNIX, STREAM, 0);
	const bool is_refused =
		connect(probe, &address->any, sizeof(address->local)) != 0 && errno == ECONNREFUSED;
	close(probe);
	return is_refused;
}

enum status listener_on_path(const char *path, int *fd, struct buf *url, struct err *err)
{
	union address address = {.local = {.sun_family = AF_UNIX}};

	if (!*path || strlen(path) >= sizeof(address.local.sun_path))
		return err_set(err, ST_INVALID, "a socket path must be 1 to %zu bytes long",
			       sizeof(address.local.sun_path) - 1);
	memcpy(address.local.sun_path, path, strlen(path) + 1);
	if (is_stale(&address))
		unlink(path);
	const mode_t mask = umask(0117); /* gives the socket mode 0660 */
	const enum status status = open_socket(&address, sizeof(address.local), path, fd, err);
	umask(mask);
	buf_printf(url, "unix:%s", path);
	return status;
}

/* Writes an address as /proc/net/tcp or tcp6 does. An IPv6 socket can reach an IPv4 address. */
static void write_endpoint(const union address *address, bool as_v6, char out[ENDPOINT_BYTES])
{
	uint32_t word[4] = {0, 0, htonl(0xffff), address->v4.sin_addr.s_addr};

	if (address->any.sa_family == AF_INET6)
		memcpy(word, &address->v6.sin6_addr, sizeof(word));
	for (int i = as_v6 ? 0 : 3; i < 4; i++)
		out += sprintf(out, "%08X", word[i]);
	sprintf(out, ":%04X", ntohs(address->v4.sin_port));
}

static int64_t find_user(const union address *peer, const union address *own, bool as_v6)
{
	FILE *table = fopen(as_v6 ? "/proc/net/tcp6" : "/proc/net/tcp", "re");
	char peer_text[ENDPOINT_BYTES], own_text[ENDPOINT_BYTES], line[256];
	int64_t found = -1;

	if (!table)
		return -1;
	write_endpoint(peer, as_v6, peer_text);
	write_endpoint(own, as_v6, own_text);
	while (found < 0 && fgets(line, sizeof(line), table)) {
		char from[ENDPOINT_BYTES], to[ENDPOINT_BYTES];
		unsigned long user, inode;

		/* NOLINTNEXTLINE(cert-err34-c): the kernel's numbers are in range. */
		if (sscanf(line, "%*s %39s %39s %*s %*s %*s %*s %lu %*s %lu", from, to, &user,
			   &inode) != 4)
			continue;
		/* A closed socket has no inode, and the table shows it as root's. */
		if (inode && strcmp(from, peer_text) == 0 && strcmp(to, own_text) == 0)
			found = (int64_t)user;
	}
	fclose(table);
	return found;
}

int64_t listener_peer_user(int connection)
{
	union address own = {0}, peer = {0};
	struct ucred who;
	int64_t user = -1;

	if (getsockname(connection, &own.any, &(socklen_t){sizeof(own)}) != 0 ||
	    getpeername(connection, &peer.any, &(socklen_t){sizeof(peer)}) != 0)
		return -1;
	if (own.any.sa_family == AF_UNIX) {
		if (getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &who,
			       &(socklen_t){sizeof(who)}))
			return -1;
		return who.uid;
	}
	/* The kernel can skip a line while the table changes. */
	for (int i = 0; i < LOOKUPS && user < 0; i++) {
		if (own.any.sa_family == AF_INET)
			user = find_user(&peer, &own, false);
		if (user < 0)
			user = find_user(&peer, &own, true);
	}
	return user;
}
