# Modelled on: spotahome redis-operator, written from its source (Services by role label, Sentinels in a Deployment).
# Expected: redis with sentinel; the Services rfrm (master only) and rfrs (replicas only) are right as they are; check
#   exits 0; RD-106 is skipped or works on a Deployment.
apiVersion: v1
kind: Secret
metadata: {name: auth}
stringData: {password: made-up}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: rfr-rf}
data: {redis.conf: 'save 900 1

    '}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: rfs-rf}
data: {sentinel.conf: 'sentinel monitor mymaster 127.0.0.1 6379 2

    '}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: rfr-rf}
spec:
  replicas: 3
  selector:
    matchLabels: {app.kubernetes.io/name: rf, app.kubernetes.io/component: redis}
  template:
    metadata:
      labels: {app.kubernetes.io/name: rf, app.kubernetes.io/component: redis, redisfailovers-role: slave}
      annotations: {stand/first: redisfailovers-role=master}
    spec:
      containers:
      - name: redis
        image: redis:6.2.6-alpine
        ports:
        - {name: redis, containerPort: 6379}
        env:
        - name: REDIS_PASSWORD
          valueFrom:
            secretKeyRef: {name: auth, key: password}
        volumeMounts:
        - {name: conf, mountPath: /redis}
        - {name: data, mountPath: /data}
        readinessProbe:
          exec:
            command: ['true']
      volumes:
      - name: conf
        configMap: {name: rfr-rf}
      - name: data
        emptyDir: {}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: rfs-rf}
spec:
  replicas: 3
  selector:
    matchLabels: {app.kubernetes.io/name: rf, app.kubernetes.io/component: sentinel}
  template:
    metadata:
      labels: {app.kubernetes.io/name: rf, app.kubernetes.io/component: sentinel}
    spec:
      initContainers:
      - name: copy
        image: redis:6.2.6-alpine
        volumeMounts:
        - {name: conf, mountPath: /in}
        - {name: writable, mountPath: /out}
      containers:
      - name: sentinel
        image: redis:6.2.6-alpine
        ports:
        - {containerPort: 26379}
        volumeMounts:
        - {name: writable, mountPath: /redis}
        readinessProbe:
          exec:
            command: ['true']
      volumes:
      - name: conf
        configMap: {name: rfs-rf}
      - name: writable
        emptyDir: {}
---
apiVersion: v1
kind: Service
metadata: {name: rfrm-rf}
spec:
  selector: {app.kubernetes.io/name: rf, app.kubernetes.io/component: redis, redisfailovers-role: master}
  ports:
  - {name: redis, port: 6379}
---
apiVersion: v1
kind: Service
metadata: {name: rfrs-rf}
spec:
  selector: {app.kubernetes.io/name: rf, app.kubernetes.io/component: redis, redisfailovers-role: slave}
  ports:
  - {name: redis, port: 6379}
---
apiVersion: v1
kind: Service
metadata: {name: rfs-rf}
spec:
  selector: {app.kubernetes.io/name: rf, app.kubernetes.io/component: sentinel}
  ports:
  - {name: sentinel, port: 26379}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: rfr-rf}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: rf, app.kubernetes.io/component: redis}
  minAvailable: 2
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: rfs-rf}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: rf, app.kubernetes.io/component: sentinel}
  minAvailable: 2
