/*
 * base/text/text_domain.c - converts a domain name to the form that DNS and SMTP use.
 */
#include "base/text/domain.h"

#include <unicode/uidna.h>

enum { DOMAIN_BYTES_MAX = 253, SOURCE_BYTES_MAX = 4 * DOMAIN_BYTES_MAX };

struct str domain_to_ascii(struct arena *a, struct str domain)
{
	char ascii[DOMAIN_BYTES_MAX + 1];
	UIDNAInfo info = UIDNA_INFO_INITIALIZER;
	UErrorCode status = U_ZERO_ERROR;

	if (domain.n == 0 || domain.n > SOURCE_BYTES_MAX)
		return str_c(nullptr);
	/* The transitional rules would turn straße.de into strasse.de, which has another owner. */
	UIDNA *idna = uidna_openUTS46(UIDNA_NONTRANSITIONAL_TO_ASCII | UIDNA_CHECK_BIDI, &status);
	const int32_t n = uidna_nameToASCII_UTF8(idna, domain.p, (int32_t)domain.n, ascii,
						 DOMAIN_BYTES_MAX, &info, &status);
	const struct str result = {ascii, (size_t)n};

	uidna_close(idna);
	if (U_FAILURE(status) || (info.errors & ~(uint32_t)UIDNA_ERROR_HYPHEN_3_4) ||
	    !str_only(result, "abcdefghijklmnopqrstuvwxyz0123456789-._"))
		return str_c(nullptr);
	return arena_str(a, result);
}
