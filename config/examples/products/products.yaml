task: Describe the product for our online shop, in two or three sentences.
models: {generator: drafting, critic: critiquing}

campaign: furniture   # the namespace of the IDs
once_per: change      # an ID gets a new output whenever its row changes
input: {id: sku}

variables:
  product:  {type: string, from: name}
  material: {type: string}
  price:    {type: money, currency: USD}

checks:
  - {type: grounding} # no invented figures
stakes_rules:
  - {variable: price, at_least: 1000, stakes: high} # a person must approve these
limits: {max_cost_usd: 0.30}
