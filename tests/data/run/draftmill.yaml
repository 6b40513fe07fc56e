# The settings of tests/property/test_run.c. The limits are low, so that calls have to wait.
kafka:
  job_topics: [urgent, jobs]
worker:
  max_in_flight: 8
providers:
  openai: {key: "env:TEST_KEY"}
models:
  writer:
    id: writer-1
    provider: openai
    concurrency: 2
    batch_api: true
    prices: [{valid_from: 2026-01-01, input_usd_per_mtok: 1, output_usd_per_mtok: 4}]
  critic:
    id: critic-1
    provider: openai
    concurrency: 3
    requests_per_minute: 120
    tokens_per_minute: 200000
    prices: [{valid_from: 2026-01-01, input_usd_per_mtok: 1, output_usd_per_mtok: 4}]
  flex-writer:                  # shares the slots of `writer`
    id: writer-1
    provider: openai
    tier: flex
    fallback: writer
    prices: [{valid_from: 2026-01-01, input_usd_per_mtok: 1, output_usd_per_mtok: 4}]
