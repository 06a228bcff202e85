apiVersion: v1
kind: Service
metadata: {name: prices, namespace: storefront}
spec:
  selector: {app: prices}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: prices, namespace: storefront}
spec:
  replicas: 1
  selector: {matchLabels: {app: prices}}
  template:
    metadata: {labels: {app: prices}}
    spec:
      automountServiceAccountToken: false
      containers:
        - name: prices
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
