apiVersion: v1
kind: Namespace
metadata:
  name: cnpg-system                # kustomize gives it the name of the set-up's own
  labels: {holdfast.dev/faults: allowed}   # the suite may break things here
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cnpg-controller-manager, namespace: cnpg-system}
spec:
  template:
    spec:
      nodeSelector: {node-role.kubernetes.io/control-plane: ""}   # a lost machine must not take it away with the leader
      containers:
        - name: manager
          image: holdfast/cnpg:1
          imagePullPolicy: IfNotPresent
          env:
            - name: OPERATOR_IMAGE_NAME
              value: holdfast/cnpg:1   # the members start with it
            - name: MANAGE_WEBHOOK_CONFIGURATIONS
              value: "false"
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {cpu: null}
