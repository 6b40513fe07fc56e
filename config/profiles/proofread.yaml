# Proofreads text written by people or other systems. Jobs supply the text as `draft` and the
# supporting data as variables or sources, and may request changes in `issues`.
# Text without errors is returned unchanged. See config/recipes/proofread.md.

mode: critic_refiner

models:
  generator: drafting           # applies the corrections
  critic: critiquing

limits:
  max_refinements: 1
  max_total_tokens: 50000
  max_cost_usd: 0.30
  max_active_ms: 240000

pass_score: 80
severity_threshold: 3           # matters of taste (severity 1 and 2) are left unchanged
categories: [fact, instruction, tone, spelling, clarity]

max_output_tokens:
  generator: 2000
  critic: 800
  refiner: 2000

constraints:
  - Keep the author's wording and style. Flag only real errors.
  - The author knows more than the variables say. A statement is wrong only if it contradicts the task,
    a variable, a source or the text itself.
  - Spelling and grammar are correct.
  - The text is polite and never blames the reader.

checks:
  - name: promises
    type: forbidden
    severity: 5
    terms: [guarantee, guarantees, guaranteed, risk-free, 絶対, 必ず返金]
  - name: placeholders
    type: no_placeholders
    severity: 5
  # - name: grounding            # if your jobs supply every number and date as a variable
  #   type: grounding
