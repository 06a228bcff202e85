# What the two programs with a database of their own have beside the component.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any                          # the target of the patch decides
spec:
  template:
    spec:
      initContainers:
        - name: migrate
          image: holdfast/svetu:1
          imagePullPolicy: IfNotPresent
          envFrom: [{configMapRef: {name: svetu-common}}]
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /run/service}
          resources:                 # it ends before the program begins, so it asks for no share of its own
            requests: {cpu: 10m, memory: 80Mi}
            limits: {memory: 256Mi}
      containers:
        - name: service
          livenessProbe:
            terminationGracePeriodSeconds: 5   # a process that stands still cannot end in good order
