# How each job of jobs.jsonl must end if models and tools give these responses, in this order.
# tests/unit/core/loop/test_samples.c plays them.

# The scanner saw SQL and a variable, but the driver binds the value.
- id: parameterised-query
  outcome: passed
  stop_reason: no_issues
  score: 92
  responses:
    - generator: '{"verdict": "false positive", "assessment": "sql-injection in line 12 of app/db.py is a false positive. The query text is a constant, and the value of name is handed over apart from it, in execute(query, (name,)): the driver binds it, so it cannot become SQL. No change is needed."}'
    - critic: '{"issues": [], "score": 9.2, "verdict": "pass"}'

# The match is in a comment. The first assessment misses that, and the critic finds it.
- id: comment
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"verdict": "true positive", "assessment": "command-injection at app/clean.py:4 is real (CWE-78). Line 1 joins the path into a shell command by os.system, so whoever chooses the path can run commands. Use shutil.rmtree instead."}'
    - critic: '{"issues": ["The matched line is a comment; the code that runs is shutil.rmtree, which starts no shell."], "score": 2, "verdict": "fail"}'
    - refiner: '{"verdict": "false positive", "assessment": "command-injection at app/clean.py:4 is a false positive. The line that was matched is a comment that warns of os.system; the code below it calls shutil.rmtree, which starts no shell. No change is needed."}'
    - critic: '{"issues": [], "score": 9, "verdict": "pass"}'

# The scanner found a made-up key in a test.
- id: test-fixture
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"verdict": "false positive", "assessment": "hard-coded-secret at tests/fixtures/keys.py:2 is a false positive. The value stands in a test fixture, is marked as no account''s key, and is used for an expected signature only. No change is needed."}'
    - critic: '{"issues": [], "score": 8.5, "verdict": "pass"}'

# A real finding is confirmed.
- id: real-injection
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"verdict": "true positive", "assessment": "sql-injection at app/db.py:30 is real. The query is made by joining name into its text, and nothing in the evidence bounds that value, so a quote in it ends the literal. Hand the value over as a parameter of execute instead."}'
    - critic: '{"issues": [], "score": 9.5, "verdict": "pass"}'

# Right, but not complete: 6 of 10 is under the bar of 8, then 8 is enough.
- id: incomplete
  outcome: passed
  stop_reason: no_issues
  score: 80
  responses:
    - generator: '{"verdict": "true positive", "assessment": "sql-injection at app/db.py:30 is real. The query is made by joining name into its text."}'
    - critic: '{"issues": ["It does not say how the value gets in, nor the fix."], "score": 6, "verdict": "fail"}'
    - refiner: '{"verdict": "true positive", "assessment": "sql-injection at app/db.py:30 is real. The query is made by joining name into its text, and nothing in the evidence bounds that value, so a quote in it ends the literal. Hand the value over as a parameter of execute instead."}'
    - critic: '{"issues": [], "score": 8.0, "verdict": "pass"}'

# The assessment says so if the evidence does not suffice, and its verdict escalates the job.
- id: not-decidable
  outcome: escalated
  stop_reason: high_stakes
  responses:
    - generator: '{"verdict": "needs a person", "assessment": "cross-site-scripting at app/view.py:7 cannot be decided from the evidence. Whether the name is escaped depends on settings.ESCAPE, whose value is not shown. Show where it is set, then judge again."}'
    - critic: '{"issues": [], "score": 8.8, "verdict": "pass"}'

# Three critiques, and each finds something new: a person decides.
- id: not-converging
  outcome: escalated
  stop_reason: max_iterations
  responses:
    - generator: '{"verdict": "true positive", "assessment": "cross-site-scripting at app/view.py:7 is real. The name is put into the page without being escaped."}'
    - critic: '{"issues": ["Nothing shows that the name goes out as it came in: the value of settings.ESCAPE is unknown."], "score": 3, "verdict": "fail"}'
    - refiner: '{"verdict": "false positive", "assessment": "cross-site-scripting at app/view.py:7 is a false positive. The name is escaped before it is put into the page."}'
    - critic: '{"issues": ["It claims the opposite now, and has no evidence either."], "score": 3, "verdict": "fail"}'
    - refiner: '{"verdict": "needs a person", "assessment": "cross-site-scripting at app/view.py:7 is open: ask the team."}'
    - critic: '{"issues": ["Which evidence is missing, and why it matters, is not told."], "score": 5, "verdict": "fail"}'

# A score of 7.9 does not pass, but the critic twice names nothing to fix.
- id: under-the-bar
  outcome: escalated
  stop_reason: unactionable
  responses:
    - generator: '{"verdict": "true positive", "assessment": "weak-hash at app/session.py:3 is real. The token is the MD5 of the time alone, which an attacker can guess. Use secrets.token_hex instead."}'
    - critic: '{"issues": [], "score": 7.9, "verdict": "pass"}'
    - critic: '{"issues": [], "score": 7.9, "verdict": "pass"}'

# The scale ends at 10, so a score of 92 is invalid. It is not converted.
- id: wrong-scale
  outcome: escalated
  stop_reason: critique_invalid
  responses:
    - generator: '{"verdict": "true positive", "assessment": "weak-hash at app/session.py:3 is real. The token is the MD5 of the time alone, which an attacker can guess. Use secrets.token_hex instead."}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# A verdict in other words breaks the schema, whatever the critic says.
- id: no-verdict
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"verdict": "probably fine", "assessment": "weak-hash at app/cache.py:9 is a false positive. MD5 names a cache file here; nothing secret depends on it, and a collision costs a wrong page at most."}'
    - refiner: '{"edits": [{"span": 1, "text": "false positive"}]}'
    - critic: '{"issues": [], "score": 9, "verdict": "pass"}'

# Quoted code is in the source, and the proposed fix does not have to be.
- id: quotes-the-code
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"verdict": "true positive", "assessment": "sql-injection at app/db.py:30 is real. `+ name +` joins the argument of `find()` into the query, and `db.execute(query)` runs it. Bind the value instead:\n\n```suggestion\ndb.execute(\"SELECT id FROM account WHERE name = %s\", (name,))\n```"}'
    - critic: '{"issues": [], "score": 9, "verdict": "pass"}'

# The assessment quotes code that the source does not have, so a check fails.
- id: invented-code
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: '{"verdict": "false positive", "assessment": "sql-injection at app/db.py:30 is a false positive. The call `db.execute(query, (name,))` binds the value."}'
    - refiner: '{"edits": [{"span": 1, "text": "The call `db.execute(query)` binds nothing."}]}'
    - critic: '{"issues": ["If nothing is bound, the finding is real."], "score": 2, "verdict": "fail"}'
    - refiner: '{"verdict": "true positive", "assessment": "sql-injection at app/db.py:30 is real. `+ name +` joins the argument of `find()` into the query, and `db.execute(query)` runs it. Bind the value instead:\n\n```suggestion\ndb.execute(\"SELECT id FROM account WHERE name = %s\", (name,))\n```"}'
    - critic: '{"issues": [], "score": 9, "verdict": "pass"}'
