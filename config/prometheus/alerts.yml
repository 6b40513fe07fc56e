# Samples: change the thresholds to what your batches do. Each runbook line says what the alert
# means, the first command, and the usual fix.
groups:
  - name: draftmill
    rules:
      - alert: DraftmillNotReady
        expr: draftmill_ready == 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.part }} is not ready; /readyz says why"
          runbook: >-
            The worker takes no jobs. Run `curl HOST:9464/readyz`. Restore the part that it names.

      - alert: DraftmillDown
        expr: up{job="draftmill"} == 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook: >-
            The worker has stopped, and others take its jobs. Run `journalctl -u draftmill`. Fix
            what its last line says, and start it.

      - alert: DraftmillModelUnavailable
        expr: min_over_time(draftmill_model_unavailable[5m]) > 0
        annotations:
          summary: "the jobs of {{ $labels.model }} are parked; see model_unavailable in the log"
          runbook: >-
            The model fails even a probe. Run `draftmill check config`. Fix the key, the quota or
            the model's id.

      - alert: DraftmillProfileErrors
        expr: min_over_time(draftmill_profile_errors[5m]) > 0
        annotations:
          summary: "changed profiles are not in force at {{ $labels.instance }}"
          runbook: >-
            The worker keeps its old profiles. Run `draftmill check config`. Fix the file that it
            names. If it names none, restart the worker.

      - alert: DraftmillJobsParked
        expr: max(draftmill_jobs_parked) > 0
        for: 30m
        annotations:
          summary: "jobs have been parked for 30 minutes; queue.parked_for says why"
          runbook: >-
            Jobs wait for a model, a batch or money. Run `draftmill batch`. Resume the batch or
            raise its cap.

      - alert: DraftmillConsumerLagHigh
        expr: sum by (topic) (draftmill_consumer_lag_records) > 0 and on () sum(rate(draftmill_jobs_ended_total[15m])) == 0
        for: 15m
        annotations:
          summary: "{{ $labels.topic }} has jobs, and none has ended for 15 minutes"
          runbook: >-
            The workers are stuck. Run `draftmill check config`. Restore the model or the database.

      - alert: DraftmillJobsLost
        expr: draftmill_offsets_lost_total unless draftmill_offsets_lost_total == draftmill_offsets_lost_total offset 1h
        annotations:
          summary: "the broker deleted unread jobs of {{ $labels.topic }}; the log has offsets_lost"
          runbook: >-
            Jobs outlived the topic's retention. Run `kafka-topics.sh --describe`. Raise the retention and
            submit the same file again.

      - alert: DraftmillEscalationRateHigh
        expr: sum(rate(draftmill_jobs_ended_total{outcome="escalated"}[1h])) > 0.3 * sum(rate(draftmill_jobs_ended_total[1h]))
        for: 30m
        annotations:
          summary: "over 30 % of the jobs go to people"
          runbook: >-
            A profile does not fit its jobs. Run `draftmill report`. Fix the commonest stop reason,
            then use `draftmill rerun`.

      - alert: DraftmillModelRetiring
        expr: min by (model) (draftmill_model_retirement_seconds > 0) - time() < 30 * 86400
        annotations:
          summary: "the retirement date of {{ $labels.model }} is less than 30 days away"
          runbook: >-
            The provider will stop serving this model. Run `draftmill check config`.
            Name its successor in the profiles, and remove its row.

      - alert: DraftmillReviewsUndecided
        expr: >-
          sum by (reason) (increase(
            draftmill_reviews_ended_total{reason=~"expired|superseded|canceled|erased"}[6h])) > 0
        annotations:
          summary: "reviews have closed undecided: {{ $labels.reason }}"
          runbook: >-
            Nobody decided these reviews, so their texts were not sent.
            Run `draftmill export --missing`.
            Decide reviews sooner, or give the jobs a later not_after.

  # Does the loop still pay? These rules judge the last 6 hours of the whole fleet, against the week
  # that ended a day ago. They are silent under 200 jobs. `draftmill report --alerts` judges each
  # profile by itself, needs fewer jobs, and also sees one category of issues take over.
  - name: draftmill-quality
    interval: 2m
    rules:
      - record: draftmill:jobs:recent
        expr: sum(increase(draftmill_jobs_ended_total{outcome!="failed"}[6h])) >= 200
      - record: draftmill:jobs:before
        expr: sum(increase(draftmill_jobs_ended_total{outcome!="failed"}[7d] offset 1d)) >= 200

      - alert: DraftmillNoIssuesRateHigh
        expr: >-
          sum(increase(draftmill_jobs_ended_total{stop_reason="no_issues"}[6h]))
            / draftmill:jobs:recent > 0.8
        for: 30m
        annotations:
          summary: "{{ $value | humanizePercentage }} of the jobs end as no_issues"
          runbook: >-
            The critic may be too lenient. Run `draftmill judge --passed 50`. Raise pass_score or
            lower severity_threshold. If the texts are sound, raise this threshold.

      - alert: DraftmillPassRateHigh
        expr: >-
          sum(increase(draftmill_jobs_ended_total{stop_reason=~"no_issues|high_stakes"}[6h]))
            / (sum(increase(draftmill_jobs_ended_total{outcome=~"passed|escalated"}[6h])) >= 200)
            > 0.95
        for: 30m
        annotations:
          summary: "the critic passes {{ $value | humanizePercentage }} of the texts"
          runbook: >-
            The critic holds next to no text back. Run `draftmill profile test PROFILE --live`.
            If it misses faults, take a critic of another family. If not, raise this threshold.

      - alert: DraftmillChecksStillFailing
        expr: >-
          (sum(increase(draftmill_final_texts_failed_checks_total[6h])) >= 10)
            >= sum(increase(draftmill_first_drafts_failed_checks_total[6h]))
          and draftmill:jobs:recent
        for: 30m
        annotations:
          summary: "final texts have failed checks as often as first drafts"
          runbook: >-
            The loop does not take failed checks out. Run `draftmill report`. Look for checks that
            contradict each other or the task, or take a stronger generator.

      # Half as many again, and 4 points more: at 200 jobs, chance gives less.
      - alert: DraftmillCapReached
        expr: >-
          sum by (stop_reason) (increase(
            draftmill_jobs_ended_total{stop_reason=~"budget|timeout|max_iterations"}[6h]))
            / scalar(draftmill:jobs:recent)
          > 0.04 + 1.5 * sum by (stop_reason) (increase(draftmill_jobs_ended_total[7d] offset 1d))
            / scalar(draftmill:jobs:before)
        for: 30m
        annotations:
          summary: "{{ $value | humanizePercentage }} of the jobs end as {{ $labels.stop_reason }}"
          runbook: >-
            More jobs run into a limit. Run `draftmill report`. Undo the last change of prompt or
            model, or raise the limit that `draftmill show` names.

      - alert: DraftmillLatencyHigh
        expr: >-
          histogram_quantile(0.95, sum by (stage, le) (increase(
            draftmill_stage_seconds_bucket{stage=~"job|generator|critic|refiner"}[6h])))
          >= 2 * histogram_quantile(0.95, sum by (stage, le) (increase(
            draftmill_stage_seconds_bucket{stage=~"job|generator|critic|refiner"}[7d] offset 1d)))
          and sum by (stage) (increase(draftmill_stage_seconds_count[6h])) >= 200
          and on () draftmill:jobs:before
        for: 30m
        annotations:
          summary: "p95 of the {{ $labels.stage }} is twice last week's"
          runbook: >-
            A stage takes much longer. Run `draftmill check config`.
            Wait for the provider, lower the model's reasoning, or take another model.

      - alert: DraftmillCostIncreased
        expr: >-
          sum(increase(draftmill_cost_usd_total[6h])) / draftmill:jobs:recent
          > 1.2 * sum(increase(draftmill_cost_usd_total[7d] offset 1d)) / draftmill:jobs:before
        for: 30m
        annotations:
          summary: "a job costs over a fifth more than last week"
          runbook: >-
            A job costs more. Run `draftmill report --full --batch NAME`.
            Compare CALLS with an older batch. Undo the change of the dearer role's prompt or model.

      - alert: DraftmillCriticInputIncreased
        expr: >-
          sum(increase(draftmill_critic_tokens_total[6h]))
            / (sum(increase(draftmill_critiques_total[6h])) >= 200)
          >= 1.5 * sum(increase(draftmill_critic_tokens_total[7d] offset 1d))
            / (sum(increase(draftmill_critiques_total[7d] offset 1d)) >= 200)
        for: 30m
        annotations:
          summary: "the critic reads half as much again as last week"
          runbook: >-
            The critic reads much more. Run `draftmill report --full`.
            Shorten the critic's prompt, its examples, or the sources of the jobs.

      - alert: DraftmillSeverityUniform
        expr: >-
          sum by (severity) (increase(draftmill_issues_total[6h]))
            / scalar(sum(increase(draftmill_issues_total[6h])) >= 100) > 0.9
        for: 30m
        annotations:
          summary: "over 90 % of the issues have severity {{ $labels.severity }}"
          runbook: >-
            The critic no longer tells grave issues from small ones.
            Run `draftmill profile test PROFILE --live`. Give each level of the rubric an example.
