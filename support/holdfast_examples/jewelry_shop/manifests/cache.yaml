# Three Redis servers, and three Sentinels that elect their primary.
apiVersion: v1
kind: Service
metadata:
  name: redis                      # all three, for reading and diagnosis; the application never uses it
spec:
  selector: {app: redis, component: server}
  ports: [{name: redis, port: 6379, targetPort: 6379}]
---
apiVersion: v1
kind: Service
metadata:
  name: redis-headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true   # servers and Sentinels must find each other before they are ready
  selector: {app: redis, component: server}
  ports: [{name: redis, port: 6379, targetPort: 6379}]
---
apiVersion: v1
kind: Service
metadata:
  name: redis-sentinel
spec:
  selector: {app: redis, component: sentinel}
  ports: [{name: sentinel, port: 26379, targetPort: 26379}]
---
apiVersion: v1
kind: Service
metadata:
  name: sentinel                   # a common alias for the same pods
spec:
  selector: {app: redis, component: sentinel}
  ports: [{name: sentinel, port: 26379, targetPort: 26379}]
---
apiVersion: v1
kind: Service
metadata:
  name: redis-sentinel-headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: redis, component: sentinel}
  ports: [{name: sentinel, port: 26379, targetPort: 26379}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redis-pdb
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app: redis, component: server}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: redis-sentinel-pdb
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app: redis, component: sentinel}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis
spec:
  serviceName: redis-headless
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: redis, component: server}}
  template:
    metadata:
      labels: {app: redis, component: server, app.kubernetes.io/version: "7.0"}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      terminationGracePeriodSeconds: 10
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # works on a single node too; lost nodes are ignored
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: redis, component: server}}
      containers:
        - name: redis
          image: localhost/holdfast/redis:1
          args: [redis-start]
          ports: [{name: redis, containerPort: 6379}]
          envFrom: [{configMapRef: {name: redis-config}}]
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            # redis-cli reads the password from this variable, so the probes need not pass it.
            - {name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: redis-secrets, key: password}}}
          volumeMounts: [{name: data, mountPath: /var/lib/redis}]
          startupProbe:
            exec: {command: [sh, -c, "redis-cli ping | grep -q PONG"]}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 90
          readinessProbe:
            # A server that replies LOADING or MASTERDOWN is not ready.
            exec: {command: [sh, -c, "redis-cli ping | grep -q PONG"]}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            # Any reply counts as alive. A frozen primary is replaced by a failover, not restarted.
            exec: {command: [redis-cli, ping]}
            periodSeconds: 20
            timeoutSeconds: 3
            failureThreshold: 3
          resources:
            requests: {cpu: 30m, memory: 24Mi}
            limits: {cpu: 300m, memory: 64Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 256Mi}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-sentinel
spec:
  serviceName: redis-sentinel-headless
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: redis, component: sentinel}}
  template:
    metadata:
      labels: {app: redis, component: sentinel, app.kubernetes.io/version: "7.0"}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      terminationGracePeriodSeconds: 5
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule   # works on a single node too; lost nodes are ignored
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: redis, component: sentinel}}
      containers:
        - name: sentinel
          image: localhost/holdfast/redis:1
          args: [sentinel-start]
          ports: [{name: sentinel, containerPort: 26379}]
          envFrom: [{configMapRef: {name: redis-config}}]
          env:
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: REDIS_PASSWORD, valueFrom: {secretKeyRef: {name: redis-secrets, key: password}}}
          volumeMounts: [{name: data, mountPath: /var/lib/redis}]
          readinessProbe:
            exec: {command: [sh, -c, "redis-cli -p 26379 ping | grep -q PONG"]}
            initialDelaySeconds: 1
            periodSeconds: 10
            timeoutSeconds: 2
          livenessProbe:
            tcpSocket: {port: sentinel}
            periodSeconds: 20
            failureThreshold: 3
          resources:
            requests: {cpu: 50m, memory: 16Mi}   # Sentinel enters TILT mode if it waits 2 s for a CPU
            limits: {cpu: 200m, memory: 48Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 64Mi}}
