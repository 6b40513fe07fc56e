# Sample alerts: adjust the thresholds to your workload. Each runbook entry gives the meaning of the
# alert, the first command to run, and the usual fix. config/manual/monitoring.md lists all alerts.
groups:
  - name: draftmill
    rules:
      - alert: DraftmillNotReady
        expr: draftmill_ready == 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.part }} is not ready; see /readyz"
          runbook: >-
            The worker accepts no jobs. Run `curl HOST:9464/readyz`. Restore the component that it
            reports.

      - alert: DraftmillDown
        expr: up{job="draftmill"} == 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          runbook: >-
            The worker has stopped, and other workers take over its jobs. Run `journalctl -u
            draftmill`. Fix the error in the last line, and restart the worker.

      - alert: DraftmillModelUnavailable
        expr: min_over_time(draftmill_model_unavailable[5m]) > 0
        annotations:
          summary: "the jobs of {{ $labels.model }} are parked; see model_unavailable in the log"
          runbook: >-
            Even probes to the model fail. Run `draftmill check config`, or `draftmill batch` for a
            batch API. Fix the API key, the quota or the model id.

      - alert: DraftmillProfileErrors
        expr: min_over_time(draftmill_profile_errors[5m]) > 0
        annotations:
          summary: "profile changes were not applied on {{ $labels.instance }}"
          runbook: >-
            The worker keeps its old profiles. Run `draftmill check config`. Fix the file that it
            reports. If it reports none, restart the worker.

      - alert: DraftmillJobsParked
        expr: max(draftmill_jobs_parked) > 0
        for: 30m
        annotations:
          summary: "jobs have been parked for 30 minutes; see queue.parked_for"
          runbook: >-
            Jobs are waiting for a model, a paused batch, budget or a failing batch API. Run
            `draftmill batch`. Resume the batch, raise its cap, or fix the error that it shows.

      # Only the lag shows the messages of other producers, until a worker has stored them.
      - alert: DraftmillJobsStalled
        expr: >-
          (max(draftmill_jobs_unfinished) > 0 or sum(draftmill_consumer_lag_records) > 0)
          unless sum(rate(draftmill_jobs_ended_total[15m])) > 0
          unless sum(rate(draftmill_kept_jobs_ended_total[15m])) > 0
          unless sum(rate(draftmill_standard_jobs_ended_total[15m])) > 0
        for: 15m
        annotations:
          summary: "jobs are unfinished, and none has ended for 15 minutes"
          runbook: >-
            The workers are stuck. Run `draftmill check config`. Restore the model or the database.

      # The jobs of a resumed batch or a provider batch are old at once, so they get an hour.
      - alert: DraftmillJobsOverdue
        expr: max(draftmill_oldest_job_age_seconds) > 3 * 3600
        for: 1h
        annotations:
          summary: "the oldest unfinished job is over 4 hours old"
          runbook: >-
            Jobs arrive faster than they finish. Run `draftmill batch`. Raise the model's
            concurrency or rate limits, or add workers if draftmill_jobs_unfinished exceeds what
            they hold.

      - alert: DraftmillJobsLost
        expr: draftmill_offsets_lost_total unless draftmill_offsets_lost_total == draftmill_offsets_lost_total offset 1h
        annotations:
          summary: "the broker deleted unread jobs of {{ $labels.topic }}; see offsets_lost in the log"
          runbook: >-
            Jobs outlived the topic's retention. Run `kafka-topics.sh --describe`. Raise the
            retention and resubmit the same file.

      # The second condition covers a worker whose first sample already has dead letters.
      - alert: DraftmillDeadLetters
        expr: >-
          sum(increase(draftmill_messages_total{result="dead_letter"}[1h]) > 0
            or (draftmill_messages_total{result="dead_letter"} > 0
              unless draftmill_messages_total offset 1h))
        annotations:
          summary: "messages became dead letters in the last hour"
          runbook: >-
            These messages are not valid, and get no output. Run `draftmill export --missing`. Fix
            the producer or the profile, and send them again.

      # A series of this metric begins with its first event. Filtered events do not count.
      - record: draftmill:mapped_events:recent
        expr: >-
          sum by (mapped_topic, result) (increase(draftmill_mapped_events_total[1h]) > 0
            or (draftmill_mapped_events_total > 0 unless draftmill_mapped_events_total offset 1h))
      - alert: DraftmillFeedRejected
        expr: >-
          sum by (mapped_topic) (draftmill:mapped_events:recent{result="dead_letter"})
          unless on (mapped_topic) draftmill:mapped_events:recent{result="job"}
        for: 15m
        annotations:
          summary: "{{ $labels.mapped_topic }} has given only dead letters for an hour"
          runbook: >-
            The events no longer fit their mapping, so nobody gets an output. Run `draftmill report
            --json`. Adapt the mapping or the profile to the reason under "dead_letters".

      - alert: DraftmillEventsUnpublished
        expr: draftmill_oldest_unpublished_event_age_seconds > 300
        annotations:
          summary: "{{ $labels.instance }} has been unable to publish an event for 5 minutes"
          runbook: >-
            Events are safe in the database, but consumers do not get them. Run `draftmill check
            config`. Restore the broker, the topic or the permission to write to it.

      # Every worker reports the reviews of all workers, so these take the maximum, not the sum.
      - alert: DraftmillReviewBacklog
        expr: max(draftmill_reviews_open) > 500
        for: 1h
        annotations:
          summary: "{{ $value }} reviews are open"
          runbook: >-
            Jobs are escalated faster than people decide them. Run `draftmill report`. Add
            reviewers, or fix the most common stop reason and use `draftmill rerun`.

      - alert: DraftmillReviewOverdue
        expr: max(draftmill_oldest_review_age_seconds) > 86400
        annotations:
          summary: "a review has been waiting for over 24 hours"
          runbook: >-
            Its output is not released until someone decides. Run `draftmill ui`, whose dashboard
            has the open reviews of each batch.

      # Likewise for the emails. Those of a paused batch do not count.
      - alert: DraftmillEmailsStalled
        expr: max(draftmill_emails_stalled_seconds) > 900
        annotations:
          summary: "emails are queued, but none has been sent for 15 minutes"
          runbook: >-
            Queued emails fail after three days. Run `draftmill batch`, which says whether no sender
            is running or sending is paused. Start `draftmill send`, or restore the relay or its login.

      - alert: DraftmillEscalationRateHigh
        expr: sum(rate(draftmill_jobs_ended_total{outcome="escalated", stop_reason!~"high_stakes|referred"}[1h])) > 0.3 * sum(rate(draftmill_jobs_ended_total[1h]))
        for: 30m
        annotations:
          summary: "over 30% of jobs are escalated for reasons other than high stakes or a referral"
          runbook: >-
            A profile does not fit its jobs. Run `draftmill report`. Fix the most common stop
            reason, then use `draftmill rerun`.

      - alert: DraftmillModelRetiring
        expr: min by (model) (draftmill_model_retirement_seconds > 0) - time() < 30 * 86400
        annotations:
          summary: "the retirement date of {{ $labels.model }} is less than 30 days away"
          runbook: >-
            The provider will stop serving this model. Run `draftmill check config`. Switch the
            profiles to its successor, and remove the model from the settings.

      - alert: DraftmillReviewsUndecided
        expr: >-
          sum by (reason) (increase(
            draftmill_reviews_ended_total{reason=~"expired|erased"}[6h])) > 0
        annotations:
          summary: "reviews were closed without a decision: {{ $labels.reason }}"
          runbook: >-
            Nobody decided these reviews, so their outputs were not released. Run `draftmill export
            --missing`. Decide reviews sooner, or give the jobs a later not_after.

  # Quality alerts compare the last 6 hours, across all workers, with the week that ended a day ago.
  # They need at least 200 jobs. `draftmill report --alerts` evaluates each profile separately,
  # needs fewer jobs, and also detects slow growth, a dominant category and the judge's findings.
  # A pass rate between 80% and 95% gets only its advice, and has no rule here.
  - name: draftmill-quality
    interval: 2m
    rules:
      - record: draftmill:jobs:recent
        expr: sum(increase(draftmill_jobs_ended_total{outcome!="failed"}[6h])) >= 200
      - record: draftmill:jobs:before
        expr: sum(increase(draftmill_jobs_ended_total{outcome!="failed"}[7d] offset 1d)) >= 200

      - alert: DraftmillPassRateHigh
        expr: >-
          sum(increase(draftmill_first_critiques_passed_total[6h]))
            / (sum(increase(draftmill_first_critiques_total[6h])) >= 200) > 0.95
        for: 30m
        annotations:
          summary: "{{ $value | humanizePercentage }} of first critiques raise no serious issue"
          runbook: >-
            The critic may be too lenient. Run `draftmill profile test PROFILE`. If it misses
            defects, lower severity_threshold or use a critic from another model family. If not,
            raise this threshold.

      - alert: DraftmillChecksStillFailing
        expr: >-
          (sum(increase(draftmill_final_drafts_failed_checks_total[6h])) >= 10)
            >= sum(increase(draftmill_first_drafts_failed_checks_total[6h]))
          and draftmill:jobs:recent
        for: 30m
        annotations:
          summary: "final drafts fail checks as often as first drafts"
          runbook: >-
            Repairs are not fixing failed checks. Run `draftmill report`. Look for checks that
            contradict each other or the task, or use a stronger generator.

      # Up 50% plus 4 percentage points, which is more than random variation at 200 jobs.
      # A quarter of all jobs is too many even without a history.
      - alert: DraftmillCapReached
        expr: >-
          sum by (stop_reason) (increase(
            draftmill_jobs_ended_total{stop_reason=~"budget|timeout|max_iterations"}[6h]))
            / scalar(draftmill:jobs:recent)
          > 0.04 + 1.5 * sum by (stop_reason) (increase(draftmill_jobs_ended_total[7d] offset 1d))
            / scalar(draftmill:jobs:before)
          or sum by (stop_reason) (increase(
            draftmill_jobs_ended_total{stop_reason=~"budget|timeout|max_iterations"}[6h]))
            / scalar(draftmill:jobs:recent) >= 0.25
        for: 30m
        annotations:
          summary: "{{ $value | humanizePercentage }} of the jobs end as {{ $labels.stop_reason }}"
          runbook: >-
            More jobs are hitting a limit. Run `draftmill report`. Revert the last prompt or model
            change, or raise the limit that `draftmill show` names. For max_iterations, run
            `draftmill judge` first.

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
          summary: "p95 {{ $labels.stage }} latency has doubled since last week"
          runbook: >-
            A stage has become much slower. Run `draftmill check config`. Wait for the provider,
            lower the model's reasoning, or switch models.

      # The cost includes jobs that were replaced or canceled halfway, so they share in it.
      # It excludes kept texts, whose jobs are not counted.
      - alert: DraftmillCostIncreased
        expr: >-
          (sum(increase(draftmill_cost_usd_total[6h]))
              - (sum(increase(draftmill_kept_cost_usd_total[6h])) or vector(0)))
            / sum(increase(draftmill_jobs_ended_total{stop_reason!="poison"}[6h]))
          > 1.2 * (sum(increase(draftmill_cost_usd_total[7d] offset 1d))
              - (sum(increase(draftmill_kept_cost_usd_total[7d] offset 1d)) or vector(0)))
            / draftmill:jobs:before
          and draftmill:jobs:recent
        for: 30m
        annotations:
          summary: "the cost per job is up more than 20% from last week"
          runbook: >-
            Jobs have become more expensive. Run `draftmill report --json --batch NAME`. Compare
            "calls" with an older batch. Revert the prompt or model change for the role whose
            cost rose.

      - alert: DraftmillCriticInputIncreased
        expr: >-
          sum(increase(draftmill_critic_tokens_total[6h]))
            / (sum(increase(draftmill_critiques_total[6h])) >= 200)
          >= 1.5 * sum(increase(draftmill_critic_tokens_total[7d] offset 1d))
            / (sum(increase(draftmill_critiques_total[7d] offset 1d)) >= 200)
        for: 30m
        annotations:
          summary: "input tokens per critique are up 50% from last week"
          runbook: >-
            The critic's input has grown. Run `draftmill report --json`. Shorten the critic's
            prompt, its examples, or the sources of the jobs.

      - alert: DraftmillSeverityUniform
        expr: >-
          sum by (severity) (increase(draftmill_issues_total[6h]))
            / scalar(sum(increase(draftmill_issues_total[6h])) >= 100) > 0.9
        for: 30m
        annotations:
          summary: "over 90% of issues have severity {{ $labels.severity }}"
          runbook: >-
            The critic no longer distinguishes serious issues from minor ones. Run `draftmill
            profile test PROFILE`. Give each level of the rubric an example.
