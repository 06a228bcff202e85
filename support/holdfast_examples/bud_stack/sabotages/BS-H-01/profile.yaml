# The names of the renamed platform.
cluster: {namespace: b-models}
workloads:
  application: {deployment: b-budapp, service: b-budapp}
  gateway: {deployment: b-budgateway, service: b-budgateway}
  cluster service: {deployment: b-budcluster, service: b-budcluster}
  simulator: {deployment: b-budsim, service: b-budsim}
  model service: {deployment: b-budmodel, service: b-budmodel}
  usage service: {deployment: b-budmetrics, service: b-budmetrics}
postgres: {database: {statefulset: b-postgresql, service: b-postgresql}}
redis: {cache: {statefulset: b-redis, service: b-redis}}
web: {platform: {url: "http://b-budapp:9082"}}
fault_proxy: {service: b-fault-proxy}
