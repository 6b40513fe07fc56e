# A whole draftmill.yaml for Gemini on Vertex AI; see ../manual/models.md. Replace `ours` with your
# project, and check the prices. Vertex AI rejects `tier: flex`, `batch_api` and `store: false`.
#
# From January 12, 2027, Vertex AI is reported to charge $3.75 for the input that gemini-4-neon
# writes to its cache, which draftmill counts as ordinary input. If your prompts reach 4,096
# tokens, where caching begins, enter 3.75 as the input price.
providers:
  vertex:
    base_url: https://aiplatform.googleapis.com/v1/projects/ours/locations/global/publishers/google
    auth_header: "Authorization: Bearer {key}"
    key: [gcloud, auth, print-access-token]
models:
  drafting:
    id: gemini-4-neon
    provider: vertex
    api: gemini
    thinking: low
    prices: [{valid_from: 2026-11-19, input_usd_per_mtok: 3.00, output_usd_per_mtok: 15.00}]
  critiquing:
    id: gemini-3.5-flash-lite
    provider: vertex
    api: gemini
    thinking: minimal
    prices: [{valid_from: 2026-07-21, input_usd_per_mtok: 0.30, output_usd_per_mtok: 2.50}]
