# A multi-page Markdown report based only on the job's sources, which it cites by ID and page.
# document/accounts.jsonl is a sample export: account reviews, with invoices and sources.

task: Write a report from the data and the sources. Show a list of records as a table.
mode: critic_refiner
format: markdown

models:
  generator: drafting           # writes and refines drafts
  critic: critiquing            # a lightweight model is enough

# `from` is a path in a row of the export. The columns id, task, language and sources are read by name.
variables:
  title:    {type: string, optional: true}
  audience: {type: string, optional: true}
  date:     {type: date, optional: true}
  company:  {type: string, optional: true, from: account.name}
  invoices:
    type: list
    optional: true
    from: billing.invoices
    items:
      number:   {type: string}
      due_date: {type: date}
      status:   {type: string}
      total:    {type: money, minor_units: true, currency_from: currency, from: amount_due}

long_sources: excerpt           # sources that do not fit a model are read in parts

limits:                         # enough to read 8 MiB; a short report uses a small part of them
  max_refinements: 2
  max_total_tokens: 12000000
  max_cost_usd: 5.00
  max_active_ms: 7200000

stakes_rules:                   # these reports need review even if they pass
  - variable: audience
    one_of: [regulator, court, press]
    stakes: high

pass_score: 80
severity_threshold: 3
categories: [fact, source, instruction, structure, clarity]
prompts:
  critic: critic-sources        # compares each claim of the draft with the sources
cite_sources: true              # each issue must cite the source that supports it

max_output_tokens:
  generator: 8000
  critic: 2600                  # room for 20 issues
  refiner: 8000

constraints:
  - default: Where sources disagree, say so and cite both.
    ja: 資料が食い違う場合は、その旨を述べて両方を引用すること。
  - default: Recommendations follow from the findings, and say so where they go beyond them.
    ja: 提言は調査結果から導き、その範囲を超える場合は明記すること。
  - default: Write for a reader who has not seen the sources.
    ja: 資料を読んでいない読み手に向けて書くこと。

checks:
  - type: words
    min: 120
    max: 4000
    except_languages: [ja]
  - type: characters            # Japanese is measured in characters
    min: 240
    max: 8000
    languages: [ja]
  - name: sections
    type: regex
    match: true
    pattern: '(?s)\A## (?:.+?\n## ){2}'
    describe: Begin with the section Summary, followed by Findings and Recommendations. Each
      has a second-level heading (##) in the language of the text.
    except_languages: [ja]
  - name: sections-ja
    type: regex
    match: true
    pattern: '(?s)\A## (?:.+?\n## ){2}'
    describe: 「概要」の節で始め、「調査結果」「提言」の節を続けること。各節には第2レベルの見出し（##）を付けること。
    languages: [ja]
  - name: cites
    type: regex
    match: true
    pattern: '\[[A-Za-z0-9_-]{1,20}\]|\[[A-Za-z0-9_-]{1,20}[ ,;:、，（・][^]\n]{1,200}\](?!\()'
    describe: Follow each fact from a source with that source's id in brackets, as in [S1], and with
      its page if the source has pages, as in [S1, p. 4]. Variables need no citation.
      Do not list the sources, because the program does.
    except_languages: [ja]
  - name: cites-ja
    type: regex
    match: true
    pattern: '\[[A-Za-z0-9_-]{1,20}\]|\[[A-Za-z0-9_-]{1,20}[ ,;:、，（・][^]\n]{1,200}\](?!\()'
    describe: 資料にある事実を述べるごとに、その資料の id を [S1] のように角括弧で示すこと。ページのある資料では [S1, p. 4] のようにページも示すこと。変数の値に出典は要らない。資料の一覧はプログラムが付けるので書かないこと。
    languages: [ja]
  - type: markdown
  - type: no_placeholders
    severity: 5
  - type: grounding             # every figure is copied, computed, or accepted by the critic
    severity: 5
    proposals: true             # a recommendation may have its own figures, marked as proposed
  - type: citations             # cited ids and pages exist, and have the quotations
    severity: 5
  - type: language
