/*
 * tests/unit/relay.h - a proxy between a client and PostgreSQL that can lose the response to a
 * commit. The server has committed, but the client sees only a closed connection.
 */
#ifndef TESTS_RELAY_H
#define TESTS_RELAY_H

struct relay;

struct relay *relay_start(const char *conninfo);  /* host= must be a socket directory */
const char *relay_conninfo(const struct relay *); /* the same server, through the relay */
/*
 * Drops the responses to the next @n pipelines. The relay reads each response up to ReadyForQuery,
 * then closes both connections. A worker's heartbeats pass untouched.
 */
void relay_lose_answers(struct relay *, int n);
int relay_n_lost(const struct relay *);
void relay_stop(struct relay *);

#endif
