# One agent on every node, so that writers can run on either side of a cut. It stays wherever a node is in
# trouble, asks for next to nothing, and carries no right on the cluster.
apiVersion: v1
kind: Namespace
metadata:
  name: holdfast
  labels: {app.kubernetes.io/managed-by: holdfast}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: observer
  namespace: holdfast
  labels: {app.kubernetes.io/managed-by: holdfast}
spec:
  selector: {matchLabels: {holdfast.dev/role: observer}}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 100%}}
  template:
    metadata:
      labels: {holdfast.dev/role: observer, app.kubernetes.io/managed-by: holdfast}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 2  # every line is in its file already
      tolerations: [{operator: Exists}]
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:  # virtual nodes of clouds, which run no DaemonSets
              - matchExpressions:
                  - {key: type, operator: NotIn, values: [virtual-kubelet]}
                  - {key: eks.amazonaws.com/compute-type, operator: NotIn, values: [fargate]}
      dnsConfig:
        # A name server that was lost with a node answers nothing: ask the next one after a second.
        options: [{name: ndots, value: "2"}, {name: timeout, value: "1"}, {name: attempts, value: "2"}]
      containers:
        - name: observer
          image: holdfast/observer:1
          imagePullPolicy: IfNotPresent
          command: [python3, -m, observer_agent]
          env:
            - {name: PYTHONPATH, value: "/opt/agent:/opt/agent/observer_agent/packages.zip"}
            - {name: PYTHONDONTWRITEBYTECODE, value: "1"}
            - {name: OBSERVER_DATA, value: /var/lib/observer}
            - {name: OBSERVER_PORT, value: "8088"}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          ports: [{name: http, containerPort: 8088}]
          terminationMessagePolicy: FallbackToLogsOnError  # `describe` tells what an image lacks
          readinessProbe: {httpGet: {path: /clock, port: http}, periodSeconds: 2, timeoutSeconds: 2}
          resources: {requests: {cpu: 120m, memory: 64Mi}, limits: {memory: 256Mi}}  # no CPU limit: it must not be late
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: agent, mountPath: /opt/agent/observer_agent, readOnly: true}
            - {name: lines, mountPath: /var/lib/observer}
      volumes:
        - {name: agent, configMap: {name: observer-agent}}
        - {name: lines, emptyDir: {sizeLimit: 512Mi}}  # a minute of 300 attempts per second takes 6 MB
