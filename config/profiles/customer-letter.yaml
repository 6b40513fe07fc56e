# A letter to one customer, in the job's `language`. The keys that it does without stand in comments.
# `draftmill help profile` explains all keys, and `draftmill check config` tells what is wrong here.

# name: customer-letter         # the file's name is the profile's name; this key can only repeat it
mode: critic_refiner            # oneshot: no critic, for measuring what the loop is worth; reflect: one model for all

# Model rows of draftmill.yaml, by name. The refiner is the generator's unless it is named here.
models:
  generator: drafting
  critic: critiquing

# Caps of one job. A job may ask for less, never for more.
limits:
  iterations: 2                 # critiques that count, 1 to 5; more than 3 seldom pay
  tokens: 50000                 # in and out, all calls together
  micro_usd: 400000             # 0.40 USD
  active_ms: 240000             # time with a call open; waiting does not count

# The critic's word: it passes at this score, with no issue of this severity or more.
pass_score: 80
undo_seconds: 60                # a reviewer can undo a decision for so long; the default is 30
score_max: 100
severity_threshold: 3

# arms:                         # an A/B comparison: each job gets one by its id; `report` shows them side by side
#   - {name: a, share: 50}
#   - {name: b, share: 50, prompts: {critic: critic-sources}}

stakes: normal                  # high: a person decides, even on what has passed
# gate_permille: 900            # with stakes low: so sure a generator, and green checks, need no critic

# stakes_rules:                 # over the variables of a job; the highest of job, profile and rules counts
#   - {variable: segment, one_of: [churn-risk], stakes: high}

categories: [fact, instruction, tone, register, clarity]

# critique: plain_issues            # json: issues in parts; plain_issues: each a text
# fields: [subject, body]           # drafts of named parts; a check looks at one by `field: subject`
# prompts: {critic: critic-sources} # other files of prompts/en and ja
# candidates: 2                     # the better one of two first drafts is gone on with; as for prompts, these are the defaults:
#   prompts: {approach_1: approach-1, approach_2: approach-2, compare: compare}
# events: drafts                    # publish the first draft and its edits before the outcome
# cite_sources: true                # an issue names the source that shows the fault; with critic-sources
# tools:                            # commands that examine each draft
#   - {name: sums, command: [/usr/bin/python3, "{tools}/arithmetic.py"]}

# Tokens for the text of each role's reply. Room for a model's reasoning comes on top.
# A truncated reply is asked for once more, with more room.
output_tokens:
  generator: 1200
  critic: 800
  refiner: 1200

labels:                         # what the desk calls the facts
  - {name: customer, ja: お客様}
  - {name: plan, ja: プラン}
  - {name: reference, ja: 受付番号}
  - {name: segment, ja: 区分}

# Sentences that generator and critic read. They hold in both languages.
constraints:
  - The text is the body of one e-mail to one customer, from the greeting to the signature, without a subject line.
  - Greet the customer by the name in the fact "customer" (in Japanese with 様).
  - Name the plan and the reference exactly as the facts give them.
  - Suit the customer's segment where it is given; welcome a new one, thank a continuing one, invite back one at risk of leaving. Never reproach.
  - Announce no discount, refund, date or condition that neither the task nor a source states.
  - Keep one polite register throughout (in Japanese 敬体).
  - Say what the customer can do next, and how to reach us.

# Run by machine on every draft. A check is hard unless it says `hard: false`.
checks:
  - name: length
    type: graphemes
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
    type: leftover
    severity: 5
  - name: grounded              # no number, date, address or code without a fact
    type: grounded
    severity: 5
  - name: dates                 # the weekday fits the date
    type: dates
  - name: language
    type: language
  - name: plain                 # no Markdown, HTML or hidden characters
    type: plain
  - name: internal              # facts that the reader must not see
    type: forbidden
    severity: 5
    variables: [segment]
  - name: urls
    type: urls
    severity: 5
    from_facts: true            # if strangers write facts, list your own `hosts` instead
