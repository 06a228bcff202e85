# The GitHub stub, which provides the OAuth sign-in and one repository.
apiVersion: v1
kind: Service
metadata:
  name: github-stub
  labels: {app: github-stub}
spec:
  selector: {app.kubernetes.io/name: github-stub}
  ports: [{name: http, port: 8090, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: github-stub
  labels: {app: github-stub, runs: service}
spec:
  replicas: 1
  strategy: {type: Recreate}       # it keeps codes and tokens in its memory
  selector: {matchLabels: {app.kubernetes.io/name: github-stub}}
  template:
    metadata:
      labels: {app: github-stub, app.kubernetes.io/name: github-stub}
    spec:
      containers:
        - name: service
          image: localhost/holdfast/persys-cloud:1
          args: [persys_cloud.github]
          ports: [{name: http, containerPort: 8090}]
          env:
            - {name: GITHUB_CLIENT_SECRET, valueFrom: {secretKeyRef: {name: github-oauth, key: GITHUB_CLIENT_SECRET}}}
          envFrom: [{configMapRef: {name: persys-cloud-settings}}]
