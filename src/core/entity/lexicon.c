/*
 * The numerals, units and calendar words of English, German and Japanese.
 * A trie finds them. It is built before main() and never changes afterwards.
 */
#include "scan.h"

#include <limits.h>

/* clang-format off */
#define WORD(number, words) {.spellings = (words), .value = (number)}
#define UNIT(kind, factor, base, words) {(words), (factor), ENTITY_##kind, (base)}
#define TABLE(rows) {(rows), sizeof(rows) / sizeof(*(rows))}
/* clang-format on */

static const struct word numerals[] = {
	WORD(0, "zero|null|〇|零"),
	WORD(1, "one|ein|eins|eine|einen|einem|einer|eines|一"),
	WORD(2, "two|zwei|二"),
	WORD(3, "three|drei|三"),
	WORD(4, "four|vier|四"),
	WORD(5, "five|fünf|五"),
	WORD(6, "six|sechs|六"),
	WORD(7, "seven|sieben|七"),
	WORD(8, "eight|acht|八"),
	WORD(9, "nine|neun|九"),
	WORD(10, "ten|zehn|十"),
	WORD(11, "eleven|elf"),
	WORD(12, "twelve|zwölf"),
	WORD(13, "thirteen|dreizehn"),
	WORD(14, "fourteen|vierzehn"),
	WORD(15, "fifteen|fünfzehn"),
	WORD(16, "sixteen|sechzehn"),
	WORD(17, "seventeen|siebzehn"),
	WORD(18, "eighteen|achtzehn"),
	WORD(19, "nineteen|neunzehn"),
	WORD(20, "twenty|zwanzig"),
	WORD(30, "thirty|dreissig"),
	WORD(40, "forty|vierzig"),
	WORD(50, "fifty|fünfzig"),
	WORD(60, "sixty|sechzig"),
	WORD(70, "seventy|siebzig"),
	WORD(80, "eighty|achtzig"),
	WORD(90, "ninety|neunzig"),
	WORD(100, "hundred|hundert|百"),
	WORD(1e3, "thousand|tausend|tsd|tsd.|千"),
	WORD(1e4, "万"),
	WORD(1e6, "million|millionen|mio|mio.|mn"),
	WORD(1e8, "億"),
	WORD(1e9, "billion|milliarde|milliarden|mrd|mrd.|bn"),
	WORD(1e12, "trillion|billionen|兆"),
	WORD(0.5, "half|half a|half an|halbe|halben|halbes|半"),
	WORD(1.5, "anderthalb|eineinhalb"),
};

static const struct word ordinals[] = {
	WORD(1, "first|erste|ersten"),	   WORD(2, "second|zweite|zweiten"),
	WORD(3, "third|dritte|dritten"),   WORD(4, "fourth|vierte|vierten"),
	WORD(5, "fifth|fünfte|fünften"),   WORD(6, "sixth|sechste|sechsten"),
	WORD(7, "seventh|siebte|siebten"), WORD(8, "eighth|achte|achten"),
	WORD(9, "ninth|neunte|neunten"),   WORD(10, "tenth|zehnte|zehnten"),
};

static const struct word ordinal_endings[] = {
	WORD(0, "st|nd|rd|th"),
};

static const struct word minus_signs[] = {
	WORD(0, "-|minus|マイナス|▲"),
};

/* These stand for 1 before a duration: "a week", "per month". */
static const struct word articles[] = {
	WORD(1, "a|an|per|each|every|pro|im|je|jeden|jede|jedes|/"),
};

/* These may stand between a number and its unit. */
static const struct word qualifiers[] = {
	WORD(0, "more|full|whole|extra|further|additional|free|consecutive|calendar|weitere|"
		"weiteren|volle|vollen|ganze"),
};

/* These stand before or behind their number. */
static const struct word currencies[] = {
	UNIT(money, 1, "USD", "$|us$|usd"),  UNIT(money, 1, "EUR", "€|eur"),
	UNIT(money, 1, "JPY", "¥|jpy"),	     UNIT(money, 1, "GBP", "£|gbp"),
	UNIT(money, 1, "CHF", "chf"),	     UNIT(money, 1, "CAD", "c$|ca$|cad"),
	UNIT(money, 1, "AUD", "a$|au$|aud"), UNIT(money, 1, "CNY", "cny|rmb"),
	UNIT(money, 1, "INR", "₹|inr"),	     UNIT(money, 1, "KRW", "₩|krw"),
};

/* These stand behind their number. */
static const struct word units[] = {
	UNIT(money, 1, "USD", "dollar|dollars|us dollars|us-dollar|ドル|米ドル"),
	UNIT(money, 1, "EUR", "euro|euros|ユーロ"),
	UNIT(money, 1, "JPY", "yen|円"),
	UNIT(money, 1, "GBP", "pound|pounds|pfund|ポンド"),
	UNIT(money, 1, "CHF", "francs|swiss francs|franken"),
	UNIT(money, 1, "CAD", "canadian dollars"),
	UNIT(money, 1, "AUD", "australian dollars"),
	UNIT(money, 1, "CNY", "yuan|元"),
	UNIT(money, 1, "INR", "rupees"),
	UNIT(money, 1, "cent", "cent|cents|ct|¢|セント"),
	UNIT(percent, 1, "%", "%|percent|per cent|prozent|パーセント"),
	UNIT(percent, 10, "%", "割"),
	UNIT(percent, 0.1, "%", "‰|promille"),
	UNIT(percent, 1, "point", "percentage point|percentage points|prozentpunkte"),
	UNIT(duration, 1e-3, "s", "ms|milliseconds|millisekunden|ミリ秒"),
	UNIT(duration, 1, "s", "sec|secs|second|seconds|sekunde|sekunden|秒|秒間"),
	UNIT(duration, MINUTE_S, "s",
	     "min|mins|minute|minutes|minuten|minütig|minütige|minütigen|minütiger|"
	     "minütiges|分|分間"),
	UNIT(duration, HOUR_S, "s",
	     "h|hr|hrs|hour|hours|std|stunde|stunden|stündig|stündige|stündigen|"
	     "stündiger|stündiges|時間"),
	UNIT(duration, DAY_S, "s",
	     "day|days|tag|tage|tagen|tages|kalendertage|kalendertagen|tägig|tägige|"
	     "tägigen|tägiger|tägiges|日|日間"),
	UNIT(duration, 7 * DAY_S, "s",
	     "week|weeks|woche|wochen|wöchig|wöchige|wöchigen|wöchiger|wöchiges|週|"
	     "週間"),
	UNIT(duration, 14 * DAY_S, "s", "fortnight"),
	UNIT(duration, 1, "month",
	     "mo|month|months|monat|monate|monaten|monats|monatig|monatige|monatigen|"
	     "monatiger|monatiges|か月|ヶ月|ヵ月|カ月|ケ月|箇月"),
	UNIT(duration, 12, "month",
	     "yr|yrs|year|years|jahr|jahre|jahren|jahres|jährig|jährige|jährigen|"
	     "jähriger|jähriges|年|年間|歳"),
	UNIT(duration, 1, "workday",
	     "business day|business days|working day|working days|workdays|werktag|werktage|"
	     "werktagen|arbeitstag|arbeitstage|arbeitstagen|営業日"),
	UNIT(duration, 1, "night", "night|nights|nacht|nächte|nächten|übernachtungen|泊"),
	UNIT(measure, 1e-3, "m", "mm|millimeter|millimeters|millimetres|ミリ|ミリメートル"),
	UNIT(measure, 1e-2, "m", "cm|centimeters|centimetres|zentimeter|センチ|センチメートル"),
	UNIT(measure, 1, "m", "m|meter|meters|metre|metres|metern|メートル"),
	UNIT(measure, 1e3, "m",
	     "km|kilometer|kilometers|kilometre|kilometres|kilometern|キロメートル"),
	UNIT(measure, 1, "inch", "inch|inches|zoll|インチ"),
	UNIT(measure, 12, "inch", "ft|foot|feet"),
	UNIT(measure, 1, "mile", "mi|mile|miles|meilen|マイル"),
	UNIT(measure, 1, "m2",
	     "m2|qm|sqm|square meters|square metres|quadratmeter|平方メートル|平米"),
	UNIT(measure, 1e-6, "g", "μg|mcg|micrograms|mikrogramm"),
	UNIT(measure, 1e-3, "g", "mg|milligrams|milligramm|ミリグラム"),
	UNIT(measure, 1, "g", "g|gram|grams|gramm|グラム"),
	UNIT(measure, 1e3, "g", "kg|kilo|kilos|kilogram|kilograms|kilogramm|キログラム"),
	UNIT(measure, 1e6, "g", "ton|tons|tonne|tonnes|tonnen|トン"),
	UNIT(measure, 1, "oz", "oz|ounce|ounces"),
	UNIT(measure, 16, "oz", "lb|lbs"),
	UNIT(measure, 1e-3, "l", "ml|milliliter|milliliters|millilitres|ミリリットル"),
	UNIT(measure, 1, "l", "l|liter|liters|litre|litres|litern|リットル"),
	UNIT(measure, 1e3, "byte", "kb|kilobyte|kilobytes|キロバイト"),
	UNIT(measure, 1e6, "byte", "mb|megabyte|megabytes|メガバイト"),
	UNIT(measure, 1e9, "byte", "gb|gigabyte|gigabytes|ギガ|ギガバイト"),
	UNIT(measure, 1e12, "byte", "tb|terabyte|terabytes|テラバイト"),
	UNIT(measure, 1, "KiB", "kib"),
	UNIT(measure, 1024, "KiB", "mib"),
	UNIT(measure, 1024 * 1024, "KiB", "gib"),
	UNIT(measure, 1e6, "bit/s", "mbps|mbit|mbit/s"),
	UNIT(measure, 1e9, "bit/s", "gbps|gbit|gbit/s"),
	UNIT(measure, 1, "W", "w|watt|watts"),
	UNIT(measure, 1e3, "W", "kw|kilowatt|kilowatts"),
	UNIT(measure, 1, "kWh", "kwh|kilowatt hours|kilowatt-hours|kilowattstunden"),
	UNIT(measure, 1e3, "kWh", "mwh"),
	UNIT(measure, 1, "°C", "°|°c|degrees|degrees celsius|grad|grad celsius|度"),
	UNIT(measure, 1, "°F", "°f|degrees fahrenheit|grad fahrenheit"),
	UNIT(text_size, 1, "character", "character|characters|chars|zeichen|字|文字"),
	UNIT(text_size, 1, "byte", "byte|bytes|バイト"),
	UNIT(text_size, 1, "word", "word|words|wörter|wörtern|語"),
	UNIT(text_size, 1, "sentence", "sentence|sentences|sätze|sätzen|文"),
	UNIT(text_size, 1, "line", "line|lines|zeilen|行"),
	UNIT(text_size, 1, "paragraph", "paragraph|paragraphs|absätze|段落"),
	UNIT(number, 1, "person", "人|名"),
	UNIT(number, 1, "time", "回"),
	UNIT(number, 12, NULL, "dozen|dutzend"),
	UNIT(number, 1, NULL, "x|mal|つ|個|件|点|本|枚|台|冊|席|社|階|倍|箱|ポイント"),
};

/* These are a duration without a number. */
static const struct word periods[] = {
	UNIT(duration, DAY_S, "s", "daily|täglich|毎日|日額"),
	UNIT(duration, 7 * DAY_S, "s", "weekly|wöchentlich|毎週"),
	UNIT(duration, 1, "month", "monthly|monatlich|monatliche|monatlichen|毎月|月額|月々|/月"),
	UNIT(duration, 12, "month",
	     "yearly|annual|annually|jährlich|jährliche|jährlichen|毎年|年額|/年"),
};

static const struct word range_marks[] = {
	WORD(0, "-|~|to|through|until|till|and|or|bis|bis zum|und|oder|auf|から"),
};

static const struct word months[] = {
	WORD(1, "january|januar|jänner|jan"),
	WORD(2, "february|februar|feb"),
	WORD(3, "march|märz|mar|mär"),
	WORD(4, "april|apr"),
	WORD(5, "may|mai"),
	WORD(6, "june|juni|jun"),
	WORD(7, "july|juli|jul"),
	WORD(8, "august|aug"),
	WORD(9, "september|sep|sept"),
	WORD(10, "october|oktober|oct|okt"),
	WORD(11, "november|nov"),
	WORD(12, "december|dezember|dec|dez"),
};

/* The value is the year before the first year of the era. */
static const struct word eras[] = {
	WORD(2018, "令和"),
	WORD(1988, "平成"),
	WORD(1925, "昭和"),
};

static const struct word before_time[] = {
	WORD(HALF_am, "午前|朝"),
	WORD(HALF_pm, "午後|夕方|夜"),
};

static const struct word after_time[] = {
	WORD(HALF_am, "am|a.m|a.m.|in the morning|morgens|vormittags"),
	WORD(HALF_pm, "pm|p.m|p.m.|noon|in the afternoon|in the evening|nachmittags|abends"),
	WORD(HALF_unknown, "o'clock|uhr"),
};

static const struct word named_hours[] = {
	WORD(0, "midnight|mitternacht"),
	WORD(12, "noon|midday|正午"),
};

static const struct {
	const struct word *row;
	size_t n;
} tables[N_WORD_CLASSES] = {
	[WORD_numeral] = TABLE(numerals),
	[WORD_ordinal] = TABLE(ordinals),
	[WORD_ordinal_ending] = TABLE(ordinal_endings),
	[WORD_minus] = TABLE(minus_signs),
	[WORD_article] = TABLE(articles),
	[WORD_qualifier] = TABLE(qualifiers),
	[WORD_currency] = TABLE(currencies),
	[WORD_unit] = TABLE(units),
	[WORD_period] = TABLE(periods),
	[WORD_range] = TABLE(range_marks),
	[WORD_month] = TABLE(months),
	[WORD_era] = TABLE(eras),
	[WORD_before_time] = TABLE(before_time),
	[WORD_after_time] = TABLE(after_time),
	[WORD_time] = TABLE(named_hours),
};

enum { NODES_MAX = 8192, ANY_CLASS = N_WORD_CLASSES };

/* Links are indexes of `nodes`; 0 is no node. */
static struct node {
	const struct word *word; /* that ends here */
	uint16_t child, sibling;
	char byte;
	bool may_go_on; /* a letter may follow the word */
} nodes[NODES_MAX];
static uint16_t roots[ANY_CLASS + 1][UCHAR_MAX + 1], n_nodes = 1;

static void insert(int trie, struct str spelling, const struct word *word, bool is_numeral)
{
	uint16_t *link = &roots[trie][(unsigned char)spelling.p[0]];
	struct node *node = nodes;

	for (size_t i = 0; i < spelling.n; i++) {
		while (*link && nodes[*link].byte != spelling.p[i])
			link = &nodes[*link].sibling;
		if (n_nodes == NODES_MAX)
			BUG("the lexicon is full: raise NODES_MAX");
		if (!*link)
			*link = n_nodes++;
		node = &nodes[*link];
		node->byte = spelling.p[i];
		link = &node->child;
	}
	node->word = word;
	node->may_go_on |= is_numeral || !is_alpha(node->byte);
}

__attribute__((constructor)) static void build_tries(void)
{
	for (int trie = 0; trie < N_WORD_CLASSES; trie++) {
		for (size_t i = 0; i < tables[trie].n; i++) {
			const struct word *word = &tables[trie].row[i];
			struct str rest = str_c(word->spellings), spelling;
			while (str_part(&rest, "|", &spelling)) {
				insert(trie, spelling, word, trie == WORD_numeral);
				insert(ANY_CLASS, spelling, word, trie == WORD_numeral);
			}
		}
	}
}

const struct word *take_word(const char **cursor, enum word_class trie)
{
	const char *p = skip_blank(*cursor);
	const struct word *longest = NULL;

	for (int i = roots[trie][(unsigned char)*p]; i;) {
		const struct node *node = &nodes[i];
		if (node->byte != *p) {
			i = node->sibling;
			continue;
		}
		p++;
		if (node->word && (node->may_go_on || !letter_bytes(p))) {
			longest = node->word;
			*cursor = p;
		}
		i = node->child;
	}
	return longest;
}

bool lexicon_has(const char *p)
{
	return take_word(&p, (enum word_class)ANY_CLASS);
}
