apiVersion: apps/v1
kind: Deployment
metadata:
  name: fault-proxy
  labels: {app: fault-proxy}
spec:
  replicas: 1
  selector: {matchLabels: {app: fault-proxy}}
  template:
    metadata:
      labels: {app: fault-proxy}
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 5   # it has no state apart from the calls in flight
      securityContext: {runAsUser: 10001, runAsGroup: 10001, runAsNonRoot: true}
      volumes:
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
      containers:
        - name: fault-proxy
          image: localhost/holdfast/fault-proxy:1
          imagePullPolicy: IfNotPresent
          ports:
            - {name: pages, containerPort: 8404}
            - {name: control, containerPort: 9999}
          envFrom:
            - configMapRef: {name: fault-proxy}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /run/fault-proxy}
          startupProbe:   # the proxy waits until the names of all its upstreams resolve
            httpGet: {path: /livez, port: pages}
            periodSeconds: 1
            failureThreshold: 90
          livenessProbe:
            httpGet: {path: /livez, port: pages}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 3
          readinessProbe:
            httpGet: {path: /readyz, port: pages}
            periodSeconds: 2
            timeoutSeconds: 1
            failureThreshold: 2
          resources:
            requests: {cpu: 40m, memory: 24Mi}   # every call passes through it, so a busy node must not starve it
            limits: {memory: 96Mi}
