# Modelled on: Bitnami etcd and nats, Online Boutique's gRPC service on 8080, Argo CD's metrics ports.
# Expected: no website at all; etcd and the broker named as stores that holdfast does not know; recommend gets grpc:
#   8080.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd}
spec:
  replicas: 3
  selector:
    matchLabels: {app: etcd}
  template:
    metadata:
      labels: {app: etcd}
    spec:
      containers:
      - name: etcd
        image: etcd
        livenessProbe:
          httpGet: {path: /livez, port: 2379}
        ports:
        - {containerPort: 2379}
        - {containerPort: 2380}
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
metadata: {name: etcd}
spec:
  selector: {app: etcd}
  ports:
  - {name: client, port: 2379}
  - {name: peer, port: 2380}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: broker}
spec:
  replicas: 3
  selector:
    matchLabels: {app: broker}
  template:
    metadata:
      labels: {app: broker}
    spec:
      containers:
      - name: nats
        image: nats
        ports:
        - {containerPort: 4222}
        - {containerPort: 8222}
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
metadata: {name: broker}
spec:
  selector: {app: broker}
  ports:
  - {name: client, port: 4222}
  - {name: http-stats, port: 8222}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: recommend}
spec:
  replicas: 1
  selector:
    matchLabels: {app: recommend}
  template:
    metadata:
      labels: {app: recommend}
    spec:
      containers:
      - name: server
        image: example/recommend
        ports:
        - {containerPort: 8080}
        readinessProbe:
          grpc: {port: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: recommend}
spec:
  selector: {app: recommend}
  ports:
  - {name: grpc, port: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: controller}
spec:
  replicas: 1
  selector:
    matchLabels: {app: controller}
  template:
    metadata:
      labels: {app: controller}
    spec:
      containers:
      - name: controller
        image: example/controller
        ports:
        - {containerPort: 8080}
---
apiVersion: v1
kind: Service
metadata: {name: controller}
spec:
  selector: {app: controller}
  ports:
  - {name: metrics, port: 8080}
