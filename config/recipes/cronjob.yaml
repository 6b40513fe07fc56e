# The nightly batch on Kubernetes 1.27 or later. See ../manual/backfills.md.
# Build the image (../manual/containers.md), set its name below, and run:
#
#     kubectl create secret generic draftmill-operator --from-env-file /etc/draftmill/operator
#     kubectl create configmap draftmill-profiles --from-file /etc/draftmill/profiles
#     kubectl create configmap draftmill-renewals --from-file /etc/draftmill/renewals.sql \
#         --from-file /etc/draftmill/draftmill.yaml
#     kubectl apply -f cronjob.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  name: draftmill-renewals
spec:
  schedule: "30 2 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 6
      podFailurePolicy:
        rules:
          - action: Ignore # evictions do not count against backoffLimit
            onPodConditions: [{type: DisruptionTarget, status: "True"}]
          - action: FailJob # retry only after exit status 75
            onExitCodes: {operator: NotIn, values: [75]}
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          containers:
            - name: nightly
              image: registry.example.com/draftmill:0.8.0
              # A pod cannot read its Job's annotation with the scheduled time, but the Job's name
              # ends with that time, in minutes since 1970. A Job that you create runs as of today.
              command:
                - bash
                - -c
                - |
                  minutes=${JOB_NAME##*-}
                  if [[ $minutes =~ ^[1-9][0-9]{7}$ && $minutes -gt 29000000 ]]; then
                    set -- "$@" --today "$(date -u -d "@$((minutes * 60))" +%FT%TZ)"
                  fi
                  exec /usr/share/draftmill/config/recipes/nightly "$@"
                - nightly
              args: [customer-email, /query/renewals.sql, --budget, "50", --timeout, "3600"]
              env:
                - name: JOB_NAME
                  valueFrom:
                    fieldRef: {fieldPath: "metadata.labels['batch.kubernetes.io/job-name']"}
              envFrom: [{secretRef: {name: draftmill-operator}}]
              volumeMounts:
                - {name: query, mountPath: /query}
                - {name: profiles, mountPath: /etc/draftmill/profiles}
                - {name: query, mountPath: /etc/draftmill/draftmill.yaml, subPath: draftmill.yaml}
                - {name: tmp, mountPath: /tmp}
              securityContext:
                runAsNonRoot: true
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
                seccompProfile: {type: RuntimeDefault}
          volumes:
            - {name: query, configMap: {name: draftmill-renewals}}
            - {name: profiles, configMap: {name: draftmill-profiles}}
            - {name: tmp, emptyDir: {}}
