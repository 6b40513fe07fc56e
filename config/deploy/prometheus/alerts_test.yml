# promtool test rules alerts_test.yml
rule_files:
  - alerts.yml
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'draftmill_ready{instance="a", part="months"}'
        values: "1x5 0x10"
      - series: 'draftmill_model_unavailable{instance="a", model="judging"}'
        values: "0x5 1x10"
      - series: 'draftmill_profile_errors{instance="a"}'
        values: "0x5 1x10"
      - series: 'draftmill_jobs_parked{instance="a"}'
        values: "3x60"
      - series: 'draftmill_consumer_lag_records{instance="a", topic="draftmill.jobs"}'
        values: "5x60"
      - series: 'draftmill_jobs_ended_total{instance="a", outcome="passed", stop_reason="no_issues"}'
        values: "7x60"
      - series: 'draftmill_offsets_lost_total{topic="jobs", partition="1"}'
        values: "40x90"
    alert_rule_test:
      - alertname: DraftmillJobsLost
        eval_time: 5m
        exp_alerts:
          - exp_labels: {topic: jobs, partition: "1"}
            exp_annotations:
              summary: "the broker deleted unread jobs of jobs; see offsets_lost in the log"
              runbook: >-
                Jobs outlived the topic's retention. Run `kafka-topics.sh --describe`. Raise the
                retention and resubmit the same file.
      - alertname: DraftmillJobsLost
        eval_time: 70m
        exp_alerts: []
      - alertname: DraftmillNotReady
        eval_time: 9m
        exp_alerts: []
      - alertname: DraftmillNotReady
        eval_time: 12m
        exp_alerts:
          - exp_labels: {instance: a, part: months}
            exp_annotations:
              summary: "a: months is not ready; see /readyz"
              runbook: >-
                The worker accepts no jobs. Run `curl HOST:9464/readyz`. Restore the component that
                it reports.
      - alertname: DraftmillProfileErrors
        eval_time: 9m
        exp_alerts: []
      - alertname: DraftmillProfileErrors
        eval_time: 12m
        exp_alerts:
          - exp_labels: {instance: a}
            exp_annotations:
              summary: "profile changes were not applied on a"
              runbook: >-
                The worker keeps its old profiles. Run `draftmill check config`. Fix the file that
                it reports. If it reports none, restart the worker.
      - alertname: DraftmillModelUnavailable
        eval_time: 9m
        exp_alerts: []
      - alertname: DraftmillModelUnavailable
        eval_time: 12m
        exp_alerts:
          - exp_labels: {instance: a, model: judging}
            exp_annotations:
              summary: "the jobs of judging are parked; see model_unavailable in the log"
              runbook: >-
                Even probes to the model fail. Run `draftmill check config`, or `draftmill batch`
                for a batch API. Fix the API key, the quota or the model id.
      - alertname: DraftmillJobsParked
        eval_time: 31m
        exp_alerts:
          - exp_annotations:
              summary: "jobs have been parked for 30 minutes; see queue.parked_for"
              runbook: >-
                Jobs are waiting for a model, a paused batch, budget or a failing batch API. Run
                `draftmill batch`. Resume the batch, raise its cap, or fix the error that it shows.
      - alertname: DraftmillJobsStalled
        eval_time: 40m
        exp_alerts:
          - exp_annotations:
              summary: "jobs are unfinished, and none has ended for 15 minutes"
              runbook: >-
                The workers are stuck. Run `draftmill check config`. Restore the model or the
                database.

  - name: a backlog without lag that moves too slowly, and then does not move
    interval: 1m
    input_series:
      - series: 'draftmill_consumer_lag_records{instance="a", topic="draftmill.jobs"}'
        values: "0x300"
      - series: 'draftmill_jobs_unfinished{instance="a"}'
        values: "5800-10x250 3300x50"
      - series: 'draftmill_jobs_unfinished{instance="b"}'
        values: "5800-10x250 3300x50"
      - series: 'draftmill_oldest_job_age_seconds{instance="a"}'
        values: "0+60x300"
      - series: 'draftmill_oldest_job_age_seconds{instance="b"}'
        values: "0+60x300"
      - series: 'draftmill_standard_jobs_ended_total{instance="a"}'
        values: "0+10x250 2500x50"
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 235m
        exp_samples: []
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 250m
        exp_samples:
          - {labels: '{alertname="DraftmillJobsOverdue"}', value: 1}
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 290m
        exp_samples:
          - {labels: '{alertname="DraftmillJobsOverdue"}', value: 1}
          - {labels: '{alertname="DraftmillJobsStalled"}', value: 1}

  - name: dead letters, and a feed that has nothing else
    interval: 1m
    input_series:
      - series: 'draftmill_messages_total{instance="a", result="dead_letter"}'
        values: "0x70 1x100"
      - series: 'draftmill_messages_total{instance="a", result="job"}'
        values: "0+5x170"
      - series: 'draftmill_mapped_events_total{instance="a", mapped_topic="broken", result="job"}'
        values: "9x170"
      - series: 'draftmill_mapped_events_total{instance="a", mapped_topic="broken", result="skipped"}'
        values: "0+5x170"
      - series: 'draftmill_mapped_events_total{instance="a", mapped_topic="broken", result="dead_letter"}'
        values: "_x71 3x99"
      - series: 'draftmill_mapped_events_total{instance="a", mapped_topic="mixed", result="dead_letter"}'
        values: "1+1x170"
      - series: 'draftmill_mapped_events_total{instance="b", mapped_topic="mixed", result="job"}'
        values: "1+1x170"
    promql_expr_test:
      - expr: ALERTS
        eval_time: 69m
        exp_samples: []
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="DraftmillDeadLetters"}', value: 1}
          - {labels: '{alertname="DraftmillFeedRejected", mapped_topic="broken"}', value: 1}
      - expr: ALERTS
        eval_time: 140m
        exp_samples: []

  - name: dead letters before the first scrape
    interval: 1m
    input_series:
      - series: 'draftmill_messages_total{instance="a", result="dead_letter"}'
        values: "40x10"
    promql_expr_test:
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="DraftmillDeadLetters"}', value: 1}

  - name: a long queue of emails that moves, and then does not
    interval: 1m
    input_series:
      - series: 'draftmill_emails_queued{instance="a"}'
        values: "90000-1000x60 30000x30"
      - series: 'draftmill_emails_stalled_seconds{instance="a"}'
        values: "1x60 60+60x30"
      - series: 'draftmill_emails_stalled_seconds{instance="b"}'
        values: "1x60 60+60x30"
    promql_expr_test:
      - expr: ALERTS
        eval_time: 74m
        exp_samples: []
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 78m
        exp_samples:
          - {labels: '{alertname="DraftmillEmailsStalled"}', value: 1}

  - name: unpublished events and open reviews, as two workers report them
    interval: 1m
    input_series:
      - series: 'draftmill_events_unpublished{instance="a"}'
        values: "50x140"
      - series: 'draftmill_oldest_unpublished_event_age_seconds{instance="a"}'
        values: "0.1x70 60+60x70"
      - series: 'draftmill_reviews_open{instance="a"}'
        values: "300x70 545x70"
      - series: 'draftmill_reviews_open{instance="b"}'
        values: "300x70 545x70"
      - series: 'draftmill_oldest_review_age_seconds{instance="a"}'
        values: "80000+60x140"
      - series: 'draftmill_oldest_review_age_seconds{instance="b"}'
        values: "80000+60x140"
    promql_expr_test:
      - expr: ALERTS
        eval_time: 69m
        exp_samples: []
      - expr: count without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 135m
        exp_samples:
          - {labels: '{alertname="DraftmillEventsUnpublished", instance="a"}', value: 1}
          - {labels: '{alertname="DraftmillReviewBacklog"}', value: 1}
          - {labels: '{alertname="DraftmillReviewOverdue"}', value: 1}
