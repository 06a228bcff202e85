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
  selector: {app: cache}
  ports: [{name: redis, port: 6379}, {name: sentinel, port: 26379}]
---
apiVersion: v1
kind: Service
metadata:
  name: cache-announce-0
spec:
  publishNotReadyAddresses: true
  selector: {app: cache, statefulset.kubernetes.io/pod-name: cache-0}
  ports: [{name: redis, port: 6379}, {name: sentinel, port: 26379}]
---
apiVersion: v1
kind: Service
metadata:
  name: cache-announce-1
spec:
  publishNotReadyAddresses: true
  selector: {app: cache, statefulset.kubernetes.io/pod-name: cache-1}
  ports: [{name: redis, port: 6379}, {name: sentinel, port: 26379}]
---
apiVersion: v1
kind: Service
metadata:
  name: cache-announce-2
spec:
  publishNotReadyAddresses: true
  selector: {app: cache, statefulset.kubernetes.io/pod-name: cache-2}
  ports: [{name: redis, port: 6379}, {name: sentinel, port: 26379}]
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
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: cache}}
  template:
    metadata: {labels: {app: cache}}
    spec:
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      terminationGracePeriodSeconds: 10
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app: cache}}
      volumes:
        - {name: scripts, configMap: {name: scripts}}
      containers:
        - name: redis
          image: localhost/holdfast/redis:1
          imagePullPolicy: IfNotPresent
          args: [bash, /scripts/start.sh, redis]
          ports: [{name: redis, containerPort: 6379}]
          envFrom: [{configMapRef: {name: settings}}]
          env:
            - {name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: cache, key: password}}}
          volumeMounts:
            - {name: scripts, mountPath: /scripts, readOnly: true}
            - {name: data, mountPath: /var/lib/redis}
          readinessProbe: {tcpSocket: {port: redis}, periodSeconds: 2}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 96Mi}
        - name: sentinel
          image: localhost/holdfast/redis:1
          imagePullPolicy: IfNotPresent
          args: [bash, /scripts/start.sh, sentinel]
          ports: [{name: sentinel, containerPort: 26379}]
          envFrom: [{configMapRef: {name: settings}}]
          env:
            - {name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: cache, key: password}}}
          volumeMounts:
            - {name: scripts, mountPath: /scripts, readOnly: true}
            - {name: data, mountPath: /var/lib/redis}
          readinessProbe: {tcpSocket: {port: sentinel}, periodSeconds: 2}
          resources:
            requests: {cpu: 5m, memory: 24Mi}
            limits: {memory: 96Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 256Mi}}
