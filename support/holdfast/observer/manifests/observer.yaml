# One agent on each node that a profile needs, so that writers can run on either side of a cut. It stays wherever a node
# is in trouble, asks for next to nothing, and carries no right on the cluster. Its nodes, its token and the digest of
# its bundle are added to this.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: THE-NAME
  namespace: holdfast
  labels: &labels {holdfast.dev/role: observer, holdfast.dev/instance: THE-NAME, app.kubernetes.io/managed-by: holdfast}
spec:
  selector: {matchLabels: {holdfast.dev/instance: THE-NAME}}
  updateStrategy: {type: OnDelete}  # only its nodes ever change, and that must restart no agent
  revisionHistoryLimit: 0
  template:
    metadata:
      labels: *labels
      # In a mesh its probes pass the sidecar, but the API server and the janitor, which are in none, must reach it.
      annotations: {traffic.sidecar.istio.io/excludeInboundPorts: "8088", config.linkerd.io/skip-inbound-ports: "8088"}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 2  # every line is in its file already
      tolerations: [{operator: Exists}]
      nodeSelector: {kubernetes.io/os: linux}
      dnsConfig:
        # A name server that was lost with a node answers nothing: ask the next one after a second.
        options: [{name: ndots, value: "2"}, {name: timeout, value: "1"}, {name: attempts, value: "2"}]
      containers:
        - name: observer
          image: holdfast/observer:1
          imagePullPolicy: IfNotPresent
          command: [python3, -m, observer_agent]
          env:
            - {name: PYTHONPATH, value: /opt/agent}
            - {name: OBSERVER_DATA, value: /var/lib/observer}
            - {name: OBSERVER_PORT, value: "8088"}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          ports: [{name: http, containerPort: 8088}]
          terminationMessagePolicy: FallbackToLogsOnError  # `describe` tells what an image lacks
          readinessProbe: {httpGet: {path: /ready, port: http}, periodSeconds: 2, timeoutSeconds: 2}
          # The agent takes 50 MB, or 80 with four more clients, and each PostgreSQL writer 22.
          resources: {requests: {cpu: 120m, memory: 64Mi}, limits: {memory: 256Mi}}  # no CPU limit: it must not be late
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: agent, mountPath: /opt/agent/observer_agent, readOnly: true}
            - {name: lines, mountPath: /var/lib/observer}
      volumes:
        - {name: agent, configMap: {name: THE-NAME}}
        - {name: lines, emptyDir: {sizeLimit: 512Mi}}  # a minute of 300 attempts per second takes 6 MB; the bundle 15 to 30
