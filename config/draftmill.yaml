# The settings of draftmill; this file is also what it reads when no other is named. Before each key: type, default and
# what it is for, as `draftmill check config --help` tells them. Stronger than this file: the environment (DRAFTMILL_KAFKA_BROKERS
# for kafka.brokers), and over it a flag (--kafka.brokers=...). Relative paths start at this file's folder; profiles/, prompts/ and
# tools/ stand beside it.
#
# Secrets do not stand here: they come from the environment or from files of their own.

kafka:
  # text, default localhost:9092: host:port of the first brokers to ask, commas between
  brokers: localhost:9092
  # text, default draftmill: consumer group that the workers share
  group: draftmill
  # text, default draftmill.: stands before the name of every topic
  topic_prefix: draftmill.
  # list, default jobs: topics with jobs, without the prefix; earlier ones go first
  job_topics: [jobs]
  # map: properties of librdkafka, as its manual names them; passwords belong in the environment
  options: {}

database:
  # text, default "dbname=draftmill user=draftmill_worker": PostgreSQL connection string without a password; what it leaves out comes from PGHOST, PGPASSFILE and so on
  conninfo: dbname=draftmill user=draftmill_worker
  # list: program and arguments, without a shell: the first line it prints is the password; run before each connection
  #password_command: [vault, read, -field=password, secret/draftmill]

worker:
  # integer in jobs, default 2000: jobs in memory at once; small batches may add an eighth
  in_flight: 2000
  # duration in ms, default 10000: a worker silent for so long is taken for dead
  lease_ms: 10000
  # duration in ms, default 30000: after SIGTERM, time for the calls that are open
  drain_ms: 30000
  # path, default ~/.local/state/draftmill: private folder for crash notes
  state_dir: ~/.local/state/draftmill

spend:
  # decimal in USD: most that all workers together may spend in a day, UTC; without it there is no cap
  #day_usd: 200

web:
  # address, default 127.0.0.1:9464: IP:PORT of /metrics, /healthz and /readyz, open to whoever reaches it; "" is off
  listen: 127.0.0.1:9464

log:
  # text, default info: debug, info, warn or error
  level: info

judge:
  # text, default drafting-anthropic: the row of `models` that `draftmill judge` asks
  model: drafting-anthropic

# Whom to ask, by names of your own. A server on this machine needs no key: base_url http://127.0.0.1:8080/v1 alone will do.
providers:
  openai:
    # url: https, or http to this machine; without it the address of the wire's maker, for the provider openai OPENAI_BASE_URL before it
    #base_url: https://api.openai.com/v1
    # credential: env:VARIABLE, file:PATH (read again when it changes), or a command as a list, [PROGRAM, ARGUMENT, ..]: what it prints, asked again before that expires
    key: env:OPENAI_API_KEY
    #key: file:/run/secrets/openai
    #key: [vault, read, -field=token, secret/openai]
    # text: header that carries the key, as "api-key: {key}"; without it the one of the wire
    #auth_header: "Authorization: Bearer {key}"
    # text: behind base_url instead of the wire's, with {model} for the model's id; it may end in ?NAME=VALUE
    #path: /openai/deployments/{model}/chat/completions?api-version=2024-10-21
    # list: more headers, each as "Name: value"; they are no place for secrets
    #headers: ["X-Team: letters"]
    # path: certificates to trust instead of the system's
    #ca_file: /etc/ssl/certs/ours.pem
    # path: certificate and key of our own, both in one PEM file
    #client_cert: /etc/draftmill/client.pem
    # text: http://HOST:PORT to go through; without it https_proxy and no_proxy of the environment count; never for this machine
    #proxy: http://proxy.example:3128
    # credential: USER:PASSWORD for it: env:VARIABLE or file:PATH
    #proxy_key: env:PROXY_USERPWD
    # text: hosts that are reached without it, commas between
    #no_proxy: models.example
  # You need a provider's key only if a profile uses one of its models.
  gemini: {key: "env:GEMINI_API_KEY"}
  anthropic: {key: "env:ANTHROPIC_API_KEY"}

# What to ask, by names of your own; profiles use these. A profile's critic must be another model than its generator. Prices and
# limits are the provider's: look them up before you spend money. A model without a price is refused.
models:
  drafting:
    # text, required: the model as its provider calls it
    id: gpt-6.2-sol
    # text, required: one of the providers above
    provider: openai
    # text, default openai: wire format: openai, gemini or anthropic
    wire: openai
    # integer in tokens, default 600: upper estimate of the input tokens in 1,000 bytes; caps are reserved by it
    tokens_per_kb: 600
    # integer in tokens, default 16384: most the model may write in one reply, reasoning included
    max_output_tokens: 16384
    # duration in ms, default 300000: longest time of one call
    timeout_ms: 300000
    # text, default omit: send the temperature, or omit it where the model takes none
    sampling: omit
    # decimal, default 0.7: 0 to 2, with sampling: send
    temperature: 0.7
    # text, default json_schema: how JSON is asked for: json_schema, json_object, openapi (older Gemini) or none
    schema_mode: json_schema
    # text, default max_completion_tokens: of wire openai: max_completion_tokens, or max_tokens for older models and imitators
    max_tokens_field: max_completion_tokens
    # text: a level such as low, or a number of tokens, as the wire has it; without it the model decides
    thinking: low
    # text: a word such as gpt, gemini or claude; the judge must be of another family than the writer
    family: gpt
    # text, default standard: standard, or flex: the provider's slow and cheap tier
    tier: standard
    # integer in percent, default 50: what an answer of the flex tier costs, of the prices below
    flex_price_percent: 50
    # text: a standard model that takes a job over when flex has refused its call five times
    #fallback: careful
    # date: day, UTC, from which on the maker does not serve it: refused then, warned of 30 days before
    #sunset: YYYY-MM-DD
    # integer in requests, default 0: limit of all workers together; 0 is none
    requests_per_minute: 0
    # integer in tokens, default 0: the same of tokens, input and output: reserved at their worst case, corrected by the reply; 0 is none
    tokens_per_minute: 0
    # integer in calls, default 128: calls open at once in one worker; 0 is no limit
    concurrency: 128
    # list, required: list prices, a row for each day from which they hold and for each step by prompt length
    prices:
        # date, required: first day, UTC; the rows stand in this order
      - valid_from: 2026-11-17
        # integer in tokens, default 0: the row prices the whole call if its input is longer; each day starts with a row of 0
        over_prompt_tokens: 0
        # decimal in USD per million tokens, required: input
        in_usd_per_mtok: 2.00
        # decimal in USD per million tokens: input read from the provider's cache; without it the price of input
        cached_usd_per_mtok: 0.10
        # decimal in USD per million tokens: input written to the provider's cache; without it a quarter over the price of input
        #cache_write_usd_per_mtok: 2.50
        # decimal in USD per million tokens, required: output, all that is billed as such
        out_usd_per_mtok: 10.00
      - valid_from: 2026-11-17
        over_prompt_tokens: 272000
        in_usd_per_mtok: 4.00
        cached_usd_per_mtok: 0.20
        out_usd_per_mtok: 15.00

  # The next tier up, for work that cannot miss: in a profile, `models: {generator: careful, critic: drafting}`. It costs four times as much.
  #careful:
  #  id: gpt-6.2-astra
  #  provider: openai
  #  thinking: high
  #  prices:
  #    - {valid_from: 2026-11-17, in_usd_per_mtok: 8.00, cached_usd_per_mtok: 0.40, out_usd_per_mtok: 40.00}

  # The light tier, which judges.
  critiquing:
    id: gpt-6-luna
    family: gpt
    provider: openai
    thinking: none
    timeout_ms: 60000
    prices:
      - valid_from: 2026-09-22
        in_usd_per_mtok: 0.10
        cached_usd_per_mtok: 0.01
        out_usd_per_mtok: 0.50

  # The same two tiers from Google and from Anthropic. To use them, name them in a profile:
  # `models: {generator: drafting-gemini, critic: critiquing-gemini}`.
  drafting-gemini:
    id: gemini-4-neon
    family: gemini
    provider: gemini
    wire: gemini
    thinking: low
    prices:
      - valid_from: 2026-11-19
        in_usd_per_mtok: 3.00
        cached_usd_per_mtok: 0.15
        out_usd_per_mtok: 15.00

  critiquing-gemini:
    id: gemini-3.5-flash-lite
    family: gemini
    provider: gemini
    wire: gemini
    thinking: minimal
    timeout_ms: 60000
    prices:
      - valid_from: 2026-07-21
        in_usd_per_mtok: 0.30
        cached_usd_per_mtok: 0.03
        out_usd_per_mtok: 2.50

  drafting-anthropic:
    id: claude-sonnet-5-5
    family: claude
    provider: anthropic
    wire: anthropic
    thinking: low
    prices:
      - valid_from: 2026-10-07
        in_usd_per_mtok: 2.00
        cached_usd_per_mtok: 0.10
        out_usd_per_mtok: 10.00

  critiquing-anthropic:
    id: claude-haiku-5-5
    family: claude
    provider: anthropic
    wire: anthropic
    thinking: none
    timeout_ms: 60000
    prices:
      - valid_from: 2026-10-07
        in_usd_per_mtok: 0.10
        cached_usd_per_mtok: 0.01
        out_usd_per_mtok: 0.50
      - valid_from: 2026-10-07
        over_prompt_tokens: 100000
        in_usd_per_mtok: 0.50
        cached_usd_per_mtok: 0.05
        out_usd_per_mtok: 2.50
