# Started by `draftmill init`. `draftmill help profile` lists all keys.

task: Remind the customer of the overdue invoice. Be firm but friendly.
language: en-US
models: {generator: drafting, critic: critiquing}

input:
  id: invoice_no

variables:
  invoice_no:   {type: string}
  customer:     {type: name}
  amount_cents: {type: money, currency_from: currency, minor_units: true}
  due_date:     {type: date}
  email:        {type: email, private: true}
data_subject: email  # identifies the person, for erasure requests
# Not used, so neither sent nor stored: id, language, time_zone, tier, charge_failed_at, pay_url,
#   exported_at

fields: [subject, body]
limits: {max_cost_usd: 0.10}  # for each email

# Every draft must pass these. `draftmill help checks` lists the types.
checks:
  - {type: must_include, variables: [invoice_no, amount_cents, due_date]}
  - {type: grounding}  # every figure must follow from the data
  - {type: language}
  - {type: no_placeholders}
  - {type: plain_text}
