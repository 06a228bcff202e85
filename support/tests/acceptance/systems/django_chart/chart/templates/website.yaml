apiVersion: v1
kind: Service
metadata:
  name: django
spec:
  selector: {app: django}
  ports: [{name: http, port: 8000, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: django
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxSurge: 2, maxUnavailable: 0}}
  selector: {matchLabels: {app: django}}
  template:
    metadata: {labels: {app: django}}
    spec:
      {{- include "django.pod" . | nindent 6 }}
          ports: [{name: http, containerPort: 8000}]
          lifecycle:
            preStop: {sleep: {seconds: 4}}   # time for proxies to stop sending requests to this pod
          readinessProbe:
            httpGet: {path: /healthz, port: http}
            periodSeconds: 1
            timeoutSeconds: 5
