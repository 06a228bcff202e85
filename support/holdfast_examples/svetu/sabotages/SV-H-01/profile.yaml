# The profile's overrides for the renamed marketplace.
cluster: {namespace: b-market}
workloads:
  monolith: {deployment: b-monolith, service: b-monolith}
  listings service: {deployment: b-listings, service: "b-listings:50051"}
  copier: {deployment: b-listings-sync, service: b-listings-sync}
postgres:
  monolith database: {statefulset: b-svetu-postgres, service: b-svetu-postgres}
  listings database: {statefulset: b-listings-postgres, service: "b-listings-postgres:5433"}
web: {marketplace: {url: "http://b-monolith:3000"}}
fault_proxy: {service: b-fault-proxy}
own: {rollout: b-svetu-rollout}
