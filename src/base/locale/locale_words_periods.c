/*
 * base/locale/locale_words_periods.c - collects the words for periods of time. ICU has "tomorrow"
 * and "next month" in every language, but neither "fortnight" nor "business day".
 */
#include "locale_words_load.h"

#include "base/core/array.h"

#include <unicode/ureldatefmt.h>

enum { HOUR = DURATION_DAY >> 1, DAY = DURATION_DAY, WEEK = DAY << 1, MONTH = DAY << 2 };
enum { YEAR = DAY << 3 };

void loader_add_relative_dates(struct loader *l)
{
	static const URelativeDateTimeUnit units[] = {UDAT_REL_UNIT_DAY, UDAT_REL_UNIT_WEEK,
						      UDAT_REL_UNIT_MONTH, UDAT_REL_UNIT_YEAR};
	static const int offsets[] = {-2, -1, 1, 2};
	URelativeDateTimeFormatter *f = ureldatefmt_open(
		l->id, nullptr, UDAT_STYLE_LONG, UDISPCTX_CAPITALIZATION_NONE, IGNORE_ERROR);

	for (size_t i = 0; f && i < ARRAY_LEN(units); i++) {
		for (const int *n = offsets; n < offsets + ARRAY_LEN(offsets); n++) {
			const struct str phrase =
				loader_result(l, ureldatefmt_format(f, *n, units[i], l->text,
								    UTF16_MAX, IGNORE_ERROR));

			vocabulary_add(l->arena, l->vocabulary, WORD_PERIOD, phrase,
				       (struct word){.value = DAY << i |
							      (*n < 0 ? -*n : *n) * PERIOD_FACTOR});
		}
	}
	ureldatefmt_close(f);
}

/* Words of more than three letters also match with an ending, so these are stems. */
static const struct {
	enum word_kind kind;
	int value;
	const char *spellings;
} shared[] = {
	{WORD_PERIOD, HOUR, "h,hr,hrs,std,小时"},
	{WORD_PERIOD, DAY, "d,j,gg,night,nacht,nuit,noche,noite,nott,泊,dnů,dni,dnech,天"},
	{WORD_PERIOD, DAY | PERIOD_FACTOR,
	 "overnight,evening before,vorabend,vortag,folgetag,lendemain,veille,víspera,véspera,하루"},
	{WORD_PERIOD, DAY | 2 * PERIOD_FACTOR,
	 "couple of days,day after tomorrow,day before yesterday,يومين,יומיים"},
	{WORD_PERIOD, DAY | 8 * PERIOD_FACTOR, "huitaine"},
	{WORD_PERIOD, WEEK, "wk,wks,hebdo,wekelijk,týdn,tygod,週,星期"},
	{WORD_PERIOD, WEEK | 2 * PERIOD_FACTOR,
	 "fortnight,couple of weeks,biweek,bi-week,week after next,other week,"
	 "quinzaine,quincena,quinzena,再来週,隔週,أسبوعين,שבועיים"},
	{WORD_PERIOD, MONTH, "mo,mos,eom,mensu,mensa,mensi,月,ヶ月,ヵ月,カ月,ケ月,箇月,kuun,달,월"},
	{WORD_PERIOD, MONTH | PERIOD_FACTOR, "vormonat,folgemonat"},
	{WORD_PERIOD, MONTH | 2 * PERIOD_FACTOR,
	 "month after next,other month,bimonth,bimestr,翌々月,再来月,隔月,شهرين,חודשיים"},
	{WORD_PERIOD, MONTH | 3 * PERIOD_FACTOR,
	 "quarter,quartal,vierteljahr,trimestr,kwartaal,kvartal,四半期,季度,분기"},
	{WORD_PERIOD, MONTH | 6 * PERIOD_FACTOR,
	 "half a year,half year,half-year,semiannu,semi-annu,halbjahr,halbes jahr,halben jahr,"
	 "half jaar,semestr,medio año,meio ano,半年"},
	{WORD_PERIOD, YEAR, "yr,yrs,annua,annue,année,anual,anniversar"},

	{WORD_QUALIFIER, QUALIFIER_BUSINESS,
	 "business,working,work,banking,trading,werk,arbeit,bankarbeit,geschäft,arbets,arbejds,"
	 "arbeids,virke,bank,arki,työ,munka,iş,営業,稼働,平日,工作,營業,영업,कार्य"},
	{WORD_QUALIFIER, QUALIFIER_BUSINESS | QUALIFIER_FOLLOWS,
	 "ouvré,ouvrab,hábil,laborab,laboral,útil,úteis,lavorativ,ferial,robocz,pracovn,рабоч,"
	 "робоч,работн,lucrătoa,εργάσιμ,kerja,làm việc,ทำการ,عمل,עסקים,עבודה"},
	{WORD_QUALIFIER, QUALIFIER_END,
	 "end,ende,fin,fim,final,finais,fine,eind,last day,letzten tag,dernier jour,último día"},
	{WORD_QUALIFIER, QUALIFIER_END | QUALIFIER_FOLLOWS, "末,底,말"},
	{WORD_QUALIFIER, QUALIFIER_NEXT,
	 "a,another,next,coming,subsequent,previous,nächst,folge,kommend,"
	 "darauffolgend,volgend,翌,前,次,下,다음"},
	{WORD_QUALIFIER, QUALIFIER_NEXT | QUALIFIER_FOLLOWS,
	 "after,before,following,suivant,précédent,anterior,"
	 "prochain,próxim,siguiente,que viene,seguinte,que vem,prossim,successiv"},
	{WORD_QUALIFIER, QUALIFIER_EVERY,
	 "every,each,per,jede,alle,chaque,tous les,toutes les,cada,ogni,elke,毎,每,매"},
	{WORD_QUALIFIER, QUALIFIER_EVERY | QUALIFIER_FOLLOWS, "apart,ごと,마다"},
	{WORD_QUALIFIER, QUALIFIER_HOLIDAY,
	 "holidays,bank holiday,public holiday,closed on,new year,christmas,easter,thanksgiving,"
	 "feiertag,férié,festivo,feriado,feestdag,祝日,祝祭日,休業,年末年始,节假日,공휴일"},
	{WORD_QUALIFIER, QUALIFIER_TERM,
	 "net,netto,term,grace,notice,period,duration,frist,zahlungsfrist,zahlungsziel,laufzeit,"
	 "délai,plazo,prazo"},
};

void loader_add_shared_periods(struct loader *l)
{
	for (size_t i = 0; i < ARRAY_LEN(shared); i++)
		for (struct str rest = str_c(shared[i].spellings), one; str_part(&rest, ",", &one);)
			vocabulary_add(l->arena, l->vocabulary, shared[i].kind, one,
				       (struct word){.value = shared[i].value});
}
