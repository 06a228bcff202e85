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
      terminationGracePeriodSeconds: 5   # it has nothing to lose but the calls that are open
      securityContext: {runAsUser: 10001, runAsGroup: 10001, runAsNonRoot: true}
      volumes:
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
      containers:
        - name: fault-proxy
          image: holdfast/fault-proxy:1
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
          startupProbe:   # it waits until the names of all its services are known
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
            requests: {cpu: 40m, memory: 24Mi}   # every call passes here: on a busy machine it must not come last
            limits: {memory: 96Mi}
