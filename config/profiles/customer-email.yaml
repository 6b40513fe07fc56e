# A short email to one customer, with a subject and a body, in the job's `language`. Jobs supply the
# variables customer, plan and segment (new, continuing or churn-risk).
#
# To create a profile, copy this file. The file name is the profile name. A directory with the
# same name may contain sample jobs for `draftmill profile test`.

mode: critic_refiner

models:
  generator: drafting           # writes and refines drafts
  critic: critiquing            # a lightweight model is enough

limits:
  max_refinements: 1
  max_total_tokens: 40000
  max_cost_usd: 0.30
  max_active_ms: 240000

pass_score: 80
undo_seconds: 60                # time in which a reviewer can undo a decision (default: 30)
severity_threshold: 3
categories: [fact, instruction, tone, register, clarity]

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

constraints:
  - The subject summarizes the email in a few words. The body runs from the greeting to the signature.
  - Greet the customer by the name in the variable "customer" (in Japanese with 様), and name the plan exactly as the variables give it.
  - Suit the customer's segment; welcome a new one, thank a continuing one, invite back one at risk of leaving (churn-risk). Never reproach.
  - Announce no discount, refund, date or condition that neither the task nor a source states.
  - Never name another company or its products.
  - Keep one polite register throughout (in Japanese 敬体).
  - Say what the customer can do next.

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
  - name: named
    type: must_include
    field: body
    variables: [customer, plan]
  - name: competitors           # replace these placeholder names with your own
    type: forbidden
    severity: 5
    terms: [Rivalware, ライバルウェア]
  - name: promises
    type: forbidden
    severity: 5
    terms: [guarantee, guarantees, guaranteed, free of charge, risk-free, 絶対, 必ず返金, 完全無料, 元本保証]
  - name: register
    type: register              # Japanese only; the critic covers English
    field: body
    style: polite
  - name: glyphs
    type: glyphs
  - name: placeholders
    type: no_placeholders
    severity: 5
  - name: grounding             # numbers, dates, addresses and codes must come from variables
    type: grounding
    severity: 5
  - name: dates                 # weekdays must match their dates
    type: dates
  - name: language
    type: language
  - name: plain                 # no Markdown, HTML or hidden characters
    type: plain_text
  - name: internal              # variables that the reader must not see
    type: forbidden
    severity: 5
    variables: [segment]
  - name: urls
    type: urls
    severity: 5
    from_job: true              # if variables are untrusted, list allowed `hosts` instead
