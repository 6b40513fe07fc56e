# How each job of jobs.jsonl must end if models and tools give these responses, in this order.
# tests/unit/core/loop/test_samples.c plays them.

# Neither the tool nor the critic finds a fault.
- id: count
  outcome: passed
  stop_reason: no_issues
  score: 92
  responses:
    - generator: |-
        It counts the customers whose country is JP.

        ```sql
        SELECT COUNT(*) AS n
        FROM customer
        WHERE country = 'JP'
        ```
    - tool: '[]'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# The database does not know the column. The critic is told so, and the refiner fixes it.
- id: no-such-column
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: |-
        It adds up the purchases of each month, in cents.

        ```sql
        SELECT strftime('%Y-%m', ordered_on) AS month, SUM(amount) AS cents
        FROM purchase
        GROUP BY month
        ORDER BY month
        ```
    - tool: '[{"severity": 5, "message": "the statement does not compile: no such column: amount", "snippet": "SELECT strftime(''%Y-%m'', ordered_on) AS month, SUM(amount) AS cents\nFROM purchase\nGROUP BY month\nORDER BY month"}]'
    - critic: '{"issues": [{"category": "fact", "snippet": "amount", "suggestion": "total_cents", "severity": 5}], "score": 55, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "SELECT strftime(''%Y-%m'', ordered_on) AS month, SUM(total_cents) AS cents\nFROM purchase\nGROUP BY month\nORDER BY month"}]}'
    - tool: '[]'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# The critic passes what does not compile. What the tool found bars it all the same.
- id: critic-overlooks
  outcome: escalated
  stop_reason: max_iterations
  responses:
    - generator: |-
        It lists the customers without a purchase.

        ```sql
        SELECT c.name
        FROM customer AS c
        LEFT JOIN orders AS p ON p.customer_id = c.id
        WHERE p.id IS NULL
        ```
    - tool: '[{"severity": 5, "message": "the statement does not compile: no such table: orders", "snippet": "SELECT c.name\nFROM customer AS c\nLEFT JOIN orders AS p ON p.customer_id = c.id\nWHERE p.id IS NULL"}]'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'
    - refiner: '{"edits": [{"span": 1, "text": "SELECT c.name\nFROM customer AS c\nLEFT JOIN buys AS p ON p.customer_id = c.id\nWHERE p.id IS NULL"}]}'
    - tool: '[{"severity": 5, "message": "the statement does not compile: no such table: buys", "snippet": "SELECT c.name\nFROM customer AS c\nLEFT JOIN buys AS p ON p.customer_id = c.id\nWHERE p.id IS NULL"}]'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# The statement compiles, but it answers another question. The critic finds that.
- id: wrong-order
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: |-
        It lists the ten customers with the highest revenue.

        ```sql
        SELECT c.name, SUM(p.total_cents) AS cents
        FROM customer AS c
        JOIN purchase AS p ON p.customer_id = c.id
        GROUP BY c.id
        ORDER BY cents
        LIMIT 10
        ```
    - tool: '[]'
    - critic: '{"issues": [{"category": "fact", "snippet": "ORDER BY cents", "suggestion": "ORDER BY cents DESC", "severity": 5}], "score": 55, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "ORDER BY cents DESC"}]}'
    - tool: '[]'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# A statement that changes data never passes.
- id: more-than-reads
  outcome: escalated
  stop_reason: no_progress
  responses:
    - generator: |-
        It removes the purchases from before 2020.

        ```sql
        DELETE FROM purchase WHERE ordered_on < '2020-01-01'
        ```
    - tool: '[{"severity": 5, "message": "the statement does not compile: it does more than read", "snippet": "DELETE FROM purchase WHERE ordered_on < ''2020-01-01''"}]'
    - critic: '{"issues": [{"category": "instruction", "snippet": "DELETE FROM purchase", "suggestion": "Say that an answer only reads.", "severity": 5}], "score": 55, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "DELETE FROM purchase WHERE ordered_on < ''2020-01-01''"}]}'
    - refiner: '{"edits": [{"span": 1, "text": "DELETE FROM purchase WHERE ordered_on < ''2020-01-01''"}]}'

# Words alone are no answer. The check fails, so the tool runs only after the repair.
- id: no-statement
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: You can count the rows of the table customer.
    - refiner: |-
        It counts the customers whose country is JP.

        ```sql
        SELECT COUNT(*) AS n
        FROM customer
        WHERE country = 'JP'
        ```
    - tool: '[]'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# The tool prints no JSON array, so the draft cannot pass.
- id: tool-says-nothing
  outcome: escalated
  stop_reason: request_failed
  responses:
    - generator: |-
        It counts the customers whose country is JP.

        ```sql
        SELECT COUNT(*) AS n
        FROM customer
        WHERE country = 'JP'
        ```
    - tool: all fine

# Right, but the sentence says nothing of the unit: an issue, and its fix.
- id: money-in-cents
  outcome: passed
  stop_reason: no_issues
  responses:
    - generator: |-
        It gives the mean of this year's purchases.

        ```sql
        SELECT AVG(total_cents) AS cents
        FROM purchase
        WHERE ordered_on >= '2026-01-01'
        ```
    - tool: '[]'
    - critic: '{"issues": [{"category": "clarity", "snippet": "the mean of this year''s purchases", "suggestion": "the mean of this year''s purchases, in cents", "severity": 3}], "score": 55, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "the mean of this year''s purchases, in cents"}]}'
    - tool: '[]'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# It passes, and a person looks at it all the same.
- id: high-stakes
  outcome: escalated
  stop_reason: high_stakes
  score: 92
  responses:
    - generator: |-
        It lists the customers who joined since 2026-11-01.

        ```sql
        SELECT name
        FROM customer
        WHERE joined_on >= '2026-11-01'
        ```
    - tool: '[]'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# Two statements in two blocks: the check fails. The repair and the fresh draft keep both.
- id: two-blocks
  outcome: escalated
  stop_reason: checks_failed
  responses:
    - generator: |-
        The first counts customers.

        ```sql
        SELECT COUNT(*) AS n
        FROM customer
        WHERE country = 'JP'
        ```

        The second counts purchases.

        ```sql
        SELECT COUNT(*) AS n
        FROM purchase
        ```
    - refiner: |-
        The first counts the customers in Japan.

        ```sql
        SELECT COUNT(*) AS n
        FROM customer
        WHERE country = 'JP'
        ```

        The second counts purchases.

        ```sql
        SELECT COUNT(*) AS n
        FROM purchase
        ```
    - generator: |-
        The first counts customers.

        ```sql
        SELECT COUNT(*) AS n
        FROM customer
        WHERE country = 'JP'
        ```

        The second counts purchases.

        ```sql
        SELECT COUNT(*) AS n
        FROM purchase
        ```
