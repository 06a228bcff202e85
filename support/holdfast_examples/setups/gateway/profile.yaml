# An HTTPRoute with TLS and two backends: a StatefulSet, and two Deployments behind one Service.
promises: [web]
cluster: {namespace: gateway}
workloads:
  portal: {statefulset: portal, replicas: 2, port: 8080, health: /healthz, health_port: 9000}
  api: {deployment: [api-stable, api-canary], replicas: 3, port: 8080, health: /healthz, health_port: 9000}
web:
  front page:
    url: https://site.example.test
    address: traefik.gateway:443
    authority: site-authority/ca.crt
    contains: portal
    workloads: [portal]
  interface:
    url: https://site.example.test
    address: traefik.gateway:443
    authority: site-authority/ca.crt
    page: /api/
    contains: api
    workloads: [api]
allow: {cordon: "Only tests run on these nodes."}
