# A sample: what Prometheus needs to know of draftmill's workers. Each tells of itself at its own metrics.listen; several on one host
# need a port each.
scrape_configs:
  - job_name: draftmill
    static_configs:
      - targets: ["127.0.0.1:9464"]

rule_files:
  - alerts.yml
