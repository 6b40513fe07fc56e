/*
 * core/check/schema/format.c - the values of `format`, each as a pattern for the whole string.
 */
#include "validate.h"

#include "base/core/array.h"

/* clang-format off */
/* RFC 3339, without the year 0 and leap seconds, which Python and JavaScript cannot read. */
#define FOURTH "(0[48]|[2468][048]|[13579][26])"
#define DATE "(?!0000)(\\d{4}-((0[1-9]|1[0-2])-(0[1-9]|1\\d|2[0-8])|(0[13-9]|1[0-2])-(29|30)|" \
	     "(0[13578]|1[02])-31)|(\\d\\d" FOURTH "|" FOURTH "00)-02-29)"
#define MINUTE "([01]\\d|2[0-3]):[0-5]\\d"
#define TIME MINUTE ":[0-5]\\d(\\.\\d+)?"
#define OFFSET "([Zz]|[+-]" MINUTE ")"
#define DURATION "-?P(?!$)(\\d+W|(\\d+Y)?(\\d+M)?(\\d+D)?" \
		 "(T(?!$)(\\d+H)?(\\d+M)?(\\d+(\\.\\d+)?S)?)?)"

/* RFC 3986, section 3.2.2. */
#define OCTET "(25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)"
#define IPV4 "(" OCTET "\\.){3}" OCTET
#define HEX "[0-9A-Fa-f]"
#define GROUPS(count) "(" HEX "{1,4}:){" count "}"
#define UP_TO(count) "(" GROUPS("0," count) HEX "{1,4})?::"
#define IPV6 "((" GROUPS("6") "|::" GROUPS("5") "|" UP_TO("0") GROUPS("4") "|" \
	     UP_TO("1") GROUPS("3") "|" UP_TO("2") GROUPS("2") "|" UP_TO("3") GROUPS("1") "|" \
	     UP_TO("4") ")(" HEX "{1,4}:" HEX "{1,4}|" IPV4 ")|" \
	     UP_TO("5") HEX "{1,4}|" UP_TO("6") ")"
#define CIDR4 IPV4 "(/(3[0-2]|[12]?\\d))?"
#define CIDR6 IPV6 "(/(12[0-8]|1[01]\\d|[1-9]?\\d))?"

/* Addresses may have letters of any script, as in Pydantic and in browsers. */
#define LETTER "\\p{L}\\p{M}\\p{N}"
#define LABEL(letter) "(?!-)[" letter "-]{1,63}+(?<!-)"
#define ATOM "[" LETTER "!#$%&'*+/=?^_`{|}~-]++"
#define EMAIL "(?![^>]{255})(?=[^@]{1,64}@)" ATOM "(\\." ATOM ")*+@" \
	      "(" LABEL(LETTER) "\\.)++(?!\\d+$)" LABEL(LETTER)
#define URI_TEXT(also) "([" LETTER "_.~!$&'()*+,;=" also "-]++|%" HEX HEX ")*+"
#define SCHEME "[A-Za-z][A-Za-z0-9+.-]*+:"
#define AFTER_SCHEME "(//(" URI_TEXT(":") "@)?(\\[" IPV6 "\\]|" URI_TEXT("") ")(:\\d*)?" \
		     "(?![^/?#])|(?!//))" URI_TEXT(":@/?") "(#" URI_TEXT(":@/?") ")?"
#define URI "(?!(?i)https?:(?!//[^/?#:]))" SCHEME AFTER_SCHEME
#define URI_REFERENCE URI "|(?![^/?#]*:)" AFTER_SCHEME

#define UUID(version, variant) \
	HEX "{8}-" HEX "{4}-" version HEX "{3}-" variant HEX "{3}-" HEX "{12}"
#define UUID_ROW(version) \
	{.name = STR("uuid" version), UUID(version, "[89ABab]"), \
	 "123e4567-e89b-" version "2d3-a456-426614174000"}
#define BASE64(also, padding) \
	"([A-Za-z0-9" also "]{4})*+([A-Za-z0-9" also "]{2}(==)" padding "|" \
	"[A-Za-z0-9" also "]{3}=" padding ")?"

static const struct string_format formats[] = {
	{.name = STR("date"), DATE, "2027-01-31"},
	{.name = STR("date-time"), DATE "[Tt]" TIME OFFSET, "2027-01-31T09:30:00Z"},
	{.name = STR("time"), TIME OFFSET "?", "09:30:00"},
	{.name = STR("duration"), DURATION, "P1DT2H30M"},
	{.name = STR("email"), EMAIL, "name@example.com"},
	{.name = STR("idn-email"), EMAIL, "name@example.com"},
	{.name = STR("name-email"), EMAIL "|[^<>@\\r\\n]*+<" EMAIL ">", "Name <name@example.com>"},
	{.name = STR("hostname"), "(?!.{254})(" LABEL("A-Za-z0-9") "\\.)*+" LABEL("A-Za-z0-9"),
	 "www.example.com"},
	{.name = STR("uri"), URI, "https://example.com/page"},
	{.name = STR("url"), URI, "https://example.com/page"},
	{.name = STR("iri"), URI, "https://example.com/page"},
	{.name = STR("uri-reference"), URI_REFERENCE, "/page"},
	{.name = STR("iri-reference"), URI_REFERENCE, "/page"},
	{.name = STR("uuid"), UUID(HEX, HEX), "123e4567-e89b-42d3-a456-426614174000"},
	UUID_ROW("1"), UUID_ROW("3"), UUID_ROW("4"), UUID_ROW("5"),
	UUID_ROW("6"), UUID_ROW("7"), UUID_ROW("8"),
	{.name = STR("ipv4"), IPV4, "192.0.2.1"},
	{.name = STR("ipv6"), IPV6, "2001:db8::1"},
	{.name = STR("ipvanyaddress"), IPV4 "|" IPV6, "192.0.2.1"},
	{.name = STR("ipv4network"), CIDR4, "192.0.2.0/24"},
	{.name = STR("ipv6network"), CIDR6, "2001:db8::/32"},
	{.name = STR("ipvanynetwork"), CIDR4 "|" CIDR6, "192.0.2.0/24"},
	{.name = STR("ipv4interface"), CIDR4, "192.0.2.1/24"},
	{.name = STR("ipv6interface"), CIDR6, "2001:db8::1/32"},
	{.name = STR("ipvanyinterface"), CIDR4 "|" CIDR6, "192.0.2.1/24"},
	{.name = STR("base64"), BASE64("+/", ""), "dGV4dA=="},
	{.name = STR("base64url"), BASE64("_-", "?"), "dGV4"},
	{.name = STR("fraction"), "-?\\d+(/[1-9]\\d*|\\.\\d+)?", "3/4"},
	{.name = STR("int32"), .least = "-2147483648", "2147483647"},
	{.name = STR("int64"), .least = "-9223372036854775808", "9223372036854775807"},
	{.name = STR("float")}, {.name = STR("double")}, {.name = STR("binary")},
	{.name = STR("password")}, {.name = STR("path")},
	{.name = STR("file-path")}, {.name = STR("directory-path")},
};
/* clang-format on */

const struct string_format *string_format_named(struct str name)
{
	return str_row(name, formats, ARRAY_LEN(formats));
}

bool string_format_names_pattern(struct str name)
{
	static const char *const names[] = {
		"starts_with", "ends_with", "includes", "lowercase", "uppercase", "emoji",
		"nanoid",      "cuid",	    "cuid2",	"ulid",	     "xid",	  "ksuid",
		"cidrv4",      "cidrv6",    "mac",	"e164",	     "hex",	  nullptr};

	return str_among(name, names) >= 0 || str_starts(name, "md5_") || str_starts(name, "sha");
}
