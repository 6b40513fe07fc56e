# Sample scrape configuration. Each worker serves its metrics at metrics.listen, so workers on the
# same host need different ports.
scrape_configs:
  - job_name: draftmill
    static_configs:
      - targets: ["127.0.0.1:9464"]

rule_files:
  - alerts.yml
