# Started by `draftmill init`. `draftmill help profile` lists all keys.

task: Remind the customer of the overdue invoice. Be firm but friendly.
language: en-US
models: {generator: drafting, critic: critiquing}

campaign: reminders  # the ids belong to this name, so keep it
once_per: campaign  # an id gets one email ever
input:
  id: invoice_no

variables:
  invoice_no:   {type: string}
  customer:     {type: name}
  amount_cents: {type: money, currency_from: currency, minor_units: true}
  due_date:     {type: date}
  email:        {type: email, private: true}
  # Compute each deadline or total, so that models only copy figures. Name it in the task,
  # and require it with must_include below, or another date could pass in its place.
  # deadline: {type: date, formula: today + 5 business days}
# holidays: [2027-01-01]  # not business days
data_subject: email  # identifies the person, for erasure requests
# Not used, so neither sent nor stored: id, language, time_zone, tier, charge_failed_at, pay_url,
#   exported_at

fields: [subject, body]
limits: {max_cost_usd: 0.30}  # for each email
constraints:
  - do_not_send if the recipient died or says they paid.  # a reviewer then decides
template:  # no model can change this
  # If you add a greeting, remove the check `recipient`, or the model's greeting stays too.
  body: |
    {{body}}

    Acme Billing

hold: true  # no email is sent until you release its batch
send:
  from: "billing@example.com"
  to: "{{email}}"

# Every draft must pass these. `draftmill help checks` lists the types.
checks:
  - {type: must_include, variables: [invoice_no, amount_cents, due_date]}
  # - {name: computed, type: must_include, variables: [deadline]}
  - {name: recipient, type: must_include, variables: [customer]}
  - {type: grounding}  # every figure must follow from the data
  - {type: language}
  - {type: no_placeholders}
  - {type: plain_text}
  - {type: glyphs}  # no stray characters from other scripts

# Ordinary rows can get your own text, at no cost. Uncomment this, and reword it.
# standard_text:
#   # Every row gets it, unless you add `when: [{variable: NAME, one_of: [VALUE]}]`.
#   draft:
#     subject: "About {{invoice_no}}"
#     body: |
#       Dear {{customer}},
#
#       Here are the details:
#
#       - Invoice no: {{invoice_no}}
#       - Amount cents: {{amount_cents}}
#       - Due date: {{due_date}}
