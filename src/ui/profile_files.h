/*
 * ui/commands.h - lets an operator's request use the profile files, `submit` and `rerun`.
 *
 * The commands run as child processes of the same program. The web UI therefore behaves exactly as
 * they do, and a file that exhausts one of them cannot take down the server.
 */
#ifndef UI_COMMANDS_H
#define UI_COMMANDS_H

#include "io/config/profiles.h"
#include "request.h"

/* Reads the profile files afresh. Returns NULL, with a sentence in *error, if they cannot be read
 * or if @name is not NULL and names no valid profile. The caller calls profiles_free(). */
struct profiles *request_profiles(struct ui_request *, const char *name, const char **error);

/* Adds `profiles`, the valid ones as [{name, version, task, mean_usd, limit_usd, is_first,
 * is_chosen}]. `is_chosen` marks the one named @chosen, or the only one if that is NULL.
 * @costs maps names to `mean_usd`, and may be NULL. */
void request_put_profiles(struct ui_request *, const char *chosen, const struct json *costs);

/* Returns "--name=value". Because it is one word, the value cannot act as an option. */
const char *command_option(struct ui_request *, const char *name, const char *value);

/* Runs `draftmill WORD...` with the operator's login, on behalf of the request's user. @word ends
 * with NULL, and @input is a file for standard input, or -1. Returns the JSON that the command
 * printed, or NULL after it has set *err. The command has no time limit, except for a lock.
 * Unless @text is NULL, it gets the output as it is, and the result is NULL. */
const struct json *request_command(struct ui_request *, const char *const *word, int input,
				   struct buf *text, struct err *err);

#endif
