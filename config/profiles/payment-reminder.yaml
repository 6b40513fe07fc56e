# Reminds a customer of an overdue invoice. The model writes the prose, and draftmill computes the
# deadline, formats the data, and adds the payment link, the signature and the legal footer.
# `make demo` runs this profile on payment-reminder/invoices.csv.

task: >-
  Remind the customer of the overdue invoice, and ask for payment by the date in pay_by. Be firm but
  friendly.
models: {generator: drafting, critic: critiquing}

# Models see values formatted for the job's language, such as "1.249,00 €" for 124900 in German.
# They never see private variables. Columns that are not listed here are ignored. `min` rejects
# a credit or a balance of 0.
variables:
  customer:         {type: name}
  invoice_no:       {type: string}
  amount_cents:     {type: money, minor_units: true, currency_from: currency, min: 0.01}
  due_date:         {type: date}
  charge_failed_at: {type: datetime, zone_from: time_zone, optional: true}
  pay_by:           {type: date, formula: today + 5 business days}
  tier:             {type: string, private: true, optional: true}
  email:            {type: email, private: true}
  pay_url:          {type: url, private: true}
data_subject: email
# holidays: [2027-01-01, 2027-03-17]    # days from Monday to Friday that are not business days

fields: [subject, body]
constraints:
  - default: Begin the body with a formal greeting.
    ja: 本文は宛名（様）で始め、敬体で書くこと。
  - default: Set no deadline other than pay_by, mention no fee or consequence that the task does not state, and never blame the customer.
    ja: pay_by 以外の期限を設けず、依頼にない手数料や措置には触れず、お客様を責めないこと。
  # The generator refers such a job to a reviewer.
  - default: do_not_send if the recipient died or says they paid.
    ja: do_not_send は、受取人の死亡や支払済みの申告がある場合に使うこと。

# The greeting is left to the model because many languages inflect names, as in "pane Nováku" for
# Novák. A job in a language that has no template is refused.
template:
  body:
    en: |
      {{body}}

      Pay online: {{pay_url}}

      Kind regards,
      Acme Billing
      Acme Ltd, 12 Harbour Road, Dublin. Registered in Ireland, no. 123456.
    de: |
      {{body}}

      Online bezahlen: {{pay_url}}

      Mit freundlichen Grüßen
      Ihre Acme-Buchhaltung
      Acme Ltd, 12 Harbour Road, Dublin. Eingetragen in Irland unter Nr. 123456.
    fr: |
      {{body}}

      Payer en ligne : {{pay_url}}

      Cordialement,
      Le service facturation d’Acme
      Acme Ltd, 12 Harbour Road, Dublin. Société immatriculée en Irlande sous le n° 123456.
    cs: |
      {{body}}

      Zaplatit online: {{pay_url}}

      S pozdravem
      fakturační oddělení Acme
      Acme Ltd, 12 Harbour Road, Dublin. Společnost je zapsána v Irsku pod číslem 123456.
    ja: |
      {{body}}

      お支払いページ： {{pay_url}}

      Acme 請求担当
      Acme Ltd, 12 Harbour Road, Dublin（アイルランド法人登録番号 123456）

checks:
  - {type: must_include, field: body, variables: [customer, invoice_no, amount_cents, due_date, pay_by]}
  - {type: characters, field: body, max: 900}
  - {type: grounding}           # pay_by has a formula, so the model may only copy figures
  - {type: language}
  - {type: no_placeholders}
  - {type: plain_text}
  - {type: urls, hosts: [pay.example.com]}    # put the host of your pay_url here

stakes_rules:                   # reminders to these customers need review even if they pass
  - {variable: tier, one_of: [enterprise], stakes: high}

limits:
  max_cost_usd: 0.30
  max_active_ms: 240000

max_output_tokens:
  generator: 800
  critic: 800
  refiner: 800
