apiVersion: v1
kind: Service
metadata:
  name: site
spec:
  selector: {app: site}
  ports: [{name: http, port: 8080}]
---
apiVersion: apps/v1
kind: {{ .Values.kind }}
metadata:
  name: site
spec:
  replicas: {{ .Values.replicas }}
  {{- if eq .Values.kind "StatefulSet" }}
  serviceName: site
  podManagementPolicy: Parallel
  {{- end }}
  selector: {matchLabels: {app: site}}
  template:
    metadata: {labels: {app: site}}
    spec:
      terminationGracePeriodSeconds: 4
      containers:
        - name: site
          image: {{ required "image" .Values.image }}
          imagePullPolicy: Never
          command: [python3, -m, http.server, "8080", --directory, /tmp]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 1, timeoutSeconds: 5}
