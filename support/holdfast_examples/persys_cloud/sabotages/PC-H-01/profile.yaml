# The names of the renamed cloud's objects.
cluster: {namespace: b-cloud}
workloads:
  gateway: {deployment: b-api-gateway, service: b-api-gateway}
  scheduler: {deployment: b-prow-scheduler, service: b-prow-scheduler}
  agent: {statefulset: b-persys-agent, service: b-persys-agent}
  database: {statefulset: b-etcd, service: b-etcd}
  DNS server: {deployment: b-coredns, service: b-coredns}
  GitHub stand-in: {deployment: b-github-stub, service: b-github-stub}
web: {cloud: {url: "https://b-api-gateway:8551"}}
own: {scheduler: "https://b-prow-scheduler:8085", github: "http://b-github-stub:8090"}
