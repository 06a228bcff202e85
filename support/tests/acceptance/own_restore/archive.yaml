# Stands for a team's object store: it serves the dumps of the set-up `single`.
apiVersion: v1
kind: Pod
metadata: {name: archive, labels: {app: archive}}
spec:
  terminationGracePeriodSeconds: 0
  securityContext: {runAsUser: 10002}
  volumes: [{name: dumps, persistentVolumeClaim: {claimName: dumps, readOnly: true}}]
  containers:
    - name: archive
      image: localhost/holdfast/postgres:1
      imagePullPolicy: Never
      args: [python3, -m, http.server, --directory=/dumps, "8000"]
      readinessProbe: {tcpSocket: {port: 8000}, periodSeconds: 2}
      volumeMounts: [{name: dumps, mountPath: /dumps, readOnly: true}]
---
apiVersion: v1
kind: Service
metadata: {name: archive}
spec: {selector: {app: archive}, ports: [{port: 8000}]}
