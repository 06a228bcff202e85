# The schedulers. The gateway connects with a client certificate, and agents send signed messages to the plain port.
apiVersion: v1
kind: Service
metadata:
  name: prow-scheduler
  labels: {app: prow-scheduler}
spec:
  selector: {app.kubernetes.io/name: prow-scheduler}
  ports:
    - {name: https, port: 8085, targetPort: https}
    - {name: http, port: 8084, targetPort: http}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: prow-scheduler
  labels: {app: prow-scheduler, runs: service}
spec:
  replicas: 2
  minReadySeconds: 3   # as for the gateway
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app.kubernetes.io/name: prow-scheduler}}
  template:
    metadata:
      labels: {app: prow-scheduler, app.kubernetes.io/name: prow-scheduler}
    spec:
      containers:
        - name: service
          image: localhost/holdfast/persys-cloud:1
          args: [persys_cloud.scheduler]
          ports: [{name: https, containerPort: 8085}, {name: http, containerPort: 8084}]
          env:
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: AGENT_SECRET, valueFrom: {secretKeyRef: {name: agent-hmac, key: AGENT_SECRET}}}
          envFrom: [{configMapRef: {name: persys-cloud-settings}}]
          volumeMounts: [{name: certificates, mountPath: /etc/persys, readOnly: true}]
      volumes:
        - name: certificates
          projected: {sources: [{secret: {name: persys-ca}}, {secret: {name: prow-scheduler-tls}}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: prow-scheduler
  labels: {app: prow-scheduler}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: prow-scheduler}}
