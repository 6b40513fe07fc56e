# How each job of jobs.jsonl must end if the models give these responses, in this order.
# tests/unit/core/loop/test_samples.c plays them. No generator is asked.

# A sound text costs one call and stays as it is.
- id: en-sound
  outcome: passed
  stop_reason: no_issues
  text: Dear Ms Baker, your refund of 40 EUR is on its way.
  responses:
    - critic: '{"issues": [], "score": 95, "verdict": "pass"}'

# The critic compares the text with the variables.
- id: en-wrong-amount
  outcome: passed
  stop_reason: no_issues
  text: Dear Ms Baker, your refund of 40 EUR is on its way.
  responses:
    - critic: '{"issues": [{"category": "fact", "snippet": "400 EUR", "suggestion": "40 EUR",
        "severity": 5}], "score": 30, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "40 EUR"}]}'
    - critic: '{"issues": [], "score": 95, "verdict": "pass"}'

# A check finds what the critic misses.
- id: en-promise
  outcome: passed
  stop_reason: no_issues
  text: Dear Mr Ito, we have fixed the fault.
  responses:
    - refiner: '{"edits": [{"span": 1, "text": ""}]}'
    - critic: '{"issues": [], "score": 92, "verdict": "pass"}'

# The job's own issue goes to the refiner first.
- id: en-issue
  outcome: passed
  stop_reason: no_issues
  text: Dear Mr Ito, your parcel leaves on Tuesday.
  responses:
    - refiner: '{"edits": [{"span": 1, "text": "Tuesday"}]}'
    - critic: '{"issues": [], "score": 94, "verdict": "pass"}'

# An issue that is not fixed goes to a person.
- id: en-not-fixed
  outcome: escalated
  stop_reason: no_progress
  responses:
    - refiner: Read the manual.
    - refiner: Read the manual.

- id: ja-spelling
  outcome: passed
  stop_reason: no_issues
  text: 佐藤様、請求書を送付いたしました。ご確認ください。
  responses:
    - critic: '{"issues": [{"category": "spelling", "snippet": "いたしまた",
        "suggestion": "いたしました", "severity": 4}], "score": 60, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "いたしました"}]}'
    - critic: '{"issues": [], "score": 93, "verdict": "pass"}'

# An issue without a snippet lets the refiner rewrite the text.
- id: ja-issue
  outcome: passed
  stop_reason: no_issues
  text: 佐藤様、商品を発送いたしました。遅くなり、申し訳ございません。
  responses:
    - refiner: 佐藤様、商品を発送いたしました。遅くなり、申し訳ございません。
    - critic: '{"issues": [], "score": 91, "verdict": "pass"}'

# An edit may correct the spelling beside a figure.
- id: en-spelling
  outcome: passed
  stop_reason: no_issues
  text: Your parcel arrives in 3-5 business days.
  responses:
    - critic: '{"issues": [{"category": "spelling", "snippet": "3-5 buisness days", "suggestion": "business", "severity": 4}], "score": 60, "verdict": "fail"}'
    - refiner: '{"edits": [{"span": 1, "text": "3-5 business days"}]}'
    - critic: '{"issues": [], "score": 95, "verdict": "pass"}'
