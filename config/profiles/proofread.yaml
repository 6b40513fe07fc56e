# Proofreads text written by people or other systems. Jobs supply the text as `draft` and the
# supporting data as variables or sources, and may request changes in `issues`.
# Text without errors is returned unchanged. See config/manual/messages.md.

mode: critic_refiner

models:
  generator: drafting           # applies the corrections
  critic: critiquing

# The data that the critic compares with the text. Other columns are ignored, so add your own.
variables:
  customer:  {type: name, optional: true}
  reference: {type: string, optional: true}
  amount:    {type: money, currency_from: currency, optional: true}
  date:      {type: date, optional: true}
  starts_at: {type: datetime, zone_from: time_zone, optional: true}
  link:      {type: url, optional: true}
  note:      {type: string, optional: true}
  email:     {type: email, private: true, optional: true}
data_subject: email

limits:
  max_total_tokens: 50000
  max_cost_usd: 0.30
  max_active_ms: 240000

pass_score: 80
severity_threshold: 3           # matters of taste (severity 1 and 2) are left unchanged

max_output_tokens:
  generator: 2000
  critic: 800
  refiner: 2000

prompts:
  critic: critic-proofread      # does not demand support for every statement

constraints:
  - default: The text never blames the reader.
    ja: 読み手を責めないこと。

checks:
  - name: promises
    type: forbidden
    severity: 5
    terms: [guarantee, guarantees, guaranteed, risk-free, 絶対, 必ず返金]
  - type: no_placeholders
    severity: 5
  # - type: grounding           # if your jobs supply every figure as a variable
