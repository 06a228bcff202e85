apiVersion: v1
kind: Service
metadata:
  name: postgres
  labels: {app: postgres}
spec:
  selector: {app.kubernetes.io/name: postgres}
  ports: [{name: postgresql, port: 5432, targetPort: postgresql}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres
  labels: {app: postgres}
spec:
  serviceName: postgres
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: postgres}}
  template:
    metadata:
      labels: {app: postgres, app.kubernetes.io/name: postgres}
    spec:
      volumes:
        - {name: sql, configMap: {name: hello-dd-sql}}
      containers:
        - name: postgres
          envFrom: [{secretRef: {name: hello-dd-postgres}}]
          resources:
            requests: {cpu: 30m, memory: 96Mi}
            limits: {memory: 384Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
