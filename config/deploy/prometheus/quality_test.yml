# promtool test rules quality_test.yml
# Each series has 30 healthy hours, and then the 8 hours under test.
rule_files:
  - alerts.yml
evaluation_interval: 10m
tests:
  - name: quiet just under each threshold
    interval: 1h
    input_series:
      - series: 'draftmill_jobs_ended_total{outcome="passed", stop_reason="no_issues"}'
        values: 0+70x29 2100+78x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="no_progress"}'
        values: 0+24x29 720+8x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="max_iterations"}'
        values: 0+4x29 120+8x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="budget"}'
        values: 0+2x29 60+4x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="timeout"}'
        values: 0+0x29 0+2x8
      - series: 'draftmill_first_drafts_failed_checks_total'
        values: 0+20x29 600+20x8
      - series: 'draftmill_final_drafts_failed_checks_total'
        values: 0+3x29 90+18x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="1"}'
        values: 0+0x29 0+0x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="2"}'
        values: 0+100x29 3000+94x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="5"}'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="+Inf"}'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_stage_seconds_count{stage="critic"}'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_cost_usd_total'
        values: 0+10x29 300+31.5x8
      - series: 'draftmill_kept_cost_usd_total'
        values: 0+0x29 0+20x8
      - series: 'draftmill_critiques_total'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_critic_tokens_total'
        values: 0+100000x29 3000000+140000x8
      - series: 'draftmill_issues_total{severity="3"}'
        values: 0+20x29 600+35x8
      - series: 'draftmill_issues_total{severity="4"}'
        values: 0+20x29 600+5x8
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname!="DraftmillEscalationRateHigh"})
        eval_time: 38h
        exp_samples: []

  - name: regressions fire
    interval: 1h
    input_series:
      - series: 'draftmill_jobs_ended_total{outcome="passed", stop_reason="no_issues"}'
        values: 0+70x29 2100+55x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="no_progress"}'
        values: 0+24x29 720+5x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="max_iterations"}'
        values: 0+4x29 120+15x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="budget"}'
        values: 0+2x29 60+15x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="timeout"}'
        values: 0+0x29 0+10x8
      - series: 'draftmill_first_drafts_failed_checks_total'
        values: 0+20x29 600+20x8
      - series: 'draftmill_final_drafts_failed_checks_total'
        values: 0+3x29 90+20x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="1"}'
        values: 0+0x29 0+0x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="2"}'
        values: 0+100x29 3000+10x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="5"}'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="+Inf"}'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_stage_seconds_count{stage="critic"}'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_cost_usd_total'
        values: 0+10x29 300+13x8
      - series: 'draftmill_critiques_total'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_critic_tokens_total'
        values: 0+100000x29 3000000+160000x8
      - series: 'draftmill_issues_total{severity="3"}'
        values: 0+20x29 600+39x8
      - series: 'draftmill_issues_total{severity="4"}'
        values: 0+20x29 600+1x8
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname!="DraftmillEscalationRateHigh"})
        eval_time: 38h
        exp_samples:
          - {labels: '{alertname="DraftmillChecksStillFailing"}', value: 1}
          - {labels: '{alertname="DraftmillCapReached"}', value: 3}
          - {labels: '{alertname="DraftmillLatencyHigh"}', value: 1}
          - {labels: '{alertname="DraftmillCostIncreased"}', value: 1}
          - {labels: '{alertname="DraftmillCriticInputIncreased"}', value: 1}
          - {labels: '{alertname="DraftmillSeverityUniform"}', value: 1}

  - name: the same regressions in too few jobs
    interval: 1h
    input_series:
      - series: 'draftmill_jobs_ended_total{outcome="passed", stop_reason="no_issues"}'
        values: 0+70x29 2100+11x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="no_progress"}'
        values: 0+24x29 720+1x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="max_iterations"}'
        values: 0+4x29 120+3x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="budget"}'
        values: 0+2x29 60+3x8
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="timeout"}'
        values: 0+0x29 0+2x8
      - series: 'draftmill_first_drafts_failed_checks_total'
        values: 0+20x29 600+4x8
      - series: 'draftmill_final_drafts_failed_checks_total'
        values: 0+3x29 90+4x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="1"}'
        values: 0+0x29 0+0x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="2"}'
        values: 0+100x29 3000+2x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="5"}'
        values: 0+100x29 3000+20x8
      - series: 'draftmill_stage_seconds_bucket{stage="critic", le="+Inf"}'
        values: 0+100x29 3000+20x8
      - series: 'draftmill_stage_seconds_count{stage="critic"}'
        values: 0+100x29 3000+20x8
      - series: 'draftmill_cost_usd_total'
        values: 0+10x29 300+2.6x8
      - series: 'draftmill_critiques_total'
        values: 0+100x29 3000+20x8
      - series: 'draftmill_critic_tokens_total'
        values: 0+100000x29 3000000+32000x8
      - series: 'draftmill_issues_total{severity="3"}'
        values: 0+20x29 600+7.8x8
      - series: 'draftmill_issues_total{severity="4"}'
        values: 0+20x29 600+0.2x8
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname!="DraftmillEscalationRateHigh"})
        eval_time: 38h
        exp_samples: []

  - name: the budget has always ended a third of the jobs
    interval: 1h
    input_series:
      - series: 'draftmill_jobs_ended_total{outcome="passed", stop_reason="no_issues"}'
        values: 0+60x38
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="budget"}'
        values: 0+30x38
    promql_expr_test:
      - expr: count by (stop_reason) (ALERTS{alertstate="firing", alertname="DraftmillCapReached"})
        eval_time: 38h
        exp_samples:
          - {labels: '{stop_reason="budget"}', value: 1}

  - name: a healthy loop passes every job in the end
    interval: 1h
    input_series:
      - series: 'draftmill_jobs_ended_total{outcome="passed", stop_reason="no_issues"}'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_first_critiques_total'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_first_critiques_passed_total'
        values: 0+85x29 2550+94x8
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 38h
        exp_samples: []

  - name: a lenient critic passes almost every first draft
    interval: 1h
    input_series:
      - series: 'draftmill_jobs_ended_total{outcome="passed", stop_reason="no_issues"}'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_first_critiques_total'
        values: 0+100x29 3000+100x8
      - series: 'draftmill_first_critiques_passed_total'
        values: 0+85x29 2550+98x8
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 38h
        exp_samples:
          - {labels: '{alertname="DraftmillPassRateHigh"}', value: 1}

  - name: almost all of too few first drafts pass
    interval: 1h
    input_series:
      - series: 'draftmill_jobs_ended_total{outcome="passed", stop_reason="no_issues"}'
        values: 0+100x29 3000+20x8
      - series: 'draftmill_first_critiques_total'
        values: 0+100x29 3000+20x8
      - series: 'draftmill_first_critiques_passed_total'
        values: 0+85x29 2550+19.6x8
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 38h
        exp_samples: []

  - name: a retirement date and an undecided review need no jobs
    interval: 1h
    input_series:
      - series: 'draftmill_model_retirement_seconds{model="old"}'
        values: 2599200x4 # 30 days and 2 hours
      - series: 'draftmill_model_retirement_seconds{model="without"}'
        values: 0x4
      - series: 'draftmill_reviews_ended_total{reason="expired"}'
        values: 0 0 0 1 1
      - series: 'draftmill_reviews_ended_total{reason="approve"}'
        values: 0+5x4
      - series: 'draftmill_reviews_ended_total{reason="rerun"}'
        values: 0+5x4
    promql_expr_test:
      - expr: ALERTS
        eval_time: 1h
        exp_samples: []
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 4h
        exp_samples:
          - {labels: '{alertname="DraftmillModelRetiring", model="old"}', value: 1}
          - {labels: '{alertname="DraftmillReviewsUndecided", reason="expired"}', value: 1}

  - name: drafts that passed with high stakes are no failures
    interval: 1m
    input_series:
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="high_stakes"}'
        values: 0+9x240
      - series: 'draftmill_jobs_ended_total{outcome="escalated", stop_reason="no_progress"}'
        values: 0+1x120 129+9x119
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing", alertname="DraftmillEscalationRateHigh"})
        eval_time: 2h
        exp_samples: []
      - expr: count(ALERTS{alertstate="firing", alertname="DraftmillEscalationRateHigh"})
        eval_time: 4h
        exp_samples:
          - {labels: '{}', value: 1}

  - name: jobs that are replaced or canceled, even after most of their calls, raise no alert
    interval: 1h
    input_series:
      - series: 'draftmill_jobs_ended_total{outcome="passed", stop_reason="no_issues"}'
        values: 0+100x38
      - series: 'draftmill_jobs_ended_total{outcome="failed", stop_reason="superseded"}'
        values: 0x29 100+100x8
      - series: 'draftmill_jobs_ended_total{outcome="failed", stop_reason="canceled"}'
        values: 0x29 100+100x8
      - series: 'draftmill_cost_usd_total'
        values: 0+10x29 315+25x8
      - series: 'draftmill_reviews_ended_total{reason="superseded"}'
        values: 0x29 50+50x8
      - series: 'draftmill_reviews_ended_total{reason="canceled"}'
        values: 0x29 50+50x8
    promql_expr_test:
      - expr: ALERTS
        eval_time: 38h
        exp_samples: []
