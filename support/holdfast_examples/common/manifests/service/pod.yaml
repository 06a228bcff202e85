apiVersion: apps/v1
kind: Deployment                     # ignored: the patch's target also selects StatefulSets
metadata:
  name: any
spec:
  template:
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 15   # 3 s to leave the endpoints, 5 s for open requests, and a margin
      securityContext: {runAsUser: 10001, runAsGroup: 10001, runAsNonRoot: true}
      volumes:
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 32Mi}}
      containers:
        - name: service
          imagePullPolicy: IfNotPresent
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /run/service}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 1
            timeoutSeconds: 1
            failureThreshold: 30
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 5
            timeoutSeconds: 2
            failureThreshold: 3
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 1
            failureThreshold: 2
          resources:
            requests: {cpu: 10m, memory: 80Mi}
            limits: {memory: 256Mi}    # no CPU limit, so that idle CPU can be used
