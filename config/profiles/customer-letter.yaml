# A letter to one customer, in the job's `language`. Optional keys are shown commented out.
# `draftmill help profile` describes every key, and `draftmill check config` validates the file.

# Used for jobs that have no task of their own.
task: Thank the customer for their business, and confirm which plan they have.

mode: critic_refiner            # `repair` has no critic; `reflect` uses one model for all roles

# Models are defined in draftmill.yaml. The refiner defaults to the generator's model.
models:
  generator: drafting
  critic: critiquing

# Values are formatted for the job's language before a model sees them. Models never see private
# variables, and columns that are not listed here are ignored.
variables:
  customer:  {type: name}
  plan:      {type: string}
  reference: {type: string}
  segment:   {type: string, optional: true}     # new, continuing or churn-risk
  amount:    {type: money, currency_from: currency, optional: true}
  date:      {type: date, optional: true}
  starts_at: {type: datetime, zone_from: time_zone, optional: true}
  link:      {type: url, optional: true}
  note:      {type: string, optional: true}
  email:     {type: email, private: true, optional: true}
data_subject: email             # identifies the person whose data `erase` removes

# Per-job limits. A job can lower them but cannot raise them.
limits:
  max_repairs: 2                # 0 to 4; for failed hard checks, before the critic
  max_refinements: 2            # 0 to 4; more than 2 rarely help
  max_total_tokens: 50000       # input and output of all calls
  max_cost_usd: 0.40
  max_active_ms: 240000         # time with a call in flight, excluding queue time

# A draft passes if it reaches pass_score and no issue reaches the severity threshold.
pass_score: 80
undo_seconds: 60                # time in which a reviewer can undo a decision (default: 30)
score_max: 100
severity_threshold: 3

# arms:                         # A/B test; jobs are assigned to arms by ID
#   - {name: a, share: 50}
#   - {name: b, share: 50, prompts: {critic: critic-sources}}

stakes: normal                  # if high, even a draft that passes needs review
# confidence_gate: 0.9          # confident low-stakes drafts that pass the checks skip the critic

# stakes_rules:                 # raise the stakes based on a variable or a draft's field
#   - {variable: segment, one_of: [churn-risk], stakes: high}

# categories: [fact, tone]          # the kinds of issue that the critic looks for
# critique: plain_issues            # each issue is one sentence about the whole text
# fields: [subject, body]           # named parts of a draft; a check can target one of them
# prompts: {critic: critic-sources} # an alternative template in prompts/en and prompts/ja
# candidates: 2                     # the critic chooses the better of two first drafts
# events: drafts                    # publish the first draft and its edits before the outcome
# cite_sources: true                # issues must cite a source; requires critic-sources
# tools:                            # external commands, run once the hard checks pass
#   - {name: sums, command: [/usr/bin/python3, "{tools}/arithmetic.py"]}

# Maximum response length for each role, excluding reasoning tokens.
# A truncated response is retried once with a higher limit.
max_output_tokens:
  generator: 1200
  critic: 800
  refiner: 1200

labels:                         # display names of variables in the web UI
  - {name: customer, ja: お客様}
  - {name: plan, ja: プラン}
  - {name: reference, ja: 受付番号}
  - {name: segment, ja: 区分}

# Included in the prompts of all roles. Each constraint is a string, or a map by language. Do not
# repeat what a check says: its rule is added to the prompt.
constraints:
  - default: The letter has no subject line. It has a greeting, the message, what the customer can do next, and the signature of Customer Support.
    ja: 手紙には件名を付けず、宛名（様）、用件、お客様が次にできること、カスタマーサポートの署名の順に書くこと。
  - default: Suit the tone to the segment, if given (new, continuing or at risk of leaving).
    ja: segment があれば、それに合った調子にすること（新規、継続、解約のおそれ）。
  - default: Be polite, and never blame the customer.
    ja: 敬体で書き、お客様を責めないこと。

# Deterministic checks run on every draft. A check is hard unless it sets `hard: false`.
checks:
  - type: characters
    min: 120
    max: 2400
  - type: must_include
    variables: [customer, plan, reference]
  - type: forbidden
    severity: 5
    terms: [guarantee, guarantees, guaranteed, free of charge, risk-free]
  - name: forbidden-ja
    type: forbidden
    severity: 5
    languages: [ja]
    terms: [絶対, 必ず返金, 完全無料, 元本保証]
  - type: no_placeholders
    severity: 5
  - type: grounding             # figures, links and codes must come from the job
    severity: 5
  - type: language
  - type: plain_text            # no Markdown, HTML or hidden characters
  - name: internal              # variables that the reader must not see
    type: forbidden
    severity: 5
    variables: [segment]
  - type: urls
    severity: 5
    from_job: true              # allows the hosts of `link`, the task and the sources
