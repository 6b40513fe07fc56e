/*
 * mapping/filter_role.c - recognizes opt-outs, marks that an email was sent, and counts of days.
 *
 * A heading alone decides nothing. `Unsubscribed: yes` may be dropped, as for a newsletter, or
 * kept, as for a confirmation, and only the first is an opt-out.
 */
#include "mapping/filter_role.h"

#include "base/core/array.h"
#include "base/text/text.h"
#include "core/check/value.h"
#include "core/job/content.h"

/* ---- headings ---- */

/* The first row that has a part of the heading decides. In a part, _ is the edge of a word, and ^
 * and $ are the start and the end of the heading. */
static const struct {
	enum heading meaning;
	const char *parts;
} headings[] = {
	/* Something else was sent than the email. */
	{HEADING_OTHER, "_payment_sent_ _inkasso_ _an_agentur_ _an_anwalt_ _à_l_agence_ "
			"_a_agencia_ _a_la_agencia_"},
	/* This comes early because of "Consent Form Sent". */
	{HEADING_SENT,
	 "_sent_ _gesendet_ _versendet_ _versandt_ _verschickt_ _envoyé _envoye_ "
	 "_envoyee_ _enviad 送信済 配信済 _送付済 案内送付済 書送付済 状送付済 メール送付済"},
	/* A link is no opt-out, but "Unsubscribed via Link" is. */
	{HEADING_REFUSAL, "unsubscribed _opted_out_ _abgemeldet_ _unsubscribe_link_click"},
	{HEADING_OTHER, "url_ link_ _token_ _lien_ _enlace_ リンク"},
	{HEADING_REFUSAL,
	 "_opt_out optout _optedout unsubscri _unsub_ _dnc_ _no_contact_ _not_contact_ "
	 "_not_email_ _not_e_mail_ _not_mail_ _not_send_ _dont_contact_ _don_t_contact_ "
	 "_not_be_contacted_ _not_to_be_contacted_ donotcontact donotemail donotmail "
	 "abgemeldet abmeld abbestell widerspruch widersprochen werbesperre kontaktsperre "
	 "werbeverbot kontaktverbot _nicht_kontaktieren_ _nicht_anschreiben_ _keine_werbung_ "
	 "_kein_kontakt_ "
	 "désabonn desabonn désinscri desinscri _pas_contacter_ _plus_contacter_ _opposition_ "
	 "^_baja_ _de_baja_ desuscri _cancelar_suscrip _suscripción_cancelada_ _no_contactar_ "
	 "_no_enviar_ _exclusión_voluntaria_ "
	 "配信停止 配信解除 配信拒否 配信不要 配信不可 受信拒否 購読解除 登録解除 連絡不可 "
	 "連絡不要 連絡禁止 連絡拒否 オプトアウト"},
	{HEADING_CONSENT, "consent _opt_in_ _opted_in_ _optin_ einwillig eingewilligt zustimmung "
			  "zugestimmt einverst 同意 承諾 許諾 配信許可 オプトイン"},
	{HEADING_SENT,
	 "_reminded_ _notified_ _emailed_ _mailed_ _contacted_ _last_remind _last_notif "
	 "_reminder_count_ _erinnert_ _gemahnt_ _benachrichtigt_ _angeschrieben_ "
	 "_letzte_erinnerung_ _letzte_mahnung_ _relancé _rappelé _notifié _notifie_ "
	 "_dernier_rappel_ _dernière_relance_ _derniere_relance_ _recordad _notificad _avisad "
	 "_último_recordatorio_ _ultimo_recordatorio_ _último_aviso_ "
	 "通知済 督促済 催促済 連絡済 リマインド済 送信日 最終通知 最終督促 最終リマインド"},
};

/* These reverse a heading, as in "Not Unsubscribed" and "Consent Withdrawn". */
static const char negated_refusals[] = "_not_unsub _not_opted_out_ _nicht_abgemeldet_ _non_dés";
static const char withdrawals[] =
	"_no_consent _not_ _without_ _withdraw _revo _refus _denied_ _declined_ _kein _nicht_ "
	"_ohne_ widerruf _verweigert_ _sans_ _non_ _retir _retrait_ _révoqu _sin_ _denegad "
	"撤回 拒否 不同意 未同意 同意なし 同意しない";

/* "Sent to Customer" records the email, whereas "Sent to Agency" hands the case to someone else. */
static const char addressees[] =
	"_to_$ _customer _client _recipient _contact _debtor _payer _buyer _member _subscriber "
	"_user _patient _tenant _resident _owner _guest _donor _student _parent _employee "
	"_applicant _candidate _attendee _participant _supplier _vendor _address _email _e_mail "
	"_draftmill_";

/* "Reminder Sent" names a message, and "Date Sent" names nothing, but "Goods Sent" is no email. */
static const char messages[] =
	"mail_ mails_ _remind _notice _notif_ _notification _message _letter newsletter _alert "
	"_invoice _statement _receipt _confirmation _invit _welcome _follow_up _followup _dunning "
	"_form_ erinner mahn nachricht schreiben rechnung bestätigung einladung _courriel _relanc "
	"_rappel _factur _correo _mensaje _recordatorio _aviso _notificaci "
	"メール 通知 督促 催促 リマインド 案内 請求書";
static const char fillers[] =
	"_is_ _was_ _has_ _been_ _already_ _first_ _last_ _date_ _time _at_ _on_ _to_ _by_ _the_ "
	"_utc_ _count_ _flag_ _status_ _after_ _data_ _am_ _an_ _bereits_ _zuletzt_ _kunde _le_ "
	"_déjà_ _au_ _el_ _al_ _ya_ _fecha_ _de_";

static bool has_part(struct str words, const char *parts)
{
	for (struct str rest = str_c(parts), part; str_part(&rest, " ", &part);)
		if (str_find(words, part, 0) >= 0)
			return true;
	return false;
}

static struct str words_of(struct arena *scratch, struct str column)
{
	const struct str folded = text_fold(scratch, text_snake_case(scratch, column));

	return arena_printf(scratch, "^_%.*s_$", STR_ARG(folded));
}

/* Whether a heading with one of the @verbs of sending is about the email. If it is not known to be,
 * its condition stops a queued email like any other, because that can be undone. */
static bool is_about_email(struct arena *scratch, struct str words, const char *verbs)
{
	if (has_part(words, messages))
		return true;
	for (struct str rest = words, word; str_part(&rest, "_", &word);) {
		const struct str alone = arena_printf(scratch, "_%.*s_", STR_ARG(word));

		if (!str_only(word, "^$0123456789") && word.n && !has_part(alone, verbs) &&
		    !has_part(alone, fillers) && !has_part(alone, addressees))
			return false;
	}
	return true;
}

enum heading filter_heading(struct arena *scratch, struct str column)
{
	const struct str words = words_of(scratch, column);
	const int64_t sent_to = str_find(words, STR_OF("_sent_to_"), 0);

	if (sent_to >= 0 && !has_part(str_sub(words, (size_t)sent_to, words.n), addressees))
		return HEADING_OTHER;
	for (size_t i = 0; i < ARRAY_LEN(headings); i++) {
		const enum heading meaning = headings[i].meaning;

		if (!has_part(words, headings[i].parts))
			continue;
		if (meaning == HEADING_SENT && !is_about_email(scratch, words, headings[i].parts))
			return HEADING_OTHER;
		if (meaning == HEADING_CONSENT && has_part(words, withdrawals))
			return HEADING_REFUSAL;
		if (meaning == HEADING_REFUSAL && has_part(words, negated_refusals))
			return HEADING_CONSENT;
		return meaning;
	}
	return HEADING_OTHER;
}

/* A heading with a number, such as "Logins in 30 Days", counts something else. */
static enum day_count day_count_of(struct str words)
{
	static const char days[] = "_days ^_overdue_$ _dpd_ _tage_ verzugstage_ _jours_ _días_ "
				   "_dias_ 日数";
	static const char countdowns[] =
		"_until_ _till_ _left_ _remaining_ _before_ _days_to_ _due_in_ _expires_in_ _bis_ "
		"_verbleib _restant _avant_ _hasta_ _para_ 残 まで";

	if (!has_part(words, days) || str_has_any(words, "0123456789"))
		return DAYS_NONE;
	return has_part(words, countdowns) ? DAYS_FALLING : DAYS_RISING;
}

/* ---- answers ---- */

enum yes_no filter_answer(struct arena *scratch, struct str text, enum yes_no refusal)
{
	/* clang-format off */
	static const char *const affirming[] = {
		"granted", "given", "accepted", "agreed", "signed", "confirmed", "sent", "erteilt",
		"accordé", "accepté", "otorgado", "aceptado", "済", "済み", nullptr};
	static const char *const allowing[] = {
		"subscribed", "opted in", "opted_in", "opt-in", "opt_in", "consented", "angemeldet",
		"abonné", "suscrito", "同意", "同意する", "同意済み", nullptr};
	static const char *const refusing[] = {
		"unsubscribed", "opted out", "opted_out", "opt-out", "opt_out", "do not contact",
		"denied", "declined", "refused", "revoked", "withdrawn", "abgemeldet", "abgelehnt",
		"widerrufen", "désabonné", "refusé", "retiré", "baja", "denegado", "revocado",
		"配信停止", "停止", "拒否", "不同意", "同意しない", nullptr};
	/* clang-format on */
	struct variable boolean = {0};

	if (value_read(scratch, &(struct value_spec){.type = VARIABLE_BOOLEAN}, text,
		       &(struct value_context){0}, &boolean, nullptr))
		return str_is(boolean.value, "true") ? ANSWER_YES : ANSWER_NO;
	if (!refusal)
		return ANSWER_NONE;
	const struct str word = text_fold(scratch, text_trim(text));

	if (str_among(word, affirming) >= 0)
		return ANSWER_YES;
	if (str_among(word, allowing) >= 0)
		return refusal == ANSWER_YES ? ANSWER_NO : ANSWER_YES;
	return str_among(word, refusing) >= 0 ? refusal : ANSWER_NONE;
}

/* ---- conditions ---- */

/* The cells that a predicate is meant to keep. */
struct kept {
	bool yes, no, blank;
};

/* Whoever lists "x" has a column in which it is a check mark. */
static enum yes_no listed_answer(struct arena *scratch, struct str value, enum yes_no refusal)
{
	return str_is(value, "x") ? ANSWER_YES : filter_answer(scratch, value, refusal);
}

static bool keeps_number(struct arena *scratch, const struct predicate *p, const char *number)
{
	return value_is_exact(p->at_least.p ? p->at_least : p->at_most) &&
	       predicate_test(scratch, p, (struct operand){.number = str_c(number)}) == TRUTH_TRUE;
}

static struct kept kept_by(struct arena *scratch, const struct predicate *p, enum yes_no refusal)
{
	struct kept listed = {0};

	if (p->empty)
		return (struct kept){.yes = p->empty == EMPTY_FORBIDDEN,
				     .blank = p->empty == EMPTY_REQUIRED};
	if (predicate_has_bounds(p))
		return (struct kept){.yes = keeps_number(scratch, p, "1"),
				     .no = keeps_number(scratch, p, "0")};
	for (int i = 0; i < p->n_value; i++) {
		const enum yes_no answer = listed_answer(scratch, p->value[i], refusal);

		listed.yes |= answer == ANSWER_YES;
		listed.no |= answer == ANSWER_NO;
		listed.blank |= !p->value[i].n;
	}
	return p->n_one_of ? listed : (struct kept){!listed.yes, !listed.no, !listed.blank};
}

static enum yes_no dropped_answer(struct kept kept)
{
	if (kept.yes)
		return kept.no ? ANSWER_NONE : ANSWER_NO;
	return kept.no || kept.blank ? ANSWER_YES : ANSWER_NONE;
}

static bool lists_only_answers(struct arena *scratch, const struct predicate *p)
{
	for (int i = 0; i < p->n_value; i++)
		if (!listed_answer(scratch, p->value[i], ANSWER_NONE) &&
		    !content_is_null(p->n_one_of ? p->one_of[i] : p->none_of[i]))
			return false;
	return p->n_value > 0;
}

/* "Y" may be a fare class, and "NO" a country, so only these stand for their other spellings. */
static bool lists_yes(const struct predicate *p)
{
	static const char *const yes[] = {"yes", "ja", "oui", "sí", "はい", nullptr};

	for (int i = 0; i < p->n_value; i++)
		if (str_among(p->value[i], yes) >= 0)
			return true;
	return false;
}

void filter_derive_role(struct arena *scratch, struct filter_condition *c)
{
	const enum heading heading = filter_heading(scratch, c->column);
	const enum yes_no meant = heading == HEADING_OTHER     ? ANSWER_NONE
				  : heading == HEADING_CONSENT ? ANSWER_NO
							       : ANSWER_YES;
	const enum yes_no dropped = dropped_answer(kept_by(scratch, &c->test, meant));
	/* A date or a count of reminders outgrows its upper bound by the sending. */
	const bool seems_sent = heading == HEADING_SENT && (dropped == meant || c->test.at_most.p);
	const bool seems_opt_out = meant && heading != HEADING_SENT && dropped == meant;

	c->keeps_yes = c->test.n_one_of && lists_yes(&c->test);
	c->days = day_count_of(words_of(scratch, c->column));
	if (c->opt_out ? c->opt_out == ANSWER_YES : seems_opt_out && c->marks_sent != ANSWER_YES) {
		c->role = FILTER_OPTS_OUT;
		c->drops = dropped;
		c->is_strict = dropped && lists_only_answers(scratch, &c->test);
		return;
	}
	if (c->marks_sent ? c->marks_sent == ANSWER_YES : seems_sent)
		c->role = FILTER_MARKS_SENT;
	c->drops = c->test.n_none_of && lists_yes(&c->test) ? ANSWER_YES : ANSWER_NONE;
}
