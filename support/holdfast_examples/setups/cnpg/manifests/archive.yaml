# An S3 server for the backups and the WAL. Barman creates the bucket.
apiVersion: v1
kind: Service
metadata:
  name: archive
spec:
  selector: {app: archive}
  ports: [{name: s3, port: 8333}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: archive
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: archive
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app: archive}}
  template:
    metadata: {labels: {app: archive}}
    spec:
      affinity:
        nodeAffinity:   # so that it survives the loss of the primary's node
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
      automountServiceAccountToken: false
      securityContext: {runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001}
      terminationGracePeriodSeconds: 10
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: archive}}
        - {name: tmp, emptyDir: {medium: Memory}}
      containers:
        - name: seaweedfs
          image: localhost/holdfast/seaweedfs:1
          ports: [{name: s3, containerPort: 8333}]
          env:
            - {name: WRITER_ID, valueFrom: {secretKeyRef: {name: archive-writer, key: id}}}
            - {name: WRITER_SECRET, valueFrom: {secretKeyRef: {name: archive-writer, key: secret}}}
            - {name: READER_ID, valueFrom: {secretKeyRef: {name: archive-reader, key: id}}}
            - {name: READER_SECRET, valueFrom: {secretKeyRef: {name: archive-reader, key: secret}}}
          volumeMounts: [{name: data, mountPath: /data}, {name: tmp, mountPath: /tmp}]
          readinessProbe: {tcpSocket: {port: s3}, periodSeconds: 2}
          resources:
            requests: {cpu: 10m, memory: 96Mi}
            limits: {memory: 1Gi}   # no GOMEMLIMIT: it needs 200 MB at startup, and near a limit the GC runs constantly
