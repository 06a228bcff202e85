# The control plane for a small machine. The stock requests (650m together) would fill a whole node of ours; for the
# settings of Go see init.sh.
kube-apiserver+strategic.yaml:
  spec:
    containers:
      - name: kube-apiserver
        resources: {requests: {cpu: 100m}}
        env: &go [{name: GOMAXPROCS, value: "1"}, {name: GOGC, value: "200"}]
        readinessProbe: {periodSeconds: 3}  # stock: 1, and each look asks etcd
kube-controller-manager+strategic.yaml:
  spec: {containers: [{name: kube-controller-manager, resources: {requests: {cpu: 20m}}, env: *go}]}
kube-scheduler+strategic.yaml:
  spec: {containers: [{name: kube-scheduler, resources: {requests: {cpu: 20m}}, env: *go}]}
etcd+strategic.yaml:
  spec: {containers: [{name: etcd, resources: {requests: {cpu: 50m, memory: 100Mi}}, env: *go, readinessProbe: {periodSeconds: 3}}]}
