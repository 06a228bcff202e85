apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels:
    holdfast.dev/faults: allowed   # allows holdfast to inject faults in this namespace
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: Service
metadata:
  name: postgres
spec:
  selector: {app: postgres}
  ports: [{name: postgresql, port: 5432, targetPort: postgresql}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres
spec:
  serviceName: postgres
  replicas: 1
  selector: {matchLabels: {app: postgres}}
  template:
    metadata: {labels: {app: postgres}}
    spec:
      securityContext: {seccompProfile: {type: RuntimeDefault}}
      volumes:
        - {name: sql, configMap: {name: notes-sql}}
      containers:
        - name: postgres
          env:
            - {name: NOTES_PASSWORD, valueFrom: {secretKeyRef: {name: notes-database, key: password}}}
          resources:
            requests: {cpu: 20m, memory: 96Mi}
            limits: {memory: 384Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 256Mi}}
