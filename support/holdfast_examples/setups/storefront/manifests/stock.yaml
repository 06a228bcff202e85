# Another team's service. Its namespace does not allow faults.
apiVersion: v1
kind: Namespace
metadata: {name: inventory}
---
apiVersion: v1
kind: Service
metadata: {name: stock, namespace: inventory}
spec:
  selector: {app: stock}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: stock, namespace: inventory}
spec:
  replicas: 1
  selector: {matchLabels: {app: stock}}
  template:
    metadata: {labels: {app: stock}}
    spec:
      automountServiceAccountToken: false
      containers:
        - name: stock
          image: localhost/holdfast/observer:1   # only for its Python
          ports: [{name: http, containerPort: 8080}]
          resources: {requests: {cpu: 20m, memory: 20Mi}, limits: {memory: 128Mi}}
          args: [python3, -m, http.server, "8080", --directory, /mnt]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 2, timeoutSeconds: 2}
      affinity:
        nodeAffinity:   # single-node faults never target this node
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
