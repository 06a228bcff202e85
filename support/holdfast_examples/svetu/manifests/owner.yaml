# A patch for the two programs that own a database, on top of the common `service` component.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any                          # ignored: the patch's target selects the objects
spec:
  template:
    spec:
      initContainers:
        - name: migrate
          image: localhost/holdfast/svetu:1
          imagePullPolicy: IfNotPresent
          envFrom: [{configMapRef: {name: svetu-common}}]
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /run/service}
          resources:                 # it exits before the main container starts, so it adds nothing to the pod's requests
            requests: {cpu: 10m, memory: 80Mi}
            limits: {memory: 256Mi}
      containers:
        - name: service
          livenessProbe:
            terminationGracePeriodSeconds: 5   # a hung process cannot shut down gracefully
