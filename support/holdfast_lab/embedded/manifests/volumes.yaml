# Provisions volumes of the requested size on the pod's node (see volumes/ and node/volume.sh).
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local-path
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: holdfast.dev/local
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: volumes, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: holdfast:volumes}
rules:
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [list, watch]}
  - {apiGroups: [""], resources: [persistentvolumes], verbs: [list, watch, create, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: holdfast:volumes}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast:volumes}
subjects: [{kind: ServiceAccount, name: volumes, namespace: kube-system}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: volumes, namespace: kube-system, labels: {app: volumes}}
spec:
  selector: {matchLabels: {app: volumes}}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 100%}}
  template:
    metadata:
      labels: {app: volumes}
      annotations: {holdfast.dev/code: "@CODE_DIGEST@"}
    spec:
      serviceAccountName: volumes
      priorityClassName: system-node-critical
      tolerations: [{operator: Exists}]
      hostNetwork: true
      hostPID: true # to enter the node's mount namespace through PID 1
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1 # every operation can safely be retried
      containers:
        - name: provisioner
          image: localhost/holdfast/agent:1
          imagePullPolicy: Never
          command: [tini, --, python3, -B, -m, agent.volumes]
          workingDir: /opt
          env: [{name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          securityContext: {privileged: true}
          resources: {requests: {cpu: 5m, memory: 20Mi}}
          volumeMounts:
            - {name: code, mountPath: /opt/agent/volumes, readOnly: true}
            - {name: client, mountPath: /opt/agent/netpol, readOnly: true}
      volumes:
        - {name: code, configMap: {name: volumes}}
        - {name: client, configMap: {name: network-policies}}
