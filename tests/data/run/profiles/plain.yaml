task: Thank the customer.
mode: critic_refiner
models: {generator: writer, critic: critic}
limits: {max_refinements: 1, max_total_tokens: 50000, max_cost_usd: 0.40, max_active_ms: 600000}
max_output_tokens: {generator: 500, critic: 500, refiner: 500}
checks:
  - {type: forbidden, terms: [guarantee]}
