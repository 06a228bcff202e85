# Modelled on: Bitnami redis with default values (two StatefulSets, no Sentinel).
# Expected: ONE Redis: a master with 3 replicas and no automatic failover. Restart and durability of the master could be
#   tested; 'nothing would run' must not exit 0.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store-master}
spec:
  replicas: 1
  selector:
    matchLabels: {app: store, component: master}
  template:
    metadata:
      labels: {app: store, component: master}
    spec:
      containers:
      - name: redis
        image: redis
        ports:
        - {containerPort: 6379}
        env:
        - {name: REDIS_REPLICATION_MODE, value: master}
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
metadata: {name: store-master}
spec:
  selector: {app: store, component: master}
  ports:
  - {name: redis, port: 6379}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store-replicas}
spec:
  replicas: 3
  selector:
    matchLabels: {app: store, component: replica}
  template:
    metadata:
      labels: {app: store, component: replica}
    spec:
      containers:
      - name: redis
        image: redis
        ports:
        - {containerPort: 6379}
        env:
        - {name: REDIS_REPLICATION_MODE, value: replica}
        - {name: REDIS_MASTER_HOST, value: store-master-0}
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
metadata: {name: store-replicas}
spec:
  selector: {app: store, component: replica}
  ports:
  - {name: redis, port: 6379}
