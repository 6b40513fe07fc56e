/*
 * core/check/value/currency.c - the currencies of ISO 4217, with their minor units.
 *
 * ICU knows how many decimals are customary, which is a different question: Serbian prices have
 * none, but payment systems still count 100 para to the dinar. ICU also lacks currencies that are
 * newer than its release.
 */
#include "core/check/value/parsers.h"

#include "base/core/array.h"

#include <strings.h>

enum { CODE_BYTES = 3 };

/* Indexed by exponent. Recently withdrawn currencies are included, for old invoices. */
static const struct str codes[] = {
	[0] = STR("BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF"),
	[2] = STR("AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BMD BND BOB BOV BRL BSD "
		  "BTN BWP BYN BZD CAD CDF CHE CHF CHW CNY COP COU CRC CUC CUP CVE CZK DKK DOP DZD "
		  "EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GTQ GYD HKD HNL HRK HTG HUF IDR ILS "
		  "INR IRR JMD KES KGS KHR KPW KYD KZT LAK LBP LKR LRD LSL MAD MDL MGA MKD MMK MNT "
		  "MOP MRU MUR MVR MWK MXN MXV MYR MZN NAD NGN NIO NOK NPR NZD PAB PEN PGK PHP PKR "
		  "PLN QAR RON RSD RUB SAR SBD SCR SDG SEK SGD SHP SLE SLL SOS SRD SSP STN SVC SYP "
		  "SZL THB TJS TMT TOP TRY TTD TWD TZS UAH USD USN UYU UZS VED VES WST XCD XCG YER "
		  "ZAR ZMW ZWG ZWL"),
	[3] = STR("BHD IQD JOD KWD LYD OMR TND"),
	[4] = STR("CLF UYW"),
};

bool currency_find(struct str code, struct currency *out)
{
	if (code.n != CODE_BYTES)
		return false;
	for (int exponent = 0; exponent < (int)ARRAY_LEN(codes); exponent++) {
		for (size_t at = 0; at < codes[exponent].n; at += CODE_BYTES + 1) {
			if (strncasecmp(codes[exponent].p + at, code.p, CODE_BYTES) != 0)
				continue;
			*out = (struct currency){str_sub(codes[exponent], at, CODE_BYTES),
						 exponent};
			return true;
		}
	}
	return false;
}
