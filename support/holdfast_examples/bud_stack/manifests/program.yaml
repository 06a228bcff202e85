# What the six services have beside the component.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any                          # the target of the patch decides
spec:
  template:
    spec:
      containers:
        - name: service
          image: holdfast/bud-stack:1
          envFrom: [{configMapRef: {name: bud-settings}}]
          startupProbe: {failureThreshold: 60}   # eight instances may start at once, on two processors
