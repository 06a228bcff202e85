apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: v1
kind: Service
metadata:
  name: cache
spec:
  clusterIP: None
  publishNotReadyAddresses: true   # the servers must find each other before they are ready
  selector: {app: cache}
  ports: [{name: redis, port: 6379}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: cache
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: cache}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: cache
spec:
  serviceName: cache
  replicas: 6
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: cache}}
  template:
    metadata: {labels: {app: cache}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      terminationGracePeriodSeconds: 10
      volumes:
        - {name: scripts, configMap: {name: scripts}}
      containers:
        - name: redis
          image: localhost/holdfast/redis:1
          args: [bash, /scripts/start.sh]
          ports: [{name: redis, containerPort: 6379}, {name: bus, containerPort: 16379}]
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: cache, key: password}}}
          volumeMounts:
            - {name: scripts, mountPath: /scripts, readOnly: true}
            - {name: data, mountPath: /var/lib/redis}
          startupProbe:
            exec: {command: [sh, -c, "redis-cli cluster info | grep -q cluster_state:ok"]}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 90
          readinessProbe: {tcpSocket: {port: redis}, periodSeconds: 2}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 96Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 256Mi}}
