# A whole draftmill.yaml for Claude on Amazon Bedrock, through the Messages API with a Bedrock API
# key; see ../manual/models.md. These are Anthropic's prices for short prompts, so compare them
# with those of your AWS Region.
#
# Bedrock rejects a JSON schema for some Claude models, so `schema_mode: none` describes the format
# in the prompt instead.
providers:
  bedrock:
    base_url: https://bedrock-runtime.us-west-2.amazonaws.com/anthropic/v1
    key: env:AWS_BEARER_TOKEN_BEDROCK
models:
  drafting:
    id: global.anthropic.claude-sonnet-5-5
    provider: bedrock
    api: anthropic
    schema_mode: none
    thinking: low
    prices: [{valid_from: 2026-10-07, input_usd_per_mtok: 2.00, output_usd_per_mtok: 10.00}]
  critiquing:
    id: global.anthropic.claude-haiku-5-5
    provider: bedrock
    api: anthropic
    schema_mode: none
    thinking: low
    prices: [{valid_from: 2026-10-07, input_usd_per_mtok: 0.10, output_usd_per_mtok: 0.50}]
