# Tunes the control plane for a small host. The default requests (650m in total) would fill a node. For the Go
# settings, see init.sh. There are no liveness probes: on an overloaded host they keep killing the API server, and
# each restart adds load.
kube-apiserver+strategic.yaml:
  spec:
    containers:
      - name: kube-apiserver
        resources: {requests: {cpu: 100m}}
        <<: &all
          env: [{name: GOMAXPROCS, value: "1"}, {name: GOGC, value: "200"}]
          livenessProbe: null
        readinessProbe: {periodSeconds: 3}  # default: 1, and each probe queries etcd
kube-controller-manager+strategic.yaml:
  spec: {containers: [{name: kube-controller-manager, resources: {requests: {cpu: 20m}}, <<: *all}]}
kube-scheduler+strategic.yaml:
  spec: {containers: [{name: kube-scheduler, resources: {requests: {cpu: 20m}}, <<: *all}]}
etcd+strategic.yaml:
  spec:
    containers:
      - name: etcd
        resources: {requests: {cpu: 50m, memory: 100Mi}}
        <<: *all
        # etcd 3.4 has no /readyz.
        readinessProbe: {httpGet: {path: /health}, periodSeconds: 3}
        startupProbe: {httpGet: {path: /health}}
