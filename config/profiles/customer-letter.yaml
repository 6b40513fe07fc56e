# A letter to one customer, in the job's `language`. The comments show the keys that it does not
# use. `draftmill help profile` explains all keys, and `draftmill check config` finds mistakes.

mode: critic_refiner            # `oneshot` asks no critic; with `reflect` one model plays all roles

# These names come from draftmill.yaml. The generator's model also fixes, unless you name a refiner.
models:
  generator: drafting
  critic: critiquing

# Caps of one job. A job may ask for less, never for more.
limits:
  max_refinements: 1            # 0 to 4; more than 2 seldom help
  max_total_tokens: 50000       # input and output of all calls
  max_cost_usd: 0.40
  max_active_ms: 240000         # time with an open call; waiting does not count

# A draft passes if it reaches the score, and if no issue reaches the severity threshold.
pass_score: 80
undo_seconds: 60                # a reviewer can undo a decision for so long; the default is 30
score_max: 100
severity_threshold: 3

# arms:                         # an A/B comparison; a job's id decides its arm
#   - {name: a, share: 50}
#   - {name: b, share: 50, prompts: {critic: critic-sources}}

stakes: normal                  # if high, a person decides even about a text that has passed
# confidence_gate: 0.9          # at low stakes, a confident draft with passed checks needs no critic

# stakes_rules:                 # they raise the stakes by a job's variables
#   - {variable: segment, one_of: [churn-risk], stakes: high}

categories: [fact, instruction, tone, register, clarity]

# critique: plain_issues            # each issue is one sentence about the whole text
# fields: [subject, body]           # a draft has named parts; a check can look at one of them
# prompts: {critic: critic-sources} # another file of prompts/en and prompts/ja
# candidates: 2                     # the critic chooses the better of two first drafts
# events: drafts                    # publish the first draft and its edits before the outcome
# cite_sources: true                # an issue names its source; this needs critic-sources
# tools:                            # commands that examine each draft
#   - {name: sums, command: [/usr/bin/python3, "{tools}/arithmetic.py"]}

# Tokens for the text of each role's response. A model's reasoning comes on top.
# A truncated response is asked for once more, with more tokens.
max_output_tokens:
  generator: 1200
  critic: 800
  refiner: 1200

labels:                         # what the web UI calls the variables
  - {name: customer, ja: お客様}
  - {name: plan, ja: プラン}
  - {name: reference, ja: 受付番号}
  - {name: segment, ja: 区分}

# The generator and the critic read these sentences, whatever the job's language is.
constraints:
  - The text is the body of one e-mail to one customer, from the greeting to the signature, without a subject line.
  - Greet the customer by the name in the variable "customer" (in Japanese with 様).
  - Name the plan and the reference exactly as the variables give them.
  - Suit the customer's segment where it is given; welcome a new one, thank a continuing one, invite back one at risk of leaving. Never reproach.
  - Announce no discount, refund, date or condition that neither the task nor a source states.
  - Keep one polite register throughout (in Japanese 敬体).
  - Say what the customer can do next, and how to reach us.

# The program runs these on every draft. A check is hard unless it says `hard: false`.
checks:
  - name: length
    type: characters
    min: 120
    max: 2400
  - name: named
    type: must_include
    variables: [customer, plan, reference]
  - name: forbidden
    type: forbidden
    severity: 5
    terms:
      - guarantee
      - guarantees
      - guaranteed
      - free of charge
      - risk-free
      - 絶対
      - 必ず返金
      - 完全無料
      - 元本保証
  - name: placeholder
    type: no_placeholders
    severity: 5
  - name: grounding              # no number, date, address or code without a variable
    type: grounding
    severity: 5
  - name: dates                 # the weekday fits the date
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
    from_job: true            # if strangers write variables, list your own `hosts` instead
