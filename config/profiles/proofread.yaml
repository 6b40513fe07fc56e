# Judges and fixes texts that people or other systems wrote. A job gives the text as `draft`, and
# the variables as variables or sources. Its `issues` may ask for changes.
# A text without faults comes out as it went in. The recipe is config/recipes/proofread.md.

mode: critic_refiner

models:
  generator: drafting           # makes the fixes
  critic: critiquing

limits:
  max_refinements: 1
  max_total_tokens: 50000
  max_cost_usd: 0.30
  max_active_ms: 240000

pass_score: 80
severity_threshold: 3           # matters of taste (1 and 2) stay as the author wrote them
categories: [fact, instruction, tone, spelling, clarity]

max_output_tokens:
  generator: 2000
  critic: 800
  refiner: 2000

constraints:
  - The author's wording and style stay. Only real faults count.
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
  # - name: grounding            # if your jobs give every number and date as a variable
  #   type: grounding
