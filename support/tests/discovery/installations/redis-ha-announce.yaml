# Modelled on: DandyDeveloper redis-ha, as in Argo CD's HA manifest. Servers announce the ClusterIP of a Service per pod;
#   an init container writes the configuration.
# Expected: password cache/auth (variable AUTH), sentinel.master argocd, silence 10 s; NO eviction risk (maxmemory is 0);
#   risk 'nothing is kept on disk'; HAProxy is not a website; a warning that the NetworkPolicy keeps the observer
#   out. At run time the announce addresses must count as the pods'.
apiVersion: v1
kind: Secret
metadata: {name: cache}
stringData: {auth: made-up}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: conf}
data: {redis.conf: 'maxmemory 0

    maxmemory-policy volatile-lru

    save ""

    ', sentinel.conf: 'sentinel down-after-milliseconds argocd 10000

    '}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cache-server}
spec:
  replicas: 3
  selector:
    matchLabels: {app: cache}
  template:
    metadata:
      labels: {app: cache}
    spec:
      initContainers:
      - name: init
        image: redis
        volumeMounts:
        - {name: conf, mountPath: /conf}
        - {name: data, mountPath: /data}
      containers:
      - name: redis
        image: redis
        ports:
        - {containerPort: 6379}
        env:
        - name: AUTH
          valueFrom:
            secretKeyRef: {name: cache, key: auth}
        volumeMounts:
        - {name: conf, mountPath: /conf}
        - {name: data, mountPath: /data}
        readinessProbe:
          exec:
            command: ['true']
      - name: sentinel
        image: redis
        ports:
        - {containerPort: 26379}
        env:
        - name: AUTH
          valueFrom:
            secretKeyRef: {name: cache, key: auth}
        volumeMounts:
        - {name: data, mountPath: /data}
        readinessProbe:
          exec:
            command: ['true']
      volumes:
      - name: data
        emptyDir: {}
      - name: conf
        configMap: {name: conf}
---
apiVersion: v1
kind: Service
metadata: {name: cache}
spec:
  clusterIP: None
  selector: {app: cache}
  ports:
  - {name: server, port: 6379}
  - {name: sentinel, port: 26379}
---
apiVersion: v1
kind: Service
metadata: {name: cache-announce-0}
spec:
  selector: {app: cache, statefulset.kubernetes.io/pod-name: cache-server-0}
  ports:
  - {name: server, port: 6379}
  - {name: sentinel, port: 26379}
---
apiVersion: v1
kind: Service
metadata: {name: cache-announce-1}
spec:
  selector: {app: cache, statefulset.kubernetes.io/pod-name: cache-server-1}
  ports:
  - {name: server, port: 6379}
  - {name: sentinel, port: 26379}
---
apiVersion: v1
kind: Service
metadata: {name: cache-announce-2}
spec:
  selector: {app: cache, statefulset.kubernetes.io/pod-name: cache-server-2}
  ports:
  - {name: server, port: 6379}
  - {name: sentinel, port: 26379}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cache-haproxy}
spec:
  replicas: 3
  selector:
    matchLabels: {app: cache-haproxy}
  template:
    metadata:
      labels: {app: cache-haproxy}
    spec:
      containers:
      - name: haproxy
        image: haproxy
        ports:
        - {containerPort: 6379}
        - {containerPort: 9101}
        readinessProbe:
          exec:
            command: ['true']
---
apiVersion: v1
kind: Service
metadata: {name: cache-haproxy}
spec:
  selector: {app: cache-haproxy}
  ports:
  - {name: tcp, port: 6379}
  - {name: http-metrics, port: 9101}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: cache}
spec:
  podSelector:
    matchLabels: {app: cache}
  ingress:
  - from:
    - podSelector:
        matchLabels: {app: cache}
    - podSelector:
        matchLabels: {app: cache-haproxy}
