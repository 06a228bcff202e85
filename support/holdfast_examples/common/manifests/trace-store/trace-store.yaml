apiVersion: v1
kind: Service
metadata:
  name: trace-store
  labels: {app: trace-store}
spec:
  selector: {app: trace-store}
  ports:
    - {name: spans, port: 4318, targetPort: spans}
    - {name: query, port: 16686, targetPort: query}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: trace-store
  labels: {app: trace-store}
spec:
  replicas: 1
  selector: {matchLabels: {app: trace-store}}
  template:
    metadata:
      labels: {app: trace-store}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5   # its traces are only in memory, so there is nothing to save
      securityContext: {runAsUser: 10001, runAsGroup: 10001, runAsNonRoot: true}
      containers:
        - name: trace-store
          image: localhost/holdfast/jaeger:1
          imagePullPolicy: IfNotPresent
          ports:
            - {name: spans, containerPort: 4318}
            - {name: query, containerPort: 16686}
            - {name: health, containerPort: 13133}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          startupProbe:
            httpGet: {path: /status, port: health}
            periodSeconds: 1
            failureThreshold: 30
          livenessProbe:
            httpGet: {path: /status, port: health}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 3
          readinessProbe:
            httpGet: {path: /status, port: health}
            periodSeconds: 2
            timeoutSeconds: 1
            failureThreshold: 2
          resources:
            requests: {cpu: 10m, memory: 96Mi}
            limits: {memory: 512Mi}
