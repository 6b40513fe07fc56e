# A whole draftmill.yaml for OpenRouter; see ../manual/models.md. Check the prices, which leave out
# the higher ones of very long prompts.
providers:
  openrouter:
    base_url: https://openrouter.ai/api/v1
    key: env:OPENROUTER_API_KEY
models:
  drafting:
    id: openai/gpt-5.4
    provider: openrouter
    prices: [{valid_from: 2026-04-01, input_usd_per_mtok: 2.50, output_usd_per_mtok: 15.00}]
  critiquing:
    id: openai/gpt-5.4-mini
    provider: openrouter
    prices: [{valid_from: 2026-04-01, input_usd_per_mtok: 0.75, output_usd_per_mtok: 4.50}]
