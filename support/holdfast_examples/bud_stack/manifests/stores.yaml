# One PostgreSQL with a database for each service, and one Redis for keys, routes and messages.
apiVersion: v1
kind: Service
metadata:
  name: postgresql
  labels: {app: postgresql}
spec:
  selector: {app.kubernetes.io/name: postgresql}
  ports: [{name: postgresql, port: 5432, targetPort: postgresql}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgresql
  labels: {app: postgresql}
spec:
  serviceName: postgresql
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: postgresql}}
  template:
    metadata:
      labels: {app: postgresql, app.kubernetes.io/name: postgresql}
    spec:
      volumes:
        - {name: sql, configMap: {name: bud-sql}}
      containers:
        - name: postgres
          envFrom: [{secretRef: {name: bud-postgres}}]
          resources:
            requests: {cpu: 10m, memory: 96Mi}
            limits: {memory: 384Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: Service
metadata:
  name: redis
  labels: {app: redis}
spec:
  selector: {app.kubernetes.io/name: redis}
  ports: [{name: redis, port: 6379, targetPort: redis}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis
  labels: {app: redis}
spec:
  serviceName: redis
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: redis}}
  template:
    metadata:
      labels: {app: redis, app.kubernetes.io/name: redis}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, runAsNonRoot: true}
      containers:
        - name: redis
          image: localhost/holdfast/redis:1
          imagePullPolicy: IfNotPresent
          args: [redis-alone, --appendonly, "yes", --maxmemory, 64mb]
          ports: [{name: redis, containerPort: 6379}]
          envFrom: [{secretRef: {name: bud-redis}}]
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/redis}
          readinessProbe:
            tcpSocket: {port: redis}
            periodSeconds: 1
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 160Mi}   # twice its 64 MB, because it forks to rewrite its data file
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 256Mi}}
