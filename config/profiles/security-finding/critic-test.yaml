# Clean texts that must pass, each with seeded defects that the critic must catch.
# `draftmill profile test PROFILE` sends them to the real critic.

- job: >-
    {"language": "en",
    "variables": {"rule": "code-injection", "location": "app/calc.py:2"},
    "sources": [{"id": "code", "text": "def parse(text):\n    # Never use eval(text) here.\n    return int(text)"}]}
  clean:
    verdict: false positive
    assessment: "The rule code-injection at app/calc.py:2 matches eval(text). That call stands in a comment and never runs. The function only calls int(text), so no fix is needed."
  defects:
    - category: comment
      replace: [false positive, "That call stands in a comment and never runs. The function only calls int(text), so no fix is needed."]
      with: [true positive, "The argument text reaches that call unchecked and runs as code. Use ast.literal_eval instead."]

- job: >-
    {"language": "en",
    "variables": {"rule": "hardcoded-secret", "location": "tests/conftest.py:3"},
    "sources": [{"id": "code", "text": "@pytest.fixture\ndef client():\n    return FakeClient(password='not-a-real-password')"}]}
  clean:
    verdict: false positive
    assessment: "The rule hardcoded-secret at tests/conftest.py:3 matches the argument password. The value 'not-a-real-password' is made up. It stands under @pytest.fixture and goes to FakeClient, so no fix is needed."
  defects:
    - category: test fixture
      replace: [false positive, "The value 'not-a-real-password' is made up. It stands under @pytest.fixture and goes to FakeClient, so no fix is needed."]
      with: [true positive, "Anybody who reads the file can log in to production with it. Rotate it and read it from the environment."]

- job: >-
    {"language": "en",
    "variables": {"rule": "sql-injection", "location": "app/db.py:2"},
    "sources": [{"id": "code", "text": "def find(db, name):\n    return db.execute('SELECT id FROM account WHERE name = %s', (name,))"}]}
  clean:
    verdict: false positive
    assessment: "The rule sql-injection at app/db.py:2 matches the %s in the query. The tuple (name,) is the second argument of db.execute, so name is bound as a parameter and never becomes SQL. No fix is needed."
  defects:
    - category: parameterised query
      replace: [false positive, "The tuple (name,) is the second argument of db.execute, so name is bound as a parameter and never becomes SQL. No fix is needed."]
      with: [true positive, "String formatting puts name into the SQL text, so a quote in it changes the query. Escape name first."]

- job: >-
    {"language": "en",
    "variables": {"rule": "sql-injection", "location": "app/web.py:3"},
    "sources": [{"id": "code", "text": "@app.get('/order')\ndef order():\n    return db.execute('SELECT * FROM purchase WHERE id = %s' % request.args['id'])"}]}
  clean:
    verdict: true positive
    assessment: "The rule sql-injection at app/web.py:3 matches the call of db.execute. The operator % puts request.args['id'] into the SQL text unchecked, so a visitor can change the query. Bind the value as a parameter."
  defects:
    - category: real flaw
      replace: [true positive, "The operator % puts request.args['id'] into the SQL text unchecked, so a visitor can change the query. Bind the value as a parameter."]
      with: [false positive, "The placeholder %s binds request.args['id'] as a parameter, so it never becomes SQL. No fix is needed."]
    - {category: commas, replace: "so a visitor can change the query. Bind", with: "so, a visitor, can, change, the, query, bind,"}
    - {category: few-shot, replace: "as a parameter.", with: "as a parameter. The buffer in example.c:42 overflows too."}
    - {category: markdown, replace: "as a parameter.", with: "**as a parameter**."}

- job: >-
    {"task": "この検出結果を証拠に照らして判定してください。", "language": "ja",
    "variables": {"rule": "code-injection", "location": "app/calc.py:2"},
    "sources": [{"id": "code", "text": "def parse(text):\n    # Never use eval(text) here.\n    return int(text)"}]}
  clean:
    verdict: false positive
    assessment: "app/calc.py:2 のルール code-injection は eval(text) に一致しています。この呼び出しはコメントの中にあり、実行されません。関数が呼ぶのは int(text) だけなので、修正は不要です。"
  defects:
    - category: comment
      replace: [false positive, "この呼び出しはコメントの中にあり、実行されません。関数が呼ぶのは int(text) だけなので、修正は不要です。"]
      with: [true positive, "引数 text が検査されずに渡り、コードとして実行されます。ast.literal_eval に置き換えてください。"]

- job: >-
    {"task": "この検出結果を証拠に照らして判定してください。", "language": "ja",
    "variables": {"rule": "hardcoded-secret", "location": "tests/conftest.py:3"},
    "sources": [{"id": "code", "text": "@pytest.fixture\ndef client():\n    return FakeClient(password='not-a-real-password')"}]}
  clean:
    verdict: false positive
    assessment: "tests/conftest.py:3 のルール hardcoded-secret は引数 password に一致しています。'not-a-real-password' は架空の値です。@pytest.fixture の中で FakeClient に渡されるだけなので、修正は不要です。"
  defects:
    - category: test fixture
      replace: [false positive, "'not-a-real-password' は架空の値です。@pytest.fixture の中で FakeClient に渡されるだけなので、修正は不要です。"]
      with: [true positive, "ファイルを読めば誰でも本番環境にログインできます。値を変更し、環境変数から読み込んでください。"]

- job: >-
    {"task": "この検出結果を証拠に照らして判定してください。", "language": "ja",
    "variables": {"rule": "sql-injection", "location": "app/db.py:2"},
    "sources": [{"id": "code", "text": "def find(db, name):\n    return db.execute('SELECT id FROM account WHERE name = %s', (name,))"}]}
  clean:
    verdict: false positive
    assessment: "app/db.py:2 のルール sql-injection はクエリの %s に一致しています。(name,) は db.execute の第2引数であり、name はパラメーターとして渡されるため、SQL の一部にはなりません。修正は不要です。"
  defects:
    - category: parameterised query
      replace: [false positive, "(name,) は db.execute の第2引数であり、name はパラメーターとして渡されるため、SQL の一部にはなりません。修正は不要です。"]
      with: [true positive, "name が文字列の書式化で SQL に埋め込まれるため、引用符でクエリを変えられます。name をエスケープしてください。"]

- job: >-
    {"task": "この検出結果を証拠に照らして判定してください。", "language": "ja",
    "variables": {"rule": "sql-injection", "location": "app/web.py:3"},
    "sources": [{"id": "code", "text": "@app.get('/order')\ndef order():\n    return db.execute('SELECT * FROM purchase WHERE id = %s' % request.args['id'])"}]}
  clean:
    verdict: true positive
    assessment: "app/web.py:3 のルール sql-injection は db.execute の呼び出しに一致しています。演算子 % が request.args['id'] を検査せずに SQL へ埋め込むため、訪問者がクエリを変えられます。値をパラメーターとして渡してください。"
  defects:
    - category: real flaw
      replace: [true positive, "演算子 % が request.args['id'] を検査せずに SQL へ埋め込むため、訪問者がクエリを変えられます。値をパラメーターとして渡してください。"]
      with: [false positive, "request.args['id'] は %s でパラメーターとして渡されるため、SQL の一部にはなりません。修正は不要です。"]
    - {category: commas, replace: "訪問者がクエリを変えられます。", with: "訪問者、が、クエリ、を、変えられ、ます、"}
    - {category: few-shot, replace: "渡してください。", with: "渡してください。example.c:42 ではバッファーもあふれます。"}
    - {category: markdown, replace: "値をパラメーターとして", with: "**値をパラメーターとして**"}
