# draftmill settings. Environment variables (DRAFTMILL_KAFKA_BROKERS) override this file, and flags
# (--kafka.brokers) override both. Relative paths are resolved from this file's directory, which
# also contains profiles/, prompts/ and tools/. Do not put secrets here.

# The broker and the topics.
kafka:
  # HOST:PORT of the first brokers to ask, separated by commas. Default: `localhost:9092`.
  brokers: localhost:9092
  # The consumer group that the workers share. Default: `draftmill`.
  group: draftmill
  # It stands before the name of every topic. Default: `draftmill.`.
  topic_prefix: draftmill.
  # The topics with jobs, without the prefix. Earlier ones go first. Type: list of strings (not
  # empty). Default: `[jobs]`.
  job_topics: [jobs]
  # Properties of librdkafka, as its manual names them. Passwords belong in the environment. Type:
  # map of strings (up to 200 items).
  #options:

# The database of the trail.
database:
  # The connection string of PostgreSQL, without a password. What it leaves out comes from PGHOST,
  # PGPASSFILE and so on. Default: `dbname=draftmill user=draftmill_worker`.
  conninfo: dbname=draftmill user=draftmill_worker
  # A program and its arguments. It runs without a shell before each connection. Its first line of
  # output is the password. Type: list of strings (not empty).
  #password_command:

# One process of `draftmill worker`.
worker:
  # Jobs in memory at once. Small batches may add an eighth. Type: integer (1 to 8000 jobs).
  # Default: `2000`.
  max_in_flight: 2000
  # A worker that is silent for so long counts as dead. Type: integer (1000 to 600000 ms). Default:
  # `10000`.
  lease_timeout_ms: 10000
  # After SIGTERM, open calls have so long to end. Type: integer (0 to 86400000 ms). Default:
  # `30000`.
  drain_timeout_ms: 30000
  # A private folder for crash notes. Type: path. Default: `~/.local/state/draftmill`.
  state_dir: ~/.local/state/draftmill

# Money.
spend:
  # The most that all workers together may spend in a day (UTC). Without it there is no cap. Type:
  # decimal (0.000001 to 1000000000 USD).
  #daily_cap_usd:

# Metrics and health.
metrics:
  # Where a worker serves /metrics, /healthz and /readyz, to anyone. "" turns them off. Type:
  # address (IP:PORT, such as 127.0.0.1:9464 or [::1]:9464). Default: `127.0.0.1:9464`.
  listen: 127.0.0.1:9464

# The log on standard error.
log:
  # The lowest level that is logged. Must be one of: debug, info, warn, error. Default: `info`.
  level: info

# The second opinion.
judge:
  # The one of `models` that `draftmill judge` asks. Default: `drafting-anthropic`.
  model: drafting-anthropic

# The servers of models, under names of your own.
# providers.NAME.base_url
#     It must be https, or http to this machine. Without it, the API's own provider is asked. For
#     the provider `openai`, OPENAI_BASE_URL is the default. Type: URL.
# providers.NAME.key
#     Where the API key comes from. A file is read again when it changes. A command runs again
#     before its token expires. Type: secret source (env:VARIABLE, file:PATH or [PROGRAM, ARGUMENT,
#     ...]).
# providers.NAME.auth_header
#     The header that carries the key, as "api-key: {key}". The API format has a default.
# providers.NAME.path
#     It follows base_url, and may hold {model} and a query. The API format has a default.
# providers.NAME.headers
#     More headers, each as "Name: value". Put no secret here. Type: list of strings (not empty).
# providers.NAME.ca_file
#     The certificates to trust instead of the system's. Type: path.
# providers.NAME.client_cert
#     Your own certificate and its key, both in one PEM file. Type: path.
# providers.NAME.proxy
#     A proxy, as http://HOST:PORT. Without it, https_proxy and no_proxy of the environment count.
#     Requests to this machine never use a proxy.
# providers.NAME.proxy_key
#     Where USER:PASSWORD for the proxy comes from. It may not be a command. Type: secret source
#     (env:VARIABLE, file:PATH or [PROGRAM, ARGUMENT, ...]).
# providers.NAME.no_proxy
#     The hosts to reach without the proxy, separated by commas.

# The models, under names of your own. Profiles use these names.
# models.NAME.id
#     The model as its provider calls it. Required.
# models.NAME.provider
#     One of `providers`. Required.
# models.NAME.api
#     The format of requests and responses. Type: string (one of: openai, gemini, anthropic).
#     Default: `openai`.
# models.NAME.tokens_per_kb
#     An upper estimate of the input tokens in 1,000 bytes. Caps are reserved by it. Type: integer
#     (1 to 100000 tokens). Default: `600`.
# models.NAME.max_output_tokens
#     The most that the model can write in one response, reasoning included. Type: integer (1 to
#     1000000000 tokens). Default: `16384`.
# models.NAME.timeout_ms
#     The longest time of one call. Type: integer (1 to 86400000 ms). Default: `300000`.
# models.NAME.sampling
#     Whether the temperature is sent. Many models take none. Must be one of: send, omit. Default:
#     `omit`.
# models.NAME.temperature
#     It is sent with `sampling: send`. Type: decimal (0 to 2). Default: `0.7`.
# models.NAME.schema_mode
#     How JSON is asked for. Older Gemini models need `openapi`. Must be one of: json_schema,
#     json_object, openapi, none. Default: `json_schema`.
# models.NAME.max_tokens_field
#     What the openai API calls the cap of a response. Older models and other servers need
#     `max_tokens`. Must be one of: max_completion_tokens, max_tokens. Default:
#     `max_completion_tokens`.
# models.NAME.thinking
#     A level of reasoning such as `low`, or a number of tokens, as the API format has it. Without
#     it, the model decides.
# models.NAME.family
#     A word such as gpt, gemini or claude. The judge must be of another family than the writer.
# models.NAME.tier
#     `flex` is the provider's slow and cheap tier. Must be one of: standard, flex. Default:
#     `standard`.
# models.NAME.flex_price_percent
#     The share of the price that a flex answer costs. Type: integer (1 to 100 percent). Default:
#     `50`.
# models.NAME.fallback
#     A standard model that takes a job over when flex has refused its call five times.
# models.NAME.retirement_date
#     From this day on (UTC) the model is not served, and profiles may not use it. A warning comes
#     30 days before. Type: date (YYYY-MM-DD).
# models.NAME.requests_per_minute
#     The limit of all workers together. 0 is no limit. Type: integer (0 to 1000000000 requests).
#     Default: `0`.
# models.NAME.tokens_per_minute
#     The limit of all workers together, for input and output. A call reserves its worst case, and
#     the response corrects that. 0 is no limit. Type: integer (0 to 1000000000 tokens). Default:
#     `0`.
# models.NAME.concurrency
#     Calls that one worker has open at once. 0 is no limit. Type: integer (0 to 100000 calls).
#     Default: `128`.
# models.NAME.prices
#     The list prices: one for each day on which they change, and for each step by length. Type:
#     list of maps (not empty). Required.
# models.NAME.prices[].valid_from
#     The first day of this price (UTC). Order the prices by it. Type: date (YYYY-MM-DD). Required.
# models.NAME.prices[].over_prompt_tokens
#     This price holds for the whole call if its input is longer. Each day begins with 0. Type:
#     integer (0 to 1000000000 tokens). Default: `0`.
# models.NAME.prices[].input_usd_per_mtok
#     The price of input. Type: decimal (0.001 to 10000 USD per million tokens). Required.
# models.NAME.prices[].cached_usd_per_mtok
#     The price of input from the provider's cache. Without it, the price of input counts. Type:
#     decimal (0.001 to 10000 USD per million tokens).
# models.NAME.prices[].cache_write_usd_per_mtok
#     The price of input that is written to the cache. Without it, a quarter more than input. Type:
#     decimal (0.001 to 12500 USD per million tokens).
# models.NAME.prices[].output_usd_per_mtok
#     The price of output, reasoning included. Type: decimal (0.001 to 10000 USD per million
#     tokens). Required.

# ---- Your providers and models ----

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

# Verify prices and limits against the provider's documentation before running jobs.
models:
  drafting:
    id: gpt-6.2-sol
    family: gpt
    provider: openai
    thinking: low
    #retirement_date: YYYY-MM-DD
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
  #  prices:
  #    - {valid_from: 2026-11-17, input_usd_per_mtok: 8.00, cached_usd_per_mtok: 0.40, output_usd_per_mtok: 40.00}

  # A lightweight model, used as the critic.
  critiquing:
    id: gpt-6-luna
    family: gpt
    provider: openai
    thinking: none
    timeout_ms: 60000
    prices:
      - valid_from: 2026-09-22
        input_usd_per_mtok: 0.10
        cached_usd_per_mtok: 0.01
        output_usd_per_mtok: 0.50

  # The same two tiers from Google and from Anthropic. To use them, name them in a profile:
  # `models: {generator: drafting-gemini, critic: critiquing-gemini}`.
  drafting-gemini:
    id: gemini-4-neon
    family: gemini
    provider: gemini
    api: gemini
    thinking: low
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
    thinking: minimal
    timeout_ms: 60000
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
    thinking: low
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
    thinking: none
    timeout_ms: 60000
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
