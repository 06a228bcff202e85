# What the three services with a database of their own have beside that.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any                          # the target of the patch decides
spec:
  template:
    spec:
      initContainers:
        - name: migrate
          image: holdfast/bud-stack:1
          imagePullPolicy: IfNotPresent
          envFrom: [{configMapRef: {name: bud-settings}}]
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /run/service}
          resources:                 # it ends before the service begins, so it asks for no share of its own
            requests: {cpu: 10m, memory: 80Mi}
            limits: {memory: 256Mi}
