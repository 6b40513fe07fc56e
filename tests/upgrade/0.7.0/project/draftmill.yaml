# Started by `draftmill init`. `draftmill help settings` lists all keys.

# `today`, in filters, formulas and prompts, is the day in this time zone.
time_zone: UTC

providers:
  openai:
    key: "env:OPENAI_API_KEY"

# Verify these prices, in dollars per million tokens, with your provider.
models:
  drafting:
    id: gpt-6.2-sol
    family: gpt
    provider: openai
    context_tokens: 1050000
    thinking: low
    batch_api: true
    extra_body: {store: false}
    prices:
      - {valid_from: 2026-11-17, input_usd_per_mtok: 2.00, cached_usd_per_mtok: 0.10, output_usd_per_mtok: 10.00}
      - {valid_from: 2026-11-17, over_prompt_tokens: 272000, input_usd_per_mtok: 4.00, cached_usd_per_mtok: 0.20, output_usd_per_mtok: 15.00}
  critiquing:
    id: gpt-6-luna
    family: gpt
    provider: openai
    context_tokens: 1050000
    thinking: low
    timeout_ms: 60000
    batch_api: true
    extra_body: {store: false}
    prices:
      - {valid_from: 2026-09-22, input_usd_per_mtok: 0.10, cached_usd_per_mtok: 0.01, output_usd_per_mtok: 0.50}
      - {valid_from: 2026-09-22, over_prompt_tokens: 272000, input_usd_per_mtok: 0.20, cached_usd_per_mtok: 0.02, output_usd_per_mtok: 0.75}

# No email is sent until you name your relay. See config/manual/sending.md.
# smtp:
#   url: smtp://smtp.example.com:587
#   user: NAME
#   password: env:SMTP_PASSWORD
