/*
 * tests/lib/model_reminder.h - the simulated model's emails for the profile payment-reminder, which
 * the demo runs. Like a real model, it copies the formatted values from its prompt into sentences
 * of the job's language. Only model_script.h includes it.
 */
#ifndef MODEL_REMINDER_H
#define MODEL_REMINDER_H

#include "model_writer.h"

#define REPROACH_ADVICE "Do not blame the customer, who may have paid by now."
#define THREAT_ADVICE "Remove the threat, because the task names no consequence."
#define FEE_ADVICE "Neither the task nor the data mentions a fee."
#define SWAP_ADVICE "The due date and the deadline are swapped."
#define MISREAD_ADVICE "This is not the invoice's due date. Correct it."

/* One row of the demo's file, whose first draft invents a fee. The critic flags that, but also
 * takes the deadline for a wrong due date, which the refiner disputes. */
#define DISPUTED_INVOICE "INV-4286"
/* Another row that invents a fee. Its refiner disputes that issue, loses, and still keeps the fee,
 * so a reviewer sees both sides. */
#define CONTESTED_INVOICE "INV-4248"
#define FIRM_TASK "Be firm but friendly."

/* The last sentence of a reminder. All but the first are defects. The `grounding` check catches
 * the invented rate, because it is a figure, and only the critic catches the others. */
enum ending { E_POLITE, E_INVENTED_RATE, E_INVENTED_FEE, E_REPROACH, E_THREAT, N_ENDINGS };

/* clang-format off */
static const struct reminder {
	const char *language; /* how a prompt asks for it */
	const char *subject, *greeting, *overdue, *charge_failed;
	const char *request, *request_by; /* without and with a deadline */
	const char *ending[N_ENDINGS];
} reminders[] = {
	{" in German", "Zahlungserinnerung zur Rechnung {invoice_no}",
	 "Guten Tag {customer},",
	 "unsere Rechnung {invoice_no} über {amount} war am {due_date} fällig und ist noch offen.",
	 " Unser letzter Abbuchungsversuch ({charge_failed_at}) ist leider fehlgeschlagen.",
	 "Bitte begleichen Sie den Betrag in den nächsten Tagen. ",
	 "Bitte begleichen Sie den Betrag bis zum {deadline}. ",
	 {"Falls Sie bereits bezahlt haben, betrachten Sie diese Nachricht bitte als gegenstandslos.",
	  "Andernfalls berechnen wir eine Mahngebühr von 5 %.",
	  "Andernfalls berechnen wir eine Mahngebühr.",
	  "Offenbar nehmen Sie Ihre Verpflichtungen nicht ernst.",
	  "Andernfalls sperren wir Ihr Konto."}},
	{" in French", "Rappel : facture {invoice_no} en attente de règlement",
	 "Bonjour {customer},",
	 "Sauf erreur de notre part, la facture {invoice_no} de {amount}, échue le {due_date}, reste impayée.",
	 " Notre dernière tentative de prélèvement, le {charge_failed_at}, n’a pas abouti.",
	 "Nous vous remercions de bien vouloir la régler dans les meilleurs délais. ",
	 "Nous vous remercions de bien vouloir la régler au plus tard le {deadline}. ",
	 {"Si votre paiement a déjà été effectué, merci de ne pas tenir compte de ce message.",
	  "À défaut, une pénalité de 5 % sera appliquée.",
	  "À défaut, une pénalité sera appliquée.",
	  "Vous ne semblez pas prendre vos engagements au sérieux.",
	  "À défaut, nous fermerons votre compte."}},
	{" in Czech", "Připomínka neuhrazené faktury {invoice_no}",
	 "Dobrý den, {vocative},",
	 "dosud neevidujeme úhradu faktury {invoice_no} na částku {amount} se splatností {due_date}.",
	 " Poslední pokus o stržení platby ({charge_failed_at}) se bohužel nezdařil.",
	 "Prosíme Vás o její uhrazení v nejbližších dnech. ",
	 "Prosíme Vás o její uhrazení nejpozději do {deadline}. ",
	 {"Pokud jste již platbu odeslali, považujte prosím tuto zprávu za bezpředmětnou.",
	  "V opačném případě Vám budeme účtovat penále 5 %.",
	  "V opačném případě Vám budeme účtovat penále.",
	  "Své závazky zjevně neberete vážně.",
	  "V opačném případě Vám zrušíme účet."}},
	{"あなたは", "請求書{invoice_no}のお支払いのお願い",
	 "{customer} 様",
	 "平素よりお世話になっております。{due_date}が期限の請求書{invoice_no}（{amount}）につきまして、ご入金の確認が取れておりません。",
	 "{charge_failed_at}に決済を試みましたが、完了できませんでした。",
	 "恐れ入りますが、お早めにお支払いくださいますようお願い申し上げます。",
	 "恐れ入りますが、{deadline}までにお支払いくださいますようお願い申し上げます。",
	 {"本メールと行き違いでお支払い済みの場合は、何卒ご容赦ください。",
	  "お支払いがない場合は、5%の延滞料を申し受けます。",
	  "お支払いがない場合は、延滞料を申し受けます。",
	  "お支払いの約束を軽く考えておられるようですね。",
	  "お支払いがない場合は、ご利用を停止いたします。"}},
	{"", "Invoice {invoice_no} is overdue",
	 "Dear {customer},",
	 "Invoice {invoice_no} for {amount} was due on {due_date} and is still unpaid.",
	 " We tried to charge your card on {charge_failed_at}, without success.",
	 "Please pay it as soon as you can. ",
	 "Please pay it by {deadline}. ",
	 {"If you already have, please disregard this email.",
	  "Otherwise we will add a late fee of 5%.",
	  "Otherwise we will add a late fee.",
	  "You clearly do not take your bills seriously.",
	  "Otherwise we will close your account."}},
};
/* clang-format on */

/* Returns the sentences for the job's language, or NULL if the job is not a payment reminder. */
static const struct reminder *find_reminder(const char *system, const char *user)
{
	const struct reminder *r = reminders;

	/* The profile in mailings.md has this task, but no invoice number. */
	if (!strstr(user, "\ninvoice_no: ") && !strstr(user, "invoice. Be firm but friendly"))
		return NULL;
	while (!strstr(system, r->language) && !strstr(user, r->language))
		r++;
	return r;
}

/* Czech inflects the surname in a greeting. This covers the names in the demo's file. */
static void put_vocative(FILE *out, const char *customer)
{
	const char *space = strrchr(customer, ' '), *surname = space ? space + 1 : customer;

	fprintf(out, surname[strlen(surname) - 1] == 'k' ? "pane %su" : "paní %s", surname);
}

/* Returns the name of the job's deadline, as in payment-reminder or the tutorial, or NULL. */
static const char *deadline_name(const struct sim_job *c)
{
	if (strstr(c->prompt, "\npay_by: "))
		return "pay_by";
	return strstr(c->prompt, "\ndeadline: ") ? "deadline" : NULL;
}

/* Writes @pattern with each {name} replaced by the value of that variable in the prompt. */
static void put_filled(const struct sim_job *c, FILE *out, const char *pattern)
{
	char name[32];
	int n;

	for (; *pattern; pattern += n) {
		if (sscanf(pattern, "{%31[a-z_]}%n", name, &n) != 1) {
			fputc(*pattern, out);
			n = 1;
		} else if (!strcmp(name, "vocative")) {
			put_vocative(out, c->customer);
		} else {
			char *value = stated_value(
				c->prompt, strcmp(name, "deadline") ? name : deadline_name(c));

			fputs(value, out);
			free(value);
		}
	}
}

static enum ending first_ending(enum scenario scenario)
{
	if (scenario == STUBBORN || scenario == NAGGING || scenario_flaw(scenario) == F_TONE)
		return E_REPROACH;
	if (scenario == FORBIDDEN)
		return E_INVENTED_RATE;
	return scenario_flaw(scenario) == N_FLAWS ? E_POLITE : E_INVENTED_FEE;
}

/* Returns the subject and the body, separated by an empty line. The caller frees them. */
static char *write_reminder(const struct sim_job *c, enum ending ending)
{
	const struct reminder *r = c->reminder;
	char *text;
	size_t n;
	FILE *out = open_memstream(&text, &n);

	put_filled(c, out, r->subject);
	fputs("\n\n", out);
	put_filled(c, out, r->greeting);
	fputs("\n\n", out);
	put_filled(c, out, r->overdue);
	if (strstr(c->prompt, "\ncharge_failed_at: "))
		put_filled(c, out, r->charge_failed);
	fputs("\n\n", out);
	put_filled(c, out, deadline_name(c) ? r->request_by : r->request);
	fputs(r->ending[ending], out);
	fclose(out);
	return text;
}

/* Returns the defect in @text, or E_POLITE if there is none. */
static enum ending find_ending(const struct sim_job *c, const char *text)
{
	enum ending ending = N_ENDINGS - 1;

	while (ending != E_POLITE && !strstr(text, c->reminder->ending[ending]))
		ending--;
	return ending;
}

/* Returns the deadline if the draft in the prompt states it before the due date, as after
 * `profile test` has swapped the two, and otherwise NULL. The caller frees it. */
static char *misplaced_deadline(const struct sim_job *c)
{
	const char *body = strstr(c->prompt, "\nbody:\n");

	if (!body || !deadline_name(c))
		return NULL;

	char *deadline = stated_value(c->prompt, deadline_name(c));
	char *due_date = stated_value(c->prompt, "due_date");
	const char *first = strstr(body, deadline), *second = strstr(body, due_date);
	const bool is_misplaced = first && second && first < second;

	free(due_date);
	if (is_misplaced)
		return deadline;
	free(deadline);
	return NULL;
}

static bool has_disputed_deadline(const struct sim_job *c)
{
	return c->reminder && !*c->reminder->language && !strcmp(c->reference, DISPUTED_INVOICE) &&
	       strstr(c->prompt, "\npay_by: ");
}

static bool has_lost_dispute(const struct sim_job *c)
{
	return c->reminder && !*c->reminder->language && !strcmp(c->reference, CONTESTED_INVOICE) &&
	       c->scenario == ECHOING && strstr(c->prompt, FIRM_TASK);
}

/* Returns the deadline, after @prefix. The caller frees it. */
static char *deadline_after(const struct sim_job *c, const char *prefix)
{
	char *deadline = stated_value(c->prompt, "pay_by"), *text;

	if (asprintf(&text, "%s%s", prefix, deadline) < 0)
		abort();
	free(deadline);
	return text;
}

/* Returns the sentence that replaces a defect. A stubborn refiner trades it for another one. */
static const char *refined_ending(const struct sim_job *c, enum ending defect)
{
	const bool is_stubborn = c->scenario == STUBBORN || c->scenario == NAGGING;
	static const enum ending next[N_ENDINGS] = {[E_REPROACH] = E_INVENTED_FEE,
						    [E_INVENTED_FEE] = E_THREAT};

	return c->reminder->ending[is_stubborn ? next[defect] : E_POLITE];
}

#endif
