# The nightly batch on Kubernetes 1.27 or later. See ../manual/backfills.md for the setup.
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
              image: registry.example.com/draftmill:0.3.0
              command: [/usr/share/draftmill/config/recipes/nightly]
              args: [customer-email, /query/renewals.sql, --budget, "50", --timeout, "3600"]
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
