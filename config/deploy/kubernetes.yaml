# Workers, a sender and the web UI on Kubernetes. ../manual/containers.md creates the secrets and
# config maps. To upgrade, scale these deployments to zero, migrate, and apply this file again.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: draftmill-worker
spec:
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: draftmill-worker}
  template:
    metadata:
      labels: {app.kubernetes.io/name: draftmill-worker}
    spec:
      # worker.drain_timeout_ms for the calls in flight, and up to 30 s to leave the group.
      terminationGracePeriodSeconds: 70
      automountServiceAccountToken: false
      # A service named draftmill would add variables that look like misspelled settings.
      enableServiceLinks: false
      # Anyone can write to an emptyDir, and a worker needs a private directory.
      initContainers:
        - name: state
          image: &image registry.example.com/draftmill:0.8.0
          command: [mkdir, -p, -m, "700", /volume/private]
          volumeMounts: [{name: state, mountPath: /volume}]
          securityContext: &restricted
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
      containers:
        - name: worker
          image: *image
          # A core dump would hold keys and personal data, and a pod has no setting for the limit.
          command: [prlimit, --core=0, draftmill]
          args: [worker]
          envFrom: [{secretRef: {name: draftmill-worker}}]
          env:
            - {name: DRAFTMILL_METRICS_LISTEN, value: "0.0.0.0:9464"}
            # Crash notes must survive a restart of the container, to identify a poison message.
            - {name: DRAFTMILL_WORKER_STATE_DIR, value: /state}
          ports: [{name: metrics, containerPort: 9464}]
          # An outage of the database or the broker fails only /readyz; a restart would not help.
          startupProbe:
            httpGet: {path: /healthz, port: metrics}
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /healthz, port: metrics}
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            timeoutSeconds: 5
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1536Mi}
          volumeMounts:
            - {name: state, mountPath: /state, subPath: private}
            - {name: settings, mountPath: /etc/draftmill/draftmill.yaml, subPath: draftmill.yaml}
            - {name: profiles, mountPath: /etc/draftmill/profiles}
          securityContext: *restricted
      volumes:
        - {name: state, emptyDir: {}}
        - {name: settings, configMap: {name: draftmill-settings}}
        - {name: profiles, configMap: {name: draftmill-profiles}}
---
# The sender serves no HTTP, so it has no probes; the workers' metrics cover its queue. Remove this
# deployment if no profile has `send`.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: draftmill-sender
spec:
  replicas: 1 # Any number is safe.
  selector:
    matchLabels: {app.kubernetes.io/name: draftmill-sender}
  template:
    metadata:
      labels: {app.kubernetes.io/name: draftmill-sender}
    spec:
      terminationGracePeriodSeconds: 40 # more than worker.drain_timeout_ms
      automountServiceAccountToken: false
      enableServiceLinks: false
      containers:
        - name: sender
          image: registry.example.com/draftmill:0.8.0
          command: [prlimit, --core=0, draftmill]
          args: [send]
          envFrom: [{secretRef: {name: draftmill-sender}}]
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            - {name: settings, mountPath: /etc/draftmill/draftmill.yaml, subPath: draftmill.yaml}
          securityContext:
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
      volumes:
        - {name: settings, configMap: {name: draftmill-settings}}
---
# The web UI has no user accounts, so a proxy checks passwords. It is the only way to the socket.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: draftmill-ui
spec:
  replicas: 1 # An upload stays in one pod until its batch starts.
  selector:
    matchLabels: {app.kubernetes.io/name: draftmill-ui}
  template:
    metadata:
      labels: {app.kubernetes.io/name: draftmill-ui}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {fsGroup: 10001} # the group of the socket
      containers:
        - name: ui
          image: registry.example.com/draftmill:0.8.0
          command: [prlimit, --core=0, draftmill]
          # The origin is the address that the browser shows.
          args: [ui, --socket, /run/draftmill-ui/socket, --origin, "http://localhost:8640"]
          envFrom: [{secretRef: {name: draftmill-ui}}]
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 1Gi}
          volumeMounts:
            - {name: socket, mountPath: /run/draftmill-ui}
            - {name: uploads, mountPath: /tmp}
            - {name: settings, mountPath: /etc/draftmill/draftmill.yaml, subPath: draftmill.yaml}
            - {name: profiles, mountPath: /etc/draftmill/profiles}
          readinessProbe:
            exec: {command: [test, -S, /run/draftmill-ui/socket]}
          securityContext: &restricted
            runAsNonRoot: true
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
        - name: proxy
          image: nginxinc/nginx-unprivileged:1.30
          ports: [{name: http, containerPort: 8080}]
          readinessProbe:
            tcpSocket: {port: http}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 256Mi}
          volumeMounts:
            - {name: socket, mountPath: /run/draftmill-ui}
            - {name: buffers, mountPath: /tmp}
            - {name: proxy, mountPath: /etc/nginx/conf.d}
            - {name: users, mountPath: /etc/nginx/users, subPath: users}
          securityContext: *restricted
      volumes:
        - {name: socket, emptyDir: {}}
        - {name: uploads, emptyDir: {}}
        - {name: buffers, emptyDir: {}}
        - {name: settings, configMap: {name: draftmill-settings}}
        - {name: profiles, configMap: {name: draftmill-profiles}}
        - {name: proxy, configMap: {name: draftmill-proxy}}
        - {name: users, secret: {secretName: draftmill-users}}
---
apiVersion: v1
kind: Service
metadata:
  name: draftmill-ui
spec:
  selector: {app.kubernetes.io/name: draftmill-ui}
  ports: [{name: http, port: 8640, targetPort: http}]
