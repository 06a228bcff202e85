# One agent on each node that a profile needs, so that writers can run on either side of a network partition. It
# tolerates all taints, requests few resources, and has no RBAC permissions. holdfast adds the node affinity, the token
# and the digest of the code bundle.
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
      # In a mesh, probes go through the sidecar. The API server and the janitor are outside the mesh, and bypass it.
      annotations: {traffic.sidecar.istio.io/excludeInboundPorts: "8088", config.linkerd.io/skip-inbound-ports: "8088"}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 2  # the journals are already on disk
      tolerations: [{operator: Exists}]
      nodeSelector: {kubernetes.io/os: linux}
      dnsConfig:
        # A DNS server on a lost node never responds, so retry after one second.
        options: [{name: ndots, value: "2"}, {name: timeout, value: "1"}, {name: attempts, value: "2"}]
      containers:
        - name: observer
          image: localhost/holdfast/observer:1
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
