/*
 * base/text/domain.h - internationalized domain names (RFC 5891 and UTS #46), with ICU.
 */
#ifndef BASE_DOMAIN_H
#define BASE_DOMAIN_H

#include "base/core/arena.h"

/* Returns @domain in lower-case ASCII, in @a: "xn--bcher-kva.de" for "Bücher.de". The result has
 * only letters, digits and "-._". It is absent if no such domain can exist. Thread-safe. */
struct str domain_to_ascii(struct arena *a, struct str domain);

#endif
