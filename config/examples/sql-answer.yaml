# Answers a question with one SQL statement. The tool sql_explain.py compiles it before the critic
# reads it. Replace the tables in tools/shop.sql with yours, and describe them under `constraints`.
#
# A worker with this profile cannot start without bubblewrap, so it is not enabled by default.
# To enable it and test its critic:
#
#     cp -r config/examples/sql-answer* config/profiles
#     draftmill profile test sql-answer

mode: critic_refiner
format: markdown

models:
  generator: drafting           # writes and refines drafts
  critic: critiquing            # a lightweight model is enough

variables:
  dialect: {type: string}       # such as SQLite

limits:
  max_refinements: 1
  max_total_tokens: 60000
  max_cost_usd: 0.40
  max_active_ms: 300000

pass_score: 80
severity_threshold: 3
categories: [fact, instruction, clarity]

max_output_tokens:
  generator: 1500
  critic: 800
  refiner: 1500

tools:
  - name: explain
    command: [/usr/bin/python3, "{tools}/sql_explain.py", "{tools}/shop.sql"]

constraints:
  - The sentence says what the statement gives, and the statement only reads.
  - 'The tables: customer(id, name, country: two letters, joined_on: date), purchase(id, customer_id, ordered_on: date, total_cents).'
  - The dialect is the variable "dialect". Money is in cents; the sentence says so where it matters.
  - The statement answers the task's question and nothing more.

checks:
  - name: statement
    type: regex
    match: true
    pattern: '(?s)\A[^`]+```sql\n[^`]+\n```\s*\z'
    describe: One sentence, and then exactly one block fenced as sql.
