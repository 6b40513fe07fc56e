# Assesses whether a scanner finding is real. Jobs supply the variables rule and location, and the
# code as a source. The critic judges whether the assessment is correct and complete; the code is
# not rescanned.

task: Judge this finding against its evidence.
variables:
  rule:     {type: string}
  location: {type: string}

mode: critic_refiner

models:
  generator: drafting           # writes and refines drafts
  critic: critiquing            # a lightweight model is enough

limits:
  max_refinements: 2
  max_total_tokens: 80000
  max_cost_usd: 0.40
  max_active_ms: 360000

critique: plain_issues          # an issue is a sentence about the whole assessment
score_max: 10
pass_score: 80                  # always out of 100, so this is 8.0 of 10
severity_threshold: 3
categories: [correctness, completeness]

max_output_tokens:
  generator: 1200
  critic: 800
  refiner: 1200

output_schema:
  type: object
  required: [verdict, assessment]
  properties:
    verdict:    {enum: [true positive, false positive, needs a person]}
    assessment: {type: string}

stakes_rules:                   # the verdict "needs a person" is escalated
  - field: verdict
    none_of: [true positive, false positive]
    stakes: high

constraints:
  - default: Judge only this finding, and claim nothing about code that the sources do not show. If they do not suffice, the finding needs a person.
    ja: この検出結果だけを判定し、資料にないコードについては何も主張しないこと。資料が足りなければ、人の判断が必要とすること。
  - default: The assessment says which words of the code decide, how data gets there or why it cannot, and the fix if one is needed.
    ja: assessment には、決め手となるコードの箇所、データがそこに届く経路または届かない理由、必要なら修正方法を書くこと。
  - default: A query whose values are bound as parameters, a match inside a comment, and a made-up value in a test fixture are false positives.
    ja: 値をパラメーターとして渡すクエリ、コメント内の一致、テスト用の架空の値は誤検知とすること。

checks:
  - type: must_include          # not the location, which has many wordings and is in the event
    field: assessment
    variables: [rule]
  - type: words
    field: assessment
    max: 250
    min: 8
    except_languages: [ja]
  - type: characters            # Japanese is measured in characters
    field: assessment
    max: 600
    min: 16
    languages: [ja]
  - type: citations             # quoted code must be in a source
    field: assessment
    code: true
    severity: 5
