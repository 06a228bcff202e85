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
      terminationGracePeriodSeconds: 6
      containers:
        - name: site
          image: {{ required "image" .Values.image }}
          imagePullPolicy: Never
          workingDir: /tmp
          command:
            - python3
            - -c
            - |
              from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
              ThreadingHTTPServer.request_queue_size = 512  # the default of 5 drops a burst of connections
              ThreadingHTTPServer(("", 8080), SimpleHTTPRequestHandler).serve_forever()
          lifecycle: {preStop: {sleep: {seconds: 4}}}
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 1, timeoutSeconds: 5}
