# Modelled on: Bitnami redis / valkey with sentinel.enabled (Sentinel beside each server, same password).
# Expected: redis with password cache/redis-password AND sentinel.password cache/redis-password; no metrics Service in
#   the profile; RD-106 must not stop a server along with its Sentinel.
apiVersion: v1
kind: Secret
metadata: {name: cache}
stringData: {redis-password: made-up}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: conf}
data: {sentinel.conf: 'sentinel monitor mymaster cache-0 6379 2

    sentinel down-after-milliseconds mymaster 60000

    '}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cache}
spec:
  replicas: 3
  selector:
    matchLabels: {app: cache}
  template:
    metadata:
      labels: {app: cache}
    spec:
      containers:
      - name: redis
        image: redis
        ports:
        - {containerPort: 6379}
        env:
        - {name: REDIS_PASSWORD_FILE, value: /secrets/redis-password}
        volumeMounts:
        - {name: pw, mountPath: /secrets/}
        - {name: data, mountPath: /data}
        readinessProbe:
          exec:
            command: ['true']
      - name: sentinel
        image: redis-sentinel
        ports:
        - {containerPort: 26379}
        env:
        - {name: REDIS_PASSWORD_FILE, value: /secrets/redis-password}
        volumeMounts:
        - {name: pw, mountPath: /secrets/}
        - {name: conf, mountPath: /conf}
        readinessProbe:
          exec:
            command: ['true']
      - name: metrics
        image: redis-exporter
        ports:
        - {containerPort: 9121}
        readinessProbe:
          exec:
            command: ['true']
      volumes:
      - name: pw
        secret: {secretName: cache}
      - name: conf
        configMap: {name: conf}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources:
        requests: {storage: 1Gi}
---
apiVersion: v1
kind: Service
metadata: {name: cache}
spec:
  selector: {app: cache}
  ports:
  - {name: redis, port: 6379}
  - {name: sentinel, port: 26379}
---
apiVersion: v1
kind: Service
metadata: {name: cache-metrics}
spec:
  selector: {app: cache}
  ports:
  - {name: http-metrics, port: 9121}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: cache}
spec:
  selector:
    matchLabels: {app: cache}
  maxUnavailable: 1
