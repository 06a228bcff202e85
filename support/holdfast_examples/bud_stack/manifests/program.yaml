# Settings of all six services, in addition to the shared kustomize component.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any                          # ignored: the patch's target selects the Deployments
spec:
  template:
    spec:
      containers:
        - name: service
          image: localhost/holdfast/bud-stack:1
          envFrom: [{configMapRef: {name: bud-settings}}]
          startupProbe: {failureThreshold: 60}   # eight pods may start at once on two CPUs
