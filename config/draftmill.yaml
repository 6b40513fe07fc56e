# draftmill settings. To start, export one of the API keys under `providers`, and set your time zone.
# `draftmill help settings` lists every key with its default. Do not put secrets here.

# Decides which day is `today`, such as America/New_York.
time_zone: UTC

# Your servers, for production. Leave them unset for `draftmill local`, which starts its own.
kafka:
  #brokers: localhost:9092
database:
  #conninfo: dbname=draftmill user=draftmill_worker

# The most that all workers together may spend in a day.
spend:
  daily_cap_usd: 100

# Needed only to send emails. See config/manual/sending.md.
smtp:
  #url: smtp://smtp.example.com:587

# A provider's API key is required only if a profile uses one of its models. A local server needs
# only a base_url.
providers:
  openai:
    #base_url: https://api.openai.com/v1
    key: env:OPENAI_API_KEY
    #key: file:/run/secrets/openai
    #key: [vault, read, -field=token, secret/openai]
  gemini: {key: "env:GEMINI_API_KEY"}
  anthropic: {key: "env:ANTHROPIC_API_KEY"}

# Profiles refer to these names. Budgets rely on the prices, which are in dollars per million tokens,
# so verify them and the limits against the provider's documentation before running jobs.
# `store: false` keeps prompts and responses out of your project's logs at OpenAI and Google.
# Remove it for a server that rejects it, such as Vertex AI.
# At OpenAI's regional hosts, such as eu.api.openai.com, draftmill adds a tenth to these prices.
# Its models have a window of 1,050,000 tokens, but take at most 922,000 as input.
models:
  drafting:
    id: gpt-6.2-sol
    family: gpt
    provider: openai
    context_tokens: 922000
    thinking: low
    #retirement_date: YYYY-MM-DD
    batch_api: true
    extra_body: {store: false}
    prices:
      - valid_from: 2026-11-17
        input_usd_per_mtok: 2.00
        cached_usd_per_mtok: 0.10
        output_usd_per_mtok: 10.00
      - valid_from: 2026-11-17
        over_prompt_tokens: 272000
        input_usd_per_mtok: 4.00
        cached_usd_per_mtok: 0.20
        output_usd_per_mtok: 15.00

  # The next tier up costs four times as much. Use it for quality-critical work, in a profile with
  # `models: {generator: careful, critic: drafting}`.
  #careful:
  #  id: gpt-6.2-astra
  #  provider: openai
  #  thinking: high
  #  batch_api: true
  #  extra_body: {store: false}
  #  prices:
  #    - {valid_from: 2026-11-17, input_usd_per_mtok: 8.00, cached_usd_per_mtok: 0.40, output_usd_per_mtok: 40.00}
  #    - {valid_from: 2026-11-17, over_prompt_tokens: 272000,
  #       input_usd_per_mtok: 16.00, cached_usd_per_mtok: 0.80, output_usd_per_mtok: 60.00}

  # A lightweight model, used as the critic.
  critiquing:
    id: gpt-6-luna
    family: gpt
    provider: openai
    context_tokens: 922000
    thinking: low
    timeout_ms: 60000
    batch_api: true
    extra_body: {store: false}
    prices:
      - valid_from: 2026-09-22
        input_usd_per_mtok: 0.10
        cached_usd_per_mtok: 0.01
        output_usd_per_mtok: 0.50
      - valid_from: 2026-09-22
        over_prompt_tokens: 272000
        input_usd_per_mtok: 0.20
        cached_usd_per_mtok: 0.02
        output_usd_per_mtok: 0.75

  # The same two tiers from Google and from Anthropic. To use them, name them in a profile:
  # `models: {generator: drafting-gemini, critic: critiquing-gemini}`.
  drafting-gemini:
    id: gemini-4-neon
    family: gemini
    provider: gemini
    api: gemini
    context_tokens: 1048576
    thinking: low
    batch_api: true
    extra_body: {store: false}
    prices:
      - valid_from: 2026-11-19
        input_usd_per_mtok: 3.00
        cached_usd_per_mtok: 0.15
        output_usd_per_mtok: 15.00

  critiquing-gemini:
    id: gemini-3.5-flash-lite
    family: gemini
    provider: gemini
    api: gemini
    context_tokens: 1000000
    thinking: minimal
    timeout_ms: 60000
    batch_api: true
    extra_body: {store: false}
    prices:
      - valid_from: 2026-07-21
        input_usd_per_mtok: 0.30
        cached_usd_per_mtok: 0.03
        output_usd_per_mtok: 2.50

  drafting-anthropic:
    id: claude-sonnet-5-5
    family: claude
    provider: anthropic
    api: anthropic
    context_tokens: 1000000
    thinking: low
    batch_api: true
    prices:
      - valid_from: 2026-10-07
        input_usd_per_mtok: 2.00
        cached_usd_per_mtok: 0.10
        output_usd_per_mtok: 10.00

  critiquing-anthropic:
    id: claude-haiku-5-5
    family: claude
    provider: anthropic
    api: anthropic
    context_tokens: 1000000
    thinking: low
    timeout_ms: 60000
    batch_api: true
    prices:
      - valid_from: 2026-10-07
        input_usd_per_mtok: 0.10
        cached_usd_per_mtok: 0.01
        output_usd_per_mtok: 0.50
      - valid_from: 2026-10-07
        over_prompt_tokens: 100000
        input_usd_per_mtok: 0.50
        cached_usd_per_mtok: 0.05
        output_usd_per_mtok: 2.50
