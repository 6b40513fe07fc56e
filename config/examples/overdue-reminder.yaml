# Reminds a customer of an overdue invoice, for the Debezium example in manual/mappings.md. The
# mapping supplies the id and the variables. To enable it:
#
#     cp config/examples/overdue-reminder.yaml config/profiles

task: Remind the customer of the overdue invoice and ask for payment. Be firm but friendly.
models: {generator: drafting, critic: critiquing}

input:
  filter:                       # an invoice that no longer matches loses its pending reminder
    - {column: status, one_of: [overdue]}

variables:
  customer:     {type: name}
  invoice_no:   {type: string}
  amount_cents: {type: money, minor_units: true, currency_from: currency, min: 0.01}
  due_date:     {type: date}
  email:        {type: email, private: true}
  pay_url:      {type: url, private: true}

fields: [subject, body]
constraints:
  - Begin the body with a formal greeting.
  - Mention no fee, deadline or consequence that the task does not state, and never blame the customer.
  - do_not_send if the recipient died or says they paid.    # a reviewer then decides

template:                       # payment-reminder.yaml has more languages
  body:
    en: |
      {{body}}

      Pay online: {{pay_url}}

      Kind regards,
      Acme Billing

checks:
  - {type: must_include, field: body, variables: [customer, invoice_no, amount_cents, due_date]}
  - {type: characters, field: body, max: 900}
  - {type: grounding}
  - {type: language}
  - {type: no_placeholders}
  - {type: plain_text}
  - {type: urls, hosts: [pay.example.com]}    # put the host of your pay_url here

limits:
  max_cost_usd: 0.30
