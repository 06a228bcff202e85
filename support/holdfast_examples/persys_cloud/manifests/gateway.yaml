# The gateway. Customers connect with client certificates, and browsers sign in on the plain port.
apiVersion: v1
kind: Service
metadata:
  name: api-gateway
  labels: {app: api-gateway}
spec:
  selector: {app.kubernetes.io/name: api-gateway}
  ports:
    - {name: https, port: 8551, targetPort: https}
    - {name: http, port: 8585, targetPort: http}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: api-gateway
  labels: {app: api-gateway, runs: service}
spec:
  replicas: 2
  minReadySeconds: 3   # on a small host, the next pod's start-up would otherwise slow this pod's first requests
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app.kubernetes.io/name: api-gateway}}
  template:
    metadata:
      labels: {app: api-gateway, app.kubernetes.io/name: api-gateway}
    spec:
      containers:
        - name: service
          image: localhost/holdfast/persys-cloud:1
          args: [persys_cloud.gateway]
          ports: [{name: https, containerPort: 8551}, {name: http, containerPort: 8585}]
          env:
            - {name: JWT_KEY, valueFrom: {secretKeyRef: {name: gateway-jwt, key: JWT_KEY}}}
            - {name: GITHUB_CLIENT_SECRET, valueFrom: {secretKeyRef: {name: github-oauth, key: GITHUB_CLIENT_SECRET}}}
          envFrom: [{configMapRef: {name: persys-cloud-settings}}]
          volumeMounts: [{name: certificates, mountPath: /etc/persys, readOnly: true}]
      volumes:
        - name: certificates
          projected: {sources: [{secret: {name: persys-ca}}, {secret: {name: api-gateway-tls}}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: api-gateway
  labels: {app: api-gateway}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: api-gateway}}
