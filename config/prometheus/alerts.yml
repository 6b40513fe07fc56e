# Samples: change the thresholds to what your batches do.
groups:
  - name: draftmill
    rules:
      - alert: DraftmillNotReady
        expr: draftmill_ready == 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.part }} is not ready; /readyz says why"

      - alert: DraftmillDown
        expr: up{job="draftmill"} == 0
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} does not answer"

      - alert: DraftmillModelAtFault
        expr: min_over_time(draftmill_model_at_fault[5m]) > 0
        annotations:
          summary: "the jobs of {{ $labels.model }} are parked; see model_at_fault in the log"

      - alert: DraftmillJobsParked
        expr: max(draftmill_jobs_parked) > 0
        for: 30m
        annotations:
          summary: "jobs have been parked for 30 minutes; todo.parked_for says why"

      - alert: DraftmillBehind
        expr: sum by (topic) (draftmill_queue_lag_records) > 0 and on () sum(rate(draftmill_jobs_ended_total[15m])) == 0
        for: 15m
        annotations:
          summary: "{{ $labels.topic }} has jobs, and none has ended for 15 minutes"

      - alert: DraftmillJobsLost
        expr: draftmill_offsets_lost_total unless draftmill_offsets_lost_total == draftmill_offsets_lost_total offset 1h
        annotations:
          summary: "the broker deleted unread jobs of {{ $labels.topic }}; the log has offsets_lost"

      - alert: DraftmillEscalates
        expr: sum(rate(draftmill_jobs_ended_total{outcome="escalated"}[1h])) > 0.3 * sum(rate(draftmill_jobs_ended_total[1h]))
        for: 30m
        annotations:
          summary: "over 30 % of the jobs go to people"
