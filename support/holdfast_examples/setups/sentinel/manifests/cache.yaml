apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: v1
kind: Service
metadata:
  name: redis
spec:
  clusterIP: None
  publishNotReadyAddresses: true   # servers and Sentinels must find each other before they are ready
  selector: {app: redis}
  ports: [{name: redis, port: 6379, targetPort: redis}]
---
apiVersion: v1
kind: Service
metadata:
  name: redis-sentinel
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: redis-sentinel}
  ports: [{name: redis, port: 26379, targetPort: redis}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis
spec:
  serviceName: redis
  replicas: 3
  selector: {matchLabels: {app: redis}}
  template:
    metadata: {labels: {app: redis}}
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # still schedules on a single node; lost nodes are not counted
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: redis}}
      containers:
        - name: redis
          command: [bash, /scripts/redis.sh, server]
          ports: [{name: redis, containerPort: 6379}]
          startupProbe:                # a replica cannot be promoted until the Sentinels have discovered it
            exec: {command: [bash, /scripts/redis.sh, known]}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 90
          readinessProbe:
            exec: {command: [sh, -c, "redis-cli ping | grep -q PONG"]}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 2
          resources:
            requests: {cpu: 10m, memory: 24Mi}
            limits: {memory: 96Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 256Mi}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-sentinel
spec:
  serviceName: redis-sentinel
  replicas: 3
  selector: {matchLabels: {app: redis-sentinel}}
  template:
    metadata: {labels: {app: redis-sentinel}}
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # still schedules on a single node; lost nodes are not counted
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: redis-sentinel}}
      volumes:
        - {name: data, emptyDir: {}}   # a new Sentinel recovers its state from the others
      containers:
        - name: redis
          command: [bash, /scripts/redis.sh, sentinel]
          ports: [{name: redis, containerPort: 26379}]
          startupProbe:                # it waits for a master
            tcpSocket: {port: redis}
            periodSeconds: 2
            failureThreshold: 90
          readinessProbe:
            exec: {command: [sh, -c, "REDISCLI_AUTH=$SENTINEL_PASSWORD redis-cli -p 26379 ping | grep -q PONG"]}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 2
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 48Mi}
