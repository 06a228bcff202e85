apiVersion: v1
kind: Namespace
metadata:
  name: cnpg-system                # kustomize renames it to the set-up's namespace
  labels: {holdfast.dev/faults: allowed}   # allows holdfast to inject faults in this namespace
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cnpg-controller-manager, namespace: cnpg-system}
spec:
  template:
    spec:
      affinity:
        nodeAffinity:   # so that it survives the loss of the primary's node
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
      containers:
        - name: manager
          image: localhost/holdfast/cnpg:1
          imagePullPolicy: IfNotPresent
          env:
            - name: OPERATOR_IMAGE_NAME
              value: localhost/holdfast/cnpg:1   # the database pods bootstrap from this image
            - name: MANAGE_WEBHOOK_CONFIGURATIONS
              value: "false"
          resources:
            requests: {cpu: 10m, memory: 64Mi}
            limits: {cpu: null}
