# Modelled on: Bitnami redis-cluster.
# Expected: a Redis Cluster of 6 servers that fails itself over.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cache}
spec:
  replicas: 6
  selector:
    matchLabels: {app: cache}
  template:
    metadata:
      labels: {app: cache}
    spec:
      containers:
      - name: cache
        image: redis-cluster
        ports:
        - {containerPort: 6379}
        - {containerPort: 16379}
        volumeMounts:
        - {name: data, mountPath: /data}
        readinessProbe:
          exec:
            command: ['true']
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
