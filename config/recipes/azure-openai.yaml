# A whole draftmill.yaml for Azure OpenAI; see ../manual/models.md. Check the prices, which leave
# out the higher ones of very long prompts.
#
# Each `id` is the name of a deployment, here of gpt-5.4 and gpt-5.4-mini. From gpt-5.6 on, begin
# that name with the model's, or every prompt is billed as a cache write.
#
# For Microsoft Entra ID, remove `auth_header`, and use this key:
#   key: [az, account, get-access-token, --resource, "https://cognitiveservices.azure.com",
#         --query, accessToken, --output, tsv]
providers:
  azure:
    base_url: https://ours.openai.azure.com/openai/v1
    auth_header: "api-key: {key}"
    key: env:AZURE_OPENAI_KEY
    batch_endpoint: /chat/completions
models:
  drafting:
    id: our-writer
    provider: azure
    thinking: low
    batch_api: true
    batch_id: our-writer-batch
    prices: [{valid_from: 2026-04-01, input_usd_per_mtok: 2.50, cached_usd_per_mtok: 0.25,
              output_usd_per_mtok: 15.00}]
  critiquing:
    id: our-critic
    provider: azure
    thinking: none
    prices: [{valid_from: 2026-04-01, input_usd_per_mtok: 0.75, cached_usd_per_mtok: 0.075,
              output_usd_per_mtok: 4.50}]
