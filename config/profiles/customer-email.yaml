# A short email to one customer, with a subject and a body, in the job's `language`. Each job's
# `task` says what the email is about.
#
# To create a profile, copy this file. The file name is the profile name. A directory with the
# same name may contain sample jobs, and critic-test.yaml for `draftmill profile test`.

mode: critic_refiner

models:
  generator: drafting           # writes and refines drafts
  critic: critiquing            # a lightweight model is enough

# Columns that are not listed here are ignored, so add your own.
variables:
  customer:  {type: name}
  plan:      {type: string}
  reference: {type: string, optional: true}
  segment:   {type: string, optional: true}     # new, continuing or churn-risk
  amount:    {type: money, currency_from: currency, optional: true}
  date:      {type: date, optional: true}
  starts_at: {type: datetime, zone_from: time_zone, optional: true}
  link:      {type: url, optional: true}
  note:      {type: string, optional: true}
  email:     {type: email, private: true, optional: true}
data_subject: email

limits:
  max_total_tokens: 40000
  max_cost_usd: 0.30
  max_active_ms: 240000

pass_score: 80
undo_seconds: 60                # time in which a reviewer can undo a decision (default: 30)
severity_threshold: 3

max_output_tokens:
  generator: 800
  critic: 800
  refiner: 800

fields: [subject, body]

labels:                         # display names of variables in the web UI
  - {name: customer, ja: お客様}
  - {name: plan, ja: プラン}
  - {name: reference, ja: 受付番号}
  - {name: segment, ja: 区分}

# Each constraint is a string, or a map by language. Do not repeat what a check says: its rule is
# added to the prompt.
constraints:
  - default: The body of the email has a greeting, the message, what the customer can do next, and the signature of Customer Support.
    ja: メールの本文は、宛名（様）、用件、お客様が次にできること、カスタマーサポートの署名の順に書くこと。
  - default: Suit the tone to the segment, if given (new, continuing or at risk of leaving).
    ja: segment があれば、それに合った調子にすること（新規、継続、解約のおそれ）。
  - default: Be polite, never blame the customer, and name no competitor.
    ja: 丁寧に書き、お客様を責めず、競合他社の名前を出さないこと。

checks:
  - name: subject-length
    type: characters
    field: subject
    min: 4
    max: 60
  - name: body-length
    type: characters
    field: body
    min: 200
    max: 300
  - type: must_include
    field: body
    variables: [customer, plan]
  - name: competitors           # replace these placeholder names with your own
    type: forbidden
    severity: 5
    overridable: false          # not even a reviewer can release a draft that fails it
    terms: [Rivalware, ライバルウェア]
  - name: promises
    type: forbidden
    severity: 5
    terms: [guarantee, guarantees, guaranteed, free of charge, risk-free]
  - name: promises-ja
    type: forbidden
    severity: 5
    languages: [ja]
    terms: [絶対, 必ず返金, 完全無料, 元本保証]
  - type: register
    languages: [ja]             # in other languages, the critic judges the register
    field: body
    style: polite
  - type: glyphs
  - type: no_placeholders
    severity: 5
  - type: grounding             # figures, links and codes must come from the job
    severity: 5
  - type: language
  - type: plain_text            # no Markdown, HTML or hidden characters
  - name: internal              # variables that the reader must not see
    type: forbidden
    severity: 5
    overridable: false
    variables: [segment]
  - type: urls
    severity: 5
    from_job: true              # allows the hosts of `link`, the task and the sources
