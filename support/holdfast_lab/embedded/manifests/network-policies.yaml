# Enforces NetworkPolicies on every node. The agent needs the host network and the node's nft program. It runs from a
# Python image that every node has. Its nftables table stays in effect while the agent is down.
apiVersion: v1
kind: ServiceAccount
metadata: {name: network-policies, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: holdfast:network-policies}
rules:
  - {apiGroups: [""], resources: [pods, namespaces], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: holdfast:network-policies}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: holdfast:network-policies}
subjects: [{kind: ServiceAccount, name: network-policies, namespace: kube-system}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: network-policies, namespace: kube-system, labels: {app: network-policies}}
spec:
  selector: {matchLabels: {app: network-policies}}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 100%}}
  template:
    metadata:
      labels: {app: network-policies}
      annotations: {holdfast.dev/code: "@CODE_DIGEST@"}
    spec:
      serviceAccountName: network-policies
      priorityClassName: system-node-critical
      tolerations: [{operator: Exists}]
      hostNetwork: true
      hostPID: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1 # the agent has nothing to clean up
      containers:
        - name: agent
          image: localhost/holdfast/agent:1
          imagePullPolicy: Never
          command: [tini, --, python3, -B, -m, netpol]
          workingDir: /opt/agent
          env: [{name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          securityContext: {privileged: true}
          resources: {requests: {cpu: 20m, memory: 40Mi}, limits: {memory: 170Mi}}
          startupProbe: {exec: {command: [test, -e, /tmp/fenced]}, periodSeconds: 1, failureThreshold: 300}
          readinessProbe: {exec: {command: [test, -e, /tmp/fenced]}, periodSeconds: 10}
          volumeMounts: [{name: code, mountPath: /opt/agent/netpol, readOnly: true}]
      volumes: [{name: code, configMap: {name: network-policies}}]
