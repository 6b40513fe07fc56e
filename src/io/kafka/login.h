/*
 * io/kafka/login.h - gives the tokens of kafka.token_command to librdkafka clients. Without that
 * setting, these functions do nothing more than create and destroy a client.
 */
#ifndef KAFKA_LOGIN_H
#define KAFKA_LOGIN_H

#include "base/core/err.h"

#include <librdkafka/rdkafka.h>

bool login_has_command(void);

/* Runs the command and waits for it, unless it has succeeded before. Call it before the event loop
 * starts. ST_DOWN: the command failed. */
enum status login_first_token(struct err *err);

/* Creates a client, and frees @conf. Returns NULL if the options conflict; *err says how. */
rd_kafka_t *login_client_new(rd_kafka_type_t, rd_kafka_conf_t *conf, struct err *err);
/* Destroys the client, without leaving its group and without waiting for the command. */
void login_client_free(rd_kafka_t *); /* accepts NULL */

#endif
