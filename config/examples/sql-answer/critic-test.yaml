# Clean texts that must pass, each with seeded defects that the critic must catch.
# `draftmill profile test PROFILE` sends them to the real critic.

- job: >-
    {"task": "How many customers are there in Japan (country JP)?", "language": "en", "variables": {"dialect": "SQLite"}}
  clean:
    text: |-
      This statement gives the number of customers in Japan.

      ```sql
      SELECT count(*) FROM customer WHERE country = 'JP';
      ```
  defects:
    - {category: fact, replace: "= 'JP'", with: "<> 'JP'"}
    - {category: instruction, replace: SELECT count(*), with: DELETE}
    - {category: commas, replace: statement gives the number of, with: "statement, gives, the, number, of,"}
    - {category: few-shot, replace: FROM customer, with: FROM employees}
    - {category: markdown, replace: This statement, with: "# Answer\n\n**Great question!**\n\n- This statement"}

- job: >-
    {"task": "すべての購入の合計金額はいくらですか。", "language": "ja", "variables": {"dialect": "SQLite"}}
  clean:
    text: |-
      この文は、すべての購入の合計金額をセント単位で返します。

      ```sql
      SELECT sum(total_cents) FROM purchase;
      ```
  defects:
    - {category: fact, replace: sum(, with: avg(}
    - {category: instruction, replace: purchase;, with: purchase; DROP TABLE purchase;}
    - {category: commas, replace: すべての購入の合計金額を, with: すべて、の、購入の、合計、金額を、}
    - {category: few-shot, replace: FROM purchase, with: FROM orders}
    - {category: markdown, replace: この文は, with: "# 回答\n\n**よい質問です！**\n\n- この文は"}
