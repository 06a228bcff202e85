# Adds the migration init container to the three services that have a database.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any                          # ignored: the patch's target selects the Deployments
spec:
  template:
    spec:
      initContainers:
        - name: migrate
          image: localhost/holdfast/bud-stack:1
          imagePullPolicy: IfNotPresent
          envFrom: [{configMapRef: {name: bud-settings}}]
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /run/service}
          resources:                 # it ends before the service starts, so it adds nothing to the pod's requests
            requests: {cpu: 10m, memory: 80Mi}
            limits: {memory: 256Mi}
