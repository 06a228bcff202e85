# The platform's database, and the DNS server that reads the names of schedulers and servers from it.
apiVersion: v1
kind: Service
metadata:
  name: etcd
  labels: {app: etcd}
spec:
  selector: {app.kubernetes.io/name: etcd}
  ports: [{name: client, port: 2379, targetPort: client}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
  labels: {app: etcd}
spec:
  serviceName: etcd
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: etcd}}
  template:
    metadata:
      labels: {app: etcd, app.kubernetes.io/name: etcd}
    spec:
      enableServiceLinks: false    # etcd would read variables such as ETCD_PORT as settings
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5   # etcd would wait for its watchers; confirmed writes are already on disk
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, runAsNonRoot: true}
      containers:
        - name: etcd
          image: localhost/holdfast/etcd:1
          imagePullPolicy: IfNotPresent
          command:
            - etcd
            - --data-dir=/var/lib/etcd/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://127.0.0.1:2379   # unused: clients are configured with the Service
            - --auto-compaction-mode=periodic
            - --auto-compaction-retention=1h   # holdfast reads the history of records
            - --snapshot-count=2000            # changes that are kept in memory
            - --max-wals=1                     # each is 64 MB, and the volume only has room for two
            - --log-level=warn
          env:
            - {name: GOMAXPROCS, value: "1"}   # mostly idle
          ports: [{name: client, containerPort: 2379}]
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          readinessProbe: {httpGet: {path: /health, port: client}, periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 5}
          livenessProbe: {httpGet: {path: /health, port: client}, periodSeconds: 5, timeoutSeconds: 2, failureThreshold: 6}
          resources:
            requests: {cpu: 100m, memory: 64Mi}   # uses 40m when idle, and every request of a customer waits for it
            limits: {memory: 384Mi}
          volumeMounts: [{name: data, mountPath: /var/lib/etcd}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 512Mi}}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: coredns
  labels: {app: coredns}
data:
  # The last number of `success` and `denial` is the minimum TTL in the cache. The default would be 5 seconds.
  Corefile: |
    persys.local:1053 {
        etcd {
            path /skydns
            endpoint http://{$ETCD_ENDPOINTS}
        }
        cache 1 {
            success 1000 1 0
            denial 1000 1 0
        }
        prometheus :9153
        health :8080
        ready :8181
        errors
        log
    }
  # Only for tests: a DNS server that responds, but has no records.
  Empty: |
    persys.local:1053 {
        template ANY ANY {
            rcode NXDOMAIN
        }
        prometheus :9153
        health :8080
        ready :8181
    }
---
apiVersion: v1
kind: Service
metadata:
  name: coredns
  labels: {app: coredns}
spec:
  selector: {app.kubernetes.io/name: coredns}
  ports:
    - {name: dns, port: 53, targetPort: dns, protocol: UDP}
    - {name: dns-tcp, port: 53, targetPort: dns-tcp, protocol: TCP}
    - {name: ready, port: 8181, targetPort: ready}
    - {name: figures, port: 9153, targetPort: figures}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: coredns
  labels: {app: coredns}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: coredns}}
  template:
    metadata:
      labels: {app: coredns, app.kubernetes.io/name: coredns}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5
      securityContext: {runAsUser: 10001, runAsGroup: 10001, runAsNonRoot: true}
      containers:
        - name: coredns
          image: localhost/holdfast/coredns:1
          imagePullPolicy: IfNotPresent
          args: [-conf, /etc/coredns/Corefile]
          env:
            - {name: GOMAXPROCS, value: "1"}   # mostly idle
            - {name: ETCD_ENDPOINTS, value: "etcd:2379"}
          ports:
            - {name: dns, containerPort: 1053, protocol: UDP}
            - {name: dns-tcp, containerPort: 1053, protocol: TCP}
            - {name: ready, containerPort: 8181}
            - {name: figures, containerPort: 9153}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          readinessProbe: {httpGet: {path: /ready, port: ready}, periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 5}
          livenessProbe: {httpGet: {path: /health, port: 8080}, periodSeconds: 10, timeoutSeconds: 5}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 128Mi}
          volumeMounts: [{name: settings, mountPath: /etc/coredns, readOnly: true}]
      volumes: [{name: settings, configMap: {name: coredns}}]
